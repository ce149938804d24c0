//! Writes the views of a mirror.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::address::{Platform, ProviderAddr};
use crate::document::PackageId;
use crate::failure::ExitCode;
use crate::hash::Sha256Digest;
use crate::store::provider_files::ProviderFiles;
use crate::store::{
    MirrorError, MirrorStore, ProviderProofs, ReadRecords, View, WithheldVersions, each_view,
};
use crate::version::Version;

impl MirrorStore {
    /// The result of [`Self::write_views`] if it would change nothing, and if the records are still
    /// those of `proofs`. Blocks.
    pub fn current_views(&self, proofs: &ProviderProofs) -> Result<Option<usize>, MirrorError> {
        let files = self.files(proofs.addr())?;
        let is_known = has_only_records_of(&files, proofs);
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
    ) -> Result<usize, MirrorError> {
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
        mut change: impl FnMut(&[(&Path, &[u8])]) -> Result<(), MirrorError>,
    ) -> Result<(usize, BTreeSet<PathBuf>), MirrorError> {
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
    ) -> Result<(), MirrorError> {
        let unproved = self.unproved(proofs)?.into_iter();
        for id in unproved.filter(|id| !disproved.contains(id) && proofs.record_of(id).is_none()) {
            if self.entry(&id)?.is_some() {
                let error = ExitCode::Verification.error(format!(
"clients do not see new packages of `{}` yet, because nothing proves {id}, which the mirror lists",
id.addr
));
                let hint = "run the command again once the registry has an answer; if it has withdrawn the package, delete the archive";
                return Err(MirrorError::Undecided(error.hint(hint)));
            }
        }
        Ok(())
    }
}

fn has_only_records_of(files: &ProviderFiles, proofs: &ProviderProofs) -> bool {
    let has = |(version, platform, digest): (Version, Platform, Sha256Digest)| {
        let mut records = proofs.records_of(&version).iter();
        records.any(|it| it.platform == platform && it.record.sha256 == digest)
    };
    files.records().all(|(_, key)| has(key))
}
