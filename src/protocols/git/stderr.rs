//! Collects git's standard error, and reduces it to one line without progress and secrets.

use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::secret::{Secret, redact, redact_ranges};

use crate::git::error::GitError;

/// How much of the end of the messages is kept, in bytes.
const TAIL_SIZE: usize = 16 << 10;
/// The maximum number of characters in an error message.
const MAX_MESSAGE_CHARS: usize = 2000;
/// The shortest start of a password that is masked at the end of a line. Shorter ones would match
/// ordinary words.
const MIN_SECRET_PREFIX_LEN: usize = 5;
/// The limit for all of git's standard error. Progress messages never reach it, but a hostile
/// server could send text forever.
const MAX_STDERR_SIZE: usize = 64 << 20;

/// The last messages of a git process.
#[derive(Default)]
pub(crate) struct Stderr {
    tail: Vec<u8>,
    total_size: usize,
    /// How many bytes [`Self::take_unseen`] has returned.
    seen_size: usize,
}

impl Stderr {
    pub(crate) fn push(&mut self, chunk: &[u8]) -> Result<(), GitError> {
        self.total_size += chunk.len();
        if self.total_size > MAX_STDERR_SIZE {
            let error = "the messages of `git` exceeded the size limit";
            return Err(ErrorKind::Remote.error(error).into());
        }

        self.tail.extend_from_slice(chunk);
        if self.tail.len() > 2 * TAIL_SIZE {
            self.tail.drain(..self.tail.len() - TAIL_SIZE);
        }

        Ok(())
    }

    /// The messages since the last call, without progress, control characters and secrets. Messages
    /// from the server are left out, so that the server cannot imitate a prompt.
    pub(crate) fn take_unseen(&mut self, passwords: &[Secret]) -> String {
        let unseen = self.total_size - std::mem::replace(&mut self.seen_size, self.total_size);
        let Some(start) = self.tail.len().checked_sub(unseen) else { return String::new() };
        let text = String::from_utf8_lossy(&self.tail[start..]);

        let lines = text.split_inclusive('\n');
        let lines = lines.filter(|line| !is_noise(line.trim()) && !line.starts_with("remote:"));
        let text: String = lines.map(|line| redact_passwords(line, passwords)).collect();
        redact(&text).replace(|c: char| c.is_control() && c != '\n', " ")
    }

    /// The last messages as one line, without progress, control characters and secrets.
    pub(crate) fn into_message(self, passwords: &[Secret]) -> String {
        // Skip a truncated first line: it can start within a secret, which is then not recognised.
        let is_truncated = self.total_size > self.tail.len();
        let tail = self
            .tail
            .splitn(2, |byte| is_truncated && b"\n\r".contains(byte))
            .nth(is_truncated.into());
        let text = String::from_utf8_lossy(tail.unwrap_or_default());

        let lines = text.split(['\n', '\r']).map(str::trim);
        let lines = lines.filter(|line| !line.is_empty() && !is_noise(line));
        let lines = lines.map(|line| redact_url_tail(redact_passwords(line, passwords)));
        let clean = |c: char| if c.is_control() { ' ' } else { c };
        let lines = lines.map(|line| line.chars().map(clean).collect::<String>());
        let text = redact(&lines.collect::<Vec<_>>().join("; "));

        let skipped = text.chars().count().saturating_sub(MAX_MESSAGE_CHARS);
        text.chars().skip(skipped).collect()
    }
}

/// Masks the rest of a line from where a secret can start in a URL. Git and git-lfs print the
/// addresses that a server sends, whole or in parts, however malformed they are. So the end of an
/// address cannot be detected.
fn redact_url_tail(line: String) -> String {
    let Some((before, url)) = line.split_once("//") else {
        return line;
    };

    // Keep git's own `fatal:` line about the repository. Its URL is well-formed, and the reason for
    // the failure follows the URL.
    let is_repository_url = before.starts_with("fatal: ") && before.contains(" 'http");
    if is_repository_url {
        return line;
    }

    // A URL that was cut off in its password seems to have an invalid port.
    let has_credentials = url.contains('@') || url.contains("invalid port");
    let visible_len = if has_credentials { Some(0) } else { url.find(['?', '#']).map(|at| at + 1) };
    match visible_len {
        Some(visible_len) => format!("{before}//{}***", &url[..visible_len]),
        None => line,
    }
}

/// Masks the passwords in a line, including a password that is cut off at the end of the line.
fn redact_passwords(line: &str, passwords: &[Secret]) -> String {
    let is_password_prefix =
        |end: &str| passwords.iter().any(|password| password.expose().starts_with(end));
    let starts =
        line.char_indices().map(|(at, _)| at).filter(|at| line.len() - at >= MIN_SECRET_PREFIX_LEN);
    let ends = starts.filter(|at| is_password_prefix(&line[*at..])).map(|at| at..line.len());

    let whole = passwords.iter().flat_map(|password| password.find_ranges(line));
    redact_ranges(line, whole.chain(ends).collect())
}

fn is_noise(line: &str) -> bool {
    let line = line.trim_start_matches("remote: ");
    line.contains("% (")
        || line.ends_with(", done.")
        || line.starts_with("Cloning into ")
        || line.starts_with("Total ")
        // These git-lfs messages do not help the user: they name a log that is already deleted, or
        // our own filter command.
|| ["Errors logged to ", "Use `git lfs logs", "error: external filter "]
            .iter()
            .any(|prefix| line.starts_with(prefix))
        || line.starts_with("notice: HEAD points to an unborn branch")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(stderr: &str) -> String {
        let mut buffer = Stderr::default();
        buffer.push(stderr.as_bytes()).unwrap();
        buffer.into_message(&[Secret::new("hunter2hunter2")])
    }

    #[test]
    fn passwords_control_characters_and_progress_are_not_shown() {
        for (stderr, expected) in [
            ("remote: hunter2hunter2 has expired", "remote: *** has expired"),
            ("remote: wrong hunter2hunter2\nfatal: hunter2hun\n", "remote: wrong ***; fatal: ***"),
            (
                "fatal: unable to access 'https://u:secret@h/a.git/'\x1b[2J\nremote: no\n",
                "fatal: unable to access 'https://***@h/a.git/' [2J; remote: no",
            ),
            (
                "fatal: unable to access 'https://h/a.git?token=secret/': 404",
                "fatal: unable to access 'https://h/a.git?token=***': 404",
            ),
            (
                "Cloning into 'clone'...\nremote: Counting objects:  50% (1/2)\rremote: Counting objects: 100% (2/2), done.\nfatal: early EOF",
                "fatal: early EOF",
            ),
        ] {
            assert_eq!(message(stderr), expected);
        }
    }

    #[test]
    fn no_part_of_a_malformed_address_is_shown() {
        for (stderr, expected) in [
            ("parse \"https://u:secret\": invalid port \":secret\"", "parse \"https://***"),
            (
                "warning: alternate https://h/a?f=\"a b\"&secret",
                "warning: alternate https://h/a?***",
            ),
            (
                "LFS: parse \"https://u:secret/x@h\": invalid port \":secret\"",
                "LFS: parse \"https://***",
            ),
            (
                "LFS: Get \"https://h/a\": EOF\nErrors logged to '/tmp/a'.",
                "LFS: Get \"https://h/a\": EOF",
            ),
        ] {
            assert_eq!(message(stderr), expected);
        }
    }

    #[test]
    fn passwords_that_overlap_are_masked_together() {
        let mut buffer = Stderr::default();
        buffer.push(b"fatal: the wrong hunter2hunter2 again").unwrap();
        let passwords = ["the wrong hunt", "hunter2hunter2"].map(Secret::new);

        assert_eq!(buffer.into_message(&passwords), "fatal: *** again");
    }

    #[test]
    fn truncation_leaves_no_part_of_a_secret() {
        for line in ["hunter2hunter2", "https://h/a.git?token=hunter2hunter2"] {
            for tail_len in 1..line.len() {
                let end = format!("{}last", "\n".repeat(TAIL_SIZE - tail_len - 4));
                assert_eq!(message(&format!("{}{line}{end}", "\n".repeat(2 * TAIL_SIZE))), "last");
            }
        }
    }

    #[test]
    fn endless_stderr_is_limited_in_memory_and_size() {
        let mut buffer = Stderr::default();
        let chunk = b"xxx\n".repeat(1 << 18);

        let accepted = (0..1000).take_while(|_| buffer.push(&chunk).is_ok()).count();

        assert_eq!(accepted, 64);
        assert!(buffer.tail.capacity() < 4 << 20);
        assert_eq!(buffer.into_message(&[]).len(), MAX_MESSAGE_CHARS);
    }
}
