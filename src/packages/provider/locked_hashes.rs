//! Checks a package against its hashes in the lock file (facts/providers 3.12).

use std::collections::BTreeSet;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{ErrorKind, LockSuggestion, hint};
use provender_foundation::hash::{HashScheme, PackageHash};

use crate::provider::error::PackageError;
use crate::provider::verify::LockMatch;

/// How strictly the lock file applies to an installation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockMode {
    /// Keeps locked versions; everything else is selected and locked.
    Keep,
    /// `--upgrade`: selects the newest versions that the constraints allow.
    Upgrade,
    /// `--locked`: selects nothing and writes nothing.
    Locked,
    /// `-lockfile=readonly`: like `Locked` for providers, and like `Keep` for modules, since the tools
    /// have no module lock.
    ReadOnly,
}

impl LockMode {
    /// Whether only locked providers are installed, and their lock file stays as it is.
    pub fn freezes_providers(self) -> bool {
        matches!(self, Self::Locked | Self::ReadOnly)
    }
}

/// The hashes that the lock file requires of a package.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockedHashes<'l> {
    /// Nothing is locked; any verified package is accepted.
    Unlocked,
    /// One of these hashes has to match, if any has a known scheme (facts/providers 3.12).
    Locked(&'l [PackageHash]),
    /// One of these hashes has to match, even if none has a known scheme (`--locked`).
    Required(&'l [PackageHash]),
}

impl<'l> LockedHashes<'l> {
    /// The locked hashes, if the package is locked.
    pub fn hashes(self) -> Option<&'l [PackageHash]> {
        match self {
            Self::Unlocked => None,
            Self::Locked(locked) | Self::Required(locked) => Some(locked),
        }
    }

    /// Checks a package against the lock file. `lock_match` is the result of comparing it, `hashes`
    /// are the hashes of its archive, and `h1` is the hash of its directory.
    ///
    /// Fails if the package does not match the lock file.
    pub fn check(
        self,
        platform: &Platform,
        lock_match: LockMatch,
        hashes: &[PackageHash],
        h1: &PackageHash,
    ) -> Result<(), PackageError> {
        let (locked, error_kind) = match self {
            Self::Unlocked => return Ok(()),
            Self::Locked(locked) => (locked, ErrorKind::Verification),
            Self::Required(locked) => (locked, ErrorKind::Difference),
        };

        let actual = match lock_match {
            LockMatch::Matches => return Ok(()),
            LockMatch::NothingToCompare if matches!(self, Self::Locked(_)) => return Ok(()),
            LockMatch::NothingToCompare => hashes.to_vec(),
            LockMatch::Mismatch { got: actual } => actual,
        };
        if locked.contains(h1) {
            return Ok(());
        }

        // The publisher's checksums cover every platform, but only an archive can match them. An
        // entry with an `h1:` for each `zh:` may have been written platform by platform instead.
        let count = |scheme| locked.iter().filter(|hash| hash.scheme() == scheme).count();
        let is_archive = actual.iter().any(|hash| hash.scheme() == HashScheme::Zh);
        let covers_all = has_checksums(locked) && count(HashScheme::Zh) > count(HashScheme::H1);
        let may_lack_platform = !(is_archive && covers_all);

        let actual = format_hashes(actual.iter());
        let locked = format_hashes(locked.iter().filter(|hash| hash.scheme() != HashScheme::Other));
        tracing::info!("the package for `{platform}` has {actual}; the lock file has {locked}");

        let error = error_kind.error("the package matches no hash in `.terraform.lock.hcl`");
        Err(PackageError::LockMismatch(if may_lack_platform {
            let add_platform = LockSuggestion::default().platform(platform);
            error
                .hint(hint!("if the file was written on another platform, run ", add_platform))
                .hint("otherwise the package has changed; do not use it")
        } else {
            error.hint("the package has changed since it was locked; do not use it")
        }))
    }
}

/// Whether a lock entry is taken to have the publisher's checksums, which cover every platform. A
/// single `zh:` hash does not show that, because `tofu init` writes one behind a network mirror.
pub fn has_checksums(locked: &[PackageHash]) -> bool {
    let checksums = locked.iter().filter(|hash| hash.scheme() == HashScheme::Zh);
    checksums.collect::<BTreeSet<_>>().len() > 1
}

fn format_hashes<'h>(hashes: impl Iterator<Item = &'h PackageHash>) -> String {
    let texts: Vec<String> = hashes.map(|hash| format!("`{hash}`")).collect();
    if texts.is_empty() { "none".to_owned() } else { texts.join(", ") }
}
