//! The parts of git's messages that explain a failure.

use crate::failure::ExitCode;
use crate::secret::{Secret, masked, masked_at};
use crate::source::ModuleFetchError;

/// How much of the end of the messages is kept, in bytes.
const KEPT: usize = 16 << 10;
/// The maximum number of characters in an error message.
const SHOWN: usize = 2000;
/// Shorter parts of a password look like other words.
const SHORTEST_PART: usize = 5;
/// A server that sends more than this is not just reporting progress.
const MOST: usize = 64 << 20;

/// The last messages of a git process.
#[derive(Default)]
pub(super) struct Words {
    kept: Vec<u8>,
    count: usize,
}

impl Words {
    pub(super) fn take(&mut self, piece: &[u8]) -> Result<(), ModuleFetchError> {
        self.count += piece.len();
        if self.count > MOST {
            let error = "the messages of `git` exceeded the size limit";
            return Err(ExitCode::Remote.error(error).into());
        }
        self.kept.extend_from_slice(piece);
        if self.kept.len() > 2 * KEPT {
            self.kept.drain(..self.kept.len() - KEPT);
        }
        Ok(())
    }

    /// The last messages as one line, without progress, control characters and secrets.
    pub(super) fn text(self, passwords: &[Secret]) -> String {
        // The rest of a line can start within a secret, which is then not recognised.
        let is_cut = self.count > self.kept.len();
        let kept = self.kept.splitn(2, |byte| is_cut && b"\n\r".contains(byte)).nth(is_cut.into());
        let text = String::from_utf8_lossy(kept.unwrap_or_default());
        let lines = text.split(['\n', '\r']).map(str::trim);
        let lines = lines.filter(|line| !line.is_empty() && !is_noise(line));
        let lines = lines.map(|line| without_rest_of_url(without_passwords(line, passwords)));
        let clean = |c: char| if c.is_control() { ' ' } else { c };
        let lines = lines.map(|line| line.chars().map(clean).collect::<String>());
        let text = masked(&lines.collect::<Vec<_>>().join("; "));
        let skipped = text.chars().count().saturating_sub(SHOWN);
        text.chars().skip(skipped).collect()
    }
}

/// Masks the rest of a line from where a secret can start in a URL. Git and git-lfs print the addresses that a server
/// sends, whole or in parts, however malformed they are. So nothing shows where one ends.
fn without_rest_of_url(line: String) -> String {
    let Some((before, url)) = line.split_once("//") else {
        return line;
    };
    // The address of the repository is valid, and the reason follows it.
    let is_of_repository = before.starts_with("fatal: ") && before.contains(" 'http");
    // A URL that was cut off in its password seems to have an invalid port.
    let has_login = url.contains('@') || url.contains("invalid port");
    let kept = if has_login { Some(0) } else { url.find(['?', '#']).map(|at| at + 1) };
    match kept.filter(|_| !is_of_repository) {
        Some(kept) => format!("{before}//{}***", &url[..kept]),
        None => line,
    }
}

/// Masks the passwords in a line, and the start of one at its end.
fn without_passwords(line: &str, passwords: &[Secret]) -> String {
    let is_start = |end: &str| passwords.iter().any(|it| it.expose().starts_with(end));
    let starts =
        line.char_indices().map(|(at, _)| at).filter(|at| line.len() - at >= SHORTEST_PART);
    let ends = starts.filter(|at| is_start(&line[*at..])).map(|at| at..line.len());
    masked_at(line, passwords.iter().flat_map(|it| it.places_in(line)).chain(ends).collect())
}

fn is_noise(line: &str) -> bool {
    let line = line.trim_start_matches("remote: ");
    line.contains("% (")
        || line.ends_with(", done.")
        || line.starts_with("Cloning into ")
        || line.starts_with("Total ")
        // These name a log that is already deleted, and our own filter.
        || ["Errors logged to ", "Use `git lfs logs", "error: external filter "].iter().any(|it| line.starts_with(it))
        || line.starts_with("notice: HEAD points to an unborn branch")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(stderr: &str) -> String {
        let mut words = Words::default();
        words.take(stderr.as_bytes()).unwrap();
        words.text(&[Secret::new("hunter2hunter2")])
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
            assert_eq!(text(stderr), expected);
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
            assert_eq!(text(stderr), expected);
        }
    }

    #[test]
    fn passwords_that_overlap_are_masked_together() {
        let mut words = Words::default();
        words.take(b"fatal: the wrong hunter2hunter2 again").unwrap();
        let passwords = ["the wrong hunt", "hunter2hunter2"].map(Secret::new);
        assert_eq!(words.text(&passwords), "fatal: *** again");
    }

    #[test]
    fn no_part_of_a_secret_is_left_by_the_cut() {
        for line in ["hunter2hunter2", "https://h/a.git?token=hunter2hunter2"] {
            for shown in 1..line.len() {
                let end = format!("{}last", "\n".repeat(KEPT - shown - 4));
                assert_eq!(text(&format!("{}{line}{end}", "\n".repeat(2 * KEPT))), "last");
            }
        }
    }

    #[test]
    fn endless_messages_take_no_memory_and_come_to_an_end() {
        let mut words = Words::default();
        let piece = b"xxx\n".repeat(1 << 18);
        let taken = (0..1000).take_while(|_| words.take(&piece).is_ok()).count();
        assert_eq!(taken, 64);
        assert!(words.kept.capacity() < 4 << 20);
        assert_eq!(words.text(&[]).len(), SHOWN);
    }
}
