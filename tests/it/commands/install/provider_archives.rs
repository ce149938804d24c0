//! Provider archives with correct checksums and signatures, but unusual or invalid content.

use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use insta::assert_snapshot;
#[cfg(target_os = "linux")]
use provender_test_support::archive;
use provender_test_support::archive::{archive_entry, zip};
use provender_test_support::fixtures::basic::{Fixture, without_random_names};
use provender_test_support::fixtures::names::{EXECUTABLE, LINUX};
use provender_test_support::fixtures::provider_archives::{
    NET_1_0_0, assert_rejected_by_install_and_mirror, with_archive,
};
use provender_test_support::module::call;
use provender_test_support::registry::paths;
use provender_test_support::{Dialect, Fault, ProviderSpec, Reply, TestRegistry, When, exit_code};

#[test]
fn invalid_archive_is_rejected() {
    let outcome = assert_rejected_by_install_and_mirror(b"this is no zip".to_vec());
    assert_snapshot!(without_random_names(&outcome), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the archive is not a valid zip file
      caused by: it has no end record

    hint: do not use this package: it was published broken or damaged in storage; report it to its source
    ");
}

/// An archive that is large enough to be unpacked during its download, and another one.
fn two_archives() -> [Bytes; 2] {
    let net = ProviderSpec::new("acme/net").version("1.0.0").payload_size(12 << 20);
    let genuine = TestRegistry::new([net]).archive_bytes("acme/net", "1.0.0", LINUX);
    [genuine, zip(&[archive_entry(EXECUTABLE, 0o755, b"another program")])]
}

#[test]
fn archive_with_two_names_for_the_plugin_is_rejected() {
    let archive = zip(&[
        archive_entry(&format!("./{EXECUTABLE}"), 0o755, b"another program"),
        archive_entry(EXECUTABLE, 0o755, b"the genuine program"),
    ]);

    assert_rejected_by_install_and_mirror(archive.to_vec())
        .expect_failure(exit_code::VERIFICATION, "unpack to the same file");
}

#[test]
fn joined_archives_are_rejected() {
    let archive = two_archives().concat();
    assert_snapshot!(assert_rejected_by_install_and_mirror(archive.clone()), @"
    code: 10
    --- stdout
    --- stderr
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the archive is not a valid zip file
      caused by: its central directory does not match its last end record

    hint: programs may unpack different files from this archive; ask its source to pack it again, for example with `zip -r`
    ");

    let fixture = Fixture::standard();
    fixture.registry.route("/m.zip", Reply::body(archive));
    fixture.cx.write("main.tf", call("m", &fixture.registry.url("/m.zip")));
    fixture.install([]).expect_failure(exit_code::VERIFICATION, "pack it again");
    assert!(!fixture.cx.work_dir().join(".terraform/modules/m").exists());
}

#[test]
fn archive_that_gains_a_second_one_in_a_retry_is_rejected() {
    let archives = two_archives();
    let joined = Bytes::from(archives.concat());
    let mut fixture = with_archive(joined.to_vec());
    fixture.cx.env("PROVENDER_STALL_TIMEOUT", "5s");

    // The first response announces only the first archive, and sends none of it.
    let path = paths::archive("acme/net", "1.0.0", LINUX);
    let is_first = AtomicBool::new(true);
    fixture.registry.route_fn(&path, move |request| {
        let is_short = is_first.swap(false, Ordering::Relaxed) || request.header("range").is_some();
        Reply::file("application/zip", if is_short { archives[0].clone() } else { joined.clone() })
    });
    fixture.registry.fault_when(&path, When::Nth(1), Fault::Stall { after: 0 });

    let outcome = fixture.install(["--dir", "plugins", NET_1_0_0]);

    outcome.expect_failure(exit_code::VERIFICATION, "pack it again");
}

/// `mirror` does not unpack a package whose `h1:` the registry reports.
#[test]
fn ambiguous_archive_with_a_reported_hash_is_not_mirrored() {
    let archive = zip(&[archive_entry(EXECUTABLE, 0o755, b"program")]).repeat(2);
    let net = ProviderSpec::new("acme/net").version("1.0.0").archive(LINUX, archive);
    let registry = TestRegistry::builder().dialect(Dialect::OpenTofu).provider(net);
    let fixture = Fixture::from_builder(registry);

    let outcome = fixture.mirror([NET_1_0_0, "--tool", "tofu"]);

    outcome.expect_failure(exit_code::VERIFICATION, "pack it again");
}

#[test]
fn archive_without_files_is_rejected() {
    assert_snapshot!(assert_rejected_by_install_and_mirror(zip(&[]).to_vec()), @"
    code: 10
    --- stdout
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
    let names = ["./NOTICE.txt", "license.txt", "docs\\a.md", "Icon\r", "caf@@@@"];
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
