//! `install` with the address of a module: puts its files into a directory of their own.

use std::path::{Path, PathBuf};

use tracing::Instrument;

use crate::address::{PackageDir, RegistryModule};
use crate::config::OpenCall;
use crate::disk::{self, DiskError, RootedPath, TempDir};
use crate::failure::{Diagnostic, ExitCode, ResultExt};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::modules::follow::Wanted;
use crate::ops::modules::packages::ModulePackages;
use crate::ops::spans::labelled_span;
use crate::ops::{Action, Fetcher, ModuleInstallError, ModuleOrigins, ModuleOutcome, Summary};
use crate::source::ModuleFetchError;
use crate::version::{ModuleConstraints, ModuleVersion};

#[derive(Debug, Clone)]
pub struct InstallModuleRequest {
    /// The module, with its directory in the package.
    pub module: RegistryModule,
    /// `None` allows any version.
    pub constraints: Option<ModuleConstraints>,
    /// Must be empty or absent.
    pub dir: PathBuf,
}

/// Puts the files of the newest matching version into the directory. After a failure, the directory
/// is unchanged.
pub async fn install_module(
    origins: &ModuleOrigins,
    fetcher: &Fetcher<'_>,
    request: &InstallModuleRequest,
) -> Result<Summary, Diagnostic> {
    let dir = request.dir.clone();
    let is_free = on_blocking_pool(move || disk::is_free_for_dir(&dir)).await?;
    if !is_free {
        return Err(directory_in_use(request));
    }
    let source = request.module.to_string();
    let installed =
        install(origins, fetcher, request).instrument(labelled_span(&request.module.addr)).await;
    if let Err(ModuleInstallError::Fetch(ModuleFetchError::Disk(error))) = &installed
        && is_about_other_entries(error)
    {
        return Err(directory_in_use(request));
    }
    let version = installed.with_context(|| format!("cannot install module `{source}`"))?;
    let dir = request.dir.display();
    let numbered = version.as_ref().map(ToString::to_string).unwrap_or_default();
    fetcher.reporter.note(&format!("installed module `{source}` {numbered} into `{dir}`"));
    let outcome = ModuleOutcome::new("", source, version.as_ref(), Action::Installed);
    Ok(Summary { modules: vec![outcome], ..Summary::default() })
}

async fn install(
    origins: &ModuleOrigins,
    fetcher: &Fetcher<'_>,
    request: &InstallModuleRequest,
) -> Result<Option<ModuleVersion>, ModuleInstallError> {
    let packages = ModulePackages::new(origins, fetcher.cache);
    let call = OpenCall::of_command_line(0, request.module.clone(), request.constraints.clone());
    let resolved = origins.resolve(Wanted::of(call, None), packages.offline_versions()).await;
    let resolved = resolved.map_err(|(_, error)| error)?;
    let staged = {
        let dir = request.dir.clone();
        on_blocking_pool(move || {
            disk::staging_for_dir(&dir)
                .inspect(|staged| remove_leftovers(staged.path().unchecked()))
        })
        .await?
    };
    let package = staged.path().join("package");
    let subdir = packages.place(&resolved, &package).await?;
    let dir = request.dir.clone();
    on_blocking_pool(move || place(&staged, &package, &subdir, &dir)).await?;
    Ok(resolved.wanted.version)
}

/// Whether another process has put files into the directory in the meantime.
fn is_about_other_entries(error: &DiskError) -> bool {
    use std::io::ErrorKind::{AlreadyExists, DirectoryNotEmpty};
    matches!(error.source.kind(), AlreadyExists | DirectoryNotEmpty)
}

/// Removes leftovers of killed runs beside `staged`.
fn remove_leftovers(staged: &Path) {
    if let Some(Err(error)) =
        staged.parent().map(|dir| disk::remove_stale_temps(&RootedPath::new(dir)))
    {
        tracing::info!("{error}: {}", error.source);
    }
}

/// Moves the module out of its package into `dir`. Links to other parts of the package become
/// copies.
fn place(
    staged: &TempDir,
    package: &RootedPath,
    subdir: &PackageDir,
    dir: &Path,
) -> Result<(), ModuleFetchError> {
    let real = |path: &Path| path.canonicalize().map_err(DiskError::on("read", path));
    let package = package.checked()?;
    // The directory may be a link in the package.
    let module = real(&subdir.under(package))?;
    let module = RootedPath::new(real(package)?).at(&module);
    disk::detach(package, &module).context("cannot extract its directory from the package")?;
    Ok(disk::fill_dir(staged, &module, dir)?)
}

fn directory_in_use(request: &InstallModuleRequest) -> Diagnostic {
    let message = format!("`{}` exists and is not an empty directory", request.dir.display());
    ExitCode::Local
        .error(message)
        .hint("choose another directory with `--dir DIR`, or empty this one")
}
