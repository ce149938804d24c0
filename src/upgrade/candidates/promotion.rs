//! `upgrade --from`: takes the versions that another root module has locked as the goals.
//!
//! Only the lock files of that root module are read, so its configuration need not be resolvable.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use provender_configuration::lockfile::{ModuleLock, ProviderLocks};
use provender_foundation::address::{CallKey, ModuleSource, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint};
use provender_foundation::fs::to_slash_string;
use provender_foundation::hash::CommitId;
use provender_foundation::version::VersionTag;
use provender_packages::context::{RunContext, not_a_directory};
use provender_packages::module::read_module_lock;
use provender_packages::report::{format_names, git_ref};
use provender_project::{
    DependencyAddr, Release, ReleaseKind, locate_lock_files, read_locks_leniently,
};

use crate::candidates::dependency::{Dependency, DependencyId, UpgradeGoal, UpgradeRule};
use crate::candidates::goals::is_same_repository;
use crate::candidates::planner::UpgradePlan;

/// The locked versions of the root module that `--from` names.
#[derive(Debug)]
pub(crate) struct PromotionSource {
    /// The directory, as the user wrote it.
    name: String,
    entries: Vec<LockEntry>,
    has_module_lock: bool,
}

/// A locked provider or module call.
#[derive(Debug)]
struct LockEntry {
    id: DependencyId,
    package: DependencyAddr,
    /// The version, or the `ref` of a git source.
    release: Release,
    commit: Option<CommitId>,
    /// Whether a downloaded module has the call.
    is_nested: bool,
}

impl PromotionSource {
    /// Reads the lock files of the root module in `dir`, which is relative to `--chdir`.
    ///
    /// Fails if it has none, or if they are invalid.
    pub(crate) async fn read(context: &RunContext<'_>, dir: &Path) -> Result<Self, Diagnostic> {
        let name = to_slash_string(dir);
        let dir = context.resolve_path(dir);
        if !dir.is_dir() {
            return Err(not_a_directory(&dir));
        }

        let mut root = context.root_module(dir.clone(), context.settings.tool_for(&dir)?);
        locate_lock_files(context, [&mut root]).await;
        if !root.lock_files.any_exists() {
            return Err(ErrorKind::Local
                .error(format!("`{name}` has no lock files to take versions from"))
                .hint("pass the directory of a root module that is locked to `--from`"));
        }

        let modules = read_module_lock(&root)?;
        let mut entries = provider_entries(&read_locks_leniently(&root)?);
        entries.extend(modules.iter().flat_map(|lock| module_entries(lock, root.tool)));
        Ok(Self { name, entries, has_module_lock: modules.is_some() })
    }

    /// Leaves a dependency alone unless the source has its package, or the user names its version.
    pub(super) fn select(&self, dependency: &mut Dependency) {
        if awaits_goal(dependency) && self.entries_for(dependency).is_empty() {
            dependency.selection = UpgradeRule::IfNeeded;
        }
    }

    /// Sets the goal of a selected dependency, once its releases and its current version are known.
    pub(super) fn set_goal(&self, dependency: &mut Dependency) {
        if !awaits_goal(dependency) || dependency.error.is_some() {
            return;
        }

        match self.find_release(dependency) {
            Ok(Some((entry, release))) => match self.check_tag(entry, &release) {
                Ok(()) => dependency.goal = UpgradeGoal::Exactly(release.version),
                Err(error) => {
                    dependency.releases = [].into();
                    dependency.error = Some(error);
                }
            },
            Ok(None) => dependency.selection = UpgradeRule::IfNeeded,
            Err(reason) => {
                dependency.selection = UpgradeRule::IfNeeded;
                dependency.unpromoted = Some(reason);
            }
        }
    }

    /// The release to take; `None` if there is nothing to take or to report. Fails with the reason
    /// why the dependency keeps another version than the source has.
    fn find_release(
        &self,
        dependency: &Dependency,
    ) -> Result<Option<(&LockEntry, Release)>, String> {
        let name = &self.name;
        let entries = self.closest_entries(dependency);
        let Some(entry) = entries.first().copied() else { return Ok(None) };

        let versions: BTreeSet<_> = entries.iter().map(|entry| &entry.release).collect();
        if versions.len() > 1 {
            let versions = format_names(versions.iter().map(ToString::to_string));
            return Err(format!("`{name}` has several versions: {versions}"));
        }

        let Some(release) = entry.release_of(dependency) else {
            if entry.is_current_commit_of(dependency) {
                return Ok(None);
            }
            let revision = entry.revision();
            return Err(format!(
                "`{name}` has `{revision}`, and only version tags can be compared"
            ));
        };

        if is_ahead(dependency, &release) {
            return Err(format!("`{name}` has the older version {release}"));
        }

        // A downloaded module decides which versions its own calls may have.
        let is_nested = !dependency.is_own && dependency.id.key().is_some();
        if is_nested && !dependency.requirement().allows(&release) {
            return Err(format!("the module that calls it excludes {release}"));
        }

        Ok(Some((entry, release)))
    }

    /// The entries for the package of `dependency`, in any directory of its repository.
    fn entries_for(&self, dependency: &Dependency) -> Vec<&LockEntry> {
        let is_same_package = |entry: &&LockEntry| match (&entry.package, &dependency.package) {
            (DependencyAddr::Remote(one), DependencyAddr::Remote(other)) => {
                is_same_repository(one, other)
            }
            (one, other) => one == other,
        };
        self.entries.iter().filter(is_same_package).collect()
    }

    /// A root module can call one package in several versions. The call with the same name counts
    /// first, then those of the same directory. A call that the user has written prefers its like.
    fn closest_entries(&self, dependency: &Dependency) -> Vec<&LockEntry> {
        let is_same_dir = |entry: &LockEntry| entry.package.subdir() == dependency.package.subdir();
        let closeness = |entry: &LockEntry| {
            let is_same_call = is_same_dir(entry) && entry.id == dependency.id;
            (is_same_call, is_same_dir(entry), entry.is_nested != dependency.is_own)
        };

        // Each module of a repository may have its own series of tags.
        let mut entries = self.entries_for(dependency);
        entries.retain(|entry| is_same_dir(entry) || entry.listed_tag(dependency).is_some());

        let best = entries.iter().map(|entry| closeness(entry)).max();
        entries.retain(|entry| Some(closeness(entry)) == best);
        entries
    }

    /// Fails if the tag `release` has moved since the source has locked it. The root module would
    /// otherwise get code that has never run in the source.
    fn check_tag(&self, entry: &LockEntry, release: &Release) -> Result<(), Diagnostic> {
        let (ReleaseKind::Tag { commit, .. }, Some(locked)) = (&release.kind, &entry.commit) else {
            return Ok(());
        };
        if commit == locked {
            return Ok(());
        }

        let package = &entry.package;
        let message = format!(
            "the tag `{release}` of `{package}` is at {}, but `{}` has locked {}",
            commit.short(),
            self.name,
            locked.short()
        );
        let upgrade = Suggestion::Upgrade(Some(format!("{package}@{}", release.version)));
        let hint =
            hint!("find out why the tag has moved").and(hint!("to take it anyway, run ", upgrade));
        Err(ErrorKind::Verification.error(message).hint(hint))
    }

    /// Names the dependencies of `plans` that do not get the version of the source.
    pub(crate) fn warn_about_kept_versions(&self, plans: &[UpgradePlan<'_>]) {
        let mut kept = BTreeMap::<String, BTreeSet<&String>>::new();
        let mut has_shared = false;
        let mut has_modules = false;

        for plan in plans {
            for dependency in plan.latest.dependencies.values() {
                has_shared |= !self.entries_for(dependency).is_empty();
                has_modules |= dependency.id.key().is_some();

                let Some(reason) = &dependency.unpromoted else { continue };
                let version = dependency.current.as_ref().map(|current| format!(" at {current}"));
                let version = version.unwrap_or_default();
                let text = format!("`{}` stays{version}, because {reason}", dependency.package);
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

        let name = &self.name;
        if has_modules && !self.has_module_lock {
            tracing::warn!("`{name}` has no module lock, so modules keep their versions");
        } else if !has_shared {
            tracing::warn!("`{name}` locks none of the required packages");
        }
    }
}

impl LockEntry {
    /// This entry as a release of `dependency`; `None` if either has no version, as on a branch.
    fn release_of(&self, dependency: &Dependency) -> Option<Release> {
        if !matches!(self.release.kind, ReleaseKind::Reference) {
            return Some(self.release.clone());
        }
        if let Some(tag) = self.listed_tag(dependency) {
            return Some(tag.clone());
        }

        // The same version may be spelled `v1.0.0` and `1.0.0`. If the repository lacks it, that
        // fails later, like a version that the user names.
        let has_tags = dependency.releases.iter().any(|release| release.tag().is_some());
        let is_version = VersionTag::parse(&self.release.name).is_some();
        (has_tags && is_version).then(|| self.release.clone())
    }

    /// Whether `dependency` is on the same commit, by a branch or by a pin.
    fn is_current_commit_of(&self, dependency: &Dependency) -> bool {
        let commit = self.commit.as_ref().map(Release::from_commit);
        dependency.current == commit || dependency.current.as_ref() == Some(&self.release)
    }

    /// The `ref` with its commit, which alone tells two states of a branch apart.
    fn revision(&self) -> String {
        match &self.commit {
            Some(commit) if commit.to_string() != self.release.name => {
                format!("{}@{}", self.release, commit.short())
            }
            Some(_) | None => self.release.to_string(),
        }
    }

    /// The tag of `dependency` that the `ref` of this entry names, or whose commit it pins.
    fn listed_tag<'d>(&self, dependency: &'d Dependency) -> Option<&'d Release> {
        dependency.releases.iter().find(|release| release.is_tag_at(&self.release.name))
    }
}

fn awaits_goal(dependency: &Dependency) -> bool {
    dependency.is_selected() && !matches!(dependency.goal, UpgradeGoal::Exactly(_))
}

/// Whether `dependency` has a newer version than `release`, or its constraints ask for one.
fn is_ahead(dependency: &Dependency, release: &Release) -> bool {
    // A provider without a lock entry has no version yet. It would merely get the newest.
    let is_unlocked_provider = dependency.id.key().is_none() && dependency.locked.is_none();
    if is_unlocked_provider && dependency.requirement().allows(release) {
        return false;
    }

    let current = dependency.current.as_ref().map(|current| &current.version);
    let mut versions = current.into_iter().chain(&dependency.base);
    versions.any(|version| version.total_cmp(&release.version).is_gt())
}

fn provider_entries(locks: &ProviderLocks) -> Vec<LockEntry> {
    let entries = locks.providers.iter().map(|(addr, lock)| LockEntry {
        id: DependencyId::Provider(addr.clone()),
        package: DependencyAddr::Provider(addr.clone()),
        release: Release::from_provider(&lock.version),
        commit: None,
        is_nested: false,
    });
    entries.collect()
}

/// The calls of registry modules and git repositories. Other sources have no versions.
fn module_entries(lock: &ModuleLock, tool: Tool) -> Vec<LockEntry> {
    let is_nested =
        |key: &CallKey| lock.calls.keys().any(|other| key.starts_with(&format!("{other}.")));

    let mut entries = Vec::new();
    for (key, entry) in &lock.calls {
        let Ok(source) = ModuleSource::parse(entry.source.as_str(), tool) else { continue };
        let commit = entry.identity.commit().cloned();

        let release = match (&entry.version, &commit) {
            (Some(version), _) => Release::from_module(version),
            (None, Some(_)) => {
                Release::from_reference(git_ref(entry.source.as_str()).as_deref().unwrap_or("HEAD"))
            }
            (None, None) => continue,
        };

        entries.push(LockEntry {
            id: DependencyId::Call(key.clone()),
            package: DependencyAddr::from_source(&source),
            release,
            commit,
            is_nested: is_nested(key),
        });
    }

    entries
}
