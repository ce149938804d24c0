//! Decides what a transfer changes in one catalog. Stores no package.
//!
//! A package made from a directory never takes the place of an archive.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::Timestamp;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell, warning};
use provender_packages::report::{PolicyDecision, PolicyOutcome, Summary, WriteMode};
use provender_protocols::git::Refs;

use crate::catalog::transfer::{add_entry, outgoing, transferred_files};
use crate::catalog::{ReservationState, VersionReservation};
use crate::git::possible_moves;
use crate::policy::Subject;
use crate::transfer::import::{CatalogImport, ImportPass, Importer};
use crate::transfer::receipt::StoredPackages;
use crate::{Catalog, CatalogSnapshot, Entry, EntryId, Overwrite, PackageFile, Status};

impl Importer<'_> {
    pub(super) async fn plan(
        &self,
        pass: ImportPass<'_>,
        mut snapshot: CatalogSnapshot,
        mut original: Catalog,
    ) -> Result<CatalogImport, Diagnostic> {
        if self.mode == WriteMode::Write {
            self.mirror.adopt(&mut snapshot).await?;
        }
        let inventory = StoredPackages::observe(self.mirror, &snapshot.catalog).await?;
        if matches!(pass, ImportPass::Copy(_)) {
            self.offer_strays(&mut original, &snapshot.catalog, &inventory).await?;
        }

        let mut earlier = self.spellings.read_others(self.mirror, &original).await?;
        earlier.push(Arc::clone(&snapshot.catalog));
        let repacked =
            self.keep_known_digests(pass, &mut original, &snapshot.catalog, &earlier).await;

        // Report conflicts with stored archives only in the storing pass, so that they do not abort
        // the whole import.
        let mut summary = Summary::default();
        let conflicts = keep_archives(&mut original, &snapshot.catalog);
        if !matches!(pass, ImportPass::Verify(..)) {
            summary.failures = conflicts;
        }

        // Drop the source's file names and external URLs. A hostile source could otherwise choose
        // which files are written here (promise 2).
        let incoming = &original.without_external().with_standard_names();
        let is_sent = |file: &PackageFile| !pass.omits(repacked.get(&file.entry).unwrap_or(file));
        let incoming = &self.filter.select(incoming, |file| is_sent(file) || inventory.has(file));

        let now = Timestamp::now();
        let mut failed = BTreeSet::new();
        let mut merged = Catalog::clone(&snapshot.catalog);

        // Apply the rules twice: `allow` blocks must act before the entries are added, and `deny`
        // blocks afterwards.
        self.mirror_rules().apply(&mut merged);
        let mut incoming = outgoing(incoming, now, |entry| {
            // A deleted version never changes the catalog, so nothing would verify its packages.
            if merged.is_deleted(&entry.id()) {
                return false;
            }

            if merged.lacks_odd_entry(entry) {
                return false;
            }

            // To tell whether these are moving tags takes git, and the bundles that arrive later.
            let mut planned = None;
            if let Some(new) = entry.contents().repository()
                && self.git.is_some()
            {
                let moves = possible_moves(&snapshot.catalog, &Refs::new(&new.refs, None));
                planned = Some(entry.clone().with_moving_tags(moves));
            }

            let add = |catalog: &mut Catalog| {
                let entry = planned.as_ref().unwrap_or(entry);
                add_entry(catalog, incoming, entry, &[], self.overwrite, now)
            };
            let added = match self.check_later_name(&earlier, &merged, entry) {
                Ok(()) => add(&mut merged),
                // A conflict that not even `--replace` solves comes first.
                Err(error) => add(&mut merged.clone()).and(Err(error)),
            };
            let Err(error) = added else { return true };

            summary.failures.push(error);
            failed.insert(entry.id());
            false
        });
        self.mirror_rules().apply(&mut merged);

        // A version that the rules deny is recorded without its packages, unless it came from
        // `provender publish`.
        for id in incoming.entries().map(Entry::id).collect::<Vec<_>>() {
            if let Some(Status::Denied { reason }) = merged.get(&id).map(Entry::status) {
                incoming.deny(&id, reason.clone());
            }
        }
        let mut incoming = outgoing(&incoming, now, |_| true);

        self.keep_stored_releases(pass, &snapshot.catalog, &mut incoming).await?;
        for reservation in incoming.reservations() {
            if merged.add_reservation(reservation) {
                summary.policy.insert(reservation_outcome(&merged, reservation));
            }
        }

        let is_stored = |entry: &&Entry| {
            merged
                .get(&entry.id())
                .is_some_and(|planned| planned.status().is_listed() || planned.is_published())
        };
        let files = incoming
            .entries()
            .filter(is_stored)
            .flat_map(|entry| transferred_files(&incoming.id, entry));
        let needed = files.filter(|file| !inventory.has(file)).collect();

        Ok(CatalogImport {
            snapshot,
            incoming,
            original,
            merged,
            signers: BTreeMap::new(),
            needed,
            repacked,
            inventory,
            failed,
            summary,
        })
    }

    /// Fails if clients would take `entry` for a version with other files, which one of the catalogs
    /// had before the transfer. The packages of a denied version are not transferred.
    fn check_later_name(
        &self,
        earlier: &[Arc<Catalog>],
        merged: &Catalog,
        entry: &Entry,
    ) -> Result<(), Diagnostic> {
        let is_denied = merged.is_denied(&entry.id())
            || Subject::entry(merged, &entry.id()).denial(self.rules).is_some();
        if self.overwrite == Overwrite::Replace || is_denied {
            return Ok(());
        }

        earlier
            .iter()
            .try_for_each(|catalog| catalog.check_later_name(&merged.id, entry.contents()))
    }

    /// Takes along the versions that the `source` has pruned, as far as the destination has their very
    /// files without an entry. An interrupted copy leaves such files, and the source's catalog can
    /// still verify them.
    async fn offer_strays(
        &self,
        source: &mut Catalog,
        stored: &Catalog,
        inventory: &StoredPackages,
    ) -> Result<(), Diagnostic> {
        let mut former: Vec<_> = source.pruned_or_removed().cloned().collect();
        former.retain(|entry| {
            let id = entry.id();
            id != EntryId::Source && stored.get(&id).is_none() && stored.removed(&id).is_none()
        });

        for entry in former {
            let mut found = Vec::new();
            for file in entry.files(&source.id).iter().filter(|file| inventory.has_stray(file)) {
                if let Some(stray) = self.mirror.locate(file).await?
                    && self.mirror.digest(&stray).await? == file.sha256
                {
                    found.push(stray);
                }
            }

            if !found.is_empty() {
                source.offer_again(&entry, |file| {
                    found.iter().any(|stray| stray.is_same_package(file))
                });
            }
        }

        Ok(())
    }

    /// Finds the versions that the source has deleted and this mirror still has, even if only as
    /// files. Their numbers are only reserved, because a deleted version loses its files.
    async fn keep_stored_releases(
        &self,
        pass: ImportPass<'_>,
        stored: &Catalog,
        incoming: &mut Catalog,
    ) -> Result<(), Diagnostic> {
        let mut kept = BTreeSet::new();
        for entry in incoming.reserved_entries(ReservationState::Deleted) {
            if !stored.is_deleted(&entry.id()) && self.has_release(stored, entry).await? {
                kept.insert(entry.id());
            }
        }

        incoming.retain_reservations(|reservation| {
            if kept.contains(&reservation.entry.id()) {
                reservation.state = ReservationState::Pending;
            }
            true
        });

        // An import plans once to verify and once to store. Warn only the second time.
        if !matches!(pass, ImportPass::Verify(..)) {
            let location = self.mirror.backend().location();
            for id in &kept {
                deletion_warning(stored, id, &location).warn();
            }
        }
        Ok(())
    }

    async fn has_release(&self, stored: &Catalog, entry: &Entry) -> Result<bool, Diagnostic> {
        if stored.has_packages(&entry.id()) {
            return Ok(true);
        }

        for file in entry.files(&stored.id) {
            if self.mirror.locate(&file).await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn reservation_outcome(catalog: &Catalog, reservation: &VersionReservation) -> PolicyOutcome {
    let description = match reservation.state {
        ReservationState::Pending => "reserved",
        ReservationState::Deleted => "reserved, and cannot be published again",
    };

    PolicyOutcome {
        address: catalog.name(),
        decision: PolicyDecision::Reserved,
        description: description.to_owned(),
        version: reservation.entry.id().version().unwrap_or_default(),
    }
}

/// Says how to delete a version at `destination` that its source has deleted. A transfer deletes
/// nothing, because the destination may have the only copy.
fn deletion_warning(catalog: &Catalog, id: &EntryId, destination: &str) -> Diagnostic {
    let release = format!("{}@{}", catalog.name(), id.version().unwrap_or_default());
    let delete =
        shell::literal("provender mirror delete").value(&release).option("--mirror", destination);

    warning!("`{release}` is deleted in the source mirror, but `{destination}` still has it")
        .hint(format!("to delete it there, run {delete}"))
}

/// Removes from `incoming` the packages that were made from unpacked directories, if `stored` has a
/// real archive or the publisher's checksums for them. Returns an error for each package whose
/// files differ from the stored release. Not even `--replace` puts such a package in an archive's place.
pub(super) fn keep_archives(incoming: &mut Catalog, stored: &Catalog) -> Vec<Diagnostic> {
    let has_unpacked = |entry: &&Entry| {
        let mut packages =
            entry.release().into_iter().flat_map(|release| release.packages.values());
        packages.any(|package| package.from_directory)
    };

    let source = incoming.clone();
    let mut errors = Vec::new();
    for entry in source.entries().filter(has_unpacked) {
        let Some(existing) = stored.get(&entry.id()) else { continue };
        if !entry.status().is_listed() || existing.status().is_denied() {
            continue;
        }

        for file in entry.files(&source.id) {
            let Some(id) = file.package_id() else { continue };
            let Some(result) = displaced(&source, existing, &id) else { continue };

            errors.extend(result.err());
            incoming.leave_out_package(&file);
        }
    }

    errors
}

/// Decides whether a package made from an unpacked directory must yield to the `existing` release.
/// Returns `None` to transfer it, `Ok` to skip it as identical, and an error if it conflicts.
fn displaced(source: &Catalog, existing: &Entry, id: &PackageId) -> Option<Result<(), Diagnostic>> {
    let (_, new) = source.package(id).filter(|(_, package)| package.from_directory)?;
    let release = existing.release()?;

    match release.packages.get(&id.platform) {
        Some(old) if old.sha256 == new.sha256 => None,
        Some(old) if old.h1 == new.h1 => {
            let status = existing.status();
            if !status.is_listed() {
                tracing::warn!("leaving out the unpacked {id}, whose archive is {status}");
            }
            Some(Ok(()))
        }
        Some(old) if old.from_directory => None,
        None if !release.has_checksums() && !release.external.contains_key(&id.platform) => None,
        Some(_) | None => Some(Err(ErrorKind::Verification
            .error(format!("the unpacked {id} differs from the release that the mirror has"))
            .hint("in the other mirror, give it its own version number, or move it away"))),
    }
}
