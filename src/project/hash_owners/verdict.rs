//! Decides whether a release was replaced after it was locked (promise 3), for `lock`,
//! `verify --registry`, `mirror` and `mirror verify`. Has no I/O.

use std::fmt;

use provender_foundation::address::Platform;
use provender_foundation::hash::{HashScheme, PackageHash};

use crate::hash_owners::{HashOwner, HashOwners, has_checksums, is_comparable};

/// How a source's release relates to a lock entry of its version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReleaseVerdict {
    /// The entry has a hash of the package. Without a package, all its hashes belong to the release.
    Locked,
    /// All hashes of the entry belong to other files of the same release.
    PlatformNotLocked,
    Replaced(Replacement),
    /// One locked `h1:` hash belongs to no published package, but others do. It is that of a custom
    /// build, or of a package that was replaced.
    PartlyUnpublished,
    /// The entry has checksums for every platform, and none is that of the package. The source does
    /// not show whose they are.
    OutsideChecksums,
    /// The source does not reveal the platform of every locked hash.
    Unknown,
}

/// What shows that a release was replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Replacement {
    OtherPackageForPlatform,
    WithdrawnChecksum,
    NoPackageIsLocked,
}

impl fmt::Display for Replacement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OtherPackageForPlatform => "the lock file has another package for this platform",
            Self::WithdrawnChecksum => "its checksums lack a locked hash",
            Self::NoPackageIsLocked => "the lock file has the hashes of another build",
        })
    }
}

impl ReleaseVerdict {
    /// Whether hashing more of the source's packages cannot change the verdict.
    pub fn is_final(self) -> bool {
        !matches!(self, Self::OutsideChecksums | Self::Unknown)
    }

    /// Whether the entry is known to have a hash that does not fit the published release.
    pub fn contradicts_entry(self) -> bool {
        matches!(self, Self::Replaced(_) | Self::PartlyUnpublished)
    }
}

impl HashOwners {
    /// Compares the release with the `locked` hashes of an entry. `package` is the platform and the
    /// hashes of a package that the entry should accept, if the caller has one.
    pub fn verdict(
        &self,
        locked: &[PackageHash],
        package: Option<(&Platform, &[PackageHash])>,
    ) -> ReleaseVerdict {
        let platforms = self.platforms(locked);
        let unowned = self.unowned(locked);

        match package {
            None if unowned.is_empty() => return ReleaseVerdict::Locked,
            Some((_, hashes)) if hashes.iter().any(|hash| locked.contains(hash)) => {
                return ReleaseVerdict::Locked;
            }
            Some(_) if !locked.iter().any(is_comparable) => {
                return ReleaseVerdict::PlatformNotLocked;
            }
            Some((platform, _)) if platforms.contains(platform) => {
                return ReleaseVerdict::Replaced(Replacement::OtherPackageForPlatform);
            }
            None | Some(_) => {}
        }

        let is_archive = |hash: &PackageHash| hash.scheme() == HashScheme::Zh;
        let is_unpublished = |hash: &PackageHash| self.owner(hash) == HashOwner::Nobody;
        if unowned.iter().any(|hash| is_archive(hash) && is_unpublished(hash)) {
            return ReleaseVerdict::Replaced(Replacement::WithdrawnChecksum);
        }
        if platforms.is_empty() && self.has_all_packages() {
            return ReleaseVerdict::Replaced(Replacement::NoPackageIsLocked);
        }
        if unowned.iter().any(|hash| is_unpublished(hash)) {
            return ReleaseVerdict::PartlyUnpublished;
        }

        // Without checksums, a mirror can pass off the locked package as that of another platform.
        let may_be_moved = !self.has_checksums && has_checksums(locked);
        if unowned.is_empty() && !platforms.is_empty() && !may_be_moved {
            return ReleaseVerdict::PlatformNotLocked;
        }

        // If the publisher gives each locked archive to another file, the entry does not cover this
        // platform, however many hashes it has.
        let are_other_archives = (self.has_checksums || self.has_stored_checksums)
            && !unowned.iter().any(|hash| is_archive(hash));
        if package.is_some() && self.covers_all_platforms(locked) && !are_other_archives {
            ReleaseVerdict::OutsideChecksums
        } else {
            ReleaseVerdict::Unknown
        }
    }
}
