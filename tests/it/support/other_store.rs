//! Other implementations of object stores than ours, where the machine has them: `moto_server`, a Python program, for S3, and
//! Microsoft's `azurite-blob` for Azure.

use std::env;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread;

use super::context::TestContext;

/// Lets everybody create a container in the emulator, whose key is public.
const SIGNATURE: &str = "se=2099-01-01T00%3A00%3A00Z&sp=c&sv=2026-10-06&ss=b&srt=c&sig=cdFu4/Q7ioUTa46QRjLTU8lpvJS9Ci/6ExWR1%2B0Z/8s%3D";

/// A running server with one bucket, `mirrors`. It ends on drop.
pub struct OtherStore {
    child: Child,
    /// Host and port.
    pub address: String,
}

impl OtherStore {
    /// Starts a store for S3, and sets the environment that leads `cx` to it. If it is not there, says that a test is
    /// skipped. `.ci/run` sets the variable.
    pub fn s3(cx: &mut TestContext) -> Option<Self> {
        let store = Self::start("PROVENDER_MOTO", &["-H", "127.0.0.1", "-p", "0"])?;
        store.put("", b"");
        cx.env("AWS_ENDPOINT_URL", format!("http://{}", store.address));
        for (name, value) in [
            ("AWS_REGION", "us-east-1"),
            ("AWS_ACCESS_KEY_ID", "test"),
            ("AWS_SECRET_ACCESS_KEY", "test"),
        ] {
            cx.env(name, value);
        }
        Some(store)
    }

    /// As [`Self::s3`], for Azure.
    pub fn azure(cx: &mut TestContext) -> Option<Self> {
        let options = ["--inMemoryPersistence", "--skipApiVersionCheck", "--disableTelemetry"];
        let address = ["--blobHost", "127.0.0.1", "--blobPort", "0"];
        let store = Self::start("PROVENDER_AZURITE", &[&options[..], &address].concat())?;
        store.send(&format!("/devstoreaccount1/mirrors?restype=container&{SIGNATURE}"), b"");
        cx.env("AZURE_STORAGE_USE_EMULATOR", "true");
        cx.env("AZURITE_BLOB_STORAGE_URL", format!("http://{}", store.address));
        Some(store)
    }

    #[expect(
        clippy::print_stderr,
        reason = "the test harness shows it beside the name of the test"
    )]
    fn start(variable: &str, arguments: &[&str]) -> Option<Self> {
        let Some(program) = env::var_os(variable).map(PathBuf::from) else {
            eprintln!("skipped: {variable} does not name a program");
            return None;
        };
        let (log, output) = io::pipe().expect("a pipe can be made");
        let errors = output.try_clone().expect("a pipe has room for another writer");
        let child = Command::new(program)
            .args(arguments)
            .stdin(Stdio::null())
            .stdout(output)
            .stderr(errors)
            .spawn()
            .expect("the store can be started");
        let mut store = Self { child, address: String::new() };
        let mut log = BufReader::new(log).lines();
        let address = log
            .by_ref()
            .map_while(Result::ok)
            .find_map(|line| Some(line.split_once("http://")?.1.trim().to_owned()));
        store.address = address.expect("the store prints its address");
        // It would wait for somebody to read what it prints.
        thread::spawn(move || log.for_each(drop));
        Some(store)
    }

    /// Writes an object with this path in URLs, or creates the bucket if it is empty.
    pub fn put(&self, path: &str, body: &[u8]) {
        self.send(&format!("/mirrors{path}"), body);
    }

    fn send(&self, target: &str, body: &[u8]) {
        let (address, length) = (&self.address, body.len());
        let mut stream = TcpStream::connect(address).expect("the store listens");
        let head = format!(
            "PUT {target} HTTP/1.1\r\nHost: {address}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n"
        );
        stream.write_all(&[head.as_bytes(), body].concat()).expect("the store reads");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("the store answers");
        assert!(answer.starts_with("HTTP/1.1 20"), "{answer}");
    }
}

impl Drop for OtherStore {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
