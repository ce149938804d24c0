//! Compares lock files with the catalogs of a mirror: a locked hash must be in the publisher's
//! signed document.

use std::collections::BTreeMap;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_packages::report::{Finding, FindingKind, FindingSubject};
use provender_project::{HashOwners, LockFileSet};

use crate::catalog::{Catalog, CatalogId, EntryContents, EntryId};
use crate::store::mirror::Mirror;
use crate::trust::{TrustPolicy, verify_release};

const UNPUBLISHED_HINT: &str = "if the publisher has added a platform since, `provender mirror` with the same targets fetches the new document; otherwise look for the commit that added the hash, and remove it from the lock file if it was forged";

/// Returns a finding for each locked `zh:` hash that the publisher's signed SHA256SUMS lacks.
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

    Ok(findings)
}

/// The hashes in the signed documents of the locked version, if the mirror has all of them, and their
/// signatures are valid.
fn signed_hashes(
    catalog: &Catalog,
    lock: &ProviderLock,
    trust: &TrustPolicy,
) -> Option<Vec<PackageHash>> {
    let entry = catalog.get(&EntryId::Provider(lock.version.clone()))?;
    let EntryContents::Provider(release) = entry.contents() else { return None };
    if release.lacks_documents() {
        return None;
    }

    // Ignore an invalid signature here, because the check of the packages reports it.
    let mut hashes = Vec::new();
    for checksums in verify_release(catalog, release, trust).ok()?.into_values() {
        checksums.verified.signer()?;
        hashes.extend(checksums.parsed.package_hashes()?);
    }
    Some(hashes)
}

/// The `zh:` hashes that are not `published`, although others of the same lock are.
fn unpublished(
    addr: &ProviderAddr,
    lock: &ProviderLock,
    published: &[PackageHash],
) -> Vec<Finding> {
    let mut locked = lock.hashes.clone();
    locked.retain(|hash| hash.scheme() == HashScheme::Zh);

    // If no locked hash is published, the check of the packages reports another build.
    let owners = HashOwners::from_checksums(addr, &lock.version, published);
    if !owners.verdict(&locked, None).contradicts_entry()
        || !locked.iter().any(|hash| published.contains(hash))
    {
        return Vec::new();
    }

    let finding = |hash| {
        let finding = Finding::new(
            FindingKind::UnpublishedHash,
            FindingSubject::version(addr, &lock.version),
        )
        .actual(hash)
        .because("the publisher's signed SHA256SUMS document in the mirror does not contain it");
        Finding { hint: Some(UNPUBLISHED_HINT.into()), ..finding }
    };
    owners.unowned(&locked).into_iter().map(finding).collect()
}
