//! Verifies the certificate of a server as Go does.
//!
//! Go accepts two things that `webpki` refuses: a server certificate with `CA:TRUE`, which is what
//! `openssl req -x509` makes, and one that is in the trust store itself, without its issuer. Name,
//! validity and key usage are checked in both cases.
//!
//! On macOS and Windows, these rules apply to the certificates that the user has added. The system
//! verifies all others.

use std::collections::HashSet;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use rustls_pki_types::{
    AlgorithmIdentifier, CertificateDer, InvalidSignature, ServerName,
    SignatureVerificationAlgorithm, UnixTime,
};

use crate::http::tls::certificate::Certificate;

#[derive(Debug)]
pub(crate) struct CertificateVerifier {
    roots: RootCertStore,
    /// All trusted certificates. Unlike `roots`, this includes certificates that are not CAs.
    trusted: HashSet<CertificateDer<'static>>,
    algorithms: WebPkiSupportedAlgorithms,
    /// The system's verifier, for what `trusted` does not cover.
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
            // therefore validated, but not kept as a root (promise 5).
            let mut discarded = RootCertStore::empty();
            let roots = if is_ca(&certificate) { &mut self.roots } else { &mut discarded };
            roots.add(certificate.clone())?;
            self.trusted.insert(certificate);
        }
        Ok(())
    }

    /// Also accepts what `platform` accepts.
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

    fn verify_chain(
        &self,
        leaf: &[u8],
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        let parsed = Certificate::parse(leaf).map_err(|_| CertificateError::BadEncoding)?;
        let edited = CertificateDer::from(parsed.without_ca_flag());

        let adapt = |&inner| OriginalBytesVerifier { inner, edited: &edited, original: leaf };
        let adapted: Vec<_> = self.algorithms.all.iter().map(adapt).collect();
        let algorithms: Vec<&dyn SignatureVerificationAlgorithm> =
            adapted.iter().map(|algorithm| algorithm as _).collect();

        let leaf = ParsedCertificate::try_from(&edited)?;
        verify_server_cert_signed_by_trust_anchor(
            &leaf,
            &self.roots,
            intermediates,
            now,
            &algorithms,
        )
    }

    fn verify_with_trusted(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        // A trusted certificate needs no issuer. `webpki` looks for one only after all checks of
        // the certificate itself have passed.
        let is_trusted = self.trusted.contains(leaf);
        match self.verify_chain(leaf, if is_trusted { &[] } else { intermediates }, now) {
            Err(Error::InvalidCertificate(reason)) if is_trusted && is_issuer_error(&reason) => {}
            verified => verified?,
        }

        verify_server_name(&ParsedCertificate::try_from(leaf)?, name)?;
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
            // Our error is at least as specific, and decides the hint.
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

fn is_issuer_error(reason: &CertificateError) -> bool {
    matches!(
        reason,
        CertificateError::UnknownIssuer
            | CertificateError::BadSignature
            | CertificateError::UnsupportedSignatureAlgorithmContext { .. }
            | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. }
    )
}

fn is_ca(certificate: &[u8]) -> bool {
    Certificate::parse(certificate).is_ok_and(|certificate| certificate.is_ca())
}

/// Verifies the signature of an edited certificate over the bytes that its issuer has signed.
#[derive(Debug)]
struct OriginalBytesVerifier<'a> {
    inner: &'a dyn SignatureVerificationAlgorithm,
    edited: &'a [u8],
    original: &'a [u8],
}

impl SignatureVerificationAlgorithm for OriginalBytesVerifier<'_> {
    fn verify_signature(
        &self,
        key: &[u8],
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), InvalidSignature> {
        // The signed part follows the tag and the length of the certificate.
        let mut ranges = (2..=5).map(|start| start..start + message.len());
        let range = ranges.find(|range| self.edited.get(range.clone()) == Some(message));
        let message = range.map_or(message, |range| &self.original[range]);
        self.inner.verify_signature(key, message, signature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.inner.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.inner.signature_alg_id()
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{
        BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    };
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
        verifies(&trusting(trusted), leaf, name)
    }

    fn verifies(verifier: &CertificateVerifier, leaf: &CertificateDer<'_>, name: &str) -> bool {
        let name = name.try_into().unwrap();
        let in_2033 = UnixTime::since_unix_epoch(std::time::Duration::from_secs(2_000_000_000));
        verifier.verify_server_cert(leaf, &[], &name, &[], in_2033).is_ok()
    }

    fn params(name: &str, is_ca: IsCa) -> CertificateParams {
        let mut params = CertificateParams::new([name.to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = is_ca;
        params
    }

    #[test]
    fn certificate_is_accepted_if_it_or_its_issuer_is_trusted_whatever_its_ca_flag() {
        let ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let [key, ca_key, other_key] = [(); 3].map(|()| KeyPair::generate().unwrap());
        let root = params("ca.test", ca).self_signed(&ca_key).unwrap();
        let impostor = params("ca.test", ca).self_signed(&other_key).unwrap();
        let issuer = Issuer::new(params("ca.test", ca), ca_key);

        for is_ca in [ca, IsCa::Ca(BasicConstraints::Constrained(0)), IsCa::ExplicitNoCa] {
            let valid = params("a.test", is_ca);
            let mut expired = valid.clone();
            expired.not_after = rcgen::date_time_ymd(2001, 1, 1);
            let mut for_clients = valid.clone();
            for_clients.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];

            for (params, is_valid) in [(valid, true), (expired, false), (for_clients, false)] {
                let self_signed = params.self_signed(&key).unwrap();
                let from_ca = params.signed_by(&key, &issuer).unwrap();
                for (trusted, leaf) in
                    [(&self_signed, &self_signed), (&from_ca, &from_ca), (&root, &from_ca)]
                {
                    assert_eq!(accepts(trusted.der(), leaf.der(), "a.test"), is_valid);
                    assert!(!accepts(trusted.der(), leaf.der(), "b.test"));
                    assert!(!accepts(impostor.der(), leaf.der(), "a.test"));
                }
            }
        }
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

        assert!(verifies(&verifier, added.der(), "a.test"));
        assert!(verifies(&verifier, public.der(), "a.test"));
        assert!(!verifies(&verifier, public.der(), "b.test"));
        assert!(!verifies(&verifier, unknown.der(), "a.test"));
    }

    /// Each file has a CA, named after its key and hash, and a certificate that it has issued.
    #[test]
    fn signatures_that_go_accepts_are_verified() {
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
