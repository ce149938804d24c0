//! Warns about locks that will not hold.
//!
//! `git add` skips a lock file that git ignores, so every check of a fresh clone would fail and ask
//! for `lock` again. Terragrunt downloads the source of a unit anew if that can move.

use std::collections::BTreeSet;
use std::path::Path;

use futures_util::{StreamExt, stream};

use provender_configuration::{RootModule, STACK_LOCKS_DIR, stack_lock_dir};
use provender_foundation::diagnostic::{UserDisplay, warning};
use provender_foundation::fs::ConfinedPath;
use provender_packages::module::RefsCache;
use provender_packages::report::pluralize;
use provender_protocols::git::GitClient;

use crate::lock::plan::LockPlan;
use crate::resolve::ResolvedRoot;
use crate::roots::{ConfiguredRoot, UnpinnedSource, find_ignored_files, unit_source};

/// The lock files that a root module needs for itself, whether they exist or not.
pub(super) fn needed_lock_files<'r>(
    root: &'r ConfiguredRoot<'_>,
    resolved: &ResolvedRoot,
) -> Vec<(&'r RootModule, ConfinedPath)> {
    let root = &root.module;
    let mut needed = Vec::new();
    if !resolved.constraints().is_empty() {
        needed.push(&root.lock_files.providers);
    }
    if resolved.calls().values().any(|called| called.call.needs_lock_entry()) {
        needed.push(&root.lock_files.modules);
    }
    needed.retain(|file| file.source_dir().is_none());

    let mut files: Vec<_> = needed.into_iter().map(|file| (root, file.own.clone())).collect();
    if !files.is_empty()
        && root.is_unit()
        && let Some(dir) = stack_lock_dir(&root.dir)
    {
        files.push((root, ConfinedPath::new(dir.root()).join(STACK_LOCKS_DIR)));
    }
    files
}

/// Warns once if git ignores any of the `needed` lock files. Advises a `!` line in `.gitignore`, because
/// the existing pattern may also be needed for `.terraform`.
pub(super) async fn warn_about_ignored_lock_files(
    git: &GitClient,
    needed: &[(&RootModule, ConfinedPath)],
) {
    let mut ignored = find_ignored_files(git, needed).await;
    ignored.dedup_by(|a, b| a.path == b.path);
    let Some((first, others)) = ignored.split_first() else { return };

    let first = first.path.user_display();
    let files = match others.len() {
        0 => format!("`{first}`"),
        count => format!("`{first}` and {}", pluralize(count, "more lock file")),
    };

    let names = ignored.iter().filter_map(|file| file.path.file_name().map(Path::new));
    let lines = join_distinct(names.map(|name| format!("`!{}`", name.display())));
    let rules =
        join_distinct(ignored.iter().map(|file| format!("`{}`", file.gitignore.user_display())));

    let warning = warning!("git ignores {files}, so checks fail on a fresh clone");
    warning.hint(format!("add {lines} to the end of {rules}")).warn();
}

fn join_distinct(texts: impl Iterator<Item = String>) -> String {
    let distinct: BTreeSet<_> = texts.collect();
    Vec::from_iter(distinct).join(" and ")
}

/// Warns once about the sources that get their first lock entry, and can move.
pub(super) async fn warn_about_moving_sources(plans: &[&LockPlan<'_>], jobs: usize) {
    let new_sources = plans.iter().filter_map(|plan| {
        let (call, entry) = unit_source(&plan.state.resolved)?;
        let old = plan.state.resolved.locks().module(&call.key);
        old.is_none_or(|old| old.source != entry.source).then_some((plan.state.root, call))
    });

    let refs = RefsCache::default();
    let finding = stream::iter(new_sources)
        .map(async |(root, call)| (call, UnpinnedSource::find(root, call, &refs).await));
    let found: Vec<_> = finding.buffered(jobs).collect().await;

    let mut branches = Vec::new();
    let mut constraints = Vec::new();
    for (call, source) in found {
        match source {
            Ok(Some(UnpinnedSource::Branch(_))) => branches.push(&call.location),
            Ok(Some(UnpinnedSource::Constraint(_))) => constraints.push(&call.location),
            Ok(None) => {}
            Err(error) => tracing::info!("cannot find out whether the source can move: {error}"),
        }
    }

    for (locations, what, pin) in [
        (branches, "the tip of a branch or moving tag", "a release or commit with `?ref=`"),
        (constraints, "the newest version of a module", "an exact version with `?version=`"),
    ] {
        if let Some(first) = locations.first() {
            let units = pluralize(locations.len(), "unit");
            warning!("Terragrunt downloads {what} for {units}, whatever is locked ({first})")
                .hint(format!("name {pin}"))
                .warn();
        }
    }
}
