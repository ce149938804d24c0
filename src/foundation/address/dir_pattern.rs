//! A pattern for directories that are not searched for root modules.

use std::fmt;
use std::path::{Path, PathBuf};

use regex::bytes::Regex;

use crate::address::glob::compile_glob;
use crate::fs::{normalize_path, to_slash_string};

/// A glob for directories. `examples` matches a name at any depth, `modules/*` a path from the
/// pattern's base directory. `modules/**` also matches `modules` itself.
#[derive(Debug, Clone)]
pub struct DirPattern {
    /// The pattern as the user wrote it.
    text: String,
    /// The compiled glob. Matching takes linear time, which matters because the pattern and the
    /// path may be an attacker's.
    pattern: Regex,
    /// Matches the directory itself, if the pattern ends with `/**`.
    dir_matcher: Option<Regex>,
    /// The path from the pattern's base directory to the directory that is searched.
    search_dir: PathBuf,
}

impl DirPattern {
    /// Parses a glob. Ignores a leading `./` and a trailing `/`.
    ///
    /// Fails if the rest is empty or not a valid glob. The error is a reason for use after a colon.
    pub fn parse(text: &str) -> Result<Self, String> {
        let path = text.trim_start_matches("./").trim_end_matches('/');
        if path.is_empty() {
            return Err("it names no directory".to_owned());
        }

        let path = if path.contains('/') { path.to_owned() } else { format!("**/{path}") };

        Ok(Self {
            text: text.to_owned(),
            pattern: compile_glob(&path)?,
            dir_matcher: path.strip_suffix("/**").map(compile_glob).transpose()?,
            search_dir: PathBuf::new(),
        })
    }

    /// The same pattern for a search in `search_dir`, a path from the pattern's base directory.
    /// `None` if it matches that directory, because the user chose the directory explicitly.
    #[must_use]
    pub fn for_search_in(self, search_dir: &Path) -> Option<Self> {
        let is_excluded = search_dir.ancestors().any(|dir| self.matches(dir));
        if is_excluded {
            return None;
        }

        // The base directory must stay empty, since no pattern matches a path that starts with `./`.
        let joined = normalize_path(&self.search_dir.join(search_dir));
        Some(Self { search_dir: joined.strip_prefix(".").unwrap_or(&joined).to_owned(), ..self })
    }

    /// Whether this pattern matches a directory, given relative to the one that is searched.
    pub fn matches(&self, relative: &Path) -> bool {
        let path = to_slash_string(&self.search_dir.join(relative));
        let is_match = |pattern: &Regex| pattern.is_match(path.as_bytes());
        is_match(&self.pattern) || self.dir_matcher.as_ref().is_some_and(is_match)
    }
}

impl PartialEq for DirPattern {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl fmt::Display for DirPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_match_at_any_depth_and_paths_from_the_top() {
        for (pattern, path, matches) in [
            ("examples", "examples", true),
            ("examples/", "a/b/examples", true),
            ("examples", "a/examples-of-b", false),
            ("test*", "a/tests", true),
            ("modules/*", "modules/net", true),
            ("./modules/*", "modules/net", true),
            ("modules/*", "a/modules/net", false),
            ("modules/*", "modules/net/inner", false),
            ("modules/*", "modules", false),
            ("modules/**", "modules", true),
            ("modules/**", "modules/net/inner", true),
            ("modules/**", "a/modules", false),
            ("**/modules/**", "a/modules/net/inner", true),
            ("examples", "a\nb/examples", true),
            ("b\u{fc}ro*", "a/b\u{fc}ros", true),
        ] {
            let pattern = DirPattern::parse(pattern).unwrap();
            assert_eq!(pattern.matches(Path::new(path)), matches, "{pattern:?} {path}");
        }

        for invalid in ["a[", "", "./", "/"] {
            assert!(DirPattern::parse(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn too_complex_pattern_is_invalid() {
        let nested = |depth| "{a,b".repeat(depth) + &"}".repeat(depth);
        assert!(DirPattern::parse(&nested(10)).unwrap().matches(Path::new("bba")));

        for text in [nested(100), nested(100) + "/**", "a".repeat(500_000) + "/**"] {
            let error = DirPattern::parse(&text).unwrap_err();
            assert_eq!(error, "it is too large or nested too deeply");
        }
    }

    #[test]
    fn pattern_applies_to_a_search_in_a_subdirectory() {
        let pattern = |text| DirPattern::parse(text).unwrap();
        let matches = |text, search_dir: &str, path: &str| {
            pattern(text)
                .for_search_in(Path::new(search_dir))
                .map(|pattern| pattern.matches(Path::new(path)))
        };

        assert_eq!(matches("infra/old", "infra", "old"), Some(true));
        assert_eq!(matches("old/*", "infra", "old/a"), Some(false));
        assert_eq!(matches("old", "infra", "a/old"), Some(true));
        assert_eq!(matches("examples/**", "examples", "a"), None);
        assert_eq!(matches("examples/**", "examples/a", "b"), None);
        assert_eq!(matches("examples", "examples/a", "b"), None);
    }
}
