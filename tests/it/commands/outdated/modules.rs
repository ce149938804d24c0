//! `outdated` for registry modules.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::upgrade::publish_module_releases;
use provender_test_support::module::versioned_call;
use provender_test_support::{ProviderSpec, Reply, exit_code};
use serde_json::{Value, json};

/// A registry of `acme/net` and of modules: `acme/far/any` up to 2.0.0 and `acme/deep/any`, which has a prerelease, too.
fn fixture() -> Fixture {
    let mut fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("1.2.0", ""), ("2.0.0", "")]);
    publish_module_releases(&fixture, "deep", &[("0.3.0", "")]);

    let version_lists = [
        ("far", "{\"version\":\"1.0.0\"},{\"version\":\"v1.2\"},{\"version\":\"2.0.0\"}"),
        ("deep", "{\"version\":\"0.3.0\"},{\"version\":\"0.4.0-rc1\"}"),
    ];
    for (name, versions) in version_lists {
        let response = format!("{{\"modules\":[{{\"versions\":[{versions}]}}]}}");
        fixture.registry.route(&versions_path(name), Reply::body(response));
    }

    let config = format!(
        "host \"{HOST}\" {{\n  services = {{\n    \"modules.v1\" = \"{}\"\n    \"providers.v1\" = \"{}\"\n  }}\n}}\n",
        fixture.registry.url("/v1/modules/"),
        fixture.registry.url("/v1/providers/"),
    );
    fixture.cx.config(&config);
    fixture
}

fn versions_path(name: &str) -> String {
    format!("/v1/modules/acme/{name}/any/versions")
}

fn registry_call(name: &str, module: &str, constraint: &str) -> String {
    let source = format!("{HOST}/acme/{module}");
    versioned_call(name, &source, constraint)
}

/// Fakes installed modules. Each tuple has the key, module, version and configuration.
fn mark_installed(fixture: &Fixture, dir: &str, modules: &[(&str, &str, &str, String)]) {
    let mut records = vec![json!({"Key": "", "Source": "", "Dir": "."})];
    for (key, module, version, configuration) in modules {
        let module_dir = format!(".terraform/modules/{key}");
        fixture.cx.write(&format!("{dir}/{module_dir}/main.tf"), configuration);
        let source = format!("{HOST}/acme/{module}");
        records.push(json!({"Key": key, "Source": source, "Version": version, "Dir": module_dir}));
    }

    let manifest = json!({ "Modules": records }).to_string();
    let path = format!("{dir}/.terraform/modules/modules.json");
    fixture.cx.write(&path, manifest);
}

/// The number of requests for the version list of a module.
fn requests(fixture: &Fixture, name: &str) -> usize {
    fixture.registry.requests_for(&versions_path(name)).len()
}

#[test]
fn modules_are_listed_with_providers_and_installed_calls_are_followed() {
    let fixture = fixture();
    let calls = registry_call("far", "far/any", "~> 1.0") + &registry_call("new", "far/any", "");
    fixture.cx.write("main.tf", calls.replace("  version = \"\"\n", ""));
    let below = registry_call("inner", "deep/any", "< 1.0");
    mark_installed(&fixture, ".", &[("far", "far/any", "1.0.0", below)]);
    let manifest = fixture.cx.read(".terraform/modules/modules.json");

    assert_snapshot!(fixture.run(["outdated", "--all"]), @"
    code: 0
    --- stdout
    address                              current  allowed  compatible  newest                         module
    registry.example.test/acme/deep/any  0.3.0    0.3.0    -           0.3.0, 0.4.0-rc1 (prerelease)  far.inner
    registry.example.test/acme/far/any   1.0.0    1.2.0    1.2.0       2.0.0                          far
    registry.example.test/acme/far/any   2.0.0    2.0.0    2.0.0       2.0.0                          new
    1 of 2 modules can be upgraded, 1 within the constraints
    1 has a version that needs --major
    --- stderr
    ");

    assert_eq!(fixture.cx.read(".terraform/modules/modules.json"), manifest);
    assert_eq!((requests(&fixture, "far"), requests(&fixture, "deep")), (1, 1));
}

#[test]
fn check_fails_for_modules_that_are_installed_and_older() {
    let fixture = fixture();
    fixture.cx.write("main.tf", registry_call("far", "far/any", "~> 1.0"));
    fixture.run(["outdated", "--check"]).expect_code(0);

    mark_installed(&fixture, ".", &[("far", "far/any", "1.0.0", String::new())]);
    let outcome = fixture.run(["outdated", "--check"]).expect_code(exit_code::DIFFERENCE);
    let expected = "error: the constraints allow a newer version of `registry.example.test/acme/far/any`\n\nhint: run `provender upgrade`, then commit the changes\n";
    assert_eq!(outcome.stderr, expected);

    // The registry lists `v1.2`, which equals the `1.2.0` in `modules.json`.
    mark_installed(&fixture, ".", &[("far", "far/any", "1.2.0", String::new())]);
    fixture.run(["outdated", "--check"]).expect_code(0);

    // A version that the call no longer allows is still shown as current, but its calls are not followed.
    let below = registry_call("inner", "deep/any", "< 1.0");
    mark_installed(&fixture, ".", &[("far", "far/any", "2.0.0", below)]);
    let outcome = fixture.run(["outdated", "--check"]).expect_code(0);
    assert!(outcome.stdout.contains("2.0.0    1.2.0"), "{outcome}");
    assert_eq!(requests(&fixture, "deep"), 0);
}

#[test]
fn locked_version_takes_precedence_over_the_installed_one() {
    let fixture = fixture();
    let locked = |version: &str| {
        fixture.cx.write("main.tf", registry_call("far", "far/any", version));
        fixture.run(["lock"]).expect_code(0);
        fixture.cx.write("main.tf", registry_call("far", "far/any", "~> 1.0"));
    };

    // In a fresh checkout nothing is installed.
    locked("1.0.0");
    let outcome = fixture.run(["outdated", "--check"]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stdout.contains("1.0.0    1.2.0"), "{outcome}");

    mark_installed(&fixture, ".", &[("far", "far/any", "1.2.0", String::new())]);
    let json = fixture.run(["outdated", "--check", "--json"]).expect_code(exit_code::DIFFERENCE);
    let row = &json.result()["outdated"][0];
    assert_eq!((&row["locked"], &row["current"]), (&json!("1.0.0"), &json!("1.0.0")));

    // The older installed version does not matter: the next install uses the lock.
    locked("1.2.0");
    mark_installed(&fixture, ".", &[("far", "far/any", "1.0.0", String::new())]);
    fixture.run(["outdated", "--check"]).expect_code(0);
}

#[test]
fn root_modules_share_module_requests() {
    let fixture = fixture();
    for (dir, constraint) in [("a", "1.0.0"), ("b", ">= 1.0")] {
        fixture.cx.write(&format!("{dir}/main.tf"), registry_call("far", "far/any", constraint));
        mark_installed(&fixture, dir, &[("far", "far/any", "1.0.0", String::new())]);
    }
    fixture.root_in("c", [("acme/net", "")]);
    fixture.cx.write("d/main.tf", registry_call("gone", "gone/any", "1.0.0"));

    let outcome =
        fixture.run(["outdated", "--recursive", "--json"]).expect_code(exit_code::NOT_FOUND);

    let row = |root: &str, constraints: &str, allowed: &str| {
        json!({
            "kind": "module", "address": format!("{HOST}/acme/far/any"), "key": "far", "root": root,
            "constraints": constraints, "locked": null, "current": "1.0.0", "allowed": allowed,
            "compatible": "1.2.0", "newest": "2.0.0", "newer_prerelease": null,
            "behind": allowed != "1.0.0",
        })
    };
    let document = outcome.result();
    let rows = document["outdated"].as_array().unwrap();
    assert_eq!(rows[..2], [row("a", "1.0.0", "1.0.0"), row("b", ">= 1.0", "2.0.0")]);
    assert_eq!(rows[3]["kind"], "provider");
    assert_eq!(rows[3].get("key"), None::<&Value>);
    assert!(outcome.errors().to_string().contains("cannot read module `gone`"), "{outcome}");
    assert_eq!(requests(&fixture, "far"), 1);
}

#[test]
fn summary_is_omitted_if_an_error_leaves_no_rows() {
    let fixture = fixture();
    fixture.cx.write("main.tf", registry_call("far", "far/any", "1.0.0"));
    let outcome = fixture.run(["outdated", "--offline"]).expect_code(exit_code::NOT_FOUND);
    assert_eq!(outcome.stdout, "");

    fs::remove_file(fixture.cx.work_dir().join("main.tf")).unwrap();
    let outcome = fixture.run(["outdated"]).expect_code(exit_code::LOCAL);
    assert_eq!(outcome.stdout, "");

    fixture.cx.write("main.tf", "locals {}\n");
    let outcome = fixture.run(["outdated"]).expect_code(0);
    assert_eq!(outcome.stdout, "0 of 0 providers can be upgraded\n");
}
