//! Files that no catalog lists: those of failed and running writers, and those of an operator.

use std::fs::{self, File};

use provender_test_support::bucket::TestBucket;
use provender_test_support::exit_code;
use provender_test_support::fixtures::air_gap::{indexed_versions, mirrored_archive};
use provender_test_support::fixtures::basic::{Fixture, edit_json, only_file, run_line};
use provender_test_support::fixtures::module_mirror::{
    commit_changes, mirror_source, mirrored_file, registry_with_app_module, tagged_repository,
};
use provender_test_support::fixtures::names::{HOST, LINUX, MACOS, NET};
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::process::{RunningProcess, pause_polling};
use provender_test_support::provider::ProviderSpec;
use provender_test_support::repository::git;
use provender_test_support::{Reply, When, tree};
use serde_json::json;

/// `source` has 1.0.0 and 1.1.0 for two platforms, and its copy `dest` has only 1.0.0.
fn with_outdated_copy() -> Fixture {
    let net = ProviderSpec::new("acme/net").platforms([LINUX, MACOS]);
    let fixture = Fixture::with_providers([net.version("1.0.0").version("1.1.0")]);

    run_ok(&fixture, &format!("mirror {NET}@1.0.0 --platform {LINUX},{MACOS} --to source"));
    run_ok(&fixture, "mirror copy --from source --to dest");
    run_ok(&fixture, &format!("mirror {NET}@1.1.0 --to source"));
    fixture
}

#[track_caller]
fn run_ok(fixture: &Fixture, line: &str) {
    run_line(fixture, line).expect_code(0);
}

fn exists(fixture: &Fixture, path: &str) -> bool {
    fixture.cx.work_dir().join(path).exists()
}

/// Puts the archive of 1.1.0 into `dest` by hand.
fn place_archive(fixture: &Fixture) -> String {
    let path = mirrored_archive("dest", "1.1.0");
    let archive = fs::read(fixture.cx.work_dir().join(mirrored_archive("source", "1.1.0")));
    fixture.cx.write(&path, archive.unwrap());
    path
}

/// Starts a copy, and returns once it has stored an archive. It cannot write the catalog until the
/// returned lock is dropped.
fn start_blocked_copy(fixture: &Fixture) -> (RunningProcess, File) {
    let lock = File::open(fixture.cx.work_dir().join("dest/catalogs/.lock")).unwrap();
    lock.lock().unwrap();

    let mut copy = fixture.cx.spawn(["mirror", "copy", "--from", "source", "--to", "dest"]);
    while !exists(fixture, &mirrored_archive("dest", "1.1.0")) {
        assert!(!copy.has_exited());
        pause_polling();
    }
    (copy, lock)
}

#[test]
fn failed_copy_leaves_no_archive_of_its_failed_version() {
    let fixture = with_outdated_copy();
    let mac = mirrored_archive("source", "1.1.0").replace(LINUX, MACOS);
    fs::remove_file(fixture.cx.work_dir().join(mac)).unwrap();
    let before = fixture.names("dest");

    run_line(&fixture, "mirror copy --from source --to dest").expect_code(exit_code::VERIFICATION);

    assert_eq!(fixture.names("dest"), before);
}

#[test]
fn archive_of_a_running_writer_is_neither_removed_nor_exported() {
    let fixture = with_outdated_copy();
    let (copy, lock) = start_blocked_copy(&fixture);

    run_ok(&fixture, "mirror verify dest --fix");
    run_ok(&fixture, "mirror copy --from dest --to third");
    assert_eq!(indexed_versions(&fixture, "third"), ["1.0.0"]);

    drop(lock);
    copy.wait().expect_code(0);
    assert_eq!(indexed_versions(&fixture, "dest"), ["1.0.0", "1.1.0"]);
}

#[test]
fn leftover_of_a_killed_writer_is_reported_and_removed() {
    let fixture = with_outdated_copy();
    let (mut copy, lock) = start_blocked_copy(&fixture);
    copy.kill();
    copy.wait();
    drop(lock);

    let found = run_line(&fixture, "mirror verify dest");
    assert!(found.code != 0 && found.stdout.contains("leftover"), "{found}");

    run_ok(&fixture, "mirror verify dest --fix");
    assert!(!exists(&fixture, &mirrored_archive("dest", "1.1.0")));
}

#[test]
fn denial_hides_an_operators_archive_until_it_is_lifted() {
    let fixture = with_outdated_copy();
    let path = place_archive(&fixture);
    fixture.cx.write("deny.hcl", format!("deny \"{NET}@1.1.0\" {{}}"));
    fixture.cx.write("allow.hcl", format!("allow \"{NET}@1.1.0\" {{}}"));

    run_ok(&fixture, "mirror --config deny.hcl --to source");
    run_ok(&fixture, "mirror copy --from source --to dest");
    assert!(!exists(&fixture, &path));
    run_ok(&fixture, "mirror verify dest");

    run_ok(&fixture, "mirror --config allow.hcl --to dest");
    assert!(exists(&fixture, &path));
}

#[test]
fn copy_lists_an_unmarked_archive_that_its_source_can_verify() {
    let fixture = with_outdated_copy();
    place_archive(&fixture);
    fixture.root([("acme/net", "1.0.0")]);
    run_ok(&fixture, "mirror prune source --root . --unused-for 0 --grace 0 --yes");

    run_ok(&fixture, "mirror copy --from source --to dest");

    assert_eq!(indexed_versions(&fixture, "dest"), ["1.0.0", "1.1.0"]);
    run_ok(&fixture, "mirror verify dest --require-signature");
}

#[test]
fn copy_lists_no_version_whose_files_a_prune_has_deleted_meanwhile() {
    let fixture = with_outdated_copy();
    let prune = "mirror prune dest --unused-for 0 --allow-empty --yes";
    run_ok(&fixture, prune);
    let (copy, lock) = start_blocked_copy(&fixture);

    // The other process runs on a second copy, since the lock would stop it, too.
    let dir = fixture.cx.work_dir();
    tree::copy(&dir.join("dest"), &dir.join("other"));
    run_ok(&fixture, &format!("{} --grace 0", prune.replace("dest", "other")));
    let catalog = format!("catalogs/providers/{NET}.json");
    fs::remove_dir_all(dir.join(format!("dest/{NET}/unlisted"))).unwrap();
    fs::rename(dir.join("other").join(&catalog), dir.join("dest").join(&catalog)).unwrap();
    drop(lock);

    copy.wait().expect_failure(exit_code::NOT_FOUND, "the mirror still lacks");
    run_ok(&fixture, "mirror verify dest");
}

#[test]
fn repair_moves_doubtful_packages_aside_and_keeps_an_operators_files() {
    let fixture = registry_with_app_module();
    let base = format!("{HOST}/acme/base/any");
    run_ok(&fixture, &format!("mirror {base}@1.0.0 --to mirror"));
    edit_json(
        &fixture.cx.work_dir().join(format!("mirror/catalogs/modules/{base}.json")),
        |catalog| {
            catalog["entries"][0]["contents"]["module"]["package"]["sha256"] =
                json!("0".repeat(64));
        },
    );
    fixture.cx.write(&format!("mirror/modules/{base}/1.1.0/module.zip"), "unlisted");
    fixture.cx.write("mirror/notes/backup.bundle", "the operator's");

    let outcome = run_line(&fixture, "mirror verify mirror --fix --offline");

    let moved = fixture.names("mirror/catalogs/quarantine");
    assert_eq!(moved.len(), 2, "{outcome}");
    assert!(moved.iter().all(|name| outcome.stderr.contains(name)), "{outcome}");
    assert!(exists(&fixture, "mirror/notes/backup.bundle"));
    assert!(!run_line(&fixture, "mirror receipt --mirror mirror").stdout.contains("module.zip"));
}

#[test]
fn ref_without_its_objects_is_not_copied_and_is_repaired() {
    let fixture = registry_with_app_module();
    let source = tagged_repository(&fixture, "lib", &[("main.tf", "# genuine")]) + "?ref=v1";
    mirror_source(&fixture, &source, &[]).expect_code(0);
    run_ok(&fixture, "mirror copy --from mirror --to ours");
    edit_json(&only_file(&fixture.cx.work_dir().join("mirror/catalogs/git"), ".json"), |catalog| {
        catalog["entries"][0]["contents"]["repository"]["refs"]["refs/tags/x"] =
            json!("1".repeat(40));
    });

    run_line(&fixture, "mirror copy --from mirror --to ours")
        .expect_failure(exit_code::VERIFICATION, "lack the objects of a ref");
    run_ok(&fixture, "mirror verify ours");

    assert!(
        run_line(&fixture, "mirror verify mirror").stdout.contains("lack the objects of a ref")
    );
    run_ok(&fixture, "mirror verify mirror --fix");
    assert_eq!(mirrored_file(&fixture, &source, "main.tf"), "# genuine");
}

#[test]
fn destination_with_a_broken_ref_takes_new_commits_and_is_named() {
    let fixture = registry_with_app_module();
    let source = tagged_repository(&fixture, "lib", &[("main.tf", "# first")]);
    mirror_source(&fixture, &format!("{source}?ref=v1"), &[]).expect_code(0);
    run_ok(&fixture, "mirror copy --from mirror --to ours");
    let catalog = only_file(&fixture.cx.work_dir().join("ours/catalogs/git"), ".json");
    edit_json(&catalog, |catalog| {
        catalog["entries"][0]["contents"]["repository"]["refs"]["refs/tags/x"] =
            json!("1".repeat(40));
    });

    fs::write(fixture.cx.path("lib/main.tf"), "# second").unwrap();
    commit_changes(&fixture.cx.path("lib"));
    git(&fixture.cx.path("lib"), &["tag", "v2"]);
    mirror_source(&fixture, &format!("{source}?ref=v2"), &[]).expect_code(0);

    let outcome = run_line(&fixture, "mirror copy --from mirror --to ours")
        .expect_failure(exit_code::VERIFICATION, "is damaged");

    assert!(!outcome.stderr.contains("the other mirror"), "{outcome}");
    assert!(fs::read_to_string(catalog).unwrap().contains("refs/tags/v2"));
}

/// A bucket with a copy of `source`, and the command that removes everything from it.
fn with_filled_bucket() -> (Fixture, TestBucket, String) {
    let mut fixture = with_outdated_copy();
    let bucket = TestBucket::start(&mut fixture.cx);
    let url = bucket.url("m");
    run_ok(&fixture, &format!("mirror copy --from source --to {url}"));

    (fixture, bucket, format!("mirror prune {url} --unused-for 0 --grace 0 --allow-empty --yes"))
}

fn has_archives(bucket: &TestBucket) -> bool {
    bucket.keys().iter().any(|key| key.contains(".zip"))
}

#[test]
fn prune_frees_a_full_bucket() {
    let (fixture, bucket, prune) = with_filled_bucket();
    bucket.reject_after("PUT", 0, 400, "XMinioAdminBucketQuotaExceeded");

    run_line(&fixture, &prune);

    assert!(!has_archives(&bucket));
}

#[test]
fn prune_retries_a_key_whose_deletion_has_failed_in_passing() {
    for (code, is_retried) in [("SlowDown", true), ("AccessDenied", false)] {
        let (fixture, bucket, prune) = with_filled_bucket();
        let key = bucket.keys().into_iter().find(|key| key.contains("index.json")).unwrap();
        let error =
            format!("<Error><Key>{key}</Key><Code>{code}</Code><Message>no</Message></Error>");
        bucket.reject_with(
            "POST",
            When::Nth(1),
            Reply::body(format!("<DeleteResult>{error}</DeleteResult>")),
        );

        let outcome = run_line(&fixture, &prune);

        assert_eq!(outcome.code == 0, is_retried, "{outcome}");
        assert_eq!(has_archives(&bucket), !is_retried);
    }
}

#[test]
fn writer_merges_its_change_again_if_an_oci_registry_has_lost_it() {
    let fixture = with_outdated_copy();
    let registry = TestOciRegistry::start(OciAuth::None);
    let url = registry.url("m");
    run_ok(&fixture, &format!("mirror copy --from dest --to {url}"));

    // Another writer's push arrives just after ours, and puts the earlier catalog back.
    let tag = registry.tags("m/provender").remove(0);
    registry.lose_next_push("m/provender", &tag);
    run_ok(&fixture, &format!("mirror copy --from source --to {url}"));

    assert!(run_line(&fixture, &format!("mirror list {url}")).stdout.contains("1.1.0"));
    run_ok(&fixture, &format!("mirror verify {url}"));
}

#[test]
fn server_error_of_an_oci_registry_names_the_repository() {
    let fixture = with_outdated_copy();
    let registry = TestOciRegistry::start(OciAuth::None);
    let url = registry.url("m");
    run_ok(&fixture, &format!("mirror copy --from dest --to {url}"));

    registry.break_blobs(&format!("m/{NET}"));
    let outcome = run_line(&fixture, &format!("mirror copy --from source --to {url}"));

    assert!(outcome.stderr.contains(&format!("/m/{NET}` from its storage")), "{outcome}");
}
