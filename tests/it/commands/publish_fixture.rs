//! Helpers for tests of `publish`: releases on disk, and a server that accepts them.

use std::fmt::Write as _;

use crate::support::archive::{release_entries, zh, zip};
use crate::support::serve::{MirrorServer, RawResponse, TOKEN};
use crate::support::signing::Signer;
use crate::support::{Outcome, TestContext};

pub(super) const HOST: &str = "tf.example.test";
pub(super) const VPC: &str = "tf.example.test/acme/vpc/aws";
pub(super) const NET: &str = "tf.example.test/acme/net";

/// A token that may not publish.
pub(super) const READER: &str = "reader-token-0123456789";

/// An isolated environment with a module in `vpc`.
pub(super) fn context() -> TestContext {
    let mut cx = TestContext::new(env!("CARGO_BIN_EXE_provender"));
    cx.env("PROVENDER_TOOL", "terraform");
    cx.write("vpc/main.tf", "# first\n");
    cx
}

/// Runs a command line whose arguments have no spaces.
pub(super) fn run(cx: &TestContext, line: &str) -> Outcome {
    cx.run(line.split_whitespace())
}

/// Runs a command line that must fail with `code`, and with `text` in its errors or hints.
#[track_caller]
pub(super) fn expect_error(cx: &TestContext, line: &str, code: i32, text: &str) {
    let errors = run(cx, &format!("{line} --json")).expect_code(code).errors().to_string();
    assert!(errors.contains(text), "{line}: {errors}");
}

/// Writes a release of `net` to `dist`, and its key to `key.asc`. The package for `linux_amd64` has
/// `size` bytes.
pub(super) fn write_dist(cx: &TestContext, version: &str, size: usize, signer: &Signer) {
    let prefix = format!("terraform-provider-net_{version}");
    let manifest = r#"{"version":1,"metadata":{"protocol_versions":["6.0"]}}"#;
    cx.write("terraform-registry-manifest.json", manifest);

    let mut sums = format!("{}  {prefix}_manifest.json\n", digest(manifest.as_bytes()));
    for (platform, size) in [("linux_amd64", size), ("darwin_arm64", 1)] {
        let archive = zip(&release_entries("net", version, "6", size));
        writeln!(sums, "{}  {prefix}_{platform}.zip", digest(&archive)).unwrap();
        cx.write(&format!("dist/{prefix}_{platform}.zip"), archive);
    }

    cx.write(&format!("dist/{prefix}_SHA256SUMS.sig"), signer.sign(sums.as_bytes()));
    cx.write(&format!("dist/{prefix}_SHA256SUMS"), sums);
    cx.write("key.asc", signer.armor());
}

pub(super) fn digest(bytes: &[u8]) -> String {
    zh(bytes).replace("zh:", "")
}

/// Runs `serve` with `arguments`. [`TOKEN`] may publish to `acme`.
pub(super) fn start_server(cx: &TestContext, arguments: &str) -> MirrorServer {
    cx.write("tokens", format!("{TOKEN} publish=acme # ci\n{READER}\n"));

    let line = format!("serve --token-file tokens {arguments}");
    MirrorServer::from_command(cx.command(line.split_whitespace()))
}

pub(super) fn bearer(token: &str) -> String {
    format!("Authorization: Bearer {token}")
}

/// Requests a path with [`TOKEN`].
pub(super) fn get(server: &MirrorServer, path: &str) -> RawResponse {
    server.send(&format!("GET /{path}"), &[&bearer(TOKEN)])
}
