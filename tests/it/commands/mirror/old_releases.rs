//! `mirror` of many versions, of which some are broken or run in neither tool.

use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::registry::paths;
use provender_test_support::serve::MirrorServer;
use provender_test_support::{ProviderSpec, Reply, exit_code};
use serde_json::json;

/// Of these versions, the tools can run 2.0.0 and 3.0.0.
fn with_unsupported_releases() -> Fixture {
    let net = ProviderSpec::new("acme/net")
        .version("1.0.0")
        .protocols(["4"])
        .version("2.0.0")
        .protocols(["4.0", "5.0"])
        .version("3.0.0")
        .version("4.0.0")
        .protocols(["7.0"]);
    Fixture::with_providers([net])
}

/// The versions in the `index.json` of the mirror.
pub(in crate::commands) fn listed(fixture: &Fixture) -> Vec<String> {
    let index = fixture.cx.read(&format!("mirror/{NET}/index.json"));
    versions_in(&index)
}

fn versions_in(index: &str) -> Vec<String> {
    let index: serde_json::Value = serde_json::from_str(index).unwrap();
    index["versions"].as_object().unwrap().keys().cloned().collect()
}

#[test]
fn unsupported_releases_are_skipped_and_named() {
    let fixture = with_unsupported_releases();
    let line = format!("{NET} 1.0.0, 4.0.0 are built for a protocol that neither tool can run");

    let dry_run = fixture.mirror([NET, "--all-versions", "--dry-run"]).expect_code(0);
    let run = fixture.mirror([NET, "--all-versions"]).expect_code(0);
    let check = fixture.mirror([NET, "--all-versions", "--check"]).expect_code(0);
    for outcome in [dry_run, run, check] {
        assert_eq!(outcome.to_string().matches(&line).count(), 1, "{outcome}");
    }
    assert_eq!(listed(&fixture), ["2.0.0", "3.0.0"]);

    let outcome = fixture.mirror([NET, "--all-versions", "--json"]).expect_code(0);
    let release = |version| json!({ "address": NET, "version": version, "reason": "unrunnable" });
    assert_eq!(outcome.result()["omitted"], json!([release("1.0.0"), release("4.0.0")]));
}

#[test]
fn unsupported_releases_do_not_count_towards_latest() {
    for (latest, expected) in [("1", &["3.0.0"][..]), ("2", &["2.0.0", "3.0.0"])] {
        let fixture = with_unsupported_releases();

        let outcome = fixture.mirror([NET, "--latest", latest]).expect_code(0);

        assert!(outcome.stdout.contains("4.0.0 is built for"), "{outcome}");
        assert_eq!(listed(&fixture), expected);
    }
}

#[test]
fn project_file_with_a_minimum_age_skips_unsupported_releases() {
    let fixture = with_unsupported_releases();
    let file = format!("not_after = \"2100-01-01\"\nprovider \"{NET}\" {{ latest = 9 }}\n");
    fixture.cx.write("provender.hcl", file);

    fixture.mirror([]).expect_code(0);

    assert_eq!(listed(&fixture), ["2.0.0", "3.0.0"]);
}

#[test]
fn protocols_that_the_list_omits_are_taken_from_the_packages() {
    let fixture = with_unsupported_releases();
    let platforms = json!([{ "os": "linux", "arch": "amd64" }]);
    let versions = ["1.0.0", "2.0.0", "3.0.0", "4.0.0"]
        .map(|version| json!({ "version": version, "platforms": platforms }));
    let list = Reply::json(&json!({ "versions": versions }));
    fixture.registry.route(&paths::versions("acme/net"), list);

    fixture.mirror([NET, "--latest", "3"]).expect_code(0);

    assert_eq!(listed(&fixture), ["2.0.0", "3.0.0"]);
}

#[test]
fn unsupported_release_that_is_named_is_an_error() {
    let fixture = with_unsupported_releases();
    for options in ["", "--dry-run", "--all-versions", "--all-versions --dry-run"] {
        let line = format!("mirror {NET}@1.0.0 --to mirror --platform {LINUX} {options}");

        let outcome = fixture.cx.run(line.split_whitespace()).expect_code(exit_code::NOT_FOUND);

        assert!(outcome.stderr.contains("plugin protocol"), "{outcome}");
    }
}

#[test]
fn fix_says_to_change_a_block_that_matches_only_unsupported_releases() {
    let fixture = with_unsupported_releases();
    fixture.mirror([NET, "--latest", "1"]).expect_code(0);

    for (versions, code) in
        [("1.0.0", exit_code::DIFFERENCE), (">= 4.0.0", exit_code::DIFFERENCE), ("< 3.0.0", 0)]
    {
        fixture.cx.write(
            "provender.hcl",
            format!("provider \"{NET}\" {{ versions = \"{versions}\" }}\n"),
        );

        let outcome =
            fixture.cx.run(["mirror", "verify", "mirror", "-r", "--fix"]).expect_code(code);

        assert_eq!(outcome.stderr.contains("hint: change `versions`"), code != 0, "{outcome}");
    }
}

#[test]
fn server_does_not_list_unsupported_releases() {
    let fixture = with_unsupported_releases();
    let command = fixture.cx.command(["serve", "mirror", "--upstream", HOST]);
    let server = MirrorServer::from_command(command);

    let index = server.get(&format!("{NET}/index.json")).text();

    assert_eq!(versions_in(&index), ["2.0.0", "3.0.0"]);
}
