//! `--fix` of `provender verify`: sets up the network access to download and install packages.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::address::Platform;
use crate::commands::context::Context;
use crate::commands::package_sources::PackagesFrom;
use crate::commands::roots::networks;
use crate::config::{RootModule, temp_dir};
use crate::document::LOCK_FILE_NAME;
use crate::failure::Diagnostic;
use crate::http::Purpose;
use crate::ops::module_mirror::{MirrorModulesRequest, fix_modules};
use crate::ops::{
    Finding, FixMirrorRequest, InstallTreeRequest, Kinds, LockMode, MissingPackages, Remedy,
    Summary, TreeSummary, Verification, fix_mirror, install_tree,
};
use crate::store::{MirrorStore, ProofRules};
use crate::ui::ProgressReporter;

pub(super) struct Fixing<'a> {
    pub(super) context: &'a Context<'a>,
    pub(super) rules: Arc<ProofRules>,
    pub(super) reporter: &'a ProgressReporter,
}

impl Fixing<'_> {
    /// Repairs a mirror.
    pub(super) async fn mirror(
        &self,
        store: &MirrorStore,
        missing: MissingPackages,
        found: &Verification,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let purpose = match missing {
            MissingPackages::Recorded => Purpose::Mended,
            // The packages to download are named by the user's lock files.
            MissingPackages::All => Purpose::Published,
        };
        let network = self.context.network_for(purpose, PackagesFrom::Registries, None)?;
        let cache = self.context.cache_to_read();
        let fetcher = network.fetcher(self.reporter, cache.as_ref());
        let request = FixMirrorRequest {
            // A clone would show until the end of the program that this run is changing the mirror.
            store: MirrorStore::in_tree(Arc::clone(store.tree()))
                .judged_by(Arc::clone(&self.rules)),
            signers: self.context.signer_files(None),
            missing,
            tool: self.context.tool,
            jobs: self.context.jobs,
        };
        let mut failures = fix_mirror(&*network.source, &fetcher, &request, found).await;
        let temporary = temp_dir(self.context.environment);
        let of_modules =
            MirrorModulesRequest::of_nothing(self.context.tool, self.context.jobs, temporary);
        let (origins, store) = (&network.modules, &request.store);
        failures.extend(fix_modules(origins, store, self.reporter, &of_modules, found).await);
        Ok(failures)
    }

    /// Reinstalls the providers and modules with findings, as locked, without changing the lock
    /// files.
    pub(super) async fn install(
        &self,
        modules: &[(Option<String>, RootModule)],
        platforms: &BTreeSet<Platform>,
        found: &Verification,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let is_to_install = |finding: &Finding| finding.remedy() == Remedy::Mend;
        let is_found = |of_modules: bool| {
            let mut to_install = found.findings.iter().filter(|it| is_to_install(it));
            to_install.any(|it| it.subject.module.is_some() == of_modules)
        };
        let mut failures = Vec::new();
        if is_found(true) {
            // Modules without a lock entry are already reported, and must not stop the others.
            // Modules are the same on all platforms, so one platform is enough.
            let one = platforms.iter().take(1).cloned().collect();
            let has_findings = |name: &Option<String>| {
                found.findings.iter().any(|it| it.subject.module.is_some() && it.lock == *name)
            };
            let roots: Vec<_> = modules.iter().filter(|(name, _)| has_findings(name)).collect();
            failures.extend(self.install_kind(&roots, &one, Kinds::Modules, LockMode::Keep).await?);
        }
        if is_found(false) {
            let is_locked = |module: &RootModule| module.dir.join(LOCK_FILE_NAME).is_file();
            let roots: Vec<_> = modules.iter().filter(|(_, module)| is_locked(module)).collect();
            let installed =
                self.install_kind(&roots, platforms, Kinds::Providers, LockMode::Locked);
            failures.extend(installed.await?);
        }
        Ok(failures)
    }

    async fn install_kind(
        &self,
        modules: &[&(Option<String>, RootModule)],
        platforms: &BTreeSet<Platform>,
        kinds: Kinds,
        lock_mode: LockMode,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let mut failures = Vec::new();
        let tools = modules.iter().map(|(_, module)| module.tool);
        let networks = networks(self.context, tools, PackagesFrom::Methods)?;
        let cache = self.context.cache_to_fill();
        for platform in platforms {
            let roots = modules.iter().filter_map(|(name, module)| {
                Some(networks.get(&module.tool)?.sourced(name.clone(), module.clone()))
            });
            let request = InstallTreeRequest {
                roots: roots.collect(),
                platform: platform.clone(),
                lock_mode,
                jobs: self.context.jobs,
                kinds,
            };
            let Some(network) = networks.values().next() else {
                continue;
            };
            let fetcher = network.fetcher(self.reporter, cache.as_ref());
            let results = install_tree(&fetcher, &request).await;
            let tree = TreeSummary::of("install", &request.roots, results);
            failures.extend(tree.roots.into_iter().flat_map(|root| errors(root.summary)));
        }
        Ok(failures)
    }
}

fn errors(summary: Summary) -> Vec<Diagnostic> {
    let of_packages = summary.packages.into_iter().filter_map(|it| it.error);
    let of_modules = summary.modules.into_iter().filter_map(|it| it.error);
    of_packages.chain(of_modules).chain(summary.failures).collect()
}
