//! One provider package in one root module: makes its [`ProviderPlan`], and previews or applies it.
//!
//! For a Terragrunt unit, this only fills the package cache. The tool runs in a copy that
//! Terragrunt makes later, so packages in the unit's directory would be of no use. The same holds
//! for Terraform Stacks.

use std::sync::Arc;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::{Hint, LockSuggestion, UserDisplay, hint};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::run_blocking;
use provender_packages::cache::NeededContent;
use provender_packages::gate::{Admitted, Purpose};
use provender_packages::provider::verify::LockMatch;
use provender_packages::provider::{
    CachedProviderFetcher, LockMode, LockedHashes, PackageError, PackageMeta, PackageSource,
    ProviderDownloader, Supplier, WorkerSlot,
};
use provender_packages::report::{Action, Destination, PackageOutcome};

use crate::install::installer::{PluginCacheEntry, ProviderInstaller, find_plugin_cache_entry};
use crate::install::pending::{PendingInstall, difference};
use crate::lock::{PackageHasher, attribute_cached_hashes};
use crate::roots::{HashCommand, HashRules, HashedPackage, unattributed_hashes};

/// The result for a package, and its new lock entry.
pub(super) type PackageResult = (PackageOutcome, Arc<ProviderLock>);

/// The cheapest way to get a package into its destination.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ProviderPlan {
    Keep,
    /// Links to this entry of the tools' plugin cache.
    Link(PluginCacheEntry),
    /// Takes the package from the package cache. If the cached package is damaged or matches no
    /// locked hash, it is downloaded after all.
    FromCache,
    Download,
}

/// A package that a root module needs. For a unit or a stack, its destination is the package cache.
pub(super) struct ProviderInRoot<'p> {
    install: &'p PendingInstall<'p>,
    id: &'p PackageId,
    downloader: ProviderDownloader<'p>,
}

impl<'p> ProviderInRoot<'p> {
    pub(super) fn new(
        install: &'p PendingInstall<'p>,
        id: &'p PackageId,
        downloader: &ProviderDownloader<'p>,
    ) -> Self {
        Self { install, id, downloader: install.root().downloader(downloader) }
    }

    /// Decides how the package gets into its destination. Changes nothing in the root module.
    ///
    /// Fails if the gate refuses the release.
    pub(super) async fn plan(&self) -> Result<(Admitted<PackageId>, ProviderPlan), PackageError> {
        let plan = self.find_nearest_copy().await?;

        // The fetcher and the source fail if the mirror refuses to tell its denials.
        let purpose = match plan {
            ProviderPlan::Keep | ProviderPlan::Link(_) => Purpose::Keep,
            ProviderPlan::FromCache | ProviderPlan::Download => Purpose::Recheck,
        };
        Ok((self.cached_fetcher().admit(self.id, purpose).await?, plan))
    }

    /// Looks for the package on this machine. Each place costs disk reads, so the search ends with
    /// the first copy.
    async fn find_nearest_copy(&self) -> Result<ProviderPlan, PackageError> {
        let Self { install, id, downloader } = self;
        let root = install.root();
        let locked = self.locked_hashes();

        if install.destination == Destination::Cache {
            let hashes = locked.hashes().unwrap_or_default();
            let is_cached = self.caching_hasher().lookup_cached(id, hashes).await?.is_some();
            return Ok(if is_cached { ProviderPlan::Keep } else { ProviderPlan::Download });
        }

        // Mark the cache entry as used even if the package is already installed. It would otherwise
        // look unused, and be evicted.
        if let Some(cache) = self.cached_fetcher().cache() {
            cache.keep_provider(id);
        }
        if self.is_installed().await {
            return Ok(ProviderPlan::Keep);
        }

        let write_mode = install.options.write_mode;
        let entry = find_plugin_cache_entry(root.plugin_cache, id, locked, downloader, write_mode);
        if let Some(entry) = entry.await {
            return Ok(ProviderPlan::Link(entry));
        }

        let cached = self.cached_fetcher().cached_digests(id, locked, NeededContent::Files).await?;
        Ok(if cached.is_empty() { ProviderPlan::Download } else { ProviderPlan::FromCache })
    }

    /// Whether the lock file has the hash of the installed files.
    async fn is_installed(&self) -> bool {
        let Some(lock) = self.install.state.existing_lock(self.id) else { return false };
        if !self.install.providers_dir.contains(self.id) {
            return false;
        }

        let providers_dir = self.install.providers_dir.clone();
        let id = self.id.clone();
        let cache = self.downloader.cache.cloned();
        let hash = run_blocking(move || providers_dir.hash(&id, cache.as_ref())).await;

        // An unreadable or broken directory is installed again, as if it were missing.
        matches!(hash, Ok(Some(hash)) if lock.hashes.contains(&hash))
    }

    /// The result that `plan` would have. Downloads nothing.
    pub(super) async fn preview(&self, plan: &ProviderPlan) -> Result<PackageResult, PackageError> {
        let state = &self.install.state;

        Ok(match plan {
            ProviderPlan::Keep => {
                if let Some(plugin) = self.install.providers_dir.non_executable_plugin(self.id) {
                    state.add_difference(difference(plugin.user_display()));
                }
                self.unchanged_result(Action::Kept, None)
            }
            ProviderPlan::Link(_) | ProviderPlan::FromCache => {
                self.unchanged_result(Action::WouldInstall, None)
            }
            ProviderPlan::Download => {
                let meta = state.root.source.package_meta(self.id).await?;
                let size = self.downloader.announced_size(&meta).await;
                self.unchanged_result(Action::WouldFetch, size)
            }
        })
    }

    /// Applies [`ProviderPlan::Keep`].
    pub(super) async fn keep(
        &self,
        id: &Admitted<PackageId>,
    ) -> Result<PackageResult, PackageError> {
        self.make_executable(id).await?;
        Ok(self.unchanged_result(Action::Kept, None))
    }

    /// Applies [`ProviderPlan::Link`].
    pub(super) async fn link(
        &self,
        admitted: &Admitted<PackageId>,
        entry: PluginCacheEntry,
    ) -> Result<PackageResult, PackageError> {
        let PendingInstall { state, providers_dir, .. } = self.install;
        let id = PackageId::clone(admitted);
        if entry.verdict.is_some() {
            tracing::warn!(
                "{id} is used from the plugin cache without verification, as \
                 `plugin_cache_may_break_dependency_lock_file` allows; the lock file gets no hashes for other \
                 platforms"
            );
        }
        tracing::info!("linked {id} to the plugin cache");

        let cache = state.root.plugin_cache.expect("the entry is in this cache").clone();
        let providers_dir = providers_dir.clone();
        let h1 = entry.h1.clone();
        run_blocking(move || cache.link(&id, &h1, &providers_dir)).await?;
        self.make_executable(admitted).await?;

        // The plugin cache does not have the publisher's checksums.
        if entry.verdict.is_some() {
            state.mark_needs_lock();
        }

        let package = HashedPackage::unpacked(entry.h1, Supplier::Cache);
        let outcome = PackageOutcome::new(self.id.clone(), Action::Installed, entry.verdict, None);
        Ok((outcome, self.updated_lock(&package).await))
    }

    /// Installs the package from the cache or by download, and replaces any installed copy. `meta`
    /// is the package's metadata, if that has been requested already. `previous` is the last root
    /// module that has got the package from the cache.
    pub(super) async fn install(
        &self,
        admitted: &Admitted<PackageId>,
        meta: Option<PackageMeta>,
        previous: &mut Option<(Self, HashedPackage)>,
        slot: &WorkerSlot,
    ) -> Result<PackageResult, PackageError> {
        let PendingInstall { state, providers_dir, .. } = self.install;
        let id = PackageId::clone(admitted);

        if self.install.destination == Destination::Cache {
            let cached =
                add_to_cache(self.caching_hasher(), &id, meta, self.locked_hashes(), slot).await?;
            let outcome =
                PackageOutcome::new(id, Action::Installed, Some(cached.verdict), cached.size);
            return Ok((outcome, state.new_lock(self.id, vec![cached.h1])));
        }

        if let Some((other, package)) = previous
            && self.link_to(other, package).await?
        {
            return Ok(self.installed_result(package.clone()).await);
        }

        let installer = ProviderInstaller {
            cached_fetcher: self.cached_fetcher(),
            providers_dir,
            plugin_cache: state.root.plugin_cache,
        };
        let installed = installer.install(admitted, meta, self.locked_hashes(), slot).await?;
        self.make_executable(admitted).await?;
        if installed.supplier == Supplier::Cache {
            *previous =
                Some((Self::new(self.install, self.id, &self.downloader), installed.clone()));
        }
        Ok(self.installed_result(installed).await)
    }

    /// Links to the files of the `package` that the root module `other` has got from the cache, if a
    /// lookup for this one would find the same. Returns whether it has.
    async fn link_to(&self, other: &Self, package: &HashedPackage) -> Result<bool, PackageError> {
        let root = self.install.root();
        if root.source_id != other.install.root().source_id
            || root.plugin_cache.is_some()
            || self.locked_hashes() != other.locked_hashes()
        {
            return Ok(false);
        }

        let providers_dir = self.install.providers_dir.clone();
        let id = self.id.clone();
        let h1 = package.h1.clone();
        Ok(run_blocking(move || providers_dir.link_to_other_root(&id, &h1)).await?)
    }

    /// Sets the plugin's executable bit, which files that did not come from an archive may lack.
    async fn make_executable(&self, id: &PackageId) -> Result<(), PackageError> {
        let providers_dir = self.install.providers_dir.clone();
        let id = id.clone();
        Ok(run_blocking(move || providers_dir.make_executable(&id)).await?)
    }

    fn cached_fetcher(&self) -> CachedProviderFetcher<'_> {
        CachedProviderFetcher { source: self.install.root().source, downloader: &self.downloader }
    }

    /// A hasher that leaves the package's files in the cache.
    fn caching_hasher(&self) -> PackageHasher<'_> {
        PackageHasher {
            cached_fetcher: self.cached_fetcher(),
            temp_dir: &self.install.options.temp_dir,
            needed: NeededContent::Files,
        }
    }

    fn locked_hashes(&self) -> LockedHashes<'_> {
        let state = &self.install.state;
        let hashes = state.existing_hashes(self.id);
        let is_locked = state.existing_lock(self.id).is_some() || !hashes.is_empty();

        match self.install.options.lock_mode {
            LockMode::Locked | LockMode::ReadOnly => LockedHashes::Required(hashes),
            LockMode::Keep | LockMode::Upgrade if is_locked => LockedHashes::Locked(hashes),
            LockMode::Keep | LockMode::Upgrade => LockedHashes::Unlocked,
        }
    }

    /// A result that adds no hash to the lock entry.
    fn unchanged_result(&self, action: Action, size: Option<u64>) -> PackageResult {
        let state = &self.install.state;
        let existing = state.existing_lock(self.id).cloned();
        let lock = existing.unwrap_or_else(|| state.new_lock(self.id, Vec::new()));

        (PackageOutcome::new(self.id.clone(), action, None, size), lock)
    }

    async fn installed_result(&self, mut package: HashedPackage) -> PackageResult {
        let rules = self.hash_rules();
        if rules.command == HashCommand::InstallLocked && !rules.locked.contains(&package.h1) {
            self.downloader.reporter.suggest(&missing_h1_note(&self.id.platform));
        }
        if package.supplier == Supplier::Cache {
            package = attribute_cached_hashes(self.cached_fetcher(), self.id, rules, package).await;
        }

        let lock = self.updated_lock(&package).await;
        let verdict = Some(package.verdict);
        (PackageOutcome::new(self.id.clone(), Action::Installed, verdict, package.size), lock)
    }

    fn hash_rules(&self) -> HashRules<'_> {
        let command = match self.install.options.lock_mode {
            LockMode::Locked | LockMode::ReadOnly => HashCommand::InstallLocked,
            LockMode::Keep | LockMode::Upgrade => HashCommand::Install,
        };
        self.install.state.hash_rules(command, self.id)
    }

    /// The lock entry after the installation of `package`. The package was compared with the entry
    /// before its files were placed.
    async fn updated_lock(&self, package: &HashedPackage) -> Arc<ProviderLock> {
        let state = &self.install.state;
        let rules = self.hash_rules();
        let update = rules.apply(package);

        if let Some(error) = update.replaced_release(self.id) {
            tracing::warn!("{error}");
        }
        if !unattributed_hashes(rules, package, &update, self.downloader.cache).await.is_empty() {
            state.record_unattributed(self.id);
        }

        state.new_lock(self.id, update.added)
    }
}

/// Says that the tool cannot start a package as it is locked. It names no package, so that a
/// reporter prints it only once.
pub fn missing_h1_note(platform: &Platform) -> Hint {
    hint!(
        "note: `{platform}` is not locked for some providers, so `verify` and `init -plugin-dir` fail; run ",
        LockSuggestion::default().platform(platform),
        " and commit the result"
    )
}

/// Gets the files of a package into the cache of `hasher`. Fails unless it matches the lock file.
pub(crate) async fn add_to_cache(
    hasher: PackageHasher<'_>,
    id: &PackageId,
    meta: Option<PackageMeta>,
    locked: LockedHashes<'_>,
    slot: &WorkerSlot,
) -> Result<HashedPackage, PackageError> {
    let hashes = locked.hashes().unwrap_or_default();

    // Another root module may have added it since the plan was made.
    if let Some(cached) = hasher.lookup_cached(id, hashes).await? {
        return Ok(cached);
    }

    let meta = match meta {
        Some(meta) => meta,
        None => hasher.cached_fetcher.source.package_meta(id).await?,
    };
    let package = hasher.hash(meta, slot).await?;

    locked.check(&id.platform, compare(&package, hashes), &package.archive, &package.h1)?;
    Ok(package)
}

fn compare(hashed: &HashedPackage, locked: &[PackageHash]) -> LockMatch {
    if hashed.hashes().any(|hash| locked.contains(hash)) {
        LockMatch::Matches
    } else if locked.iter().all(|hash| hash.scheme() == HashScheme::Other) {
        LockMatch::NothingToCompare
    } else {
        LockMatch::Mismatch { got: hashed.hashes().cloned().collect() }
    }
}
