//! Satisfies a requirement with an unindexed package in the mirror when the package source cannot,
//! as for an unpacked in-house provider without a registry.

use std::collections::BTreeSet;
use std::path::Path;

use parking_lot::Mutex;
use tokio::sync::OnceCell;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::report::{Action, PackageOutcome};
use provender_protocols::signature::Verdict;

use crate::Entry;
use crate::adopt::UnindexedPackage;
use crate::providers::run::{PackageJob, ProviderMirrorRun};

/// The unindexed packages of a mirror, which is searched at most once.
pub(super) struct UnindexedPackages<'a> {
    temp_dir: &'a Path,
    found: OnceCell<Vec<UnindexedPackage>>,
    kept: Mutex<BTreeSet<PackageId>>,
}

impl<'a> UnindexedPackages<'a> {
    pub(super) fn new(temp_dir: &'a Path) -> Self {
        Self { temp_dir, found: OnceCell::new(), kept: Mutex::default() }
    }

    /// Whether the run has accepted this package as it is.
    pub(super) fn is_kept(&self, id: &PackageId) -> bool {
        self.kept.lock().contains(id)
    }
}

impl ProviderMirrorRun<'_> {
    /// Accepts an unindexed package in the mirror in place of a download. `None` if the mirror has
    /// no such package, or its provider needs a signature.
    pub(super) async fn keep_unindexed(
        &self,
        job: &PackageJob,
    ) -> Result<Option<PackageOutcome>, Diagnostic> {
        let Some(unindexed) = self.unindexed else { return Ok(None) };
        let is_signed =
            |entry: &Entry| entry.release().is_some_and(|release| release.checksums.is_some());
        if !self.accepts_unsigned(job) || job.provider.catalog.entries().any(is_signed) {
            return Ok(None);
        }

        let mirror = self.context.mirror;
        let all = unindexed.found.get_or_init(|| mirror.unindexed_packages()).await;
        let Some(found) = all.iter().find(|package| package.id == job.id) else { return Ok(None) };

        let package = Box::pin(mirror.read_unindexed(found, unindexed.temp_dir)).await?;
        self.locked.compare(&job.id, &package.hashes());
        unindexed.kept.lock().insert(job.id.clone());

        let verdict = Some(package.verdict);
        Ok(Some(PackageOutcome::new(job.id.clone(), Action::Kept, verdict, Some(package.size))))
    }

    pub(super) fn accepts_unsigned(&self, job: &PackageJob) -> bool {
        job.provider.trust.check_signer(&job.id.addr, None).is_ok()
            && self.context.downloader.accepts(&Verdict::Unauthenticated)
    }
}
