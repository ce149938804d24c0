//! The hinted command replaces a denied version, and `upgrade` skips denied and new releases.

use std::time::Duration;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, required_providers, run_line};
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::upgrade::{
    constrained_module_call, run_upgrade, with_module,
};
use provender_test_support::{ProviderSpec, exit_code};

use crate::commands::cli::hinted_commands::{assert_hint_works, locked};

#[test]
fn hint_replaces_a_denied_version() {
    let fixture = locked();
    run_line(&fixture, &format!("upgrade {NET}@1.0.0")).expect_code(0);
    fixture.cx.write("provender.hcl", format!("deny \"{NET}@1.0.0\" {{ reason = \"broken\" }}\n"));

    assert_hint_works(&fixture, "install", exit_code::NOT_FOUND, "is denied");
}

#[test]
fn hint_leads_back_from_a_denied_version_that_the_constraints_require() {
    let fixture = locked();
    fixture.root([("acme/net", "~> 2.0")]);
    fixture.cx.write("provender.hcl", format!("deny \"{NET}@2.0.0\" {{}}\n"));

    assert_hint_works(&fixture, "upgrade --denied", exit_code::NOT_FOUND, "--denied --major`");
    run_line(&fixture, "install --locked").expect_code(0);
}

#[test]
fn denied_and_young_releases_are_skipped() {
    let days = |count: u64| Duration::from_secs(count * 24 * 3600 + 60);
    let versions = [("1.0.0", 40), ("1.1.0", 30), ("1.2.0", 20), ("1.3.0", 1)];
    let add = |spec: ProviderSpec, (version, age)| spec.version(version).age(days(age));
    let fixture =
        Fixture::with_providers([versions.into_iter().fold(ProviderSpec::new("acme/net"), add)]);

    fixture.root([("acme/net", "1.0.0")]);
    let rules = format!("min_age = \"7d\"\ndeny \"{HOST}/acme/net@1.2.0\" {{}}\n");
    fixture.cx.write("provender.hcl", rules);

    let text = run_upgrade(&fixture, &["--format", "markdown", "-q"]).expect_code(0).stdout;
    let (start, end) = text.split_once(" until ").expect(&text);
    assert_snapshot!(start, @"
    | Package | Old | New | Age | Signer | Root modules |
    |---|---|---|---|---|---|
    | `registry.example.test/acme/net` | `1.0.0` | `1.1.0` | 30 days |  | `.` |

    Held back:

    - `registry.example.test/acme/net 1.3.0 is held back
    ");
    assert!(end.ends_with(" UTC, because it is too new`\n") && end.lines().count() == 1, "{text}");
    assert_eq!(fixture.cx.read("main.tf"), required_providers([("acme/net", "1.1.0")]));

    let held_back = &fixture.run(["outdated", "--json"]).result()["outdated"][0]["held_back"];
    assert_eq!(held_back["version"], "1.3.0");
    assert!(held_back["until"].as_str().is_some_and(|time| time.ends_with('Z')), "{held_back}");
}

#[test]
fn denied_module_is_not_reported_as_changed() {
    let fixture = with_module("");
    fixture.cx.write("main.tf", constrained_module_call("\"1.0.0\""));
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    let rule = format!("deny \"{HOST}/acme/far/any@1.0.0\" {{ reason = \"withdrawn\" }}\n");
    fixture.cx.write("provender.hcl", rule);

    let stderr = fixture.install(["--locked"]).stderr;

    assert!(stderr.contains("withdrawn") && !stderr.contains("saved plan"), "{stderr}");
}
