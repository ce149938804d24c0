//! Moves blobs between a registry and this machine.

use bytes::Bytes;
use url::Url;

use super::client::{Call, OciRegistry, url_of, with_key};
use super::error::OciError;
use crate::address::OciRepository;
use crate::disk::TempFile;
use crate::hash::Sha256Digest;
use crate::http::{
    Answer, Content, DownloadRequest, Downloaded, HttpError, Method, NoProgress, RetryPolicy,
};
use crate::secret::RedactedUrl;

/// Larger files are sent in several parts, so that a broken connection costs only one.
const PART: u64 = 16 << 20;

/// For a package or module, as for those from registries.
const LARGEST: u64 = 8 << 30;

/// How often the parts of one file may fail.
const MOST_FAILURES: u32 = 5;

const MAX_REDIRECTS: usize = 10;

impl OciRegistry {
    /// The content of a small blob.
    pub async fn blob(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
        size: u64,
    ) -> Result<Vec<u8>, OciError> {
        let call = self.call(Method::GET, repository, &path_of(digest));
        let answer = self.ask(Call { cap: size, ..call }).await?;
        if answer.status != 200 {
            return Err(OciError::of_answer("to send a file", &answer));
        }
        if Sha256Digest::of(&answer.body) != digest {
            return Err(OciError::mismatch(&answer.final_url));
        }
        Ok(answer.body)
    }

    /// Downloads a blob.
    pub async fn fetch(
        &self,
        repository: &OciRepository,
        (digest, size): (Sha256Digest, u64),
        target: &TempFile,
    ) -> Result<(), OciError> {
        let mut done = self.download(repository, (digest, size), target).await;
        // The token may have expired.
        if matches!(done, Err(OciError::Http(HttpError::UnexpectedStatus { status: 401, .. }))) {
            done = self.download(repository, (digest, size), target).await;
        }
        let done = done?;
        if done.digest == digest {
            return Ok(());
        }
        Err(OciError::mismatch(&done.final_url))
    }

    async fn download(
        &self,
        repository: &OciRepository,
        (digest, size): (Sha256Digest, u64),
        target: &TempFile,
    ) -> Result<Downloaded, OciError> {
        if size > LARGEST {
            let url = RedactedUrl::of(&url_of(repository, &path_of(digest)));
            return Err(HttpError::TooLarge { url, cap: LARGEST }.into());
        }
        // Asks for a login if that is necessary.
        if !self.has_blob(repository, digest).await? {
            let url = RedactedUrl::of(&url_of(repository, &path_of(digest)));
            return Err(HttpError::UnexpectedStatus { url, status: 404, tries: 1 }.into());
        }
        let key = self.key(repository).await;
        let (url, bearer) = with_key(url_of(repository, &path_of(digest)), key.as_ref());
        let request = DownloadRequest {
            url,
            digest: Some(digest),
            expected_size: Some(size),
            bearer: bearer.cloned(),
            cap: size,
            max_redirects: MAX_REDIRECTS,
            retry: RetryPolicy::of(MOST_FAILURES),
        };
        Ok(self.http.download(&request, target, &NoProgress).await?)
    }

    pub async fn has_blob(
        &self,
        repository: &OciRepository,
        digest: Sha256Digest,
    ) -> Result<bool, OciError> {
        let answer = self.ask(self.call(Method::HEAD, repository, &path_of(digest))).await?;
        match answer.status {
            200 => Ok(true),
            404 => Ok(false),
            _ => Err(OciError::of_answer("to look for a file", &answer)),
        }
    }

    /// Stores a small blob.
    pub async fn push_bytes(
        &self,
        repository: &OciRepository,
        bytes: impl Into<Bytes>,
    ) -> Result<(), OciError> {
        let bytes = bytes.into();
        let (digest, mut failures) = (Sha256Digest::of(&bytes), 0);
        // Waits if the registry is busy.
        while let Some(upload) = self.begin(repository, None).await? {
            let content = Content::Bytes(bytes.clone());
            match self.finish(repository, upload, digest, content).await {
                Err(error) if failures < MOST_FAILURES => {
                    tracing::info!("an upload failed: {error}");
                    failures += 1;
                }
                done => return done,
            }
        }
        Ok(())
    }

    /// Stores a file with this digest, unless the registry has it. `elsewhere` is a repository that may have
    /// the blob already, so that the registry need not get it again.
    pub async fn push_file(
        &self,
        repository: &OciRepository,
        file: &TempFile,
        (digest, size): (Sha256Digest, u64),
        elsewhere: Option<&OciRepository>,
    ) -> Result<(), OciError> {
        if self.has_blob(repository, digest).await? {
            return Ok(());
        }
        let from = elsewhere.map(|from| (from, digest));
        let Some(mut upload) = self.begin(repository, from).await? else {
            return Ok(());
        };
        let (mut sent, mut failures) = (0, 0);
        loop {
            let is_whole = sent == 0 && size <= PART;
            let end = size.min(sent + PART);
            let content = Content::Part { file: file.path().to_owned(), range: sent..end };
            let step = if is_whole || sent == size {
                self.finish(repository, upload.clone(), digest, content).await.map(|()| None)
            } else {
                self.patch(repository, upload.clone(), content, sent).await.map(Some)
            };
            match step {
                Ok(None) => return Ok(()),
                Ok(Some(next)) => (sent, upload) = (end, next),
                Err(error) if failures == MOST_FAILURES => return Err(error),
                Err(error) => {
                    tracing::info!("a part of the upload failed: {error}");
                    failures += 1;
                    (sent, upload) = self.resume(repository, upload).await?;
                }
            }
        }
    }

    /// Begins an upload, and returns where it goes; `None` if the registry took the blob from another
    /// repository.
    async fn begin(
        &self,
        repository: &OciRepository,
        from: Option<(&OciRepository, Sha256Digest)>,
    ) -> Result<Option<Url>, OciError> {
        let mut call = self.call(Method::POST, repository, "blobs/uploads/");
        if let Some((from, digest)) = from {
            let mut query = call.url.query_pairs_mut();
            query.append_pair("mount", &format!("sha256:{digest}"));
            query.append_pair("from", from.name());
        }
        let call = Call { content: Content::Bytes(Bytes::new()), ..call };
        let answer = self.ask(call).await?;
        match answer.status {
            201 => Ok(None),
            202 => location(&answer).map(Some),
            _ => Err(OciError::of_answer("an upload", &answer)),
        }
    }

    async fn patch(
        &self,
        repository: &OciRepository,
        upload: Url,
        content: Content,
        start: u64,
    ) -> Result<Url, OciError> {
        let range = format!("{start}-{}", start + content.size() - 1);
        let call = Call {
            url: upload,
            headers: vec![
                ("content-type", "application/octet-stream".to_owned()),
                ("content-range", range),
            ],
            content,
            // The registry may have got a part of it.
            retry: RetryPolicy::none(),
            ..self.call(Method::PATCH, repository, "")
        };
        let answer = self.ask(call).await?;
        if !answer.is_success() {
            return Err(OciError::of_answer("a part of an upload", &answer));
        }
        location(&answer)
    }

    /// How much of an upload has arrived, and where it goes on.
    async fn resume(
        &self,
        repository: &OciRepository,
        upload: Url,
    ) -> Result<(u64, Url), OciError> {
        let call = Call { url: upload, ..self.call(Method::GET, repository, "") };
        let answer = self.ask(call).await?;
        if !answer.is_success() {
            return Err(OciError::of_answer("to continue an upload", &answer));
        }
        let last = answer.header("range").and_then(|range| range.rsplit('-').next()?.parse().ok());
        // Registries write `0-0` for nothing as well as for one byte.
        let sent = last.map_or(0, |last: u64| if last == 0 { 0 } else { last + 1 });
        Ok((sent, location(&answer)?))
    }

    /// Ends an upload, with the whole content unless it was sent in parts.
    async fn finish(
        &self,
        repository: &OciRepository,
        mut upload: Url,
        digest: Sha256Digest,
        content: Content,
    ) -> Result<(), OciError> {
        upload.query_pairs_mut().append_pair("digest", &format!("sha256:{digest}"));
        let call = Call {
            url: upload,
            headers: vec![("content-type", "application/octet-stream".to_owned())],
            content,
            retry: RetryPolicy::none(),
            ..self.call(Method::PUT, repository, "")
        };
        let answer = self.ask(call).await;
        match answer {
            Ok(answer) if answer.is_success() => Ok(()),
            // Its answer may have got lost.
            Err(_) if self.has_blob(repository, digest).await? => Ok(()),
            Ok(answer) => Err(OciError::of_answer("an upload", &answer)),
            Err(error) => Err(error),
        }
    }
}

fn path_of(digest: Sha256Digest) -> String {
    format!("blobs/sha256:{digest}")
}

/// Where an upload goes on.
fn location(answer: &Answer) -> Result<Url, OciError> {
    let url = answer.header("location").and_then(|it| answer.final_url.join(it).ok());
    url.filter(|url| url.scheme() == "https")
        .ok_or_else(|| HttpError::BadRedirect { from: RedactedUrl::of(&answer.final_url) }.into())
}
