//! Downloads packages: large responses, written to disk and hashed while they arrive.

use futures_util::future::BoxFuture;
use url::Url;

use crate::fs::TempFile;
use crate::hash::Sha256Digest;
use crate::http::client::Client;
use crate::http::error::HttpError;
use crate::http::range_download::RangeSource;
use crate::http::retry::RetryPolicy;
use crate::http::transfer::{Transfer, TransferOutcome};
use crate::secret::{RedactedUrl, Secret};

/// Receives the progress of a download.
pub trait DownloadProgress: Send + Sync {
    /// The server announced a total of `bytes`. Called again whenever the download starts over.
    fn set_total(&self, bytes: u64);

    /// `bytes` more have arrived.
    fn advance(&self, bytes: u64);

    /// `bytes` are there from an earlier run.
    fn resume(&self, bytes: u64) {
        self.advance(bytes);
    }

    /// The download starts over from 0 bytes.
    fn restart(&self);

    /// A download with a known digest is at byte `offset`, and its server may send other parts as well.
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
/// in the URL, or the entry for its host in
/// [`ClientOptions::netrc_credentials`](crate::http::options::ClientOptions::netrc_credentials), is sent to that host as basic
/// authentication.
#[derive(Debug, Clone)]
pub struct DownloadRequest {
    pub url: Url,
    /// The announced digest of the package. If it is known, existing content of the target is
    /// treated as the beginning of the package, and only the rest is requested.
    pub digest: Option<Sha256Digest>,
    /// The size of the package in bytes, if known from elsewhere.
    pub expected_size: Option<u64>,
    /// The token for the host of `url`. Redirects drop it as for documents.
    pub bearer: Option<Secret>,
    /// The maximum size in bytes.
    pub max_size: u64,
    pub max_redirects: usize,
    pub retry: RetryPolicy,
}

/// A downloaded package that has not been verified.
#[derive(Debug, Clone)]
pub struct DownloadedFile {
    pub digest: Sha256Digest,
    pub size: u64,
    /// The URL that sent the package, after redirects.
    pub final_url: Url,
    /// The `Content-Type`, as sent.
    pub content_type: Option<String>,
}

impl Client {
    /// Downloads a package into `target` and hashes it while it arrives.
    ///
    /// An interrupted download is resumed if the server can prove that the file is the same, and
    /// otherwise started over. If the digest is known, a partial file from an earlier run is also
    /// resumed; if the result has the wrong digest, the package is downloaded again from the
    /// beginning. Nothing is requested if the file is already complete. When this function returns,
    /// the file is complete but not synced; [`TempFile::persist`] does that.
    pub async fn download(
        &self,
        request: &DownloadRequest,
        target: &TempFile,
        progress: &dyn DownloadProgress,
    ) -> Result<DownloadedFile, HttpError> {
        let request =
            &DownloadRequest { url: self.url_with_credentials(&request.url), ..request.clone() };
        if let Some(digest) = request.digest {
            let transfer = Transfer::resume(self, request, target, progress)?;
            let TransferOutcome { downloaded, is_multipart } = transfer.run().await?;
            if !is_multipart || downloaded.digest == digest {
                return Ok(downloaded);
            }
            tracing::info!(
                "the parts of `{}` do not match, starting over",
                RedactedUrl::new(&request.url)
            );
            progress.restart();
        }
        let transfer = Transfer::start(self, request, target, progress)?;
        Ok(transfer.run().await?.downloaded)
    }
}
