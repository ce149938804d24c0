//! The hash of a module package, as a value. `archive::hash_module` computes it.

use crate::hash::package_hash::PackageHash;

/// The `h1:` hashes of a package's files. The tools omit hidden files when they copy a package to
/// use it a second time (facts/modules 3.3), so an installed copy may only match the first hash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleHash {
    /// The hash of all files that are not hidden.
    pub visible: PackageHash,
    /// The hash of all files except those of git. Equal to `visible` if no file is hidden.
    pub all: PackageHash,
}

impl ModuleHash {
    /// Whether `copy` has the same files, or only lacks the hidden ones.
    pub fn matches_copy(&self, copy: &Self) -> bool {
        copy == self || (copy.visible == self.visible && copy.all == copy.visible)
    }

    /// The hashes in which two packages differ, for messages.
    pub fn differing_hashes<'h>(&'h self, other: &'h Self) -> (&'h PackageHash, &'h PackageHash) {
        if self.visible == other.visible {
            (&self.all, &other.all)
        } else {
            (&self.visible, &other.visible)
        }
    }
}
