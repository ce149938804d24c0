//! Catalogs: the only stored state of a mirror, one JSON file for each provider, registry module,
//! git repository or archive.
//!
//! A catalog may come from a mirror that somebody else operates, or from an export. Its signatures
//! are always verified, and only values that were parsed into types become paths.

mod evicted;
mod foreign;
mod id;
mod keys;
mod merge;
mod module;
mod origin;
mod provenance;
mod provider;
mod published;
mod separate;
mod status;
mod unknown;
mod upstream;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::Offset;
use serde::{Deserialize, Serialize};

pub(crate) use foreign::contradicts;
pub use foreign::{AdoptedArchivePath, ExternalArchive};
pub use id::{CatalogId, EntryId};
pub(crate) use keys::VerifiedKey;
pub use keys::{PinnedKey, PinnedKeys};
pub(crate) use module::Bundle;
pub use module::{Archive, KEPT_TAG_PREFIX, ModulePackage, ModuleRelease, Repository};
pub use origin::EntryOrigin;
pub use provenance::{Provenance, ReleaseSource};
pub(crate) use provider::base64_bytes;
pub use provider::{Checksums, ProviderPackage, ProviderRelease};
pub use status::Status;
pub(crate) use unknown::UPGRADE_HINT;
pub use upstream::UpstreamChanges;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::json::JsonError;
use provender_foundation::secret::sanitize_server_text;
use provender_foundation::version::ModuleVersion;

use crate::catalog::unknown::{StrictStatus, UnknownCatalogPart};

/// The largest catalog that is read or written, in bytes, so that a hostile mirror cannot exhaust
/// memory (promise 8). 10,000 packages take about 6 MiB.
pub(crate) const MAX_CATALOG_LEN: u64 = 256 << 20;

const FORMAT: u32 = 1;

/// Everything that a mirror knows about one provider or module source: its versions, the digests of
/// their packages, and the pinned signing keys.
///
/// A catalog is stored as one JSON file, from which all index files are generated.
/// [`crate::ReadOnlyMirror::read`] loads it, and [`crate::Mirror::update`] changes it. Add packages
/// with [`Self::merge`], which detects replaced releases. Parsing checks no signature, so a catalog
/// is not trusted by itself. Clones share the entries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Catalog {
    /// Decides where the catalog is stored, and which kind of entries it may have.
    pub id: CatalogId,
    /// Whether the registry's host is known to offer further services, such as `tfe.v2`.
    pub host_has_other_services: bool,
    keys: PinnedKeys,
    entries: BTreeMap<EntryId, Arc<Entry>>,
    /// The contents of the entries that a size limit has removed. Never served.
    evicted: BTreeMap<EntryId, Arc<Entry>>,
    /// The published versions that are pending or deleted. Never served.
    reserved: BTreeMap<EntryId, VersionReservation>,
    /// The first field or variant in the stored file that only a newer `provender` knows; see
    /// [`Self::check_understood`].
    unknown: UnknownCatalogPart,
}

/// One item of a catalog: a version of a provider or module, a git repository, or an archive.
///
/// [`Catalog::merge`] creates an entry for its first package. A version that is denied or held back
/// may have an entry without packages. Clients are offered an entry only while its status is
/// [`Status::Listed`].
///
/// Code that copies a part of an entry names every field, without `..`, so that the compiler asks
/// what happens to a new one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Whether clients are offered this entry.
    #[serde(default, with = "StrictStatus", skip_serializing_if = "Status::is_listed")]
    pub status: Status,
    /// The reason why this version is deprecated. The deprecation stays until a project file allows
    /// the version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deprecation: Option<String>,
    /// The day, in UTC, on which a command or client last requested this entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested: Option<Date>,
    /// The root modules and files that last requested this entry. Clients never see these names.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub required_by: BTreeSet<String>,
    /// When a client of `provender serve` last used this entry. Servers record the time with a
    /// delay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "EntryOrigin::is_added")]
    pub origin: EntryOrigin,
    /// Who published the entry, when, and from what; `None` unless it came from `publish`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provenance: Option<Box<Provenance>>,
    #[serde(default, skip_serializing_if = "UpstreamChanges::is_empty")]
    pub upstream: UpstreamChanges,
    /// The entry's packages. The variant must match the kind of the catalog.
    pub contents: EntryContents,
}

/// Reserves the number of a published version whose upload is unfinished or that was deleted, so
/// that it cannot get other content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct VersionReservation {
    pub(crate) state: ReservationState,
    pub(crate) entry: Entry,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ReservationState {
    /// The upload is unfinished. Publishing the same content again completes it.
    Pending,
    /// The version was deleted. It must have no files, and cannot be published again.
    Deleted,
}

/// The packages of an entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryContents {
    /// One archive for each mirrored platform of a version.
    Provider(ProviderRelease),
    /// One version of a registry module.
    Module(ModuleRelease),
    /// The bundles and refs of a git source.
    Repository(Repository),
    /// The package of a module source that is neither in a registry nor in git.
    Archive(Archive),
}

#[derive(Serialize, Deserialize)]
struct CatalogDocument<K, E, V> {
    format: u32,
    id: CatalogId,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    host_has_other_services: bool,
    keys: K,
    entries: E,
    #[serde(default = "Vec::new", skip_serializing_if = "Vec::is_empty")]
    evicted: Vec<V>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    reserved: Vec<VersionReservation>,
}

impl Catalog {
    /// An empty catalog.
    pub fn new(id: CatalogId) -> Self {
        Self {
            id,
            host_has_other_services: false,
            keys: PinnedKeys::default(),
            entries: BTreeMap::new(),
            evicted: BTreeMap::new(),
            reserved: BTreeMap::new(),
            unknown: UnknownCatalogPart::default(),
        }
    }

    /// Reads a catalog, also one with parts that it does not know; see [`Self::check_understood`].
    ///
    /// Fails if the JSON is invalid, has another format version, or has entries that do not belong
    /// in this catalog.
    pub fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let (document, unknown) = unknown::read(document)?;
        let CatalogDocument::<PinnedKeys, Vec<Entry>, Entry> {
            format,
            id,
            host_has_other_services,
            keys,
            entries,
            evicted,
            reserved,
        } = document;
        if format != FORMAT {
            return Err(JsonError::FormatVersion { found: format.to_string() });
        }

        let mut catalog = Self { host_has_other_services, keys, unknown, ..Self::new(id) };
        for entry in entries {
            entry
                .contents
                .validate(&catalog.id)
                .map_err(|reason| JsonError::invalid("entries", &reason))?;
            catalog.insert(entry);
        }

        for entry in evicted {
            let validated = entry.contents.validate(&catalog.id);
            validated.map_err(|reason| JsonError::invalid("evicted", &reason))?;
            catalog.evicted.insert(entry.id(), Arc::new(entry));
        }

        for reservation in reserved {
            let validated = reservation.entry.contents.validate(&catalog.id);
            validated.map_err(|reason| JsonError::invalid("reserved", &reason))?;
            catalog.reserved.insert(reservation.entry.id(), reservation);
        }

        Ok(catalog)
    }

    /// Serializes the catalog as the JSON that a mirror stores. Equal catalogs give equal bytes.
    pub fn render(&self) -> Vec<u8> {
        let entries: Vec<_> = self.entries().collect();
        let reserved = self.reserved.values().cloned().collect();

        self.render_entries(entries, self.evicted_entries().collect(), reserved)
    }

    /// Like [`Self::render`], but fails if the result would drop data that a newer `provender` has
    /// written, or is too large to be read again.
    pub(crate) fn render_checked(&self) -> Result<Vec<u8>, Diagnostic> {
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
            contents: &'e EntryContents,
        }

        let entries = self.entries().map(|entry| {
            let Entry {
                status,
                deprecation,
                contents,
                requested: _,
                required_by: _,
                used: _,
                origin: _,
                provenance: _,
                upstream: _,
            } = entry;
            PublicEntry { status, deprecation: deprecation.as_deref(), contents }
        });
        self.render_entries(entries.collect::<Vec<_>>(), Vec::new(), Vec::new())
    }

    fn render_entries(
        &self,
        entries: impl Serialize,
        evicted: Vec<&Entry>,
        reserved: Vec<VersionReservation>,
    ) -> Vec<u8> {
        let keys: Vec<&PinnedKey> = self.keys.iter().collect();
        let document = CatalogDocument {
            format: FORMAT,
            id: self.id.clone(),
            host_has_other_services: self.host_has_other_services,
            keys,
            entries,
            evicted,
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

    /// The entries of every status, without evicted ones. Provider versions come oldest first.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = &Entry> {
        self.entries.values().map(Arc::as_ref)
    }

    /// Whether the catalog has no entries. Pinned keys, evicted entries and reservations do not
    /// count.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Whether all entries, if there are any, are denials without packages. Such a catalog does not
    /// show that its address exists, because a `deny` block can name any address.
    pub fn has_only_denials(&self) -> bool {
        self.entries().all(|entry| entry.status.is_denied() && entry.files(&self.id).is_empty())
    }

    /// Whether the catalog has more than denials, or shows that it once had: by a pinned key, an
    /// evicted entry or a reservation.
    pub fn has_history(&self) -> bool {
        !self.has_only_denials()
            || !self.keys.is_empty()
            || !self.evicted.is_empty()
            || self.has_own_releases()
    }

    /// Looks up an entry of any status; `None` if it is unknown or evicted.
    pub fn get(&self, id: &EntryId) -> Option<&Entry> {
        self.entries.get(id).map(Arc::as_ref)
    }

    /// Looks up an entry to change it, without affecting clones of the catalog. The caller must not
    /// change the version of the entry.
    pub fn get_mut(&mut self, id: &EntryId) -> Option<&mut Entry> {
        self.entries.get_mut(id).map(Arc::make_mut)
    }

    /// Adds or replaces an entry. A module version gets its normal form, in which it is stored.
    pub fn insert(&mut self, mut entry: Entry) {
        if let EntryContents::Module(release) = &mut entry.contents {
            release.version = release.version.normalized();
        }
        self.entries.insert(entry.id(), Arc::new(entry));
    }

    /// Removes an entry, if it exists. Its files stay in the storage.
    pub fn remove(&mut self, id: &EntryId) {
        self.entries.remove(id);
    }

    /// Records that the entry `id`, if it exists, was requested on `day`. A pruned entry is listed
    /// again, and a pulled entry becomes [`EntryOrigin::Added`]. An adopted entry stays adopted,
    /// because it may still have unknown users.
    pub(crate) fn request(&mut self, id: &EntryId, day: Date, required_by: &BTreeSet<String>) {
        self.record_day(id, day, required_by);

        if self.get(id).is_some_and(|entry| entry.origin == EntryOrigin::Pulled)
            && let Some(entry) = self.get_mut(id)
        {
            entry.origin = EntryOrigin::Added;
        }
    }

    /// Records that a client of a server has used an entry, if it exists and was not pruned since.
    pub fn record_use(&mut self, id: &EntryId, time: Timestamp) {
        if self
            .get(id)
            .is_none_or(|entry| matches!(entry.status, Status::Pruned { at } if at > time))
        {
            return;
        }

        self.record_day(id, Offset::UTC.to_datetime(time).date(), &BTreeSet::new());

        if let Some(entry) = self.get_mut(id) {
            entry.used = entry.used.max(Some(time));
        }
    }

    fn record_day(&mut self, id: &EntryId, day: Date, required_by: &BTreeSet<String>) {
        let is_recorded = |entry: &Entry| {
            entry.requested >= Some(day) && entry.required_by.is_superset(required_by)
        };
        if self.get(id).is_none_or(|entry| is_recorded(entry) && !entry.status.is_pruned()) {
            return;
        }

        let Some(entry) = self.get_mut(id) else { return };
        if entry.status.is_pruned() {
            entry.status = Status::Listed;
        }

        if entry.requested < Some(day) && !required_by.is_empty() {
            entry.required_by.clear();
        }
        entry.requested = entry.requested.max(Some(day));
        entry.required_by.extend(required_by.iter().cloned());
    }

    /// The entries whose index files may differ from those in an `earlier` catalog.
    pub(crate) fn changed_since(&self, earlier: &Self) -> BTreeSet<EntryId> {
        let has_changed = |id: &EntryId, entry: &Arc<Entry>| {
            earlier.entries.get(id).is_none_or(|old| {
                !Arc::ptr_eq(old, entry)
                    && (old.status != entry.status
                        || old.deprecation != entry.deprecation
                        || old.is_published() != entry.is_published()
                        || old.contents != entry.contents)
            })
        };

        let changed = self.entries.iter().filter(|(id, entry)| has_changed(id, entry));
        changed.map(|(id, _)| id.clone()).collect()
    }

    /// The address or source, for messages.
    pub fn name(&self) -> String {
        match (&self.id, self.get(&EntryId::Source).map(|entry| &entry.contents)) {
            (CatalogId::Provider(addr), _) => addr.to_string(),
            (CatalogId::Module(addr), _) => addr.to_string(),
            (
                _,
                Some(
                    EntryContents::Repository(Repository { source, .. })
                    | EntryContents::Archive(Archive { source, .. }),
                ),
            ) => source.clone(),
            (id, _) => id.to_string(),
        }
    }
}

impl Entry {
    /// A listed entry that nobody has requested.
    pub fn new(contents: EntryContents) -> Self {
        Self {
            status: Status::Listed,
            deprecation: None,
            requested: None,
            required_by: BTreeSet::new(),
            used: None,
            origin: EntryOrigin::Added,
            provenance: None,
            upstream: UpstreamChanges::default(),
            contents,
        }
    }

    /// Like [`Self::new`], for a release from `provender publish`.
    pub(crate) fn published(contents: EntryContents, provenance: Option<Box<Provenance>>) -> Self {
        Self { origin: EntryOrigin::Published, provenance, ..Self::new(contents) }
    }

    /// A copy with only the entry's contents, which the catalog keeps for an evicted or reserved
    /// version.
    fn to_record(&self) -> Self {
        let Self {
            contents,
            status: _,
            deprecation: _,
            requested: _,
            required_by: _,
            used: _,
            origin: _,
            provenance: _,
            upstream: _,
        } = self;
        Self::new(contents.clone())
    }

    /// When its source released the version, if the source has said so.
    pub fn released(&self) -> Option<Timestamp> {
        match &self.contents {
            EntryContents::Provider(release) => release.released,
            EntryContents::Module(release) => release.released,
            EntryContents::Repository(_) | EntryContents::Archive(_) => None,
        }
    }

    /// The reason of its deprecation, safe to print.
    pub fn deprecation_reason(&self) -> Option<String> {
        self.deprecation.as_deref().map(sanitize_server_text)
    }

    /// Whether the entry came from `publish`, whatever its status.
    pub fn is_published(&self) -> bool {
        self.origin == EntryOrigin::Published
    }

    /// Whether the entry came from `provender publish`. Always `false` for the public registries,
    /// where such a claim by another mirror cannot be true.
    pub(crate) fn is_own_release(&self, catalog: &CatalogId) -> bool {
        self.is_published() && catalog.may_have_own_releases()
    }

    /// The key of the entry in its catalog. A module version gets its normal form.
    pub fn id(&self) -> EntryId {
        match &self.contents {
            EntryContents::Provider(release) => EntryId::Provider(release.version.clone()),
            EntryContents::Module(release) => EntryId::Module(release.version.normalized()),
            EntryContents::Repository(_) | EntryContents::Archive(_) => EntryId::Source,
        }
    }
}

impl EntryContents {
    /// The names that reports show as the versions of a repository: its tags, the highest first, or
    /// else a short commit id. Empty for other contents.
    pub fn revisions(&self) -> Vec<String> {
        let Self::Repository(repository) = self else { return Vec::new() };

        let tags = repository.tags();
        if tags.is_empty() {
            return Vec::from_iter(
                repository.main_commit().map(|commit| commit.short().to_owned()),
            );
        }
        tags.into_iter().map(|(name, _)| name.to_owned()).collect()
    }

    /// Summarizes a repository's tags, such as `v1.0.0..v2.1.0`. A catalog does not record which of
    /// the tags were requested, so no single tag stands for the others.
    pub(crate) fn revision_summary(&self) -> Option<String> {
        let revisions = self.revisions();
        if revisions.len() <= 2 {
            return (!revisions.is_empty()).then(|| revisions.join(", "));
        }

        let mut releases = revisions.iter().filter(|tag| {
            let version = tag.trim_start_matches('v').parse::<ModuleVersion>();
            version.is_ok_and(|version| !version.is_prerelease())
        });
        Some(match releases.next().zip(releases.next_back()) {
            Some((highest, lowest)) => format!("{lowest}..{highest}"),
            None => format!("{} tags", revisions.len()),
        })
    }

    /// Fails if these contents do not belong into `catalog`, or cannot become file names and URLs.
    pub(crate) fn validate(&self, catalog: &CatalogId) -> Result<(), &'static str> {
        /// Leaves room for suffixes in the 255 bytes that file systems allow.
        const MAX_NAME_LEN: usize = 150;

        let (version, rest) = match (catalog, self) {
            (CatalogId::Provider(addr), Self::Provider(release)) => {
                release.validate_documents()?;
                release.validate_platforms()?;
                let platforms = release.packages.keys().map(|platform| platform.to_string().len());
                (release.version.to_string(), addr.ty().len() + platforms.max().unwrap_or(0))
            }
            (CatalogId::Module(_), Self::Module(release)) => {
                release.package.iter().try_for_each(ModulePackage::validate)?;
                (release.version.to_string(), 0)
            }
            (CatalogId::Archive(_), Self::Archive(archive)) => return archive.package.validate(),
            (CatalogId::Repository(id), Self::Repository(repository)) => {
                return repository.validate(*id);
            }
            _ => return Err("an entry is of another kind than its catalog"),
        };

        if version.len() + rest > MAX_NAME_LEN {
            return Err("the name of the package is too long for the files of a mirror");
        }
        if version.to_ascii_lowercase().strip_suffix(".json").is_some() {
            return Err("the version ends with `.json`, like the index files of a mirror");
        }

        Ok(())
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

    #[test]
    fn subdir_may_have_neither_a_query_nor_a_parent() {
        let catalog = "modules/a.test/acme/vpc/aws".parse().unwrap();

        for (subdir, is_valid) in [
            ("modules/a b@1#2%20", true),
            ("a..b/..c", true),
            ("x?archive=tgz", false),
            ("x/..", false),
            (r"x\..\y", false),
        ] {
            let package =
                serde_json::json!({ "sha256": "a".repeat(64), "size": 1, "subdir": subdir });
            let release = serde_json::json!({ "version": "1.0.0", "package": package });
            let contents = EntryContents::Module(serde_json::from_value(release).unwrap());

            assert_eq!(contents.validate(&catalog).is_ok(), is_valid, "{subdir}");
        }
    }
}
