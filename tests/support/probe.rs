//! Finds out whether an installed program is usable.
//!
//! No probe runs `provender`, so that no bug of ours turns into a skipped test. Each error is a
//! clause that can follow "because".

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

use tempfile::NamedTempFile;

use super::context::TestContext;
use super::module::call;
use super::process::{WAIT_TIMEOUT, pause_polling};
use super::server::TestServer;

/// A major and a minor version.
pub type MinorVersion = (u64, u64);

/// Runs `command`, and returns what it has printed on both streams.
///
/// Fails if the program does not start, does not end in time, or reports a failure.
pub fn run(mut command: Command) -> Result<String, String> {
    let log = NamedTempFile::new().expect("a temporary file can be made");
    let stream = || log.as_file().try_clone().expect("a file can be shared");
    command.stdin(Stdio::null()).stdout(stream()).stderr(stream());
    let mut child = command.spawn().map_err(|error| format!("it does not start: {error}"))?;

    let deadline = Instant::now() + WAIT_TIMEOUT;
    let status = loop {
        if let Some(status) = child.try_wait().expect("a child can be asked") {
            break status;
        }
        if Instant::now() > deadline {
            let _ended = child.kill().and_then(|()| child.wait());
            return Err(format!("it does not end within {WAIT_TIMEOUT:?}"));
        }
        pause_polling();
    };

    let output = fs::read(log.path()).expect("the temporary file can be read");
    let output = String::from_utf8_lossy(&output);
    if !status.success() {
        let reason = output.trim().lines().next().unwrap_or("no message");
        return Err(format!("it fails without your environment and home directory: {reason}"));
    }
    Ok(output.into_owned())
}

/// Runs `command`, which prints a line such as `Terraform v1.11.4`, and returns that version.
///
/// Fails if [`run`] does, or if the version is missing or older than `oldest`.
pub fn version(command: Command, oldest: MinorVersion) -> Result<MinorVersion, String> {
    let output = run(command)?;
    let parse = |word: &str| semver::Version::parse(word.trim_start_matches('v')).ok();
    let version = output.split_whitespace().find_map(parse).ok_or("it prints no known version")?;

    let (major, minor) = oldest;
    if (version.major, version.minor) < oldest {
        return Err(format!("its version {version} is older than {major}.{minor}"));
    }
    Ok((version.major, version.minor))
}

/// Checks that the program of `context` is Terragrunt 1.0 or newer.
///
/// Fails like [`version`]. Some builds, such as conda-forge's, call themselves `latest`. They must
/// have an option that 1.0 has and 0.85 lacks.
pub fn terragrunt_version(context: &TestContext) -> Result<(), String> {
    if !run(context.command(["--version"]))?.contains("version latest") {
        return version(context.command(["--version"]), (1, 0)).map(drop);
    }

    if !run(context.command(["--help"]))?.contains("--no-tips") {
        return Err("it prints no version, and lacks an option of 1.0".to_owned());
    }
    Ok(())
}

/// Makes the tool `name`, which is `terraform`, `tofu` or `terragrunt`, download from a test server.
///
/// Fails if no request arrives. On macOS and Windows, the tools ignore `SSL_CERT_FILE`.
pub fn trust(name: &str, program: &Path) -> Result<(), String> {
    let context = TestContext::with_program(program);
    let server = TestServer::empty();
    let source = server.url("/module.zip");

    let command = if name == "terragrunt" {
        // Terragrunt generates a stack without either of the other tools.
        let stack = format!("unit \"a\" {{\n  source = \"{source}\"\n  path = \"a\"\n}}\n");
        context.write("terragrunt.stack.hcl", stack);
        context.command(["stack", "generate"])
    } else {
        context.write("main.tf", call("a", &source));
        context.command(["get"])
    };

    // The command fails either way, because the server has no files.
    let _not_found = run(command);
    if server.requests().is_empty() {
        return Err("it ignores the test certificates in SSL_CERT_FILE".to_owned());
    }
    Ok(())
}
