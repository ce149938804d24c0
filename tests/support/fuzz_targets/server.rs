//! Requests and uploads to a `serve` that runs in this process.
//!
//! No input may cause status 500, which is also the response to a panic, or get no response in time,
//! or return a file that no catalog lists (promise 9).

use std::io::{Cursor, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::mpsc;
use std::time::Duration;
use std::{fs, thread};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use provender_cli::serve_embedded;
use provender_foundation::hash::Sha256Digest;
use provender_settings::Environment;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tempfile::TempDir;
use tokio::runtime::Builder;
use tokio::sync::oneshot;
use url::Url;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::signing::Signer;

const TOKEN: &str = "token-of-the-fuzz-targets";
const MODULE: &str = "/modules/a.test/acme/vpc/aws";
const PROVIDER: &str = "/a.test/acme/net";
const MAIN_TF: &[u8] =
    b"variable \"a\" { default = 1 }\nmodule \"b\" { source = \"acme/b/aws\" }\n";

/// The content of a stray file in the mirror.
const SECRET: &str = "q7vk2m9xw4zt8r";

/// The headers that tell where a request ends. With a wrong one, the server would wait for more.
const FRAMING_HEADERS: [&[u8]; 3] = [b"content-length", b"transfer-encoding", b"connection"];

const TIMEOUT: Duration = Duration::from_secs(100);
/// As large as the stack of a main thread.
const STACK_SIZE: usize = 8 << 20;

thread_local! {
    /// Unlike a static, it is dropped, and deletes its files.
    static SERVER: Server = Server::start();
}

pub(super) mod seeds {
    use super::super::corpus::files_ending;
    use super::{MAIN_TF, MODULE, PROVIDER, head, module_body, provider_body, zip_file};

    pub(in super::super) fn server_request() -> Vec<Vec<u8>> {
        let targets = [
            ("", "?q=net healthz readyz metrics .well-known/terraform.json a/%2e%2e/stray.json"),
            ("", "settings/provender.tfrc _default/acme/net/versions"),
            ("/-", "setup providers/a.test/acme/net modules/a.test/acme/vpc/aws login/token"),
            ("/git/a.test/net", "info/refs?service=git-upload-pack git-upload-pack"),
            (MODULE, "versions catalog.json 1.0.0/download 1.0.0/module.zip"),
            (PROVIDER, "versions index.json 1.0.0.json 1.0.0/download/linux/amd64"),
            (PROVIDER, "terraform-provider-net_1.0.0_linux_amd64.zip"),
            (PROVIDER, "terraform-provider-net_1.0.0_SHA256SUMS.sig"),
        ];
        let variants = [
            ("GET", "Accept: text/html\nRange: bytes=1-20\nX-Forwarded-Proto: https"),
            ("HEAD", "If-None-Match: \"a\"\nCookie: a=b"),
            ("POST", "Git-Protocol: version=2\x000014command=ls-refs\n0000"),
        ];

        let mut seeds = vec![b"GET / HTTP/1.1\nHost: a.test\nAuthorization: Basic YTpi".to_vec()];
        for (prefix, paths) in targets {
            for path in paths.split(' ') {
                let target = format!("{prefix}/{path}");
                seeds.extend(
                    variants.map(|(method, rest)| (head(method, &target) + rest).into_bytes()),
                );
            }
        }
        seeds
    }

    pub(in super::super) fn upload() -> Vec<Vec<u8>> {
        let archive = zip_file("main.tf", MAIN_TF);
        let mut seeds = vec![
            (b'M', module_body(&archive)),
            (b'P', provider_body("2.0.0")),
            (b'T', MAIN_TF.to_vec()),
            (b'Z', archive),
        ];
        seeds.extend(files_ending("-name.zip").into_iter().map(|archive| (b'Z', archive)));

        seeds.into_iter().map(|(kind, content)| [vec![kind], content].concat()).collect()
    }
}

/// The input is the head of a request, and after a zero byte its body.
pub(super) fn server_request(input: &[u8]) {
    let mut parts = input.splitn(2, |byte| *byte == 0);
    let head = parts.next().unwrap_or_default();
    let body = parts.next().unwrap_or_default();

    SERVER.with(|server| server.send(head, body));
}

/// The first byte tells what the rest is: the body for a module or a provider, a `main.tf`, or a
/// module's zip. The last two get a correct digest, so that they reach the later checks.
pub(super) fn upload(input: &[u8]) {
    let (package, body) = match input {
        [] => return,
        [b'M', body @ ..] => (MODULE, body.to_vec()),
        [b'P', body @ ..] => (PROVIDER, body.to_vec()),
        [b'T', text @ ..] => (MODULE, module_body(&zip_file("main.tf", text))),
        [_, archive @ ..] => (MODULE, module_body(archive)),
    };

    SERVER.with(|server| server.put(package, "2.0.0", &body));
}

/// A server that has version 1.0.0 of a module and of a provider. It stops on drop.
struct Server {
    port: u16,
    _stop: oneshot::Sender<()>,
    _dir: TempDir,
}

impl Server {
    fn start() -> Self {
        let dir = tempfile::tempdir().expect("a temporary directory can be made");
        let path = dir.path().to_owned();
        let stray = path.join("mirror/stray.json");
        fs::write(path.join("tokens"), format!("{TOKEN} publish=acme\n")).expect("it is writable");

        let (started, port) = mpsc::channel();
        let (stop, stopped) = oneshot::channel();
        thread::Builder::new()
            .stack_size(STACK_SIZE)
            .spawn(move || serve(&path, &started, stopped))
            .expect("a thread can be started");
        let server = Self { port: port.recv().expect("the server starts"), _stop: stop, _dir: dir };

        let module = module_body(&zip_file("main.tf", MAIN_TF));
        for (package, body) in [(MODULE, module), (PROVIDER, provider_body("1.0.0"))] {
            let response = server.put(package, "1.0.0", &body);
            assert!(response.starts_with("HTTP/1.1 201"), "{response}");
        }
        fs::write(stray, SECRET).expect("it is writable");

        server
    }

    fn put(&self, package: &str, version: &str, body: &[u8]) -> String {
        let head = head("PUT", &format!("{package}/{version}/upload?host=a.test"));
        self.send(head.as_bytes(), body)
    }

    /// Sends a request, and checks and returns the response.
    fn send(&self, head: &[u8], body: &[u8]) -> String {
        let mut socket = TcpStream::connect(("127.0.0.1", self.port)).expect("the server listens");
        socket.set_read_timeout(Some(TIMEOUT)).expect("it is not zero");

        // The server may reset the connection if it refuses a request before its end.
        let mut response = Vec::new();
        let sent = socket.write_all(&frame(head, body));
        if let Err(error) = sent.and(socket.read_to_end(&mut response)) {
            let is_timeout = matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut);
            assert!(!is_timeout, "the server does not respond");
        }

        let response = String::from_utf8_lossy(&response).into_owned();
        assert_ne!(response.split(' ').nth(1), Some("500"), "{response}");
        assert!(!response.ends_with(SECRET), "{response}");
        response
    }
}

/// Serves the mirror in `dir`, and sends its port to `started`.
fn serve(dir: &Path, started: &mpsc::Sender<u16>, stopped: oneshot::Receiver<()>) {
    let dir = dir.to_str().expect("temporary directories have plain names");
    let environment = Environment::default().with("HOME", dir).with("PROVENDER_CACHE_DIR", dir);

    let mut args = vec!["provender", "-C", dir, "serve", "mirror", "--listen=127.0.0.1:0"];
    args.extend(["--token-file=tokens", "--public-url=https://a.test", "--max-upload-size=1MiB"]);
    let on_start = |url: &Url| started.send(url.port().expect("it has a port")).expect("it waits");

    let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build();
    runtime.expect("a runtime can be built").block_on(async {
        tokio::select! {
            result = Box::pin(serve_embedded(&args, &environment, &on_start)) => {
                result.expect("the options are valid");
            }
            _ = stopped => {}
        }
    });
}

fn head(method: &str, target: &str) -> String {
    format!("{method} {target} HTTP/1.1\nHost: a.test\nAuthorization: Bearer {TOKEN}\n")
}

/// A complete request with the lines of `head`.
fn frame(head: &[u8], body: &[u8]) -> Vec<u8> {
    let mut request = Vec::new();
    for line in head.split(|byte| b"\r\n".contains(byte)) {
        let lowercase = line.to_ascii_lowercase();
        if !line.is_empty() && !FRAMING_HEADERS.iter().any(|name| lowercase.starts_with(name)) {
            request.extend_from_slice(line);
            request.extend_from_slice(b"\r\n");
        }
    }

    let framing = format!("Content-Length: {}\r\nConnection: close\r\n\r\n", body.len());
    [request.as_slice(), framing.as_bytes(), body].concat()
}

fn module_body(archive: &[u8]) -> Vec<u8> {
    upload_body(&json!({ "module": { "sha256": digest(archive), "subdir": "" } }), archive)
}

fn provider_body(version: &str) -> Vec<u8> {
    let archive = zip_file(&format!("terraform-provider-net_v{version}"), b"#!/bin/sh\n");
    let sums = format!("{}  terraform-provider-net_{version}_linux_amd64.zip\n", digest(&archive));

    let signer = Signer::publisher();
    let provider = json!({
        "shasums": STANDARD.encode(&sums),
        "signature": STANDARD.encode(signer.sign(sums.as_bytes())),
        "key": signer.armor(),
        "protocols": ["5.0"],
    });
    upload_body(&json!({ "provider": provider }), &archive)
}

fn upload_body(manifest: &Value, archive: &[u8]) -> Vec<u8> {
    let header = json!({ "manifest": manifest, "sizes": [archive.len()] });
    [header.to_string().as_bytes(), b"\n", archive].concat()
}

fn digest(bytes: &[u8]) -> String {
    Sha256Digest(Sha256::digest(bytes).into()).to_string()
}

/// A zip with one executable file.
fn zip_file(name: &str, content: &[u8]) -> Vec<u8> {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().unix_permissions(0o755);
    writer.start_file(name, options).expect("it is the only name");
    writer.write_all(content).expect("a vector takes any bytes");

    writer.finish().expect("a vector takes any bytes").into_inner()
}
