//! Drives a running program that prompts for input.

use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread::{self, JoinHandle};

use super::process::{self, Outcome, WAIT_TIMEOUT};

/// A running program with piped streams; killed when dropped.
pub struct InteractiveProcess {
    child: Child,
    stdin: Option<ChildStdin>,
    lines: Receiver<String>,
    stderr: Option<JoinHandle<String>>,
    stdout: Option<JoinHandle<String>>,
}

impl InteractiveProcess {
    /// Starts `command`.
    pub fn start(mut command: Command) -> Self {
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child =
            command.spawn().unwrap_or_else(|error| panic!("cannot start {command:?}: {error}"));

        let (sender, lines) = mpsc::channel();
        let stderr = BufReader::new(child.stderr.take().expect("stderr is piped"));
        let mut stdout = child.stdout.take().expect("stdout is piped");

        let stderr = thread::spawn(move || {
            let mut all = String::new();
            for line in stderr.lines().map_while(Result::ok) {
                all.push_str(&line);
                all.push('\n');
                // The test may have stopped reading.
                let _sent = sender.send(line);
            }
            all
        });

        let stdout = thread::spawn(move || {
            let mut all = String::new();
            let _until_error = stdout.read_to_string(&mut all);
            all
        });

        Self { stdin: child.stdin.take(), child, lines, stderr: Some(stderr), stdout: Some(stdout) }
    }

    /// Waits for a matching line on stderr.
    pub fn wait_for_line(&self, predicate: impl Fn(&str) -> bool) -> String {
        loop {
            let line = self.lines.recv_timeout(WAIT_TIMEOUT);
            let line = line.expect("the program says what it is waited for");
            if predicate(&line) {
                return line;
            }
        }
    }

    /// Waits for the URL that stands alone on its line.
    pub fn wait_for_url(&self) -> String {
        self.wait_for_line(|line| line.starts_with("http"))
    }

    /// Writes a line to the program's standard input, unless the program has exited.
    pub fn send_line(&mut self, line: &str) {
        let stdin = self.stdin.as_mut().expect("standard input is open");
        match writeln!(stdin, "{line}") {
            Err(error) if error.kind() == ErrorKind::BrokenPipe => {}
            written => written.expect("the program reads"),
        }
    }

    /// Closes the program's standard input.
    pub fn close_stdin(&mut self) {
        self.stdin = None;
    }

    /// Sends the signal of Ctrl-C.
    pub fn interrupt(&self) {
        process::send_signal(&self.child, "INT");
    }

    /// Waits for the program to exit, without closing its standard input.
    pub fn wait(mut self) -> Outcome {
        let text = |thread: Option<JoinHandle<String>>| {
            thread.expect("it is waited for once").join().expect("a reader ends")
        };
        let stdout = text(self.stdout.take());
        let stderr = text(self.stderr.take());

        let status = self.child.wait().expect("a child can be waited for");
        Outcome { code: status.code().unwrap_or(-1), stdout, stderr }
    }
}

impl Drop for InteractiveProcess {
    fn drop(&mut self) {
        // Both fail only if the program has already exited.
        let _killed = self.child.kill();
        let _ended = self.child.wait();
    }
}
