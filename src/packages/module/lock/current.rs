//! Asks a source whether it still serves the locked package.

use provender_configuration::UnresolvedCall;
use provender_configuration::lockfile::LockedModule;

use crate::module::error::ModuleInstallError;
use crate::module::fetch::cached_fetcher::CachedModuleFetcher;
use crate::module::fetch::scratch_dir::ScratchDir;
use crate::module::job::ModuleJob;
use crate::module::lock::verify::{check_directory, check_files, check_package};
use crate::module::resolve::resolver::ModuleResolver;

/// Downloads the package that the source of `call` serves for the locked version now, without the
/// cache.
///
/// Fails if that is not the package `locked`, or cannot be downloaded. If `locked` is in the other
/// tool's registry, only its files and its directory count.
pub async fn check_current_package(
    resolver: &ModuleResolver,
    scratch: &ScratchDir,
    call: &UnresolvedCall,
    locked: &LockedModule,
) -> Result<(), ModuleInstallError> {
    // Pass only the version. Given the lock entry, git would fetch the locked commit and not the
    // current one.
    let previous = Some(Box::new(locked.clone()));
    let job = ModuleJob {
        version: locked.version.clone(),
        previous,
        ..ModuleJob::new(call.clone(), None)
    };
    let fetcher = CachedModuleFetcher::new(resolver, None);
    let job =
        resolver.resolve(job, fetcher.offline_versions()).await.map_err(|(_, error)| error)?;

    let package = Box::pin(fetcher.fetch(&job, scratch)).await?;
    let downloaded = &package.downloaded;
    if locked.source.is_counterpart_of(&call.source.id()) {
        check_files(downloaded, downloaded.hash().await?, locked, &call.source)?;
    } else {
        check_package(downloaded, Some(locked)).await?;
    }

    check_directory(locked, &package.subdir.locate(&downloaded.root_dir).await?)
}
