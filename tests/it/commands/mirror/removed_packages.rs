//! A pruned or deleted package comes back only with the same files, or with `--replace`.

use std::fs;

use provender_test_support::archive::archive_file;
use provender_test_support::exit_code;
use provender_test_support::fixtures::air_gap::{indexed_versions, with_near_mirror};
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{
    commit_changes, mirror_source, publish_module_files, registry_with_app_module,
    tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::provider::ProviderSpec;
use provender_test_support::repository::git;

const PRUNE_ALL: &str = "mirror prune mirror --unused-for 0 --allow-empty --yes";

fn prune_all(fixture: &Fixture) {
    run_line(fixture, &format!("{PRUNE_ALL} --grace 0")).expect_code(0);
}

/// Checks that `command` can store a pruned package again, but not after `replace` has changed it.
fn assert_only_the_same_files_return(fixture: &Fixture, command: &str, replace: impl Fn()) {
    for _ in 0..2 {
        run_line(fixture, &format!("{command} --to mirror")).expect_code(0);
        prune_all(fixture);
    }
    run_line(fixture, "mirror copy --from mirror --to backup").expect_code(0);
    replace();

    for mirror in ["mirror", "backup"] {
        let line = format!("{command} --to {mirror} --no-cache");
        run_line(fixture, &line).expect_code(exit_code::VERIFICATION);
        run_line(fixture, &format!("{line} --replace")).expect_code(0);
        run_line(fixture, &format!("mirror verify {mirror}")).expect_code(0);
    }
}

fn move_tag(fixture: &Fixture, tag: &str) {
    let dir = fixture.cx.path("lib");
    fs::write(dir.join("main.tf"), format!("# other {tag}")).unwrap();
    commit_changes(&dir);
    git(&dir, &["tag", "--force", tag]);
}

#[test]
fn pruned_provider_is_not_replaced() {
    let fixture = registry_with_app_module();

    assert_only_the_same_files_return(
        &fixture,
        &format!("mirror {NET} --platform {LINUX}"),
        || {
            fixture.registry.publish(
                &ProviderSpec::new("acme/net").version("1.0.0").extra_file("other", b"other"),
            );
        },
    );
}

#[test]
fn pruned_module_is_not_replaced() {
    let fixture = registry_with_app_module();
    let publish = |text| {
        publish_module_files(
            &fixture,
            "acme/vpc/any",
            &["1.0.0"],
            &[archive_file("main.tf", text)],
        );
    };
    publish("# genuine");

    assert_only_the_same_files_return(&fixture, &format!("mirror {HOST}/acme/vpc/any"), || {
        publish("# other");
    });
}

#[test]
fn pruned_tag_is_not_replaced() {
    let fixture = registry_with_app_module();
    let source = tagged_repository(&fixture, "lib", &[("main.tf", "# genuine")]);
    mirror_source(&fixture, &format!("{source}?ref=v1"), &[]).expect_code(0);

    assert_only_the_same_files_return(&fixture, "mirror --root root", || move_tag(&fixture, "v1"));
}

#[test]
fn floating_tag_of_a_pruned_repository_does_not_stop_another_tag() {
    let fixture = registry_with_app_module();
    let source = tagged_repository(&fixture, "lib", &[("main.tf", "# genuine")]);
    mirror_source(&fixture, &format!("{source}?ref=v1"), &[]).expect_code(0);
    prune_all(&fixture);
    move_tag(&fixture, "v1");
    move_tag(&fixture, "v1.1.0");

    let outcome = mirror_source(&fixture, &format!("{source}?ref=v1.1.0"), &[]).expect_code(0);

    assert!(outcome.stderr.contains("the tag `v1` was moved"), "{outcome}");
}

#[test]
fn offline_run_names_the_version_that_it_restores() {
    let fixture = registry_with_app_module();
    fixture.root([("acme/net", "1.0.0")]);
    run_line(&fixture, &format!("lock --platform {LINUX}")).expect_code(0);
    run_line(&fixture, &format!("mirror --platform {LINUX} --to mirror")).expect_code(0);
    run_line(&fixture, PRUNE_ALL).expect_code(0);

    let outcome = run_line(&fixture, "mirror --to mirror --offline").expect_code(0);

    assert!(outcome.stderr.contains(&format!("+ {NET} 1.0.0")), "{outcome}");
}

#[test]
fn other_program_can_store_a_pruned_version_again() {
    let fixture = with_near_mirror();
    run_line(&fixture, "mirror copy --from near --to mirror").expect_code(0);
    prune_all(&fixture);
    for name in fixture.names(&format!("near/{NET}")) {
        if name.contains(".zip") || name == "index.json" || name.contains(".0.json") {
            let content = fs::read(fixture.cx.work_dir().join(format!("near/{NET}/{name}")));
            fixture.cx.write(&format!("mirror/{NET}/{name}"), content.unwrap());
        }
    }

    run_line(&fixture, "mirror --to mirror").expect_code(0);

    assert_eq!(indexed_versions(&fixture, "mirror"), ["1.0.0", "1.1.0"]);
}
