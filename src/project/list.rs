//! `list`: what a root module has locked and installed, and what a mirror holds. Reads names, locks
//! and records only; `verify` checks whether they are true.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use crate::address::{CallKey, PackageId, ProviderAddr};
use crate::configuration::RootModule;
use crate::diagnostic::Diagnostic;
use crate::fs::run_blocking;
use crate::mirror::{
    LastRequests, MirrorError, MirrorInventory, MirrorStore, ModuleInventory, ModuleMirror,
    PresentCheck, Yanked,
};
use crate::module::{ModulesDir, read_module_lock};
use crate::project::roots::read_locks;
use crate::provider::{AcceptedLayouts, FilesystemMirrorSource, PackageSource};
use crate::report::{Action, ModuleOutcome, PackageOutcome, Summary};
use crate::secret::redact_url;
use crate::version::Version;

/// A provider or module call of a root module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ListedPackage {
    /// The address of a provider, or the source of a module.
    pub address: String,
    /// Only for modules: names of the module calls from the root, joined with `.`.
    pub key: Option<String>,
    pub locked: Option<String>,
    /// Usually one version.
    pub installed: Vec<String>,
}

/// Everything that is locked or installed in `root`: providers, then modules that are not local.
pub(crate) async fn list_root(root: &RootModule) -> Result<Vec<ListedPackage>, Diagnostic> {
    let mut listed = list_providers(root).await?;
    listed.extend(list_modules(root)?);
    Ok(listed)
}

async fn list_providers(root: &RootModule) -> Result<Vec<ListedPackage>, Diagnostic> {
    let locks = read_locks(root)?;
    let dir = root.data_dir.join("providers");
    let inventory = if dir.checked_exists()? {
        MirrorInventory::read(&dir)?
    } else {
        MirrorInventory::default()
    };
    let all: BTreeSet<&ProviderAddr> =
        locks.providers.keys().chain(inventory.providers.keys()).collect();
    let source = FilesystemMirrorSource::new(dir.unchecked(), AcceptedLayouts::Any);
    let mut listed = Vec::new();
    for addr in all {
        let installed = match source.available_versions(addr).await {
            Ok(available) => available.versions.iter().map(|it| it.version.to_string()).collect(),
            Err(error) => {
                tracing::debug!("{error}");
                Vec::new()
            }
        };
        let locked = locks.providers.get(addr).map(|lock| lock.version.to_string());
        listed.push(ListedPackage { address: addr.to_string(), key: None, locked, installed });
    }
    Ok(listed)
}

fn list_modules(root: &RootModule) -> Result<Vec<ListedPackage>, Diagnostic> {
    let lock = read_module_lock(root)?.unwrap_or_default();
    let manifest = ModulesDir::for_root(root).read_manifest(root.tool)?;
    let is_local = |source: &str| source.is_empty() || source.starts_with('.');
    let mut installed = manifest.records;
    installed.retain(|_, record| !is_local(&record.source));
    let keys: BTreeSet<&CallKey> = lock.calls.keys().chain(installed.keys()).collect();
    let listed = keys.into_iter().map(|key| {
        let (locked, record) = (lock.calls.get(key), installed.get(key));
        let source = locked.map(|it| &it.source).or(record.map(|it| &it.source));
        ListedPackage {
            address: source.map(|it| redact_url(it)).unwrap_or_default(),
            key: Some(key.to_string()),
            locked: locked.map(|it| version_or_yes(it.version.as_ref())),
            installed: record.iter().map(|it| version_or_yes(it.version.as_ref())).collect(),
        }
    });
    Ok(listed.collect())
}

/// Modules that do not come from a registry have no version.
fn version_or_yes(version: Option<&impl ToString>) -> String {
    version.map_or_else(|| "yes".to_owned(), ToString::to_string)
}

/// What a mirror holds.
#[derive(Debug, Default)]
pub(crate) struct ListedMirror {
    /// The packages with the size and verdict in their records, as kept packages.
    pub summary: Summary,
    /// When versions were signed, according to the records.
    pub signed: BTreeMap<(ProviderAddr, Version), Timestamp>,
    /// When a run of `mirror` last wanted a version.
    pub last_requested: LastRequests,
    /// What clients do not see: address, version and reason.
    pub withheld: Vec<(String, String, Yanked)>,
}

pub(crate) async fn list_mirror(store: &MirrorStore) -> Result<ListedMirror, Diagnostic> {
    let store = store.clone();
    run_blocking(move || read_mirror(&store)).await
}

fn read_mirror(store: &MirrorStore) -> Result<ListedMirror, Diagnostic> {
    let (inventory, modules) = (store.inventory()?, store.module_inventory()?);
    if inventory.is_empty() && modules.is_empty() {
        return Err(inventory.no_mirror(&store.root()));
    }
    let mut listed = ListedMirror::default();
    let summary = &mut listed.summary;
    for (addr, provider) in &inventory.providers {
        let verified = store.verifier(addr)?;
        for (version, records) in verified.catalog() {
            let signed = records.iter().filter_map(|it| it.record.signed_at).max();
            let signed = signed.and_then(|it| Timestamp::from_second(i64::try_from(it).ok()?).ok());
            listed.signed.extend(signed.map(|signed| ((addr.clone(), version.clone()), signed)));
        }
        // A lock file may have brought a version that is too new for others.
        let mut withheld = store.yanked(addr)?;
        withheld.retain(|version, reason| {
            reason.is_hidden() || !verified.catalog().contains_key(version)
        });
        let keys: BTreeSet<_> = provider.archives.keys().chain(provider.unpacked.keys()).collect();
        let is_hidden = |version| withheld.get(version).is_some_and(Yanked::is_hidden);
        for (version, platform) in keys.into_iter().filter(|(version, _)| !is_hidden(version)) {
            let (version, platform) = (version.clone(), platform.clone());
            let id = PackageId { addr: addr.clone(), version, platform };
            let present = store.find_present(&id, &verified);
            let size = present.as_ref().map(|present| present.size);
            let verdict = present.map(|present| present.verdict);
            summary.packages.push(PackageOutcome::new(id, Action::Kept, verdict, size));
        }
        listed.withheld.extend(withheld_rows(addr, withheld));
    }
    listed.add_modules(&store.modules(), &modules)?;
    listed.last_requested = store.last_requests()?;
    Ok(listed)
}

impl ListedMirror {
    /// The list is also the receipt for another mirror, which leaves out what is complete here.
    fn add_modules(
        &mut self,
        mirror: &ModuleMirror,
        modules: &ModuleInventory,
    ) -> Result<(), MirrorError> {
        for addr in &modules.yanked {
            self.withheld.extend(withheld_rows(addr, mirror.yanked(addr)?));
        }
        let summary = &mut self.summary;
        for (addr, version, _) in &modules.modules {
            let present = mirror.present_module(addr, version, PresentCheck::Size)?;
            if let Some(entry) = present
                && mirror.is_published(addr, version, &entry)?
            {
                summary.modules.push(module_outcome(addr, Some(version.to_string())));
            }
        }
        summary.modules.extend(
            modules.repositories.iter().map(|(location, _)| module_outcome(location, None)),
        );
        for (location, file) in &modules.archives {
            let is_redirect = || {
                let entry = mirror.read_archive_entry(file)?;
                Ok::<_, MirrorError>(entry.file.is_none() && entry.location.is_some())
            };
            if mirror.present_archive(location, PresentCheck::Size)?.is_some() || is_redirect()? {
                summary.modules.push(module_outcome(location, None));
            }
        }
        Ok(())
    }
}

fn module_outcome(addr: &dyn ToString, version: Option<String>) -> ModuleOutcome {
    ModuleOutcome {
        key: String::new(),
        source: addr.to_string(),
        version,
        action: Action::Kept,
        error: None,
        root: None,
    }
}

fn withheld_rows<V: ToString>(
    addr: &impl ToString,
    withheld: BTreeMap<V, Yanked>,
) -> impl Iterator<Item = (String, String, Yanked)> {
    let addr = addr.to_string();
    withheld.into_iter().map(move |(version, reason)| (addr.clone(), version.to_string(), reason))
}
