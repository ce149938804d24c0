//! Checks what a disk says of its packages before it becomes the mirror's own evidence, which binds all
//! later disks.

use std::path::Path;

use super::packages::expect_same;
use super::remote::Asked;
use crate::address::PackagePlace;
use crate::document::{ModuleEvidence, PackageIdentity};
use crate::failure::{Diagnostic, ExitCode, Hint, hint};
use crate::hash::Sha256Digest;
use crate::ops::module_mirror::packages::{replaced_hint, taken};
use crate::store::{MirrorError, download_answer, flat_directory, unservable_location};

/// Stands for a secret in an address.
const MASK: &str = "***";

/// Checks the evidence about a module from a registry.
pub(super) fn check_module(evidence: &ModuleEvidence) -> Result<(), Diagnostic> {
    if download_answer(evidence).is_none() {
        return Err(unservable_location());
    }
    require(flat_directory(evidence).is_some(), "has no location, or an unusual one")?;
    require(evidence.file.is_some(), "names no digest")
}

/// Checks the evidence about an archive or a redirection.
pub(super) fn check_archive(
    evidence: &ModuleEvidence,
    place: &PackagePlace,
) -> Result<(), Diagnostic> {
    let is_here = |url: &String| PackagePlace::of_archive(url).is_ok_and(|it| it == *place);
    let is_asked = |url: &String| {
        url.contains(MASK) || evidence.asked == Some(Sha256Digest::of(url.as_bytes()))
    };
    let is_own = match (&evidence.identity, &evidence.file) {
        (Some(PackageIdentity::Archive(digest)), Some(file)) => *digest == file.sha256,
        (Some(_), _) => false,
        (None, _) => true,
    };
    check_sources(evidence, is_here)?;
    require(evidence.sources.iter().all(is_asked), "has the digest of another address")?;
    require(is_own, "has the digest of another archive")?;
    require(
        evidence.file.is_some() != evidence.location.is_some(),
        "names neither an archive nor a redirection",
    )
}

/// Checks the evidence about a repository.
pub(super) fn check_repository(
    evidence: &ModuleEvidence,
    place: &PackagePlace,
) -> Result<(), Diagnostic> {
    let is_here = |url: &String| PackagePlace::of_repository(url).is_ok_and(|it| it == *place);
    let is_asked = |url: &String| {
        let asked = Asked::of_repository(url);
        asked.is_ok_and(|asked| evidence.asked == Some(asked.digest))
    };
    check_sources(evidence, is_here)?;
    require(evidence.sources.iter().all(is_asked), "has the digest of another address")
}

fn check_sources(
    evidence: &ModuleEvidence,
    is_here: impl Fn(&String) -> bool,
) -> Result<(), Diagnostic> {
    let is_plain = |url: &String| !url.contains(char::is_control);
    require(!evidence.sources.is_empty(), "names no address")?;
    require(
        evidence.sources.iter().all(|url| is_plain(url) && is_here(url)),
        "names an address that belongs elsewhere",
    )
}

fn require(is_possible: bool, problem: &'static str) -> Result<(), Diagnostic> {
    if is_possible { Ok(()) } else { Err(impossible(problem)) }
}

/// Rejects a place that belongs to another address here.
pub(super) fn expect_asked(
    known: &ModuleEvidence,
    evidence: &ModuleEvidence,
    place: &PackagePlace,
) -> Result<(), Diagnostic> {
    if known.asked.is_none() || known.asked == evidence.asked {
        return Ok(());
    }
    let named = |it: &ModuleEvidence| match &it.sources[..] {
        [] => "an unknown address".to_owned(),
        sources => sources.join("`, `"),
    };
    Err(taken(place, &named(evidence), &named(known)))
}

/// The evidence for a package `at` a place: what this mirror knows, if anything. That of the disk must not
/// contradict it. If it is new, it has to pass `check`.
pub(super) fn agreed(
    known: ModuleEvidence,
    evidence: ModuleEvidence,
    at: &Path,
    check: impl Fn(&ModuleEvidence) -> Result<(), Diagnostic>,
) -> Result<ModuleEvidence, Diagnostic> {
    if known == ModuleEvidence::default() {
        check(&evidence)?;
        return Ok(evidence);
    }
    if known.file.is_some() != evidence.file.is_some() || known.location != evidence.location {
        let error =
            ExitCode::Verification.error("the disk has something else for it than this mirror");
        return Err(error.hint(replaced_hint(at)));
    }
    if let Some(got) = evidence.file {
        expect_same(&known, got, at)?;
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
pub(super) fn of_disk(error: MirrorError) -> Diagnostic {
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
