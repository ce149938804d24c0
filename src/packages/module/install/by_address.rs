//! Puts the files of one module into a directory of their own: `install` with the address of a
//! module, and `-from-module` of the tools.

use std::path::{Path, PathBuf};

use tracing::Instrument;

use provender_configuration::UnresolvedCall;
use provender_foundation::address::{ModuleSource, PackageSubdir, RegistryModule};
use provender_foundation::archive::{ModuleLimits, PackedFiles};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt, UserDisplay};
use provender_foundation::fs::{self, ConfinedPath, CopyOptions, DiskError, TempDir};
use provender_foundation::task::run_blocking;
use provender_foundation::version::{ModuleConstraints, ModuleVersion};

use crate::cache::PackageCache;
use crate::module::download::{ModuleDownloadError, local_directory};
use crate::module::error::ModuleInstallError;
use crate::module::fetch::cached_fetcher::CachedModuleFetcher;
use crate::module::fetch::early_copies::EarlyCopies;
use crate::module::job::ModuleJob;
use crate::module::resolve::resolver::ModuleResolver;
use crate::report::{Action, ModuleOutcome, Reporter, Summary, labelled_span};

/// The arguments of `install ADDRESS --dir DIR` for a registry module.
#[derive(Debug, Clone)]
pub struct InstallModuleRequest {
    /// The module, with its directory in the package.
    pub module: RegistryModule,
    /// The version constraints; `None` allows any version.
    pub constraints: Option<ModuleConstraints>,
    /// The destination directory, which must be empty or absent.
    pub dir: PathBuf,
}

/// Puts the files of the newest matching version into the directory.
///
/// Fails if the directory is not empty, no allowed version matches, or the package cannot be
/// fetched or written. The directory is then unchanged.
pub async fn install_module(
    resolver: &ModuleResolver,
    cache: Option<&PackageCache>,
    reporter: &dyn Reporter,
    request: &InstallModuleRequest,
) -> Result<Summary, Diagnostic> {
    let dir = request.dir.clone();
    let is_free = run_blocking(move || fs::is_empty_or_missing(&dir)).await?;
    if !is_free {
        return Err(directory_in_use(request));
    }

    let source = request.module.to_string();
    let module = ModuleSource::Registry(request.module.clone());
    let call = UnresolvedCall::from_command_line(0, module, request.constraints.clone());

    let span = labelled_span(&request.module.addr);
    let installed = install(resolver, cache, call, &request.dir).instrument(span).await;
    if let Err(ModuleInstallError::Fetch(ModuleDownloadError::Disk(error))) = &installed
        && is_not_empty_error(error)
    {
        return Err(directory_in_use(request));
    }

    let version = installed
        .map_err(|error| resolver.explain(error))
        .with_context(|| format!("cannot install module `{source}`"))?;
    let outcome = ModuleOutcome::new("", source, version.as_ref(), Action::Installed);
    reporter.on_module_change(&outcome);
    Ok(Summary { modules: vec![outcome], ..Summary::default() })
}

/// Copies a module into `dir` as `init -from-module` does: the newest version, without names that
/// start with a dot. `source` is not a relative path.
///
/// Fails if the module cannot be resolved, fetched or copied. A failed download leaves `dir`
/// unchanged.
pub async fn copy_module(
    resolver: &ModuleResolver,
    cache: Option<&PackageCache>,
    source: &ModuleSource,
    dir: &Path,
) -> Result<(), Diagnostic> {
    let staged = create_staging_dir(dir).await?;
    let files = if let Some(package) = local_directory(&source.to_string(), resolver.tool()) {
        source.directory().map_err(ModuleDownloadError::from)?.to_path(&package)
    } else {
        let call = UnresolvedCall::from_command_line(0, source.clone(), None);
        resolver.register_call_host(&call);
        let files = staged.path().join("module").checked()?.to_owned();
        install(resolver, cache, call, &files).await.map_err(|error| resolver.explain(error))?;
        files
    };

    let dir = dir.to_owned();
    let copy = move || {
        let visible = staged.path().join("visible");
        fs::create_dir_all(&visible)?;
        fs::copy_tree(&files, &visible, CopyOptions::VISIBLE)?;
        fs::fill_dir(&staged, &visible, &dir)
    };

    Ok(run_blocking(copy).await?)
}

async fn install(
    resolver: &ModuleResolver,
    cache: Option<&PackageCache>,
    call: UnresolvedCall,
    dir: &Path,
) -> Result<Option<ModuleVersion>, ModuleInstallError> {
    let module_fetcher = CachedModuleFetcher::new(resolver, cache);
    let job = ModuleJob { outlasts_outage: true, ..ModuleJob::new(call, None) };
    let resolved = module_fetcher.resolve(job).await?;

    let staged = create_staging_dir(dir).await?;
    let package = staged.path().join("package");
    let subdir = module_fetcher.install(&resolved, &package, &EarlyCopies::default()).await?.subdir;

    let dir = dir.to_owned();
    run_blocking(move || extract_module(&staged, &package, &subdir, &dir)).await?;
    Ok(resolved.job.version)
}

async fn create_staging_dir(dir: &Path) -> Result<TempDir, DiskError> {
    let dir = dir.to_owned();
    run_blocking(move || {
        let staged = fs::create_staging_dir(&dir)?;
        if let Some(parent) = staged.path().unchecked().parent() {
            fs::try_remove_stale_temps(&ConfinedPath::new(parent));
        }
        Ok(staged)
    })
    .await
}

/// Whether another process has put files into the directory in the meantime.
fn is_not_empty_error(error: &DiskError) -> bool {
    use std::io::ErrorKind::{AlreadyExists, DirectoryNotEmpty};
    matches!(error.source.kind(), AlreadyExists | DirectoryNotEmpty)
}

/// Copies the module out of its package into `dir`. Links become regular files, as in a mirror.
fn extract_module(
    staged: &TempDir,
    package: &ConfinedPath,
    subdir: &PackageSubdir,
    dir: &Path,
) -> Result<(), ModuleDownloadError> {
    let package = package.checked()?;
    let files =
        PackedFiles::select_subdir(package, &subdir.to_path(package), ModuleLimits::default())
            .context("cannot extract its directory from the package")?;
    for link in files.unresolved_links() {
        tracing::warn!(
            "the link `{link}` is broken, loops or points outside the package; a placeholder file replaces it"
        );
    }

    let module = staged.path().join("module");
    files.copy_to(&module)?;
    Ok(fs::fill_dir(staged, &module, dir)?)
}

fn directory_in_use(request: &InstallModuleRequest) -> Diagnostic {
    let message = format!("`{}` exists and is not an empty directory", request.dir.user_display());
    ErrorKind::Local
        .error(message)
        .hint("choose another directory with `--dir DIR`, or empty this one")
}
