//! `upgrade --from`: gives each root module what its partner has locked.
//!
//! `partner` turns the partner's entries into goals. The new entries are then held against
//! them, because the name of a version may have got other files since it was tested.

mod partner;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_configuration::lockfile::{LockedModule, ProviderLock};
use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, Suggestion, hint};
use provender_foundation::fs::{normalize_path, to_slash_string};
use provender_foundation::hash::{PackageHash, PackageIdentity};
use provender_foundation::version::VersionTag;
use provender_packages::context::RunContext;
use provender_packages::report::format_names;
use provender_project::{
    CallPackage, ConfiguredRoot, ResolvedRoot, SearchMode, locate_lock_files, search_below,
};

use crate::candidates::conflicts::UpgradedCalls;
use crate::candidates::dependency::{Dependency, DependencyId, UpgradeRule};
use crate::candidates::planner::UpgradePlan;
use crate::candidates::promotion::partner::is_named;

pub(crate) use partner::Partner;

/// The root modules that `--from` names. Only their lock files are read, so their configuration
/// need not be resolvable.
#[derive(Debug)]
pub(crate) struct PromotionSource {
    /// The directory, as the user wrote it.
    name: String,
    /// The locked root modules, by their paths from the directory.
    partners: BTreeMap<PathBuf, Partner>,
    /// For each root module of the run, the path of its partner.
    paths: Vec<Option<PathBuf>>,
}

impl PromotionSource {
    /// Finds the partners of `targets` in `dir`, which is relative to `--chdir`.
    ///
    /// Fails if there is none, or if lock files are invalid.
    pub(crate) async fn read(
        context: &RunContext<'_>,
        dir: &Path,
        targets: &[ConfiguredRoot<'_>],
    ) -> Result<Self, Diagnostic> {
        let name = to_slash_string(dir);
        let top = context.resolve_path(dir);

        let found = match search_below(context, &top, SearchMode::Lenient).await? {
            Some(below) => below.roots.into_iter().map(|root| (root.dir, root.tool)).collect(),
            None => vec![(top.clone(), context.settings.tool_for(&top)?)],
        };
        let mut roots: Vec<_> =
            found.into_iter().map(|(dir, tool)| context.root_module(dir, tool)).collect();
        locate_lock_files(context, &mut roots).await;

        let mut partners = BTreeMap::new();
        for root in roots.iter().filter(|root| root.lock_files.any_exists()) {
            let path = root.dir.strip_prefix(&top).unwrap_or(&root.dir);
            partners.insert(path.to_owned(), Partner::read(context.name_of(&root.dir), root)?);
        }
        if partners.is_empty() {
            return Err(ErrorKind::Local
                .error(format!("`{name}` has no lock files to take versions from"))
                .hint("pass the directory of a root module that is locked to `--from`"));
        }

        let settings = &context.settings;
        let mut stages = settings.roots.clone();
        stages.retain(|dir| targets.iter().all(|target| target.module.dir != *dir));
        stages.extend(settings.is_recursive.then(|| context.dir.clone()));

        let known: Vec<_> = partners.keys().map(PathBuf::as_path).collect();
        let paths = targets.iter().map(|target| find_partner(&target.module.dir, &stages, &known));
        let paths: Vec<_> = paths.collect();
        if paths.iter().all(Option::is_none) {
            return Err(ErrorKind::NotFound
                .error(format!("no root module has a partner below `{name}`"))
                .hint("name two directories of one level, such as `--from qa/eu --root prod/eu`"));
        }
        Ok(Self { name, partners, paths })
    }

    /// The partner of the root module that has this `index` in the run.
    pub(super) fn partner(&self, index: usize) -> Option<&Partner> {
        self.partners.get(self.paths[index].as_ref()?)
    }

    /// Names the root modules and the dependencies of `plans` that are not promoted.
    pub(crate) fn warn_about_kept_versions(&self, plans: &[UpgradePlan<'_>]) {
        let mut kept = BTreeMap::<String, BTreeSet<&String>>::new();
        for plan in plans {
            let texts = match plan.partner {
                Some(partner) => partner.describe_kept(&plan.latest),
                None => vec![format!(
                    "nothing is promoted, for lack of a locked partner below `{}`",
                    self.name
                )],
            };
            for text in texts {
                kept.entry(text).or_default().extend(&plan.root.name);
            }
        }

        for (text, roots) in kept {
            if roots.is_empty() {
                tracing::warn!("{text}");
            } else {
                tracing::warn!("in {}, {text}", format_names(roots));
            }
        }
    }
}

impl UpgradePlan<'_> {
    /// Leaves a dependency alone unless the partner has its package, or the user names its version.
    /// One that a new module adds is promoted even if the user has named only that module.
    pub(crate) fn select_for_promotion(&self, dependency: &mut Dependency) {
        let is_added = !self.before.dependencies.is_empty()
            && !self.before.dependencies.contains_key(&dependency.id)
            && dependency.locked.is_none();
        let calls = self.partner.map(|partner| partner.calls_of(dependency)).unwrap_or_default();
        let names: BTreeSet<_> =
            calls.iter().filter_map(|call| Some(&call.release.as_ref()?.name)).collect();
        dependency.tested_tags =
            names.into_iter().filter_map(|name| VersionTag::parse(name)).collect();

        let is_promoted = |partner: &Partner| {
            is_named(dependency)
                || (partner.has_package(dependency) && (dependency.is_selected() || is_added))
        };

        if dependency.selection != UpgradeRule::Excepted {
            let is_selected = self.partner.is_some_and(is_promoted);
            dependency.selection =
                if is_selected { UpgradeRule::Selected } else { UpgradeRule::IfNeeded };
        }
    }

    /// The partner's entries of the promoted providers. The packages have to match them, as if this
    /// root module had locked them itself.
    pub(crate) fn promoted_providers(&self) -> BTreeMap<ProviderAddr, Arc<ProviderLock>> {
        let mut locks =
            self.partner.map(|partner| partner.providers.providers.clone()).unwrap_or_default();
        locks.retain(|addr, _| {
            let choice = self.choices.get(&DependencyId::Provider(addr.clone()));
            choice.is_some_and(|choice| choice.dependency.is_promoted())
        });
        locks
    }

    /// Says whose hashes a promoted `package` has failed to match, if that is the `error`.
    pub(crate) fn explain_untested_provider(
        &self,
        package: &PackageId,
        error: Diagnostic,
    ) -> Diagnostic {
        let PackageId { addr, version, .. } = package;
        let is_promoted = self
            .promoted_providers()
            .get(addr)
            .is_some_and(|promoted| promoted.version == *version);
        match self.partner {
            Some(partner) if is_promoted && error.kind() == ErrorKind::Verification => {
                error.with_only_hint(untested_hint(&partner.name, format!("{addr}@{version}")))
            }
            Some(_) | None => error,
        }
    }

    /// The first module in `resolved` that should have the partner's files and does not, with the
    /// promoted call that brings it. That is `None` if no call moves.
    pub(super) fn find_untested_module(
        &self,
        resolved: &ResolvedRoot,
    ) -> Option<(Option<DependencyId>, Diagnostic)> {
        let partner = self.partner?;

        // Only a call with a lock entry has something to stay at.
        let moved = self.choices.values().filter(|choice| {
            choice.dependency.is_promoted()
                && choice.dependency.locked.is_some()
                && choice.new_release().is_some()
        });
        let moved =
            UpgradedCalls(moved.filter_map(|choice| choice.dependency.id.key().cloned()).collect());

        resolved.calls().iter().find_map(|(key, called)| {
            let CallPackage::Hashed(entry) = &called.package else { return None };
            let choice = self.choices.get(&DependencyId::Call(key.clone()))?;
            let dependency = &choice.dependency;

            let calls = partner.calls_of(dependency);
            if is_named(dependency) || calls.iter().any(|call| has_same_files(&call.entry, entry)) {
                return None;
            }

            let is_new = resolved.locks().module(key) != Some(entry);
            let cause = moved.responsible_for(key).filter(|_| is_new);
            let has_goal = dependency.is_promoted() && !choice.misses_goal();
            if cause.is_none() && !has_goal {
                return None;
            }

            let tested = calls
                .iter()
                .map(|call| &call.entry)
                .max_by_key(|other| other.version == entry.version)?;
            let (new, old) = match (&entry.identity, &tested.identity) {
                (PackageIdentity::Commit(new), PackageIdentity::Commit(old)) if new != old => {
                    (new.short().to_owned(), old.short().to_owned())
                }
                (_, _) => (entry.hash.all.to_string(), tested.hash.all.to_string()),
            };
            let name = &partner.name;
            let message = format!("{} is at {new}, but `{name}` has locked {old}", entry.label());

            let cause = cause.map(|key| DependencyId::Call(key.clone()));
            let named = &self.choices[cause.as_ref().unwrap_or(&dependency.id)];
            let address = named.dependency.id.key()?.address();
            let hint = if is_new {
                untested_hint(name, address)
            } else {
                let relock = hint!("to lock what it has now, run ", Suggestion::relock(address));
                hint!("find out why the release has changed").and(relock)
            };
            Some((cause, self.in_root(ErrorKind::Verification.error(message).hint(hint))))
        })
    }
}

/// Compares what both entries can show. A mirror packs the repository of a registry module, and the
/// hash of an archive covers line ends.
fn has_same_files(one: &LockedModule, other: &LockedModule) -> bool {
    let is_packed = |commit: &LockedModule, archive: &LockedModule| {
        let has_hash = |exact: &PackageHash| *exact == archive.hash.all;
        commit.exact_hash.as_ref().map_or(commit.hash == archive.hash, has_hash)
    };

    one.directory == other.directory
        && match (one.identity.commit(), other.identity.commit()) {
            (Some(_), None) => is_packed(one, other),
            (None, Some(_)) => is_packed(other, one),
            (own, others) => own == others && one.hash == other.hash,
        }
}

fn untested_hint(partner: &str, address: String) -> Hint {
    hint!("find out why the package has changed since `{partner}` locked it")
        .and(hint!("to take an untested one, run ", Suggestion::Upgrade(Some(address))))
}

/// Which of the `known` paths belongs to the root module in `dir`. That is its path from one of the
/// `stages`, or for a root module that the user has named, the longest end of its path. The empty
/// path stands for a single root module, which serves all.
fn find_partner(dir: &Path, stages: &[PathBuf], known: &[&Path]) -> Option<PathBuf> {
    let in_stage = stages.iter().find_map(|stage| dir.strip_prefix(stage).ok());
    let is_partner = |path: &&&Path| match in_stage {
        Some(own) => **path == own || path.as_os_str().is_empty(),
        None => normalize_path(dir).ends_with(path),
    };
    known.iter().filter(is_partner).max_by_key(|path| path.iter().count()).map(PathBuf::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partner_has_the_same_path_below_its_stage() {
        for (dir, stage, known, expected) in [
            ("/prod/db", "/prod", "db,web", Some("db")),
            ("/prod/eu/db", "/prod", "db,eu/db", Some("eu/db")),
            ("/prod/eu/db", "/prod", "db", None),
            ("/prod/db", "/prod", "", Some("")),
            ("/prod/eu/db", "/other", "db,eu/db,us/db", Some("eu/db")),
            ("/prod/mydb", "/other", "db", None),
            ("/prod/db", "/other", "", Some("")),
        ] {
            let known: Vec<_> = known.split(',').map(Path::new).collect();
            let partner = find_partner(Path::new(dir), &[stage.into()], &known);
            assert_eq!(partner.as_deref(), expected.map(Path::new), "{dir} among {known:?}");
        }
    }
}
