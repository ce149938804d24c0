//! `outdated`: the locked, allowed and newest versions of providers.

#[cfg(unix)]
mod git_tags;
mod modules;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::registry::paths;
use provender_test_support::{ProviderSpec, Reply, exit_code};
use serde_json::json;

/// `acme/net` up to 2.0.0 with a newer prerelease, and `acme/dns` with only a prerelease.
fn fixture() -> Fixture {
    let net = ["1.0.0", "1.1.0", "2.0.0", "2.1.0-beta1"];
    let net = net.into_iter().fold(ProviderSpec::new("acme/net"), ProviderSpec::version);
    let dns = ProviderSpec::new("acme/dns").version("0.9.0-rc1");
    Fixture::with_providers([net, dns])
}

fn locked(fixture: &Fixture, dir: &str, version: &str) {
    let text = format!("provider \"{HOST}/acme/net\" {{\n  version = \"{version}\"\n}}\n");
    fixture.cx.write(&format!("{dir}/.terraform.lock.hcl"), text);
}

#[test]
fn all_lists_every_required_provider_in_one_table() {
    let fixture = fixture();
    fixture.root([("acme/net", "~> 1.0"), ("acme/dns", "0.9.0-rc1")]);
    locked(&fixture, ".", "1.0.0");
    let before = fixture.lock_file();

    assert_snapshot!(fixture.run(["outdated", "--all"]), @"
    code: 0
    --- stdout
    address                         current    allowed    compatible  newest
    registry.example.test/acme/dns  0.9.0-rc1  0.9.0-rc1  0.9.0-rc1   0.9.0-rc1 (prerelease)
    registry.example.test/acme/net  1.0.0      1.1.0      1.1.0       2.0.0, 2.1.0-beta1 (prerelease)
    1 of 2 providers can be upgraded, 1 within the constraints
    1 has a version that needs --major
    --- stderr
    ");

    assert_eq!(fixture.lock_file(), before);
    let requests = fixture.registry.request_lines();
    assert!(requests.iter().all(|line| !line.contains("download")), "{requests:?}");
}

#[test]
fn providers_that_are_up_to_date_are_left_out_and_root_modules_counted() {
    let fixture = fixture();
    for (dir, version) in [("a", "1.0.0"), ("b", "1.1.0"), ("c", "1.0.0")] {
        fixture.root_in(dir, [("acme/net", "~> 1.0"), ("acme/dns", "0.9.0-rc1")]);
        locked(&fixture, dir, version);
    }

    assert_snapshot!(fixture.run(["outdated", "--recursive"]), @"
    code: 0
    --- stdout
    address                         current  allowed  compatible  newest                           roots
    registry.example.test/acme/net  1.0.0    1.1.0    1.1.0       2.0.0, 2.1.0-beta1 (prerelease)  2
    registry.example.test/acme/net  1.1.0    1.1.0    1.1.0       2.0.0, 2.1.0-beta1 (prerelease)  1
    1 of 2 providers can be upgraded, 1 within the constraints
    1 has a version that needs --major
    --- stderr
    ");
}

#[test]
fn new_major_version_does_not_hide_the_minor_upgrade_of_a_pin() {
    let fixture = fixture();
    fixture.root([("acme/net", "1.0.0")]);
    locked(&fixture, ".", "1.0.0");

    assert_snapshot!(fixture.run(["outdated"]).expect_code(0).stdout, @"
    address                         current  allowed  compatible  newest
    registry.example.test/acme/net  1.0.0    1.0.0    1.1.0       2.0.0, 2.1.0-beta1 (prerelease)
    1 of 1 provider can be upgraded, 0 within the constraints
    1 has a version that needs --major
    ");
}

#[test]
fn check_fails_where_a_newer_version_is_allowed() {
    let fixture = fixture();
    fixture.root([("acme/net", "~> 1.0")]);
    fixture.run(["outdated", "--check"]).expect_code(0);

    locked(&fixture, ".", "1.0.0");
    let behind = fixture.run(["outdated", "--check"]).expect_code(exit_code::DIFFERENCE);
    assert!(behind.stderr.contains("`provender upgrade`"), "{behind}");

    locked(&fixture, ".", "1.1.0");
    fixture.run(["outdated", "--check"]).expect_code(0);
}

#[test]
fn summary_counts_an_allowed_major_version() {
    let fixture = fixture();
    fixture.root([("acme/net", ">= 1.0")]);
    locked(&fixture, ".", "1.1.0");

    let outcome = fixture.run(["outdated", "--check"]).expect_code(exit_code::DIFFERENCE);

    let summary = "1 of 1 provider can be upgraded, 1 within the constraints";
    assert!(outcome.stdout.contains(summary), "{outcome}");
}

#[test]
fn root_modules_are_distinguished_and_a_provider_is_requested_once() {
    let fixture = fixture();
    for (dir, constraint, version) in [("a", "< 2", "1.0.0"), ("b", "", "2.0.0")] {
        fixture.root_in(dir, [("acme/net", constraint)]);
        locked(&fixture, dir, version);
    }
    fixture.root_in("c", [("acme/gone", "")]);
    fixture.backend_in("c");

    let outcome =
        fixture.run(["outdated", "--recursive", "--json"]).expect_code(exit_code::NOT_FOUND);

    let document = outcome.result();
    let row = |root: &str, constraints: &str, locked: &str, allowed: &str| {
        json!({
            "kind": "provider", "address": format!("{HOST}/acme/net"), "root": root, "current": locked,
            "constraints": constraints, "locked": locked, "allowed": allowed, "compatible": allowed,
            "newest": "2.0.0", "newer_prerelease": "2.1.0-beta1", "behind": locked != allowed,
        })
    };
    let expected = [row("a", "< 2.0.0", "1.0.0", "1.1.0"), row("b", "", "2.0.0", "2.0.0")];
    assert_eq!(document["outdated"].as_array().unwrap()[1..], expected);
    assert_eq!(document["outdated"][0]["held_back"]["reason"], "its versions cannot be listed");
    assert_eq!(outcome.errors()[0]["kind"], "not_found");

    let lines = fixture.registry.request_lines();
    assert_eq!(lines.iter().filter(|line| line.ends_with("acme/net/versions")).count(), 1);
}

#[test]
fn provider_without_available_versions_cannot_be_checked() {
    let fixture = fixture();
    fixture.root([("acme/net", "")]);
    locked(&fixture, ".", "1.0.0");
    let path = paths::versions("acme/net");
    let none = Reply::json(&json!({ "versions": [] }));
    fixture.registry.route(&path, none);

    let outcome = fixture.run(["outdated", "--check"]);
    assert!(outcome.code != 0 && outcome.stderr.contains("without a token"), "{outcome}");
}

#[test]
fn check_names_the_package_whose_constraints_allow_a_new_major_version() {
    let fixture = fixture();
    fixture.root([("acme/net", ">= 1.0")]);
    locked(&fixture, ".", "1.1.0");

    let outcome = fixture.run(["outdated", "--check"]).expect_code(exit_code::DIFFERENCE);
    let expected = format!("allow a new major version of `{HOST}/acme/net`");
    assert!(outcome.stderr.contains(&expected), "{outcome}");

    fixture.root([("acme/net", ">= 1.0, < 2.0")]);
    fixture.run(["outdated", "--check"]).expect_code(0);
}

#[test]
fn calls_without_a_known_source_are_named_with_their_root_modules() {
    let fixture = Fixture::standard();
    for (dir, name) in [("a", "app"), ("b", "app"), ("c", "app"), ("d", "app"), ("e", "db")] {
        fixture.root_in(dir, [("acme/net", "")]);
        let call = format!("variable \"v\" {{}}\nmodule \"{name}\" {{\n  source = var.v\n}}\n");
        fixture.cx.write(&format!("{dir}/call.tf"), call);
    }

    let outcome = fixture.run(["outdated", "--recursive", "--tool", "tofu"]);

    let expected = "5 module calls not checked: the source cannot be computed (app in 4 root modules, db in e)";
    assert!(outcome.stdout.contains(expected), "{outcome}");
}
