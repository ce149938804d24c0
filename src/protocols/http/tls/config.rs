//! TLS certificates: the trusted authorities of the system and `--ca-file`, and the client
//! certificate.

use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;
use rustls::ClientConfig;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use rustls_platform_verifier::Verifier as PlatformVerifier;

use provender_foundation::diagnostic::warning;
use provender_foundation::fs::read_capped;

use crate::http::error::HttpError;
use crate::http::options::{ClientIdentity, ClientOptions};
use crate::http::tls::algorithms::crypto_provider;
use crate::http::tls::trust_store::{HAS_PLATFORM_VERIFIER, MAX_CA_FILE_SIZE};
use crate::http::tls::verifier::CertificateVerifier;

/// Loads the certificates at the first request, since that takes longer than a whole run without
/// requests.
#[derive(Debug, Default)]
pub(crate) struct LazyTlsConfigs(Mutex<Option<TlsConfigs>>);

impl LazyTlsConfigs {
    pub(crate) fn get(&self, options: &ClientOptions) -> Result<TlsConfigs, HttpError> {
        let mut loaded = self.0.lock();
        if let Some(loaded) = &*loaded {
            return Ok(loaded.clone());
        }
        Ok(loaded.insert(TlsConfigs::load(options)?).clone())
    }
}

#[derive(Debug, Clone)]
pub(crate) struct TlsConfigs {
    /// The TLS configuration for servers that may see the client certificate.
    pub(crate) with_identity: ClientConfig,
    /// The TLS configuration without the client certificate.
    pub(crate) anonymous: ClientConfig,
}

impl TlsConfigs {
    /// Trusts the system's certificates and the user's CA files.
    fn load(options: &ClientOptions) -> Result<Self, HttpError> {
        let verifier = Arc::new(build_verifier(options)?);
        let anonymous = build_config(&verifier, None)?;
        let with_identity = match &options.client_identity {
            Some(identity) => build_config(&verifier, Some(identity))?,
            None => anonymous.clone(),
        };
        Ok(Self { with_identity, anonymous })
    }
}

fn build_verifier(options: &ClientOptions) -> Result<CertificateVerifier, HttpError> {
    let mut verifier =
        CertificateVerifier::new(crypto_provider().signature_verification_algorithms);
    for certificate in options.trust_store.certificates() {
        if let Err(error) = verifier.trust(certificate) {
            tracing::debug!("skipping a CA certificate of the system: {error}");
        }
    }
    for path in &options.ca_files {
        add_ca_file(&mut verifier, path)?;
    }

    if HAS_PLATFORM_VERIFIER {
        let platform = platform_verifier(verifier.authorities())?;
        return Ok(verifier.with_platform(Arc::new(platform)));
    }

    if verifier.count() == 0 {
        warning!("found no CA certificates")
            .hint("install the system's, or check `SSL_CERT_FILE` and `SSL_CERT_DIR`")
            .warn();
    }
    Ok(verifier)
}

fn platform_verifier(
    extra_roots: Vec<CertificateDer<'static>>,
) -> Result<PlatformVerifier, HttpError> {
    let provider = Arc::new(crypto_provider());
    let verifier = if extra_roots.is_empty() {
        PlatformVerifier::new(provider)
    } else {
        PlatformVerifier::new_with_extra_roots(extra_roots, provider)
    };

    verifier.map_err(|error| HttpError::Setup { source: error.into() })
}

fn build_config(
    verifier: &Arc<CertificateVerifier>,
    identity: Option<&ClientIdentity>,
) -> Result<ClientConfig, HttpError> {
    let config = ClientConfig::builder_with_provider(Arc::new(crypto_provider()))
        .with_safe_default_protocol_versions()
        .map_err(|error| HttpError::Setup { source: error.into() })?
        .dangerous()
        .with_custom_certificate_verifier(Arc::<CertificateVerifier>::clone(verifier));
    let Some(identity) = identity else {
        return Ok(config.with_no_client_auth());
    };

    let chain = read_certificates(&identity.certificate)?;
    let key = read_private_key(&identity.key)?;
    config.with_client_auth_cert(chain, key).map_err(|error| HttpError::BadIdentity {
        certificate: identity.certificate.clone(),
        key: identity.key.clone(),
        source: error.into(),
    })
}

/// All certificates of a PEM file.
///
/// Fails if the file is unreadable or malformed, or has no certificate.
pub fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, HttpError> {
    let bytes = read_capped(path, MAX_CA_FILE_SIZE)?;
    let certificates = CertificateDer::pem_slice_iter(&bytes).collect::<Result<Vec<_>, _>>();
    let certificates = certificates.map_err(|error| HttpError::BadCertificate {
        path: path.to_owned(),
        source: error.into(),
    })?;

    if certificates.is_empty() {
        return Err(HttpError::NoCertificate { path: path.to_owned() });
    }
    Ok(certificates)
}

/// The first private key of a PEM file.
///
/// Fails if the file is unreadable or has no unencrypted key. The error leaves out the parser's
/// details, which may be secret.
pub fn read_private_key(path: &Path) -> Result<PrivateKeyDer<'static>, HttpError> {
    let bytes = read_capped(path, MAX_CA_FILE_SIZE)?;
    PrivateKeyDer::from_pem_slice(&bytes)
        .map_err(|_| HttpError::NoPrivateKey { path: path.to_owned() })
}

fn add_ca_file(verifier: &mut CertificateVerifier, path: &Path) -> Result<(), HttpError> {
    for certificate in read_certificates(path)? {
        verifier.trust(certificate).map_err(|error| HttpError::BadCertificate {
            path: path.to_owned(),
            source: error.into(),
        })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use provender_foundation::diagnostic::{Classify, ErrorKind};

    use super::*;

    fn empty_verifier() -> CertificateVerifier {
        CertificateVerifier::new(crypto_provider().signature_verification_algorithms)
    }

    #[test]
    fn refuses_ca_file_without_usable_certificates() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("ca.pem");
        let mut roots = empty_verifier();

        assert!(matches!(add_ca_file(&mut roots, &path), Err(HttpError::Disk(_))));

        std::fs::write(&path, "no PEM at all").unwrap();
        assert!(matches!(add_ca_file(&mut roots, &path), Err(HttpError::NoCertificate { .. })));

        let garbage = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        std::fs::write(&path, garbage).unwrap();
        assert!(matches!(add_ca_file(&mut roots, &path), Err(HttpError::BadCertificate { .. })));
        assert_eq!(roots.count(), 0);
    }

    #[test]
    fn takes_every_certificate_of_a_ca_file() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("ca.pem");
        let pem = |name: &str| {
            let names = vec![name.to_owned()];
            rcgen::generate_simple_self_signed(names).unwrap().cert.pem()
        };
        std::fs::write(&path, format!("comment\n{}\n{}", pem("a.test"), pem("b.test"))).unwrap();

        let mut roots = empty_verifier();
        add_ca_file(&mut roots, &path).unwrap();
        assert_eq!(roots.count(), 2);
    }

    #[test]
    fn identity_needs_a_certificate_and_its_matching_key() {
        let root = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let path = root.path().join(name);
            std::fs::write(&path, text).unwrap();
            path
        };

        let names = || vec!["a.test".to_owned()];
        let own = rcgen::generate_simple_self_signed(names()).unwrap();
        let other = rcgen::generate_simple_self_signed(names()).unwrap();
        let certificate = write("certificate.pem", &own.cert.pem());
        let key = write("key.pem", &own.signing_key.serialize_pem());
        let other_key = write("other.pem", &other.signing_key.serialize_pem());
        let build = |certificate: &Path, key: &Path| {
            let identity =
                ClientIdentity { certificate: certificate.to_owned(), key: key.to_owned() };
            build_config(&Arc::new(empty_verifier()), Some(&identity)).map(drop)
        };

        assert!(build(&certificate, &key).is_ok());
        let error = build(&certificate, &other_key).unwrap_err();
        assert!(matches!(error, HttpError::BadIdentity { .. }), "{error}");

        let error = build(&certificate, &certificate).unwrap_err();
        assert!(matches!(error, HttpError::NoPrivateKey { .. }), "{error}");

        let error = build(&key, &key).unwrap_err();
        assert!(matches!(error, HttpError::NoCertificate { .. }), "{error}");

        let error = build(&root.path().join("none"), &key).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Local);
    }
}
