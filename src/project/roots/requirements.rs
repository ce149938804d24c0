//! Reads the providers that a root module requires from its configuration, its installed modules
//! and its state.
//!
//! Modules that are not installed are listed, and state in a remote backend is not read. The
//! requirements are incomplete then (`RootRequirements::is_complete`), and callers must not remove
//! locks that seem unused. A module call whose source cannot be evaluated is a failure, but does
//! not stop the others.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use crate::address::{Hostname, ProviderAddr};
use crate::configuration::{
    DependencyGraph, ModuleCallError, ModuleCallErrorKind, ModuleWalk, RootModule, StateLocation,
    UnresolvedCall, read_state_providers, state_files,
};
use crate::diagnostic::{Diagnostic, ExitCode, Location, ResultExt, hint, with_causes};
use crate::lockfile::LOCK_FILE_NAME;
use crate::module::{ModulesDir, start_walk};
use crate::project::roots::lock_file::{adopt_terraform_locks, read_locks};
use crate::project::roots::units::require_locked_providers;
use crate::report::Warnings;
use crate::version::{ModuleVersion, VersionConstraints};

/// The providers that a root module requires, and how complete that list is.
#[derive(Debug)]
pub(crate) struct RootRequirements {
    /// Every required provider, with the constraints of all modules.
    pub requirements: BTreeMap<ProviderAddr, VersionConstraints>,
    /// Where the configuration requires each provider.
    pub locations: BTreeMap<ProviderAddr, Location>,
    /// Which module requires what.
    pub graph: DependencyGraph,
    /// The providers that only the state needs.
    pub state_only: BTreeSet<ProviderAddr>,
    /// The hosts of registries that only third-party modules need.
    pub third_party_hosts: BTreeSet<Hostname>,
    /// The root module's lock file; may not exist.
    pub lock_path: PathBuf,
    /// Whether every module and the state were read; otherwise there may be more requirements.
    pub is_complete: bool,
    /// Module calls whose source or version cannot be evaluated.
    pub failures: Vec<Diagnostic>,
    /// The calls of modules that are not installed, if only installed modules were read.
    pub not_installed: Vec<UnresolvedCall>,
}

impl RootRequirements {
    /// The error for commands that need the providers of all modules, as the tools' `providers`
    /// commands do.
    pub(crate) fn missing_module_error(&self, root: &RootModule) -> Option<Diagnostic> {
        let UnresolvedCall { key, location, .. } = self.not_installed.first()?;
        let problem = if root.is_cache_only() {
            let message = "it may require providers, and there is no lock file that lists them";
            ExitCode::Local.error(message).hint(hint!("run ", ["lock"], " first")).into()
        } else {
            ModuleCallErrorKind::not_installed()
        };
        let failure = ModuleCallError { key: key.to_string(), location: location.clone(), problem };
        Some(Diagnostic::from(failure))
    }
}

/// Reads the requirements of `root`, including those of installed modules.
pub(crate) fn root_requirements(
    root: &RootModule,
    warnings: Warnings,
) -> Result<RootRequirements, Diagnostic> {
    let InstalledTree { walk, completeness, not_installed, .. } = InstalledTree::walk(root)?;
    let required = requirements_with_state(walk, completeness, root, warnings)?;
    Ok(RootRequirements { not_installed, ..required })
}

/// Like [`root_requirements`], but without the state.
pub(crate) fn configuration_requirements(
    root: &RootModule,
) -> Result<RootRequirements, Diagnostic> {
    Ok(requirements_and_calls(root)?.0)
}

/// Whether the configuration of `root` requires any provider, which means that it needs a lock
/// file.
pub(crate) fn requires_providers(root: &RootModule) -> Result<bool, Diagnostic> {
    let InstalledTree { walk, completeness, .. } = InstalledTree::walk(root)?;
    let required = requirements_from_walk(walk, completeness, root, Warnings::Hide)?;
    Ok(!required.requirements.is_empty())
}

/// The hosts of the registries that the user's own modules need.
pub(crate) fn trusted_hosts(root: &RootModule) -> Result<BTreeSet<Hostname>, Diagnostic> {
    Ok(InstalledTree::walk(root)?.walk.first_party_hosts().into_iter().cloned().collect())
}

/// Like [`configuration_requirements`], and returns the calls of modules that are not local.
pub(crate) fn requirements_and_calls(
    root: &RootModule,
) -> Result<(RootRequirements, Vec<CalledModule>), Diagnostic> {
    let InstalledTree { walk, completeness, not_installed, calls } = InstalledTree::walk(root)?;
    let required = requirements_from_walk(walk, completeness, root, Warnings::Show)?;
    Ok((RootRequirements { not_installed, ..required }, calls))
}

/// A call of a module that is not local.
pub(crate) struct CalledModule {
    pub(crate) call: UnresolvedCall,
    /// The version that is installed from the same source, even if the call no longer allows it.
    pub(crate) installed: Option<ModuleVersion>,
}

/// The installed modules of a root module.
struct InstalledTree {
    walk: ModuleWalk,
    completeness: Completeness,
    not_installed: Vec<UnresolvedCall>,
    calls: Vec<CalledModule>,
}

impl InstalledTree {
    fn walk(root: &RootModule) -> Result<Self, Diagnostic> {
        let modules_dir = ModulesDir::for_root(root);
        let manifest = modules_dir.read_manifest(root.tool)?;
        let mut walk = start_walk(root)?;
        let mut not_installed = Vec::new();
        let mut calls = Vec::new();
        walk.run(|call| {
            let record = manifest.records.get(&call.key);
            let record =
                record.filter(|it| modules_dir.is_trusted_dir(&call.key, &it.dir, &it.source));
            let record = record.filter(|it| it.source == call.source.to_string());
            calls.push(CalledModule {
                call: call.clone(),
                installed: record.and_then(|it| it.version.clone()),
            });
            let record = record.filter(|it| it.satisfies(&call.source, call.constraints.as_ref()));
            if record.is_none() {
                not_installed.push(call.clone());
            }
            let record = record?;
            let package = modules_dir.own_package(&call.key, &record.dir);
            Some((package, record.dir.clone(), record.version.clone()))
        });
        let completeness = if not_installed.is_empty() {
            Completeness::Complete
        } else {
            Completeness::ModulesMissing
        };
        if root.is_cache_only() && root.dir.join(LOCK_FILE_NAME).exists() {
            // Modules are never installed there, so the lock file stands in for them.
            not_installed.clear();
        }
        Ok(Self { walk, completeness, not_installed, calls })
    }
}

/// Whether all modules of a tree are installed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Completeness {
    Complete,
    /// Some are missing; the caller reports which.
    ModulesMissing,
}

/// The requirements of the modules in `walk` and of the local state. Fails if a module or a state
/// file cannot be read.
pub(crate) fn requirements_with_state(
    walk: ModuleWalk,
    completeness: Completeness,
    root: &RootModule,
    warnings: Warnings,
) -> Result<RootRequirements, Diagnostic> {
    let root_scan = walk.modules.get("").map(|root| &root.scan);
    let state_location = root_scan.and_then(|scan| scan.declarations.state.clone());
    let mut required = requirements_from_walk(walk, completeness, root, warnings)?;
    // A unit's `remote_state` is not read.
    let state_location = if root.is_unit() { Some(StateLocation::Remote) } else { state_location };
    if state_location == Some(StateLocation::Unknown) {
        warnings.log("the path of the local backend is not a plain string, so the providers in its state are unknown");
    }
    for state in state_files(root, state_location.as_ref())? {
        add_state(&mut required, state, root, warnings)?;
    }
    allow_locked_prereleases(&mut required, root)?;
    Ok(required)
}

/// Only an exact constraint selects a prerelease, and a state has no constraints. So a provider
/// that only the state needs keeps a locked prerelease.
fn allow_locked_prereleases(
    required: &mut RootRequirements,
    root: &RootModule,
) -> Result<(), Diagnostic> {
    if required.state_only.is_empty() {
        return Ok(());
    }
    for (addr, lock) in
        adopt_terraform_locks(read_locks(root)?, root.tool, Warnings::Hide).providers
    {
        if lock.version.is_prerelease() && required.state_only.contains(&addr) {
            required.requirements.insert(addr, VersionConstraints::exactly(&lock.version));
        }
    }
    Ok(())
}

/// Like [`requirements_with_state`], but without the state.
pub(crate) fn requirements_from_walk(
    walk: ModuleWalk,
    completeness: Completeness,
    root: &RootModule,
    warnings: Warnings,
) -> Result<RootRequirements, Diagnostic> {
    let mut required = RootRequirements {
        requirements: walk.requirements(),
        locations: walk.locations(),
        graph: walk.graph(),
        state_only: BTreeSet::new(),
        third_party_hosts: walk.third_party_hosts(),
        lock_path: root.dir.join(LOCK_FILE_NAME),
        is_complete: completeness == Completeness::Complete && !walk.has_unknown_parts(),
        failures: Vec::new(),
        not_installed: Vec::new(),
    };
    let hosts = required.requirements.keys().map(ProviderAddr::hostname);
    let assumption = hosts.into_iter().find_map(|host| root.tool_choice().default_tool_note(host));
    if let Some(text) = assumption {
        warnings.log(&text);
    }
    for failure in walk.failures {
        if let ModuleCallErrorKind::Scan(error) = failure.problem {
            return Err(error.into());
        }
        let is_unevaluated = failure.problem.is_evaluation_error();
        let error = Diagnostic::from(failure);
        if !is_unevaluated {
            return Err(error);
        }
        required.is_complete = false;
        if root.is_unit() {
            warnings.log(&format!("using the unit's lock file: {}", with_causes(&error)));
        } else {
            required.failures.push(error);
        }
    }
    if root.is_cache_only() && !required.is_complete {
        require_locked_providers(&mut required, root)?;
    }
    Ok(required)
}

/// State in a remote backend is not read, so the providers that only it uses stay unknown.
fn add_state(
    required: &mut RootRequirements,
    path: Option<PathBuf>,
    root: &RootModule,
    warnings: Warnings,
) -> Result<(), Diagnostic> {
    let Some(path) = path else {
        required.is_complete = false;
        return Ok(());
    };
    let state = read_state_providers(&path, &root.repository, root.tool)
        .context("cannot read providers from the state file")?;
    for warning in &state.warnings {
        warnings.log(warning);
    }
    for addr in state.providers {
        if !required.requirements.contains_key(&addr) {
            let addr = root.state_addresses.translate(addr);
            if let Entry::Vacant(entry) = required.requirements.entry(addr.clone()) {
                entry.insert(VersionConstraints::default());
                required.state_only.insert(addr);
            }
        }
    }
    Ok(())
}
