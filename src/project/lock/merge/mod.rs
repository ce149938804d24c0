//! Merges conflicted lock files in memory, for `lock` to start from.
//!
//! After a merge and one `lock`, each entry is one that a side had, unless neither side's fits. It
//! also has the platforms that a side has added.
//!
//! `conflict` finds the files, and `stages` reads their sides and their ancestor from git. `repeated`
//! and `renames` give each side one entry under each key, and `entries` merges them. `root` then holds
//! the result against the merged configuration. The run writes each file once, at its end, so that
//! another try after a failure still has both sides. Nothing is added to git's index.

mod conflict;
mod entries;
mod renames;
mod repeated;
mod root;
mod stages;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use futures_util::{StreamExt, stream};

use provender_configuration::RootModule;
use provender_configuration::lockfile::{
    LOCK_FILE_NAME, LockFileText, MODULE_LOCK_NAME, ModuleLock,
};
use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ReasonKind, UserDisplay};
use provender_foundation::fs::{self, ConfinedPath};
use provender_foundation::task::{parallel_map, share_large_stack};
use provender_packages::context::RunContext;
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::{Reporter, Summary, WriteMode, format_names, pluralize};

use crate::lock::merge::conflict::{Conflict, Conflicts, find_conflicts};
use crate::lock::merge::root::{MergeRun, RootMerge};
use crate::lock::merge::stages::read_stages;
use crate::lock::plan::{LockPlan, ToleratedFailures};
use crate::lock::platforms::PlatformDetector;
use crate::lock::run::LockRequest;
use crate::resolve::{ModuleReadMode, ResolvedRoot, UnusedEntries, VersionOverrides};
use crate::roots::{
    ConfiguredRoot, DependencyScope, LockingSettings, LockingState, changed_error, locate_units,
    update_lock_file,
};

/// The merges by the index of their root module, or why its conflict remains.
pub(crate) type Merges<'s> = BTreeMap<usize, Result<Merge<'s>, Diagnostic>>;

/// What a run starts from in a root module that reads a conflicted lock file.
pub(crate) struct Merge<'s> {
    pub(super) index: usize,
    /// The root module, with the merged texts in place of its files, and the added platforms.
    pub(super) root: ConfiguredRoot<'s>,
    files: Vec<Rc<MergedFile>>,
}

/// The result of merging one file.
struct MergedFile {
    conflict: Conflict,
    /// The index of the root module that resolves it. Units and symlinks may read it, too.
    owner: usize,
    text: String,
    /// A sentence for each change of a side that is given up.
    losses: Vec<String>,
    /// The platforms that a side has added.
    platforms: BTreeSet<Platform>,
    /// The entries for a call that a side has renamed.
    fallback_entries: ModuleLock,
}

/// The merged files by their real paths.
type MergedFiles = BTreeMap<PathBuf, Result<Rc<MergedFile>, Diagnostic>>;

/// Merges the conflicted lock files of `request`, and writes nothing. A check, and a run for only
/// one kind of file, merge nothing.
pub(super) async fn merge_conflicts<'s>(
    context: &RunContext<'_>,
    downloader: &ProviderDownloader<'_>,
    request: &LockRequest<'s>,
) -> Merges<'s> {
    if request.options.is_check
        || request.scope != DependencyScope::All
        || request.unused_entries.are_ignored()
    {
        return Merges::new();
    }

    let modules: Vec<_> = request.roots.iter().map(|root| &root.module).collect();
    let conflicts = parallel_map(&modules, |root| share_large_stack(|| find_conflicts(root)));
    if conflicts.iter().flatten().all(Option::is_none) {
        return Merges::new();
    }

    let merged = merge_files(context, downloader, request, &conflicts).await;
    let files_of = |root: &RootModule| -> Result<Vec<_>, Diagnostic> {
        let paths = root.lock_files.both().map(|file| fs::canonicalize(&file.current));
        paths.iter().flatten().filter_map(|path| merged.get(path).cloned()).collect()
    };
    let overlay = |mut root: RootModule| {
        let files = files_of(&root).unwrap_or_default();
        let texts = files.iter().map(|file| (file.conflict.path.clone(), file.text.clone()));
        root.repository = root.repository.with_overlay(texts.collect());
        root
    };

    // Whether a unit shares the files of its source depends on their entries.
    let mut roots = request.roots.clone();
    let units = roots.iter_mut().map(|root| &mut root.module).filter(|root| root.is_unit());
    locate_units(context, &mut units.collect::<Vec<_>>(), overlay).await;

    let mut merges = Merges::new();
    for (index, mut root) in roots.into_iter().enumerate() {
        let merge = files_of(&root.module).map(|files| {
            root.module = overlay(root.module);
            root.platforms.extend(files.iter().flat_map(|file| file.platforms.clone()));
            Merge { index, root, files }
        });
        if !merge.as_ref().is_ok_and(|merge| merge.files.is_empty()) {
            merges.insert(index, merge);
        }
    }
    merges
}

/// Merges each file once. `conflicts` has those of each root module.
async fn merge_files(
    context: &RunContext<'_>,
    downloader: &ProviderDownloader<'_>,
    request: &LockRequest<'_>,
    conflicts: &[Conflicts],
) -> MergedFiles {
    // A file that a unit shares with its source has to fit that source, so the unit resolves it only
    // if the source is not in the run.
    let mut owners = BTreeMap::new();
    for (index, files) in conflicts.iter().enumerate() {
        for file in files.iter().flatten() {
            if file.is_own || !owners.contains_key(&file.path) {
                owners.insert(&file.path, index);
            }
        }
    }

    let marked = conflicts.iter().flatten().flatten().filter(|file| file.has_markers);
    let paths: BTreeSet<_> = marked.map(|file| &file.path).collect();
    let stages = read_stages(&context.local_git(), paths).await;
    let resolver = request.resolver(downloader, ModuleReadMode::Packages);
    let run = MergeRun::new(&resolver, request);
    let detector = PlatformDetector::new(downloader, &request.options);

    let merge = async |index: usize| -> Result<_, Diagnostic> {
        let mut merge = RootMerge::new(&request.roots[index], &conflicts[index], &stages)?;
        merge.fit_configuration(&run).await?;
        merge.check_repeated_hashes(&detector).await?;
        Ok(merge.files(index, merge.added_platforms(&detector).await?))
    };
    let indices: BTreeSet<_> = owners.values().copied().collect();
    let merges = stream::iter(indices).map(async |index| (index, merge(index).await));
    let results: BTreeMap<_, _> = merges.buffered(request.options.jobs).collect().await;

    let mut merged = MergedFiles::new();
    for (path, index) in owners {
        let file = results[&index].as_ref().map(|files| Rc::clone(&files[path]));
        merged.insert(path.clone(), file.map_err(Clone::clone));
    }
    merged
}

impl<'r> Merge<'r> {
    /// The `overrides` of the run, for this root module.
    pub(super) fn overrides(&self, mut overrides: VersionOverrides) -> VersionOverrides {
        let entries = self.files.iter().flat_map(|file| file.fallback_entries.calls.clone());
        overrides.fallback_entries.calls.extend(entries);
        VersionOverrides { is_merge: true, ..overrides }
    }

    /// The plan for the `resolved` root module. It leaves out the packages with [`postponed_errors`].
    pub(super) fn plan(
        &'r self,
        resolved: ResolvedRoot,
        unused: UnusedEntries,
        options: LockingSettings<'r>,
    ) -> LockPlan<'r> {
        let mut keep = ToleratedFailures::default();
        let mut skipped = Vec::new();
        if !postponed_errors(&self.root, &resolved).is_empty() {
            keep.calls.extend(resolved.failed_calls().map(|(call, _)| call.key.to_string()));
            let failed = resolved.providers().filter(|(_, version)| version.is_err());
            skipped.extend(failed.map(|(addr, _)| addr.clone()));
        }

        let mut plan = LockPlan::new(&self.root, resolved, unused, &keep, options);
        plan.merge = Some(self);
        plan.state.is_merge = true;
        plan.state.skipped.extend(skipped);

        // Each of git's stages has passed for a lock file, but one with repeated entries never has.
        if self.files.iter().all(|file| file.conflict.has_markers) {
            plan.state.keep_complete_entries();
        }
        plan
    }

    /// Fails if a conflict is no longer on disk, as after `git merge --abort`. Then writes the files
    /// that the plan will not write: that of a source which is not in the run, or a symlink's target.
    pub(super) fn begin_write(&self, state: &LockingState<'_>) -> Result<(), Diagnostic> {
        for MergedFile { conflict, .. } in self.owned_files() {
            let file = LockFileText::read(&conflict.path, None)?;
            if file.is_none_or(|file| file.text != conflict.text) {
                return Err(changed_error(&conflict.path));
            }
        }

        for MergedFile { conflict, text, .. } in
            self.owned_files().filter(|file| !file.conflict.is_own)
        {
            update_lock_file(&ConfinedPath::from_file(&conflict.path), text, WriteMode::Write)?;

            let is_module_lock = conflict.path.ends_with(MODULE_LOCK_NAME);
            let name = if is_module_lock { MODULE_LOCK_NAME } else { LOCK_FILE_NAME };
            state.add_modules(Summary { written_lock_files: vec![name], ..Summary::default() });
        }
        Ok(())
    }

    fn owned_files(&self) -> impl Iterator<Item = &MergedFile> {
        self.files.iter().map(Rc::as_ref).filter(|file| file.owner == self.index)
    }
}

/// The errors of a merged root module that are reported only after its files are written: denials, and
/// constraints that no version meets. They need `upgrade`, which cannot read a conflict. There are
/// none if any error needs another try instead.
fn postponed_errors<'r>(
    root: &ConfiguredRoot<'_>,
    resolved: &'r ResolvedRoot,
) -> Vec<&'r Diagnostic> {
    let has_no_version = |error: &Diagnostic| {
        error.kind() == ErrorKind::NotFound
            && !root.module_resolver.is_offline()
            && resolved.provider_errors().any(|other| other == error)
    };
    let needs_upgrade = |error: &Diagnostic| {
        let reason = error.reason().map(|reason| &reason.kind);
        error.kind() == ErrorKind::Denied
            || matches!(reason, Some(ReasonKind::Contradiction(_)))
            || has_no_version(error)
    };

    // A provider gets no new version while a denied module is unread.
    let is_consequence =
        |error: &Diagnostic| error.kind() == ErrorKind::Difference && !error.is_outdated_lock();
    let is_postponed = resolved.errors().any(needs_upgrade)
        && resolved.errors().all(|error| needs_upgrade(error) || is_consequence(error));
    if is_postponed { resolved.errors().collect() } else { Vec::new() }
}

/// Says what the applied `plans` have resolved and given up, and adds their [`postponed_errors`].
pub(super) fn report_merges(plans: &[&LockPlan<'_>], mode: WriteMode, reporter: &dyn Reporter) {
    let mut resolved = BTreeSet::<&Path>::new();
    let mut losses = BTreeMap::<_, BTreeSet<_>>::new();
    for LockPlan { merge, state, .. } in plans {
        let Some(merge) = merge else { continue };
        if !state.has_errors() {
            for file in merge.owned_files() {
                resolved.insert(&file.conflict.path);
                for sentence in &file.losses {
                    losses.entry(sentence).or_default().extend(state.root.name.clone());
                }
            }
        }
        for error in postponed_errors(state.root, &state.resolved) {
            state.fail(error.clone());
        }
    }

    for (sentence, roots) in losses {
        let place = match roots.len() {
            0 => String::new(),
            1 => format!(" in {}", format_names(&roots)),
            count => format!(" in {count} root modules"),
        };
        reporter.note(&format!("note: {sentence}{place}"));
    }

    let verb = if mode == WriteMode::Write { "resolved" } else { "would resolve" };
    if resolved.len() > 2 {
        let files = pluralize(resolved.len(), "lock file");
        return reporter.note(&format!("{verb} the conflicts in {files}"));
    }
    for file in resolved {
        reporter.note(&format!("{verb} the conflict in `{}`", file.user_display()));
    }
}
