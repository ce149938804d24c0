//! The CA certificates of the system, found as Go finds them.
//!
//! On Unix, these are the certificates of one bundle and of all files in some directories.
//! `SSL_CERT_FILE` replaces only the bundle, and `SSL_CERT_DIR` only the directories. Whatever is
//! missing, unreadable or not a certificate is skipped.
//!
//! macOS and Windows verify certificates themselves. There, both variables only add certificates.

use std::path::{Path, PathBuf};

use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;

use provender_foundation::fs::read_capped;

use crate::http::error::HttpError;

/// Whether the system verifies certificates, instead of keeping its authorities in files.
pub(crate) const HAS_PLATFORM_VERIFIER: bool = cfg!(any(target_os = "macos", windows));

/// Large enough for any bundle of CA certificates.
pub(crate) const MAX_CA_FILE_SIZE: u64 = 16 << 20;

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

/// The files and directories with CA certificates.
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
        let files = entries.map(|entry| entry.path()).filter(|path| path.is_file());
        let mut files: Vec<_> = files.chain(self.bundle().cloned()).collect();

        // Most entries of these directories are links to the same files.
        for file in &mut files {
            *file = provender_foundation::fs::canonicalize(&file).unwrap_or_else(|_| file.clone());
        }
        files.sort();
        files.dedup();

        files
            .iter()
            .flat_map(|file| read_certificates(file))
            .chain(self.added.iter().cloned())
            .collect()
    }
}

fn read_certificates(path: &Path) -> Vec<CertificateDer<'static>> {
    let bytes = read_capped(path, MAX_CA_FILE_SIZE).unwrap_or_else(|error| {
        tracing::info!("skipping CA certificates: {error}");
        Vec::new()
    });
    parse_certificates(&bytes)
}

fn parse_certificates(bytes: &[u8]) -> Vec<CertificateDer<'static>> {
    // Each block is parsed alone, so that a damaged one does not hide the next.
    let parse =
        |block: &str| CertificateDer::from_pem_slice([PEM_HEADER, block].concat().as_bytes());
    String::from_utf8_lossy(bytes).split(PEM_HEADER).skip(1).flat_map(parse).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
