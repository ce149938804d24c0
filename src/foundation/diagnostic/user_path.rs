//! Paths in messages: relative to the working directory for people, and absolute for programs.

use std::fmt;
use std::path::{Component, Path, PathBuf};
use std::sync::OnceLock;

use crate::secret::redact;

/// The directory relative to which messages show paths. Unset if the output is for programs, which
/// get full paths.
static WORKING_DIR: OnceLock<PathBuf> = OnceLock::new();

/// Makes [`UserDisplay`] show the paths in `working_dir` relative to it. Only the first call
/// counts.
pub fn shorten_paths_in(working_dir: &Path) {
    WORKING_DIR.get_or_init(|| working_dir.to_owned());
}

/// Formats a path for a message.
///
/// Use [`Path::display`] where the path must work from any directory: in files, in the arguments
/// of programs, and in settings for the user to copy.
pub trait UserDisplay {
    /// Displays the path, relative to the directory of [`shorten_paths_in`] if it is inside that.
    fn user_display(&self) -> UserPath<'_>;
}

impl<P: AsRef<Path> + ?Sized> UserDisplay for P {
    fn user_display(&self) -> UserPath<'_> {
        UserPath { path: self.as_ref(), base: WORKING_DIR.get().map(PathBuf::as_path) }
    }
}

/// The result of [`UserDisplay::user_display`].
pub struct UserPath<'p> {
    path: &'p Path,
    base: Option<&'p Path>,
}

impl UserPath<'_> {
    /// Also shortens the path with `..`, if it and the working directory are both in `top`.
    pub fn within(&self, top: &Path) -> String {
        let ancestors = self.base.into_iter().flat_map(Path::ancestors);
        let mut up = PathBuf::new();

        for base in ancestors.take_while(|base| base.starts_with(top) && base.parent().is_some()) {
            if self.path.starts_with(base) {
                let relative = UserPath { base: Some(base), ..*self }.to_string();
                return up.join(relative).display().to_string();
            }
            up.push("..");
        }
        self.to_string()
    }
}

impl fmt::Display for UserPath<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Do not shorten paths relative to `/`, which contains every path.
        let base = self.base.filter(|base| base.parent().is_some());
        let Some(relative) = base.and_then(|base| self.path.strip_prefix(base).ok()) else {
            return self.path.display().fmt(f);
        };

        // Mask secrets first. Normalising could alter a secret so that it is no longer recognised,
        // and is printed (promise 5).
        let masked = redact(&relative.to_string_lossy());
        if masked.contains("://") {
            return masked.fmt(f);
        }

        normalize_path(Path::new(&masked)).display().fmt(f)
    }
}

/// The shortest equivalent path, without looking at the disk.
pub fn normalize_path(path: &Path) -> PathBuf {
    let mut normalized = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir
                if matches!(normalized.components().next_back(), Some(Component::Normal(_))) =>
            {
                normalized.pop();
            }
            Component::ParentDir if normalized.has_root() => {}
            Component::ParentDir
            | Component::Normal(_)
            | Component::RootDir
            | Component::Prefix(_) => normalized.push(component),
        }
    }

    if normalized.as_os_str().is_empty() {
        normalized.push(".");
    }
    normalized
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_normalized_lexically() {
        for (input, expected) in
            [("/opt/x/../y/./z/", "/opt/y/z"), ("/../x", "/x"), ("../x/..", ".."), ("x/..", ".")]
        {
            assert_eq!(normalize_path(Path::new(input)), Path::new(expected), "{input}");
        }
    }

    fn show(path: &str, base: Option<&str>) -> String {
        UserPath { path: Path::new(path), base: base.map(Path::new) }.to_string()
    }

    #[cfg(unix)]
    #[test]
    fn only_paths_in_the_working_directory_become_relative() {
        for (path, base, expected) in [
            ("/w/a/main.tf", Some("/w"), "a/main.tf"),
            ("/w", Some("/w"), "."),
            ("/w/./a (old), `b`/../c", Some("/w"), "c"),
            ("/w/../c", Some("/w"), "../c"),
            ("/web/a", Some("/w"), "/web/a"),
            ("/w,2/a", Some("/w"), "/w,2/a"),
            ("/w/a", Some("/"), "/w/a"),
            ("/w/a", None, "/w/a"),
        ] {
            assert_eq!(show(path, base), expected);
        }
    }

    #[test]
    fn url_given_as_a_path_loses_its_password() {
        let displayed = show("/w/https://me:hunter2@h.test/a", Some("/w"));

        assert_eq!(displayed, "https://***@h.test/a");
    }
}
