//! `mirror prune` for modules.

use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::module_mirror::{app_address, tagged_repository};
use provender_test_support::fixtures::provider_mirror::{expire_requests, run_prune};
use provender_test_support::module::{call, versioned_call};
use provender_test_support::{Reply, exit_code};

use crate::commands::release_rules::mirror::modules::{mirrored, verify, visible_versions};

#[test]
fn prune_keeps_the_listed_version_if_a_newer_one_is_pruned() {
    let fixture = mirrored();
    expire_requests(&fixture);

    let pinned = |name: &str, version: &str| versioned_call(name, &app_address(), version);
    let any = call("app", &app_address());
    for calls in [pinned("app", "0.9.0"), any.clone(), any + &pinned("new", "1.0.0")] {
        fixture.cx.write("main.tf", calls);
        run_prune(&fixture, ["--recursive", "--yes"]).expect_code(0);
        assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0"]);
    }
}

#[test]
fn prune_deletes_versions_repositories_and_archives_that_nothing_calls() {
    let fixture = mirrored();
    let calls = |name: &str| {
        let path = format!("/{name}.zip");
        fixture.registry.route(&path, Reply::body(zip(&[archive_file("main.tf", "")])));
        let repository = tagged_repository(&fixture, name, &[("main.tf", "")]);
        call(&format!("{name}_git"), &repository) + &call(name, &fixture.registry.url(&path))
    };

    let kept = calls("kept") + &call("app", &app_address());
    fixture.cx.write("main.tf", calls("gone") + &kept);
    fixture.mirror(["--root", "."]).expect_code(0);

    fixture.cx.write("main.tf", kept);
    expire_requests(&fixture);

    let outcome = run_prune(&fixture, ["--recursive", "--yes", "--grace", "0d"]).expect_code(0);
    assert_eq!(outcome.stdout.matches("/gone").count(), 2, "{outcome}");
    assert!(!outcome.stdout.contains("/kept"), "{outcome}");

    assert_eq!(visible_versions(&fixture, "mirror"), ["1.0.0"]);
    let count = |end| fixture.names("mirror").iter().filter(|name| name.ends_with(end)).count();
    assert_eq!([".bundle", ".bin", "0.9.0/module.zip"].map(count), [1, 1, 0]);
    verify(&fixture, "mirror").expect_code(0);
    fixture.install(["--modules-only", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn prune_changes_nothing_if_it_cannot_read_a_module() {
    let fixture = mirrored();
    expire_requests(&fixture);
    fixture.cx.write("provender.hcl", format!("module \"{}\" {{}}\n", app_address()));

    let path =
        fixture.cx.work_dir().join(format!("mirror/modules/{}/1.0.0/module.zip", app_address()));
    let mut bytes = fs::read(&path).unwrap();
    bytes[40] ^= 1;
    fs::write(path, bytes).unwrap();

    run_prune(&fixture, ["--yes", "--allow-empty"])
        .expect_failure(exit_code::VERIFICATION, "differs from its catalog");
    assert_eq!(visible_versions(&fixture, "mirror"), ["0.9.0", "1.0.0"]);
}
