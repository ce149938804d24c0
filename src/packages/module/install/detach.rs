//! Replaces the symlinks that leave a subdirectory with copies, so that it can be moved elsewhere.
//!
//! The tree may be untrusted. Attacks and defences:
//! - *A link to a path outside the tree*, whether it exists or not: refused.
//! - *A link to a directory that contains the link*: refused, because copying it would never end.
//! - *Links to directories of links to directories, or many links to one large file, so that copies
//!   multiply*: the number and the size of the copies are capped, also for broken links, which are
//!   not copied.

use std::fs;
use std::path::{Component, Path, PathBuf};

use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_foundation::fs::{DiskError, RootedPath};

/// The maximum number of files and directories to copy, and of broken links among them.
const MAX_COPIES: usize = 100_000;

/// The maximum size of the copies.
const MAX_BYTES: u64 = 2 << 30;

/// Makes `subtree`, a directory in the tree `tree` or the tree itself, independent of its location.
/// Links to other parts of the tree become copies of their targets. Links that stay in `subtree`
/// are kept, and so are broken links that stay in the tree.
///
/// Fails if a link leaves the tree or cannot be copied because of a cycle, the copies exceed the
/// limit on their number or size, or a file cannot be read or written.
pub(crate) fn detach_subtree(tree: &Path, subtree: &RootedPath) -> Result<(), Diagnostic> {
    let canonicalize = |dir: &Path| {
        provender_foundation::fs::canonicalize(dir)
            .map_err(DiskError::wrap("read the directory", dir))
    };
    let tree = canonicalize(tree)?;
    let subtree = canonicalize(subtree.checked()?)?;

    let mut detacher =
        Detacher { tree: &tree, subtree: &subtree, copies: 0, bytes: 0, dir_stack: Vec::new() };
    detacher.detach_dir(&subtree)
}

struct Detacher<'p> {
    tree: &'p Path,
    subtree: &'p Path,
    copies: usize,
    bytes: u64,
    /// The directories that are being copied.
    dir_stack: Vec<PathBuf>,
}

impl Detacher<'_> {
    /// Processes the links in a directory of the subtree.
    fn detach_dir(&mut self, dir: &Path) -> Result<(), Diagnostic> {
        for path in list_dir(dir)? {
            if path.is_symlink() {
                self.detach_link(dir, &path)?;
            } else if path.is_dir() {
                self.detach_dir(&path)?;
            }
        }
        Ok(())
    }

    fn detach_link(&mut self, dir: &Path, link: &Path) -> Result<(), Diagnostic> {
        let text = fs::read_link(link).map_err(DiskError::wrap("read the link", link))?;
        let stays_in = |root| dir.strip_prefix(root).is_ok_and(|dir| stays_below_root(dir, &text));
        if stays_in(self.subtree) {
            return Ok(());
        }

        let Ok(target) = provender_foundation::fs::canonicalize(link) else {
            return if stays_in(self.tree) { Ok(()) } else { Err(self.link_error(link)) };
        };
        // A directory that contains the link cannot be copied to the link's path.
        if !target.starts_with(self.tree) || dir.starts_with(&target) {
            return Err(self.link_error(link));
        }

        fs::remove_file(link).map_err(DiskError::wrap("remove the link", link))?;
        self.copy(target, link, link)
    }

    /// Copies the target of a link, following all links in it.
    fn copy(&mut self, from: PathBuf, to: &Path, link: &Path) -> Result<(), Diagnostic> {
        let metadata = from.metadata().map_err(DiskError::wrap("access", &from))?;
        self.add_to_totals(1, if metadata.is_file() { metadata.len() } else { 0 })?;
        if metadata.is_file() {
            fs::copy(&from, to).map_err(DiskError::wrap("copy to", to))?;
            return Ok(());
        }

        if !from.is_dir() || self.dir_stack.contains(&from) {
            return Err(self.link_error(link));
        }

        fs::create_dir(to).map_err(DiskError::wrap("create the directory", to))?;
        let children = list_dir(&from)?;
        self.dir_stack.push(from);

        for entry in children {
            // Skips broken links.
            let Ok(target) = provender_foundation::fs::canonicalize(&entry) else {
                self.add_to_totals(1, 0)?;
                continue;
            };
            if !target.starts_with(self.tree) {
                return Err(self.link_error(link));
            }
            let name = entry.file_name().unwrap_or_default();
            self.copy(target, &to.join(name), link)?;
        }

        self.dir_stack.pop();
        Ok(())
    }

    fn add_to_totals(&mut self, copies: usize, bytes: u64) -> Result<(), Diagnostic> {
        self.copies += copies;
        self.bytes = self.bytes.saturating_add(bytes);

        if self.copies > MAX_COPIES || self.bytes > MAX_BYTES {
            return Err(ExitCode::Verification.error(format!(
                "copying the targets of its links would exceed {MAX_COPIES} files or {} GiB",
                MAX_BYTES >> 30
            )));
        }
        Ok(())
    }

    fn link_error(&self, link: &Path) -> Diagnostic {
        let link = link.strip_prefix(self.subtree).unwrap_or(link).display();
        ExitCode::Verification
            .error(format!("the link `{link}` points outside the package or loops"))
    }
}

fn list_dir(dir: &Path) -> Result<Vec<PathBuf>, DiskError> {
    let read_error = || DiskError::wrap("read the directory", dir);
    fs::read_dir(dir)
        .map_err(read_error())?
        .map(|entry| Ok(entry.map_err(read_error())?.path()))
        .collect()
}

/// Whether a link with this text stays below the root at every step. `dir` is the link's directory
/// relative to the root.
fn stays_below_root(dir: &Path, text: &Path) -> bool {
    let mut depth = dir.components().count();
    for component in text.components() {
        match component {
            Component::Normal(_) => depth += 1,
            Component::CurDir => {}
            Component::ParentDir if depth > 0 => depth -= 1,
            Component::ParentDir | Component::RootDir | Component::Prefix(_) => return false,
        }
    }
    true
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    /// A tree with `part/deep`, `other/more` and the file `shared`, and links in `part/deep`.
    fn detach_fixture(links: &[(&str, &str)]) -> (tempfile::TempDir, Result<(), Diagnostic>) {
        let root = tempfile::tempdir().unwrap();
        let deep = root.path().join("part/deep");
        fs::create_dir_all(&deep).unwrap();
        fs::create_dir_all(root.path().join("other/more")).unwrap();
        for file in ["shared", "other/more/x", "part/own"] {
            fs::write(root.path().join(file), file).unwrap();
        }
        symlink("../../shared", root.path().join("other/more/again")).unwrap();
        for (name, text) in links {
            symlink(text, deep.join(name)).unwrap();
        }

        let result = detach_subtree(root.path(), &RootedPath::new(root.path()).join("part"));
        (root, result)
    }

    fn detach_error(links: &[(&str, &str)]) -> String {
        detach_fixture(links).1.unwrap_err().to_string()
    }

    #[test]
    fn only_links_that_leave_the_subtree_become_copies() {
        let (root, result) = detach_fixture(&[
            ("file", "../../shared"),
            ("dir", "../../other"),
            ("own", "../own"),
            ("roundabout", "../../part/own"),
            ("nothing", "none"),
            ("nothing_above", "../../none"),
        ]);
        result.unwrap();

        let deep = root.path().join("part/deep");
        let read = |name: &str| fs::read_to_string(deep.join(name)).unwrap();
        for (name, text) in [
            ("file", "shared"),
            ("dir/more/x", "other/more/x"),
            ("dir/more/again", "shared"),
            ("roundabout", "part/own"),
        ] {
            assert!(!deep.join(name).is_symlink(), "{name}");
            assert_eq!(read(name), text);
        }

        for (name, text) in [("own", "../own"), ("nothing", "none")] {
            assert_eq!(fs::read_link(deep.join(name)).unwrap(), Path::new(text));
        }
    }

    #[test]
    fn links_to_the_outside_are_refused() {
        let expected =
            |name: &str| format!("the link `deep/{name}` points outside the package or loops");
        for text in ["/etc/passwd", "/none/there", "../../../../../../../../etc", "../../../none"] {
            assert_eq!(detach_error(&[("l", text)]), expected("l"), "{text}");
        }
    }

    #[test]
    fn links_to_their_own_ancestors_are_refused() {
        for text in ["../..", "../../part", "../../other/../part/deep"] {
            assert!(detach_error(&[("l", text)]).contains("or loops"), "{text}");
        }
    }

    #[test]
    fn a_link_to_a_file_that_is_too_large_is_refused() {
        let (root, _) = detach_fixture(&[]);
        let large = fs::File::create(root.path().join("other/large")).unwrap();
        large.set_len(MAX_BYTES + 1).unwrap();
        symlink("../other/large", root.path().join("part/l")).unwrap();

        let result = detach_subtree(root.path(), &RootedPath::new(root.path()).join("part"));
        assert!(result.unwrap_err().to_string().contains("would exceed"));
    }

    #[test]
    fn broken_links_count_as_copies() {
        let (root, _) = detach_fixture(&[]);
        for number in 0..400 {
            symlink("none", root.path().join(format!("other/{number}"))).unwrap();
            symlink("../other", root.path().join(format!("part/{number}"))).unwrap();
        }

        let result = detach_subtree(root.path(), &RootedPath::new(root.path()).join("part"));
        assert!(result.unwrap_err().to_string().contains("would exceed"));
    }

    #[test]
    fn recursive_copies_are_refused() {
        let (root, _) = detach_fixture(&[]);
        symlink("..", root.path().join("other/more/up")).unwrap();
        symlink("../other", root.path().join("part/l")).unwrap();

        let result = detach_subtree(root.path(), &RootedPath::new(root.path()).join("part"));
        assert!(result.unwrap_err().to_string().starts_with("the link"));
    }
}
