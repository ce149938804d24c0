//! `outdated` for modules from registries.
//!
//! A call is compared with its version in the module lock, which `install` uses, or else with the
//! installed version. A module that is neither locked nor installed is not outdated, because the
//! next installation selects the newest version anyway.

use std::cmp::Ordering;

use tracing::Span;

use crate::address::{ModuleAddr, ModuleSource};
use crate::diagnostic::Diagnostic;
use crate::lockfile::ModuleLock;
use crate::module::{
    ModuleFetchError, ModuleInstallError, ModuleResolver, OfflineVersions, module_versions_error,
};
use crate::project::outdated::selection::{HeldBack, selected_version};
use crate::project::roots::CalledModule;
use crate::report::labelled_span;
use crate::version::{LatestVersions, ModuleConstraints, ModuleVersion, Prereleases};

/// A call of a module from a registry, and the module's versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OutdatedModule {
    /// The module's address, with its directory in the package.
    pub source: String,
    /// Names of the module calls from the root, joined with `.`.
    pub key: String,
    /// Only if the run has several root modules.
    pub root: Option<String>,
    /// The version in the module lock, even if the call no longer allows it.
    pub locked: Option<ModuleVersion>,
    pub installed: Option<ModuleVersion>,
    /// The newest version that the call allows.
    pub allowed: Option<ModuleVersion>,
    /// The newest version with the major number of the current one.
    pub same_major: Option<ModuleVersion>,
    /// The newest version that is not a prerelease.
    pub newest: Option<ModuleVersion>,
    /// The newest prerelease, if it is newer than `newest` and than the current version.
    pub newer_prerelease: Option<ModuleVersion>,
    /// The newest version that is held back because of its date.
    pub held_back: Option<HeldBack>,
    /// The version constraints of the call, as written; may be empty.
    pub constraints: String,
}

impl OutdatedModule {
    async fn new(
        registry_call: &RegistryCall,
        query: &ModuleQuery<'_>,
        available: &[ModuleVersion],
    ) -> Result<Self, ModuleInstallError> {
        let ModuleQuery { addr, resolver, .. } = query;
        let select_newest = async |constraints: &ModuleConstraints, prereleases| {
            let (selection_rules, locked) =
                ((LatestVersions::ONE, prereleases), registry_call.locked.as_ref());
            resolver.select_latest(addr, constraints, selection_rules, available, locked).await
        };
        let any = ModuleConstraints::default();
        let allowed = select_newest(&registry_call.constraints, Prereleases::ExactOnly).await?;
        let newest = select_newest(&any, Prereleases::ExactOnly).await?;
        let with_prereleases = select_newest(&any, Prereleases::Included).await?;
        let held_back =
            HeldBack::from_selection(&allowed).or_else(|| HeldBack::from_selection(&newest));
        let current = registry_call.current();
        let same_major = match current
            .and_then(|it| format!("~> {}.0", it.numbers()[0]).parse().ok())
        {
            Some(major) => select_newest(&major, Prereleases::ExactOnly).await?.newest().cloned(),
            None => None,
        };
        let is_newer = |it: &ModuleVersion| {
            let is_above = |other| it.cmp_precedence(other) == Ordering::Greater;
            it.is_prerelease() && current.is_none_or(is_above)
        };
        Ok(Self {
            source: registry_call.source.clone(),
            key: registry_call.key.clone(),
            root: registry_call.root.clone(),
            locked: registry_call.locked.clone(),
            installed: registry_call.installed.clone(),
            allowed: selected_version(allowed),
            same_major,
            newest: selected_version(newest),
            newer_prerelease: with_prereleases.newest().filter(|it| is_newer(it)).cloned(),
            held_back,
            constraints: registry_call.constraints.to_string(),
        })
    }

    /// The version that the next installation starts from: the locked one, or else the installed
    /// one.
    pub(crate) fn current(&self) -> Option<&ModuleVersion> {
        self.locked.as_ref().or(self.installed.as_ref())
    }

    /// Whether an upgrade would select another version than the current one.
    pub(crate) fn is_outdated(&self) -> bool {
        self.current().is_some_and(|current| {
            let is_same = |it: &ModuleVersion| it.cmp_precedence(current) == Ordering::Equal;
            !self.allowed.as_ref().is_some_and(is_same)
        })
    }

    /// The order of modules in reports.
    pub(crate) fn sort_key(&self) -> impl Ord + '_ {
        (&self.source, &self.root, &self.key)
    }
}

/// A module from one tool's registries, and its calls.
pub(crate) struct ModuleQuery<'s> {
    addr: ModuleAddr,
    resolver: &'s ModuleResolver,
    calls: Vec<RegistryCall>,
}

pub(crate) struct RegistryCall {
    source: String,
    key: String,
    root: Option<String>,
    constraints: ModuleConstraints,
    locked: Option<ModuleVersion>,
    installed: Option<ModuleVersion>,
}

impl RegistryCall {
    /// The module that is called, and the call; `None` if the module does not come from a registry.
    /// `lock` is the module lock of the call's root module.
    pub(crate) fn from_called_module(
        called: CalledModule,
        lock: &ModuleLock,
        root: Option<&String>,
    ) -> Option<(ModuleAddr, Self)> {
        let CalledModule { call, installed } = called;
        let locked = lock.calls.get(&call.key);
        let locked = locked.filter(|it| it.source == call.source.redacted());
        let ModuleSource::Registry(module) = call.source else {
            return None;
        };
        let registry_call = Self {
            source: module.to_string(),
            key: call.key.to_string(),
            root: root.cloned(),
            constraints: call.constraints.unwrap_or_default(),
            locked: locked.and_then(|it| it.version.clone()),
            installed,
        };
        Some((module.addr, registry_call))
    }

    /// The version that the next installation starts from.
    fn current(&self) -> Option<&ModuleVersion> {
        self.locked.as_ref().or(self.installed.as_ref())
    }
}

impl<'s> ModuleQuery<'s> {
    pub(crate) fn new(addr: ModuleAddr, resolver: &'s ModuleResolver) -> Self {
        let calls = Vec::new();
        Self { addr, resolver, calls }
    }

    pub(crate) fn add(&mut self, registry_call: RegistryCall) {
        self.calls.push(registry_call);
    }

    pub(crate) fn span(&self) -> Span {
        labelled_span(&self.addr)
    }

    pub(crate) async fn run(self) -> Result<Vec<OutdatedModule>, Diagnostic> {
        if self.resolver.is_offline() {
            return Err(module_versions_error(&self.addr, ModuleFetchError::Offline.into()));
        }
        let available =
            self.resolver.available_versions(&self.addr, OfflineVersions::Cache(None)).await;
        let available = available.map_err(|source| module_versions_error(&self.addr, source))?;
        for current in self.calls.iter().filter_map(RegistryCall::current) {
            if let Err(denied) = self.resolver.policy.rules.check_module(&self.addr, current) {
                tracing::warn!("{denied}");
            }
        }
        let mut rows = Vec::new();
        for registry_call in &self.calls {
            let row = OutdatedModule::new(registry_call, &self, &available).await;
            rows.push(row.map_err(|source| module_versions_error(&self.addr, source))?);
        }
        Ok(rows)
    }
}
