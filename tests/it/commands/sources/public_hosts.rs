//! Packages on GitHub, through a proxy and without `--allow-host`. No host is looked up in the DNS.

use std::fs;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::proxy::start_proxy;
use provender_test_support::registry::paths;
use provender_test_support::repository::Repository;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{ProviderSpec, Reply, TestRegistry, exit_code, programs};
use serde_json::json;

const GITHUB: &str = "github.com";
const ASSETS: &str = "release-assets.githubusercontent.com";

/// A registry with `acme/net` and `acme/vpc/aws`. Its server also responds for GitHub's hosts.
fn packages_on_github() -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").edit_download(|document| {
        for key in ["download_url", "shasums_url", "shasums_signature_url"] {
            let url = format!("https://{GITHUB}{}", document[key].as_str().unwrap());
            document[key] = url.into();
        }
    });
    let registry = TestRegistry::builder().name(GITHUB).name(ASSETS).provider(net);
    let mut fixture = Fixture::from_builder(registry.service("modules.v1", "/v1/modules/"));

    let bare = publish_module(&fixture).bare;
    fixture.registry.intercept(move |request| {
        if request.header("host") != Some(GITHUB) {
            return None;
        }

        Some(match request.path().strip_prefix("/acme/vpc.git/") {
            Some(name) => {
                fs::read(bare.join(name)).map_or_else(|_| Reply::status(404), Reply::body)
            }
            None => Reply::redirect(&format!("https://{ASSETS}{}", request.path())),
        })
    });

    use_git_2_34(&mut fixture);
    fixture.cx.env("HTTPS_PROXY", start_proxy(fixture.registry.port()));
    fixture.cx.env("NO_PROXY", "localhost");
    fixture.cx.env("GIT_SSL_CAINFO", fixture.registry.ca_file());
    fixture
}

fn publish_module(fixture: &Fixture) -> Repository {
    let url = format!("https://{GITHUB}/acme/vpc.git");
    let repository = Repository::create(fixture.cx.path("vpc"), fixture.cx.path("vpc.git"), &url);
    repository.commit([("main.tf", "")], "v1");

    let versions = json!({ "modules": [{ "versions": [{ "version": "1.0.0" }] }] });
    let location = Reply::status(204).header("X-Terraform-Get", &repository.source("?ref=v1"));
    fixture.registry.route("/v1/modules/acme/vpc/aws/versions", Reply::json(&versions));
    fixture.registry.route("/v1/modules/acme/vpc/aws/1.0.0/download", location);
    repository
}

/// Makes git report a version that cannot be pinned to IP addresses.
fn use_git_2_34(fixture: &mut Fixture) {
    const SCRIPT: &str = r#"#!/bin/sh
        case "$*" in
            *" version") echo "git version 2.34.1" ;;
            *) exec "$REAL_GIT" "$@" ;;
        esac
    "#;

    let script = fixture.cx.work_dir().join("old/git");
    programs::write_executable(&script, SCRIPT);
    fixture.cx.env("REAL_GIT", programs::find("git").unwrap());
    fixture.cx.env("PATH", format!("{}:/usr/bin:/bin", script.parent().unwrap().display()));
}

#[track_caller]
fn assert_redirect_was_followed(fixture: &Fixture) {
    let requests = fixture.registry.requests_for(&paths::archive("acme/net", "1.0.0", LINUX));
    assert_eq!(requests.last().unwrap().header("host"), Some(ASSETS));
}

#[test]
fn mirror_stores_packages_from_github() {
    let fixture = packages_on_github();
    let provider = format!("{HOST}/acme/net");
    let module = format!("{HOST}/acme/vpc/aws");

    fixture.mirror([provider.as_str(), module.as_str()]).expect_code(0);

    assert_redirect_was_followed(&fixture);
}

#[test]
fn serve_pulls_packages_from_github() {
    let fixture = packages_on_github();
    let command = fixture.cx.command(["serve", "mirror", "--upstream", HOST]);
    let server = MirrorServer::from_command(command);

    for path in [
        format!("{HOST}/acme/net/terraform-provider-net_1.0.0_{LINUX}.zip"),
        format!("modules/{HOST}/acme/vpc/aws/1.0.0/module.zip"),
    ] {
        assert_eq!(server.get(&path).status(), 200, "{path}");
    }

    assert_redirect_was_followed(&fixture);
}

#[test]
fn redirect_from_github_to_a_private_address_is_refused() {
    let fixture = packages_on_github();
    fixture.registry.intercept(|request| {
        (request.header("host") == Some(GITHUB)).then(|| Reply::redirect("https://10.0.0.1/a"))
    });

    let outcome = fixture.mirror([&format!("{HOST}/acme/net")]).expect_code(exit_code::REMOTE);

    assert!(outcome.stderr.contains("is on a private network"), "{outcome}");
}

#[test]
fn old_git_does_not_mirror_from_other_public_hosts() {
    let fixture = packages_on_github();
    let url = "https://1.2.3.4/acme/vpc.git";
    let location = Reply::status(204).header("X-Terraform-Get", &format!("git::{url}?ref=v1"));
    fixture.registry.route("/v1/modules/acme/vpc/aws/1.0.0/download", location);

    let outcome = fixture.mirror([&format!("{HOST}/acme/vpc/aws")]).expect_code(exit_code::LOCAL);

    let message = "needs git 2.37 or newer, found git version 2.34.1";
    assert!(outcome.stderr.contains(message), "{outcome}");
    assert!(outcome.stderr.contains("--allow-host 1.2.3.4"), "{outcome}");
}
