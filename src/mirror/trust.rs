//! Which keys may sign a provider in a mirror (promise 3), and the offline check of a catalog's
//! signatures.
//!
//! An attacker who takes over a registry can list a new key and sign with it. So a mirror pins the
//! first key of a provider, and any other one needs the user's consent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::SystemTime;

use provender_foundation::address::{Platform, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Classification, Classify, Diagnostic, ErrorKind};
use provender_foundation::hash::Sha256Digest;
use provender_packages::context::{PackageSources, RunContext};
use provender_packages::provider::ReleaseChecksums;
use provender_protocols::signature::{
    ExpiredKeyPolicy, FilenamePolicy, GpgEnforcement, KnownSigners, KnownSignersFile, Shasums,
    ShasumsError, SignatureError, Signer, SignerFiles, SigningKey, SigningPolicy, Verdict,
    VerifiedChecksums,
};

use crate::catalog::{Checksums, ProviderRelease};
use crate::{Catalog, CatalogId, Entry, EntryContents};

/// What to do about a key that has not signed the provider before.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum NewKeyPolicy {
    #[default]
    Refuse,
    /// Accept and pin the key, as `--accept-new-keys` requests.
    Accept,
}

/// The rules that decide which keys may sign a provider, and whether it needs a signature.
///
/// A command creates the policy with [`Self::load`], from the user's settings and key files.
/// [`Self::with_pinned_keys`] or [`Self::for_adding_to`] then narrows it to one provider's catalog.
/// A catalog contributes only its pinned keys, and cannot override `--keys` or a revocation.
#[derive(Debug, Clone, Default)]
pub struct TrustPolicy {
    /// The accepted names for archives in SHA256SUMS.
    pub names: FilenamePolicy,
    /// The fingerprints of the keys whose revocation this machine has seen.
    pub revoked: BTreeSet<String>,
    /// The fingerprints of the keys in one provider's catalog; see [`Self::with_pinned_keys`].
    pub pinned: BTreeSet<String>,
    /// The user's list (`--keys`). Its providers must be signed, and by no other keys.
    pub named: KnownSigners,
    /// Whether every package must be signed; see [`Self::for_adding_to`].
    pub is_strict: bool,
    pub new_keys: NewKeyPolicy,
    pub expired_keys: ExpiredKeyPolicy,
    /// Whether OpenTofu's registry may omit signatures.
    pub enforcement: GpgEnforcement,
}

/// Why a release is not trusted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TrustError {
    #[error("the package is not signed, and packages of this provider must be signed")]
    Unsigned,
    #[error(
        "the package is signed by key `{got}`, but this provider is known to use `{}`",
        known.join("`, `")
    )]
    NewKey { got: String, known: Vec<String> },
    #[error("the package is signed by key `{got}`, but this provider is known to use no key")]
    FirstKey { got: String },
    #[error("the package is signed by key `{fingerprint}`, which was revoked")]
    Revoked { fingerprint: String },
    #[error("the package is signed by key `{key_id}`, which has expired")]
    Expired { key_id: String },
    #[error("the SHA256SUMS document in the catalog is not authentic")]
    Signature(#[source] SignatureError),
    /// The catalog claims a signature, but lacks the key or misnames it.
    #[error("the catalog does not have the key that signed the version")]
    MissingKey,
    #[error("the catalog has a separate SHA256SUMS that is unsigned, or lists several files")]
    NotSeparate,
    #[error(transparent)]
    Unlisted(#[from] ShasumsError),
    #[error("the publisher lists SHA-256 `{listed}` for `{}`, but the catalog has `{got}`", filename.escape_debug())]
    Digest { filename: String, listed: Sha256Digest, got: Sha256Digest },
}

impl TrustError {
    /// Whether the catalog contradicts itself, so that no policy accepts it.
    fn is_contradiction(&self) -> bool {
        matches!(
            self,
            Self::Signature(_)
                | Self::MissingKey
                | Self::NotSeparate
                | Self::Unlisted(_)
                | Self::Digest { .. }
        )
    }
}

impl Classify for TrustError {
    fn classify(&self) -> Classification {
        ErrorKind::Verification.hint(match self {
            // An unusual name is no sign of damage. The operator may have allowed it, and the client can.
            Self::Unlisted(error @ ShasumsError::FilenameMismatch { .. }) => return error.classify(),
            Self::Unsigned => {
                "use a source that passes the signature on; if the registry itself no longer has one, ask the publisher why"
            }
            Self::NewKey { .. } | Self::FirstKey { .. } => {
                "if the publisher changed keys, confirm the new key through a channel other than this registry, then add `--accept-new-keys` to the command that fills the mirror"
            }
            Self::Revoked { .. } => {
                "do not use this release; ask the publisher to sign it again, or choose another version"
            }
            Self::Expired { .. } => {
                "ask the publisher to renew the key, or accept the expired one with `--expired-keys warn`"
            }
            Self::Signature(_) | Self::MissingKey | Self::NotSeparate | Self::Unlisted(_) | Self::Digest { .. } => {
                "the mirror is damaged or was changed; after finding the cause, its operator can run `provender mirror verify --mirror MIRROR --fix`"
            }
        })
    }
}

impl TrustPolicy {
    /// Loads the trust policy for `tool` from the run's settings and the key `files`.
    ///
    /// Fails if one of `files` cannot be read.
    pub fn load(
        context: &RunContext<'_>,
        tool: Tool,
        files: &SignerFiles,
    ) -> Result<Self, Diagnostic> {
        let named = files.named.as_ref().map(KnownSignersFile::read).transpose()?;

        Ok(Self {
            names: context.settings.file_names,
            revoked: files.read_revoked()?,
            named: named.unwrap_or_default(),
            expired_keys: context.expired_keys(tool),
            enforcement: context.enforcement(),
            ..Self::default()
        })
    }

    /// The rules for the mirrors that `sources` read.
    pub(crate) fn for_sources(sources: &PackageSources) -> Self {
        Self {
            names: sources.file_names,
            revoked: sources.revocations.fingerprints(),
            expired_keys: sources.expired_keys,
            enforcement: sources.enforcement,
            ..Self::default()
        }
    }

    /// The fingerprints of the keys that may sign a provider; empty if any key may.
    pub(crate) fn allowed_signers(&self, addr: &ProviderAddr) -> BTreeSet<String> {
        let named = self.named.fingerprints(addr);
        if named.is_empty() { self.pinned.clone() } else { named }
    }

    /// Whether the provider's packages must be signed.
    pub(crate) fn requires_signature(&self, addr: &ProviderAddr) -> bool {
        self.is_strict
            || !self.named.fingerprints(addr).is_empty()
            || self.enforcement.applies_to(addr.hostname())
    }

    /// Decides whether `signer` may sign a provider. `None` stands for a package without signature.
    pub fn check_signer(
        &self,
        addr: &ProviderAddr,
        signer: Option<&Signer>,
    ) -> Result<(), TrustError> {
        let Some(Signer { fingerprint, key_id, expired, .. }) = signer else {
            return if self.requires_signature(addr) { Err(TrustError::Unsigned) } else { Ok(()) };
        };

        self.check_key(addr, fingerprint)?;
        if expired.is_some() && self.expired_keys == ExpiredKeyPolicy::Reject {
            return Err(TrustError::Expired { key_id: key_id.clone() });
        }

        Ok(())
    }

    /// Decides whether the key with this `fingerprint` may sign a provider, if it has not expired.
    pub fn check_key(&self, addr: &ProviderAddr, fingerprint: &str) -> Result<(), TrustError> {
        if self.revoked.iter().chain(self.named.revoked()).any(|revoked| revoked == fingerprint) {
            return Err(TrustError::Revoked { fingerprint: fingerprint.to_owned() });
        }

        let known = self.allowed_signers(addr);
        let is_new = !known.is_empty() && !known.contains(fingerprint);
        if is_new && self.new_keys == NewKeyPolicy::Refuse {
            let known = known.into_iter().collect();
            return Err(TrustError::NewKey { got: fingerprint.to_owned(), known });
        }

        Ok(())
    }

    /// Decides whether another mirror may bring the first key of a provider whose registry has
    /// listed none. Once a key is pinned, `catalog` refuses the publisher's unsigned releases.
    pub(crate) fn check_first_key(
        &self,
        catalog: &Catalog,
        signer: Option<&Signer>,
    ) -> Result<(), TrustError> {
        let (CatalogId::Provider(addr), Some(signer)) = (&catalog.id, signer) else {
            return Ok(());
        };

        let is_new = catalog.keys().is_empty()
            && self.allowed_signers(addr).is_empty()
            && catalog.releases().any(ProviderRelease::has_checksums);
        if is_new && self.new_keys == NewKeyPolicy::Refuse {
            return Err(TrustError::FirstKey { got: signer.fingerprint.clone() });
        }

        Ok(())
    }

    /// The rules for verifying the contents of a trusted `catalog`: its pinned keys may sign,
    /// unless `--keys` names others. The result applies only to the catalog's provider.
    #[must_use]
    pub fn with_pinned_keys(&self, catalog: &Catalog) -> Self {
        let CatalogId::Provider(addr) = &catalog.id else { return self.clone() };

        Self {
            revoked: self.revoked.clone(),
            pinned: catalog.keys().iter().map(|key| key.fingerprint.clone()).collect(),
            named: self.named.for_provider(addr),
            ..*self
        }
    }

    /// The rules for adding to `catalog`. Once it has pinned keys, every new package must be
    /// signed.
    #[must_use]
    pub fn for_adding_to(&self, catalog: &Catalog) -> Self {
        Self { is_strict: !catalog.keys().is_empty(), ..self.with_pinned_keys(catalog) }
    }
}

/// The verified SHA256SUMS of each package of a release; empty if it has none. The packages share a
/// joint document.
pub(crate) type ChecksumsByPlatform = BTreeMap<Platform, Arc<ReleaseChecksums>>;

/// Checks a release of a provider's `catalog` offline: each signature, its signer, and that a signed
/// document lists the digest of every package. Reads no package, and blocks for a few milliseconds
/// for each document.
pub(crate) fn verify_release(
    catalog: &Catalog,
    release: &ProviderRelease,
    policy: &TrustPolicy,
) -> Result<ChecksumsByPlatform, TrustError> {
    let mut verified = BTreeMap::new();
    let CatalogId::Provider(addr) = &catalog.id else { return Ok(verified) };

    let verify = |checksums: &Checksums| {
        let checksums = verify_checksums(catalog, addr, release, checksums)?;
        policy.check_signer(addr, checksums.verified.signer())?;
        Ok::<_, TrustError>(Arc::new(checksums))
    };
    let joint = release.checksums_for(None).map(verify).transpose()?;

    for (platform, package) in &release.packages {
        let checksums = match &joint {
            Some(joint) => Some(Arc::clone(joint)),
            None => release.checksums_for(platform).map(verify).transpose()?,
        };
        if checksums.as_ref().is_none_or(|checksums| checksums.verified.signer().is_none()) {
            policy.check_signer(addr, None)?;
            if matches!(package.verdict, Verdict::Signed { .. }) {
                return Err(TrustError::MissingKey);
            }
        }

        let Some(checksums) = checksums else { continue };
        let id = release.package_id(addr, platform);
        let listed = checksums.parsed.digest_for(&id, &package.filename, policy.names)?;
        if listed != package.sha256 {
            let filename = package.filename.clone();
            return Err(TrustError::Digest { filename, listed, got: package.sha256 });
        }
        verified.insert(platform.clone(), checksums);
    }

    Ok(verified)
}

/// Fails if one of the `entries` contradicts its own signed document, regardless of the signer.
/// Blocks like [`verify_release`].
pub(super) fn check_consistency<'e>(
    catalog: &Catalog,
    entries: impl IntoIterator<Item = &'e Entry>,
) -> Result<(), Diagnostic> {
    // An unusual file name is no sign of damage: the run that added the package has allowed it.
    let policy = TrustPolicy { names: FilenamePolicy::Any, ..TrustPolicy::default() };
    for entry in entries {
        let EntryContents::Provider(release) = entry.contents() else { continue };
        let result = verify_release(catalog, release, &policy);
        if let Some(error) = result.err().filter(TrustError::is_contradiction) {
            let name = catalog.entry_name(entry);
            return Err(Diagnostic::from(error).context(format!("cannot add {name} to the index")));
        }
    }

    Ok(())
}

fn verify_checksums(
    catalog: &Catalog,
    addr: &ProviderAddr,
    release: &ProviderRelease,
    checksums: &Checksums,
) -> Result<ReleaseChecksums, TrustError> {
    let Checksums { document, signature, key, .. } = checksums;
    let key = key.map(|key| catalog.keys().get(key).ok_or(TrustError::MissingKey)).transpose()?;
    let signing_keys =
        Vec::from_iter(key.map(|key| SigningKey { ascii_armor: key.ascii_armor.clone() }));

    // Only OpenTofu's registry may omit signatures, whichever tool reads the mirror.
    let signing = SigningPolicy::for_host(Tool::Tofu, addr.hostname(), GpgEnforcement::Lenient);
    let now = SystemTime::now();
    let verified =
        VerifiedChecksums::verify(document.clone(), signature, &signing_keys, signing, now);
    let verified = verified.map_err(TrustError::Signature)?;

    let signer = verified.signer().map(|signer| (&signer.fingerprint, &signer.key_id));
    if signer != key.map(|key| (&key.fingerprint, &key.key_id)) {
        return Err(TrustError::MissingKey);
    }

    let checksums = ReleaseChecksums {
        verified,
        parsed: Shasums::parse(document),
        signature: signature.clone(),
        signing_keys,
        is_own_release: false,
        separate_platforms: release.checksums.separate_platforms().cloned().collect(),
    };

    // If a joint document could pass for a separate one, an invented platform would turn off the
    // check for forged hashes.
    if release.is_separate() && !checksums.may_be_separate() {
        return Err(TrustError::NotSeparate);
    }
    Ok(checksums)
}

#[cfg(test)]
mod tests {
    use provender_protocols::signature::KeyExpiry;
    use serde_json::json;

    use super::*;

    fn addr() -> ProviderAddr {
        ProviderAddr::parse("registry.example.test/acme/net", Tool::Terraform).unwrap()
    }

    fn fingerprint(key: char) -> String {
        key.to_string().repeat(40)
    }

    /// A list in which each letter is a key of the provider.
    fn list(keys: &str) -> KnownSigners {
        let mut list = KnownSigners::default();
        list.add(&addr(), keys.chars().map(fingerprint), "1 Jan 2026");
        list
    }

    fn signer(key: char) -> Signer {
        Signer {
            key_id: key.to_string().repeat(16),
            fingerprint: fingerprint(key),
            expired: None,
            signed_at: SystemTime::UNIX_EPOCH,
            expires_at: None,
        }
    }

    fn catalog(pinned: &str) -> Catalog {
        let record = |Signer { fingerprint, key_id, .. }| json!({ "fingerprint": fingerprint, "key_id": key_id, "ascii_armor": fingerprint });
        let keys: Vec<_> = pinned.chars().map(signer).map(record).collect();

        let id = CatalogId::Provider(addr());
        let document = json!({ "format": 1, "id": id, "keys": keys, "entries": [] });
        Catalog::parse(document.to_string().as_bytes()).unwrap()
    }

    /// Which of the keys `A`, `B` and `C` may sign; `-` if a package may be unsigned.
    fn accepted(policy: &TrustPolicy) -> String {
        let is_accepted = |key: &char| {
            let signer = (*key != '-').then(|| signer(*key));
            policy.check_signer(&addr(), signer.as_ref()).is_ok()
        };
        "ABC-".chars().filter(is_accepted).collect()
    }

    #[test]
    fn known_keys_decide_what_may_be_added() {
        use NewKeyPolicy::{Accept, Refuse};

        for case @ (named, pinned, new_keys, expected) in [
            ("", "", Refuse, "ABC-"),
            ("", "A", Refuse, "A"),
            ("C", "", Refuse, "C"),
            ("C", "B", Refuse, "C"),
            ("", "B", Accept, "ABC"),
            ("C", "", Accept, "ABC"),
        ] {
            let policy = TrustPolicy { named: list(named), new_keys, ..TrustPolicy::default() };

            assert_eq!(accepted(&policy.for_adding_to(&catalog(pinned))), expected, "{case:?}");
        }
    }

    #[test]
    fn pinned_keys_do_not_reject_what_was_mirrored_without_a_signature() {
        assert_eq!(accepted(&TrustPolicy::default().with_pinned_keys(&catalog("A"))), "A-");
    }

    #[test]
    fn revoked_key_is_refused_even_if_it_is_pinned_and_new_keys_are_accepted() {
        let mut revoked = KnownSigners::default();
        revoked.revoke([fingerprint('A')], "1 Jan 2026");
        let base = TrustPolicy { new_keys: NewKeyPolicy::Accept, ..TrustPolicy::default() };

        for policy in [
            TrustPolicy { revoked: [fingerprint('A')].into(), ..base.clone() },
            TrustPolicy { named: revoked, ..base },
        ] {
            assert_eq!(accepted(&policy.for_adding_to(&catalog("A"))), "BC");
        }
    }

    #[test]
    fn expired_key_is_refused_only_on_request() {
        let expired = Some(KeyExpiry::Expired(SystemTime::UNIX_EPOCH));
        let signer = Signer { expired, ..signer('A') };
        let refused = Err(TrustError::Expired { key_id: signer.key_id.clone() });

        for (expired_keys, expected) in
            [(ExpiredKeyPolicy::Warn, Ok(())), (ExpiredKeyPolicy::Reject, refused)]
        {
            let policy = TrustPolicy { expired_keys, ..TrustPolicy::default() };
            assert_eq!(policy.check_signer(&addr(), Some(&signer)), expected);
        }
    }
}
