//! Lists the versions of a registry module, for the `versions` command.

use provender_foundation::address::{ModuleAddr, ModuleRequest, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::{ModuleVersion, Prereleases};

use crate::module::download::ModuleDownloadError;
use crate::module::error::ModuleInstallError;
use crate::module::resolve::releases::OfflineVersions;
use crate::module::resolve::resolver::{
    ModuleResolver, no_matching_module_version, prerelease_syntax,
};

/// Versions of a module, newest first.
#[derive(Debug)]
pub struct ListedModuleVersions {
    pub addr: ModuleAddr,
    /// Only versions that match the constraints.
    pub versions: Vec<ModuleVersion>,
}

/// Lists the versions that match the requested constraints. Without constraints, it lists all
/// versions, including prereleases.
///
/// Fails if the registry or mirror cannot be queried or does not have the module, or no version
/// matches.
pub async fn list_module_versions(
    resolver: &ModuleResolver,
    request: &ModuleRequest,
    tool: Tool,
) -> Result<ListedModuleVersions, Diagnostic> {
    let listed = list(resolver, request, tool).await;
    listed.map_err(|source| module_versions_error(&request.addr, source))
}

async fn list(
    resolver: &ModuleResolver,
    request: &ModuleRequest,
    tool: Tool,
) -> Result<ListedModuleVersions, ModuleInstallError> {
    if resolver.is_offline_for(&request.addr) {
        return Err(ModuleDownloadError::Offline.into());
    }

    let available =
        resolver.available_versions(&request.addr, OfflineVersions::Cache(None)).await?;

    let constraints = request.constraints.clone().unwrap_or_default();
    let prereleases =
        if request.constraints.is_some() { Prereleases::ExactOnly } else { Prereleases::Included };
    let versions = constraints.matching(&*available, prereleases, prerelease_syntax(tool));
    let versions: Vec<ModuleVersion> = versions.cloned().collect();
    if versions.is_empty() {
        return Err(no_matching_module_version(resolver, &request.addr, &constraints, &available));
    }

    Ok(ListedModuleVersions { addr: request.addr.clone(), versions })
}

/// The error for a module whose versions cannot be listed or chosen.
pub fn module_versions_error(addr: &ModuleAddr, cause: ModuleInstallError) -> Diagnostic {
    Diagnostic::from(cause).context(format!("cannot find the versions of module `{addr}`"))
}
