//! Runs a program whose standard input and standard error are a terminal.

use std::fs::File;
use std::io::{Read, Write};
use std::process::{Command, Stdio};

use rustix::pty::{OpenptFlags, ioctl_tiocgptpeer, openpt, unlockpt};

use super::process::Outcome;

/// Types one line. The outcome's `stderr` is what the terminal has shown.
pub fn run_with_input(mut command: Command, line: &str) -> Outcome {
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let mut screen = File::from(openpt(flags).expect("open a terminal"));
    unlockpt(&screen).expect("unlock the terminal");
    let terminal = ioctl_tiocgptpeer(&screen, flags).expect("open its other end");

    command
        .stdin(terminal.try_clone().expect("clone the terminal"))
        .stderr(terminal)
        .stdout(Stdio::piped());
    let child = command.spawn().expect("start the program");
    drop(command);
    writeln!(screen, "{line}").expect("type the line");

    // Linux reports the end of a terminal as an error.
    let mut shown = Vec::new();
    let _end = screen.read_to_end(&mut shown);

    let output = child.wait_with_output().expect("wait for the program");
    Outcome {
        code: output.status.code().unwrap_or(-1),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&shown).into_owned(),
    }
}
