//! The packages that root modules resolve to, with their hashes: the content of an SBOM.

use std::collections::BTreeMap;
use std::path::Path;

use crate::address::{CallKey, ProviderAddr};
use crate::diagnostic::Diagnostic;
use crate::hash::PackageHash;
use crate::lockfile::ModuleLock;
use crate::project::resolve::{
    LockDiff, ModuleFiles, ResolveOptions, ResolvedRoot, Resolver, UnusedEntries,
};
use crate::project::roots::{DependencyScope, RootContext};
use crate::provider::ProviderFetcher;
use crate::report::pluralize;
use crate::version::Version;

/// The packages of one root module.
#[derive(Debug)]
pub(crate) struct Inventory {
    /// `None` if the run has only one root module.
    pub name: Option<String>,
    pub providers: BTreeMap<ProviderAddr, UsedProvider>,
    /// The module lock as `lock` would write it.
    pub modules: ModuleLock,
    /// Whether all configuration was read. Otherwise the lock files stand in for the rest.
    pub is_complete: bool,
}

#[derive(Debug)]
pub(crate) struct UsedProvider {
    pub version: Version,
    /// Empty if it is not locked.
    pub hashes: Vec<PackageHash>,
    /// Empty if only the state or an unread part needs it.
    pub required_by: Vec<CallKey>,
}

/// Resolves `roots`, and warns once if their lock files differ from the result. Fails if any
/// dependency cannot be resolved, since an SBOM must not leave it out.
pub(crate) async fn resolve_inventories(
    fetcher: &ProviderFetcher<'_>,
    roots: &[RootContext<'_>],
    jobs: usize,
    temp_dir: &Path,
) -> Result<Vec<Inventory>, Vec<Diagnostic>> {
    let options = ResolveOptions {
        verb: "read",
        scope: DependencyScope::All,
        files: ModuleFiles::Packages,
        cache: fetcher.cache,
        reporter: fetcher.reporter,
        jobs,
        temp_dir,
    };
    let results = Resolver::new(roots, options).resolve_locked(roots).await;

    let mut inventories = Vec::new();
    let mut failures = Vec::new();
    let mut differences = Vec::new();
    for (root, result) in roots.iter().zip(results) {
        let in_root = |error: Diagnostic| error.in_root("resolve", root.name.as_deref());
        match result {
            Ok(resolved) => {
                failures.extend(resolved.errors().cloned().map(in_root));

                let diff = LockDiff::new(&resolved, UnusedEntries::Ignore);
                let changes = [diff.describe_providers(), diff.describe_modules()].concat();
                differences.extend(changes.into_iter().map(|change| (root, change)));
                inventories.push(Inventory::new(root.name.clone(), &resolved, &diff));
            }
            Err(error) => failures.push(in_root(error)),
        }
    }

    if !failures.is_empty() {
        return Err(failures);
    }

    warn_about_differences(&differences);
    Ok(inventories)
}

fn warn_about_differences(differences: &[(&RootContext<'_>, String)]) {
    let Some(((root, first), others)) = differences.split_first() else { return };

    let place = root.name.as_ref().map(|name| format!("in `{name}`, ")).unwrap_or_default();
    let option = if root.name.is_some() { " --recursive" } else { "" };
    let others = match others.len() {
        0 => String::new(),
        count => format!(" (and {})", pluralize(count, "more difference")),
    };

    tracing::warn!(
        "the SBOM follows the configuration, not the lock files: {place}{first}{others}; run `provender lock{option}` first"
    );
}

impl Inventory {
    fn new(name: Option<String>, resolved: &ResolvedRoot, diff: &LockDiff) -> Self {
        let is_complete = resolved.required.unread.is_empty();

        let mut addrs: Vec<_> = resolved.providers.keys().collect();
        if !is_complete {
            addrs.extend(resolved.locks.on_disk.providers.keys());
        }

        let providers = (addrs.into_iter())
            .filter_map(|addr| Some((addr.clone(), UsedProvider::new(addr, resolved)?)))
            .collect();
        let modules = diff.apply_to_modules(resolved.locks.modules.as_ref());
        Self { name, providers, modules, is_complete }
    }
}

impl UsedProvider {
    /// `None` if it is neither locked nor selected.
    fn new(addr: &ProviderAddr, resolved: &ResolvedRoot) -> Option<Self> {
        let lock = resolved.locks.usable.providers.get(addr);
        let version = resolved.provider_version(addr).or(resolved.locks.provider_version(addr))?;
        let dependents = resolved.required.graph.dependents(addr);

        Some(Self {
            version: version.clone(),
            hashes: lock.map(|lock| lock.hashes.clone()).unwrap_or_default(),
            required_by: dependents.map(|(key, _)| key.clone()).collect(),
        })
    }
}
