//! The minimum age behind a mirror: where the dates come from.

use std::time::Duration;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::{DAY, Fixture};
use provender_test_support::fixtures::module_mirror::{
    publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::{HOST, LINUX, TERRAFORM_HOST};
use provender_test_support::module::call;
use provender_test_support::{ProviderSpec, Reply, TestServer, exit_code, tree};
use serde_json::{Value, json};

const PUBLIC_NET: &str = "registry.terraform.io/acme/net";

/// A `network_mirror` has an old and a new version of a public provider, and `min_age` is a week.
fn behind_network_mirror(has_catalogs: bool) -> (Fixture, TestServer) {
    let net = ProviderSpec::new("acme/net").version("1.0.0").age(30 * DAY);
    let mut fixture = Fixture::with_providers([net.version("2.0.0").age(Duration::ZERO)]);
    let host = fixture.registry.host_block(TERRAFORM_HOST);
    fixture.cx.env("PROVENDER_TOOL", "terraform");
    fixture.cx.config(&host);

    fixture.mirror([PUBLIC_NET, "--all-versions"]).expect_code(0);
    let dir = fixture.cx.work_dir().join("mirror");
    if !has_catalogs {
        tree::remove_path(&dir.join(PUBLIC_NET).join("catalog.json"));
    }

    let server = TestServer::serve_directory(&dir);
    let method = format!("network_mirror {{ url = \"{}\" }}", server.url("/"));
    fixture.cx.config(&format!("{host}\nprovider_installation {{\n{method}\n}}\n"));

    let requirement = "net = { source = \"acme/net\" }";
    fixture
        .cx
        .write("main.tf", format!("terraform {{\nrequired_providers {{\n{requirement}\n}}\n}}\n"));
    set_rules(&fixture, "");
    (fixture, server)
}

fn set_rules(fixture: &Fixture, more: &str) {
    let text = format!("platforms = [\"{LINUX}\"]\nmin_age = \"7d\"\n{more}");
    fixture.cx.write("provender.hcl", text);
}

fn cut_off_registry(fixture: &Fixture) {
    fixture.registry.intercept(|_| Some(Reply::status(502)));
}

#[track_caller]
fn assert_installs(fixture: &Fixture, version: &str) {
    fixture.install([]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains(&format!("\"{version}\"")));
}

#[test]
fn registry_dates_the_releases_of_a_plain_mirror() {
    let (fixture, _server) = behind_network_mirror(false);
    assert_installs(&fixture, "1.0.0");
}

#[test]
fn catalog_dates_the_releases_in_an_air_gap() {
    let (fixture, _server) = behind_network_mirror(true);
    cut_off_registry(&fixture);
    assert_installs(&fixture, "1.0.0");
}

#[test]
fn release_without_any_date_is_held_back_unless_allowed_or_locked() {
    let (fixture, _server) = behind_network_mirror(false);
    cut_off_registry(&fixture);

    let outcome = fixture.install([]).expect_failure(exit_code::NOT_FOUND, "is held back");
    assert!(outcome.stderr.contains("`allow ") && outcome.stderr.contains("min_age = \"0d\""));

    set_rules(&fixture, "allow \"acme/net@1.0.0\" {}");
    assert_installs(&fixture, "1.0.0");

    set_rules(&fixture, "");
    assert_installs(&fixture, "1.0.0");
}

/// The stored date of each version of `acme/vpc/any`, oldest version first.
fn stored_dates(fixture: &Fixture, host: &str) -> Vec<Value> {
    let catalog = fixture.cx.read(&format!("mirror/catalogs/modules/{host}/acme/vpc/any.json"));
    let catalog: Value = serde_json::from_str(&catalog).unwrap();

    let entries = catalog["entries"].as_array().unwrap().iter();
    entries.map(|entry| entry["contents"]["module"]["released"].clone()).collect()
}

fn publish_vpc(fixture: &Fixture, versions: &[&str]) {
    publish_module_files(fixture, "acme/vpc/any", versions, &[archive_file("main.tf", "")]);
}

#[test]
fn mirror_dates_only_the_versions_that_it_sees_appear() {
    let fixture = registry_with_app_module();
    let vpc = format!("{HOST}/acme/vpc/any");

    for versions in [&["1.0.0", "1.1.0"][..], &["0.9.0", "1.0.0", "1.1.0", "1.2.0"]] {
        publish_vpc(&fixture, versions);
        fixture.mirror([&vpc, "--all-versions"]).expect_code(0);
    }

    let is_dated: Vec<_> = stored_dates(&fixture, HOST).iter().map(Value::is_string).collect();
    assert_eq!(is_dated, [false, false, false, true]);

    fixture.cx.write("main.tf", call("vpc", &vpc));
    let outcome = fixture.install(["--mirror=mirror", "--min-age=7d"]).expect_code(0);
    assert!(outcome.stderr.contains("1.2.0 is held back"), "{outcome}");
}

#[test]
fn failed_request_gives_a_safe_date_until_the_next_run() {
    const DATE: &str = "2024-01-01T00:00:00Z";
    const PATH: &str = "/v1/modules/acme/vpc/any/1.0.0";

    let mut fixture = registry_with_app_module();
    let services =
        format!("services = {{ \"modules.v1\" = \"{}\" }}", fixture.registry.url("/v1/modules/"));
    fixture.cx.config(&format!("host \"{TERRAFORM_HOST}\" {{\n{services}\n}}\n"));
    publish_vpc(&fixture, &["1.0.0"]);
    let vpc = format!("{TERRAFORM_HOST}/acme/vpc/any");

    fixture.registry.route(PATH, Reply::status(503));
    fixture.mirror([&vpc]).expect_code(0);
    assert!(stored_dates(&fixture, TERRAFORM_HOST)[0].as_str() > Some(DATE));

    fixture.registry.route(PATH, Reply::json(&json!({ "published_at": DATE })));
    fixture.mirror([&vpc]).expect_code(0);
    assert_eq!(stored_dates(&fixture, TERRAFORM_HOST), [DATE]);
}
