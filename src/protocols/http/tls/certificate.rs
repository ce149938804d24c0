//! The parts of a certificate that say whether it may issue others (RFC 5280, 4.1 and 4.2.1).
//!
//! `webpki` parses them too, but does not expose them, and ignores them in a root.

use der::asn1::{AnyRef, BitStringRef, ObjectIdentifier};
use der::{Decode, Reader, SliceReader, Tag, TagNumber, Tagged};

const VERSION: Tag = Tag::ContextSpecific { constructed: true, number: TagNumber::N0 };
const EXTENSIONS: Tag = Tag::ContextSpecific { constructed: true, number: TagNumber::N3 };

const KEY_USAGE: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.29.15");
const BASIC_CONSTRAINTS: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.29.19");

/// The position of `keyCertSign` among the bits of the key usage.
const KEY_CERT_SIGN: usize = 5;

/// A certificate in DER.
pub(crate) struct Certificate<'a> {
    der: &'a [u8],
    is_version_1: bool,
    /// The index in `der` of the byte that says `CA:TRUE`.
    ca_flag: Option<usize>,
    /// Whether the key usage includes `keyCertSign`. True if the extension is absent.
    has_signing_usage: bool,
}

impl<'a> Certificate<'a> {
    /// Fails if the structure or one of the two extensions is malformed. Verifies nothing.
    pub(crate) fn parse(der: &'a [u8]) -> der::Result<Self> {
        let signed: AnyRef<'_> = SliceReader::new(AnyRef::from_der(der)?.value())?.decode()?;
        let fields: Vec<AnyRef<'_>> = signed.decode_as()?;
        let extensions = match fields.iter().find(|field| field.tag() == EXTENSIONS) {
            Some(field) => Vec::<Vec<AnyRef<'_>>>::from_der(field.value())?,
            None => Vec::new(),
        };

        let is_version_1 = fields.iter().all(|field| field.tag() != VERSION);
        let mut certificate = Self { der, is_version_1, ca_flag: None, has_signing_usage: true };
        for extension in extensions {
            let [id, .., value] = extension[..] else {
                return Err(Tag::Sequence.length_error());
            };
            certificate.read_extension(id.value(), value.value())?;
        }

        Ok(certificate)
    }

    fn read_extension(&mut self, id: &[u8], value: &'a [u8]) -> der::Result<()> {
        if id == BASIC_CONSTRAINTS.as_bytes() {
            if let Some(flag) = Vec::<AnyRef<'_>>::from_der(value)?.first()
                && flag.tag() == Tag::Boolean
                && flag.decode_as::<bool>()?
            {
                self.ca_flag = Some(flag.value().as_ptr().addr() - self.der.as_ptr().addr());
            }
        } else if id == KEY_USAGE.as_bytes() {
            let mut usages = BitStringRef::from_der(value)?.bits();
            self.has_signing_usage = usages.nth(KEY_CERT_SIGN) == Some(true);
        }

        Ok(())
    }

    /// Whether this certificate may issue others. As in Go, a version 1 certificate may, because
    /// that version has no extensions.
    pub(crate) fn is_ca(&self) -> bool {
        (self.is_version_1 || self.ca_flag.is_some()) && self.has_signing_usage
    }

    /// A copy with `CA:FALSE` instead of `CA:TRUE`. `webpki` has no option to ignore this flag.
    pub(crate) fn without_ca_flag(&self) -> Vec<u8> {
        let mut edited = self.der.to_vec();
        if let Some(flag) = self.ca_flag {
            edited[flag] = 0;
        }
        edited
    }
}
