//! `checksum=` in module sources: the expected digest of the archive (facts/modules 4.3).

use std::fmt;
use std::io::{self, Read};
use std::path::Path;

use md5::Md5;
use sha1::Sha1;
use sha2::{Digest, Sha512};

use crate::address::{query_pairs, split_query};
use crate::diagnostic::{Diagnostic, ErrorKind};
use crate::fs::{ReadBuffer, open_file};
use crate::hash::Sha256Hasher;

/// The expected MD5, SHA-1, SHA-256 or SHA-512 digest of a module archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleChecksum {
    algorithm: Algorithm,
    hex: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Algorithm {
    Md5,
    Sha1,
    Sha256,
    Sha512,
}

const ALGORITHMS: [(Algorithm, &str, usize); 4] = [
    (Algorithm::Md5, "md5", 32),
    (Algorithm::Sha1, "sha1", 40),
    (Algorithm::Sha256, "sha256", 64),
    (Algorithm::Sha512, "sha512", 128),
];

/// The value of `checksum=`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ChecksumSource {
    /// `HEX` or `KIND:HEX`: the expected value itself.
    Digest(ModuleChecksum),
    /// The URL of a file that lists digests by file name.
    File(String),
}

impl ChecksumSource {
    /// Parses `HEX`, `KIND:HEX` or `file:URL`.
    ///
    /// Fails if the algorithm is unknown, or the value is not a digest in hex digits.
    pub fn parse(text: &str) -> Result<Self, Diagnostic> {
        match text.split_once(':') {
            Some(("file", url)) => Ok(Self::File(url.to_owned())),
            Some((algorithm, hex)) => {
                ModuleChecksum::with_algorithm(algorithm, hex).map(Self::Digest)
            }
            None => ModuleChecksum::from_hex(text).map(Self::Digest),
        }
    }
}

impl ModuleChecksum {
    /// The digest in the `checksum` parameter of a source's URL; `None` if it has no valid one.
    pub fn from_url(url: &str) -> Option<Self> {
        let (_, query) = split_query(url);
        let (_, text) = query_pairs(query)?.into_iter().find(|(key, _)| key == "checksum")?;
        match ChecksumSource::parse(&text) {
            Ok(ChecksumSource::Digest(checksum)) => Some(checksum),
            Ok(ChecksumSource::File(_)) | Err(_) => None,
        }
    }

    fn with_algorithm(name: &str, hex: &str) -> Result<Self, Diagnostic> {
        let Some((algorithm, _, length)) =
            ALGORITHMS.into_iter().find(|(_, known, _)| known.eq_ignore_ascii_case(name))
        else {
            return Err(ErrorKind::Local.error(format!(
                "`{name}` is not a checksum type; expected `md5`, `sha1`, `sha256` or `sha512`"
            )));
        };

        let is_hex = hex.len() == length && hex.bytes().all(|byte| byte.is_ascii_hexdigit());
        if !is_hex {
            return Err(bad_digits(hex));
        }

        Ok(Self { algorithm, hex: hex.to_ascii_lowercase() })
    }

    fn from_hex(hex: &str) -> Result<Self, Diagnostic> {
        let algorithm = ALGORITHMS.into_iter().find(|(_, _, length)| *length == hex.len());
        let (_, name, _) = algorithm.ok_or_else(|| bad_digits(hex))?;
        Self::with_algorithm(name, hex)
    }

    /// Finds the checksum of the file `name` in a checksum file. Its lines are `HEX  NAME`, `HEX
    /// *NAME` or `KIND (NAME) = HEX`; the file may also consist of a single digest.
    pub fn from_checksum_file(sums: &str, name: &str) -> Option<Self> {
        let base_name = |path: &str| path.rsplit('/').next().unwrap_or(path).to_owned();
        let lines: Vec<&str> =
            sums.lines().map(str::trim).filter(|line| !line.is_empty()).collect();

        let checksum = lines.iter().find_map(|line| {
            if let Some((head, hex)) = line.rsplit_once(") = ") {
                let (algorithm, listed) = head.split_once(" (")?;
                if base_name(listed) != name {
                    return None;
                }
                return Self::with_algorithm(algorithm, hex).ok();
            }

            let (hex, listed) = line.split_once(char::is_whitespace)?;
            let listed = listed.trim_start();
            let listed = listed.strip_prefix('*').unwrap_or(listed);
            if base_name(listed) != name {
                return None;
            }
            Self::from_hex(hex).ok()
        });

        checksum.or_else(|| match lines[..] {
            [only_line] => Self::from_hex(only_line).ok(),
            _ => None,
        })
    }

    /// Hashes a file with this checksum's algorithm, and returns lower-case hexadecimal digits.
    /// Blocks the thread.
    ///
    /// Fails if the file is unreadable or not a regular file.
    pub fn digest_file(&self, path: &Path) -> io::Result<String> {
        let file = open_file(path)?;
        match self.algorithm {
            Algorithm::Md5 => hex_digest::<Md5>(file),
            Algorithm::Sha1 => hex_digest::<Sha1>(file),
            Algorithm::Sha256 => hex_digest::<Sha256Hasher>(file),
            Algorithm::Sha512 => hex_digest::<Sha512>(file),
        }
    }

    /// The digest in lower-case digits.
    pub fn hex(&self) -> &str {
        &self.hex
    }
}

fn hex_digest<D: Digest>(file: impl Read) -> io::Result<String> {
    let mut hasher = D::new();
    ReadBuffer::new(ReadBuffer::DEFAULT_SIZE).hash(file, &mut hasher)?;
    let digits = hasher.finalize();

    let nibbles = digits.iter().flat_map(|byte| [byte >> 4, byte & 0xf]);
    Ok(nibbles.filter_map(|nibble| char::from_digit(nibble.into(), 16)).collect())
}

impl fmt::Display for ModuleChecksum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = ALGORITHMS.iter().find(|(algorithm, _, _)| *algorithm == self.algorithm);
        write!(f, "{}:{}", name.map_or("", |(_, name, _)| name), self.hex)
    }
}

fn bad_digits(hex: &str) -> Diagnostic {
    ErrorKind::Local.error(format!("`{hex}` is not a checksum: wrong number of hexadecimal digits"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHA1: &str = "da39a3ee5e6b4b0d3255bfef95601890afd80709";

    #[test]
    fn only_an_inline_checksum_pins_the_archive() {
        for (query, expected) in [
            ("", false),
            ("?archive=zip", false),
            ("?checksum=file:https://h/SUMS", false),
            ("?checksum=nonsense", false),
            ("?checksum=md5:d41d8cd98f00b204e9800998ecf8427e", true),
        ] {
            let checksum = ModuleChecksum::from_url(&format!("https://h/a.zip{query}"));
            assert_eq!(checksum.is_some(), expected, "{query}");
        }
    }

    #[test]
    fn algorithm_is_detected_by_name_or_length() {
        let digest = |text: &str| ChecksumSource::parse(text);
        let expected = Ok(ChecksumSource::Digest(ModuleChecksum {
            algorithm: Algorithm::Sha1,
            hex: SHA1.to_owned(),
        }));

        assert_eq!(digest(SHA1), expected);
        assert_eq!(digest(&format!("SHA1:{}", SHA1.to_uppercase())), expected);
        assert_eq!(digest("file:http://h/s"), Ok(ChecksumSource::File("http://h/s".to_owned())));

        assert!(digest("crc32:00").unwrap_err().to_string().contains("not a checksum type"));
        for text in ["abc", "sha1:abc", "sha256:", ""] {
            assert!(
                digest(text).unwrap_err().to_string().ends_with("hexadecimal digits"),
                "{text}"
            );
        }
    }

    #[test]
    fn checksum_files_are_searched_by_file_name() {
        for sums in [
            format!("{SHA1}  dir/a.zip\n"),
            format!("x\n{SHA1} *a.zip\n"),
            format!("SHA1 (a.zip) = {SHA1}\n"),
            format!("{SHA1}\n"),
        ] {
            assert_eq!(
                ModuleChecksum::from_checksum_file(&sums, "a.zip").unwrap().hex(),
                SHA1,
                "{sums}"
            );
        }

        assert_eq!(ModuleChecksum::from_checksum_file(&format!("{SHA1}  b.zip\n"), "a.zip"), None);
    }

    #[test]
    fn an_empty_file_has_the_digest_of_empty_input() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let checksum = ModuleChecksum::from_hex(SHA1).unwrap();
        assert_eq!(checksum.digest_file(file.path()).unwrap(), SHA1);
    }
}
