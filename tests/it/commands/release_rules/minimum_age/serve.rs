//! A project's minimum age holds through a server, a mirror and its copies.

use std::time::Duration;

use provender_test_support::archive::archive_file;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{LINUX, TOFU_HOST};
use provender_test_support::fixtures::pull_through::VPC_ORIGIN_PATH;
use provender_test_support::fixtures::served_mirror::add_module_to_registry;
use provender_test_support::registry::paths;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{Outcome, ProviderSpec, Reply, TestContext};
use serde_json::json;

const TERRAFORM: &str = "registry.terraform.io";
const NET_ORIGIN: &str = "/v1/providers/acme/net";

/// A provider and a module at `host`. Only the registry knows that 1.1.0 is new, since its
/// signature is back-dated.
fn registry(host: &str) -> Fixture {
    let age = Duration::from_hours(30 * 24);
    let net = ProviderSpec::new("acme/net").version("1.0.0").age(age).version("1.1.0").age(age);
    let mut fixture = Fixture::with_providers([net]);
    add_module_to_registry(&mut fixture, &["1.0.0", "1.1.0"], &|_| {
        vec![archive_file("sub/main.tf", "")]
    });

    let Fixture { cx, registry } = &mut fixture;
    let services = ["modules", "providers"].map(|service| {
        format!("\"{service}.v1\" = \"{}\"\n", registry.url(&format!("/v1/{service}/")))
    });
    cx.config(&format!("host \"{host}\" {{\nservices = {{\n{}}}\n}}\n", services.concat()));

    let now = jiff::Timestamp::now().to_string();
    let dates = [("1.0.0", "2020-01-01T00:00:00Z"), ("1.1.0", &now)];
    if host == TERRAFORM {
        for (version, date) in dates {
            let page = Reply::json(&json!({ "published_at": date }));
            registry.route(&format!("{NET_ORIGIN}/{version}"), page.clone());
            registry.route(&format!("{VPC_ORIGIN_PATH}/{version}"), page);
        }
    } else {
        let platforms = json!([{ "os": "linux", "arch": "amd64" }]);
        let versions = dates.map(|(version, date)| {
            json!({ "version": version, "discovered": date, "platforms": platforms })
        });
        let list = json!({ "versions": versions });
        registry.route(&paths::versions("acme/net"), Reply::json(&list));
        registry.route(
            &format!("{VPC_ORIGIN_PATH}/versions"),
            Reply::json(&json!({ "modules": [list] })),
        );
    }

    fixture
}

/// Installs both packages on a new machine, with a minimum age.
fn install(host: &str, server: Option<&MirrorServer>, options: &[&str]) -> Outcome {
    let mut client = TestContext::new();
    if let Some(server) = server {
        server.configure(&mut client);
    }

    let providers = format!("required_providers {{\nnet = {{ source = \"{host}/acme/net\" }}\n}}");
    let module = format!("module \"vpc\" {{ source = \"{host}/acme/vpc/aws\" }}");
    client.write("main.tf", format!("terraform {{\n{providers}\n}}\n{module}\n"));
    client.write("provender.hcl", "min_age = \"7d\"\n");
    client.run(["install", "--platform", LINUX].iter().chain(options))
}

#[track_caller]
fn assert_both_held_back(outcome: &Outcome) {
    assert_eq!(outcome.code, 0, "{outcome}");
    assert_eq!(outcome.stderr.matches("1.1.0 is held back").count(), 2, "{outcome}");
    assert!(!outcome.stderr.contains("no date"), "{outcome}");
}

fn pull_through(fixture: &Fixture) -> MirrorServer {
    MirrorServer::from_command(fixture.cx.command(["serve", "mirror", "--pull-through"]))
}

#[test]
fn server_passes_on_the_dates_of_its_upstream_and_stores_them() {
    for host in [TERRAFORM, TOFU_HOST] {
        let fixture = registry(host);
        let server = pull_through(&fixture);
        assert_both_held_back(&install(host, Some(&server), &[]));
        assert_both_held_back(&install(host, None, &["--mirror", &server.url]));

        install(host, Some(&server), &["--min-age", "0d"]).expect_code(0);
        let stored = MirrorServer::start(&fixture.cx, "mirror");
        assert_both_held_back(&install(host, Some(&stored), &[]));
    }
}

#[test]
fn dates_survive_a_copy_and_an_export() {
    for host in [TERRAFORM, TOFU_HOST] {
        let fixture = registry(host);
        let run = |line: &str| fixture.cx.run(line.split(' ')).expect_code(0);
        let net = format!("{host}/acme/net");
        fixture.mirror(["--all-versions", &net, &format!("{host}/acme/vpc/aws")]).expect_code(0);

        run("mirror copy --from mirror --to copy");
        let export = run("mirror export all.tar --mirror copy --json").result();
        let digest = export["digest"].as_str().unwrap();
        run(&format!("mirror import all.tar --mirror far --digest {digest}"));

        let dir = fixture.cx.work_dir().join("far");
        let server = MirrorServer::start(&fixture.cx, "far");
        assert_both_held_back(&install(host, None, &["--mirror", dir.to_str().unwrap()]));
        assert_both_held_back(&install(host, None, &["--mirror", &server.url]));
        assert_both_held_back(&install(host, Some(&server), &[]));
    }
}

#[test]
fn failed_request_for_a_date_is_an_error_unless_the_version_is_stored() {
    let mut fixture = registry(TERRAFORM);
    fixture.cx.env("TF_REGISTRY_DISCOVERY_RETRY", "0");
    for version in ["1.0.0", "1.1.0"] {
        fixture.registry.route(&format!("{VPC_ORIGIN_PATH}/{version}"), Reply::status(500));
    }

    let module = format!("{TERRAFORM}/acme/vpc/aws");
    let outcome = fixture.mirror([&format!("{module}@1.0.0")]).expect_code(0);
    assert!(outcome.stderr.contains("cannot get a release date"), "{outcome}");

    let server = pull_through(&fixture);
    let status = |version| server.get(&format!("modules/{module}/{version}")).status();
    assert_eq!(["1.0.0", "1.1.0", "9.0.0"].map(status), [200, 502, 404]);
}

#[test]
fn mirror_verify_accepts_a_stored_version_of_any_age() {
    let fixture = registry(TOFU_HOST);
    let blocks = format!(
        "provider \"{TOFU_HOST}/acme/net\" {{}}\nmodule \"{TOFU_HOST}/acme/vpc/aws\" {{}}\n"
    );
    fixture.cx.write("provender.hcl", format!("min_age = \"7d\"\n{blocks}"));
    fixture.cx.write("main.tf", "terraform {\n  backend \"local\" {}\n}\n");
    fixture.mirror(["--recursive", "--min-age", "0d"]).expect_code(0);
    assert!(fixture.names("mirror").iter().any(|name| name.contains("1.1.0/subdir-")));

    fixture.run(["mirror", "verify", "mirror", "--recursive", "--platform", LINUX]).expect_code(0);
}
