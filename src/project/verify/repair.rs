//! Repairs what `verify` has found. `--fix` reinstalls providers and modules as they are locked, and
//! changes no lock file. Otherwise one hint covers all lock files that are out of date, and all
//! packages that are not installed yet.

use std::collections::BTreeSet;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, ErrorScope, Hint, LockSuggestion, Suggestion, hint,
};
use provender_foundation::task::run_blocking;
use provender_packages::cache::remove_damaged_packages;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::ChangedFiles;
use provender_packages::provider::LockMode;
use provender_packages::report::{Finding, Fixability, Reporter, VerifyReport, update_locks_hint};

use crate::install::{InstallOptions, LockUpdate, ensure_separate_data_dirs, install_roots};
use crate::roots::{DependencyScope, NamedRoot, RunSummary, SourcePool};

/// Reinstalls packages with findings.
pub(super) struct Reinstaller<'a> {
    pub(crate) context: &'a RunContext<'a>,
    pub(crate) reporter: &'a dyn Reporter,
    pub(crate) roots: &'a [NamedRoot],
    pub(crate) platforms: &'a BTreeSet<Platform>,
}

impl Reinstaller<'_> {
    /// Repairs the findings of `report`, and returns the result of another `check`.
    pub(super) async fn repair(
        &self,
        mut report: VerifyReport,
        check: impl AsyncFn() -> Result<VerifyReport, Diagnostic>,
    ) -> Result<VerifyReport, Diagnostic> {
        ensure_separate_data_dirs(self.roots.iter().map(|root| &root.module))?;

        let is_module = |finding: &Finding| finding.subject.module.is_some();
        let is_fixable = |finding: &Finding| finding.fixability() == Fixability::Automatic;

        let mut failures = Vec::new();
        if report.remaining().any(|finding| is_module(finding) && is_fixable(finding)) {
            // Only the repaired modules say which providers are required.
            report.findings.retain(is_module);
            failures.extend(self.repair_modules(&report.findings).await?);
            report = check().await?.after_fix(&report);
        }

        let providers: Vec<_> = report.remaining().filter(|finding| !is_module(finding)).collect();
        if providers.iter().copied().any(is_fixable) {
            failures.extend(self.repair_providers(&providers).await?);
            report = check().await?.after_fix(&report);
        }

        report.summary.failures.extend(failures);
        Ok(report)
    }

    async fn repair_modules(&self, findings: &[Finding]) -> Result<Vec<Diagnostic>, Diagnostic> {
        let names: BTreeSet<_> = findings.iter().map(|finding| &finding.lock_name).collect();
        let roots: Vec<_> = self.roots.iter().filter(|root| names.contains(&root.name)).collect();

        // Modules are the same on all platforms. Those without a lock entry are already reported,
        // and must not stop the others.
        let options = InstallOptions {
            lock_mode: LockMode::Keep,
            scope: DependencyScope::Modules,
            ..self.install_options()
        };
        self.reinstall(&roots, &[options]).await
    }

    async fn repair_providers(&self, findings: &[&Finding]) -> Result<Vec<Diagnostic>, Diagnostic> {
        let changed = findings.iter().copied().filter(|finding| finding.actual.is_some());
        let damaged: Vec<_> = changed.filter_map(Finding::package).collect();
        if !damaged.is_empty()
            && let Some(cache) = self.context.writable_cache()
        {
            run_blocking(move || remove_damaged_packages(&cache, &damaged)).await?;
        }

        let locked = self.roots.iter().filter(|root| root.module.lock_files.providers.exists());
        let runs = self.platforms.iter().map(|platform| InstallOptions {
            platform: platform.clone(),
            lock_mode: LockMode::Locked,
            scope: DependencyScope::Providers,
            ..self.install_options()
        });
        self.reinstall(&locked.collect::<Vec<_>>(), &runs.collect::<Vec<_>>()).await
    }

    fn install_options(&self) -> InstallOptions {
        InstallOptions {
            lock_update: LockUpdate::LikeInit,
            changed_files: ChangedFiles::MoveAside,
            ..InstallOptions::new(self.context)
        }
    }

    async fn reinstall(
        &self,
        roots: &[&NamedRoot],
        runs: &[InstallOptions],
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        // A unit takes its settings from its own directory, not from its downloaded source.
        let mut dirs = Vec::new();
        let mut copies = Vec::new();
        for NamedRoot { name, module: root } in roots {
            if let Some(working_copy) = root.working_copy() {
                dirs.push((root.dir.as_path(), root.tool));
                copies.push(NamedRoot { name: name.clone(), module: working_copy });
            }
        }

        let sources = SourcePool::new(self.context, dirs, FetchRules::INSTALL)?;
        let cache = self.context.writable_cache();
        let downloader = sources.downloader(self.reporter, cache.as_ref());

        let mut failures = Vec::new();
        for options in runs {
            let roots = sources.attach(copies.iter().cloned());
            let results = Box::pin(install_roots(&roots, options, &downloader)).await;

            let installed = RunSummary::new("install", &roots, results);
            failures
                .extend(installed.roots.into_iter().flat_map(|root| root.summary.into_errors()));
        }

        Ok(failures)
    }
}

/// The command to suggest for units, since only Terragrunt updates the configuration in a working
/// copy.
const INIT_UNIT: &str = "`provender exec -- terragrunt init` in each affected unit";

/// Reports missing lock files as ordinary differences if `lock` has to run anyway. They then do not
/// suggest that the user is in the wrong directory.
pub(super) fn merge_missing_lock_files(report: &mut VerifyReport) {
    if !report.needs_lock() {
        return;
    }

    for error in &mut report.summary.failures {
        if error.is_outdated_lock() && error.kind() == ErrorKind::Local {
            let difference = error.clone().with_kind(ErrorKind::Difference);
            *error = difference.map_hints(|_| update_locks_hint(LockSuggestion::repair()));
        }
    }
}

/// Adds the commands that repair an installation.
pub(super) fn add_repair_hints(
    report: &mut VerifyReport,
    roots: &[NamedRoot],
    platforms: &BTreeSet<Platform>,
) {
    let install = |text| install_hint(text, report, roots, platforms);
    let only_install = install("run ");
    let then_install = install("then run ");
    let lacks_packages = report.remaining().any(|finding| finding.needs_install);

    for finding in &mut report.findings {
        finding.hint = if finding.needs_lock()
            && let Some(platform) = &finding.subject.platform
        {
            let hint = unlocked_platform_hint(platform);
            Some(if lacks_packages { hint.and(then_install.clone()) } else { hint })
        } else if finding.needs_lock() {
            Some(update_locks_hint(LockSuggestion::repair()).and(then_install.clone()))
        } else if finding.needs_install {
            Some(only_install.clone())
        } else {
            (finding.kind.fixability() == Fixability::Automatic).then(|| {
                hint!("after finding the cause, run ").command(Suggestion::RepairInstalled)
            })
        };
    }

    for error in &mut report.summary.failures {
        if error.is_outdated_lock() && error.kind() == ErrorKind::Difference {
            *error = error.clone().map_hints(|hint| hint.and(then_install.clone()));
        }
    }
}

/// The hint for an installed package without a locked `h1:`. Only the registry can tell a hash that
/// somebody has changed from that of another platform, and `lock` would keep both.
fn unlocked_platform_hint(platform: &Platform) -> Hint {
    hint!("look for a changed hash with ", Suggestion::VerifyPublished, "; if there is none, run ")
        .command(LockSuggestion::repair().platform(platform))
        .text(" and commit the result")
}

/// `text`, and the command that installs the locked packages in all root modules that lack some.
fn install_hint(
    text: &str,
    report: &VerifyReport,
    roots: &[NamedRoot],
    platforms: &BTreeSet<Platform>,
) -> Hint {
    let names = outdated_roots(report);
    let outdated = roots.iter().filter(|root| names.contains(&root.name));
    let (units, others): (Vec<_>, Vec<_>) = outdated.partition(|root| root.module.is_unit());
    if others.is_empty() {
        return hint!("{text}{INIT_UNIT}");
    }

    // `install` takes one platform, and only fills the cache for a stack.
    let needs_fix = platforms.len() > 1 || others.iter().any(|root| root.module.is_unit_or_stack());
    let command = if needs_fix { Suggestion::RepairInstalled } else { Suggestion::InstallMissing };

    let hint = Hint::from(text).command(command);
    if units.is_empty() { hint } else { hint.text(format_args!(", and {INIT_UNIT}")) }
}

/// The names of the root modules that need `lock` or `install`.
fn outdated_roots(report: &VerifyReport) -> BTreeSet<Option<String>> {
    let findings =
        report.remaining().filter(|finding| finding.needs_install || finding.needs_lock());
    let mut names: BTreeSet<_> = findings.map(|finding| finding.lock_name.clone()).collect();

    for error in report.outdated_lock_errors() {
        names.insert(if let Some(ErrorScope::Root { dir, .. }) = error.scope() {
            Some(dir.clone())
        } else {
            None
        });
    }
    names
}
