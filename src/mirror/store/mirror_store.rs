//! A mirror: stores verified packages with their records, and writes the views that
//! clients read.
//!
//! A package is written before its record, and the record before the views. If a run is killed, the
//! views therefore lead only to existing files, and the next run adds what is missing. Records are
//! written once, under names of their own. So any number of processes may fill a mirror: after
//! writing views, each lists the records again, and repeats if there are new ones. The lock only
//! saves them work.
//!
//! Hostile input: the mirror may be shared. Paths are built only from validated values. An
//! archive counts as present only if it has the recorded size. [`ProviderVerifier`] decides what the
//! records prove.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use crate::address::{PackageId, ProviderAddr};
use crate::archive::{hash_directory, inspect};
use crate::diagnostic::ExitCode;
use crate::fs;
use crate::fs::{DiskError, FileLock, FileTree, LocalCopy, RootedPath, TempDir, TempFile};
use crate::hash::{PackageHash, Sha256Digest};
use crate::json::JsonError;
use crate::mirror::format::{CatalogEntryReader, ProviderCatalogEntry};
use crate::mirror::store::catalog_entries::{MAX_ENTRY_BYTES, PartialCatalog, StoredCatalogEntry};
use crate::mirror::store::consistency_check::{ConsistencyCheck, ReleaseMetadata};
use crate::mirror::store::error::MirrorError;
use crate::mirror::store::inventory::MirrorInventory;
use crate::mirror::store::layout::{MirrorLayout, StorageForm, check_version_name};
use crate::mirror::store::module_inventory::ModuleInventory;
use crate::mirror::store::module_mirror::ModuleMirror;
use crate::mirror::store::provider_files::ProviderFiles;
use crate::mirror::store::verifier::{ProviderVerifier, TrustPolicy};
use crate::package::VerifiedPackage;
use crate::signature::Verdict;
use crate::version::Version;

/// Even with many platforms and keys, the documents of a mirror are much smaller.
pub(crate) const MAX_DOCUMENT_BYTES: u64 = 64 << 20;

/// Serves as filesystem mirror, network mirror and registry, and keeps records.
#[derive(Debug, Clone)]
pub struct MirrorStore {
    /// Relative to the root of `tree`.
    pub(crate) layout: MirrorLayout,
    pub(crate) tree: Arc<dyn FileTree>,
    pub(crate) rules: Arc<TrustPolicy>,
    /// A temporary file in the mirror that shows other processes that this one is changing it. It exists
    /// from the first lock until the last clone of this value is dropped. Buckets have none.
    sign: Arc<Mutex<Option<TempFile>>>,
}

/// How closely to check existing packages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PresentCheck {
    /// The package has a record and the right size.
    Size,
    /// The archive has the hashes in the record, and the record is proved (`--check`).
    Bytes,
}

/// Permission to change documents of a mirror, held until it is dropped.
#[derive(Debug)]
pub struct MirrorLock {
    /// Only directories have locks.
    _lock: Option<FileLock>,
}

/// A time in which no run changes the mirror.
#[derive(Debug)]
pub struct MirrorPause {
    /// `None` if this user can only read the mirror, or it has no locks. Then a run may begin.
    _lock: Option<FileLock>,
}

/// A package that exists and meets the requirements.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeptPackage {
    /// The verdict when it was downloaded.
    pub verdict: Verdict,
    /// In bytes.
    pub size: u64,
    /// Whether a registry's document is in its record. Otherwise, only a mirror vouches for it.
    pub has_release: bool,
}

impl KeptPackage {
    pub(crate) fn new(record: &ProviderCatalogEntry) -> Self {
        let has_release = record.release.is_some();
        Self { verdict: record.verdict.clone(), size: record.size, has_release }
    }
}

impl MirrorStore {
    /// Creates a store for the mirror in directory `root`, which need not exist.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self::from_tree(Arc::new(RootedPath::new(root)))
    }

    /// Creates a store for the mirror in `tree`.
    pub fn from_tree(tree: Arc<dyn FileTree>) -> Self {
        let (rules, sign) = Default::default();
        Self { layout: MirrorLayout::new(""), tree, rules, sign }
    }

    /// Sets the rules for judging the mirror's proofs.
    #[must_use]
    pub fn with_trust_policy(self, rules: Arc<TrustPolicy>) -> Self {
        Self { rules, ..self }
    }

    pub fn trust_policy(&self) -> &Arc<TrustPolicy> {
        &self.rules
    }

    /// The paths of all files, from the mirror's root.
    pub fn layout(&self) -> &MirrorLayout {
        &self.layout
    }

    pub fn tree(&self) -> &Arc<dyn FileTree> {
        &self.tree
    }

    /// The name of the mirror in messages.
    pub fn root(&self) -> PathBuf {
        self.tree.display_path(Path::new(""))
    }

    /// Whether there is anything yet. Blocks.
    pub fn exists(&self) -> bool {
        self.tree
            .local_dir()
            .is_none_or(|dir| dir.exists_without_links() && dir.unchecked().is_dir())
    }

    /// All that the mirror has. Blocks.
    pub fn inventory(&self) -> Result<MirrorInventory, DiskError> {
        MirrorInventory::read(&*self.tree)
    }

    /// The readable part, with errors for directories that cannot be read. Blocks.
    pub fn readable_inventory(&self) -> Result<(MirrorInventory, Vec<DiskError>), DiskError> {
        MirrorInventory::read_partial(&*self.tree)
    }

    pub fn modules(&self) -> ModuleMirror {
        ModuleMirror::new(Arc::clone(&self.tree))
    }

    pub fn module_inventory(&self) -> Result<ModuleInventory, DiskError> {
        ModuleInventory::read(&self.modules())
    }

    /// Reads and parses a document of the mirror; `None` if it does not exist. Blocks.
    pub fn document<T>(
        &self,
        path: &Path,
        parse: impl FnOnce(&[u8]) -> Result<T, JsonError>,
    ) -> Result<Option<T>, MirrorError> {
        read_document(&*self.tree, path, parse)
    }

    /// Whether the mirror has the archive of a package as a regular file. Blocks.
    pub fn has_archive(&self, id: &PackageId) -> bool {
        self.size_of(id).is_some()
    }

    pub(crate) fn size_of(&self, id: &PackageId) -> Option<u64> {
        self.tree.size(self.layout.archive(id).unchecked()).ok().flatten()
    }

    /// The place on the disk beside which the archive of a package is prepared for [`Self::put`].
    pub fn staging_path(&self, id: &PackageId) -> RootedPath {
        self.tree.staging_path(self.layout.archive(id).unchecked())
    }

    /// The archive of a package on this machine's disk. Blocks.
    pub fn fetch_archive(&self, id: &PackageId) -> Result<LocalCopy, MirrorError> {
        Ok(self.tree.fetch(self.layout.archive(id).unchecked())?)
    }

    /// The directory for the unpacked files of a package; `None` if no tool could use them there.
    pub(crate) fn unpacked(&self, id: &PackageId) -> Option<RootedPath> {
        Some(self.tree.local_dir()?.join(self.layout.unpacked(id).unchecked()))
    }

    /// The records of a provider that can be read. Blocks.
    pub fn read_catalog(&self, addr: &ProviderAddr) -> Result<PartialCatalog, MirrorError> {
        Ok(PartialCatalog::read(&*self.tree, &self.files(addr)?))
    }

    pub(crate) fn files<'a>(
        &self,
        addr: &'a ProviderAddr,
    ) -> Result<ProviderFiles<'a>, MirrorError> {
        ProviderFiles::list(&*self.tree, addr)
    }

    /// The records of one version, with those that other processes have just written. Blocks.
    pub(crate) fn read_version_entries(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Vec<StoredCatalogEntry>, MirrorError> {
        self.tree.invalidate(self.layout.version_catalog_dir(addr, version).unchecked());
        let files = ProviderFiles::list_version(&*self.tree, addr, version)?;
        let records = PartialCatalog::read(&*self.tree, &files).into_complete()?;
        Ok(records.into_values().flatten().collect())
    }

    /// What the records of a provider prove. Blocks.
    pub fn verifier(&self, addr: &ProviderAddr) -> Result<ProviderVerifier, MirrorError> {
        let records = PartialCatalog::read(&*self.tree, &self.files(addr)?);
        Ok(ProviderVerifier::new(addr, &self.rules, records.into_complete()?))
    }

    /// Like [`Self::verifier`], with what other processes have just written. Blocks.
    pub fn reload_verifier(&self, addr: &ProviderAddr) -> Result<ProviderVerifier, MirrorError> {
        self.tree.invalidate(self.layout.catalog_dir(addr).unchecked());
        self.verifier(addr)
    }

    /// The package, if its record is proved and it has the right size. If its provider is signed, its
    /// record has to say so. Blocks.
    pub fn find_present(&self, id: &PackageId, verifier: &ProviderVerifier) -> Option<KeptPackage> {
        let record = verifier.verified_entry(id)?;
        let is_good_enough =
            !verifier.is_signed() || matches!(record.verdict, Verdict::Signed { .. });
        let is_complete = is_good_enough
            && self.size_of(id) == Some(record.size)
            && (MirrorLayout::storage_form(&id.version) == StorageForm::Packed
                || self.unpacked(id).is_none_or(|dir| dir.exists_without_links()));
        is_complete.then(|| KeptPackage::new(record))
    }

    /// Whether the mirror has a proved package of a version for any platform. Blocks.
    pub fn has_verified_version(&self, version: &Version, verifier: &ProviderVerifier) -> bool {
        let mut records = verifier.version_entries(version).iter();
        records.any(|it| self.find_present(&it.id(verifier.addr(), version), verifier).is_some())
    }

    /// Like [`Self::find_present`], with the records that another process has added since `before`. Blocks.
    pub fn reload_present(
        &self,
        id: &PackageId,
        before: &ProviderVerifier,
    ) -> Result<Option<KeptPackage>, MirrorError> {
        let mut records = self.read_version_entries(&id.addr, &id.version)?;
        let known = before.version_entries(&id.version);
        records.retain(|it| !known.contains(it));
        let records = [(id.version.clone(), records)].into();
        Ok(self.find_present(id, &ProviderVerifier::new(&id.addr, &self.rules, records)))
    }

    /// The `zh:` and `h1:` of a package in its record.
    pub fn known_hashes(id: &PackageId, verifier: &ProviderVerifier) -> Vec<PackageHash> {
        let record = verifier.package_entry(id);
        let zh = record.map(|it| PackageHash::zh(it.sha256));
        zh.into_iter().chain(record.map(|it| it.h1.clone())).collect()
    }

    /// The package, if its record is proved and has the hashes of its archive and unpacked files
    /// (`--check`). Blocks, and reads the whole package.
    pub fn find_verified(
        &self,
        id: &PackageId,
        verifier: &ProviderVerifier,
    ) -> Result<Option<KeptPackage>, MirrorError> {
        let (Some(kept), Some(record)) =
            (self.find_present(id, verifier), verifier.package_entry(id))
        else {
            return Ok(None);
        };
        let unpacked = self.unpacked(id).filter(|dir| dir.unchecked().is_dir());
        let archive = self.fetch_archive(id)?;
        let is_verified = match (verifier.expected_digest(id), unpacked) {
            (Ok(Some(digest)), Some(dir)) => self.is_unpacked(id, dir.unchecked(), digest),
            (Ok(Some(digest)), None) => fs::sha256_file(&archive)? == digest,
            (Ok(None), _) => false,
            (Err(issue), _) => {
                tracing::info!("{id} is not proved: {issue}");
                false
            }
        };
        let has_h1 = || h1_if_valid(&archive).as_ref() == Some(&record.h1);
        Ok((is_verified && has_h1()).then_some(kept))
    }

    /// Deletes an archive and unpacked files that are not the proved ones, so that the mirror no longer claims
    /// to have them. Returns whether there were any. Blocks.
    pub fn delete_damaged(
        &self,
        _lock: &MirrorLock,
        id: &PackageId,
        verifier: &ProviderVerifier,
    ) -> Result<bool, MirrorError> {
        let Some(record) = verifier.verified_entry(id).filter(|_| self.has_archive(id)) else {
            return Ok(false);
        };
        let is_damaged = fs::sha256_file(&self.fetch_archive(id)?)? != record.sha256;
        if is_damaged {
            self.tree.remove(self.layout.archive(id).unchecked())?;
        }
        let unpacked = self.unpacked(id).filter(|dir| dir.unchecked().is_dir());
        match unpacked.filter(|dir| !self.is_unpacked(id, dir.unchecked(), record.sha256)) {
            Some(dir) => fs::remove_dir_all(&dir)?,
            None => return Ok(is_damaged),
        }
        Ok(true)
    }

    /// Whether `dir`, which `terraform` and `tofu` prefer to the archive, has the same files as the
    /// archive with this digest. The target of a link could be exchanged later. Blocks.
    pub fn is_unpacked(&self, id: &PackageId, dir: &Path, digest: Sha256Digest) -> bool {
        let Ok(archive) = self.fetch_archive(id) else {
            return false;
        };
        let has_links = dir.is_symlink() || fs::fingerprint_files(dir).is_err();
        let is_right = !has_links && fs::sha256_file(&archive).is_ok_and(|found| found == digest);
        if !is_right {
            return false;
        }
        let packed = inspect(&archive, id.addr.ty());
        let unpacked = hash_directory(dir);
        matches!((packed, unpacked), (Ok(packed), Ok(unpacked)) if packed.h1_directory == unpacked)
    }

    /// Compares what a source says about a package, and its digest if known, with what the mirror
    /// knew about the version. Blocks.
    pub fn compare(
        &self,
        id: &PackageId,
        offer: &ReleaseMetadata,
        digest: Option<Sha256Digest>,
        known: &ProviderVerifier,
    ) -> Result<(), MirrorError> {
        let records = known.version_entries(&id.version).to_vec();
        ConsistencyCheck::new(id, offer, digest, records, &self.rules).map(drop)
    }

    /// Stores a package with its record. Clients see it after [`Self::write_index_files`]. Blocks.
    pub fn put(
        &self,
        _lock: &MirrorLock,
        package: &VerifiedPackage,
        file: TempFile,
        (offer, record): (&ReleaseMetadata, &ProviderCatalogEntry),
    ) -> Result<(), MirrorError> {
        let id = package.id();
        check_version_name(&id.version, &[id.addr.ty(), &id.platform.to_string()])?;
        // Another process may have changed the mirror, and the first comparison was made before the
        // digest was known.
        let records = self.read_version_entries(&id.addr, &id.version)?;
        let binding =
            ConsistencyCheck::new(id, offer, Some(package.digest()), records, &self.rules)?;
        let (path, document) = self.rendered(id, record)?;
        // `terraform` and `tofu` prefer unpacked files to the archive, whoever created them.
        let is_needed = MirrorLayout::storage_form(&id.version) == StorageForm::PackedAndUnpacked;
        if let Some(target) =
            self.unpacked(id).filter(|target| is_needed || target.unchecked().is_dir())
        {
            let staged = TempDir::create_beside(&target)?;
            package.unpack(staged.path())?;
            if let Some(name) = Self::find_executable_page(staged.path().unchecked())? {
                let error = ExitCode::Verification.error(format!(
"the package has to be stored unpacked, but a web server could show or run its file `{name}`"
));
                let hint = "choose a version without upper-case letters, or mirror it to a bucket";
                return Err(error.hint(hint).into());
            }
            staged.persist(&target)?;
        }
        self.tree.put(file, self.layout.archive(id).unchecked())?;
        self.tree.write(&path, document.as_bytes())?;
        let void = binding.void.iter().filter(|it| it.platform == id.platform);
        let void = void.map(|it| it.record.sha256).filter(|digest| *digest != record.sha256);
        void.into_iter().try_for_each(|digest| self.remove_catalog_entry(id, digest))
    }

    /// A file of an unpacked package that a web server may show as a page, run, or read as its settings.
    /// Blocks.
    pub fn find_executable_page(dir: &Path) -> Result<Option<String>, DiskError> {
        let is_inert = |suffix: &str| {
            suffix.starts_with(|c: char| c.is_ascii_digit())
                || ["dll", "exe", "json", "md", "so", "txt"]
                    .iter()
                    .any(|it| it.eq_ignore_ascii_case(suffix))
        };
        let is_plain = |name: &str| name.split('.').skip(1).all(is_inert);
        Ok(fs::fingerprint_files(dir)?.into_keys().find(|path| !path.split('/').all(is_plain)))
    }

    pub(crate) fn write_catalog_entry(
        &self,
        id: &PackageId,
        record: &ProviderCatalogEntry,
    ) -> Result<(), MirrorError> {
        let (path, document) = self.rendered(id, record)?;
        Ok(self.tree.write(&path, document.as_bytes())?)
    }

    /// A record's path and document. Fails if the document is too large to be read again, which a record
    /// from another mirror can cause.
    fn rendered(
        &self,
        id: &PackageId,
        record: &ProviderCatalogEntry,
    ) -> Result<(PathBuf, String), MirrorError> {
        let path = self.layout.catalog_entry(id, record.sha256).unchecked().to_owned();
        let document = record.render();
        if document.len() as u64 > MAX_ENTRY_BYTES
            || CatalogEntryReader::default().read(document.as_bytes()).is_err()
        {
            let error = "the record would be too large";
            let error = io::Error::new(io::ErrorKind::FileTooLarge, error);
            return Err(DiskError::wrap("write", &self.tree.display_path(&path))(error).into());
        }
        Ok((path, document))
    }

    /// Removes leftovers of killed runs. Leftovers that cannot be removed are harmless. Blocks.
    pub fn remove_leftovers(&self) {
        /// Root, host, namespace, type, version, `download` and operating system.
        const LEVELS: usize = 7;
        let removed = self.tree.local_dir().map(|dir| fs::remove_stale_temps_below(dir, LEVELS));
        if let Err(error) = removed.unwrap_or_else(|| self.tree.compact()) {
            tracing::info!("{error}");
        }
    }

    /// The file that processes lock while they change documents. Buckets have no locks.
    fn lock_file(&self) -> Option<RootedPath> {
        Some(self.tree.local_dir()?.join(self.layout.lock_file().unchecked()))
    }

    /// Whether runs of other processes can be noticed, and there have been any.
    pub fn has_lock_file(&self) -> bool {
        self.lock_file().is_some_and(|file| file.exists_without_links())
    }

    /// Locks the mirror for changes to its documents; `None` if another process holds the lock. Creates
    /// the mirror's directory.
    pub fn try_lock(&self) -> Result<Option<MirrorLock>, MirrorError> {
        let Some(file) = self.lock_file() else {
            return Ok(Some(MirrorLock { _lock: None }));
        };
        file.parent_dir().map_or(Ok(()), |dir| fs::create_dir_all(&dir))?;
        let lock = FileLock::try_exclusive(&file)?;
        let mut sign = self.sign.lock();
        if lock.is_some() && sign.is_none() {
            *sign = Some(TempFile::create_beside(&file)?);
        }
        Ok(lock.map(|lock| MirrorLock { _lock: Some(lock) }))
    }

    /// Keeps runs from changing the mirror; `None` as long as another process does. All documents should be
    /// right then. During a run, the views lack what it has added last.
    pub fn try_pause(&self) -> Result<Option<MirrorPause>, MirrorError> {
        let Some(file) = self.lock_file() else {
            return Ok(Some(MirrorPause { _lock: None }));
        };
        let lock = match FileLock::try_exclusive(&file) {
            Ok(None) => return Ok(None),
            Ok(lock) => lock,
            Err(error) if error.is_access_denied() => None,
            Err(error) => return Err(error.into()),
        };
        let is_changing = fs::has_temps_in_use(&file.parent_dir().unwrap_or(file))?;
        Ok((!is_changing).then_some(MirrorPause { _lock: lock }))
    }
}

/// Reads and parses a document in a tree; `None` if it does not exist. Blocks.
pub(crate) fn read_document<T>(
    tree: &dyn FileTree,
    path: &Path,
    parse: impl FnOnce(&[u8]) -> Result<T, JsonError>,
) -> Result<Option<T>, MirrorError> {
    let document = tree.read(path, MAX_DOCUMENT_BYTES)?.map(|bytes| parse(&bytes));
    let path = || tree.display_path(path);
    document.transpose().map_err(|source| MirrorError::Document { path: path(), source })
}

/// The `h1:` hash of an archive; `None` if the package is not valid. Blocks.
pub(crate) fn h1_if_valid(archive: &Path) -> Option<PackageHash> {
    let h1 = crate::archive::hash_zip(archive);
    h1.inspect_err(|error| tracing::info!("{}: {error}", archive.display())).ok()
}
