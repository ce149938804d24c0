//! The part of `mirror verify` that a server repeats while it runs.

use std::collections::BTreeSet;
use std::sync::Arc;

use tokio::sync::Semaphore;

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::provider::SignaturePolicy;
use provender_packages::report::Finding;
use provender_protocols::signature::ExpiredKeyPolicy;

use crate::trust::TrustPolicy;
use crate::verify::catalog::verify_catalog;
use crate::verify::run::VerifyMirrorRequest;
use crate::{CatalogId, Mirror, MirrorPath};

/// The problems of one catalog and its files.
#[derive(Debug)]
pub struct CatalogDamage {
    pub findings: Vec<Finding>,
    /// Why packages could not be read.
    pub failures: Vec<Diagnostic>,
}

/// Verifies the signatures of a catalog, its index files, and the names and sizes of its packages.
/// Reads only the packages in `to_read`, one at a time, and writes nothing.
///
/// Fails if the catalog cannot be read, or its files cannot be listed.
pub async fn find_damage(
    mirror: &Mirror,
    trust: &TrustPolicy,
    id: &CatalogId,
    to_read: &BTreeSet<MirrorPath>,
) -> Result<CatalogDamage, Diagnostic> {
    let request = VerifyMirrorRequest {
        mirror: mirror.clone(),
        // A key that has expired since does not damage a stored package.
        trust: Arc::new(TrustPolicy { expired_keys: ExpiredKeyPolicy::Accept, ..trust.clone() }),
        signatures: SignaturePolicy::SourceDefault,
        git: None,
        jobs: 1,
    };

    let results = verify_catalog(&request, id, &Semaphore::new(1), Some(to_read)).await?.results;
    Ok(CatalogDamage { findings: results.findings, failures: results.failures })
}
