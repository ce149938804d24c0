//! The signing keys that a catalog pins (promise 3).
//!
//! A key enters a catalog only as the verified signer of a package that is stored with it, and its
//! record never changes. Otherwise another mirror could name any key, and then sign with it.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;
use std::sync::Arc;
use std::time::SystemTime;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::hash::Sha256Digest;
use provender_packages::provider::ReleaseChecksums;
use provender_protocols::signature::{
    Signer, SigningKey, has_several_keys, key_user_id, verify_detached,
};

use crate::{Catalog, Entry, Overwrite, ProviderRelease};

/// A key that has signed the provider, and is therefore pinned for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PinnedKey {
    /// The primary key's fingerprint, in upper-case hex digits. Readers must not trust it.
    pub fingerprint: String,
    /// The primary key's id, in 16 upper-case hex digits.
    pub key_id: String,
    pub ascii_armor: String,
}

/// The keys of one catalog, by the digest of their armor. Only `Catalog::merge_signed` adds one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "Vec<PinnedKey>")]
pub struct PinnedKeys(BTreeMap<Sha256Digest, Arc<PinnedKey>>);

/// A key whose signature this run has verified. Its fingerprint and id come from that signature,
/// and never from what a source says about the key.
#[derive(Debug, Clone)]
pub struct VerifiedKey {
    signer: Signer,
    record: Arc<PinnedKey>,
}

impl PinnedKey {
    /// The name that the key's owner has put into it, for people. It proves nothing.
    pub fn user_id(&self) -> Option<String> {
        key_user_id(&self.ascii_armor, &self.fingerprint)
    }

    /// Identifies the key in the catalog. A renewed key has different armor, and so a different
    /// digest.
    pub fn digest(&self) -> Sha256Digest {
        Sha256Digest::compute(self.ascii_armor.as_bytes())
    }
}

impl PinnedKeys {
    /// The key that a SHA256SUMS document names as its signer.
    pub fn get(&self, digest: Sha256Digest) -> Option<&PinnedKey> {
        self.0.get(&digest).map(Arc::as_ref)
    }

    /// All keys. A renewed key appears once for each of its revisions.
    pub fn iter(&self) -> impl Iterator<Item = &PinnedKey> {
        self.0.values().map(Arc::as_ref)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The keys that `earlier` lacks.
    pub fn added_since(&self, earlier: &Self) -> impl Iterator<Item = &PinnedKey> {
        let added = self.0.iter().filter(|(digest, _)| !earlier.0.contains_key(digest));
        added.map(|(_, key)| key.as_ref())
    }
}

/// Reads the keys of a stored catalog. Of two records with the same armor, the first counts.
impl From<Vec<PinnedKey>> for PinnedKeys {
    fn from(records: Vec<PinnedKey>) -> Self {
        let records = records.into_iter().rev();
        Self(records.map(|record| (record.digest(), Arc::new(record))).collect())
    }
}

impl VerifiedKey {
    /// `signer` must be the result of verifying a signature with the key in `ascii_armor`.
    pub fn new(signer: Signer, ascii_armor: String) -> Self {
        let fingerprint = signer.fingerprint.clone();
        let key_id = signer.key_id.clone();
        Self { signer, record: Arc::new(PinnedKey { fingerprint, key_id, ascii_armor }) }
    }

    /// Finds the key that has signed `sums` among the listed keys; `None` if `sums` is unsigned. A
    /// key may be listed twice, before and after it was renewed.
    pub fn from_checksums(sums: &ReleaseChecksums) -> Option<Self> {
        let signer = sums.verified.signer()?;
        let has_signed = |key: &&SigningKey| {
            let document = sums.verified.document();
            let now = SystemTime::now();
            let found = verify_detached(document, &sums.signature, slice::from_ref(*key), now);
            found.is_ok_and(|found| {
                found.fingerprint == signer.fingerprint && found.expires_at == signer.expires_at
            })
        };

        let (last, others) = sums.signing_keys.split_last()?;
        let key = others.iter().find(has_signed).unwrap_or(last);

        // A record is known by the digest of its armor, so each key of a shared armor needs a text
        // of its own. Readers skip what precedes the block.
        let label = format!("Key {}\n", signer.fingerprint);
        let needs_label = !key.ascii_armor.starts_with(&label) && has_several_keys(key);
        let label = if needs_label { label } else { String::new() };
        Some(Self::new(signer.clone(), label + &key.ascii_armor))
    }

    pub fn signer(&self) -> &Signer {
        &self.signer
    }

    /// The date in the verified signature.
    pub fn signed_at(&self) -> Option<Timestamp> {
        Timestamp::try_from(self.signer.signed_at).ok()
    }

    pub fn record(&self) -> &PinnedKey {
        &self.record
    }
}

impl Catalog {
    /// The keys that have signed the provider's packages.
    pub fn keys(&self) -> &PinnedKeys {
        &self.keys
    }

    /// Like `merge_entry`, and pins those of `signers` that have signed a package of the resulting
    /// entry. The caller must have checked that its trust policy accepts them.
    ///
    /// Also fails with kind `Verification` if a signer would change the record of a pinned key.
    pub fn merge_signed(
        &mut self,
        entry: Entry,
        signers: &[VerifiedKey],
        overwrite: Overwrite,
    ) -> Result<(), Diagnostic> {
        for VerifiedKey { record, .. } in signers {
            self.check_record(record)?;
        }

        let id = entry.id();
        self.merge_entry(entry, overwrite)?;

        // The entry may have kept its earlier document, which another key has signed.
        let used = self.get(&id).map(Entry::signing_keys).unwrap_or_default();
        for VerifiedKey { record, .. } in signers {
            let digest = record.digest();
            if used.contains(&digest) {
                self.keys.0.entry(digest).or_insert_with(|| Arc::clone(record));
            }
        }

        Ok(())
    }

    /// Fails if the armor of `new` is pinned for another signer. One armor may hold several keys.
    fn check_record(&self, new: &PinnedKey) -> Result<(), Diagnostic> {
        match self.keys.get(new.digest()) {
            Some(pinned) if pinned != new => Err(ErrorKind::Verification
                .error(format!(
                    "key `{}` comes in the same key file as the pinned key `{}` of `{}`",
                    new.fingerprint,
                    pinned.fingerprint,
                    self.name()
                ))
                .hint("ask the publisher to provide each key in its own file")),
            Some(_) | None => Ok(()),
        }
    }

    /// This catalog without the keys that sign none of its entries, for a transfer.
    pub(crate) fn without_unused_keys(mut self) -> Self {
        let used = self.entries().flat_map(Entry::signing_keys);
        let used = used.filter_map(|digest| Some((digest, Arc::clone(self.keys.0.get(&digest)?))));

        self.keys = PinnedKeys(used.collect());
        self
    }
}

impl Entry {
    /// The keys in [`Catalog::keys`] that have signed the entry's packages, if it has any.
    pub fn signing_keys(&self) -> BTreeSet<Sha256Digest> {
        let release = self.release().filter(|release| !release.packages.is_empty());
        release.map(ProviderRelease::signing_keys).unwrap_or_default()
    }
}
