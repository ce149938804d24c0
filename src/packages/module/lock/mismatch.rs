//! The difference between a module package and its lock entry, and the message for it.

use std::collections::BTreeSet;
use std::fmt;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::{CommandLine, Hint, hint};
use provender_foundation::hash::{ModuleHash, PackageIdentity};

/// A package that differs from the locked one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleMismatch {
    pub locked: LockedModule,
    /// `None` for an installed copy, whose origin is unknown.
    pub identity: Option<PackageIdentity>,
    /// `None` if only the commit was compared.
    pub hash: Option<ModuleHash>,
}

/// The command that accepts another package than `locked` for the call `key`. It names every call
/// in `lock` that has this package, because the command would fail for any that is left out.
pub fn relock_command(
    key: &CallKey,
    locked: &LockedModule,
    lock: Option<&ModuleLock>,
) -> CommandLine {
    let entries = lock.into_iter().flat_map(|lock| &lock.calls);
    let uses =
        entries.filter(|(_, entry)| entry.identity == locked.identity && entry.hash == locked.hash);
    let mut keys: BTreeSet<_> = uses.map(|(key, _)| key).collect();

    // A renamed call has the entry of its old name, which selects nothing.
    if !keys.contains(key) {
        keys = BTreeSet::from([key]);
    }

    let command = CommandLine::new("lock").arg("--upgrade");
    keys.into_iter().fold(command, |command, key| command.arg(&key.address()))
}

/// The hint for a package that differs from `locked`. `relock` is `None` if the call is unknown.
pub(crate) fn changed_hint(locked: &LockedModule, relock: Option<CommandLine>) -> Hint {
    let cause = if locked.source.has_unknown_values() {
        hint!("check whether a masked value in the source has changed")
    } else {
        hint!("ask the publisher why it changed")
    };

    let command =
        relock.unwrap_or_else(|| CommandLine::new("lock").arg("--upgrade").arg("module.NAME"));
    cause.and("if the change is legitimate, run ").command(command).text(" to lock it again")
}

impl ModuleMismatch {
    pub(crate) fn hint(&self, relock: Option<CommandLine>) -> Hint {
        match self.identity {
            Some(_) => changed_hint(&self.locked, relock),
            None => hint!("find out who changed the files")
                .and(hint!(["verify", "--fix"], " installs the locked files again")),
        }
    }

    /// Returns how a package differs from its lock entry, if it does.
    pub(crate) fn find(
        locked: &LockedModule,
        identity: Option<&PackageIdentity>,
        hash: &ModuleHash,
    ) -> Option<Self> {
        if identity.is_none_or(|identity| *identity == locked.identity) && *hash == locked.hash {
            return None;
        }

        Some(Self { locked: locked.clone(), identity: identity.cloned(), hash: Some(hash.clone()) })
    }
}

impl fmt::Display for ModuleMismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let locked = &self.locked;
        write!(f, "`{}`", locked.source)?;
        if let Some(version) = &locked.version {
            write!(f, " {version}")?;
        }

        let problem = match &self.identity {
            Some(_) => "has changed since it was locked",
            None => "is installed, but its files differ from the locked ones",
        };
        write!(f, " {problem}: ")?;

        match &self.hash {
            None => {}
            Some(hash) if *hash == locked.hash => {
                write!(f, "its files have the locked hash `{}`", hash.visible)?;
            }
            Some(hash) => {
                let (hash, locked) = hash.differing_hashes(&locked.hash);
                write!(f, "its files have the hash `{hash}`, but `{locked}` is locked")?;
            }
        }

        match &self.identity {
            Some(identity) if *identity != locked.identity => {
                let separator = if self.hash.is_some() { "; " } else { "" };
                let actual = describe_identity(identity);
                let locked = describe_identity(&locked.identity);
                write!(f, "{separator}it is {actual}, but {locked} is locked")
            }
            Some(_) | None => Ok(()),
        }
    }
}

impl std::error::Error for ModuleMismatch {}

/// "commit `ID`", "archive `sha256:DIGEST`" or "a directory", for messages.
pub fn describe_identity(identity: &PackageIdentity) -> String {
    match identity {
        PackageIdentity::Commit(commit) => format!("commit `{commit}`"),
        PackageIdentity::Archive(digest) => format!("archive `sha256:{digest}`"),
        PackageIdentity::Directory => "a directory".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::address::{ModuleSourceId, PackageDir};

    use super::*;

    fn locked(identity: PackageIdentity) -> LockedModule {
        LockedModule {
            source: ModuleSourceId::from_locked("a.b/c/d/e"),
            version: Some("1.0.0".parse().unwrap()),
            identity,
            hash: module_hash("h1:old"),
            directory: PackageDir::root(),
        }
    }

    fn module_hash(text: &str) -> ModuleHash {
        ModuleHash { visible: text.parse().unwrap(), all: text.parse().unwrap() }
    }

    fn commit(digit: &str) -> PackageIdentity {
        PackageIdentity::Commit(digit.repeat(40).parse().unwrap())
    }

    #[test]
    fn mismatch_reports_actual_and_locked_values() {
        let old = module_hash("h1:old");
        let new = module_hash("h1:new");
        let locked = locked(commit("a"));

        let a = "a".repeat(40);
        let b = "b".repeat(40);
        let moved = format!("; it is commit `{b}`, but commit `{a}` is locked");
        let prefix = "`a.b/c/d/e` 1.0.0 has changed since it was locked: its files have the ";
        let other = "hash `h1:new`, but `h1:old` is locked";

        for (identity, hash, expected) in [
            (Some(commit("a")), &old, None),
            (None, &old, None),
            (Some(commit("b")), &old, Some(format!("{prefix}locked hash `h1:old`{moved}"))),
            (Some(commit("b")), &new, Some(format!("{prefix}{other}{moved}"))),
            (Some(commit("a")), &new, Some(format!("{prefix}{other}"))),
            (
                None,
                &new,
                Some(format!(
                    "`a.b/c/d/e` 1.0.0 is installed, but its files differ from the locked ones: its files have the {other}"
                )),
            ),
        ] {
            let mismatch = ModuleMismatch::find(&locked, identity.as_ref(), hash);
            assert_eq!(mismatch.map(|mismatch| mismatch.to_string()), expected);
        }
    }
}
