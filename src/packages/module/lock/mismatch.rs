//! The difference between a module package and its lock entry, and the message for it.

use std::collections::BTreeMap;

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::{CallKey, Hostname};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, LockSuggestion, Problems, ReasonKind, Suggestion, hint,
};
use provender_foundation::hash::{ModuleHash, PackageIdentity};

use crate::report::{Finding, module_fact};

/// A package that differs from the locked one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{} {}: {}", .locked.label(), self.problem(), self.details().join("; "))]
pub struct ModuleMismatch {
    pub locked: LockedModule,
    /// The actual commit or archive digest; `None` for an installed copy, whose origin is unknown.
    pub identity: Option<PackageIdentity>,
    /// The actual hash of the files; `None` if only the commit was compared.
    pub hash: Option<ModuleHash>,
    /// How the files differ although they have the locked hash.
    pub difference: Option<UnhashedDifference>,
    /// Whether git wrote the files on this machine, so that its settings may explain the mismatch.
    pub is_checkout: bool,
    pub route: PackageRoute,
    /// In a move to the other tool, the registry that the package comes from. `locked` is then from
    /// the old tool's registry.
    pub new_registry: Option<Hostname>,
}

/// Who has supplied a package, and so may be the cause of a mismatch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PackageRoute {
    Origin,
    /// A mirror keeps its copy after the publisher has replaced the release.
    Mirror,
}

/// A difference between two packages that their hash does not show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnhashedDifference {
    LineEnds,
    DirectoryLink,
}

/// The command that accepts another package than `locked` for the call `key`. It names every call
/// in `lock` that has this package, because the command would fail for any that is left out.
pub fn relock_command(
    key: &CallKey,
    locked: &LockedModule,
    lock: Option<&ModuleLock>,
) -> LockSuggestion {
    let entries = lock.into_iter().flat_map(|lock| &lock.calls);
    let uses =
        entries.filter(|(_, entry)| entry.identity == locked.identity && entry.hash == locked.hash);
    let mut calls: BTreeMap<_, _> = uses.collect();

    // A call that was renamed or spelled differently uses an entry whose key or source matches no
    // call any more. Name only that call.
    if calls.get(key).is_none_or(|own| own.source != locked.source) {
        calls = BTreeMap::from([(key, locked)]);
    }

    calls.into_iter().fold(LockSuggestion::default(), |command, (key, entry)| {
        let is_exact = entry.version.is_none() && !entry.source.has_unknown_values();
        command.upgrade(key.address(), is_exact.then(|| entry.source.to_string()))
    })
}

/// The hints for a package that differs from `locked`. `relock` is `None` if the call is unknown.
pub(crate) fn changed_hints(
    locked: &LockedModule,
    route: PackageRoute,
    relock: Option<LockSuggestion>,
) -> Vec<Hint> {
    let cause = if locked.source.has_unknown_values() {
        hint!("check whether a masked value in the source has changed")
    } else {
        hint!("ask the publisher why it changed")
    };

    // Locking from a mirror could put its old copy back into the lock file.
    let by_source = || LockSuggestion::default().upgrade(locked.source.to_string(), None);
    let ignores_mirror = route == PackageRoute::Mirror;
    let command = LockSuggestion { ignores_mirror, ..relock.unwrap_or_else(by_source) };
    let relock =
        cause.and("if the change is legitimate, run ").command(command).text(" to lock it again");

    route.old_copy_hint().into_iter().chain([relock]).collect()
}

impl PackageRoute {
    fn old_copy_hint(self) -> Option<Hint> {
        (self == Self::Mirror).then(|| {
            hint!("if the lock file is right, the mirror has an old copy")
                .and("fill it again with `mirror --replace` and your usual options")
        })
    }
}

impl ModuleMismatch {
    /// The error for this mismatch, with the actual and the locked values, and `relock` as its
    /// hint.
    pub(crate) fn error(&self, relock: LockSuggestion) -> Diagnostic {
        let LockedModule { source, version, .. } = &self.locked;
        let fact = module_fact(source.as_str(), version.as_ref(), &self.problem());

        ErrorKind::Verification
            .error(format!("{} {}", self.locked.label(), self.problem()))
            .caused_by(&Problems::from_messages(&self.details()))
            .with_reason(ReasonKind::ChangedModule.with([fact]))
            .with_hints(self.hints(Some(relock)))
    }

    /// Adds the problem and its first difference to `finding`.
    pub fn describe(&self, finding: Finding) -> Finding {
        let (actual, expected) = self.differences().into_iter().next().unzip();
        Finding { actual, expected, ..finding }.because(format!("it {}", self.problem()))
    }

    /// What is wrong, as the predicate of a sentence about the module.
    fn problem(&self) -> String {
        match (&self.new_registry, &self.identity) {
            (Some(host), _) => format!("is locked with other files than `{host}` has for it"),
            (None, Some(_)) if self.is_packed_differently() => {
                "differs between this source and the one that it was locked from".to_owned()
            }
            (None, Some(_)) => "has changed since it was locked".to_owned(),
            (None, None) => "is installed, but its files differ from the locked ones".to_owned(),
        }
    }

    /// The actual and the locked value of the commit or archive, then of the hash, if they differ.
    fn differences(&self) -> Vec<(String, String)> {
        let locked = &self.locked;

        let mut differences = Vec::new();
        if let Some(identity) = self.identity.as_ref().filter(|actual| **actual != locked.identity)
        {
            differences.push((describe_identity(identity), describe_identity(&locked.identity)));
        }
        if let Some(hash) = self.hash.as_ref().filter(|actual| **actual != locked.hash) {
            let (actual, locked) = hash.differing_hashes(&locked.hash);
            differences.push((format!("hash `{actual}`"), format!("hash `{locked}`")));
        }
        differences
    }

    fn details(&self) -> Vec<String> {
        let lines = |(actual, locked)| [format!("got {actual}"), format!("expected {locked}")];
        let mut details: Vec<_> = self.differences().into_iter().flat_map(lines).collect();

        if self.hash.as_ref() == Some(&self.locked.hash) {
            let detail = match self.difference {
                Some(UnhashedDifference::LineEnds) => "its files have other line ends",
                Some(UnhashedDifference::DirectoryLink) => {
                    "it has a symlink to a directory, which the locked archive does not have"
                }
                None => "its files have the locked hash",
            };
            details.push(detail.to_owned());
        }
        details
    }

    /// Whether a registry module was locked as a commit and has come as an archive, or the reverse.
    /// That happens if only some machines use a proxy, which packs the commits of a registry.
    fn is_packed_differently(&self) -> bool {
        let Some(identity) = &self.identity else { return false };

        self.new_registry.is_none()
            && self.locked.version.is_some()
            && identity.commit().is_some() != self.locked.identity.commit().is_some()
    }

    pub(crate) fn hints(&self, relock: Option<LockSuggestion>) -> Vec<Hint> {
        match &self.identity {
            Some(commit @ PackageIdentity::Commit(_)) if *commit == self.locked.identity => {
                vec![self.same_commit_hint()]
            }
            // Locking again would only move the error to the other machines.
            Some(_) if self.is_packed_differently() => {
                let cause = hint!(
                    "a proxy that packs a commit as an archive loses its symlinks, and the files with `export-ignore`"
                );
                let remedy = hint!(
                    "use one source on all machines, such as the same `host` block, and lock the module from there"
                );
                [cause, remedy].into_iter().chain(self.route.old_copy_hint()).collect()
            }
            Some(_) => changed_hints(&self.locked, self.route, relock),
            None => vec![
                hint!("find out who changed the files")
                    .and(hint!(Suggestion::RepairInstalled, " installs the locked files again")),
            ],
        }
    }

    /// The hint for other files under the locked commit. It offers no command that locks them: they
    /// are either forged, or locking them would move the error to the other machines.
    fn same_commit_hint(&self) -> Hint {
        let forged =
            hint!("the files or the lock may be forged, because the commit is the locked one");
        if !self.is_checkout {
            return forged.and("compare both with the module's repository");
        }

        forged
            .and("git also writes other files without git-lfs or `core.symlinks`, or if names differ only in case")
            .and("check that here and wherever you lock")
    }

    /// A package with this `identity` and `hash`, as far as they are known, that is not `locked`.
    pub fn new(
        locked: &LockedModule,
        identity: Option<&PackageIdentity>,
        hash: Option<&ModuleHash>,
    ) -> Self {
        Self {
            locked: locked.clone(),
            identity: identity.cloned(),
            hash: hash.cloned(),
            difference: None,
            is_checkout: false,
            route: PackageRoute::Origin,
            new_registry: None,
        }
    }
}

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
    use provender_foundation::address::{ModuleSourceId, PackageSubdir};

    use super::*;

    fn locked(identity: PackageIdentity) -> LockedModule {
        LockedModule {
            source: ModuleSourceId::from_locked("a.b/c/d/e"),
            version: Some("1.0.0".parse().unwrap()),
            identity,
            hash: module_hash("h1:old"),
            exact_hash: None,
            directory: PackageSubdir::root(),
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
        let moved = format!("got commit `{b}`; expected commit `{a}`; ");
        let prefix = "`a.b/c/d/e` 1.0.0 has changed since it was locked: ";
        let other = "got hash `h1:new`; expected hash `h1:old`";

        for (identity, hash, expected) in [
            (Some(commit("b")), &old, format!("{prefix}{moved}its files have the locked hash")),
            (Some(commit("b")), &new, format!("{prefix}{moved}{other}")),
            (Some(commit("a")), &new, format!("{prefix}{other}")),
            (
                None,
                &new,
                format!(
                    "`a.b/c/d/e` 1.0.0 is installed, but its files differ from the locked ones: {other}"
                ),
            ),
        ] {
            let mismatch = ModuleMismatch::new(&locked, identity.as_ref(), Some(hash));
            assert_eq!(mismatch.to_string(), expected);
        }
    }
}
