//! Copying a directory with everything in it, and replacing the hard links of such a copy.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::{fmt, fs, io};

use walkdir::DirEntry;

use crate::fs::atomic::move_into_place::rename;
use crate::fs::error::{
    DiskError, SymlinkInPathError, not_regular_file_error, unsupported_file_type_error,
};
use crate::fs::file::copy_file;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::system;
use crate::fs::tree::digest::{TreeDigest, TreeHasher};
use crate::fs::tree::directory::TempDir;
use crate::fs::tree::modes::set_permission_bits;
use crate::fs::tree::walk::{WalkLimits, metadata, walk};

/// How files were copied, from the cheapest and most independent method to the most expensive one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum CopyMethod {
    /// The files share blocks until one of them is written to.
    Reflink,
    /// The files are two names of the same file.
    HardLink,
    /// The files are independent.
    Copy,
}

impl fmt::Display for CopyMethod {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Reflink => "reflink",
            Self::HardLink => "hard link",
            Self::Copy => "copy",
        })
    }
}

/// How [`copy_tree()`] treats files, links and hidden names. Files keep their modes.
#[derive(Debug, Clone, Copy)]
pub struct CopyOptions {
    /// The methods to try, in this order. A method that fails is not tried for later files.
    methods: &'static [CopyMethod],
    symlinks: SymlinkPolicy,
    /// Whether names that start with a dot are left out.
    pub(super) skip_hidden: bool,
    /// Whether files keep their permission bits whatever the umask is.
    pub(super) ignores_umask: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SymlinkPolicy {
    Refuse,
    /// Links stay links, and directories keep their modes.
    Preserve,
    /// A link to a file in the tree becomes a copy of that file.
    Resolve,
}

impl CopyOptions {
    /// Independent files, which share blocks if the file system supports it. Refuses symlinks.
    pub const REFLINKED: Self =
        Self::new(&[CopyMethod::Reflink, CopyMethod::Copy], SymlinkPolicy::Refuse);

    /// Hard links, for files of one owner that change together. Refuses symlinks.
    pub const HARD_LINKED: Self = Self::new(&[CopyMethod::HardLink], SymlinkPolicy::Refuse);

    /// The cheapest method that works. Refuses symlinks.
    pub const SHARED: Self = Self::new(
        &[CopyMethod::Reflink, CopyMethod::HardLink, CopyMethod::Copy],
        SymlinkPolicy::Refuse,
    );

    /// Hard links, or copies on another file system. Refuses symlinks.
    pub const HARD_LINKED_OR_COPIED: Self =
        Self::new(&[CopyMethod::HardLink, CopyMethod::Copy], SymlinkPolicy::Refuse);

    /// Plain copies. A symlink to a file becomes a file with the same content. It must not lead out
    /// of the tree, because it could lead to a secret (promise 5).
    pub const RESOLVED: Self = Self::new(&[CopyMethod::Copy], SymlinkPolicy::Resolve);

    /// A module's directory with its symlinks. The files are independent.
    pub const WHOLE: Self = Self { symlinks: SymlinkPolicy::Preserve, ..Self::REFLINKED };

    /// A module's directory as the tools copy it for a second use (facts/modules 3.3): with
    /// symlinks, and without names that start with a dot. The files are independent.
    pub const VISIBLE: Self = Self { skip_hidden: true, ..Self::WHOLE };

    /// The same options, but files keep their permission bits whatever the umask is.
    #[must_use]
    pub const fn ignoring_umask(self) -> Self {
        Self { ignores_umask: true, ..self }
    }

    const fn new(methods: &'static [CopyMethod], symlinks: SymlinkPolicy) -> Self {
        Self { methods, symlinks, skip_hidden: false, ignores_umask: false }
    }
}

/// Copies everything below `from` to the empty directory `to`. Returns the most expensive method
/// that was needed.
///
/// Fails if an entry cannot be read or created, or is a pipe, a device or a symlink that `options`
/// does not allow, or if `to` has a symlink below its root. `to` may then contain some of the
/// files.
pub fn copy_tree(
    from: &Path,
    to: &ConfinedPath,
    options: CopyOptions,
) -> Result<CopyMethod, DiskError> {
    let from = match options.symlinks {
        SymlinkPolicy::Resolve => {
            crate::fs::canonicalize(from).map_err(DiskError::wrap("access", from))?
        }
        SymlinkPolicy::Refuse | SymlinkPolicy::Preserve => from.to_owned(),
    };

    Copier { from: &from, options, hasher: None }.run(to)
}

/// Like [`copy_tree()`] with plain copies and preserved symlinks, but returns the digest and size
/// of what was read. The copy has only what the digest covers, so the umask gives it its modes.
///
/// Fails if [`copy_tree()`] would, or the tree exceeds 8 GiB or 256 levels.
pub fn copy_tree_hashed(from: &Path, to: &ConfinedPath) -> Result<TreeDigest, DiskError> {
    let options = CopyOptions::new(&[CopyMethod::Copy], SymlinkPolicy::Preserve);
    let mut hasher = TreeHasher::new();
    Copier { from, options, hasher: Some(&mut hasher) }.run(to)?;
    Ok(hasher.finish())
}

struct Copier<'a> {
    from: &'a Path,
    /// The options, whose `methods` lose each copy method that has failed.
    options: CopyOptions,
    hasher: Option<&'a mut TreeHasher>,
}

impl Copier<'_> {
    fn run(mut self, to: &ConfinedPath) -> Result<CopyMethod, DiskError> {
        let to = to.checked()?;
        let limits = if self.hasher.is_some() { TreeHasher::LIMITS } else { WalkLimits::default() };

        let mut entries = walk(self.from, limits);
        while let Some(entry) = entries.next().transpose()? {
            if self.options.skip_hidden && is_hidden(entry.file_name()) {
                entries.exclude(&entry);
            } else {
                self.copy_entry(&entry, &to.join(entry.relative_path()))?;
            }
        }

        Ok(self.options.methods.first().copied().unwrap_or(CopyMethod::Copy))
    }

    fn copy_entry(&mut self, entry: &DirEntry, to: &Path) -> Result<(), DiskError> {
        let from = entry.path();
        let kind = entry.file_type();

        // The hasher copies regular files while it reads them.
        if let Some(hasher) = &mut self.hasher {
            hasher.add(entry, Some(to))?;
            if kind.is_file() {
                return Ok(());
            }
        }

        if kind.is_file() {
            self.copy_regular_file(from, to)?;
            if self.options.ignores_umask {
                set_permission_bits(to, system::identity(&metadata(entry)?).mode);
            }
            return Ok(());
        }
        if kind.is_dir() {
            let keeps_mode =
                self.options.symlinks == SymlinkPolicy::Preserve && self.hasher.is_none();
            let created = if keeps_mode {
                system::create_dir_like(&metadata(entry)?, to)
            } else {
                fs::create_dir(to)
            };
            return created.map_err(DiskError::wrap("create the directory", to));
        }

        let copy_error = DiskError::wrap("copy", from);
        match self.options.symlinks {
            SymlinkPolicy::Preserve if kind.is_symlink() => copy_link(from, to),
            SymlinkPolicy::Preserve => Err(copy_error(unsupported_file_type_error())),
            SymlinkPolicy::Resolve => self
                .copy_regular_file(&resolve_file_within(self.from, from).map_err(copy_error)?, to),
            SymlinkPolicy::Refuse => Err(copy_error(not_regular_file_error())),
        }
    }

    fn copy_regular_file(&mut self, from: &Path, to: &Path) -> Result<(), DiskError> {
        while let [method, rest @ ..] = self.options.methods {
            let is_done = match method {
                CopyMethod::Reflink => {
                    system::reflink(from, to).map_err(DiskError::wrap("copy to", to))?
                }
                CopyMethod::HardLink => match fs::hard_link(from, to) {
                    Err(error) if rest.is_empty() => {
                        return Err(DiskError::wrap("create a hard link at", to)(error));
                    }
                    // Whatever the reason (another file system, too many links), copying works.
                    linked => linked.is_ok(),
                },
                CopyMethod::Copy => break,
            };
            if is_done {
                return Ok(());
            }

            self.options.methods = rest;
        }

        copy_file(from, to)
    }
}

pub(super) fn is_hidden(name: &OsStr) -> bool {
    name.as_encoded_bytes().starts_with(b".")
}

fn copy_link(from: &Path, to: &Path) -> Result<(), DiskError> {
    let target = fs::read_link(from).map_err(DiskError::wrap("read the link", from))?;
    system::symlink_like(&target, from, to).map_err(DiskError::wrap("create a link at", to))
}

/// The regular file below the canonical directory `root` that `link` leads to.
fn resolve_file_within(root: &Path, link: &Path) -> io::Result<PathBuf> {
    let real = crate::fs::canonicalize(link)?;
    if !real.starts_with(root) {
        return Err(io::Error::other(SymlinkInPathError));
    }
    if real.is_file() { Ok(real) } else { Err(not_regular_file_error()) }
}

/// Replaces each file below `dir` that has several names with a clone or a copy, atomically. A
/// program that runs from such a file is not disturbed.
///
/// Follows no symlink, and skips `.git`, where git links files that never change.
///
/// Fails if the tree cannot be listed, the parent of `dir` is not writable, or a file cannot be
/// copied or replaced.
pub fn break_hard_links(dir: &ConfinedPath) -> Result<(), DiskError> {
    if !dir.exists_without_links() {
        return Ok(());
    }

    let mut linked = Vec::new();
    let mut entries = walk(dir.unchecked(), WalkLimits::default());
    while let Some(entry) = entries.next().transpose()? {
        if entry.file_name() == ".git" {
            entries.exclude(&entry);
        } else if entry.file_type().is_file() && system::has_hard_links(&metadata(&entry)?) {
            linked.push(entry.into_path());
        }
    }

    if linked.is_empty() {
        return Ok(());
    }

    let staged = TempDir::create_beside(dir)?;
    let copy = staged.path().unchecked().join("file");
    for file in &linked {
        if !system::reflink(file, &copy).map_err(DiskError::wrap("copy", file))? {
            copy_file(file, &copy)?;
        }
        rename(&copy, file).map_err(DiskError::wrap("replace", file))?;
    }

    Ok(())
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};

    use super::*;

    /// A mode that new files never have, and that no usual umask changes.
    const EXECUTABLE: u32 = 0o700;

    #[test]
    fn every_method_copies_the_whole_tree_with_modes_and_refuses_links() {
        let from = tempfile::tempdir().unwrap();
        let from = from.path();
        fs::create_dir_all(from.join("d/empty")).unwrap();
        fs::write(from.join("d/file"), "bytes").unwrap();
        fs::set_permissions(from.join("d/file"), fs::Permissions::from_mode(EXECUTABLE)).unwrap();

        let plain = CopyOptions::new(&[CopyMethod::Copy], SymlinkPolicy::Refuse);
        for options in [CopyOptions::REFLINKED, CopyOptions::HARD_LINKED, plain] {
            let to_dir = tempfile::tempdir().unwrap();
            let to = to_dir.path();

            assert!(
                options
                    .methods
                    .contains(&copy_tree(from, &ConfinedPath::new(to), options).unwrap())
            );
            assert_eq!(fs::read(to.join("d/file")).unwrap(), b"bytes", "{options:?}");
            assert_eq!(to.join("d/file").metadata().unwrap().mode() & 0o777, EXECUTABLE);
            assert!(to.join("d/empty").is_dir());

            symlink("d/file", to.join("link")).unwrap();
            let again = tempfile::tempdir().unwrap();
            assert!(copy_tree(to, &ConfinedPath::new(again.path()), options).is_err());
        }
    }

    #[test]
    fn resolved_copy_replaces_links_with_their_targets() {
        let root = tempfile::tempdir().unwrap();
        let from = root.path().join("from");
        let to = root.path().join("to");
        fs::create_dir_all(from.join("d")).unwrap();
        fs::write(from.join("d/file"), "bytes").unwrap();
        symlink("d/file", from.join("link")).unwrap();
        fs::create_dir(&to).unwrap();

        copy_tree(&from, &ConfinedPath::new(&to), CopyOptions::RESOLVED).unwrap();

        assert_eq!(fs::read(to.join("d/file")).unwrap(), b"bytes");
        assert!(!to.join("link").is_symlink() && to.join("link").is_file());

        for target in ["d", "../to/d/file"] {
            fs::remove_file(from.join("link")).unwrap();
            symlink(target, from.join("link")).unwrap();
            let again = tempfile::tempdir().unwrap();
            assert!(
                copy_tree(&from, &ConfinedPath::new(again.path()), CopyOptions::RESOLVED).is_err(),
                "{target}"
            );
        }
    }

    #[test]
    fn copies_are_not_hard_links_and_keep_their_modes() {
        let root = tempfile::tempdir().unwrap();
        let from = root.path().join("from");
        let to = root.path().join("to");
        fs::create_dir_all(from.join("d")).unwrap();
        fs::write(from.join("d/file"), "bytes").unwrap();
        fs::set_permissions(from.join("d/file"), fs::Permissions::from_mode(EXECUTABLE)).unwrap();
        fs::create_dir(&to).unwrap();

        copy_tree(&from, &ConfinedPath::new(&to), CopyOptions::RESOLVED).unwrap();

        let copy = to.join("d/file").metadata().unwrap();
        assert_eq!(fs::read(to.join("d/file")).unwrap(), b"bytes");
        assert_eq!((copy.nlink(), copy.mode() & 0o777), (1, EXECUTABLE));
    }

    #[test]
    fn names_with_a_dot_are_left_out_and_links_stay_links() {
        let root = tempfile::tempdir().unwrap();
        let from = root.path().join("from");
        let to = root.path().join("to");
        fs::create_dir_all(from.join(".git")).unwrap();
        fs::create_dir_all(from.join("d")).unwrap();
        fs::create_dir(&to).unwrap();
        fs::write(from.join(".gitignore"), "").unwrap();
        fs::write(from.join("d/x.sh"), "x").unwrap();
        fs::set_permissions(from.join("d/x.sh"), fs::Permissions::from_mode(EXECUTABLE)).unwrap();
        fs::set_permissions(from.join("d"), fs::Permissions::from_mode(0o700)).unwrap();
        symlink("d/x.sh", from.join("l")).unwrap();
        symlink("/nowhere", from.join("broken")).unwrap();

        copy_tree(&from, &ConfinedPath::new(&to), CopyOptions::VISIBLE).unwrap();

        let mut names: Vec<String> = crate::fs::tree::walk::file_names(&to).unwrap();
        names.sort();
        assert_eq!(names, ["broken", "d", "l"]);
        assert_eq!(fs::read_link(to.join("l")).unwrap(), Path::new("d/x.sh"));
        let mode = |path: &str| to.join(path).metadata().unwrap().permissions().mode() & 0o777;
        assert_eq!((mode("d"), mode("d/x.sh")), (0o700, EXECUTABLE));
    }

    #[test]
    fn nothing_is_copied_through_a_link() {
        let [from, root, outside] = [(); 3].map(|()| tempfile::tempdir().unwrap());
        fs::write(from.path().join("file"), "").unwrap();
        symlink(outside.path(), root.path().join("link")).unwrap();
        let to = ConfinedPath::new(root.path()).join("link");

        copy_tree(from.path(), &to, CopyOptions::REFLINKED).unwrap_err();
        assert_eq!(fs::read_dir(outside.path()).unwrap().count(), 0);
    }

    #[test]
    fn editing_a_copy_does_not_change_the_source() {
        let root = tempfile::tempdir().unwrap();
        let [from, to] = ["from", "to"].map(|name| root.path().join(name));
        for dir in [&from, &to] {
            fs::create_dir(dir).unwrap();
        }
        fs::write(from.join("file"), "good").unwrap();

        copy_tree(&from, &ConfinedPath::new(&to), CopyOptions::REFLINKED).unwrap();
        fs::write(to.join("file"), "evil").unwrap();
        assert_eq!(fs::read(from.join("file")).unwrap(), b"good");
    }
}
