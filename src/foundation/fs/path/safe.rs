//! Relative paths from outside that cannot escape the directory they are joined to (promise 2).
//!
//! This is the only check of the names in archives. Any name that the system can store passes, as
//! in `terraform` and `tofu` (facts/providers 3.14).

use std::path::{Path, PathBuf};
use std::str::FromStr;

use crate::diagnostic::ParseError;
use crate::fs::system;

/// A relative path that stays below any root it is joined to.
///
/// Empty components and `.` are dropped; `./a//b/` means `a/b`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct SafePath(Vec<u8>);

/// Why a name is not a [`SafePath`]. Completes the sentence "the name …".
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum UnsafePathReason {
    /// The name is empty or consists only of `.` and `/`.
    #[error("is not a file name")]
    Empty,
    /// The name starts with a root, a drive or a server.
    #[error("is an absolute path")]
    Absolute,
    #[error("leads out of its directory")]
    Traversal,
    /// No system stores a NUL byte, and a line feed would forge lines of an `h1:` hash.
    #[error("contains a NUL byte or a line feed")]
    ControlCharacter,
    /// The name exceeds the limit on length or depth, which keeps an archive from exhausting memory
    /// or inodes (promise 8).
    #[error("is too long or has too many parent directories")]
    TooLong,
    /// On Windows: the name of a device or a stream, for example.
    #[error("is not allowed on this system")]
    Reserved,
}

impl SafePath {
    /// The maximum length of a name in bytes.
    pub(crate) const MAX_LEN: usize = 1024;
    /// The maximum number of components.
    pub(crate) const MAX_DEPTH: usize = 100;

    /// The path of an archive's entry. An absolute name counts as relative, and `./` is the root.
    ///
    /// Fails if the name leads outside, is too long, or cannot be a file's name here.
    pub fn from_entry(name: &[u8]) -> Result<Self, UnsafePathReason> {
        if name.contains(&0) || name.contains(&b'\n') {
            return Err(UnsafePathReason::ControlCharacter);
        }
        // If the same name is unpacked on Windows, `..` between backslashes would escape, too.
        if name.split(|byte| matches!(byte, b'/' | b'\\')).any(|part| part == b"..") {
            return Err(UnsafePathReason::Traversal);
        }

        let parts = name.split(|byte| *byte == b'/' || (cfg!(windows) && *byte == b'\\'));
        let parts: Vec<&[u8]> = parts.filter(|part| !matches!(*part, b"" | b".")).collect();
        if name.len() > Self::MAX_LEN || parts.len() > Self::MAX_DEPTH {
            return Err(UnsafePathReason::TooLong);
        }

        let is_reserved = |part: &&[u8]| {
            system::name_from_bytes(part)
                .is_none_or(|name| system::is_special_name(&name.to_string_lossy()))
        };
        if parts.iter().any(is_reserved) {
            return Err(UnsafePathReason::Reserved);
        }

        Ok(Self(parts.join(&b'/')))
    }

    /// The components, separated by `/`.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Whether the path has no components. Only [`Self::from_entry`] returns such a path.
    pub(crate) fn is_root(&self) -> bool {
        self.0.is_empty()
    }

    /// Joins the path to `root` without accessing the disk.
    pub fn to_path(&self, root: &Path) -> PathBuf {
        let parts = self.0.split(|byte| *byte == b'/').filter(|part| !part.is_empty());
        let mut path = root.to_owned();
        path.extend(parts.filter_map(system::name_from_bytes));
        path
    }
}

impl FromStr for SafePath {
    type Err = ParseError;

    /// Like `from_entry`, but refuses absolute paths and the root.
    fn from_str(text: &str) -> Result<Self, ParseError> {
        let error = |reason: UnsafePathReason| {
            ParseError::local(format!("`{}` {reason}", text.escape_debug()))
        };
        if text.starts_with(['/', '\\']) || has_drive(text) {
            return Err(error(UnsafePathReason::Absolute));
        }

        let path = Self::from_entry(text.as_bytes()).map_err(error)?;
        if path.is_root() { Err(error(UnsafePathReason::Empty)) } else { Ok(path) }
    }
}

/// Whether the text starts with a drive letter, as in `C:\x`, `c:x` or `C:`.
fn has_drive(text: &str) -> bool {
    matches!(text.as_bytes(), [letter, b':', ..] if letter.is_ascii_alphabetic())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_refused(text: &str, reason: UnsafePathReason) {
        let error = text.parse::<SafePath>().unwrap_err();
        assert_eq!(error.to_string(), format!("`{}` {reason}", text.escape_debug()));
    }

    #[test]
    fn accepts_relative_paths() {
        let root = Path::new("root");
        for (text, joined) in [
            ("a", "root/a"),
            ("a/b.zip", "root/a/b.zip"),
            ("./a//b/", "root/a/b"),
            ("..a/b..c", "root/..a/b..c"),
            #[cfg(unix)]
            ("host.example:8443/x", "root/host.example:8443/x"),
            ("ключ/ü", "root/ключ/ü"),
        ] {
            let path: SafePath = text.parse().unwrap();
            assert_eq!(path.to_path(root), Path::new(joined), "{text}");
        }
    }

    #[test]
    fn refuses_path_traversal() {
        for text in ["..", "../a", "a/../../b", "a/..", "a\\..\\..\\b", "./../a"] {
            assert_refused(text, UnsafePathReason::Traversal);
        }
    }

    #[test]
    fn refuses_absolute_path() {
        for text in ["/", "/etc/passwd", "//server/share", "\\\\server\\share", "\\a"] {
            assert_refused(text, UnsafePathReason::Absolute);
        }
    }

    #[test]
    fn refuses_drive_letter() {
        for text in ["C:", "c:a", "C:\\a", "z:/a"] {
            assert_refused(text, UnsafePathReason::Absolute);
        }
    }

    #[test]
    fn refuses_nul_byte_and_line_feed() {
        assert_refused("a\nb", UnsafePathReason::ControlCharacter);
        let error = "a\0b".parse::<SafePath>().unwrap_err();
        assert_eq!(error.to_string(), "`a\\0b` contains a NUL byte or a line feed");
    }

    #[test]
    fn absolute_entry_stays_below_the_root() {
        for (name, joined) in [("/etc/passwd", "root/etc/passwd"), ("//a", "root/a"), ("/", "root")]
        {
            let path = SafePath::from_entry(name.as_bytes()).unwrap();
            assert_eq!(path.to_path(Path::new("root")), Path::new(joined), "{name}");
        }
    }

    #[test]
    fn entry_that_windows_reserves_is_refused_only_there() {
        for name in ["aux.md", "docs/COM¹", "C:/a", "a:b", "what?", "end."] {
            let reason = SafePath::from_entry(name.as_bytes()).err();
            assert_eq!(reason, cfg!(windows).then_some(UnsafePathReason::Reserved), "{name}");
        }
    }

    #[test]
    fn refuses_path_that_names_the_root_itself() {
        for text in ["", ".", "./", "././."] {
            assert_refused(text, UnsafePathReason::Empty);
        }
    }
}
