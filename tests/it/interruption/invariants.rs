//! The invariant of all commands: at any instant, each file is either temporary, or complete and
//! correct.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use provender_test_support::reply::hex;
use provender_test_support::tree;
use sha2::{Digest, Sha256};

use super::fixture::{InterruptionFixture, RELEASE_PLATFORMS, RELEASES};

/// The result of a check. An error describes the violated invariant.
pub(super) type Verdict = Result<(), String>;

/// A package as address, version, platform.
pub(super) type ProviderPackage = (&'static str, &'static str, &'static str);

/// All packages of the registry.
pub(super) fn registry_packages() -> impl Iterator<Item = ProviderPackage> {
    RELEASES.into_iter().flat_map(|(address, version)| {
        RELEASE_PLATFORMS.map(|platform| (address, version, platform))
    })
}

/// The names of the files below `root`, except temporary files, which start with `.provender-`.
pub(super) fn permanent_files(root: &Path) -> Vec<String> {
    let mut names = tree::names(root);
    names.retain(|name| !name.ends_with('/') && !name.contains(".provender-"));
    names
}

/// Temporary files and directories and partial downloads below `root`.
pub(super) fn temporary_files(root: &Path) -> Vec<String> {
    let is_temporary = |part: &str| {
        let kind = Path::new(part).extension().and_then(OsStr::to_str);
        part.starts_with(".provender-") && matches!(kind, Some("tmp" | "part"))
    };
    let mut names = tree::names(root);
    names.retain(|name| name.split('/').any(is_temporary));
    names
}

/// Checks the `h1:` hash of an unpacked package.
pub(super) fn check_directory(
    fixture: &InterruptionFixture,
    directory: &Path,
    package: ProviderPackage,
) -> Verdict {
    let (address, version, platform) = package;
    let expected = fixture.registry.h1(address, version, platform);
    let got = h1_of_directory(directory);
    ensure(got == expected, &format!("{} has {got} instead of {expected}", directory.display()))
}

/// Computes an `h1:` hash without the program's code, so that a bug there cannot hide itself.
fn h1_of_directory(directory: &Path) -> String {
    let files: BTreeMap<String, Vec<u8>> = tree::names(directory)
        .into_iter()
        .map(|name| {
            let content = fs::read(directory.join(&name)).unwrap_or_default();
            (name, content)
        })
        .collect();

    let line = |(name, content): (&String, &Vec<u8>)| {
        format!("{}  {name}\n", hex(&Sha256::digest(content)))
    };
    let list: String = files.iter().map(line).collect();
    format!("h1:{}", STANDARD.encode(Sha256::digest(list)))
}

/// Fails with the message `otherwise` unless the condition holds.
pub(super) fn ensure(holds: bool, otherwise: &str) -> Verdict {
    if holds { Ok(()) } else { Err(otherwise.to_owned()) }
}
