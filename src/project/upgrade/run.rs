//! Applies the plans of `upgrade`: edits the files, then locks.
//!
//! Root modules that share files succeed together. If one fails, the files of all are restored, and
//! the others are planned again without editing what the failed one uses.

use std::collections::BTreeMap;
use std::path::PathBuf;

use crate::diagnostic::{Diagnostic, ExitCode, hint};
use crate::fs;
use crate::fs::RootedPath;
use crate::hcl::MAX_HCL_BYTES;
use crate::lockfile::{LOCK_FILE_NAME, MODULE_LOCK_NAME};
use crate::module::TagCache;
use crate::project::lock::{LockRequest, ModuleLocker, lock_roots};
use crate::project::roots::{ChosenVersions, RootContext, RootOutcome, RootsSummary};
use crate::project::upgrade::changes::VersionChanges;
use crate::project::upgrade::files::{ConfigFiles, EditedFile};
use crate::project::upgrade::plan::{Planner, RootPlan, UpgradeGoals, connected_groups};
use crate::provider::ProviderFetcher;
use crate::report::{Summary, WriteMode};

/// What an upgrade has changed, or would change.
#[derive(Default)]
pub(crate) struct UpgradeReport<'s> {
    pub(crate) roots: RootsSummary,
    pub(crate) files: Vec<EditedFile>,
    pub(crate) changes: VersionChanges<'s>,
}

/// Root modules that share files, and their edits.
struct Group<'s> {
    plans: Vec<RootPlan<'s>>,
    files: Vec<EditedFile>,
    /// For each plan, its lock files before they are written.
    old_locks: Vec<[Option<Vec<u8>>; 2]>,
}

const LOCK_FILES: [&str; 2] = [LOCK_FILE_NAME, MODULE_LOCK_NAME];

/// Upgrades the root modules of `request`, and locks them with its options. Fails, with nothing
/// changed, if no root module has a dependency that the user names.
pub(crate) async fn upgrade_roots<'s>(
    fetcher: &ProviderFetcher<'_>,
    request: &LockRequest<'s>,
    goals: &UpgradeGoals,
) -> Result<UpgradeReport<'s>, Diagnostic> {
    let mut planner = Planner {
        goals,
        reader: ModuleLocker::read_only(&request.roots, fetcher, request.jobs, &request.temp_dir),
        jobs: request.jobs,
        tags: TagCache::default(),
        files: ConfigFiles::default(),
        unmatched: goals.named.keys().collect(),
    };
    let mut report = UpgradeReport::default();
    let mut pending = request.roots.clone();
    while !pending.is_empty() {
        let plans = planner.plan(std::mem::take(&mut pending)).await;
        if let Some(name) = std::mem::take(&mut planner.unmatched).first()
            && plans.iter().all(|plan| plan.errors.is_empty())
        {
            let error = format!("the configuration has no version of `{name}` to upgrade");
            let hint = hint!("run ", ["tree"], " to see what it requires");
            return Err(ExitCode::NotFound.error(error).hint(hint));
        }
        let mut groups = Group::from_plans(plans, &planner.files);
        let mut locked = match request.write_mode {
            WriteMode::Write => write_and_lock(&mut groups, fetcher, request).await,
            WriteMode::DryRun => BTreeMap::new(),
        };
        for group in groups {
            pending.extend(report.add(group, &mut locked, &mut planner.files));
        }
    }
    report.roots.roots.sort_by(|a, b| a.name.cmp(&b.name));
    report.files.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(report)
}

/// Writes the groups that have no errors, and locks them. Returns the results by directory.
async fn write_and_lock(
    groups: &mut [Group<'_>],
    fetcher: &ProviderFetcher<'_>,
    request: &LockRequest<'_>,
) -> BTreeMap<PathBuf, Summary> {
    let mut roots = Vec::new();
    for group in groups.iter_mut().filter(|group| !group.has_errors()) {
        group.old_locks = group.plans.iter().map(|plan| read_lock_files(&plan.root)).collect();
        if let Err(error) = group.files.iter().try_for_each(EditedFile::write) {
            group.plans.iter_mut().for_each(|plan| plan.errors.push(error.clone()));
            continue;
        }
        let is_edited =
            |plan: &RootPlan<'_>| group.files.iter().any(|it| plan.files.contains(&it.path));
        let selected = group.plans.iter().filter(|plan| plan.is_selected || is_edited(plan));
        roots.extend(selected.map(|plan| plan.root.clone()));
    }
    for root in &mut roots {
        // What is locked has to be what the files say.
        root.chosen.edited_calls.clear();
    }
    let request = LockRequest { roots, ..request.clone() };
    let outcomes = lock_roots(fetcher, &request).await.roots.into_iter();
    let dirs = request.roots.iter().map(|root| root.module.dir.clone());
    dirs.zip(outcomes.map(|outcome| outcome.summary)).collect()
}

fn read_lock_files(root: &RootContext<'_>) -> [Option<Vec<u8>>; 2] {
    let module = &root.module;
    LOCK_FILES.map(|name| module.repository.read_capped(&module.dir.join(name), MAX_HCL_BYTES).ok())
}

impl<'s> Group<'s> {
    fn from_plans(plans: Vec<RootPlan<'s>>, files: &ConfigFiles) -> Vec<Self> {
        let used: Vec<_> = plans.iter().map(|plan| plan.files.clone()).collect();
        let mut plans: BTreeMap<_, _> = plans.into_iter().enumerate().collect();
        let groups = connected_groups(&used).into_iter().map(|indices| {
            let plans: Vec<_> = indices.iter().filter_map(|index| plans.remove(index)).collect();
            let edits = plans.iter().flat_map(|plan| plan.edits.clone()).collect();
            Self { files: files.edit(&edits), plans, old_locks: Vec::new() }
        });
        groups.collect()
    }

    fn has_errors(&self) -> bool {
        self.plans.iter().any(|plan| !plan.errors.is_empty())
    }

    /// Undoes what was written, as far as possible, and returns the errors.
    fn restore(&self) -> Vec<Diagnostic> {
        let written = self.files.iter().filter(|_| !self.old_locks.is_empty());
        let mut results: Vec<_> = written.map(EditedFile::restore).collect();
        for (plan, old) in self.plans.iter().zip(&self.old_locks) {
            let files = LOCK_FILES.iter().zip(old).zip(read_lock_files(&plan.root));
            for ((name, old), _) in files.filter(|((_, old), new)| *old != new) {
                let path = RootedPath::from_file(&plan.root.module.dir.join(name));
                let result = match old {
                    Some(bytes) => fs::write_atomically(&path, bytes),
                    None => fs::remove_dir_all(&path),
                };
                results.push(result.map_err(Diagnostic::from));
            }
        }
        let errors = results.into_iter().filter_map(Result::err);
        errors.map(|error| error.context("cannot undo the upgrade")).collect()
    }
}

impl<'s> UpgradeReport<'s> {
    /// Adds the results of a group. Returns the root modules that have to be planned again.
    fn add(
        &mut self,
        group: Group<'s>,
        locked: &mut BTreeMap<PathBuf, Summary>,
        files: &mut ConfigFiles,
    ) -> Vec<RootContext<'s>> {
        let summary = |plan: &RootPlan<'_>| {
            let mut summary = locked.remove(&plan.root.module.dir).unwrap_or_default();
            let label = |it: &Diagnostic| it.clone().in_root("upgrade", plan.root.name.as_deref());
            summary.failures.extend(plan.errors.iter().map(label));
            summary
        };
        let summaries: Vec<Summary> = group.plans.iter().map(summary).collect();
        let has_failed = summaries.iter().any(|it| it.exit_code().is_some());
        let mut undo_errors = if has_failed { group.restore() } else { Vec::new() };
        let mut pending = Vec::new();
        for (plan, mut summary) in group.plans.into_iter().zip(summaries) {
            let root = RootContext { chosen: ChosenVersions::default(), ..plan.root };
            if summary.exit_code().is_some() {
                files.frozen.extend(plan.files);
                let failures = summary.errors().cloned().chain(undo_errors.drain(..)).collect();
                summary = Summary { failures, ..Summary::default() };
            } else if has_failed {
                pending.push(root);
                continue;
            } else {
                self.changes.add(&root, plan.changes);
            }
            let (name, tool) = (root.name.unwrap_or_default(), root.module.tool);
            self.roots.roots.push(RootOutcome { name, tool, summary });
        }
        self.files.extend(group.files.into_iter().filter(|_| !has_failed));
        pending
    }
}
