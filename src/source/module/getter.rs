//! Fetches remote module sources: selects the getter for a source and follows the redirects of
//! servers (facts/modules 1.4, 2.5, 4).
//!
//! Sources come from configurations, registries and redirects. Attacks and answers:
//! - *A registry or server that refers to the local disk*: only sources in configurations may do
//!   that. The registry client refuses such locations, and redirects are checked here.
//! - *Endless redirects*: refused after [`MAX_HOPS`].
//! - *A subdirectory that is a link to the outside, or contains `..`*: refused when it is resolved.
//! - For attacks by archives, git and its servers see `unpack_module` and `git`.

use std::fs;
use std::path::{Path, PathBuf};

use crate::address::{PackageDir, RemoteModule, Tool};
use url::Url;

use crate::config::Environment;
use crate::disk::{DiskError, RootedPath, TempDir, TempFile, on_blocking_pool};
use crate::document::PackageIdentity;
use crate::failure::ExitCode;
use crate::hash::Sha256Digest;
use crate::http::{Client, RetryPolicy, SpecifiedBy, may_refer_to};
use crate::package::{ModuleLimits, unpack_module};
use crate::registry::{DirectArchive, NamedModule, OciRegistry};
use crate::source::module::bucket::ModuleBucket;
use crate::source::module::file::{self, LocalContent};
use crate::source::module::http::{self, HttpGetter};
use crate::source::module::oci;
use crate::source::module::subdir::find_subdir;
use crate::source::{GitProgram, GitSource, ModuleFetchError};

/// The maximum number of redirects (facts 2.5).
const MAX_HOPS: usize = 10;

/// Fetches packages of remote modules.
#[derive(Debug, Clone)]
pub struct ModuleGetter {
    /// `None` with `--offline`.
    pub http: Option<Client>,
    /// `None` with `--offline`.
    pub oci: Option<OciRegistry>,
    pub retry: RetryPolicy,
    /// Determines the available formats and getters.
    pub tool: Tool,
    /// The limits for archives and repositories.
    pub limits: ModuleLimits,
    pub git: GitProgram,
    /// The credentials for buckets are there.
    pub environment: Environment,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GotModule {
    /// The package's files are in the destination directory. The value identifies what was fetched.
    Files(PackageIdentity),
    /// The package is this local directory, to which `terraform` and `tofu` create a link.
    Link(PathBuf),
}

impl GotModule {
    pub fn identity(&self) -> PackageIdentity {
        match self {
            Self::Files(identity) => identity.clone(),
            Self::Link(_) => PackageIdentity::Directory,
        }
    }
}

impl ModuleGetter {
    /// Fetches the whole package of `module` into the empty directory `dest`.
    pub async fn get(
        &self,
        module: &NamedModule,
        dest: &RootedPath,
    ) -> Result<GotModule, ModuleFetchError> {
        let mut module = module.whole();
        let mut subdirs: Vec<PackageDir> = Vec::new();
        for _ in 0..=MAX_HOPS {
            let Some(next) = self.redirection(&module).await? else {
                return Box::pin(self.get_here(&module, &subdirs, dest)).await;
            };
            let subdir: PackageDir = next.module.subdir().parse()?;
            if !subdir.is_whole() {
                subdirs.insert(0, subdir);
            }
            module = next.whole();
        }
        Err(ModuleFetchError::too_many_hops(MAX_HOPS))
    }

    /// The server's redirect for an http source that is not an archive; `None` for all other
    /// sources.
    pub async fn redirection(
        &self,
        module: &NamedModule,
    ) -> Result<Option<NamedModule>, ModuleFetchError> {
        let source = &module.module;
        if !matches!(source.getter().as_str(), "http" | "https") {
            return Ok(None);
        }
        let getter = self.http_getter(module.by)?;
        getter.redirection(source.url(), self.tool).await
    }

    async fn get_here(
        &self,
        module: &NamedModule,
        subdirs: &[PackageDir],
        dest: &RootedPath,
    ) -> Result<GotModule, ModuleFetchError> {
        if subdirs.is_empty() {
            return self.get_whole(module, dest).await;
        }
        // A redirect named a subdirectory, which becomes the module's package.
        let whole = TempDir::create_beside(dest)?;
        let got = self.get_whole(module, whole.path()).await?;
        let identity = got.identity();
        let (subdirs, dest) = (subdirs.to_vec(), dest.to_owned());
        on_blocking_pool(move || {
            let mut from = whole.path().unchecked().to_path_buf();
            for subdir in subdirs {
                from = find_subdir(&from, &subdir)?.under(&from);
            }
            move_children(&from, &dest)
        })
        .await?;
        Ok(GotModule::Files(identity))
    }

    async fn get_whole(
        &self,
        module: &NamedModule,
        dest: &RootedPath,
    ) -> Result<GotModule, ModuleFetchError> {
        let source = &module.module;
        let getter = source.getter();
        match getter.as_str() {
            "http" | "https" => {
                let getter = self.http_getter(module.by)?;
                let digest = getter.get_archive(source.url(), dest, self.tool).await?;
                Ok(GotModule::Files(PackageIdentity::Archive(digest)))
            }
            "s3" | "gcs" => {
                let getter = self.archive_getter(module)?;
                let digest = getter.get_objects(source.url(), dest, self.tool).await?;
                Ok(GotModule::Files(PackageIdentity::Archive(digest)))
            }
            "oci" => {
                let registry = self.oci.as_ref().ok_or(ModuleFetchError::Offline)?;
                let registry = registry.specified_by(module.by);
                let digest = oci::get(&registry, source.url(), dest, self.limits).await?;
                Ok(GotModule::Files(PackageIdentity::Archive(digest)))
            }
            "git" => {
                let source = GitSource::of(module)?;
                let commit = self.git.get(source, dest, self.limits).await?;
                Ok(GotModule::Files(PackageIdentity::Commit(commit)))
            }
            "file" => self.get_local(source, dest).await,
            getter => Err(refusal(getter)),
        }
    }

    async fn get_local(
        &self,
        module: &RemoteModule,
        dest: &RootedPath,
    ) -> Result<GotModule, ModuleFetchError> {
        let (url, tool) = (module.url().to_owned(), self.tool);
        match file::look(&url, tool)? {
            LocalContent::Directory(dir) => Ok(GotModule::Link(dir)),
            LocalContent::Archive(archive) => {
                let (dest, limits) = (dest.to_owned(), self.limits);
                let unpack = move || file::unpack(&archive, &dest, limits);
                let digest = on_blocking_pool(unpack).await?;
                Ok(GotModule::Files(PackageIdentity::Archive(digest)))
            }
        }
    }

    /// Fetches an archive whose content determines its format (facts 2.4).
    pub async fn get_direct(
        &self,
        archive: &DirectArchive,
        dest: &RootedPath,
    ) -> Result<PackageIdentity, ModuleFetchError> {
        let digest = self.http_getter(archive.by)?.get_direct(archive, dest).await?;
        Ok(PackageIdentity::Archive(digest))
    }

    /// Downloads the archive of the http or bucket source `module` to a file next to `place`, and checks it
    /// against the `checksum` of the source.
    pub async fn fetch_archive(
        &self,
        module: &NamedModule,
        place: &RootedPath,
    ) -> Result<(TempFile, Sha256Digest), ModuleFetchError> {
        let getter = self.archive_getter(module)?;
        let url = module.module.url();
        getter.fetch_archive(url, place, self.tool).await
    }

    /// Unpacks `archive`, the archive of `module`, into the empty directory `dest`. Blocks.
    pub fn unpack(
        &self,
        module: &RemoteModule,
        archive: &Path,
        dest: &RootedPath,
    ) -> Result<(), ModuleFetchError> {
        let format = http::archive_format(module.url(), self.tool)?;
        Ok(unpack_module(archive, format, dest, self.limits)?)
    }

    fn http_getter(&self, by: SpecifiedBy) -> Result<HttpGetter, ModuleFetchError> {
        let http = self.http.as_ref().ok_or(ModuleFetchError::Offline)?;
        let (retry, limits) = (self.retry, self.limits);
        Ok(HttpGetter { http: http.specified_by(by), retry, limits, bucket: None })
    }

    fn archive_getter(&self, module: &NamedModule) -> Result<HttpGetter, ModuleFetchError> {
        let mut getter = self.http_getter(module.by)?;
        if matches!(module.module.getter().as_str(), "s3" | "gcs") {
            getter.bucket = Some(ModuleBucket::open(module, &getter.http, &self.environment)?);
        }
        Ok(getter)
    }
}

/// Refuses redirects to addresses that the server at `url` must not use.
pub fn acceptable_redirection(
    url: &str,
    next: NamedModule,
) -> Result<NamedModule, ModuleFetchError> {
    let asked = Url::parse(url).map_err(|_| ModuleFetchError::bad_url())?;
    match next.module.refused_from_server(|to| may_refer_to(&asked, to)) {
        Some(reason) => Err(ModuleFetchError::refused_redirect(&next.module.redacted(), reason)),
        None => Ok(next),
    }
}

/// Whether the http source `module` is an archive, according to its extension or query.
pub fn is_archive(module: &RemoteModule, tool: Tool) -> bool {
    http::archive_format(module.url(), tool).is_ok()
}

/// The error for a getter that is not supported.
pub fn refusal(getter: &str) -> ModuleFetchError {
    if getter == "hg" {
        let hint =
            "convert the repository to git, or install this module with `terraform` or `tofu`";
        return ExitCode::Local.error("`hg` sources are not supported yet").hint(hint).into();
    }
    let error = ExitCode::Local.error(format!("unknown getter `{getter}`"));
    error.hint("`terraform` and `tofu` support `git::`, `hg::`, `s3::`, `gcs::`, and http, https and file URLs; `tofu` also supports `oci://`").into()
}

/// Moves everything in `from` to the empty directory `to` on the same file system.
fn move_children(from: &Path, to: &RootedPath) -> Result<(), ModuleFetchError> {
    let to = to.checked()?;
    let unreadable = || DiskError::on("read the directory", from);
    for entry in fs::read_dir(from).map_err(unreadable())? {
        let name = entry.map_err(unreadable())?.file_name();
        let target = to.join(&name);
        fs::rename(from.join(name), &target).map_err(DiskError::on("move to", &target))?;
    }
    Ok(())
}
