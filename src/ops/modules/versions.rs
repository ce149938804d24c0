//! `versions` for modules.

use crate::address::{ModuleAddr, Tool};
use crate::config::ModuleRequest;
use crate::failure::Diagnostic;
use crate::ops::modules::origins::{named_prerelease, no_matching_module_version};
use crate::ops::modules::releases::OfflineVersions;
use crate::ops::{ModuleInstallError, ModuleOrigins};
use crate::source::ModuleFetchError;
use crate::version::{ModuleVersion, Prereleases};

/// Versions of a module, newest first.
#[derive(Debug)]
pub struct ListedModuleVersions {
    pub addr: ModuleAddr,
    /// Only versions that match the constraints.
    pub versions: Vec<ModuleVersion>,
}

/// Lists the versions that match the requested constraints. Without constraints, it lists all
/// versions, including prereleases.
pub async fn list_module_versions(
    origins: &ModuleOrigins,
    request: &ModuleRequest,
    tool: Tool,
) -> Result<ListedModuleVersions, Diagnostic> {
    let listed = list(origins, request, tool).await;
    listed.map_err(|source| module_versions_error(&request.addr, source))
}

async fn list(
    origins: &ModuleOrigins,
    request: &ModuleRequest,
    tool: Tool,
) -> Result<ListedModuleVersions, ModuleInstallError> {
    if origins.registry.is_none() {
        return Err(ModuleFetchError::Offline.into());
    }
    let offered = origins.offered(&request.addr, OfflineVersions::Cache(None)).await?;
    let wanted = request.constraints.clone().unwrap_or_default();
    let prereleases =
        if request.constraints.is_some() { Prereleases::ExactOnly } else { Prereleases::Included };
    let versions = wanted.matching(&*offered, prereleases, named_prerelease(tool));
    let versions: Vec<ModuleVersion> = versions.cloned().collect();
    if versions.is_empty() {
        return Err(no_matching_module_version(&request.addr, &wanted, &offered));
    }
    Ok(ListedModuleVersions { addr: request.addr.clone(), versions })
}

/// The error for a module whose versions cannot be listed or chosen.
pub(in crate::ops) fn module_versions_error(
    addr: &ModuleAddr,
    cause: ModuleInstallError,
) -> Diagnostic {
    Diagnostic::from(cause).context(format!("cannot find the versions of module `{addr}`"))
}
