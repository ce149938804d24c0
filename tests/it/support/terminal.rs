//! Runs a program whose standard input and standard error are a terminal.

use std::fs::File;
use std::io::{Read, Write};
use std::process::{Command, Stdio};

use rustix::pty::{OpenptFlags, ioctl_tiocgptpeer, openpt, unlockpt};

use super::process::Outcome;

/// Types one line. The outcome's `stderr` is what the terminal has shown.
pub fn run_with_input(mut command: Command, line: &str) -> Outcome {
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let mut screen = File::from(openpt(flags).unwrap());
    unlockpt(&screen).unwrap();
    let terminal = ioctl_tiocgptpeer(&screen, flags).unwrap();

    command.stdin(terminal.try_clone().unwrap()).stderr(terminal).stdout(Stdio::piped());
    let child = command.spawn().unwrap();
    drop(command);
    writeln!(screen, "{line}").unwrap();

    // Linux reports the end of a terminal as an error.
    let mut shown = Vec::new();
    let _end = screen.read_to_end(&mut shown);

    let output = child.wait_with_output().unwrap();
    Outcome {
        code: output.status.code().unwrap_or(-1),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&shown).into_owned(),
    }
}
