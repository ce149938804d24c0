//! Module packages from http servers: archives, and pages that contain the module's location
//! (facts/modules 2.5, 4.1, 4.3). Archives in buckets differ only in how they are downloaded.
//!
//! Servers may be hostile. Responses are capped, archives go through `unpack_module`, and the
//! format is determined by the requested URL, never by the target of a redirect.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use html5gum::{Token, Tokenizer};
use url::Url;

use provender_foundation::address::{
    RemoteModule, Tool, encode_pairs, query_pairs, split_query, take_pair, unescape,
};
use provender_foundation::archive::{
    ChecksumSource, ModuleChecksum, ModuleFormat, ModuleLimits, UrlFormat, unpack_module,
};
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs::{self, ConfinedPath, DiskError, TempFile};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::secret::{RedactedUrl, Secret, excerpt, redact_url};
use provender_foundation::task::{WaitGuard, run_blocking};
use provender_protocols::git::source_errors;
use provender_protocols::http::{
    Client, DocumentRequest, DownloadRequest, HttpError, NoProgress, OverflowPolicy,
    RequestedResource, Response, RetryPolicy, SpecifiedBy, is_safe_reference, upgrade_reference,
};
use provender_protocols::registry::{DirectArchive, SpecifiedModule};

use crate::module::download::bucket::BucketModuleDownloader;
use crate::module::download::error::ModuleDownloadError;

/// The maximum size of an archive.
pub(super) const MAX_ARCHIVE_SIZE: u64 = 2 << 30;
/// How many bytes of an HTML page are searched for the `terraform-get` meta element.
const MAX_PAGE_SIZE: u64 = 1 << 20;
/// The maximum size of a checksum file.
const MAX_CHECKSUM_FILE_SIZE: u64 = 1 << 20;

/// Downloads module packages from http(s) URLs, or from a bucket.
pub(super) struct HttpModuleDownloader {
    pub(super) http: Client,
    pub(super) retry: RetryPolicy,
    pub(super) tool: Tool,
    pub(super) limits: ModuleLimits,
    /// Set if the package is in a bucket.
    pub(super) bucket: Option<BucketModuleDownloader>,
}

/// The parsed URL of a module source.
struct SourceUrl {
    url: Url,
    format: UrlFormat,
    checksum: Option<ChecksumSource>,
}

impl HttpModuleDownloader {
    /// Asks the server at `url` for the module's real source (`X-Terraform-Get`). Returns `None` if
    /// the URL names an archive.
    pub(super) async fn resolve_redirect(
        &self,
        url: &str,
    ) -> Result<Option<SpecifiedModule>, ModuleDownloadError> {
        let source = SourceUrl::parse(url, self.tool)?;
        if source.is_archive()? {
            return Ok(None);
        }

        let mut url = self.http.url_with_credentials(&source.url);
        let (location, final_url) = self.fetch_location(&mut url).await?;

        let module = RemoteModule::parse_url(&upgrade_reference(&final_url, &location), self.tool);
        let module = module.map_err(|_| {
            let to = redact_and_truncate(&location);
            ErrorKind::Remote
                .error(format!("the server redirects to `{to}`, which is not a complete URL"))
        })?;

        let specified_by = SpecifiedBy::ThirdParty;
        validate_redirect(final_url.as_str(), SpecifiedModule { module, specified_by }).map(Some)
    }

    /// Requests `url` with `terraform-get=1`. Returns the module source in the response, and the
    /// final URL after HTTP redirects.
    async fn fetch_location(&self, url: &mut Url) -> Result<(String, Url), ModuleDownloadError> {
        let mut pairs = query_pairs(url.query().unwrap_or_default()).unwrap_or_default();
        pairs.retain(|(key, _)| key != "terraform-get");
        pairs.push(("terraform-get".to_owned(), "1".to_owned()));
        pairs.sort();
        url.set_query(Some(&encode_pairs(&pairs)));

        let request = DocumentRequest {
            retry: self.retry,
            overflow: OverflowPolicy::Truncate,
            ..DocumentRequest::new(url.clone(), MAX_PAGE_SIZE)
        };
        let response = self.http.get(&request).await.map_err(source_errors::request_failed)?;

        if self.needs_forbidden_credentials(&response.final_url, response.status) {
            let error = ModuleDownloadError::credentials_not_allowed(&response.final_url);
            return Err(ModuleDownloadError::from_status(response.status, error));
        }
        if !response.is_success() {
            return Err(status_error(&response));
        }

        let header_location =
            response.header("x-terraform-get").filter(|location| !location.is_empty());
        let location =
            header_location.map(str::to_owned).or_else(|| find_meta_location(&response.body));
        location.map(|location| (location, response.final_url.clone())).ok_or_else(|| {
            let url = RedactedUrl::new(&response.final_url);
            let error = format!("`{url}` does not look like an archive, and its response names no module: it has neither an `X-Terraform-Get` header nor a `terraform-get` meta element");
            let hint = "for an archive, add `?archive=zip` or another format to the module source; for a git repository, start the source with `git::`";
            ErrorKind::Remote.error(error).hint(hint).into()
        })
    }

    /// Unpacks the archive at `url` into `dest`, or fetches a directory in a bucket there.
    pub(super) async fn fetch(
        &self,
        url: &str,
        dest: &ConfinedPath,
    ) -> Result<Sha256Digest, ModuleDownloadError> {
        if let Some(bucket) = &self.bucket
            && !SourceUrl::parse(url, self.tool)?.is_archive()?
        {
            return bucket.fetch_directory(dest, self.limits).await;
        }

        let (file, digest) = self.fetch_archive(url, dest).await?;
        self.unpack(file, archive_format(url, self.tool)?, dest).await?;
        Ok(digest)
    }

    /// Downloads the archive at `url` to a file next to `near`, and checks it.
    pub(super) async fn fetch_archive(
        &self,
        url: &str,
        near: &ConfinedPath,
    ) -> Result<(TempFile, Sha256Digest), ModuleDownloadError> {
        let (source, _) = SourceUrl::parse_archive(url, self.tool)?;
        let checksum = match source.checksum {
            None => None,
            Some(ChecksumSource::Digest(checksum)) => Some(checksum),
            Some(ChecksumSource::File(file)) => {
                Some(self.fetch_checksum(&source.url, &file).await?)
            }
        };
        let (file, digest) = self.download(&source.url, None, near).await?;
        run_blocking(move || {
            verify_checksum(file.path(), checksum.as_ref())?;
            Ok((file, digest))
        })
        .await
    }

    /// Downloads an archive whose content determines its format, as `tofu` does for some
    /// registries.
    pub(super) async fn fetch_direct(
        &self,
        archive: &DirectArchive,
        dest: &ConfinedPath,
    ) -> Result<Sha256Digest, ModuleDownloadError> {
        let bearer = archive.bearer.clone();
        let (file, digest) = self.download(&archive.url, bearer, dest).await?;
        let format = detect_format(file.path())?;
        self.unpack(file, format, dest).await?;
        Ok(digest)
    }

    /// Whether a server refused a request for lack of credentials that must not be sent.
    fn needs_forbidden_credentials(&self, url: &Url, status: u16) -> bool {
        matches!(status, 401 | 403) && self.http.denies_credentials(url)
    }

    /// Downloads an archive to a file next to `dest`, and returns it with its digest.
    async fn download(
        &self,
        url: &Url,
        bearer: Option<Secret>,
        dest: &ConfinedPath,
    ) -> Result<(TempFile, Sha256Digest), ModuleDownloadError> {
        let file = TempFile::create_beside(dest)?;
        if let Some(bucket) = &self.bucket {
            bucket.download(file.file(), MAX_ARCHIVE_SIZE).await?;

            let path = file.path().to_owned();
            let digest = run_blocking(move || fs::sha256_file(&path)).await?;
            return Ok((file, digest));
        }

        let request = DownloadRequest {
            bearer,
            ..DownloadRequest::new(url.clone(), MAX_ARCHIVE_SIZE, self.retry)
        };

        let _waiting =
            WaitGuard::new(format!("downloading from {}", url.host_str().unwrap_or_default()));
        let downloaded = self.http.download(&request, &file, &NoProgress).await;
        match downloaded {
            Ok(downloaded) => Ok((file, downloaded.digest)),
            Err(HttpError::UnexpectedStatus { status, .. })
                if self.needs_forbidden_credentials(url, status) =>
            {
                let error = ModuleDownloadError::credentials_not_allowed(url);
                Err(ModuleDownloadError::from_status(status, error))
            }
            Err(error @ HttpError::UnexpectedStatus { status, .. }) => {
                Err(ModuleDownloadError::from_status(status, source_errors::request_failed(error)))
            }
            Err(error) => Err(source_errors::request_failed(error).into()),
        }
    }

    async fn unpack(
        &self,
        file: TempFile,
        format: ModuleFormat,
        dest: &ConfinedPath,
    ) -> Result<(), ModuleDownloadError> {
        let dest = dest.to_owned();
        let limits = self.limits;

        run_blocking(move || unpack_module(file.path(), format, &dest, limits)).await?;
        Ok(())
    }

    /// The checksum for the archive at `url` from a checksum file.
    async fn fetch_checksum(
        &self,
        url: &Url,
        checksum_file: &str,
    ) -> Result<ModuleChecksum, ModuleDownloadError> {
        // A URL escapes characters such as `^`, and a checksum file does not.
        let escaped = url.path().rsplit('/').next().unwrap_or_default();
        let name = unescape(escaped).unwrap_or_else(|| escaped.into());
        let name = String::from_utf8_lossy(&name);

        let no_checksum = || {
            let file = redact_and_truncate(checksum_file);
            let address = RedactedUrl::new(url).to_string();
            let name = split_query(&address).0.rsplit('/').next().unwrap_or_default();
            ErrorKind::Remote.error(format!("`{file}` has no checksum for `{name}`"))
        };

        let checksum_url =
            Url::parse(checksum_file).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let not_http = || {
            let file = redact_and_truncate(checksum_file);
            ErrorKind::Local
                .error(format!("the checksum file `{file}` is not on a web server"))
                .hint("use an https URL, or write `checksum=sha256:DIGEST`")
        };
        let checksum_url = self.http.url_with_credentials(&checksum_url.ok_or_else(not_http)?);

        let request = DocumentRequest {
            retry: self.retry,
            ..DocumentRequest::new(checksum_url, MAX_CHECKSUM_FILE_SIZE)
        };
        let response = self.http.get(&request).await.map_err(source_errors::request_failed)?;
        if !response.is_success() {
            return Err(status_error(&response));
        }

        ModuleChecksum::from_checksum_file(&String::from_utf8_lossy(&response.body), &name)
            .ok_or_else(|| no_checksum().into())
    }
}

fn status_error(response: &Response) -> ModuleDownloadError {
    let url = RedactedUrl::new(&response.final_url);
    let error = source_errors::unexpected_status(&url, response.status)
        .with_request_failure(response.details.request_failure());
    let error = if error.hints().is_empty() {
        error.with_hints(response.details.hints(RequestedResource::Package))
    } else {
        error.with_hints(response.details.reason_hint())
    };
    ModuleDownloadError::from_status(response.status, error)
}

impl SourceUrl {
    /// Parses the URL of an archive and determines its format.
    fn parse_archive(text: &str, tool: Tool) -> Result<(Self, ModuleFormat), ModuleDownloadError> {
        let source = Self::parse(text, tool)?;
        match source.format {
            UrlFormat::Archive(format) => Ok((source, format)),
            UrlFormat::SingleFile | UrlFormat::None => Err(ModuleDownloadError::single_file()),
        }
    }

    /// Whether the URL points to an archive, and not to a page or directory.
    fn is_archive(&self) -> Result<bool, ModuleDownloadError> {
        match (self.format, &self.checksum) {
            (UrlFormat::Archive(_), _) => Ok(true),
            (UrlFormat::SingleFile, _) => Err(ModuleDownloadError::single_file()),
            (UrlFormat::None, Some(_)) => Err(source_errors::checksum_of_directory().into()),
            (UrlFormat::None, None) => Ok(false),
        }
    }

    /// Removes `archive`, `checksum` and `filename` from the query. The remaining keys are sorted
    /// and encoded again.
    fn parse(text: &str, tool: Tool) -> Result<Self, ModuleDownloadError> {
        let mut url = Url::parse(text).map_err(|_| source_errors::bad_url())?;
        let mut pairs =
            query_pairs(url.query().unwrap_or_default()).ok_or_else(source_errors::bad_url)?;

        let archive = take_pair(&mut pairs, "archive");
        let checksum = take_pair(&mut pairs, "checksum");
        take_pair(&mut pairs, "filename");

        pairs.sort_by(|a, b| a.0.cmp(&b.0));
        let query = encode_pairs(&pairs);
        url.set_query(Some(query.as_str()).filter(|query| !query.is_empty()));

        let format = UrlFormat::detect(url.path(), archive.as_deref(), tool);
        let checksum = checksum.map(|text| ChecksumSource::parse(&text)).transpose()?;
        Ok(Self { url, format, checksum })
    }
}

/// Refuses redirects to addresses that the server at `url` must not use.
fn validate_redirect(
    url: &str,
    next: SpecifiedModule,
) -> Result<SpecifiedModule, ModuleDownloadError> {
    let request_url = Url::parse(url).map_err(|_| source_errors::bad_url())?;
    match next.module.redirect_refusal_reason(|to| is_safe_reference(&request_url, to)) {
        Some(reason) => {
            let target = redact_and_truncate(&next.module.to_string());
            Err(source_errors::refused_redirect(&target, &reason.to_string()).into())
        }
        None => Ok(next),
    }
}

/// Compares a file with the `expected` checksum. Reads nothing if there is none. Blocks the thread.
///
/// Fails if the file cannot be read, and with `ErrorKind::Verification` if its checksum differs.
pub fn verify_checksum(
    path: &Path,
    expected: Option<&ModuleChecksum>,
) -> Result<(), ModuleDownloadError> {
    let Some(expected) = expected else {
        return Ok(());
    };

    let got = expected.digest_file(path).map_err(DiskError::wrap("read", path))?;
    if got == expected.hex() {
        return Ok(());
    }

    let error = format!("the archive has the checksum `{got}`, expected `{expected}`");
    Err(ErrorKind::Verification.error(error).into())
}

/// The format of the archive at `url`, according to its extension or query.
pub(super) fn archive_format(url: &str, tool: Tool) -> Result<ModuleFormat, ModuleDownloadError> {
    SourceUrl::parse_archive(url, tool).map(|(_, format)| format)
}

fn detect_format(path: &Path) -> Result<ModuleFormat, ModuleDownloadError> {
    let mut start = Vec::new();
    let file = File::open(path).map_err(DiskError::wrap("open", path))?;
    file.take(6).read_to_end(&mut start).map_err(DiskError::wrap("read", path))?;

    match &start[..] {
        [b'P', b'K', ..] => Ok(ModuleFormat::Zip),
        [0x1f, 0x8b, ..] => Ok(ModuleFormat::TarGz),
        [0xfd, b'7', b'z', b'X', b'Z', 0] => Ok(ModuleFormat::TarXz),
        [b'B', b'Z', b'h', ..] => Ok(ModuleFormat::TarBz2),
        _ => Err(ErrorKind::Remote.error("the content is not an archive of a known format").into()),
    }
}

fn redact_and_truncate(text: &str) -> String {
    excerpt(&redact_url(text).to_string(), 200)
}

/// The `content` of the first `<meta name="terraform-get">` before `<body>` or `</head>`
/// (facts/modules 2.5).
fn find_meta_location(page: &[u8]) -> Option<String> {
    for Ok(token) in Tokenizer::new(page) {
        if matches!(&token, Token::EndTag(tag) if tag.name.as_slice() == b"head") {
            break;
        }

        let Token::StartTag(tag) = token else { continue };
        let attribute = |name: &str| {
            let value = tag.attributes.get(name.as_bytes())?;
            Some(String::from_utf8_lossy(value).into_owned())
        };
        match tag.name.as_slice() {
            b"body" => break,
            b"meta" if attribute("name").as_deref() == Some("terraform-get") => {
                return attribute("content").filter(|location| !location.is_empty());
            }
            _ => {}
        }
    }

    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_html_head_is_searched() {
        for (page, expected) in [
            (
                "<html><head><META Name='terraform-get' CONTENT=\"http://h/a.zip?x=1&amp;y\"></head>",
                Some("http://h/a.zip?x=1&y"),
            ),
            (
                "<meta name=terraform-get content='a&#46;zip?b&#x3d;&amp;lt;&c;'>",
                Some("a.zip?b=&lt;&c;"),
            ),
            ("<meta name=terraform-get content=http://h/a >", Some("http://h/a")),
            ("<meta charset=\"utf-8\"/><meta content='x' name='terraform-get'/>", Some("x")),
            ("<head></head><meta name=\"terraform-get\" content=\"x\">", None),
            ("<body><meta name=\"terraform-get\" content=\"x\">", None),
            ("<!-- <meta name=\"terraform-get\" content=\"x\"> --><head>", None),
            ("<meta name=\"terraform-get\">", None),
            ("PK\u{3}\u{4}", None),
            ("<meta name=\"terraform-get\" content=\"x", None),
            ("<meta name=terraform-get content='a?b&copy=1'>", Some("a?b&copy=1")),
            ("<meta = = >", None),
        ] {
            assert_eq!(find_meta_location(page.as_bytes()).as_deref(), expected, "{page}");
        }
    }
}
