//! What `install --locked` needs beyond complete lock files: this machine's provider packages, a
//! readable state, and a data directory that it may write to.
//!
//! The packages go only into the cache, where a later `install` finds them.

use std::collections::BTreeMap;

use provender_configuration::RootModule;
use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::PackageHash;
use provender_packages::cache::NeededContent;
use provender_packages::module::ModulesDir;
use provender_packages::provider::{LockedHashes, ProviderDownloader, WorkerSlot, run_unsized};
use provender_packages::report::{Action, Summary, package_error, package_span};

use crate::install::add_to_cache;
use crate::lock::{LockOptions, PackageHasher};
use crate::resolve::ResolvedRoot;
use crate::roots::{ConfiguredRoot, RunSummary, SourceId};

/// The indices of the root modules that need a package, by the hashes that they lock for it.
type RootsByHashes = BTreeMap<Vec<PackageHash>, Vec<usize>>;

/// The packages that `install --locked` would get.
pub(super) struct PendingPackages<'r> {
    roots: &'r [ConfiguredRoot<'r>],
    packages: BTreeMap<(SourceId, PackageId), RootsByHashes>,
    /// The errors so far, each with the index of its root module.
    failures: Vec<(usize, Diagnostic)>,
}

impl<'r> PendingPackages<'r> {
    /// Collects the locked packages of `roots`, which have the sources of `install`.
    pub(super) fn new(
        roots: &'r [ConfiguredRoot<'r>],
        resolved: &[Result<ResolvedRoot, Diagnostic>],
    ) -> Self {
        let mut packages = BTreeMap::<_, RootsByHashes>::new();
        let mut failures = Vec::new();

        for (index, (root, result)) in roots.iter().zip(resolved).enumerate() {
            let Ok(resolved) = result else { continue };
            root.register(resolved.required(), &resolved.locks().usable);

            let state_error = resolved.required().state_error.clone();
            let errors =
                state_error.into_iter().chain(check_data_dir(&root.module, resolved).err());
            failures.extend(errors.map(|error| (index, error)));

            for (addr, lock) in &resolved.locks().on_disk.providers {
                let version = lock.version.clone();
                if resolved.provider_version(addr) == Some(&version)
                    && !root.dev_overrides.contains_key(addr)
                {
                    let id =
                        PackageId { addr: addr.clone(), version, platform: Platform::current() };
                    let users = packages.entry((root.source_id, id)).or_default();
                    users.entry(lock.hashes.clone()).or_default().push(index);
                }
            }
        }
        Self { roots, packages, failures }
    }

    /// Gets the packages, and adds the failures to `summary`, which has the results of
    /// `lock --check`.
    pub(super) async fn fetch(
        self,
        downloader: &ProviderDownloader<'_>,
        options: &LockOptions,
        summary: &mut RunSummary,
    ) {
        let Self { roots, mut packages, mut failures } = self;
        for ((_, id), users) in &mut packages {
            for indices in users.values_mut() {
                indices.retain(|index| !is_reported(&summary.roots[*index].summary, id));
            }
        }

        let fetch = async |((_, id), users): ((SourceId, PackageId), RootsByHashes), slot| {
            fetch_package(roots, &id, users, downloader, options, &slot).await
        };
        let fetching = run_unsized(packages, options.jobs, |((_, id), _)| package_span(id), fetch);
        failures.extend(fetching.await.into_iter().flatten());

        // Packages finish in any order.
        failures.sort_by_cached_key(|(_, error)| error.to_string());
        for (index, error) in failures {
            let error = error.in_root("check", roots[index].name.as_deref());
            summary.roots[index].summary.failures.push(error);
        }
    }
}

/// Gets the package `id` for each of its lock entries. Returns the errors of the root modules.
async fn fetch_package(
    roots: &[ConfiguredRoot<'_>],
    id: &PackageId,
    users: RootsByHashes,
    downloader: &ProviderDownloader<'_>,
    options: &LockOptions,
    slot: &WorkerSlot,
) -> Vec<(usize, Diagnostic)> {
    let mut failures = Vec::new();
    for (locked, indices) in users {
        let Some(root) = indices.first().map(|index| &roots[*index]) else { continue };
        let downloader = root.downloader(downloader);
        let hasher = PackageHasher {
            needed: NeededContent::Files,
            ..PackageHasher::new(root.source, &downloader, &options.temp_dir)
        };

        let result = add_to_cache(hasher, id, None, LockedHashes::Required(&locked), slot).await;
        downloader.reporter.on_download_end(id);

        if let Err(failure) = result {
            let error = package_error("install", id, failure);
            failures.extend(indices.into_iter().map(|index| (index, error.clone())));
        }
    }

    failures
}

/// Whether `lock --check` has already failed for the package `id`.
fn is_reported(summary: &Summary, id: &PackageId) -> bool {
    let mut outcomes = summary.packages.iter().filter(|outcome| outcome.id == *id);
    summary.error_kind().is_some()
        && outcomes.any(|outcome| matches!(outcome.action, Action::Failed | Action::WouldLock))
}

/// Fails for a data directory that `install` refuses. A pull request can commit one, or a link in
/// its place.
fn check_data_dir(root: &RootModule, resolved: &ResolvedRoot) -> Result<(), Diagnostic> {
    if root.is_unit_or_stack() {
        return Ok(());
    }

    ModulesDir::for_root(root).read_manifest(root.tool)?;
    if resolved.providers().next().is_some() {
        root.data_dir.join("providers").checked()?;
    }
    Ok(())
}
