//! The `//SUBDIR` part of module sources, and the lexical cleaning of their paths (facts/modules
//! 1.2, 1.5).
//!
//! Sources come from configurations and registries. A source whose subdirectory leaves the package
//! is refused when it is parsed. The exception is exactly `..`, which the tools accept: it stays a
//! valid source, because manifests may contain it, but it is not a
//! [`PackageSubdir`](crate::address::module::subdir::PackageSubdir).

use std::path::{Path, PathBuf};
use std::str::FromStr;

use crate::address::git_name::contains_git_dir;
use crate::macros::{deserialize_from_string, display_field, serialize_as_string};

/// A source split into the package with its query, and the cleaned subdirectory, which may be
/// empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SplitSource {
    pub package: String,
    pub subdir: String,
}

/// Splits at the first `//` after the scheme and before the query (facts/modules 1.5).
pub fn split(source: &str) -> SplitSource {
    let (address, query) = split_query(source);
    let scheme_end = address.find("://").map_or(0, |at| at + 3);
    let Some(at) = address[scheme_end..].find("//") else {
        return SplitSource { package: source.to_owned(), subdir: String::new() };
    };

    let at = scheme_end + at;
    let subdir = &address[at + 2..];
    SplitSource {
        package: format!("{}{query}", &address[..at]),
        subdir: if subdir.is_empty() { String::new() } else { clean_path(subdir) },
    }
}

/// The text before the query, and the query with its `?`.
pub(super) fn split_query(text: &str) -> (&str, &str) {
    text.find('?').map_or((text, ""), |at| text.split_at(at))
}

/// Inserts the subdirectory before the query (facts/modules 1.6).
pub fn join(package: &str, subdir: &str) -> String {
    if subdir.is_empty() {
        return package.to_owned();
    }

    match package.split_once('?') {
        Some((address, query)) => format!("{address}//{subdir}?{query}"),
        None => format!("{package}//{subdir}"),
    }
}

/// Removes double slashes, `.` and `..` from a path separated by `/`, without looking at the disk.
/// The empty path becomes `.`.
pub fn clean_path(path: &str) -> String {
    let is_absolute = path.starts_with('/');
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." if parts.last().is_some_and(|last| *last != "..") => {
                parts.pop();
            }
            ".." if is_absolute => {}
            part => parts.push(part),
        }
    }

    let joined = parts.join("/");
    match (is_absolute, joined.is_empty()) {
        (true, _) => format!("/{joined}"),
        (false, true) => ".".to_owned(),
        (false, false) => joined,
    }
}

/// A directory in a package. `Display` separates its parts by `/`, and prints `.` for the package
/// itself. A source may contain the wildcards `*` and `?` instead of a name.
///
/// The text comes from sources, registries, redirects and lock files. A directory outside the
/// package or in `.git` is refused, because it could expose other files. Symlinks are not checked
/// here, since that needs the disk.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PackageSubdir(String);

/// A directory that is outside its package or in `.git`. Holds the text as given.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the directory `{}` is {}", .0, if contains_git_dir(.0) { "in `.git`, which no hash covers" } else { "outside the package" })]
pub struct OutsidePackageError(pub String);

impl PackageSubdir {
    /// The characters that have a meaning in a pattern.
    pub const WILDCARDS: [char; 4] = ['*', '?', '[', '\\'];

    /// The package itself.
    pub fn root() -> Self {
        Self(".".to_owned())
    }

    /// The directory that the text of a module source names after `//`.
    pub fn from_source(source: &str) -> Result<Self, OutsidePackageError> {
        split(source).subdir.parse()
    }

    /// Whether this is the package itself, not a subdirectory.
    pub fn is_root(&self) -> bool {
        self.0 == "."
    }

    /// Whether the path contains one of the `WILDCARDS`.
    pub fn is_pattern(&self) -> bool {
        self.0.contains(Self::WILDCARDS)
    }

    /// The path with `/` between its parts; `.` for the package itself.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The path components; none for the package itself.
    pub fn parts(&self) -> impl Iterator<Item = &str> {
        self.0.split('/').filter(|part| *part != ".")
    }

    /// Appends `relative` to this directory.
    #[must_use]
    pub fn join(&self, relative: &Self) -> Self {
        Self(clean_path(&format!("{self}/{relative}")))
    }

    /// The path of the directory if the package is in `package`.
    pub fn to_path(&self, package: &Path) -> PathBuf {
        let mut path = package.to_owned();
        path.extend(self.parts());
        path
    }
}

impl FromStr for PackageSubdir {
    type Err = OutsidePackageError;

    /// Parses and normalises a directory. An empty text and `/` both mean the root of the package.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let clean = clean_path(text.trim_start_matches('/'));
        if clean.split(['/', '\\']).any(|part| part == "..") || contains_git_dir(&clean) {
            return Err(OutsidePackageError(text.to_owned()));
        }

        Ok(Self(clean))
    }
}

serialize_as_string!(PackageSubdir);
deserialize_from_string!(PackageSubdir);

display_field!(PackageSubdir, 0);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_cleaned_lexically() {
        for (path, clean) in [
            ("", "."),
            (".", "."),
            ("a//b/./c/", "a/b/c"),
            ("a/../..", ".."),
            ("../../a/../b", "../../b"),
            ("/../a", "/a"),
            ("/", "/"),
        ] {
            assert_eq!(clean_path(path), clean, "{path}");
        }
    }

    #[test]
    fn a_split_source_joins_to_its_normal_form() {
        for (source, package, subdir, joined) in [
            (
                "https://h/a.zip//b/../c?x=//y",
                "https://h/a.zip?x=//y",
                "c",
                "https://h/a.zip//c?x=//y",
            ),
            ("a/b/c//", "a/b/c", "", "a/b/c"),
            ("https://h//x", "https://h", "x", "https://h//x"),
            ("h?x=a//b", "h?x=a//b", "", "h?x=a//b"),
        ] {
            let split = split(source);
            assert_eq!(
                (split.package.as_str(), split.subdir.as_str()),
                (package, subdir),
                "{source}"
            );
            assert_eq!(join(&split.package, &split.subdir), joined, "{source}");
        }
    }

    #[test]
    fn every_directory_has_one_spelling() {
        for (text, expected) in [
            ("", "."),
            (".", "."),
            ("/", "."),
            ("a/..", "."),
            ("/a//b/", "a/b"),
            ("a..b/...", "a..b/..."),
        ] {
            let dir: PackageSubdir = text.parse().unwrap();
            assert_eq!(dir.as_str(), expected, "{text}");
            assert_eq!(dir.is_root(), expected == ".", "{text}");
        }
    }

    #[test]
    fn a_directory_outside_the_package_is_refused() {
        for text in
            ["..", "/..", "../x", "a/../..", "..\\x", "a/..\\x", ".git", "a/.GIT/x", "git~1"]
        {
            assert!(text.parse::<PackageSubdir>().is_err(), "{text}");
        }
        assert!(PackageSubdir::from_source("https://h/a.zip//..?x=y").is_err());
    }

    #[test]
    fn directories_are_joined() {
        let [root, a, b] = ["", "a", "b/c"].map(|text| text.parse::<PackageSubdir>().unwrap());
        assert_eq!(a.join(&b).as_str(), "a/b/c");
        assert_eq!((root.join(&a), a.join(&root)), (a.clone(), a.clone()));
        assert_eq!(root.to_path(Path::new("x")), Path::new("x"));
        assert_eq!(b.to_path(Path::new("x")), Path::new("x/b/c"));
        assert_eq!(PackageSubdir::from_source("a/b/c//b/c"), Ok(b));
    }
}
