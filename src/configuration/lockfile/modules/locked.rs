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
    /// The entries by call key, such as `vpc.subnets`.
    pub calls: BTreeMap<CallKey, LockedModule>,
}

/// The module that a call resolved to.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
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
    /// The module's directory in the package. It may differ from the source's `//SUBDIR`: a registry
    /// may choose a directory above that, and a source may have a pattern.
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

    /// What tells this package from others of its address: the version, the short commit, or else
    /// the hash.
    pub fn pin(&self) -> String {
        match (&self.version, self.identity.commit()) {
            (Some(version), _) => version.to_string(),
            (None, Some(commit)) => commit.short().to_owned(),
            (None, None) => self.hash.all.to_string(),
        }
    }

    /// The start of the module's directory that its source does not name: what a registry has chosen,
    /// or a pattern has matched. `None` if the directory contradicts the source.
    pub fn base_directory(&self) -> Option<PackageSubdir> {
        let named = named_directory(&self.source)?;
        let named: Vec<_> = named.parts().collect();
        let parts: Vec<_> = self.directory.parts().collect();

        parts.strip_suffix(named.as_slice())?.join("/").parse().ok()
    }

    /// The `exact_hash` that format 2 leaves out, because it is that of a package without CRLF.
    pub(super) fn implied_exact_hash(&self) -> Option<&PackageHash> {
        (self.version.is_some() && self.identity.commit().is_some()).then_some(&self.hash.all)
    }
}

/// The end of the subdirectory of `source`, after its last wildcard. `None` if the subdirectory is
/// outside the package.
pub(super) fn named_directory(source: &ModuleSourceId) -> Option<PackageSubdir> {
    let subdir = PackageSubdir::from_source(source.as_str()).ok()?;
    let parts: Vec<_> = subdir.parts().collect();

    let literal = parts.rsplit(|part| part.contains(PackageSubdir::WILDCARDS)).next()?;
    literal.join("/").parse().ok()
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
