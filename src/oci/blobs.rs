//! Downloads and uploads blobs. Downloads are verified against their digest, and large uploads
//! resume after a failure.

use bytes::Bytes;
use url::Url;

use crate::address::OciRepository;
use crate::fs::TempFile;
use crate::hash::Sha256Digest;
use crate::http::{
    DownloadRequest, DownloadedFile, HttpError, Method, NoProgress, RequestBody, Response,
    RetryPolicy,
};
use crate::oci::client::{OciClient, OciRequest, apply_auth, repository_url};
use crate::oci::error::OciError;
use crate::secret::RedactedUrl;

/// Larger files are sent in several parts, so that a broken connection costs only one.
const CHUNK_SIZE: u64 = 16 << 20;

/// The size limit for a provider or module package.
const MAX_BLOB_SIZE: u64 = 8 << 30;

/// The number of retries for one blob.
const MAX_FAILURES: u32 = 5;

const MAX_REDIRECTS: usize = 10;

impl OciClient {
    /// Downloads a blob of at most `size` bytes into memory, and verifies its digest.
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
    pub async fn pull_file(
        &self,
        repository: &OciRepository,
        (digest, size): (Sha256Digest, u64),
        target: &TempFile,
    ) -> Result<(), OciError> {
        let mut result = self.download_blob(repository, (digest, size), target).await;
        // The token may have expired.
        if matches!(result, Err(OciError::Http(HttpError::UnexpectedStatus { status: 401, .. }))) {
            result = self.download_blob(repository, (digest, size), target).await;
        }
        let result = result?;
        if result.digest == digest {
            return Ok(());
        }
        Err(OciError::mismatch(&result.final_url))
    }

    async fn download_blob(
        &self,
        repository: &OciRepository,
        (digest, size): (Sha256Digest, u64),
        target: &TempFile,
    ) -> Result<DownloadedFile, OciError> {
        if size > MAX_BLOB_SIZE {
            let url = RedactedUrl::new(&repository_url(repository, &blob_path(digest)));
            return Err(HttpError::TooLarge { url, max_size: MAX_BLOB_SIZE }.into());
        }
        // This request authenticates if necessary, which the download cannot do itself.
        if !self.has_blob(repository, digest).await? {
            let url = RedactedUrl::new(&repository_url(repository, &blob_path(digest)));
            return Err(HttpError::UnexpectedStatus { url, status: 404, attempts: 1 }.into());
        }
        let auth = self.cached_auth(repository).await;
        let (url, bearer) =
            apply_auth(repository_url(repository, &blob_path(digest)), auth.as_ref());
        let request = DownloadRequest {
            url,
            digest: Some(digest),
            expected_size: Some(size),
            bearer: bearer.cloned(),
            max_size: size,
            max_redirects: MAX_REDIRECTS,
            retry: RetryPolicy::new(MAX_FAILURES),
        };
        Ok(self.http.download(&request, target, &NoProgress).await?)
    }

    pub async fn has_blob(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
    ) -> Result<bool, OciError> {
        let response = self
            .send_authenticated(self.request(Method::HEAD, repository, &blob_path(digest)))
            .await?;
        match response.status {
            200 => Ok(true),
            404 => Ok(false),
            _ => Err(OciError::from_response("to look for a file", &response)),
        }
    }

    /// Uploads a small blob in one request.
    pub async fn push_bytes(
        &self,
        repository: &OciRepository,
        bytes: impl Into<Bytes>,
    ) -> Result<(), OciError> {
        let bytes = bytes.into();
        let (digest, mut failures) = (Sha256Digest::compute(&bytes), 0);
        loop {
            // Waits if the registry is busy.
            let upload = self.start_upload(repository).await?;
            let content = RequestBody::Bytes(bytes.clone());
            match self.finish_upload(repository, upload, digest, content).await {
                Err(error) if failures < MAX_FAILURES => {
                    tracing::info!("an upload failed: {error}");
                    failures += 1;
                }
                result => return result,
            }
        }
    }

    /// Uploads a file with this digest and size, unless the repository has it.
    pub async fn push_file(
        &self,
        repository: &OciRepository,
        file: &TempFile,
        (digest, size): (Sha256Digest, u64),
    ) -> Result<(), OciError> {
        if self.has_blob(repository, digest).await? {
            return Ok(());
        }
        let mut upload = self.start_upload(repository).await?;
        let (mut sent, mut failures) = (0, 0);
        loop {
            let is_single_chunk = sent == 0 && size <= CHUNK_SIZE;
            let end = size.min(sent + CHUNK_SIZE);
            let content = RequestBody::FileRange { file: file.path().to_owned(), range: sent..end };
            let step = if is_single_chunk || sent == size {
                self.finish_upload(repository, upload.clone(), digest, content).await.map(|()| None)
            } else {
                self.upload_chunk(repository, upload.clone(), content, sent).await.map(Some)
            };
            match step {
                Ok(None) => return Ok(()),
                Ok(Some(next)) => (sent, upload) = (end, next),
                Err(error) if failures == MAX_FAILURES => return Err(error),
                Err(error) => {
                    tracing::info!("a part of the upload failed: {error}");
                    failures += 1;
                    (sent, upload) = self.resume_upload(repository, upload).await?;
                    sent = sent.min(size);
                }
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

    async fn upload_chunk(
        &self,
        repository: &OciRepository,
        upload: Url,
        content: RequestBody,
        start: u64,
    ) -> Result<Url, OciError> {
        let range = format!("{start}-{}", start + content.size() - 1);
        let request = OciRequest {
            url: upload,
            headers: vec![
                ("content-type", "application/octet-stream".to_owned()),
                ("content-range", range),
            ],
            content,
            // The registry may have received a part of the chunk.
            retry: RetryPolicy::none(),
            ..self.request(Method::PATCH, repository, "")
        };
        let response = self.send_authenticated(request).await?;
        if !response.is_success() {
            return Err(OciError::from_response("a part of an upload", &response));
        }
        upload_location(&response)
    }

    /// The number of bytes that the registry has received, and the URL for the next chunk.
    async fn resume_upload(
        &self,
        repository: &OciRepository,
        upload: Url,
    ) -> Result<(u64, Url), OciError> {
        let request = OciRequest { url: upload, ..self.request(Method::GET, repository, "") };
        let response = self.send_authenticated(request).await?;
        if !response.is_success() {
            return Err(OciError::from_response("to continue an upload", &response));
        }
        let last =
            response.header("range").and_then(|range| range.rsplit('-').next()?.parse().ok());
        // Registries write `0-0` for nothing as well as for one byte.
        let sent = last.map_or(0, |last: u64| if last == 0 { 0 } else { last.saturating_add(1) });
        Ok((sent, upload_location(&response)?))
    }

    /// Ends an upload, with the whole content unless it was sent in parts.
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

fn blob_path(digest: Sha256Digest) -> String {
    format!("blobs/sha256:{digest}")
}

/// The URL for the next request of an upload, which must be https.
fn upload_location(response: &Response) -> Result<Url, OciError> {
    let url = response.header("location").and_then(|it| response.final_url.join(it).ok());
    url.filter(|url| url.scheme() == "https").ok_or_else(|| {
        HttpError::BadRedirect { from: RedactedUrl::new(&response.final_url) }.into()
    })
}
