//! A new version, address or ref never replaces a stored one whose name collides with it.

use std::fs;

use provender_test_support::archive::{archive_file, zip};
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::module_mirror::{
    commit_changes, mirror_source, mirrored_file, publish_module_files, registry_with_app_module,
    tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::provider::ProviderSpec;
use provender_test_support::repository::git;
use provender_test_support::{Reply, exit_code};

const TAKEN_FOR: &str = "clients would take it for";

/// Publishes versions of a module in this order, each with its own name as its content.
fn publish_builds(fixture: &Fixture, versions: &[&str]) {
    publish_module_files(fixture, "acme/vpc/any", versions, &[]);
    for version in versions {
        let package = zip(&[archive_file("main.tf", &format!("# {version}"))]);
        fixture
            .registry
            .route(&format!("/v1/modules/acme/vpc/any/{version}/module.zip"), Reply::body(package));
    }
}

fn installed_build(fixture: &Fixture) -> String {
    mirrored_file(fixture, &format!("{HOST}/acme/vpc/any"), "main.tf")
}

#[test]
fn later_build_is_skipped_or_refused() {
    let fixture = registry_with_app_module();
    let mirror =
        |options: &str| run_line(&fixture, &format!("mirror {HOST}/acme/vpc/any {options}"));
    publish_builds(&fixture, &["1.0.0+b5"]);
    mirror("--to mirror").expect_code(0);
    publish_builds(&fixture, &["1.0.0+b10", "1.0.0+b5"]);

    let skipped = mirror("--all-versions --to mirror").expect_code(0);
    assert!(skipped.to_string().contains("1.0.0+b10"), "{skipped}");
    mirror("--to mirror").expect_failure(exit_code::VERIFICATION, TAKEN_FOR);

    mirror("--to other").expect_code(0);
    run_line(&fixture, "mirror copy --from other --to mirror")
        .expect_failure(exit_code::VERIFICATION, TAKEN_FOR);
    assert_eq!(installed_build(&fixture), "# 1.0.0+b5");
}

#[test]
fn builds_that_arrive_together_resolve_as_at_their_registry() {
    for versions in [["1.0.0+b5", "1.0.0+b10"], ["1.0.0+b10", "1.0.0+b5"], ["1.0.0+b5", "1.0.0"]] {
        let fixture = registry_with_app_module();
        publish_builds(&fixture, &versions);

        run_line(&fixture, &format!("mirror {HOST}/acme/vpc/any --all-versions --to first"))
            .expect_code(0);
        run_line(&fixture, "mirror copy --from first --to mirror").expect_code(0);

        assert_eq!(installed_build(&fixture), format!("# {}", versions[0]));
    }
}

#[test]
fn later_twin_of_a_provider_is_refused() {
    let fixture = registry_with_app_module();
    run_line(&fixture, &format!("mirror {NET} --platform {LINUX} --to mirror")).expect_code(0);
    fixture.registry.publish(&ProviderSpec::new("acme/net").version("1.0.0+x"));

    let line = format!("mirror {NET}@1.0.0+x --to mirror");
    run_line(&fixture, &line).expect_failure(exit_code::VERIFICATION, TAKEN_FOR);
    run_line(&fixture, &format!("{line} --replace")).expect_code(0);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a file system that tells cases apart")]
fn address_in_another_case_needs_the_same_files() {
    let fixture = registry_with_app_module();
    for (namespace, text, code) in
        [("azure", "# a", 0), ("Azure", "# a", 0), ("AZURE", "# b", exit_code::VERIFICATION)]
    {
        let address = format!("{namespace}/naming/any");
        publish_module_files(&fixture, &address, &["1.0.0"], &[archive_file("main.tf", text)]);

        run_line(&fixture, &format!("mirror {HOST}/{address} --to mirror")).expect_code(code);
        run_line(&fixture, &format!("mirror {HOST}/{address} --to only-{namespace}"))
            .expect_code(0);
        run_line(&fixture, &format!("mirror copy --from only-{namespace} --to copy"))
            .expect_code(code);
    }
}

/// A repository with a commit of other code after `v1`, which is tagged `v2`.
fn add_other_commit(fixture: &Fixture) {
    let dir = fixture.cx.path("lib");
    fs::write(dir.join("main.tf"), "# other").unwrap();
    commit_changes(&dir);
    git(&dir, &["tag", "v2"]);
}

#[test]
fn new_ref_hides_no_stored_tag_or_commit() {
    for (new_ref, query) in [("refs/heads/v1", "v1&depth=1"), ("refs/tags/SHORT", "SHORT")] {
        let fixture = registry_with_app_module();
        let source = tagged_repository(&fixture, "lib", &[("main.tf", "# genuine")]);
        let dir = fixture.cx.path("lib");
        let id = git(&dir, &["rev-parse", "HEAD"]);
        mirror_source(&fixture, &format!("{source}?ref=v1"), &[]).expect_code(0);
        run_line(&fixture, "mirror copy --from mirror --to copy").expect_code(0);

        add_other_commit(&fixture);
        git(&dir, &["update-ref", &new_ref.replace("SHORT", &id[..8]), "HEAD"]);
        git(&dir, &["tag", "20240101"]);
        mirror_source(&fixture, &format!("{source}?ref=v2"), &[]).expect_code(0);

        let stored = format!("{source}?ref={}", query.replace("SHORT", &id[..8]));
        assert_eq!(mirrored_file(&fixture, &stored, "main.tf"), "# genuine");
        assert_eq!(
            mirrored_file(&fixture, &format!("{source}?ref=20240101"), "main.tf"),
            "# other"
        );

        run_line(&fixture, "mirror --root root --to fresh").expect_code(0);
        run_line(&fixture, "mirror copy --from fresh --to copy")
            .expect_failure(exit_code::VERIFICATION, "has the name of a stored tag or commit");
    }
}

#[test]
fn branch_and_tag_that_arrive_together_resolve_as_at_their_origin() {
    let fixture = registry_with_app_module();
    let source = tagged_repository(&fixture, "lib", &[("main.tf", "# genuine")]);
    add_other_commit(&fixture);
    git(&fixture.cx.path("lib"), &["branch", "v1"]);

    mirror_source(&fixture, &format!("{source}?ref=v2"), &[]).expect_code(0);

    assert_eq!(mirrored_file(&fixture, &format!("{source}?ref=v1"), "main.tf"), "# genuine");
    assert_eq!(mirrored_file(&fixture, &format!("{source}?ref=v1&depth=1"), "main.tf"), "# other");
}

#[test]
fn moved_tag_is_named_and_its_import_hints_at_a_command_that_works_inside() {
    let fixture = registry_with_app_module();
    let source = tagged_repository(&fixture, "lib", &[("main.tf", "# genuine")]) + "?ref=v1";
    mirror_source(&fixture, &source, &[]).expect_code(0);
    run_line(&fixture, "mirror copy --from mirror --to inside").expect_code(0);
    add_other_commit(&fixture);
    git(&fixture.cx.path("lib"), &["tag", "--force", "v1"]);

    let replaced = mirror_source(&fixture, &source, &["--replace"]).expect_code(0);
    assert!(replaced.stderr.contains("replacing the tag `v1`"), "{replaced}");

    let digest = run_line(&fixture, "mirror export out.tar --mirror mirror").stdout;
    let import = format!("mirror import out.tar --digest {} --mirror inside", digest.trim());
    run_line(&fixture, &import)
        .expect_failure(exit_code::VERIFICATION, "this command again with `--replace`");
    run_line(&fixture, &format!("{import} --replace")).expect_code(0);
}
