//! The identity of a module package according to its origin: a commit, an archive or a directory.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::diagnostic::ParseError;
use crate::hash::digest::Sha256Digest;
use crate::macros::{deserialize_from_string, display_field, serialize_as_string};

/// Distinguishes a downloaded package from others with the same name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PackageIdentity {
    /// A git repository at this commit.
    Commit(CommitId),
    /// An archive with this SHA-256 digest, or a directory in a bucket with this digest in its
    /// `h1:` hash.
    Archive(Sha256Digest),
    /// A directory on this machine, which has no history.
    Directory,
}

/// The id of a commit: 40 lower-case hex digits, or 64 in SHA-256 repositories.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CommitId(String);

impl PackageIdentity {
    /// The commit, for a package from a repository.
    pub fn commit(&self) -> Option<&CommitId> {
        match self {
            Self::Commit(commit) => Some(commit),
            Self::Archive(_) | Self::Directory => None,
        }
    }
}

/// The text for messages.
impl fmt::Display for PackageIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Commit(commit) => write!(f, "commit {commit}"),
            Self::Archive(digest) => write!(f, "the archive with SHA-256 {digest}"),
            Self::Directory => f.write_str("a directory on this machine"),
        }
    }
}

impl CommitId {
    /// The first seven digits of the commit id, for messages.
    pub fn short(&self) -> &str {
        &self.0[..7]
    }
}

impl FromStr for CommitId {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let is_hex = |digit: u8| matches!(digit, b'0'..=b'9' | b'a'..=b'f');
        if matches!(text.len(), 40 | 64) && text.bytes().all(is_hex) {
            return Ok(Self(text.to_owned()));
        }

        let message = format!("`{text}` is not a commit id; expected 40 or 64 hexadecimal digits");
        Err(ParseError::local(message))
    }
}

display_field!(CommitId, 0);

serialize_as_string!(CommitId);
deserialize_from_string!(CommitId);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commit_ids_must_be_full_length() {
        for length in [40, 64] {
            let text = "0a".repeat(length / 2);
            assert_eq!(text.parse::<CommitId>().unwrap().to_string(), text);
        }

        for text in ["", "0a1b2c3", &"0A".repeat(20), &"0g".repeat(20), &"0".repeat(41)] {
            assert!(text.parse::<CommitId>().is_err(), "{text}");
        }
    }
}
