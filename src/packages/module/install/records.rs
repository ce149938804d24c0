//! Remembers which lock entry was installed for each call.
//!
//! The records are in `.terraform/modules/.provender`, so they are saved and restored together with
//! the packages. They may also come with a checkout, so a record never makes `install` accept a
//! file: a forged one could pass off changed code as locked (promise 4). Its fingerprint only saves
//! the comparison, and no checkout can predict it.
//!
//! The tools leave no record. They clone a package once, and copy it without `.git` for further calls
//! (facts/modules 3.3), so only the clone says which commit these copies have.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use provender_configuration::lockfile::{LockedModule, ModuleLock};
use provender_foundation::address::CallKey;
use provender_foundation::archive::FileList;
use provender_foundation::fs::{self, DiskError};
use provender_foundation::hash::{CommitId, PackageHash, PackageIdentity, Sha256Digest};
use provender_foundation::task::run_blocking;
use provender_protocols::git::checked_out_commit;

use crate::module::install::manifest_format::{ModuleRecord, ModulesManifest};
use crate::module::install::modules_dir::ModulesDir;

const RECORDS_NAME: &str = "records.json";

/// Records which package `install` has installed or accepted for one module call. The package had
/// no hard links at that time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct InstallRecord {
    /// The SHA-256 of the source in `modules.json`. The text itself is not stored, because it may
    /// contain secrets (promise 5).
    source_sha256: String,
    version: Option<String>,
    /// The hash in the lock entry. `None` if the package was not known to be a locked one.
    pub(crate) hash: Option<String>,
    /// The commit, if `install` has fetched it.
    pub(crate) commit: Option<String>,
    /// The result of [`read_fingerprint`] while the directory had exactly the package's files.
    pub(crate) fingerprint: Option<String>,
}

/// Whether an install record describes the package of the current lock entry.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum RecordedPackage {
    Locked,
    /// The package of another lock entry, which had this hash.
    OtherEntry(PackageHash),
    Unknown,
}

impl InstallRecord {
    /// A record with only the source and the version of the manifest's `entry`.
    pub(crate) fn new(entry: &ModuleRecord) -> Self {
        Self {
            source_sha256: Sha256Digest::compute(entry.source.as_bytes()).to_string(),
            version: entry.version.as_ref().map(ToString::to_string),
            ..Self::default()
        }
    }

    pub(crate) fn compare(&self, locked: &LockedModule) -> RecordedPackage {
        match self.hash.as_deref().map(str::parse::<PackageHash>) {
            Some(Ok(hash)) if hash == locked.hash.all => RecordedPackage::Locked,
            Some(Ok(hash)) => RecordedPackage::OtherEntry(hash),
            Some(Err(_)) | None => RecordedPackage::Unknown,
        }
    }

    /// The commit, if it was installed without a lock entry.
    pub(crate) fn unlocked_commit(&self) -> Option<CommitId> {
        if self.hash.is_some() { None } else { self.commit.as_ref()?.parse().ok() }
    }

    /// Whether this record is for exactly the source and the version of `entry`.
    pub(super) fn describes(&self, entry: &ModuleRecord) -> bool {
        let expected = Self::new(entry);
        self.source_sha256 == expected.source_sha256 && self.version == expected.version
    }
}

impl ModulesDir {
    /// The commit that is installed for the call `key`, whose record in the manifest is `entry`.
    /// Blocks the thread.
    pub fn installed_commit(&self, key: &CallKey, entry: &ModuleRecord) -> Option<CommitId> {
        InstallRecords::read(self).installed_commit(self, key, Some(entry))
    }

    /// Whether `package` was installed for another entry than `locked`, and has not changed since.
    /// Blocks the thread.
    pub(super) fn is_of_other_entry(
        &self,
        key: &CallKey,
        locked: &LockedModule,
        package: &Path,
    ) -> bool {
        InstallRecords::read(self).get(key, None).is_some_and(|record| {
            matches!(record.compare(locked), RecordedPackage::OtherEntry(_))
                && record.fingerprint.is_some()
                && record.fingerprint == read_fingerprint(package)
        })
    }

    /// The commits that `install` has recorded for these entries of the manifest. They are not
    /// verified, and only for display.
    pub fn recorded_commits(&self, manifest: &ModulesManifest) -> BTreeMap<CallKey, CommitId> {
        let records = InstallRecords::read(self);
        let commit = |(key, entry): (&CallKey, &ModuleRecord)| {
            let commit = records.get(key, Some(entry))?.commit.as_ref()?;
            Some((key.clone(), commit.parse().ok()?))
        };

        manifest.records.iter().filter_map(commit).collect()
    }
}

/// The records of a root module, by call key. All methods block briefly.
#[derive(Default)]
pub(crate) struct InstallRecords {
    records: BTreeMap<String, InstallRecord>,
    has_changed: bool,
}

impl InstallRecords {
    /// Reads the records. A damaged file has none.
    pub(crate) fn read(modules_dir: &ModulesDir) -> Self {
        let bytes = modules_dir.read_private(RECORDS_NAME).unwrap_or_default();
        Self { records: serde_json::from_slice(&bytes).unwrap_or_default(), has_changed: false }
    }

    /// The record of a call, unless its `entry` in the manifest shows that the tool has installed
    /// another module since.
    pub(crate) fn get(
        &self,
        key: &CallKey,
        entry: Option<&ModuleRecord>,
    ) -> Option<&InstallRecord> {
        let record = self.records.get(key.as_str())?;
        entry.is_none_or(|entry| record.describes(entry)).then_some(record)
    }

    /// The commit that is installed for a call, according to its clone or else its record.
    pub(crate) fn installed_commit(
        &self,
        modules_dir: &ModulesDir,
        key: &CallKey,
        entry: Option<&ModuleRecord>,
    ) -> Option<CommitId> {
        checked_out_commit(modules_dir.package_dir(key).unchecked())
            .or_else(|| self.get(key, entry)?.commit.as_ref()?.parse().ok())
    }

    pub(crate) fn insert(&mut self, key: &CallKey, record: InstallRecord) {
        self.has_changed |= self.records.get(key.as_str()) != Some(&record);
        self.records.insert(key.to_string(), record);
    }

    /// Writes the records on the blocking pool, if they have changed.
    pub(crate) async fn write(&self, modules_dir: &ModulesDir) {
        if self.has_changed {
            let modules_dir = modules_dir.clone();
            let records = self.records.clone();
            let text = move || serde_json::json!(records).to_string();
            run_blocking(move || modules_dir.write_private(RECORDS_NAME, &text())).await;
        }
    }
}

/// A digest of the names, sizes, times and inodes in `package`. `None` for a symlink, whose target
/// can change, and for an unreadable directory. Blocks, but reads no file.
pub(crate) fn read_fingerprint(package: &Path) -> Option<String> {
    if package.is_symlink() {
        return None;
    }

    let log = |error: &DiskError| tracing::info!("{error}: {}", error.source);
    Some(fs::fingerprint_tree(package).inspect_err(log).ok()?.to_string())
}

/// A clone of a package for which other calls have locked another commit.
pub(super) struct ConflictingClone {
    pub(super) commit: CommitId,
    pub(super) files: FileList,
    /// The calls that lock another commit, and whose files may be copies of this clone.
    pub(super) calls: Vec<CallKey>,
}

/// Finds the installed git clones whose commit differs from the one that other calls of the same
/// package have locked. Blocks the thread.
pub(super) fn read_other_clones(
    modules_dir: &ModulesDir,
    manifest: &ModulesManifest,
    lock: &ModuleLock,
) -> Vec<ConflictingClone> {
    let read = |key: &CallKey| {
        let package = modules_dir.package_dir(key);
        let commit = checked_out_commit(package.unchecked())?;

        // Different sources can lead to one package, which the module lock then shows.
        let uses = manifest.uses_of_package(key);
        let hash = lock.calls.get(key).map(|own| &own.hash);
        let may_be_copy = |(other, locked): &(&CallKey, &LockedModule)| {
            *other != key
                && (uses.contains(other) || hash == Some(&locked.hash))
                && locked.identity.commit().is_some_and(|locked| *locked != commit)
        };
        let calls: Vec<_> =
            lock.calls.iter().filter(may_be_copy).map(|(other, _)| other.clone()).collect();
        if calls.is_empty() || !package.exists_without_links() {
            return None;
        }

        let files = FileList::read(package.unchecked(), &PackageIdentity::Commit(commit.clone()));
        let files = files.inspect_err(|error| tracing::info!("{error}")).ok()?;
        Some(ConflictingClone { commit, files, calls })
    };

    manifest.records.keys().filter(|key| !key.is_empty()).filter_map(read).collect()
}
