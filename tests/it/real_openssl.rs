//! Tests each algorithm that we add to those of `ring` against `s_server` of OpenSSL 3.

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use provender_protocols::http::{Client, ClientOptions, DocumentRequest};
use provender_test_support::programs;
use tempfile::TempDir;

/// An authority, and a certificate that it has issued for 127.0.0.1.
struct OpensslFixture {
    program: PathBuf,
    dir: TempDir,
}

impl OpensslFixture {
    /// `key` is the value of `-newkey` for both keys, and `signature` has the options for signing.
    fn new(key: &str, signature: &str) -> Option<Self> {
        let program = programs::find("openssl")?;
        let fixture = Self { program, dir: tempfile::tempdir().unwrap() };

        let request = format!("req -x509 -config /dev/null -noenc -newkey {key} {signature}");
        for options in [
            "-subj /CN=authority -addext basicConstraints=CA:TRUE -keyout ca.key -out ca.pem",
            "-subj /CN=server -addext subjectAltName=IP:127.0.0.1 -CA ca.pem -CAkey ca.key \
             -keyout server.key -out server.der -outform DER",
        ] {
            let output = fixture.openssl(&format!("{request} {options}")).output().unwrap();
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        }

        let response = "HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok";
        fs::write(fixture.dir.path().join("response"), response).unwrap();
        Some(fixture)
    }

    fn ecdsa(curve: &str, hash: &str) -> Option<Self> {
        Self::new(&format!("ec -pkeyopt ec_paramgen_curve:{curve}"), &format!("-{hash}"))
    }

    fn openssl(&self, arguments: &str) -> Command {
        let mut command = Command::new(&self.program);
        command.current_dir(&self.dir).env("OPENSSL_CONF", "/dev/null");
        command.args(arguments.split_whitespace()).stdin(Stdio::null());
        command
    }

    /// Starts a server with these options, and requests a file from it.
    async fn get(&self, options: &str) -> Result<(), String> {
        let mut command = self.openssl(&format!(
            "s_server -accept 127.0.0.1:0 -HTTP -cert server.der -certform DER -key server.key \
             -cipher ECDHE:@SECLEVEL=0 {options}"
        ));
        command.stdout(Stdio::piped()).stderr(Stdio::null());
        let mut server = Server(command.spawn().unwrap());
        let url = format!("https://{}/response", server.address()).parse().unwrap();

        let ca_files = vec![self.dir.path().join("ca.pem")];
        let client = Client::new(ClientOptions { ca_files, ..ClientOptions::default() }).unwrap();
        let request = DocumentRequest::new(url, 10);
        let response = client.get(&request).await.map_err(|error| format!("{error:?}"))?;

        assert_eq!(response.body, b"ok");
        Ok(())
    }

    async fn assert_accepted(&self, options: &str) {
        assert_eq!(self.get(options).await, Ok(()), "{options}");
    }

    async fn assert_bad_signature(&self) {
        let error = self.get("").await.unwrap_err();
        assert!(error.contains("BadSignature"), "{error}");
    }

    /// Changes one bit of the signature, which is the last field of the certificate.
    fn corrupt_signature(&self) {
        let path = self.dir.path().join("server.der");
        let mut certificate = fs::read(&path).unwrap();
        *certificate.last_mut().unwrap() ^= 1;
        fs::write(path, certificate).unwrap();
    }
}

/// A running `s_server`; killed when dropped.
struct Server(Child);

impl Server {
    /// Waits until the server listens, and returns `HOST:PORT`.
    fn address(&mut self) -> String {
        BufReader::new(self.0.stdout.as_mut().unwrap())
            .lines()
            .find_map(|line| line.unwrap().strip_prefix("ACCEPT ").map(str::to_owned))
            .expect("the server starts")
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Both fail only if the server has already exited.
        let _killed = self.0.kill();
        let _ended = self.0.wait();
    }
}

#[tokio::test]
async fn ecdsa_accepts_only_valid_signatures() {
    // With TLS 1.2, OpenSSL uses a P-521 key only if the client offers that curve for key exchange.
    for (curve, hash, options) in [
        ("P-256", "SHA512", "-tls1_2 -sigalgs ECDSA+SHA512"),
        ("P-384", "SHA512", "-tls1_2 -sigalgs ECDSA+SHA512"),
        ("P-521", "SHA256", "-tls1_3"),
        ("P-521", "SHA384", "-tls1_3"),
        ("P-521", "SHA512", "-tls1_3"),
    ] {
        let Some(fixture) = OpensslFixture::ecdsa(curve, hash) else { return };
        fixture.assert_accepted(options).await;

        fixture.corrupt_signature();
        fixture.assert_bad_signature().await;
    }
}

#[tokio::test]
async fn rsa_key_below_2048_bits_is_refused() {
    let Some(fixture) = OpensslFixture::new("rsa:1024", "-SHA256") else { return };
    fixture.assert_bad_signature().await;
}
