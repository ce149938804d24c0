//! Packages in a mirror that are signed by a key of which this machine does not know whether the
//! publisher has it. Their registry is asked.
//!
//! Attack and answer: somebody exchanges a package in a mirror that a new machine fills each time, so
//! that no machine ever remembers the publisher's key. As soon as a run has learned one from the
//! registry, it doubts all packages of the provider that other keys have signed.

use std::collections::BTreeSet;

use parking_lot::MutexGuard;

use crate::address::{PackageId, ProviderAddr};
use crate::diagnostic::{Classify, ExitCode};
use crate::fs::run_blocking;
use crate::mirror::providers::run::{MirrorRun, registry_sums, release_metadata};
use crate::mirror::store::{KeptPackage, MirrorError, MirrorStore};
use crate::provider::PackageError;

impl MirrorRun<'_> {
    /// Whether the registry names the same signer as the record of a kept package. It is asked if the
    /// package is doubted, or if the user's list does not have the provider yet, and about each key
    /// only until it has named it.
    pub(crate) async fn is_confirmed(&self, id: &PackageId) -> Result<bool, PackageError> {
        let signers = &self.request.signers;
        let is_unlisted = signers.named.is_some()
            && self.store.trust_policy().named.fingerprints(&id.addr).is_empty();
        if !is_unlisted && !self.doubted().contains(id) {
            return Ok(true);
        }
        let (verifier, asked) = (self.key_trust.verifier(self.store, &id.addr).await?, id.clone());
        let signer = run_blocking(move || verifier.package_signer(&asked)).await;
        let learnt = self.key_trust.recorded_signers(&id.addr);
        if signer.as_ref().is_some_and(|it| learnt.contains(it)) {
            return Ok(true);
        }
        let meta = match self.fetch_metadata(id).await {
            // A mirror also keeps what its registry has withdrawn.
            Err(failure) if failure.exit_code() == ExitCode::NotFound => return Ok(true),
            offered => offered?,
        };
        self.check_signer(&meta).await?;
        self.record_signer(&meta);
        let of_registry = registry_sums(&meta).map(|it| it.verified.signer());
        // Another mirror cannot confirm a signer.
        Ok(of_registry.is_none_or(|it| it.map(|it| &it.fingerprint) == signer.as_ref()))
    }

    /// Whether the record of a kept package has what its registry says now (`--check`). Nothing signs the protocols
    /// or all parts of a key and a signature, but a change to them can make clients refuse the package.
    pub(crate) async fn is_entry_current(&self, id: &PackageId) -> Result<bool, PackageError> {
        let may_ask = self.is_checked() && !self.unresponsive().contains(&id.addr);
        if !may_ask || self.source.local_package_meta(id).await.is_some() {
            return Ok(true);
        }
        let meta = match self.source.package_meta(id).await {
            Ok(meta) => meta,
            // A mirror also keeps what its registry has withdrawn, and can be checked without a network.
            Err(error) => {
                tracing::info!("cannot compare the record of {id} with its registry: {error}");
                self.mark_unresponsive(id, &error);
                return Ok(true);
            }
        };
        let verifier = self.key_trust.verifier(self.store, &id.addr).await?;
        let (id, offer) = (id.clone(), release_metadata(&meta));
        Ok(run_blocking(move || !offer.corrects(&id, &verifier)).await)
    }

    /// Whether the mirror from which this one is filled has no other package than the kept one, and no
    /// signature that the kept one lacks.
    pub(crate) async fn is_same_in_other_mirror(
        &self,
        id: &PackageId,
        kept: &KeptPackage,
    ) -> Result<bool, PackageError> {
        let Some(theirs) = self.source.local_package_meta(id).await else {
            return Ok(true);
        };
        if !kept.has_release && theirs.shasums().is_some() {
            return Ok(false);
        }
        let (verifier, asked) = (self.key_trust.verifier(self.store, &id.addr).await?, id.clone());
        let own = run_blocking(move || verifier.expected_digest(&asked).ok().flatten()).await;
        Ok(own.is_none() || theirs.announced_digest().is_none_or(|it| Some(it) == own))
    }

    /// Learns who signs a provider that is new to this machine, if the run has not fetched any package of
    /// it. Otherwise, the records in the mirror would only confirm each other.
    async fn ask_for_signer(&self, addr: &ProviderAddr, kept: &BTreeSet<PackageId>) {
        let is_known = !self.store.trust_policy().allowed_signers(addr).is_empty()
            || !self.key_trust.recorded_signers(addr).is_empty();
        let Some(id) = kept.iter().rfind(|id| id.addr == *addr && !is_known) else { return };
        match self.source.package_meta(id).await {
            Ok(meta) => self.record_signer(&meta),
            Err(error) => tracing::info!("cannot find out who signs `{addr}`: {error}"),
        }
    }

    /// The mirror with the rules for hidden packages that come back: they need a key that this machine
    /// knows, or else the one with which the source signs the package `asked`.
    pub(crate) async fn store_for_restore(
        &self,
        addr: &ProviderAddr,
        asked: Option<&PackageId>,
    ) -> MirrorStore {
        let mut rules = self.key_trust.rules(self.store, addr).strict();
        if let Some(id) = asked.filter(|_| rules.allowed_signers(addr).is_empty())
            && let Ok(meta) = self.source.package_meta(id).await
        {
            let signer = meta.shasums().and_then(|it| it.verified.signer());
            rules =
                rules.with_accepted_keys(addr, signer.map(|it| it.fingerprint.clone()).into_iter());
        }
        self.store.clone().with_trust_policy(rules.into())
    }

    /// Finds the doubted packages of these providers, of which the run has `kept` some.
    pub(crate) async fn find_unconfirmed(
        &self,
        providers: &BTreeSet<ProviderAddr>,
        kept: &BTreeSet<PackageId>,
    ) -> BTreeSet<PackageId> {
        for addr in providers {
            self.ask_for_signer(addr, kept).await;
            match self.doubted_of(addr).await {
                Ok(found) => self.doubted().extend(found),
                Err(error) => tracing::info!("{error}"),
            }
        }
        self.doubted().clone()
    }

    /// The packages of a provider that is new to this machine, if their signer is not one that the run
    /// has learned.
    async fn doubted_of(&self, addr: &ProviderAddr) -> Result<Vec<PackageId>, MirrorError> {
        if !self.key_trust.has_unconfirmed_signers(self.store, addr).await? {
            return Ok(Vec::new());
        }
        let (learnt, store) = (self.key_trust.recorded_signers(addr), self.store.clone());
        let verifier = self.key_trust.verifier(self.store, addr).await?;
        let is_there = move |id: &PackageId| store.has_archive(id);
        run_blocking(move || {
            Ok(verifier.signed_by_others(&learnt).into_iter().filter(is_there).collect())
        })
        .await
    }

    fn doubted(&self) -> MutexGuard<'_, BTreeSet<PackageId>> {
        self.doubted.lock()
    }
}
