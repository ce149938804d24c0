//! Downloads and uploads blobs. Downloads are verified against their digest.
//!
//! A blob is uploaded in one request, because large registries limit the size of chunks or accept
//! none.

use bytes::Bytes;
use url::Url;

use provender_foundation::address::OciRepository;
use provender_foundation::fs::TempFile;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::RedactedUrl;

use crate::http::{
    DownloadRequest, HttpError, Method, NoProgress, RequestBody, Response, RetryPolicy,
};
use crate::oci::client::{AuthAttempts, OciClient, OciRequest, Operation, repository_url};
use crate::oci::error::OciError;

/// The size limit for a provider or module package.
const MAX_BLOB_SIZE: u64 = 8 << 30;

/// The number of retries for one blob.
const MAX_FAILURES: u32 = 5;

impl OciClient {
    /// Downloads a blob of at most `size` bytes into memory, and verifies its digest.
    ///
    /// Fails if the request fails or is refused, or the blob is missing, too large or has another
    /// digest.
    pub async fn pull_bytes(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
        size: u64,
    ) -> Result<Vec<u8>, OciError> {
        let request = self.request(Method::GET, repository, &blob_path(digest));
        let response = self.send_authenticated(OciRequest { max_size: size, ..request }).await?;

        if response.status != 200 {
            return Err(OciError::from_response("to send a file", &response));
        }
        if Sha256Digest::compute(&response.body) != digest {
            return Err(OciError::mismatch(&response.final_url));
        }

        Ok(response.body)
    }

    /// Downloads a blob to `target`, and verifies its size and digest.
    ///
    /// Fails if the request fails or is refused, the blob is missing or has another size or digest,
    /// or `target` cannot be written.
    pub async fn pull_file(
        &self,
        repository: &OciRepository,
        (digest, size): (Sha256Digest, u64),
        target: &TempFile,
    ) -> Result<(), OciError> {
        let url = repository_url(repository, &blob_path(digest));
        if size > MAX_BLOB_SIZE {
            return Err(HttpError::too_large(&url, MAX_BLOB_SIZE).into());
        }

        let mut auth = AuthAttempts::new(self, repository, Operation::Pull).await;
        let result = loop {
            let (url, bearer) = auth.apply(url.clone());
            let request = DownloadRequest {
                digest: Some(digest),
                expected_size: Some(size),
                bearer: bearer.cloned(),
                ..DownloadRequest::new(url, size, RetryPolicy::new(MAX_FAILURES))
            };
            match self.http.download(&request, target, &NoProgress).await {
                Err(HttpError::UnexpectedStatus { status: 401, details, .. })
                    if !details.is_redirected =>
                {
                    Box::pin(auth.renew(&details)).await?;
                }
                result => break result?,
            }
        };

        if result.digest == digest {
            return Ok(());
        }
        Err(OciError::mismatch(&result.final_url))
    }

    /// Whether the repository has the blob.
    ///
    /// Fails if the request fails, or its status is neither a success nor 404.
    pub async fn has_blob(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
    ) -> Result<bool, OciError> {
        let head = self.request(Method::HEAD, repository, &blob_path(digest));
        let response = match self.send_authenticated(head.clone()).await {
            // Amazon's public registry refuses `HEAD` for blobs, so ask for the first byte.
            Err(OciError::Unauthorized(_)) => {
                let headers = vec![("range", "bytes=0-0".to_owned())];
                self.send_authenticated(OciRequest { method: Method::GET, headers, ..head }).await?
            }
            response => response?,
        };

        match response.status {
            200 | 206 => Ok(true),
            404 => Ok(false),
            _ => Err(OciError::from_response("to look for a file", &response)),
        }
    }

    /// Like [`Self::has_blob`], to decide on an upload. After a full disk, a registry may keep an empty
    /// file and respond with a server error for its blob. Another upload can repair that.
    pub async fn has_intact_blob(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
    ) -> Result<bool, OciError> {
        match self.has_blob(repository, digest).await {
            Err(OciError::Rejected { status: 500, .. }) => Ok(false),
            result => result,
        }
    }

    /// Uploads a blob from memory.
    ///
    /// Fails if a request fails, or the registry refuses the login or the upload.
    pub async fn push_bytes(
        &self,
        repository: &OciRepository,
        bytes: impl Into<Bytes>,
    ) -> Result<(), OciError> {
        let bytes = bytes.into();
        self.push_blob(repository, Sha256Digest::compute(&bytes), RequestBody::Bytes(bytes)).await
    }

    /// Uploads a file with this digest and size, unless the repository has it.
    ///
    /// Fails like [`Self::push_bytes`], and if the file cannot be read.
    pub async fn push_file(
        &self,
        repository: &OciRepository,
        file: &TempFile,
        (digest, size): (Sha256Digest, u64),
    ) -> Result<(), OciError> {
        if self.has_intact_blob(repository, digest).await? {
            return Ok(());
        }

        let content = RequestBody::File { path: file.path().to_owned(), size };
        self.push_blob(repository, digest, content).await
    }

    /// Uploads a blob with retries. Each retry starts a new upload, since the failed one may hold a
    /// part of the blob.
    async fn push_blob(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
        content: RequestBody,
    ) -> Result<(), OciError> {
        let mut failures = 0;
        loop {
            // This loop needs no delay: the request that starts an upload backs off if the registry
            // is busy.
            let upload = self.start_upload(repository).await?;

            match self.finish_upload(repository, upload, digest, content.clone()).await {
                Err(error) if failures < MAX_FAILURES && is_transient(&error) => {
                    tracing::info!("an upload failed: {error}");
                    failures += 1;
                }
                result => return result,
            }
        }
    }

    /// Starts an upload and returns its URL.
    async fn start_upload(&self, repository: &OciRepository) -> Result<Url, OciError> {
        let request = self.request(Method::POST, repository, "blobs/uploads/");
        let request = OciRequest { content: RequestBody::Bytes(Bytes::new()), ..request };
        let response = self.send_authenticated(request).await?;

        match response.status {
            202 => upload_location(&response),
            _ => Err(OciError::from_response("an upload", &response)),
        }
    }

    /// Sends the whole content, which ends the upload.
    async fn finish_upload(
        &self,
        repository: &OciRepository,
        mut upload: Url,
        digest: Sha256Digest,
        content: RequestBody,
    ) -> Result<(), OciError> {
        upload.query_pairs_mut().append_pair("digest", &format!("sha256:{digest}"));
        let request = OciRequest {
            url: upload,
            headers: vec![("content-type", "application/octet-stream".to_owned())],
            content,
            retry: RetryPolicy::none(),
            ..self.request(Method::PUT, repository, "")
        };

        let response = self.send_authenticated(request).await;
        match response {
            Ok(response) if response.is_success() => Ok(()),
            // The upload may have succeeded although its response was lost.
            Err(_) if self.has_blob(repository, digest).await? => Ok(()),
            Ok(response) => Err(OciError::from_response("an upload", &response)),
            Err(error) => Err(error),
        }
    }
}

/// Whether another upload of the same blob may succeed.
fn is_transient(error: &OciError) -> bool {
    !matches!(error, OciError::Unauthorized(_) | OciError::Rejected { status: 403 | 405 | 413, .. })
}

fn blob_path(digest: Sha256Digest) -> String {
    format!("blobs/sha256:{digest}")
}

/// The URL for the content of an upload, which must be https.
fn upload_location(response: &Response) -> Result<Url, OciError> {
    let url =
        response.header("location").and_then(|location| response.final_url.join(location).ok());
    url.filter(|url| url.scheme() == "https").ok_or_else(|| {
        HttpError::BadRedirect { from: RedactedUrl::new(&response.final_url) }.into()
    })
}
