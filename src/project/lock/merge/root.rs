//! Holds the merged entries of one root module against its merged configuration.
//!
//! The root module is resolved with the chosen entries in memory. An entry that does not fit, or is
//! denied, gives way to that of the other side, and the resolution is repeated.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;

use provender_configuration::lockfile::{LockedModule, ModuleLock, ProviderLock, ProviderLocks};
use provender_configuration::{RootModuleKind, UnresolvedCall};
use provender_foundation::address::{CallKey, Platform, ProviderAddr, split_subdir};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, LockSuggestion, UserDisplay, hint, shell,
};
use provender_foundation::hash::{CommitId, HashScheme};
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::{Prereleases, Version, VersionConstraints};
use provender_packages::gate::{Purpose, admit_provider};
use provender_packages::module::{GitModule, describe_identity, find_binding_entry};
use provender_packages::provider::{MirrorUse, PackageSource};
use provender_packages::report::module_fact;

use crate::hash_owners::COMMON_PLATFORMS;
use crate::lock::merge::MergedFile;
use crate::lock::merge::conflict::{Conflict, Conflicts, provider_parser};
use crate::lock::merge::entries::{Entry, MergedEntries, ProviderEntries};
use crate::lock::merge::renames::{ModuleEntries, describe_lost_changes, follow_renames};
use crate::lock::merge::repeated::{SplitStages, split_repeated};
use crate::lock::merge::stages::{Stages, StagesByPath};
use crate::lock::platforms::PlatformDetector;
use crate::lock::run::LockRequest;
use crate::resolve::{
    CallPackage, RejectedVersions, ResolvedRoot, Resolver, VersionOverrides, downgrade_error,
};
use crate::roots::ConfiguredRoot;

/// Whether the second of two commits is the descendant; `None` if they are unrelated.
type CommitOrder = Result<Option<bool>, Diagnostic>;

/// What the merges of all root modules share.
pub(super) struct MergeRun<'r> {
    resolver: &'r Resolver<'r>,
    request: &'r LockRequest<'r>,
    /// Comparing two commits takes a clone, and many root modules have the same two.
    commit_orders: SingleFlightCache<[CommitId; 2], CommitOrder>,
}

impl<'r> MergeRun<'r> {
    pub(super) fn new(resolver: &'r Resolver<'r>, request: &'r LockRequest<'r>) -> Self {
        Self { resolver, request, commit_orders: SingleFlightCache::with_max_entries(usize::MAX) }
    }

    /// Whether the user upgrades the module, so that neither side's content matters.
    fn is_named(&self, call: &UnresolvedCall) -> bool {
        let mut named = self.request.only_modules.iter();
        named.any(|name| name.matches(&call.key, call.source.id().as_str()))
    }
}

/// The merge of the conflicted lock files of a root module. One without a conflict has no entries
/// here, and is read from disk.
pub(super) struct RootMerge<'m> {
    root: &'m ConfiguredRoot<'m>,
    conflicts: &'m Conflicts,
    /// The merged dependency lock file, without its entries.
    frame: ProviderLocks,
    providers: MergedEntries<ProviderAddr, Arc<ProviderLock>>,
    provider_stages: Stages<ProviderEntries>,
    /// The providers that the file or one of its sides has twice.
    repeated_providers: BTreeSet<ProviderAddr>,
    modules: MergedEntries<CallKey, LockedModule>,
    module_stages: Stages<ModuleEntries>,
    /// The entries of the calls in the merged configuration, once that has been read.
    fitted_modules: ModuleEntries,
    /// The entries that may belong to a call with another name: those that have lost, and those that a
    /// side has added.
    fallback: ModuleLock,
}

impl<'m> RootMerge<'m> {
    /// Fails if a side is missing or invalid, or if the sides have different builds of a provider.
    pub(super) fn new(
        root: &'m ConfiguredRoot<'m>,
        conflicts: &'m Conflicts,
        stages: &StagesByPath,
    ) -> Result<Self, Diagnostic> {
        let [provider_file, module_file] = conflicts;

        let sides =
            provider_file.as_ref().map(|file| file.sides(stages, provider_parser(&root.module)));
        let sides = sides.transpose()?.unwrap_or_default();
        let [base, ours, theirs] = [&sides.base[0], &sides.ours[0], &sides.theirs[0]];
        let frame = ProviderLocks {
            providers: ProviderEntries::new(),
            header: *changed(&base.header, &ours.header, &theirs.header),
            other_blocks: changed(&base.other_blocks, &ours.other_blocks, &theirs.other_blocks)
                .clone(),
        };

        let SplitStages { stages: entries, repeated: repeated_providers } =
            split_repeated(sides.map(|side| side.map(|locks| locks.providers)))?;
        let provider_stages = entries.with_common_entries();
        let mut providers = MergedEntries::new(&provider_stages);
        if let Some((addr, file)) =
            providers.merge_hashes(&provider_stages).first().zip(provider_file.as_ref())
        {
            return Err(builds_error(addr, &provider_stages, file));
        }
        providers.keep_changes_across_move(&provider_stages.base, root.module.tool);

        let parse = |text: &str, repeated| Ok(ModuleLock::parse_side(text, repeated)?.calls);
        let sides = module_file.as_ref().map(|file| file.sides(stages, parse));
        let entries = split_repeated(sides.transpose()?.unwrap_or_default())?.stages;
        let module_stages = follow_renames(entries).with_common_entries();
        let modules = MergedEntries::new(&module_stages);

        let mut fallback = ModuleLock { calls: modules.chosen.clone() };
        fallback.calls.retain(|key, _| !module_stages.base.contains_key(key));
        fallback.calls.extend(modules.alternatives.clone());
        Ok(Self {
            root,
            conflicts,
            frame,
            providers,
            provider_stages,
            repeated_providers,
            modules,
            module_stages,
            fitted_modules: ModuleEntries::new(),
            fallback,
        })
    }

    /// Takes the alternatives that the merged configuration and the denials ask for.
    ///
    /// Fails if the configuration cannot be read, or if the sides have two contents of one release
    /// or two unrelated commits of a branch.
    pub(super) async fn fit_configuration(&mut self, run: &MergeRun<'_>) -> Result<(), Diagnostic> {
        // The modules come first, since they have constraints on the providers.
        let resolved = loop {
            let resolved = self.resolve(run).await?;
            if self.drop_unfit_fallbacks(&resolved) {
                continue;
            }

            let keys = self.modules_to_swap(&resolved, run).await?;
            if keys.is_empty() {
                break resolved;
            }
            for key in keys {
                self.modules.take_alternative(key);
            }
        };
        self.check_contents(&resolved, run)?;

        for (key, called) in resolved.calls() {
            let entry = match &called.package {
                CallPackage::Hashed(entry) => Some(entry),
                CallPackage::Installed | CallPackage::Unread | CallPackage::Failed { .. } => {
                    self.modules.chosen.get(key)
                }
            };
            self.fitted_modules.extend(entry.map(|entry| (key.clone(), entry.clone())));
        }

        for addr in self.providers_to_swap(&resolved, run).await? {
            self.providers.take_alternative(addr);
        }
        Ok(())
    }

    /// Fails if a provider is locked twice at one version, and only one entry has a hash that is not of
    /// a published package. Together the entries could pass where that one alone would not (promise 3).
    pub(super) async fn check_repeated_hashes(
        &self,
        detector: &PlatformDetector<'_>,
    ) -> Result<(), Diagnostic> {
        let [Some(file), _] = self.conflicts else { return Ok(()) };

        for addr in &self.repeated_providers {
            let ([None, Some(ours), Some(theirs)], Some(chosen)) =
                (self.provider_stages.get(addr), self.providers.chosen.get(addr))
            else {
                continue;
            };
            let mut differing = ProviderLock::clone(chosen);
            differing
                .hashes
                .retain(|hash| ours.hashes.contains(hash) != theirs.hashes.contains(hash));

            if ours.has_same_pin(theirs)
                && let Err(error) = detector.check_published(self.root, addr, &differing).await
            {
                let message =
                    format!("`{addr}` {} is locked twice, with different hashes", ours.version);
                return Err(error.context(message).hint(one_side_hint(file)));
            }
        }
        Ok(())
    }

    /// The platforms that a side has added, if the other side has a version that may lack them.
    ///
    /// Fails if they are unknown, and another try could find them.
    pub(super) async fn added_platforms(
        &self,
        detector: &PlatformDetector<'_>,
    ) -> Result<BTreeSet<Platform>, Diagnostic> {
        let Stages { base, ours, theirs } = &self.provider_stages;
        let chosen = &self.providers.chosen;

        let mut platforms = BTreeSet::new();
        for side in [ours, theirs] {
            if chosen
                .iter()
                .all(|(addr, won)| side.get(addr).is_some_and(|own| own.has_same_pin(won)))
            {
                continue;
            }
            for (addr, entry) in side {
                if let Some(added) = added_hashes(base.get(addr), entry, chosen.get(addr)) {
                    platforms.extend(self.find_platforms(addr, &added, detector).await?);
                }
            }
        }
        Ok(platforms)
    }

    /// The platforms of the hashes that a side has `added`. No try can get the packages of a denied
    /// version, or those that its registry has withdrawn, so these are left out.
    async fn find_platforms(
        &self,
        addr: &ProviderAddr,
        added: &ProviderLock,
        detector: &PlatformDetector<'_>,
    ) -> Result<BTreeSet<Platform>, Diagnostic> {
        let (known, failure) = match detector.find_all(self.root, addr, added).await {
            Ok(platforms) => return Ok(platforms),
            Err(partial) => partial,
        };

        let has_asked_registry = failure.is_none()
            && !self.root.module_resolver.is_offline()
            && self.root.source.mirror_use(addr).await == MirrorUse::Never;
        if has_asked_registry || self.is_denied(addr, &added.version).await? {
            return Ok(known);
        }

        let missing = || ErrorKind::NotFound.error("a package is not in the cache or the mirror");
        let version = &added.version;
        let message =
            format!("cannot find the platforms that a side has added to `{addr}` {version}");
        let error = failure.unwrap_or_else(missing).context(message);
        let error = error.hint("try again with access to that version");
        Err(error.with_hints(self.conflicts[0].as_ref().map(one_side_hint)))
    }

    /// The result for each conflicted file, by its real path. `owner` is the index of the root module.
    pub(super) fn files(
        &self,
        owner: usize,
        platforms: BTreeSet<Platform>,
    ) -> BTreeMap<PathBuf, Rc<MergedFile>> {
        let provider_losses = self.providers.describe_losses(|addr, _| format!("`{addr}`"));
        let mut module_losses = self
            .modules
            .describe_losses(|_, entry| module_fact(entry.source.as_str(), None, "").subject);
        module_losses.extend(describe_lost_changes(&self.module_stages, &self.fitted_modules));
        let details = [
            (provider_losses, platforms, ModuleLock::default()),
            (module_losses, BTreeSet::new(), self.fallback.clone()),
        ];

        let mut texts = self.texts();
        let mut files = BTreeMap::new();
        for (conflict, (losses, platforms, fallback_entries)) in self.conflicts.iter().zip(details)
        {
            let Some(conflict) = conflict.clone() else { continue };
            let (path, text) =
                texts.remove_entry(&conflict.path).expect("each conflict has a text");
            let file = MergedFile { conflict, owner, text, losses, platforms, fallback_entries };
            files.insert(path, Rc::new(file));
        }
        files
    }

    fn texts(&self) -> BTreeMap<PathBuf, String> {
        let providers =
            ProviderLocks { providers: self.providers.chosen.clone(), ..self.frame.clone() };
        let providers = if self.root.module.kind == RootModuleKind::Stack {
            providers.render_for_stack()
        } else {
            providers.render(providers.header.unwrap_or(self.root.module.tool))
        };
        let modules = ModuleLock { calls: self.modules.chosen.clone() }.render();

        let files = self.conflicts.iter().zip([providers, modules]);
        files.filter_map(|(file, text)| Some((file.as_ref()?.path.clone(), text))).collect()
    }

    /// Reads the modules of the root module, with the chosen entries.
    async fn resolve(&self, run: &MergeRun<'_>) -> Result<ResolvedRoot, Diagnostic> {
        let mut root = self.root.clone();
        root.module.repository = root.module.repository.with_overlay(self.texts());
        let overrides = VersionOverrides {
            fallback_entries: self.fallback.clone(),
            is_merge: true,
            ..VersionOverrides::default()
        };
        let resolved = run.resolver.resolve_modules(&[(&root, &overrides)]).await.remove(0)?;

        // The run might get past such an error, with entries that were chosen without that module.
        let is_temporary = |error: &&Diagnostic| {
            matches!(error.kind(), ErrorKind::Remote | ErrorKind::Authentication)
        };
        if let Some(error) = resolved.errors().find(is_temporary) {
            return Err(error.clone());
        }
        Ok(resolved)
    }

    /// Lets the calls that neither side's entry fits take that of another call, which they do only
    /// without one of their own. Returns whether there are any.
    fn drop_unfit_fallbacks(&mut self, resolved: &ResolvedRoot) -> bool {
        let chosen = ModuleLock { calls: self.modules.chosen.clone() };
        let count = self.fallback.calls.len();
        for (key, called) in resolved.calls() {
            if [&chosen, &self.fallback]
                .iter()
                .all(|lock| find_binding_entry(lock, &called.call).is_none())
            {
                self.fallback.calls.remove(key);
            }
        }
        self.fallback.calls.len() < count
    }

    async fn modules_to_swap(
        &self,
        resolved: &ResolvedRoot,
        run: &MergeRun<'_>,
    ) -> Result<Vec<CallKey>, Diagnostic> {
        let chosen = ModuleLock { calls: self.modules.chosen.clone() };
        let alternatives = ModuleLock { calls: self.modules.alternatives.clone() };

        let mut keys = Vec::new();
        for (key, alternative) in self.modules.open_alternatives() {
            let Some(called) = resolved.calls().get(key) else { continue };
            if find_binding_entry(&alternatives, &called.call).is_none() {
                continue;
            }

            let takes_alternative = match find_binding_entry(&chosen, &called.call) {
                None => true,
                Some(_) if called.package.error().is_some_and(is_denial) => true,
                Some(entry) => {
                    self.has_newer_commit(&called.call, [entry, alternative], run).await?
                }
            };
            keys.extend(takes_alternative.then(|| key.clone()));
        }
        Ok(keys)
    }

    /// Whether both sides have moved the branch of `call`, and the second entry is further ahead.
    async fn has_newer_commit(
        &self,
        call: &UnresolvedCall,
        entries: [&LockedModule; 2],
        run: &MergeRun<'_>,
    ) -> Result<bool, Diagnostic> {
        let is_contested = self.modules.contested.contains(&call.key) && !run.is_named(call);
        let (true, Some(git), [Some(one), Some(other)]) =
            (is_contested, moving_module(call), entries.map(|entry| entry.identity.commit()))
        else {
            return Ok(false);
        };

        let compare = async || {
            let descendant = git.descendant(self.root.module_resolver, [one, other]).await?;
            Ok(descendant.map(|commit| commit == other))
        };
        let order = run.commit_orders.get_or_init([one.clone(), other.clone()], compare).await;
        let cause = match &*order {
            Ok(Some(is_newer)) => return Ok(*is_newer),
            Ok(None) => ErrorKind::Verification.error("neither commit descends from the other"),
            Err(error) => error.clone(),
        };

        let message = format!(
            "the two sides have moved module `{}` to {} and to {}",
            call.key,
            one.short(),
            other.short()
        );
        Err(cause.context(message).hint(relock_hint([&call.key])))
    }

    /// Fails if each side has locked other files for one release, in any of its calls.
    fn check_contents(
        &self,
        resolved: &ResolvedRoot,
        run: &MergeRun<'_>,
    ) -> Result<(), Diagnostic> {
        let Stages { base, ours, theirs } = &self.module_stages;
        let [ours, theirs] = [ours, theirs].map(|side| {
            let side = ModuleLock { calls: side.clone() };

            let mut releases = BTreeMap::new();
            for (key, called) in resolved.calls() {
                if let Some(entry) = find_binding_entry(&side, &called.call)
                    && base.get(key).is_none_or(|old| !old.has_same_pin(entry))
                    && moving_module(&called.call).is_none()
                    && !run.is_named(&called.call)
                {
                    // An archive without a version is expected to differ between calls.
                    let is_release = entry.version.is_some() || entry.identity.commit().is_some();
                    let package = split_subdir(entry.source.as_str()).package;
                    let release = (package, entry.version.clone(), (!is_release).then_some(key));
                    releases.insert(release, (key, entry.clone()));
                }
            }
            releases
        });

        for (release, (key, one)) in &ours {
            let Some((other_key, other)) = theirs.get(release) else { continue };
            if !one.has_same_pin(other) {
                let [first, second] = [one, other].map(|entry| describe_identity(&entry.identity));
                let message = format!(
                    "the two sides have locked different contents of {}: {first} and {second}",
                    one.label()
                );
                return Err(ErrorKind::Verification
                    .error(message)
                    .hint(relock_hint([*key, other_key])));
            }
        }
        Ok(())
    }

    /// The providers that take the entry of the other side.
    async fn providers_to_swap(
        &self,
        resolved: &ResolvedRoot,
        run: &MergeRun<'_>,
    ) -> Result<Vec<ProviderAddr>, Diagnostic> {
        let required = resolved.required();

        let mut addrs = Vec::new();
        for (addr, other) in self.providers.open_alternatives() {
            let swaps = match (self.providers.chosen.get(addr), required.requirements.get(addr)) {
                (Some(chosen), Some(constraints)) => {
                    let versions = [&chosen.version, &other.version];
                    self.takes_other_version(addr, versions, constraints, run.request).await?
                }
                (Some(_), None) => false,
                (None, Some(_)) => true,
                // A module that was not read may require it.
                (None, None) => {
                    required.lacks_constraints()
                        && addr.with_default_registry(resolved.tool()).is_none()
                }
            };
            addrs.extend(swaps.then(|| addr.clone()));
        }
        Ok(addrs)
    }

    /// A newer version that does not fit stays, for the run to refuse the downgrade, unless a side has
    /// gone back on purpose or the user allows it. Fails if the run would raise it instead.
    async fn takes_other_version(
        &self,
        addr: &ProviderAddr,
        [chosen, other]: [&Version; 2],
        constraints: &VersionConstraints,
        request: &LockRequest<'_>,
    ) -> Result<bool, Diagnostic> {
        let fits = |version| constraints.allows(version, Prereleases::ExactOnly);
        if !fits(other) || self.is_denied(addr, other).await? {
            return Ok(false);
        }

        let is_denied = self.is_denied(addr, chosen).await?;
        if is_denied || fits(chosen) {
            return Ok(is_denied);
        }

        let may_move = other.is_newer_than(chosen)
            || self
                .provider_stages
                .base
                .get(addr)
                .is_some_and(|base| base.version.is_newer_than(other))
            || request.rejected_versions == RejectedVersions::RaiseOrLower;
        if !may_move && !request.is_upgrade && constraints.allows_newer_than(chosen) {
            return Err(downgrade_error(addr, constraints, chosen, other));
        }
        Ok(may_move)
    }

    async fn is_denied(&self, addr: &ProviderAddr, version: &Version) -> Result<bool, Diagnostic> {
        // The run itself fails if a mirror has to respond, and does not.
        Ok(admit_provider(self.root.source, addr, version, Purpose::Recheck).await?.is_err())
    }
}

/// The `entry` of a side with only the hashes that may be for platforms that it has added; `None` if it
/// has added none. A lock file does not name platforms, so two versions are compared by their counts.
fn added_hashes(
    base: Option<&Arc<ProviderLock>>,
    entry: &Arc<ProviderLock>,
    chosen: Option<&Arc<ProviderLock>>,
) -> Option<ProviderLock> {
    let count = |lock: &ProviderLock| lock.count_hashes(HashScheme::H1);
    let chosen = chosen?;

    // So many are all that a registry publishes, and not the choice of a team.
    if count(entry) > COMMON_PLATFORMS.len() && count(chosen) >= count(entry) {
        return None;
    }

    let mut added = ProviderLock::clone(entry);
    added.hashes.retain(|hash| base.is_none_or(|base| !base.hashes.contains(hash)));
    let has_added = match base {
        Some(base) if base.has_same_pin(entry) => count(&added) > 0,
        Some(base) => count(entry) > count(base),
        None => !chosen.has_same_pin(entry),
    };
    has_added.then_some(added)
}

/// The side that differs from `base`, or ours if both do.
fn changed<'s, T: PartialEq>(base: &T, ours: &'s T, theirs: &'s T) -> &'s T {
    if ours == base { theirs } else { ours }
}

fn is_denial(error: &Diagnostic) -> bool {
    error.kind() == ErrorKind::Denied
}

/// The git source of `call`, if its `ref` is expected to move.
fn moving_module(call: &UnresolvedCall) -> Option<GitModule> {
    GitModule::from_call(call).filter(|git| !git.git_ref().is_named_like_release())
}

fn relock_hint<const N: usize>(keys: [&CallKey; N]) -> Hint {
    let upgrade = |lock: LockSuggestion, key: &CallKey| lock.upgrade(key.address(), None);
    let command = keys.into_iter().fold(LockSuggestion::default(), upgrade);
    hint!("find out why").and(hint!("to lock what the source has now, run ", command))
}

fn builds_error(
    addr: &ProviderAddr,
    stages: &Stages<ProviderEntries>,
    file: &Conflict,
) -> Diagnostic {
    let [ours, theirs] = [&stages.ours[addr], &stages.theirs[addr]];
    let own_hash = |lock: &ProviderLock, other: &ProviderLock| {
        let hash = lock.hashes.iter().rfind(|hash| !other.hashes.contains(hash));
        hash.map(ToString::to_string).unwrap_or_default()
    };
    let message = format!(
        "the two sides have locked different builds of `{addr}` {}: ours has `{}`, and theirs `{}`",
        ours.version,
        own_hash(ours, theirs),
        own_hash(theirs, ours)
    );

    let hint = hint!("find out why the release has changed").and(one_side_hint(file));
    ErrorKind::Verification.error(message).hint(hint)
}

/// How to resolve the conflict in `file` by hand.
fn one_side_hint(file: &Conflict) -> Hint {
    let path = file.path.user_display();
    if !file.has_markers {
        return hint!("to keep one side, remove the other entry from `{path}`");
    }

    let take = |side| shell::literal(side).value(&path);
    let [ours, theirs] = [take("git checkout --ours --"), take("git checkout --theirs --")];
    hint!("to keep one side, run {ours} or {theirs}")
}
