//! The request, the progress callbacks and the result of a package download.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use url::Url;

use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::Secret;

use crate::http::download::ranges::RangeSource;
use crate::http::download::renewal::UrlRenewal;
use crate::http::retry::policy::RetryPolicy;

/// Receives the progress of a download.
pub trait DownloadProgress: Send + Sync {
    /// The server announced a total of `bytes`. Called again whenever the download starts over.
    fn set_total(&self, bytes: u64);

    /// `bytes` more have arrived.
    fn advance(&self, bytes: u64);

    /// The download continues a partial file from an earlier run, which already has `bytes`.
    fn resume(&self, bytes: u64) {
        self.advance(bytes);
    }

    /// The download starts over from 0 bytes.
    fn restart(&self);

    /// Reports that the server may accept range requests, so that the receiver can fetch other
    /// parts early. Called with the current offset, and only for downloads with a known digest.
    fn on_ranges_available(&self, _source: RangeSource, _offset: u64) {}

    /// Waits until `wait` is done. An implementation can let other tasks run in the meantime.
    fn while_waiting<'a>(&'a self, wait: BoxFuture<'a, ()>) -> BoxFuture<'a, ()> {
        wait
    }
}

/// Ignores all progress.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoProgress;

impl DownloadProgress for NoProgress {
    fn set_total(&self, _bytes: u64) {}

    fn advance(&self, _bytes: u64) {}

    fn restart(&self) {}
}

/// A request for a package. Registry tokens are not sent for providers (facts/providers 2.8), and
/// for modules only if the registry itself serves the package (facts/modules 2.4). User information
/// in the URL, or the entry for its host in `.netrc`, is sent to that host as basic authentication.
#[derive(Debug, Clone)]
pub struct DownloadRequest {
    /// Where the first request goes, before any redirect.
    pub url: Url,
    /// Where to get a new URL if `url` is refused.
    pub renewal: Option<Arc<dyn UrlRenewal>>,
    /// The announced digest of the package. If it is known, existing content of the target is
    /// treated as the beginning of the package, and only the rest is requested.
    pub digest: Option<Sha256Digest>,
    /// The size of the package in bytes, if known from elsewhere.
    pub expected_size: Option<u64>,
    /// The token for the host of `url`. It is not sent after a redirect to another origin, or to a
    /// renewed URL.
    pub bearer: Option<Secret>,
    /// The maximum size in bytes.
    pub max_size: u64,
    /// A longer redirect chain is an error.
    pub max_redirects: usize,
    /// How often to try again after a transient error.
    pub retry: RetryPolicy,
}

/// A downloaded package that has not been verified.
#[derive(Debug, Clone)]
pub struct DownloadedFile {
    /// The SHA-256 digest of the whole file. The caller must compare it with the expected digest.
    pub digest: Sha256Digest,
    /// The size of the file in bytes, including any part from an earlier run.
    pub size: u64,
    /// The URL that sent the package, after redirects.
    pub(crate) final_url: Url,
}
