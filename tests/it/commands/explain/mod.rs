//! `explain`: which source would serve a provider, how its host is discovered, and which credentials are used.

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::registry::paths;
use provender_test_support::{Reply, TestServer, exit_code};
use serde_json::{Value, json};

fn explain(fixture: &Fixture, code: i32) -> Value {
    let address = format!("{HOST}/acme/net");
    let outcome =
        fixture.run(["explain", &address, "--platform", LINUX, "--json"]).expect_code(code);
    outcome.result()
}

#[test]
fn registry_is_shown_with_its_host_block_and_the_variable_of_its_token() {
    let mut fixture = Fixture::standard();
    fixture.cx.env("TF_TOKEN_registry_example_test", "hunter2");
    fixture.cx.filter(&fixture.registry.host(), "[HOST]");

    let address = format!("{HOST}/acme/net@< 2");
    let outcome = fixture.run(["explain", &address, "--platform", LINUX]);
    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    registry.example.test/acme/net
    1. the provider's registry: queried, no implied local mirror has it; 3 versions
    the newest matching version is 1.1.0
    version 1.1.0 comes from 1: https://[HOST]/archives/acme/net/1.1.0/terraform-provider-net_1.1.0_linux_amd64.zip
    services of registry.example.test come from the host block in [TEMP]/cli.tfrc:1
    provider registry of registry.example.test: https://[HOST]/v1/providers/
    credentials for registry.example.test: the environment variable TF_TOKEN_registry_example_test
    --- stderr
    ");
}

#[test]
fn every_hop_of_discovery_is_shown() {
    let fixture = Fixture::standard();
    let moved = "/moved/terraform.json";
    let document = json!({ "providers.v1": paths::PROVIDERS });
    fixture.registry.route(paths::DISCOVERY, Reply::redirect(moved));
    fixture.registry.route(moved, Reply::json(&document));

    let address = format!("{}/acme/net", fixture.registry.host());
    let outcome = fixture.run(["explain", &address, "--platform", LINUX, "--json"]).expect_code(0);

    let document: Value = serde_json::from_str(&outcome.stdout).expect("a JSON document");
    let host = &document["result"]["hosts"][0];
    let url = |path: &str| format!("https://localhost:[PORT]{path}");
    assert_eq!(host["discovery"], json!([url(paths::DISCOVERY), url(moved)]));
    assert_eq!(host["registry"], json!(url(paths::PROVIDERS)));
    assert_eq!(host["credentials"], "none");
}

#[test]
fn every_method_is_shown_with_its_location_and_reason() {
    let mut fixture = Fixture::standard();
    fixture.mirror([format!("{HOST}/acme/net@1.0.0").as_str()]).expect_code(0);
    let server = TestServer::serve_directory(&fixture.cx.work_dir().join("mirror"));
    let host = fixture.registry.host_block(HOST);
    let mirror = fixture.cx.work_dir().join("mirror");
    fixture.cx.config(&format!(
        "{host}
provider_installation {{
  dev_overrides {{
    \"{HOST}/acme/net\" = \"/opt/net\"
  }}
  filesystem_mirror {{
    path = \"{}\"
    exclude = [\"{HOST}/*/*\"]
  }}
  network_mirror {{
    url = \"{}\"
  }}
  direct {{
    include = [\"other/*\"]
  }}
}}
",
        mirror.display(),
        server.url("/")
    ));
    fixture.cx.env(format!("TF_TOKEN_{}", server.host()), "hunter2");

    let explanation = explain(&fixture, 0);

    assert_eq!(explanation["dev_override"], "/opt/net");
    assert_eq!(explanation["version"], "1.0.0");

    let methods = explanation["methods"].as_array().expect("a list");
    let queried: Vec<&Value> = methods.iter().map(|method| &method["queried"]).collect();
    assert_eq!(queried, [&json!(false), &json!(true), &json!(false)]);
    assert_eq!(methods[0]["reason"], format!("`exclude` has `{HOST}/*/*`"));
    assert_eq!(methods[2]["reason"], "`include` has no pattern for it");
    let name = methods[1]["method"].as_str().expect("text");
    assert!(name.contains("cli.tfrc:"), "{name}");
    let location = methods[1]["package_location"].as_str().expect("text");
    assert!(location.starts_with("https://localhost:[PORT]/"), "{location}");

    let hosts = explanation["hosts"].as_array().expect("a list");
    assert_eq!(hosts.len(), 1);
    let credentials = hosts[0]["credentials"].as_str().expect("text");
    assert!(credentials.contains("environment variable `TF_TOKEN_localhost"), "{credentials}");
    assert!(!explanation.to_string().contains("hunter2"));
}

#[test]
fn failing_method_is_shown_and_the_run_fails_as_an_installation_would() {
    let mut fixture = Fixture::standard();
    let server = TestServer::empty();
    server.route(&format!("/{HOST}/acme/net/index.json"), Reply::status(401));
    let host = fixture.registry.host_block(HOST);
    fixture.cx.config(&format!(
        "{host}\nprovider_installation {{\n  network_mirror {{\n    url = \"{}\"\n  }}\n  direct {{}}\n}}\n",
        server.url("/")
    ));

    let explanation = explain(&fixture, exit_code::AUTHENTICATION);

    let failure = explanation["methods"][0]["failure"].as_str().expect("text");
    assert!(failure.contains("without credentials"), "{failure}");
    assert_eq!(explanation["methods"][1]["versions"], 3);
    assert_eq!(explanation["version"], Value::Null);
}

#[test]
fn root_module_decides_the_version() {
    let fixture = Fixture::standard();
    assert_eq!(explain(&fixture, 0)["version"], "2.0.0");

    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    fixture.root([("acme/net", "~> 1.0")]);
    assert_eq!(explain(&fixture, 0)["version"], "1.0.0");

    std::fs::remove_file(fixture.cx.work_dir().join(".terraform.lock.hcl")).unwrap();
    assert_eq!(explain(&fixture, 0)["version"], "1.1.0");
}
