//! A published version stays as it is, until the operator deletes it.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::publish::{
    PUBLISHED_NET, VPC, expect_error, publisher_context, run_words, write_dist,
};
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::serve::MirrorServer;
use provender_test_support::signing::Signer;
use provender_test_support::{TestBucket, TestContext, exit_code, tree};

pub(in crate::commands) fn publish_both(cx: &TestContext, mirror: &str, size: usize) {
    write_dist(cx, "1.0.0", size, Signer::publisher());

    run_words(cx, &format!("publish {VPC}@1.0.0 vpc --mirror {mirror}")).expect_code(0);
    run_words(cx, &format!("publish {PUBLISHED_NET}@1.0.0 --key key.asc --mirror {mirror}"))
        .expect_code(0);
}

/// The names and digests of the archives in a mirror.
pub(in crate::commands) fn packages(cx: &TestContext, mirror: &str) -> Vec<String> {
    let mut files = tree::tree_with_digests(&cx.work_dir().join(mirror));
    files.retain(|line| line.contains(".zip"));
    files
}

/// Exports a mirror, and returns the command that imports it.
pub(in crate::commands) fn export(cx: &TestContext, from: &str, to: &str) -> String {
    let result = run_words(cx, &format!("mirror export x.tar --mirror {from} --json")).result();
    format!("mirror import x.tar --mirror {to} --digest {}", result["digest"].as_str().unwrap())
}

#[test]
fn release_crosses_an_air_gap_and_survives_prune_size_limit_and_minimum_age() {
    let cx = publisher_context();
    publish_both(&cx, "m", 2 << 20);
    run_words(&cx, &export(&cx, "m", "inside")).expect_code(0);

    run_words(&cx, "mirror prune --mirror inside --unused-for 0 --grace 0 --allow-empty --yes")
        .expect_code(0);
    let serve = "serve inside --pull-through --max-size 1MiB --min-age 7d";
    let mut server = MirrorServer::from_command(cx.command(serve.split(' ')));
    server.wait_for_stderr("MiB published");

    assert_eq!(server.get(&format!("{PUBLISHED_NET}/1.0.0/download/linux/amd64")).status(), 200);
    assert_eq!(packages(&cx, "inside").len(), 3);
    assert_eq!(packages(&cx, "inside"), packages(&cx, "m"));
}

#[test]
fn no_command_replaces_a_published_version() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    cx.write("vpc/main.tf", "# other");
    publish_both(&cx, "other", 20);
    let before = packages(&cx, "m");

    for line in [
        format!("publish {VPC}@1.0.0 vpc --mirror m"),
        format!("publish {VPC}@1.0.0+build vpc --mirror m"),
        format!("publish {PUBLISHED_NET}@1.0.0 --key key.asc --mirror m"),
        format!("mirror {PUBLISHED_NET} --from other --to m --replace --platform linux_amd64"),
        "mirror copy --from other --to m --replace".to_owned(),
        export(&cx, "other", "m") + " --replace",
    ] {
        expect_error(&cx, &line, exit_code::VERIFICATION, "a published version never changes");
    }

    assert_eq!(packages(&cx, "m"), before);
    run_words(&cx, "mirror verify --mirror m").expect_code(0);
}

#[test]
fn copy_of_some_platforms_can_be_completed() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);

    run_words(&cx, "mirror copy --from m --to copy --platform linux_amd64").expect_code(0);
    run_words(&cx, "mirror copy --from m --to copy").expect_code(0);

    assert_eq!(packages(&cx, "copy"), packages(&cx, "m"));
}

#[test]
fn repair_keeps_a_damaged_file_and_the_same_content_restores_it() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    let damaged = cx.write(&format!("m/modules/{VPC}/1.0.0/module.zip"), "damaged");
    let lost = format!("m/{PUBLISHED_NET}/terraform-provider-net_1.0.0_linux_amd64.zip");
    fs::remove_file(cx.work_dir().join(lost)).unwrap();

    expect_error(
        &cx,
        "mirror verify --mirror m --fix",
        exit_code::VERIFICATION,
        "publish the same content again",
    );
    assert!(damaged.exists());

    publish_both(&cx, "m", 10);
    run_words(&cx, "mirror verify --mirror m").expect_code(0);
}

#[test]
fn release_that_a_restored_catalog_lacks_can_be_published_again() {
    let cx = publisher_context();
    let catalog = format!("m/catalogs/modules/{VPC}.json");
    run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --mirror m")).expect_code(0);
    let backup = cx.read(&catalog);
    run_words(&cx, &format!("publish {VPC}@1.1.0 vpc --mirror m")).expect_code(0);
    cx.write(&catalog, backup);

    let outcome =
        run_words(&cx, "mirror verify --mirror m --fix").expect_code(exit_code::DIFFERENCE);
    assert!(outcome.stderr.contains("`provender publish`"), "{outcome}");
    assert!(!outcome.stderr.contains("delete"), "{outcome}");
    assert_eq!(packages(&cx, "m").len(), 2);

    run_words(&cx, &format!("publish {VPC}@1.1.0 vpc --mirror m")).expect_code(0);
    run_words(&cx, "mirror verify --mirror m").expect_code(0);
}

#[test]
fn release_that_a_restored_catalog_lacks_is_not_replaced() {
    let cx = publisher_context();
    let catalog = format!("m/catalogs/modules/{VPC}.json");
    run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --mirror m")).expect_code(0);
    let backup = cx.read(&catalog);
    let publish = format!("publish {VPC}@1.1.0 vpc --mirror m");
    run_words(&cx, &publish).expect_code(0);
    cx.write(&catalog, backup);
    let before = packages(&cx, "m");

    cx.write("vpc/main.tf", "# other content\n");
    expect_error(&cx, &publish, exit_code::VERIFICATION, "has this version with other content");

    assert_eq!(packages(&cx, "m"), before);
}

#[test]
fn deleted_version_never_comes_back() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    let import = export(&cx, "m", "m");

    expect_error(&cx, &format!("mirror delete {VPC}@1.0.0 --mirror m"), exit_code::USAGE, "--yes");
    expect_error(
        &cx,
        &format!("mirror delete {VPC}@1.0.1 --mirror m -y"),
        exit_code::NOT_FOUND,
        "not published",
    );
    let remote = format!("mirror delete {VPC}@1.0.0 --mirror https://127.0.0.1:1");
    expect_error(&cx, &remote, exit_code::USAGE, "where the server's storage is");
    run_words(&cx, &format!("mirror delete {VPC}@1.0.0 --mirror m --dry-run")).expect_code(0);
    assert_eq!(packages(&cx, "m").len(), 3);

    for address in [VPC, PUBLISHED_NET] {
        let outcome = run_words(&cx, &format!("mirror delete {address}@1.0.0 --mirror m --yes"));
        assert!(outcome.expect_code(0).stderr.contains("rotate any secret"));
    }
    run_words(&cx, &format!("{import} --replace")).expect_code(0);

    assert_snapshot!(run_words(&cx, &format!("publish {VPC}@1.0.0 vpc --mirror m")), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot publish `tf.example.test/acme/vpc/aws` 1.0.0
      caused by: tf.example.test/acme/vpc/aws 1.0.0 was deleted, and its number cannot be used again

    hint: a published version never changes; publish a new version
    ");

    assert_eq!(packages(&cx, "m"), [""; 0]);
    run_words(&cx, "mirror verify --mirror m").expect_code(0);
}

#[test]
fn copies_refuse_the_numbers_of_deleted_versions() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    for address in [VPC, PUBLISHED_NET] {
        run_words(&cx, &format!("mirror delete {address}@1.0.0 --mirror m --yes")).expect_code(0);
    }

    run_words(&cx, "mirror copy --from m --to copy --check")
        .expect_failure(exit_code::DIFFERENCE, "denied, allowed or reserved");
    run_words(&cx, "mirror copy --from m --to copy").expect_code(0);
    run_words(&cx, "mirror copy --from m --to copy --check").expect_code(0);
    run_words(&cx, &export(&cx, "copy", "inside")).expect_code(0);

    expect_error(
        &cx,
        &format!("publish {VPC}@1.0.0 vpc --mirror inside"),
        exit_code::VERIFICATION,
        "was deleted",
    );
    let provider = format!("publish {PUBLISHED_NET}@1.0.0 --key key.asc --mirror inside");
    expect_error(&cx, &provider, exit_code::VERIFICATION, "was deleted");

    run_words(&cx, "mirror receipt receipt.json --mirror inside").expect_code(0);
    let again =
        run_words(&cx, "mirror export x.tar --mirror m --since receipt.json --json").result();
    assert_eq!(again["packages"], 0, "{again}");
}

#[test]
fn transfer_names_the_command_instead_of_deleting() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    run_words(&cx, "mirror copy --from m --to copy").expect_code(0);
    run_words(&cx, &format!("mirror delete {VPC}@1.0.0 --mirror m --yes")).expect_code(0);

    // A package that no catalog lists may be the only copy, too.
    cx.write(&format!("restored/modules/{VPC}/1.0.0/module.zip"), "only copy");

    for line in [
        "mirror copy --from m --to copy",
        "mirror copy --from m --to restored",
        &export(&cx, "m", "copy"),
    ] {
        let outcome = run_words(&cx, line).expect_code(0);
        assert!(outcome.stderr.contains(&format!("mirror delete {VPC}@1.0.0")), "{outcome}");
    }

    for mirror in ["copy", "restored"] {
        assert_eq!(packages(&cx, mirror).len(), 3);
        run_words(&cx, &format!("mirror delete {VPC}@1.0.0 --mirror {mirror} --yes"))
            .expect_code(0);
        assert_eq!(packages(&cx, mirror), packages(&cx, "m"));
    }
}

#[test]
fn copy_of_other_platforms_reserves_the_number() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    run_words(&cx, "mirror copy --from m --to copy --platform windows_amd64").expect_code(0);

    write_dist(&cx, "1.0.0", 20, Signer::publisher());
    expect_error(
        &cx,
        &format!("publish {PUBLISHED_NET}@1.0.0 --key key.asc --mirror copy"),
        exit_code::VERIFICATION,
        "reserved",
    );

    run_words(&cx, "mirror copy --from m --to copy").expect_code(0);
    assert_eq!(packages(&cx, "copy"), packages(&cx, "m"));
    run_words(&cx, "mirror verify --mirror copy").expect_code(0);
}

#[test]
fn copy_of_providers_reserves_the_numbers_of_modules() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    run_words(&cx, &format!("mirror delete {VPC}@1.0.0 --mirror m --yes")).expect_code(0);

    run_words(&cx, "mirror copy --from m --to copy --providers-only").expect_code(0);

    expect_error(
        &cx,
        &format!("publish {VPC}@1.0.0 vpc --mirror copy"),
        exit_code::VERIFICATION,
        "was deleted",
    );
}

#[test]
fn buckets_and_oci_registries_take_and_delete_releases() {
    let mut cx = publisher_context();
    let bucket = TestBucket::start(&mut cx);
    let oci = TestOciRegistry::start(OciAuth::None);

    for mirror in [bucket.url("m"), oci.url("m")] {
        publish_both(&cx, &mirror, 10);
        run_words(&cx, &format!("mirror delete {PUBLISHED_NET}@1.0.0 --mirror {mirror} --yes"))
            .expect_code(0);

        run_words(&cx, &format!("mirror verify --mirror {mirror}")).expect_code(0);
        let listing = run_words(&cx, &format!("mirror list --mirror {mirror} --json")).result();
        assert_eq!(listing["entries"][0]["address"], VPC);
        assert_eq!(listing["entries"][0]["published"], true);
    }
}

#[test]
fn interrupted_release_is_hidden_until_the_same_content_finishes_it() {
    let mut cx = publisher_context();
    let bucket = TestBucket::start(&mut cx);
    let mirror = bucket.url("m");
    let publish = format!("publish {PUBLISHED_NET}@1.0.0 --key key.asc --mirror {mirror}");
    write_dist(&cx, "1.0.0", 10, Signer::publisher());

    // Two requests test conditional puts, one reserves the version, and two mark and store a package.
    bucket.reject_after("PUT", 5, 403, "AccessDenied");
    run_words(&cx, &publish).expect_failure(exit_code::AUTHENTICATION, "AccessDenied");
    bucket.stop_rejecting();
    assert_eq!(
        bucket.keys().iter().filter(|key| key.starts_with(&format!("m/{PUBLISHED_NET}"))).count(),
        1
    );
    run_words(&cx, &format!("mirror verify --mirror {mirror}")).expect_code(0);

    write_dist(&cx, "1.0.0", 20, Signer::publisher());
    expect_error(&cx, &publish, exit_code::VERIFICATION, "unfinished upload");

    publish_both(&cx, &mirror, 10);
    run_words(&cx, &format!("mirror verify --mirror {mirror}")).expect_code(0);
}
