//! Provider archives with correct checksums and signatures, but unusual or invalid content.

use insta::assert_snapshot;
#[cfg(target_os = "linux")]
use provender_test_support::archive;
use provender_test_support::archive::{archive_entry, zip};
use provender_test_support::fixtures::basic::without_random_names;
#[cfg(target_os = "linux")]
use provender_test_support::fixtures::names::LINUX;
use provender_test_support::fixtures::provider_archives::assert_rejected_by_install_and_mirror;
#[cfg(target_os = "linux")]
use provender_test_support::fixtures::provider_archives::with_archive;

#[test]
fn invalid_archive_is_rejected() {
    let outcome = assert_rejected_by_install_and_mirror(b"this is no zip".to_vec());
    assert_snapshot!(without_random_names(&outcome), @"
    code: 10
    --- stdout
    1 failure
    --- stderr
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the archive is not a valid zip file
      caused by: invalid Zip archive: Could not find EOCD

    hint: do not use this package: it was published broken or damaged in storage; report it to its source
    ");
}

#[test]
fn archive_without_files_is_rejected() {
    assert_snapshot!(assert_rejected_by_install_and_mirror(zip(&[]).to_vec()), @"
    code: 10
    --- stdout
    1 failure
    --- stderr
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the archive is empty

    hint: do not use this package: it was published broken or damaged in storage; report it to its source
    ");
}

#[test]
fn archive_without_the_executable_is_rejected() {
    let archive = zip(&[archive_entry("README.md", 0o644, b"x")]).to_vec();
    assert_snapshot!(assert_rejected_by_install_and_mirror(archive), @"
    code: 10
    --- stdout
    1 failure
    --- stderr
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the archive has no executable named `terraform-provider-net`

    hint: do not use this package: it was published broken or damaged in storage; report it to its source
    ");
}

#[cfg(target_os = "linux")]
#[test]
fn odd_entries_are_installed_kept_and_verified() {
    let mut members = archive::release_entries("net", "1.0.0", "5", 64);
    let names = ["./LICENSE.txt", "license.txt", "docs\\a.md", "Icon\r", "caf@@@@"];
    members.extend(names.map(|name| archive_entry(name, 0o644, b"x")));

    // The zip writer only takes UTF-8.
    let mut archive = zip(&members).to_vec();
    while let Some(at) = archive.windows(4).position(|part| part == b"@@@@") {
        archive[at] = 0xe9;
    }
    let fixture = with_archive(archive);
    fixture.root([("acme/net", "")]);

    fixture.install([]).expect_code(0);
    fixture.run(["verify", "--platform", LINUX]).expect_code(0);
    let again = fixture.install([]).expect_code(0);
    assert!(again.stdout.contains("kept 1 provider"), "{again}");
}
