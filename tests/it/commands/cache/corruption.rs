//! A damaged package cache: corrupt entries are removed and never installed.

use std::fs;
use std::path::Path;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{EXECUTABLE, HOST, LINUX};
use provender_test_support::tree;

const LICENSE: &str = "LICENSE.txt";

/// Installs root module `a`, and gives root module `b` the same lock file.
fn with_warm_cache() -> Fixture {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.install_in("a", []).expect_code(0);

    fixture.root_in("b", [("acme/net", "1.0.0")]);
    let text = fixture.cx.read("a/.terraform.lock.hcl");
    fixture.cx.write("b/.terraform.lock.hcl", text);
    fixture.registry.clear_requests();
    fixture
}

/// Installs into `b` and checks that the files match the published package.
fn assert_installs_original(fixture: &Fixture) {
    fixture.install_in("b", []).expect_code(0);
    assert_is_original(fixture, "b");

    // The cache entry is repaired too, so the next install needs no request. The request log is not
    // cleared, because callers count the downloads of the first install.
    let requests = fixture.registry.request_lines();
    fixture.uninstall_in("b");
    fixture.install_in("b", ["--offline"]).expect_code(0);
    assert_is_original(fixture, "b");
    assert_eq!(fixture.registry.request_lines(), requests);

    fixture.run(["cache", "verify"]).expect_code(0);
}

fn assert_is_original(fixture: &Fixture, dir: &str) {
    let root = fixture.installed_in(dir, "1.0.0", "");
    let h1 = provender_foundation::archive::hash_directory(&root).unwrap();
    let published = fixture.registry.h1("acme/net", "1.0.0", LINUX);
    assert_eq!(h1.to_string(), published, "{:?}", tree::tree(&root));
}

/// Changes a byte and nothing else; the file keeps its size.
fn flip_byte(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(path, bytes).unwrap();
}

#[test]
fn tampered_archive_is_dropped_and_fetched_again() {
    let fixture = with_warm_cache();
    let (archive, unpacked) = fixture.cached("1.0.0");
    fs::remove_dir_all(unpacked).unwrap();
    flip_byte(&archive);

    assert_installs_original(&fixture);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
}

#[test]
fn short_and_missing_archives_are_fetched_again() {
    for damage in [truncate as fn(&Path), delete] {
        let fixture = with_warm_cache();
        let (archive, unpacked) = fixture.cached("1.0.0");
        fs::remove_dir_all(unpacked).unwrap();
        damage(&archive);
        assert_installs_original(&fixture);
    }
}

fn truncate(path: &Path) {
    fs::write(path, &fs::read(path).unwrap()[..100]).unwrap();
}

fn delete(path: &Path) {
    fs::remove_file(path).unwrap();
}

#[test]
fn tampered_unpacked_file_is_restored_from_the_archive() {
    for damage in [flip_byte as fn(&Path), truncate_to_empty, delete, replace_by_a_directory] {
        for file in [LICENSE, EXECUTABLE] {
            let fixture = with_warm_cache();
            let (_, unpacked) = fixture.cached("1.0.0");
            damage(&unpacked.join(file));
            assert_installs_original(&fixture);
            assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0);
        }
    }
}

fn truncate_to_empty(path: &Path) {
    fs::write(path, "").unwrap();
}

fn replace_by_a_directory(path: &Path) {
    delete(path);
    fs::create_dir(path).unwrap();
}

#[test]
fn stray_unpacked_file_is_not_installed() {
    let fixture = with_warm_cache();
    let (_, unpacked) = fixture.cached("1.0.0");
    fs::write(unpacked.join("stray"), "").unwrap();
    assert_installs_original(&fixture);
}

#[cfg(unix)]
#[test]
fn symlink_among_unpacked_files_is_not_followed() {
    let fixture = with_warm_cache();
    let (_, unpacked) = fixture.cached("1.0.0");
    let outside = fixture.cx.write("outside", "Public domain.\n");
    delete(&unpacked.join(LICENSE));
    std::os::unix::fs::symlink(&outside, unpacked.join(LICENSE)).unwrap();
    assert_installs_original(&fixture);

    let elsewhere = fixture.cx.path("elsewhere");
    fs::rename(&unpacked, &elsewhere).unwrap();
    std::os::unix::fs::symlink(&elsewhere, &unpacked).unwrap();
    fixture.uninstall_in("b");
    assert_installs_original(&fixture);
}

#[test]
fn damaged_archive_and_files_are_fetched_again() {
    let fixture = with_warm_cache();
    let (archive, unpacked) = fixture.cached("1.0.0");
    flip_byte(&archive);
    flip_byte(&unpacked.join(EXECUTABLE));
    assert_installs_original(&fixture);
}

#[test]
fn edit_of_an_installed_file_does_not_poison_the_next_install() {
    for file in [LICENSE, EXECUTABLE] {
        let fixture = with_warm_cache();
        let edited = fixture.installed_in("a", "1.0.0", file);
        flip_byte(&edited);
        let content = fs::read(&edited).unwrap();

        assert_installs_original(&fixture);
        assert_eq!(fs::read(&edited).unwrap(), content, "mending changes nobody's file");

        fixture.install_in("a", []).expect_code(0);
        assert_is_original(&fixture, "a");
    }
}

#[cfg(unix)]
#[test]
fn change_of_an_installed_files_mode_does_not_spread() {
    use std::os::unix::fs::PermissionsExt;

    let fixture = with_warm_cache();
    let installed = |dir| fixture.installed_in(dir, "1.0.0", EXECUTABLE);
    fs::set_permissions(installed("a"), fs::Permissions::from_mode(0o600)).unwrap();

    assert_installs_original(&fixture);
    let mode = fs::metadata(installed("b")).unwrap().permissions().mode();
    assert_eq!(mode & 0o100, 0o100);
}

#[test]
fn damaged_or_missing_record_is_rebuilt() {
    for content in [None, Some(""), Some("{}"), Some("{\"format_version\":\"9.0\"}")] {
        let fixture = with_warm_cache();
        for entry in fs::read_dir(fixture.cx.cache().join("v1/records")).unwrap() {
            let path = entry.unwrap().path();
            match content {
                None => fs::remove_file(path).unwrap(),
                Some(text) => fs::write(path, text).unwrap(),
            }
        }

        fixture.install_in("b", []).expect_code(0);
        assert_eq!(fixture.downloads("acme/net", "1.0.0"), 0, "the archive proves itself");

        fixture.uninstall_in("b");
        assert_installs_original(&fixture);
    }
}

#[test]
fn mirror_notices_a_tampered_archive() {
    let fixture = with_warm_cache();
    let (archive, _) = fixture.cached("1.0.0");
    flip_byte(&archive);

    let address = format!("{HOST}/acme/net@1.0.0");
    fixture.mirror([&address]).expect_code(0);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);

    let name = "terraform-provider-net_1.0.0_linux_amd64.zip";
    let mirrored = fs::read(fixture.mirrored("net").join(name)).unwrap();
    assert_eq!(mirrored, fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX));
}

/// Changes a byte, but keeps the file's size and modification time.
fn corrupt_silently(path: &Path) {
    let changed = path.metadata().unwrap().modified().unwrap();
    flip_byte(path);
    let file = fs::File::options().write(true).open(path).unwrap();
    file.set_modified(changed).unwrap();
}

#[test]
fn silent_corruption_is_found_and_removed_by_verify() {
    for in_archive in [false, true] {
        let fixture = with_warm_cache();
        let (archive, unpacked) = fixture.cached("1.0.0");
        let file = if in_archive { archive } else { unpacked.join(EXECUTABLE) };
        corrupt_silently(&file);

        fixture.run(["cache", "verify"]).expect_failure(exit_code::VERIFICATION, "mismatch: ");
        assert_installs_original(&fixture);
    }
}

#[test]
fn corrupt_cache_entry_does_not_replace_a_mismatched_installation() {
    let fixture = with_warm_cache();
    let (_, unpacked) = fixture.cached("1.0.0");
    corrupt_silently(&unpacked.join(EXECUTABLE));
    // The installed package is damaged too, so `install` has to replace it.
    fs::write(fixture.installed_in("a", "1.0.0", LICENSE), "other").unwrap();

    fixture.install_in("a", []).expect_code(0);
    assert_is_original(&fixture, "a");
}
