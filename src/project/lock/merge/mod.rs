//! Resolves the merge conflicts in lock files, before `lock` goes on as usual.
//!
//! `stages` reads both sides and their ancestor from git, and `entries` merges them. `root` then
//! holds the result against the merged configuration. A file without markers is taken as it is, so
//! a resolution by hand stays. Nothing is added to git's index.

mod entries;
mod root;
mod stages;

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use futures_util::{StreamExt, stream};

use provender_configuration::RootModule;
use provender_configuration::lockfile::{LockFilePath, LockFileText};
use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, UserDisplay};
use provender_foundation::fs::{self, ConfinedPath};
use provender_foundation::hcl::find_conflict_marker;
use provender_foundation::task::parallel_map;
use provender_packages::context::RunContext;
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::{WriteMode, format_names, pluralize};

use crate::lock::merge::root::{MergeRun, RootMerge};
use crate::lock::merge::stages::read_stages;
use crate::lock::platforms::PlatformDetector;
use crate::lock::run::LockRequest;
use crate::resolve::ModuleReadMode;
use crate::roots::{DependencyScope, locate_lock_files, update_lock_file};

/// The real paths of the lock files of a root module that have conflict markers: the dependency
/// lock file, and the module lock.
type ConflictedFiles = [Option<PathBuf>; 2];

/// Resolves the conflicts in the lock files of `request`, and records the results there. A dry run
/// keeps the new texts in memory. A check, and a run for only one kind of file, resolve nothing.
pub(super) async fn resolve_conflicts(
    context: &RunContext<'_>,
    downloader: &ProviderDownloader<'_>,
    request: &mut LockRequest<'_>,
) {
    if request.options.is_check
        || request.scope != DependencyScope::All
        || request.unused_entries.are_ignored()
    {
        return;
    }

    let modules: Vec<_> = request.roots.iter().map(|root| &root.module).collect();
    let files = parallel_map(&modules, |root| conflicted_files(root));
    let mut conflicted: Vec<_> = files.into_iter().enumerate().collect();
    conflicted.retain(|(_, files)| files.iter().any(Option::is_some));
    if conflicted.is_empty() {
        return;
    }

    // A file that a unit shares with its source has to fit that source, so the unit's result counts
    // only if the source is not in the run.
    conflicted.sort_by_key(|(index, _)| {
        modules[*index].lock_files.both().iter().any(|file| file.source_dir().is_some())
    });

    let write_mode = request.options.write_mode;
    let mut texts = MergedTexts::new();
    let mut losses = BTreeMap::<_, BTreeSet<_>>::new();
    for (index, result) in merge_all(context, downloader, request, &conflicted).await {
        let root = &mut request.roots[index];
        let result = result.and_then(|merged| {
            root.platforms.extend(merged.platforms);
            for sentence in merged.losses {
                losses.entry(sentence).or_default().extend(root.name.clone());
            }
            write_new_texts(merged.texts, &mut texts, write_mode)
        });
        request.merges.insert(index, result);
    }

    for (sentence, roots) in losses {
        let place = match roots.len() {
            0 => String::new(),
            1 => format!(" in {}", format_names(&roots)),
            count => format!(" in {count} root modules"),
        };
        downloader.reporter.note(&format!("note: {sentence}{place}"));
    }
    note_resolved_files(downloader, &texts, write_mode);

    if write_mode == WriteMode::DryRun {
        for (index, files) in &conflicted {
            let own = files.iter().flatten().filter_map(|path| texts.get_key_value(path));
            let own = own.map(|(path, text)| (path.clone(), text.clone())).collect();

            let root = &mut request.roots[*index].module;
            root.repository = root.repository.clone().with_overlay(own);
        }
    }

    // Whether a unit shares the files of its source depends on their entries.
    locate_lock_files(context, request.roots.iter_mut().map(|root| &mut root.module)).await;
}

/// The new text of each file, by its real path.
type MergedTexts = BTreeMap<PathBuf, String>;

/// The result for one root module.
struct MergedRoot {
    texts: MergedTexts,
    /// A sentence for each change of a side that is given up.
    losses: Vec<String>,
    /// The platforms that it needs besides the requested ones.
    platforms: BTreeSet<Platform>,
}

/// Merges the `conflicted` files of the root modules with these indices, and keeps their order.
async fn merge_all(
    context: &RunContext<'_>,
    downloader: &ProviderDownloader<'_>,
    request: &LockRequest<'_>,
    conflicted: &[(usize, ConflictedFiles)],
) -> Vec<(usize, Result<MergedRoot, Diagnostic>)> {
    let paths = conflicted.iter().flat_map(|(_, files)| files.iter().flatten());
    let stages = read_stages(&context.local_git(), paths).await;
    let resolver = request.resolver(downloader, ModuleReadMode::Packages);
    let run = MergeRun::new(&resolver, &request.only_modules);
    let detector = PlatformDetector::new(downloader, &request.options);

    let merge = async |index: usize, files: &ConflictedFiles| -> Result<_, Diagnostic> {
        let root = &request.roots[index];
        let mut merge = RootMerge::new(root, files, &stages)?;
        merge.fit_configuration(&run).await?;

        let platforms = merge.added_platforms(&detector).await;
        Ok(MergedRoot { texts: merge.texts(), losses: merge.describe_losses(), platforms })
    };
    let merges =
        stream::iter(conflicted).map(async |(index, files)| (*index, merge(*index, files).await));
    merges.buffered(request.options.jobs).collect().await
}

/// A file that cannot be read has no conflict here, and fails the run later. Blocks the thread.
fn conflicted_files(root: &RootModule) -> ConflictedFiles {
    root.lock_files.both().map(|LockFilePath { current, .. }| {
        let file = LockFileText::read(current, Some(&root.repository)).ok()??;
        find_conflict_marker(&file.text)?;
        if file.outside_error.is_some() { None } else { fs::canonicalize(current).ok() }
    })
}

/// Writes those of the `merged` files that are not among the `written` ones, and adds them there.
fn write_new_texts(
    merged: MergedTexts,
    written: &mut MergedTexts,
    mode: WriteMode,
) -> Result<(), Diagnostic> {
    for (path, text) in merged {
        if let Entry::Vacant(entry) = written.entry(path) {
            update_lock_file(&ConfinedPath::from_file(entry.key()), &text, mode)?;
            entry.insert(text);
        }
    }
    Ok(())
}

fn note_resolved_files(downloader: &ProviderDownloader<'_>, files: &MergedTexts, mode: WriteMode) {
    let verb = if mode == WriteMode::Write { "resolved" } else { "would resolve" };
    if files.len() > 2 {
        let files = pluralize(files.len(), "lock file");
        return downloader.reporter.note(&format!("{verb} the conflicts in {files}"));
    }

    for file in files.keys() {
        downloader.reporter.note(&format!("{verb} the conflict in `{}`", file.user_display()));
    }
}
