//! `install` with the address of a module: puts its files into a directory of their own.

use std::path::{Path, PathBuf};

use tracing::Instrument;

use crate::address::{PackageDir, RegistryModule};
use crate::configuration::UnresolvedCall;
use crate::diagnostic::{Diagnostic, ExitCode, ResultExt};
use crate::fs;
use crate::fs::{DiskError, RootedPath, TempDir, run_blocking};
use crate::module::cached_fetcher::CachedModuleFetcher;
use crate::module::error::ModuleInstallError;
use crate::module::getter::ModuleFetchError;
use crate::module::job::ModuleJob;
use crate::module::resolver::ModuleResolver;
use crate::provider::ProviderFetcher;
use crate::report::{Action, ModuleOutcome, Summary, labelled_span};
use crate::version::{ModuleConstraints, ModuleVersion};

/// The arguments of `install ADDRESS --dir DIR` for a registry module.
#[derive(Debug, Clone)]
pub(crate) struct InstallModuleRequest {
    /// The module, with its directory in the package.
    pub module: RegistryModule,
    /// `None` allows any version.
    pub constraints: Option<ModuleConstraints>,
    /// Must be empty or absent.
    pub dir: PathBuf,
}

/// Puts the files of the newest matching version into the directory. After a failure, the directory
/// is unchanged.
pub(crate) async fn install_module(
    resolver: &ModuleResolver,
    fetcher: &ProviderFetcher<'_>,
    request: &InstallModuleRequest,
) -> Result<Summary, Diagnostic> {
    let dir = request.dir.clone();
    let is_free = run_blocking(move || fs::is_empty_or_missing(&dir)).await?;
    if !is_free {
        return Err(directory_in_use(request));
    }
    let source = request.module.to_string();
    let installed =
        install(resolver, fetcher, request).instrument(labelled_span(&request.module.addr)).await;
    if let Err(ModuleInstallError::Fetch(ModuleFetchError::Disk(error))) = &installed
        && is_not_empty_error(error)
    {
        return Err(directory_in_use(request));
    }
    let version = installed.with_context(|| format!("cannot install module `{source}`"))?;
    let dir = request.dir.display();
    let version_text = version.as_ref().map(ToString::to_string).unwrap_or_default();
    fetcher.reporter.note(&format!("installed module `{source}` {version_text} into `{dir}`"));
    let outcome = ModuleOutcome::new("", source, version.as_ref(), Action::Installed);
    Ok(Summary { modules: vec![outcome], ..Summary::default() })
}

async fn install(
    resolver: &ModuleResolver,
    fetcher: &ProviderFetcher<'_>,
    request: &InstallModuleRequest,
) -> Result<Option<ModuleVersion>, ModuleInstallError> {
    let module_fetcher = CachedModuleFetcher::new(resolver, fetcher.cache);
    let call =
        UnresolvedCall::from_command_line(0, request.module.clone(), request.constraints.clone());
    let resolved =
        resolver.resolve(ModuleJob::new(call, None), module_fetcher.offline_versions()).await;
    let resolved = resolved.map_err(|(_, error)| error)?;
    let staged = {
        let dir = request.dir.clone();
        run_blocking(move || {
            fs::create_staging_dir(&dir)
                .inspect(|staged| remove_stale_temps(staged.path().unchecked()))
        })
        .await?
    };
    let package = staged.path().join("package");
    let subdir = module_fetcher.install(&resolved, &package).await?;
    let dir = request.dir.clone();
    run_blocking(move || move_module(&staged, &package, &subdir, &dir)).await?;
    Ok(resolved.job.version)
}

/// Whether another process has put files into the directory in the meantime.
fn is_not_empty_error(error: &DiskError) -> bool {
    use std::io::ErrorKind::{AlreadyExists, DirectoryNotEmpty};
    matches!(error.source.kind(), AlreadyExists | DirectoryNotEmpty)
}

/// Removes leftovers of killed runs beside `staged`.
fn remove_stale_temps(staged: &Path) {
    if let Some(Err(error)) =
        staged.parent().map(|dir| fs::remove_stale_temps(&RootedPath::new(dir)))
    {
        tracing::info!("{error}: {}", error.source);
    }
}

/// Moves the module out of its package into `dir`. Links to other parts of the package become
/// copies.
fn move_module(
    staged: &TempDir,
    package: &RootedPath,
    subdir: &PackageDir,
    dir: &Path,
) -> Result<(), ModuleFetchError> {
    let real = |path: &Path| fs::canonicalize(path).map_err(DiskError::wrap("read", path));
    let package = package.checked()?;
    // The directory may be a link in the package.
    let module = real(&subdir.to_path(package))?;
    let module = RootedPath::new(real(package)?).join_descendant(&module);
    fs::detach_subtree(package, &module)
        .context("cannot extract its directory from the package")?;
    Ok(fs::fill_dir(staged, &module, dir)?)
}

fn directory_in_use(request: &InstallModuleRequest) -> Diagnostic {
    let message = format!("`{}` exists and is not an empty directory", request.dir.display());
    ExitCode::Local
        .error(message)
        .hint("choose another directory with `--dir DIR`, or empty this one")
}
