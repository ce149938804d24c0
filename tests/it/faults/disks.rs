//! Disks that are full or read-only, and files where a directory is needed.
//!
//! Only the superuser can mount the small file systems. For other users, these tests report that
//! they were skipped.

#![cfg(target_os = "linux")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use provender_test_support::fixtures::faults::{
    FaultFixture, NET_VERSION, Route, mirror_net_arguments, net_with_payload,
};
use provender_test_support::fixtures::names::{HOST, NET_ADDRESS};
use provender_test_support::process::owned_arguments;
use provender_test_support::{exit_code, programs, tree};

/// A mounted file system, unmounted when dropped.
struct Mount(PathBuf);

impl Mount {
    /// Mounts a file system in memory; `None` where that is not allowed.
    fn new(path: &Path, options: &str) -> Option<Self> {
        fs::create_dir_all(path).expect("the temporary directory can be filled");
        let options = format!("{options},mode=0755");
        if mount(&["-t", "tmpfs", "-o", &options, "tmpfs"], path) {
            return Some(Self(path.to_owned()));
        }

        programs::report_skipped("permission to mount a file system");
        None
    }

    fn change(&self, options: &str) {
        let options = format!("remount,{options}");
        assert!(mount(&["-o", &options], &self.0), "{options}");
    }
}

impl Drop for Mount {
    fn drop(&mut self) {
        // If this fails, the file system stays mounted until the next reboot.
        let _unmounted = Command::new("umount").arg("-l").arg(&self.0).status();
    }
}

fn mount(options: &[&str], path: &Path) -> bool {
    let output = Command::new("mount").args(options).arg(path).output();
    output.is_ok_and(|output| output.status.success())
}

fn install_arguments() -> Vec<String> {
    owned_arguments([
        "install",
        "--dir=plugins",
        "--platform=linux_amd64",
        &format!("{HOST}/{NET_ADDRESS}"),
    ])
}

#[test]
fn full_disk_is_reported_and_nothing_partial_stays_as_root() {
    let fixture = FaultFixture::standard();
    let Some(mount) = Mount::new(&fixture.cx.work_dir().join("mirror"), "size=200k") else {
        return;
    };

    let outcome = fixture.mirror().outcome.expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("No space left on device"), "{outcome}");
    assert!(outcome.stderr.contains("\nhint: free some disk space"), "{outcome}");
    assert_eq!(fixture.mirrored(), [""; 0]);

    mount.change("size=10m");
    fixture.mirror().outcome.expect_code(0);
    fixture.assert_has_package();
}

#[test]
fn disk_that_is_full_when_unpacking_is_reported_too_as_root() {
    let fixture = FaultFixture::standard();
    // The archive fits, but its unpacked files do not.
    let Some(mount) = Mount::new(&fixture.cx.work_dir().join("plugins"), "size=600k") else {
        return;
    };

    let arguments = [install_arguments(), owned_arguments(["--no-cache"])].concat();
    let outcome = fixture.measure(&arguments).outcome.expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("No space left on device"), "{outcome}");
    assert!(outcome.stderr.contains("\nhint: free some disk space"), "{outcome}");
    let names = tree::names(&fixture.cx.work_dir().join("plugins"));
    assert!(names.iter().all(|name| name.ends_with('/')), "{names:?}");

    mount.change("size=10m");
    fixture.measure(&arguments).outcome.expect_code(0);
}

#[test]
fn full_disk_of_the_cache_is_skipped_as_root() {
    // The first disk is too small for the archive, and the second for the unpacked files.
    for size in ["size=200k", "size=600k"] {
        let fixture = FaultFixture::standard();
        let cache = fixture.cx.path("small");
        let Some(_mount) = Mount::new(&cache, size) else {
            return;
        };

        let option = format!("--cache-dir={}", cache.display());
        let arguments = [install_arguments(), owned_arguments([&option])].concat();
        let outcome = fixture.measure(&arguments).outcome.expect_code(0);
        assert!(
            outcome.stderr.contains("continuing without the package cache"),
            "{size}: {outcome}"
        );

        let names = tree::names(&cache.join("v1"));
        let is_left = |name: &&String| !name.ends_with('/') && !name.starts_with("locks/");
        let left: Vec<_> =
            names.iter().filter(is_left).filter(|name| *name != "CACHEDIR.TAG").collect();
        assert!(left.is_empty(), "{size}: {left:?}");
    }
}

#[test]
fn disk_that_fills_up_at_any_file_leaves_a_mirror_that_the_next_run_completes_as_root() {
    // Every directory and file takes an inode, including the mirror's lock.
    let mut successes = 0;
    for files in 2..34 {
        let fixture = FaultFixture::new(net_with_payload().payload_size(100));
        let options = format!("nr_inodes={files}");
        let Some(mount) = Mount::new(&fixture.cx.work_dir().join("mirror"), &options) else {
            return;
        };

        let outcome = fixture.mirror().outcome;
        if outcome.code == 0 {
            successes += 1;
        } else {
            assert_eq!(outcome.code, exit_code::LOCAL, "{files} files\n{outcome}");
            assert!(outcome.stderr.contains("\nhint: free some disk space"), "{outcome}");
        }
        assert_mirror_is_consistent(&fixture, files);
        let had_catalog = fixture.mirrored().iter().any(|name| name.starts_with("catalogs/"));

        mount.change("nr_inodes=1000");
        fixture.mirror().outcome.expect_code(0);
        let fetched = fixture.request_count(Route::Archive);
        assert!(fetched <= 1 && !(had_catalog && fetched > 0), "{files} files: fetched again");
        fixture.assert_has_package();
    }

    assert!((1..15).contains(&successes), "{successes} of the disks were large enough");
}

/// Asserts that each index has its version document, each document has its catalog and archive, and
/// no temporary file is left.
fn assert_mirror_is_consistent(fixture: &FaultFixture, files: usize) {
    let names = fixture.mirrored();
    let has = |end: &str| names.iter().any(|name| name.ends_with(end));
    let document = format!("/{NET_VERSION}.json");
    assert!(!has("index.json") || has(&document), "{files} files: {names:?}");
    let has_catalog = names.iter().any(|name| name.starts_with("catalogs/"));
    assert!(!has(&document) || has_catalog, "{files} files: {names:?}");
    assert!(!has_catalog || has("_linux_amd64.zip"), "{files} files: {names:?}");
    assert!(!names.iter().any(|name| name.contains(".provender-")), "{files} files: {names:?}");
}

#[test]
fn read_only_disk_is_reported_as_root() {
    let fixture = FaultFixture::standard();
    for (directory, arguments) in
        [("mirror", mirror_net_arguments()), ("plugins", install_arguments())]
    {
        let Some(mount) = Mount::new(&fixture.cx.work_dir().join(directory), "size=10m") else {
            return;
        };

        mount.change("ro");
        let outcome = fixture.measure(&arguments).outcome.expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains("\nhint: the file system is read-only"), "{outcome}");

        mount.change("rw");
        fixture.measure(&arguments).outcome.expect_code(0);
    }
}

#[test]
fn file_in_the_place_of_a_directory_is_reported_and_stays() {
    let fixture = FaultFixture::standard();
    let module = format!(
        "terraform {{\n  required_providers {{\n    net = {{\n      source = \"{HOST}/{NET_ADDRESS}\"\n    }}\n  }}\n}}\n"
    );
    fixture.cx.write("main.tf", module);

    for (path, arguments) in [
        ("mirror", mirror_net_arguments()),
        ("plugins", install_arguments()),
        (".terraform", owned_arguments(["install", "--platform=linux_amd64"])),
    ] {
        let file = fixture.cx.write(path, "theirs");
        let outcome = fixture.measure(&arguments).outcome.expect_code(exit_code::LOCAL);
        assert!(outcome.stderr.contains("\nhint: a file exists where a directory"), "{outcome}");
        assert_eq!(fixture.cx.read(path), "theirs");

        fs::remove_file(file).expect("it is there");
        fixture.measure(&arguments).outcome.expect_code(0);
    }
}
