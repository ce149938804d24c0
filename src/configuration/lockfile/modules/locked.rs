//! The parsed contents of a module lock.

use std::collections::BTreeMap;

use provender_foundation::address::{CallKey, ModuleSourceId, PackageSubdir};
use provender_foundation::hash::{ModuleHash, PackageHash, PackageIdentity};
use provender_foundation::version::ModuleVersion;

/// The module lock, which is in the root module's directory, next to the tools' lock file.
pub const MODULE_LOCK_NAME: &str = ".provender.lock.hcl";

/// The contents of `.provender.lock.hcl`: the exact package of each module call that is not local.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ModuleLock {
    /// The entries by call key, such as `vpc.subnets`, in the order of the file.
    pub calls: BTreeMap<CallKey, LockedModule>,
}

/// The module that a call resolved to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LockedModule {
    /// The source of the call, with the real host in place of an alias.
    pub source: ModuleSourceId,
    /// The version, for modules from registries.
    pub version: Option<ModuleVersion>,
    /// The commit or archive digest that the package had when it was downloaded.
    pub identity: PackageIdentity,
    pub hash: ModuleHash,
    /// The hash of all files with their line ends as they are, for a registry module from a
    /// repository. Such a module may arrive as an archive, and its `hash` reads CRLF as LF. An entry
    /// without this hash accepts either line end.
    pub exact_hash: Option<PackageHash>,
    /// The module's directory in the package. The lock file records it only if it differs from the
    /// source's `//SUBDIR`: a registry may choose the directory, and a source may have a pattern.
    pub directory: PackageSubdir,
}

impl LockedModule {
    /// For messages: the source in backticks, and the version if there is one.
    pub fn label(&self) -> String {
        match &self.version {
            Some(version) => format!("`{}` {version}", self.source),
            None => format!("`{}`", self.source),
        }
    }
}

impl ModuleLock {
    /// Whether installed files with the hash `installed` match the entry `locked`. Hidden files may
    /// be missing if another call uses the same package, because the tools copy a package without
    /// them.
    pub fn accepts(&self, locked: &LockedModule, installed: &ModuleHash) -> bool {
        *installed == locked.hash
            || (locked.hash.matches_copy(installed) && self.has_several_uses(locked))
    }

    /// Whether more than one call has the package of `locked`.
    pub fn has_several_uses(&self, locked: &LockedModule) -> bool {
        self.calls.values().filter(|other| other.hash == locked.hash).nth(1).is_some()
    }
}
