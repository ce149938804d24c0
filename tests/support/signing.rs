//! Throw-away OpenPGP keys and detached signatures with them.

use std::num::NonZero;
use std::sync::OnceLock;
use std::time::{Duration, SystemTime};

use pgp::composed::{
    ArmorOptions, DetachedSignature, EncryptionCaps, KeyType, SecretKeyParamsBuilder,
    SignedPublicKey, SignedSecretKey,
};
use pgp::crypto::hash::HashAlgorithm;
use pgp::packet::{KeyFlags, SignatureConfig, SignatureType, Subpacket, SubpacketData};
use pgp::ser::Serialize;
use pgp::types::{ExpirationDuration, KeyDetails, Password, Tag, Timestamp};

/// When all keys were made: in 2020.
const CREATED_AT: u32 = 1_600_000_000;

/// A signer of releases, with an Ed25519 key generated in this process.
pub struct Signer {
    secret: SignedSecretKey,
    armor: String,
    key_id: String,
}

impl Signer {
    /// Makes a key.
    pub fn generate(user: &str) -> Self {
        Self::with_lifetime(user, None)
    }

    fn with_lifetime(user: &str, lifetime: Option<ExpirationDuration>) -> Self {
        let mut params = SecretKeyParamsBuilder::default();
        params
            .key_type(KeyType::Ed25519Legacy)
            .can_certify(true)
            .can_sign(true)
            .can_encrypt(EncryptionCaps::None)
            .created_at(Timestamp::from_secs(CREATED_AT))
            .primary_user_id(format!("{user} <{user}@example.test>"));
        let params = params.build().expect("the parameters are complete");
        let mut secret = params.generate(&mut rand::rng()).expect("an Ed25519 key can be made");
        backdate_self_signature(&mut secret, lifetime);

        let public = SignedPublicKey::from(secret.clone());
        let armor =
            public.to_armored_string(ArmorOptions::default()).expect("a key can be armored");
        let key_id = public.legacy_key_id().to_string().to_uppercase();
        Self { secret, armor, key_id }
    }

    /// The publisher that registries list. One per process, because generating a key takes time.
    pub fn publisher() -> &'static Self {
        static PUBLISHER: OnceLock<Signer> = OnceLock::new();
        PUBLISHER.get_or_init(|| Self::generate("publisher"))
    }

    /// A signer that no registry lists.
    pub fn untrusted() -> &'static Self {
        static UNTRUSTED: OnceLock<Signer> = OnceLock::new();
        UNTRUSTED.get_or_init(|| Self::generate("untrusted"))
    }

    /// A publisher whose key was made in 2020 and expired a day later.
    pub fn expired() -> &'static Self {
        static EXPIRED: OnceLock<Signer> = OnceLock::new();
        let one_day = ExpirationDuration::from_days(NonZero::<u32>::MIN);
        EXPIRED.get_or_init(|| Self::with_lifetime("expired", Some(one_day)))
    }

    /// The public key, ASCII-armored.
    pub fn armor(&self) -> &str {
        &self.armor
    }

    /// The public key after its owner has removed its date of expiry, ASCII-armored.
    pub fn renewed_armor(&self) -> String {
        let mut secret = self.secret.clone();
        backdate_self_signature(&mut secret, None);

        let public = SignedPublicKey::from(secret);
        public.to_armored_string(ArmorOptions::default()).expect("a key can be armored")
    }

    /// The public key with a self-signed revocation, ASCII-armored.
    pub fn revoked_armor(&self) -> String {
        let key = &self.secret.primary_key;
        let mut config = SignatureConfig::v4(
            SignatureType::KeyRevocation,
            key.algorithm(),
            HashAlgorithm::Sha256,
        );
        config.hashed_subpackets = [
            SubpacketData::SignatureCreationTime(Timestamp::from_secs(CREATED_AT)),
            SubpacketData::IssuerFingerprint(key.fingerprint()),
        ]
        .map(|data| Subpacket::regular(data).expect("the data are short"))
        .to_vec();

        let revocation =
            config.sign_key(key, &Password::empty(), key.public_key()).expect("the key signs");

        let mut public = SignedPublicKey::from(self.secret.clone());
        public.details.revocation_signatures.push(revocation);
        public.to_armored_string(ArmorOptions::default()).expect("a key can be armored")
    }

    /// Key id: 16 upper-case hex digits.
    pub fn key_id(&self) -> &str {
        &self.key_id
    }

    /// Fingerprint: upper-case hex digits.
    pub fn fingerprint(&self) -> String {
        format!("{:X}", self.secret.primary_key.fingerprint())
    }

    /// A binary detached signature over `document`.
    pub fn sign(&self, document: &[u8]) -> Vec<u8> {
        self.signature(document).to_bytes().expect("a vector takes any bytes")
    }

    /// A signature that says it was made `age` ago.
    pub fn sign_backdated(&self, document: &[u8], age: Duration) -> Vec<u8> {
        let key = &self.secret.primary_key;
        let mut config =
            SignatureConfig::v4(SignatureType::Binary, key.algorithm(), HashAlgorithm::Sha256);

        let created_at = SystemTime::now() - age;
        let created_at =
            created_at.duration_since(SystemTime::UNIX_EPOCH).expect("it is after 1970");
        let created_at = u32::try_from(created_at.as_secs()).expect("it is before 2106");

        config.hashed_subpackets = [
            SubpacketData::SignatureCreationTime(Timestamp::from_secs(created_at)),
            SubpacketData::IssuerFingerprint(key.fingerprint()),
        ]
        .map(|data| Subpacket::regular(data).expect("the data are short"))
        .to_vec();

        let signature = config.sign(key, &Password::empty(), document).expect("the key signs");
        DetachedSignature::new(signature).to_bytes().expect("a vector takes any bytes")
    }

    /// A detached signature in ASCII armor, which the protocol does not allow.
    pub fn sign_armored(&self, document: &[u8]) -> Vec<u8> {
        self.signature(document)
            .to_armored_bytes(ArmorOptions::default())
            .expect("a signature can be armored")
    }

    fn signature(&self, document: &[u8]) -> DetachedSignature {
        let key = &self.secret.primary_key;
        DetachedSignature::sign_binary_data(
            &mut rand::rng(),
            key,
            &Password::empty(),
            HashAlgorithm::Sha256,
            document,
        )
        .expect("the key signs")
    }
}

/// Replaces the self-signature by one as old as the key, so that a recorded key is also valid on a
/// machine whose clock is behind.
fn backdate_self_signature(secret: &mut SignedSecretKey, lifetime: Option<ExpirationDuration>) {
    let key = &secret.primary_key;
    let mut flags = KeyFlags::default();
    flags.set_sign(true);
    flags.set_certify(true);

    let mut subpackets = vec![
        SubpacketData::SignatureCreationTime(Timestamp::from_secs(CREATED_AT)),
        SubpacketData::IssuerFingerprint(key.fingerprint()),
        SubpacketData::KeyFlags(flags),
    ];
    subpackets.extend(lifetime.map(SubpacketData::KeyExpirationTime));

    let mut config =
        SignatureConfig::v4(SignatureType::CertPositive, key.algorithm(), HashAlgorithm::Sha256);
    config.hashed_subpackets = subpackets
        .into_iter()
        .map(|data| Subpacket::regular(data).expect("the data are short"))
        .collect();

    let user = secret.details.users.first_mut().expect("there is a user id");
    let signature = config
        .sign_certification(key, key.public_key(), &Password::empty(), Tag::UserId, &user.id)
        .expect("the key signs");
    user.signatures = vec![signature];
}
