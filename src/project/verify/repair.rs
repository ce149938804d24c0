//! `verify --fix`: reinstalls providers and modules as they are locked. Lock files do not change.

use std::collections::BTreeSet;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::run_blocking;
use provender_packages::cache::remove_damaged_packages;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::ChangedFiles;
use provender_packages::provider::LockMode;
use provender_packages::report::{Finding, Fixability, Reporter, VerifyReport};

use crate::install::{InstallOptions, LockUpdate, ensure_separate_data_dirs, install_roots};
use crate::resolve::NamedRoot;
use crate::roots::{DependencyScope, RunSummary, SourcePool};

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
