//! `install` without addresses: installs root modules in one run, as `init` does for one of them.
//!
//! The packages of all root modules share one limit on parallel work. Each lock file follows the
//! rules of its own root module, and is written as soon as the packages of that root module are
//! installed, whatever happens to the others.

use std::collections::BTreeMap;
use std::path::Path;

use provender_configuration::RootModule;
use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs;
use provender_foundation::fs::ConfinedPath;
use provender_foundation::task::run_blocking;
use provender_packages::cache::PackageCache;
use provender_packages::provider::{HardlinkPool, LockMode, ProviderDownloader, ProvidersDir};
use provender_packages::report::{Summary, WriteMode};

use crate::install::modules::BatchInstaller;
use crate::install::options::{InstallRequest, LockUpdate};
use crate::install::packages::{PackagesToInstall, install_providers};
use crate::install::pending::PendingInstall;
use crate::lock::{LockOptions, NeededPackages, PlatformDetector, hash_packages, needed_packages};
use crate::resolve::{
    Batch, KeptProviders, LockDiff, ParsePurpose, ProviderSelection, RootBatcher, select_providers,
};
use crate::roots::{ConfiguredRoot, HashCommand, read_locks, warn_about_written_locks};

/// Installs the modules and providers that the root modules require, and writes their lock files.
/// If a provider of a root module fails, its lock file does not change (facts/providers 5.9), but
/// the others are not affected.
///
/// There is one result for each root module. Failures of single packages are in its summary.
///
/// Fails if a root module cannot be read or resolved as a whole, but only in its own result.
pub async fn install_roots(
    downloader: &ProviderDownloader<'_>,
    request: &InstallRequest<'_>,
) -> Vec<Result<Summary, Diagnostic>> {
    let writes = request.write_mode == WriteMode::Write;
    if writes {
        let dirs: Vec<_> = request.roots.iter().map(|root| root.module.data_dir.clone()).collect();
        run_blocking(move || remove_stale_temps(&dirs)).await;
    }

    let installs = prepare_roots(downloader, request).await;
    if request.lock_mode == LockMode::Locked {
        let mut kept = KeptProviders::default();
        for PendingInstall { state, .. } in installs.iter().flatten() {
            kept.add(state.root, &LockDiff::new(&state.resolved, request.unused_entries));
        }
        kept.note(downloader.reporter);
    }

    let installs = select_versions(installs, request).await;

    let readable: Vec<_> = installs.iter().filter_map(|install| install.as_ref().ok()).collect();
    let packages = register_packages(&readable, request);
    let other_platforms = Box::pin(OtherPlatforms::find(&readable, downloader, request)).await;
    for install in &readable {
        // A root module without requirements may still have to update its lock file.
        install.finish_if_complete().await;
    }

    install_providers(&readable, packages.clone(), downloader, request.jobs).await;
    Box::pin(other_platforms.hash(&readable, downloader)).await;

    for (id, installs) in packages {
        for install in installs {
            install.replace_forbidden_links(&id, downloader.cache).await;
        }
    }

    for (root, install) in request.roots.iter().zip(&installs) {
        if writes
            && !root.module.is_cache_only()
            && !install.as_ref().is_ok_and(PendingInstall::is_complete)
        {
            break_unlocked_links(&root.module, downloader.cache).await;
        }
    }

    let states: Vec<_> = readable.iter().map(|install| &install.state).collect();
    warn_about_written_locks(&states);

    let installs = installs.into_iter();
    installs.map(|install| install.map(|install| install.state.into_summary())).collect()
}

/// Removes the temporary files that killed runs without a cache have left in data directories.
fn remove_stale_temps(data_dirs: &[ConfinedPath]) {
    for dir in data_dirs.iter().filter(|dir| dir.unchecked().is_dir()) {
        if let Err(error) = fs::remove_stale_temps(dir) {
            tracing::info!("{error}: {}", error.source);
        }
    }
}

/// Reads all root modules, and installs their modules.
async fn prepare_roots<'a>(
    downloader: &'a ProviderDownloader<'_>,
    request: &'a InstallRequest<'_>,
) -> Vec<Result<PendingInstall<'a>, Diagnostic>> {
    let reporter = downloader.reporter;
    let installer = BatchInstaller::new(downloader, request);
    let mut hardlink_pools: BTreeMap<&Path, HardlinkPool> = BTreeMap::new();

    let prepare = async |batch: Batch<'a, ConfiguredRoot<'a>>| {
        let roots: Vec<_> = batch.iter().map(|(root, _)| *root).collect();
        let results = installer.install(batch).await;

        let mut installs = Vec::new();
        for (root, result) in roots.into_iter().zip(results) {
            let pool = hardlink_pools.entry(root.module.repository.dir()).or_default().clone();
            installs.push(match result {
                Ok(modules) => {
                    PendingInstall::prepare(root, request, modules, pool, reporter).await
                }
                Err(error) => Err(error),
            });
        }
        installs
    };

    let driver = RootBatcher { scope: request.scope, purpose: ParsePurpose::Install, reporter };
    driver.run(&request.roots, |root| &root.module, prepare).await
}

async fn select_versions<'a>(
    installs: Vec<Result<PendingInstall<'a>, Diagnostic>>,
    request: &InstallRequest<'_>,
) -> Vec<Result<PendingInstall<'a>, Diagnostic>> {
    let readable = installs.iter().flatten().map(|install| ProviderSelection {
        root: install.state.root,
        overrides: &install.overrides,
        resolved: &install.state.resolved,
        constraints: install.constraints.clone(),
    });
    let mut selections = select_providers(readable.collect(), request.jobs).await.into_iter();

    let mut next = || selections.next().expect("each readable root module has one");
    installs.into_iter().map(|install| Ok(install?.with_selection(next()))).collect()
}

/// The selected packages, each with the root modules that need it.
fn register_packages<'a>(
    installs: &[&'a PendingInstall<'a>],
    request: &InstallRequest<'_>,
) -> PackagesToInstall<'a> {
    let mut packages = PackagesToInstall::new();
    for &install in installs {
        for (addr, version) in install.state.selected_versions() {
            if install.state.add_pending_package() {
                let platform = request.platform.clone();
                let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
                packages.entry(id).or_default().push(install);
            }
        }
    }

    packages
}

/// The packages that new lock entries need besides the installed ones. Their root modules write no
/// lock file before [`Self::hash`].
pub(super) struct OtherPlatforms<'a> {
    packages: NeededPackages<'a>,
    options: LockOptions,
}

impl<'a> OtherPlatforms<'a> {
    pub(super) async fn find(
        installs: &[&'a PendingInstall<'a>],
        downloader: &ProviderDownloader<'_>,
        request: &InstallRequest<'_>,
    ) -> Self {
        let options = LockOptions {
            write_mode: request.write_mode,
            is_check: false,
            requires_all_platforms: false,
            jobs: request.jobs,
            temp_dir: request.temp_dir.clone(),
        };

        let mut changed = Vec::new();
        for install in installs {
            let state = &install.state;
            if install.lock_update == LockUpdate::LikeInit || !install.writes_data_dir() {
                continue;
            }

            let locks = &state.resolved.locks().on_disk.providers;
            for (addr, version) in state.selected_versions() {
                if !state.has_failed()
                    && locks.get(addr).is_none_or(|lock| lock.version != *version)
                {
                    changed.push((state, addr, version));
                }
            }
        }

        let locked_platforms = PlatformDetector::new(downloader, &options);
        let packages =
            needed_packages(changed, Some(&request.platform), &options, &locked_platforms).await;
        Self { packages, options }
    }

    /// Adds the hashes to the new entries, and writes the lock files that have waited for them.
    pub(super) async fn hash(
        mut self,
        installs: &[&PendingInstall<'_>],
        downloader: &ProviderDownloader<'_>,
    ) {
        let mut waiting = installs.to_vec();
        waiting.retain(|install| install.state.has_pending_packages());

        self.packages.retain(|_, states| !states.iter().all(|state| state.has_failed()));
        hash_packages(self.packages, HashCommand::Install, downloader, &self.options).await;

        for install in waiting {
            install.finish_if_complete().await;
        }
    }
}

/// Replaces hard links with copies for packages whose hashes are not locked after a failure. A
/// later `init` would unpack over these files, which other root modules share.
async fn break_unlocked_links(root: &RootModule, cache: Option<&PackageCache>) {
    // The tools install nothing with a broken lock file.
    let Ok(locks) = read_locks(root) else { return };
    let providers_dir = ProvidersDir::new(root.data_dir.join("providers"));
    let cache = cache.cloned();

    let result =
        run_blocking(move || providers_dir.break_unlocked_links(&locks, cache.as_ref())).await;
    if let Err(error) = result {
        tracing::warn!("{error}: {}", error.source);
    }
}
