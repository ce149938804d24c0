//! Finds the directory of a module in its package, by name or pattern (facts/modules 2.3, 2.5).
//!
//! The package may be untrusted. A directory that is outside the package because of `..` or a link
//! is refused.

use std::fs;
use std::path::Path;

use crate::address::{OutsidePackage, PackageDir};
use crate::disk::Boundary;
use crate::failure::ExitCode;
use crate::source::ModuleFetchError;
use crate::source::module::name_pattern::NamePattern;

/// The maximum number of directories that match a part of a pattern. Links can multiply them with
/// each part.
const MOST_MATCHES: usize = 10_000;

/// The maximum number of names that are compared with a pattern. Many links can lead to one large
/// directory, and thousands of calls can have the pattern.
const MOST_NAMES: usize = 20_000;

/// How the directory of a module is named.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subdir {
    /// By a registry; taken literally.
    Literal(PackageDir),
    /// By any other source; may contain wildcards, and must match exactly one directory.
    Pattern(PackageDir),
}

impl Subdir {
    /// The same directory, if a registry names `prefix` as the directory of its module.
    #[must_use]
    pub fn below(&self, prefix: &PackageDir) -> Self {
        match self {
            Self::Literal(dir) => Self::Literal(prefix.join(dir)),
            Self::Pattern(pattern) => Self::Pattern(prefix.join(pattern)),
        }
    }

    /// Finds the directory in the package in `root`. Blocks.
    pub fn find(&self, root: &Path) -> Result<PackageDir, ModuleFetchError> {
        match self {
            Self::Literal(dir) if dir.under(root).is_dir() => inside(root, dir.clone()),
            Self::Literal(dir) => Err(no_subdir(dir)),
            Self::Pattern(pattern) => find_subdir(root, pattern),
        }
    }
}

fn no_subdir(subdir: &PackageDir) -> ModuleFetchError {
    let message = format!("the package has no directory `{subdir}`");
    ModuleFetchError::Subdir(ExitCode::NotFound.error(message))
}

/// Finds the only directory of the package in `root` that matches `pattern`. Blocks.
pub fn find_subdir(root: &Path, pattern: &PackageDir) -> Result<PackageDir, ModuleFetchError> {
    let several = |count| {
        let message = format!("the package has {count} directories that match `{pattern}`");
        ModuleFetchError::Subdir(ExitCode::NotFound.error(message))
    };
    let (mut found, mut names) = (vec![String::new()], 0);
    for part in pattern.parts() {
        let (pattern, mut next) = (NamePattern::parse(part), Vec::new());
        for dir in &found {
            next.extend(matching(root, dir, part, pattern.as_ref(), &mut names));
            if next.len() > MOST_MATCHES || names > MOST_NAMES {
                return Err(several(next.len().max(found.len())));
            }
        }
        found = next;
    }
    match &found[..] {
        [one] if !root.join(one).is_file() => inside(root, one.parse()?),
        [] | [_] => Err(no_subdir(pattern)),
        many => Err(several(many.len())),
    }
}

/// The entries of `dir` that match a part of a pattern. Adds the number of all to `names`.
fn matching(
    root: &Path,
    dir: &str,
    part: &str,
    pattern: Option<&NamePattern>,
    names: &mut usize,
) -> Vec<String> {
    let joined = |name: &str| {
        if dir.is_empty() { name.to_owned() } else { format!("{dir}/{name}") }
    };
    if !part.contains(PackageDir::WILDCARDS) {
        let path = joined(part);
        let is_there = root.join(&path).exists();
        return is_there.then_some(path).into_iter().collect();
    }
    let (Some(pattern), Ok(entries)) = (pattern, fs::read_dir(root.join(dir))) else {
        return Vec::new();
    };
    let entries = entries.flatten().inspect(|_| *names += 1);
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    names.filter(|name| pattern.is_match(name)).map(|name| joined(&name)).collect()
}

/// Refuses a directory that is outside the package because of a link.
fn inside(root: &Path, dir: PackageDir) -> Result<PackageDir, ModuleFetchError> {
    match Boundary::of(root).resolve(&dir.under(root)) {
        Ok(_) => Ok(dir),
        Err(_) => Err(OutsidePackage(dir.to_string()).into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::Diagnostic;

    #[test]
    fn patterns_must_match_exactly_one() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["top-1.0/sub", "other"] {
            fs::create_dir_all(dir.path().join(name)).unwrap();
        }
        let find = |subdir: &str| {
            let found = find_subdir(dir.path(), &subdir.parse().unwrap());
            found.ok().map(|found| found.to_string())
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
        let found = find_subdir(dir.path(), &"*/*/*/*/*/*".parse().unwrap());
        let message = found.unwrap_err().to_string();
        let count: usize = message.split(' ').find_map(|word| word.parse().ok()).unwrap();
        assert!(count < 2 * MOST_MATCHES, "{count}");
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
        let found = find_subdir(dir.path(), &"l*/z*".parse().unwrap());
        assert!(found.unwrap_err().to_string().contains("directories that match"));
    }

    #[cfg(unix)]
    #[test]
    fn refuses_directories_that_lead_out_of_the_package() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("root");
        fs::create_dir_all(root.join("in")).unwrap();
        std::os::unix::fs::symlink("..", root.join("up")).unwrap();
        std::os::unix::fs::symlink("in", root.join("near")).unwrap();
        for subdir in ["up", "u*"] {
            let found = find_subdir(&root, &subdir.parse().unwrap());
            assert_eq!(Diagnostic::from(found.unwrap_err()).exit_code(), ExitCode::Verification);
        }
        let literal = |subdir: &str| Subdir::Literal(subdir.parse().unwrap()).find(&root);
        assert!(literal("up").is_err());
        let near: PackageDir = "near".parse().unwrap();
        assert_eq!(find_subdir(&root, &near).unwrap(), near);
        assert!(literal("near").is_ok());
    }
}
