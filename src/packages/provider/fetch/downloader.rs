//! Downloads and verifies the package that a source describes. The packages of every command go
//! through here.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::diagnostic::{ErrorKind, with_causes};
use provender_foundation::fs::{ConfinedPath, DiskError, TempFile, copy_hashed_to};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::{boxed, poll_until_ready, run_blocking};
use provender_protocols::http::{
    Client, DownloadProgress, DownloadPurpose, DownloadRequest, RangeSource, RetryPolicy,
    SpecifiedBy,
};
use provender_protocols::signature::{ExpiredKeyPolicy, GpgEnforcement, Verdict};

use crate::cache::{CacheEntry, CacheError, PackageCache};
use crate::provider::error::PackageError;
use crate::provider::fetch::scheduler::WorkerSlot;
use crate::provider::fetch::streaming_unpack::{StreamingUnpack, UnpackMode};
use crate::provider::source::{PackageLocation, PackageMeta, SourceError};
use crate::provider::verify::{
    CheckLevel, IntactArchive, PackageExpectation, PublishedHashes, UnverifiedPackage,
    VerifiedPackage, authenticate, authenticate_with_h1,
};
use crate::report::Reporter;

/// The size limit for a download. No real provider package comes near it.
const MAX_PACKAGE_BYTES: u64 = 8 << 30;

/// The redirect limit of Go's default client, which the tools use for packages.
const MAX_REDIRECTS: usize = 10;

/// How many final bytes of a cached archive are downloaded again before it is added to a mirror.
/// The end of an archive contains the checksums of its files, so only a server that has the whole
/// archive can send it.
const POSSESSION_CHECK_BYTES: u64 = 64 << 10;

/// Whether unsigned packages are accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SignaturePolicy {
    /// The source's signing rules decide.
    SourceDefault,
    /// Every package must be signed (`--require-signature`).
    Required,
}

/// Downloads and verifies packages. One instance serves all sources of a run.
pub struct ProviderDownloader<'r> {
    /// Downloads the packages whose location is a URL.
    pub http: &'r Client,
    /// How often to try again after a transient error.
    pub retry: RetryPolicy,
    /// Whether unsigned packages are accepted.
    pub signatures: SignaturePolicy,
    /// The package cache; `None` if it is disabled or unusable.
    pub cache: Option<&'r PackageCache>,
    /// Whether a signature by an expired key is accepted.
    pub expired_keys: ExpiredKeyPolicy,
    /// Receives the progress of each package.
    pub reporter: &'r dyn Reporter,
    /// Estimates the size of a package from others of its provider.
    pub sizes: PackageSizes,
    /// Whether only signed and computed hashes may be locked.
    pub enforcement: GpgEnforcement,
}

/// The sizes of packages seen in this run, because packages of one provider have similar sizes.
/// Clones share them.
#[derive(Debug, Clone, Default)]
pub struct PackageSizes(Arc<Mutex<BTreeMap<ProviderAddr, u64>>>);

/// A verified package whose file is removed unless a store takes it.
pub struct VerifiedDownload {
    pub package: VerifiedPackage,
    pub file: TempFile,
}

impl ProviderDownloader<'_> {
    /// Writes the package of `meta` to a temporary file beside `target` and verifies it. The file
    /// is a copy from the cache, or a download into `partial_file`, which the cache does not keep.
    ///
    /// The cache may contain packages that only this machine can download, and a registry can name
    /// them by digest. So if others will get the package, its server has to send the end of it.
    ///
    /// Fails if the package cannot be downloaded or written, does not match its checksums, or
    /// violates the policy for signatures or expired keys.
    pub async fn fetch(
        &self,
        meta: &PackageMeta,
        target: &ConfinedPath,
        partial_file: TempFile,
        slot: &WorkerSlot,
        unpack_mode: UnpackMode,
    ) -> Result<VerifiedDownload, PackageError> {
        let Some((archive, file)) = self.copy_from_cache(meta, target).await? else {
            return self.fetch_into(meta, partial_file, slot, unpack_mode).await;
        };

        // A killed run may have left a complete download here, which no later run would resume.
        partial_file.discard();

        if self.is_redistributing() {
            let start = archive.size().saturating_sub(POSSESSION_CHECK_BYTES);
            let truncated = file.file().set_len(start);
            truncated.map_err(DiskError::wrap("write", file.path()))?;

            let VerifiedDownload { package, file } =
                self.fetch_into(meta, file, slot, unpack_mode).await?;
            let package = archive.attach_content_hashes(package);
            return Ok(VerifiedDownload { package, file });
        }

        let package = archive.authenticate(&meta.id, meta.expectation())?;
        self.enforce_signature_policy(&package)?;
        Ok(VerifiedDownload { package, file })
    }

    /// Whether the package is downloaded for a mirror, from which other people will get it.
    fn is_redistributing(&self) -> bool {
        self.http.access_rules().purpose() != DownloadPurpose::LocalUse
    }

    /// Downloads the package of `meta` into `file` and verifies it. After a temporary failure, the
    /// partial file stays if this call has added to it, so that a later run can resume the download.
    #[boxed]
    pub(crate) async fn fetch_into(
        &self,
        meta: &PackageMeta,
        file: TempFile,
        slot: &WorkerSlot,
        unpack_mode: UnpackMode,
    ) -> Result<VerifiedDownload, PackageError> {
        self.reporter.on_download_start(&meta.id, file.path());
        let streaming_unpack =
            StreamingUnpack::new(file.path().to_owned(), meta.id.addr.ty(), unpack_mode);

        let size_on_disk = || file.file().metadata().map_or(0, |metadata| metadata.len());
        let initial_size = size_on_disk();

        match self.download_and_verify(meta, &file, slot, &streaming_unpack).await {
            Ok(package) => Ok(VerifiedDownload { package, file }),
            Err(failure) => {
                // If something on the way refuses ranges, the partial file is itself the cause of
                // the failure, and would make every later run fail, too.
                let has_grown = size_on_disk() > initial_size;
                if !(failure.is_transient() && has_grown) {
                    file.discard();
                }
                Err(failure)
            }
        }
    }

    async fn download_and_verify(
        &self,
        meta: &PackageMeta,
        file: &TempFile,
        slot: &WorkerSlot,
        streaming_unpack: &StreamingUnpack,
    ) -> Result<VerifiedPackage, PackageError> {
        let fetched = self.download(meta, file, slot, streaming_unpack).await?;
        let size = fetched.size;

        // Flush to disk while the contents are verified.
        file.start_sync();

        // A mirror may list only an `h1:`, which the streaming reader is already computing.
        if matches!(meta.expectation(), PackageExpectation::Mirror(_)) {
            let streamed = streaming_unpack.finish(size).await;
            let h1_zip = match &streamed {
                Some(streamed) => OnceLock::from(streamed.contents().h1_zip.clone()),
                None => OnceLock::new(),
            };

            let package = authenticate_with_h1(fetched, meta.expectation(), h1_zip)?;
            self.enforce_signature_policy(&package)?;
            return Ok(package.with_streamed(streamed));
        }

        let package = authenticate(fetched, meta.expectation())?;
        self.enforce_signature_policy(&package)?;

        Ok(package.with_streamed(streaming_unpack.finish(size).await))
    }

    /// The size of the package or, if that is unknown, the last size seen for the same provider.
    pub fn estimated_size(&self, meta: &PackageMeta) -> u64 {
        meta.size.or_else(|| self.sizes.0.lock().get(&meta.id.addr).copied()).unwrap_or_default()
    }

    /// The size of the package, if its source or its server announces it.
    pub async fn announced_size(&self, meta: &PackageMeta) -> Option<u64> {
        let (None, PackageLocation::Url(download)) = (meta.size, &meta.location) else {
            return meta.size;
        };

        let http = self.http.with_specified_by(SpecifiedBy::ThirdParty);
        http.content_length(&download.url, None, MAX_REDIRECTS).await.unwrap_or_else(|error| {
            tracing::info!("cannot find the size of {}: {}", meta.id, with_causes(&error));
            None
        })
    }

    /// Whether the server that a registry has named offers the package.
    ///
    /// Fails if that server is not allowed, or does not respond.
    pub async fn is_offered(&self, meta: &PackageMeta) -> Result<bool, PackageError> {
        let PackageLocation::Url(download) = &meta.location else { return Ok(false) };

        let http = self.http.with_specified_by(SpecifiedBy::ThirdParty);
        Ok(http.has_package(&download.url, MAX_REDIRECTS).await?)
    }

    /// Applies the policies for signatures and expired keys to the verdict of `package`.
    ///
    /// Fails like [`Self::enforce_verdict`].
    pub fn enforce_signature_policy(&self, package: &VerifiedPackage) -> Result<(), PackageError> {
        self.enforce_verdict(package.id(), package.verdict())
    }

    /// Applies the policies for signatures and expired keys to `verdict`, which may log a warning.
    ///
    /// Fails with [`PackageError::Unsigned`] if a required signature is missing, and with
    /// [`PackageError::ExpiredKey`] if the policy rejects an expired key.
    pub fn enforce_verdict(&self, id: &PackageId, verdict: &Verdict) -> Result<(), PackageError> {
        self.validate_verdict(verdict)?;

        if let Verdict::Signed { key_id, expired: true } = verdict
            && self.expired_keys == ExpiredKeyPolicy::Warn
        {
            tracing::warn!("{id} is signed by key `{key_id}`, which has expired");
        }

        Ok(())
    }

    fn validate_verdict(&self, verdict: &Verdict) -> Result<(), PackageError> {
        match verdict {
            Verdict::Signed { key_id, expired: true }
                if self.expired_keys == ExpiredKeyPolicy::Reject =>
            {
                let message = format!("the package is signed by key `{key_id}`, which has expired");
                let hint = "ask the publisher to renew the key, or accept the expired one with `--expired-keys warn`";
                Err(PackageError::ExpiredKey(ErrorKind::Verification.error(message).hint(hint)))
            }
            Verdict::Signed { .. } => Ok(()),
            Verdict::Checksum | Verdict::Unauthenticated => match self.signatures {
                SignaturePolicy::SourceDefault => Ok(()),
                SignaturePolicy::Required => Err(PackageError::Unsigned),
            },
        }
    }

    /// Copies the archive from the cache to a file beside `target`, if the cache has it.
    async fn copy_from_cache(
        &self,
        meta: &PackageMeta,
        target: &ConfinedPath,
    ) -> Result<Option<(IntactArchive, TempFile)>, PackageError> {
        let (Some(cache), Some(digest), PackageLocation::Url(_)) =
            (self.cache, meta.announced_digest(), &meta.location)
        else {
            return Ok(None);
        };
        if !cache.has_archive(digest) {
            return Ok(None);
        }

        let Some(entry) = lock_entry(cache, digest, &meta.id, self.reporter).await? else {
            return Ok(None);
        };
        let cached = run_blocking({
            let entry = Arc::clone(&entry);
            move || entry.archive(CheckLevel::Metadata)
        });
        let Some(archive) = tolerate_cache_error(cached.await)?.flatten() else {
            return Ok(None);
        };

        let file = if self.is_redistributing() {
            TempFile::create_hidden_beside(target)?
        } else {
            TempFile::create_beside(target)?
        };
        let check_level =
            if cache.is_untrusted() { CheckLevel::Content } else { CheckLevel::Metadata };

        // The entry stays locked while it is copied.
        let (copied, file, _entry) =
            run_blocking(move || (archive.copy_into(&file, check_level), file, entry)).await;
        let copied = match copied {
            Err(error) if error.path == file.path() => return Err(error.into()),
            copied => tolerate_cache_error(copied.map_err(CacheError::from))?,
        };

        Ok(copied.flatten().map(|archive| {
            tracing::info!("copied {} from the package cache", meta.id);
            (archive, file)
        }))
    }

    /// The published hashes that may be locked with a verified package.
    pub fn lockable_hashes(&self, published: PublishedHashes) -> PublishedHashes {
        match self.enforcement {
            GpgEnforcement::Lenient => published,
            GpgEnforcement::Strict => PublishedHashes { trusted: Vec::new(), ..published },
        }
    }

    /// Whether a verdict meets the policies for signatures and expired keys.
    pub fn accepts(&self, verdict: &Verdict) -> bool {
        self.validate_verdict(verdict).is_ok()
    }

    async fn download(
        &self,
        meta: &PackageMeta,
        file: &TempFile,
        slot: &WorkerSlot,
        streaming_unpack: &StreamingUnpack,
    ) -> Result<UnverifiedPackage, PackageError> {
        let fetched = |(digest, size)| UnverifiedPackage {
            id: meta.id.clone(),
            path: file.path().to_owned(),
            digest,
            size,
        };

        let download = match &meta.location {
            PackageLocation::Url(download) => download,
            PackageLocation::Archive(archive) => {
                return Ok(fetched(copy_hashed_to(archive, file).await?));
            }
            PackageLocation::Stored(archive) => {
                return Ok(fetched(archive.copy_to(file).await.map_err(SourceError::from)?));
            }
            PackageLocation::Directory(dir) => {
                return Err(PackageError::Source(SourceError::only_unpacked(&meta.id, dir)));
            }
        };

        let progress = PackageProgress {
            reporter: self.reporter,
            sizes: &self.sizes,
            slot,
            id: &meta.id,
            file,
            streaming_unpack,
        };
        let request = DownloadRequest {
            renewal: Some(Arc::clone(&download.renewal)),
            digest: meta.announced_digest(),
            expected_size: meta.size,
            ..DownloadRequest::new(download.url.clone(), MAX_PACKAGE_BYTES, self.retry)
        };

        let http = self.http.with_specified_by(SpecifiedBy::ThirdParty);
        let downloaded = http.download(&request, file, &progress).await?;
        Ok(fetched((downloaded.digest, downloaded.size)))
    }
}

/// Creates a file beside `target` for the package, or continues the partial file of an earlier run,
/// if the digest is known.
pub fn open_download_file(
    meta: &PackageMeta,
    target: &ConfinedPath,
) -> Result<TempFile, DiskError> {
    match (&meta.location, meta.announced_digest()) {
        (PackageLocation::Url(_), Some(digest)) => TempFile::resume_beside(target, digest),
        _ => TempFile::create_beside(target),
    }
}

/// Like [`open_download_file`], but waits while another process downloads the same package to the
/// same path.
pub async fn claim_download_file(
    meta: &PackageMeta,
    target: &ConfinedPath,
    reporter: &dyn Reporter,
) -> Result<TempFile, DiskError> {
    let (PackageLocation::Url(_), Some(digest)) = (&meta.location, meta.announced_digest()) else {
        return open_download_file(meta, target);
    };

    let try_claim = || {
        let target = target.clone();
        move || TempFile::try_resume_beside(&target, digest)
    };

    let text = format!("waiting for another process that is downloading {}", meta.id);
    poll_until_ready(try_claim, || reporter.note(&text)).await
}

struct PackageProgress<'r> {
    reporter: &'r dyn Reporter,
    sizes: &'r PackageSizes,
    slot: &'r WorkerSlot,
    id: &'r PackageId,
    file: &'r TempFile,
    streaming_unpack: &'r StreamingUnpack,
}

impl DownloadProgress for PackageProgress<'_> {
    fn set_total(&self, bytes: u64) {
        self.file.set_total_size(bytes);
        self.sizes.0.lock().insert(self.id.addr.clone(), bytes);
        self.reporter.on_download_size(self.id, bytes);
    }

    fn advance(&self, bytes: u64) {
        self.streaming_unpack.advance(bytes);
        self.reporter.on_download_progress(self.id, bytes);
    }

    fn resume(&self, bytes: u64) {
        self.reporter.on_download_resume(self.id, bytes);
    }

    fn restart(&self) {
        self.streaming_unpack.cancel();
        self.reporter.on_download_restart(self.id);
    }

    fn on_ranges_available(&self, range_source: RangeSource, offset: u64) {
        self.streaming_unpack.start(range_source, offset);
    }

    fn while_waiting<'a>(&'a self, wait: BoxFuture<'a, ()>) -> BoxFuture<'a, ()> {
        self.slot.release_during(wait)
    }
}

/// Locks the entry of `digest`, the archive of package `id`, and waits while another process fills
/// it. Returns `None` if the cache cannot be used.
pub(crate) async fn lock_entry(
    cache: &PackageCache,
    digest: Sha256Digest,
    id: &PackageId,
    reporter: &dyn Reporter,
) -> Result<Option<Arc<CacheEntry>>, CacheError> {
    let try_lock = || {
        let cache = cache.clone();
        move || cache.try_lock_entry(digest)
    };
    let on_wait =
        || reporter.note(&format!("waiting for another process that is downloading {id}"));
    Ok(tolerate_cache_error(poll_until_ready(try_lock, on_wait).await)?.map(Arc::new))
}

/// The result of work in the cache. If the cache's disk fails, this prints a warning and returns
/// `None`, and the package is obtained without the cache. A read-only cache needs no warning.
///
/// Fails if `result` has an error that is not about the disk, such as an invalid archive.
pub fn tolerate_cache_error<T>(result: Result<T, CacheError>) -> Result<Option<T>, CacheError> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(CacheError::Disk(error)) if error.is_access_denied() => {
            tracing::info!("continuing without the package cache: {}", with_causes(&error));
            Ok(None)
        }
        Err(error) if error.is_about_disk() => {
            warn_cache_unusable("package cache", &error);
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

/// Warns that a cache is not used for a package.
pub fn warn_cache_unusable(cache: &str, error: &dyn std::error::Error) {
    tracing::warn!("continuing without the {cache}: {}", with_causes(error));
}
