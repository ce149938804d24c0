//! The directory of a module in its package.
//!
//! The text comes from sources, registries, redirects and lock files. The attack here is a
//! directory outside the package or in `.git`, to use files that belong to somebody else: refused. A link that
//! leads out can only be noticed on the disk.

use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use super::module_subdir::{clean_path, split};
use super::passes_git;

/// A directory in a package. `Display` separates its parts by `/`, and prints `.` for the package
/// itself. A source may contain the wildcards `*` and `?` instead of a name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PackageDir(String);

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the directory `{}` is {}", .0, if passes_git(.0) { "in `.git`, which no hash covers" } else { "outside the package" })]
pub struct OutsidePackage(pub String);

impl PackageDir {
    /// The characters that have a meaning in a pattern.
    pub const WILDCARDS: [char; 4] = ['*', '?', '[', '\\'];

    /// The package itself.
    pub fn whole() -> Self {
        Self(".".to_owned())
    }

    /// The directory that the text of a module source names after `//`.
    pub fn of_source(source: &str) -> Result<Self, OutsidePackage> {
        split(source).subdir.parse()
    }

    pub fn is_whole(&self) -> bool {
        self.0 == "."
    }

    pub fn is_pattern(&self) -> bool {
        self.0.contains(Self::WILDCARDS)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The names that lead to the directory; none for the package itself.
    pub fn parts(&self) -> impl Iterator<Item = &str> {
        self.0.split('/').filter(|part| *part != ".")
    }

    /// The directory `below`, seen from this one.
    #[must_use]
    pub fn join(&self, below: &Self) -> Self {
        Self(clean_path(&format!("{self}/{below}")))
    }

    /// The path of the directory if the package is in `package`.
    pub fn under(&self, package: &Path) -> PathBuf {
        let mut path = package.to_owned();
        path.extend(self.parts());
        path
    }
}

impl FromStr for PackageDir {
    type Err = OutsidePackage;

    /// Accepts every spelling: the package itself is also empty or `/`.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let clean = clean_path(text.trim_start_matches('/'));
        if clean.split(['/', '\\']).any(|part| part == "..") || passes_git(&clean) {
            return Err(OutsidePackage(text.to_owned()));
        }
        Ok(Self(clean))
    }
}

impl fmt::Display for PackageDir {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
            let dir: PackageDir = text.parse().unwrap();
            assert_eq!(dir.as_str(), expected, "{text}");
            assert_eq!(dir.is_whole(), expected == ".", "{text}");
        }
    }

    #[test]
    fn a_directory_outside_the_package_is_refused() {
        for text in
            ["..", "/..", "../x", "a/../..", "..\\x", "a/..\\x", ".git", "a/.GIT/x", "git~1"]
        {
            assert!(text.parse::<PackageDir>().is_err(), "{text}");
        }
        assert!(PackageDir::of_source("https://h/a.zip//..?x=y").is_err());
    }

    #[test]
    fn directories_are_put_together() {
        let [whole, a, b] = ["", "a", "b/c"].map(|text| text.parse::<PackageDir>().unwrap());
        assert_eq!(a.join(&b).as_str(), "a/b/c");
        assert_eq!((whole.join(&a), a.join(&whole)), (a.clone(), a.clone()));
        assert_eq!(whole.under(Path::new("x")), Path::new("x"));
        assert_eq!(b.under(Path::new("x")), Path::new("x/b/c"));
        assert_eq!(PackageDir::of_source("a/b/c//b/c"), Ok(b));
    }
}
