//! Compares what the tool has added to the lock file and to `modules.json` with the release policy
//! and the module lock. That needs no knowledge of the configuration's syntax, so it also covers
//! features of newer releases. After `init`, `denied` checks the older packages, too.

use std::collections::BTreeMap;
use std::sync::Arc;

use provender_configuration::lockfile::{LockedModule, ModuleLock, ProviderLock, ProviderLocks};
use provender_configuration::{RootModule, find_backend_host};
use provender_foundation::address::{CallKey, ModuleSource, ProviderAddr, Tool};
use provender_foundation::archive::hash_module;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Suggestion, hint, with_causes};
use provender_foundation::task::run_blocking;
use provender_foundation::version::Version;
use provender_packages::cache::PackageCache;
use provender_packages::context::{Clients, FetchRules, RunContext};
use provender_packages::gate::{Purpose, admit_provider};
use provender_packages::module::{ModuleRecord, ModulesDir, is_locked_package};
use provender_packages::provider::ProvidersDir;
use provender_packages::report::WarningMode;
use provender_project::{read_locks_leniently, root_requirements};
use provender_settings::ReleaseRules;

use crate::denied::{RecordedModule, find_denied};

/// The locked providers and the downloaded modules of a root module at one moment.
#[derive(Debug, Default)]
pub(super) struct DependencySnapshot {
    pub(super) providers: BTreeMap<ProviderAddr, Arc<ProviderLock>>,
    /// The records of `modules.json` by call key, including records with unsupported syntax.
    pub(super) modules: BTreeMap<String, ModuleRecord>,
}

/// Whether the tool reads the state, and installs the providers in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum StateUse {
    Read,
    Skipped,
}

/// The check of a root module after one call of the tool.
pub struct PostRunAudit<'a> {
    pub(super) root: &'a RootModule,
    pub(super) module_lock: Option<&'a ModuleLock>,
    pub(super) state_use: StateUse,
    pub(super) before: &'a DependencySnapshot,
    /// The providers and modules that the tool has selected by itself during the call.
    pub(super) added: DependencySnapshot,
    /// The providers and modules that the call left unchanged. Empty unless the `deny` rules must
    /// be applied to them.
    pub(super) kept: DependencySnapshot,
    /// The error from reading the lock file or `modules.json` after the call.
    pub(super) unreadable: Option<Diagnostic>,
}

/// A package that the tool must not keep.
pub struct Violation {
    pub(super) package: InstalledPackage,
    pub(super) error: Diagnostic,
}

pub(super) enum InstalledPackage {
    /// A version of a provider, for whichever platform the tool has installed it.
    Provider(ProviderAddr, Version),
    /// A module, identified by its key in `modules.json`.
    Module(String),
}

impl InstalledPackage {
    pub(super) fn provider(addr: &ProviderAddr, lock: &ProviderLock) -> Self {
        Self::Provider(addr.clone(), lock.version.clone())
    }
}

/// The source in `record`, with the real host in place of an alias; `None` if it is not understood.
pub(super) fn recorded_source(
    record: &ModuleRecord,
    tool: Tool,
    rules: &ReleaseRules,
) -> Option<ModuleSource> {
    let source = ModuleSource::parse(&record.source, tool).ok()?;

    Some(match source.backend_alias() {
        Some(_) => source.with_registry(rules.backend_host()),
        None => source,
    })
}

impl DependencySnapshot {
    /// Reads the lock file and `modules.json`. An unreadable file counts as empty, and its error is
    /// returned, too. Blocks the thread.
    pub(super) fn read(root: &RootModule) -> (Self, Option<Diagnostic>) {
        let locks = read_locks_leniently(root);
        let manifest = ModulesDir::for_root(root).read_manifest(root.tool);
        let error = locks.as_ref().err().or(manifest.as_ref().err()).cloned();

        let ProviderLocks { providers, .. } = locks.unwrap_or_default();
        let mut modules = manifest.unwrap_or_default().all_records();
        modules.retain(|_, record| {
            !record.source.is_empty() && !ModuleSource::is_local(&record.source)
        });

        let context = format!("cannot check what `{}` has installed", root.tool);
        (Self { providers, modules }, error.map(|error| error.context(context)))
    }

    /// Returns the versions and records that `before` does not have, and then the others.
    pub(super) fn split_added(self, before: &Self) -> (Self, Self) {
        let mut added = Self::default();
        let mut kept = Self::default();

        (added.providers, kept.providers) = self.providers.into_iter().partition(|(addr, lock)| {
            before.providers.get(addr).is_none_or(|old| old.version != lock.version)
        });
        (added.modules, kept.modules) = self
            .modules
            .into_iter()
            .partition(|(key, record)| before.modules.get(key) != Some(record));

        (added, kept)
    }

    /// Marks the selected packages as used in `cache`. Blocks the thread.
    pub(super) fn mark_used(
        self,
        cache: &PackageCache,
        root: &RootModule,
        module_lock: Option<&ModuleLock>,
        rules: &ReleaseRules,
    ) {
        let cache = cache.with_backend_host(rules.backend_host());
        let providers_dir = ProvidersDir::new(root.data_dir.join("providers"));
        for (addr, lock) in &self.providers {
            for id in providers_dir.packages(addr, &lock.version) {
                cache.keep_provider(&id);
            }
        }

        for (key, record) in self.modules {
            let Some(source) = recorded_source(&record, root.tool, rules) else { continue };
            let locked = module_lock.and_then(|lock| lock.calls.get(key.as_str()));
            let identity = locked.map(|locked| &locked.identity);
            cache.keep_module(root.tool, &source, record.version.as_ref(), identity);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.providers.is_empty() && self.modules.is_empty()
    }
}

impl PostRunAudit<'_> {
    /// The packages that break a rule, or whose age cannot be found out.
    ///
    /// Fails if the settings are invalid, or if there are `deny` rules and a file cannot be read.
    pub async fn find_violations(
        &self,
        context: &RunContext<'_>,
    ) -> Result<Vec<Violation>, Diagnostic> {
        let root = self.root;
        let backend_host = find_backend_host(&root.dir, root.tool, context.environment);
        let context = context.with_dir(&root.dir).with_backend_host(backend_host);
        let clients = context.clients(FetchRules::INSTALL)?;

        let rules = &clients.modules.policy.rules;
        match &self.unreadable {
            Some(error) if rules.can_deny() => return Err(error.clone()),
            Some(error) => tracing::warn!("{}", with_causes(error)),
            None => {}
        }

        let mut violations =
            find_denied(root, self.module_lock, &clients.modules, &self.kept).await;
        for (addr, lock) in &self.added.providers {
            if let Err(cause) = self.check_provider(addr, lock, &clients).await {
                let error = cause
                    .context(format!("`{}` has selected `{addr}` {}", root.tool, lock.version));
                violations
                    .push(Violation { package: InstalledPackage::provider(addr, lock), error });
            }
        }

        for (key, record) in &self.added.modules {
            if let Err(cause) = self.check_module(key, record, &clients).await {
                let name = key.escape_debug();
                let error = cause.context(format!("`{}` has installed module `{name}`", root.tool));
                violations
                    .push(Violation { package: InstalledPackage::Module(key.clone()), error });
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
        let error = match admit_provider(source, addr, &lock.version, Purpose::Add).await {
            Ok(Ok(_)) => return Ok(()),
            Ok(Err(blocked)) if blocked.is_denied() => {
                let hint = "if only the state needs it, allow it until its resources are destroyed";
                let hint = self.may_be_for_state(addr, lock).then_some(hint);
                return Err(Diagnostic::from(blocked).with_hints(hint));
            }
            Ok(Err(blocked)) => {
                let hint =
                    hint!("run ", Suggestion::lock(), " to select a release that is old enough");
                Diagnostic::from(blocked).hint(hint)
            }
            Err(error) => error,
        };
        if !self.may_be_for_state(addr, lock) {
            return Err(error);
        }

        // Keep the provider, because its resources could not be destroyed without it.
        tracing::warn!("`{addr}` stays, because only the state needs it: {}", with_causes(&error));
        Ok(())
    }

    /// Whether a state may need the provider, and nothing shows that the configuration does. A
    /// state has no constraints.
    fn may_be_for_state(&self, addr: &ProviderAddr, lock: &ProviderLock) -> bool {
        if self.state_use == StateUse::Skipped || !lock.constraints.is_empty() {
            return false;
        }

        root_requirements(self.root, WarningMode::Hide).is_ok_and(|required| {
            required.state_only.contains(addr)
                || (required.has_unread_state && !required.is_known_to_require(addr))
        })
    }

    /// Fails if a module that the tool has installed differs from its lock entry or breaks the
    /// release policy.
    async fn check_module(
        &self,
        key: &str,
        record: &ModuleRecord,
        clients: &Clients,
    ) -> Result<(), Diagnostic> {
        let locked = self.lock_entry(key, record);
        if let Some((key, locked)) = locked
            && !self.is_locked_module(key, record, locked).await
        {
            let error =
                ErrorKind::Verification.error(format!("it is not the locked {}", locked.label()));
            return Err(error.hint(hint!("if the call has changed, run ", Suggestion::lock())));
        }

        let purpose = if locked.is_some() { Purpose::Keep } else { Purpose::Add };
        let module = RecordedModule { root: self.root, lock: self.module_lock, key, record };
        module.admit(&clients.modules, purpose, || None).await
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
