//! Compares what the tool has added to the lock file and to `modules.json` with the release policy
//! and the module lock. That needs no knowledge of the configuration's syntax, so it also covers
//! features of newer releases.

use std::collections::BTreeMap;
use std::sync::Arc;

use provender_configuration::lockfile::{LockedModule, Locks, ModuleLock, ProviderLock};
use provender_configuration::{RootModule, find_backend_host};
use provender_foundation::address::{CallKey, ModuleSource, PackageId, Platform, ProviderAddr};
use provender_foundation::archive::hash_module;
use provender_foundation::diagnostic::{Diagnostic, ExitCode, hint, with_causes};
use provender_foundation::task::run_blocking;
use provender_packages::context::{Clients, Purpose, RunContext};
use provender_packages::module::{ModuleRecord, ModulesDir, is_locked_package};
use provender_packages::provider::check_provider_release;
use provender_packages::report::Warnings;

use crate::roots::{read_locks_leniently, root_requirements};

/// The locked providers and the recorded modules of a root module at one moment.
#[derive(Debug, Default)]
pub(super) struct Selections {
    providers: BTreeMap<ProviderAddr, Arc<ProviderLock>>,
    /// By key, including the records that are not understood.
    modules: BTreeMap<String, ModuleRecord>,
}

/// Whether the tool reads the state, and installs the providers in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum StateUse {
    Read,
    Skipped,
}

/// What the tool has selected by itself in one call.
pub struct Additions<'a> {
    pub(super) root: &'a RootModule,
    pub(super) module_lock: Option<&'a ModuleLock>,
    pub(super) state_use: StateUse,
    pub(super) before: &'a Selections,
    pub(super) added: Selections,
}

/// A package that the tool must not keep.
pub struct Violation {
    pub(super) package: AddedPackage,
    pub(super) error: Diagnostic,
}

pub(super) enum AddedPackage {
    Provider(PackageId),
    /// The key of its record.
    Module(String),
}

impl Selections {
    /// A file that cannot be read selects nothing, and its error is returned, too. Blocks.
    pub(super) fn read(root: &RootModule) -> (Self, Option<Diagnostic>) {
        let locks = read_locks_leniently(root);
        let manifest = ModulesDir::for_root(root).read_manifest(root.tool);
        let error = locks.as_ref().err().or(manifest.as_ref().err()).cloned();

        let Locks { providers, .. } = locks.unwrap_or_default();
        (Self { providers, modules: manifest.unwrap_or_default().all_records() }, error)
    }

    /// Leaves only the versions and records that `before` does not have.
    pub(super) fn without(mut self, before: &Self) -> Self {
        self.providers.retain(|addr, lock| {
            before.providers.get(addr).is_none_or(|old| old.version != lock.version)
        });
        self.modules.retain(|key, record| {
            let is_download = !record.source.is_empty() && !ModuleSource::is_local(&record.source);
            is_download && before.modules.get(key) != Some(record)
        });
        self
    }

    pub(super) fn is_empty(&self) -> bool {
        self.providers.is_empty() && self.modules.is_empty()
    }
}

impl Additions<'_> {
    /// The additions that break a rule, or whose age cannot be found out.
    ///
    /// Fails if the settings are invalid.
    pub async fn find_violations(
        &self,
        context: &RunContext<'_>,
    ) -> Result<Vec<Violation>, Diagnostic> {
        let root = self.root;
        let backend_host = find_backend_host(&root.dir, root.tool, context.environment);
        let context = context.with_dir(&root.dir).with_backend_host(backend_host.clone());
        let clients = context.clients(Purpose::Install)?;

        let mut violations = Vec::new();
        for (addr, lock) in &self.added.providers {
            if let Err(cause) = self.check_provider(addr, lock, &clients).await {
                let version = lock.version.clone();
                let error =
                    cause.context(format!("`{}` has installed `{addr}` {version}", root.tool));

                let id = PackageId { addr: addr.clone(), version, platform: Platform::current() };
                violations.push(Violation { package: AddedPackage::Provider(id), error });
            }
        }

        for (key, record) in &self.added.modules {
            let source = ModuleSource::parse(&record.source, root.tool).ok();
            let source = source.map(|source| match source.backend_alias() {
                Some(_) => source.with_registry(backend_host.as_ref()),
                None => source,
            });

            if let Err(cause) = self.check_module(key, record, source.as_ref(), &clients).await {
                let name = key.escape_debug();
                let error = cause.context(format!("`{}` has installed module `{name}`", root.tool));
                violations.push(Violation { package: AddedPackage::Module(key.clone()), error });
            }
        }

        Ok(violations)
    }

    async fn check_provider(
        &self,
        addr: &ProviderAddr,
        lock: &ProviderLock,
        clients: &Clients,
    ) -> Result<(), Diagnostic> {
        let source = &*clients.source;
        let error = match check_provider_release(source, source.policy(), addr, &lock.version).await
        {
            Ok(None) => return Ok(()),
            Ok(Some(blocked)) => Diagnostic::from(blocked),
            Err(error) => error,
        };
        if !self.may_be_for_state(addr, lock) {
            return Err(error);
        }

        // Without it, nobody could destroy its resources.
        tracing::warn!("`{addr}` stays, because only the state needs it: {}", with_causes(&error));
        Ok(())
    }

    /// Whether a state may need the provider, and nothing shows that the configuration does. A state
    /// has no constraints.
    fn may_be_for_state(&self, addr: &ProviderAddr, lock: &ProviderLock) -> bool {
        if self.state_use == StateUse::Skipped || !lock.constraints.is_empty() {
            return false;
        }

        root_requirements(self.root, Warnings::Hide).is_ok_and(|required| {
            required.state_only.contains(addr)
                || (required.has_unread_state && !required.is_known_to_require(addr))
        })
    }

    /// `source` is `None` if it is not understood.
    async fn check_module(
        &self,
        key: &str,
        record: &ModuleRecord,
        source: Option<&ModuleSource>,
        clients: &Clients,
    ) -> Result<(), Diagnostic> {
        let locked = self.lock_entry(key, record);
        if let Some((key, locked)) = locked
            && !self.is_locked_module(key, record, locked).await
        {
            let error =
                ExitCode::Verification.error(format!("it is not the locked {}", locked.label()));
            return Err(error.hint(hint!("if the call has changed, run ", ["lock"])));
        }

        let Some(source) = source else { return Ok(()) };
        let (ModuleSource::Registry(module), Some(version)) = (source, &record.version) else {
            return clients.modules.policy.rules.check_call(source, None);
        };
        let locked_version = locked.and_then(|(_, locked)| locked.version.as_ref());
        match clients.modules.check_release(&module.addr, version, locked_version).await? {
            Some(blocked) => Err(blocked.into()),
            None => Ok(()),
        }
    }

    /// The lock entry that `record` has to match. A call with another source is not locked, unless
    /// the locked module was installed for it before the tool ran.
    fn lock_entry(&self, key: &str, record: &ModuleRecord) -> Option<(&CallKey, &LockedModule)> {
        let (key, locked) = self.module_lock?.calls.get_key_value(key)?;

        let is_same =
            |record: &ModuleRecord| record.has_locked_source(&locked.source, self.root.tool);
        let is_locked =
            is_same(record) || self.before.modules.get(key.as_str()).is_some_and(is_same);
        is_locked.then_some((key, locked))
    }

    async fn is_locked_module(
        &self,
        key: &CallKey,
        record: &ModuleRecord,
        locked: &LockedModule,
    ) -> bool {
        let modules_dir = ModulesDir::for_root(self.root);
        let package = modules_dir.find_package(key, &record.dir, &locked.directory);
        let (Some(package), Some(lock)) = (package, self.module_lock) else { return false };

        if record.version != locked.version
            || !record.has_locked_source(&locked.source, self.root.tool)
        {
            return false;
        }

        let files = package.clone();
        let Ok(hashes) = run_blocking(move || hash_module(&files)).await else { return false };
        let hash = hashes.for_package(&locked.identity);
        is_locked_package(&package, hash, &modules_dir, lock, locked).await
    }
}
