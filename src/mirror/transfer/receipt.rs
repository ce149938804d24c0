//! A receipt: what a mirror has, so that an export can leave it out.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt};
use jiff::civil::Date;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{FileFingerprint, canonicalize};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::json::JsonError;
use provender_packages::context::RunContext;
use provender_settings::format_utc_minute;

use crate::adopt::{SourceMirror, UnindexedPackage};
use crate::catalog::{KEPT_TAG_PREFIX, Reservation, ReservationState};
use crate::{
    Catalog, CatalogId, Contents, Entry, EntryId, EntryOrigin, Excuse, IndexCheck, Mirror,
    PackageFile, Status,
};

const FORMAT: u32 = 1;

/// A request date that is this much newer than the receipt's justifies an export by itself, because
/// `mirror prune` keeps an unrequested version for only 90 days.
const MAX_REQUEST_DELAY: SignedDuration = SignedDuration::from_hours(30 * 24);

/// The entries of a mirror, and the packages that exist there. Has no names of root modules.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    format: u32,
    #[serde(flatten)]
    pub(super) label: ReceiptLabel,
    catalogs: BTreeMap<CatalogId, CatalogReceipt>,
    /// The packages that no index lists, by path. They count only for exports of the same mirror:
    /// a destination does not serve them, and an interrupted import leaves such archives. See
    /// [`copy_digest`] for the values.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    unindexed: BTreeMap<String, Sha256Digest>,
}

/// Names a receipt in messages.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ReceiptLabel {
    pub(super) mirror: String,
    pub(super) created: Timestamp,
}

/// What a mirror has of one catalog, by version. A repository or an archive has an empty version.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct CatalogReceipt(BTreeMap<String, StoredEntry>);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct StoredEntry {
    /// `None` if the version is only reserved.
    status: Option<StatusKind>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    reserved: Option<ReservationState>,
    /// See [`Entry::is_published`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    published: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    adopted: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    deprecated: bool,
    /// When the version was last denied or allowed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    decided: Option<Timestamp>,
    requested: Option<Date>,
    /// See [`metadata_digest`]. `None` if index files are missing, which any import writes.
    metadata: Option<Sha256Digest>,
    packages: Vec<(Option<Platform>, Sha256Digest)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum StatusKind {
    Listed,
    Denied,
    /// Denied because another mirror denied it.
    ImportedDenial,
    HeldBack,
    Pruned,
}

/// What importing an entry would change in the mirror that wrote a receipt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Difference {
    /// At most the date of the last request, and only slightly.
    None,
    /// Nothing, and that mirror would not serve the entry.
    LeftOut(Excuse),
    /// Packages, a signature, refs, a status, or a much later request.
    News,
}

impl Receipt {
    /// The largest receipt that is read, in bytes (promise 8).
    pub(crate) const MAX_LEN: u64 = 256 << 20;

    /// Leaves out packages that are missing or have the wrong size. Reads only unindexed ones.
    pub(crate) async fn from_mirror(
        mirror: &Mirror,
        context: &RunContext<'_>,
    ) -> Result<Self, Diagnostic> {
        let inventories = mirror.read_all().await?.map(|snapshot| async move {
            let catalog = snapshot?.catalog;
            Ok::<_, Diagnostic>((
                catalog.id.clone(),
                CatalogReceipt::observe(mirror, &catalog).await?,
            ))
        });
        let catalogs = inventories.buffer_unordered(context.settings.jobs).try_collect().await?;
        let unindexed = Box::pin(hash_unindexed(mirror, context)).await;

        let label = ReceiptLabel { mirror: full_location(mirror), created: Timestamp::now() };
        Ok(Self { format: FORMAT, label, catalogs, unindexed })
    }

    /// Parses the JSON that [`Self::render`] writes.
    ///
    /// Fails if the JSON is invalid or has another format version.
    pub fn parse(document: &[u8]) -> Result<Self, JsonError> {
        let receipt: Self = serde_json::from_slice(document).map_err(JsonError::Syntax)?;
        if receipt.format != FORMAT {
            return Err(JsonError::FormatVersion { found: receipt.format.to_string() });
        }

        Ok(receipt)
    }

    /// One line of JSON.
    #[expect(clippy::missing_panics_doc, reason = "every receipt can be written as JSON")]
    pub fn render(&self) -> String {
        serde_json::to_string(self).expect("texts and numbers make JSON") + "\n"
    }

    /// The number of packages.
    pub(crate) fn count_packages(&self) -> usize {
        let entries = self.catalogs.values().flat_map(|inventory| inventory.0.values());
        entries.map(|entry| entry.packages.len()).sum::<usize>() + self.unindexed.len()
    }

    /// What an export of `source` can assume that the other side has of `catalog`.
    pub(super) fn inventory(&self, source: &SourceMirror, catalog: &Catalog) -> CatalogReceipt {
        let mut inventory = self.catalogs.get(&catalog.id).cloned().unwrap_or_default();
        if !self.counts_unindexed(source) {
            return inventory;
        }

        let is_sent = |file: &PackageFile| {
            source.unindexed_package(file).is_some_and(|found| {
                let digest = copy_digest(source, &found, file.sha256);
                self.unindexed.get(found.path.as_str()) == Some(&digest)
            })
        };
        for (version, sent) in CatalogReceipt::new(catalog, true, is_sent).0 {
            if let Some(stored) = inventory.0.get_mut(&version) {
                stored.packages.extend(sent.packages);
            } else if !sent.packages.is_empty() {
                inventory.0.insert(version, sent);
            }
        }

        inventory
    }

    /// Whether unindexed packages can count as sent, because `source` has the receipt's address.
    /// Nothing tells it from a bucket on another server, or from a clone of its disk.
    pub(super) fn counts_unindexed(&self, source: &Mirror) -> bool {
        !self.unindexed.is_empty() && self.describes(source)
    }

    fn describes(&self, mirror: &Mirror) -> bool {
        let resolve = |location: &str| canonicalize(location).unwrap_or_else(|_| location.into());
        resolve(&self.label.mirror) == resolve(&full_location(mirror))
    }
}

/// Does not shorten a path, because a receipt is read in another working directory.
fn full_location(mirror: &Mirror) -> String {
    let dir = mirror.backend().local_dir().map(|dir| dir.display().to_string());
    dir.unwrap_or_else(|| mirror.backend().location())
}

/// Leaves out the denied and the invalid packages, as an export does.
async fn hash_unindexed(
    mirror: &Mirror,
    context: &RunContext<'_>,
) -> BTreeMap<String, Sha256Digest> {
    let policy = context.policy();

    let mut digests = BTreeMap::new();
    for found in mirror.unindexed_packages().await {
        if policy.rules.check_provider(&found.id.addr, &found.id.version).is_ok()
            && let Ok(package) = mirror.read_unindexed(&found, &context.temp_dir()).await
        {
            digests.insert(found.path.to_string(), copy_digest(mirror, &found, package.sha256));
        }
    }

    digests
}

/// The digest of a package's `content` and the fingerprints of its files. These tell it from a copy
/// at the same path on another machine. Blocks.
fn copy_digest(mirror: &Mirror, package: &UnindexedPackage, content: Sha256Digest) -> Sha256Digest {
    let Some(dir) = mirror.backend().local_dir() else { return content };

    let files = package.files.keys().map(|file| FileFingerprint::read(&dir.join(file)).ok());
    let identity = serde_json::to_vec(&(content, files.collect::<Vec<_>>()));
    Sha256Digest::compute(&identity.expect("texts and numbers make JSON"))
}

impl fmt::Display for ReceiptLabel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the receipt of `{}` from {}", self.mirror, format_utc_minute(self.created))
    }
}

impl CatalogReceipt {
    pub(super) async fn observe(
        mirror: &Mirror,
        catalog: &Arc<Catalog>,
    ) -> Result<Self, Diagnostic> {
        if catalog.is_empty() && !catalog.has_own_releases() {
            return Ok(Self::default());
        }

        let plan = mirror.backend().plan(catalog, &IndexCheck::Entries(BTreeSet::new())).await?;
        let damaged = plan.damaged.iter().map(|(file, _)| file);
        let mut absent: BTreeSet<_> =
            plan.missing.iter().chain(damaged).map(|file| file.path.clone()).collect();

        // The plan reports missing packages only for listed entries, so check the other entries here.
        for entry in catalog.entries().filter(|entry| !entry.status.is_listed()) {
            for file in entry.files(&catalog.id) {
                if mirror.locate(&file).await?.is_none() {
                    absent.insert(file.path);
                }
            }
        }

        Ok(Self::new(catalog, plan.is_published(), |file| !absent.contains(&file.path)))
    }

    pub(super) fn new(
        catalog: &Catalog,
        is_published: bool,
        exists: impl Fn(&PackageFile) -> bool,
    ) -> Self {
        let describe = |entry: &Entry| {
            let Entry {
                requested,
                origin,
                deprecation,
                contents,
                // `StatusKind` has these.
                status: _,
                denial_imported: _,
                // No export depends on these.
                required_by: _,
                used: _,
                provenance: _,
                upstream: _,
            } = entry;

            let files = entry.files(&catalog.id).into_iter().filter(&exists);
            let stored = StoredEntry {
                status: Some(StatusKind::new(entry)),
                reserved: None,
                published: *origin == EntryOrigin::Published,
                adopted: *origin == EntryOrigin::Adopted,
                deprecated: deprecation.is_some(),
                decided: catalog.denial_history(&entry.id()).last_time(),
                requested: *requested,
                metadata: is_published.then(|| metadata_digest(contents)),
                packages: files.map(|file| (file.platform, file.sha256)).collect(),
            };
            (entry.id().version().unwrap_or_default(), stored)
        };

        let mut entries: BTreeMap<_, _> = catalog.entries().map(describe).collect();
        for Reservation { state, entry } in catalog.reservations() {
            let version = entry.id().version().unwrap_or_default();
            entries.entry(version).or_default().reserved = Some(*state);
        }
        Self(entries)
    }

    fn get(&self, id: &EntryId) -> Option<&StoredEntry> {
        self.0.get(&id.version().unwrap_or_default())
    }

    pub(super) fn has(&self, file: &PackageFile) -> bool {
        let entry = self.get(&file.entry);
        entry.is_some_and(|entry| entry.packages.contains(&(file.platform.clone(), file.sha256)))
    }

    /// Whether an export can leave out `file`. A receipt may stand for several mirrors, and the
    /// others need not have the files of a version that it does not list, unless it is an own release.
    pub(super) fn covers(&self, file: &PackageFile) -> bool {
        let is_shared =
            |stored: &StoredEntry| stored.published || stored.status == Some(StatusKind::Listed);
        self.has(file) && self.get(&file.entry).is_some_and(is_shared)
    }

    pub(super) fn has_packages(&self, id: &EntryId) -> bool {
        self.get(id).is_some_and(|entry| !entry.packages.is_empty())
    }

    /// Whether the mirror already refuses all that `reservation` refuses.
    pub(super) fn has_reservation(&self, reservation: &Reservation) -> bool {
        self.get(&reservation.entry.id()).is_some_and(|stored| match reservation.state {
            ReservationState::Pending => stored.published || stored.reserved.is_some(),
            ReservationState::Deleted => stored.reserved == Some(ReservationState::Deleted),
        })
    }

    /// Predicts what [`add_entry`](super::rules::add_entry) would do with an outgoing entry.
    pub(super) fn compare(&self, catalog: &Catalog, entry: &Entry) -> Difference {
        use StatusKind::{Denied, HeldBack, ImportedDenial, Listed, Pruned};

        let Some(stored) = self.get(&entry.id()) else { return Difference::News };
        let is_own = entry.is_own_release(&catalog.id);
        if stored.reserved == Some(ReservationState::Deleted) {
            let has_packages = is_own || entry.status.is_listed();
            return if has_packages {
                Difference::LeftOut(Excuse::Deleted)
            } else {
                Difference::None
            };
        }

        let Some(stored_status) = stored.status else { return Difference::News };
        let has_files = || entry.files(&catalog.id).iter().all(|file| self.has(file));
        if (is_own && !(stored.published && has_files())) || stored.is_overruled(catalog, entry) {
            return Difference::News;
        }

        let is_requested = entry.requested > stored.requested;
        let is_adopted_since = entry.origin == EntryOrigin::Adopted && !stored.adopted;
        match (StatusKind::new(entry), stored_status) {
            (Listed, Denied | ImportedDenial) => Difference::LeftOut(Excuse::Denied),
            (Denied, Denied | ImportedDenial) if stored.metadata.is_none() => Difference::News,
            (Denied, Denied | ImportedDenial) | (ImportedDenial | HeldBack | Pruned, _) => {
                Difference::None
            }
            (Listed, Pruned) if !is_requested && !is_adopted_since => {
                Difference::LeftOut(Excuse::Pruned)
            }
            (Denied, _) | (Listed, Pruned | HeldBack) => Difference::News,
            (Listed, Listed) if entry.deprecation.is_some() && !stored.deprecated => {
                Difference::News
            }
            (Listed, Listed) => {
                let is_overdue = (entry.requested.zip(stored.requested))
                    .is_some_and(|(new, old)| new.duration_since(old) >= MAX_REQUEST_DELAY);
                let is_stored =
                    stored.metadata == Some(metadata_digest(&entry.contents)) && has_files();

                if is_stored && !is_overdue { Difference::None } else { Difference::News }
            }
        }
    }
}

impl StoredEntry {
    /// Whether it is denied, and `source` has made a later decision that counts there.
    fn is_overruled(&self, source: &Catalog, entry: &Entry) -> bool {
        let history = source.denial_history(&entry.id());
        let follows_source = match self.status {
            Some(StatusKind::ImportedDenial) => true,
            // For a one-way link, the source writes the receipt, so its own denials are in it.
            Some(StatusKind::Denied) => self.decided.is_some_and(|time| history.contains(time)),
            Some(StatusKind::Listed | StatusKind::HeldBack | StatusKind::Pruned) | None => false,
        };

        follows_source && history.last_time() > self.decided
    }
}

impl StatusKind {
    fn new(entry: &Entry) -> Self {
        match entry.status {
            Status::Listed => Self::Listed,
            Status::Denied { .. } if entry.denial_imported => Self::ImportedDenial,
            Status::Denied { .. } => Self::Denied,
            Status::HeldBack { .. } => Self::HeldBack,
            Status::Pruned { .. } => Self::Pruned,
        }
    }
}

/// The digest of what can change in an entry while its packages stay the same.
fn metadata_digest(contents: &Contents) -> Sha256Digest {
    let metadata = match contents {
        Contents::Provider(release) => serde_json::to_vec(&release.checksums),
        Contents::Repository(repository) => {
            let refs =
                repository.refs.iter().filter(|(name, _)| !name.starts_with(KEPT_TAG_PREFIX));
            serde_json::to_vec(&(&repository.urls, &repository.head, refs.collect::<Vec<_>>()))
        }
        Contents::Module(_) | Contents::Archive(_) => Ok(Vec::new()),
    };
    Sha256Digest::compute(&metadata.expect("texts and numbers make JSON"))
}
