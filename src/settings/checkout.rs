//! Decides whether a path is inside a checkout, and therefore untrusted.
//!
//! CI systems often keep user directories in the checkout, since they only save files from there. A
//! pull request can then supply a package cache, a plugin directory, a list of signing keys or a
//! credentials helper that a variable of the job points to. Each path is checked separately,
//! because it may be in another repository than the root module.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use provender_foundation::fs::{self, normalize_path};

/// The maximum size of a file `.git`, which contains one path.
const MAX_GIT_FILE_BYTES: u64 = 16 << 10;

/// The directories whose files are untrusted: all git repositories, and the trees around working
/// directories that are not in one.
#[derive(Debug, Clone, Default)]
pub struct UntrustedDirs {
    home: Option<PathBuf>,
    /// Whether the command works in a home directory that is a repository itself.
    is_home_a_repository: bool,
    /// Where the command works outside of a repository, for example in a container image.
    non_git_roots: Vec<PathBuf>,
}

impl UntrustedDirs {
    /// Finds the untrusted directories for a command that works in `dirs`. `home` is the user's
    /// home directory.
    pub fn from_working_dirs(dirs: &[&Path], home: Option<&Path>) -> Self {
        let home = home.and_then(|home| fs::canonicalize(home).ok());
        let dirs = dirs.iter().filter_map(|dir| fs::canonicalize(dir).ok());
        let mut checkout = Self { home, is_home_a_repository: false, non_git_roots: Vec::new() };

        for dir in dirs {
            match find_repository_root(&dir, None) {
                Some(root) => {
                    let home = checkout.home.as_deref();
                    checkout.is_home_a_repository |=
                        home.is_some_and(|home| root == home || is_submodule(&root, home));
                }
                None => checkout.non_git_roots.extend(non_git_root(&dir, checkout.home.as_deref())),
            }
        }

        checkout
    }

    /// The innermost symlink among `path` and its ancestors that is inside a checkout.
    pub fn find_untrusted_symlink<'p>(&self, path: &'p Path) -> Option<&'p Path> {
        path.ancestors().find(|ancestor| {
            ancestor.is_symlink() && ancestor.parent().is_some_and(|dir| self.contains(dir))
        })
    }

    /// Whether `path` is inside a checkout, or passes through a symlink in one.
    pub fn contains(&self, path: &Path) -> bool {
        let home = if self.is_home_a_repository { None } else { self.home.as_deref() };
        let is_inside = |real: &Path| {
            nearest_repository_root(real, home).is_some()
                || self.non_git_roots.iter().any(|root| real.starts_with(root))
        };

        // Drop a trailing separator, which would make a symlink look like its target.
        for ancestor in path.components().collect::<PathBuf>().ancestors() {
            let real = match fs::canonicalize(ancestor) {
                Ok(real) => real,
                // Once the missing directory is created, the rest of the path can lead anywhere.
                Err(_) if ancestor.ends_with("..") => return true,
                Err(_) => continue,
            };

            if is_inside(&real) {
                return true;
            }
            if real == ancestor || !ancestor.ancestors().any(Path::is_symlink) {
                // Without links, a repository cannot change where the path leads, even if `..`
                // leaves one.
                return false;
            }
        }

        false
    }
}

/// The nearest directory at or above `dir` that contains `.git`, as a canonical path. `home` is
/// skipped, because some users keep their home directory in git.
pub fn find_repository_root(dir: &Path, home: Option<&Path>) -> Option<PathBuf> {
    let home = home.and_then(|home| fs::canonicalize(home).ok());
    nearest_repository_root(&fs::canonicalize(dir).ok()?, home.as_deref()).map(Path::to_owned)
}

/// Like [`find_repository_root`], for paths without links.
fn nearest_repository_root<'a>(dir: &'a Path, home: Option<&Path>) -> Option<&'a Path> {
    dir.ancestors().find(|dir| Some(*dir) != home && dir.join(".git").exists())
}

/// A path that is meaningful on other machines: the name of the repository's directory, followed by
/// the path inside it. Without a repository, the current directory takes its place if it contains `path`.
pub fn display_path_in_repository(path: &Path) -> String {
    let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let dir = if path.is_dir() { &path } else { path.parent().unwrap_or(&path) };
    let current_dir = || {
        let current = fs::canonicalize(Path::new(".")).ok();
        current.filter(|current| dir.starts_with(current))
    };

    let root =
        find_repository_root(dir, None).or_else(current_dir).unwrap_or_else(|| dir.to_owned());
    let relative = path.strip_prefix(root.parent().unwrap_or(&root));
    relative.unwrap_or(&path).display().to_string()
}

/// Whether the repository in `root` is a submodule of the one in `superproject`.
fn is_submodule(root: &Path, superproject: &Path) -> bool {
    linked_git_dir(root).is_some_and(|target| target.starts_with(superproject.join(".git")))
}

/// Whether `git worktree add` has made `dir` (gitrepository-layout(5)). In a container, the
/// directory that it links to may be missing.
pub fn is_linked_worktree(dir: &Path) -> bool {
    let Some(git_dir) = linked_git_dir(dir) else { return false };

    let is_in_worktrees = git_dir.parent().is_some_and(|parent| parent.ends_with("worktrees"));
    git_dir.join("commondir").exists() || (is_in_worktrees && !git_dir.exists())
}

/// Whether `dir` is a linked worktree of the repository that has another work tree at `top`.
pub(crate) fn is_worktree_of(dir: &Path, top: &Path) -> bool {
    let common_dir = |root: &Path| {
        let own = linked_git_dir(root).unwrap_or_else(|| root.join(".git"));
        fs::canonicalize(if is_linked_worktree(root) { own.join("../..") } else { own }).ok()
    };
    dir != top && is_linked_worktree(dir) && common_dir(dir) == common_dir(top)
}

/// Whether git may have left files out of the work tree at `root` (git-sparse-checkout(1)).
pub fn may_be_sparse(root: &Path) -> bool {
    let git_dir = linked_git_dir(root).unwrap_or_else(|| root.join(".git"));
    git_dir.join("info/sparse-checkout").exists()
}

/// The directory that the file `.git` in `root` names.
fn linked_git_dir(root: &Path) -> Option<PathBuf> {
    let file = fs::read_capped(&root.join(".git"), MAX_GIT_FILE_BYTES).ok()?;
    let text = String::from_utf8_lossy(&file);
    Some(normalize_path(&root.join(text.strip_prefix("gitdir:")?.trim())))
}

/// The topmost directory that may have been unpacked together with `dir`. The result never contains
/// the user's home, and is a system directory such as `/usr` only if the command works there.
pub(crate) fn non_git_root(dir: &Path, home: Option<&Path>) -> Option<PathBuf> {
    let has_home = |dir: &Path| home.is_some_and(|home| home.starts_with(dir));
    let ancestors = dir.ancestors().take_while(|ancestor| {
        !has_home(ancestor) && (*ancestor == dir || !is_system_dir(ancestor))
    });
    ancestors.last().map(Path::to_owned)
}

/// Whether `dir` is the file system's root, or a top-level directory that many programs share.
fn is_system_dir(dir: &Path) -> bool {
    const SYSTEM_DIRS: [&str; 16] = [
        "etc",
        "home",
        "media",
        "mnt",
        "opt",
        "private",
        "root",
        "run",
        "srv",
        "tmp",
        "usr",
        "var",
        "Library",
        "Users",
        "Volumes",
        "Program Files",
    ];

    let Some(parent) = dir.parent() else {
        return true;
    };
    parent.parent().is_none()
        && SYSTEM_DIRS.iter().any(|name| dir.file_name() == Some(OsStr::new(name)))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[cfg(unix)]
    #[test]
    fn path_leaves_a_repository_only_without_links() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path().canonicalize().unwrap();
        for dir in ["repository/.git", "repository/app", "cache/inner"] {
            std::fs::create_dir_all(root.join(dir)).unwrap();
        }
        std::os::unix::fs::symlink("../cache/inner", root.join("repository/link")).unwrap();

        for (path, is_inside) in [
            ("../cache", false),
            ("app/../../new/cache", false),
            ("../repository/cache", true),
            ("link/", true),
            ("link/.", true),
            ("link/..", true),
            ("missing/../../cache", true),
            ("../missing/../repository/cache", true),
        ] {
            let full = root.join("repository").join(path);
            assert_eq!(UntrustedDirs::default().contains(&full), is_inside, "{path}");
        }
    }

    #[test]
    fn files_are_checked_against_their_own_repository() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path().canonicalize().unwrap();
        for dir in
            ["home/.git", "home/.cache", "home/net/.git", "ci/.git", "ci/infra", "plain/infra"]
        {
            fs::create_dir_all(root.join(dir)).unwrap();
        }
        fs::write(root.join("ci/infra/.git"), "gitdir: ../.git/modules/infra\n").unwrap();

        for (dir, home, path, expected) in [
            ("ci/infra", "home", "ci/.cache/x", true),
            ("home/net", "home", "ci/.cache/x", true),
            ("ci", "home", "home/.cache/x", false),
            ("home/net", "home", "home/.cache/x", false),
            ("home/net", "home", "home/net/.cache", true),
            // A job whose home directory is the checkout.
            ("ci", "ci", "ci/.cache/x", true),
            ("ci/infra", "ci", "ci/.cache/x", true),
            ("plain/infra", "home", "plain/.cache", true),
            ("plain/infra", "plain", "plain/.cache", false),
            ("plain/infra", "plain", "plain/infra/.cache", true),
        ] {
            let checkout =
                UntrustedDirs::from_working_dirs(&[&root.join(dir)], Some(&root.join(home)));
            assert_eq!(checkout.contains(&root.join(path)), expected, "{dir} {home} {path}");
        }
    }

    #[test]
    fn system_directories_are_not_part_of_a_checkout_without_git() {
        for (dir, expected) in [
            ("/usr/src/app", Some("/usr/src")),
            ("/builds/acme/infra/prod", Some("/builds")),
            ("/app/infra", Some("/app")),
            ("/tmp/x/infra", Some("/tmp/x")),
            ("/app", Some("/app")),
            ("/home/me/infra", Some("/home/me/infra")),
            ("/home/me", None),
            ("/", None),
        ] {
            let root = non_git_root(Path::new(dir), Some(Path::new("/home/me")));
            assert_eq!(root.as_deref(), expected.map(Path::new), "{dir}");
        }
    }
}
