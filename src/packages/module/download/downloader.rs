//! Fetches remote module sources: selects the getter for a source and follows the redirects of
//! servers (facts/modules 1.4, 2.5, 4).
//!
//! Sources come from configurations, registries and redirects. Threats and mitigations:
//! - *A registry or server that refers to the local disk*: only sources in configurations may do
//!   that. The registry client refuses such locations, and `http` checks redirects.
//! - *Endless redirects*: refused after [`MAX_REDIRECTS`].
//! - *A subdirectory that is a link to the outside, or contains `..`*: refused when it is resolved.
//! - For attacks by archives, git and its servers see `unpack_module` and `git`.

use std::path::{Path, PathBuf};

use provender_foundation::address::{Getter, PackageSubdir, RemoteModule, Tool};
use provender_foundation::archive::{ModuleFormat, ModuleLimits, SkippedEntries, unpack_module};
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs::{ConfinedPath, TempDir, TempFile, move_entries};
use provender_foundation::hash::{PackageIdentity, Sha256Digest};
use provender_foundation::task::{boxed, run_blocking};
use provender_protocols::git::{
    FinishedCheckout, GitClient, GitSource, LockedCommit, source_errors,
};
use provender_protocols::http::{Client, RetryPolicy, SpecifiedBy};
use provender_protocols::oci::OciClient;
use provender_protocols::registry::{DirectArchive, SpecifiedModule};
use provender_settings::Environment;

use crate::module::download::bucket::BucketModuleDownloader;
use crate::module::download::error::ModuleDownloadError;
use crate::module::download::file::LocalModule;
use crate::module::download::http::HttpModuleDownloader;
use crate::module::download::subdir::find_subdir;
use crate::module::download::{file, http, oci};
use crate::module::lock::verify::UnverifiedModule;

/// The maximum number of redirects (facts/modules 2.5).
const MAX_REDIRECTS: usize = 10;

/// Downloads the packages of remote module sources, without the cache.
#[derive(Debug, Clone)]
pub struct ModuleDownloader {
    /// The HTTP client; `None` with `--offline`.
    pub http: Option<Client>,
    /// The client for OCI registries; `None` with `--offline`.
    pub oci: Option<OciClient>,
    /// How often to try again after a transient error.
    pub retry: RetryPolicy,
    /// Determines the available formats and getters.
    pub tool: Tool,
    /// The limits for archives and repositories.
    pub limits: ModuleLimits,
    /// Fetches `git::` sources and their shorthands.
    pub git: GitClient,
    /// Supplies the credentials for buckets.
    pub environment: Environment,
}

/// The result of a fetch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ModuleDownload {
    /// The package's files are in the destination directory. The value is its commit or archive
    /// digest.
    Files(PackageIdentity),
    /// Git has just written the package's files to the destination directory.
    Checkout(FinishedCheckout),
    /// The package is this local directory, to which `terraform` and `tofu` create a link.
    Symlink(PathBuf),
}

impl ModuleDownload {
    /// The commit or archive digest, or `PackageIdentity::Directory` for a local directory.
    pub fn identity(&self) -> PackageIdentity {
        match self {
            Self::Files(identity) => identity.clone(),
            Self::Checkout(checkout) => PackageIdentity::Commit(checkout.commit.clone()),
            Self::Symlink(_) => PackageIdentity::Directory,
        }
    }

    /// The files of the package, after a fetch into `dest`.
    pub fn files(&self, dest: &ConfinedPath) -> UnverifiedModule {
        let dir = if let Self::Symlink(dir) = self { dir } else { dest.unchecked() };

        let mut files = UnverifiedModule::new(self.identity(), dir.to_owned());
        files.is_checkout = matches!(self, Self::Checkout(_));
        files
    }
}

impl ModuleDownloader {
    /// Fetches the whole package of `module` into the empty directory `dest`. If the source is a
    /// git branch, fetches the `locked` commit.
    ///
    /// Fails if the source is invalid or not allowed, it redirects too often, the download fails or
    /// is forbidden by `--offline`, or the package cannot be unpacked within the limits.
    #[boxed]
    pub async fn fetch(
        &self,
        module: &SpecifiedModule,
        locked: Option<&LockedCommit>,
        dest: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError> {
        let mut module = module.without_subdir();
        let mut subdirs: Vec<PackageSubdir> = Vec::new();
        for _ in 0..=MAX_REDIRECTS {
            let Some(next) = self.resolve_redirect(&module).await? else {
                return Box::pin(self.fetch_subdir(&module, locked, &subdirs, dest)).await;
            };

            let subdir: PackageSubdir = next.module.subdir().parse()?;
            if !subdir.is_root() {
                subdirs.insert(0, subdir);
            }
            module = next.without_subdir();
        }

        Err(source_errors::too_many_redirects(MAX_REDIRECTS).into())
    }

    /// The server's redirect for an http source that is not an archive; `None` for all other
    /// sources.
    pub(crate) async fn resolve_redirect(
        &self,
        module: &SpecifiedModule,
    ) -> Result<Option<SpecifiedModule>, ModuleDownloadError> {
        let source = &module.module;
        if !source.getter().is_http() {
            return Ok(None);
        }

        self.http_downloader(module.specified_by)?.resolve_redirect(source.url()).await
    }

    async fn fetch_subdir(
        &self,
        module: &SpecifiedModule,
        locked: Option<&LockedCommit>,
        subdirs: &[PackageSubdir],
        dest: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError> {
        if subdirs.is_empty() {
            return self.fetch_package(module, locked, dest).await;
        }

        // A redirect named a subdirectory, which becomes the module's package.
        let staging = TempDir::create_beside(dest)?;
        let fetched = self.fetch_package(module, locked, staging.path()).await?;

        let subdirs = subdirs.to_vec();
        let dest = dest.to_owned();
        run_blocking(move || {
            let mut from = staging.path().unchecked().to_path_buf();
            for subdir in subdirs {
                from = find_subdir(&from, &subdir)?.to_path(&from);
            }
            move_entries(&ConfinedPath::new(&from), &dest).map_err(ModuleDownloadError::from)
        })
        .await?;

        Ok(fetched)
    }

    async fn fetch_package(
        &self,
        module: &SpecifiedModule,
        locked: Option<&LockedCommit>,
        dest: &ConfinedPath,
    ) -> Result<ModuleDownload, ModuleDownloadError> {
        let source = &module.module;
        let digest = match source.getter() {
            Getter::Http | Getter::Https | Getter::S3 | Getter::Gcs => {
                self.archive_downloader(module).await?.fetch(source.url(), dest).await?
            }
            Getter::Oci => {
                let registry = self.oci.as_ref().ok_or(ModuleDownloadError::Offline)?;
                let registry = registry.specified_by(module.specified_by);
                oci::fetch(&registry, source.url(), dest, self.limits).await?
            }
            Getter::Git => {
                let source = GitSource::from_module(module)?.with_locked(locked);
                let checkout = self.git.fetch_module(source, dest, self.limits).await?;
                return Ok(ModuleDownload::Checkout(checkout));
            }
            Getter::File => match file::resolve_file_url(source.url(), self.tool)? {
                LocalModule::Directory(dir) => return Ok(ModuleDownload::Symlink(dir)),
                LocalModule::Archive(archive) => {
                    let dest = dest.to_owned();
                    let limits = self.limits;
                    run_blocking(move || file::unpack(&archive, &dest, limits)).await?
                }
            },
            getter @ (Getter::Hg | Getter::Unknown(_)) => return Err(unsupported_getter(&getter)),
        };
        Ok(ModuleDownload::Files(PackageIdentity::Archive(digest)))
    }

    /// Fetches an archive whose content determines its format (facts/modules 2.4).
    pub(crate) async fn fetch_direct(
        &self,
        archive: &DirectArchive,
        dest: &ConfinedPath,
    ) -> Result<PackageIdentity, ModuleDownloadError> {
        let digest =
            self.http_downloader(archive.specified_by)?.fetch_direct(archive, dest).await?;
        Ok(PackageIdentity::Archive(digest))
    }

    /// Downloads the archive of the http or bucket source `module` to a file next to `near`, and
    /// checks it against the `checksum` of the source.
    ///
    /// Fails if the source is invalid or not allowed, the download fails or is forbidden by
    /// `--offline`, or the checksum differs.
    pub async fn fetch_archive(
        &self,
        module: &SpecifiedModule,
        near: &ConfinedPath,
    ) -> Result<(TempFile, Sha256Digest), ModuleDownloadError> {
        self.archive_downloader(module).await?.fetch_archive(module.module.url(), near).await
    }

    /// Unpacks `archive`, the archive of `module`, into the empty directory `dest`. Blocks the
    /// thread.
    ///
    /// Fails if the URL names no supported archive format, the archive is damaged, unsafe or over
    /// the limits, or `dest` cannot be written.
    pub fn unpack(
        &self,
        module: &RemoteModule,
        archive: &Path,
        dest: &ConfinedPath,
    ) -> Result<SkippedEntries, ModuleDownloadError> {
        let format = http::archive_format(module.url(), self.tool)?;
        Ok(unpack_module(archive, format, dest, self.limits)?)
    }

    fn http_downloader(
        &self,
        specified_by: SpecifiedBy,
    ) -> Result<HttpModuleDownloader, ModuleDownloadError> {
        let http = self.http.as_ref().ok_or(ModuleDownloadError::Offline)?;
        Ok(HttpModuleDownloader {
            http: http.with_specified_by(specified_by),
            retry: self.retry,
            tool: self.tool,
            limits: self.limits,
            bucket: None,
        })
    }

    async fn archive_downloader(
        &self,
        module: &SpecifiedModule,
    ) -> Result<HttpModuleDownloader, ModuleDownloadError> {
        let mut downloader = self.http_downloader(module.specified_by)?;
        if matches!(module.module.getter(), Getter::S3 | Getter::Gcs) {
            let bucket = BucketModuleDownloader::open(module, &downloader.http, &self.environment);
            downloader.bucket = Some(bucket.await?);
        }

        Ok(downloader)
    }
}

/// The format of the http or bucket source `module`, according to its extension or query; `None` if
/// the source is not an archive.
pub fn archive_format(module: &RemoteModule, tool: Tool) -> Option<ModuleFormat> {
    http::archive_format(module.url(), tool).ok()
}

/// The error for a getter that is not supported.
fn unsupported_getter(getter: &Getter) -> ModuleDownloadError {
    if *getter == Getter::Hg {
        let hint =
            "convert the repository to git, or install this module with `terraform` or `tofu`";
        return ErrorKind::Local.error("`hg` sources are not supported yet").hint(hint).into();
    }

    let error = ErrorKind::Local.error(format!("unknown getter `{getter}`"));
    error.hint("`terraform` and `tofu` support `git::`, `hg::`, `s3::`, `gcs::`, and http, https and file URLs; `tofu` also supports `oci://`").into()
}
