//! Reading the keys that a registry lists, from ASCII armor to certificates.
//!
//! A certificate is a primary key with the signatures, user ids and subkeys that follow it. Nothing
//! is verified here; `certificate` does that. One armor block may hold several keys, CRLF and text
//! before the block are allowed, and a second block in the same text is ignored (facts/providers
//! 3.4).
//!
//! Attacks and answers:
//! - a text of unbounded size or with endless packets: both are capped before and while reading;
//! - thousands of copies of a signature or subkey, each to be verified: only one is kept;
//! - thousands of keys, or numbers so large that computing with them takes seconds: see `effort`
//!   and the limits for sizes; secret keys are not even parsed;
//! - a signature that cannot be parsed (it might be a revocation): the whole certificate is
//!   dropped;
//! - a revocation moved to a place where a reader would overlook it: it counts anywhere in the
//!   certificate;
//! - a key of version 3 or older, whose id an attacker can choose: dropped;
//! - control characters or raw bytes in an error message: errors contain no byte of the text.

use std::collections::{HashMap, HashSet};
use std::io::Read as _;

use pgp::armor::{BlockType, Dearmor};
use pgp::packet::{
    Packet, PacketParser, PublicKey, PublicSubkey, Signature, SignatureType, UserId,
};
use pgp::types::{KeyDetails as _, KeyVersion, Tag};

use super::effort::Effort;

/// The maximum length of a key text. The largest real ones are below 100 KiB.
const MAX_ARMOR: usize = 4 << 20;
/// The decoder searches the whole text for each line such as `Comment: …`.
const MAX_HEADERS: usize = 100;
/// The maximum number of packets in one block. A key with many certifications has a few thousand.
const MAX_PACKETS: usize = 20_000;

/// The maximum size of a key or user id, which is hashed again for each of its signatures.
const MAX_SIGNED: usize = 16 << 10;
/// The maximum size of a DSA key, which allows 3072-bit numbers. The time to compute with larger
/// ones grows without bound. Other algorithms have limits of their own.
const MAX_DSA: usize = 1300;
/// The offset of the algorithm's number in a key, and the number of DSA.
const DSA: (usize, u8) = (5, 17);

/// The packets that are parsed. Others, such as secret keys, would take time for nothing.
const USED: [Tag; 7] = [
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
pub enum KeyTextError {
    #[error("it has no armored block")]
    NoArmor,
    #[error("its armored block is not a public key")]
    OtherBlock,
    #[error("its armor is damaged")]
    DamagedArmor,
    /// The block is empty or damaged.
    #[error("its armored block has no readable key")]
    NoKey,
    #[error(
        "its version or size is not supported; supported are versions 4 and 6, RSA up to 8192 bits and DSA up to 3072 bits"
    )]
    Unsupported,
    /// Too many bytes, packets or keys.
    #[error("it is too large for a key")]
    TooLarge,
}

/// A user id and the signatures that follow it.
#[derive(Debug)]
pub(super) struct Identity {
    pub(super) id: UserId,
    pub(super) signatures: Vec<Signature>,
}

/// A subkey and the signatures that follow it.
#[derive(Debug)]
pub(super) struct Subkey {
    pub(super) key: PublicSubkey,
    pub(super) signatures: Vec<Signature>,
}

/// A primary key with everything that belongs to it, unverified.
#[derive(Debug)]
pub(super) struct Certificate {
    pub(super) primary: PublicKey,
    pub(super) revocations: Vec<Signature>,
    pub(super) direct: Vec<Signature>,
    pub(super) identities: Vec<Identity>,
    pub(super) subkeys: Vec<Subkey>,
}

/// Reads all certificates of a key text in their order.
pub(super) fn read_keyring(text: &str, effort: &Effort) -> Result<Vec<Certificate>, KeyTextError> {
    if text.len() > MAX_ARMOR {
        return Err(KeyTextError::TooLarge);
    }
    let packets = dearmor(text)?;
    let mut grouping = Grouping::default();
    let mut parser = PacketParser::new(packets.as_slice());
    let mut count = 0;
    let mut reason = KeyTextError::NoKey;
    while let Some(body) = parser.next_ref() {
        count += 1;
        if count > MAX_PACKETS {
            return Err(KeyTextError::TooLarge);
        }
        let Ok(mut body) = body else {
            return Err(KeyTextError::DamagedArmor);
        };
        let header = body.packet_header();
        let mut bytes = Vec::new();
        if body.read_to_end(&mut bytes).is_err() {
            return Err(KeyTextError::DamagedArmor);
        }
        if grouping.repeats(header.tag(), &bytes) {
            continue;
        }
        let is_key = matches!(header.tag(), Tag::PublicKey | Tag::PublicSubkey);
        if is_key && !effort.allows_one_more() {
            return Err(KeyTextError::TooLarge);
        }
        // Even parsing a DSA key computes with it.
        let is_dsa = is_key && bytes.get(DSA.0) == Some(&DSA.1);
        let limit = if is_dsa { MAX_DSA } else { MAX_SIGNED };
        let is_large = (is_key || header.tag() == Tag::UserId) && bytes.len() > limit;
        if header.tag() == Tag::PublicKey && (is_large || is_unsupported(&bytes)) {
            reason = KeyTextError::Unsupported;
        }
        if is_large || !USED.contains(&header.tag()) {
            grouping.unreadable(header.tag());
            continue;
        }
        match Packet::from_reader(header, bytes.as_slice()) {
            Ok(packet) => grouping.take(packet, bytes),
            Err(_) => grouping.unreadable(header.tag()),
        }
    }
    if grouping.certificates.is_empty() { Err(reason) } else { Ok(grouping.certificates) }
}

/// Whether a key packet has a version or an RSA modulus that the `pgp` crate does not read.
fn is_unsupported(key: &[u8]) -> bool {
    const RSA: u8 = 1;
    const MAX_RSA_BITS: u16 = 8192;
    match *key {
        [4, _, _, _, _, RSA, high, low, ..] => u16::from_be_bytes([high, low]) > MAX_RSA_BITS,
        [] | [4 | 6, ..] => false,
        [_, ..] => true,
    }
}

/// Decodes the first armor block of a text.
fn dearmor(text: &str) -> Result<Vec<u8>, KeyTextError> {
    let block = from_first_block(text).ok_or(KeyTextError::NoArmor)?;
    if block.lines().filter(|line| line.contains(':')).count() > MAX_HEADERS {
        return Err(KeyTextError::TooLarge);
    }
    let mut dearmor = Dearmor::new(block.as_bytes());
    dearmor.read_header().map_err(|_| KeyTextError::DamagedArmor)?;
    if dearmor.typ != Some(BlockType::PublicKey) {
        return Err(KeyTextError::OtherBlock);
    }
    let mut packets = Vec::new();
    dearmor.read_to_end(&mut packets).map_err(|_| KeyTextError::DamagedArmor)?;
    Ok(packets)
}

/// Drops the text before the first block and the whitespace around lines.
///
/// `terraform` and `tofu` trim every line, including Unicode whitespace: one published key has a
/// no-break space instead of the empty line after the header. The decoder is stricter, so the text
/// is cleaned first.
fn from_first_block(text: &str) -> Option<String> {
    let mut lines =
        text.lines().map(str::trim).skip_while(|line| !line.starts_with("-----BEGIN ")).peekable();
    lines.peek()?;
    Some(lines.fold(String::with_capacity(text.len()), |mut block, line| {
        block.push_str(line);
        block.push('\n');
        block
    }))
}

/// What the next signature belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
enum Owner {
    /// No certificate is open. Everything up to the next primary key is skipped.
    #[default]
    Nothing,
    Primary,
    /// The index in `identities`.
    Identity(usize),
    /// The index in `subkeys`.
    Subkey(usize),
    /// Something that is not evaluated, such as a photo or an unreadable subkey.
    Ignored,
}

/// Groups packets into certificates.
#[derive(Debug, Default)]
struct Grouping {
    certificates: Vec<Certificate>,
    owner: Owner,
    /// The indexes of the open certificate's identities and subkeys, by content.
    identities: HashMap<Vec<u8>, usize>,
    subkeys: HashMap<Vec<u8>, usize>,
    signatures: HashSet<(Owner, Vec<u8>)>,
}

impl Grouping {
    /// Whether the open certificate already has this packet. What follows then belongs to the first
    /// copy.
    fn repeats(&mut self, tag: Tag, content: &[u8]) -> bool {
        let known = if tag == Tag::UserId {
            self.identities.get(content).copied().map(Owner::Identity)
        } else if tag == Tag::PublicSubkey {
            self.subkeys.get(content).copied().map(Owner::Subkey)
        } else {
            None
        };
        if let Some(owner) = known.filter(|_| self.owner != Owner::Nothing) {
            self.owner = owner;
            return true;
        }
        false
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "all other packets, also future ones, are ignored"
    )]
    fn take(&mut self, packet: Packet, content: Vec<u8>) {
        if let Packet::PublicKey(primary) = packet {
            return self.open(primary);
        }
        let Some(certificate) =
            self.certificates.last_mut().filter(|_| self.owner != Owner::Nothing)
        else {
            return;
        };
        match packet {
            Packet::UserId(id) => {
                let place = certificate.identities.len();
                certificate.identities.push(Identity { id, signatures: Vec::new() });
                self.identities.insert(content, place);
                self.owner = Owner::Identity(place);
            }
            Packet::PublicSubkey(key) => {
                let place = certificate.subkeys.len();
                certificate.subkeys.push(Subkey { key, signatures: Vec::new() });
                self.subkeys.insert(content, place);
                self.owner = Owner::Subkey(place);
            }
            Packet::Signature(signature) => {
                if self.signatures.insert((self.owner, content)) {
                    attach(certificate, self.owner, signature);
                }
            }
            Packet::Marker(_) | Packet::Trust(_) | Packet::Padding(_) => {}
            _ => self.owner = Owner::Ignored,
        }
    }

    fn open(&mut self, primary: PublicKey) {
        self.identities.clear();
        self.subkeys.clear();
        self.signatures.clear();
        if primary.version() < KeyVersion::V4 {
            self.owner = Owner::Nothing;
            return;
        }
        self.owner = Owner::Primary;
        self.certificates.push(Certificate {
            primary,
            revocations: Vec::new(),
            direct: Vec::new(),
            identities: Vec::new(),
            subkeys: Vec::new(),
        });
    }

    /// Handles a packet that cannot be parsed. An unreadable signature could be a revocation, so
    /// the certificate is dropped.
    fn unreadable(&mut self, tag: Tag) {
        if tag == Tag::PublicKey {
            self.owner = Owner::Nothing;
        } else if self.owner != Owner::Nothing && tag == Tag::Signature {
            self.certificates.pop();
            self.owner = Owner::Nothing;
        } else if self.owner != Owner::Nothing {
            self.owner = Owner::Ignored;
        }
    }
}

/// Attaches a signature to its owner. A revocation of the key always goes to the key.
fn attach(certificate: &mut Certificate, owner: Owner, signature: Signature) {
    if signature.typ() == Some(SignatureType::KeyRevocation) {
        certificate.revocations.push(signature);
        return;
    }
    match owner {
        Owner::Primary => certificate.direct.push(signature),
        Owner::Identity(place) => {
            if let Some(identity) = certificate.identities.get_mut(place) {
                identity.signatures.push(signature);
            }
        }
        Owner::Subkey(place) => {
            if let Some(subkey) = certificate.subkeys.get_mut(place) {
                subkey.signatures.push(signature);
            }
        }
        Owner::Nothing | Owner::Ignored => {}
    }
}
