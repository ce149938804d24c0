//! The cached checksums that stand in for a host that is down or limits requests.
//!
//! Registries keep SHA256SUMS and its signature on another host, usually GitHub. The cached copies are
//! not trusted: `origin` verifies them like a download, with the keys that the registry lists now
//! (promise 3).

use std::collections::BTreeSet;

use parking_lot::Mutex;

use provender_foundation::address::{PackageId, Tool};
use provender_foundation::diagnostic::with_causes;
use provender_foundation::task::run_blocking;
use provender_protocols::registry::RegistryPackageMeta;

use crate::cache::PackageCache;
use crate::provider::source::error::SourceError;
use crate::provider::source::package_meta::single_zh_digest;

/// Finds a release's checksums in the package cache, and remembers which hosts have needed that.
#[derive(Debug)]
pub(crate) struct ChecksumsFallback {
    cache: PackageCache,
    failed_hosts: Mutex<BTreeSet<String>>,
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

/// Whether `error` means no connection, a timeout, a rate limit or a failure of the server.
pub(super) fn is_outage(error: &SourceError) -> bool {
    let SourceError::Other(error) = error else { return false };
    error.request_failure().is_some_and(|failure| failure.is_transient)
}

impl ChecksumsFallback {
    pub(crate) fn new(cache: PackageCache) -> Self {
        Self { cache, failed_hosts: Mutex::default() }
    }

    /// Whether the cache has already stood in for the host of the checksums of `package`.
    pub(super) fn has_failed(&self, package: &RegistryPackageMeta) -> bool {
        self.failed_hosts.lock().contains(package.shasums_url.authority())
    }

    /// Records that the cache has stood in after `error`, and warns once for each host.
    pub(super) fn record_failure(&self, package: &RegistryPackageMeta, error: &SourceError) {
        tracing::info!("{}", with_causes(error));

        let url = &package.shasums_url;
        if self.failed_hosts.lock().insert(url.authority().to_owned()) {
            tracing::warn!(
                "`{}` is down or limits requests, so the cached checksums are used",
                url.host_str().unwrap_or_default()
            );
        }
    }

    /// The document and the signature with which the cache has verified the archive that the registry
    /// announces as `package`.
    pub(super) async fn find(&self, package: &RegistryPackageMeta) -> Option<(Vec<u8>, Vec<u8>)> {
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
        let find =
            move || archives.iter().find_map(|(id, digest)| cache.checksum_files(id, *digest));
        run_blocking(find).await?.decode()
    }
}
