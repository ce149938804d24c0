//! A mirror behind a web server or `provender serve`. It can only be read, and not be listed.

use std::sync::Arc;

use async_trait::async_trait;
use parking_lot::Mutex;
use tokio::sync::OnceCell;
use url::Url;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::{RedactedUrl, Secret, register_path_tokens};
use provender_packages::context::RemoteAccess;
use provender_protocols::credentials::Credentials;
use provender_protocols::http::{
    Client, DocumentRequest, DownloadRequest, NoProgress, Response, RetryPolicy,
};
use provender_protocols::registry::{mirror_host, require_mirror_success};

use crate::backend::local::RemoteStagingDir;
use crate::backend::{LocalCopy, MAX_PACKAGE_LEN, MirrorRead, Revision, StoredFile};
use crate::catalog::MAX_CATALOG_LEN;
use crate::{CatalogId, MirrorPath, PackageFile};

/// The header of a pull-through server's responses for catalogs, even missing ones.
pub const PULL_THROUGH_HEADER: &str = "provender-pull-through";

/// The query with which a client asks a server for its own rules, too. A transfer does not take them.
pub const SERVER_RULES_QUERY: &str = "server";

const MAX_REDIRECTS: usize = 10;

#[derive(Debug)]
pub(crate) struct HttpBackend {
    base: Url,
    http: Client,
    credentials: Arc<Credentials>,
    retry: RetryPolicy,
    scratch: RemoteStagingDir,
    /// Whether a response has shown that the server pulls through; `None` before the first.
    pulls_through: Mutex<Option<bool>>,
    rules: OnceCell<Option<StoredFile>>,
}

impl HttpBackend {
    /// Creates a reader for the mirror at `base`, which is an http or https URL, with or without a
    /// final slash. Makes no request.
    pub(crate) fn new(
        base: Url,
        http: Client,
        credentials: Arc<Credentials>,
        remote: &RemoteAccess,
    ) -> Result<Self, Diagnostic> {
        register_path_tokens(&base);
        http.access_rules().add_user_origin(&base);

        let scratch = RemoteStagingDir::create_in(remote.temp_dir())?;
        let retry = remote.retry();
        Ok(Self {
            base,
            http,
            credentials,
            retry,
            scratch,
            pulls_through: Mutex::default(),
            rules: OnceCell::new(),
        })
    }

    /// Whether the server is a pull-through mirror. Every catalog response shows this in a header,
    /// so the catalog `id` is requested only if no catalog has been requested before.
    pub(crate) async fn pulls_through(&self, id: &CatalogId) -> Result<bool, Diagnostic> {
        let is_known = self.pulls_through.lock().is_some();
        if !is_known {
            self.read_catalog(id).await?;
        }

        Ok(*self.pulls_through.lock() == Some(true))
    }

    /// The document with the rules of the mirror and of the server, if there is one.
    pub(crate) async fn rules_for_clients(&self) -> Result<Option<&[u8]>, Diagnostic> {
        let mut url = self.url(&CatalogId::RULES.public_path());
        url.set_query(Some(SERVER_RULES_QUERY));

        let rules =
            self.rules.get_or_try_init(async || self.document(self.get(url).await?)).await?;
        Ok(rules.as_ref().map(|(bytes, _)| &**bytes))
    }

    fn document(&self, response: Response) -> Result<Option<StoredFile>, Diagnostic> {
        if is_no_catalog(&response) {
            return Ok(None);
        }
        require_mirror_success(&response, "a catalog", &self.credentials)?;

        let revision = Revision(Sha256Digest::compute(&response.body).to_string());
        Ok(Some((response.body, revision)))
    }

    pub(super) fn url(&self, path: &MirrorPath) -> Url {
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

    pub(super) async fn get(&self, url: Url) -> Result<Response, Diagnostic> {
        let token = self.token().await;
        let request = DocumentRequest {
            accept: Some("application/json"),
            bearer: token.as_ref(),
            retry: self.retry,
            ..DocumentRequest::new(url, MAX_CATALOG_LEN)
        };

        Ok(self.http.get(&request).await?)
    }
}

/// Whether a response means that there is no catalog. Other network mirrors read the file name as
/// a version or send a web page, and S3 responds with 403 (facts/serving 4.3).
fn is_no_catalog(response: &Response) -> bool {
    match response.status {
        200 => !response.body.trim_ascii_start().starts_with(br#"{"format""#),
        400 | 403 | 404 | 410 | 422 => true,
        _ => false,
    }
}

#[async_trait]
impl MirrorRead for HttpBackend {
    fn location(&self) -> String {
        RedactedUrl::new(&self.base).to_string()
    }

    fn display_path(&self, path: &MirrorPath) -> String {
        RedactedUrl::new(&self.url(path)).to_string()
    }

    async fn read_catalog(&self, id: &CatalogId) -> Result<Option<StoredFile>, Diagnostic> {
        let response = self.get(self.url(&id.public_path())).await?;
        let has_header = response.header(PULL_THROUGH_HEADER).is_some();
        *self.pulls_through.lock().get_or_insert(false) |= has_header;
        self.document(response)
    }

    async fn revision(&self, id: &CatalogId) -> Result<Option<Revision>, Diagnostic> {
        Ok(self.read_catalog(id).await?.map(|(_, revision)| revision))
    }

    async fn size(&self, file: &PackageFile) -> Result<Option<u64>, Diagnostic> {
        let token = self.token().await;
        Ok(self.http.content_length(&self.url(&file.path), token.as_ref(), MAX_REDIRECTS).await?)
    }

    async fn fetch(&self, file: &PackageFile) -> Result<LocalCopy, Diagnostic> {
        let request = DownloadRequest {
            bearer: self.token().await,
            ..DownloadRequest::new(self.url(&file.path), file.size.min(MAX_PACKAGE_LEN), self.retry)
        };

        let download = self.scratch.new_download()?;
        self.http.download(&request, &download.file, &NoProgress).await?;
        Ok(download.finish()?)
    }
}
