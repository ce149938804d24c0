//! `network-mirror.json`: each case with routes is served over TLS, and a root module that requires its provider is
//! installed from there.

use std::path::Path;
use std::sync::Arc;

use provender_foundation::address::{PackageId, ProviderAddr, Tool};
use provender_packages::provider::{HashTrust, NetworkMirrorSource, PackageSource, SourceError};
use provender_protocols::credentials::Credentials;
use provender_protocols::registry::NetworkMirrorClient;
use provender_protocols::signature::Verdict;
use provender_settings::{CliConfig, Environment};
use provender_test_support::vectors::{cases, serve_routes};
use provender_test_support::{Reply, TestServer};
use serde_json::{Value, json};

use super::installation::{InstallSpec, install_provider, one_fast_retry, trusting_client};
use super::registry_client::block_on;
use super::support::{Report, check_eq, flag, text_at, texts};

const INDEX: &str = "/registry.terraform.io/acme/demo/index.json";
const VERSION: &str = "/registry.terraform.io/acme/demo/1.0.0.json";

#[test]
fn mirrors_are_read_as_the_tools_do() {
    let mut report = Report::new("network-mirror.json");
    for case in cases("network-mirror.json") {
        let name = text_at(&case, "name");
        match (serve_routes(&case), name) {
            (Some(server), _) => report.case(name, installed(&case, &server)),
            (None, "peer: 0 archives for version") => report.case(name, no_archives(&case)),
            (None, "peer: versions list") => report.case(name, versions(&case)),
            (None, "peer: redirect loop") => report.case(name, redirect_loop()),
            (None, "peer: archive url relative to redirect target") => {
                report.skip(name, "a case with routes says the same");
            }
            (None, "peer: hashes filtered") => {
                report
                    .skip(name, "hashes of unknown schemes are kept and never fit: see `package`");
            }
            (None, _) => report
                .skip(name, "all requests are tried again, which is kinder than what tofu does"),
        }
    }

    report.finish();
}

fn source(server: &TestServer, base: &str, environment: &Environment) -> NetworkMirrorSource {
    let config = CliConfig::load(Tool::Terraform, environment, None, Path::new("/"));
    let credentials = Arc::new(Credentials::new(environment, &config));
    let base = base.parse().expect("a URL");

    let client = NetworkMirrorClient::new(
        trusting_client(Some(server)),
        base,
        credentials,
        one_fast_retry(),
    );
    NetworkMirrorSource::new(client, HashTrust::Matching)
}

fn installed(case: &Value, server: &TestServer) -> Result<(), String> {
    let base = text_at(case, "mirror_base_url").replace("HOST", &server.host());
    let has_token = case["credentials"].is_string();
    let variable = (format!("TF_TOKEN_{}", server.host()), "tokm".to_owned());
    let environment: Environment = has_token.then_some(variable).into_iter().collect();

    let provider: ProviderAddr = text_at(case, "provider").parse().expect("an address");
    let spec = InstallSpec {
        provider: &provider,
        constraint: case["constraint"].as_str(),
        prior_lock: case["prior_lock"].as_str(),
    };
    let source = source(server, &base, &environment);
    let installed = install_provider(&source, &trusting_client(Some(server)), &spec);

    let expect = &case["expect"];
    installed.check_outcome(flag(expect, "ok"))?;
    for request in server.requests() {
        let sent_token = request.header("authorization") == Some("Bearer tokm");
        let is_archive = request.path().contains(".zip");
        check_eq(&sent_token, &(has_token && !is_archive))?;
    }

    if !installed.is_ok() {
        return Ok(());
    }

    let (version, hashes) = installed.lock();
    check_eq(&version.as_str(), &text_at(expect, "version"))?;
    check_eq(&hashes, &texts(expect, "lock_hashes"))?;

    let summary = installed.result.as_ref().map_err(ToString::to_string)?;
    let verdict = match text_at(expect, "auth") {
        "verified checksum" => Verdict::Checksum,
        "unauthenticated" => Verdict::Unauthenticated,
        other => panic!("unknown label `{other}`"),
    };
    check_eq(&summary.packages[0].verdict, &Some(verdict))
}

fn demo() -> PackageId {
    PackageId {
        addr: "registry.terraform.io/acme/demo".parse().expect("an address"),
        version: "1.0.0".parse().expect("a version"),
        platform: "linux_amd64".parse().expect("a platform"),
    }
}

fn no_archives(case: &Value) -> Result<(), String> {
    let server = TestServer::empty();
    server.route(VERSION, Reply::json(&case["response"]));
    let source = source(&server, &server.url("/"), &Environment::default());

    let error = block_on(source.package_meta(&demo())).expect_err("there is no archive");
    check_eq(&error.is_missing_platform(), &true)?;
    check_eq(&error.is_not_found(), &true)
}

fn versions(case: &Value) -> Result<(), String> {
    let server = TestServer::empty();
    let content_type = text_at(case, "content_type");
    let reply = Reply::json(&case["response"]).header("Content-Type", content_type);
    server.route(INDEX, reply);
    let source = source(&server, &server.url("/"), &Environment::default());

    let response =
        block_on(source.available_versions(&demo().addr)).map_err(|error| error.to_string())?;
    let versions = response.versions.iter().map(|offer| offer.version.to_string());
    check_eq(&json!(versions.collect::<Vec<_>>()), &case["expect"]["versions"])
}

fn redirect_loop() -> Result<(), String> {
    let server = TestServer::empty();
    server.route(INDEX, Reply::redirect(INDEX));
    let source = source(&server, &server.url("/"), &Environment::default());

    let error = block_on(source.available_versions(&demo().addr)).expect_err("it has no end");
    check_eq(&matches!(error, SourceError::Other(_)), &true)?;
    check_eq(&error.is_not_found(), &false)
}
