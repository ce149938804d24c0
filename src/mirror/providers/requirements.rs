//! What to mirror: requirements from addresses and lock files.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use provender_configuration::lockfile::{ProviderLock, no_lock_file};
use provender_foundation::address::{PackageId, ProviderAddr, ProviderRequest, Tool};
use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_foundation::fs::{WalkLimits, walk};
use provender_foundation::task::run_blocking;
use provender_foundation::version::VersionConstraints;
use provender_packages::provider::{
    ProviderRequirement, VersionChoice, VersionLimit, find_packages,
};
use provender_project::read_lock_file;
use provender_protocols::http::SpecifiedBy;
use provender_settings::display_path_in_repository;

use crate::adopt::Survey;
use crate::providers::batch::find_package;
use crate::{CatalogId, Mirror};

/// The requirements for addresses on the command line, or in the project file `by`.
pub(crate) fn requirements_from_requests(
    requests: Vec<ProviderRequest>,
    limit: VersionLimit,
    by: Option<&Path>,
) -> Vec<ProviderRequirement> {
    let requirement = |request: ProviderRequest| ProviderRequirement {
        addr: request.addr,
        constraints: request.constraints,
        choice: limit.choice(),
        previous: None,
        locked: Vec::new(),
        by: by.map(display_path_in_repository),
        host_by: SpecifiedBy::User,
    };
    requests.into_iter().map(requirement).collect()
}

/// How to read lock entries whose host is one of the two default registries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LockedHosts {
    /// Use the host in the lock file.
    AsLocked,
    /// Use the default registry of the current tool, because the lock file is also used with the
    /// other tool.
    ToolDefault,
}

/// The requirements of a lock file: exactly its selections.
pub(crate) fn requirements_from_lock_file(
    path: &Path,
    tool: Tool,
    hosts: LockedHosts,
) -> Result<Vec<ProviderRequirement>, Diagnostic> {
    // Elsewhere a missing file means that nothing is locked, but the user named this one.
    if !path.exists() {
        return Err(no_lock_file(path));
    }

    let locks = read_lock_file(path, None, tool)?;
    let requirement = |(locked, lock): (&ProviderAddr, &Arc<ProviderLock>)| {
        let addr = match hosts {
            LockedHosts::AsLocked => None,
            LockedHosts::ToolDefault => locked.with_default_registry(tool),
        };
        let addr = addr.unwrap_or_else(|| locked.clone());

        ProviderRequirement {
            constraints: VersionConstraints::default(),
            choice: VersionChoice::Exactly(lock.version.clone()),
            previous: Some(lock.version.clone()),
            // The other registry has different packages.
            locked: if addr == *locked { lock.hashes.clone() } else { Vec::new() },
            by: Some(display_path_in_repository(path)),
            host_by: SpecifiedBy::User,
            addr,
        }
    };

    Ok(locks.providers.iter().map(requirement).collect())
}

/// The requirements for the packages in a directory that neither a catalog nor an index file lists.
///
/// Fails if `source` has no packages or catalogs.
pub(crate) async fn requirements_without_catalog(
    source: &Mirror,
) -> Result<Vec<ProviderRequirement>, Diagnostic> {
    let (surveys, failures) = source.survey_all().await;
    let indexed: BTreeSet<_> = surveys.iter().flat_map(Survey::packages).collect();

    let packages = match source.backend().local_dir().map(Path::to_owned) {
        Some(root) => run_blocking(move || packages_in(&root)).await?,
        None => Vec::new(),
    };
    let has_packages = !packages.is_empty() || !indexed.is_empty() || !failures.is_empty();
    if !has_packages && source.backend().catalog_ids().await?.is_empty() {
        let location = source.backend().location();
        return Err(ExitCode::Local
            .error(format!("`{location}` is not a mirror: it contains no providers, modules or repositories"))
            .hint("check the location; for a bucket without index files, or a registry that another program has filled, name the providers"));
    }

    let mut versions = BTreeSet::new();
    for ids in packages.chunk_by(|a, b| a.addr == b.addr) {
        let catalog = source.read(&CatalogId::Provider(ids[0].addr.clone())).await?.catalog;
        let unknown =
            ids.iter().filter(|id| !indexed.contains(id) && find_package(&catalog, id).is_none());
        versions.extend(unknown.map(|id| (id.addr.clone(), id.version.clone())));
    }

    let requirement = |(addr, version)| ProviderRequirement {
        addr,
        constraints: VersionConstraints::default(),
        choice: VersionChoice::Exactly(version),
        previous: None,
        locked: Vec::new(),
        by: None,
        host_by: SpecifiedBy::ThirdParty,
    };
    Ok(versions.into_iter().map(requirement).collect())
}

/// The packages of a filesystem mirror, grouped by provider. Blocks.
fn packages_in(root: &Path) -> Result<Vec<PackageId>, Diagnostic> {
    let mut packages = Vec::new();
    let mut entries = walk(root, WalkLimits::default());

    while let Some(entry) = entries.next() {
        let entry = entry?;
        let parts = entry.path().strip_prefix(root).unwrap_or(root).iter();
        let parts: Vec<&str> = parts.map(|part| part.to_str().unwrap_or_default()).collect();
        let [host, namespace, ty] = parts[..] else { continue };
        entries.exclude(&entry);

        let Ok(addr) = ProviderAddr::from_parts(host, namespace, ty) else { continue };
        for found in find_packages(root, &addr)? {
            packages.push(PackageId {
                addr: addr.clone(),
                version: found.version,
                platform: found.platform,
            });
        }
    }

    Ok(packages)
}
