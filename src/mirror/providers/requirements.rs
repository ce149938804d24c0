//! What to mirror: requirements from addresses and lock files.

use std::path::Path;
use std::sync::Arc;

use provender_configuration::lockfile::{ProviderLock, no_lock_file};
use provender_foundation::address::{ProviderAddr, ProviderRequest, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::VersionConstraints;
use provender_packages::provider::{ProviderRequirement, VersionChoice, VersionLimit};
use provender_project::read_lock_file;
use provender_protocols::http::SpecifiedBy;
use provender_settings::display_path_in_repository;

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
