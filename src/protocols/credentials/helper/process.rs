//! Runs a Terraform or Docker credentials helper and collects its output.
//!
//! The helper and its child processes are killed if it prints too much, if it times out, or if the
//! user interrupts the command.

use std::io;
use std::path::Path;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;

use provender_foundation::process::{ProcessTree, acquire_terminal, has_controlling_terminal};

/// The size limit for each output stream of a helper, far above any real output.
const MAX_OUTPUT_SIZE: u64 = 1 << 20;
/// The time limit for one run of a helper. It is long because the helper may wait for the user to
/// unlock a keyring.
const HELPER_TIMEOUT: Duration = Duration::from_mins(5);

/// The exit status and output of a helper. `stdout` may contain a secret.
#[derive(Debug)]
pub(crate) struct HelperOutput {
    pub(crate) status: ExitStatus,
    pub(crate) stdout: Vec<u8>,
    pub(crate) stderr: Vec<u8>,
}

/// Runs `program` with `input` on its standard input. Fails after five minutes or at 1 MiB of
/// output on either stream. The caller checks the exit status.
#[expect(clippy::disallowed_methods, reason = "starts a helper that the user configured")]
pub(crate) async fn run_helper(
    program: &Path,
    arguments: impl IntoIterator<Item = &str>,
    input: Option<&str>,
) -> io::Result<HelperOutput> {
    let mut command = Command::new(program);
    command.args(arguments);

    // A helper may ask for a passphrase, so it runs in the foreground. The system stops a
    // background process that reads from the terminal.
    let terminal = acquire_terminal().await;
    let spawn = if has_controlling_terminal() {
        ProcessTree::spawn_in_foreground
    } else {
        ProcessTree::spawn
    };
    let output = with_timeout(HELPER_TIMEOUT, collect_output(spawn, &mut command, input)).await?;

    if let Some(terminal) = terminal {
        terminal.release_after(output.status);
    }
    Ok(output)
}

async fn with_timeout(
    timeout: Duration,
    output: impl Future<Output = io::Result<HelperOutput>>,
) -> io::Result<HelperOutput> {
    let result = tokio::time::timeout(timeout, output).await;
    result.unwrap_or_else(|_| {
        let message = format!("it did not finish within {} seconds", timeout.as_secs());
        Err(io::Error::new(io::ErrorKind::TimedOut, message))
    })
}

async fn collect_output(
    spawn: fn(&mut Command) -> io::Result<ProcessTree>,
    command: &mut Command,
    input: Option<&str>,
) -> io::Result<HelperOutput> {
    command.stdin(if input.is_some() { Stdio::piped() } else { Stdio::null() });
    command.stdout(Stdio::piped()).stderr(Stdio::piped());

    let mut tree = spawn(command)?;
    let child = &mut tree.child;
    let stdin = child.stdin.take();
    let stdout = child.stdout.take();
    let stderr = child.stderr.take();

    let write = async {
        if let (Some(mut stdin), Some(input)) = (stdin, input) {
            // If a helper does not read its input, its exit status shows whether that is an error.
            let _ = stdin.write_all(input.as_bytes()).await;
        }
        Ok(())
    };
    let ((), stdout_bytes, stderr_bytes) =
        tokio::try_join!(write, read_limited(stdout), read_limited(stderr))?;

    Ok(HelperOutput { status: child.wait().await?, stdout: stdout_bytes, stderr: stderr_bytes })
}

async fn read_limited(stream: Option<impl AsyncRead + Unpin>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(stream) = stream {
        let mut stream = stream.take(MAX_OUTPUT_SIZE);
        stream.read_to_end(&mut bytes).await?;
        if stream.limit() == 0 {
            return Err(io::Error::other("it printed more than 1 MiB"));
        }
    }

    Ok(bytes)
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use tokio::fs::File;

    use super::*;

    fn shell(script: &str) -> Command {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]).env("PATH", "/usr/bin:/bin");
        command
    }

    #[tokio::test]
    async fn silent_helper_times_out() {
        let result = with_timeout(
            Duration::ZERO,
            collect_output(ProcessTree::spawn, &mut shell("sleep 999"), None),
        )
        .await;
        assert_eq!(result.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }

    #[tokio::test]
    async fn child_processes_are_killed_with_the_helper() {
        let root = tempfile::tempdir().unwrap();
        let pipe = root.path().join("pipe");
        let name = pipe.display();
        shell(&format!("mkfifo '{name}'")).status().await.unwrap();

        let setsid = if Path::new("/proc/thread-self/children").exists() { "setsid" } else { "" };
        let mut helper =
            shell(&format!("{setsid} sh -c 'echo x; exec sleep 999' > '{name}' & wait"));

        let started = async {
            let mut pipe = File::open(&pipe).await.unwrap();
            pipe.read_u8().await.unwrap();
            pipe
        };
        let mut pipe = tokio::select! {
            result = collect_output(ProcessTree::spawn, &mut helper, None) => panic!("{result:?}"),
            pipe = started => pipe,
        };

        // The pipe ends when its last writer does.
        pipe.read_to_end(&mut Vec::new()).await.unwrap();
    }

    #[tokio::test]
    async fn a_helper_with_endless_output_is_killed() {
        let result = collect_output(ProcessTree::spawn, &mut shell("yes; sleep 999"), None).await;
        assert_eq!(result.unwrap_err().to_string(), "it printed more than 1 MiB");
    }
}
