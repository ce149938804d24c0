//! What may be on disk at any instant: temporary files of ours, and under final names only what is whole and right.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs;
use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use provender::mirror::{CatalogEntryReader, ProviderCatalogEntry};
use provender::registry::{MirrorIndex, VersionDocument};
use sha2::{Digest, Sha256};

use super::fixture::{Fixture, HOST, PLATFORMS, RELEASES};
use crate::support::registry::paths;
use crate::support::reply::hex;
use crate::support::{archive, tree};

/// What is wrong with a state.
pub(super) type Verdict = Result<(), String>;

/// A package as address, version, platform.
pub(super) type Package = (&'static str, &'static str, &'static str);

/// All packages of the registry.
pub(super) fn packages() -> impl Iterator<Item = Package> {
    RELEASES
        .into_iter()
        .flat_map(|(address, version)| PLATFORMS.map(|platform| (address, version, platform)))
}

/// The names of lasting files below `root`; those of temporary files begin alike.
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

/// Judges a mirror at any instant.
pub(super) fn check_mirror(fixture: &Fixture, root: &Path) -> Verdict {
    for name in permanent_files(root) {
        check_mirror_file(fixture, root, &name).map_err(|fault| format!("`{name}`: {fault}"))?;
    }
    for (address, version, platform) in packages() {
        let directory = root.join(format!("{HOST}/{address}/{version}/{platform}"));
        if directory.exists() {
            check_directory(fixture, &directory, (address, version, platform))?;
        }
    }
    Ok(())
}

fn check_mirror_file(fixture: &Fixture, root: &Path, name: &str) -> Verdict {
    if name == ".provender.lock" {
        return Ok(());
    }
    let bytes = fs::read(root.join(name)).map_err(|error| error.to_string())?;
    let directory = root.join(name);
    let directory = directory.parent().ok_or("a file of its own")?;
    let last = name.rsplit('/').next().unwrap_or_default();
    let kind = last.rsplit('.').next().unwrap_or_default();
    match kind {
        "zip" => check_archive(fixture, last, &bytes),
        "json" if last == "index.json" => check_index(directory, &bytes),
        "json" if name.contains("/records/") => parse_record(&bytes).map(drop),
        "json" => check_version_document(directory, &bytes),
        "sig" => ensure(!bytes.is_empty(), "an empty signature"),
        _ if last.ends_with("_SHA256SUMS") => check_sums(fixture, last, &bytes),
        _ if last == "versions" || name.contains("/download/") => check_response(directory, &bytes),
        // Files of unpacked packages are judged with their directories.
        _ => ensure(is_unpacked(name), "a file that no mirror has"),
    }
}

fn is_unpacked(name: &str) -> bool {
    PLATFORMS.iter().any(|platform| name.contains(&format!("/{platform}/")))
}

fn parse_record(bytes: &[u8]) -> Result<ProviderCatalogEntry, String> {
    CatalogEntryReader::default().read(bytes).map_err(|error| error.to_string())
}

/// A registry's answer about a package leads to an archive that is there.
fn check_response(directory: &Path, bytes: &[u8]) -> Verdict {
    let answer: serde_json::Value =
        serde_json::from_slice(bytes).map_err(|error| error.to_string())?;
    let is_there = |url: &str| directory.join(url).is_file();
    ensure(answer["download_url"].as_str().is_none_or(is_there), "an answer without an archive")
}

fn check_archive(fixture: &Fixture, name: &str, bytes: &[u8]) -> Verdict {
    let named = |package: &Package| paths::filename(package.0, package.1, package.2) == name;
    let (address, version, platform) = packages().find(named).ok_or("an archive of no release")?;
    ensure(
        archive::zh(bytes) == fixture.registry.zh(address, version, platform),
        "an archive of other bytes",
    )
}

fn check_sums(fixture: &Fixture, name: &str, bytes: &[u8]) -> Verdict {
    let text = String::from_utf8_lossy(bytes);
    for (address, version, platform) in packages() {
        if paths::sums(address, version).ends_with(&format!("/{name}")) {
            let zh = fixture.registry.zh(address, version, platform);
            let digest = zh.trim_start_matches("zh:");
            ensure(text.contains(digest), "sums that lack an archive")?;
        }
    }
    Ok(())
}

/// An index names only versions whose document is there and names an archive.
fn check_index(directory: &Path, bytes: &[u8]) -> Verdict {
    let index = MirrorIndex::parse(bytes).map_err(|error| error.to_string())?;
    for version in index.versions {
        let document = fs::read(directory.join(format!("{version}.json")));
        let document = document.map_err(|error| format!("version {version}: {error}"))?;
        let document = VersionDocument::parse(&document).map_err(|error| error.to_string())?;
        ensure(!document.archives.is_empty(), "a version without archives")?;
    }
    Ok(())
}

/// A version document names only archives that are there and have its hashes.
fn check_version_document(directory: &Path, bytes: &[u8]) -> Verdict {
    let document = VersionDocument::parse(bytes).map_err(|error| error.to_string())?;
    for entry in document.archives.values() {
        let bytes = fs::read(directory.join(&entry.url));
        let bytes = bytes.map_err(|error| format!("`{}`: {error}", entry.url))?;
        let hashes: BTreeSet<String> = entry.hashes.iter().map(ToString::to_string).collect();
        let h1 = archive::h1(&bytes).ok_or("an archive that is no zip")?;
        let expected = BTreeSet::from([h1, archive::zh(&bytes)]);
        ensure(hashes == expected, "hashes of another archive")?;
    }
    Ok(())
}

/// Judges an unpacked package.
pub(super) fn check_directory(fixture: &Fixture, directory: &Path, package: Package) -> Verdict {
    let (address, version, platform) = package;
    let expected = fixture.registry.h1(address, version, platform);
    let got = h1_of_directory(directory);
    ensure(got == expected, &format!("{} has {got} instead of {expected}", directory.display()))
}

/// Written apart from the program's own, as that of archives.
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

/// The paths on the registry of archives that a mirror need not fetch: their records are there and their size is right.
pub(super) fn complete_in_mirror(fixture: &Fixture, root: &Path) -> Result<Vec<String>, String> {
    let mut complete = Vec::new();
    for (address, version, platform) in packages() {
        let directory = root.join(format!("{HOST}/{address}"));
        let zh = fixture.registry.zh(address, version, platform);
        let digest = zh.trim_start_matches("zh:");
        let record =
            directory.join(format!("records/{version}/{version}_{platform}_{digest}.json"));
        let Ok(bytes) = fs::read(record) else {
            continue;
        };
        let entry = parse_record(&bytes)?;
        let name = paths::filename(address, version, platform);
        let places = [directory.join(&name), directory.join(version).join(&name)];
        let size = places.iter().find_map(|path| path.metadata().ok());
        if size.is_some_and(|size| size.len() == entry.size) {
            complete.push(paths::archive(address, version, platform));
        }
    }
    Ok(complete)
}

/// `Ok` if `holds`.
pub(super) fn ensure(holds: bool, otherwise: &str) -> Verdict {
    if holds { Ok(()) } else { Err(otherwise.to_owned()) }
}
