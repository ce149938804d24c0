//! Holds the merged entries of one root module against its merged configuration.
//!
//! The root module is resolved with the chosen entries in memory. An entry that does not fit, or is
//! denied, gives way to that of the other side, and the resolution is repeated.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use tokio::sync::OnceCell;

use provender_configuration::lockfile::{
    LockedModule, ModuleLock, NonCanonicalConstraints, ProviderLock, ProviderLocks,
};
use provender_configuration::{RootModuleKind, UnresolvedCall};
use provender_foundation::address::{CallKey, Platform, ProviderAddr, short_source, split_subdir};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, LockSuggestion, UserDisplay, hint, shell,
};
use provender_foundation::hash::{CommitId, HashScheme};
use provender_foundation::hcl::HclFileError;
use provender_foundation::version::Prereleases;
use provender_packages::module::{GitModule, describe_identity, find_binding_entry};

use crate::lock::merge::entries::{Entry, MergedEntries, ProviderEntries};
use crate::lock::merge::stages::{Stages, StagesByPath};
use crate::lock::merge::{ConflictedFiles, MergedTexts};
use crate::lock::platforms::PlatformDetector;
use crate::resolve::{ModuleSelector, ResolvedRoot, Resolver, VersionOverrides};
use crate::roots::ConfiguredRoot;

/// Whether the second of two commits is the descendant; `None` if they are unrelated.
type CommitOrder = Result<Option<bool>, Diagnostic>;

/// What the merges of all root modules share.
pub(super) struct MergeRun<'r> {
    resolver: &'r Resolver<'r>,
    /// The modules that the user upgrades, so that neither side's content matters.
    named: &'r [ModuleSelector],
    /// Comparing two commits takes a clone, and many root modules have the same two.
    commit_orders: RefCell<BTreeMap<[CommitId; 2], Rc<OnceCell<CommitOrder>>>>,
}

impl<'r> MergeRun<'r> {
    pub(super) fn new(resolver: &'r Resolver<'r>, named: &'r [ModuleSelector]) -> Self {
        Self { resolver, named, commit_orders: RefCell::default() }
    }

    fn is_named(&self, call: &UnresolvedCall) -> bool {
        self.named.iter().any(|name| name.matches(&call.key, call.source.id().as_str()))
    }
}

/// The merge of the conflicted lock files of a root module. One without a conflict has no entries
/// here, and is read from disk.
pub(super) struct RootMerge<'m> {
    root: &'m ConfiguredRoot<'m>,
    files: &'m ConflictedFiles,
    /// The merged dependency lock file, without its entries.
    frame: ProviderLocks,
    providers: MergedEntries<ProviderAddr, Arc<ProviderLock>>,
    base_providers: ProviderEntries,
    modules: MergedEntries<CallKey, LockedModule>,
    module_stages: Stages<BTreeMap<CallKey, LockedModule>>,
}

impl<'m> RootMerge<'m> {
    /// Fails if a side is missing or invalid, or if the sides have different builds of a provider.
    pub(super) fn new(
        root: &'m ConfiguredRoot<'m>,
        files: &'m ConflictedFiles,
        stages: &StagesByPath,
    ) -> Result<Self, Diagnostic> {
        let [provider_file, module_file] = files;
        let tool = root.module.tool;

        let Stages { base, ours, theirs } = parse(provider_file.as_ref(), stages, |text| {
            ProviderLocks::parse_with(text, tool, NonCanonicalConstraints::Accept)
        })?;
        let frame = ProviderLocks {
            providers: ProviderEntries::new(),
            header: changed(&base.header, ours.header, theirs.header),
            other_blocks: changed(&base.other_blocks, ours.other_blocks, theirs.other_blocks),
        };

        let entries =
            Stages { base: base.providers, ours: ours.providers, theirs: theirs.providers };
        let mut providers = MergedEntries::new(&entries);
        if let Some((addr, file)) =
            providers.merge_hashes(&entries).first().zip(provider_file.as_ref())
        {
            return Err(builds_error(addr, &entries, file));
        }
        providers.keep_changes_across_move(&entries.base, tool);

        let module_stages =
            parse(module_file.as_ref(), stages, |text| Ok(ModuleLock::parse(text)?.calls))?;
        let modules = MergedEntries::new(&module_stages);
        Ok(Self {
            root,
            files,
            frame,
            providers,
            base_providers: entries.base,
            modules,
            module_stages,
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
            let keys = self.modules_to_swap(&resolved, run).await?;
            if keys.is_empty() {
                break resolved;
            }
            for key in keys {
                self.modules.take_alternative(key);
            }
        };
        self.check_contents(&resolved, run)?;

        for addr in self.providers_to_swap(&resolved) {
            self.providers.take_alternative(addr);
        }
        Ok(())
    }

    /// The lines that tell the user which changes of a side are given up.
    pub(super) fn describe_losses(&self) -> Vec<String> {
        let mut sentences = self.providers.describe_losses(|addr, _| format!("`{addr}`"));
        sentences.extend(self.modules.describe_losses(|_, entry| {
            format!("module `{}`", short_source(&split_subdir(entry.source.as_str()).package))
        }));
        sentences
    }

    /// The platforms that a side has added to a version that has lost. The other version needs them, too.
    pub(super) async fn added_platforms(
        &self,
        detector: &PlatformDetector<'_>,
    ) -> BTreeSet<Platform> {
        let count = |lock: &Arc<ProviderLock>| lock.count_hashes(HashScheme::H1);

        let mut platforms = BTreeSet::new();
        for (addr, lost) in &self.providers.alternatives {
            let Some(chosen) = self.providers.chosen.get(addr) else { continue };
            if count(lost) > count(chosen).max(self.base_providers.get(addr).map_or(0, count)) {
                platforms.extend(detector.for_new_version(self.root, addr, Some(lost)).await);
            }
        }
        platforms
    }

    pub(super) fn texts(&self) -> MergedTexts {
        let providers =
            ProviderLocks { providers: self.providers.chosen.clone(), ..self.frame.clone() };
        let providers = if self.root.module.kind == RootModuleKind::Stack {
            providers.render_for_stack()
        } else {
            providers.render(providers.header.unwrap_or(self.root.module.tool))
        };
        let modules = ModuleLock { calls: self.modules.chosen.clone() }.render();

        let files = self.files.iter().zip([providers, modules]);
        files.filter_map(|(path, text)| Some((path.clone()?, text))).collect()
    }

    /// Resolves the root module with the chosen entries. Of the providers, only those with an
    /// alternative are judged, which takes no request to a registry.
    async fn resolve(&self, run: &MergeRun<'_>) -> Result<ResolvedRoot, Diagnostic> {
        let mut root = self.root.clone();
        root.module.repository = root.module.repository.with_overlay(self.texts());
        let overrides = VersionOverrides {
            fallback_entries: ModuleLock { calls: self.modules.alternatives.clone() },
            is_merge: true,
            ..VersionOverrides::default()
        };

        let judged = |_, resolved: &ResolvedRoot| {
            let MergedEntries { chosen, alternatives, .. } = &self.providers;
            let mut constraints = resolved.constraints().clone();
            constraints
                .retain(|addr, _| chosen.contains_key(addr) && alternatives.contains_key(addr));
            constraints
        };
        let pinned = [(&root, &overrides)];
        let results = run.resolver.resolve_modules(&pinned).await;
        let resolved = run.resolver.resolve_providers(&pinned, results, &judged).await.remove(0)?;

        // The markers stay, so that another try still has both sides. Any other error may need a
        // command that cannot read a file with markers.
        let is_temporary = |error: &&Diagnostic| {
            matches!(error.kind(), ErrorKind::Remote | ErrorKind::Authentication)
        };
        if let Some(error) = resolved.errors().find(is_temporary) {
            return Err(error.clone());
        }
        Ok(resolved)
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

        let cell = Rc::clone(
            run.commit_orders.borrow_mut().entry([one.clone(), other.clone()]).or_default(),
        );
        let compare = async || {
            let descendant = git.descendant(self.root.module_resolver, [one, other]).await?;
            Ok(descendant.map(|commit| commit == other))
        };
        let cause = match cell.get_or_init(compare).await {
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

    fn providers_to_swap(&self, resolved: &ResolvedRoot) -> Vec<ProviderAddr> {
        let required = resolved.required();
        let errors: BTreeMap<_, _> = resolved
            .providers()
            .filter_map(|(addr, version)| Some((addr, version.as_ref().err()?)))
            .collect();

        let open = self.providers.open_alternatives().filter(|(addr, alternative)| {
            let is_removed = !self.providers.chosen.contains_key(addr);
            let Some(constraints) = required.requirements.get(addr) else {
                // A module that was not read may require it.
                return is_removed
                    && required.lacks_constraints()
                    && addr.with_default_registry(resolved.tool()).is_none();
            };

            let is_ruled_out = is_removed || errors.contains_key(addr);
            is_ruled_out && constraints.allows(&alternative.version, Prereleases::ExactOnly)
        });
        open.map(|(addr, _)| addr.clone()).collect()
    }
}

/// Parses the stages of the file at `path`; they are empty without a file.
fn parse<T: Default>(
    path: Option<&PathBuf>,
    stages: &StagesByPath,
    parse: impl Fn(&str) -> Result<T, HclFileError>,
) -> Result<Stages<T>, Diagnostic> {
    let Some(path) = path else { return Ok(Stages::default()) };
    let Stages { base, ours, theirs } = stages[path].as_ref().map_err(Clone::clone)?;

    let parse_side = |text, side| {
        let message = format!("cannot read {side} side of `{}`", path.user_display());
        parse(text).map_err(|error| Diagnostic::from(error).context(message))
    };

    // Git merges several ancestors into one, which may have markers of its own.
    Ok(Stages {
        base: parse(base).unwrap_or_default(),
        ours: parse_side(ours, "our")?,
        theirs: parse_side(theirs, "their")?,
    })
}

/// The side that differs from `base`, or ours if both do.
fn changed<T: PartialEq>(base: &T, ours: T, theirs: T) -> T {
    if ours == *base { theirs } else { ours }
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

fn builds_error(addr: &ProviderAddr, stages: &Stages<ProviderEntries>, file: &Path) -> Diagnostic {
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

    let take = |side| shell::literal(side).value(file.user_display());
    let [ours, theirs] = [take("git checkout --ours --"), take("git checkout --theirs --")];
    ErrorKind::Verification.error(message).hint(format!(
        "find out why the release has changed; then take one file, with {ours} or {theirs}"
    ))
}
