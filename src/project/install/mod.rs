//! `install`: into the root modules of a run, or into a directory (`addresses`).
//!
//! Start with [`install_roots`] in `roots`, which has all steps in order. These files do the work:
//!
//! - `modules` installs the modules.
//! - `pending` reads the required providers, and holds the state of one root module.
//! - `packages` schedules the provider packages of all root modules.
//! - `provider` decides how one root module gets one package.
//! - `installer` places its files, through the plugin cache if the user has one.
//! - `lock_files` writes both lock files.

mod addresses;
mod installer;
mod lock_files;
mod modules;
mod options;
mod packages;
mod pending;
mod provider;
mod roots;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::{Duration, Instant};

use schemars::JsonSchema;
use serde::Serialize;

use provender_configuration::{RootModule, RootModuleKind, is_configuration_file};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, ReasonKind, Suggestion, UserDisplay, hint, with_causes,
};
use provender_foundation::fs::{self, ResolvedPath};
use provender_foundation::task::boxed;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::provider::LockMode;
use provender_packages::report::{Action, Summary, WriteMode};

use crate::install::pending::difference;
use crate::lock::OutdatedFile;
use crate::roots::{
    ConfiguredRoot, RunSummary, SearchMode, SelectedRoots, UnlockedUnits, explain_other_tool,
    update_copies, warn_about_ignored_roots,
};

pub use addresses::install_addresses;
pub use options::{InstallOptions, LockUpdate, StateProviders};
pub(crate) use provider::add_to_cache;
pub use provider::missing_h1_note;
pub use roots::install_roots;

/// What `install` has done in each root module.
#[derive(Debug, Serialize, JsonSchema)]
pub struct InstallReport {
    #[serde(flatten)]
    pub roots: RunSummary,
    /// What `--dry-run` would change besides packages.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<OutdatedFile>,
    #[serde(skip)]
    pub duration: Duration,
    #[serde(skip)]
    pub write_mode: WriteMode,
}

/// Installs the modules and providers of the run's root modules.
///
/// Fails if the search for root modules fails, the settings are invalid, two root modules share a
/// data directory, or the only one cannot be read. Other failures are in the report.
#[boxed(?Send)]
pub async fn install(
    context: &RunContext<'_>,
    options: &InstallOptions,
) -> Result<InstallReport, Diagnostic> {
    let mode = SearchMode::strict_if(options.lock_mode == LockMode::Locked);
    find_and_install_roots(context, options, mode).await
}

async fn find_and_install_roots(
    context: &RunContext<'_>,
    options: &InstallOptions,
    mode: SearchMode,
) -> Result<InstallReport, Diagnostic> {
    let start = Instant::now();
    let write_mode = options.write_mode;
    let writes = write_mode == WriteMode::Write;
    let is_locked = options.lock_mode == LockMode::Locked;
    if options.lock_mode == LockMode::Upgrade {
        context.note_configured_mirror();
    }

    let found = SelectedRoots::find(context, mode, FetchRules::INSTALL_DESPITE_OUTAGE).await?;
    let reporter = context.reporter();
    let cache = context.writable_cache();
    let downloader = found.downloader(&*reporter, cache.as_ref());

    let roots = found.with_sources(context, UnlockedUnits::Skipped).await;
    ensure_separate_data_dirs(roots.iter().map(|root| &root.module))?;
    note_skipped_current_dir(context, &roots);

    // Mark before the first lock file is written, so that the run after a killed one finds the same
    // root modules.
    let markers = (writes && !options.lock_mode.freezes_providers())
        .then(|| found.mark_assumed_roots(context));
    let mut results = Box::pin(install_roots(&roots, options, &downloader)).await;

    // The lock files are final now, so write their copies in the directories of Terragrunt units.
    let modules = || roots.iter().map(|root| &root.module);
    for (unit, copy) in update_copies(context, modules(), write_mode).await {
        if let Some((_, Ok(summary))) =
            modules().zip(&mut results).find(|(root, _)| root.dir == unit)
        {
            match copy {
                Ok(copy) => summary.differences.push(difference(copy.user_display())),
                Err(error) => summary.failures.push(error),
            }
        }
    }
    if writes {
        note_units_and_stacks(context, &roots);
    }

    note_skipped_providers(context, results.iter().flatten());
    if !is_locked {
        note_needed_lock(context, &results);
    }

    for (root, result) in roots.iter().zip(&mut results) {
        explain_other_tool(context, root, result.as_mut());
    }
    if let ([Err(error)], false) = (&results[..], context.settings.has_many_roots()) {
        return Err(error.clone().in_root(write_mode.verb("install"), roots[0].name.as_deref()));
    }

    let summary = RunSummary::new(write_mode.verb("install"), &roots, results);
    if is_locked {
        Box::pin(warn_about_ignored_roots(&roots, &summary)).await;
    }
    if let (Some(markers), None) = (markers, summary.error_kind()) {
        markers.remove();
    }

    Ok(InstallReport {
        roots: summary,
        differences: Vec::new(),
        duration: start.elapsed(),
        write_mode,
    })
}

/// Finds what [`install`] would do, by a dry run of it. With `is_check`, any change is a failure.
///
/// Providers are not downloaded. Modules are, into the package cache, since they require providers.
///
/// Fails like [`install`].
pub async fn preview_install(
    context: &RunContext<'_>,
    options: &InstallOptions,
    is_check: bool,
) -> Result<InstallReport, Diagnostic> {
    let mode = SearchMode::strict_if(is_check || options.lock_mode == LockMode::Locked);
    let options = InstallOptions { write_mode: WriteMode::DryRun, ..options.clone() };
    let mut report = find_and_install_roots(context, &options, mode).await?;

    for root in &mut report.roots.roots {
        let name = Some(root.name.as_str()).filter(|name| !name.is_empty());
        let summary = &mut root.summary;
        let lacks_packages = [Action::WouldFetch, Action::WouldInstall]
            .into_iter()
            .any(|action| summary.count(action) + summary.count_modules(action) > 0);

        // If packages are missing, report only that, since the other changes follow from it.
        if lacks_packages {
            let error = ErrorKind::Difference.error("packages are not installed");
            summary.differences = vec![error.with_reason(ReasonKind::NotInstalled.with([]))];
        }
        if is_check {
            add_install_to_lock_hints(summary);
        }

        for difference in std::mem::take(&mut summary.differences) {
            if is_check {
                let hint = hint!("run ").command(Suggestion::InstallMissing);
                summary.failures.push(difference.hint(hint).in_root("check", name));
            } else if !lacks_packages {
                report.differences.push(OutdatedFile {
                    root: root.name.clone(),
                    message: difference.to_string(),
                });
            }
        }
    }

    Ok(report)
}

/// Extends the hints to run `lock` with "then run `install`", because the check fails until the
/// newly locked packages are installed.
fn add_install_to_lock_hints(summary: &mut Summary) {
    let install = hint!("then run ").command(Suggestion::InstallMissing);
    let modules = summary.modules.iter_mut().filter_map(|module| module.error.as_mut());

    for error in modules.chain(&mut summary.failures).filter(|error| error.is_outdated_lock()) {
        *error = error.clone().map_hints(|hint| hint.and(install.clone()));
    }
}

/// Fails if two root modules have the same data directory, under any name. Each would replace the
/// packages and the module manifest of the other.
pub(crate) fn ensure_separate_data_dirs<'r>(
    roots: impl IntoIterator<Item = &'r RootModule>,
) -> Result<(), Diagnostic> {
    let resolve = |dir: &Path| {
        ResolvedPath::resolve(dir).map_or_else(|_| dir.to_owned(), |resolved| resolved.target)
    };

    let mut owners = BTreeMap::new();
    for root in roots.into_iter().filter(|root| !root.is_unit_or_stack()) {
        // A symlink in the checkout fails later, and only for its own root module.
        let Ok(data_dir) = root.data_dir.checked().map(resolve) else {
            continue;
        };

        if let Some(other) = owners.insert(data_dir.clone(), &root.dir)
            && resolve(other) != resolve(&root.dir)
        {
            let message = format!(
                "`{}` and `{}` have the same data directory `{}`",
                other.user_display(),
                root.dir.user_display(),
                data_dir.user_display()
            );
            let hint = "unset `TF_DATA_DIR`, or set it to a relative path inside the root module";
            return Err(ErrorKind::Local.error(message).hint(hint));
        }
    }

    Ok(())
}

/// Names the providers that are left out, in a fixed order. The tool fails if it needs one.
pub fn note_skipped_providers<'s>(
    context: &RunContext<'_>,
    summaries: impl IntoIterator<Item = &'s Summary>,
) {
    let errors = summaries.into_iter().flat_map(|summary| &summary.optional_failures);
    let causes: BTreeSet<_> = errors.map(|error| with_causes(error)).collect();

    for cause in causes {
        context.note(&format!("note: skipped a provider that only the state may need: {cause}"));
    }
}

/// Says in one line if the run has left anything for `lock` to do.
fn note_needed_lock(context: &RunContext<'_>, results: &[Result<Summary, Diagnostic>]) {
    let succeeded = || results.iter().flatten().filter(|summary| summary.error_kind().is_none());

    if succeeded().any(|summary| summary.needs_lock) {
        let note = hint!(
            "note: the lock files may be incomplete; ",
            Suggestion::lock(),
            " completes them"
        );
        context.suggest(&note);
    } else if let Some(note) = succeeded().find_map(unlocked_modules_note) {
        context.suggest(&note);
    }
}

/// The note for a root module with unlocked modules, unless the run has changed nothing in it.
pub fn unlocked_modules_note(summary: &Summary) -> Option<Hint> {
    let installed = summary.count(Action::Installed) + summary.count_modules(Action::Installed);
    let has_changed = installed > 0 || !summary.written_lock_files.is_empty();
    let has_unlocked = summary.modules.iter().any(|module| module.is_unlocked);

    (has_changed && has_unlocked)
        .then(|| hint!("note: some modules are not locked; ", Suggestion::lock(), " locks them"))
}

/// Says so if a project file has turned a plain `install` into a search that skips the module in the
/// current directory. The user probably expects that module to be installed, as with `init`.
fn note_skipped_current_dir(context: &RunContext<'_>, roots: &[ConfiguredRoot<'_>]) {
    let is_implied_search = context.settings.is_recursive && !context.settings.has_recursive_option;
    let is_current = |root: &ConfiguredRoot<'_>| root.name.as_deref() == Some(".");
    if !is_implied_search || roots.iter().any(is_current) {
        return;
    }

    let names = fs::file_names(&context.dir).unwrap_or_default();
    if names.iter().any(|name| is_configuration_file(name)) {
        context.note(
            "note: the search for root modules has skipped the current directory; to install it, add `--no-recursive`",
        );
    }
}

fn note_units_and_stacks(context: &RunContext<'_>, roots: &[ConfiguredRoot<'_>]) {
    if roots.iter().any(|root| root.module.is_unit()) {
        context.note(
            "note: for Terragrunt units this only fills the cache; use `provender exec -- terragrunt ...`",
        );
    }

    if roots.iter().any(|root| root.module.kind == RootModuleKind::Stack) {
        context.note("note: for Terraform Stacks this only fills the cache");
    }
}
