//! `lock` tells a new platform from a replaced package (promise 3).

use provender_test_support::fixtures::basic::{Fixture, net_for_two_platforms};
use provender_test_support::fixtures::names::{HOST, LINUX, LOCK_FILE, MACOS};
use provender_test_support::fixtures::remote_module::{
    registry_with_remote_module, remote_module_call,
};
use provender_test_support::registry::paths;
use provender_test_support::{Fault, Outcome, ProviderSpec, exit_code};

fn lock(fixture: &Fixture, platform: &str) -> Outcome {
    fixture.run(["lock", "--no-cache", "--platform", platform])
}

/// Locks `net` for Linux, and keeps only the hashes with these `schemes`.
fn locked(net: ProviderSpec, schemes: &[&str]) -> Fixture {
    let fixture = Fixture::with_providers([net]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", LINUX]).expect_code(0);

    let text = fixture.cx.read(LOCK_FILE);
    let is_kept =
        |line: &&str| !line.contains(':') || schemes.iter().any(|scheme| line.contains(scheme));
    fixture.cx.write(LOCK_FILE, text.split_inclusive('\n').filter(is_kept).collect::<String>());

    fixture.registry.clear_requests();
    fixture
}

#[test]
fn replaced_release_is_refused_until_its_entry_is_deleted() {
    for schemes in [&["h1:", "zh:"][..], &["h1:"], &["zh:"]] {
        let fixture = locked(net_for_two_platforms(), schemes);
        let before = fixture.lock_file();
        fixture.registry.publish(&net_for_two_platforms().payload_size(99));

        for line in [
            // The cache still has the locked package for Linux.
            "lock --platform darwin_arm64",
            "lock --no-cache --platform linux_amd64",
            "lock --no-cache --platform linux_amd64 --upgrade",
        ] {
            let outcome = fixture.cx.run(line.split(' ')).expect_code(exit_code::VERIFICATION);
            assert!(outcome.stderr.contains("was replaced after it was locked"), "{outcome}");
            assert_eq!(fixture.lock_file(), before, "{schemes:?} {line}");
        }

        fixture.cx.write(LOCK_FILE, "");
        lock(&fixture, LINUX).expect_code(0);
    }
}

#[test]
fn replaced_provider_keeps_the_module_lock_from_being_written() {
    let fixture = registry_with_remote_module();
    fixture.root([("acme/net", "1.0.0")]);
    lock(&fixture, LINUX).expect_code(0);

    fixture.registry.publish(&net_for_two_platforms().payload_size(99));
    fixture.cx.write("far.tf", remote_module_call());
    lock(&fixture, LINUX)
        .expect_failure(exit_code::VERIFICATION, "was replaced after it was locked");

    assert!(!fixture.cx.work_dir().join(".provender.lock.hcl").exists());
}

#[test]
fn unchanged_package_does_not_bring_in_the_replacement_of_another_platform() {
    let fixture = locked(net_for_two_platforms(), &["h1:", "zh:"]);
    let before = fixture.lock_file();
    let linux = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    fixture.registry.publish(&net_for_two_platforms().payload_size(99).archive(LINUX, linux));

    for command in ["lock", "install"] {
        let outcome = fixture.run([command, "--no-cache", "--platform", LINUX]).expect_code(0);
        assert!(outcome.stderr.contains("was replaced after it was locked"), "{outcome}");
    }

    lock(&fixture, MACOS)
        .expect_failure(exit_code::VERIFICATION, "was replaced after it was locked");
    assert_eq!(fixture.lock_file(), before);
}

#[test]
fn platform_is_added_to_an_honest_entry_without_a_warning() {
    for (schemes, platforms) in
        [(&["h1:"][..], MACOS), (&["h1:"], "darwin_arm64,linux_amd64"), (&["h1:", "zh:"], MACOS)]
    {
        let fixture = locked(net_for_two_platforms().platforms([LINUX]), schemes);
        fixture.registry.publish(&net_for_two_platforms());

        let outcome = lock(&fixture, platforms).expect_code(0);

        assert!(!outcome.stderr.contains("warning"), "{outcome}");
        assert!(
            fixture.cx.read(LOCK_FILE).contains(&fixture.registry.h1("acme/net", "1.0.0", MACOS))
        );
        assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
    }
}

#[test]
fn mirror_that_lacks_the_locked_platform_has_to_be_named() {
    let fixture = locked(net_for_two_platforms(), &["h1:"]);
    let before = fixture.lock_file();
    let address = format!("{HOST}/acme/net");
    fixture.run(["mirror", "--to", "mirror", "--platform", MACOS, &address]).expect_code(0);
    let hinted = format!("providers lock -fs-mirror=mirror -platform={MACOS} {address}");

    fixture
        .run(["lock", "--mirror", "mirror", "--platform", MACOS])
        .expect_failure(exit_code::VERIFICATION, &format!("`provender {hinted}`"));
    assert_eq!(fixture.lock_file(), before);

    fixture.cx.run(hinted.split(' ')).expect_code(0);
    assert!(fixture.cx.read(LOCK_FILE).contains(&fixture.registry.h1("acme/net", "1.0.0", MACOS)));
}

#[test]
fn mirror_that_replaces_a_locked_package_is_refused() {
    let mut fixture = locked(net_for_two_platforms(), &["h1:"]);
    let before = fixture.lock_file();
    let plugin = format!("mirror/{HOST}/acme/net/1.0.0/{LINUX}/terraform-provider-net");
    fixture.cx.write(&plugin, "another program");
    fixture.methods(&fixture.filesystem_mirror(""));

    for option in ["--quiet", "--upgrade", "--check"] {
        fixture
            .run(["lock", "--no-cache", "--platform", LINUX, option])
            .expect_failure(exit_code::VERIFICATION, "may have replaced a locked package");

        assert_eq!(fixture.lock_file(), before, "{option}");
    }
}

#[test]
fn failed_download_of_another_platform_does_not_admit_a_replacement() {
    let fixture = locked(net_for_two_platforms(), &["h1:"]);
    let before = fixture.lock_file();
    fixture.registry.publish(&net_for_two_platforms().payload_size(99));
    fixture.registry.fault(&paths::archive("acme/net", "1.0.0", MACOS), Fault::status(400));

    lock(&fixture, LINUX)
        .expect_failure(exit_code::REMOTE, "whether it has replaced a locked package");

    assert_eq!(fixture.lock_file(), before);
}

/// An entry with only the `h1:` hashes of both platforms. The cache has the package for macOS.
fn locked_without_checksums() -> Fixture {
    let fixture = Fixture::with_providers([net_for_two_platforms()]);
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", MACOS]).expect_code(0);
    lock(&fixture, LINUX).expect_code(0);

    let text = fixture.cx.read(LOCK_FILE);
    let lines = text.split_inclusive('\n').filter(|line| !line.contains("zh:"));
    fixture.cx.write(LOCK_FILE, lines.collect::<String>());
    fixture
}

#[test]
fn checksums_beside_the_hash_of_a_replaced_package_are_added_with_a_warning() {
    for line in
        ["lock", "lock --no-cache", "lock --platform darwin_arm64", "install", "install --no-cache"]
    {
        let fixture = locked_without_checksums();
        let linux = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
        fixture.registry.publish(&net_for_two_platforms().payload_size(99).archive(LINUX, linux));

        let outcome = fixture.cx.run(line.split(' ').chain(["--platform", LINUX])).expect_code(0);

        assert_eq!(outcome.stderr.matches("warning").count(), 1, "{line}\n{outcome}");
        assert!(outcome.stderr.contains("`provender verify --registry`"), "{outcome}");
        assert!(
            fixture.cx.read(LOCK_FILE).contains(&fixture.registry.zh("acme/net", "1.0.0", MACOS))
        );
        fixture
            .run(["verify", "--registry", "--platform", LINUX])
            .expect_failure(exit_code::VERIFICATION, "unpublished-hash");
    }
}

#[test]
fn honest_entry_without_checksums_gets_no_warning() {
    for line in ["lock", "lock --no-cache", "install", "install --locked --no-cache"] {
        let fixture = locked_without_checksums();

        let outcome = fixture.cx.run(line.split(' ').chain(["--platform", LINUX])).expect_code(0);

        assert!(!outcome.stderr.contains("warning"), "{line}\n{outcome}");
    }
}
