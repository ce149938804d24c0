//! TLS by `rustls`, with the two additions that `docs/concepts/authentication.md` names.
//!
//! A client's configuration combines the `algorithms`, the trust store with `--ca-file`, the
//! `verifier`, and the client certificate.

pub(super) mod algorithms;
mod verifier;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::ClientConfig;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use rustls_platform_verifier::Verifier as PlatformVerifier;

use provender_foundation::diagnostic::warning;
use provender_foundation::fs::read_capped;

use crate::http::error::HttpError;
use crate::http::options::{ClientIdentity, ClientOptions};
use crate::http::tls::algorithms::crypto_provider;
use crate::http::tls::verifier::CertificateVerifier;

#[derive(Debug)]
pub(crate) struct TlsConfigs {
    /// The TLS configuration for servers that may see the client certificate.
    pub(crate) with_identity: ClientConfig,
    /// The TLS configuration without the client certificate.
    pub(crate) anonymous: ClientConfig,
}

impl TlsConfigs {
    /// Trusts the system's certificates and the user's CA files.
    pub(super) fn load(options: &ClientOptions) -> Result<Self, HttpError> {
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

/// Whether the system verifies certificates, instead of keeping its authorities in files.
const HAS_PLATFORM_VERIFIER: bool = cfg!(any(target_os = "macos", windows));

/// Large enough for any bundle of CA certificates.
const MAX_CA_FILE_SIZE: u64 = 16 << 20;

/// Where distributions keep their bundle. The first that exists counts.
const BUNDLES: [&str; 7] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/tls/cacert.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
    "/usr/local/etc/ssl/cert.pem",
];

const DIRS: [&str; 2] = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

const PEM_HEADER: &str = "-----BEGIN CERTIFICATE-----";

/// The CA certificates of the system, found as Go finds them.
///
/// On Unix, these are the certificates of one bundle and of all files in some directories.
/// `SSL_CERT_FILE` replaces only the bundle, and `SSL_CERT_DIR` only the directories. Whatever is
/// missing, unreadable or not a certificate is skipped.
///
/// macOS and Windows verify certificates themselves. There, both variables only add certificates.
#[derive(Debug, Clone, Default)]
pub struct TrustStore {
    bundles: Vec<PathBuf>,
    dirs: Vec<PathBuf>,
    /// The extra CA certificates that [`Self::add_bundle`] has loaded.
    added: Vec<CertificateDer<'static>>,
}

impl TrustStore {
    /// The store for these values of `SSL_CERT_FILE` and `SSL_CERT_DIR`.
    pub fn new(file: Option<&str>, dirs: Option<&str>) -> Self {
        let bundles = match file {
            Some(file) => vec![file.into()],
            None if HAS_PLATFORM_VERIFIER => Vec::new(),
            None => BUNDLES.map(PathBuf::from).into(),
        };
        let dirs = match dirs {
            Some(list) => std::env::split_paths(list).collect(),
            None if HAS_PLATFORM_VERIFIER => Vec::new(),
            None => DIRS.map(PathBuf::from).into(),
        };

        Self { bundles, dirs, added: Vec::new() }
    }

    /// The bundle whose certificates are trusted, if it exists.
    pub fn bundle(&self) -> Option<&PathBuf> {
        self.bundles.iter().find(|path| path.exists())
    }

    /// Also trusts the certificates in the PEM file at `path`. Such a file is often a copy of the
    /// system's bundle, so damaged entries are skipped. Fails if it has no certificate at all.
    pub(crate) fn add_bundle(&mut self, path: &Path) -> Result<(), HttpError> {
        let certificates = parse_certificates(&read_capped(path, MAX_CA_FILE_SIZE)?);
        if certificates.is_empty() {
            return Err(HttpError::NoCertificate { path: path.to_owned() });
        }

        self.added.extend(certificates);
        Ok(())
    }

    pub(crate) fn certificates(&self) -> Vec<CertificateDer<'static>> {
        let entries = self.dirs.iter().flat_map(std::fs::read_dir).flatten().flatten();
        let files =
            entries.map(|entry| entry.path()).filter(|path| !is_alias(path) && path.is_file());
        let files: BTreeSet<_> = files.chain(self.bundle().cloned()).collect();

        let contents: Vec<_> = files.iter().map(|file| read_system_file(file)).collect();
        let mut certificates = parse_certificates(&contents.join(&b'\n'));
        certificates.extend(self.added.iter().cloned());
        certificates
    }
}

/// Whether `path` is a symlink to another entry of its directory, as half of the system's are.
fn is_alias(path: &Path) -> bool {
    path.read_link().is_ok_and(|target| target.components().count() == 1)
}

fn read_system_file(path: &Path) -> Vec<u8> {
    read_capped(path, MAX_CA_FILE_SIZE).unwrap_or_else(|error| {
        tracing::info!("skipping CA certificates: {error}");
        Vec::new()
    })
}

fn parse_certificates(bytes: &[u8]) -> Vec<CertificateDer<'static>> {
    // Each block is parsed alone, so that a damaged one does not hide the next.
    let parse =
        |block: &str| CertificateDer::from_pem_slice([PEM_HEADER, block].concat().as_bytes());

    // A system has each certificate both in its bundle and in a file of its own.
    let text = String::from_utf8_lossy(bytes);
    let mut seen = BTreeSet::new();
    let blocks = text.split(PEM_HEADER).skip(1).filter(|block| seen.insert(block.trim_end()));
    blocks.flat_map(parse).collect()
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

    #[test]
    fn each_variable_replaces_only_its_own_list() {
        let default_store = TrustStore::new(None, None);
        let with_file = TrustStore::new(Some("a"), None);
        let with_dir = TrustStore::new(None, Some("b"));

        assert_eq!((with_file.bundles, with_file.dirs), (vec!["a".into()], default_store.dirs));
        assert_eq!((with_dir.bundles, with_dir.dirs), (default_store.bundles, vec!["b".into()]));
    }

    #[test]
    fn missing_and_damaged_entries_hide_no_certificate() {
        let root = tempfile::tempdir().unwrap();
        let pem = || rcgen::generate_simple_self_signed([]).unwrap().cert.pem();
        let damaged = "-----BEGIN CERTIFICATE-----\n!\n";
        for (name, text) in [
            ("bundle", format!("{damaged}{}# comment\n{}", pem(), pem())),
            ("one/empty", String::new()),
            ("one/any-name", pem()),
            ("two/ca.crt", pem().replace('\n', "\r\n")),
            ("two/below/ignored.pem", pem()),
        ] {
            let path = root.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }

        let dirs = ["one", "missing", "bundle", "two"].map(|name| root.path().join(name));
        let dirs = std::env::join_paths(dirs).unwrap();

        for (bundle, count) in [("bundle", 4), ("missing", 2), ("one", 2)] {
            let store = TrustStore::new(root.path().join(bundle).to_str(), dirs.to_str());
            assert_eq!(store.certificates().len(), count, "{bundle}");
        }
    }

    #[cfg(unix)]
    #[test]
    fn certificate_behind_several_names_is_read_once() {
        let root = tempfile::tempdir().unwrap();
        let path = |name: &str| root.path().join(name);
        let pem = rcgen::generate_simple_self_signed([]).unwrap().cert.pem();
        std::fs::create_dir(path("certs")).unwrap();
        std::fs::write(path("ca.crt"), &pem).unwrap();
        std::fs::write(path("bundle"), &pem).unwrap();
        std::os::unix::fs::symlink("../ca.crt", path("certs/ca.pem")).unwrap();
        std::os::unix::fs::symlink("ca.pem", path("certs/0a1b2c3d.0")).unwrap();

        for bundle in ["bundle", "missing"] {
            let store = TrustStore::new(path(bundle).to_str(), path("certs").to_str());
            assert_eq!(store.certificates().len(), 1, "{bundle}");
        }
    }
}
