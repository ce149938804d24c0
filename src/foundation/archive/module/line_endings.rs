//! The digests of a file as it is, and as git stores a text file: with LF in place of CRLF.

use sha2::Digest as _;

use crate::hash::{Sha256Digest, Sha256Hasher};

/// Computes both digests in one pass. A file with a NUL byte is not text.
#[derive(Default)]
pub(super) struct TextHasher {
    exact: Sha256Hasher,
    /// Hashes the content with CRLF replaced by LF; `None` as long as that makes no difference.
    with_lf: Option<Sha256Hasher>,
    /// Whether the last byte was a CR, which `with_lf` has not received yet.
    ends_with_cr: bool,
    is_binary: bool,
}

impl TextHasher {
    pub(super) fn update(&mut self, bytes: &[u8]) {
        self.is_binary = self.is_binary || bytes.contains(&0);
        if self.is_binary {
            self.with_lf = None;
        } else if self.with_lf.is_some() || bytes.contains(&b'\r') {
            let with_lf = self.with_lf.get_or_insert_with(|| self.exact.clone());
            for chunk in bytes.split_inclusive(|byte| *byte == b'\r') {
                if self.ends_with_cr && !chunk.starts_with(b"\n") {
                    with_lf.update(b"\r");
                }
                self.ends_with_cr = chunk.ends_with(b"\r");
                with_lf.update(chunk.strip_suffix(b"\r").unwrap_or(chunk));
            }
        }

        self.exact.update(bytes);
    }

    /// The exact digest, then the one with LF.
    pub(super) fn finish(self) -> [Sha256Digest; 2] {
        let rest = if self.ends_with_cr { "\r" } else { "" };
        let exact = self.exact.finalize();
        let with_lf = self.with_lf.map_or(exact, |hasher| hasher.chain_update(rest).finalize());
        [exact, with_lf].map(|digest| Sha256Digest(digest.into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_crlf_in_text_becomes_lf_across_chunk_boundaries() {
        for (content, with_lf) in [
            ("", ""),
            ("a\nb", "a\nb"),
            ("a\r\nb\nc\r\n", "a\nb\nc\n"),
            ("\ra\r\r\nb\r", "\ra\r\nb\r"),
            ("a\r\n\0", "a\r\n\0"),
        ] {
            for split in 0..=content.len() {
                let mut hasher = TextHasher::default();
                hasher.update(&content.as_bytes()[..split]);
                hasher.update(&content.as_bytes()[split..]);

                let expected =
                    [content, with_lf].map(|text| Sha256Digest::compute(text.as_bytes()));
                assert_eq!(hasher.finish(), expected, "{content:?} {split}");
            }
        }
    }
}
