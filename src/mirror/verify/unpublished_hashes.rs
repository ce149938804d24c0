//! Compares lock files with the records in a mirror directory, offline: finds hashes that are not
//! in the publisher's signed document.

use std::sync::Arc;

use crate::address::ProviderAddr;
use crate::fs::run_blocking;
use crate::hash::{HashScheme, PackageHash};
use crate::lockfile::ProviderLock;
use crate::mirror::store::MirrorStore;
use crate::project::{LockFileSet, ParsedLockFile, comparable_hashes};
use crate::report::{Finding, FindingKind, FindingSubject};
use crate::version::Version;

/// The name of a lock file, one of its providers, and the lock.
type NamedLock = (Option<String>, ProviderAddr, Arc<ProviderLock>);

/// Finds the locked hashes that the signed documents in a mirror directory contradict.
pub(super) async fn find_unpublished_hashes(
    store: &MirrorStore,
    files: &LockFileSet,
) -> Vec<Finding> {
    let named_locks = |lock: &ParsedLockFile| {
        let providers = lock.locks.iter().flat_map(|locks| &locks.providers);
        let name = lock.location.name.clone();
        let entries = providers.map(|(addr, lock)| (name.clone(), addr.clone(), lock.clone()));
        entries.collect::<Vec<NamedLock>>()
    };
    let locks: Vec<NamedLock> = files.locks.iter().flat_map(named_locks).collect();
    let store = store.clone();
    run_blocking(move || compare_with_signed_hashes(&store, &locks)).await
}

/// The `zh` hashes that are not in the signed document of their version, although that contains
/// other hashes of the same lock. If nothing is proved, nothing is reported. Blocks.
fn compare_with_signed_hashes(store: &MirrorStore, locks: &[NamedLock]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (name, addr, lock) in locks {
        let Some(published) = signed_hashes(store, addr, &lock.version) else {
            continue;
        };
        let locked = comparable_hashes(lock, |hash| hash.scheme() == HashScheme::Zh);
        let is_published = |hash: &PackageHash| published.contains(hash);
        if !locked.iter().any(|hash| is_published(hash)) {
            continue;
        }
        let unpublished = locked.iter().filter(|hash| hash.is_well_formed() && !is_published(hash));
        findings.extend(unpublished.map(|hash| {
            Finding {
                lock_name: name.clone(),
                ..Finding::new(
                    FindingKind::UnpublishedHash,
                    FindingSubject::version(addr, &lock.version),
                )
                .actual(hash)
                .because(
                    "the publisher's signed SHA256SUMS document in the mirror does not contain it",
                )
            }
        }));
    }
    findings
}

/// The hashes of a version's signed document, if its signature holds.
fn signed_hashes(
    store: &MirrorStore,
    addr: &ProviderAddr,
    version: &Version,
) -> Option<Vec<PackageHash>> {
    let proofs = store.verifier(addr).ok()?;
    let proof = proofs.verify_version(version);
    let document =
        proof.document.as_ref().filter(|it| it.signer.is_some() && proof.issues.is_empty())?;
    document.sums.package_hashes()
}
