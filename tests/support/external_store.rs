//! Real object stores, if installed: MinIO for S3, Microsoft's `azurite-blob` for Azure, and
//! `docker-registry` for OCI.

use std::io::{self, BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::SystemTime;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::hmac;
use serde_json::json;

use super::context::TestContext;
use super::programs;
use super::serve::RawResponse;
use super::tls::Authority;

/// The access key id of the store for S3.
pub const ACCESS_KEY: &str = "test";

/// The secret of [`ACCESS_KEY`].
pub const SECRET_KEY: &str = "test-secret";

/// A shared access signature for creating containers, made with the emulator's public account key.
const SIGNATURE: &str = "se=2099-01-01T00%3A00%3A00Z&sp=c&sv=2026-10-06&ss=b&srt=c&sig=cdFu4/Q7ioUTa46QRjLTU8lpvJS9Ci/6ExWR1%2B0Z/8s%3D";

/// A running server that ends on drop. S3 and Azure have one bucket, `mirrors`.
pub struct ExternalStore {
    child: Child,
    /// Host and port.
    pub address: String,
}

impl ExternalStore {
    /// Starts an S3 store, and sets the environment variables that point the context to it. Reports
    /// a skipped test if it is not installed.
    pub fn s3(cx: &mut TestContext) -> Option<Self> {
        let mut minio = Command::new(programs::find("minio")?);
        minio.args(["server", "--address", "127.0.0.1:0"]).arg(cx.path("minio")).env_clear();
        minio.env("HOME", cx.path("minio-home")).envs([
            ("MINIO_ROOT_USER", ACCESS_KEY),
            ("MINIO_ROOT_PASSWORD", SECRET_KEY),
            ("MINIO_BROWSER", "off"),
            ("MINIO_UPDATE", "off"),
        ]);

        let store = Self::start(minio, "http://");
        store.put("", b"");

        cx.env("AWS_ENDPOINT_URL", format!("http://{}", store.address));
        for (name, value) in [
            ("AWS_REGION", "us-east-1"),
            ("AWS_ACCESS_KEY_ID", ACCESS_KEY),
            ("AWS_SECRET_ACCESS_KEY", SECRET_KEY),
        ] {
            cx.env(name, value);
        }

        Some(store)
    }

    /// As [`Self::s3`], for Azure.
    pub fn azure(cx: &mut TestContext) -> Option<Self> {
        let mut azurite = Command::new(programs::from_variable("PROVENDER_AZURITE")?);
        azurite.args(["--inMemoryPersistence", "--skipApiVersionCheck", "--disableTelemetry"]);
        azurite.args(["--blobHost", "127.0.0.1", "--blobPort", "0"]);

        let store = Self::start(azurite, "http://");
        store.send(&format!("/devstoreaccount1/mirrors?restype=container&{SIGNATURE}"), "", b"");

        cx.env("AZURE_STORAGE_USE_EMULATOR", "true");
        cx.env("AZURITE_BLOB_STORAGE_URL", format!("http://{}", store.address));
        Some(store)
    }

    /// Starts an OCI registry with a certificate that the context trusts.
    pub fn oci(cx: &TestContext) -> Option<Self> {
        let mut registry = Command::new(programs::find("docker-registry")?);

        let (certificate, key) = Authority::shared().server_pem(&[]);
        let tls = json!({
            "certificate": cx.write("../registry.pem", certificate),
            "key": cx.write("../registry.key", key),
        });
        let config = json!({
            "version": "0.1",
            "http": { "addr": "127.0.0.1:0", "tls": tls },
            "storage": {
                "filesystem": { "rootdirectory": cx.path("registry") },
                "delete": { "enabled": true },
            },
        });

        registry.arg("serve").arg(cx.write("../registry.yml", config.to_string())).env_clear();
        Some(Self::start(registry, "listening on "))
    }

    /// Waits until the server prints its address after `marker`.
    fn start(mut command: Command, marker: &str) -> Self {
        let (log, output) = io::pipe().expect("a pipe can be made");
        let errors = output.try_clone().expect("a pipe has room for another writer");
        let child = command
            .stdin(Stdio::null())
            .stdout(output)
            .stderr(errors)
            .spawn()
            .expect("the store can be started");
        // The command holds the writing ends of the pipe, which would hide an early exit.
        drop(command);

        let mut store = Self { child, address: String::new() };
        let mut log = BufReader::new(log).lines();
        let address = log
            .by_ref()
            .map_while(Result::ok)
            .find_map(|line| Some(line.split_once(marker)?.1.split(',').next()?.trim().to_owned()));
        store.address = address.expect("the store prints its address");

        // The server would block if nobody read its output.
        thread::spawn(move || log.for_each(drop));
        store
    }

    /// Writes the S3 object at the URL-encoded `path`. An empty path creates the bucket.
    pub fn put(&self, path: &str, body: &[u8]) {
        let target = format!("/mirrors{path}");

        // Version 2 of the signatures of S3, which is much shorter than version 4.
        let date = httpdate::fmt_http_date(SystemTime::now());
        let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, SECRET_KEY.as_bytes());
        let signature = hmac::sign(&key, format!("PUT\n\n\n{date}\n{target}").as_bytes());
        let signature = STANDARD.encode(signature);

        let headers = format!("Date: {date}\r\nAuthorization: AWS {ACCESS_KEY}:{signature}\r\n");
        self.send(&target, &headers, body);
    }

    /// The status of a request without credentials for the S3 object at `path`.
    pub fn anonymous_status(&self, method: &str, path: &str) -> u16 {
        self.request(method, &format!("/mirrors{path}"), "", b"").status()
    }

    fn send(&self, target: &str, headers: &str, body: &[u8]) {
        let response = self.request("PUT", target, headers, body);
        assert!(response.status() < 300, "{}\n{}", response.head, response.text());
    }

    fn request(&self, method: &str, target: &str, headers: &str, body: &[u8]) -> RawResponse {
        let address = &self.address;
        let length = body.len();
        let mut stream = TcpStream::connect(address).expect("the store listens");
        let head = format!(
            "{method} {target} HTTP/1.1\r\nHost: {address}\r\n{headers}Content-Length: {length}\r\nConnection: close\r\n\r\n"
        );
        stream.write_all(&[head.as_bytes(), body].concat()).expect("the store reads");

        RawResponse::read(stream)
    }
}

impl Drop for ExternalStore {
    fn drop(&mut self) {
        // The server may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
