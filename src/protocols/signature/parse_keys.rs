//! Parses the keys that a registry lists, from ASCII armor to certificates.
//!
//! A certificate is a primary key with the signatures, user ids and subkeys that follow it. Nothing
//! is verified here; `certificate` does that. One armor block may hold several keys, CRLF and text
//! before the block are allowed, and a second block in the same text is ignored (facts/providers
//! 3.4). So are the armor's headers.
//!
//! Attacks and defences:
//! - a text of unbounded size or with endless packets: both are capped before and while reading;
//! - thousands of copies of a signature or subkey, each to be verified: only one is kept;
//! - thousands of keys, or numbers so large that computing with them takes seconds: `WorkLimit` and
//!   size limits apply; secret keys are not even parsed;
//! - a malformed DSA key, which makes the `pgp` crate panic: it is skipped before it is parsed;
//! - a signature that cannot be parsed (it might be a revocation): the whole certificate is
//!   dropped;
//! - a revocation moved to a position where a reader would overlook it: it counts anywhere in the
//!   certificate;
//! - a first block that the tools skip, before a second one with the revoked key: refused;
//! - a key of version 3 or older, whose id an attacker can choose: dropped;
//! - control characters or raw bytes in an error message: errors contain no byte of the text.

use std::collections::{HashMap, HashSet};
use std::io::Read as _;
use std::iter;
use std::ops::RangeInclusive;

use pgp::armor::{BlockType, Dearmor};
use pgp::packet::{
    Packet, PacketParser, PublicKey, PublicSubkey, Signature, SignatureType, UserId,
};
use pgp::types::{Mpi, Tag};
use provender_foundation::secret::sanitize_server_text;

use crate::signature::lenient_key::LenientKey;
use crate::signature::packet::is_malformed;
use crate::signature::work_limit::WorkLimit;

/// The start of the first line of an armor block.
const BEGIN_PREFIX: &str = "-----BEGIN ";

/// The maximum length of a key text. The largest real ones are below 100 KiB.
const MAX_ARMOR_SIZE: usize = 4 << 20;
/// The maximum number of packets in one block. A key with many certifications has a few thousand.
const MAX_PACKETS: usize = 20_000;

/// The maximum size of a key or user id, which is hashed again for each of its signatures.
const MAX_SIGNED_PACKET_SIZE: usize = 16 << 10;
/// The sizes in bytes of a DSA key's prime `p`, which has 512 to 3072 bits. The `pgp` crate panics
/// for a tiny one. It would accept larger ones, which take much longer to compute with.
const DSA_PRIME_SIZES: RangeInclusive<usize> = 64..=384;

/// The packets that are parsed. Others, such as secret keys, would take time for nothing.
const PARSED_TAGS: [Tag; 7] = [
    Tag::PublicKey,
    Tag::PublicSubkey,
    Tag::UserId,
    Tag::Signature,
    Tag::Marker,
    Tag::Trust,
    Tag::Padding,
];

/// Why a listed key cannot be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyParseError {
    #[error("it has no armored block")]
    NoArmor,
    #[error("its armored block is not a public key")]
    NotPublicKey,
    #[error("its armor is damaged")]
    DamagedArmor,
    /// The block is empty or damaged.
    #[error("its armored block has no readable key")]
    NoKey,
    #[error(
        "it is malformed, or its version or size is not supported; supported are versions 4 and 6, RSA up to 8192 bits and DSA from 512 to 3072 bits"
    )]
    Unsupported,
    /// Too many bytes, packets or keys.
    #[error("it is too large for a key")]
    TooLarge,
}

/// A user id and the signatures that follow it.
#[derive(Debug)]
pub(crate) struct UserIdentity {
    pub(crate) id: UserId,
    pub(crate) signatures: Vec<Signature>,
}

/// A subkey and the signatures that follow it.
#[derive(Debug)]
pub(crate) struct Subkey {
    pub(crate) key: LenientKey<PublicSubkey>,
    pub(crate) signatures: Vec<Signature>,
}

/// A primary key with everything that belongs to it, unverified.
#[derive(Debug)]
pub(crate) struct Certificate {
    pub(crate) primary: LenientKey<PublicKey>,
    pub(crate) revocations: Vec<Signature>,
    pub(crate) direct_signatures: Vec<Signature>,
    pub(crate) identities: Vec<UserIdentity>,
    pub(crate) subkeys: Vec<Subkey>,
}

/// The first user id of the key with this `fingerprint` in a key text, such as
/// `Acme <release@acme.example>`. The owner of a key can choose any name, so it proves nothing.
pub fn key_user_id(text: &str, fingerprint: &str) -> Option<String> {
    let certificates = parse_certificates(text, &WorkLimit::default()).ok()?;
    let certificate = certificates.iter().find(|key| key.fingerprint() == fingerprint)?;

    Some(sanitize_server_text(&String::from_utf8_lossy(certificate.identities.first()?.id.id())))
}

/// Reads all certificates of a key text in their order.
pub(crate) fn parse_certificates(
    text: &str,
    work_limit: &WorkLimit,
) -> Result<Vec<Certificate>, KeyParseError> {
    if text.len() > MAX_ARMOR_SIZE {
        return Err(KeyParseError::TooLarge);
    }

    let packets = dearmor(text)?;
    let mut builder = CertificateBuilder::default();
    let mut parser = PacketParser::new(packets.as_slice());
    let mut count = 0;
    let mut reason = KeyParseError::NoKey;

    while let Some(body) = parser.next_ref() {
        count += 1;
        if count > MAX_PACKETS {
            return Err(KeyParseError::TooLarge);
        }

        let Ok(mut body) = body else {
            return Err(KeyParseError::DamagedArmor);
        };
        let header = body.packet_header();
        let mut bytes = Vec::new();
        if body.read_to_end(&mut bytes).is_err() {
            return Err(KeyParseError::DamagedArmor);
        }

        if builder.select_duplicate(header.tag(), &bytes) {
            continue;
        }
        let is_key = matches!(header.tag(), Tag::PublicKey | Tag::PublicSubkey);
        if is_key && !work_limit.try_step() {
            return Err(KeyParseError::TooLarge);
        }

        // Check a key before parsing it, because even parsing a DSA key computes with its numbers.
        let is_signed = is_key || header.tag() == Tag::UserId;
        let is_large = is_signed && bytes.len() > MAX_SIGNED_PACKET_SIZE;
        let is_refused = is_large || (is_key && is_unsupported(&bytes));
        if is_refused && header.tag() == Tag::PublicKey {
            reason = KeyParseError::Unsupported;
        }
        if is_refused || !PARSED_TAGS.contains(&header.tag()) {
            builder.skip_unreadable(header.tag());
            continue;
        }

        match Packet::from_reader(header, bytes.as_slice()) {
            Ok(Packet::Signature(signature)) if is_malformed(&signature) => {
                builder.skip_unreadable(header.tag());
            }
            Ok(packet) => builder.push(packet, bytes),
            Err(_) => builder.skip_unreadable(header.tag()),
        }
    }

    if builder.certificates.is_empty() { Err(reason) } else { Ok(builder.certificates) }
}

/// Whether a key or subkey has a version or numbers that the `pgp` crate must not get.
///
/// The packet starts with its version, four bytes of creation time, and the algorithm (RFC 9580,
/// 5.5.2).
fn is_unsupported(key: &[u8]) -> bool {
    const RSA: u8 = 1;
    const DSA: u8 = 17;
    const MAX_RSA_BITS: u16 = 8192;

    match *key {
        [4, _, _, _, _, RSA, high, low, ..] => u16::from_be_bytes([high, low]) > MAX_RSA_BITS,
        [4, _, _, _, _, DSA, ref numbers @ ..] => !has_usable_dsa_numbers(numbers),
        // DSA was deprecated when version 6 was defined (RFC 9580, 12.5).
        [6, _, _, _, _, DSA, ..] => true,
        [] | [4 | 6, ..] => false,
        [_, ..] => true,
    }
}

/// Whether the `pgp` crate can compute with the `p`, `q`, `g` and `y` at the start of `numbers`.
///
/// The crate checks `q` itself, but panics unless `g` and `y` have as many machine words as `p`. In
/// an honest key they do: both are spread evenly below `p`, whose size is a multiple of 64 bits.
fn has_usable_dsa_numbers(mut numbers: &[u8]) -> bool {
    // Measure with the crate's own reader, which strips leading zeros.
    let sizes = std::array::from_fn(|_| Mpi::try_from_reader(&mut numbers).map(|mpi| mpi.len()));
    let [Ok(p), Ok(_q), Ok(g), Ok(y)] = sizes else {
        return false;
    };

    let words = |size: usize| size.div_ceil(size_of::<usize>());
    DSA_PRIME_SIZES.contains(&p) && words(g) == words(p) && words(y) == words(p)
}

/// Decodes the first armor block of a text.
fn dearmor(text: &str) -> Result<Vec<u8>, KeyParseError> {
    let block = normalize_armor(text).ok_or(KeyParseError::NoArmor)?;
    if may_read_later_block(text) {
        return Err(KeyParseError::DamagedArmor);
    }

    let mut dearmor = Dearmor::new(block.as_bytes());
    dearmor.read_header().map_err(|_| KeyParseError::DamagedArmor)?;
    if dearmor.typ != Some(BlockType::PublicKey) {
        return Err(KeyParseError::NotPublicKey);
    }

    let mut packets = Vec::new();
    dearmor.read_to_end(&mut packets).map_err(|_| KeyParseError::DamagedArmor)?;
    Ok(packets)
}

/// Whether the tools may skip the first block of `text`, and read a later one.
///
/// They skip a block if one of its headers has no colon, and see only the start of a long line.
fn may_read_later_block(text: &str) -> bool {
    const MAX_LINE_LEN: usize = 98;

    let is_begin = |line: &str| line.trim().starts_with(BEGIN_PREFIX);
    let mut lines = text.lines().skip_while(|line| !is_begin(line));
    let Some(begin) = lines.next() else { return false };
    if !lines.clone().any(is_begin) {
        return false;
    }

    let has_name = |header: &str| header.find(':').is_some_and(|colon| colon < MAX_LINE_LEN);
    let mut headers = lines.take_while(|line| !line.trim().is_empty());
    begin.len() > MAX_LINE_LEN || !headers.all(has_name)
}

/// Drops the text before the first block, the block's headers, and the whitespace around lines.
///
/// `terraform` and `tofu` trim every line, including Unicode whitespace: one published key has a
/// no-break space instead of the empty line after the headers. They also accept headers such as
/// `Version:1`. The decoder is stricter, so the text is cleaned first.
fn normalize_armor(text: &str) -> Option<String> {
    let mut lines = text.lines().map(str::trim);
    let begin = lines.find(|line| line.starts_with(BEGIN_PREFIX))?;

    // The headers end at the first empty line (RFC 9580, 6.2), which the decoder needs, too.
    let body = lines.skip_while(|line| !line.is_empty());

    let mut block = String::new();
    for line in iter::once(begin).chain(body) {
        block.push_str(line);
        block.push('\n');
    }
    Some(block)
}

/// The part of a certificate to which the next signature packet belongs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
enum SignatureTarget {
    /// No certificate is open. Everything up to the next primary key is skipped.
    #[default]
    Nothing,
    Primary,
    /// The index in `identities`.
    UserIdentity(usize),
    /// The index in `subkeys`.
    Subkey(usize),
    /// Something that is not evaluated, such as a photo or an unreadable subkey.
    Ignored,
}

/// Groups packets into certificates.
#[derive(Debug, Default)]
struct CertificateBuilder {
    certificates: Vec<Certificate>,
    target: SignatureTarget,
    /// The indexes of the open certificate's identities and subkeys, by content.
    identities: HashMap<Vec<u8>, usize>,
    subkeys: HashMap<Vec<u8>, usize>,
    signatures: HashSet<(SignatureTarget, Vec<u8>)>,
}

impl CertificateBuilder {
    /// Whether the current certificate already has this user id or subkey. If so, the signatures
    /// that follow are attached to the first copy.
    fn select_duplicate(&mut self, tag: Tag, content: &[u8]) -> bool {
        let existing = if tag == Tag::UserId {
            self.identities.get(content).copied().map(SignatureTarget::UserIdentity)
        } else if tag == Tag::PublicSubkey {
            self.subkeys.get(content).copied().map(SignatureTarget::Subkey)
        } else {
            None
        };

        if self.target != SignatureTarget::Nothing
            && let Some(target) = existing
        {
            self.target = target;
            return true;
        }
        false
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "all other packets, also future ones, are ignored"
    )]
    fn push(&mut self, packet: Packet, content: Vec<u8>) {
        if let Packet::PublicKey(primary) = packet {
            return self.start_certificate(primary);
        }

        if self.target == SignatureTarget::Nothing {
            return;
        }
        let Some(certificate) = self.certificates.last_mut() else {
            return;
        };

        match packet {
            Packet::UserId(id) => {
                let index = certificate.identities.len();
                certificate.identities.push(UserIdentity { id, signatures: Vec::new() });
                self.identities.insert(content, index);
                self.target = SignatureTarget::UserIdentity(index);
            }
            Packet::PublicSubkey(key) => {
                let index = certificate.subkeys.len();
                certificate.subkeys.push(Subkey { key: LenientKey(key), signatures: Vec::new() });
                self.subkeys.insert(content, index);
                self.target = SignatureTarget::Subkey(index);
            }
            Packet::Signature(signature) => {
                if self.signatures.insert((self.target, content)) {
                    attach_signature(certificate, self.target, signature);
                }
            }
            Packet::Marker(_) | Packet::Trust(_) | Packet::Padding(_) => {}
            _ => self.target = SignatureTarget::Ignored,
        }
    }

    fn start_certificate(&mut self, primary: PublicKey) {
        self.identities.clear();
        self.subkeys.clear();
        self.signatures.clear();

        self.target = SignatureTarget::Primary;
        self.certificates.push(Certificate {
            primary: LenientKey(primary),
            revocations: Vec::new(),
            direct_signatures: Vec::new(),
            identities: Vec::new(),
            subkeys: Vec::new(),
        });
    }

    /// Handles a packet that cannot be parsed. An unreadable signature could be a revocation, so
    /// the certificate is dropped.
    fn skip_unreadable(&mut self, tag: Tag) {
        if tag == Tag::PublicKey {
            self.target = SignatureTarget::Nothing;
        } else if self.target != SignatureTarget::Nothing && tag == Tag::Signature {
            self.certificates.pop();
            self.target = SignatureTarget::Nothing;
        } else if self.target != SignatureTarget::Nothing {
            self.target = SignatureTarget::Ignored;
        }
    }
}

/// Attaches a signature to its owner. A revocation of the key always goes to the key.
fn attach_signature(certificate: &mut Certificate, target: SignatureTarget, signature: Signature) {
    if signature.typ() == Some(SignatureType::KeyRevocation) {
        certificate.revocations.push(signature);
        return;
    }

    match target {
        SignatureTarget::Primary => certificate.direct_signatures.push(signature),
        SignatureTarget::UserIdentity(index) => {
            if let Some(identity) = certificate.identities.get_mut(index) {
                identity.signatures.push(signature);
            }
        }
        SignatureTarget::Subkey(index) => {
            if let Some(subkey) = certificate.subkeys.get_mut(index) {
                subkey.signatures.push(signature);
            }
        }
        SignatureTarget::Nothing | SignatureTarget::Ignored => {}
    }
}
