//! The contents of a module lock as values.

use std::collections::BTreeMap;

use crate::address::{CallKey, PackageDir};
use crate::hash::{PackageHash, PackageIdentity};
use crate::version::ModuleVersion;

/// The module lock, which is in the root module's directory, next to the tools' lock file.
pub(crate) const MODULE_LOCK_NAME: &str = ".provender.lock.hcl";

/// The locked modules in the order of the file, which is bytewise by key.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ModuleLock {
    /// By key, as in the manifest of installed modules.
    pub calls: BTreeMap<CallKey, LockedModule>,
}

/// The module that a call resolved to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LockedModule {
    /// The normalised source of the call, without secrets because the file is shared.
    pub source: String,
    /// The version, for modules from registries.
    pub version: Option<ModuleVersion>,
    /// The identity of the package when it was downloaded.
    pub identity: PackageIdentity,
    pub hash: ModuleHash,
    /// The module's directory in the package. The file only has it if it differs from the one in
    /// the source: a registry may specify another one, and a source may contain a pattern.
    pub directory: PackageDir,
}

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

impl ModuleLock {
    /// Whether `installed` is the hash of an installed package of `locked`. Hidden files may only be missing
    /// if another call has the same package.
    pub fn accepts(&self, locked: &LockedModule, installed: &ModuleHash) -> bool {
        let mut uses = self.calls.values().filter(|it| it.hash == locked.hash);
        *installed == locked.hash || (locked.hash.matches_copy(installed) && uses.nth(1).is_some())
    }

    /// The locked modules below the call `key`, without the call itself.
    pub fn descendants(&self, key: &str) -> impl Iterator<Item = (&CallKey, &LockedModule)> {
        let prefix = format!("{key}.");
        let all = self.calls.iter();
        all.filter(move |(key, _)| key.starts_with(&prefix))
    }
}
