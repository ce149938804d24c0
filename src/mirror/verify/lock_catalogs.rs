//! Compares lock files with the catalogs of a mirror: a locked hash must be in the publisher's
//! signed document, and a locked module should be in the mirror.

use std::collections::BTreeMap;
use std::path::Path;

use provender_configuration::lockfile::{LockedModule, MODULE_LOCK_NAME, ProviderLock};
use provender_foundation::address::{ModuleSource, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, UserDisplay};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_packages::module::read_module_lock_in;
use provender_packages::report::{Finding, FindingKind, FindingSubject};
use provender_project::{LockFileLocation, LockFileSet, comparable_hashes};

use crate::catalog::{Catalog, CatalogId, Contents, EntryId};
use crate::git::repository_id;
use crate::modules::archive_id;
use crate::store::Mirror;
use crate::trust::{TrustPolicy, verify_release};

/// Returns the locked hashes that are not published, and warns about missing modules.
pub(super) async fn compare_with_catalogs(
    mirror: &Mirror,
    trust: &TrustPolicy,
    files: &LockFileSet,
) -> Result<Vec<Finding>, Diagnostic> {
    let mut by_provider = BTreeMap::<_, Vec<_>>::new();
    for file in &files.locks {
        for (addr, lock) in file.locks.iter().flat_map(|locks| &locks.providers) {
            by_provider.entry(addr).or_default().push((file, lock));
        }
    }

    let mut findings = Vec::new();
    for (addr, locks) in by_provider {
        let catalog = mirror.read(&CatalogId::Provider(addr.clone())).await?.catalog;
        for (file, lock) in locks {
            let published = signed_hashes(&catalog, lock, trust).unwrap_or_default();
            findings.extend(
                unpublished(addr, lock, &published).into_iter().map(|finding| file.label(finding)),
            );
        }
    }

    let ids = mirror.backend().catalog_ids().await?;
    if ids.iter().any(|id| !matches!(id, CatalogId::Provider(_))) {
        for file in &files.locks {
            warn_about_missing_modules(mirror, &file.location).await?;
        }
    }

    Ok(findings)
}

/// The hashes in the signed document of the locked version, if its signature is valid.
fn signed_hashes(
    catalog: &Catalog,
    lock: &ProviderLock,
    trust: &TrustPolicy,
) -> Option<Vec<PackageHash>> {
    let entry = catalog.get(&EntryId::Provider(lock.version.clone()))?;
    let Contents::Provider(release) = &entry.contents else { return None };

    // The check of the packages reports an invalid signature.
    let checksums = verify_release(catalog, release, trust).ok()??;
    checksums.verified.signer().and(checksums.parsed.package_hashes())
}

/// The `zh:` hashes that are not `published`, although others of the same lock are.
fn unpublished(
    addr: &ProviderAddr,
    lock: &ProviderLock,
    published: &[PackageHash],
) -> Vec<Finding> {
    let locked = comparable_hashes(lock, |hash| hash.scheme() == HashScheme::Zh);
    if !locked.iter().any(|hash| published.contains(hash)) {
        return Vec::new();
    }

    let finding = |hash| {
        Finding::new(FindingKind::UnpublishedHash, FindingSubject::version(addr, &lock.version))
            .actual(hash)
            .because("the publisher's signed SHA256SUMS document in the mirror does not contain it")
    };
    let hashes = locked.into_iter();
    hashes.filter(|hash| hash.is_well_formed() && !published.contains(hash)).map(finding).collect()
}

/// Only a warning, because modules may come from elsewhere.
async fn warn_about_missing_modules(
    mirror: &Mirror,
    location: &LockFileLocation,
) -> Result<(), Diagnostic> {
    let dir = location.path.parent().unwrap_or(Path::new(""));
    let Some(lock) = read_module_lock_in(dir, location.read_root.as_ref())? else { return Ok(()) };

    let mut missing = Vec::new();
    for (key, module) in &lock.calls {
        let Some((id, entry)) = entry_of(module, location.tool) else { continue };
        if !mirror
            .read(&id)
            .await?
            .catalog
            .get(&entry)
            .is_some_and(|entry| entry.status.is_listed())
        {
            missing.push(format!("`{key}`"));
        }
    }

    if !missing.is_empty() {
        tracing::warn!(
            "the mirror does not have these modules of `{}`: {}; add them with `provender mirror --root DIR`",
            dir.join(MODULE_LOCK_NAME).user_display(),
            missing.join(", "),
        );
    }

    Ok(())
}

/// Where a mirror has a locked module; `None` if no mirror can have it.
fn entry_of(module: &LockedModule, tool: Tool) -> Option<(CatalogId, EntryId)> {
    if let Some(version) = &module.version {
        let source = ModuleSource::parse_versioned(&module.source, tool);
        let Ok(ModuleSource::Registry(source)) = source else { return None };
        return Some((CatalogId::Module(source.addr), EntryId::Module(version.normalized())));
    }

    let source = ModuleSource::parse(&module.source, tool);
    let Ok(ModuleSource::Remote(source)) = source else { return None };
    let is_git = source.getter().eq_ignore_ascii_case("git");
    let id = if is_git { repository_id(source.url()) } else { archive_id(source.url()) };
    Some((id?, EntryId::Source))
}
