//! Writes the views of a mirror.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::address::{PackageId, Platform, ProviderAddr};
use crate::diagnostic::ExitCode;
use crate::hash::Sha256Digest;
use crate::mirror::store::catalog_entries::PartialCatalog;
use crate::mirror::store::error::MirrorError;
use crate::mirror::store::index_files::{IndexFile, for_each_index_file};
use crate::mirror::store::mirror_store::MirrorStore;
use crate::mirror::store::provider_files::ProviderFiles;
use crate::mirror::store::verifier::ProviderVerifier;
use crate::mirror::store::yanked_versions::YankedVersions;
use crate::version::Version;

impl MirrorStore {
    /// The result of [`Self::write_index_files`] if it would change nothing, and if the records are still
    /// those of `verifier`. Blocks.
    pub fn current_index_files(
        &self,
        verifier: &ProviderVerifier,
    ) -> Result<Option<usize>, MirrorError> {
        let files = self.files(verifier.addr())?;
        let is_known = has_only_records_of(&files, verifier);
        if !is_known || verifier.catalog().is_empty() {
            return Ok(is_known.then_some(0));
        }
        let mut is_current = true;
        let yanked = self.yanked(verifier.addr())?;
        let (left_out, outdated) = self.each_change(verifier, &files, &yanked, |_| {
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
    pub fn write_index_files(
        &self,
        addr: &ProviderAddr,
        disproved: &BTreeSet<PackageId>,
    ) -> Result<usize, MirrorError> {
        let mut files = self.files(addr)?;
        loop {
            let records = PartialCatalog::read(&*self.tree, &files).into_complete()?;
            let verifier = ProviderVerifier::new(addr, &self.rules, records);
            if verifier.catalog().is_empty() {
                return Ok(0);
            }
            self.check_undecided(&verifier, disproved)?;
            let yanked = self.yanked(addr)?;
            let write = |index_files: &[(&Path, &[u8])]| Ok(self.tree.write_all(index_files)?);
            let (left_out, outdated) = self.each_change(&verifier, &files, &yanked, write)?;
            outdated.iter().try_for_each(|path| self.tree.remove(path))?;
            self.quarantine(addr, &yanked)?;
            files = self.files(addr)?;
            // Where there are no locks, others may have denied a version meanwhile.
            if has_only_records_of(&files, &verifier) && self.yanked(addr)? == yanked {
                return Ok(left_out);
            }
        }
    }

    /// Passes the views that have to change to `change`, several at a time. Returns how many packages the
    /// views leave out, and the views that have to go.
    fn each_change(
        &self,
        verifier: &ProviderVerifier,
        files: &ProviderFiles,
        yanked: &YankedVersions,
        mut change: impl FnMut(&[(&Path, &[u8])]) -> Result<(), MirrorError>,
    ) -> Result<(usize, BTreeSet<PathBuf>), MirrorError> {
        let mut outdated = files.index_files();
        let left_out =
            for_each_index_file(verifier, yanked, self.tree.protocol(), |index_files| {
                let mut is_current = |index_file: &IndexFile| {
                    outdated.remove(index_file.path.as_path())
                        && self.tree.has_content(&index_file.path, &index_file.bytes)
                };
                let changed: Vec<IndexFile> =
                    index_files.into_iter().filter(|it| !is_current(it)).collect();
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
        verifier: &ProviderVerifier,
        disproved: &BTreeSet<PackageId>,
    ) -> Result<(), MirrorError> {
        let unverified = self.unverified_archives(verifier)?.into_iter();
        for id in
            unverified.filter(|id| !disproved.contains(id) && verifier.package_entry(id).is_none())
        {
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

fn has_only_records_of(files: &ProviderFiles, verifier: &ProviderVerifier) -> bool {
    let has = |(version, platform, digest): (Version, Platform, Sha256Digest)| {
        let mut records = verifier.version_entries(&version).iter();
        records.any(|it| it.platform == platform && it.record.sha256 == digest)
    };
    files.catalog_entries().all(|(_, key)| has(key))
}
