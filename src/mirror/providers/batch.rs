//! Adds stored packages to the catalog of their provider. Writing a catalog takes time in
//! proportion to its size, so the batches grow with it.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;

use jiff::Timestamp;

use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::signature::Verdict;

use crate::catalog::{
    Checksums, ChecksumsLayout, PinnedKeys, ProviderPackage, ProviderRelease, VerifiedKey,
};
use crate::index::entry_files;
use crate::providers::MirrorProviderWriter;
use crate::trust::check_consistency;
use crate::{
    Catalog, CatalogSnapshot, Entry, EntryContents, EntryId, MirrorPath, Overwrite, today,
};

const MIN_BATCH_LEN: usize = 16;

/// The platforms of a version arrive close together, so only this many additions are searched for
/// the same SHA256SUMS document.
const MAX_LOOKBACK: usize = 64;

/// The requested entries of a catalog, with the root modules and files that need each.
pub(super) type RequestedEntries = BTreeMap<EntryId, BTreeSet<String>>;

/// A verified package that is not in the catalog yet.
#[derive(Debug, Clone)]
pub(super) struct PendingPackage {
    pub(crate) id: PackageId,
    pub(crate) package: ProviderPackage,
    pub(crate) released: Option<Timestamp>,
    pub(crate) protocols: Vec<String>,
    pub(crate) checksums: Option<Arc<Checksums>>,
    /// All platforms of the release, if `checksums` is a separate document.
    pub(crate) separate_platforms: BTreeSet<Platform>,
    pub(crate) key: Option<VerifiedKey>,
}

/// The changes of one run to the catalog of one provider.
pub(super) struct CatalogBatch {
    snapshot: CatalogSnapshot,
    requests: RequestedEntries,
    /// The entries that contradict their signatures. Nothing is written until they are repaired.
    damaged: Vec<EntryId>,
    pending: Vec<PendingPackage>,
    /// The number of pending packages that triggers a write of the catalog.
    batch_len: usize,
    /// The keys that were pinned before the run.
    pinned: PinnedKeys,
    /// The fingerprints of the keys that have signed the packages of this run.
    signers: BTreeSet<String>,
    /// Index files to delete at the end, unless the catalog has them then.
    obsolete: BTreeSet<MirrorPath>,
    /// The packages that could not be added to the catalog.
    rejected: Vec<(PackageId, Diagnostic)>,
}

impl PendingPackage {
    /// Makes this a package without a SHA256SUMS, which can join a version that has none.
    pub(super) fn remove_checksums(&mut self) {
        self.checksums = None;
        self.separate_platforms.clear();
        self.package.verdict = Verdict::Unauthenticated;
    }

    /// Fails if the package contradicts the digests that `catalog` has for its version. Otherwise
    /// an origin could replace a mirrored release unnoticed (promise 3).
    pub(super) fn check(&self, catalog: &Catalog, overwrite: Overwrite) -> Result<(), Diagnostic> {
        let mut trial = catalog.only(&EntryId::Provider(self.id.version.clone()));
        self.apply(&mut trial, overwrite)?;

        match overwrite {
            Overwrite::Refuse => catalog.check_later_name(&catalog.id, &self.contents()),
            Overwrite::Replace => Ok(()),
        }
    }

    pub(super) fn apply(
        &self,
        catalog: &mut Catalog,
        overwrite: Overwrite,
    ) -> Result<(), Diagnostic> {
        catalog.merge_signed(Entry::new(self.contents()), self.key.as_slice(), overwrite)
    }

    fn contents(&self) -> EntryContents {
        let checksums = self.checksums.as_deref().cloned();
        EntryContents::Provider(ProviderRelease {
            released: self.released,
            protocols: self.protocols.clone(),
            checksums: ChecksumsLayout::for_package(
                &self.id.platform,
                checksums,
                &self.separate_platforms,
            ),
            packages: [(self.id.platform.clone(), self.package.clone())].into(),
            ..ProviderRelease::new(self.id.version.clone())
        })
    }
}

impl CatalogBatch {
    pub(super) fn new(
        snapshot: CatalogSnapshot,
        requests: RequestedEntries,
        damaged: Vec<EntryId>,
        overwrite: Overwrite,
    ) -> Self {
        let catalog = &snapshot.catalog;
        // A replaced release loses the index files of the packages that its new SHA256SUMS does not list.
        let obsolete = match overwrite {
            Overwrite::Replace => paths(catalog, requests.keys().filter_map(|id| catalog.get(id))),
            Overwrite::Refuse => BTreeSet::new(),
        };
        let pinned = catalog.keys().clone();

        Self {
            batch_len: batch_len(catalog),
            snapshot,
            requests,
            damaged,
            pending: Vec::new(),
            pinned,
            signers: BTreeSet::new(),
            obsolete,
            rejected: Vec::new(),
        }
    }

    /// Adds a package to the batch, in memory. Equal keys and checksums share one allocation.
    pub(super) fn push(&mut self, mut new: PendingPackage) {
        self.signers.extend(new.key.iter().map(|key| key.signer().fingerprint.clone()));

        let mut recent = self.pending.iter().rev().take(MAX_LOOKBACK);
        if new.checksums.is_some()
            && let Some(same) = recent.find(|addition| addition.checksums == new.checksums)
        {
            new.checksums.clone_from(&same.checksums);
            new.key.clone_from(&same.key);
        }

        self.pending.push(new);
    }

    pub(super) async fn write_if_full(&mut self, writer: &MirrorProviderWriter<'_>) {
        if self.pending.len() >= self.batch_len
            && let Err(error) = self.write_catalog(writer).await
        {
            // The packages stay pending, so the last write tries again and reports the error.
            tracing::info!("{error}");
        }
    }

    /// Writes the pending packages, deletes obsolete files, and returns the rejected packages.
    /// `before` is the catalog at the start of the run.
    pub(super) async fn write_and_clean_up(
        &mut self,
        writer: &MirrorProviderWriter<'_>,
        before: &Catalog,
    ) -> Result<Vec<(PackageId, Diagnostic)>, Diagnostic> {
        self.write_catalog(writer).await?;

        if !self.obsolete.is_empty() {
            self.warn_about_deleted_packages(before);

            let catalog = &self.snapshot.catalog;
            let needed = paths(catalog, catalog.entries());
            let obsolete: Vec<MirrorPath> = self.obsolete.difference(&needed).cloned().collect();
            writer.mirror.backend().delete(&catalog.id, &obsolete).await?;
        }

        Ok(mem::take(&mut self.rejected))
    }

    /// Names the packages that replaced releases have lost, which the run may not have asked for.
    fn warn_about_deleted_packages(&self, before: &Catalog) {
        let name = before.name();
        for old in self.requests.keys().filter_map(|id| before.get(id)?.release()) {
            let version = &old.version;
            let Some(new) = self.snapshot.catalog.release(version) else { continue };

            for platform in old.packages.keys().filter(|key| !new.packages.contains_key(*key)) {
                tracing::warn!(
                    "deleted `{name}` {version} for `{platform}`, because the new checksums do not list that package"
                );
            }
        }
    }

    /// Writes the pending packages and the requests to the catalog, and then its index files.
    async fn write_catalog(&mut self, writer: &MirrorProviderWriter<'_>) -> Result<(), Diagnostic> {
        let MirrorProviderWriter { mirror, trust, options, .. } = writer;
        let Self { snapshot, requests, damaged, pending, pinned, signers, .. } = self;

        let versions = pending.iter().map(|new| EntryId::Provider(new.id.version.clone()));
        let unrequested: Vec<_> = versions.filter(|id| !requests.contains_key(id)).collect();

        let change = |catalog: &mut Catalog| {
            // Another writer may have pinned a key since the signers were checked.
            let has_new_key =
                catalog.keys().added_since(pinned).any(|key| !signers.contains(&key.fingerprint));
            let trust = has_new_key.then(|| trust.for_adding_to(catalog));
            let is_new = |id: &&EntryId| catalog.get(id).is_none();
            let adopted: Vec<&EntryId> = unrequested.iter().filter(is_new).collect();

            let add = |new: &PendingPackage| {
                if let Some(trust) = &trust {
                    trust.check_signer(&new.id.addr, new.key.as_ref().map(VerifiedKey::signer))?;
                }
                new.apply(catalog, options.overwrite)
            };
            let results: Vec<Result<(), Diagnostic>> = pending.iter().map(add).collect();

            let repaired = damaged.iter().filter_map(|id| catalog.get(id));
            check_consistency(catalog, repaired)?;

            record_requests(catalog, requests);
            for id in adopted {
                catalog.adopt(id);
            }

            Ok(results)
        };
        let results = mirror.update(snapshot, change).await;

        // After a failure, the next attempt waits for a whole batch as well.
        self.batch_len = batch_len(&self.snapshot.catalog);
        let results = results.inspect_err(|_| self.batch_len += self.pending.len())?;

        for (new, result) in mem::take(&mut self.pending).into_iter().zip(results) {
            if let Err(error) = result {
                self.rejected.push((new.id, error));
            }
        }

        Ok(())
    }
}

/// A batch doubles the packages of a catalog, so all writes together cost twice as much as the
/// last.
fn batch_len(catalog: &Catalog) -> usize {
    catalog.files().count().max(MIN_BATCH_LEN)
}

/// Records today's requests for the entries that exist.
pub(super) fn record_requests(catalog: &mut Catalog, requests: &RequestedEntries) {
    let today = today();
    for (id, required_by) in requests {
        catalog.request(id, today, required_by);
    }
}

/// The index files of `entries`.
fn paths<'c>(catalog: &Catalog, entries: impl Iterator<Item = &'c Entry>) -> BTreeSet<MirrorPath> {
    entries.flat_map(|entry| entry_files(catalog, entry)).map(|file| file.path).collect()
}
