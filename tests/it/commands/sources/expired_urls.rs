//! Download URLs that expire before they are used, or during the download.

use std::fs;

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::module_mirror::registry_with_app_module;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::provider_mirror::with_mirrored_versions;
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{Fault, ProviderSpec, Reply, TestServer, When, exit_code};
use serde_json::{Value, json};

const EXPIRED: &str = "/expired.zip";
const MODULE_DOWNLOAD: &str = "/v1/modules/acme/base/any/1.1.0/download";

fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net").platforms([LINUX]).version("1.0.0")
}

fn metadata_path() -> String {
    paths::download("acme/net", "1.0.0", LINUX)
}

fn archive_path() -> String {
    paths::archive("acme/net", "1.0.0", LINUX)
}

fn metadata_requests(fixture: &Fixture) -> usize {
    fixture.registry.requests_for(&metadata_path()).len()
}

/// A registry whose `field` is a URL that gets `status`, but only in the first response.
fn with_expired_url(field: &'static str, status: u16) -> Fixture {
    let (sender, receiver) = std::sync::mpsc::channel::<Value>();
    let net = net().edit_download(move |metadata| sender.send(metadata.clone()).unwrap());
    let fixture = Fixture::with_providers([net]);
    fixture.root([("acme/net", "")]);

    let mut expired = receiver.recv().unwrap();
    expired[field] = json!(EXPIRED);
    let expired = Fault::Reply(Reply::json(&expired));
    fixture.registry.fault_when(&metadata_path(), When::First(1), expired);
    fixture.registry.route(EXPIRED, Reply::status(status));
    fixture
}

#[test]
fn expired_url_is_renewed_in_every_command() {
    for (status, line) in [
        (403, "install --platform linux_amd64"),
        (400, "lock --platform linux_amd64"),
        (401, "mirror --root . --to mirror --platform linux_amd64"),
        (404, "install --platform linux_amd64 --no-cache"),
        (410, "mirror --root . --to mirror --platform all"),
    ] {
        let fixture = with_expired_url("download_url", status);

        fixture.cx.run(line.split(' ')).expect_code(0);

        assert_eq!(fixture.registry.requests_for(EXPIRED).len(), 1, "{line}");
        assert_eq!(metadata_requests(&fixture), 2, "{line}");
    }
}

#[test]
fn expired_urls_of_checksums_are_renewed() {
    for field in ["shasums_url", "shasums_signature_url"] {
        let fixture = with_expired_url(field, 403);
        fixture.install([]).expect_code(0);
        assert_eq!(metadata_requests(&fixture), 2, "{field}");
    }
}

#[test]
fn server_renews_an_expired_url() {
    let fixture = Fixture::with_providers([net()]);
    fixture.registry.fault_when(&archive_path(), When::First(1), Fault::status(403));
    let command = fixture.cx.command(["serve", "mirror", "--upstream", HOST]);
    let server = MirrorServer::from_command(command);

    let response = server.get(&format!("{NET}/{}", paths::filename("acme/net", "1.0.0", LINUX)));

    assert_eq!(response.status(), 200, "{}", response.head);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 2);
}

#[test]
fn url_is_renewed_only_once() {
    let fixture = Fixture::with_providers([net()]);
    fixture.registry.fault(&archive_path(), Fault::status(403));

    fixture.mirror([NET]).expect_failure(exit_code::AUTHENTICATION, "responded with status 403");

    assert_eq!(metadata_requests(&fixture), 2);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 2);
}

#[test]
fn download_continues_at_a_new_url_after_each_interruption() {
    // The end of a larger archive would be requested separately, and get one of the faults.
    let fixture = Fixture::with_providers([net().payload_size(3 << 20)]);
    for number in [1, 3] {
        let cut = Fault::Truncate { after: 1_200_000 };
        fixture.registry.fault_when(&archive_path(), When::Nth(number), cut);
        fixture.registry.fault_when(&archive_path(), When::Nth(number + 1), Fault::status(403));
    }

    fixture.mirror([NET]).expect_code(0);

    assert_eq!(metadata_requests(&fixture), 3);
    let requests = fixture.registry.requests_for(&archive_path());
    assert_eq!(requests[4].header("range"), Some("bytes=2400000-"));
}

#[test]
fn new_url_cannot_bring_another_package() {
    let fixture = with_expired_url("download_url", 403);
    fixture.registry.publish(&net().wrong_shasum());

    let outcome = fixture.install([]).expect_code(exit_code::VERIFICATION);

    assert!(outcome.stderr.contains("the registry first announced SHA-256"), "{outcome}");
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0);
}

#[test]
fn network_mirror_is_asked_again_and_its_first_hashes_count() {
    let name = paths::filename("acme/net", "1.1.0", LINUX);
    let other_hash = format!("zh:{}", "0".repeat(64));

    for (first_hash, code) in [(None, 0), (Some(other_hash), exit_code::VERIFICATION)] {
        let mut fixture = with_mirrored_versions(&["1.1.0"]);
        let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
        fixture.methods(&format!("network_mirror {{\n  url = \"{}\"\n}}\n", server.url("/")));
        fixture.root([("acme/net", "")]);

        let hash = first_hash.unwrap_or_else(|| fixture.registry.h1("acme/net", "1.1.0", LINUX));
        let expired = json!({ "archives": { LINUX: { "url": EXPIRED, "hashes": [hash] } } });
        let expired = Fault::Reply(Reply::json(&expired));
        server.fault_when(&format!("/{NET}/1.1.0.json"), When::First(1), expired);

        fixture.install([]).expect_code(code);

        assert_eq!(server.requests_for(&format!("/{NET}/{name}")).len(), 1);
    }
}

/// A root module that calls `acme/base/any`, whose first location is `expired` and gets status 403.
fn with_expired_module(expired: &str) -> Fixture {
    let fixture = registry_with_app_module();
    fixture.cx.write("main.tf", call("base", &format!("{HOST}/acme/base/any")));

    let location = Reply::status(204).header("X-Terraform-Get", expired);
    fixture.registry.fault_when(MODULE_DOWNLOAD, When::First(1), Fault::Reply(location));
    fixture.registry.route(EXPIRED, Reply::status(403));
    fixture
}

#[test]
fn expired_module_location_is_renewed() {
    for line in ["install --modules-only", "tree", "mirror --root . --to m --platform linux_amd64"]
    {
        let fixture = with_expired_module(EXPIRED);
        fixture.cx.run(line.split(' ')).expect_code(0);
        assert_eq!(fixture.registry.requests_for(EXPIRED).len(), 1, "{line}");
    }
}

#[test]
fn renewed_module_is_cached_for_its_version_and_not_for_the_refused_url() {
    let fixture = with_expired_module(EXPIRED);
    fixture.run(["install", "--modules-only"]).expect_code(0);

    fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();
    fixture.run(["install", "--modules-only", "--offline"]).expect_code(0);

    fixture.cx.write("other/main.tf", call("direct", &fixture.registry.url(EXPIRED)));
    fixture
        .run(["install", "--modules-only", "--offline", "-C", "other"])
        .expect_failure(exit_code::NOT_FOUND, "`--offline` forbids");
}

#[test]
fn new_module_location_cannot_change_the_checksum_or_the_directory() {
    let checksum = format!("{EXPIRED}?checksum=sha256:{}", "0".repeat(64));
    for expired in [checksum, format!("{EXPIRED}//sub")] {
        let fixture = with_expired_module(&expired);

        let outcome =
            fixture.run(["install", "--modules-only"]).expect_code(exit_code::VERIFICATION);

        assert!(outcome.stderr.contains("now names another package"), "{outcome}");
    }
}
