//! One provider package in one root module: observes where it is, and previews or applies its
//! [`ProviderPlan`].

use std::path::Path;
use std::sync::Arc;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{LockSuggestion, UserDisplay, hint};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::run_blocking;
use provender_packages::cache::{LinkMode, NeededContent};
use provender_packages::provider::verify::LockMatch;
use provender_packages::provider::{
    CachedProviderFetcher, LockMode, LockedHashes, PackageError, PackageMeta, ProviderDownloader,
    Supplier, WorkerSlot,
};
use provender_packages::report::{Action, PackageOutcome};

use crate::install::installer::{InstallJob, ProviderInstaller};
use crate::install::lock_files::difference;
use crate::install::pending::PendingInstall;
use crate::install::plugin_cache::{self, PluginCacheEntry};
use crate::lock::{PackageHasher, attribute_cached_hashes};
use crate::roots::{HashCommand, HashRules, HashedPackage, unattributed_hashes};

/// The result for a package, and its new lock entry.
pub(super) type PackageResult = (PackageOutcome, Arc<ProviderLock>);

/// Where a package is on this machine. Each field costs disk reads, so the observation ends with
/// the first copy that it finds.
#[derive(Debug, Default)]
pub(super) struct LocalAvailability {
    /// Whether the destination has the files that the lock file requires.
    pub(super) is_installed: bool,
    /// The entry in the tools' plugin cache, if the tools would use it.
    pub(super) plugin_cache_entry: Option<PluginCacheEntry>,
    /// Whether the package is locked, and the package cache has that version.
    pub(super) is_cached: bool,
}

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

impl ProviderPlan {
    pub(super) fn new(observation: LocalAvailability) -> Self {
        match observation {
            LocalAvailability { is_installed: true, .. } => Self::Keep,
            LocalAvailability { plugin_cache_entry: Some(entry), .. } => Self::Link(entry),
            LocalAvailability { is_cached: true, .. } => Self::FromCache,
            LocalAvailability { .. } => Self::Download,
        }
    }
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
        Self { install, id, downloader: install.state.root.downloader(downloader) }
    }

    /// Looks for the package on this machine. Changes nothing in the root module.
    pub(super) async fn observe(&self) -> Result<LocalAvailability, PackageError> {
        let Self { install, id, downloader } = self;
        let root = install.state.root;
        let locked = self.locked_hashes();

        let mut found = LocalAvailability::default();
        if root.module.is_cache_only() {
            found.is_installed = self.cacher().lookup(id, locked).await?.is_some();
            return Ok(found);
        }

        if let Some(cache) = self.cached_fetcher().cache() {
            cache.keep_provider(id);
        }
        found.is_installed = self.is_installed().await;
        if found.is_installed {
            return Ok(found);
        }

        let write_mode = install.request.write_mode;
        found.plugin_cache_entry =
            plugin_cache::find_entry(root.plugin_cache, id, locked, downloader, write_mode).await;
        if found.plugin_cache_entry.is_none() {
            let cached =
                self.cached_fetcher().cached_digests(id, locked, NeededContent::Files).await?;
            found.is_cached = !cached.is_empty();
        }

        Ok(found)
    }

    /// Whether the lock file has the hash of the installed files.
    async fn is_installed(&self) -> bool {
        let Some(lock) = self.install.state.existing_lock(self.id) else { return false };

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
                self.unchanged_result(
                    Action::WouldFetch,
                    self.downloader.announced_size(&meta).await,
                )
            }
        })
    }

    /// Applies [`ProviderPlan::Keep`].
    pub(super) async fn keep(&self) -> Result<PackageResult, PackageError> {
        self.make_executable().await?;
        Ok(self.unchanged_result(Action::Kept, None))
    }

    /// Applies [`ProviderPlan::Link`].
    pub(super) async fn link(
        &self,
        entry: PluginCacheEntry,
    ) -> Result<PackageResult, PackageError> {
        let PendingInstall { state, providers_dir, .. } = self.install;
        let cache = state.root.plugin_cache.expect("the entry is in this cache");
        plugin_cache::link(cache, providers_dir, self.id, &entry).await?;
        self.make_executable().await?;

        // The plugin cache does not have the publisher's checksums.
        if entry.verdict.is_some() {
            state.mark_needs_lock();
        }

        let package = HashedPackage::unpacked(entry.h1, Supplier::Cache);
        let outcome = PackageOutcome::new(self.id.clone(), Action::Installed, entry.verdict, None);
        Ok((outcome, self.updated_lock(&package).await))
    }

    /// Installs the package from the cache or by download, and replaces any installed copy. `meta`
    /// is the package's metadata, if that has been requested already.
    pub(super) async fn fetch(
        &self,
        meta: Option<PackageMeta>,
        slot: &WorkerSlot,
    ) -> Result<PackageResult, PackageError> {
        let PendingInstall { state, providers_dir, .. } = self.install;
        let id = self.id.clone();

        if state.root.module.is_cache_only() {
            let cached = self.cacher().fetch(&id, meta, self.locked_hashes(), slot).await?;
            let outcome =
                PackageOutcome::new(id, Action::Installed, Some(cached.verdict), cached.size);
            return Ok((outcome, state.new_lock(self.id, vec![cached.h1])));
        }

        let installer = ProviderInstaller {
            cached_fetcher: self.cached_fetcher(),
            providers_dir,
            plugin_cache: state.root.plugin_cache,
        };
        let installed =
            installer.install(InstallJob { id, meta }, self.locked_hashes(), slot).await?;
        self.make_executable().await?;
        Ok(self.installed_result(installed).await)
    }

    /// Sets the plugin's executable bit, which files that did not come from an archive may lack.
    async fn make_executable(&self) -> Result<(), PackageError> {
        let providers_dir = self.install.providers_dir.clone();
        let id = self.id.clone();
        Ok(run_blocking(move || providers_dir.make_executable(&id)).await?)
    }

    fn cached_fetcher(&self) -> CachedProviderFetcher<'_> {
        CachedProviderFetcher {
            source: self.install.state.root.source,
            downloader: &self.downloader,
        }
    }

    fn cacher(&self) -> ProviderCacher<'_> {
        ProviderCacher::new(self.cached_fetcher(), &self.install.request.temp_dir)
    }

    fn locked_hashes(&self) -> LockedHashes<'_> {
        let state = &self.install.state;
        let hashes = state.existing_hashes(self.id);

        match (self.install.request.lock_mode, state.existing_lock(self.id)) {
            (LockMode::Locked, _) => LockedHashes::Required(hashes),
            (LockMode::Keep | LockMode::Upgrade, Some(_)) => LockedHashes::Locked(hashes),
            (LockMode::Keep | LockMode::Upgrade, None) => LockedHashes::Unlocked,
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
            self.note_missing_h1();
        }
        if package.supplier == Supplier::Cache {
            package = attribute_cached_hashes(self.cached_fetcher(), self.id, rules, package).await;
        }

        let lock = self.updated_lock(&package).await;
        let verdict = Some(package.verdict);
        (PackageOutcome::new(self.id.clone(), Action::Installed, verdict, package.size), lock)
    }

    fn hash_rules(&self) -> HashRules<'_> {
        let command = match self.install.request.lock_mode {
            LockMode::Locked => HashCommand::InstallLocked,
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

    /// Names the command that lets later runs link the package. The reporter prints it only once.
    fn note_missing_h1(&self) {
        let root = self.install.state.root;
        if self.install.request.link_mode == LinkMode::Copy || root.plugin_cache.is_some() {
            return;
        }

        let lock = LockSuggestion::default().platform(&self.id.platform);
        self.downloader.reporter.suggest(&hint!(
            "note: providers without a locked `h1:` hash are copied, and `init` unpacks them again; run ",
            lock,
            " to make both faster"
        ));
    }
}

/// Adds the providers of a unit to the cache.
pub(super) struct ProviderCacher<'c>(PackageHasher<'c>);

impl<'c> ProviderCacher<'c> {
    pub(super) fn new(cached_fetcher: CachedProviderFetcher<'c>, temp_dir: &'c Path) -> Self {
        Self(PackageHasher { cached_fetcher, temp_dir, needed: NeededContent::Files })
    }

    /// The cached package that a locked hash matches. Makes no requests.
    pub(super) async fn lookup(
        &self,
        id: &PackageId,
        locked: LockedHashes<'_>,
    ) -> Result<Option<HashedPackage>, PackageError> {
        self.0.lookup_cached(id, locked.hashes().unwrap_or_default()).await
    }

    /// Obtains a package, and fails if it does not match the lock file.
    pub(super) async fn fetch(
        &self,
        id: &PackageId,
        meta: Option<PackageMeta>,
        locked: LockedHashes<'_>,
        slot: &WorkerSlot,
    ) -> Result<HashedPackage, PackageError> {
        if let Some(cached) = self.lookup(id, locked).await? {
            return Ok(cached);
        }

        let meta = match meta {
            Some(meta) => meta,
            None => self.0.cached_fetcher.source.package_meta(id).await?,
        };
        let hashed = self.0.hash(meta, slot).await?;

        let lock_match = compare(&hashed, locked.hashes().unwrap_or_default());
        locked.check(lock_match, &hashed.archive, &hashed.h1)?;
        Ok(hashed)
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plan_takes_the_nearest_copy() {
        let entry = || PluginCacheEntry { h1: "h1:a".parse().unwrap(), verdict: None };

        for (is_installed, plugin_cache_entry, is_cached, expected) in [
            (true, Some(entry()), true, ProviderPlan::Keep),
            (false, Some(entry()), true, ProviderPlan::Link(entry())),
            (false, None, true, ProviderPlan::FromCache),
            (false, None, false, ProviderPlan::Download),
        ] {
            let observation = LocalAvailability { is_installed, plugin_cache_entry, is_cached };
            assert_eq!(ProviderPlan::new(observation), expected);
        }
    }
}
