//! What to mirror: wishes from addresses, root modules and lock files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use jiff::SignedDuration;

use crate::address::{ProviderAddr, ProviderRequest, Tool};
use crate::configuration::RootModule;
use crate::diagnostic::Diagnostic;
use crate::http::SpecifiedBy;
use crate::lockfile::{ProviderLock, no_lock_file};
use crate::mirror::format::Retention;
use crate::mirror::store::{MirrorStore, YankedVersions};
use crate::project::{
    RootRequirements, adopt_terraform_locks, read_lock_file, read_locks, root_requirements,
};
use crate::provider::{ProviderRequirement, VersionChoice, VersionLimit};
use crate::report::Warnings;
use crate::settings::display_path_in_repository;
use crate::version::{Prereleases, Version, VersionConstraints};

/// The wishes for addresses on the command line, or in the project file `by`.
pub(crate) fn requirements_from_requests(
    requests: Vec<ProviderRequest>,
    options: VersionLimit,
    by: Option<&Path>,
) -> Vec<ProviderRequirement> {
    let requirement = |request: ProviderRequest| ProviderRequirement {
        addr: request.addr,
        constraints: request.constraints,
        choice: options.choice(),
        previous: None,
        locked: Vec::new(),
        by: by.map(display_path_in_repository),
        host_by: SpecifiedBy::User,
    };
    requests.into_iter().map(requirement).collect()
}

/// The wishes for everything that a mirror has. Blocks.
pub(crate) fn requirements_from_mirror(
    store: &MirrorStore,
) -> Result<Vec<ProviderRequirement>, Diagnostic> {
    let inventory = store.inventory()?;
    let has_packages = !(inventory.is_empty() && store.module_inventory()?.is_empty());
    // If nothing is new, a disk only says what is wanted.
    if !has_packages && store.last_requests()?.is_empty() {
        return Err(inventory.no_mirror(&store.root()));
    }
    let mut requirements = Vec::new();
    for (addr, provider) in inventory.providers {
        let packages = provider.archives.into_keys().chain(provider.unpacked.into_keys());
        let mut versions: BTreeSet<Version> = packages.map(|(version, _)| version).collect();
        if provider.yanked {
            let hidden = store.hidden(&addr)?;
            versions.retain(|version| !hidden.contains_key(version));
        }
        requirements.extend(versions.into_iter().map(|version| ProviderRequirement {
            addr: addr.clone(),
            constraints: VersionConstraints::default(),
            choice: VersionChoice::Exactly(version),
            previous: None,
            locked: Vec::new(),
            by: None,
            host_by: SpecifiedBy::ThirdParty,
        }));
    }
    Ok(requirements)
}

/// What a mirror says about versions, whether it has them or not.
#[derive(Debug, Clone, Default)]
pub(crate) struct MirrorStatus {
    pub(crate) denied: BTreeMap<ProviderAddr, YankedVersions>,
    /// What runs wanted that filled it, including what they left out.
    pub(crate) wanted: Retention,
}

/// Reads the notes of another mirror, so that what is denied or needed there is so here. Blocks.
pub(crate) fn read_mirror_status(store: &MirrorStore) -> Result<MirrorStatus, Diagnostic> {
    /// As long as `prune` counts them by default.
    const AGE: SignedDuration = SignedDuration::from_hours(90 * 24);
    let wanted = store.retention_for_export(AGE)?;
    let mut denied = BTreeMap::new();
    for (addr, _) in store.inventory()?.providers.into_iter().filter(|(_, it)| it.yanked) {
        let mut of_provider = store.yanked(&addr)?;
        of_provider.retain(|_, reason| reason.is_denied());
        denied.insert(addr, of_provider);
    }
    Ok(MirrorStatus { denied, wanted })
}

/// The wishes of a root module: its requirements, at the locked versions if these match the
/// constraints and no option asks for more. Other problems are added to `failures`.
pub(crate) fn requirements_from_root(
    root: &RootModule,
    options: VersionLimit,
    failures: &mut Vec<Diagnostic>,
) -> Result<Vec<ProviderRequirement>, Diagnostic> {
    let mut required = root_requirements(root, Warnings::Show)?;
    failures.extend(required.missing_module_error());
    failures.append(&mut required.failures);
    requirements_from_required(required, root, options)
}

/// Like [`requirements_from_root`], for requirements that are already known.
pub(crate) fn requirements_from_required(
    required: RootRequirements,
    root: &RootModule,
    options: VersionLimit,
) -> Result<Vec<ProviderRequirement>, Diagnostic> {
    let locks = read_locks(root)?;
    let locks = adopt_terraform_locks(locks, root.tool, Warnings::Show);
    let (mut requirements, by) = (Vec::new(), Some(display_path_in_repository(&root.dir)));
    for (addr, constraints) in required.requirements {
        let lock = locks.providers.get(&addr).filter(|_| root.is_first_party);
        let previous = lock.map(|lock| lock.version.clone());
        let fits = |lock: &&Arc<ProviderLock>| {
            options == VersionLimit::Default
                && constraints.allows(&lock.version, Prereleases::ExactOnly)
        };
        let locked = lock.map(|lock| lock.hashes.clone()).unwrap_or_default();
        let choice = match lock.filter(fits) {
            Some(lock) => VersionChoice::Exactly(lock.version.clone()),
            None => options.choice(),
        };
        let is_of_others = required.third_party_hosts.contains(addr.hostname());
        let host_by = if is_of_others { SpecifiedBy::ThirdParty } else { SpecifiedBy::User };
        requirements.push(ProviderRequirement {
            addr,
            constraints,
            choice,
            previous,
            locked,
            by: by.clone(),
            host_by,
        });
    }
    Ok(requirements)
}

/// Which providers are meant by locks for the tools' own registries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LockedHosts {
    /// The locked ones.
    AsLocked,
    /// Those with the same name on the tool's registry, because the lock file is also used with the
    /// other tool.
    ToolDefault,
}

/// The wishes of a lock file: exactly its selections.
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
