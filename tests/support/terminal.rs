//! Runs a program whose standard input and standard error are a terminal.

use std::fs::File;
use std::io::{Read, Write};
use std::os::fd::OwnedFd;
use std::process::{Child, Command, Stdio};

use rustix::pty::{OpenptFlags, ioctl_tiocgptpeer, openpt, unlockpt};
use rustix::termios::{LocalModes, Winsize, tcgetattr, tcsetwinsize};

use super::process::Outcome;

/// Types one line. The outcome's `stderr` is what the terminal has shown.
pub fn run_with_input(command: Command, line: &str) -> Outcome {
    let (child, mut screen) = start(command);
    writeln!(screen, "{line}").expect("type the line");
    finish(child, screen, Vec::new())
}

/// Calls `action` as soon as the terminal has shown `text`. Panics if the program ends first.
pub fn run_until_shown(command: Command, text: &str, action: impl FnOnce()) -> Outcome {
    let (child, mut screen) = start(command);
    let shown = read_until(&mut screen, text);

    action();
    finish(child, screen, shown)
}

/// Types `keys` whenever the terminal shows `question`. Panics if the program leaves the echo off.
pub fn run_answering(command: Command, question: &str, keys: &str) -> Outcome {
    let (child, mut screen) = start(command);

    let mut shown = Vec::new();
    let mut byte = [0];
    while screen.read_exact(&mut byte).is_ok() {
        shown.extend(byte);
        if shown.ends_with(question.as_bytes()) {
            write!(screen, "{keys}").expect("type the answer");
        }
    }

    let settings = tcgetattr(&screen).expect("read the terminal's settings");
    assert!(settings.local_modes.contains(LocalModes::ECHO), "the echo is off");
    finish(child, screen, shown)
}

/// Whether `line` fits into `width` columns, or must stay whole: a word, a command or a table row.
pub fn is_wrapped(line: &str, width: u16) -> bool {
    let text = line.trim();
    let is_command = text.trim_start_matches(['(', '`']).starts_with("provender ");
    let is_table_row = text.contains("  ");

    line.chars().count() <= usize::from(width) || !text.contains(' ') || is_command || is_table_row
}

/// What a terminal of this width shows of standard output and standard error.
pub fn screen(command: Command, width: u16) -> String {
    let (child, screen) = start_with_width(command, width);
    finish(child, screen, Vec::new()).stderr.replace('\r', "")
}

/// Like [`screen`], for a program that is killed once it has shown `text`.
pub fn screen_until(command: Command, width: u16, text: &str) -> String {
    let (mut child, mut screen) = start_with_width(command, width);
    let shown = read_until(&mut screen, text);

    child.kill().expect("kill the program");
    finish(child, screen, shown).stderr.replace('\r', "")
}

fn read_until(screen: &mut File, text: &str) -> Vec<u8> {
    let mut shown = Vec::new();
    let mut buffer = [0; 4096];
    while !String::from_utf8_lossy(&shown).contains(text) {
        let count = screen.read(&mut buffer).unwrap_or_default();
        assert!(count > 0, "no `{text}` in {}", String::from_utf8_lossy(&shown));
        shown.extend(&buffer[..count]);
    }
    shown
}

fn start_with_width(mut command: Command, width: u16) -> (Child, File) {
    let (screen, terminal) = open();
    let size = Winsize { ws_row: 40, ws_col: width, ws_xpixel: 0, ws_ypixel: 0 };
    tcsetwinsize(&screen, size).expect("set the size of the terminal");

    command.env("NO_COLOR", "1").stdout(terminal.try_clone().expect("clone the terminal"));
    (command.stderr(terminal).spawn().expect("start the program"), screen)
}

/// Returns our end of a new terminal, and that of the program.
fn open() -> (File, OwnedFd) {
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let screen = File::from(openpt(flags).expect("open a terminal"));
    unlockpt(&screen).expect("unlock the terminal");
    let terminal = ioctl_tiocgptpeer(&screen, flags).expect("open its other end");
    (screen, terminal)
}

/// Returns the program and the other end of its terminal.
fn start(mut command: Command) -> (Child, File) {
    let (screen, terminal) = open();

    command
        .stdin(terminal.try_clone().expect("clone the terminal"))
        .stderr(terminal)
        .stdout(Stdio::piped());
    (command.spawn().expect("start the program"), screen)
}

fn finish(child: Child, mut screen: File, mut shown: Vec<u8>) -> Outcome {
    // Linux reports the end of a terminal as an error.
    let _end = screen.read_to_end(&mut shown);

    let output = child.wait_with_output().expect("wait for the program");
    Outcome {
        code: output.status.code().unwrap_or(-1),
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&shown).into_owned(),
    }
}
