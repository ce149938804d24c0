//! Denials of the releases that `publish` has added to a mirror.

use std::fs;

use provender_test_support::exit_code;
use provender_test_support::fixtures::publish::{
    PUBLISHED_NET, VPC, expect_error, publisher_context, run_words, write_dist,
};
use provender_test_support::signing::Signer;

use crate::commands::publish::immutability::{export, packages, publish_both};

#[test]
fn denied_version_keeps_its_files_and_its_status() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    cx.write("provender.hcl", format!("deny \"{VPC}\" {{}}"));
    run_words(&cx, "mirror --config provender.hcl --to m").expect_code(0);

    publish_both(&cx, "m", 10);

    assert!(cx.work_dir().join(format!("m/modules/{VPC}/unlisted/1.0.0/module.zip")).exists());
    run_words(&cx, "mirror verify --mirror m").expect_code(0);
}

#[test]
fn denied_release_is_transferred_with_its_packages() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    let rules = cx.write("provender.hcl", format!("deny \"{PUBLISHED_NET}\" {{}}"));
    run_words(&cx, "mirror copy --from m --to denied --config provender.hcl").expect_code(0);
    fs::remove_file(rules).unwrap();

    run_words(&cx, &export(&cx, "denied", "inside")).expect_code(0);

    let packages = packages(&cx, "inside");
    assert_eq!(packages.iter().filter(|line| line.contains("unlisted/")).count(), 2);
    run_words(&cx, "mirror verify --mirror inside").expect_code(0);

    write_dist(&cx, "1.0.0", 20, Signer::publisher());
    let publish = format!("publish {PUBLISHED_NET}@1.0.0 --key key.asc --mirror inside");
    expect_error(&cx, &publish, exit_code::VERIFICATION, "already published");
}

#[test]
fn deleted_release_stays_denied_and_copies_get_the_denial() {
    let cx = publisher_context();
    publish_both(&cx, "m", 10);
    run_words(&cx, "mirror copy --from m --to copy").expect_code(0);

    cx.write("provender.hcl", format!("deny \"{VPC}\" {{ reason = \"malware\" }}\n"));
    run_words(&cx, &format!("mirror delete {VPC}@1.0.0 --mirror m --yes --config provender.hcl"))
        .expect_code(0);
    cx.write("provender.hcl", "");
    run_words(&cx, "mirror copy --from m --to copy").expect_code(0);

    for mirror in ["m", "copy"] {
        run_words(&cx, &format!("mirror verify --mirror {mirror}")).expect_code(0);
        let listing = run_words(&cx, &format!("mirror list --mirror {mirror}"));
        assert!(listing.stdout.contains("malware"), "{listing}");
    }
}
