//! Downloads packages: large responses, written to disk and hashed while they arrive.

use provender_foundation::fs::TempFile;
use provender_foundation::secret::RedactedUrl;

use crate::http::client::Client;
use crate::http::download::request::{DownloadProgress, DownloadRequest, DownloadedFile};
use crate::http::download::transfer::{Transfer, TransferOutcome};
use crate::http::error::HttpError;

impl Client {
    /// Downloads a package into `target` and hashes it while it arrives.
    ///
    /// An interrupted download is resumed if a validator shows that the file is the same, and
    /// otherwise started over. If the digest is known, a partial file from an earlier run is also
    /// resumed; if the result has the wrong digest, the package is downloaded again from the
    /// beginning. Nothing is requested if the file is already complete. When this function returns,
    /// the file is complete but not synced; `TempFile::persist` does that.
    ///
    /// If the URL is refused, at the start or midway, the download continues at the URL from the
    /// request's `renewal`. That URL is renewed in turn only after it has made progress.
    ///
    /// Fails if the URL or a redirect is not allowed, a network error or an unexpected status
    /// outlasts the retries, the size is wrong, or `target` cannot be written. A wrong digest is
    /// not an error: the caller verifies it.
    pub async fn download(
        &self,
        request: &DownloadRequest,
        target: &TempFile,
        progress: &dyn DownloadProgress,
    ) -> Result<DownloadedFile, HttpError> {
        let with_login =
            DownloadRequest { url: self.url_with_credentials(&request.url), ..request.clone() };
        let result = self.download_from(&with_login, target, progress).await;

        // OpenTofu sends no login from `.netrc` for providers, so its users never notice a stale
        // one for a host that needs none.
        let is_refused = matches!(result, Err(HttpError::UnexpectedStatus { status: 401, .. }));
        if is_refused && with_login.url != request.url {
            let anonymous = self.without_netrc();
            let retried = Box::pin(anonymous.download_from(request, target, progress)).await;
            return retried.or(result);
        }
        result
    }

    async fn download_from(
        &self,
        request: &DownloadRequest,
        target: &TempFile,
        progress: &dyn DownloadProgress,
    ) -> Result<DownloadedFile, HttpError> {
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
