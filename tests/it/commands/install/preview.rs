//! `install --dry-run` and `install --check`.

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::registry::paths;

#[test]
fn dry_run_lists_downloads_and_changes_nothing() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "~> 1.0")]);

    assert_snapshot!(fixture.install(["--dry-run"]), @"
    code: 0
    --- stdout
    would fetch 1 provider
    --- stderr
    + registry.example.test/acme/net 1.1.0
    ");
    assert_eq!(fixture.names("."), ["main.tf"]);

    let requests = fixture.registry.requests_for(&paths::archive("acme/net", "1.1.0", LINUX));
    assert!(requests.iter().all(|request| request.method == "HEAD"));
}

#[test]
fn dry_run_tells_installed_and_cached_packages_from_downloads() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    let action = || {
        fixture.install(["--dry-run", "--json"]).expect_code(0).result()["packages"][0]["action"]
            .clone()
    };

    assert_eq!(action(), "kept");

    fixture.uninstall_in(".");
    assert_eq!(action(), "would_install");

    fixture.run(["cache", "clean"]).expect_code(0);
    assert_eq!(action(), "would_fetch");
}

#[test]
fn check_fails_until_modules_are_installed() {
    let fixture = registry_with_remote_module();
    fixture.cx.write("main.tf", remote_module_call());

    let outcome = fixture.install(["--modules-only", "--check"]).expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("hint: run `provender install --modules-only"), "{outcome}");
    assert_eq!(fixture.names("."), ["main.tf"]);

    fixture.install(["--modules-only"]).expect_code(0);
    fixture.install(["--modules-only", "--check"]).expect_code(0);
}

#[test]
fn check_reports_a_change_of_the_module_lock_without_writing_it() {
    let fixture = registry_with_remote_module();
    fixture.cx.write(
        "main.tf",
        remote_module_call() + &remote_module_call().replace("\"far\"", "\"more\""),
    );
    fixture.run(["lock", "--modules-only"]).expect_code(0);
    fixture.install(["--modules-only"]).expect_code(0);
    fixture.cx.write("main.tf", remote_module_call());

    let outcome = fixture.install(["--modules-only", "--check"]).expect_code(exit_code::DIFFERENCE);

    assert!(outcome.stderr.contains("`.provender.lock.hcl` would change"), "{outcome}");
    assert!(fixture.cx.read(".provender.lock.hcl").contains("\"more\""));
}

#[test]
fn preview_names_files_that_would_change_without_a_new_package() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    fixture.cx.write("main.tf", "module \"local\" { source = \"./local\" }");
    fixture.cx.write("local/main.tf", "");

    assert_eq!(
        fixture.install(["--dry-run"]).expect_code(0).stdout.replace('`', ""),
        "modules.json would change\n.terraform.lock.hcl would change\n"
    );
    fixture
        .install(["--check"])
        .expect_failure(exit_code::DIFFERENCE, "`modules.json` would change");

    fixture.install([]).expect_code(0);
    fixture.install(["--check"]).expect_code(0);
}

#[test]
fn dry_run_follows_locked_and_upgrade() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture
        .install(["--dry-run", "--locked"])
        .expect_failure(exit_code::DIFFERENCE, "acme/net` is not locked");
    fixture.install([]).expect_code(0);
    let lock = fixture.lock_file();

    fixture.root([("acme/net", "~> 1.0")]);
    let outcome = fixture.install(["--dry-run", "--upgrade"]).expect_code(0);

    assert!(outcome.stderr.contains("1.0.0 -> 1.1.0"), "{outcome}");
    assert_eq!(fixture.lock_file(), lock);
}
