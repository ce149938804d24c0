//! Follows links, and notes what the result depends on.
//!
//! A check is only of use if the tools find the same file later. Attacks and answers:
//! - *A link through `/proc/self/cwd`*, which leads each process to another place: refused.
//! - *A link through a directory that `install` replaces*: callers judge the [`Way::turns`].
//! - *Links that take seconds to follow*: the number of steps is limited.

use std::io;
use std::path::{Component, Path, PathBuf};

use crate::disk::system::resolved;

/// How many names the links on one way may have together.
const MOST_STEPS: usize = 1000;

/// Where a path leads. Parts that do not exist are taken as they are written.
#[derive(Debug, Default)]
pub struct Way {
    pub target: PathBuf,
    /// What links lead through before they reach the target: other links, and directories that `..`
    /// leaves again.
    pub turns: Vec<PathBuf>,
    /// All links that are followed.
    pub links: Vec<PathBuf>,
}

impl Way {
    pub fn of(path: &Path) -> io::Result<Self> {
        let path = std::path::absolute(path)?;
        match resolved(&path) {
            Ok(target) if target == path => Ok(Self { target, ..Self::default() }),
            Ok(_) | Err(_) => {
                let way = Self::step_by_step(Path::new(""), &path)?;
                // The system's own spelling.
                Ok(Self { target: resolved(&way.target).unwrap_or(way.target), ..way })
            }
        }
    }

    /// A relative `path` starts at `base`, and stays relative until a link is absolute.
    fn step_by_step(base: &Path, path: &Path) -> io::Result<Self> {
        let (mut way, mut steps) = (Self::default(), 0);
        for part in path.components() {
            let mut rest = way.step(base, part.as_ref())?;
            while let Some(part) = rest.pop() {
                steps += 1;
                if steps > MOST_STEPS {
                    return Err(io::Error::other("its links form a loop, or are too long"));
                }
                if is_parent(&part) {
                    way.turns.push(way.target.clone());
                }
                let linked = way.step(base, &part)?;
                if !linked.is_empty() {
                    way.turns.push(way.target.join(part));
                }
                rest.extend(linked);
            }
        }
        Ok(way)
    }

    /// Goes on to `part`. If that is a link, stays and returns the parts of its text, the last one first.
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
            // The system follows links that are too deep to be read by their full path.
            Err(error) if error.kind() == io::ErrorKind::InvalidFilename => Err(error),
            Err(_) => {
                self.target = next;
                Ok(Vec::new())
            }
        }
    }
}

fn is_parent(part: &Path) -> bool {
    part.components().eq([Component::ParentDir])
}

/// The existing file or directory that `path` leads to, in every process.
pub fn real_path(path: &Path) -> io::Result<PathBuf> {
    let target = Way::of(path)?.target;
    path.metadata().map(|_| target)
}

/// Resolves the links in `path`, which is absolute or relative to `base`, as the tools do for the
/// record of installed modules (facts/modules 3.2). The result uses `/`, and is relative unless
/// `path` or a link on the way is absolute. `base` itself is `.`.
pub fn resolve_links(base: &Path, path: &str) -> io::Result<String> {
    let target = with_slashes(&Way::step_by_step(base, Path::new(path))?.target);
    // Text cannot hold every name, and may then be the name of another file.
    if base.join(&target).canonicalize()? != base.join(path).canonicalize()? {
        return Err(io::ErrorKind::InvalidFilename.into());
    }
    Ok(if target.is_empty() { ".".to_owned() } else { target })
}

/// The text of a path, with `/` between its parts. Except on Windows, `\` can be part of a name.
pub fn with_slashes(path: &Path) -> String {
    path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/")
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn a_way_has_all_that_its_links_lead_through() {
        let dir = tempfile::tempdir().unwrap();
        let top = dir.path().canonicalize().unwrap();
        std::fs::create_dir(top.join("a")).unwrap();
        symlink("a/../second", top.join("first")).unwrap();
        symlink("./missing", top.join("second")).unwrap();
        symlink("loop", top.join("loop")).unwrap();
        let way = Way::of(&top.join("first/x")).unwrap();
        assert_eq!(way.target, top.join("missing/x"));
        assert_eq!(way.turns, [top.join("a"), top.join("second")]);
        assert!(real_path(&top.join("first")).is_err());
        assert!(Way::of(&top.join("loop")).is_err());
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn links_that_depend_on_the_process_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in [("a", "/proc/self/cwd"), ("b", "/dev/fd/../cwd/missing")] {
            symlink(text, dir.path().join(name)).unwrap();
            assert!(Way::of(&dir.path().join(name)).is_err(), "{text}");
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn link_never_leads_to_a_directory_with_a_similar_name() {
        use std::os::unix::ffi::OsStrExt as _;

        let dir = tempfile::tempdir().unwrap();
        for (name, twin, expected) in
            [(&b"a\\b"[..], "a/b", Some("a\\b")), (b"c\xff", "c\u{fffd}", None)]
        {
            let (name, link) = (std::ffi::OsStr::from_bytes(name), dir.path().join("link"));
            std::fs::create_dir(dir.path().join(name)).unwrap();
            std::fs::create_dir_all(dir.path().join(twin)).unwrap();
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
        let far = dir.path().join("far").to_string_lossy().into_owned();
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
