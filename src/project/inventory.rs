//! The packages that root modules resolve to, with their hashes: the content of an SBOM.

use std::collections::BTreeMap;

use provender_configuration::lockfile::ModuleLock;
use provender_foundation::address::{CallKey, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, Suggestion, hint, warning};
use provender_foundation::hash::PackageHash;
use provender_foundation::version::Version;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::report::pluralize;

use crate::resolve::{LockDiff, ModuleReadMode, ResolvedRoot, UnusedEntries, resolve_for_display};
use crate::roots::{ConfiguredRoot, SearchMode, SelectedRoots, UnlockedUnits};

/// The packages of one root module.
#[derive(Debug)]
pub struct PackageInventory {
    /// `None` if the run has only one root module.
    pub name: Option<String>,
    pub providers: BTreeMap<ProviderAddr, UsedProvider>,
    /// The module lock as `lock` would write it.
    pub modules: ModuleLock,
    /// Whether all configuration was read. Otherwise the rest is taken from the lock files.
    pub is_complete: bool,
}

/// The version of a provider that a root module uses, with its hashes and the modules that require
/// it.
#[derive(Debug)]
pub struct UsedProvider {
    pub version: Version,
    /// The locked hashes; empty if the provider is not locked.
    pub hashes: Vec<PackageHash>,
    /// The modules that require the provider. Empty if only the state or an unresolved part needs
    /// it.
    pub required_by: Vec<CallKey>,
}

/// The packages of all root modules. They are incomplete if there are failures, and must then not
/// become an SBOM.
#[derive(Debug)]
pub struct InventoryReport {
    pub inventories: Vec<PackageInventory>,
    pub failures: Vec<Diagnostic>,
}

/// Resolves the run's root modules, and warns once if their lock files differ from the result.
///
/// Fails if the search for root modules fails or the settings are invalid. Other failures are in
/// the report.
pub async fn inventory(context: &RunContext<'_>) -> Result<InventoryReport, Diagnostic> {
    let found = SelectedRoots::find(context, SearchMode::Strict, FetchRules::RESOLVE).await?;
    let roots = found.with_sources(context, UnlockedUnits::Skipped).await;

    let results = resolve_for_display(context, &roots, ModuleReadMode::Packages).await;

    let mut inventories = Vec::new();
    let mut failures = Vec::new();
    let mut differences = Vec::new();
    for (root, result) in roots.iter().zip(results) {
        let in_root = |error: Diagnostic| root.error("resolve", error);
        match result {
            Ok(resolved) => {
                failures.extend(resolved.errors().cloned().map(in_root));

                let diff = LockDiff::new(&resolved, UnusedEntries::Ignore);
                let changes = [diff.describe_providers(), diff.describe_modules()].concat();
                differences.extend(changes.into_iter().map(|change| (root, change)));
                inventories.push(PackageInventory::new(root.name.clone(), &resolved, &diff));
            }
            Err(error) => failures.push(in_root(error)),
        }
    }

    if failures.is_empty() {
        warn_about_differences(&differences);
    }

    Ok(InventoryReport { inventories, failures })
}

fn warn_about_differences(differences: &[(&ConfiguredRoot<'_>, String)]) {
    let Some(((root, first), others)) = differences.split_first() else { return };

    let location = root.name.as_ref().map(|name| format!("in `{name}`, ")).unwrap_or_default();
    let others = match others.len() {
        0 => String::new(),
        count => format!(" (and {})", pluralize(count, "more difference")),
    };

    warning!("the SBOM follows the configuration, not the lock files: {location}{first}{others}")
        .hint(hint!("run ", Suggestion::lock(), " first"))
        .warn();
}

impl PackageInventory {
    fn new(name: Option<String>, resolved: &ResolvedRoot, diff: &LockDiff) -> Self {
        let is_complete = resolved.required().unresolved.is_empty();

        let mut addrs: Vec<_> = resolved.providers().map(|(addr, _)| addr).collect();
        if !is_complete {
            addrs.extend(resolved.locks().on_disk.providers.keys());
        }

        let providers = (addrs.into_iter())
            .filter_map(|addr| Some((addr.clone(), UsedProvider::new(addr, resolved)?)))
            .collect();
        let modules = diff.apply_to_modules(resolved.locks().modules.as_ref());
        Self { name, providers, modules, is_complete }
    }
}

impl UsedProvider {
    /// Returns `None` if the provider has neither a locked nor a selected version.
    fn new(addr: &ProviderAddr, resolved: &ResolvedRoot) -> Option<Self> {
        let lock = resolved.locks().usable.providers.get(addr);
        let version =
            resolved.provider_version(addr).or(resolved.locks().provider_version(addr))?;
        let dependents = resolved.required().graph.dependents(addr);

        Some(Self {
            version: version.clone(),
            hashes: lock.map(|lock| lock.hashes.clone()).unwrap_or_default(),
            required_by: dependents.map(|(key, _)| key.clone()).collect(),
        })
    }
}
