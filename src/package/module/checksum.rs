//! `checksum=` in module sources: the expected digest of the archive (facts/modules 4.3).

use std::fmt;
use std::io::{self, Read};
use std::path::Path;

use md5::Md5;
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};

use crate::disk::{ReadBuffer, open_file};
use crate::failure::{Diagnostic, ExitCode};

/// A digest of one of the four supported kinds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleChecksum {
    kind: Kind,
    hex: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Md5,
    Sha1,
    Sha256,
    Sha512,
}

const KINDS: [(Kind, &str, usize); 4] = [
    (Kind::Md5, "md5", 32),
    (Kind::Sha1, "sha1", 40),
    (Kind::Sha256, "sha256", 64),
    (Kind::Sha512, "sha512", 128),
];

/// The value of `checksum=`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ChecksumSource {
    Digest(ModuleChecksum),
    /// The URL of a file that lists digests by file name.
    File(String),
}

impl ChecksumSource {
    /// Parses `HEX`, `KIND:HEX` or `file:URL`.
    pub fn parse(text: &str) -> Result<Self, Diagnostic> {
        match text.split_once(':') {
            Some(("file", url)) => Ok(Self::File(url.to_owned())),
            Some((kind, hex)) => ModuleChecksum::of_kind(kind, hex).map(Self::Digest),
            None => ModuleChecksum::of_length(text).map(Self::Digest),
        }
    }
}

impl ModuleChecksum {
    fn of_kind(name: &str, hex: &str) -> Result<Self, Diagnostic> {
        let is_it = |known: &str| known.eq_ignore_ascii_case(name);
        let Some((kind, _, length)) = KINDS.into_iter().find(|(_, known, _)| is_it(known)) else {
            return Err(ExitCode::Local.error(format!(
                "`{name}` is not a checksum type; expected `md5`, `sha1`, `sha256` or `sha512`"
            )));
        };
        let is_hex = hex.len() == length && hex.bytes().all(|byte| byte.is_ascii_hexdigit());
        if !is_hex {
            return Err(bad_digits(hex));
        }
        Ok(Self { kind, hex: hex.to_ascii_lowercase() })
    }

    fn of_length(hex: &str) -> Result<Self, Diagnostic> {
        let kind = KINDS.into_iter().find(|(_, _, length)| *length == hex.len());
        let (_, name, _) = kind.ok_or_else(|| bad_digits(hex))?;
        Self::of_kind(name, hex)
    }

    /// Finds the checksum of the file `name` in a checksum file. Its lines are `HEX  NAME`, `HEX
    /// *NAME` or `KIND (NAME) = HEX`; the file may also consist of a single digest.
    pub fn find(sums: &str, name: &str) -> Option<Self> {
        let base = |path: &str| path.rsplit('/').next().unwrap_or(path).to_owned();
        let lines = || sums.lines().map(str::trim).filter(|line| !line.is_empty());
        let found = lines().find_map(|line| {
            if let Some((head, hex)) = line.rsplit_once(") = ") {
                let (kind, listed) = head.split_once(" (")?;
                return (base(listed) == name).then(|| Self::of_kind(kind, hex).ok())?;
            }
            let (hex, listed) = line.split_once(char::is_whitespace)?;
            let listed = listed.trim_start();
            let listed = listed.strip_prefix('*').unwrap_or(listed);
            (base(listed) == name).then(|| Self::of_length(hex).ok())?
        });
        let only = || lines().next().filter(|_| lines().count() == 1);
        found.or_else(|| Self::of_length(only()?).ok())
    }

    /// Returns the digest of a file in hexadecimal digits. Blocks.
    pub fn hash(&self, path: &Path) -> io::Result<String> {
        let file = open_file(path)?;
        match self.kind {
            Kind::Md5 => hash::<Md5>(file),
            Kind::Sha1 => hash::<Sha1>(file),
            Kind::Sha256 => hash::<Sha256>(file),
            Kind::Sha512 => hash::<Sha512>(file),
        }
    }

    /// The digest in lower-case digits.
    pub fn hex(&self) -> &str {
        &self.hex
    }
}

fn hash<D: Digest>(file: impl Read) -> io::Result<String> {
    let mut hash = D::new();
    ReadBuffer::new(ReadBuffer::USUAL).hash(file, &mut hash)?;
    let digits = hash.finalize();
    let nibbles = digits.iter().flat_map(|byte| [byte >> 4, byte & 0xf]);
    Ok(nibbles.filter_map(|nibble| char::from_digit(nibble.into(), 16)).collect())
}

impl fmt::Display for ModuleChecksum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = KINDS.iter().find(|(kind, _, _)| *kind == self.kind);
        write!(f, "{}:{}", name.map_or("", |(_, name, _)| name), self.hex)
    }
}

fn bad_digits(hex: &str) -> Diagnostic {
    ExitCode::Local.error(format!("`{hex}` is not a checksum: wrong number of hexadecimal digits"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHA1: &str = "da39a3ee5e6b4b0d3255bfef95601890afd80709";

    #[test]
    fn kinds_are_told_by_name_or_length() {
        let digest = |text: &str| ChecksumSource::parse(text);
        let expected =
            Ok(ChecksumSource::Digest(ModuleChecksum { kind: Kind::Sha1, hex: SHA1.to_owned() }));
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
    fn files_of_checksums_are_read_by_name() {
        for sums in [
            format!("{SHA1}  dir/a.zip\n"),
            format!("x\n{SHA1} *a.zip\n"),
            format!("SHA1 (a.zip) = {SHA1}\n"),
            format!("{SHA1}\n"),
        ] {
            assert_eq!(ModuleChecksum::find(&sums, "a.zip").unwrap().hex(), SHA1, "{sums}");
        }
        assert_eq!(ModuleChecksum::find(&format!("{SHA1}  b.zip\n"), "a.zip"), None);
    }

    #[test]
    fn an_empty_file_has_the_digest_of_nothing() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let checksum = ModuleChecksum::of_length(SHA1).unwrap();
        assert_eq!(checksum.hash(file.path()).unwrap(), SHA1);
    }
}
