//! The package cache: archives by SHA-256 with their unpacked files, shared by all processes of a
//! user.
//!
//! It is trusted like the rest of the machine, regardless of its owner. Threats and mitigations:
//! - every user can write to the cache, or it is in the checkout: only its bytes are used, after
//!   they have been copied and hashed. New caches are accessible only to their owner;
//! - a program writes to unpacked files in the cache, or to hard links to them: their fingerprints
//!   are compared at each use, and a directory with other content is replaced;
//! - a damaged archive: noticed by its fingerprint, confirmed by its digest, dropped and downloaded
//!   again;
//! - a mirror's claim about a package reaches projects that use the registry: each verification is
//!   stored with its source;
//! - a verification for one package passed off as verification for another with the same bytes:
//!   verdicts are stored for each address, version, platform and digest, and `provider::verify`
//!   decides when they count;
//! - two processes that fill, repair or delete the same entry: entries are locked, and only the
//!   process that holds the lock changes them;
//! - a process that is killed at any time: archive, files, index and record are written in this
//!   order, each atomically. Anything without a record is verified by its digest or created again;
//! - a record or directory from another program: parsed strictly, links refused, paths built only
//!   from digests and validated values.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;

use parking_lot::Mutex;

use provender_foundation::address::{Hostname, ModuleSource, PackageId, Platform, ProviderAddr};
use provender_foundation::fs::{self, ConfinedPath, DiskError, Durability, TempDir};
use provender_foundation::hash::{PackageHash, PackageIdentity, Sha256Digest};
use provender_foundation::version::{ModuleVersion, Version};
use provender_protocols::signature::{GpgEnforcement, RevokedKeys, Verdict};

use crate::cache::dir_hashes::DirHashCache;
use crate::cache::error::{CacheError, CacheLimitation};
use crate::cache::layout::{CacheLayout, list_digests, list_names, read_json};
use crate::cache::record::CacheRecord;
use crate::provider::verify::{ContentHashes, PublishedHashes};

/// Backup programs skip directories that contain this file.
const CACHEDIR_TAG_NAME: &str = "CACHEDIR.TAG";
const CACHEDIR_TAG: &[u8] = b"Signature: 8a477f597d28d172789f06886806bc55\n";

/// The directory in which providers and modules are stored by content, for all root modules of a
/// user.
///
/// `RunContext` opens the cache, and clones refer to the same directory. Several processes may use
/// it at once, because entries change only under a file lock. Provider archives enter it only as a
/// `VerifiedPackage`. If the cache is world-writable or inside the checkout, it is untrusted, and
/// its files are copied and hashed before use.
#[derive(Debug, Clone)]
pub struct PackageCache {
    pub(super) layout: CacheLayout,
    dir_hashes: DirHashCache,
    /// Whether every user, or the author of the surrounding repository, can write to the cache, so
    /// that its records may be forged.
    is_untrusted: bool,
    /// Revoked signing keys. A cached package that one of them signed is not used.
    pub(super) revocations: RevokedKeys,
    /// Whether packages from OpenTofu's registry are accepted without a signature.
    enforcement: GpgEnforcement,
    /// The host that `localterraform.com` stands for. Packages are recorded under their real host.
    backend_host: Option<Hostname>,
    /// Whether this handle or a clone of it has added anything.
    has_grown: Arc<AtomicBool>,
    pub(super) kept: Arc<Mutex<PackagesInUse>>,
    /// The directory of a temporary cache, which is deleted with the last handle.
    temporary: Option<Arc<TempDir>>,
}

/// The metadata of a provider archive in the cache.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CachedProvider {
    pub digest: Sha256Digest,
    /// The packages with this archive and their verdicts; empty if the record is missing.
    pub packages: Vec<(PackageId, Verdict)>,
    /// The size of the archive in bytes, including a partial download.
    pub archive_bytes: u64,
    pub(crate) unpacked_bytes: u64,
    /// When the entry was last used, if known.
    pub(crate) last_used: Option<SystemTime>,
}

impl CachedProvider {
    /// The size of the archive and the unpacked files.
    pub fn bytes(&self) -> u64 {
        self.archive_bytes + self.unpacked_bytes
    }
}

impl PackageCache {
    /// Opens the cache in `dir`, and creates it if it is missing. An existing one may be read-only.
    pub(crate) fn open(dir: impl Into<PathBuf>) -> Result<Self, CacheError> {
        let layout = CacheLayout::new(dir.into());
        layout.root.check_no_symlink_parents()?;
        layout.subdirs().iter().try_for_each(ConfinedPath::check_no_symlinks)?;

        match create_layout(&layout) {
            // Restored caches often lack empty directories.
            Err(error) if error.is_access_denied() && layout.root.unchecked().is_dir() => {
                tracing::debug!("{error}: {}", error.source);
            }
            created => created?,
        }

        Ok(Self::from_layout(layout))
    }

    fn from_layout(layout: CacheLayout) -> Self {
        let is_untrusted = is_world_writable(&layout);
        if is_untrusted {
            tracing::info!(
                "every user can write to the package cache `{}`, so its packages are copied and hashed before use, \
                 and its records are ignored",
                layout.dir.display()
            );
        }

        Self {
            dir_hashes: DirHashCache::new(layout.installed()),
            layout,
            is_untrusted,
            revocations: RevokedKeys::default(),
            enforcement: GpgEnforcement::default(),
            backend_host: None,
            has_grown: Arc::default(),
            kept: Arc::default(),
            temporary: None,
        }
    }

    /// The cached hashes of installed directories; `None` if the cache is untrusted.
    pub(crate) fn dir_hashes(&self) -> Option<&DirHashCache> {
        (!self.is_untrusted()).then_some(&self.dir_hashes)
    }

    /// Marks the cache as untrusted, because it is in a repository whose author may have filled it.
    #[must_use]
    pub(crate) fn in_checkout(self) -> Self {
        Self { is_untrusted: true, ..self }
    }

    /// Sets which keys are revoked and whether signatures are enforced. Packages that do not meet
    /// this are ignored.
    #[must_use]
    pub(crate) fn with_signature_rules(
        self,
        revocations: RevokedKeys,
        enforcement: GpgEnforcement,
    ) -> Self {
        Self { revocations, enforcement, ..self }
    }

    /// A handle to the same cache that resolves `localterraform.com` to `backend_host`.
    #[must_use]
    pub fn with_backend_host(&self, backend_host: Option<&Hostname>) -> Self {
        Self { backend_host: backend_host.cloned(), ..self.clone() }
    }

    /// The package `id` with `localterraform.com` replaced by the real host, as the cache records
    /// it.
    pub(crate) fn real_id(&self, id: &PackageId) -> PackageId {
        PackageId { addr: id.addr.resolve_alias(self.backend_host.as_ref()), ..id.clone() }
    }

    /// Whether the cached package `id` may only be used if it is signed.
    pub(crate) fn needs_signature(&self, id: &PackageId) -> bool {
        self.enforcement.applies_to(id.addr.hostname())
    }

    pub(crate) fn mark_grown(&self) {
        self.has_grown.store(true, Ordering::Relaxed);
    }

    /// Whether anything was added to the cache in this run.
    pub(crate) fn has_grown(&self) -> bool {
        self.has_grown.load(Ordering::Relaxed)
    }

    /// Whether every user or the author of the repository can write to the cache, so that its files
    /// must be copied and hashed before use.
    pub(crate) fn is_untrusted(&self) -> bool {
        self.is_untrusted
    }

    /// Creates a cache in a new hidden directory in `dir`, which is created if it is missing. It is
    /// deleted with the last handle to the cache or one of its entries. Partial downloads stay in
    /// `dir`. Blocks the thread.
    ///
    /// Fails if the directories cannot be created.
    pub fn temporary_in(dir: &Path) -> Result<Self, CacheError> {
        let temporary = TempDir::create_private_in(&ConfinedPath::new(dir))?;
        let cache = Self::open(temporary.path().unchecked())?;
        Ok(Self { temporary: Some(Arc::new(temporary)), ..cache })
    }

    /// Why a cache in `dir` would be unusable or untrusted. Creates nothing.
    pub(crate) fn find_limitation(dir: &Path) -> Option<CacheLimitation> {
        let layout = CacheLayout::new(dir.to_owned());
        if layout.subdirs().iter().any(|dir| dir.check_no_symlinks().is_err()) {
            return Some(CacheLimitation::Unavailable);
        }

        is_world_writable(&layout).then_some(CacheLimitation::WorldWritable)
    }

    /// The cache in `dir`, if it exists.
    pub(crate) fn open_existing(dir: impl Into<PathBuf>) -> Option<Self> {
        let layout = CacheLayout::new(dir.into());
        let exists = layout.root.unchecked().is_dir();
        exists.then(|| Self::from_layout(layout))
    }

    /// Whether there is a file for this archive, damaged or not.
    pub(crate) fn has_archive(&self, digest: Sha256Digest) -> bool {
        self.layout.archive(digest).unchecked().symlink_metadata().is_ok()
    }

    /// Whether there is an archive or an unpacked directory, damaged or not.
    pub(crate) fn has_files(&self, digest: Sha256Digest) -> bool {
        self.has_archive(digest) || self.layout.unpacked(digest).unchecked().is_dir()
    }

    /// The path next to which temporary files for new archives are created.
    pub(crate) fn new_archive_path(&self) -> ConfinedPath {
        self.mark_grown();
        match &self.temporary {
            Some(dir) => dir.path().clone(),
            None => self.layout.archives().join("new"),
        }
    }

    /// The known archives of package `id`. Blocks the thread.
    pub(crate) fn archive_digests(&self, id: &PackageId) -> Result<Vec<Sha256Digest>, CacheError> {
        list_digests(&self.layout.index(&self.real_id(id)), "")
    }

    /// The platforms for which the cache has packages of this version. Blocks the thread.
    pub(crate) fn platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<Vec<Platform>, CacheError> {
        let addr = addr.resolve_alias(self.backend_host.as_ref());
        list_names(&self.layout.version_index(&addr, version), |name| name.parse().ok())
    }

    /// Lists the provider archives, sorted by digest. Blocks the thread.
    pub(crate) fn list_archives(&self) -> Result<Vec<CachedProvider>, CacheError> {
        let mut digests = list_digests(&self.layout.records(), ".json")?;
        digests.extend(list_digests(&self.layout.archives(), ".zip")?);
        digests.extend(list_digests(&self.layout.unpacked_dirs(), "")?);
        digests.extend(list_names(&self.layout.archives(), fs::parse_partial_name)?);
        digests.sort();
        digests.dedup();
        Ok(digests.into_iter().map(|digest| self.stat(digest)).collect())
    }

    /// Like [`Self::remove_stale_temps`], and also removes the hashes of directories that have
    /// changed or are gone. Blocks the thread.
    pub(crate) fn remove_stale_files(&self) -> Result<(), CacheError> {
        self.remove_stale_temps()?;
        self.dir_hashes.remove_orphans();
        Ok(())
    }

    /// Removes the temporary files and directories that killed processes left beside providers.
    /// Blocks the thread.
    pub(crate) fn remove_stale_temps(&self) -> Result<(), CacheError> {
        let layout = &self.layout;
        let dirs =
            [layout.root.clone(), layout.archives(), layout.unpacked_dirs(), layout.records()];

        for dir in dirs {
            fs::remove_stale_temps(&dir)?;
        }
        Ok(())
    }

    /// The record of an archive, if it can be trusted.
    pub(crate) fn trusted_record(&self, digest: Sha256Digest) -> Option<CacheRecord> {
        if self.is_untrusted() { None } else { self.read_record(digest) }
    }

    /// The hashes with which a source has described the archive `digest` as package `id`. Blocks the
    /// thread.
    pub(crate) fn published_hashes(
        &self,
        id: &PackageId,
        digest: Sha256Digest,
    ) -> Option<PublishedHashes> {
        Some(self.trusted_record(digest)?.verification(id)?.published.clone())
    }

    /// The record of an archive, trusted or not. A record that is damaged or about another archive
    /// is ignored.
    pub(crate) fn read_record(&self, digest: Sha256Digest) -> Option<CacheRecord> {
        read_json::<CacheRecord>(&self.layout.record(digest))
            .filter(|record| record.digest == digest)
    }

    fn stat(&self, digest: Sha256Digest) -> CachedProvider {
        let size = |path: &Path| path.symlink_metadata().map_or(0, |metadata| metadata.len());
        let record = self.read_record(digest);
        let files =
            fs::fingerprint_files(self.layout.unpacked(digest).unchecked()).unwrap_or_default();

        CachedProvider {
            digest,
            packages: record.map_or_else(Vec::new, |record| {
                let verifications = record.verifications.into_iter();
                verifications.map(|(id, verification)| (id, verification.verdict)).collect()
            }),
            archive_bytes: size(self.layout.archive(digest).unchecked())
                + size(self.layout.partial(digest).unchecked()),
            unpacked_bytes: files.values().map(|fingerprint| fingerprint.size).sum(),
            last_used: self.last_used(digest),
        }
    }

    /// The known contents of all cached archives of package `id`. Blocks the thread.
    fn known_contents(&self, id: &PackageId) -> Result<Vec<ContentHashes>, CacheError> {
        let digests = self.archive_digests(id)?.into_iter();
        Ok(digests
            .filter_map(|digest| self.trusted_record(digest)?.contents_for(id).cloned())
            .collect())
    }

    /// The platforms that these locked `hashes` of a provider cover, as far as the cache knows its
    /// packages, each with its locked `h1:` hashes. Blocks the thread.
    ///
    /// Fails if the cache cannot be read.
    pub fn locked_platforms(
        &self,
        addr: &ProviderAddr,
        version: &Version,
        hashes: &[PackageHash],
    ) -> Result<BTreeMap<Platform, Vec<PackageHash>>, CacheError> {
        let mut locked = BTreeMap::new();
        for platform in self.platforms(addr, version)? {
            let id = PackageId { addr: addr.clone(), version: version.clone(), platform };
            let known = self.known_contents(&id)?.into_iter().map(|known| known.h1_directory);
            let known: Vec<_> = known.filter(|hash| hashes.contains(hash)).collect();
            if !known.is_empty() {
                locked.insert(id.platform, known);
            }
        }

        Ok(locked)
    }

    /// The `h1:` hashes of the cached archives that have one of these `zh:` hashes. Blocks the
    /// thread.
    pub fn content_hashes(&self, archives: &[PackageHash]) -> Vec<PackageHash> {
        archives
            .iter()
            .filter_map(|hash| hash.as_str().strip_prefix("zh:")?.parse().ok())
            .filter_map(|digest| self.trusted_record(digest)?.contents)
            .flat_map(|contents| [contents.h1_zip, contents.h1_directory])
            .collect()
    }

    /// The `h1:` of an installed directory. Its files are read only if they changed since the last
    /// time. Returns `None` if the directory contains anything but files. Blocks the thread.
    pub fn hash_installed_dir(&self, dir: &Path) -> Option<PackageHash> {
        self.dir_hashes()?.hash_dir(dir)
    }
}

fn create_layout(layout: &CacheLayout) -> Result<(), DiskError> {
    layout.subdirs().iter().try_for_each(|dir| fs::create_private_dir_all(dir.unchecked()))?;

    let tag = layout.root.join(CACHEDIR_TAG_NAME);
    if tag.unchecked().exists() {
        Ok(())
    } else {
        fs::write_atomically(&tag, CACHEDIR_TAG, Durability::Unsynced)
    }
}

fn is_world_writable(layout: &CacheLayout) -> bool {
    fs::is_world_writable(&layout.dir)
        || fs::is_world_writable(layout.root.unchecked())
        || layout.subdirs().iter().any(|part| fs::is_world_writable(part.unchecked()))
}

/// The packages that this run has marked as used, so that each is marked once. Thousands of root
/// modules may keep the same ones.
#[derive(Debug, Default)]
pub(crate) struct PackagesInUse {
    pub(super) providers: BTreeSet<PackageId>,
    pub(super) modules: BTreeSet<(ModuleSource, Option<ModuleVersion>, Option<PackageIdentity>)>,
}
