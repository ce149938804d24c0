//! What a lock file has for a package, and the check that the package matches it (facts/providers
//! 3.12).

use crate::failure::{ExitCode, hint};
use crate::hash::{HashScheme, PackageHash};
use crate::ops::PackageFailure;
use crate::package::LockMatch;
use crate::store::InstalledPackage;

/// How strictly the lock file applies to an installation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LockMode {
    /// Keeps locked versions; everything else is selected and locked.
    Keep,
    /// `--upgrade`: selects the newest versions that the constraints allow.
    Upgrade,
    /// `--locked`: selects nothing and writes nothing.
    Locked,
}

/// What the lock file requires of a package.
#[derive(Debug, Clone, Copy)]
pub(in crate::ops) enum Prior<'l> {
    /// Nothing is locked; any verified package is accepted.
    Free,
    /// One of these has to match, if any has a known scheme (facts/providers 3.12).
    Locked(&'l [PackageHash]),
    /// One of these has to match (`--locked`).
    Required(&'l [PackageHash]),
}

impl<'l> Prior<'l> {
    /// The locked hashes, if the package is locked.
    pub(in crate::ops) fn locked(self) -> Option<&'l [PackageHash]> {
        match self {
            Self::Free => None,
            Self::Locked(locked) | Self::Required(locked) => Some(locked),
        }
    }

    /// Fails if the `staged` package does not match the lock file. `found` is the result of
    /// comparing it, and `hashes` are those of its archive.
    pub(in crate::ops) fn check(
        self,
        found: LockMatch,
        hashes: &[PackageHash],
        staged: &InstalledPackage,
    ) -> Result<(), PackageFailure> {
        let (locked, exit_code) = match self {
            Self::Free => return Ok(()),
            Self::Locked(locked) => (locked, ExitCode::Verification),
            Self::Required(locked) => (locked, ExitCode::Difference),
        };
        let got = match found {
            LockMatch::Fits => return Ok(()),
            LockMatch::NothingToCompare if matches!(self, Self::Locked(_)) => return Ok(()),
            LockMatch::NothingToCompare => hashes.to_vec(),
            LockMatch::Differs { got } => got,
        };
        if locked.contains(staged.h1()) {
            return Ok(());
        }
        let known = |hash: &&PackageHash| hash.scheme() != HashScheme::Other;
        let (got, locked) = (listed(got.iter()), listed(locked.iter().filter(known)));
        let message = format!("the package's hashes are {got}, but the lock file allows {locked}");
        let hint = hint!("if the publisher replaced the package, find out why before you delete its entry from the lock file")
.and(hint!("if only other platforms are locked, add this one with ", ["lock"]));
        Err(PackageFailure::LockMismatch(exit_code.error(message).hint(hint)))
    }
}

fn listed<'h>(hashes: impl Iterator<Item = &'h PackageHash>) -> String {
    let texts: Vec<String> = hashes.map(|hash| format!("`{hash}`")).collect();
    if texts.is_empty() { "none".to_owned() } else { texts.join(", ") }
}
