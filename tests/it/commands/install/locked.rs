//! How `install` enforces the lock file: hashes that must match, and `--locked`.

use insta::assert_snapshot;
use provender_test_support::ProviderSpec;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, run_lock, uninstall, without_digests};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};

/// An `h1:` that no package has.
const WRONG: &str = "h1:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";

fn lock_with_hash(hash: &str) -> String {
    format!(
        "provider \"{HOST}/acme/net\" {{\n  version = \"1.0.0\"\n  hashes = [\n    \"{hash}\",\n  ]\n}}\n"
    )
}

/// A fixture whose lock file was written by `install` for `constraint`.
fn installed(constraint: &str) -> Fixture {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", constraint)]);
    fixture.install([]).expect_code(0);
    fixture
}

#[test]
fn package_that_matches_no_locked_hash_is_refused() {
    let mut fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.cx.filter(&fixture.registry.h1("acme/net", "1.0.0", "linux_amd64"), "[H1]");
    fixture.cx.filter(&fixture.registry.zh("acme/net", "1.0.0", "linux_amd64"), "[ZH]");
    fixture.cx.write(".terraform.lock.hcl", lock_with_hash(WRONG));

    assert_snapshot!(fixture.install([]), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the package matches no hash in `.terraform.lock.hcl`

    hint: if the file was written on another platform, run `provender lock --platform linux_amd64`
    hint: otherwise the package has changed; do not use it
    ");

    let hashes = format!("has `[ZH]`, `[H1]`; the lock file has `{WRONG}`");
    fixture.install(["-v"]).expect_failure(exit_code::VERIFICATION, &hashes);

    assert_eq!(fixture.lock_file(), Some(lock_with_hash(WRONG)));
    let files = fixture.names(".terraform/providers");
    assert!(files.iter().all(|name| name.ends_with('/')), "{files:?}");
}

#[test]
fn entry_with_checksums_is_not_said_to_lack_the_platform() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    let checksums = format!("zh:{}\", \"zh:{}", "a".repeat(64), "b".repeat(64));
    fixture.cx.write(".terraform.lock.hcl", lock_with_hash(&checksums));

    assert_snapshot!(fixture.install([]), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the package matches no hash in `.terraform.lock.hcl`

    hint: the package has changed since it was locked; do not use it
    ");
}

#[test]
fn package_that_matches_no_locked_hash_is_a_difference_under_locked() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.cx.write(".terraform.lock.hcl", lock_with_hash(WRONG));

    fixture.install(["--locked"]).expect_failure(exit_code::DIFFERENCE, "matches no hash");
    assert_eq!(fixture.lock_file(), Some(lock_with_hash(WRONG)));
}

#[test]
fn hashes_of_unknown_schemes_are_enforced_only_under_locked() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.cx.write(".terraform.lock.hcl", lock_with_hash("h9:abc"));

    fixture.install(["--locked"]).expect_failure(exit_code::DIFFERENCE, "matches no hash");
    fixture.install([]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("h9:abc"));
}

#[test]
fn locked_installs_without_changing_the_lock_file() {
    let fixture = installed("1.0.0");
    let zh = fixture.registry.zh("acme/net", "1.0.0", "linux_amd64");
    fixture.cx.write(".terraform.lock.hcl", lock_with_hash(&zh));
    std::fs::remove_dir_all(fixture.cx.work_dir().join(".terraform")).unwrap();

    assert_snapshot!(fixture.install(["--locked"]), @"
    code: 0
    --- stdout
    installed 1 provider in [TIME]
    --- stderr
    note: `linux_amd64` is not locked for some providers, so `verify` and `init -plugin-dir` fail; run `provender lock --platform linux_amd64` and commit the result
    + registry.example.test/acme/net 1.0.0
    ");

    // The lock file lacks the `h1:` hash, but `--locked` neither adds it nor fails.
    assert_eq!(fixture.lock_file(), Some(lock_with_hash(&zh)));
}

#[test]
fn locked_refuses_a_provider_that_is_not_locked() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);

    assert_snapshot!(fixture.install(["--locked"]), @"
    code: 11
    --- stdout
    --- stderr
    error: lock files are out of date
      `registry.example.test/acme/net` is not locked

    hint: run `provender lock --platform linux_amd64` and commit the result
    ");

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    assert_eq!(fixture.lock_file(), None);
    assert_eq!(fixture.names(".terraform"), [""; 0]);
}

#[test]
fn locked_refuses_a_version_that_the_constraints_no_longer_allow() {
    let fixture = installed("1.0.0");
    let lock_file = fixture.lock_file();
    fixture.root([("acme/net", "~> 2.0")]);

    assert_snapshot!(fixture.install(["--locked"]), @"
    code: 11
    --- stdout
    --- stderr
    error: lock files are out of date
      `registry.example.test/acme/net` 1.0.0 does not match `~> 2.0`

    hint: run `provender lock --platform linux_amd64` and commit the result
    ");

    assert_eq!(fixture.lock_file(), lock_file);

    assert_snapshot!(fixture.install([]), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 1 provider in [TIME]
    --- stderr
    ~ registry.example.test/acme/net 1.0.0 -> 2.0.0 (major)
    ");
}

#[test]
fn locked_refuses_an_entry_that_nothing_requires() {
    let fixture = installed("1.0.0");
    fixture.cx.write("main.tf", "locals {}\n");
    assert_snapshot!(fixture.install(["--locked"]), @"
    code: 11
    --- stdout
    --- stderr
    error: lock files are out of date
      `registry.example.test/acme/net` is locked but no longer required

    hint: run `provender lock --prune --platform linux_amd64` and commit the result
    ");
}

#[test]
fn lock_file_stays_if_any_provider_fails() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let dns = ProviderSpec::new("acme/dns").version("1.0.0").tampered();
    let fixture = Fixture::with_providers([net, dns]);
    fixture.root([("acme/net", ""), ("acme/dns", "")]);

    let outcome = fixture.install(["-j1"]);
    assert_snapshot!(without_digests(&outcome), @"
    code: 10
    --- stdout
    installed 1 provider in [TIME], 1 failure
    --- stderr
    + registry.example.test/acme/net 1.0.0
    error: cannot install `registry.example.test/acme/dns` 1.0.0 for `linux_amd64`
      caused by: the archive has SHA-256 `[DIGEST]`, expected `[DIGEST]`

    hint: a proxy or artifact store may have changed the package; if the error persists, report it to the operator of the source
    ");

    assert_eq!(fixture.lock_file(), None);
    let files = fixture.names(".terraform/providers");
    assert!(!files.iter().any(|name| name.contains("provider-dns")), "{files:?}");
}

#[test]
fn unreadable_lock_file_is_reported_with_its_line() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "")]);
    fixture.cx.write(".terraform.lock.hcl", "provider \"x\" {\n");

    let outcome = fixture.install([]);
    assert_snapshot!(outcome, @r#"
    code: 1
    --- stdout
    --- stderr
    error: cannot use the lock file `.terraform.lock.hcl`
      caused by: line 1, column 14: syntax error: this bracket is not closed
        |
      1 | provider "x" {
        |              ^
    "#);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn upgrade_and_locked_exclude_each_other() {
    let fixture = Fixture::standard();
    fixture
        .install(["--upgrade", "--locked"])
        .expect_failure(exit_code::USAGE, "cannot be used with '--locked'");
}

#[test]
fn read_only_lock_file_of_init_admits_no_new_provider() {
    for (variable, arguments) in [
        ("TF_CLI_ARGS_init", "-lockfile=readonly"),
        ("TF_CLI_ARGS", "-no-color --lockfile 'readonly'"),
    ] {
        let mut fixture = installed("1.0.0");
        let reviewed = fixture.lock_file();
        fixture.cx.env(variable, arguments);
        fixture.install([]).expect_code(0);

        fixture.root([("acme/net", "1.1.0")]);
        fixture.install([]).expect_failure(exit_code::DIFFERENCE, "provender lock");
        fixture.install(["--upgrade"]).expect_failure(exit_code::USAGE, "-lockfile=readonly");
        assert_eq!(fixture.lock_file(), reviewed);

        run_lock(&fixture, &[]).expect_code(0);
        fixture.install([]).expect_code(0);
    }
}

#[test]
fn read_only_lock_file_needs_no_module_lock() {
    let mut fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());
    fixture.install([]).expect_code(0);
    uninstall(&fixture);

    fixture.cx.env("TF_CLI_ARGS_init", "-lockfile=readonly");
    fixture.install([]).expect_code(0);
    fixture.install(["--locked"]).expect_code(exit_code::DIFFERENCE);
}

#[test]
fn read_only_lock_file_of_another_command_or_as_a_value_changes_nothing() {
    for (variable, arguments) in [
        ("TF_CLI_ARGS_plan", "-lockfile=readonly"),
        ("TF_CLI_ARGS_init", "-backend-config -lockfile=readonly"),
        ("TF_CLI_ARGS_init", "-lockfile=readonly -lockfile="),
    ] {
        let mut fixture = Fixture::standard();
        fixture.root([("acme/net", "1.0.0")]);
        fixture.cx.env(variable, arguments);

        fixture.install([]).expect_code(0);
        assert!(fixture.lock_file().is_some(), "{arguments}");
    }
}
