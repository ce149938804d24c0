//! Which file a path means: by its symlinks, by the case of its letters, or lexically.
//!
//! A check only holds if the tools find the same file later. Attacks and defences:
//! - *A link through `/proc/self/cwd`*, which resolves differently in each process: refused.
//! - *A link through a directory that `install` replaces*: callers check
//!   [`ResolvedPath::intermediate`].
//! - *Links that take seconds to follow*: the number of steps is limited.

use std::io;
use std::path::{Component, Path, PathBuf};

use crate::fs::system::{canonicalize, canonicalize_without_links};
use crate::fs::tree::walk::file_names;

pub use crate::diagnostic::normalize_path;

/// The maximum number of components in all symlink targets of one path.
const MAX_STEPS: usize = 1000;

/// A path with its symlinks resolved. Parts that do not exist are taken as they are written.
#[derive(Debug, Default)]
pub struct ResolvedPath {
    pub target: PathBuf,
    /// The paths that symlinks pass through before the target: other symlinks, and directories that
    /// `..` leaves again.
    pub(crate) intermediate: Vec<PathBuf>,
    /// All links that are followed.
    pub links: Vec<PathBuf>,
}

impl ResolvedPath {
    /// Makes `path` absolute and resolves its symlinks. The target does not have to exist.
    ///
    /// Fails if a symlink is in `/proc`, or if the symlinks loop or are too long.
    pub fn resolve(path: &Path) -> io::Result<Self> {
        let path = std::path::absolute(path)?;
        if let Some(target) = canonicalize_without_links(&path).or_else(|| missing_entry(&path)) {
            return Ok(Self { target, ..Self::default() });
        }

        match canonicalize(&path) {
            Ok(target) if target == path => Ok(Self { target, ..Self::default() }),
            Ok(_) | Err(_) => {
                let resolution = Self::resolve_stepwise(Path::new(""), &path)?;
                // Canonicalize again, to spell the target as the system does.
                Ok(Self {
                    target: canonicalize(&resolution.target).unwrap_or(resolution.target),
                    ..resolution
                })
            }
        }
    }

    /// A relative `path` starts at `base`, and stays relative until a link is absolute.
    fn resolve_stepwise(base: &Path, path: &Path) -> io::Result<Self> {
        let mut resolution = Self::default();
        let mut steps = 0;
        for part in path.components() {
            let mut rest = resolution.step(base, part.as_ref())?;
            while let Some(part) = rest.pop() {
                steps += 1;
                if steps > MAX_STEPS {
                    return Err(io::Error::other("its links form a loop, or are too long"));
                }

                if is_parent(&part) {
                    resolution.intermediate.push(resolution.target.clone());
                }
                let link_parts = resolution.step(base, &part)?;
                if !link_parts.is_empty() {
                    resolution.intermediate.push(resolution.target.join(part));
                }
                rest.extend(link_parts);
            }
        }

        Ok(resolution)
    }

    /// Appends `part` to the target. If that is a symlink, returns the components of its text
    /// instead, the last one first.
    fn step(&mut self, base: &Path, part: &Path) -> io::Result<Vec<PathBuf>> {
        if part == Path::new(".") {
            return Ok(Vec::new());
        }
        if is_parent(part) {
            if self.target.file_name().is_some() {
                self.target.pop();
            } else if !self.target.has_root() {
                self.target.push(part);
            }
            return Ok(Vec::new());
        }

        let next: PathBuf = self.target.join(part).components().collect();
        match base.join(&next).read_link() {
            Ok(_) if next.starts_with("/proc") => {
                Err(io::Error::other("it leads through `/proc`, which differs for each process"))
            }
            Ok(text) => {
                self.links.push(next);
                Ok(text.components().rev().map(|part| part.as_os_str().into()).collect())
            }
            // The path is too long to inspect. It may still be a link that the system would follow.
            Err(error) if error.kind() == io::ErrorKind::InvalidFilename => Err(error),
            Err(_) => {
                self.target = next;
                Ok(Vec::new())
            }
        }
    }
}

/// The canonical form of a path that does not exist, if its parent does and has no symlinks.
fn missing_entry(path: &Path) -> Option<PathBuf> {
    let entry = canonicalize_without_links(path.parent()?)?.join(path.file_name()?);
    let error = entry.symlink_metadata().err()?;
    (error.kind() == io::ErrorKind::NotFound).then_some(entry)
}

fn is_parent(part: &Path) -> bool {
    part.components().eq([Component::ParentDir])
}

/// Resolves the symlinks in `path`.
///
/// Fails if the target is missing, or [`ResolvedPath::resolve`] refuses a symlink.
pub fn real_path(path: &Path) -> io::Result<PathBuf> {
    if let Some(target) = canonicalize_without_links(path) {
        return Ok(target);
    }

    let target = ResolvedPath::resolve(path)?.target;
    path.metadata().map(|_| target)
}

/// Resolves the links in `path`, which is absolute or relative to `base`, as the tools do for the
/// module manifest (facts/modules 3.2). The result uses `/`, and is relative unless `path` or one
/// of its links is absolute. `base` itself is `.`.
///
/// Fails if the target is missing or its path is not UTF-8, a symlink is in `/proc`, or the
/// symlinks loop.
pub fn resolve_links(base: &Path, path: &str) -> io::Result<String> {
    if canonicalize_without_links(&base.join(path)).is_some() {
        return Ok(to_slash_string(&crate::fs::normalize_path(Path::new(path))));
    }

    let target = to_slash_string(&ResolvedPath::resolve_stepwise(base, Path::new(path))?.target);
    // A name that is not UTF-8 changes when it becomes text, and may then name another file.
    if crate::fs::canonicalize(base.join(&target))? != crate::fs::canonicalize(base.join(path))? {
        return Err(io::ErrorKind::InvalidFilename.into());
    }

    Ok(if target.is_empty() { ".".to_owned() } else { target })
}

/// The text of a path, with `/` between its parts. Except on Windows, `\` can be part of a name.
pub fn to_slash_string(path: &Path) -> String {
    path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/")
}

/// Whether the file system of `dir` treats names that differ only in case as the same. Writes
/// nothing: it looks up the directory, or its nearest parent whose name has letters, with the case
/// swapped.
pub fn is_case_insensitive(dir: &Path) -> bool {
    let Ok(real) = crate::fs::canonicalize(dir) else {
        return false;
    };

    let mut names = real.ancestors().filter_map(|dir| {
        let name = dir.file_name()?.to_str()?;
        let parent = dir.parent()?;
        let swapped: String = name.chars().map(swap_case).collect();
        (swapped != name).then_some((parent, swapped))
    });

    names.next().is_some_and(|(parent, swapped)| {
        // If a directory with exactly that name exists, it is a different one.
        parent.join(&swapped).exists()
            && !file_names(parent).is_ok_and(|names| names.contains(&swapped))
    })
}

fn swap_case(c: char) -> char {
    if c.is_ascii_uppercase() { c.to_ascii_lowercase() } else { c.to_ascii_uppercase() }
}

/// The path that leads from the directory `from` to `to`. Both must be absolute and normalised.
pub fn relative_path(from: &Path, to: &Path) -> PathBuf {
    normalize_path(&pathdiff::diff_paths(to, from).unwrap_or_else(|| to.to_owned()))
}

/// The directory that contains `path`.
pub(crate) fn parent_or_current_dir(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if parent.as_os_str().is_empty() => Path::new("."),
        Some(parent) => parent,
        None => path,
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn resolved_path_lists_intermediate_paths() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().canonicalize().unwrap();
        std::fs::create_dir(root.join("a")).unwrap();
        symlink("a/../second", root.join("first")).unwrap();
        symlink("./missing", root.join("second")).unwrap();
        symlink("loop", root.join("loop")).unwrap();

        let resolution = ResolvedPath::resolve(&root.join("first/x")).unwrap();

        assert_eq!(resolution.target, root.join("missing/x"));
        assert_eq!(resolution.intermediate, [root.join("a"), root.join("second")]);
        assert!(real_path(&root.join("first")).is_err());
        assert!(ResolvedPath::resolve(&root.join("loop")).is_err());
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn links_that_depend_on_the_process_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in [("a", "/proc/self/cwd"), ("b", "/dev/fd/../cwd/missing")] {
            symlink(text, dir.path().join(name)).unwrap();
            assert!(ResolvedPath::resolve(&dir.path().join(name)).is_err(), "{text}");
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn link_never_leads_to_a_directory_with_a_similar_name() {
        use std::os::unix::ffi::OsStrExt as _;

        let dir = tempfile::tempdir().unwrap();
        for (name, look_alike, expected) in
            [(&b"a\\b"[..], "a/b", Some("a\\b")), (b"c\xff", "c\u{fffd}", None)]
        {
            let name = std::ffi::OsStr::from_bytes(name);
            let link = dir.path().join("link");
            std::fs::create_dir(dir.path().join(name)).unwrap();
            std::fs::create_dir_all(dir.path().join(look_alike)).unwrap();
            symlink(name, &link).unwrap();

            assert_eq!(resolve_links(dir.path(), "link").ok().as_deref(), expected);
            std::fs::remove_file(link).unwrap();
        }
    }

    #[test]
    fn links_are_followed_and_relative_paths_stay_relative() {
        let dir = tempfile::tempdir().unwrap();
        let base = dir.path().join("root");
        std::fs::create_dir_all(base.join("a/b")).unwrap();
        std::fs::create_dir(dir.path().join("far")).unwrap();
        symlink("a/b", base.join("near")).unwrap();
        symlink(dir.path().join("far"), base.join("out")).unwrap();
        symlink("loop", base.join("loop")).unwrap();
        let far = dir.path().join("far").canonicalize().unwrap().to_string_lossy().into_owned();

        for (path, expected) in [
            ("a//b/", "a/b"),
            (".", "."),
            ("./a/../..", ".."),
            ("near/..", "a"),
            ("../root/a", "../root/a"),
            ("out", far.as_str()),
        ] {
            assert_eq!(resolve_links(&base, path).unwrap(), expected, "{path}");
        }

        assert!(resolve_links(&base, "loop").is_err());
        assert!(resolve_links(&base, "nope").is_err());
    }
}

#[cfg(all(test, target_os = "linux"))]
mod case_tests {
    use super::*;

    #[test]
    fn directories_that_differ_in_case_are_distinct() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["Here", "hERE"] {
            std::fs::create_dir(dir.path().join(name)).unwrap();
            assert!(!is_case_insensitive(&dir.path().join(name)));
        }
    }
}
