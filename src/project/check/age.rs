//! Applies the age rules to locked releases, which a plain `init` has selected without them.
//!
//! Only `check` does this, so that a new rule stops no deployment of code that has been merged. A git
//! tag that the configuration names may have any age.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, stream};

use provender_foundation::address::{ModuleAddr, ModuleSource, PackageId, Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, Suggestion, hint};
use provender_foundation::version::{ModuleVersion, Version};
use provender_packages::gate::provider_denial;
use provender_packages::module::OfflineVersions;
use provender_packages::provider::PackageSource;

use crate::resolve::{ModuleSelector, ResolvedRoot};
use crate::roots::ConfiguredRoot;

/// How many older releases are tried for a hint. Each needs a request for its date.
const MAX_OLDER_RELEASES: usize = 50;

/// The errors for the releases in use that are held back, for each of `roots`. These must have the
/// sources with which hashes are compared, so that the checkout cannot supply a date.
pub(super) async fn held_back_errors(
    roots: &[ConfiguredRoot<'_>],
    resolved: &[Result<ResolvedRoot, Diagnostic>],
    jobs: usize,
) -> Vec<Vec<Diagnostic>> {
    let checks =
        stream::iter(roots.iter().zip(resolved)).map(async |(root, result)| match result {
            Ok(resolved) => check_root(root, resolved).await,
            Err(_) => Vec::new(),
        });
    checks.buffered(jobs).collect().await
}

async fn check_root(root: &ConfiguredRoot<'_>, resolved: &ResolvedRoot) -> Vec<Diagnostic> {
    root.register(resolved.required(), &resolved.locks().usable);

    let mut held_back = BTreeMap::<_, BTreeSet<String>>::new();
    for (addr, version) in resolved.providers() {
        let Ok(version) = version else { continue };
        if let Some(held) = root.source.check_locked_age(&package_id(addr, version)).await {
            let older = older_provider(root, addr, version).await;
            held_back.entry(held).or_default().extend(older.map(|older| format!("{addr}@{older}")));
        }
    }
    for (key, called) in resolved.calls() {
        let (ModuleSource::Registry(module), Some(version)) =
            (&called.call.source, &called.version)
        else {
            continue;
        };

        root.module_resolver.register_call_host(&called.call);
        if let Some(held) = root.module_resolver.check_locked_age(&module.addr, version).await {
            // Calls with another version can stay. The address is better where it will do, because root
            // modules that share a local module may call that by different names.
            let name = if has_one_version(resolved, &module.addr, version) {
                module.addr.to_string()
            } else {
                ModuleSelector::Call(key.to_string()).to_string()
            };
            let older = older_module(root, &module.addr, version).await;
            held_back.entry(held).or_default().extend(older.map(|older| format!("{name}@{older}")));
        }
    }

    let errors = held_back.into_iter().map(|(held, older)| {
        let hints = older.into_iter().map(|release| {
            hint!("to go back to an older release, run ", Suggestion::Downgrade(release))
        });
        let error = hints.rfold(Diagnostic::from(held), Diagnostic::hint_first);
        error.in_root("check", root.name.as_deref())
    });
    errors.collect()
}

/// Whether all calls of the module `addr` have `version`.
fn has_one_version(resolved: &ResolvedRoot, addr: &ModuleAddr, version: &ModuleVersion) -> bool {
    resolved.calls().values().all(|called| {
        let is_of_module =
            matches!(&called.call.source, ModuleSource::Registry(module) if module.addr == *addr);
        !is_of_module || called.version.as_ref() == Some(version)
    })
}

fn package_id(addr: &ProviderAddr, version: &Version) -> PackageId {
    PackageId { addr: addr.clone(), version: version.clone(), platform: Platform::current() }
}

/// The newest version below `locked` that passes the rules; `None` if none is found.
async fn older_provider(
    root: &ConfiguredRoot<'_>,
    addr: &ProviderAddr,
    locked: &Version,
) -> Option<Version> {
    let available = root.source.available_versions(addr).await.ok()?;
    let mut older: Vec<_> = available
        .versions
        .iter()
        .map(|listed| &listed.version)
        .filter(|version| locked.is_newer_than(version))
        .collect();
    older.retain(|version| locked.is_prerelease() || !version.is_prerelease());
    older.sort_by(|one, other| other.is_newer_than(one).cmp(&one.is_newer_than(other)));

    for version in older.into_iter().take(MAX_OLDER_RELEASES) {
        if provider_denial(root.source, addr, version).await.is_none()
            && root.source.check_locked_age(&package_id(addr, version)).await.is_none()
        {
            return Some(version.clone());
        }
    }
    None
}

/// Like [`older_provider`], for a registry module.
async fn older_module(
    root: &ConfiguredRoot<'_>,
    addr: &ModuleAddr,
    locked: &ModuleVersion,
) -> Option<ModuleVersion> {
    let resolver = root.module_resolver;
    let mut older = resolver.undenied_versions(addr, OfflineVersions::Cache(None)).await.ok()?;
    older.retain(|version| {
        version.total_cmp(locked).is_lt() && (locked.is_prerelease() || !version.is_prerelease())
    });
    older.sort_by(|one, other| other.total_cmp(one));

    for version in older.into_iter().take(MAX_OLDER_RELEASES) {
        if resolver.check_locked_age(addr, &version).await.is_none() {
            return Some(version);
        }
    }
    None
}
