//! Verifies the signatures and signers of the releases in a transfer (promise 3).

use std::sync::Arc;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::task::run_cpu_bound;
use provender_packages::provider::{PackageError, SignaturePolicy};

use crate::catalog::{ProviderRelease, VerifiedKey};
use crate::transfer::import::{CatalogImport, ImportPass, Importer};
use crate::trust::{NewKeyPolicy, TrustError, TrustPolicy, verify_release};
use crate::{Catalog, CatalogId, Entry, EntryContents};

const UNSIGNED_HINT: &str = "to get its signature, run `provender mirror ADDRESS@VERSION` for the other mirror; or take it as it is with `--accept-new-keys`, or leave it out with a `deny` block and `--config`";

impl Importer<'_> {
    /// Leaves out the unsigned versions of a provider whose key the mirror had pinned, since
    /// stripping a signature would otherwise bypass the key (promise 3). An import reports them
    /// while it stores the rest.
    pub(super) fn reject_unsigned(&self, pass: ImportPass<'_>, addition: &mut CatalogImport) {
        let CatalogImport { snapshot, incoming, merged, .. } = &*addition;
        if self.unsigned == NewKeyPolicy::Accept || snapshot.catalog.keys().is_empty() {
            return;
        }

        let is_rejected =
            |entry: &&Entry| is_unsigned(entry) && !is_unchanged(entry, &snapshot.catalog, merged);
        let rejected: Vec<_> = incoming.entries().filter(is_rejected).map(Entry::id).collect();

        if matches!(pass, ImportPass::Verify(..)) {
            return rejected.iter().for_each(|id| addition.leave_out(id));
        }

        let error =
            ErrorKind::Verification.error(TrustError::Unsigned.to_string()).hint(UNSIGNED_HINT);
        addition.fail(rejected.into_iter().map(|id| (id, error.clone())).collect());
    }

    /// Verifies the signatures of new or changed releases, or of all releases if signatures are
    /// required. Otherwise a tampered source could add packages that the publisher never signed
    /// (promise 3).
    pub(super) async fn verify_signatures(&self, addition: &mut CatalogImport) {
        let stored = Arc::clone(&addition.snapshot.catalog);
        let merged = addition.merged.clone();
        let incoming = addition.incoming.clone();
        let trust = self.trust.for_adding_to(&stored);
        let unpinned = self.trust.with_pinned_keys(&stored);
        let signatures = self.signatures;

        let verify = move |entry: &Entry, incoming: &Catalog| {
            let EntryContents::Provider(release) = entry.contents() else { return None };
            if signatures == SignaturePolicy::SourceDefault && is_unchanged(entry, &stored, &merged)
            {
                return None;
            }

            // Pinned keys do not demand a signature here, because `reject_unsigned` has already
            // applied that rule.
            let trust = if is_unsigned(entry) { &unpinned } else { &trust };

            Some((entry.id(), verify_incoming(incoming, release, &stored, trust, signatures)))
        };

        let results: Vec<_> = run_cpu_bound(move || {
            incoming.entries().filter_map(|entry| verify(entry, &incoming)).collect()
        })
        .await;

        let mut failures = Vec::new();
        for (id, result) in results {
            match result {
                Ok((release, signers)) => {
                    // What the verification has found replaces the source's claims.
                    addition.incoming.accept_verified(EntryContents::Provider(release));
                    addition.signers.insert(id, signers);
                }
                Err(error) => failures.push((id, error)),
            }
        }
        addition.fail(failures);
    }

    /// Fails unless all `signers` may add packages to `catalog`.
    pub(super) fn check_signers<'k>(
        &self,
        catalog: &Catalog,
        mut signers: impl Iterator<Item = &'k VerifiedKey>,
    ) -> Result<(), Diagnostic> {
        let CatalogId::Provider(addr) = &catalog.id else { return Ok(()) };

        let trust = self.trust.for_adding_to(catalog);
        let checked = signers.try_for_each(|key| trust.check_signer(addr, Some(key.signer())));
        checked.map_err(|error| Diagnostic::from(error).context(format!("cannot mirror `{addr}`")))
    }
}

/// Verifies a `release` of the catalog `incoming`, which is to be added to `stored`. Returns it with
/// the verdicts and dates of its signature, and its signers.
fn verify_incoming(
    incoming: &Catalog,
    release: &ProviderRelease,
    stored: &Catalog,
    trust: &TrustPolicy,
    signatures: SignaturePolicy,
) -> Result<(ProviderRelease, Vec<VerifiedKey>), Diagnostic> {
    let documents = verify_release(incoming, release, trust)?;

    let mut release = release.clone();
    let mut signers = Vec::new();
    for (platform, checksums) in documents {
        let key = VerifiedKey::from_checksums(&checksums);
        trust.check_first_key(stored, key.as_ref().map(VerifiedKey::signer))?;

        if let Some(claimed) = release.checksums.get_mut(&platform) {
            claimed.signed_at = key.as_ref().and_then(VerifiedKey::signed_at);
        }
        if let Some(package) = release.packages.get_mut(&platform) {
            package.verdict = checksums.verified.verdict();
        }
        signers.extend(key);
    }
    signers.dedup_by(|one, other| one.record() == other.record());

    // A version that is denied or held back has no packages to sign.
    if signatures == SignaturePolicy::Required && signers.is_empty() && !release.packages.is_empty()
    {
        return Err(PackageError::Unsigned.into());
    }

    Ok((release, signers))
}

fn is_unsigned(entry: &Entry) -> bool {
    entry.release().is_some_and(|release| !release.packages.is_empty())
        && entry.signing_keys().is_empty()
}

/// Whether `entry` adds neither contents nor a key to `stored`. `merged` is the planned result.
fn is_unchanged(entry: &Entry, stored: &Catalog, merged: &Catalog) -> bool {
    let id = entry.id();

    entry.signing_keys().into_iter().all(|key| stored.keys().get(key).is_some())
        && stored.get(&id).map(Entry::contents) == merged.get(&id).map(Entry::contents)
}
