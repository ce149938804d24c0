//! A mirror behind a web server or `provender serve`. It can only be read, and not be listed.

use std::fmt::Display;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use futures_util::future::BoxFuture;
use url::Url;

use crate::credentials::Credentials;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{LocalCopy, RootedPath, TempFile};
use crate::hash::Sha256Digest;
use crate::http::{Client, DownloadRequest, GetRequest, NoProgress, Response, RetryPolicy};
use crate::mirror::backend::local::{ScratchDir, stream_file};
use crate::mirror::backend::{
    ByteStream, MAX_PACKAGE_LEN, MirrorBackend, PULL_PATH, PULL_THROUGH_HEADER, PullTarget,
    Revision,
};
use crate::mirror::catalog::{Catalog, CatalogId, MAX_CATALOG_LEN};
use crate::mirror::index;
use crate::mirror::layout::{MirrorPath, PackageFile};
use crate::mirror::plan::{IndexCheck, MirrorPlan};
use crate::registry::{mirror_host, require_mirror_success};
use crate::secret::{RedactedUrl, Secret, excerpt, register_path_tokens};

const MAX_REDIRECTS: usize = 10;
/// A server holds each for some seconds, so this is about an hour (promise 8).
const MAX_PULL_REQUESTS: usize = 600;
const MAX_REASON_LEN: usize = 500;

#[derive(Debug)]
pub(crate) struct HttpBackend {
    base: Url,
    http: Client,
    credentials: Arc<Credentials>,
    retry: RetryPolicy,
    scratch: ScratchDir,
    /// Whether a response has shown that the server pulls through.
    pulls_through: AtomicBool,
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
        let (scratch, pulls_through) = (ScratchDir::create_in(temp_dir)?, AtomicBool::new(false));
        Ok(Self { base, http, credentials, retry, scratch, pulls_through })
    }

    fn url(&self, path: &MirrorPath) -> Url {
        let mut url = self.base.clone();
        url.set_query(None);
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().extend(path.as_str().split('/'));
        }
        url
    }

    /// The token of the mirror's host. Packages get it too, since a catalog has no signed URLs.
    async fn token(&self) -> Option<Secret> {
        Some(self.credentials.for_host(&mirror_host(&self.base)?).await?.token)
    }

    async fn get(&self, url: Url) -> Result<Response, Diagnostic> {
        let token = self.token().await;
        let request = GetRequest {
            accept: Some("application/json"),
            bearer: token.as_ref(),
            retry: self.retry,
            ..GetRequest::new(url, MAX_CATALOG_LEN)
        };
        Ok(self.http.get(&request).await?)
    }

    /// The error for a pull-through server's refusal, whose body is the reason.
    fn pull_error(&self, what: impl Display, response: &Response) -> Diagnostic {
        let reason = String::from_utf8_lossy(&response.body).replace(char::is_control, "");
        let (location, reason) = (self.location(), excerpt(&reason, MAX_REASON_LEN));
        let message = format!("the server `{location}` did not provide {what}: {reason}");
        match response.status {
            410 => ExitCode::NotFound.error(message).hint("select another version"),
            _ => ExitCode::Remote.error(message).hint("try again later, or see the server's log"),
        }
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

impl MirrorBackend for HttpBackend {
    fn location(&self) -> String {
        RedactedUrl::new(&self.base).to_string()
    }

    fn display_path(&self, path: &MirrorPath) -> String {
        RedactedUrl::new(&self.url(path)).to_string()
    }

    fn check(&self) -> BoxFuture<'_, Result<(), Diagnostic>> {
        Box::pin(async move { Ok(()) })
    }

    fn pullable_versions<'a>(
        &'a self,
        id: &'a CatalogId,
    ) -> BoxFuture<'a, Result<Option<Vec<u8>>, Diagnostic>> {
        Box::pin(async move {
            if !self.pulls_through.load(Relaxed) {
                return Ok(None);
            }
            let [_, versions, _] = index::list_paths(id);
            let response = self.get(self.url(&versions)).await?;
            match response.status {
                200 => Ok(Some(response.body)),
                404 => Ok(None),
                _ => Err(self.pull_error("a list of versions", &response)),
            }
        })
    }

    fn pull<'a>(&'a self, target: &'a PullTarget) -> BoxFuture<'a, Result<bool, Diagnostic>> {
        Box::pin(async move {
            let path = MirrorPath::new(PULL_PATH).filter(|_| self.pulls_through.load(Relaxed));
            let Some(mut url) = path.map(|path| self.url(&path)) else { return Ok(false) };
            url.set_query(Some(&target.to_query()));
            for _ in 0..MAX_PULL_REQUESTS {
                let response = self.get(url.clone()).await?;
                match response.status {
                    202 => tracing::info!("waiting for the server to fetch {target}"),
                    204 | 404 => return Ok(true),
                    _ => return Err(self.pull_error(target, &response)),
                }
            }
            let message = format!("the server `{}` is still fetching {target}", self.location());
            Err(ExitCode::Remote.error(message).hint("try again later"))
        })
    }

    fn catalog_ids(&self) -> BoxFuture<'_, Result<Vec<CatalogId>, Diagnostic>> {
        Box::pin(async move { self.unsupported() })
    }

    fn read_catalog<'a>(
        &'a self,
        id: &'a CatalogId,
    ) -> BoxFuture<'a, Result<Option<(Vec<u8>, Revision)>, Diagnostic>> {
        Box::pin(async move {
            let response = self.get(self.url(&id.public_path())).await?;
            self.pulls_through.fetch_or(response.header(PULL_THROUGH_HEADER).is_some(), Relaxed);
            if is_no_catalog(&response) {
                return Ok(None);
            }
            require_mirror_success(&response, "a catalog")?;
            let revision = Revision(Sha256Digest::compute(&response.body).to_string());
            Ok(Some((response.body, revision)))
        })
    }

    fn revision<'a>(
        &'a self,
        id: &'a CatalogId,
    ) -> BoxFuture<'a, Result<Option<Revision>, Diagnostic>> {
        Box::pin(async move { Ok(self.read_catalog(id).await?.map(|(_, revision)| revision)) })
    }

    fn write_catalog<'a>(
        &'a self,
        _: &'a Arc<Catalog>,
        _: Option<&'a Revision>,
    ) -> BoxFuture<'a, Result<Option<Revision>, Diagnostic>> {
        Box::pin(async move { self.unsupported() })
    }

    fn plan<'a>(
        &'a self,
        _: &'a Arc<Catalog>,
        _: &'a IndexCheck,
    ) -> BoxFuture<'a, Result<MirrorPlan, Diagnostic>> {
        Box::pin(async move { self.unsupported() })
    }

    fn publish<'a>(
        &'a self,
        _: &'a Arc<Catalog>,
        _: &'a MirrorPlan,
    ) -> BoxFuture<'a, Result<(), Diagnostic>> {
        Box::pin(async move { self.unsupported() })
    }

    fn staging_path(&self, path: &MirrorPath) -> RootedPath {
        self.scratch.staging_path(path)
    }

    fn put<'a>(
        &'a self,
        _: &'a PackageFile,
        _: TempFile,
    ) -> BoxFuture<'a, Result<bool, Diagnostic>> {
        Box::pin(async move { self.unsupported() })
    }

    fn size<'a>(&'a self, file: &'a PackageFile) -> BoxFuture<'a, Result<Option<u64>, Diagnostic>> {
        Box::pin(async move {
            let token = self.token().await;
            Ok(self
                .http
                .content_length(&self.url(&file.path), token.as_ref(), MAX_REDIRECTS)
                .await?)
        })
    }

    fn fetch<'a>(&'a self, file: &'a PackageFile) -> BoxFuture<'a, Result<LocalCopy, Diagnostic>> {
        Box::pin(async move {
            let request = DownloadRequest {
                url: self.url(&file.path),
                digest: None,
                expected_size: None,
                bearer: self.token().await,
                max_size: file.size.min(MAX_PACKAGE_LEN),
                max_redirects: MAX_REDIRECTS,
                retry: self.retry,
            };
            let download = self.scratch.new_download()?;
            self.http.download(&request, &download.file, &NoProgress).await?;
            Ok(download.finish()?)
        })
    }

    fn open<'a>(
        &'a self,
        file: &'a PackageFile,
        range: Range<u64>,
    ) -> BoxFuture<'a, Result<ByteStream, Diagnostic>> {
        Box::pin(async move { stream_file(self.fetch(file).await?, range).await })
    }

    fn delete<'a>(
        &'a self,
        _: &'a CatalogId,
        _: &'a [MirrorPath],
    ) -> BoxFuture<'a, Result<(), Diagnostic>> {
        Box::pin(async move { self.unsupported() })
    }
}
