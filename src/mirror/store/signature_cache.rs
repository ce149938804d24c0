//! The signatures and keys that this run has checked. A run reads the records of a provider several
//! times, and checking a signature takes much longer than reading it.

use std::collections::{BTreeSet, HashMap};
use std::fmt;
use std::sync::Arc;
use std::time::SystemTime;

use parking_lot::Mutex;

use crate::hash::Sha256Digest;
use crate::mirror::format::ChecksumsDocument;
use crate::signature::{SignatureError, Signer, SigningKey, revoked_keys, verify_detached};

type Checked = Result<Signer, SignatureError>;

/// The results by the digest of everything that was checked. Clones share them.
#[derive(Clone, Default)]
pub struct SignatureCache {
    signatures: Known<Checked>,
    revoked: Known<Arc<BTreeSet<String>>>,
}

type Known<T> = Arc<Mutex<HashMap<Sha256Digest, T>>>;

impl SignatureCache {
    /// Verifies the signature of a release with its own keys. Blocks for a few milliseconds.
    pub(crate) fn check(&self, release: &ChecksumsDocument) -> Checked {
        let (document, signature, keys) =
            (&release.shasums, &release.signature, &release.signing_keys);
        once(&self.signatures, digest(&[document, signature], keys), || {
            verify_detached(document, signature, keys, SystemTime::now())
        })
    }

    /// The fingerprints of the revoked keys in a list. Blocks for a few milliseconds.
    pub fn revoked(&self, keys: &[SigningKey]) -> Arc<BTreeSet<String>> {
        once(&self.revoked, digest(&[], keys), || Arc::new(revoked_keys(keys)))
    }
}

fn once<T: Clone>(known: &Known<T>, key: Sha256Digest, check: impl FnOnce() -> T) -> T {
    let known = || known.lock();
    if let Some(checked) = known().get(&key) {
        return checked.clone();
    }
    let checked = check();
    known().insert(key, checked.clone());
    checked
}

/// The digest of the digests of all parts, so that no part can pass for another.
fn digest(documents: &[&[u8]], keys: &[SigningKey]) -> Sha256Digest {
    let keys = keys.iter().map(|key| key.ascii_armor.as_bytes());
    let parts = documents.iter().copied().chain(keys);
    let digests: Vec<u8> = parts.flat_map(|part| Sha256Digest::compute(part).0).collect();
    Sha256Digest::compute(&digests)
}

impl fmt::Debug for SignatureCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.signatures.lock().len();
        write!(f, "{count} checked signatures")
    }
}
