//! Starts and signals a program under test, and captures its output.

use std::io::Read;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;
use std::{fmt, thread};

use super::filter::Filters;

/// Longer than any program under test runs.
const EXIT_TIMEOUT: Duration = Duration::from_mins(3);

/// How long a test waits for an event, such as a request or a line of output.
pub const WAIT_TIMEOUT: Duration = Duration::from_mins(1);

/// How a program ended. It displays as one block for `insta::assert_snapshot!`, the same in every
/// run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// Exit code, or 128 plus the number of the signal that ended the program.
    pub code: i32,
    /// Standard output, filtered.
    pub stdout: String,
    /// Standard error, filtered.
    pub stderr: String,
}

impl Outcome {
    /// Asserts the exit code, and prints all output if it differs.
    #[track_caller]
    pub fn expect_code(self, code: i32) -> Self {
        assert_eq!(self.code, code, "unexpected exit code\n{self}");
        self
    }

    /// Asserts the exit code of a failure, and that either output stream contains its `reason`. The
    /// code alone would also match any earlier error of the same kind.
    #[track_caller]
    pub fn expect_failure(self, code: i32, reason: &str) -> Self {
        let has_reason = self.stderr.contains(reason) || self.stdout.contains(reason);
        assert!(has_reason, "the output lacks `{reason}`\n{self}");
        self.expect_code(code)
    }

    /// Standard output as JSON.
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout)
            .unwrap_or_else(|error| panic!("no JSON on stdout: {error}\n{self}"))
    }

    /// The `result` of the JSON envelope on standard output.
    pub fn result(&self) -> serde_json::Value {
        self.envelope_field("result")
    }

    /// The `errors` of the JSON envelope on standard output, an array.
    pub fn errors(&self) -> serde_json::Value {
        self.envelope_field("errors")
    }

    /// The `warnings` of the JSON envelope on standard output, an array.
    pub fn warnings(&self) -> serde_json::Value {
        self.envelope_field("warnings")
    }

    fn envelope_field(&self, name: &str) -> serde_json::Value {
        let field = self.json().get(name).cloned();
        field.unwrap_or_else(|| panic!("no `{name}` in the JSON envelope\n{self}"))
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { code, stdout, stderr } = self;
        write!(f, "code: {code}\n--- stdout\n{stdout}--- stderr\n{stderr}")
    }
}

/// A program that runs; killed when dropped.
pub struct RunningProcess {
    child: Child,
    stdout: Receiver<Vec<u8>>,
    stderr: Receiver<Vec<u8>>,
    filters: Filters,
}

impl RunningProcess {
    /// Starts `command` with its streams captured.
    pub fn start(mut command: Command, filters: Filters) -> Self {
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child =
            command.spawn().unwrap_or_else(|error| panic!("cannot start {command:?}: {error}"));

        let stdout = drain(child.stdout.take().expect("stdout is piped"));
        let stderr = drain(child.stderr.take().expect("stderr is piped"));
        Self { child, stdout, stderr, filters }
    }

    /// Sends the signal of Ctrl-C.
    pub fn interrupt(&self) {
        self.send_signal("INT");
    }

    /// Sends the signal with this name.
    pub fn send_signal(&self, signal: &str) {
        send_signal(&self.child, signal);
    }

    /// Kills the program, which gets no chance to clean up.
    pub fn kill(&mut self) {
        self.child.kill().expect("a running child can be killed");
    }

    /// Whether the program has exited.
    pub fn has_exited(&mut self) -> bool {
        let status = self.child.try_wait().expect("a child can be asked");
        status.is_some()
    }

    /// Its peak memory so far, in KiB. `None` once it has exited, or if the system does not report
    /// it.
    pub fn peak_memory(&self) -> Option<u64> {
        peak_memory(&self.child)
    }

    /// Waits for the program to exit.
    pub fn wait(mut self) -> Outcome {
        let stdout = self.collect(|running| &running.stdout);
        let stderr = self.collect(|running| &running.stderr);

        let status = self.child.wait().expect("a child can be waited for");
        let code = status.code().unwrap_or_else(|| 128 + signal(status));
        Outcome { code, stdout: self.filters.apply(&stdout), stderr: self.filters.apply(&stderr) }
    }

    fn collect(&mut self, stream: impl Fn(&Self) -> &Receiver<Vec<u8>>) -> String {
        let bytes = stream(self).recv_timeout(EXIT_TIMEOUT);
        assert!(bytes.is_ok(), "the program did not end within {EXIT_TIMEOUT:?}");
        String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned()
    }
}

impl Drop for RunningProcess {
    fn drop(&mut self) {
        // Both fail only if the program has already exited.
        let _killed = self.child.kill();
        let _ended = self.child.wait();
    }
}

/// Reads a stream to its end on a thread, so that a full pipe never stops the program.
fn drain(mut stream: impl Read + Send + 'static) -> Receiver<Vec<u8>> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let mut bytes = Vec::new();
        let _until_error = stream.read_to_end(&mut bytes);
        // The receiver is gone if the test has failed.
        let _received = sender.send(bytes);
    });
    receiver
}

#[cfg(unix)]
fn signal(status: std::process::ExitStatus) -> i32 {
    std::os::unix::process::ExitStatusExt::signal(&status).unwrap_or_default()
}

#[cfg(not(unix))]
fn signal(_status: std::process::ExitStatus) -> i32 {
    0
}

/// The most memory that a running `provender` has used, in KiB. Known only on Linux.
pub(super) fn peak_memory(child: &Child) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).ok()?;
    // Until the program has started, the process has the memory and the name of the test.
    let status = status.strip_prefix("Name:\tprovender\n")?;
    let line = status.lines().find(|line| line.starts_with("VmHWM:"))?;
    line.split_ascii_whitespace().nth(1)?.parse().ok()
}

/// Sends the signal with this name. Uses the shell, since small systems have no program `kill`.
pub fn send_signal(child: &Child, signal: &str) {
    let script = format!("kill -s {signal} {}", child.id());
    let sent = Command::new("/bin/sh").args(["-c", &script]).status();
    assert!(sent.expect("the shell starts").success(), "the program had ended already");
}

/// Pauses between two checks of a condition, so that the awaited program gets the processor.
pub fn pause_polling() {
    thread::sleep(Duration::from_millis(20));
}

/// Runs `wait` on another thread, and fails the test unless it returns within [`WAIT_TIMEOUT`]. It is
/// for a call that would block for ever if the program under test has exited early.
#[track_caller]
pub fn with_timeout<T: Send + 'static>(wait: impl FnOnce() -> T + Send + 'static) -> T {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || sender.send(wait()));
    receiver.recv_timeout(WAIT_TIMEOUT).expect("the program does what the test waits for")
}

/// Converts arguments to owned strings.
pub fn owned_arguments<const N: usize>(args: [&str; N]) -> Vec<String> {
    args.map(str::to_owned).to_vec()
}
