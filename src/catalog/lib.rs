//! Catalogs: the only stored state of a mirror, one JSON file for each provider, registry module,
//! git repository or archive.
//!
//! A catalog may come from a mirror that somebody else operates, or from an export. Its signatures
//! are always verified, and only values that were parsed into types become paths.
//!
//! Only this crate changes an entry. Other code says what it means: packages arrive through `merge`,
//! leave through `removal`, and `change` has the rest, such as deny, prune and adopt. `layout` has the
//! paths of the files that an entry describes.
//!
//! # Changing the format
//!
//! Users keep their mirrors for years, and fill one mirror with several releases of this program.
//!
//! 1. Whatever a release could store opens in every later one. Never rename or remove a field, and
//!    never give it another meaning.
//! 2. A new rule applies to what is added. Put it into `check_addition`, which sees only the entries
//!    that a writer changes. `check_readable` decides whether a whole catalog opens, so it refuses
//!    only what is unsafe to read.
//! 3. A new field is optional, and is left out while it has its default. An older release reads a
//!    catalog with a field or variant that it does not know, but refuses to change it (`unknown`).
//! 4. Raise `FORMAT` only if an older release would be wrong even to read the catalog. Go on
//!    reading the earlier formats.
//! 5. Add a sample to `tests/stable`, and change none of those that are there.

mod change;
mod checksums;
mod entry;
mod foreign;
mod id;
mod index_fields;
mod keys;
pub mod layout;
mod merge;
mod merge_release;
mod module;
mod origin;
mod provider;
mod published;
mod removal;
mod source_id;
pub mod transfer;
mod twins;
mod unknown;
mod unverified;
mod validate;

pub use checksums::{Checksums, ChecksumsLayout, base64_bytes};
pub use entry::{Entry, EntryContents, Status};
pub use foreign::{AdoptedArchivePath, ExternalArchive, contradicts};
pub use id::{CatalogId, EntryId};
pub use index_fields::IndexFields;
pub use keys::{PinnedKey, PinnedKeys, VerifiedKey};
pub use layout::{MirrorPath, PackageFile};
pub use merge::{REPLACE_HINT, replaced_error};
pub use merge_release::Overwrite;
pub use module::{
    Archive, Bundle, KEPT_TAG_PREFIX, ModulePackage, ModuleRelease, MovingTags, Repository,
};
pub use origin::{EntryOrigin, Provenance, ReleaseSource, UpstreamChanges};
pub use provider::{ProviderPackage, ProviderRelease};
pub use removal::Removal;
pub use source_id::{
    archive_id, repository_address, repository_host, repository_id, source_id, url_archive_id,
    url_prefix,
};
pub use unknown::UPGRADE_HINT;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use provender_foundation::address::{PackageId, Release};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::json::JsonError;
use provender_foundation::version::Version;
use provender_packages::module::TagStatuses;

use crate::unknown::UnknownCatalogPart;

/// The largest catalog that is read or written, in bytes, so that a hostile mirror cannot exhaust
/// memory (promise 8). 10,000 packages take about 6 MiB.
pub const MAX_CATALOG_LEN: u64 = 256 << 20;

const FORMAT: u32 = 1;

/// Everything that a mirror knows about one provider or module source: its versions, the digests of
/// their packages, and the pinned signing keys.
///
/// A catalog is stored as one JSON file, from which all index files are generated.
/// `ReadOnlyMirror::read` loads it, and `Mirror::update` changes it. Add packages
/// with [`Self::merge`], which detects replaced releases. Parsing checks no signature, so a catalog
/// is not trusted by itself. Clones share the entries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Catalog {
    /// Decides where the catalog is stored, and which kind of entries it may have.
    pub id: CatalogId,
    /// Whether the registry's host is known to offer further services, such as `tfe.v2`.
    pub host_has_other_services: bool,
    /// The unknown members of adopted index files, by the name of the file. Never served.
    pub index_fields: BTreeMap<String, IndexFields>,
    keys: PinnedKeys,
    entries: BTreeMap<EntryId, Arc<Entry>>,
    /// The module versions that may have a twin, in the order of their arrival; see `twins`.
    twin_order: Vec<EntryId>,
    /// The records of the packages that have left the mirror; see `removal`. Never served.
    records: BTreeMap<EntryId, Arc<Entry>>,
    /// The published versions that are pending or deleted. Never served.
    reserved: BTreeMap<EntryId, VersionReservation>,
    /// The first field or variant in the stored file that only a newer `provender` knows; see
    /// [`Self::check_understood`].
    unknown: UnknownCatalogPart,
}

/// Reserves the number of a published version whose upload is unfinished or that was deleted, so
/// that it cannot get other content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionReservation {
    pub state: ReservationState,
    pub entry: Entry,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReservationState {
    /// The upload is unfinished. Publishing the same content again completes it.
    Pending,
    /// The version was deleted. It must have no files, and cannot be published again.
    Deleted,
}

#[derive(Serialize, Deserialize)]
struct CatalogDocument<K, E, V> {
    format: u32,
    id: CatalogId,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    host_has_other_services: bool,
    /// Earlier releases have set this in a mirror with recorded rules. It means nothing.
    #[serde(default, skip_serializing)]
    #[expect(dead_code, reason = "an unknown field would make the catalog read-only")]
    has_rules: bool,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    index_fields: BTreeMap<String, IndexFields>,
    keys: K,
    entries: E,
    #[serde(rename = "evicted", default = "Vec::new", skip_serializing_if = "Vec::is_empty")]
    records: Vec<V>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    reserved: Vec<VersionReservation>,
}

impl Catalog {
    /// An empty catalog.
    pub fn new(id: CatalogId) -> Self {
        Self {
            id,
            host_has_other_services: false,
            index_fields: BTreeMap::new(),
            keys: PinnedKeys::default(),
            entries: BTreeMap::new(),
            twin_order: Vec::new(),
            records: BTreeMap::new(),
            reserved: BTreeMap::new(),
            unknown: UnknownCatalogPart::default(),
        }
    }

    /// Reads a catalog, also one with parts that it does not know; see [`Self::check_understood`].
    ///
    /// Fails if the JSON is invalid, has another format version, or has an entry that is unsafe to
    /// read.
    pub fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let (document, unknown) = unknown::read::<CatalogDocument<_, Vec<Entry>, Entry>>(document)?;
        let CatalogDocument { format, id, host_has_other_services, index_fields, keys, .. } =
            document;
        if format != FORMAT {
            return Err(JsonError::FormatVersion { found: format.to_string() });
        }

        let mut catalog =
            Self { host_has_other_services, index_fields, keys, unknown, ..Self::new(id) };
        for entry in document.entries {
            let checked = entry.contents.check_readable(&catalog.id);
            checked.map_err(|reason| JsonError::invalid("entries", &reason))?;
            catalog.insert(entry);
        }

        for entry in document.records {
            let checked = entry.contents.check_readable(&catalog.id);
            checked.map_err(|reason| JsonError::invalid("evicted", &reason))?;
            catalog.records.insert(entry.id(), Arc::new(entry));
        }

        for reservation in document.reserved {
            let checked = reservation.entry.contents.check_readable(&catalog.id);
            checked.map_err(|reason| JsonError::invalid("reserved", &reason))?;
            catalog.reserved.insert(reservation.entry.id(), reservation);
        }

        Ok(catalog)
    }

    /// Serializes the catalog as the JSON that a mirror stores. Equal catalogs give equal bytes.
    pub fn render(&self) -> Vec<u8> {
        let entries = self.entries_in_list_order();
        let reserved = self.reserved.values().cloned().collect();
        let records = self.records.values().map(Arc::as_ref).collect();

        self.render_entries(entries, records, reserved, self.index_fields.clone())
    }

    /// Like [`Self::render`], but fails if the result would drop data that a newer `provender` has
    /// written, or is too large to be read again.
    pub fn render_checked(&self) -> Result<Vec<u8>, Diagnostic> {
        self.check_understood()?;
        self.render_within(MAX_CATALOG_LEN)
    }

    fn render_within(&self, max_len: u64) -> Result<Vec<u8>, Diagnostic> {
        let bytes = self.render();
        if u64::try_from(bytes.len()).is_ok_and(|len| len <= max_len) {
            return Ok(bytes);
        }

        Err(ErrorKind::Local
            .error(format!("the catalog of `{}` would exceed {max_len} bytes", self.name()))
            .hint("prune mirrored versions, or publish under another name"))
    }

    /// Serializes the catalog for clients, without private data: request dates, names of root
    /// modules, and publishers.
    pub fn render_public(&self) -> Vec<u8> {
        #[derive(Serialize)]
        struct PublicEntry<'e> {
            #[serde(skip_serializing_if = "Status::is_listed")]
            status: &'e Status,
            #[serde(skip_serializing_if = "Option::is_none")]
            deprecation: Option<&'e str>,
            #[serde(skip_serializing_if = "TagStatuses::is_empty")]
            tags: &'e TagStatuses,
            contents: &'e EntryContents,
        }

        let entries = self.entries_in_list_order().into_iter().map(|entry| {
            let Entry {
                status,
                deprecation,
                tags,
                contents,
                requested: _,
                required_by: _,
                used: _,
                origin: _,
                provenance: _,
                upstream: _,
            } = entry;
            PublicEntry { status, deprecation: deprecation.as_deref(), tags, contents }
        });
        self.render_entries(entries.collect::<Vec<_>>(), Vec::new(), Vec::new(), BTreeMap::new())
    }

    fn render_entries(
        &self,
        entries: impl Serialize,
        records: Vec<&Entry>,
        reserved: Vec<VersionReservation>,
        index_fields: BTreeMap<String, IndexFields>,
    ) -> Vec<u8> {
        let keys: Vec<&PinnedKey> = self.keys.iter().collect();
        let document = CatalogDocument {
            format: FORMAT,
            id: self.id.clone(),
            host_has_other_services: self.host_has_other_services,
            has_rules: false,
            index_fields,
            keys,
            entries,
            records,
            reserved,
        };

        let mut bytes = Vec::with_capacity(self.buffer_capacity());
        serde_json::to_writer(&mut bytes, &document).expect("texts and numbers make JSON");
        bytes
    }

    /// How many bytes to reserve for the file. glibc returns a freed buffer to the system only if
    /// it has more than 32 MiB, and pages that are never written take no memory.
    fn buffer_capacity(&self) -> usize {
        const MAX_SMALL_ENTRIES: usize = 100;
        if self.entries.len() > MAX_SMALL_ENTRIES { 33 << 20 } else { 0 }
    }

    /// The entries of every status, without removed ones. Provider versions come oldest first.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = &Entry> {
        self.entries.values().map(Arc::as_ref)
    }

    /// Whether the catalog has no entries. Pinned keys, records of removals and reservations do not
    /// count.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Whether all entries, if there are any, are denials without packages. Such a catalog does not
    /// show that its address exists, because a `deny` block can name any address.
    pub fn has_only_denials(&self) -> bool {
        self.entries().all(|entry| entry.status.is_denied() && entry.files(&self.id).is_empty())
    }

    /// Whether the catalog has more than denials, or shows that it once had: by a pinned key, a
    /// record of a removal or a reservation.
    pub fn has_history(&self) -> bool {
        !self.has_only_denials()
            || !self.keys.is_empty()
            || !self.records.is_empty()
            || self.has_own_releases()
    }

    /// Looks up an entry of any status; `None` if it is unknown or removed.
    pub fn get(&self, id: &EntryId) -> Option<&Entry> {
        self.entries.get(id).map(Arc::as_ref)
    }

    /// Whether clients are offered the entry `id`.
    pub fn is_listed(&self, id: &EntryId) -> bool {
        self.get(id).is_some_and(|entry| entry.status.is_listed())
    }

    /// Whether the entry `id` exists, but is hidden from clients. Its files may still exist.
    pub fn is_unlisted(&self, id: &EntryId) -> bool {
        self.get(id).is_some_and(|entry| !entry.status.is_listed())
    }

    /// Whether the catalog has the entry `id`, and denies it.
    pub fn is_denied(&self, id: &EntryId) -> bool {
        self.get(id).is_some_and(|entry| entry.status.is_denied())
    }

    /// The packages of all entries.
    pub fn files(&self) -> impl Iterator<Item = PackageFile> {
        self.entries().flat_map(|entry| entry.files(&self.id))
    }

    /// The packages of the entry `id`; none if the catalog lacks it.
    pub fn files_of(&self, id: &EntryId) -> Vec<PackageFile> {
        self.get(id).map(|entry| entry.files(&self.id)).unwrap_or_default()
    }

    /// A version of the provider, whatever its status.
    pub fn release(&self, version: &Version) -> Option<&ProviderRelease> {
        self.get(&EntryId::Provider(version.clone()))?.release()
    }

    /// A package of the provider, with its version.
    pub fn package(&self, id: &PackageId) -> Option<(&ProviderRelease, &ProviderPackage)> {
        let release = self.release(&id.version)?;
        Some((release, release.packages.get(&id.platform)?))
    }

    /// The file of [`Self::package`].
    pub fn package_file(&self, id: &PackageId) -> Option<PackageFile> {
        let files = self.files_of(&EntryId::Provider(id.version.clone()));
        files.into_iter().find(|file| file.platform.as_ref() == Some(&id.platform))
    }

    /// The package of a registry version or an archive, and its file.
    pub fn module_package(&self, id: &EntryId) -> Option<(&ModulePackage, PackageFile)> {
        let package = match &self.get(id)?.contents {
            EntryContents::Module(release) => release.package.as_ref()?,
            EntryContents::Archive(archive) => &archive.package,
            EntryContents::Provider(_) | EntryContents::Repository(_) => return None,
        };
        Some((package, self.files_of(id).pop()?))
    }

    /// The repository that the catalog describes, whatever its status.
    pub fn repository(&self) -> Option<&Repository> {
        self.get(&EntryId::Source)?.contents.repository()
    }

    /// What the catalog says about the tags of its repository.
    pub fn tag_statuses(&self) -> TagStatuses {
        self.get(&EntryId::Source).map(|entry| entry.tags.clone()).unwrap_or_default()
    }

    /// Looks up an entry to change it, without affecting clones of the catalog. The caller must not
    /// change the version of the entry.
    fn get_mut(&mut self, id: &EntryId) -> Option<&mut Entry> {
        self.entries.get_mut(id).map(Arc::make_mut)
    }

    /// Adds or replaces an entry. A module version gets its normal form, in which it is stored.
    fn insert(&mut self, mut entry: Entry) {
        if let EntryContents::Module(release) = &mut entry.contents {
            release.version = release.version.normalized();
        }

        let id = entry.id();
        self.record_arrival(&id);
        self.entries.insert(id, Arc::new(entry));
    }

    /// Drops an entry without a trace. A stored package has to leave through [`Self::remove`].
    fn forget(&mut self, id: &EntryId) {
        self.entries.remove(id);
        self.twin_order.retain(|other| other != id);
    }

    /// A copy of this catalog that is reduced to the entry `id`, and has no keys.
    #[must_use]
    pub fn only(&self, id: &EntryId) -> Self {
        let pair = |entry: &Arc<Entry>| (id.clone(), Arc::clone(entry));

        let mut catalog = Self::new(self.id.clone());
        catalog.entries.extend(self.entries.get(id).map(pair));
        catalog.records.extend(self.records.get(id).map(pair));
        catalog.reserved.extend(self.reserved.get(id).map(|found| (id.clone(), found.clone())));
        catalog
    }

    /// The entries whose index files may differ from those in an `earlier` catalog.
    pub fn changed_since(&self, earlier: &Self) -> BTreeSet<EntryId> {
        let has_changed = |id: &EntryId, entry: &Arc<Entry>| {
            earlier.entries.get(id).is_none_or(|old| {
                !Arc::ptr_eq(old, entry)
                    && (old.status != entry.status
                        || old.deprecation != entry.deprecation
                        || old.tags != entry.tags
                        || old.is_published() != entry.is_published()
                        || old.contents != entry.contents)
            })
        };

        let changed = self.entries.iter().filter(|(id, entry)| has_changed(id, entry));
        changed.map(|(id, _)| id.clone()).collect()
    }

    /// The packages that clients are offered now, and were not in an `earlier` catalog.
    pub fn newly_listed(&self, earlier: &Self) -> Vec<PackageFile> {
        let mut added = Vec::new();
        for id in self.changed_since(earlier) {
            let listed_files = |catalog: &Self| {
                if catalog.is_listed(&id) { catalog.files_of(&id) } else { Vec::new() }
            };

            let known = listed_files(earlier);
            added.extend(listed_files(self).into_iter().filter(|file| !known.contains(file)));
        }

        added
    }

    /// The release that the entry `id` stands for. A repository has the name without its scheme.
    pub fn release_name(&self, id: &EntryId) -> Release {
        match (&self.id, id) {
            (CatalogId::Provider(addr), EntryId::Provider(version)) => {
                Release::provider(addr, version)
            }
            (CatalogId::Module(addr), EntryId::Module(version)) => Release::module(addr, version),
            (CatalogId::Repository(_), _) => Release::repository(&self.name()),
            (_, _) => Release::archive(&self.name()),
        }
    }

    /// The address or source, for messages.
    pub fn name(&self) -> String {
        match self.get(&EntryId::Source).map(|entry| &entry.contents) {
            Some(
                EntryContents::Repository(Repository { source, .. })
                | EntryContents::Archive(Archive { source, .. }),
            ) => source.clone(),
            Some(EntryContents::Provider(_) | EntryContents::Module(_)) | None => self.id.name(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn catalog_above_the_limit_is_not_rendered() {
        let catalog = Catalog::new("providers/a.test/acme/net".parse().unwrap());
        let len = u64::try_from(catalog.render().len()).unwrap();

        assert!(catalog.render_within(len).is_ok());
        assert!(catalog.render_within(len - 1).is_err());
    }
}
