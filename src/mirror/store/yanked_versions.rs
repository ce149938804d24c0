//! The versions of a mirror that clients do not see: who denied, held back or pruned them is noted in
//! the mirror, so that every later run writes the same views.
//!
//! `filesystem_mirror` reads file names, not views. So the archives of such versions move to a directory
//! that `terraform` and `tofu` ignore, and back if they are needed again.
//!
//! Others may be able to write to the mirror. Attacks and answers:
//! - *Another package beside a note*, for `mirror` to publish it: an archive moves back only if a proved
//!   record has its digest, and unpacked files never do.
//! - *A link in place of an archive*: it is removed, not moved.
//! - *A denied version under another spelling*: all names that mean the version count.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::address::{PackageId, ProviderAddr};
use crate::archive::unpack;
use crate::fs;
use crate::fs::{LocalCopy, RootedPath, TempDir};
use crate::hash::Sha256Digest;
use crate::mirror::format::Yanked;
use crate::mirror::store::catalog_entries::StoredCatalogEntry;
use crate::mirror::store::error::MirrorError;
use crate::mirror::store::inventory::MirroredProvider;
use crate::mirror::store::layout::{MirrorLayout, StorageForm};
use crate::mirror::store::mirror_store::{MAX_DOCUMENT_BYTES, MirrorLock, MirrorStore};
use crate::mirror::store::verifier::ProviderVerifier;
use crate::registry::MirrorIndex;
use crate::signature::Verdict;
use crate::version::Version;

/// A reason is a sentence.
const NOTE_CAP: u64 = 16 << 10;

/// The reasons by version.
pub(crate) type YankedVersions = BTreeMap<Version, Yanked>;

impl MirrorStore {
    /// The versions of a provider that are not listed. Blocks.
    pub fn yanked(&self, addr: &ProviderAddr) -> Result<YankedVersions, MirrorError> {
        let dir = self.layout.yanked_dir(addr);
        let mut yanked = YankedVersions::new();
        for path in self.tree.files(dir.unchecked())? {
            let name = path.strip_prefix(dir.unchecked()).ok().and_then(Path::to_str);
            let Some(version) = name.and_then(MirrorLayout::parse_yank_marker_name) else {
                continue;
            };
            yanked.extend(self.read_yank_marker(&path)?.map(|reason| (version, reason)));
        }
        Ok(yanked)
    }

    /// Those that clients must not see, even if their archives are there. Blocks.
    pub fn hidden(&self, addr: &ProviderAddr) -> Result<YankedVersions, MirrorError> {
        let mut hidden = self.yanked(addr)?;
        hidden.retain(|_, reason| reason.is_hidden());
        Ok(hidden)
    }

    fn read_yank_marker(&self, path: &Path) -> Result<Option<Yanked>, MirrorError> {
        let document = self.tree.read(path, NOTE_CAP)?;
        let reason = document.map(|it| Yanked::parse(&it)).transpose();
        reason
            .map_err(|source| MirrorError::Document { path: self.tree.display_path(path), source })
    }

    /// Notes that a version is not listed from now on. Clients see that after [`Self::quarantine`] and
    /// [`Self::write_index_files`]. Blocks.
    pub fn yank(
        &self,
        _lock: &MirrorLock,
        addr: &ProviderAddr,
        version: &Version,
        reason: &Yanked,
    ) -> Result<(), MirrorError> {
        let path = self.layout.yank_marker(addr, version);
        Ok(self.tree.write(path.unchecked(), reason.render().as_bytes())?)
    }

    /// Deletes the note about a version that was only held back. Blocks.
    pub fn clear_held_back(
        &self,
        _lock: &MirrorLock,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<(), MirrorError> {
        Ok(self.tree.remove(self.layout.yank_marker(addr, version).unchecked())?)
    }

    /// Makes hidden versions available again, with those of their archives that are proved. Clients see
    /// them after [`Self::write_index_files`]. Returns the versions of which no archive is proved. They count as
    /// pruned until one has been mirrored again, so that what is known of their signers stays. Blocks.
    pub fn restore<'v>(
        &self,
        lock: &MirrorLock,
        addr: &ProviderAddr,
        versions: impl IntoIterator<Item = &'v Version>,
    ) -> Result<BTreeSet<Version>, MirrorError> {
        let (mut versions, mut lost) = (versions.into_iter().peekable(), BTreeSet::new());
        if versions.peek().is_none() {
            return Ok(lost);
        }
        // Reading all records takes long if there are many versions.
        let (verifier, away) = (self.verifier(addr)?, self.quarantined_versions(addr)?);
        for version in versions {
            let is_known = away.contains(version) || !verifier.version_entries(version).is_empty();
            if self.release_version(version, &verifier)? || !is_known {
                self.tree.remove(self.layout.yank_marker(addr, version).unchecked())?;
            } else {
                let pruned = Yanked::Pruned { at: jiff::Timestamp::now() };
                self.yank(lock, addr, version, &pruned)?;
                lost.insert(version.clone());
            }
        }
        Ok(lost)
    }

    /// Whether the version has an archive again. What is known of the others is forgotten then.
    fn release_version(
        &self,
        version: &Version,
        verifier: &ProviderVerifier,
    ) -> Result<bool, MirrorError> {
        let addr = verifier.addr();
        let (mut is_there, mut lost) = (false, Vec::new());
        for filed in verifier.version_entries(version) {
            let id = filed.id(addr, version);
            let archive = self.layout.archive(&id);
            let recorded = verifier.package_entry(&id).map(|record| record.sha256);
            if self.fetch_matching(archive.unchecked(), recorded)?.is_some() {
                // A killed run may have copied it back.
                self.tree.remove(self.away(&id).unchecked())?;
                is_there = true;
            } else if self.bring_back(&id, verifier)? {
                is_there = true;
            } else {
                if self.has_archive(&id) {
                    self.tree.rename(archive.unchecked(), self.away(&id).unchecked())?;
                }
                lost.push((id, filed.record.sha256));
            }
        }
        if is_there {
            lost.iter().try_for_each(|(id, digest)| self.remove_catalog_entry(id, *digest))?;
        }
        Ok(is_there)
    }

    /// The file at `path`, if it has that digest.
    fn fetch_matching(
        &self,
        path: &Path,
        digest: Option<Sha256Digest>,
    ) -> Result<Option<LocalCopy>, MirrorError> {
        if digest.is_none() || self.tree.size(path)?.is_none() {
            return Ok(None);
        }
        let file = self.tree.fetch(path)?;
        Ok((Some(fs::sha256_file(&file)?) == digest).then_some(file))
    }

    /// Moves an archive back if it is the proved one.
    fn bring_back(&self, id: &PackageId, verifier: &ProviderVerifier) -> Result<bool, MirrorError> {
        let away = self.away(id);
        let Some(archive) =
            self.fetch_matching(away.unchecked(), verifier.expected_digest(id).ok().flatten())?
        else {
            return Ok(false);
        };
        let is_needed = MirrorLayout::storage_form(&id.version) == StorageForm::PackedAndUnpacked;
        if let Some(target) = self.unpacked(id).filter(|_| is_needed) {
            let staged = TempDir::create_beside(&target)?;
            unpack(&archive, staged.path(), id.addr.ty())?;
            staged.persist(&target)?;
        }
        self.tree.rename(away.unchecked(), self.layout.archive(id).unchecked())?;
        Ok(true)
    }

    /// Moves the packages of hidden versions away, whatever the spelling of their names. What is known of
    /// them is recorded before, so that they can come back. Blocks.
    pub fn quarantine(
        &self,
        addr: &ProviderAddr,
        yanked: &YankedVersions,
    ) -> Result<(), MirrorError> {
        if !yanked.values().any(Yanked::is_hidden) {
            return Ok(());
        }
        let there = MirroredProvider::read(&*self.tree, addr)?;
        let hidden = there.package_paths().filter(|((version, _), _)| is_hidden(yanked, version));
        let mut hidden = hidden.peekable();
        if hidden.peek().is_some() {
            let verifier = self.verifier(addr)?;
            for ((version, platform), path) in hidden {
                let id = PackageId { addr: addr.clone(), version, platform };
                self.record_hidden(&id, &verifier);
                self.quarantine_path(&id, path)?;
            }
        }
        // The views may not be written: without records, or because of another package.
        self.unlist(addr, yanked)
    }

    /// Records an archive of another program, which clients must not see even if that fails.
    fn record_hidden(&self, id: &PackageId, verifier: &ProviderVerifier) {
        if verifier.package_entry(id).is_none()
            && let Err(error) = self.record_unverified(id, verifier)
        {
            tracing::info!("{id} cannot come back: {error}");
        }
    }

    /// Removes hidden versions from the documents of the network mirror.
    fn unlist(&self, addr: &ProviderAddr, yanked: &YankedVersions) -> Result<(), MirrorError> {
        // Other programs write them beside the archives.
        for dir in [self.layout.provider_dir(addr), self.layout.network_dir(addr)] {
            let path = dir.join("index.json");
            if let Some(document) = self.tree.read(path.unchecked(), MAX_DOCUMENT_BYTES)? {
                let mut left = MirrorIndex::parse(&document).unwrap_or_default();
                let before = left.versions.len();
                left.versions.retain(|version| !is_hidden(yanked, version));
                if left.versions.is_empty() {
                    self.tree.remove(path.unchecked())?;
                } else if left.versions.len() < before {
                    self.tree.write(path.unchecked(), left.render().as_bytes())?;
                }
            }
            for (version, _) in yanked.iter().filter(|(_, reason)| reason.is_hidden()) {
                self.tree.remove(dir.join(format!("{version}.json")).unchecked())?;
            }
        }
        Ok(())
    }

    fn quarantine_path(&self, id: &PackageId, path: &Path) -> Result<(), MirrorError> {
        let away = self.away(id);
        if self.tree.size(path)?.is_some() {
            return Ok(self.tree.rename(path, away.unchecked())?);
        }
        // The archive can be unpacked again. Without one, these may be the only files of the package.
        let has_files = self.tree.files(path).is_ok_and(|files| !files.is_empty());
        if has_files && !self.has_archive(id) && self.tree.size(away.unchecked())?.is_none() {
            let version = self.layout.yanked_dir(&id.addr).join(id.version.to_string());
            return Ok(self
                .tree
                .rename(path, version.join(id.platform.to_string()).unchecked())?);
        }
        Ok(self.tree.remove(path)?)
    }

    /// The hidden versions that clients still see, because a run was killed or somebody put them back.
    /// Blocks.
    pub fn exposed_hidden_versions(
        &self,
        addr: &ProviderAddr,
        yanked: &YankedVersions,
    ) -> Result<BTreeSet<Version>, MirrorError> {
        if !yanked.values().any(Yanked::is_hidden) {
            return Ok(BTreeSet::new());
        }
        let there = MirroredProvider::read(&*self.tree, addr)?;
        let index = self.tree.read(self.layout.index(addr).unchecked(), MAX_DOCUMENT_BYTES)?;
        let index = index.map(|it| MirrorIndex::parse(&it).unwrap_or_default());
        let listed = index.unwrap_or_default().versions;
        let listed = listed.iter().chain(there.documents.keys()).cloned();
        let shown = listed.chain(there.package_paths().map(|((version, _), _)| version));
        Ok(shown.filter(|version| is_hidden(yanked, version)).collect())
    }

    /// All versions of which the mirror has a record or a package. Blocks.
    pub fn versions(&self, addr: &ProviderAddr) -> Result<BTreeSet<Version>, MirrorError> {
        let there = MirroredProvider::read(&*self.tree, addr)?;
        let paths = there.package_paths().map(|((version, _), _)| version);
        let recorded = there.records.iter().cloned();
        Ok(recorded.chain(paths).collect())
    }

    /// Notes that a package has been mirrored again after its version was pruned. Blocks.
    pub fn clear_pruned(&self, lock: &MirrorLock, id: &PackageId) -> Result<(), MirrorError> {
        let note = self.layout.yank_marker(&id.addr, &id.version);
        match self.read_yank_marker(note.unchecked())? {
            Some(Yanked::Pruned { .. }) => self.restore(lock, &id.addr, [&id.version]).map(drop),
            Some(Yanked::Denied { .. } | Yanked::HeldBack { .. }) | None => Ok(()),
        }
    }

    /// The hidden versions of a provider whose archives are still there. Blocks.
    pub fn quarantined_versions(
        &self,
        addr: &ProviderAddr,
    ) -> Result<BTreeSet<Version>, MirrorError> {
        let files = self.tree.files(self.layout.yanked_dir(addr).unchecked())?;
        let names = files.iter().filter_map(|path| path.file_name()?.to_str());
        let packages = names.filter_map(|name| MirrorLayout::parse_archive_name(addr, name));
        Ok(packages.map(|(version, _)| version).collect())
    }

    /// Deletes the archives of pruned versions, and what is known of them, except for the newest records
    /// of each signer that no other version has. The notes stay, so that no disk brings the versions again.
    /// Blocks.
    pub fn delete_pruned(
        &self,
        _lock: &MirrorLock,
        addr: &ProviderAddr,
        doomed: &BTreeSet<Version>,
    ) -> Result<(), MirrorError> {
        let (verifier, dir) = (self.verifier(addr)?, self.layout.yanked_dir(addr));
        for path in self.tree.files(dir.unchecked())? {
            let name = path.file_name().and_then(|it| it.to_str()).unwrap_or_default();
            let package = MirrorLayout::parse_archive_name(addr, name);
            if package.is_some_and(|(version, _)| doomed.contains(&version)) {
                self.tree.remove(&path)?;
            }
        }
        let others = verifier.catalog().iter().filter(|(version, _)| !doomed.contains(*version));
        let mut signers: BTreeSet<&str> = others.flat_map(|(_, it)| signers_in(it)).collect();
        for version in doomed.iter().rev() {
            let records = verifier.version_entries(version);
            if signers_in(records).all(|signer| signers.contains(signer)) {
                let mut records = records.iter();
                records.try_for_each(|it| {
                    self.remove_catalog_entry(&it.id(addr, version), it.record.sha256)
                })?;
            }
            signers.extend(signers_in(verifier.version_entries(version)));
        }
        Ok(())
    }

    /// Where an archive is while its version is hidden.
    fn away(&self, id: &PackageId) -> RootedPath {
        self.layout.yanked_dir(&id.addr).join(id.archive_name())
    }
}

fn signers_in(records: &[StoredCatalogEntry]) -> impl Iterator<Item = &str> {
    records.iter().filter_map(|filed| match &filed.record.verdict {
        Verdict::Signed { key_id, .. } => Some(key_id.as_str()),
        Verdict::Checksum | Verdict::Unauthenticated => None,
    })
}

fn is_hidden(yanked: &YankedVersions, version: &Version) -> bool {
    yanked.get(version).is_some_and(Yanked::is_hidden)
}
