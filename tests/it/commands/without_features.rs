//! A build with `--no-default-features` names the feature that a command needs.

use std::fs;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::buckets::{install_sources, s3_source, with_filled_bucket};

#[test]
fn helper_is_not_installed() {
    let fixture = Fixture::standard();

    let outcome = fixture.cx.run(["auth", "install-helper"]);

    outcome.expect_failure(exit_code::LOCAL, "lacks the cargo feature `keyring`");
    assert!(!fixture.cx.home().join(".terraform.d/plugins").exists());
}

#[test]
fn variables_sign_but_a_profile_is_not_ignored() {
    let (mut fixture, bucket) = with_filled_bucket();
    install_sources(&fixture, &[&s3_source(&bucket, "vpc.zip")], &[]).expect_code(0);

    let dir = fixture.cx.home().join(".aws");
    fs::create_dir_all(&dir).unwrap();
    fs::write(dir.join("credentials"), "[default]\naws_access_key_id = a\n").unwrap();
    fixture.cx.env_remove("AWS_ACCESS_KEY_ID");

    install_sources(&fixture, &[&s3_source(&bucket, "dir")], &[])
        .expect_failure(exit_code::AUTHENTICATION, "lacks the cargo feature `aws-profiles`");
}
