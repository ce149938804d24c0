//! Archives in a mirror that nothing proves, because `terraform providers mirror` or a person put
//! them there. They are compared with what their source announces, and not fetched again. Packages whose
//! signers are doubted are compared as well.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::MutexGuard;

use crate::address::{PackageId, ProviderAddr};
use crate::diagnostic::{Classify, ExitCode, with_causes};
use crate::fs::run_blocking;
use crate::mirror::providers::run::{MirrorRun, kept_outcome};
use crate::mirror::store::{MirrorError, PresentCheck};
use crate::provider::{PackageError, PackageMeta, Prepared, SourceError, run_largest_first};
use crate::report::{Action, PackageOutcome, Summary, package_span};
use crate::signature::Verdict;

impl MirrorRun<'_> {
    /// The outcome for a package whose source cannot be asked. An archive that is there and that
    /// nothing proves stays listed. Otherwise, this is the `failure`.
    pub(crate) async fn keep_unverified(
        &self,
        id: &PackageId,
        failure: PackageError,
    ) -> Result<PackageOutcome, PackageError> {
        let may_stay = self.request.present == PresentCheck::Size
            && matches!(failure, PackageError::Source(_))
            && failure.exit_code() != ExitCode::Verification
            && self.fetcher.accepts(&Verdict::Unauthenticated);
        if !may_stay {
            return Err(failure);
        }
        self.mark_unresponsive(id, &failure);
        let verifier = self.key_trust.verifier(self.store, &id.addr).await?;
        let (store, asked) = (self.store.clone(), id.clone());
        let kept = run_blocking(move || store.record_unverified(&asked, &verifier)).await?;
        let kept = kept.ok_or(failure)?;
        if !kept.has_release {
            tracing::warn!(
                "some archives in the mirror could not be compared with their registry; they stay listed as `unauthenticated`"
            );
        }
        Ok(kept_outcome(id.clone(), kept))
    }

    /// One registry that does not respond must not be waited for again and again.
    pub(crate) fn mark_unresponsive(&self, id: &PackageId, failure: &dyn Classify) {
        if failure.exit_code() != ExitCode::NotFound {
            self.unresponsive().insert(id.addr.clone());
        }
    }

    pub(crate) fn unresponsive(&self) -> MutexGuard<'_, BTreeSet<ProviderAddr>> {
        self.silent.lock()
    }

    /// Compares the other unproved archives of these providers with their source, so that the views list
    /// them, too. The run did not ask for them, so they are only reported if they differ or are fetched.
    /// Doubted packages are compared even if they were kept.
    pub(crate) async fn verify_unrecorded(
        &self,
        providers: &BTreeSet<ProviderAddr>,
        summary: &mut Summary,
    ) {
        let mut unverified = BTreeSet::new();
        for addr in providers {
            match self.unverified_packages(addr).await {
                Ok(found) => unverified.extend(found),
                Err(error) => tracing::info!("{error}"),
            }
        }
        for outcome in &summary.packages {
            unverified.remove(&outcome.id);
        }
        let kept = summary.packages.iter().filter(|it| it.action == Action::Kept);
        let kept = kept.map(|it| it.id.clone()).collect();
        unverified.extend(self.find_unconfirmed(providers, &kept).await);
        let prepare = |id| self.prepare_unverified(id);
        let work = async |meta, slot| Some(self.fetch(meta, slot).await);
        let outcomes =
            run_largest_first(unverified, self.request.jobs, package_span, prepare, work).await;
        let changed = outcomes.into_iter().flatten().filter(|it| it.action != Action::Kept);
        let changed: BTreeMap<_, _> = changed.map(|it| (it.id.clone(), it)).collect();
        summary.packages.retain(|it| !changed.contains_key(&it.id));
        summary.packages.extend(changed.into_values());
    }

    async fn unverified_packages(
        &self,
        addr: &ProviderAddr,
    ) -> Result<Vec<PackageId>, MirrorError> {
        let (store, verifier) =
            (self.store.clone(), self.key_trust.verifier(self.store, addr).await?);
        run_blocking(move || store.unverified_archives(&verifier)).await
    }

    async fn prepare_unverified(
        &self,
        id: PackageId,
    ) -> Prepared<Box<PackageMeta>, Option<PackageOutcome>> {
        let is_silent = self.unresponsive().contains(&id.addr);
        let prepared = if is_silent {
            let failure = PackageError::Source(SourceError::Offline);
            self.keep_unverified(&id, failure).await.map(Prepared::Done)
        } else {
            self.keep_or_query(&id).await
        };
        match prepared {
            Ok(Prepared::Work { work, size: weight }) => Prepared::Work { work, size: weight },
            Ok(Prepared::Done(outcome)) => Prepared::Done(Some(outcome)),
            Err(failure) if failure.exit_code() == ExitCode::Verification => {
                Prepared::Done(Some(self.failed(id, failure)))
            }
            Err(failure) => {
                if !is_silent {
                    let reason = with_causes(&failure);
                    tracing::warn!("nothing proves {id}: {reason}");
                }
                if self.is_checked() {
                    self.mismatched().insert(id);
                }
                Prepared::Done(None)
            }
        }
    }
}
