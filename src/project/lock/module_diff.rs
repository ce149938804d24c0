//! Describes the differences between two module locks.

use crate::hash::PackageIdentity;
use crate::lockfile::{LockedModule, ModuleLock};
use crate::module::describe_identity;
use crate::version::ModuleVersion;

/// The differences between the lock on disk and the one that `lock` would write.
pub(crate) fn diff_module_locks(old: &ModuleLock, new: &ModuleLock) -> Vec<String> {
    let mut changes = Vec::new();
    for (key, module) in &new.calls {
        match old.calls.get(key) {
            None => changes.push(format!("module `{key}` from {} is not locked", describe(module))),
            Some(old) if old == module => {}
            Some(old) => changes.push(describe_change(key, old, module)),
        }
    }
    let removed = old.calls.keys().filter(|key| !new.calls.contains_key(*key));
    changes.extend(removed.map(|key| format!("module `{key}` is locked but no longer called")));
    if changes.is_empty() {
        changes.push("its formatting differs from what `provender lock` writes".to_owned());
    }
    changes
}

/// A space and the version, or an empty string.
fn version_suffix(version: Option<&ModuleVersion>) -> String {
    let version = version.map(|version| format!(" {version}"));
    version.unwrap_or_default()
}

fn describe_change(key: &str, old: &LockedModule, new: &LockedModule) -> String {
    let (before, after) = (describe(old), describe(new));
    if before != after {
        return format!("module `{key}` is locked from {before}, but would be locked from {after}");
    }
    format!("module `{key}` from {after} {}", describe_differences(old, new))
}

/// The differences between two packages with the same source and version.
fn describe_differences(old: &LockedModule, new: &LockedModule) -> String {
    let mut differences = Vec::new();
    if old.hash != new.hash {
        let (old, new) = old.hash.differing_hashes(&new.hash);
        differences.push(format!("is locked with the hash `{old}`, but has `{new}`"));
    }
    let actual = describe_identity(&new.identity);
    match &old.identity {
        old if *old == new.identity => {}
        PackageIdentity::Directory => {
            differences.push(format!("is {actual}, but the lock has no `commit` or `archive`"));
        }
        PackageIdentity::Commit(_) | PackageIdentity::Archive(_) => {
            let old = describe_identity(&old.identity);
            differences.push(format!("is locked as {old}, but is {actual}"));
        }
    }
    if old.directory != new.directory {
        let (old, new) = (&old.directory, &new.directory);
        differences.push(format!("is locked with the directory `{old}`, but has `{new}`"));
    }
    differences.join("; it ")
}

fn describe(module: &LockedModule) -> String {
    format!("`{}`{}", module.source, version_suffix(module.version.as_ref()))
}
