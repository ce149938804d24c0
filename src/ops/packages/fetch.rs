//! Downloads and verifies the package that a source describes. The packages of every command go
//! through here.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use crate::address::ProviderAddr;
use crate::disk::{DiskError, RootedPath, TempFile, TreeFile, when_free};
use crate::document::{PackageId, Published, Verdict};
use crate::failure::{ExitCode, with_causes};
use crate::http::{Client, DownloadRequest, Origin, Progress, Purpose, RetryPolicy, SpecifiedBy};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::packages::ahead::{Ahead, Contents};
use crate::ops::packages::cached::{locked_entry, usable};
use crate::ops::packages::pipeline::Slot;
use crate::ops::{PackageFailure, Reporter, SeenSigners, SignatureDemand};
use crate::package::{
    Enforcement, ExpiredKeys, FetchedPackage, IntactArchive, Scrutiny, VerifiedPackage,
    authenticate,
};
use crate::source::{PackageLocation, PackageMeta, SourceError};
use crate::store::{CacheError, PackageCache};

/// No provider package comes near this size. A server that sends more is hostile.
const PACKAGE_CAP: u64 = 8 << 30;

/// The limit of Go's default client, which the tools use for packages.
const MAX_REDIRECTS: usize = 10;

/// How much of a cached package its server has to send before others can get it. The end of an
/// archive contains the checksums of its files, so only a server that has the whole archive can
/// send it.
const SHOWN_END: u64 = 64 << 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SignaturePolicy {
    /// Accepts what the source's rules accept.
    AsTheSourceRequires,
    /// `--require-signature`.
    Required,
}

pub struct Fetcher<'r> {
    pub http: &'r Client,
    pub retry: RetryPolicy,
    pub signatures: SignaturePolicy,
    /// `None` under `--no-cache`.
    pub cache: Option<&'r PackageCache>,
    pub expired_keys: ExpiredKeys,
    pub reporter: &'r dyn Reporter,
    pub sizes: PackageSizes,
    /// Whether only signed and computed hashes may be locked.
    pub enforcement: Enforcement,
    /// The signers of verified packages.
    pub signers: SeenSigners,
}

/// The sizes of packages seen in this run, because packages of one provider have similar sizes.
/// Clones share them.
#[derive(Debug, Clone, Default)]
pub struct PackageSizes(Arc<Mutex<BTreeMap<ProviderAddr, u64>>>);

impl PackageSizes {
    fn note(&self, addr: &ProviderAddr, bytes: u64) {
        let mut sizes = self.0.lock();
        sizes.insert(addr.clone(), bytes);
    }

    fn last(&self, addr: &ProviderAddr) -> Option<u64> {
        let sizes = self.0.lock();
        sizes.get(addr).copied()
    }
}

/// A verified package whose file is removed unless a store takes it.
pub(in crate::ops) struct Fetched {
    pub(in crate::ops) package: VerifiedPackage,
    pub(in crate::ops) file: TempFile,
}

impl Fetcher<'_> {
    /// Writes the package of `meta` to a temporary file beside `target` and verifies it. The file
    /// is a copy from the cache, or a download into `part`, which the cache does not keep.
    ///
    /// The cache may contain packages that only this machine can download, and a registry can name
    /// them by digest. So if others will get the package, its server has to send the end of it.
    pub(in crate::ops) async fn fetch(
        &self,
        meta: &PackageMeta,
        target: &RootedPath,
        part: TempFile,
        slot: &Slot,
        contents: Contents,
    ) -> Result<Fetched, PackageFailure> {
        let Some((archive, file)) = self.copy_of_cached(meta, target).await? else {
            return self.fetch_into(meta, part, slot, contents).await;
        };
        // A killed run may have left it complete, and later runs would not continue it.
        part.discard();
        if self.is_for_others() {
            let start = archive.stamp().size.saturating_sub(SHOWN_END);
            let cut = file.file().set_len(start);
            cut.map_err(DiskError::on("write", file.path()))?;
            let Fetched { package, file } = self.fetch_into(meta, file, slot, contents).await?;
            let package = archive.known_as(package);
            return Ok(Fetched { package, file });
        }
        let package = archive.authenticate(&meta.id, meta.expectation())?;
        self.require(&package)?;
        Ok(Fetched { package, file })
    }

    /// Whether others will get the package.
    fn is_for_others(&self) -> bool {
        self.http.rules().purpose() != Purpose::Own
    }

    /// Downloads the package of `meta` into `file` and verifies it. After a temporary failure, the
    /// partial file stays so that a later run can resume the download.
    pub(in crate::ops) async fn fetch_into(
        &self,
        meta: &PackageMeta,
        file: TempFile,
        slot: &Slot,
        contents: Contents,
    ) -> Result<Fetched, PackageFailure> {
        self.reporter.started(&meta.id);
        let ahead = Ahead::new(file.path().to_owned(), meta.id.addr.ty(), contents);
        match self.download_proved(meta, &file, slot, &ahead).await {
            Ok(package) => Ok(Fetched { package, file }),
            Err(failure) => {
                if !failure.may_pass() {
                    file.discard();
                }
                Err(failure)
            }
        }
    }

    async fn download_proved(
        &self,
        meta: &PackageMeta,
        file: &TempFile,
        slot: &Slot,
        ahead: &Ahead,
    ) -> Result<VerifiedPackage, PackageFailure> {
        let fetched = self.download(meta, file, slot, ahead).await?;
        // The disk writes while the processor proves the contents.
        file.start_sync();
        let package = authenticate(fetched, meta.expectation())?;
        self.require(&package)?;
        Ok(package.with_arrived(ahead.finish().await))
    }

    /// The size of the package, or that of the last package of the same provider.
    pub(in crate::ops) fn weight(&self, meta: &PackageMeta) -> u64 {
        let known = || self.sizes.last(&meta.id.addr);
        meta.size.or_else(known).unwrap_or_default()
    }

    /// The size of the package, if its source or its server announces it.
    pub(in crate::ops) async fn size(&self, meta: &PackageMeta) -> Option<u64> {
        let (None, PackageLocation::Url(url)) = (meta.size, &meta.location) else {
            return meta.size;
        };
        let http = self.http.specified_by(SpecifiedBy::Others);
        http.announced_size(url, MAX_REDIRECTS).await.unwrap_or_else(|error| {
            tracing::info!("cannot find the size of {}: {}", meta.id, with_causes(&error));
            None
        })
    }

    pub(in crate::ops) fn require(&self, package: &VerifiedPackage) -> Result<(), PackageFailure> {
        self.require_verdict(package.id(), package.verdict())
    }

    /// Rejects a verdict that is not good enough, and warns about expired keys.
    pub(in crate::ops) fn require_verdict(
        &self,
        id: &PackageId,
        verdict: &Verdict,
    ) -> Result<(), PackageFailure> {
        self.judge(verdict)?;
        if let Verdict::Signed { key_id, expired: true } = verdict
            && self.expired_keys == ExpiredKeys::Warn
        {
            let text = format!("{id} is signed by key `{key_id}`, which has expired");
            tracing::warn!("{text}");
        }
        Ok(())
    }

    fn judge(&self, verdict: &Verdict) -> Result<(), PackageFailure> {
        match verdict {
            Verdict::Signed { key_id, expired: true }
                if self.expired_keys == ExpiredKeys::Reject =>
            {
                let message = format!("the package is signed by key `{key_id}`, which has expired");
                let hint = "ask the publisher to renew the key, or accept the expired one with `--expired-keys warn`";
                Err(PackageFailure::ExpiredKey(ExitCode::Verification.error(message).hint(hint)))
            }
            Verdict::Signed { .. } => Ok(()),
            Verdict::Checksum | Verdict::Unauthenticated => match self.signatures {
                SignaturePolicy::AsTheSourceRequires => Ok(()),
                SignaturePolicy::Required => Err(PackageFailure::Unsigned(SignatureDemand::Option)),
            },
        }
    }

    /// Copies the archive from the cache to a file beside `target`, if the cache has it.
    async fn copy_of_cached(
        &self,
        meta: &PackageMeta,
        target: &RootedPath,
    ) -> Result<Option<(IntactArchive, TempFile)>, PackageFailure> {
        let (Some(cache), Some(digest), PackageLocation::Url(_)) =
            (self.cache, meta.announced(), &meta.location)
        else {
            return Ok(None);
        };
        if !cache.has_archive(digest) {
            return Ok(None);
        }
        let Some(entry) = locked_entry(cache, digest, &meta.id, self.reporter).await? else {
            return Ok(None);
        };
        let cached = on_blocking_pool({
            let entry = Arc::clone(&entry);
            move || entry.archive()
        });
        let Some(archive) = usable(cached.await)?.flatten() else {
            return Ok(None);
        };
        let file = if self.is_for_others() {
            TempFile::create_hidden_beside(target)?
        } else {
            TempFile::create_beside(target)?
        };
        let scrutiny = if cache.is_shared() { Scrutiny::Bytes } else { Scrutiny::Stamp };
        // The entry stays locked while it is copied.
        let (copied, file, _entry) =
            on_blocking_pool(move || (archive.copied_into(&file, scrutiny), file, entry)).await;
        let copied = match copied {
            Err(error) if error.path == file.path() => return Err(error.into()),
            copied => usable(copied.map_err(CacheError::from))?,
        };
        Ok(copied.flatten().map(|archive| {
            tracing::info!("copied {} from the package cache", meta.id);
            (archive, file)
        }))
    }

    /// The published hashes that may be locked with a verified package. Also records the signer.
    pub(in crate::ops) fn lockable(&self, id: &PackageId, published: Published) -> Published {
        self.signers.note(&id.addr, &published.voucher);
        match self.enforcement {
            Enforcement::Usual => published,
            Enforcement::Strict => Published { vouched: Vec::new(), ..published },
        }
    }

    pub(in crate::ops) fn accepts(&self, verdict: &Verdict) -> bool {
        self.judge(verdict).is_ok()
    }

    async fn download(
        &self,
        meta: &PackageMeta,
        file: &TempFile,
        slot: &Slot,
        ahead: &Ahead,
    ) -> Result<FetchedPackage, PackageFailure> {
        let url = match &meta.location {
            PackageLocation::Url(url) => url,
            PackageLocation::Archive(archive) => return copy_archive(meta, archive, file).await,
            PackageLocation::Directory(dir) => {
                return Err(PackageFailure::Source(SourceError::only_unpacked(&meta.id, dir)));
            }
        };
        let progress = PackageProgress {
            reporter: self.reporter,
            sizes: &self.sizes,
            slot,
            id: &meta.id,
            file,
            ahead,
        };
        let request = DownloadRequest {
            url: url.clone(),
            digest: meta.announced(),
            expected_size: meta.size,
            bearer: None,
            cap: PACKAGE_CAP,
            max_redirects: MAX_REDIRECTS,
            retry: self.retry,
        };
        let path = file.path().to_owned();
        let http = self.http.specified_by(SpecifiedBy::Others);
        let downloaded = http.download(&request, file, &progress).await?;
        Ok(FetchedPackage {
            id: meta.id.clone(),
            path,
            digest: downloaded.digest,
            size: downloaded.size,
        })
    }
}

/// Creates a file beside `target` for the package, or continues the partial file of an earlier run,
/// if the digest is known.
pub(in crate::ops) fn new_file(
    meta: &PackageMeta,
    target: &RootedPath,
) -> Result<TempFile, DiskError> {
    match (&meta.location, meta.announced()) {
        (PackageLocation::Url(_), Some(digest)) => TempFile::continue_beside(target, digest),
        _ => TempFile::create_beside(target),
    }
}

/// Like [`new_file`], but waits while another process downloads the same package to the same place.
pub(in crate::ops) async fn new_file_alone(
    meta: &PackageMeta,
    target: &RootedPath,
    reporter: &dyn Reporter,
) -> Result<TempFile, DiskError> {
    let (PackageLocation::Url(_), Some(digest)) = (&meta.location, meta.announced()) else {
        return new_file(meta, target);
    };
    let look = || {
        let target = target.clone();
        move || TempFile::claim_beside(&target, digest)
    };
    let text = format!("waiting for another process that is downloading {}", meta.id);
    let tell = || reporter.note(&text);
    when_free(look, tell).await
}

/// Copies an archive from a mirror, and hashes the copy.
async fn copy_archive(
    meta: &PackageMeta,
    archive: &TreeFile,
    file: &TempFile,
) -> Result<FetchedPackage, PackageFailure> {
    let path = file.path().to_owned();
    let target = file.file().try_clone();
    let target = target.map_err(DiskError::on("write", &path))?;
    let archive = archive.clone();
    let copied = on_blocking_pool(move || archive.copy_to(&target)).await;
    let (digest, size) = copied?;
    Ok(FetchedPackage { id: meta.id.clone(), path, digest, size })
}

struct PackageProgress<'r> {
    reporter: &'r dyn Reporter,
    sizes: &'r PackageSizes,
    slot: &'r Slot,
    id: &'r PackageId,
    file: &'r TempFile,
    ahead: &'r Ahead,
}

impl Progress for PackageProgress<'_> {
    fn announce(&self, bytes: u64) {
        self.file.expect(bytes);
        self.sizes.note(&self.id.addr, bytes);
        self.reporter.sized(self.id, bytes);
    }

    fn add(&self, bytes: u64) {
        self.reporter.advanced(self.id, bytes);
    }

    fn resume(&self, bytes: u64) {
        self.reporter.resumed(self.id, bytes);
    }

    fn restart(&self) {
        self.ahead.stop();
        self.reporter.restarted(self.id);
    }

    fn divisible(&self, origin: Origin, offset: u64) {
        self.ahead.begin(origin, offset);
    }

    fn rest<'a>(&'a self, wait: BoxFuture<'a, ()>) -> BoxFuture<'a, ()> {
        self.slot.rest(wait)
    }
}
