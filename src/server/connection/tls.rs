//! The server's certificate.

use std::path::PathBuf;
use std::sync::Arc;

use rustls::ServerConfig;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_protocols::http::{crypto_provider, read_certificates, read_private_key};

use crate::reload::Reloadable;

/// PEM files with a certificate chain and its private key.
#[derive(Debug)]
pub struct TlsFiles {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

impl TlsFiles {
    /// Loads the files.
    ///
    /// Fails if one is invalid, or if the key does not match the certificate.
    pub(crate) fn load(self) -> Result<Reloadable<ServerConfig>, Diagnostic> {
        let paths = vec![self.certificate.clone(), self.key.clone()];
        Reloadable::load("certificate", paths, move || self.read())
    }

    fn read(&self) -> Result<ServerConfig, Diagnostic> {
        let chain = read_certificates(&self.certificate)?;
        let key = read_private_key(&self.key)?;

        server_config(chain, key).map_err(|cause| {
            let certificate = self.certificate.user_display();
            let key = self.key.user_display();
            ErrorKind::Usage
                .error(format!("cannot use the certificate `{certificate}` with the key `{key}`"))
                .caused_by(&cause)
                .hint("put the server's certificate first in its file, and give its own key")
        })
    }
}

/// Fails if `key` is not that of the first certificate.
pub(crate) fn server_config(
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<ServerConfig, rustls::Error> {
    ServerConfig::builder_with_provider(Arc::new(crypto_provider()))
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, key))
}
