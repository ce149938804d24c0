//! Checks what a disk says of its packages before it becomes the mirror's own evidence, which binds all
//! later disks.

use std::path::Path;

use crate::diagnostic::{Diagnostic, ExitCode, Hint, hint};
use crate::hash::{PackageIdentity, Sha256Digest};
use crate::mirror::format::ModuleCatalogEntry;
use crate::mirror::modules::remote::RequestedUrl;
use crate::mirror::modules::writer::{check_unchanged, replaced_hint, taken};
use crate::mirror::package_path::MirrorPackagePath;
use crate::mirror::store::{MirrorError, download_response, flat_directory, unservable_location};

/// Stands for a secret in an address.
const MASK: &str = "***";

/// Checks the evidence about a module from a registry.
pub(super) fn check_module(catalog_entry: &ModuleCatalogEntry) -> Result<(), Diagnostic> {
    if download_response(catalog_entry).is_none() {
        return Err(unservable_location());
    }
    require(flat_directory(catalog_entry).is_some(), "has no location, or an unusual one")?;
    require(catalog_entry.file.is_some(), "names no digest")
}

/// Checks the evidence about an archive or a redirection.
pub(super) fn check_archive(
    catalog_entry: &ModuleCatalogEntry,
    path: &MirrorPackagePath,
) -> Result<(), Diagnostic> {
    let is_here = |url: &String| MirrorPackagePath::for_archive(url).is_ok_and(|it| it == *path);
    let is_asked = |url: &String| {
        url.contains(MASK)
            || catalog_entry.url_digest == Some(Sha256Digest::compute(url.as_bytes()))
    };
    let is_own = match (&catalog_entry.identity, &catalog_entry.file) {
        (Some(PackageIdentity::Archive(digest)), Some(file)) => *digest == file.sha256,
        (Some(_), _) => false,
        (None, _) => true,
    };
    check_sources(catalog_entry, is_here)?;
    require(catalog_entry.sources.iter().all(is_asked), "has the digest of another address")?;
    require(is_own, "has the digest of another archive")?;
    require(
        catalog_entry.file.is_some() != catalog_entry.location.is_some(),
        "names neither an archive nor a redirection",
    )
}

/// Checks the evidence about a repository.
pub(super) fn check_repository(
    catalog_entry: &ModuleCatalogEntry,
    path: &MirrorPackagePath,
) -> Result<(), Diagnostic> {
    let is_here = |url: &String| MirrorPackagePath::for_repository(url).is_ok_and(|it| it == *path);
    let is_asked = |url: &String| {
        let asked = RequestedUrl::for_repository(url);
        asked.is_ok_and(|asked| catalog_entry.url_digest == Some(asked.digest))
    };
    check_sources(catalog_entry, is_here)?;
    require(catalog_entry.sources.iter().all(is_asked), "has the digest of another address")
}

fn check_sources(
    catalog_entry: &ModuleCatalogEntry,
    is_here: impl Fn(&String) -> bool,
) -> Result<(), Diagnostic> {
    let is_plain = |url: &String| !url.contains(char::is_control);
    require(!catalog_entry.sources.is_empty(), "names no address")?;
    require(
        catalog_entry.sources.iter().all(|url| is_plain(url) && is_here(url)),
        "names an address that belongs elsewhere",
    )
}

fn require(is_possible: bool, problem: &'static str) -> Result<(), Diagnostic> {
    if is_possible { Ok(()) } else { Err(impossible(problem)) }
}

/// Rejects a place that belongs to another address here.
pub(super) fn check_same_address(
    known: &ModuleCatalogEntry,
    catalog_entry: &ModuleCatalogEntry,
    path: &MirrorPackagePath,
) -> Result<(), Diagnostic> {
    if known.url_digest.is_none() || known.url_digest == catalog_entry.url_digest {
        return Ok(());
    }
    let named = |it: &ModuleCatalogEntry| match &it.sources[..] {
        [] => "an unknown address".to_owned(),
        sources => sources.join("`, `"),
    };
    Err(taken(path, &named(catalog_entry), &named(known)))
}

/// The evidence for a package `at` a place: what this mirror knows, if anything. That of the disk must not
/// contradict it. If it is new, it has to pass `check`.
pub(super) fn reconcile(
    known: ModuleCatalogEntry,
    catalog_entry: ModuleCatalogEntry,
    at: &Path,
    check: impl Fn(&ModuleCatalogEntry) -> Result<(), Diagnostic>,
) -> Result<ModuleCatalogEntry, Diagnostic> {
    if known == ModuleCatalogEntry::default() {
        check(&catalog_entry)?;
        return Ok(catalog_entry);
    }
    if known.file.is_some() != catalog_entry.file.is_some()
        || known.location != catalog_entry.location
    {
        let error =
            ExitCode::Verification.error("the disk has something else for it than this mirror");
        return Err(error.hint(replaced_hint(at)));
    }
    if let Some(got) = catalog_entry.file {
        check_unchanged(&known, got, at)?;
    }
    Ok(known)
}

/// The error for evidence that no mirror would have written.
pub(super) fn impossible(problem: &str) -> Diagnostic {
    ExitCode::Verification
        .error(format!("the disk's evidence about it {problem}"))
        .hint(copy_hint())
}

/// An error from reading a disk, whose documents this run cannot recreate.
pub(super) fn from_import(error: MirrorError) -> Diagnostic {
    if matches!(error, MirrorError::Document { .. }) {
        return Diagnostic::from_error(ExitCode::Verification, &error).hint(copy_hint());
    }
    error.into()
}

fn copy_hint() -> Hint {
    hint!(
        "check the mirror that the disk comes from with ",
        ["verify", "--mirror", "DIR"],
        ", and copy it again"
    )
}
