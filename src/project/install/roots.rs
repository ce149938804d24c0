//! `install` without addresses: installs root modules in one run, as `init` does for one of them.
//!
//! The packages of all root modules share one limit on parallel work. Each lock file follows the
//! rules of its own root module, and is written as soon as the packages of that root module are
//! installed, whatever happens to the others.

use std::collections::BTreeMap;
use std::path::Path;

use provender_configuration::RootModule;
use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs;
use provender_foundation::task::{boxed, run_blocking};
use provender_packages::cache::PackageCache;
use provender_packages::provider::{HardlinkPool, ProviderDownloader, ProvidersDir};
use provender_packages::report::{Destination, Reporter, Summary, WriteMode};

use crate::install::lock_files::write_locks_if_finished;
use crate::install::modules::BatchInstaller;
use crate::install::options::{InstallOptions, LockUpdate};
use crate::install::packages::{PackagesToInstall, install_providers_and_write_locks};
use crate::install::pending::PendingInstall;
use crate::lock::{NeededPackages, PlatformDetector, hash_packages, needed_packages};
use crate::resolve::{
    Batch, ParsePurpose, ProviderSelection, note_kept_providers, run_in_batches, select_providers,
};
use crate::roots::{ConfiguredRoot, HashCommand, read_locks, report_written_locks};

/// Installs the modules and providers that the root modules require, and writes their lock files.
/// If a provider of a root module fails, its lock file does not change (facts/providers 5.9), but
/// the others are not affected.
///
/// There is one result for each root module. Failures of single packages are in its summary.
///
/// Fails if a root module cannot be read or resolved as a whole, but only in its own result.
#[boxed(?Send)]
pub async fn install_roots(
    roots: &[ConfiguredRoot<'_>],
    options: &InstallOptions,
    downloader: &ProviderDownloader<'_>,
) -> Vec<Result<Summary, Diagnostic>> {
    let ProviderDownloader { cache, reporter, .. } = *downloader;
    if options.write_mode == WriteMode::Write {
        // A killed run without a cache has left its downloads in a data directory.
        let dirs: Vec<_> = roots.iter().map(|root| root.module.data_dir.clone()).collect();
        run_blocking(move || dirs.iter().for_each(fs::try_remove_stale_temps)).await;
    }

    // Modules come first, because they require providers, too.
    let results = install_modules_and_read_requirements(roots, options, cache, reporter).await;
    if options.lock_mode.freezes_providers() {
        let diffs: Vec<_> =
            results.iter().flatten().map(|install| (install.root(), install.lock_diff())).collect();
        note_kept_providers(diffs.iter().map(|(root, diff)| (*root, diff)), reporter);
    }

    // Select for all root modules at once, so that each version list is requested once.
    let results = select_versions(results, options.jobs).await;
    let installs: Vec<_> = results.iter().flatten().collect();

    // A root module is finished when none of its packages is pending. So register them all before
    // the first is installed, or a lock file would be written with hashes missing.
    let packages = register_packages(&installs, &options.platform);
    let other_platforms = Box::pin(register_other_platforms(&installs, options, downloader)).await;

    // A root module without packages is finished already, but its lock files may be outdated.
    for install in &installs {
        write_locks_if_finished(install).await;
    }

    // Each root module gets its lock files right after its own last package, so that a killed run
    // keeps its progress.
    install_providers_and_write_locks(&installs, packages.clone(), downloader, options.jobs).await;

    // The remaining root modules wait for the hashes of other platforms.
    Box::pin(hash_other_platforms(other_platforms, options, downloader)).await;
    for install in &installs {
        write_locks_if_finished(install).await;
    }

    // Links come last, because what happens to them depends on which packages are locked now.
    for (id, installs) in packages {
        for install in installs {
            install.replace_forbidden_links(&id, cache).await;
        }
    }
    for (root, result) in roots.iter().zip(&results) {
        let is_complete = result.as_ref().is_ok_and(|install| install.is_complete.get());
        if options.destination(root) == Destination::DataDir && !is_complete {
            break_unlocked_links(&root.module, cache).await;
        }
    }

    report_written_locks(&installs.iter().map(|install| &install.state).collect::<Vec<_>>(), cache);
    results.into_iter().map(|install| Ok(install?.state.into_summary())).collect()
}

/// Installs the modules of `roots` in batches, and reads which providers each root module requires.
async fn install_modules_and_read_requirements<'a>(
    roots: &'a [ConfiguredRoot<'a>],
    options: &'a InstallOptions,
    cache: Option<&'a PackageCache>,
    reporter: &'a dyn Reporter,
) -> Vec<Result<PendingInstall<'a>, Diagnostic>> {
    let installer = BatchInstaller::new(roots, options, cache, reporter);
    let mut hardlink_pools: BTreeMap<&Path, HardlinkPool> = BTreeMap::new();

    let install_batch = async |batch: Batch<'a, ConfiguredRoot<'a>>| {
        let mut installs = Vec::new();
        for result in installer.install(batch).await {
            let install = async {
                let modules = result?;
                let checkout = modules.root.module.repository.dir();
                let pool = hardlink_pools.entry(checkout).or_default().clone();
                PendingInstall::new(modules, options, pool, reporter).await
            };
            installs.push(install.await);
        }
        installs
    };

    let purpose = ParsePurpose::Install;
    run_in_batches(roots, |root| &root.module, options.scope, purpose, reporter, install_batch)
        .await
}

async fn select_versions(
    installs: Vec<Result<PendingInstall<'_>, Diagnostic>>,
    jobs: usize,
) -> Vec<Result<PendingInstall<'_>, Diagnostic>> {
    let readable = installs.iter().flatten().map(|install| ProviderSelection {
        root: install.root(),
        overrides: &install.overrides,
        resolved: &install.state.resolved,
        constraints: install.constraints.clone(),
    });
    let mut selections = select_providers(readable.collect(), jobs).await.into_iter();

    let mut next = || selections.next().expect("each readable root module has one");
    installs.into_iter().map(|install| install?.with_selection(next())).collect()
}

/// Registers the package of each selected version as pending in its root modules.
fn register_packages<'a>(
    installs: &[&'a PendingInstall<'a>],
    platform: &Platform,
) -> PackagesToInstall<'a> {
    let mut packages = PackagesToInstall::new();
    for &install in installs {
        for (addr, version) in install.state.selected_versions() {
            if install.state.add_pending_package() {
                let platform = platform.clone();
                let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
                packages.entry(id).or_default().push(install);
            }
        }
    }

    packages
}

/// Registers a pending package for each further platform that a new lock entry needs. To learn the
/// platforms of the old version, this may download its packages into the cache.
async fn register_other_platforms<'a>(
    installs: &[&'a PendingInstall<'a>],
    options: &InstallOptions,
    downloader: &ProviderDownloader<'_>,
) -> NeededPackages<'a> {
    let mut changed = Vec::new();
    for install in installs {
        let state = &install.state;
        if install.lock_update == LockUpdate::LikeInit || !install.writes_data_dir() {
            continue;
        }

        let locks = &state.resolved.locks().on_disk.providers;
        for (addr, version) in state.selected_versions() {
            if !state.has_failed() && locks.get(addr).is_none_or(|lock| lock.version != *version) {
                changed.push((state, addr, version));
            }
        }
    }

    let lock_options = options.lock_options();
    let locked_platforms = PlatformDetector::new(downloader, &lock_options);
    needed_packages(changed, Some(&options.platform), &locked_platforms).await
}

/// Adds the hashes of `packages` to the new lock entries. Writes nothing in the checkout.
async fn hash_other_platforms(
    mut packages: NeededPackages<'_>,
    options: &InstallOptions,
    downloader: &ProviderDownloader<'_>,
) {
    // A root module that has failed keeps its old lock file, and needs no more hashes.
    packages.retain(|_, states| !states.iter().all(|state| state.has_failed()));
    hash_packages(packages, HashCommand::Install, downloader, &options.lock_options()).await;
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
