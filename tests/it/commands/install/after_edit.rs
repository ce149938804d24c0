//! `install` after an edit of a configuration that was locked.

use insta::assert_snapshot;
use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, required_providers};
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::{ProviderSpec, Reply, exit_code};

const NOTE: &str = "`provender lock` completes them";

/// Calls release `version` of a module that requires the same version of `acme/net`.
fn use_release(fixture: &Fixture, version: &str) {
    let path = format!("/{version}.zip");
    let archive = zip(&[archive_file("main.tf", &required_providers([("acme/net", version)]))]);
    fixture.registry.route(&path, Reply::body(archive));
    fixture.cx.write("app.tf", call("app", &fixture.registry.url(&path)));
}

/// A root module that is locked for two platforms with release 1.1.0.
fn locked() -> Fixture {
    let fixture = Fixture::with_fixed_platforms();
    fixture.cx.write("provender.hcl", "platforms = [\"linux_amd64\", \"darwin_arm64\"]\n");
    use_release(&fixture, "1.1.0");
    fixture.run(["lock"]).expect_code(0);
    fixture
}

fn lock_files(fixture: &Fixture) -> [String; 2] {
    [".terraform.lock.hcl", ".provender.lock.hcl"].map(|name| fixture.cx.read(name))
}

#[test]
fn changed_module_and_its_provider_are_locked_with_one_download_each() {
    let fixture = locked();
    use_release(&fixture, "2.0.0");

    let before = lock_files(&fixture);
    fixture.install(["--dry-run"]).expect_code(0);
    assert_eq!(lock_files(&fixture), before);
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.install(["--no-cache"]), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    wrote .provender.lock.hcl
    installed 1 provider and 1 module in [TIME]
    --- stderr
    ~ registry.example.test/acme/net 1.1.0 -> 2.0.0 (major)
    + module app from https://localhost:[PORT]/2.0.0.zip
    ");

    assert_eq!(fixture.registry.requests_for("/2.0.0.zip").len(), 1);
    assert_eq!(fixture.downloads("acme/net", "2.0.0"), 1);
    fixture.run(["lock", "--check"]).expect_code(0);
}

#[test]
fn refused_downgrade_changes_neither_lock_file() {
    let fixture = locked();
    let before = lock_files(&fixture);
    use_release(&fixture, "1.0.0");

    for outcome in [fixture.install([]), fixture.run(["lock"])] {
        assert!(outcome.expect_code(exit_code::DIFFERENCE).stderr.contains("--allow-downgrade"));
    }
    assert_eq!(lock_files(&fixture), before);
}

#[test]
fn unreachable_platform_is_left_to_lock() {
    let fixture = locked();
    use_release(&fixture, "2.0.0");
    fixture
        .registry
        .route(&paths::archive("acme/net", "2.0.0", "darwin_arm64"), Reply::status(403));

    for _ in 0..2 {
        let outcome = fixture.install([]).expect_code(0);
        assert!(outcome.stderr.contains(NOTE), "{outcome}");
    }
}

#[test]
fn untracked_override_file_keeps_the_module_lock() {
    let fixture = locked();
    let before = lock_files(&fixture);
    fixture.cx.write("override.tf", call("app", &fixture.registry.url("/1.1.0.zip?archive=zip")));

    let outcome = fixture.install([]).expect_code(0);

    assert!(!outcome.stderr.contains("`provender lock`"), "{outcome}");
    assert_eq!(lock_files(&fixture), before);
}

#[test]
fn one_entry_that_lacks_a_platform_is_left_to_lock() {
    let providers = ["acme/net", "acme/dns"].map(|name| ProviderSpec::new(name).version("1.0.0"));
    let fixture = Fixture::with_providers(providers);
    fixture.cx.write("provender.hcl", "platforms = [\"linux_amd64\", \"darwin_arm64\"]\n");
    fixture.root([("acme/net", "")]);
    assert!(!fixture.install([]).expect_code(0).stderr.contains(NOTE));

    // `init` locks only one platform.
    fixture.root([("acme/net", ""), ("acme/dns", "")]);
    let lock = fixture.lock_file().unwrap() + &fixture.lock_block("acme/dns", "1.0.0", "");
    fixture.cx.write(".terraform.lock.hcl", lock);

    assert!(fixture.install([]).expect_code(0).stderr.contains(NOTE));
}

#[test]
fn changed_version_is_printed_although_another_root_module_fails() {
    let fixture = Fixture::with_fixed_platforms();
    for dir in ["lower", "raise"] {
        fixture.root_in(dir, [("acme/net", "1.1.0")]);
    }
    fixture.install(["--recursive"]).expect_code(0);
    fixture.root_in("lower", [("acme/net", "1.0.0")]);
    fixture.root_in("raise", [("acme/net", "2.0.0")]);

    let outcome =
        fixture.install(["--recursive"]).expect_failure(exit_code::DIFFERENCE, "--allow-downgrade");

    assert!(outcome.stderr.contains("1.1.0 -> 2.0.0"), "{outcome}");
}
