//! Resolves the links in a path, but keeps the path relative (facts/modules 3.2).
//!
//! The record of installed modules contains directories relative to the root module, with links
//! resolved. The system's own function would make every path absolute.

use std::io;
use std::path::Path;

/// The maximum number of links in a path.
const MOST_LINKS: usize = 255;

/// Resolves the links in `path`, which uses `/` and is absolute or relative to `base`. The result
/// is relative unless `path` or a link on the way is absolute. `base` itself is `.`.
pub fn resolve_links(base: &Path, path: &str) -> io::Result<String> {
    let resolved = resolve(base, path)?;
    // Text cannot hold every name, and may then be the name of another file.
    if base.join(&resolved).canonicalize()? != base.join(path).canonicalize()? {
        return Err(io::ErrorKind::InvalidFilename.into());
    }
    Ok(resolved)
}

/// The text of a path, with `/` between its parts. Except on Windows, `\` can be part of a name.
pub fn with_slashes(path: &Path) -> String {
    path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/")
}

fn resolve(base: &Path, path: &str) -> io::Result<String> {
    let mut resolved = Resolved::new(path);
    let mut rest: Vec<String> = parts(path);
    let mut links = 0;
    while let Some(part) = rest.pop() {
        if part == ".." {
            resolved.leave();
            continue;
        }
        resolved.parts.push(part);
        let on_disk = base.join(resolved.text());
        if !on_disk.symlink_metadata()?.is_symlink() {
            continue;
        }
        links += 1;
        if links > MOST_LINKS {
            return Err(io::Error::other("the links form a loop"));
        }
        let target = with_slashes(&std::fs::read_link(&on_disk)?);
        resolved.parts.pop();
        if target.starts_with('/') {
            resolved = Resolved::new(&target);
        }
        rest.extend(parts(&target));
    }
    Ok(resolved.text())
}

/// The components of a path in reverse order.
fn parts(path: &str) -> Vec<String> {
    let parts = path.split('/').filter(|part| !part.is_empty() && *part != ".");
    parts.rev().map(str::to_owned).collect()
}

struct Resolved {
    is_absolute: bool,
    parts: Vec<String>,
}

impl Resolved {
    fn new(path: &str) -> Self {
        Self { is_absolute: path.starts_with('/'), parts: Vec::new() }
    }

    fn leave(&mut self) {
        let is_outside = self.parts.last().is_none_or(|last| last == "..");
        if !is_outside {
            self.parts.pop();
        } else if !self.is_absolute {
            self.parts.push("..".to_owned());
        }
    }

    fn text(&self) -> String {
        let joined = self.parts.join("/");
        match (self.is_absolute, joined.is_empty()) {
            (true, _) => format!("/{joined}"),
            (false, true) => ".".to_owned(),
            (false, false) => joined,
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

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
