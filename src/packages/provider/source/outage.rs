//! The cached checksums that stand in for a host that is down or limits requests.
//!
//! Registries keep SHA256SUMS and its signature on another host, usually GitHub. The cached copies are
//! not trusted: `origin` verifies them like a download, with the digest and the keys that the registry
//! states now (promise 3).

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::run_blocking;
use provender_protocols::registry::RegistryPackageMeta;

use crate::cache::PackageCache;
use crate::outage::{FailedHosts, is_outage};
use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::single_zh_digest;
use crate::provider::verify::TrustSource;

/// Finds a release's checksums in the package cache, and remembers which hosts have needed that.
#[derive(Debug)]
pub(crate) struct ChecksumsFallback {
    cache: PackageCache,
    pub(super) failed_hosts: FailedHosts,
}

/// The files with which the cache has verified a release.
pub(super) struct CachedChecksums {
    pub(super) document: Vec<u8>,
    pub(super) signature: Vec<u8>,
    /// Whether the registry listed a key then. If so, the files count only with a valid signature.
    pub(super) is_signed: bool,
}

/// Why a release has no verified checksums, and the file that has arrived nevertheless.
pub(super) struct ChecksumsFailure {
    pub(super) error: SourceError,
    pub(super) received: ReceivedFiles,
}

/// The files that a host has sent. The cache never replaces these, so that a wrong one is noticed.
#[derive(Default)]
pub(super) struct ReceivedFiles {
    pub(super) document: Option<Vec<u8>>,
    pub(super) signature: Option<Vec<u8>>,
}

impl ChecksumsFailure {
    pub(super) fn new(error: SourceError) -> Self {
        Self { error, received: ReceivedFiles::default() }
    }
}

/// The cause of `error`, if that is an outage.
pub(super) fn as_outage(error: &SourceError) -> Option<&Diagnostic> {
    let SourceError::Other(error) = error else { return None };
    is_outage(error).then_some(error)
}

impl ChecksumsFallback {
    pub(crate) fn new(cache: PackageCache) -> Self {
        Self { cache, failed_hosts: FailedHosts::default() }
    }

    /// The files with which the cache has verified the archive that the registry announces as `package`.
    pub(super) async fn find(&self, package: &RegistryPackageMeta) -> Option<CachedChecksums> {
        let mut archives = vec![(package.id.clone(), package.digest)];

        // OpenTofu locks the hashes that its registry reports for further platforms, and downloads
        // nothing. So the cache has only another package of that release.
        if package.id.addr.hostname().for_comparison() == Tool::Tofu.default_host() {
            for (platform, reported) in &package.packages {
                let id = PackageId { platform: platform.clone(), ..package.id.clone() };
                archives.extend(single_zh_digest(&reported.hashes).map(|digest| (id, digest)));
            }
        }

        let cache = self.cache.clone();
        let records: Vec<_> = run_blocking(move || {
            archives.iter().filter_map(|(id, digest)| cache.published_hashes(id, *digest)).collect()
        })
        .await;

        let is_signed = records.iter().any(|record| {
            matches!(record.trust_source, TrustSource::Key(_) | TrustSource::MirrorKey(_))
        });
        let (document, signature) =
            records.iter().find_map(|record| record.files.as_ref()?.decode())?;
        Some(CachedChecksums { document, signature, is_signed })
    }
}
