//! Trust in signing keys: a provider has to be signed by a key that has signed it before. The first
//! key that a mirror sees is trusted.
//!
//! An attacker who has taken over a registry can list a key of their own and sign with it. The keys
//! that this machine remembers, the user's list (`--keys`) and the records of earlier versions
//! reveal that.
//!
//! Attacks and answers:
//! - no key is listed, or a mirror has no signatures: a provider that is known to be signed needs a
//!   signature, unless the signed document of the version is in the mirror and lists the package;
//! - a publisher does not sign, and a stranger adds a release with a signature of their own, so that all
//!   others seem to lack one: a first key from another mirror needs the user's consent, and a run that
//!   finds such a release in its own mirror fails and leaves the views as they are;
//! - a key is only listed at first, and signs later: newly listed keys are reported, and are
//!   trusted only after a package that they signed was accepted; a package that only such a key has
//!   signed needs the user's consent (`--accept-new-keys`);
//! - a revoked key is listed without its revocation: revocations are permanent, whatever the user
//!   accepts;
//! - a new key has the id of an old one: fingerprints are compared;
//! - a hostile key is in the records of a mirror that was copied here, or that `--from` names:
//!   such keys are used to check that mirror, but are never remembered. Only what a registry says
//!   in this run is remembered;
//! - somebody adds a key to the user's list, or once answered in the registry's place so that this
//!   machine remembers one: neither list learns from the other, and what a list says about a provider
//!   is only extended with the user's consent;
//! - a record was made unreadable, so that the provider looks new: this is an error, not a first
//!   use;
//! - two versions have different keys in the very first run: both keys are accepted and recorded,
//!   because neither is earlier;
//! - two machines fill a new mirror at the same time, and only one of them gets the publisher's
//!   packages: before a run stores a package, it compares the key with those of packages that other
//!   runs have stored since it began;
//! - a package was exchanged in a mirror that is filled by a new machine each time: keys that the run
//!   learns count at once, and the registry is asked about packages that others have signed.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::address::{PackageId, ProviderAddr};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::run_blocking;
use crate::http::SingleFlightCache;
use crate::mirror::providers::run::registry_sums;
use crate::mirror::store::{MirrorError, MirrorLock, MirrorStore, ProviderVerifier, TrustPolicy};
use crate::provider::{
    PackageError, PackageMeta, ReleaseChecksums, SignatureRequirement, add_for_new_providers,
    add_signers, today,
};
use crate::signature::{KnownSigners, KnownSignersFile, fingerprints};

/// What to do about a key that has not signed the provider before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NewKeyPolicy {
    /// The package is rejected.
    Refuse,
    /// The package is accepted, and the key is remembered (`--accept-new-keys`).
    Accept,
}

/// The files that record which keys have signed packages.
#[derive(Debug, Clone, Default)]
pub(crate) struct SignerFiles {
    /// This machine's list.
    pub remembered: Option<KnownSignersFile>,
    /// The user's list (`--keys`).
    pub named: Option<KnownSignersFile>,
}

/// What was known about each provider at the start of the run, and what the run has learned since.
#[derive(Debug)]
pub(crate) struct KeyTrust {
    verifier: SingleFlightCache<ProviderAddr, ProviderVerifier>,
    learnt: Mutex<KnownSigners>,
    /// The providers of which this run has stored packages, with the key that signed them, if any.
    stored: Mutex<BTreeSet<(ProviderAddr, Option<String>)>>,
    /// The providers of which a package was refused because of its key.
    refused: Mutex<BTreeSet<ProviderAddr>>,
}

impl Default for KeyTrust {
    fn default() -> Self {
        let (learnt, stored, refused) = Default::default();
        Self { verifier: SingleFlightCache::default(), learnt, stored, refused }
    }
}

impl KeyTrust {
    /// What the records of a provider proved before this run.
    pub(crate) async fn verifier(
        &self,
        store: &MirrorStore,
        addr: &ProviderAddr,
    ) -> Result<Arc<ProviderVerifier>, MirrorError> {
        let read = || {
            let (store, addr) = (store.clone(), addr.clone());
            run_blocking(move || store.verifier(&addr))
        };
        self.verifier.get_or_try_init(addr.clone(), read).await
    }

    /// Frees the memory of what was known at the start.
    pub(crate) fn drop_verifier(&self) {
        self.verifier.clear();
    }

    /// Rejects a package that lacks a required signature, or whose signer is not trusted for the
    /// provider. Every package is checked before it is downloaded.
    ///
    /// If this machine cannot remember keys at all, that is only a warning.
    pub(crate) async fn check(
        &self,
        store: &MirrorStore,
        meta: &PackageMeta,
        new_keys: NewKeyPolicy,
    ) -> Result<(), PackageError> {
        let (addr, sums) = (&meta.id.addr, meta.shasums());
        let verifier = self.verifier(store, addr).await?;
        let known = verifier.signers();
        let verified = validate_signer(&verifier, &known, meta, new_keys).await;
        let has_conflicting_signers = match &verified {
            Err(PackageError::Unsigned(SignatureRequirement::SignedInMirror(_))) => sums.is_some(),
            other => matches!(other, Err(PackageError::ChangedKey(_))),
        };
        if has_conflicting_signers {
            self.refused.lock().insert(addr.clone());
        }
        verified?;
        let Some(sums) = sums.filter(|_| !known.is_empty()) else {
            return Ok(());
        };
        let seen = verifier.seen_keys();
        let is_new = |key: &String| !known.contains(key) && !seen.contains(key);
        let listed = fingerprints(&sums.signing_keys).into_iter();
        for key in listed.filter(|key| is_new(key) && Some(key) != signer_of(Some(sums))) {
            tracing::warn!(
                "the source of `{addr}` lists a new signing key, `{key}`; packages that it signs need `--accept-new-keys`"
            );
        }
        Ok(())
    }

    /// Checks a package again before it is stored, by what other processes have stored by now. The lock
    /// keeps them from adding more. This run reads their records once for each key.
    pub(crate) async fn recheck(
        &self,
        _lock: &MirrorLock,
        store: &MirrorStore,
        meta: &PackageMeta,
        new_keys: NewKeyPolicy,
    ) -> Result<(), PackageError> {
        let (id, signer) = (&meta.id, signer_of(meta.shasums()));
        if self.stored().contains(&(id.addr.clone(), signer.cloned())) {
            return Ok(());
        }
        let (now, addr) = (store.clone(), id.addr.clone());
        let read = move || {
            let verifier = now.reload_verifier(&addr)?;
            Ok::<_, MirrorError>((verifier.signers(), Arc::new(verifier)))
        };
        let (mut known, verifier) = run_blocking(read).await?;
        for (_, own) in self.stored().iter().filter(|(addr, _)| *addr == id.addr) {
            own.as_ref().map(|own| known.remove(own));
        }
        if known.is_empty() && signer.is_none() {
            return Ok(());
        }
        validate_signer(&verifier, &known, meta, new_keys).await
    }

    /// Notes who signed a package that this run has stored.
    pub(crate) fn record_stored(&self, addr: &ProviderAddr, sums: Option<&ReleaseChecksums>) {
        self.stored().insert((addr.clone(), signer_of(sums).cloned()));
    }

    fn stored(&self) -> MutexGuard<'_, BTreeSet<(ProviderAddr, Option<String>)>> {
        self.stored.lock()
    }

    /// Records the key that signed the `sums` of a provider's registry.
    pub(crate) fn record_signer(
        &self,
        store: &MirrorStore,
        addr: &ProviderAddr,
        sums: &ReleaseChecksums,
    ) {
        if let Some(signer) = sums.verified.signer() {
            let revoked = store.trust_policy().signatures.revoked(&sums.signing_keys);
            let (mut learnt, today) = (self.learnt(), today());
            learnt.add(addr, [signer.fingerprint.clone()], &today);
            learnt.revoke(BTreeSet::clone(&revoked), &today);
        }
    }

    /// The rules of the store, with the signers of a provider that this run has accepted.
    pub(crate) fn rules(&self, store: &MirrorStore, addr: &ProviderAddr) -> TrustPolicy {
        store.trust_policy().with_accepted_keys(addr, self.recorded_signers(addr).into_iter())
    }

    /// The keys with which a registry has signed a provider in this run.
    pub(crate) fn recorded_signers(&self, addr: &ProviderAddr) -> BTreeSet<String> {
        self.learnt().fingerprints(addr)
    }

    /// Whether this machine did not know who signs a provider, and other keys have signed it in the
    /// mirror than those that the run has learned.
    pub(crate) async fn has_unconfirmed_signers(
        &self,
        store: &MirrorStore,
        addr: &ProviderAddr,
    ) -> Result<bool, MirrorError> {
        let learnt = self.recorded_signers(addr);
        if learnt.is_empty() || !store.trust_policy().allowed_signers(addr).is_empty() {
            return Ok(false);
        }
        let verifier = self.verifier(store, addr).await?;
        Ok(!run_blocking(move || verifier.signers()).await.is_subset(&learnt))
    }

    /// Whether only the mirror itself vouches for the keys in its records, and the source uses another one, or none.
    /// Either can be forged, so the run lists neither.
    pub(crate) fn has_conflicting_signers(&self, store: &MirrorStore, addr: &ProviderAddr) -> bool {
        self.refused.lock().contains(addr)
            && self.rules(store, addr).allowed_signers(addr).is_empty()
            && !self.stored().iter().any(|(stored, _)| stored == addr)
    }

    /// Saves what the run has learned. Further keys of a provider that a list already has are added
    /// only if the user accepts `new_keys`.
    pub(crate) async fn save(
        &self,
        files: &SignerFiles,
        new_keys: NewKeyPolicy,
    ) -> Result<(), Diagnostic> {
        let mut learnt = self.learnt().clone();
        // Otherwise the next run would know the key that this one has refused, and accept it.
        for addr in self.refused.lock().iter() {
            learnt.remove(addr);
        }
        let save = async |file: &KnownSignersFile| match new_keys {
            NewKeyPolicy::Accept => add_signers(file, &learnt).await,
            NewKeyPolicy::Refuse => add_for_new_providers(file, learnt.clone()).await,
        };
        if let Some(file) = &files.remembered
            && let Err(error) = save(file).await
        {
            tracing::warn!("cannot save the signing keys: {error}");
        }
        match &files.named {
            Some(file) => save(file).await,
            None => Ok(()),
        }
    }

    fn learnt(&self) -> MutexGuard<'_, KnownSigners> {
        self.learnt.lock()
    }
}

fn signer_of(sums: Option<&ReleaseChecksums>) -> Option<&String> {
    sums?.verified.signer().map(|signer| &signer.fingerprint)
}

/// Rejects a package by its signer. `known` are the keys that have signed the provider.
async fn validate_signer(
    verifier: &Arc<ProviderVerifier>,
    known: &BTreeSet<String>,
    meta: &PackageMeta,
    new_keys: NewKeyPolicy,
) -> Result<(), PackageError> {
    let Some(signer) = signer_of(meta.shasums()) else {
        return check_unsigned(Arc::clone(verifier), meta.id.clone()).await;
    };
    if verifier.is_revoked(signer) {
        // Even if the registry still lists the key.
        let message = format!("the package is signed by key `{signer}`, which was revoked");
        let hint = "do not use this release; ask the publisher to sign it again, or choose another version";
        return Err(PackageError::RevokedKey(ExitCode::Verification.error(message).hint(hint)));
    }
    if known.contains(signer) || new_keys == NewKeyPolicy::Accept {
        return Ok(());
    }
    let is_only_recorded = !known.is_empty() && !verifier.has_known_signers();

    let (verifier, is_of_registry) = (Arc::clone(verifier), registry_sums(meta).is_some());
    let may_be_first = move || is_of_registry || !verifier.is_published_unsigned();
    if known.is_empty() && run_blocking(may_be_first).await {
        return Ok(());
    }
    let known: Vec<String> = known.iter().map(|key| format!("`{key}`")).collect();
    let known = if known.is_empty() { "no key".to_owned() } else { known.join(", ") };
    let error = ExitCode::Verification.error(format!(
        "the package is signed by key `{signer}`, but this provider is known to use {known}"
    ));
    let doubt = "this machine knows that key only from the mirror, so either key can be forged; pass the publisher's keys with `--keys FILE`";
    let accept = "if the publisher changed keys, confirm the new key through a channel other than this registry, then run the command again with `--accept-new-keys`";
    Err(PackageError::ChangedKey(error.with_hints(is_only_recorded.then_some(doubt)).hint(accept)))
}

/// Rejects an unsigned package if it needs a signature and the mirror does not already prove it.
/// Its bytes are compared later.
async fn check_unsigned(
    verifier: Arc<ProviderVerifier>,
    id: PackageId,
) -> Result<(), PackageError> {
    run_blocking(move || {
        if !verifier.is_signed() || verifier.expected_digest(&id).is_ok() {
            return Ok(());
        }
        let version = verifier.unconfirmed_signature().cloned();
        let demand =
            version.map_or(SignatureRequirement::KnownSigned, SignatureRequirement::SignedInMirror);
        Err(PackageError::Unsigned(demand))
    })
    .await
}
