//! The invariants of a mirror: at any instant, its packages are complete, and everything that a
//! client can reach from a version list exists.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use provender_mirror::Catalog;
use provender_protocols::registry::{MirrorIndex, VersionDocument};
use provender_test_support::archive;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::registry::paths;
use serde_json::Value;

use super::fixture::InterruptionFixture;
use super::invariants::{
    ProviderPackage, Verdict, check_directory, ensure, permanent_files, registry_packages,
};

pub(super) fn check_mirror(fixture: &InterruptionFixture, root: &Path) -> Verdict {
    for name in permanent_files(root) {
        check_file(fixture, root, &name).map_err(|fault| format!("`{name}`: {fault}"))?;
    }

    for (address, version, platform) in registry_packages() {
        let directory = root.join(format!("{HOST}/{address}/{version}/{platform}"));
        if directory.exists() {
            check_directory(fixture, &directory, (address, version, platform))?;
        }
    }

    Ok(())
}

fn check_file(fixture: &InterruptionFixture, root: &Path, name: &str) -> Verdict {
    let path = root.join(name);
    let bytes = read(&path)?;
    let dir = path.parent().ok_or("it has no directory")?;

    match name.rsplit('/').next().unwrap_or_default() {
        ".lock" | ".lock-writers" => Ok(()),
        last if last.starts_with(".upload-") => Ok(()),
        _ if name.starts_with("catalogs/") => check_catalog(root, &bytes),
        "catalog.json" => check_catalog(root, &bytes),
        "index.json" => check_index(dir, &bytes),
        "versions" if name.starts_with("modules/") => check_module_versions(dir, &bytes),
        "versions" => check_provider_versions(dir, &bytes),
        last => match registry_packages().find(|package| archive_name(*package) == last) {
            Some(package) => check_archive(fixture, package, &bytes),
            None => Ok(()),
        },
    }
}

fn archive_name((address, version, platform): ProviderPackage) -> String {
    paths::filename(address, version, platform)
}

fn read(path: &Path) -> Result<Vec<u8>, String> {
    fs::read(path).map_err(|error| format!("`{}`: {error}", path.display()))
}

fn parse(bytes: &[u8]) -> Result<Value, String> {
    serde_json::from_slice(bytes).map_err(|error| error.to_string())
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> Result<&str, String> {
    value.as_str().ok_or_else(|| format!("`{value}` is not a string"))
}

/// The packages of listed entries exist and have their digests.
fn check_catalog(root: &Path, bytes: &[u8]) -> Verdict {
    let catalog = Catalog::parse(bytes).map_err(|error| error.to_string())?;
    let listed = catalog.entries().filter(|entry| entry.status().is_listed());
    for file in listed.flat_map(|entry| entry.files(&catalog.id)) {
        let zh = archive::zh(&read(&root.join(&file.path))?);
        ensure(zh == format!("zh:{}", file.sha256), &format!("`{}` differs", file.path))?;
    }
    Ok(())
}

fn check_archive(
    fixture: &InterruptionFixture,
    (address, version, platform): ProviderPackage,
    bytes: &[u8],
) -> Verdict {
    let expected = fixture.registry.zh(address, version, platform);
    ensure(archive::zh(bytes) == expected, "it differs from the registry's archive")
}

/// The network mirror protocol: each version has a document, whose archives have its hashes.
fn check_index(dir: &Path, bytes: &[u8]) -> Verdict {
    for version in MirrorIndex::parse(bytes).map_err(|error| error.to_string())?.versions {
        let document = read(&dir.join(format!("{version}.json")))?;
        let document = VersionDocument::parse(&document).map_err(|error| error.to_string())?;
        ensure(!document.archives.is_empty(), "a version has no archives")?;

        for entry in document.archives.values() {
            let bytes = read(&dir.join(&entry.url))?;
            let hashes: BTreeSet<String> = entry.hashes.iter().map(ToString::to_string).collect();
            let h1 = archive::h1(&bytes).ok_or("an archive is not a zip file")?;
            ensure(hashes == BTreeSet::from([h1, archive::zh(&bytes)]), "wrong hashes")?;
        }
    }
    Ok(())
}

/// The provider registry protocol: each platform has a response, whose three URLs exist.
fn check_provider_versions(dir: &Path, bytes: &[u8]) -> Verdict {
    for version in items(&parse(bytes)?["versions"]) {
        for platform in items(&version["platforms"]) {
            let number = text(&version["version"])?;
            let os = text(&platform["os"])?;
            let dir = dir.join(format!("{number}/download/{os}"));
            let response = parse(&read(&dir.join(text(&platform["arch"])?))?)?;

            let linked = |field: &str| read(&dir.join(text(&response[field])?));
            let zh = archive::zh(&linked("download_url")?);
            let shasums = String::from_utf8_lossy(&linked("shasums_url")?).into_owned();
            ensure(shasums.contains(zh.trim_start_matches("zh:")), "SHA256SUMS lacks an archive")?;
            ensure(!linked("shasums_signature_url")?.is_empty(), "a signature is empty")?;
        }
    }
    Ok(())
}

/// The module registry protocol: each version has a response that leads to an archive.
fn check_module_versions(dir: &Path, bytes: &[u8]) -> Verdict {
    for version in items(&parse(bytes)?["modules"][0]["versions"]) {
        let dir = dir.join(text(&version["version"])?);
        let response = parse(&read(&dir.join("download"))?)?;
        let package = read(&dir.join(text(&response["location"])?))?;
        ensure(archive::h1(&package).is_some(), "a module is not a zip file")?;
    }
    Ok(())
}

/// The paths on the registry of the archives that are in the mirror, with or without a catalog.
pub(super) fn complete_in_mirror(root: &Path) -> Vec<String> {
    let names = permanent_files(root);

    registry_packages()
        .filter(|package| names.iter().any(|name| name.ends_with(&archive_name(*package))))
        .map(|(address, version, platform)| paths::archive(address, version, platform))
        .collect()
}
