//! A locked entry of the package cache: reading, adding, repairing and deleting packages.
//!
//! For threats see `packages`.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use provender_foundation::address::PackageId;
use provender_foundation::archive::hash_directory;
use provender_foundation::fs;
use provender_foundation::fs::{
    DiskError, Durability, FileFingerprint, FileLock, TempDir, TempFile,
};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_protocols::signature::Verdict;

use crate::cache::error::CacheError;
use crate::cache::layout::CacheLayout;
use crate::cache::lifecycle::EntryKey;
use crate::cache::packages::PackageCache;
use crate::cache::record::CacheRecord;
use crate::provider::verify::{
    CachedArchive, CachedVerification, CheckLevel, ContentHashes, IntactArchive, PublishedHashes,
    VerifiedPackage,
};

/// The locked entry of one provider archive. No other process changes it while this value exists.
#[derive(Debug)]
pub struct CacheEntry {
    cache: PackageCache,
    digest: Sha256Digest,
    /// `None` if the cache is read-only. Nothing in it is changed then.
    lock: Option<FileLock>,
}

/// A provider package in the cache: its unpacked directory and that directory's `h1:` hash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CachedPackage {
    /// The unpacked files; `None` if they were unpacked for another provider type, or if a
    /// read-only cache does not have them unchanged.
    pub(crate) unpacked: Option<PathBuf>,
    pub(crate) h1_directory: PackageHash,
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
        let lock = match FileLock::try_exclusive(&self.layout().lock(digest)) {
            Ok(Some(lock)) => Some(lock),
            Ok(None) => return Ok(None),
            Err(error) if self.is_read_only_hit(&error, digest) => None,
            Err(error) => return Err(error.into()),
        };

        Ok(Some(CacheEntry { cache: self.clone(), digest, lock }))
    }

    /// Locks the entry of `digest`, and waits if another process holds the lock. Blocks.
    pub(crate) fn lock_entry(&self, digest: Sha256Digest) -> Result<CacheEntry, CacheError> {
        let on_wait = || tracing::warn!("waiting for another process that uses the package cache");
        let lock = match FileLock::exclusive(&self.layout().lock(digest), on_wait) {
            Err(error) if self.is_read_only_hit(&error, digest) => None,
            other => Some(other?),
        };
        Ok(CacheEntry { cache: self.clone(), digest, lock })
    }

    /// Whether an archive can still be used although the cache is not writable.
    fn is_read_only_hit(&self, error: &DiskError, digest: Sha256Digest) -> bool {
        error.is_access_denied() && self.has_archive(digest)
    }
}

impl CacheEntry {
    fn is_read_only(&self) -> bool {
        self.lock.is_none()
    }

    pub(crate) fn digest(&self) -> Sha256Digest {
        self.digest
    }

    /// The archive, if it exists and matches its digest. A damaged archive is deleted together with
    /// everything derived from it. Blocks, and hashes the archive unless its record is current.
    pub(crate) fn archive(&self) -> Result<Option<IntactArchive>, CacheError> {
        let record = self.read_record();
        let is_consistent =
            |record: &CacheRecord| record.files.is_none() || self.has_intact_files(record);
        let check_level = match &record {
            Some(record) if is_consistent(record) => CheckLevel::Metadata,
            // The files have to be unpacked again, so the archive's bytes must be correct.
            Some(_) | None => CheckLevel::Content,
        };

        let path: PathBuf = self.layout().archive(self.digest).unchecked().to_owned();
        let exists = path.symlink_metadata().is_ok();
        let cached = CachedArchive {
            path,
            digest: self.digest,
            fingerprint: record.as_ref().map(|record| record.archive),
            content_hashes: record.as_ref().map(|record| record.contents.clone()),
        };
        let Some(archive) = IntactArchive::check(cached, check_level)? else {
            if exists {
                tracing::info!(
                    "{} in the package cache is damaged and will be downloaded again",
                    self.digest
                );
            }
            self.remove_archive()?;
            return Ok(None);
        };

        if self.is_read_only() {
            return Ok(Some(archive));
        }

        self.cache.mark_used(EntryKey::Provider(self.digest));
        if let Some(mut record) = record
            && record.archive != archive.fingerprint()
        {
            // The archive was copied or restored unchanged. With the new fingerprint, the next use
            // need not read it.
            record.archive = archive.fingerprint();
            self.write_record(&record).unwrap_or_else(|error| tracing::debug!("{error}"));
        }

        Ok(Some(archive))
    }

    /// The package `id` and the hashes published with it, if an earlier run verified it and the
    /// lock file's hashes `locked` match the archive. Blocks.
    pub(crate) fn lookup(
        &self,
        id: &PackageId,
        locked: &[PackageHash],
    ) -> Result<Option<(VerifiedPackage, PublishedHashes)>, CacheError> {
        let real_id = self.cache.real_id(id);
        let verification =
            self.read_record().and_then(|record| record.verification(&real_id).cloned());
        let Some(verification) = verification else {
            return Ok(None);
        };

        let Some(verdict) =
            verification.verdict_at(SystemTime::now(), &self.cache.revocations().fingerprints())
        else {
            tracing::info!("{id} is signed by a revoked key, so its cached archive is not used");
            return Ok(None);
        };
        if self.cache.needs_signature(&real_id) && !matches!(verdict, Verdict::Signed { .. }) {
            return Ok(None);
        }

        let Some(archive) = self.archive()? else {
            return Ok(None);
        };

        let package = archive.verify_locked(id, verdict, locked);
        Ok(package.map(|package| (package, verification.published)))
    }

    /// Adds a package, its archive if it is new, its verdict and the hashes published with it.
    /// Unpacks the files unless they are already there unchanged. Blocks.
    ///
    /// Fails if the archive is not a valid package, or the entry cannot be written. The entry is
    /// then as usable as before, and `file` still holds the archive if it was not moved into the
    /// cache.
    pub fn insert(
        &self,
        package: &VerifiedPackage,
        published: &PublishedHashes,
        file: &mut Option<TempFile>,
    ) -> Result<CachedPackage, CacheError> {
        let old = self.read_record();
        let mut record = match &old {
            Some(record) if file.is_none() && self.has_intact_files(record) => record.clone(),
            Some(_) | None if self.is_read_only() => {
                let h1_directory = package.content_hashes_or_inspect()?.h1_directory;
                return Ok(CachedPackage { unpacked: None, h1_directory });
            }
            Some(_) | None => self.unpack(package, file)?,
        };
        self.record_verification(&mut record, old.as_ref(), package, published)?;

        let matches_type = record.contents.ty == package.id().addr.ty();
        Ok(CachedPackage {
            unpacked: matches_type
                .then(|| self.layout().unpacked(self.digest).unchecked().to_owned()),
            h1_directory: record.contents.h1_directory,
        })
    }

    /// The unpacked files of `package` and their `h1:` hash, if the entry has them unchanged. Blocks.
    pub(crate) fn unpacked_files(
        &self,
        package: &VerifiedPackage,
    ) -> Option<(PathBuf, PackageHash)> {
        let record = self.read_record()?;
        let is_usable =
            record.contents.ty == package.id().addr.ty() && self.has_intact_files(&record);

        let dir = self.layout().unpacked(self.digest).unchecked().to_owned();
        is_usable.then_some((dir, record.contents.h1_directory))
    }

    /// Adds the archive and its verification without unpacking it, for callers that only need the
    /// hashes. As in [`CacheEntry::insert`], `file` is taken when it is moved into the cache.
    /// Blocks.
    ///
    /// Fails if the archive is not a valid package, or the entry cannot be written.
    pub fn insert_archive(
        &self,
        package: &VerifiedPackage,
        published: &PublishedHashes,
        file: &mut Option<TempFile>,
    ) -> Result<ContentHashes, CacheError> {
        let contents = package.content_hashes_or_inspect()?;

        let old = self.read_record();
        let mut record = match &old {
            Some(record) if file.is_none() => record.clone(),
            Some(_) | None => CacheRecord {
                digest: self.digest,
                archive: self.persist_archive(file)?,
                contents: contents.clone(),
                files: None,
                verifications: Vec::new(),
            },
        };

        self.record_verification(&mut record, old.as_ref(), package, published)?;
        Ok(contents)
    }

    /// Compares the archive and the files with the recorded hashes. Changes nothing. Blocks.
    pub(crate) fn find_corruptions(&self) -> Result<Vec<CacheCorruption>, CacheError> {
        let mut corruptions = Vec::new();
        let record = self.read_record();
        let archive = self.layout().archive(self.digest);
        let actual = match archive.unchecked().symlink_metadata() {
            Ok(_) => Some(fs::sha256_file(archive.unchecked())?.to_string()),
            // Another process deleted the entry.
            Err(_) if record.is_none() => return Ok(corruptions),
            Err(_) => None,
        };

        let expected = self.digest.to_string();
        if actual.as_ref() != Some(&expected) {
            corruptions.push(CacheCorruption {
                path: archive.unchecked().to_owned(),
                actual,
                expected,
            });
        }

        corruptions.extend(record.and_then(|record| self.check_unpacked_files(&record)));
        Ok(corruptions)
    }

    /// Deletes the files with these `corruptions`, because a changed file with an unchanged
    /// fingerprint would otherwise be used. Files are unpacked from the archive again when they are
    /// next needed. Blocks.
    pub(crate) fn remove_corrupted(
        &self,
        corruptions: &[CacheCorruption],
    ) -> Result<(), CacheError> {
        let archive = self.layout().archive(self.digest);
        if corruptions.iter().any(|corruption| corruption.path == *archive.unchecked()) {
            return self.remove_archive();
        }

        if corruptions.is_empty() || self.is_read_only() {
            return Ok(());
        }
        let Some(record) = self.read_record() else {
            return Ok(());
        };

        self.write_record(&CacheRecord { files: None, ..record })?;
        fs::remove_dir_all(&self.layout().unpacked(self.digest))?;
        Ok(())
    }

    /// Deletes the entry, including a partial download of its archive. Blocks.
    pub(crate) fn remove(&self) -> Result<(), CacheError> {
        self.remove_archive()?;
        if !self.is_read_only() {
            fs::remove_dir_all(&self.layout().partial(self.digest))?;
        }
        Ok(())
    }

    /// Deletes the archive and everything derived from it. The record goes first, so that it never
    /// describes missing files.
    fn remove_archive(&self) -> Result<(), CacheError> {
        if self.is_read_only() {
            return Ok(());
        }

        let layout = self.layout();
        let record = self.cache.read_record(self.digest);
        fs::remove_dir_all(&layout.record(self.digest))?;
        fs::remove_dir_all(&layout.unpacked(self.digest))?;
        fs::remove_dir_all(&layout.archive(self.digest))?;

        for id in record.iter().flat_map(CacheRecord::packages) {
            fs::remove_dir_all(&layout.index_entry(id, self.digest))?;
        }

        Ok(())
    }

    fn layout(&self) -> &CacheLayout {
        self.cache.layout()
    }

    fn read_record(&self) -> Option<CacheRecord> {
        self.cache.trusted_record(self.digest)
    }

    fn write_record(&self, record: &CacheRecord) -> Result<(), CacheError> {
        let path = self.layout().record(self.digest);
        self.cache.insert_record(EntryKey::Provider(self.digest), &path, record)
    }

    /// Whether the unpacked files are exactly those that were recorded.
    fn has_intact_files(&self, record: &CacheRecord) -> bool {
        let dir = self.layout().unpacked(self.digest);
        let is_real_dir = !dir.unchecked().is_symlink();
        is_real_dir
            && fs::fingerprint_files(dir.unchecked())
                .is_ok_and(|files| record.files == Some(as_hard_linked(files)))
    }

    /// Unpacks the archive to a temporary directory, then moves both into place.
    fn unpack(
        &self,
        package: &VerifiedPackage,
        file: &mut Option<TempFile>,
    ) -> Result<CacheRecord, CacheError> {
        let unpacked = self.layout().unpacked(self.digest);
        let staged = TempDir::create_beside(&unpacked)?;
        let contents = package.unpack(staged.path())?;
        let files = as_hard_linked(fs::backdate_and_fingerprint(staged.path())?);

        let archive = self.persist_archive(file)?;
        staged.persist(&unpacked)?;
        if let Some(dir_hashes) = self.cache.dir_hashes() {
            dir_hashes.insert_files(unpacked.unchecked(), &files, &contents.h1_directory);
        }

        Ok(CacheRecord {
            digest: self.digest,
            archive,
            contents: ContentHashes::new(package.id().addr.ty(), &contents),
            files: Some(files),
            verifications: Vec::new(),
        })
    }

    /// Moves `file` into place as the archive, if there is one, and returns the archive's
    /// fingerprint.
    fn persist_archive(&self, file: &mut Option<TempFile>) -> Result<FileFingerprint, CacheError> {
        let archive = self.layout().archive(self.digest);
        if let Some(file) = file.take() {
            file.persist(&archive, Durability::Synced)?;
        }
        Ok(FileFingerprint::read(archive.unchecked())?)
    }

    /// Writes `record` with the verifications from `old` and the verification of `package`.
    fn record_verification(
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
        record.verifications = old.map(|old| old.verifications.clone()).unwrap_or_default();
        let verification =
            CachedVerification { verdict: package.verdict().clone(), published: published.clone() };
        record.add_verification(id, verification);

        let index_entry = self.layout().index_entry(id, self.digest);
        if !index_entry.unchecked().exists() {
            if let Some(dir) = index_entry.parent_dir() {
                fs::create_dir_all(&dir)?;
            }
            // An empty file is complete at once, even if another process creates it at the same
            // time.
            match fs::create_new_file(index_entry.unchecked(), false) {
                Err(error) if error.kind() != io::ErrorKind::AlreadyExists => {
                    return Err(DiskError::wrap("write", index_entry.unchecked())(error).into());
                }
                Ok(_) | Err(_) => {}
            }
        }

        if old != Some(&*record) {
            self.write_record(record)?;
        }

        self.cache.mark_used(EntryKey::Provider(self.digest));
        Ok(())
    }

    fn check_unpacked_files(&self, record: &CacheRecord) -> Option<CacheCorruption> {
        record.files.as_ref()?;
        let path = self.layout().unpacked(self.digest);
        let actual = hash_dir(path.unchecked());
        let expected = record.contents.h1_directory.to_string();

        (actual.as_ref() != Some(&expected)).then_some(CacheCorruption {
            path: path.unchecked().to_owned(),
            actual,
            expected,
        })
    }
}

/// The fingerprints that the files have while they are installed by hard links.
fn as_hard_linked(
    mut files: BTreeMap<String, FileFingerprint>,
) -> BTreeMap<String, FileFingerprint> {
    for file in files.values_mut() {
        file.changed_ns = 0;
    }
    files
}

fn hash_dir(dir: &Path) -> Option<String> {
    hash_directory(dir).ok().map(|hash| hash.to_string())
}
