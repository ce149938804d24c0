//! `install` for the root modules of a run.

use std::time::{Duration, Instant};

use serde::Serialize;

use provender_configuration::RootKind;
use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::{Purpose, RunContext};
use provender_packages::module::ChangedFiles;
use provender_packages::provider::LockMode;

use crate::install::request::InstallRequest;
use crate::install::roots::{ensure_separate_data_dirs, install_roots};
use crate::resolve::UnusedEntries;
use crate::roots::{
    DependencyScope, RootContext, RootsSummary, SearchMode, SelectedRoots, update_copies,
};

/// What to install in each root module.
#[derive(Debug)]
pub struct InstallOptions {
    pub platform: Platform,
    pub lock_mode: LockMode,
    pub scope: DependencyScope,
}

impl InstallOptions {
    /// The request for `roots`, with the settings of the run.
    pub(crate) fn request<'s>(
        &self,
        context: &RunContext<'_>,
        roots: Vec<RootContext<'s>>,
    ) -> InstallRequest<'s> {
        InstallRequest {
            roots,
            platform: self.platform.clone(),
            lock_mode: self.lock_mode,
            unused_entries: UnusedEntries::RemoveIfSafe,
            changed_files: ChangedFiles::Keep,
            link_mode: context.cache.link_mode,
            jobs: context.settings.jobs,
            scope: self.scope,
            temp_dir: context.temp_dir(),
        }
    }
}

/// What `install` has done in each root module.
#[derive(Debug, Serialize)]
pub struct InstallReport {
    #[serde(flatten)]
    pub roots: RootsSummary,
    #[serde(skip)]
    pub duration: Duration,
}

/// Installs the modules and providers of the run's root modules.
///
/// Fails if the search for root modules fails, the settings are invalid, two root modules share a
/// data directory, or the only one cannot be read. Other failures are in the report.
pub async fn install(
    context: &RunContext<'_>,
    options: &InstallOptions,
) -> Result<InstallReport, Diagnostic> {
    let start = Instant::now();
    let is_locked = options.lock_mode == LockMode::Locked;
    if options.lock_mode == LockMode::Upgrade {
        context.note_configured_mirror();
    }

    let mode = SearchMode::strict_if(is_locked);
    let found = SelectedRoots::find(context, mode, Purpose::Install).await?;
    let reporter = context.reporter();
    let cache = context.writable_cache();
    let fetcher = found.fetcher(&*reporter, cache.as_ref());

    let request = options.request(context, found.with_sources(context).await);
    ensure_separate_data_dirs(request.roots.iter().map(|root| &root.module))?;

    let markers = (!is_locked).then(|| found.mark_assumed_roots(context));
    let results = Box::pin(install_roots(&fetcher, &request)).await;
    update_copies(context, request.roots.iter().map(|root| &root.module)).await;
    note_cache_only_roots(context, &request.roots);

    let is_unreadable = matches!(results[..], [Err(_)]) && !context.settings.has_many_roots();
    let mut roots = RootsSummary::new("install", &request.roots, results);
    roots.explain_other_tools(context, &request.roots);

    if is_unreadable {
        return Err(roots.roots.remove(0).summary.failures.remove(0));
    }
    if let (Some(markers), None) = (markers, roots.exit_code()) {
        markers.remove();
    }

    Ok(InstallReport { roots, duration: start.elapsed() })
}

fn note_cache_only_roots(context: &RunContext<'_>, roots: &[RootContext<'_>]) {
    if roots.iter().any(|root| root.module.is_unit()) {
        context.note(
            "note: for Terragrunt units this only fills the cache; use `provender exec -- terragrunt ...`",
        );
    }

    if roots.iter().any(|root| root.module.kind == RootKind::Stack) {
        context.note("note: for Terraform Stacks this only fills the cache");
    }
}
