//! The first step of a scan: the catalogs and provider directories of a whole mirror.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, stream};

use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, with_causes};

use crate::backend::MAX_CONCURRENT_REQUESTS;
use crate::catalog::UPGRADE_HINT;
use crate::layout::CATALOGS_DIR;
use crate::store::adopt::scan::MirrorScan;
use crate::{CatalogId, Mirror, MirrorPath};

/// The catalogs and provider directories that a listing of a whole mirror has found.
#[derive(Debug, Default)]
pub(crate) struct MirrorInventory {
    pub(crate) catalogs: BTreeSet<CatalogId>,
    /// The directories of each provider, with or without a catalog, in every spelling that the
    /// tools accept (facts/providers 6.3).
    pub(crate) provider_dirs: BTreeMap<CatalogId, Vec<MirrorPath>>,
    /// Maps each kind of catalog that only a newer `provender` knows to one example path, for
    /// messages.
    pub(crate) later_kinds: BTreeMap<String, String>,
    /// The errors for the directories of hosts and namespaces that cannot be listed.
    pub(crate) unreadable: BTreeMap<String, Diagnostic>,
    /// The symlinks in place of host, namespace or provider directories, with their paths for
    /// messages.
    pub(crate) links: BTreeMap<MirrorPath, String>,
}

impl Mirror {
    pub(crate) async fn inventory(&self) -> Result<MirrorInventory, Diagnostic> {
        let mut inventory = self.find_provider_dirs().await?;
        self.add_catalogs(&mut inventory).await?;
        Ok(inventory)
    }

    /// Lists the catalogs and provider directories of a mirror that must already exist.
    ///
    /// Fails if the location has no catalog, index file or package, like a disk that is not
    /// mounted.
    pub(crate) async fn existing_inventory(&self) -> Result<MirrorInventory, Diagnostic> {
        let inventory = self.inventory().await?;
        if !inventory.later_kinds.is_empty()
            || self.has_any(&inventory, MirrorScan::is_provider).await?
        {
            return Ok(inventory);
        }

        inventory.warn_about_links();
        Err(inventory.unreadable.into_values().next().unwrap_or_else(|| self.not_a_mirror()))
    }

    /// Whether the location is certainly a mirror. Files that cannot be parsed do not count.
    pub(crate) async fn has_packages(&self) -> Result<bool, Diagnostic> {
        self.has_any(&self.inventory().await?, MirrorScan::has_package_files).await
    }

    /// Whether the mirror has a catalog, or a directory whose scan satisfies `is_provider`.
    async fn has_any(
        &self,
        inventory: &MirrorInventory,
        is_provider: fn(&MirrorScan) -> bool,
    ) -> Result<bool, Diagnostic> {
        if !inventory.catalogs.is_empty() {
            return Ok(true);
        }

        // Many paths can be read as `HOST/NAMESPACE/TYPE`, such as `1.0.0/download/linux`.
        for id in inventory.ids() {
            let scan = self.scan_fully(inventory, self.read(&id).await?).await?;
            if scan.as_ref().is_some_and(is_provider) {
                return Ok(true);
            }
        }

        Ok(false)
    }

    fn not_a_mirror(&self) -> Diagnostic {
        let location = self.backend().location();
        let error = ErrorKind::Local.error(format!("`{location}` is not a mirror"));

        let Some(dir) = self.backend().local_dir() else {
            return error.hint("name the location that `provender mirror` has filled");
        };
        match dir.ancestors().skip(1).find(|dir| dir.join(CATALOGS_DIR).is_dir()) {
            Some(dir) => {
                error.hint(format!("it seems to be part of the mirror `{}`", dir.user_display()))
            }
            None => error.hint("check the path, and that its disk is mounted"),
        }
    }

    pub(super) async fn add_catalogs(
        &self,
        inventory: &mut MirrorInventory,
    ) -> Result<(), Diagnostic> {
        for path in self.backend().catalog_paths().await? {
            if let Some(id) = CatalogId::from_path(&path) {
                inventory.catalogs.insert(id);
            } else if let Some(kind) = later_kind(&path) {
                inventory.later_kinds.insert(kind.to_owned(), self.backend().display_path(&path));
            }
        }

        Ok(())
    }

    /// Finds the `HOST/NAMESPACE/TYPE` directories. The returned inventory has no catalogs yet.
    pub(super) async fn find_provider_dirs(&self) -> Result<MirrorInventory, Diagnostic> {
        let is_host = |name: &String| {
            provider_in(&format!("{name}/namespace/type")).is_some()
                && !CatalogId::OTHER_DIRS.contains(&name.as_str())
        };
        let hosts = |names: Vec<String>| -> Vec<MirrorPath> {
            names.into_iter().filter(is_host).filter_map(|name| MirrorPath::new(&name)).collect()
        };

        let root = self.backend().list_dir(None).await?;
        let mut inventory = MirrorInventory::default();
        for link in hosts(root.linked_dirs) {
            inventory.links.insert(link.clone(), self.backend().display_path(&link));
        }

        let namespaces = self.subdirectories(hosts(root.dirs), &mut inventory).await;
        for dir in self.subdirectories(namespaces, &mut inventory).await {
            if let Some(id) = provider_in(dir.as_str()) {
                inventory.provider_dirs.entry(id).or_default().push(dir);
            }
        }

        Ok(inventory)
    }

    async fn subdirectories(
        &self,
        dirs: Vec<MirrorPath>,
        inventory: &mut MirrorInventory,
    ) -> Vec<MirrorPath> {
        let list = |dir: MirrorPath| async move {
            let listing = self.backend().list_dir(Some(&dir)).await;
            (dir, listing)
        };

        let mut found = Vec::new();
        let mut listings = stream::iter(dirs).map(list).buffered(MAX_CONCURRENT_REQUESTS).boxed();
        while let Some((dir, listing)) = listings.next().await {
            let path = |name: &String| MirrorPath::new(&format!("{dir}/{name}"));

            match listing {
                Ok(listing) => {
                    found.extend(listing.dirs.iter().filter_map(path));
                    for link in listing.linked_dirs.iter().filter_map(path) {
                        inventory.links.insert(link.clone(), self.backend().display_path(&link));
                    }
                }
                // An unreadable directory is an error only if it is named like a host. Other
                // directories probably belong to unrelated programs.
                Err(error) if dir.as_str().contains(['.', ':']) => {
                    inventory.unreadable.insert(self.backend().display_path(&dir), error);
                }
                Err(error) => tracing::warn!("cannot search the mirror: {}", with_causes(&error)),
            }
        }

        found
    }
}

impl MirrorInventory {
    /// The ids of all catalogs, and of the providers that have only a directory. Sorted.
    pub(crate) fn ids(&self) -> Vec<CatalogId> {
        let ids: BTreeSet<_> = self.catalogs.iter().chain(self.provider_dirs.keys()).collect();
        ids.into_iter().cloned().collect()
    }

    /// For each kind of catalog that needs a newer `provender`, an example path and an error.
    pub(crate) fn later_catalogs(&self) -> impl Iterator<Item = (&String, Diagnostic)> {
        self.later_kinds.values().map(|path| {
            let message = format!("catalogs such as `{path}` need a newer version of `provender`");
            (path, ErrorKind::Local.error(message).hint(UPGRADE_HINT))
        })
    }

    /// Warns about the symlinks, unreadable directories and unknown kinds of catalogs that were
    /// skipped.
    pub(crate) fn warn(&self) {
        self.warn_about_links();

        for error in self.unreadable.values() {
            tracing::warn!("cannot search the mirror: {}", with_causes(error));
        }
        for (_, error) in self.later_catalogs() {
            tracing::warn!("{error}");
        }
    }

    /// Warns about each symlinked directory that was skipped. The tools do not follow such symlinks
    /// either (facts/providers 6.2).
    pub(crate) fn warn_about_links(&self) {
        for link in self.links.values() {
            tracing::warn!("not following the symlink `{link}`");
        }
    }
}

/// The provider whose directory is `dir`, in any spelling.
fn provider_in(dir: &str) -> Option<CatalogId> {
    let [host, namespace, ty] = dir.split('/').collect::<Vec<_>>()[..] else { return None };

    match ProviderAddr::from_parts(host, namespace, ty) {
        Ok(addr) => Some(CatalogId::Provider(addr)),
        Err(_) => format!("providers/{dir}").parse().ok(),
    }
}

/// Extracts `KIND` from `catalogs/KIND/NAME.json`, if this version of `provender` does not know
/// that kind.
fn later_kind(path: &MirrorPath) -> Option<&str> {
    let name = path.as_str().strip_prefix(CATALOGS_DIR)?.strip_prefix('/')?;
    let (kind, _) = name.strip_suffix(".json")?.split_once('/')?;

    let is_known = kind == "providers" || CatalogId::OTHER_DIRS.contains(&kind);
    let is_word = kind.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'));
    (is_word && !is_known).then_some(kind)
}
