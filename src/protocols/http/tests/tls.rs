//! The first hello, trusted certificates, and redirects from https to http.

use std::path::PathBuf;
use std::sync::Arc;

use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, CustomExtension, DnType,
    ExtendedKeyUsagePurpose, IsCa, KeyPair,
};
use rustls::crypto::ring::ALL_KX_GROUPS;
use rustls::server::WebPkiClientVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{HandshakeKind, NamedGroup, RootCertStore, ServerConfig};
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use provender_foundation::diagnostic::Classify;

use crate::http::access::SpecifiedBy;
use crate::http::client::Client;
use crate::http::error::HttpError;
use crate::http::get::DocumentRequest;
use crate::http::options::{ClientIdentity, ClientOptions};
use crate::http::tests::server::{ScriptedResponse, Server, fast_retries, options};
use crate::http::tls::algorithms::crypto_provider;
use crate::http::transport_error::TransportErrorKind;

/// A server that presents `chain`. `key` belongs to its first certificate.
fn acceptor(chain: Vec<CertificateDer<'static>>, key: &KeyPair) -> TlsAcceptor {
    let key = PrivateKeyDer::try_from(key.serialize_der()).unwrap();
    let provider = Arc::new(crypto_provider());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(chain, key)
        .unwrap();
    TlsAcceptor::from(Arc::new(config))
}

/// A self-signed certificate for `name`: the server's side, and the file to trust it with.
fn self_signed_acceptor(name: &str) -> (TlsAcceptor, TempDir, PathBuf) {
    let generated = rcgen::generate_simple_self_signed(vec![name.to_owned()]).unwrap();

    let root = tempfile::tempdir().unwrap();
    let path = root.path().join("ca.pem");
    std::fs::write(&path, generated.cert.pem()).unwrap();
    (acceptor(vec![generated.cert.der().clone()], &generated.signing_key), root, path)
}

fn client_trusting(path: PathBuf) -> Client {
    Client::new(ClientOptions { ca_files: vec![path], ..options() }).unwrap()
}

/// What a server learns from the client's handshake.
struct Handshake {
    /// The size of the first TLS record, in bytes.
    hello_size: usize,
    /// Tells whether the server had to ask for a second hello.
    kind: HandshakeKind,
}

/// Lets the client connect to a server that supports only the key exchange `group`.
async fn handshake_with_only(group: NamedGroup) -> Handshake {
    let generated = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let ca = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&ca, generated.cert.pem()).unwrap();

    let mut provider = crypto_provider();
    provider.kx_groups = vec![*ALL_KX_GROUPS.iter().find(|known| known.name() == group).unwrap()];
    let key = PrivateKeyDer::try_from(generated.signing_key.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(Arc::new(provider))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![generated.cert.der().clone()], key)
        .unwrap();

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://localhost:{}/", listener.local_addr().unwrap().port());
    let request = DocumentRequest::new(url.parse().unwrap(), 10);
    let client = client_trusting(ca.path().to_owned());
    tokio::spawn(async move { client.get(&request).await });

    // The header of a record ends with the length of its content (RFC 8446, 5.1).
    let (stream, _) = listener.accept().await.unwrap();
    let mut header = [0; 5];
    assert_eq!(stream.peek(&mut header).await.unwrap(), header.len());
    let hello_size = header.len() + usize::from(u16::from_be_bytes([header[3], header[4]]));

    let stream = TlsAcceptor::from(Arc::new(config)).accept(stream).await.unwrap();
    Handshake { hello_size, kind: stream.get_ref().1.handshake_kind().unwrap() }
}

#[tokio::test]
async fn first_hello_has_a_share_for_x25519_and_fits_into_one_packet() {
    // The smallest packet of IPv6 has 1,280 bytes, including the headers of IP and TCP.
    const MAX_HELLO_SIZE: usize = 1200;

    let handshake = handshake_with_only(NamedGroup::X25519).await;

    assert_eq!(handshake.kind, HandshakeKind::Full);
    assert!(handshake.hello_size <= MAX_HELLO_SIZE, "{} bytes", handshake.hello_size);
}

#[tokio::test]
async fn server_without_x25519_gets_a_second_hello() {
    for group in [NamedGroup::secp256r1, NamedGroup::secp384r1] {
        let handshake = handshake_with_only(group).await;

        assert_eq!(handshake.kind, HandshakeKind::FullWithHelloRetryRequest, "{group:?}");
    }
}

#[tokio::test]
async fn ca_file_makes_a_private_authority_trusted() {
    let (acceptor, _root, ca) = self_signed_acceptor("127.0.0.1");
    let server =
        Server::start_tls(acceptor, |_, _| ScriptedResponse::complete(200, &[], "ok")).await;
    let request = DocumentRequest::new(server.url("/"), 10);

    assert_eq!(client_trusting(ca).get(&request).await.unwrap().body, b"ok");
}

#[tokio::test]
async fn unknown_authority_is_not_retried_and_has_a_hint() {
    let (acceptor, _root, _) = self_signed_acceptor("127.0.0.1");
    let server =
        Server::start_tls(acceptor, |_, _| ScriptedResponse::complete(200, &[], "ok")).await;
    let request =
        DocumentRequest { retry: fast_retries(3), ..DocumentRequest::new(server.url("/"), 10) };

    let error = Client::new(options()).unwrap().get(&request).await.unwrap_err();

    assert_eq!(error.transport_kind(), Some(TransportErrorKind::UnknownIssuer));
    assert!(!error.to_string().contains("attempts"), "{error}");
    assert!(error.hints()[0].plain_text().unwrap().contains("--ca-file"));
}

#[tokio::test]
async fn certificate_for_another_name_is_refused() {
    let (acceptor, _root, ca) = self_signed_acceptor("other.test");
    let server =
        Server::start_tls(acceptor, |_, _| ScriptedResponse::complete(200, &[], "ok")).await;

    let error =
        client_trusting(ca).get(&DocumentRequest::new(server.url("/"), 10)).await.unwrap_err();
    assert_eq!(error.transport_kind(), Some(TransportErrorKind::Certificate));
}

/// A server whose intermediate CA has the `unusual` parameters. The directory has the certificates
/// `root.pem`, `intermediate.pem` and `server.pem`.
fn chain_acceptor(unusual: CertificateParams) -> (TlsAcceptor, TempDir) {
    let authority = |name: &str, mut params: CertificateParams| {
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, name);
        params
    };
    let new_key = || KeyPair::generate().unwrap();

    let root = authority("root", CertificateParams::default());
    let root = CertifiedIssuer::self_signed(root, new_key()).unwrap();
    let intermediate = authority("intermediate", unusual);
    let intermediate = CertifiedIssuer::signed_by(intermediate, new_key(), &root).unwrap();
    let key = new_key();
    let server = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    let server = server.signed_by(&key, &intermediate).unwrap();

    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("root.pem"), root.pem()).unwrap();
    std::fs::write(dir.path().join("intermediate.pem"), intermediate.pem()).unwrap();
    std::fs::write(dir.path().join("server.pem"), server.pem()).unwrap();

    (acceptor(vec![server.der().clone(), intermediate.der().clone()], &key), dir)
}

#[tokio::test]
async fn unsupported_intermediate_has_a_hint_that_works() {
    // The extension `certificatePolicies`, with `anyPolicy` (RFC 5280, 4.2.1.4).
    let any_policy = vec![0x30, 8, 0x30, 6, 6, 4, 0x55, 0x1d, 0x20, 0];
    let mut policies = CustomExtension::from_oid_content(&[2, 5, 29, 32], any_policy);
    policies.set_criticality(true);
    let mut critical_policies = CertificateParams::default();
    critical_policies.custom_extensions.push(policies);

    let mut any_usage = CertificateParams::default();
    any_usage.extended_key_usages.push(ExtendedKeyUsagePurpose::Any);

    for unusual in [critical_policies, any_usage] {
        let (acceptor, dir) = chain_acceptor(unusual);
        let server =
            Server::start_tls(acceptor, |_, _| ScriptedResponse::complete(200, &[], "ok")).await;
        let request = DocumentRequest::new(server.url("/"), 10);
        let get = async |trusted| client_trusting(dir.path().join(trusted)).get(&request).await;

        let error = get("root.pem").await.unwrap_err();
        let hints = error.hints();
        assert!(hints[0].plain_text().unwrap().contains("`--ca-file PEM` with the intermediate"));

        get("intermediate.pem").await.unwrap();
        get("server.pem").await.unwrap();
    }
}

#[tokio::test]
async fn refuses_redirect_from_https_to_http_on_another_host() {
    let plain = Server::start(|_, _| ScriptedResponse::complete(200, &[], "ok")).await;
    let (acceptor, _root, ca) = self_signed_acceptor("127.0.0.1");
    let location = plain.url("/").as_str().replace("127.0.0.1", "localhost");
    let server =
        Server::start_tls(acceptor, move |_, _| ScriptedResponse::redirect(&location)).await;

    let error =
        client_trusting(ca).get(&DocumentRequest::new(server.url("/"), 10)).await.unwrap_err();

    assert!(matches!(error, HttpError::InsecureRedirect { .. }), "{error}");
    assert!(plain.requests().is_empty());
}

/// A server that requires a client certificate, with the user's files for it.
fn client_auth_acceptor() -> (TlsAcceptor, TempDir, PathBuf, ClientIdentity) {
    let server = rcgen::generate_simple_self_signed(vec!["127.0.0.1".to_owned()]).unwrap();
    let user = rcgen::generate_simple_self_signed(vec!["user.test".to_owned()]).unwrap();
    let key = PrivateKeyDer::try_from(server.signing_key.serialize_der()).unwrap();
    let provider = Arc::new(crypto_provider());

    let mut users = RootCertStore::empty();
    users.add(user.cert.der().clone()).unwrap();
    let verifier =
        WebPkiClientVerifier::builder_with_provider(Arc::new(users), Arc::clone(&provider));
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(verifier.build().unwrap())
        .with_single_cert(vec![server.cert.der().clone()], key)
        .unwrap();

    let root = tempfile::tempdir().unwrap();
    let write = |name: &str, text: String| {
        let path = root.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    };
    let ca = write("ca.pem", server.cert.pem());
    let identity = ClientIdentity {
        certificate: write("user.pem", user.cert.pem()),
        key: write("key.pem", user.signing_key.serialize_pem()),
    };

    (TlsAcceptor::from(Arc::new(config)), root, ca, identity)
}

#[tokio::test]
async fn client_certificate_is_sent_only_to_user_specified_servers() {
    let (acceptor, _root, ca, identity) = client_auth_acceptor();
    let server =
        Server::start_tls(acceptor, |_, _| ScriptedResponse::complete(200, &[], "ok")).await;
    let request = DocumentRequest::new(server.url("/"), 10);

    let error = client_trusting(ca.clone()).get(&request).await.unwrap_err();
    assert!(error.transport_kind().is_some(), "{error}");

    let client = Client::new(ClientOptions {
        ca_files: vec![ca],
        client_identity: Some(identity),
        ..options()
    });
    let client = client.unwrap();
    let response = client.get(&request).await.unwrap();
    assert_eq!(response.body, b"ok");

    let third_party_result = client.with_specified_by(SpecifiedBy::ThirdParty).get(&request).await;
    assert!(third_party_result.unwrap_err().transport_kind().is_some());
}

#[tokio::test]
async fn trusted_certificate_without_its_key_is_refused() {
    let trusted = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap().cert;
    let ca = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&ca, trusted.pem()).unwrap();

    for version in rustls::ALL_VERSIONS {
        let provider = Arc::new(crypto_provider());
        let key = PrivateKeyDer::try_from(rcgen::KeyPair::generate().unwrap().serialize_der());
        let key = provider.key_provider.load_private_key(key.unwrap()).unwrap();
        let impostor = CertifiedKey::new(vec![trusted.der().clone()], key);
        let config = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[*version])
            .unwrap()
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(SingleCertAndKey::from(impostor)));
        let acceptor = TlsAcceptor::from(Arc::new(config));
        let server =
            Server::start_tls(acceptor, |_, _| ScriptedResponse::complete(200, &[], "ok")).await;

        let request = DocumentRequest::new(server.url("/"), 10);
        let error = client_trusting(ca.path().to_owned()).get(&request).await.unwrap_err();
        assert_eq!(error.transport_kind(), Some(TransportErrorKind::BadSignature));
    }
}
