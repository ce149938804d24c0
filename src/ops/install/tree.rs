//! `install` without addresses: installs root modules in one run, as `init` does for one of them.
//!
//! The packages of all root modules share one limit on parallel work. Each lock file follows the
//! rules of its own root module, and is written as soon as the packages of that root module are
//! installed, whatever happens to the others.

use std::collections::BTreeMap;
use std::path::Path;

use tokio::task::yield_now;

use crate::address::Platform;
use crate::config::RootModule;
use crate::disk::{self, RootedPath};
use crate::document::PackageId;
use crate::failure::Diagnostic;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::install::site::Site;
use crate::ops::install::tree_packages::{Needs, install_packages};
use crate::ops::modules::install::ModuleInstaller;
use crate::ops::roots::account::{select_all, warn_of_lost_platforms};
use crate::ops::{Fetcher, Kinds, LockMode, SourcedRoot, Summary};
use crate::store::Siblings;

#[derive(Debug)]
pub struct InstallTreeRequest<'s> {
    /// The root modules, in the order of reports.
    pub roots: Vec<SourcedRoot<'s>>,
    pub platform: Platform,
    /// How strictly each lock file applies.
    pub lock_mode: LockMode,
    /// How many packages are processed at once.
    pub jobs: usize,
    pub kinds: Kinds,
}

/// Removes leftovers of killed runs without a cache from data directories.
fn remove_leftovers(data_dirs: &[RootedPath]) {
    for dir in data_dirs.iter().filter(|dir| dir.unchecked().is_dir()) {
        if let Err(error) = disk::remove_stale_temps(dir) {
            tracing::info!("{error}: {}", error.source);
        }
    }
}

/// Installs the modules and providers that the root modules require, and writes their lock files.
/// If a provider of a root module fails, its lock file does not change (facts/providers 5.9), but
/// the others are not affected.
///
/// There is one result for each root module. It is an error only if the whole root module fails.
pub async fn install_tree(
    fetcher: &Fetcher<'_>,
    request: &InstallTreeRequest<'_>,
) -> Vec<Result<Summary, Diagnostic>> {
    let dirs: Vec<_> = request.roots.iter().map(|root| root.module.data_dir.clone()).collect();
    on_blocking_pool(move || remove_leftovers(&dirs)).await;
    let sites = prepare(fetcher, request).await;
    let readable: Vec<_> = sites.iter().filter_map(|site| site.as_ref().ok()).collect();
    let needs = select(&readable, request).await;
    for site in &readable {
        // A root module without requirements may still have to update its lock file.
        site.close_if_complete().await;
    }
    install_packages(&readable, needs, fetcher, request.jobs).await;
    let accounts: Vec<_> = readable.iter().map(|site| &site.account).collect();
    warn_of_lost_platforms(&accounts);
    let sites = sites.into_iter();
    sites.map(|site| site.map(|site| site.account.into_summary())).collect()
}

/// Reads all root modules, and installs their modules.
async fn prepare<'a>(
    fetcher: &'a Fetcher<'_>,
    request: &'a InstallTreeRequest<'_>,
) -> Vec<Result<Site<'a>, Diagnostic>> {
    let mut sites = Vec::new();
    let mut installers = Vec::new();
    let mut occupants: BTreeMap<&RootedPath, &RootModule> = BTreeMap::new();
    let mut siblings: BTreeMap<&Path, Siblings> = BTreeMap::new();
    for root in &request.roots {
        let root_module = &root.module;
        let modules = match request.kinds {
            Kinds::Providers => Ok(None),
            Kinds::All | Kinds::Modules => {
                let installer = installer_for(root, &mut installers, fetcher, request.jobs);
                let occupant = occupants.get(&root_module.data_dir).copied();
                installer.install(root_module, occupant, request.lock_mode).await.map(Some)
            }
        };
        if let Ok(Some(modules)) = &modules
            && !modules.outcomes.is_empty()
        {
            occupants.insert(&root_module.data_dir, root_module);
        }
        let siblings = siblings.entry(root_module.repository.dir()).or_default().clone();
        let prepare = |modules| Site::prepare(root, request, modules, siblings, fetcher.reporter);
        sites.push(modules.and_then(prepare));
        // Reading blocks, so this gives the runtime a chance to notice an interruption.
        yield_now().await;
    }
    sites
}

/// The installer for the module origins of `root`. Root modules with the same origins share it, so
/// that each package is fetched only once.
fn installer_for<'i, 'a: 'i>(
    root: &'i SourcedRoot<'a>,
    installers: &'i mut Vec<ModuleInstaller<'a>>,
    fetcher: &'a Fetcher<'_>,
    jobs: usize,
) -> &'i ModuleInstaller<'a> {
    let known = installers.iter().position(|it| std::ptr::eq(it.origins(), root.modules));
    let number = known.unwrap_or_else(|| {
        installers.push(ModuleInstaller::new(root.modules, jobs, fetcher));
        installers.len() - 1
    });
    &installers[number]
}

/// Selects the packages, each with the root modules that need it.
async fn select<'a>(sites: &[&'a Site<'a>], request: &InstallTreeRequest<'_>) -> Needs<'a> {
    let accounts: Vec<_> = sites.iter().map(|site| &site.account).collect();
    let mut needs = Needs::new();
    for (number, addr, version) in select_all(&accounts, request.jobs).await {
        if accounts[number].expect_package() {
            let id = PackageId { addr, version, platform: request.platform.clone() };
            needs.entry(id).or_default().push(sites[number]);
        }
    }
    needs
}
