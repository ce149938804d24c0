//! Reads the dates of a trusted certificate, and whether it may issue others (RFC 5280, 4.1,
//! 4.2.1).
//!
//! `webpki` parses these fields too, but does not expose them, and ignores them in a root.

use der::asn1::{AnyRef, BitStringRef, GeneralizedTime, ObjectIdentifier, UtcTime};
use der::{Decode, Reader, SliceReader, Tag, TagNumber, Tagged};
use rustls_pki_types::UnixTime;

const VERSION: Tag = Tag::ContextSpecific { constructed: true, number: TagNumber(0) };
const EXTENSIONS: Tag = Tag::ContextSpecific { constructed: true, number: TagNumber(3) };

const KEY_USAGE: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.29.15");
const BASIC_CONSTRAINTS: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.29.19");

/// The position of `keyCertSign` among the bits of the key usage.
const KEY_CERT_SIGN: usize = 5;

/// A certificate in DER.
pub(crate) struct Certificate<'a> {
    validity: AnyRef<'a>,
    is_version_1: bool,
    /// Whether the basic constraints say `CA:TRUE`.
    has_ca_flag: bool,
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
        let [_serial, _algorithm, _issuer, validity, ..] = fields[usize::from(!is_version_1)..]
        else {
            return Err(Tag::Sequence.length_error().into());
        };

        let mut certificate =
            Self { validity, is_version_1, has_ca_flag: false, has_signing_usage: true };
        for extension in extensions {
            let [id, .., value] = extension[..] else {
                return Err(Tag::Sequence.length_error().into());
            };
            certificate.read_extension(id.value(), value.value())?;
        }

        Ok(certificate)
    }

    fn read_extension(&mut self, id: &[u8], value: &[u8]) -> der::Result<()> {
        if id == BASIC_CONSTRAINTS.as_bytes() {
            if let Some(flag) = Vec::<AnyRef<'_>>::from_der(value)?.first()
                && flag.tag() == Tag::Boolean
            {
                self.has_ca_flag = flag.decode_as::<bool>()?;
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
        (self.is_version_1 || self.has_ca_flag) && self.has_signing_usage
    }

    /// The times `notBefore` and `notAfter`. The certificate is valid at both.
    pub(crate) fn validity(&self) -> der::Result<(UnixTime, UnixTime)> {
        let mut reader = SliceReader::new(self.validity.value())?;
        let not_before = parse_time(reader.decode()?)?;
        let not_after = parse_time(reader.decode()?)?;
        Ok((not_before, not_after))
    }
}

fn parse_time(time: AnyRef<'_>) -> der::Result<UnixTime> {
    let since_epoch = if time.tag() == Tag::UtcTime {
        time.decode_as::<UtcTime>()?.to_unix_duration()
    } else {
        time.decode_as::<GeneralizedTime>()?.to_unix_duration()
    };
    Ok(UnixTime::since_unix_epoch(since_epoch))
}
