//! Turns the package at an origin into one file for a mirror.
//!
//! An archive keeps its bytes. Everything else is packed as a zip archive that all tools can
//! unpack: the versions of registries, directories in buckets, OCI artifacts, and packages that a
//! server redirects to.

use provender_foundation::address::{Getter, ModuleAddr, PackageSubdir, RemoteModule};
use provender_foundation::archive::{SkippedEntries, check_size};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{self, ConfinedPath};
use provender_foundation::hash::{PackageIdentity, Sha256Digest};
use provender_foundation::secret::redact_known_secrets;
use provender_foundation::task::run_blocking;
use provender_foundation::version::ModuleVersion;
use provender_packages::module::{
    ModuleDownload, ModuleDownloadError, ModuleInstallError, ModulePackageSource, ModuleResolver,
    ScratchDir, Subdir, UnverifiedModule, archive_format, find_subdir,
};
use provender_protocols::git::LockedCommit;
use provender_protocols::http::SpecifiedBy;
use provender_protocols::registry::SpecifiedModule;

use crate::catalog::{Archive, ModulePackage, ModuleRelease};
use crate::git::repair_repository;
use crate::modules::packing::PackedModule;
use crate::{CatalogId, Entry, EntryContents, EntryId, Mirror, Overwrite, PackageFile, StagedFile};

/// A package that is ready to be stored.
pub(super) struct StagedModule {
    pub(crate) file: StagedFile,
    pub(crate) contents: EntryContents,
    pub(crate) files: UnverifiedModule,
    /// The module's directory in the package, according to the registry.
    pub(crate) prefix: PackageSubdir,
    /// What `file` has besides `files`.
    pub(crate) skipped: SkippedEntries,
}

/// Downloads packages for one catalog of a mirror into an empty directory.
pub(super) struct ModuleStager<'d> {
    pub(crate) origins: &'d ModuleResolver,
    pub(crate) mirror: &'d Mirror,
    pub(crate) catalog: &'d CatalogId,
    pub(crate) dir: &'d ConfinedPath,
    /// The commit to take if the origin leads to a git branch.
    pub(crate) locked: Option<LockedCommit>,
    /// The digests that the mirror knows for the package's name. The same files get one of them again.
    pub(crate) known: Vec<Sha256Digest>,
}

impl ModuleStager<'_> {
    pub(super) async fn release(
        &self,
        addr: &ModuleAddr,
        version: &ModuleVersion,
    ) -> Result<StagedModule, ModuleInstallError> {
        let locked = self.locked.as_ref();
        let (fetched, date) = tokio::join!(
            Box::pin(fetch_release(self.origins, (addr, version), locked, self.dir)),
            Box::pin(self.origins.release_date(addr, version)),
        );
        let (files, prefix) = fetched?;

        let file = self.pack(&files, &format!("module `{addr}` {version}")).await?;
        let mut package = describe(&file, &files.identity);
        package.subdir = (!prefix.is_root()).then(|| prefix.to_string());
        let contents = EntryContents::Module(ModuleRelease {
            version: version.normalized(),
            released: self.mirror.date_to_store(addr, date),
            package: Some(package),
        });

        Ok(StagedModule { file, contents, files, prefix, skipped: SkippedEntries::default() })
    }

    pub(super) async fn archive(
        &self,
        module: &SpecifiedModule,
    ) -> Result<StagedModule, ModuleInstallError> {
        let source = redact_known_secrets(&module.module.redacted().to_string());
        let has_bytes = module.module.getter() != Getter::Oci
            && archive_format(&module.module, self.origins.tool()).is_some();

        let (files, file, skipped) = if has_bytes && self.origins.mirror.is_none() {
            self.fetch_archive(module).await?
        } else {
            let origin = ModulePackageSource::Source(module.clone());
            let fetched = self.origins.fetch(&origin, self.locked.as_ref(), self.dir).await?;
            let files = check_files(fetched, self.dir).await?;
            let packed = self.pack(&files, &format!("`{source}`")).await?;
            (files, packed, SkippedEntries::default())
        };

        let package = describe(&file, &files.identity);
        let contents = EntryContents::Archive(Archive { source, package });
        Ok(StagedModule { file, contents, files, prefix: PackageSubdir::root(), skipped })
    }

    async fn fetch_archive(
        &self,
        module: &SpecifiedModule,
    ) -> Result<(UnverifiedModule, StagedFile, SkippedEntries), ModuleInstallError> {
        let downloader = self.origins.downloader.clone();
        let dir = self.dir.clone();
        let (archive, digest) = downloader.fetch_archive(module, &dir).await?;

        let source = module.module.clone();
        let path = archive.path().to_owned();
        let skipped = run_blocking(move || downloader.unpack(&source, &path, &dir)).await?;

        let file = StagedFile::copy(self.mirror, self.catalog, archive.path()).await?;
        archive.discard();

        let identity = PackageIdentity::Archive(digest);
        let files = UnverifiedModule::new(identity, self.dir.unchecked().to_owned());
        Ok((files, file, skipped))
    }

    async fn pack(&self, files: &UnverifiedModule, label: &str) -> Result<StagedFile, Diagnostic> {
        let module = files.clone();
        let known = self.known.clone();
        let dir = self.dir.clone();
        let limits = self.origins.downloader.limits;
        let packed = run_blocking(move || PackedModule::new(&module, &known, &dir, limits)).await?;

        for name in &packed.unresolved_links {
            tracing::warn!(
                "{label}: the link `{name}` leads out of the module or in a circle; the mirror stores it as a text file"
            );
        }

        Ok(StagedFile::copy(self.mirror, self.catalog, packed.file.path()).await?)
    }
}

/// Writes the package of a version into the empty directory `dir`. Returns its files, and the
/// module's directory in them.
pub(crate) async fn fetch_release(
    origins: &ModuleResolver,
    (addr, version): (&ModuleAddr, &ModuleVersion),
    locked: Option<&LockedCommit>,
    dir: &ConfinedPath,
) -> Result<(UnverifiedModule, PackageSubdir), ModuleInstallError> {
    let (origin, prefix) = origins.locate(addr, version).await?;
    let fetched = origins.fetch_release((addr, version), &origin, locked, dir).await?;

    let files = check_files(fetched.module, dir).await?;
    Ok(run_blocking(move || resolve_prefix(files, prefix)).await?)
}

async fn check_files(
    fetched: ModuleDownload,
    dir: &ConfinedPath,
) -> Result<UnverifiedModule, ModuleInstallError> {
    if matches!(fetched, ModuleDownload::Symlink(_)) {
        return Err(ModuleDownloadError::local_path_in_download().into());
    }

    let files = fetched.files(dir);
    let dir = files.root_dir.clone();
    run_blocking(move || check_size(&dir)).await.map_err(Diagnostic::from)?;
    Ok(files)
}

fn describe(file: &StagedFile, origin: &PackageIdentity) -> ModulePackage {
    let (commit, archive) = match origin {
        PackageIdentity::Commit(commit) => (Some(commit.clone()), None),
        PackageIdentity::Archive(digest) => {
            (None, Some(*digest).filter(|digest| *digest != file.sha256))
        }
        PackageIdentity::Directory => (None, None),
    };
    ModulePackage {
        sha256: file.sha256,
        size: file.size,
        subdir: None,
        named_by_subdir: false,
        commit,
        archive,
    }
}

/// The part of a package that is kept, and the module's directory in it. If the registry sends a
/// pattern, only the matching directory is kept, since the tools no longer understand patterns
/// (facts/modules 2.3, 6.4). A plain directory is kept with its neighbours, which the module may
/// call.
fn resolve_prefix(
    files: UnverifiedModule,
    prefix: PackageSubdir,
) -> Result<(UnverifiedModule, PackageSubdir), ModuleDownloadError> {
    let dir = &files.root_dir;
    if prefix.is_pattern() && !prefix.to_path(dir).is_dir() {
        let part = find_subdir(dir, &prefix)?.to_path(dir);
        return Ok((files.with_root_dir(part), PackageSubdir::root()));
    }

    let prefix = Subdir::Literal(prefix).find(dir)?;
    Ok((files, prefix))
}

/// Finds the module's directory in the archive that a version will get, without downloading it.
/// `None` if the module is at the top, or if the registry sends a pattern, since only the matching
/// directory is then kept.
///
/// Fails if the registry gives no usable location for the version.
pub async fn release_subdir(
    origins: &ModuleResolver,
    addr: &ModuleAddr,
    version: &ModuleVersion,
) -> Result<Option<String>, Diagnostic> {
    let (_, prefix) = origins.locate(addr, version).await?;
    Ok((!prefix.is_root() && !prefix.is_pattern()).then(|| prefix.to_string()))
}

/// Downloads a version without storing it, and returns whether it still has the files of `stored`.
///
/// Fails if the version cannot be located or downloaded, or the temporary directory cannot be
/// written.
pub async fn is_release_unchanged(
    origins: &ModuleResolver,
    addr: &ModuleAddr,
    version: &ModuleVersion,
    stored: &ModulePackage,
) -> Result<bool, Diagnostic> {
    let scratch = ScratchDir::new(&origins.downloader.git.temp_dir);
    let dir = scratch.next_path().await?;
    fs::create_dir_all(&dir)?;

    let (files, prefix) = Box::pin(fetch_release(origins, (addr, version), None, &dir)).await?;
    let subdir = (!prefix.is_root()).then(|| prefix.to_string());

    let limits = origins.downloader.limits;
    let known = [stored.sha256];
    let packed = run_blocking(move || PackedModule::new(&files, &known, &dir, limits)).await?;
    Ok(packed.sha256 == stored.sha256 && subdir == stored.subdir)
}

/// Fetches a missing or damaged package from its origin again. Never accepts other bytes than its
/// catalog names, except that a repository gets a new bundle with the same objects.
pub(crate) async fn repair_module(
    origins: &ModuleResolver,
    mirror: &Mirror,
    file: &PackageFile,
) -> Result<(), Diagnostic> {
    let mut snapshot = mirror.read(&file.catalog).await?;
    let catalog = snapshot.catalog.clone();
    let has_file =
        |entry: &&Entry| entry.files(&catalog.id).iter().any(|stored| stored.sha256 == file.sha256);
    let Some(entry) = catalog.get(&file.entry).filter(has_file) else { return Ok(()) };

    let scratch = ScratchDir::new(&origins.downloader.git.temp_dir);
    let dir = scratch.next_path().await?;
    fs::create_dir_all(&dir)?;

    let stored = catalog.module_package(&file.entry);
    let locked = stored.and_then(|(package, _)| package.commit.as_ref()).map(LockedCommit::trusted);
    let known = vec![file.sha256];
    let downloader =
        ModuleStager { origins, mirror, catalog: &catalog.id, dir: &dir, locked, known };
    let download = match (&catalog.id, &file.entry, entry.contents()) {
        (CatalogId::Module(addr), EntryId::Module(version), _) => {
            downloader.release(addr, version).await?
        }
        (_, _, EntryContents::Archive(archive)) => {
            downloader.archive(&recorded_source(archive, origins)?).await?
        }
        (_, _, EntryContents::Repository(_)) => {
            return repair_repository(&origins.downloader.git, mirror, &mut snapshot).await;
        }
        (_, _, EntryContents::Provider(_) | EntryContents::Module(_)) => return Ok(()),
    };

    if download.file.sha256 != file.sha256 {
        let name = catalog.entry_name(entry);
        let got = download.file.sha256;
        let expected = file.sha256;
        return Err(ErrorKind::Verification
            .error(format!("{name} has changed at its origin: its SHA-256 is {got}, not {expected}"))
            .hint("ask the publisher why; to accept the new package, run `provender mirror --replace`"));
    }

    download.file.put(mirror, &catalog.id, entry, Overwrite::Replace).await
}

/// Parses the URL that the catalog records for an archive. A third party may have chosen the URL,
/// so it must not reach private content with the user's logins (promise 6).
fn recorded_source(
    archive: &Archive,
    origins: &ModuleResolver,
) -> Result<SpecifiedModule, Diagnostic> {
    let module = RemoteModule::parse_url(&archive.source, origins.tool()).ok();
    let module = module.filter(|module| !module.is_local_path() && !archive.source.contains("***"));
    let module = module.ok_or_else(|| {
        ErrorKind::NotFound
            .error(format!("the mirror does not know the whole URL of `{}`", archive.source))
            .hint("delete the damaged file, and mirror the module again")
    })?;

    Ok(SpecifiedModule { module, specified_by: SpecifiedBy::ThirdParty })
}
