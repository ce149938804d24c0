//! Reads the catalogs and packages of a mirror.

use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;
use futures_util::future::{BoxFuture, FutureExt, Shared, try_join};
use jiff::Timestamp;
use tokio::sync::OnceCell;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{TempFile, copy_hashed_to};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::json::JsonError;
use provender_foundation::task::SingleFlightCache;
use provender_foundation::version::ModuleVersion;
use provender_packages::gate::{MirrorDenials, ReleasePolicy};
use provender_packages::provider::{StoredArchive, attribute_to_mirror, restore_hint};
use provender_settings::BlockReason;

use crate::backend::PullTarget;
use crate::{
    Catalog, CatalogId, Entry, EntryId, PackageFile, ReadOnlyMirror, RecordedRules, Status,
};

/// A mirror that is opened on first use, and whose catalogs are read once per run.
#[derive(Debug)]
pub(crate) struct MirrorReader {
    /// The location of the mirror for messages, without secrets.
    pub(super) location: String,
    mirror: Shared<BoxFuture<'static, Result<ReadOnlyMirror, Diagnostic>>>,
    catalogs: SingleFlightCache<CatalogId, Arc<Catalog>>,
    rules: OnceCell<Result<Arc<RecordedRules>, Diagnostic>>,
    /// The dates from a pull-through server, for the versions that its catalogs lack.
    dates: SingleFlightCache<(CatalogId, EntryId), Option<Timestamp>>,
}

/// The file of a provider package in a mirror.
#[derive(Debug)]
pub(super) struct MirroredArchive {
    pub(super) mirror: ReadOnlyMirror,
    pub(super) file: PackageFile,
}

impl MirrorReader {
    /// Creates a reader that awaits `open` when the mirror is first needed.
    pub(crate) fn new(
        location: String,
        open: impl Future<Output = Result<ReadOnlyMirror, Diagnostic>> + Send + 'static,
    ) -> Self {
        Self {
            location,
            mirror: open.boxed().shared(),
            catalogs: SingleFlightCache::default(),
            rules: OnceCell::new(),
            dates: SingleFlightCache::default(),
        }
    }

    pub(super) async fn mirror(&self) -> Result<ReadOnlyMirror, Diagnostic> {
        self.mirror.clone().await
    }

    pub(super) async fn rules(&self) -> &Result<Arc<RecordedRules>, Diagnostic> {
        self.rules.get_or_init(async || self.mirror().await?.rules_for_clients().await).await
    }

    /// The mirror's rules, and the statuses for the entry `id`, which `catalog` need not have. Both are
    /// requested at once.
    pub(super) async fn denials(
        &self,
        catalog: &CatalogId,
        id: &EntryId,
    ) -> Result<MirrorDenials, Diagnostic> {
        let rules = self.rules();
        let (catalog, rules) = try_join(self.catalog(catalog), async { Ok(rules.await) }).await?;

        let entry = catalog.get(id);
        let is_own_release = entry.is_some_and(|entry| entry.is_own_release(&catalog.id));
        let lists = match rules {
            Ok(rules) => rules.lists_for_clients(is_own_release),
            // The statuses still count.
            Err(error) if ReleasePolicy::is_outage(error) => {
                ReleasePolicy::warn_about_outage(error);
                Vec::new()
            }
            // Some web servers refuse a missing file, to a login that gets the others.
            Err(error) if error.kind() == ErrorKind::Authentication && !catalog.is_empty() => {
                Vec::new()
            }
            Err(error) => return Err(error.clone()),
        };

        let entry = match entry.map(Entry::status) {
            Some(Status::Denied { reason }) => Some(BlockReason::in_mirror(reason.as_ref())),
            Some(_) | None => None,
        };
        let versions = if *id == EntryId::Source { denied_versions(&catalog) } else { Vec::new() };
        Ok(MirrorDenials { lists, entry, tags: catalog.tag_statuses(), versions })
    }

    /// The error for an address that the mirror does not have, or for one `version` of it.
    pub(super) fn lacks(
        &self,
        addr: &impl fmt::Display,
        version: Option<&ModuleVersion>,
    ) -> Diagnostic {
        let location = &self.location;
        let version = version.map(ToString::to_string).unwrap_or_default();
        let message = format!("the mirror `{location}` does not have `{addr}` {version}");
        attribute_to_mirror(ErrorKind::NotFound.error(message.trim_end()), location, addr, &version)
    }

    /// The error for a version that the mirror does not offer.
    pub(super) fn unlisted(
        &self,
        addr: impl fmt::Display,
        version: impl fmt::Display,
        status: &Status,
    ) -> Diagnostic {
        let kind = if status.is_denied() { ErrorKind::Denied } else { ErrorKind::NotFound };
        let error = kind.error(format!("`{addr}` {version} is {status} (in `{}`)", self.location));

        if status.is_pruned() {
            return error.hint(restore_hint(Some(format!("{addr}@{version}")), &self.location));
        }
        error.hint("select another version, or ask the mirror's operator for this one")
    }

    /// The parsed `versions` document, if the mirror is a server that pulls through.
    pub(super) async fn pullable_versions<T>(
        &self,
        id: &CatalogId,
        parse: fn(&[u8]) -> Result<T, JsonError>,
    ) -> Result<Option<T>, Diagnostic> {
        let mirror = self.mirror().await?;
        let Some(client) = mirror.pull_client(id).await? else { return Ok(None) };

        let document = client.versions().await?;
        document.map(|bytes| parse(&bytes)).transpose().map_err(|cause| {
            let message =
                format!("the mirror `{}` sent an invalid list of versions", self.location);
            ErrorKind::Remote.error(message).caused_by(&cause).hint("check the mirror's URL")
        })
    }

    /// When a version was released, according to its catalog or to a pull-through server.
    pub(super) async fn release_date(
        &self,
        id: CatalogId,
        entry: EntryId,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        if let Some(date) = self.catalog(&id).await?.get(&entry).and_then(Entry::released) {
            return Ok(Some(date));
        }

        let mirror = self.mirror().await?;
        let Some(client) = mirror.pull_client(&id).await? else { return Ok(None) };

        let key = (id.clone(), entry.clone());
        Ok(*self.dates.get_or_try_init(key, || client.release_date(&entry)).await?)
    }

    /// Like [`Self::catalog`], but asks a pull-through server to add `target` if `is_listed` does
    /// not find it in the catalog.
    pub(super) async fn catalog_with(
        &self,
        id: &CatalogId,
        target: &PullTarget,
        is_listed: impl FnOnce(&Catalog) -> bool,
    ) -> Result<Arc<Catalog>, Diagnostic> {
        let catalog = self.catalog(id).await?;
        if is_listed(&catalog) {
            return Ok(catalog);
        }

        let mirror = self.mirror().await?;
        let Some(client) = mirror.pull_client(id).await? else { return Ok(catalog) };

        client.pull(target).await?;
        Ok(mirror.read(id).await?.catalog)
    }

    /// Reads a catalog, which is empty if the mirror does not have it.
    pub(crate) async fn catalog(&self, id: &CatalogId) -> Result<Arc<Catalog>, Diagnostic> {
        let read = async || Ok::<_, Diagnostic>(self.mirror().await?.find(id).await?.catalog);
        Ok(Arc::clone(&*self.catalogs.get_or_try_init(id.clone(), read).await?))
    }
}

/// The versions of a registry module that `catalog` denies.
fn denied_versions(catalog: &Catalog) -> Vec<ModuleVersion> {
    let denied = catalog.entries().filter(|entry| entry.status().is_denied());
    let versions = denied.filter_map(|entry| {
        let EntryId::Module(version) = entry.id() else { return None };
        Some(version)
    });
    versions.collect()
}

impl fmt::Display for MirroredArchive {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.mirror.backend().display_path(&self.file.path))
    }
}

#[async_trait]
impl StoredArchive for MirroredArchive {
    async fn copy_to(&self, file: &TempFile) -> Result<(Sha256Digest, u64), Diagnostic> {
        let copy = self.mirror.backend().fetch(&self.file).await?;
        Ok(copy_hashed_to(&copy, file).await?)
    }
}
