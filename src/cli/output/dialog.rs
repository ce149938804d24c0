//! Asks the user at the terminal during a login, or reads the answers of a script from standard
//! input.

use std::io::{self, BufRead, IsTerminal, Read};

use tokio::sync::mpsc;
use url::Url;

use provender_foundation::process::save_terminal;
use provender_foundation::secret::Secret;
use provender_foundation::text;
use provender_protocols::login::LoginDialog;

use crate::output::printer::Printer;

/// The limit for an answer on standard input, which is far longer than any real one.
const MAX_ANSWER_BYTES: u64 = 64 << 10;

/// Prompts the user on the terminal. Without a terminal, each line of standard input answers one
/// prompt.
pub(crate) struct TerminalDialog {
    pub(crate) printer: Printer,
}

impl LoginDialog for TerminalDialog {
    fn note(&self, text: &str) {
        self.printer.note(text);
    }

    fn show_url(&self, url: &Url) {
        self.printer.print_url(url.as_str());
    }

    fn is_interactive(&self) -> bool {
        io::stdin().is_terminal()
    }

    fn prompt(&self, question: &str) -> io::Result<String> {
        self.printer.prompt(question);
        wait_for_foreground();

        let line = read_line(&mut io::stdin().lock());
        self.printer.show_bars(true);
        line?.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
    }

    fn prompt_secret(&self, question: &str) -> io::Result<Secret> {
        if !io::stdin().is_terminal() {
            // A script does not need to see the question.
            let line = read_line(&mut io::stdin().lock())?;
            return line.map(Secret::new).ok_or_else(|| io::ErrorKind::UnexpectedEof.into());
        }

        self.printer.show_bars(false);
        let secret = prompt_hidden(question);
        self.printer.show_bars(true);
        secret
    }

    fn read_secret(&self, question: &str) -> io::Result<Secret> {
        if io::stdin().is_terminal() {
            return self.prompt_secret(question);
        }

        let mut input = Vec::new();
        io::stdin().take(MAX_ANSWER_BYTES).read_to_end(&mut input)?;
        decode_answer(&input).map(Secret::new)
    }

    fn stdin_lines(&self) -> mpsc::Receiver<Secret> {
        let (sender, lines) = mpsc::channel(1);

        // Read on a separate thread, because reading standard input cannot be interrupted. The
        // program exits without waiting for the thread.
        std::thread::spawn(move || {
            wait_for_foreground();
            let mut stdin = io::stdin().lock();
            while let Ok(Some(line)) = read_line(&mut stdin) {
                if sender.blocking_send(Secret::new(line)).is_err() {
                    return;
                }
            }
        });

        lines
    }
}

/// Reads a secret from the terminal, whose echo is turned on again even after an interruption.
fn prompt_hidden(question: &str) -> io::Result<Secret> {
    wait_for_foreground();
    let _settings = save_terminal();
    rpassword::prompt_password(question).map(Secret::new)
}

/// Waits until the process is in the foreground. A background process that reads from the terminal
/// is suspended, even while it is exiting.
#[cfg(unix)]
fn wait_for_foreground() {
    use rustix::process::getpgrp;
    use rustix::termios::tcgetpgrp;

    while tcgetpgrp(io::stdin()).is_ok_and(|group| group != getpgrp()) {
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
}

#[cfg(not(unix))]
fn wait_for_foreground() {}

/// Reads a line without its ending. Returns `None` at the end of input.
fn read_line(input: &mut impl BufRead) -> io::Result<Option<String>> {
    let mut line = Vec::new();
    if input.by_ref().take(MAX_ANSWER_BYTES).read_until(b'\n', &mut line)? == 0 {
        return Ok(None);
    }
    decode_answer(&line).map(Some)
}

/// The text without its last line ending. Fails if it has reached the limit or has invalid bytes,
/// because part of a token would be a different token.
fn decode_answer(bytes: &[u8]) -> io::Result<String> {
    let text = text::decode(bytes);
    if bytes.len() as u64 >= MAX_ANSWER_BYTES || text.contains(char::REPLACEMENT_CHARACTER) {
        return Err(io::ErrorKind::InvalidData.into());
    }
    Ok(text.trim_end_matches(['\n', '\r']).to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_endings_are_stripped_and_long_lines_are_rejected() {
        let mut input = &b"a b\r\nlast"[..];
        assert_eq!(read_line(&mut input).unwrap().as_deref(), Some("a b"));
        assert_eq!(read_line(&mut input).unwrap().as_deref(), Some("last"));
        assert_eq!(read_line(&mut input).unwrap(), None);

        let oversized = vec![b'a'; 1 << 20];
        for invalid in [oversized.as_slice(), b"\xff\xfe\n"] {
            let error = read_line(&mut &*invalid).unwrap_err();
            assert_eq!(error.kind(), io::ErrorKind::InvalidData);
        }

        let mut with_bom = "\u{feff}token\r\n".as_bytes();
        assert_eq!(read_line(&mut with_bom).unwrap().as_deref(), Some("token"));
    }
}
