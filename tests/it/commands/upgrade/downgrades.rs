//! Going back to an older version, with and without `--allow-downgrade`.

use insta::assert_snapshot;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{
    Fixture, net_with_versions, required_providers, run_line,
};
use provender_test_support::fixtures::names::{HOST, LOCK_FILE, MODULE_LOCK};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::{
    constrained_module_call, describe_rows, publish_module_releases,
};

/// A registry with `acme/net` 1.0.0 to 1.3.0, and with modules whose releases 1.0.0, 1.1.0 and so on
/// have these constraints on it.
fn fixture(modules: &[(&str, &[&str])]) -> Fixture {
    let fixture = registry_with_remote_module().locking_only_linux();
    fixture.registry.publish(&net_with_versions(["1.0.0", "1.1.0", "1.2.0", "1.3.0"]));

    for (name, constraints) in modules {
        let texts: Vec<_> =
            constraints.iter().map(|text| required_providers([("acme/net", *text)])).collect();
        let versions = ["1.0.0", "1.1.0", "1.2.0", "1.3.0"].into_iter();
        let releases: Vec<_> = versions.zip(texts.iter().map(String::as_str)).collect();
        publish_module_releases(&fixture, name, &releases);
    }
    fixture
}

fn pinned_call(name: &str, version: &str) -> String {
    format!(
        "module \"{name}\" {{\n  source  = \"{HOST}/acme/{name}/any\"\n  version = \"{version}\"\n}}\n"
    )
}

/// A locked root module at `acme/net` 1.3.0. `db` and `web` keep it from going back, `log` does not.
fn blocked_by_two_modules() -> Fixture {
    let fixture = fixture(&[
        ("db", &[">= 1.0", ">= 1.1", ">= 1.2", ">= 1.2"]),
        ("web", &[">= 1.0", ">= 1.0", ">= 1.3"]),
        ("log", &[">= 1.0", ">= 1.0"]),
    ]);
    fixture.root([("acme/net", "1.3.0")]);
    let calls = [("db", "1.3.0"), ("web", "~> 1.2"), ("log", "1.1.0")];
    fixture.cx.write("calls.tf", calls.map(|(name, version)| pinned_call(name, version)).concat());
    fixture.run(["lock"]).expect_code(0);
    fixture
}

fn files(fixture: &Fixture) -> [String; 4] {
    ["main.tf", "calls.tf", LOCK_FILE, MODULE_LOCK].map(|name| fixture.cx.read(name))
}

/// The changes of an upgrade that succeeds, after which the lock files are up to date.
#[track_caller]
fn changes(fixture: &Fixture, arguments: &str) -> Vec<String> {
    let result = run_line(fixture, &format!("upgrade --json {arguments}")).expect_code(0).result();
    fixture.run(["check"]).expect_code(0);
    describe_rows(result["upgrades"].as_array().unwrap(), ["old", "new"])
}

#[test]
fn older_version_lists_all_that_blocks_it_and_lowers_nothing() {
    let fixture = blocked_by_two_modules();
    let before = files(&fixture);

    assert_snapshot!(fixture.run(["upgrade", "net@1.1.0"]), @"
    code: 12
    --- stdout
    no version changes
    kept 1 provider package (1.3 KiB) and 3 modules, 1 failure
    --- stderr
    error: cannot select `registry.example.test/acme/net` 1.1.0
      module `db` from `registry.example.test/acme/db/any` 1.3.0 requires `>= 1.2.0` (<package>/main.tf:3)
      module `web` from `registry.example.test/acme/web/any` 1.2.0 requires `>= 1.3.0` (<package>/main.tf:3)

    hint: run `provender upgrade net@1.1.0 --allow-downgrade` to also lower `registry.example.test/acme/db/any` to 1.1.0, `registry.example.test/acme/web/any` to 1.1.0
    hint: name another version, or edit the constraints by hand
    ");
    assert_eq!(files(&fixture), before);
}

#[test]
fn allow_downgrade_lowers_the_modules_in_the_way_as_little_as_possible() {
    let fixture = blocked_by_two_modules();

    assert_snapshot!(fixture.run(["upgrade", "net@1.1.0", "--allow-downgrade"]).stdout, @"
    ~ registry.example.test/acme/net 1.3.0 -> 1.1.0 (downgrade)
    ~ registry.example.test/acme/db/any 1.3.0 -> 1.1.0 (downgrade)
    ~ registry.example.test/acme/web/any 1.2.0 -> 1.1.0 (downgrade)
    edited calls.tf
    edited main.tf
    wrote .terraform.lock.hcl
    wrote .provender.lock.hcl
    locked 1 provider package (1.3 KiB) and 2 modules, kept 1 module
    ");
    fixture.run(["check"]).expect_code(0);
}

#[test]
fn nothing_is_lowered_if_one_module_cannot_make_way() {
    let fixture = blocked_by_two_modules();
    let before = files(&fixture);

    let outcome = run_line(&fixture, "upgrade net@1.1.0 --allow-downgrade --except module.web");

    outcome.expect_failure(exit_code::NOT_FOUND, "module `web`");
    assert_eq!(files(&fixture), before);
}

#[test]
fn option_is_not_advised_if_no_older_module_helps() {
    let fixture = fixture(&[("db", &[">= 1.2", ">= 1.3"])]);
    fixture.cx.write("main.tf", pinned_call("db", "1.1.0"));
    fixture.run(["lock"]).expect_code(0);

    let outcome = fixture.run(["upgrade", "net@1.1.0"]).expect_code(exit_code::NOT_FOUND);
    assert!(!outcome.stderr.contains("--allow-downgrade"), "{outcome}");

    assert_eq!(
        changes(&fixture, "net@1.2.0 --allow-downgrade"),
        ["acme/db/any 1.1.0 1.0.0", "acme/net 1.3.0 1.2.0"]
    );
}

#[test]
fn older_module_lowers_its_provider_and_the_modules_that_need_a_newer_one() {
    let fixture =
        fixture(&[("db", &["< 1.2", ">= 1.2"]), ("web", &[">= 1.0", ">= 1.1", ">= 1.3"])]);
    fixture.root([("acme/net", ">= 1.3")]);
    fixture.cx.write("calls.tf", pinned_call("db", "1.1.0") + &pinned_call("web", "1.2.0"));
    fixture.run(["lock"]).expect_code(0);
    let before = files(&fixture);

    let outcome = fixture.run(["upgrade", "module.db@1.0.0"]);
    outcome.expect_failure(exit_code::NOT_FOUND, "module.db@1.0.0 --allow-downgrade`");
    assert_eq!(files(&fixture), before);

    assert_eq!(
        changes(&fixture, "module.db@1.0.0 --allow-downgrade"),
        ["acme/db/any 1.1.0 1.0.0", "acme/net 1.3.0 1.1.0", "acme/web/any 1.2.0 1.1.0"]
    );
    assert!(fixture.cx.read("main.tf").contains(">= 1.1.0"));
}

#[test]
fn module_that_pins_a_module_in_the_way_is_lowered_in_a_shared_file() {
    let fixture = fixture(&[("db", &[">= 1.0", ">= 1.3"])]);
    let [old, new] = ["1.0.0", "1.1.0"].map(|version| pinned_call("db", version));
    publish_module_releases(&fixture, "app", &[("1.0.0", &old), ("1.1.0", &old), ("2.0.0", &new)]);
    let shared = pinned_call("app", "2.0.0") + &required_providers([("acme/net", "1.3.0")]);
    fixture.cx.write("shared/main.tf", shared);
    for root in ["dev", "prod"] {
        fixture.backend_in(root);
        fixture.cx.write(&format!("{root}/main.tf"), "module \"s\" { source = \"../shared\" }\n");
    }
    fixture.run(["lock", "-r"]).expect_code(0);

    assert_eq!(
        changes(&fixture, "-r net@1.2.0 --allow-downgrade"),
        ["acme/app/any 2.0.0 1.1.0", "acme/db/any 1.1.0 1.0.0", "acme/net 1.3.0 1.2.0"]
    );
}

#[test]
fn allow_downgrade_lowers_nothing_for_a_newer_version() {
    let fixture = fixture(&[("db", &["", "< 1.2"])]);
    fixture.cx.write("main.tf", pinned_call("db", "1.1.0"));
    fixture.run(["lock"]).expect_code(0);

    run_line(&fixture, "upgrade net@1.3.0 --allow-downgrade").expect_code(exit_code::NOT_FOUND);
    assert_eq!(changes(&fixture, "--allow-downgrade"), [""; 0]);
}

#[test]
fn named_version_is_for_own_calls_if_a_downloaded_module_excludes_it() {
    let fixture = registry_with_remote_module();
    let call = constrained_module_call("\"~> 1.0\"");
    publish_module_releases(&fixture, "far", &[("1.0.0", ""), ("2.0.0", "")]);
    publish_module_releases(&fixture, "app", &[("1.0.0", &call)]);
    fixture.cx.write("app.tf", call.replace("far", "app"));
    fixture.run(["lock"]).expect_code(0);
    let target = format!("{HOST}/acme/far/any@2.0.0");

    fixture.run(["upgrade", &target]).expect_failure(exit_code::NOT_FOUND, "cannot select");

    fixture.cx.write("far.tf", call);
    let outcome = fixture.run(["upgrade", &target]).expect_code(0);
    assert!(outcome.stderr.contains("keeps its version where a downloaded module"), "{outcome}");
    assert!(fixture.cx.read("far.tf").contains("~> 2.0"));
}
