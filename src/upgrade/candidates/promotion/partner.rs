//! Finds the release that a partner has locked for each dependency, and makes it the goal.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::RootModule;
use provender_configuration::lockfile::{LockedModule, ModuleLock, ProviderLocks};
use provender_foundation::address::{
    CallKey, GitRef, GitRelease, ModuleSource, PackageSubdir, RefKind, Tool,
};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::module::read_module_lock;
use provender_packages::report::format_names;
use provender_project::{DependencyAddr, Release, read_locks_leniently};

use crate::candidates::dependency::{Dependency, DependencyId, UpgradeGoal, UpgradeRule};
use crate::candidates::goals::is_same_package;
use crate::candidates::resolution::ResolvedDependencies;

/// The lock files of the root module whose versions another one takes.
#[derive(Debug)]
pub(crate) struct Partner {
    pub(super) name: String,
    pub(super) providers: ProviderLocks,
    /// `None` without a module lock.
    calls: Option<CallsByModule>,
}

/// Calls by the directory that they name, and then by the spelling of their package.
type CallsByModule = BTreeMap<Option<PackageSubdir>, BTreeMap<DependencyAddr, Vec<LockedCall>>>;

#[derive(Debug)]
pub(super) struct LockedCall {
    key: CallKey,
    source: ModuleSource,
    pub(super) entry: LockedModule,
    /// The version, or the `ref` of a git source. Other sources have neither.
    pub(super) release: Option<Release>,
    /// Whether a downloaded module has the call.
    is_nested: bool,
}

impl Partner {
    /// Fails if a lock file is invalid.
    pub(super) fn read(name: String, root: &RootModule) -> Result<Self, Diagnostic> {
        let modules = read_module_lock(root)?;
        Ok(Self::new(name, read_locks_leniently(root)?, modules.as_ref(), root.tool))
    }

    pub(super) fn new(
        name: String,
        providers: ProviderLocks,
        modules: Option<&ModuleLock>,
        tool: Tool,
    ) -> Self {
        let calls = modules.map(|lock| {
            let mut calls = CallsByModule::new();
            for call in lock.calls.keys().filter_map(|key| LockedCall::new(key, lock, tool)) {
                let packages = calls.entry(call.source.directory().ok()).or_default();
                packages.entry(DependencyAddr::from_source(&call.source)).or_default().push(call);
            }
            calls
        });
        Self { name, providers, calls }
    }

    /// The entries of branches and moving tags. A call that has none yet starts with their commits.
    pub(crate) fn moving_entries(&self) -> ModuleLock {
        let packages = self.calls.iter().flat_map(BTreeMap::values);
        let moving = packages
            .flat_map(BTreeMap::values)
            .flatten()
            .filter(|call| moving_ref(&call.source).is_some());
        let mut lock = ModuleLock::default();
        lock.calls.extend(moving.map(|call| (call.key.clone(), call.entry.clone())));
        lock
    }

    /// The calls of the module that `dependency` calls: the same directory of the same package.
    pub(super) fn calls_of(&self, dependency: &Dependency) -> Vec<&LockedCall> {
        let Some(source) = &dependency.source else { return Vec::new() };

        let packages = self.calls.as_ref().and_then(|calls| calls.get(&source.directory().ok()));
        let packages = packages.into_iter().flatten();
        let same = packages.filter(|(package, _)| is_same_package(package, &dependency.package));

        let mut calls: Vec<_> = same.flat_map(|(_, calls)| calls).collect();
        calls.sort_by_key(|&call| &call.key);
        calls
    }

    pub(super) fn has_package(&self, dependency: &Dependency) -> bool {
        match &dependency.id {
            DependencyId::Provider(addr) => self.providers.providers.contains_key(addr),
            DependencyId::Call(_) => !self.calls_of(dependency).is_empty(),
        }
    }

    /// Sets the goal of a dependency that may or must move, once its releases are known.
    pub(crate) fn set_goal(&self, dependency: &mut Dependency) {
        let must_move = dependency.selection == UpgradeRule::IfNeeded
            && dependency.keepable(&dependency.constraints).is_none();
        if !(dependency.is_selected() || must_move)
            || is_named(dependency)
            || dependency.error.is_some()
        {
            return;
        }

        let found = self.find_release(dependency);
        let Ok(Some(release)) = found else {
            dependency.selection = UpgradeRule::IfNeeded;
            dependency.promotion = found.err().map(Err);
            return;
        };

        // A provider without an entry must not fall back to a version that nobody has tested.
        if dependency.id.key().is_none() && dependency.locked.is_none() {
            dependency.current = None;
        }
        dependency.goal = UpgradeGoal::Exactly(release.version);
        dependency.promotion = Some(Ok(()));
    }

    /// The release to take; `None` if there is nothing to take or to report. Fails with the reason
    /// why the dependency keeps another version than the partner has.
    fn find_release(&self, dependency: &Dependency) -> Result<Option<Release>, String> {
        let release = match &dependency.id {
            DependencyId::Provider(addr) => {
                self.providers.providers.get(addr).map(|lock| Release::from_provider(&lock.version))
            }
            DependencyId::Call(key) => self.find_module(key, dependency)?,
        };
        let Some(release) = release else { return Ok(None) };

        // A downloaded module decides which versions its own calls may have.
        let is_allowed = dependency.requirement().allows(&release);
        if dependency.is_nested() && !is_allowed {
            return Err(format!("the module that calls it excludes {release}"));
        }

        // Without a lock entry that can stay, a dependency would merely get the newest version.
        let is_open = dependency.locked.is_none()
            || (dependency.is_nested() && dependency.keepable(&dependency.constraints).is_none());
        let current = dependency.current.as_ref().map(|current| &current.version);
        let mut versions = current.into_iter().chain(&dependency.base);
        if !(is_open && is_allowed) && versions.any(|own| own.total_cmp(&release.version).is_gt()) {
            return Err(format!("`{}` has the older version {release}", self.name));
        }
        Ok(Some(release))
    }

    /// A root module can call one module in several versions. The call with the same name counts,
    /// or else the one whose name ends alike. A call that the user has written prefers its like.
    fn find_module(
        &self,
        key: &CallKey,
        dependency: &Dependency,
    ) -> Result<Option<Release>, String> {
        let closeness = |call: &LockedCall| {
            let names = call.key.rsplit('.').zip(key.rsplit('.'));
            let common = names.take_while(|(one, other)| one == other).count();
            (call.key == *key, call.is_nested != dependency.is_own, common)
        };
        let mut calls = self.calls_of(dependency);
        let best = calls.iter().map(|call| closeness(call)).max();
        calls.retain(|call| Some(closeness(call)) == best);

        let name = &self.name;
        let versions: BTreeSet<_> = calls.iter().filter_map(|call| call.release.clone()).collect();
        if versions.len() > 1 {
            let versions = format_names(versions.iter().map(ToString::to_string));
            return Err(format!("`{name}` has several versions: {versions}"));
        }

        let (Some(call), Some(release)) = (calls.first(), versions.first()) else {
            return Ok(None);
        };
        let (None, Some(commit)) = (&call.entry.version, call.entry.identity.commit()) else {
            return Ok(Some(release.clone()));
        };
        let listed = |is_match: &dyn Fn(&Release) -> bool| {
            Some(dependency.releases.iter().find(|listed| is_match(listed))?.clone())
        };
        let revision = format!("`{name}` has `{release}` at {}", commit.short());
        let commit = Release::from_commit(commit);
        if dependency.current.as_ref().is_some_and(|current| current.name == commit.name) {
            return Ok(None);
        }

        // Commits have no order, so only the newest one is known not to be a step back.
        let own = dependency.source.as_ref().and_then(moving_ref);
        let is_moving = own.is_some();
        if own.zip(moving_ref(&call.source)).is_some_and(|(own, other)| own.has_same_pin(&other)) {
            let has_commit = dependency
                .locked
                .as_ref()
                .is_none_or(|own| *own == commit || own.is_tag_at(&commit.name));
            return match listed(&|listed| *listed == commit) {
                None if !has_commit => Err(format!("{revision}, which is not the newest commit")),
                head => Ok(head),
            };
        }

        // If the repository lacks the version, that fails later, like one that the user names.
        let has_tags =
            !is_moving && dependency.releases.iter().any(|listed| listed.tag().is_some());
        let tag = listed(&|listed| listed.is_tag_at(&release.name))
            .or_else(|| {
                (has_tags && GitRef::parse(&release.name).is_named_like_release())
                    .then(|| release.clone())
            })
            .or_else(|| listed(&|listed| listed.is_tag_at(&commit.name)));
        tag.map(Some).ok_or_else(|| format!("{revision}, and only version tags can be compared"))
    }

    /// One sentence for each part of `latest` that does not get what this partner has.
    pub(super) fn describe_kept(&self, latest: &ResolvedDependencies) -> Vec<String> {
        let dependencies = || latest.dependencies.values();

        let mut texts = Vec::new();
        for dependency in dependencies() {
            let Some(Err(reason)) = &dependency.promotion else { continue };
            let version = dependency.current.as_ref().map(|current| format!(" at {current}"));
            let version = version.unwrap_or_default();
            texts.push(format!("`{}` stays{version}, because {reason}", dependency.package));
        }

        let name = &self.name;
        if self.calls.is_none() && dependencies().any(|dependency| dependency.source.is_some()) {
            texts.push(format!("modules keep their versions, because `{name}` has no module lock"));
        } else if dependencies().all(|dependency| !self.has_package(dependency)) {
            let text = || {
                format!("nothing is promoted, because `{name}` locks none of the required packages")
            };
            texts.extend(dependencies().next().map(|_| text()));
        }
        texts
    }
}

impl LockedCall {
    /// The call `key` of `lock`; `None` if its source is invalid.
    fn new(key: &CallKey, lock: &ModuleLock, tool: Tool) -> Option<Self> {
        let entry = lock.calls.get(key)?.clone();
        let source = ModuleSource::parse(entry.source.as_str(), tool).ok()?;
        let release = match &entry.version {
            Some(version) => Some(Release::from_module(version)),
            None => git_release(&source)
                .map(|git| Release::from_reference(git.reference.as_deref().unwrap_or("HEAD"))),
        };

        let mut callers = key.match_indices('.').map(|(end, _)| &key[..end]);
        let is_nested = callers.any(|caller| lock.calls.contains_key(caller));
        Some(Self { key: key.clone(), source, entry, release, is_nested })
    }
}

/// Whether the user has named the version of `dependency`.
pub(super) fn is_named(dependency: &Dependency) -> bool {
    matches!(dependency.goal, UpgradeGoal::Exactly(_)) && !dependency.is_promoted()
}

fn git_release(source: &ModuleSource) -> Option<GitRelease> {
    let ModuleSource::Remote(module) = source else { return None };
    GitRelease::from_remote(module)
}

/// The release of a git source whose `ref` is expected to move.
fn moving_ref(source: &ModuleSource) -> Option<GitRelease> {
    git_release(source).filter(|git| {
        !git.git_ref().is_named_like_release() && git.git_ref().kind() != RefKind::Commit
    })
}
