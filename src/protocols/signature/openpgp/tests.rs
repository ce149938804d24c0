//! Attacks on [`verify_detached`], with keys and signatures forged for each.

use std::time::{Duration, SystemTime};

use base64::Engine as _;
use pgp::composed::{DsaKeySize, KeyType, SecretKeyParamsBuilder, SubkeyParamsBuilder};
use pgp::crypto::ecc_curve::ECCCurve;
use pgp::crypto::hash::HashAlgorithm;
use pgp::packet::{
    KeyFlags, Notation, PacketTrait, RevocationCode, SecretKey, SecretSubkey, Signature,
    SignatureConfig, SignatureType, Subpacket, SubpacketData, UserId,
};
use pgp::ser::Serialize as _;
use pgp::types::{
    ExpirationDuration, KeyDetails, KeyVersion, Password, SigningKey as _, Tag, Timestamp,
};
use rand::SeedableRng as _;
use rand::rngs::StdRng;

use crate::signature::SigningKey;
use crate::signature::certificate::InvalidKeyReason;
use crate::signature::error::SignatureError;
use crate::signature::openpgp::{KeyExpiry, Signatures, Signer, revoked_keys, verify_detached};
use crate::signature::parse_keys::{KeyParseError, parse_certificates};
use crate::signature::work_limit::{MAX_STEPS, WorkLimit};

const DOCUMENT: &[u8] = b"00  terraform-provider-net_1.0.0_linux_amd64.zip\n";
const KEY_CREATED: u32 = 1_600_000_000;
const SIGNED_AT: u32 = KEY_CREATED + 1_000;
const DAY: u32 = 86_400;

fn at(seconds: u32) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs(seconds.into())
}

fn now() -> SystemTime {
    at(KEY_CREATED + 30 * DAY)
}

/// A primary key and a subkey whose certificates are assembled by hand.
struct TestKey {
    primary: SecretKey,
    subkey: SecretSubkey,
}

struct KeyBlock(Vec<u8>);

impl KeyBlock {
    fn with(mut self, packet: &impl PacketTrait) -> Self {
        packet.to_writer_with_header(&mut self.0).unwrap();
        self
    }

    fn armored(&self) -> SigningKey {
        let body = base64::engine::general_purpose::STANDARD.encode(&self.0);
        let lines: Vec<&str> =
            body.as_bytes().chunks(64).map(|line| std::str::from_utf8(line).unwrap()).collect();

        let begin = "-----BEGIN PGP PUBLIC KEY BLOCK-----";
        let end = "-----END PGP PUBLIC KEY BLOCK-----";
        SigningKey { ascii_armor: format!("{begin}\n\n{}\n{end}\n", lines.join("\n")) }
    }
}

fn signing_flags() -> SubpacketData {
    let mut flags = KeyFlags::default();
    flags.set_sign(true);
    flags.set_certify(true);
    SubpacketData::KeyFlags(flags)
}

fn encryption_flags() -> SubpacketData {
    let mut flags = KeyFlags::default();
    flags.set_encrypt_comms(true);
    SubpacketData::KeyFlags(flags)
}

fn user_id() -> UserId {
    UserId::from_str(pgp::types::PacketHeaderVersion::New, "Acme <acme@example.com>").unwrap()
}

fn lifetime(seconds: u32) -> ExpirationDuration {
    ExpirationDuration::from_secs(seconds.try_into().unwrap())
}

fn key_lifetime(seconds: u32) -> SubpacketData {
    SubpacketData::KeyExpirationTime(lifetime(seconds))
}

fn notation() -> SubpacketData {
    SubpacketData::Notation(Notation {
        readable: true,
        name: "rule@example.com".into(),
        value: "x".into(),
    })
}

fn config(
    typ: SignatureType,
    issuer: &impl KeyDetails,
    created: u32,
    subpackets: Vec<SubpacketData>,
) -> SignatureConfig {
    let mut config = SignatureConfig::v4(typ, issuer.algorithm(), HashAlgorithm::Sha256);
    let first = [
        SubpacketData::SignatureCreationTime(Timestamp::from_secs(created)),
        SubpacketData::IssuerFingerprint(issuer.fingerprint()),
    ];

    config.hashed_subpackets =
        first.into_iter().chain(subpackets).map(|data| Subpacket::regular(data).unwrap()).collect();
    config.unhashed_subpackets =
        vec![Subpacket::regular(SubpacketData::IssuerKeyId(issuer.legacy_key_id())).unwrap()];
    config
}

fn bytes(signature: &Signature) -> Vec<u8> {
    let mut bytes = Vec::new();
    signature.to_writer_with_header(&mut bytes).unwrap();
    bytes
}

fn key_id(key: &impl KeyDetails) -> String {
    format!("{:X}", key.fingerprint())[24..].to_owned()
}

impl TestKey {
    fn new(seed: u64) -> Self {
        Self::with_type(KeyType::Ed25519Legacy, seed)
    }

    fn with_type(key_type: KeyType, seed: u64) -> Self {
        let subkey = SubkeyParamsBuilder::default()
            .key_type(key_type.clone())
            .can_sign(true)
            .created_at(Timestamp::from_secs(KEY_CREATED))
            .build()
            .unwrap();
        let params = SecretKeyParamsBuilder::default()
            .key_type(key_type)
            .created_at(Timestamp::from_secs(KEY_CREATED))
            .primary_user_id("x".into())
            .subkey(subkey)
            .build()
            .unwrap();

        let mut key = params.generate(&mut StdRng::seed_from_u64(seed)).unwrap();
        Self { primary: key.primary_key, subkey: key.secret_subkeys.remove(0).key }
    }

    fn id(&self) -> String {
        key_id(&self.primary)
    }

    fn bare(&self) -> KeyBlock {
        KeyBlock(Vec::new()).with(self.primary.public_key())
    }

    /// Primary key, user id, and a self-signature with these additional subpackets.
    fn block(&self, subpackets: Vec<SubpacketData>) -> KeyBlock {
        self.bare().with(&user_id()).with(&self.certification(
            SignatureType::CertPositive,
            KEY_CREATED,
            subpackets,
        ))
    }

    fn certification(
        &self,
        typ: SignatureType,
        created: u32,
        subpackets: Vec<SubpacketData>,
    ) -> Signature {
        let public = self.primary.public_key();
        config(typ, &self.primary, created, subpackets)
            .sign_certification(&self.primary, public, &Password::empty(), Tag::UserId, &user_id())
            .unwrap()
    }

    fn revocation(&self, by: &TestKey, code: RevocationCode, created: u32) -> Signature {
        let reason = SubpacketData::RevocationReason(code, "".into());
        config(SignatureType::KeyRevocation, &by.primary, created, vec![reason])
            .sign_key(&by.primary, &Password::empty(), self.primary.public_key())
            .unwrap()
    }

    /// The subkey's claim to belong to a primary key.
    fn back_signature(&self, primary: &TestKey) -> SubpacketData {
        let back = config(SignatureType::KeyBinding, &self.subkey, KEY_CREATED, vec![])
            .sign_primary_key_binding(
                &self.subkey,
                self.subkey.public_key(),
                &Password::empty(),
                primary.primary.public_key(),
            )
            .unwrap();
        SubpacketData::EmbeddedSignature(Box::new(back))
    }

    fn binding(
        &self,
        subkey: &SecretSubkey,
        typ: SignatureType,
        subpackets: Vec<SubpacketData>,
    ) -> Signature {
        config(typ, &self.primary, KEY_CREATED, subpackets)
            .sign_subkey_binding(
                &self.primary,
                self.primary.public_key(),
                &Password::empty(),
                subkey.public_key(),
            )
            .unwrap()
    }

    fn signature(&self, created: u32, subpackets: Vec<SubpacketData>) -> Vec<u8> {
        let config = config(SignatureType::Binary, &self.primary, created, subpackets);
        bytes(&config.sign(&self.primary, &Password::empty(), DOCUMENT).unwrap())
    }

    fn subkey_signature(&self) -> Vec<u8> {
        let config = config(SignatureType::Binary, &self.subkey, SIGNED_AT, vec![]);
        bytes(&config.sign(&self.subkey, &Password::empty(), DOCUMENT).unwrap())
    }

    fn fingerprint(&self) -> String {
        format!("{:X}", self.primary.fingerprint())
    }

    fn signer(&self) -> Signer {
        Signer {
            key_id: self.id(),
            fingerprint: self.fingerprint(),
            signed_at: at(SIGNED_AT),
            expired: None,
            expires_at: None,
        }
    }
}

fn verify(signature: &[u8], blocks: &[KeyBlock]) -> Result<Signer, SignatureError> {
    let keys: Vec<SigningKey> = blocks.iter().map(KeyBlock::armored).collect();
    verify_detached(DOCUMENT, signature, &keys, now())
}

fn invalid_key_reasons(result: Result<Signer, SignatureError>) -> Vec<InvalidKeyReason> {
    match result {
        Err(SignatureError::UnknownIssuer { invalid_keys, .. }) => {
            invalid_keys.into_iter().map(|(_, reason)| reason).collect()
        }
        other => panic!("not an unknown issuer: {other:?}"),
    }
}

#[test]
fn accepts_signature_by_primary_key_and_by_bound_subkey() {
    let acme = TestKey::new(1);
    assert_eq!(
        verify(&acme.signature(SIGNED_AT, vec![]), &[acme.block(vec![signing_flags()])]),
        Ok(acme.signer())
    );

    let binding = acme.binding(
        &acme.subkey,
        SignatureType::SubkeyBinding,
        vec![signing_flags(), acme.back_signature(&acme)],
    );
    let block = acme.block(vec![]).with(acme.subkey.public_key()).with(&binding);
    assert_eq!(
        verify(&acme.subkey_signature(), &[block]),
        Ok(acme.signer()),
        "the primary key's id is told"
    );
}

/// Checks that a key on `curve` verifies its signature with `digest`, and only for its document.
/// The self-signature has the same digest.
fn check_ecdsa_key(curve: &ECCCurve, digest: HashAlgorithm) {
    let acme = TestKey::with_type(KeyType::ECDSA(curve.clone()), 1);
    let with_digest = |typ, created| SignatureConfig {
        hash_alg: digest,
        ..config(typ, &acme.primary, created, vec![])
    };
    let password = Password::empty();

    let public = acme.primary.public_key();
    let certification = with_digest(SignatureType::CertPositive, KEY_CREATED)
        .sign_certification(&acme.primary, public, &password, Tag::UserId, &user_id())
        .unwrap();
    let keys = [acme.bare().with(&user_id()).with(&certification).armored()];

    let signature =
        with_digest(SignatureType::Binary, SIGNED_AT).sign(&acme.primary, &password, DOCUMENT);
    let signature = bytes(&signature.unwrap());

    let original = verify_detached(DOCUMENT, &signature, &keys, now());
    assert_eq!(original, Ok(acme.signer()), "{curve} with {digest}");

    let altered = verify_detached(b"01  other.zip\n", &signature, &keys, now());
    let mismatch = SignatureError::Mismatch { key_id: acme.id() };
    assert_eq!(altered, Err(mismatch), "{curve} with {digest}");
}

#[test]
fn accepts_brainpool_and_nist_curves() {
    for (curve, digest) in [
        (ECCCurve::BrainpoolP256r1, HashAlgorithm::Sha256),
        (ECCCurve::BrainpoolP256r1, HashAlgorithm::Sha512),
        (ECCCurve::BrainpoolP384r1, HashAlgorithm::Sha384),
        (ECCCurve::P256, HashAlgorithm::Sha256),
        (ECCCurve::P384, HashAlgorithm::Sha384),
        (ECCCurve::P521, HashAlgorithm::Sha512),
    ] {
        check_ecdsa_key(&curve, digest);
    }
}

/// Signs `data` with a digest that is shorter than the `curve_len` bytes of an ECDSA key. The
/// library refuses that, so it gets the digest with leading zeros, which keep its value.
fn sign_with_short_digest(
    key: &SecretKey,
    curve_len: usize,
    config: SignatureConfig,
    data: &[u8],
) -> Signature {
    let mut hasher = config.hash_alg.new_hasher().unwrap();
    hasher.update(data);
    let hashed_len = config.hash_signature_data(&mut hasher).unwrap();
    hasher.update(&config.trailer(hashed_len).unwrap());
    let digest = hasher.finalize();

    let padded = [&vec![0; curve_len - digest.len()][..], &digest].concat();
    let numbers = key.sign(&Password::empty(), config.hash_alg, &padded).unwrap();
    Signature::from_config(config, [digest[0], digest[1]], numbers).unwrap()
}

/// The bytes that a certification of [`user_id`] covers (RFC 9580, 5.2.4).
fn certified_bytes(key: &SecretKey) -> Vec<u8> {
    let key = key.public_key().to_bytes().unwrap();
    let key_len = u16::try_from(key.len()).unwrap().to_be_bytes();
    let id = user_id().to_bytes().unwrap();
    let id_len = u32::try_from(id.len()).unwrap().to_be_bytes();

    [&[0x99][..], &key_len, &key, &[0xb4], &id_len, &id].concat()
}

#[test]
fn accepts_ecdsa_with_a_digest_that_is_shorter_than_the_curve() {
    for (curve, curve_len, digest) in [
        (ECCCurve::P256, 32, HashAlgorithm::Sha224),
        (ECCCurve::P384, 48, HashAlgorithm::Sha256),
        (ECCCurve::BrainpoolP384r1, 48, HashAlgorithm::Sha256),
        (ECCCurve::P521, 64, HashAlgorithm::Sha384),
    ] {
        let acme = TestKey::with_type(KeyType::ECDSA(curve.clone()), 1);
        let sign = |typ, data: &[u8]| {
            let config = config(typ, &acme.primary, SIGNED_AT, vec![]);
            let config = SignatureConfig { hash_alg: digest, ..config };
            sign_with_short_digest(&acme.primary, curve_len, config, data)
        };
        let certification = sign(SignatureType::CertPositive, &certified_bytes(&acme.primary));
        let keys = [acme.bare().with(&user_id()).with(&certification)];

        let signature = bytes(&sign(SignatureType::Binary, DOCUMENT));
        assert_eq!(verify(&signature, &keys), Ok(acme.signer()), "{curve} with {digest}");

        // The first two bytes of the digest match, so only the arithmetic can refuse this one.
        let mut forged = signature;
        *forged.last_mut().unwrap() ^= 1;
        let mismatch = SignatureError::Mismatch { key_id: acme.id() };
        assert_eq!(verify(&forged, &keys), Err(mismatch), "{curve} with {digest}");
    }
}

#[test]
fn refuses_altered_document() {
    let acme = TestKey::new(1);
    let keys = [acme.block(vec![]).armored()];

    let altered =
        verify_detached(b"01  other.zip\n", &acme.signature(SIGNED_AT, vec![]), &keys, now());
    assert_eq!(altered, Err(SignatureError::Mismatch { key_id: acme.id() }));
}

#[test]
fn refuses_signature_that_names_a_listed_key_but_was_made_by_another() {
    let acme = TestKey::new(1);
    let mallory = TestKey::new(2);
    let forged = config(SignatureType::Binary, &acme.primary, SIGNED_AT, vec![])
        .sign(&mallory.primary, &Password::empty(), DOCUMENT)
        .unwrap();

    assert_eq!(
        verify(&bytes(&forged), &[acme.block(vec![])]),
        Err(SignatureError::Mismatch { key_id: acme.id() })
    );
}

#[test]
fn rejects_input_that_is_not_a_binary_signature() {
    let acme = TestKey::new(1);
    let user_packet = KeyBlock(Vec::new()).with(&user_id()).0;

    for (signature, expected) in [
        (&b""[..], SignatureError::Empty),
        (b"-----BEGIN PGP SIGNATURE-----\n", SignatureError::Armored),
        (b"garbage", SignatureError::Malformed),
        (b"\xff\xff\xff\xff\xff\xff\xff", SignatureError::Malformed),
        (user_packet.as_slice(), SignatureError::Malformed),
    ] {
        assert_eq!(verify(signature, &[acme.block(vec![])]), Err(expected));
    }
}

#[test]
fn refuses_signature_without_an_issuer_or_a_creation_time() {
    let acme = TestKey::new(1);
    let created = SubpacketData::SignatureCreationTime(Timestamp::from_secs(SIGNED_AT));
    let issuer = SubpacketData::IssuerFingerprint(acme.primary.fingerprint());

    for (only_subpacket, expected) in
        [(created, SignatureError::NoIssuer), (issuer, SignatureError::Malformed)]
    {
        let mut config = config(SignatureType::Binary, &acme.primary, SIGNED_AT, vec![]);
        config.hashed_subpackets = vec![Subpacket::regular(only_subpacket).unwrap()];
        config.unhashed_subpackets.clear();
        let signature = bytes(&config.sign(&acme.primary, &Password::empty(), DOCUMENT).unwrap());

        // A packet that cannot be parsed would also be reported as malformed.
        assert_eq!(Signatures::parse(&signature).unwrap().packets.len(), 1);
        assert_eq!(verify(&signature, &[acme.block(vec![])]), Err(expected));
    }
}

#[test]
fn ignores_trailing_data_after_the_signature() {
    let acme = TestKey::new(1);
    let mut signature = acme.signature(SIGNED_AT, vec![]);
    signature.push(b'\n');

    assert_eq!(verify(&signature, &[acme.block(vec![])]), Ok(acme.signer()));
}

#[test]
fn rejects_oversized_signatures() {
    let acme = TestKey::new(1);
    let many = acme.signature(SIGNED_AT, vec![]).repeat(65);

    for flood in [many, vec![0x88; (1 << 20) + 1]] {
        assert!(matches!(
            verify(&flood, &[acme.block(vec![])]),
            Err(SignatureError::TooLarge { .. })
        ));
    }
}

#[test]
fn rejects_oversized_keys() {
    let acme = TestKey::new(1);
    let packets = (0..20_001).fold(acme.bare(), |block, _| block.with(&user_id()));
    let large = SigningKey { ascii_armor: "x".repeat((4 << 20) + 1) };

    for key in [packets.armored(), large] {
        let result = verify_detached(DOCUMENT, &acme.signature(SIGNED_AT, vec![]), &[key], now());
        let source = KeyParseError::TooLarge;
        assert_eq!(result, Err(SignatureError::UnreadableKey { position: 1, count: 1, source }));
    }
}

#[test]
fn rejects_block_with_too_many_keys() {
    let key = TestKey::new(1).bare().0;
    let parse = |count| {
        let text = KeyBlock(key.repeat(count)).armored().ascii_armor;
        parse_certificates(&text, &WorkLimit::default()).map(|certificates| certificates.len())
    };

    assert_eq!(parse(MAX_STEPS), Ok(MAX_STEPS));
    assert_eq!(parse(MAX_STEPS + 1), Err(KeyParseError::TooLarge));
}

#[test]
fn rejects_key_that_ends_within_a_packet() {
    let acme = TestKey::new(1);
    let revocation = acme.revocation(&acme, RevocationCode::KeyCompromised, SIGNED_AT);
    let mut block = acme.block(vec![]).with(&revocation);
    block.0.pop();

    let result = verify(&acme.signature(SIGNED_AT, vec![]), &[block]);
    let source = KeyParseError::DamagedArmor;
    assert_eq!(result, Err(SignatureError::UnreadableKey { position: 1, count: 1, source }));
}

#[test]
fn duplicate_signatures_and_subkeys_count_once() {
    let acme = TestKey::new(1);
    let subpackets = vec![signing_flags(), acme.back_signature(&acme)];
    let binding = acme.binding(&acme.subkey, SignatureType::SubkeyBinding, subpackets);
    let certification = acme.certification(SignatureType::CertPositive, KEY_CREATED, vec![]);
    let block = (0..3000).fold(acme.bare().with(&user_id()), |block, _| block.with(&certification));
    let block = (0..3000).fold(block, |block, _| block.with(acme.subkey.public_key()));
    let block = block.with(&binding);

    assert_eq!(verify(&acme.subkey_signature(), &[block]), Ok(acme.signer()));
}

#[test]
fn rejects_keys_with_too_many_signatures() {
    let acme = TestKey::new(1);
    let many = (0..600)
        .map(|age| acme.certification(SignatureType::CertPositive, KEY_CREATED + age, vec![]));
    let block = many.fold(acme.bare().with(&user_id()), |block, signature| block.with(&signature));

    let result = verify(&acme.signature(SIGNED_AT, vec![]), &[block]);
    assert!(matches!(result, Err(SignatureError::WorkLimitExceeded { .. })), "{result:?}");
}

#[test]
fn huge_user_id_is_skipped_with_its_signatures() {
    let acme = TestKey::new(1);
    let huge = UserId::from_str(pgp::types::PacketHeaderVersion::New, "x".repeat(20_000)).unwrap();
    let many = (0..600)
        .map(|age| acme.certification(SignatureType::CertPositive, KEY_CREATED + age, vec![]));
    let block =
        many.fold(acme.block(vec![]).with(&huge), |block, signature| block.with(&signature));

    assert_eq!(verify(&acme.signature(SIGNED_AT, vec![]), &[block]), Ok(acme.signer()));
}

#[test]
fn refuses_signatures_with_many_issuers() {
    let acme = TestKey::new(1);
    let issuers = vec![SubpacketData::IssuerFingerprint(acme.primary.fingerprint()); 9];

    let result = verify(&acme.signature(SIGNED_AT, issuers), &[acme.block(vec![])]);
    assert!(matches!(result, Err(SignatureError::TooLarge { .. })), "{result:?}");
}

const PUBLIC_KEY: u8 = 6;
const SECRET_KEY: u8 = 5;
const PUBLIC_SUBKEY: u8 = 14;
const DSA: u8 = 17;

/// A packet of the type `tag` with any body.
fn raw_packet(tag: u8, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len()).unwrap().to_be_bytes();
    [&[0xc0 | tag, 0xff][..], &length, body].concat()
}

/// A certificate that has only a primary key with this packet body.
fn raw_key(body: &[u8]) -> KeyBlock {
    KeyBlock(raw_packet(PUBLIC_KEY, body))
}

/// The body of a key packet with these big-endian numbers, which keep their leading zeros.
fn key_body(version: u8, algorithm: u8, numbers: &[Vec<u8>]) -> Vec<u8> {
    let mut material = Vec::new();
    for number in numbers {
        material.extend(u16::try_from(number.len() * 8).unwrap().to_be_bytes());
        material.extend(number);
    }

    let mut body = vec![version, 0, 0, 0, 1];
    if version < 4 {
        // The days until the key expires.
        body.extend([0, 0]);
    }
    body.push(algorithm);
    if version > 4 {
        body.extend(u32::try_from(material.len()).unwrap().to_be_bytes());
    }

    [body, material].concat()
}

/// The `p`, `q`, `g` and `y` of a DSA key with a `p` of `size` bytes. They pass the checks of the
/// `pgp` crate without a search for primes, because `q` is even, and `g` and `y` are -1 modulo `p`.
fn dsa_numbers(size: usize) -> [Vec<u8>; 4] {
    let minus_one = [vec![0xff; size - 1], vec![0xfe]].concat();
    [vec![0xff; size], vec![0xfe; 20], minus_one.clone(), minus_one]
}

/// Bodies of DSA key packets that must not reach the `pgp` crate, each with its fault.
fn unusable_dsa_keys() -> Vec<(String, Vec<u8>)> {
    let [p, q, g, y] = dsa_numbers(128);
    let padded = [vec![0; 127], vec![2]].concat();
    let faults = [
        ("short y", [p.clone(), q.clone(), g.clone(), vec![2]]),
        ("y one word short", [p.clone(), q.clone(), g.clone(), vec![2; 120]]),
        ("y with leading zeros", [p.clone(), q.clone(), g.clone(), padded]),
        ("empty y", [p.clone(), q.clone(), g, Vec::new()]),
        ("short g", [p, q, vec![2], y]),
        ("tiny p", dsa_numbers(1)),
        ("small p", dsa_numbers(63)),
        ("large p", dsa_numbers(385)),
        ("huge p", dsa_numbers(2048)),
    ];

    let mut keys = Vec::new();
    for (fault, numbers) in faults {
        for version in [3, 4, 6] {
            keys.push((format!("{fault}, version {version}"), key_body(version, DSA, &numbers)));
        }
    }
    keys
}

#[test]
fn unusable_dsa_key_is_unreadable_and_does_not_hide_another_key() {
    let acme = TestKey::new(1);
    let signature = acme.signature(SIGNED_AT, vec![]);
    let source = KeyParseError::Unsupported;
    let unreadable = Err(SignatureError::UnreadableKey { position: 1, count: 1, source });

    for (fault, body) in unusable_dsa_keys() {
        assert_eq!(verify(&signature, &[raw_key(&body)]), unreadable, "{fault}");

        let two_blocks = [raw_key(&body), acme.block(vec![])];
        assert_eq!(verify(&signature, &two_blocks), Ok(acme.signer()), "{fault}");

        let one_block = KeyBlock([acme.block(vec![]).0, raw_key(&body).0].concat());
        assert_eq!(verify(&signature, &[one_block]), Ok(acme.signer()), "{fault}");
    }
}

#[test]
fn unusable_dsa_subkey_does_not_hide_the_rest_of_its_certificate() {
    let acme = TestKey::new(1);
    let subpackets = vec![signing_flags(), acme.back_signature(&acme)];
    let binding = acme.binding(&acme.subkey, SignatureType::SubkeyBinding, subpackets);
    let revocation = acme.revocation(&acme, RevocationCode::KeyCompromised, SIGNED_AT);

    for (fault, body) in unusable_dsa_keys() {
        let start = || KeyBlock([acme.block(vec![]).0, raw_packet(PUBLIC_SUBKEY, &body)].concat());

        let block = start().with(acme.subkey.public_key()).with(&binding);
        assert_eq!(verify(&acme.subkey_signature(), &[block]), Ok(acme.signer()), "{fault}");

        let revoked = revoked_keys(&[start().with(&revocation).armored()]);
        assert_eq!(revoked, [acme.fingerprint()].into(), "{fault}");
    }
}

#[test]
fn unusable_dsa_key_is_not_parsed_as_a_secret_key_or_behind_a_signature() {
    let acme = TestKey::new(1);
    let signature = acme.signature(SIGNED_AT, vec![]);
    let source = KeyParseError::NoKey;
    let unreadable = Err(SignatureError::UnreadableKey { position: 1, count: 1, source });

    for (fault, body) in unusable_dsa_keys() {
        let secret_key = KeyBlock(raw_packet(SECRET_KEY, &body));
        assert_eq!(verify(&signature, &[secret_key]), unreadable, "{fault}");

        for tag in [PUBLIC_KEY, SECRET_KEY] {
            let file = [signature.clone(), raw_packet(tag, &body)].concat();
            assert_eq!(verify(&file, &[acme.block(vec![])]), Ok(acme.signer()), "{fault}");
        }
    }
}

#[test]
fn reads_dsa_keys_of_512_to_3072_bits() {
    for bits in [512, 768, 1024, 2048, 3072] {
        let key = raw_key(&key_body(4, DSA, &dsa_numbers(bits / 8))).armored();

        let result = parse_certificates(&key.ascii_armor, &WorkLimit::default());

        assert_eq!(result.map(|certificates| certificates.len()), Ok(1), "{bits}");
    }
}

#[test]
fn reads_dsa_key_whose_y_is_a_byte_shorter_than_its_p() {
    // About one honest key in 200 has such a `y`. Here it is 2^1015, which has the order 1017 modulo
    // `p` = 2^1017 - 1, so `q` is a multiple of 1017.
    let p = [vec![1], vec![0xff; 127]].concat();
    let q = [vec![0x03, 0xf9], vec![0; 19]].concat();
    let y = [vec![0x80], vec![0; 126]].concat();
    let key = raw_key(&key_body(4, DSA, &[p, q, y.clone(), y])).armored();

    assert!(parse_certificates(&key.ascii_armor, &WorkLimit::default()).is_ok());
}

#[test]
fn accepts_signature_by_a_dsa_key() {
    let acme = TestKey::with_type(KeyType::Dsa(DsaKeySize::B1024), 1);

    let result = verify(&acme.signature(SIGNED_AT, vec![]), &[acme.block(vec![signing_flags()])]);

    assert_eq!(result, Ok(acme.signer()));
}

#[test]
fn unsupported_curve_is_reported_and_does_not_hide_another_key() {
    let brainpool = [9, 0x2b, 0x24, 3, 3, 2, 8, 1, 1, 13];
    let key = || raw_key(&[&[4, 0, 0, 0, 1, 19][..], &brainpool, &[4, 3], &[4; 129]].concat());
    let work_limit = WorkLimit::default();
    let ring = parse_certificates(&key().armored().ascii_armor, &work_limit).unwrap();

    let acme = TestKey::new(1);
    let mut config = config(SignatureType::Binary, &ring[0].primary, SIGNED_AT, vec![]);
    config.pub_alg = acme.primary.algorithm();
    let signature = bytes(&config.sign(&acme.primary, &Password::empty(), DOCUMENT).unwrap());

    let message = verify(&signature, &[key()]).unwrap_err().to_string();
    assert!(message.ends_with("the curve `brainpoolP512r1`, which is not supported"), "{message}");

    let both = [signature, acme.signature(SIGNED_AT, vec![])].concat();
    assert_eq!(verify(&both, &[key(), acme.block(vec![])]), Ok(acme.signer()));
}

#[test]
fn unsupported_version_or_size_is_reported_and_does_not_hide_another_key() {
    let acme = TestKey::new(1);
    let signature = acme.signature(SIGNED_AT, vec![]);
    let rsa_16384 = [&[4, 0, 0, 0, 1, 1, 0x40, 0][..], &[0xff; 2048], &[0, 2, 3]].concat();

    for body in [&[5, 0, 0, 0, 1, 22, 0, 0, 0, 0][..], &rsa_16384] {
        let source = KeyParseError::Unsupported;
        let expected = SignatureError::UnreadableKey { position: 1, count: 1, source };
        assert_eq!(verify(&signature, &[raw_key(body)]), Err(expected));
        assert_eq!(verify(&signature, &[raw_key(body), acme.block(vec![])]), Ok(acme.signer()));
    }
}

#[test]
fn first_signature_with_a_listed_issuer_decides() {
    let acme = TestKey::new(1);
    let other = TestKey::new(2);
    let mut bad = config(SignatureType::Binary, &acme.primary, SIGNED_AT, vec![])
        .sign(&acme.primary, &Password::empty(), &b"another document"[..])
        .map(|signature| bytes(&signature))
        .unwrap();
    bad.extend(acme.signature(SIGNED_AT, vec![]));

    assert_eq!(
        verify(&bad, &[acme.block(vec![])]),
        Err(SignatureError::Mismatch { key_id: acme.id() })
    );

    let mut by_two = other.signature(SIGNED_AT, vec![]);
    by_two.extend(acme.signature(SIGNED_AT, vec![]));
    assert_eq!(verify(&by_two, &[acme.block(vec![])]), Ok(acme.signer()));
}

#[test]
fn refuses_signature_made_for_another_purpose() {
    let acme = TestKey::new(1);
    for typ in [SignatureType::CertGeneric, SignatureType::Standalone, SignatureType::Timestamp] {
        // The library refuses to sign with these types. Changing the type in a finished packet has
        // the same effect.
        let mut packet = acme.signature(SIGNED_AT, vec![]);
        let version = packet.iter().position(|byte| *byte == 4).unwrap();
        packet[version + 1] = typ.into();

        assert_eq!(
            verify(&packet, &[acme.block(vec![])]),
            Err(SignatureError::WrongSignatureType { key_id: acme.id() }),
            "{typ:?}"
        );
    }
}

#[test]
fn refuses_broken_digests() {
    let acme = TestKey::new(1);
    for digest in [HashAlgorithm::Md5, HashAlgorithm::Ripemd160] {
        // The library refuses to make such a signature with this kind of key. The test vectors
        // include a real MD5 signature by an RSA key.
        let mut packet = acme.signature(SIGNED_AT, vec![]);
        let version = packet.iter().position(|byte| *byte == 4).unwrap();
        packet[version + 3] = digest.into();

        let result = verify(&packet, &[acme.block(vec![])]);
        assert_eq!(
            result,
            Err(SignatureError::UnsupportedDigest {
                key_id: acme.id(),
                digest: digest.to_string()
            })
        );
    }
}

#[test]
fn refuses_expired_and_future_signature() {
    let acme = TestKey::new(1);
    let lifetime = SubpacketData::SignatureExpirationTime(lifetime(DAY));
    let key_id = acme.id();
    let keys = [acme.block(vec![])];

    assert_eq!(
        verify(&acme.signature(SIGNED_AT, vec![lifetime]), &keys),
        Err(SignatureError::Expired { key_id: key_id.clone(), at: at(SIGNED_AT + DAY) })
    );

    let future = KEY_CREATED + 31 * DAY;
    assert_eq!(
        verify(&acme.signature(future, vec![]), &keys),
        Err(SignatureError::NotYetValid { key_id, at: at(future) })
    );
}

#[test]
fn accepts_signature_of_a_clock_that_is_a_little_ahead() {
    let acme = TestKey::new(1);
    let signature = acme.signature(KEY_CREATED + 30 * DAY + 45, vec![]);

    assert_eq!(verify(&signature, &[acme.block(vec![])]).unwrap().key_id, acme.id());
}

#[test]
fn refuses_expired_signature_even_of_an_expired_key() {
    let acme = TestKey::new(1);
    let lifetime = SubpacketData::SignatureExpirationTime(lifetime(DAY));

    let result =
        verify(&acme.signature(SIGNED_AT, vec![lifetime]), &[acme.block(vec![key_lifetime(DAY)])]);
    assert!(matches!(result, Err(SignatureError::Expired { .. })));
}

#[test]
fn reports_an_expired_key_and_prefers_a_valid_one() {
    let acme = TestKey::new(1);
    let other = TestKey::new(2);
    let mut both = acme.signature(SIGNED_AT, vec![]);
    both.extend(other.signature(SIGNED_AT, vec![]));

    let expired = Signer {
        key_id: acme.id(),
        fingerprint: acme.fingerprint(),
        signed_at: at(SIGNED_AT),
        expired: Some(KeyExpiry::Expired(at(KEY_CREATED + DAY))),
        expires_at: Some(at(KEY_CREATED + DAY)),
    };
    let expired_block = || acme.block(vec![key_lifetime(DAY)]);

    assert_eq!(verify(&both, &[expired_block()]), Ok(expired.clone()));
    assert_eq!(verify(&both, &[expired_block(), other.block(vec![])]), Ok(other.signer()));
    assert_eq!(verify(&both, &[expired_block(), KeyBlock(b"?".to_vec())]), Ok(expired));
}

#[test]
fn refuses_key_whose_bindings_are_from_the_future() {
    let acme = TestKey::new(1);
    let late = acme.certification(SignatureType::CertPositive, KEY_CREATED + 40 * DAY, vec![]);

    let result =
        verify(&acme.signature(SIGNED_AT, vec![]), &[acme.bare().with(&user_id()).with(&late)]);
    assert_eq!(result, Err(SignatureError::BindingNotValid { key_id: acme.id() }));
}

#[test]
fn rejects_revoked_key_wherever_the_revocation_appears() {
    let acme = TestKey::new(1);
    let revocation = acme.revocation(&acme, RevocationCode::KeyRetired, SIGNED_AT);
    let certification = acme.certification(SignatureType::CertPositive, KEY_CREATED, vec![]);
    let in_order = acme.bare().with(&revocation).with(&user_id()).with(&certification);
    let hidden = acme.block(vec![]).with(&revocation);

    for block in [in_order, hidden] {
        let result = verify(&acme.signature(SIGNED_AT, vec![]), &[block]);
        assert_eq!(result, Err(SignatureError::Revoked { key_id: acme.id() }));
    }
}

#[test]
fn compromise_revokes_even_before_its_date() {
    let acme = TestKey::new(1);
    let future = KEY_CREATED + 40 * DAY;
    let with = |code| acme.block(vec![]).with(&acme.revocation(&acme, code, future));
    let signature = acme.signature(SIGNED_AT, vec![]);

    let compromised = verify(&signature, &[with(RevocationCode::KeyCompromised)]);
    assert_eq!(compromised, Err(SignatureError::Revoked { key_id: acme.id() }));
    assert_eq!(verify(&signature, &[with(RevocationCode::KeyRetired)]), Ok(acme.signer()));
}

#[test]
fn refuses_revoked_identity_and_revoked_subkey() {
    let acme = TestKey::new(1);
    let identity = acme.block(vec![]).with(&acme.certification(
        SignatureType::CertRevocation,
        SIGNED_AT,
        vec![],
    ));
    let result = Err(SignatureError::Revoked { key_id: acme.id() });
    assert_eq!(verify(&acme.signature(SIGNED_AT, vec![]), &[identity]), result);

    let subpackets = vec![signing_flags(), acme.back_signature(&acme)];
    let subkey = acme
        .block(vec![])
        .with(acme.subkey.public_key())
        .with(&acme.binding(&acme.subkey, SignatureType::SubkeyBinding, subpackets))
        .with(&acme.binding(&acme.subkey, SignatureType::SubkeyRevocation, vec![]));
    assert_eq!(verify(&acme.subkey_signature(), &[subkey]), result);
}

#[test]
fn ignores_key_with_a_revocation_by_another_key() {
    let acme = TestKey::new(1);
    let mallory = TestKey::new(2);
    let block =
        acme.block(vec![]).with(&acme.revocation(&mallory, RevocationCode::NoReason, SIGNED_AT));

    assert_eq!(
        invalid_key_reasons(verify(&acme.signature(SIGNED_AT, vec![]), &[block])),
        [InvalidKeyReason::ForeignRevocation]
    );
}

#[test]
fn ignores_subkey_with_a_revocation_by_another_key() {
    let acme = TestKey::new(1);
    let mallory = TestKey::new(2);
    let subpackets = vec![signing_flags(), acme.back_signature(&acme)];
    let block = acme
        .block(vec![])
        .with(acme.subkey.public_key())
        .with(&acme.binding(&acme.subkey, SignatureType::SubkeyBinding, subpackets))
        .with(&mallory.binding(&acme.subkey, SignatureType::SubkeyRevocation, vec![]));

    assert_eq!(
        invalid_key_reasons(verify(&acme.subkey_signature(), &[block])),
        [InvalidKeyReason::ForeignRevocation]
    );
}

#[test]
fn refuses_unknown_critical_notation_and_ignores_an_uncritical_one() {
    let acme = TestKey::new(1);
    assert_eq!(
        verify(&acme.signature(SIGNED_AT, vec![notation()]), &[acme.block(vec![])]),
        Ok(acme.signer())
    );

    let mut critical = config(SignatureType::Binary, &acme.primary, SIGNED_AT, vec![]);
    critical.hashed_subpackets.push(Subpacket::critical(notation()).unwrap());
    let signature = critical.sign(&acme.primary, &Password::empty(), DOCUMENT).unwrap();
    assert_eq!(
        verify(&bytes(&signature), &[acme.block(vec![])]),
        Err(SignatureError::UnknownCriticalRule {
            key_id: acme.id(),
            rule: "rule@example.com".into()
        })
    );
}

#[test]
fn ignores_subkey_without_a_back_signature() {
    // Mallory lists her own key with the victim's subkey attached. She can bind the subkey, but it
    // never signed back.
    let acme = TestKey::new(1);
    let mallory = TestKey::new(2);
    let replayed = acme.back_signature(&acme);

    for subpackets in [vec![signing_flags()], vec![], vec![signing_flags(), replayed]] {
        let binding = mallory.binding(&acme.subkey, SignatureType::SubkeyBinding, subpackets);
        let block = mallory.block(vec![]).with(acme.subkey.public_key()).with(&binding);
        assert_eq!(
            invalid_key_reasons(verify(&acme.subkey_signature(), &[block])),
            [InvalidKeyReason::NoBackSignature]
        );
    }
}

#[test]
fn ignores_subkey_that_the_primary_key_did_not_bind() {
    let acme = TestKey::new(1);
    let mallory = TestKey::new(2);
    let subpackets = vec![signing_flags(), mallory.back_signature(&acme)];
    let binding = mallory.binding(&mallory.subkey, SignatureType::SubkeyBinding, subpackets);
    let block = acme.block(vec![]).with(mallory.subkey.public_key()).with(&binding);

    assert_eq!(
        invalid_key_reasons(verify(&mallory.subkey_signature(), &[block])),
        [InvalidKeyReason::NotBound]
    );
}

#[test]
fn ignores_keys_that_are_not_for_signing() {
    let acme = TestKey::new(1);
    let primary =
        verify(&acme.signature(SIGNED_AT, vec![]), &[acme.block(vec![encryption_flags()])]);
    assert_eq!(invalid_key_reasons(primary), [InvalidKeyReason::NotForSigning]);

    let binding =
        acme.binding(&acme.subkey, SignatureType::SubkeyBinding, vec![encryption_flags()]);
    let block = acme.block(vec![]).with(acme.subkey.public_key()).with(&binding);
    assert_eq!(
        invalid_key_reasons(verify(&acme.subkey_signature(), &[block])),
        [InvalidKeyReason::NotForSigning]
    );
}

#[test]
fn ignores_key_without_a_self_signature() {
    let acme = TestKey::new(1);
    let mallory = TestKey::new(2);
    let foreign = mallory.certification(SignatureType::CertPositive, KEY_CREATED, vec![]);

    for block in
        [acme.bare(), acme.bare().with(&user_id()), acme.bare().with(&user_id()).with(&foreign)]
    {
        assert_eq!(
            invalid_key_reasons(verify(&acme.signature(SIGNED_AT, vec![]), &[block])),
            [InvalidKeyReason::NoSelfSignature]
        );
    }
}

fn v6_key(seed: u64) -> SecretKey {
    let params = SecretKeyParamsBuilder::default()
        .version(KeyVersion::V6)
        .key_type(KeyType::Ed25519)
        .created_at(Timestamp::from_secs(KEY_CREATED))
        .primary_user_id("x".into())
        .build()
        .unwrap();
    params.generate(&mut StdRng::seed_from_u64(seed)).unwrap().primary_key
}

fn v6_config(typ: SignatureType, issuer: &SecretKey) -> SignatureConfig {
    let rng = &mut StdRng::seed_from_u64(0);
    let mut v6 = SignatureConfig::v6(rng, typ, issuer.algorithm(), HashAlgorithm::Sha256).unwrap();
    v6.hashed_subpackets = config(typ, issuer, SIGNED_AT, vec![]).hashed_subpackets;
    v6
}

#[test]
fn version_6_key_needs_its_own_direct_key_signature() {
    let acme = v6_key(1);
    let mallory = v6_key(2);
    let password = Password::empty();
    let signature = v6_config(SignatureType::Binary, &acme).sign(&acme, &password, DOCUMENT);
    let signature = bytes(&signature.unwrap());

    let bare = || KeyBlock(Vec::new()).with(acme.public_key());
    let direct = |by: &SecretKey| {
        v6_config(SignatureType::Key, &acme).sign_key(by, &password, acme.public_key()).unwrap()
    };
    let signer = verify(&signature, &[bare().with(&direct(&acme))]).unwrap();
    assert_eq!(signer.fingerprint, format!("{:X}", acme.fingerprint()));

    let certification = v6_config(SignatureType::CertPositive, &acme)
        .sign_certification(&acme, acme.public_key(), &password, Tag::UserId, &user_id())
        .unwrap();
    for (case, block) in [
        ("no signature", bare()),
        ("forged signature", bare().with(&direct(&mallory))),
        ("only a certified user id", bare().with(&user_id()).with(&certification)),
    ] {
        let reasons = invalid_key_reasons(verify(&signature, &[block]));
        assert_eq!(reasons, [InvalidKeyReason::NoSelfSignature], "{case}");
    }
}

#[test]
fn names_the_issuer_and_the_listed_keys() {
    let acme = TestKey::new(1);
    let other = TestKey::new(2);
    let signature = acme.signature(SIGNED_AT, vec![]);

    let none = verify(&signature, &[]).unwrap_err().to_string();
    assert_eq!(
        none,
        format!("the signature is by key `{}`, and the registry lists no key for it", acme.id())
    );

    let one = verify(&signature, &[other.block(vec![])]).unwrap_err().to_string();
    let expected = format!(
        "the signature is by key `{}`, and the registry lists only `{}`",
        acme.id(),
        other.id()
    );
    assert_eq!(one, expected);
}

#[test]
fn unreadable_key_fails_only_when_reached_and_is_not_quoted() {
    let acme = TestKey::new(1);
    let good = acme.block(vec![]).armored();
    let begin = "-----BEGIN PGP PUBLIC KEY BLOCK-----";
    let signature = acme.signature(SIGNED_AT, vec![]);

    for (text, source) in [
        (String::new(), KeyParseError::NoArmor),
        ("SECRET-BYTES".to_owned(), KeyParseError::NoArmor),
        (format!("{begin}\n\nSECRET-BYTES!\n"), KeyParseError::DamagedArmor),
        (good.ascii_armor.replacen("\n\n", "\n", 1), KeyParseError::DamagedArmor),
        (good.ascii_armor.replace("PUBLIC", "PRIVATE"), KeyParseError::NotPublicKey),
        (KeyBlock(acme.signature(SIGNED_AT, vec![])).armored().ascii_armor, KeyParseError::NoKey),
    ] {
        let bad = SigningKey { ascii_armor: text.clone() };
        let first = verify_detached(DOCUMENT, &signature, &[bad.clone(), good.clone()], now());
        assert_eq!(
            first,
            Err(SignatureError::UnreadableKey { position: 1, count: 2, source }),
            "{text}"
        );

        let debug_text = format!("{:?}", first.unwrap_err());
        assert!(!debug_text.contains("SECRET"), "{debug_text}");

        let second = verify_detached(DOCUMENT, &signature, &[good.clone(), bad], now());
        assert_eq!(second, Ok(acme.signer()), "{text}");
    }
}

#[test]
fn reads_armor_with_leading_text_crlf_and_whitespace() {
    let acme = TestKey::new(1);
    let armor = acme.block(vec![]).armored().ascii_armor;
    let signature = acme.signature(SIGNED_AT, vec![]);

    for text in [
        armor.replace('\n', "\r\n"),
        format!("----- text\n\n-----before it\n{armor}"),
        armor.replacen("\n\n", "\n\u{a0}\r\n", 1),
        armor.replacen("\n\n", "\nComment: x\nVersion:\n\n", 1),
        armor.replace('\n', " \n  "),
    ] {
        let keys = [SigningKey { ascii_armor: text.clone() }];
        assert_eq!(
            verify_detached(DOCUMENT, &signature, &keys, now()),
            Ok(acme.signer()),
            "{text}"
        );
    }
}

#[test]
fn drops_certificate_with_an_unreadable_signature() {
    let acme = TestKey::new(1);
    // A truncated version 4 signature packet, which could have been a revocation.
    let block = KeyBlock([acme.block(vec![]).0, vec![0x88, 0x02, 0x04, 0x20]].concat());

    let result = verify(&acme.signature(SIGNED_AT, vec![]), &[block]);
    let source = KeyParseError::NoKey;
    assert_eq!(result, Err(SignatureError::UnreadableKey { position: 1, count: 1, source }));
}

#[test]
fn drops_certificate_whose_revocation_has_trailing_bytes() {
    let acme = TestKey::new(1);
    let revocation = acme.revocation(&acme, RevocationCode::KeyCompromised, SIGNED_AT);

    // The second byte of a short packet is its length.
    let mut packet = bytes(&revocation);
    packet[1] += 1;
    packet.push(0);
    let block = KeyBlock([acme.block(vec![]).0, packet].concat());

    let result = verify(&acme.signature(SIGNED_AT, vec![]), &[block]);
    let source = KeyParseError::NoKey;
    assert_eq!(result, Err(SignatureError::UnreadableKey { position: 1, count: 1, source }));
}

#[test]
fn armor_headers_are_no_reason_to_refuse_a_key() {
    let acme = TestKey::new(1);
    let armor = acme.block(vec![]).armored().ascii_armor;
    let signature = acme.signature(SIGNED_AT, vec![]);

    for (name, headers) in [
        ("no space", "Version:1\nComment: ours".to_owned()),
        ("no name", ": ours".to_owned()),
        ("wrapped", "Comment: the key of\n  our releases".to_owned()),
        ("carriage return", "Comment: a\rb".to_owned()),
        ("long", format!("Comment: {}", "x".repeat(100_000))),
        // A decoder that searches the whole text for each header would not finish.
        ("many", vec!["Comment:"; 100_000].join("\n")),
    ] {
        let keys = [SigningKey { ascii_armor: armor.replacen('\n', &format!("\n{headers}\n"), 1) }];

        let result = verify_detached(DOCUMENT, &signature, &keys, now());

        assert_eq!(result, Ok(acme.signer()), "{name}");
    }
}

#[test]
fn first_of_two_blocks_counts_only_if_the_tools_read_it() {
    let acme = TestKey::new(1);
    let armor = acme.block(vec![]).armored().ascii_armor;
    let with_header = |header: &str| armor.replacen('\n', &format!("\n{header}\n"), 1);
    let padding = " ".repeat(100);

    for (first, is_read) in [
        (armor.clone(), true),
        (with_header(&format!("Comment: {padding}ours")), true),
        (with_header("Comment: the key of\nour releases"), false),
        (with_header(&format!("Comment{padding}: ours")), false),
        (armor.replacen("\n\n", "\n", 1), false),
        (format!("{padding}{armor}"), false),
    ] {
        let result = parse_certificates(&format!("{first}{armor}"), &WorkLimit::default());

        assert_eq!(result.err(), (!is_read).then_some(KeyParseError::DamagedArmor), "{first}");
    }
}
