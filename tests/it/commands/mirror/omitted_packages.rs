//! Packages that `mirror` needs but does not store: it names each, or fails with a hint that works.

use std::fs;
use std::time::Duration;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{CONFIG, Fixture};
use provender_test_support::fixtures::module_mirror::{app_address, registry_with_app_module};
use provender_test_support::fixtures::names::{DNS, HOST, LINUX, NET};
use provender_test_support::fixtures::provider_mirror::{
    deny_version, remove_project_file, with_three_mirrored_versions,
};
use provender_test_support::module::call;
use provender_test_support::{Outcome, ProviderSpec, Reply, exit_code};
use serde_json::{Value, json};

/// The version and the reason of each row in the remainder of a successful run with `--json`.
#[track_caller]
fn reasons(outcome: Outcome) -> Value {
    let result = outcome.expect_code(0).result();
    let rows = result["omitted"].as_array().unwrap().iter();
    rows.map(|row| json!([row["version"], row["reason"]])).collect()
}

#[test]
fn selection_passes_over_a_version_that_only_the_mirror_denies() {
    let fixture = with_three_mirrored_versions();
    deny_version(&fixture, "1.2.0");
    fixture.mirror([DNS, CONFIG]).expect_code(0);
    remove_project_file(&fixture);
    fixture.root([("acme/net", ">= 1.0.0")]);

    let denied = json!([["1.2.0", "denied"]]);
    for target in [NET, "--root=."] {
        assert_eq!(reasons(fixture.mirror([target, "--json"])), denied);
        assert_eq!(reasons(fixture.mirror([target, "--json", "--check"])), denied);
    }

    fixture.root([("acme/net", "1.2.0")]);
    for target in [&format!("{NET}@1.2.0"), "--root=."] {
        fixture.mirror([target]).expect_failure(exit_code::NOT_FOUND, "is denied: deletes buckets");
    }
}

#[test]
fn packages_without_a_usable_version_take_one_line_for_each_reason() {
    let release = |name| ProviderSpec::new(name).version("1.0.0").age(Duration::from_mins(1));
    let old = release("acme/old").protocols(["4"]);
    let fixture = Fixture::with_providers([
        release("acme/net"),
        release("acme/dns"),
        release("acme/bad"),
        old,
    ]);

    let blocks = ["net", "dns", "bad", "old"]
        .map(|name| format!("provider \"registry.example.test/acme/{name}\" {{}}\n"));
    let rules = "min_age = \"7d\"\ndeny \"registry.example.test/acme/bad\" {}\n";
    fixture.cx.write("provender.hcl", blocks.concat() + rules);

    for outcome in [fixture.mirror([]), fixture.mirror(["--check"])] {
        let outcome = outcome.expect_code(0);
        for words in [NET, DNS, "are held back", "bad 1.0.0 is denied", "old 1.0.0 is built for"] {
            assert_eq!(outcome.stdout.matches(words).count(), 1, "{words}: {outcome}");
        }
    }
}

#[test]
fn modules_that_options_leave_out_are_named() {
    let fixture = registry_with_app_module();
    fixture.cx.write("main.tf", call("app", &app_address()));
    fixture.mirror(["--root", "."]).expect_code(0);

    let outcome =
        fixture.run(["mirror", "--to", "part", "--platform", LINUX, "--json", "--providers-only"]);
    let row = json!({ "address": app_address(), "version": "1.0.0", "reason": "filtered" });
    assert_eq!(outcome.expect_code(0).result()["omitted"][0], row);
}

#[test]
fn check_fails_for_a_missing_index_file_until_a_run_writes_it() {
    let fixture = registry_with_app_module();
    fixture.mirror([&app_address(), NET]).expect_code(0);

    for index in [format!("{NET}/index.json"), format!("modules/{}/versions", app_address())] {
        fs::remove_file(fixture.cx.work_dir().join("mirror").join(index)).unwrap();

        fixture
            .mirror([&app_address(), NET, "--check"])
            .expect_failure(exit_code::DIFFERENCE, "packages that it does not list");
        fixture.mirror([&app_address(), NET]).expect_code(0);
        fixture.mirror([&app_address(), NET, "--check"]).expect_code(0);
    }
}

#[test]
fn check_passes_if_a_locked_version_lacks_a_platform_that_may_be_skipped() {
    let net = ProviderSpec::new("acme/net").platforms([LINUX]).version("1.0.0");
    let fixture = Fixture::with_providers([net]);
    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n"));

    let run = |last| fixture.mirror(["--lock=lock.hcl", "--platform=aix_ppc64", "--json", last]);
    for last in ["-j1", "--check"] {
        assert_eq!(reasons(run(last)), json!([["1.0.0", "unpublished"]]));
    }
}

#[test]
fn hint_leaves_out_an_old_module_whose_needs_cannot_be_met() {
    let requires = |source: &str| {
        format!(
            "terraform {{\n  required_providers {{\n    p = {{ source = \"{source}\", version = \"0.0.7\" }}\n  }}\n}}\n"
        )
    };

    for old in [requires(NET), requires("registry.example.test/acme/gone"), "module {".to_owned()] {
        let fixture = registry_with_app_module();
        let path = "/v1/modules/acme/app/any/0.9.0/module.zip";
        fixture.registry.route(path, Reply::body(zip(&[archive_file("main.tf", &old)])));

        let block = format!("deny \"{}@0.9.0\" {{}}", app_address());
        let outcome = fixture.mirror([&app_address(), "--all-versions"]);
        assert!(outcome.stderr.contains(&block), "{outcome}");

        fixture.cx.write("provender.hcl", block + "\n");
        fixture.mirror([&app_address(), "--all-versions"]).expect_code(0);
    }
}

#[test]
fn deleted_version_that_is_named_gets_no_allow_hint() {
    let fixture = registry_with_app_module();
    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n"));

    let releases = [NET, &app_address()].map(|address| format!("{address}@1.0.0"));
    for release in &releases {
        let publish = ["publish", release, "--from", HOST, "--mirror=mirror", "--accept-new-keys"];
        fixture.run(publish).expect_code(0);
        fixture.run(["mirror", "delete", release, "--mirror=mirror", "--yes"]).expect_code(0);
    }

    for target in [&releases[0], &releases[1], "--lock=lock.hcl"] {
        let errors = fixture
            .mirror([target, "--json"])
            .expect_code(exit_code::NOT_FOUND)
            .errors()
            .to_string();
        assert!(
            errors.contains("ask for another version") && !errors.contains("allow"),
            "{errors}"
        );
    }
}
