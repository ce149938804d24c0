//! Writes the views of a mirror, and brings mirrors of earlier versions up to date before.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::address::{Platform, ProviderAddr};
use crate::disk;
use crate::document::{PackageId, Record};
use crate::hash::{PackageHash, Sha256Digest};
use crate::store::mirror_records::RECORD_CAP;
use crate::store::mirror_store::h1_if_valid;
use crate::store::provider_files::ProviderFiles;
use crate::store::{
    FiledRecord, MirrorStore, ProviderProofs, ReadRecords, RecordForm, StoreError, VersionProof,
    View, WithheldVersions, each_view,
};
use crate::version::Version;

/// For the records of a version's missing archives, in bytes. Even with many platforms, they need less.
const ABSENT_ROOM: usize = 1 << 20;

impl MirrorStore {
    /// The result of [`Self::write_views`] if it would change nothing, and if the records are still
    /// those of `proofs`. Blocks.
    pub fn current_views(&self, proofs: &ProviderProofs) -> Result<Option<usize>, StoreError> {
        let files = self.files(proofs.addr())?;
        let is_known = files.is_current() && has_only_records_of(&files, proofs);
        if !is_known || proofs.records().is_empty() {
            return Ok(is_known.then_some(0));
        }
        let mut is_current = true;
        let withheld = self.withheld(proofs.addr())?;
        let (left_out, outdated) = self.each_change(proofs, &files, &withheld, |_| {
            is_current = false;
            Ok(())
        })?;
        Ok((is_current && outdated.is_empty()).then_some(left_out))
    }

    /// Writes the views of a provider, as far as they change, and returns how many packages they
    /// leave out because nothing proves them to this machine. A provider without any record keeps the
    /// documents of the program that made them.
    ///
    /// Fails without any change if clients would lose a package that nothing has proved yet, except
    /// those that are `disproved`. Blocks.
    pub fn write_views(
        &self,
        addr: &ProviderAddr,
        disproved: &BTreeSet<PackageId>,
    ) -> Result<usize, StoreError> {
        self.update_records(addr)?;
        let mut files = self.files(addr)?;
        loop {
            let records = ReadRecords::read(&*self.tree, &files).all()?;
            let proofs = ProviderProofs::new(addr, &self.rules, records);
            if proofs.records().is_empty() {
                return Ok(0);
            }
            self.check_undecided(&proofs, disproved)?;
            let withheld = self.withheld(addr)?;
            let write = |views: &[(&Path, &[u8])]| Ok(self.tree.write_all(views)?);
            let (left_out, outdated) = self.each_change(&proofs, &files, &withheld, write)?;
            outdated.iter().try_for_each(|path| self.tree.remove(path))?;
            self.put_away(addr, &withheld)?;
            files = self.files(addr)?;
            // Where there are no locks, others may have denied a version meanwhile.
            if has_only_records_of(&files, &proofs) && self.withheld(addr)? == withheld {
                return Ok(left_out);
            }
        }
    }

    /// Passes the views that have to change to `change`, several at a time. Returns how many packages the
    /// views leave out, and the views that have to go.
    fn each_change(
        &self,
        proofs: &ProviderProofs,
        files: &ProviderFiles,
        withheld: &WithheldVersions,
        mut change: impl FnMut(&[(&Path, &[u8])]) -> Result<(), StoreError>,
    ) -> Result<(usize, BTreeSet<PathBuf>), StoreError> {
        let mut outdated = files.views();
        let left_out = each_view(proofs, withheld, self.tree.clients(), |views| {
            let mut is_current = |view: &View| {
                outdated.remove(view.path.as_path()) && self.tree.holds(&view.path, &view.bytes)
            };
            let changed: Vec<View> = views.into_iter().filter(|it| !is_current(it)).collect();
            let changed: Vec<(&Path, &[u8])> =
                changed.iter().map(|it| (it.path.as_path(), it.bytes.as_slice())).collect();
            if changed.is_empty() { Ok(()) } else { change(&changed) }
        })?;
        Ok((left_out, outdated.into_iter().map(Path::to_owned).collect()))
    }

    /// Fails if clients see an archive that no record describes, because it would vanish from the
    /// views.
    fn check_undecided(
        &self,
        proofs: &ProviderProofs,
        disproved: &BTreeSet<PackageId>,
    ) -> Result<(), StoreError> {
        let unproved = self.unproved(proofs)?.into_iter();
        for id in unproved.filter(|id| !disproved.contains(id) && proofs.record_of(id).is_none()) {
            if self.entry(&id)?.is_some() {
                return Err(StoreError::Undecided { id: Box::new(id) });
            }
        }
        Ok(())
    }

    /// Replaces what earlier versions of this program wrote by records in their usual places. Blocks.
    pub(super) fn update_records(&self, addr: &ProviderAddr) -> Result<(), StoreError> {
        let files = self.files(addr)?;
        self.move_flat_records(&files)?;
        let versions = files.evidence();
        if versions.is_empty() {
            return Ok(());
        }
        let proofs = self.proofs(addr)?;
        for version in versions {
            let mut room = ABSENT_ROOM;
            for filed in
                proofs.records_of(&version).iter().filter(|it| it.form == RecordForm::Evidence)
            {
                let (id, mut record) = (filed.id(addr, &version), filed.record.clone());
                if self.has_archive(&id) {
                    record.h1 = record.h1.or_else(|| self.h1_of(&id, &filed.record));
                } else if !Self::is_missed(filed, &proofs.prove(&version), &mut room) {
                    continue;
                }
                self.write_record(&id, &record)?;
            }
            self.tree.remove(&self.layout.evidence(addr, &version))?;
        }
        Ok(())
    }

    /// Moves records into the directories of their versions, many at a time, since each write is synced.
    fn move_flat_records(&self, files: &ProviderFiles) -> Result<(), StoreError> {
        const AT_ONCE: usize = 100;
        let flat: Vec<(&Path, PathBuf)> = files.flat_records().collect();
        for flat in flat.chunks(AT_ONCE) {
            let mut documents = Vec::new();
            for (path, usual) in flat {
                let document = self.tree.read(path, RECORD_CAP)?;
                documents.extend(document.map(|it| (usual.as_path(), it)));
            }
            let documents = documents.iter().map(|(path, it)| (*path, it.as_slice()));
            self.tree.write_all(&documents.collect::<Vec<_>>())?;
            flat.iter().try_for_each(|(path, _)| self.tree.remove(path))?;
        }
        Ok(())
    }

    /// Whether a package without an archive was there once. A stranger can name any number of packages.
    fn is_missed(filed: &FiledRecord, proof: &VersionProof, room: &mut usize) -> bool {
        let left = room.checked_sub(filed.record.render().len());
        *room = left.unwrap_or(0);
        left.is_some() && proof.flaw_of(filed).is_none()
    }

    /// The `h1:` of an archive, if it is the recorded one.
    fn h1_of(&self, id: &PackageId, record: &Record) -> Option<PackageHash> {
        let archive = self.fetch_archive(id).ok()?;
        let is_right = disk::sha256(&archive).is_ok_and(|it| it == record.sha256);
        if is_right { h1_if_valid(&archive) } else { None }
    }
}

fn has_only_records_of(files: &ProviderFiles, proofs: &ProviderProofs) -> bool {
    let has = |(version, platform, digest): (Version, Platform, Sha256Digest)| {
        let mut records = proofs.records_of(&version).iter();
        records.any(|it| {
            it.platform == platform && it.record.sha256 == digest && it.form != RecordForm::Evidence
        })
    };
    files.records().all(|(_, key)| has(key))
}
