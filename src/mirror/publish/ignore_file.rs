//! `.terraformignore`, as `go-slug` reads it, and `.gitignore` for a directory without a repository.
//!
//! Unlike in git, the former's `a/b` matches at any depth, `!` can bring back a file of an excluded directory,
//! and names are compared in NFC.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use ignore::gitignore::{Gitignore, GitignoreBuilder};
use unicode_normalization::UnicodeNormalization as _;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay as _};
use provender_foundation::fs::{read_capped, to_slash_string};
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

/// The `.gitignore` files in and above a directory that is in no repository, such as a copy that a CI
/// system has made of one.
pub(super) struct GitignoreFiles<'a> {
    root: &'a Path,
    /// The search upwards ends below this directory, whose rules are for the user's own files.
    home: Option<&'a Path>,
    by_dir: BTreeMap<PathBuf, Gitignore>,
}

impl<'a> GitignoreFiles<'a> {
    pub(super) fn new(root: &'a Path, home: Option<&'a Path>) -> Self {
        Self { root, home, by_dir: BTreeMap::new() }
    }

    /// Whether git would ignore the file `name`, or one of its directories below the root. Blocks the
    /// thread.
    pub(super) fn ignores(&mut self, name: &str) -> Result<bool, Diagnostic> {
        let file = self.root.join(name);
        for path in file.ancestors().take(name.split('/').count()) {
            if self.matches(path, path != file)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The nearest file with a matching line decides.
    fn matches(&mut self, path: &Path, is_dir: bool) -> Result<bool, Diagnostic> {
        let home = self.home;
        for dir in path.ancestors().skip(1).take_while(|dir| Some(*dir) != home) {
            if !self.by_dir.contains_key(dir) {
                self.by_dir.insert(dir.to_owned(), read_gitignore(dir)?);
            }

            let name: String =
                to_slash_string(path.strip_prefix(dir).unwrap_or(path)).nfc().collect();
            let matched = self.by_dir[dir].matched(name, is_dir);
            if !matched.is_none() {
                return Ok(matched.is_ignore());
            }
        }
        Ok(false)
    }
}

fn read_gitignore(dir: &Path) -> Result<Gitignore, Diagnostic> {
    let path = dir.join(".gitignore");
    if !path.is_file() {
        return Ok(Gitignore::empty());
    }

    let text: String = text::decode(&read_capped(&path, MAX_FILE_LEN)?).nfc().collect();
    let mut builder = GitignoreBuilder::new(".");
    for line in text.lines() {
        // Git skips an invalid pattern, too.
        if let Err(error) = builder.add_line(None, line) {
            tracing::info!("skipping a line of `{}`: {error}", path.user_display());
        }
    }

    builder.build().map_err(|error| {
        ErrorKind::Local.error(format!("cannot read `{}`", path.user_display())).caused_by(&error)
    })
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
