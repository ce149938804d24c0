//! Archives in a mirror that nothing proves, because `terraform providers mirror` or a person put
//! them there. They are compared with what their source announces, and not fetched again. Packages whose
//! signers are doubted are compared as well.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::MutexGuard;

use crate::address::ProviderAddr;
use crate::document::{PackageId, Verdict};
use crate::failure::{Classify, ExitCode, with_causes};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::mirror::run::{Run, kept_outcome};
use crate::ops::packages::pipeline::{Prepared, heaviest_first};
use crate::ops::spans::package_span;
use crate::ops::{Action, PackageFailure, PackageOutcome, Summary};
use crate::source::{PackageMeta, SourceError};
use crate::store::{MirrorError, PresentCheck};

impl Run<'_> {
    /// The outcome for a package whose source cannot be asked. An archive that is there and that
    /// nothing proves stays listed. Otherwise, this is the `failure`.
    pub(super) async fn keep_unproved(
        &self,
        id: &PackageId,
        failure: PackageFailure,
    ) -> Result<PackageOutcome, PackageFailure> {
        let may_stay = self.request.present == PresentCheck::Size
            && matches!(failure, PackageFailure::Source(_))
            && failure.exit_code() != ExitCode::Verification
            && self.fetcher.accepts(&Verdict::Unauthenticated);
        if !may_stay {
            return Err(failure);
        }
        self.note_silence(id, &failure);
        let proofs = self.key_trust.proofs(self.store, &id.addr).await?;
        let (store, asked) = (self.store.clone(), id.clone());
        let kept = on_blocking_pool(move || store.record_unproved(&asked, &proofs)).await?;
        let kept = kept.ok_or(failure)?;
        if !kept.has_release {
            tracing::warn!(
                "some archives in the mirror could not be compared with their registry; they stay listed as `unauthenticated`"
            );
        }
        Ok(kept_outcome(id.clone(), kept))
    }

    /// One registry that does not respond must not be waited for again and again.
    pub(super) fn note_silence(&self, id: &PackageId, failure: &dyn Classify) {
        if failure.exit_code() != ExitCode::NotFound {
            self.silent().insert(id.addr.clone());
        }
    }

    pub(super) fn silent(&self) -> MutexGuard<'_, BTreeSet<ProviderAddr>> {
        self.silent.lock()
    }

    /// Compares the other unproved archives of these providers with their source, so that the views list
    /// them, too. The run did not ask for them, so they are only reported if they differ or are fetched.
    /// Doubted packages are compared even if they were kept.
    pub(super) async fn prove_unrecorded(
        &self,
        providers: &BTreeSet<ProviderAddr>,
        summary: &mut Summary,
    ) {
        let mut unproved = BTreeSet::new();
        for addr in providers {
            match self.unproved_of(addr).await {
                Ok(found) => unproved.extend(found),
                Err(error) => tracing::info!("{error}"),
            }
        }
        for outcome in &summary.packages {
            unproved.remove(&outcome.id);
        }
        let kept = summary.packages.iter().filter(|it| it.action == Action::Kept);
        let kept = kept.map(|it| it.id.clone()).collect();
        unproved.extend(self.doubt(providers, &kept).await);
        let prepare = |id| self.prepare_unproved(id);
        let work = async |meta, slot| Some(self.fetch(meta, slot).await);
        let outcomes =
            heaviest_first(unproved, self.request.jobs, package_span, prepare, work).await;
        let changed = outcomes.into_iter().flatten().filter(|it| it.action != Action::Kept);
        let changed: BTreeMap<_, _> = changed.map(|it| (it.id.clone(), it)).collect();
        summary.packages.retain(|it| !changed.contains_key(&it.id));
        summary.packages.extend(changed.into_values());
    }

    async fn unproved_of(&self, addr: &ProviderAddr) -> Result<Vec<PackageId>, MirrorError> {
        let (store, proofs) = (self.store.clone(), self.key_trust.proofs(self.store, addr).await?);
        on_blocking_pool(move || store.unproved(&proofs)).await
    }

    async fn prepare_unproved(
        &self,
        id: PackageId,
    ) -> Prepared<Box<PackageMeta>, Option<PackageOutcome>> {
        let is_silent = self.silent().contains(&id.addr);
        let prepared = if is_silent {
            let failure = PackageFailure::Source(SourceError::Offline);
            self.keep_unproved(&id, failure).await.map(Prepared::Done)
        } else {
            self.keep_or_ask(&id).await
        };
        match prepared {
            Ok(Prepared::Work { work, weight }) => Prepared::Work { work, weight },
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
                    self.disproved().insert(id);
                }
                Prepared::Done(None)
            }
        }
    }
}
