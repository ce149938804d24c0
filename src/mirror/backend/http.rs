//! A mirror behind a web server or `provender serve`. It can only be read, and not be listed.

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use url::Url;

use crate::credentials::Credentials;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{LocalCopy, RootedPath, TempFile};
use crate::hash::Sha256Digest;
use crate::http::{Client, DownloadRequest, GetRequest, NoProgress, Response, RetryPolicy};
use crate::mirror::backend::local::{ScratchDir, stream_file};
use crate::mirror::backend::{ByteStream, MAX_PACKAGE_LEN, MirrorBackend, Revision};
use crate::mirror::catalog::{Catalog, CatalogId, MAX_CATALOG_LEN};
use crate::mirror::layout::{MirrorPath, PackageFile};
use crate::mirror::plan::{IndexCheck, MirrorPlan};
use crate::registry::{mirror_host, require_mirror_success};
use crate::secret::{RedactedUrl, register_path_tokens};

const MAX_REDIRECTS: usize = 10;

#[derive(Debug)]
pub(crate) struct HttpBackend {
    base: Url,
    http: Client,
    credentials: Arc<Credentials>,
    retry: RetryPolicy,
    scratch: ScratchDir,
}

impl HttpBackend {
    /// `base` is an http or https URL, with or without a final slash. Makes no request.
    pub(crate) fn new(
        base: Url,
        http: Client,
        credentials: Arc<Credentials>,
        retry: RetryPolicy,
        temp_dir: &Path,
    ) -> Result<Self, Diagnostic> {
        register_path_tokens(&base);
        http.access_rules().add_user_origin(&base);
        Ok(Self { base, http, credentials, retry, scratch: ScratchDir::create_in(temp_dir)? })
    }

    fn url(&self, path: &MirrorPath) -> Url {
        let mut url = self.base.clone();
        url.set_query(None);
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().extend(path.as_str().split('/'));
        }
        url
    }

    fn unsupported<T>(&self) -> Result<T, Diagnostic> {
        Err(ExitCode::Usage
            .error(format!("the mirror `{}` cannot be listed or changed", self.location()))
            .hint("use its directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`"))
    }
}

/// Whether a response means that there is no catalog. Other network mirrors take its name for that
/// of a version or send a web page, and S3 responds with 403 (facts/serving 4.3).
fn is_no_catalog(response: &Response) -> bool {
    match response.status {
        200 => !response.body.trim_ascii_start().starts_with(br#"{"format""#),
        400 | 403 | 404 | 410 | 422 => true,
        _ => false,
    }
}

#[async_trait]
impl MirrorBackend for HttpBackend {
    fn location(&self) -> String {
        RedactedUrl::new(&self.base).to_string()
    }

    fn display_path(&self, path: &MirrorPath) -> String {
        RedactedUrl::new(&self.url(path)).to_string()
    }

    async fn check(&self) -> Result<(), Diagnostic> {
        Ok(())
    }

    async fn catalog_ids(&self) -> Result<Vec<CatalogId>, Diagnostic> {
        self.unsupported()
    }

    /// Sends the token of the mirror's host, as the network mirror protocol does for its documents.
    async fn read_catalog(
        &self,
        id: &CatalogId,
    ) -> Result<Option<(Vec<u8>, Revision)>, Diagnostic> {
        let credentials = match mirror_host(&self.base) {
            Some(host) => self.credentials.for_host(&host).await,
            None => None,
        };
        let request = GetRequest {
            accept: Some("application/json"),
            bearer: credentials.as_ref().map(|credentials| &credentials.token),
            retry: self.retry,
            ..GetRequest::new(self.url(&id.public_path()), MAX_CATALOG_LEN)
        };
        let response = self.http.get(&request).await?;
        if is_no_catalog(&response) {
            return Ok(None);
        }
        require_mirror_success(&response, "a catalog")?;
        let revision = Revision(Sha256Digest::compute(&response.body).to_string());
        Ok(Some((response.body, revision)))
    }

    async fn revision(&self, id: &CatalogId) -> Result<Option<Revision>, Diagnostic> {
        Ok(self.read_catalog(id).await?.map(|(_, revision)| revision))
    }

    async fn write_catalog(
        &self,
        _: &Arc<Catalog>,
        _: Option<&Revision>,
    ) -> Result<Option<Revision>, Diagnostic> {
        self.unsupported()
    }

    async fn plan(&self, _: &Arc<Catalog>, _: &IndexCheck) -> Result<MirrorPlan, Diagnostic> {
        self.unsupported()
    }

    async fn publish(&self, _: &Arc<Catalog>, _: &MirrorPlan) -> Result<(), Diagnostic> {
        self.unsupported()
    }

    fn staging_path(&self, path: &MirrorPath) -> RootedPath {
        self.scratch.staging_path(path)
    }

    async fn put(&self, _: &PackageFile, _: TempFile) -> Result<bool, Diagnostic> {
        self.unsupported()
    }

    async fn size(&self, file: &PackageFile) -> Result<Option<u64>, Diagnostic> {
        Ok(self.http.content_length(&self.url(&file.path), MAX_REDIRECTS).await?)
    }

    async fn fetch(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic> {
        let request = DownloadRequest {
            url: self.url(&file.path),
            digest: None,
            expected_size: None,
            bearer: None,
            max_size: file.size.min(MAX_PACKAGE_LEN),
            max_redirects: MAX_REDIRECTS,
            retry: self.retry,
        };
        let download = self.scratch.new_download()?;
        self.http.download(&request, &download.file, &NoProgress).await?;
        Ok(download.finish()?)
    }

    async fn open(&self, file: &PackageFile, range: Range<u64>) -> Result<ByteStream, Diagnostic> {
        stream_file(self.fetch(file).await?, range).await
    }

    async fn delete(&self, _: &CatalogId, _: &[MirrorPath]) -> Result<(), Diagnostic> {
        self.unsupported()
    }
}
