//! The package cache's record of a module package (`v1/modules/KEY/IDENTITY.json`).

use serde::{Deserialize, Serialize};

use provender_foundation::fs::TreeDigest;
use provender_foundation::hash::PackageIdentity;

/// The source, identity and expected content of a cached module package.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ModuleCacheRecord {
    /// The source as shown in messages, without secrets.
    pub(crate) source: String,
    pub(crate) identity: PackageIdentity,
    /// The digest and size of the files when they were cached.
    pub(crate) content: TreeDigest,
}

/// The name of an identity, also used as a file name. A local directory has none and is not cached.
pub(crate) fn format_identity(identity: &PackageIdentity) -> Option<String> {
    match identity {
        PackageIdentity::Commit(commit) => Some(format!("commit-{commit}")),
        PackageIdentity::Archive(digest) => Some(format!("sha256-{digest}")),
        PackageIdentity::Directory => None,
    }
}

pub(crate) fn parse_identity(name: &str) -> Option<PackageIdentity> {
    match name.split_once('-')? {
        ("commit", commit) => commit.parse().ok().map(PackageIdentity::Commit),
        ("sha256", digest) => digest.parse().ok().map(PackageIdentity::Archive),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_identity_names_are_rejected() {
        for name in ["", "commit-", "commit-../x", "sha256-0", "directory", "commit"] {
            assert_eq!(parse_identity(name), None, "{name}");
        }

        assert_eq!(format_identity(&PackageIdentity::Directory), None);
    }
}
