//! A locked entry of the package cache: reading, adding, repairing and deleting packages.
//!
//! For threats see `packages`.

use std::io;
use std::path::PathBuf;
use std::time::SystemTime;

use provender_foundation::address::PackageId;
use provender_foundation::archive::hash_directory;
use provender_foundation::diagnostic::notice;
use provender_foundation::fs::{
    self, ConfinedPath, DiskError, Durability, FileFingerprint, FileLock, TempDir, TempFile,
};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_protocols::signature::Verdict;

use crate::cache::error::CacheError;
use crate::cache::layout::write_json;
use crate::cache::packages::PackageCache;
use crate::cache::record::CacheRecord;
use crate::cache::unpacked::UnpackedFiles;
use crate::provider::verify::{
    CachedArchive, CachedVerification, CheckLevel, ContentHashes, IntactArchive, PublishedHashes,
    VerifiedPackage,
};

/// The locked entry of one provider archive. No other process changes it while this value exists.
#[derive(Debug)]
pub struct CacheEntry {
    cache: PackageCache,
    pub(crate) digest: Sha256Digest,
    /// `None` if the cache is read-only. Nothing in it is changed then.
    lock: Option<FileLock>,
}

/// A provider package in the cache: its unpacked directory and that directory's `h1:` hash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CachedPackage {
    pub(crate) unpacked: PathBuf,
    pub(crate) h1_directory: PackageHash,
}

/// The part of a provider package that a caller needs. A cache entry with that part saves a
/// download.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NeededContent {
    /// Only the hashes, which are in the entry's JSON record.
    Hashes,
    /// The unpacked files, or the archive.
    Files,
}

/// A damaged file or directory of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CacheCorruption {
    pub path: PathBuf,
    /// The current hash; `None` if the file is missing or cannot be hashed.
    pub actual: Option<String>,
    pub expected: String,
}

impl PackageCache {
    /// Locks the entry of `digest`, which need not exist; `None` if another process holds the lock.
    pub(crate) fn try_lock_entry(
        &self,
        digest: Sha256Digest,
    ) -> Result<Option<CacheEntry>, CacheError> {
        let lock = match FileLock::try_exclusive(&self.layout.lock(digest)) {
            Ok(Some(lock)) => Some(lock),
            Ok(None) => return Ok(None),
            Err(error) if self.is_read_only_hit(&error, digest) => None,
            Err(error) => return Err(error.into()),
        };

        Ok(Some(CacheEntry { cache: self.clone(), digest, lock }))
    }

    /// Like [`Self::try_lock_entry`], but also `None` if the entry is read-only.
    pub(crate) fn try_lock_for_removal(
        &self,
        digest: Sha256Digest,
    ) -> Result<Option<CacheEntry>, CacheError> {
        Ok(self.try_lock_entry(digest)?.filter(|entry| !entry.is_read_only()))
    }

    /// Locks the entry of `digest`, and waits if another process holds the lock. Blocks the thread.
    pub(crate) fn lock_entry(&self, digest: Sha256Digest) -> Result<CacheEntry, CacheError> {
        let on_wait = || notice!("waiting for another process that uses the package cache");
        let lock = match FileLock::exclusive(&self.layout.lock(digest), on_wait) {
            Err(error) if self.is_read_only_hit(&error, digest) => None,
            other => Some(other?),
        };
        Ok(CacheEntry { cache: self.clone(), digest, lock })
    }

    /// Whether an entry can still be used although the cache is not writable.
    fn is_read_only_hit(&self, error: &DiskError, digest: Sha256Digest) -> bool {
        error.is_access_denied() && (self.has_archive(digest) || self.read_record(digest).is_some())
    }
}

impl CacheEntry {
    fn is_read_only(&self) -> bool {
        self.lock.is_none()
    }

    /// The archive of package `id`, if the entry has the `needed` content. Checks the archive's
    /// file only if it will be read. Blocks the thread.
    pub(crate) fn find(
        &self,
        id: &PackageId,
        needed: NeededContent,
    ) -> Result<Option<IntactArchive>, CacheError> {
        let Some(record) = self.read_record() else { return self.archive(CheckLevel::Content) };

        if let Some(contents) = record.contents_for(id)
            && (needed == NeededContent::Hashes || self.has_intact_files(&record))
        {
            self.cache.mark_used(self.digest);
            let path = self.cache.layout.archive(self.digest).unchecked().to_owned();
            let archive =
                IntactArchive::from_record(path, self.digest, record.size, contents.clone());
            return Ok(Some(archive));
        }

        // If the unpacked files are damaged, the archive may be too, so hash all of its bytes.
        let level = if record.files.is_some() { CheckLevel::Content } else { CheckLevel::Metadata };
        self.archive(level)
    }

    /// The archive, if it exists and matches its digest. A damaged one is deleted. Blocks the
    /// thread.
    pub(crate) fn archive(&self, level: CheckLevel) -> Result<Option<IntactArchive>, CacheError> {
        let record = self.read_record();
        let cached = CachedArchive {
            path: self.cache.layout.archive(self.digest).unchecked().to_owned(),
            digest: self.digest,
            fingerprint: record.as_ref().and_then(|record| record.archive),
            content_hashes: record.as_ref().and_then(|record| record.contents.clone()),
        };

        let Some(archive) = IntactArchive::check(cached, level)? else {
            if self.cache.has_archive(self.digest) {
                tracing::info!(
                    "{} in the package cache is damaged and will be downloaded again",
                    self.digest
                );
            }
            self.remove_archive()?;
            return Ok(None);
        };

        // Restoring a CI cache changes the archive's metadata. Record the new fingerprint, so that
        // the next run need not hash the archive.
        if record.is_some_and(|record| record.archive != archive.fingerprint()) {
            self.edit_record(|record| record.archive = archive.fingerprint())
                .unwrap_or_else(|error| tracing::debug!("{error}"));
        }

        self.cache.mark_used(self.digest);
        Ok(Some(archive))
    }

    /// The package `id` and the hashes published with it, if an earlier run verified it and the
    /// lock file's hashes `locked` match the archive. Blocks the thread.
    pub(crate) fn lookup(
        &self,
        id: &PackageId,
        locked: &[PackageHash],
        needed: NeededContent,
    ) -> Result<Option<(VerifiedPackage, PublishedHashes)>, CacheError> {
        let real_id = self.cache.real_id(id);
        let verification =
            self.read_record().and_then(|record| record.verification(&real_id).cloned());
        let Some(verification) = verification else {
            return Ok(None);
        };

        let Some(verdict) =
            verification.verdict_at(SystemTime::now(), &self.cache.revocations.fingerprints())
        else {
            tracing::info!("{id} is signed by a revoked key, so its cached archive is not used");
            return Ok(None);
        };
        if self.cache.needs_signature(&real_id) && !matches!(verdict, Verdict::Signed { .. }) {
            return Ok(None);
        }

        let Some(archive) = self.find(id, needed)? else {
            return Ok(None);
        };

        let package = archive.verify_locked(id, verdict, locked);
        Ok(package.map(|package| (package, verification.published)))
    }

    /// Adds a package, its archive if it is new, its verdict and the hashes published with it.
    /// Unpacks the files unless they are already there unchanged. Returns `None` if they are for
    /// another provider type, or if a read-only cache lacks them. Blocks the thread.
    ///
    /// Fails if the archive is not a valid package, or the entry cannot be written. The entry is
    /// then as usable as before, and `file` still holds the archive if it was not moved into the
    /// cache.
    pub fn insert(
        &self,
        package: &VerifiedPackage,
        published: &PublishedHashes,
        file: &mut Option<TempFile>,
    ) -> Result<Option<CachedPackage>, CacheError> {
        let old = self.read_record();
        let mut record = old.clone().unwrap_or_else(|| CacheRecord::new(package));
        record.was_installed = true;

        if file.is_none() && self.has_intact_files(&record) {
            // Only log a failed update of the record: the unpacked files are usable even on a full
            // disk, and there may be no archive to fall back to.
            self.complete(&mut record, old.as_ref(), package, published)
                .unwrap_or_else(|error| tracing::info!("{error}"));
        } else if self.is_read_only() {
            return Ok(None);
        } else {
            self.unpack(&mut record, package, file)?;
            self.complete(&mut record, old.as_ref(), package, published)?;
        }

        Ok(self.cached_package(&record, package.id()))
    }

    /// The unpacked files of package `id`, if the entry has them unchanged. Blocks the thread.
    pub(crate) fn unpacked_files(&self, id: &PackageId) -> Option<CachedPackage> {
        let record = self.read_record().filter(|record| self.has_intact_files(record))?;
        self.cached_package(&record, id)
    }

    fn cached_package(&self, record: &CacheRecord, id: &PackageId) -> Option<CachedPackage> {
        Some(CachedPackage {
            unpacked: self.cache.layout.unpacked(self.digest).unchecked().to_owned(),
            h1_directory: record.contents_for(id)?.h1_directory.clone(),
        })
    }

    /// Like [`Self::insert`], but does not unpack the archive. Blocks the thread.
    pub(crate) fn insert_archive(
        &self,
        package: &VerifiedPackage,
        published: &PublishedHashes,
        file: &mut Option<TempFile>,
        needed: NeededContent,
    ) -> Result<(), CacheError> {
        let old = self.read_record();
        let mut record = old.clone().unwrap_or_else(|| CacheRecord::new(package));
        record.contents.get_or_insert(package.content_hashes_or_inspect()?);
        record.was_installed |= needed == NeededContent::Files;

        if file.is_some() || old.is_none() {
            record.archive = Some(self.persist_archive(file)?);
        }
        self.complete(&mut record, old.as_ref(), package, published)
    }

    /// Like [`Self::insert_archive`] for an untrusted cache, which gets a copy of the archive. Its
    /// record only serves to list the package. Blocks the thread.
    pub(crate) fn insert_copy(
        &self,
        package: &VerifiedPackage,
        published: &PublishedHashes,
    ) -> Result<(), CacheError> {
        if !self.cache.has_archive(self.digest) {
            let copy = TempFile::create_beside(&self.cache.new_archive_path())?;
            fs::copy_into(package.path(), &copy)?;
            self.persist_archive(&mut Some(copy))?;
        }

        let old = self.cache.read_record(self.digest);
        let mut record = old.clone().unwrap_or_else(|| CacheRecord::new(package));
        self.complete(&mut record, old.as_ref(), package, published)
    }

    /// Compares the archive and the files with the recorded hashes. Changes nothing. Blocks the
    /// thread.
    pub(crate) fn find_corruptions(&self) -> Result<Vec<CacheCorruption>, CacheError> {
        let mut corruptions = Vec::new();
        let record = self.read_record();
        let archive = self.cache.layout.archive(self.digest);
        let exists = self.cache.has_archive(self.digest);
        let is_recorded = record.as_ref().is_some_and(|record| record.archive.is_some());

        let actual =
            if exists { Some(fs::sha256_file(archive.unchecked())?.to_string()) } else { None };
        let expected = self.digest.to_string();
        if (exists || is_recorded) && actual.as_ref() != Some(&expected) {
            let path = archive.unchecked().to_owned();
            corruptions.push(CacheCorruption { path, actual, expected });
        }

        corruptions.extend(record.and_then(|record| self.check_unpacked_files(&record)));
        Ok(corruptions)
    }

    /// Deletes the files with these `corruptions`, because a changed file with an unchanged
    /// fingerprint would otherwise be used. Files are unpacked from the archive again when they are
    /// next needed. Blocks the thread.
    pub(crate) fn remove_corrupted(
        &self,
        corruptions: &[CacheCorruption],
    ) -> Result<(), CacheError> {
        let archive = self.cache.layout.archive(self.digest);
        if corruptions.iter().any(|corruption| corruption.path == *archive.unchecked()) {
            return self.remove();
        }

        if corruptions.is_empty() { Ok(()) } else { self.remove_files() }
    }

    /// Deletes only the archive. Blocks the thread.
    pub(crate) fn remove_archive(&self) -> Result<(), CacheError> {
        self.remove_part(&self.cache.layout.archive(self.digest), |record| record.archive = None)
    }

    /// Deletes only the unpacked files. Blocks the thread.
    pub(crate) fn remove_files(&self) -> Result<(), CacheError> {
        self.remove_part(&self.cache.layout.unpacked(self.digest), |record| record.files = None)
    }

    fn remove_part(
        &self,
        path: &ConfinedPath,
        unlist: impl FnOnce(&mut CacheRecord),
    ) -> Result<(), CacheError> {
        if self.is_read_only() {
            return Ok(());
        }

        // Only log a failed update of the record, because deleting must work on a full disk.
        // Readers check that the recorded files exist.
        self.edit_record(unlist).unwrap_or_else(|error| tracing::info!("{error}"));
        Ok(fs::remove_dir_all(path)?)
    }

    /// Deletes the entry, including a partial download. The record goes first, so that it never
    /// describes missing files. Blocks the thread.
    pub(crate) fn remove(&self) -> Result<(), CacheError> {
        if self.is_read_only() {
            return Ok(());
        }

        let layout = &self.cache.layout;
        let record = self.cache.read_record(self.digest);
        fs::remove_dir_all(&layout.record(self.digest))?;
        fs::remove_dir_all(&layout.unpacked(self.digest))?;
        fs::remove_dir_all(&layout.archive(self.digest))?;
        fs::remove_dir_all(&layout.partial(self.digest))?;

        for id in record.iter().flat_map(CacheRecord::packages) {
            fs::remove_dir_all(&layout.index_entry(id, self.digest))?;
        }

        Ok(())
    }

    fn read_record(&self) -> Option<CacheRecord> {
        self.cache.trusted_record(self.digest)
    }

    /// Applies `edit` to the entry's record, if it has one, without updating the time of last use.
    fn edit_record(&self, edit: impl FnOnce(&mut CacheRecord)) -> Result<(), CacheError> {
        match self.cache.read_record(self.digest) {
            Some(mut record) if !self.is_read_only() => {
                edit(&mut record);
                write_json(&self.cache.layout.record(self.digest), &record)
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Whether the unpacked files are those that were recorded. Reads them only if their modes or
    /// times have changed.
    fn has_intact_files(&self, record: &CacheRecord) -> bool {
        let Some(files) = UnpackedFiles::new(&self.cache, record) else { return false };
        if files.prepare_for_linking() {
            return true;
        }

        tracing::info!("checking the changed files of {} in the package cache", self.digest);
        if !self.is_read_only() {
            files.repair().unwrap_or_else(|error| tracing::info!("{error}: {}", error.source));
        }
        files.prepare_for_linking() || files.is_equivalent()
    }

    /// Unpacks the archive to a temporary directory, moves both into place, and adds them to
    /// `record`.
    fn unpack(
        &self,
        record: &mut CacheRecord,
        package: &VerifiedPackage,
        file: &mut Option<TempFile>,
    ) -> Result<(), CacheError> {
        let unpacked = self.cache.layout.unpacked(self.digest);
        let staged = TempDir::create_beside(&unpacked)?;
        let contents = package.unpack(staged.path())?;
        let files = fs::backdate_and_fingerprint(staged.path())?;

        record.contents = Some(ContentHashes::new(package.id().addr.ty(), &contents));
        record.files =
            Some(files.iter().map(|(name, file)| (name.clone(), file.portable())).collect());
        record.archive = Some(self.persist_archive(file)?);

        staged.persist(&unpacked)?;
        if let Some(dir_hashes) = self.cache.dir_hashes() {
            dir_hashes.insert_for_hard_links(unpacked.unchecked(), files, &contents.h1_directory);
        }
        Ok(())
    }

    /// Moves `file` into place as the archive, if there is one, and returns the archive's
    /// fingerprint.
    fn persist_archive(&self, file: &mut Option<TempFile>) -> Result<FileFingerprint, CacheError> {
        let archive = self.cache.layout.archive(self.digest);
        if let Some(file) = file.take() {
            file.persist(&archive, Durability::Synced)?;
        }
        Ok(FileFingerprint::read(archive.unchecked())?)
    }

    /// Adds the verification of `package` to `record` and the index, and writes the record unless
    /// it equals the `old` one.
    fn complete(
        &self,
        record: &mut CacheRecord,
        old: Option<&CacheRecord>,
        package: &VerifiedPackage,
        published: &PublishedHashes,
    ) -> Result<(), CacheError> {
        if self.is_read_only() {
            return Ok(());
        }

        let id = &self.cache.real_id(package.id());
        let verification =
            CachedVerification { verdict: package.verdict().clone(), published: published.clone() };
        record.add_verification(id, verification);

        let index_entry = self.cache.layout.index_entry(id, self.digest);
        if !index_entry.unchecked().exists() {
            fs::create_dir_all(&self.cache.layout.index(id))?;
            // An empty file is complete at once, even if another process creates it at the same
            // time.
            if let Err(error) = fs::create_new_file(index_entry.unchecked(), false)
                && error.kind() != io::ErrorKind::AlreadyExists
            {
                return Err(DiskError::wrap("write", index_entry.unchecked())(error).into());
            }
        }

        if old == Some(&*record) {
            self.cache.mark_used(self.digest);
            return Ok(());
        }

        let path = self.cache.layout.record(self.digest);
        self.cache.insert_record(self.digest, &path, record)
    }

    fn check_unpacked_files(&self, record: &CacheRecord) -> Option<CacheCorruption> {
        record.files.as_ref()?;
        let path = self.cache.layout.unpacked(self.digest).unchecked().to_owned();
        let actual = hash_directory(&path).ok().map(|hash| hash.to_string());
        let expected = record.contents.as_ref()?.h1_directory.to_string();

        (actual.as_ref() != Some(&expected)).then_some(CacheCorruption { path, actual, expected })
    }
}
