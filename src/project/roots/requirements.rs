//! Reads the providers that a root module requires from its configuration, its installed modules
//! and its state.
//!
//! Modules that are not installed are listed, and a remote or encrypted state is not read. The
//! requirements are incomplete then (`ConfigRequirements::is_complete`), and callers must not
//! remove locks that seem unused. A source or requirement without a value is a failure, but does
//! not stop the others. What is not understood is only a warning.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use provender_configuration::lockfile::{LockOwner, ProviderLock, ProviderLocks};
use provender_configuration::{
    DependencyGraph, ModuleCallError, ModuleCallErrorKind, ModuleWalk, RootModule, StateLocation,
    UnresolvedCall, read_state_providers, state_files,
};
use provender_foundation::address::{Hostname, ProviderAddr, Tool};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Location, ResultExt, Suggestion, UserDisplay, hint, warning, with_causes,
};
use provender_foundation::version::{Prereleases, VersionConstraints};
use provender_packages::module::{ModulesDir, start_walk};
use provender_packages::report::WarningMode;

use crate::roots::lock_file::read_locks_leniently;
use crate::roots::units::{invalid_source_error, unreadable_unit_error};
use crate::roots::unresolved::{UnknownSource, UnresolvedConfig};
use crate::tool_change::with_previous_versions;

/// The way out if `lock` refuses a package, and advises a command that needs a lock file.
const COPY_HINT: &str =
    "if the unit's source has a `.terraform.lock.hcl`, you can copy that into the unit instead";

/// The providers that a root module requires, and how complete that list is.
#[derive(Debug, Default)]
pub struct ConfigRequirements {
    /// Every required provider, with the constraints of all modules.
    pub requirements: BTreeMap<ProviderAddr, VersionConstraints>,
    /// Where the configuration requires each provider.
    pub locations: BTreeMap<ProviderAddr, Location>,
    /// The module calls, and the providers that each module requires.
    pub graph: DependencyGraph,
    /// The directories of the root module and of the other modules that are the user's own.
    pub(crate) own_dirs: BTreeSet<PathBuf>,
    /// The providers that only the state needs.
    pub state_only: BTreeSet<ProviderAddr>,
    /// The providers that are only taken from the lock file, since an unresolved part may need
    /// them.
    pub(crate) lock_only: BTreeSet<ProviderAddr>,
    /// The lock entries in the remote source of a unit that has no lock file. Their hashes count as
    /// the unit's own (promise 3), but the minimum age still applies to their versions.
    pub(crate) source_locks: BTreeMap<ProviderAddr, Arc<ProviderLock>>,
    /// Whether a state or a hook may need entries of `source_locks` that nothing else requires.
    pub(crate) may_need_source_locks: bool,
    /// The hosts of registries that only third-party modules need.
    pub third_party_hosts: BTreeSet<Hostname>,
    /// The backend that is declared or may be generated; `None` for the default local state.
    pub backend: Option<StateLocation>,
    /// The host that `localterraform.com` stands for.
    pub backend_host: Option<Hostname>,
    /// The parts of the configuration that were not read.
    pub unresolved: UnresolvedConfig,
    /// Whether there is a state that was not read, and may need further providers.
    pub has_unread_state: bool,
    /// Why a local state could not be read. Only an installation fails for that, like `init`.
    pub(crate) state_error: Option<Diagnostic>,
    /// The sources and requirements that cannot be evaluated, unless the lock file is used instead.
    pub failures: Vec<Diagnostic>,
    /// Whether one of these may make a downloaded module read a file outside of its package.
    pub reads_outside_package: bool,
    /// The calls of modules that are not installed, if only installed modules were read.
    pub not_installed: Vec<UnresolvedCall>,
}

impl ConfigRequirements {
    /// The requirements of the modules in a finished `walk` from `root`, without the state.
    ///
    /// Fails if a module is invalid, or if nothing was read and there is no lock file to fall back
    /// on.
    pub(crate) fn from_walk(
        walk: ModuleWalk,
        root: &RootModule,
        warnings: WarningMode,
    ) -> Result<Self, Diagnostic> {
        let graph = walk.graph();
        let unresolved = UnresolvedConfig::new(root, &walk, &graph);

        // The backends of units and stacks are not in their configuration files.
        let backend = if root.is_unit_or_stack() {
            Some(StateLocation::Remote)
        } else {
            // The root module has the empty key.
            walk.modules.get("").and_then(|module| module.scan.declarations.state.clone())
        };

        let requirements = walk.requirements();
        let is_required = |addr: &ProviderAddr| requirements.contains_key(addr);
        let source_locks = with_previous_versions(
            &walk.source_locks,
            LockOwner::RemoteSource,
            root.tool,
            is_required,
        );

        let mut required = Self {
            source_locks: source_locks.providers,
            may_need_source_locks: walk.has_backend() || unresolved.has_hooks(),
            requirements,
            locations: walk.locations(),
            own_dirs: walk.own_dirs(),
            third_party_hosts: walk.third_party_hosts(),
            graph,
            backend,
            backend_host: walk.backend_host.clone(),
            unresolved,
            ..Self::default()
        };

        let mut hosts = required.requirements.keys().map(ProviderAddr::hostname);
        if let Some(warning) = hosts.find_map(|host| root.tool_choice().default_tool_warning(host))
        {
            warnings.warn(&warning);
        }

        for failure in walk.failures {
            required.add_failure(failure, root, warnings)?;
        }
        for part in required.unresolved.parts.clone() {
            required.reads_outside_package |= part.is_outside_read();
            if !part.is_unsupported() {
                required.add_evaluation_error(part.to_diagnostic(), root, warnings);
            }
        }
        required.unresolved.warn_if_unsupported(warnings);

        if root.is_unit_or_stack() && !required.unresolved.is_empty() {
            required.reject_unreadable_unit(root)?;
            require_locked_providers(&mut required, root, warnings)?;
        } else if required.unresolved.relies_on_lock_file() {
            require_locked_providers(&mut required, root, warnings)?;
        }

        Ok(required)
    }

    /// Records a call whose source is unknown. Any other `failure` is returned.
    fn add_failure(
        &mut self,
        failure: ModuleCallError,
        root: &RootModule,
        warnings: WarningMode,
    ) -> Result<(), Diagnostic> {
        if let ModuleCallErrorKind::Scan(error) = failure.problem {
            return Err(error.into());
        }
        let is_unsupported = failure.problem.is_unsupported();
        if !is_unsupported && !failure.problem.is_evaluation_error() {
            return Err(failure.into());
        }

        self.reads_outside_package |= failure.problem.is_outside_read();
        let key = failure.key.clone();
        let error = Diagnostic::from(failure);
        if !is_unsupported {
            self.add_evaluation_error(error.clone(), root, warnings);
        }
        self.unresolved.unknown_sources.push(UnknownSource { key, error, is_unsupported });
        Ok(())
    }

    /// Reports an expression without a value. A unit may get that value from Terragrunt.
    fn add_evaluation_error(
        &mut self,
        error: Diagnostic,
        root: &RootModule,
        warnings: WarningMode,
    ) {
        if root.is_unit() {
            warnings.log(&format!("using the unit's lock file: {}", with_causes(&error)));
        } else {
            self.failures.push(error);
        }
    }

    fn reject_unreadable_unit(&self, root: &RootModule) -> Result<(), Diagnostic> {
        if let Some(error) = invalid_source_error(&self.unresolved.unit_parts) {
            return Err(error);
        }

        // A source that is known but not available has its own error.
        let is_unreadable = self.unresolved.is_everything && self.unresolved.calls.is_empty();
        if is_unreadable && !root.lock_files.any_exists() {
            return Err(unreadable_unit_error(&self.unresolved.unit_parts));
        }
        Ok(())
    }

    /// Adds the providers in the local state of the selected workspace, as `init` does. Blocks the
    /// thread.
    ///
    /// Fails if a state file is unreadable or invalid.
    pub(crate) fn add_state(
        &mut self,
        root: &RootModule,
        warnings: WarningMode,
    ) -> Result<(), Diagnostic> {
        if self.backend == Some(StateLocation::Unknown) {
            warnings.log("the path of the local backend is not a plain string, so the providers in its state are unknown");
        }

        for state in state_files(root, self.backend.as_ref())? {
            add_state_file(self, state, root, warnings)?;
        }

        allow_locked_prereleases(self, root)
    }

    /// Like [`Self::add_state`], for commands for which the tools do not read the state. One that
    /// cannot be read counts as encrypted.
    pub(crate) fn add_state_if_readable(&mut self, root: &RootModule) {
        if let Err(error) = self.add_state(root, WarningMode::Hide) {
            tracing::info!("{error}");
            self.has_unread_state = true;
            self.state_error = Some(error);
        }
    }

    /// Returns `locks` with the versions that these requirements take over from the other tool.
    pub fn usable_locks(&self, locks: &ProviderLocks, root: &RootModule) -> ProviderLocks {
        let owner = root.lock_files.providers.owner;
        with_previous_versions(locks, owner, root.tool, |addr| self.requirements.contains_key(addr))
    }

    /// Whether every module and the state were read; otherwise there may be more requirements.
    pub fn is_complete(&self) -> bool {
        !self.unresolved.may_need_providers() && !self.has_unread_state
    }

    /// Whether a part that was read requires the provider.
    pub fn is_known_to_require(&self, addr: &ProviderAddr) -> bool {
        self.requirements.contains_key(addr) && !self.lock_only.contains(addr)
    }

    /// Whether the provider is required, or may be by a part of the configuration that was not read.
    pub fn may_require(&self, addr: &ProviderAddr) -> bool {
        self.requirements.contains_key(addr) || self.unresolved.may_need_providers()
    }

    /// The providers that the first lock file of a unit must take over from that of its source.
    pub(crate) fn providers_to_inherit(&self) -> impl Iterator<Item = &ProviderAddr> {
        self.source_locks
            .keys()
            .filter(|addr| self.may_require(addr) && !self.is_carried_over(addr))
    }

    /// The entries of its source that the first lock file of a unit takes over as they are. Without
    /// them, `init` would accept any package for a provider that only the state needs (promise 3).
    pub(crate) fn carried_over_locks(
        &self,
        tool: Tool,
    ) -> impl Iterator<Item = (&ProviderAddr, &Arc<ProviderLock>)> {
        self.source_locks.iter().filter(move |(addr, lock)| {
            let is_for_tool = addr.with_default_registry(tool).is_none() && !lock.hashes.is_empty();
            is_for_tool && self.is_carried_over(addr)
        })
    }

    fn is_carried_over(&self, addr: &ProviderAddr) -> bool {
        self.may_need_source_locks && !self.requirements.contains_key(addr)
    }

    /// Whether `lock ADDRESS` can write the lock file. It locks only required providers, so it fails
    /// for a unit that has to inherit any other.
    pub(crate) fn can_lock_by_address(&self) -> bool {
        self.providers_to_inherit().all(|addr| self.requirements.contains_key(addr))
    }

    /// The entry that a unit takes from its remote source, unless its constraints reject the version.
    pub fn inherited_lock(&self, addr: &ProviderAddr) -> Option<&Arc<ProviderLock>> {
        let lock = self.source_locks.get(addr)?;
        self.requirements.get(addr)?.allows(&lock.version, Prereleases::ExactOnly).then_some(lock)
    }

    /// Whether a module is missing that may have further constraints.
    pub(crate) fn lacks_constraints(&self) -> bool {
        !self.unresolved.calls.is_empty()
    }

    /// The error for commands that need the providers of all modules, as the tools' `providers`
    /// commands do.
    pub(crate) fn missing_module_error(&self, root: &RootModule) -> Option<Diagnostic> {
        let UnresolvedCall { key, location, .. } = self.not_installed.first()?;
        let problem = if root.is_unit_or_stack() {
            let message = "it may require providers, and there is no lock file that lists them";
            let hint = hint!("run ", Suggestion::lock(), " first");
            let error = ErrorKind::Local.error(message).hint(hint);
            error.with_hints(root.is_unit().then_some(COPY_HINT)).into()
        } else {
            ModuleCallErrorKind::not_installed()
        };

        let failure = ModuleCallError { key: key.to_string(), location: location.clone(), problem };
        Some(Diagnostic::from(failure))
    }
}

/// The requirements of `root`, its installed modules and its local state. Makes no requests, and
/// prints no warnings.
pub fn root_requirements(root: &RootModule) -> Result<ConfigRequirements, Diagnostic> {
    let mut required = installed_requirements(root, WarningMode::Hide)?;
    required.add_state_if_readable(root);
    Ok(required)
}

/// Like [`root_requirements`], but without the state.
pub fn installed_requirements(
    root: &RootModule,
    warnings: WarningMode,
) -> Result<ConfigRequirements, Diagnostic> {
    let (walk, mut not_installed) = walk_installed(root)?;
    if root.is_unit_or_stack() && root.lock_files.providers.exists() {
        // Modules are never installed there, so their providers are taken from the lock file.
        not_installed.clear();
    }

    Ok(ConfigRequirements { not_installed, ..ConfigRequirements::from_walk(walk, root, warnings)? })
}

/// Whether the configuration of `root` may require a provider, which means that it needs a lock
/// file.
pub(crate) fn requires_providers(root: &RootModule) -> Result<bool, Diagnostic> {
    let required = installed_requirements(root, WarningMode::Hide)?;

    // Without any lock file, nothing shows what the remote source of a unit requires.
    let is_unknown = required.unresolved.is_everything && !root.lock_files.modules.exists();
    Ok(is_unknown || !required.requirements.is_empty())
}

/// The hosts of the registries that the user's own modules need.
pub(crate) fn trusted_hosts(root: &RootModule) -> Result<BTreeSet<Hostname>, Diagnostic> {
    let (walk, _) = walk_installed(root)?;
    let own = walk.first_party_hosts().into_iter().chain(&walk.backend_host);
    Ok(own.cloned().collect())
}

/// Reads the modules that are installed, and returns the calls of the others, too.
fn walk_installed(root: &RootModule) -> Result<(ModuleWalk, Vec<UnresolvedCall>), Diagnostic> {
    let modules_dir = ModulesDir::for_root(root);
    let manifest = modules_dir.read_manifest(root.tool)?;

    let mut walk = start_walk(root)?;
    let mut not_installed = Vec::new();
    walk.run(|call| {
        let Some(record) = modules_dir.installed_record(&manifest, call) else {
            not_installed.push(call.clone());
            return None;
        };

        let package = modules_dir.own_package(&call.key, &record.dir);
        Some((package, record.dir.clone(), record.version.clone()))
    });

    Ok((walk, not_installed))
}

/// Adds the providers in the lock file of `root` to its incomplete requirements. Their recorded
/// constraints include those of the unresolved parts, so they apply, too, unless the configuration
/// has changed so that it rejects the locked version.
fn require_locked_providers(
    required: &mut ConfigRequirements,
    root: &RootModule,
    warnings: WarningMode,
) -> Result<(), Diagnostic> {
    let locks = required.usable_locks(&read_locks_leniently(root)?, root).providers;

    // An unread `required_providers` can give a local name another address than the implied one.
    // So drop an implied `hashicorp/github` if only `integrations/github` is locked.
    required.requirements.retain(|addr, constraints| {
        let is_implied =
            addr.namespace() == "hashicorp" && *constraints == VersionConstraints::default();
        !is_implied
            || locks.contains_key(addr)
            || locks.keys().all(|locked| locked.ty() != addr.ty())
    });

    for (addr, lock) in locks {
        if !required.requirements.keys().any(|known| known.hostname() == addr.hostname()) {
            // An unread third-party module may have added this host, so it must not get the user's
            // private access (promise 6).
            required.third_party_hosts.insert(addr.hostname().clone());
        }
        if !required.requirements.contains_key(&addr) {
            required.lock_only.insert(addr.clone());
        }

        // A block that is not understood must not keep old constraints in force forever.
        let may_have_more = root.is_unit_or_stack()
            || required.lock_only.contains(&addr)
            || required.unresolved.constraint_on(&addr).is_some();

        let constraints = required.requirements.entry(addr.clone()).or_default();

        // A hook may delete or override the file that rejects the locked version.
        if required.unresolved.has_hooks()
            && !constraints.allows(&lock.version, Prereleases::Included)
        {
            let kept = warning!(
                "`{addr}` stays at {} in `{}`, because a hook may lift the constraint `{constraints}`",
                lock.version,
                root.dir.user_display()
            );
            warnings
                .warn(&kept.hint("if `init` refuses it, run `terragrunt run -- init -upgrade`"));
            *constraints = VersionConstraints::default();
        }
        if may_have_more && constraints.allows(&lock.version, Prereleases::Included) {
            constraints.add(&lock.constraints);
        }
    }

    Ok(())
}

/// Only an exact constraint selects a prerelease, and a state has no constraints. So a provider
/// that only the state needs keeps a locked prerelease.
fn allow_locked_prereleases(
    required: &mut ConfigRequirements,
    root: &RootModule,
) -> Result<(), Diagnostic> {
    if required.state_only.is_empty() {
        return Ok(());
    }

    let locks = required.usable_locks(&read_locks_leniently(root)?, root);
    for (addr, lock) in locks.providers {
        if lock.version.is_prerelease() && required.state_only.contains(&addr) {
            required.requirements.insert(addr, VersionConstraints::exactly(&lock.version));
        }
    }

    Ok(())
}

/// Adds the providers in the state file at `path`. `None` stands for a state outside the
/// repository, which is not read and leaves the requirements incomplete. So does an encrypted one.
fn add_state_file(
    required: &mut ConfigRequirements,
    path: Option<PathBuf>,
    root: &RootModule,
    warnings: WarningMode,
) -> Result<(), Diagnostic> {
    let Some(path) = path else {
        required.has_unread_state = true;
        return Ok(());
    };

    let state = read_state_providers(&path, &root.repository, root.tool)
        .context("cannot read providers from the state file")?;
    for warning in &state.warnings {
        warnings.log(warning);
    }
    required.has_unread_state |= state.is_encrypted;

    for addr in state.providers {
        if required.lock_only.contains(&addr) {
            required.state_only.insert(addr);
        } else if !required.requirements.contains_key(&addr) {
            let addr = root.state_addresses.translate(addr);
            if let Entry::Vacant(entry) = required.requirements.entry(addr.clone()) {
                entry.insert(VersionConstraints::default());
                required.state_only.insert(addr);
            }
        }
    }

    Ok(())
}
