//! Module packages from http servers: archives, and pages that contain the module's location
//! (facts/modules 2.5, 4.1, 4.3). Archives in buckets differ only in how they are downloaded.
//!
//! Servers may be hostile. Answers are capped, archives go through `unpack_module`, and the format
//! is determined by the requested URL, never by the target of a redirect.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use url::Url;

use crate::address::{RemoteModule, Tool, encode_pairs, query_pairs};
use crate::disk::{self, DiskError, RootedPath, TempFile, on_blocking_pool};
use crate::failure::ExitCode;
use crate::hash::Sha256Digest;
use crate::http::{
    Client, DownloadRequest, GetRequest, HttpError, NoProgress, Overflow, RetryPolicy, SpecifiedBy,
};
use crate::package::{
    ChecksumSource, FormatChoice, ModuleChecksum, ModuleFormat, ModuleLimits, unpack_module,
};
use crate::registry::{DirectArchive, NamedModule};
use crate::secret::{RedactedUrl, Secret, excerpt, masked_url};
use crate::source::ModuleFetchError;
use crate::source::acceptable_redirection;
use crate::source::module::bucket::ModuleBucket;
use crate::source::module::meta::meta_location;

/// The maximum size of an archive.
const ARCHIVE_CAP: u64 = 2 << 30;
/// How much of a page is read. The location is in its head.
const PAGE_CAP: u64 = 1 << 20;
/// The maximum size of a checksum file.
const SUMS_CAP: u64 = 1 << 20;
/// The default of Go's HTTP client, which `terraform` and `tofu` use for packages.
const MAX_REDIRECTS: usize = 10;

/// Fetches what http and https URLs refer to, or objects in a bucket.
pub(super) struct HttpGetter {
    pub(super) http: Client,
    pub(super) retry: RetryPolicy,
    pub(super) limits: ModuleLimits,
    /// Where the package is, if not on an http server.
    pub(super) bucket: Option<ModuleBucket>,
}

/// The parsed URL of a module source.
struct Request {
    url: Url,
    choice: FormatChoice,
    checksum: Option<ChecksumSource>,
}

/// An archive on disk with its expected checksum.
#[derive(Debug)]
pub(super) struct CheckedArchive {
    pub(super) path: PathBuf,
    pub(super) format: ModuleFormat,
    pub(super) checksum: Option<ModuleChecksum>,
}

impl HttpGetter {
    /// The location that the server returns, unless the URL is an archive.
    pub(super) async fn redirection(
        &self,
        url: &str,
        tool: Tool,
    ) -> Result<Option<NamedModule>, ModuleFetchError> {
        let request = Request::parse(url, tool)?;
        if request.is_archive()? {
            return Ok(None);
        }
        let mut url = self.http.logged_in(&request.url);
        let (location, answered) = self.ask_location(&mut url).await?;
        let module = RemoteModule::parse_full(&location, tool);
        let module = module.map_err(|_| {
            let to = shortened(&location);
            ExitCode::Remote
                .error(format!("the server redirects to `{to}`, which is not a complete URL"))
        })?;
        let by = SpecifiedBy::Others;
        acceptable_redirection(answered.as_str(), NamedModule { module, by }).map(Some)
    }

    /// The location, and the URL that returned it after redirects.
    async fn ask_location(&self, url: &mut Url) -> Result<(String, Url), ModuleFetchError> {
        let mut pairs = query_pairs(url.query().unwrap_or_default()).unwrap_or_default();
        pairs.retain(|(key, _)| key != "terraform-get");
        pairs.push(("terraform-get".to_owned(), "1".to_owned()));
        pairs.sort();
        url.set_query(Some(&encode_pairs(&pairs)));
        let request = GetRequest {
            retry: self.retry,
            overflow: Overflow::Cut,
            ..GetRequest::new(url.clone(), PAGE_CAP)
        };
        let answer = self.http.get(&request).await.map_err(ModuleFetchError::http)?;
        if self.lacks_login(&answer.final_url, answer.status) {
            return Err(ModuleFetchError::withheld(&answer.final_url));
        }
        if !answer.is_success() {
            return Err(ModuleFetchError::status(
                &RedactedUrl::of(&answer.final_url),
                answer.status,
            ));
        }
        let in_header = answer.header("x-terraform-get").filter(|it| !it.is_empty());
        let location = in_header.map(str::to_owned).or_else(|| meta_location(&answer.body));
        location.map(|it| (it, answer.final_url.clone())).ok_or_else(|| {
            let url = RedactedUrl::of(&answer.final_url);
            let error = format!("`{url}` does not look like an archive, and its response names no module: it has neither an `X-Terraform-Get` header nor a `terraform-get` meta element");
            let hint = "for an archive, add `?archive=zip` or another format to the module source; for a git repository, start the source with `git::`";
            ExitCode::Remote.error(error).hint(hint).into()
        })
    }

    /// Fetches an archive or a directory in a bucket into `dest`.
    pub(super) async fn get_objects(
        &self,
        url: &str,
        dest: &RootedPath,
        tool: Tool,
    ) -> Result<Sha256Digest, ModuleFetchError> {
        match &self.bucket {
            Some(bucket) if !Request::parse(url, tool)?.is_archive()? => {
                bucket.get_directory(dest, self.limits).await
            }
            Some(_) | None => self.get_archive(url, dest, tool).await,
        }
    }

    /// Downloads the archive at `url`, checks it, and unpacks it into `dest`.
    pub(super) async fn get_archive(
        &self,
        url: &str,
        dest: &RootedPath,
        tool: Tool,
    ) -> Result<Sha256Digest, ModuleFetchError> {
        let (request, format) = Request::of_archive(url, tool)?;
        let checksum = self.checksum(&request).await?;
        let file = self.download(&request.url, None, dest).await?;
        self.unpack(file, format, checksum, dest).await
    }

    /// Downloads the archive at `url` to a file next to `place`, and checks it.
    pub(super) async fn fetch_archive(
        &self,
        url: &str,
        place: &RootedPath,
        tool: Tool,
    ) -> Result<(TempFile, Sha256Digest), ModuleFetchError> {
        let (request, _) = Request::of_archive(url, tool)?;
        let checksum = self.checksum(&request).await?;
        let file = self.download(&request.url, None, place).await?;
        on_blocking_pool(move || {
            check_bytes(file.path(), checksum.as_ref())?;
            let digest = disk::sha256(file.path())?;
            Ok((file, digest))
        })
        .await
    }

    /// The expected checksum, if the source has one.
    async fn checksum(
        &self,
        request: &Request,
    ) -> Result<Option<ModuleChecksum>, ModuleFetchError> {
        match &request.checksum {
            None => Ok(None),
            Some(ChecksumSource::Digest(checksum)) => Ok(Some(checksum.clone())),
            Some(ChecksumSource::File(sums)) => {
                self.checksum_of(&request.url, sums).await.map(Some)
            }
        }
    }

    /// Downloads an archive whose content determines its format, as `tofu` does for some
    /// registries.
    pub(super) async fn get_direct(
        &self,
        archive: &DirectArchive,
        dest: &RootedPath,
    ) -> Result<Sha256Digest, ModuleFetchError> {
        let bearer = archive.bearer.clone();
        let file = self.download(&archive.url, bearer, dest).await?;
        let format = format_of_content(file.path())?;
        self.unpack(file, format, None, dest).await
    }

    /// Whether a server refused a request for lack of credentials that must not be sent.
    fn lacks_login(&self, url: &Url, status: u16) -> bool {
        matches!(status, 401 | 403) && self.http.withholds_login(url)
    }

    async fn download(
        &self,
        url: &Url,
        bearer: Option<Secret>,
        dest: &RootedPath,
    ) -> Result<TempFile, ModuleFetchError> {
        let file = TempFile::create_beside(dest)?;
        if let Some(bucket) = &self.bucket {
            bucket.download(file.file(), ARCHIVE_CAP).await?;
            return Ok(file);
        }
        let request = DownloadRequest {
            url: url.clone(),
            digest: None,
            expected_size: None,
            bearer,
            cap: ARCHIVE_CAP,
            max_redirects: MAX_REDIRECTS,
            retry: self.retry,
        };
        let downloaded = self.http.download(&request, &file, &NoProgress).await;
        match downloaded {
            Ok(_) => Ok(file),
            Err(HttpError::UnexpectedStatus { status, .. }) if self.lacks_login(url, status) => {
                Err(ModuleFetchError::withheld(url))
            }
            Err(error) => Err(ModuleFetchError::http(error)),
        }
    }

    async fn unpack(
        &self,
        file: TempFile,
        format: ModuleFormat,
        checksum: Option<ModuleChecksum>,
        dest: &RootedPath,
    ) -> Result<Sha256Digest, ModuleFetchError> {
        let (dest, limits) = (dest.to_owned(), self.limits);
        on_blocking_pool(move || {
            let path = file.path().to_owned();
            let archive = CheckedArchive { path, format, checksum };
            let result = unpack_checked(&archive, &dest, limits);
            file.discard();
            result
        })
        .await
    }

    /// The checksum for the archive at `url` from a checksum file.
    async fn checksum_of(&self, url: &Url, sums: &str) -> Result<ModuleChecksum, ModuleFetchError> {
        let name = url.path().rsplit('/').next().unwrap_or_default();
        let bad = || {
            let file = shortened(sums);
            ExitCode::Remote.error(format!("`{file}` has no checksum for `{name}`"))
        };
        let sums_url = Url::parse(sums).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let not_on_the_web = || {
            let error = format!("the checksum file `{}` is not on a web server", shortened(sums));
            ExitCode::Local.error(error).hint("use an https URL, or write `checksum=sha256:DIGEST`")
        };
        let sums_url = self.http.logged_in(&sums_url.ok_or_else(not_on_the_web)?);
        let request = GetRequest { retry: self.retry, ..GetRequest::new(sums_url, SUMS_CAP) };
        let answer = self.http.get(&request).await.map_err(ModuleFetchError::http)?;
        if !answer.is_success() {
            return Err(ModuleFetchError::status(
                &RedactedUrl::of(&answer.final_url),
                answer.status,
            ));
        }
        ModuleChecksum::find(&String::from_utf8_lossy(&answer.body), name)
            .ok_or_else(|| bad().into())
    }
}

impl Request {
    /// Parses the URL of an archive and determines its format.
    fn of_archive(text: &str, tool: Tool) -> Result<(Self, ModuleFormat), ModuleFetchError> {
        let request = Self::parse(text, tool)?;
        match request.choice {
            FormatChoice::Archive(format) => Ok((request, format)),
            FormatChoice::SingleFile | FormatChoice::None => Err(ModuleFetchError::single_file()),
        }
    }

    /// Whether the URL is that of an archive, and not of a page or directory.
    fn is_archive(&self) -> Result<bool, ModuleFetchError> {
        match (self.choice, &self.checksum) {
            (FormatChoice::Archive(_), _) => Ok(true),
            (FormatChoice::SingleFile, _) => Err(ModuleFetchError::single_file()),
            (FormatChoice::None, Some(_)) => Err(ModuleFetchError::checksum_of_directory()),
            (FormatChoice::None, None) => Ok(false),
        }
    }

    /// Removes `archive`, `checksum` and `filename` from the query. The remaining keys are sorted
    /// and encoded again.
    fn parse(text: &str, tool: Tool) -> Result<Self, ModuleFetchError> {
        let bad = ModuleFetchError::bad_url;
        let mut url = Url::parse(text).map_err(|_| bad())?;
        let mut pairs = query_pairs(url.query().unwrap_or_default()).ok_or_else(bad)?;
        let mut take = |key: &str| {
            let found = pairs.iter().find(|(name, _)| name == key).map(|(_, value)| value.clone());
            pairs.retain(|(name, _)| name != key);
            found
        };
        let (archive, checksum, _) = (take("archive"), take("checksum"), take("filename"));
        pairs.sort_by(|a, b| a.0.cmp(&b.0));
        let query = encode_pairs(&pairs);
        url.set_query(Some(query.as_str()).filter(|query| !query.is_empty()));
        let choice = FormatChoice::of(url.path(), archive.as_deref(), tool);
        let checksum = checksum.map(|text| ChecksumSource::parse(&text)).transpose()?;
        Ok(Self { url, choice, checksum })
    }
}

/// Checks an archive, unpacks it into the empty directory `dest`, and returns the archive's digest.
/// Blocks.
fn unpack_checked(
    archive: &CheckedArchive,
    dest: &RootedPath,
    limits: ModuleLimits,
) -> Result<Sha256Digest, ModuleFetchError> {
    check_bytes(&archive.path, archive.checksum.as_ref())?;
    unpack_module(&archive.path, archive.format, dest, limits)?;
    Ok(disk::sha256(&archive.path)?)
}

pub(super) fn check_bytes(
    path: &Path,
    expected: Option<&ModuleChecksum>,
) -> Result<(), ModuleFetchError> {
    let Some(expected) = expected else {
        return Ok(());
    };
    let got = expected.hash(path).map_err(DiskError::on("read", path))?;
    if got == expected.hex() {
        return Ok(());
    }
    let error = format!("the archive has the checksum `{got}`, expected `{expected}`");
    Err(ExitCode::Verification.error(error).into())
}

/// The format of the archive at `url`, according to its extension or query.
pub(super) fn archive_format(url: &str, tool: Tool) -> Result<ModuleFormat, ModuleFetchError> {
    Request::of_archive(url, tool).map(|(_, format)| format)
}

fn format_of_content(path: &Path) -> Result<ModuleFormat, ModuleFetchError> {
    let mut start = Vec::new();
    let file = File::open(path).map_err(DiskError::on("open", path))?;
    file.take(6).read_to_end(&mut start).map_err(DiskError::on("read", path))?;
    match &start[..] {
        [b'P', b'K', ..] => Ok(ModuleFormat::Zip),
        [0x1f, 0x8b, ..] => Ok(ModuleFormat::TarGz),
        [0xfd, b'7', b'z', b'X', b'Z', 0] => Ok(ModuleFormat::TarXz),
        [b'B', b'Z', b'h', ..] => Ok(ModuleFormat::TarBz2),
        _ => Err(ExitCode::Remote.error("the content is not an archive of a known format").into()),
    }
}

fn shortened(text: &str) -> String {
    excerpt(&masked_url(text), 200)
}
