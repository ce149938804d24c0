//! Finds the directory of a module in its package, by name or pattern (facts/modules 2.3, 2.5).
//!
//! The package may be untrusted. A directory that is outside the package because of `..` or a link
//! is refused.

use std::fs;
use std::iter::Peekable;
use std::ops::RangeInclusive;
use std::path::Path;
use std::str::Chars;

use provender_foundation::address::{OutsidePackageError, PackageSubdir};
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs::ReadRoot;
use provender_foundation::task::run_blocking;

use crate::module::download::error::ModuleDownloadError;

/// The maximum number of directories that match a part of a pattern. Links can multiply them with
/// each part.
const MAX_MATCHES: usize = 10_000;

/// The maximum number of names that are compared with a pattern. Many links can lead to one large
/// directory, and thousands of calls can have the pattern.
const MAX_NAMES: usize = 20_000;

/// The directory of a module in its package: the part of the source after `//`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subdir {
    /// The directory of a registry module, taken literally.
    Literal(PackageSubdir),
    /// The directory of any other source. It may contain wildcards, and must have exactly one
    /// match.
    Pattern(PackageSubdir),
}

impl Subdir {
    /// This directory below `prefix`, the subdirectory that the registry returned.
    #[must_use]
    pub fn with_prefix(&self, prefix: &PackageSubdir) -> Self {
        match self {
            Self::Literal(dir) => Self::Literal(prefix.join(dir)),
            Self::Pattern(pattern) => Self::Pattern(prefix.join(pattern)),
        }
    }

    /// Finds the directory in the package in `root`, on the blocking pool.
    ///
    /// Fails like [`Self::find`].
    pub async fn locate(self, root: &Path) -> Result<PackageSubdir, ModuleDownloadError> {
        let (Self::Literal(dir) | Self::Pattern(dir)) = &self;
        if dir.is_root() {
            return Ok(PackageSubdir::root());
        }

        let root = root.to_owned();
        run_blocking(move || self.find(&root)).await
    }

    /// Finds the directory in the package in `root`. Blocks the thread.
    ///
    /// Fails with [`ModuleDownloadError::Subdir`] if no directory or more than one matches. Also
    /// fails if a symlink leads out of the package.
    pub fn find(&self, root: &Path) -> Result<PackageSubdir, ModuleDownloadError> {
        match self {
            Self::Literal(dir) if dir.to_path(root).is_dir() => check_inside(root, dir.clone()),
            Self::Literal(dir) => Err(no_subdir(dir)),
            Self::Pattern(pattern) => find_subdir(root, pattern),
        }
    }
}

fn no_subdir(subdir: &PackageSubdir) -> ModuleDownloadError {
    let message = format!("the package has no directory `{subdir}`");
    ModuleDownloadError::Subdir(ErrorKind::NotFound.error(message))
}

/// Finds the only directory of the package in `root` that matches `pattern`. Blocks the thread.
///
/// Fails with [`ModuleDownloadError::Subdir`] if no directory or more than one matches. Also fails
/// if a symlink leads out of the package.
pub fn find_subdir(
    root: &Path,
    pattern: &PackageSubdir,
) -> Result<PackageSubdir, ModuleDownloadError> {
    let ambiguous = |count| {
        let message = format!("the package has {count} directories that match `{pattern}`");
        ModuleDownloadError::Subdir(ErrorKind::NotFound.error(message))
    };

    let mut matches = vec![String::new()];
    let mut names = 0;
    for part in pattern.parts() {
        let pattern = Glob::parse(part);
        let mut next = Vec::new();
        for dir in &matches {
            next.extend(matching_entries(root, dir, part, pattern.as_ref(), &mut names));
            if next.len() > MAX_MATCHES || names > MAX_NAMES {
                return Err(ambiguous(next.len().max(matches.len())));
            }
        }
        matches = next;
    }

    match &matches[..] {
        [one] if !root.join(one).is_file() => check_inside(root, one.parse()?),
        [] | [_] => Err(no_subdir(pattern)),
        many => Err(ambiguous(many.len())),
    }
}

/// The entries of `dir` that match a part of a pattern. Adds the number of entries read to `names`.
fn matching_entries(
    root: &Path,
    dir: &str,
    part: &str,
    pattern: Option<&Glob>,
    names: &mut usize,
) -> Vec<String> {
    let join = |name: &str| {
        if dir.is_empty() { name.to_owned() } else { format!("{dir}/{name}") }
    };

    if !part.contains(PackageSubdir::WILDCARDS) {
        let path = join(part);
        let exists = root.join(&path).exists();
        return exists.then_some(path).into_iter().collect();
    }

    let (Some(pattern), Ok(entries)) = (pattern, fs::read_dir(root.join(dir))) else {
        return Vec::new();
    };

    let entries = entries.flatten().inspect(|_| *names += 1);
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    names.filter(|name| pattern.is_match(name)).map(|name| join(&name)).collect()
}

/// Refuses a directory that is outside the package because of a link.
fn check_inside(root: &Path, dir: PackageSubdir) -> Result<PackageSubdir, ModuleDownloadError> {
    match ReadRoot::new(root).resolve(&dir.to_path(root)) {
        Ok(_) => Ok(dir),
        Err(_) => Err(OutsidePackageError(dir.to_string()).into()),
    }
}

/// A pattern for one name, as the tools read it. `*` is any text, `?` any character, and `[a-z]` or
/// `[^a-z]` one of a set. `\` escapes a character.
///
/// A package can have both `a` and `[a]`, so a check that reads a pattern differently looks at the
/// wrong one. Libraries for patterns differ from the tools in `{a,b}`, `[!a]` and `[a\]]`.
#[derive(Debug)]
struct Glob(Vec<GlobToken>);

#[derive(Debug)]
enum GlobToken {
    AnyText,
    OneOf(Vec<RangeInclusive<char>>),
    NoneOf(Vec<RangeInclusive<char>>),
}

impl Glob {
    /// Parses a pattern; `None` if it is malformed.
    fn parse(text: &str) -> Option<Self> {
        let mut parts = Vec::new();
        let mut rest = text.chars().peekable();
        while let Some(c) = rest.next() {
            parts.push(match c {
                '*' => GlobToken::AnyText,
                '?' => GlobToken::NoneOf(Vec::new()),
                '[' if rest.next_if_eq(&'^').is_some() => {
                    GlobToken::NoneOf(parse_ranges(&mut rest)?)
                }
                '[' => GlobToken::OneOf(parse_ranges(&mut rest)?),
                '\\' => GlobToken::literal(rest.next()?),
                _ => GlobToken::literal(c),
            });
        }

        Some(Self(parts))
    }

    fn is_match(&self, name: &str) -> bool {
        let mut parts = &self.0[..];
        let mut rest = name.chars();
        // The point to backtrack to: the tokens and the text after the last `*`.
        let mut retry = None;

        loop {
            if let [GlobToken::AnyText, after @ ..] = parts {
                parts = after;
                retry = Some((parts, rest.clone()));
                continue;
            }

            let Some(c) = rest.next() else { return parts.is_empty() };
            match (parts.split_first(), &mut retry) {
                (Some((part, after)), _) if part.matches(c) => parts = after,
                (_, Some((after, from))) => {
                    from.next();
                    parts = *after;
                    rest = from.clone();
                }
                (_, None) => return false,
            }
        }
    }
}

impl GlobToken {
    fn literal(c: char) -> Self {
        Self::OneOf(vec![c..=c])
    }

    fn matches(&self, c: char) -> bool {
        match self {
            Self::AnyText => true,
            Self::OneOf(ranges) => ranges.iter().any(|range| range.contains(&c)),
            Self::NoneOf(ranges) => !ranges.iter().any(|range| range.contains(&c)),
        }
    }
}

/// Reads a set up to its `]`.
fn parse_ranges(rest: &mut Peekable<Chars<'_>>) -> Option<Vec<RangeInclusive<char>>> {
    /// Limits the time for a match, since a character is compared with each range.
    const MAX_RANGES: usize = 100;

    let next_bound = |rest: &mut Peekable<Chars<'_>>| match rest.next()? {
        '-' | ']' => None,
        '\\' => rest.next(),
        c => Some(c),
    };

    let mut ranges = Vec::new();
    while ranges.len() < MAX_RANGES {
        let first = next_bound(rest)?;
        let last = if rest.next_if_eq(&'-').is_some() { next_bound(rest)? } else { first };
        ranges.push(first..=last);
        if rest.next_if_eq(&']').is_some() {
            return Some(ranges);
        }
    }

    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_must_match_exactly_one() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["top-1.0/sub", "other"] {
            fs::create_dir_all(dir.path().join(name)).unwrap();
        }
        let find = |subdir: &str| {
            let result = find_subdir(dir.path(), &subdir.parse().unwrap());
            result.ok().map(|result| result.to_string())
        };

        assert_eq!(find("top-*").as_deref(), Some("top-1.0"));
        assert_eq!(find("*/sub").as_deref(), Some("top-1.0/sub"));
        assert_eq!(find("o?her").as_deref(), Some("other"));

        fs::create_dir(dir.path().join("[o]ther")).unwrap();
        assert_eq!(find("[o]ther").as_deref(), Some("other"));
        assert_eq!(find("*"), None);
        assert_eq!(find("nope"), None);

        fs::write(dir.path().join("main.tf"), "").unwrap();
        assert_eq!(find("m*"), None);
    }

    #[cfg(unix)]
    #[test]
    fn links_do_not_multiply_the_matches() {
        let dir = tempfile::tempdir().unwrap();
        for number in 0..300 {
            std::os::unix::fs::symlink(".", dir.path().join(number.to_string())).unwrap();
        }

        let result = find_subdir(dir.path(), &"*/*/*/*/*/*".parse().unwrap());

        let message = result.unwrap_err().to_string();
        let count: usize = message.split(' ').find_map(|word| word.parse().ok()).unwrap();
        assert!(count < 2 * MAX_MATCHES, "{count}");
    }

    #[cfg(unix)]
    #[test]
    fn a_large_directory_is_not_read_for_each_link_to_it() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("large")).unwrap();
        for number in 0..1500 {
            fs::write(dir.path().join(format!("large/{number}")), "").unwrap();
            std::os::unix::fs::symlink("large", dir.path().join(format!("l{number}"))).unwrap();
        }

        let result = find_subdir(dir.path(), &"l*/z*".parse().unwrap());
        assert!(result.unwrap_err().to_string().contains("directories that match"));
    }

    #[cfg(unix)]
    #[test]
    fn rejects_directories_outside_the_package() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("root");
        fs::create_dir_all(root.join("in")).unwrap();
        std::os::unix::fs::symlink("..", root.join("up")).unwrap();
        std::os::unix::fs::symlink("in", root.join("near")).unwrap();

        for subdir in ["up", "u*"] {
            let result = find_subdir(&root, &subdir.parse().unwrap());
            let error = provender_foundation::diagnostic::Diagnostic::from(result.unwrap_err());
            assert_eq!(error.kind(), ErrorKind::Verification);
        }

        let literal = |subdir: &str| Subdir::Literal(subdir.parse().unwrap()).find(&root);
        assert!(literal("up").is_err());
        let near: PackageSubdir = "near".parse().unwrap();
        assert_eq!(find_subdir(&root, &near).unwrap(), near);
        assert!(literal("near").is_ok());
    }

    #[test]
    fn patterns_match_as_in_terraform() {
        for (pattern, matching, other) in [
            ("a*b?", "axbbé", "axb"),
            ("**a", "a", "ab"),
            ("[a]", "a", "[a]"),
            ("[^a-c]", "d", "b"),
            ("[!a]", "!", "b"),
            (r"[a\]]", "]", r"\]"),
            (r"\a", "a", r"\a"),
            (r"\*", "*", "a"),
            ("{a,b}*", "{a,b}", "a"),
        ] {
            let parsed = Glob::parse(pattern).unwrap();
            assert!(parsed.is_match(matching), "{pattern}");
            assert!(!parsed.is_match(other), "{pattern}");
        }

        for malformed in ["[", "[]", "[]a]", "[a-]", "[-a]", "[^]", "a\\"] {
            assert!(Glob::parse(malformed).is_none(), "{malformed}");
        }
    }
}
