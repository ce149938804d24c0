//! Verifies the certificate of a server with `rustls`.
//!
//! There is one addition: a certificate that is byte for byte a trusted one needs no issuer, and is
//! accepted for its names and dates. That covers `openssl req -x509`, whose `CA:TRUE` is otherwise
//! refused. The signature of the handshake is always verified, so the server needs the private key.
//!
//! On macOS and Windows, these rules apply to the certificates that the user has added. The system
//! verifies all others.

use std::collections::HashSet;
use std::sync::Arc;

use der::asn1::{AnyRef, BitStringRef, GeneralizedTime, ObjectIdentifier, UtcTime};
use der::{Decode, Reader, SliceReader, Tag, TagNumber, Tagged};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};

#[derive(Debug)]
pub(crate) struct CertificateVerifier {
    roots: RootCertStore,
    /// All trusted certificates. Unlike `roots`, this includes certificates that are not CAs.
    trusted: HashSet<CertificateDer<'static>>,
    algorithms: WebPkiSupportedAlgorithms,
    /// The system's verifier on macOS and Windows. It is asked if the trusted certificates do not
    /// verify a server.
    platform: Option<Arc<dyn ServerCertVerifier>>,
}

impl CertificateVerifier {
    /// Trusts no certificate yet.
    pub(crate) fn new(algorithms: WebPkiSupportedAlgorithms) -> Self {
        Self { roots: RootCertStore::empty(), trusted: HashSet::new(), algorithms, platform: None }
    }

    pub(crate) fn trust(&mut self, certificate: CertificateDer<'static>) -> Result<(), Error> {
        if !self.trusted.contains(&certificate) {
            // `webpki` lets every root issue certificates. A certificate that is not a CA is
            // therefore validated, but not kept as a root. Otherwise its owner could impersonate
            // any host and collect tokens (promise 5).
            let mut discarded = RootCertStore::empty();
            let roots = if is_ca(&certificate) { &mut self.roots } else { &mut discarded };
            roots.add(certificate.clone())?;
            self.trusted.insert(certificate);
        }
        Ok(())
    }

    /// Adds the system's verifier as a fallback for certificates that this verifier refuses.
    pub(crate) fn with_platform(self, platform: Arc<dyn ServerCertVerifier>) -> Self {
        Self { platform: Some(platform), ..self }
    }

    /// The trusted certificates that may issue others.
    pub(crate) fn authorities(&self) -> Vec<CertificateDer<'static>> {
        self.trusted.iter().filter(|certificate| is_ca(certificate)).cloned().collect()
    }

    pub(crate) fn count(&self) -> usize {
        self.trusted.len()
    }

    /// Calls the two steps of rustls' `WebPkiServerVerifier`. That type cannot be built without
    /// roots, and on macOS and Windows there usually are none.
    fn verify_with_trusted(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let parsed = ParsedCertificate::try_from(leaf)?;
        if self.trusted.contains(leaf) {
            verify_dates(leaf, now)?;
        } else {
            verify_server_cert_signed_by_trust_anchor(
                &parsed,
                &self.roots,
                intermediates,
                now,
                self.algorithms.all,
            )?;
        }

        verify_server_name(&parsed, name)?;
        Ok(ServerCertVerified::assertion())
    }
}

impl ServerCertVerifier for CertificateVerifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let result = self.verify_with_trusted(leaf, intermediates, name, now);
        let (Err(_), Some(platform)) = (&result, &self.platform) else {
            return result;
        };

        match platform.verify_server_cert(leaf, intermediates, name, ocsp_response, now) {
            // For these vague errors of the system's verifier, return our own error, which leads to
            // a better hint.
            Err(Error::InvalidCertificate(
                reason @ (CertificateError::UnknownIssuer | CertificateError::Other(_)),
            )) => {
                tracing::info!("the system refuses the certificate: {reason}");
                result
            }
            verdict => verdict,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn verify_dates(certificate: &[u8], time: UnixTime) -> Result<(), CertificateError> {
    let (not_before, not_after) = Certificate::parse(certificate)
        .and_then(|certificate| certificate.validity())
        .map_err(|_| CertificateError::BadEncoding)?;

    if time < not_before {
        return Err(CertificateError::NotValidYetContext { time, not_before });
    }
    if time > not_after {
        return Err(CertificateError::ExpiredContext { time, not_after });
    }
    Ok(())
}

fn is_ca(certificate: &[u8]) -> bool {
    Certificate::parse(certificate).is_ok_and(|certificate| certificate.is_ca())
}

const VERSION: Tag = Tag::ContextSpecific { constructed: true, number: TagNumber(0) };
const EXTENSIONS: Tag = Tag::ContextSpecific { constructed: true, number: TagNumber(3) };

const KEY_USAGE: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.29.15");
const BASIC_CONSTRAINTS: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.29.19");

/// The position of `keyCertSign` among the bits of the key usage.
const KEY_CERT_SIGN: usize = 5;

/// The dates of a trusted certificate, and whether it may issue others (RFC 5280, 4.1, 4.2.1).
///
/// `webpki` parses these fields too, but does not expose them, and ignores them in a root.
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

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
    use rustls_pki_types::pem::PemObject;

    use super::*;
    use crate::http::tls::algorithms::crypto_provider;

    fn trusting(trusted: &CertificateDer<'static>) -> CertificateVerifier {
        let mut verifier =
            CertificateVerifier::new(crypto_provider().signature_verification_algorithms);
        verifier.trust(trusted.clone()).unwrap();
        verifier
    }

    fn accepts(trusted: &CertificateDer<'static>, leaf: &CertificateDer<'_>, name: &str) -> bool {
        verify(&trusting(trusted), leaf, name).is_ok()
    }

    fn refusal(trusted: &CertificateDer<'static>, leaf: &CertificateDer<'_>, name: &str) -> String {
        format!("{:?}", verify(&trusting(trusted), leaf, name).unwrap_err())
    }

    fn verify(
        verifier: &CertificateVerifier,
        leaf: &CertificateDer<'_>,
        name: &str,
    ) -> Result<(), Error> {
        let name = name.try_into().unwrap();
        let in_2033 = UnixTime::since_unix_epoch(std::time::Duration::from_secs(2_000_000_000));
        verifier.verify_server_cert(leaf, &[], &name, &[], in_2033).map(drop)
    }

    fn params(name: &str, is_ca: IsCa) -> CertificateParams {
        let mut params = CertificateParams::new([name.to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = is_ca;
        params
    }

    #[test]
    fn trusted_certificate_is_accepted_for_its_names_and_dates() {
        let key = KeyPair::generate().unwrap();
        for is_ca in [IsCa::Ca(BasicConstraints::Unconstrained), IsCa::ExplicitNoCa] {
            let valid = params("a.test", is_ca);
            let leaf = valid.self_signed(&key).unwrap();
            assert!(accepts(leaf.der(), leaf.der(), "a.test"));

            let mut expired = valid.clone();
            expired.not_after = rcgen::date_time_ymd(2001, 1, 1);
            let mut future = valid;
            future.not_before = rcgen::date_time_ymd(2060, 1, 1);

            for (invalid, reason) in [
                (expired, "Expired"),
                (future, "NotValidYet"),
                (params("b.test", is_ca), "NotValidForName"),
            ] {
                let leaf = invalid.self_signed(&key).unwrap();
                let error = refusal(leaf.der(), leaf.der(), "a.test");
                assert!(error.contains(reason), "{error}");
            }
        }
    }

    #[test]
    fn issued_certificate_with_the_ca_flag_must_be_trusted_itself() {
        let ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let [key, ca_key] = [(); 2].map(|()| KeyPair::generate().unwrap());
        let root = params("ca.test", ca).self_signed(&ca_key).unwrap();
        let issuer = Issuer::new(params("ca.test", ca), ca_key);

        let plain = params("a.test", IsCa::NoCa).signed_by(&key, &issuer).unwrap();
        assert!(accepts(root.der(), plain.der(), "a.test"));
        assert!(refusal(root.der(), plain.der(), "b.test").contains("NotValidForName"));

        let flagged = params("a.test", ca).signed_by(&key, &issuer).unwrap();
        assert!(refusal(root.der(), flagged.der(), "a.test").contains("CaUsedAsEndEntity"));
        assert!(accepts(flagged.der(), flagged.der(), "a.test"));
    }

    #[test]
    fn trusted_server_certificate_cannot_act_as_a_ca() {
        let key = KeyPair::generate().unwrap();
        let plain = params("other.test", IsCa::ExplicitNoCa);

        let ca_true = [0x06, 0x03, 0x55, 0x1d, 0x13, 0x04, 0x05, 0x30, 0x03, 0x01, 0x01, 0xff];
        let mut in_serial = params("other.test", IsCa::NoCa);
        in_serial.serial_number = Some(ca_true.to_vec().into());
        let mut in_extension = plain.clone();
        let extension = rcgen::CustomExtension::from_oid_content(&[1, 3, 9999], ca_true.into());
        in_extension.custom_extensions.push(extension);

        let mut without_usage = params("other.test", IsCa::Ca(BasicConstraints::Unconstrained));
        without_usage.key_usages = vec![rcgen::KeyUsagePurpose::DigitalSignature];

        for server_params in [plain, in_serial, in_extension, without_usage] {
            let server = server_params.self_signed(&key).unwrap();
            let issuer = Issuer::new(server_params, &key);
            let forged = params("a.test", IsCa::NoCa).signed_by(&key, &issuer).unwrap();

            assert!(accepts(server.der(), server.der(), "other.test"));
            assert!(!accepts(server.der(), forged.der(), "a.test"));
            assert!(trusting(server.der()).authorities().is_empty());
        }
    }

    #[test]
    fn added_certificates_do_not_replace_those_of_the_platform() {
        let [added, public, unknown] = [(); 3].map(|()| {
            params("a.test", IsCa::NoCa).self_signed(&KeyPair::generate().unwrap()).unwrap()
        });
        let verifier = trusting(added.der()).with_platform(Arc::new(trusting(public.der())));

        assert!(verify(&verifier, added.der(), "a.test").is_ok());
        assert!(verify(&verifier, public.der(), "a.test").is_ok());
        assert!(verify(&verifier, public.der(), "b.test").is_err());
        assert!(verify(&verifier, unknown.der(), "a.test").is_err());
    }

    /// Each file has a CA, named after its key and hash, and a certificate that it has issued.
    #[test]
    fn signatures_of_supported_algorithms_are_verified() {
        let dir = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/vectors/certificates");
        for file in std::fs::read_dir(dir).unwrap() {
            let path = file.unwrap().path();
            let mut chain = CertificateDer::pem_file_iter(&path).unwrap().map(Result::unwrap);
            let root = chain.next().unwrap();
            let leaf = chain.next().unwrap();
            assert!(accepts(&root, &leaf, "a.test"), "{}", path.display());

            let mut forged = leaf.to_vec();
            *forged.last_mut().unwrap() ^= 1;
            assert!(!accepts(&root, &forged.into(), "a.test"), "{}", path.display());
        }
    }
}
