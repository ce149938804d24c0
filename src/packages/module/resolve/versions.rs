//! Lists the versions of a registry module or a repository, for the `versions` command.

use std::collections::BTreeMap;

use jiff::Timestamp;

use provender_foundation::address::{
    ModuleAddr, ModuleRequest, RepositoryRequest, Tool, short_repository,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, with_causes};
use provender_foundation::version::{ModuleVersion, Prereleases, VersionTag};
use provender_protocols::git::{GitSource, TagDates};

use crate::module::download::ModuleDownloadError;
use crate::module::error::ModuleInstallError;
use crate::module::resolve::errors::no_matching_module_version;
use crate::module::resolve::releases::OfflineVersions;
use crate::module::resolve::resolver::{ModuleResolver, RefsCache};
use crate::module::resolve::selection::prerelease_syntax;
use crate::module::resolve::tags::GitModule;

/// Versions of a module, newest first.
#[derive(Debug)]
pub struct ListedModuleVersions {
    pub addr: ModuleAddr,
    /// Only versions that match the constraints.
    pub versions: Vec<ModuleVersion>,
    /// The release dates that come with the list, by normalized version.
    pub dates: BTreeMap<ModuleVersion, Timestamp>,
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

    let dates = resolver.listed_dates(&request.addr).await?;
    Ok(ListedModuleVersions { addr: request.addr.clone(), versions, dates })
}

/// The tags with a version that `request` selects, newest first, each with its date.
///
/// Fails if the repository is denied or cannot be read, or no tag matches.
pub async fn list_tags(
    resolver: &ModuleResolver,
    request: &RepositoryRequest,
) -> Result<Vec<(VersionTag, Option<Timestamp>)>, Diagnostic> {
    let module = GitModule(GitSource::from_remote(&request.module)?);
    let cache = RefsCache::default();
    let mut names = cache.get(resolver, &module).await?.tag_names();
    names.retain(|name| request.tags.as_ref().is_none_or(|tags| tags.allows(name)));

    // A mirror keeps a denied tag in its repository, but offers it as little as a denied version.
    let denied = module.tag_statuses(resolver).await?.denied;
    names.retain(|name| !denied.contains_key(name));

    let mut tags: Vec<_> = names.iter().filter_map(|name| VersionTag::parse(name)).collect();
    tags.sort_by(|a, b| b.version().total_cmp(a.version()));
    if tags.is_empty() {
        let name = short_repository(&request.module.redacted().to_string());
        return Err(match &request.tags {
            Some(tags) => ErrorKind::NotFound
                .error(format!("no tag of `{name}` matches `{tags}`"))
                .hint("remove the `@` and what follows it to list all tags"),
            None => ErrorKind::NotFound.error(format!("`{name}` has no tag with a version")),
        });
    }

    let names: Vec<_> = tags.iter().map(ToString::to_string).collect();
    let dates = cache.fetch_dates(resolver, &module, &names).await.unwrap_or_else(|error| {
        tracing::warn!("{}", with_causes(&error));
        TagDates::new()
    });
    Ok(tags.into_iter().zip(&names).map(|(tag, name)| (tag, dates.get(name).copied())).collect())
}

/// The error for a module whose versions cannot be listed or chosen.
pub fn module_versions_error(addr: &ModuleAddr, cause: ModuleInstallError) -> Diagnostic {
    Diagnostic::from(cause).context(format!("cannot find the versions of module `{addr}`"))
}
