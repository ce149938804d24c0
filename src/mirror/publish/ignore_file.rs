//! `.terraformignore`, as `go-slug` reads it.
//!
//! Unlike in git, `a/b` matches at any depth, `!` can bring back a file of an excluded directory,
//! and names are compared in NFC.

use std::path::Path;

use ignore::gitignore::{Gitignore, GitignoreBuilder};
use unicode_normalization::UnicodeNormalization as _;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay as _};
use provender_foundation::fs::read_capped;
use provender_foundation::text;

const MAX_FILE_LEN: u64 = 1 << 20;

/// One matcher for each line, since the last line that matches a file or a parent decides.
#[derive(Default)]
pub(super) struct IgnoreFile(Vec<Gitignore>);

impl IgnoreFile {
    /// Reads the file in `dir`, if there is one. Blocks the thread.
    pub(super) fn read(dir: &Path) -> Result<Self, Diagnostic> {
        let path = dir.join(".terraformignore");
        if !path.exists() && !path.is_symlink() {
            return Ok(Self::default());
        }

        let bytes = read_capped(&path, MAX_FILE_LEN)?;
        Self::parse(&text::decode(&bytes)).map_err(|line| {
            let path = path.user_display();
            ErrorKind::Local.error(format!("line {line} of `{path}` is not a valid pattern"))
        })
    }

    /// Parses the text of a `.terraformignore`. Fails with the number of an invalid line.
    fn parse(text: &str) -> Result<Self, usize> {
        let text: String = text.nfc().collect();

        let mut rules = Vec::new();
        for (line, number) in text.lines().map(str::trim).zip(1_usize..) {
            let pattern = line.strip_prefix('!').unwrap_or(line);
            if pattern.is_empty() || line.starts_with('#') {
                continue;
            }

            let negation = if line.starts_with('!') { "!" } else { "" };
            let depth = if pattern.starts_with('/') { "" } else { "**/" };
            let mut builder = GitignoreBuilder::new(".");
            builder.add_line(None, &format!("{negation}{depth}{pattern}")).map_err(|_| number)?;
            rules.push(builder.build().map_err(|_| number)?);
        }

        Ok(Self(rules))
    }

    /// Whether a file, or everything in a directory, is left out. `path` is relative, and in NFC.
    pub(super) fn excludes(&self, path: &str, is_dir: bool) -> bool {
        for rule in self.0.iter().rev() {
            if is_dir && rule.num_whitelists() > 0 {
                return false;
            }

            let matched = rule.matched_path_or_any_parents(path, is_dir);
            if !matched.is_none() {
                return matched.is_ignore();
            }
        }

        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_matching_line_decides() {
        for (text, path, expected) in [
            ("a/b", "x/a/b", true),
            ("/a/b", "x/a/b", false),
            ("docs/\r\n", "docs/a/b.md", true),
            ("docs/", "docs", false),
            ("docs/\n!docs/keep.md", "docs/keep.md", false),
            ("!*.tf\ntests/", "tests/main.tf", true),
            (".github/", ".github/ci.yml", true),
            ("# a", "# a", false),
            ("e\u{301}", "\u{e9}", true),
        ] {
            assert_eq!(IgnoreFile::parse(text).unwrap().excludes(path, false), expected, "{text}");
        }
    }
}
