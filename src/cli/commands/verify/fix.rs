//! `verify --fix`: repairs mirrors and reinstalls packages.

use std::collections::BTreeSet;

use crate::address::Platform;
use crate::cache::remove_damaged_packages;
use crate::cli::commands::verify::target::NamedRoot;
use crate::cli::output::ProgressReporter;
use crate::cli::session::{Clients, Purpose, RootSources, Session};
use crate::configuration::RootModule;
use crate::diagnostic::Diagnostic;
use crate::fs::run_blocking;
use crate::lockfile::LOCK_FILE_NAME;
use crate::mirror::Mirror;
use crate::mirror::providers::{PresentCheck, ProviderMirror, ProviderOptions};
use crate::mirror::trust::TrustPolicy;
use crate::mirror::verify::{MirrorRepairer, Repairs};
use crate::module::remove_install_records;
use crate::project::{
    DependencyScope, InstallRequest, RootsSummary, UnusedLocks, ensure_separate_data_dirs,
    install_roots,
};
use crate::provider::{LockMode, ProviderFetcher};
use crate::report::{Finding, Fixability, Summary, VerifyReport};

pub(crate) struct Fixer<'a> {
    pub(crate) session: &'a Session<'a>,
    pub(crate) trust: TrustPolicy,
    pub(crate) reporter: &'a ProgressReporter,
}

impl Fixer<'_> {
    /// Repairs the providers and modules of a mirror. Returns the errors of those that failed.
    pub(crate) async fn repair_mirror(
        &self,
        mirror: &Mirror,
        repairs: Repairs,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let clients = self.session.clients(Purpose::PublishOnRequest)?;
        let cache = self.session.existing_cache();
        let fetcher = clients.fetcher(self.reporter, cache.as_ref());
        let repairer = MirrorRepairer {
            mirror,
            trust: &self.trust,
            providers: &self.provider_mirror(mirror, &clients, &fetcher),
            modules: &clients.modules,
            temp_dir: &self.session.temp_dir(),
        };
        Ok(repairer.apply(repairs).await)
    }

    /// Mirrors the locked packages that are missing or damaged in a mirror.
    pub(crate) async fn add_locked_packages(
        &self,
        mirror: &Mirror,
        verification: &VerifyReport,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let clients = self.session.clients(Purpose::Publish { keys: None })?;
        let cache = self.session.existing_cache();
        let fetcher = clients.fetcher(self.reporter, cache.as_ref());
        let fixable =
            verification.remaining().filter(|it| it.fixability() == Fixability::Automatic);
        let packages = fixable.filter_map(Finding::package).collect();
        let providers = self.provider_mirror(mirror, &clients, &fetcher);
        Ok(collect_errors(providers.mirror_packages(packages).await))
    }

    fn provider_mirror<'a>(
        &'a self,
        mirror: &'a Mirror,
        clients: &'a Clients,
        fetcher: &'a ProviderFetcher<'a>,
    ) -> ProviderMirror<'a> {
        let (check, jobs) = (PresentCheck::Bytes, self.session.settings.jobs);
        let options = ProviderOptions { check, jobs, ..ProviderOptions::default() };
        ProviderMirror { mirror, source: &*clients.source, fetcher, trust: &self.trust, options }
    }

    /// Reinstalls the providers and modules with findings, as locked, without changing the lock
    /// files.
    pub(crate) async fn reinstall(
        &self,
        modules: &[NamedRoot],
        platforms: &BTreeSet<Platform>,
        verification: &VerifyReport,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let needs_reinstall = |finding: &Finding| finding.fixability() == Fixability::Automatic;
        let any_needs_reinstall = |for_modules: bool| {
            let mut to_install = verification.findings.iter().filter(|it| needs_reinstall(it));
            to_install.any(|it| it.subject.module.is_some() == for_modules)
        };
        ensure_separate_data_dirs(modules.iter().map(|(_, module)| module))?;

        let mut failures = Vec::new();
        if any_needs_reinstall(true) {
            // Modules without a lock entry are already reported, and must not stop the others.
            // Modules are the same on all platforms, so one platform is enough.
            let one_platform = platforms.iter().take(1).cloned().collect();
            let has_findings = |name: &Option<String>| {
                verification
                    .findings
                    .iter()
                    .any(|it| it.subject.module.is_some() && it.lock_name == *name)
            };
            let roots: Vec<_> = modules.iter().filter(|(name, _)| has_findings(name)).collect();
            for installed in roots.iter().filter_map(|(_, module)| module.working_copy()) {
                remove_install_records(&installed)?;
            }

            failures.extend(
                self.reinstall_scope(
                    &roots,
                    &one_platform,
                    DependencyScope::Modules,
                    LockMode::Keep,
                )
                .await?,
            );
        }
        if any_needs_reinstall(false) {
            let damaged = verification.findings.iter().filter(|it| it.actual.is_some());
            let damaged: Vec<_> = damaged.filter_map(Finding::package).collect();
            if let Some(cache) = self.session.writable_cache().filter(|_| !damaged.is_empty()) {
                run_blocking(move || remove_damaged_packages(&cache, &damaged)).await?;
            }
            let is_locked = |module: &RootModule| module.dir.join(LOCK_FILE_NAME).is_file();
            let roots: Vec<_> = modules.iter().filter(|(_, module)| is_locked(module)).collect();
            let installed = self.reinstall_scope(
                &roots,
                platforms,
                DependencyScope::Providers,
                LockMode::Locked,
            );
            failures.extend(installed.await?);
        }
        Ok(failures)
    }

    async fn reinstall_scope(
        &self,
        modules: &[&NamedRoot],
        platforms: &BTreeSet<Platform>,
        scope: DependencyScope,
        lock_mode: LockMode,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        // A unit's settings are those of its own directory, not those of its downloaded source.
        let mut dirs = Vec::new();
        let mut roots = Vec::new();
        for (name, module) in modules {
            if let Some(working_copy) = module.working_copy() {
                dirs.push((module.dir.as_path(), module.tool));
                roots.push((name.clone(), working_copy));
            }
        }

        let sources = RootSources::new(self.session, dirs, Purpose::Install)?;
        let cache = self.session.writable_cache();
        let fetcher = sources.fetcher(self.reporter, cache.as_ref());

        let mut failures = Vec::new();
        for platform in platforms {
            let request = InstallRequest {
                roots: sources.attach(roots.iter().cloned()),
                platform: platform.clone(),
                lock_mode,
                unused_locks: UnusedLocks::Remove,
                link_mode: self.session.cache.link_mode,
                jobs: self.session.settings.jobs,
                scope,
                temp_dir: self.session.temp_dir(),
            };
            let results = install_roots(&fetcher, &request).await;
            let tree = RootsSummary::new("install", &request.roots, results);
            failures.extend(tree.roots.into_iter().flat_map(|root| collect_errors(root.summary)));
        }
        Ok(failures)
    }
}

fn collect_errors(summary: Summary) -> Vec<Diagnostic> {
    let package_errors = summary.packages.into_iter().filter_map(|it| it.error);
    let module_errors = summary.modules.into_iter().filter_map(|it| it.error);
    package_errors.chain(module_errors).chain(summary.failures).collect()
}
