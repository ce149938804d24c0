//! `dirhash.json`: the `h1:` hash of archives, of what they unpack to, and of directories.

use std::fs;
use std::path::Path;

use provender_foundation::archive::{ArchiveError, hash_directory, hash_zip, inspect, unpack};
use provender_foundation::fs::ConfinedPath;
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_test_support::vectors::{self, cases};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::support::{Report, check_eq, text_at};

/// The cases with names that differ only in case, are not UTF-8, or have a character that Windows
/// reserves.
const LINUX_ONLY: [&str; 7] = [
    "backslash-name",
    "byte-order-sort",
    "latin1-name",
    "line break in a nested name",
    "non-utf8-name",
    "sort",
    "space-and-tab-name",
];

#[test]
fn package_hashes_are_as_the_tools_compute_them() {
    let mut report = Report::new("dirhash.json");
    for case in cases("dirhash.json") {
        let name = text_at(&case, "name");
        match text_at(&case, "kind") {
            _ if !cfg!(target_os = "linux") && LINUX_ONLY.contains(&name) => {
                report.skip(name, "it needs a file system of Linux");
            }
            "zip" => report.case(name, check_zip(&case)),
            "dir" => report.case(name, check_tree(&case)),
            "files" => report.case(name, files(&case)),
            other => panic!("unknown kind `{other}`"),
        }
    }

    report.finish();
}

fn check_zip(case: &Value) -> Result<(), String> {
    let path = vectors::path(text_at(case, "file"));
    let digest = Sha256Digest(Sha256::digest(fs::read(&path).unwrap()).into());
    check_eq(&PackageHash::zh(digest).as_str(), &text_at(case, "zh"))?;

    // The tools hash an archive with `..` in a name, but never install it.
    let h1 = if text_at(case, "name") == "dotdot-name" { &Value::Null } else { &case["h1_of_zip"] };
    hash_is(hash_zip(&path), h1)?;

    let directory = tempfile::tempdir().unwrap();
    let unpacked = unpack(&path, &ConfinedPath::new(directory.path()), "demo");
    let inspected = inspect(&path, "demo");
    check_eq(
        &inspected.as_ref().map_err(ToString::to_string),
        &unpacked.as_ref().map_err(ToString::to_string),
    )?;
    if unpacked.is_err() {
        check_eq(&fs::read_dir(directory.path()).unwrap().count(), &0)
            .map_err(|_| "left files behind".to_owned())?;
    }

    match unpacked {
        Ok(contents) => {
            check_eq(&contents.h1_zip.as_str(), &text_at(case, "h1_of_zip"))?;
            check_eq(&hash_directory(directory.path()).unwrap(), &contents.h1_directory)?;
            hash_is(Ok::<_, ArchiveError>(contents.h1_directory), &case["h1_after_unpack"])
        }
        Err(error) => hash_is(Err(error), &case["h1_after_unpack"]),
    }
}

/// Compares a hash with a text, or an error with null.
fn hash_is<E: std::fmt::Display>(
    got: Result<PackageHash, E>,
    expected: &Value,
) -> Result<(), String> {
    match (got, expected.as_str()) {
        (Ok(got), Some(expected)) => check_eq(&got.as_str(), &expected),
        (Err(_), None) => Ok(()),
        (Ok(got), None) => Err(format!("got {got}, expected a refusal")),
        (Err(error), Some(_)) => Err(format!("refused: {error}")),
    }
}

#[cfg(unix)]
fn check_tree(case: &Value) -> Result<(), String> {
    let directory = tempfile::tempdir().unwrap();
    let mut package = directory.path().join("package");
    fs::create_dir(&package).unwrap();

    for item in case["tree"].as_array().unwrap() {
        let part = |at: usize| item[at].as_str().unwrap_or_default();
        match part(0) {
            "file" => write(&package.join(part(1)), part(3)),
            "filehex" => write(&package.join(name_from_hex(part(1))), part(3)),
            "dir" => fs::create_dir_all(package.join(part(1))).unwrap(),
            "symlink" => std::os::unix::fs::symlink(part(2), package.join(part(1))).unwrap(),
            "package_dir_is_symlink" => {
                let link = directory.path().join("link");
                std::os::unix::fs::symlink(&package, &link).unwrap();
                package = link;
            }
            other => panic!("unknown item {other}"),
        }
    }

    hash_is(hash_directory(&package), &case["h1"])
}

#[cfg(not(unix))]
#[expect(clippy::unnecessary_wraps, reason = "it has the signature of the function for Unix")]
fn check_tree(_: &Value) -> Result<(), String> {
    provender_test_support::programs::report_skipped("the names and links of Unix");
    Ok(())
}

#[cfg(unix)]
fn name_from_hex(hex: &str) -> std::ffi::OsString {
    let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
    std::os::unix::ffi::OsStringExt::from_vec((0..hex.len()).step_by(2).map(byte).collect())
}

fn write(path: &Path, content: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
}

fn files(case: &Value) -> Result<(), String> {
    let directory = tempfile::tempdir().unwrap();
    for (name, content) in case["files"].as_object().unwrap() {
        write(&directory.path().join(name), content.as_str().unwrap());
    }

    hash_is(hash_directory(directory.path()), &case["h1"])
}
