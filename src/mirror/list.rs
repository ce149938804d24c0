//! `list --mirror`: the contents of a mirror, according to its file names and catalog entries.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use crate::address::{PackageId, ProviderAddr};
use crate::diagnostic::Diagnostic;
use crate::fs::run_blocking;
use crate::mirror::format::Yanked;
use crate::mirror::store::{
    LastRequests, MirrorError, MirrorStore, ModuleInventory, ModuleMirror, PresentCheck,
};
use crate::report::{Action, ModuleOutcome, PackageOutcome, Summary};
use crate::version::Version;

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
