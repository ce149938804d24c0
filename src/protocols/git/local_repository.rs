//! Repositories on the local disk, which may be part of an untrusted checkout.
//!
//! To clone one, git starts a second process that works in the repository and applies its settings.
//! That process therefore gets a view: a new directory with only the refs and objects of the
//! repository.

use std::path::{Path, PathBuf};

use provender_foundation::address::unescape;
use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs::{
    self, ConfinedPath, CopyOptions, DiskError, Durability, to_slash_string,
};

use crate::git::error::GitError;
use crate::git::source::GitSource;

/// The maximum size of `packed-refs` and the other files that are read whole.
const MAX_FILE_SIZE: u64 = 256 << 20;

/// The maximum size of a branch or tag file, and the maximum number of `/` in its name.
const MAX_REF_FILE_SIZE: u64 = 4096;
const MAX_REF_DEPTH: usize = 32;

/// The suffixes that git tries on a local path to find a repository, in order.
const SUFFIXES: [&str; 4] = ["/.git", "", ".git/.git", ".git"];

/// Where git-lfs keeps its files.
const LFS_OBJECTS_DIR: &str = "lfs/objects";

/// The list of other directories in which git looks for objects.
pub(super) const ALTERNATES_FILE: &str = "objects/info/alternates";

/// The files in a repository that list refs or commits.
const REF_LIST_FILES: [&str; 2] = ["packed-refs", "shallow"];

/// Fills the directory `view` with the refs and objects of the local repository of `source`, but
/// not its settings. Returns `false` if the source is not on disk. Fails if this program recognises
/// no repository there, even if git would.
pub(crate) fn create_sanitized_view(
    source: &GitSource,
    view: &ConfinedPath,
) -> Result<bool, GitError> {
    if !source.is_local() {
        return Ok(false);
    }

    let Some((repository, head)) = find_git_dir(source) else {
        let error = format!("there is no git repository at `{}`", source.url);
        let hint = "check the path in the module source";
        return Err(ErrorKind::NotFound.error(error).hint(hint).into());
    };
    let repository = fs::real_path(&repository).map_err(DiskError::wrap("read", &repository))?;

    fs::create_dir_all(&view.join("objects"))?;
    for name in fs::file_names(&repository.join("objects"))? {
        // Skip `objects/info`. Its `alternates` file could pull the objects of any other repository
        // on this machine into the module (promise 5).
        let relative = Path::new("objects").join(&name);
        if (name == "pack" || name.len() == 2) && is_dir(&repository.join(&relative)) {
            share_dir(&repository.join(&relative), &view.join(&relative))?;
        }
    }

    // A clone made with `--reference`, as on many CI runners, needs its alternates. They are
    // trusted only in a directory named `.git`, which no commit can create.
    if repository.ends_with(".git") && is_file(&repository.join(ALTERNATES_FILE)) {
        let objects = repository.join("objects");
        fs::create_dir_all(&view.join("objects/info"))?;
        write_unsynced(&view.join(ALTERNATES_FILE), objects.as_os_str().as_encoded_bytes())?;
    }

    if is_dir(&repository.join(LFS_OBJECTS_DIR)) {
        fs::create_dir_all(&view.join("lfs"))?;
        share_dir(&repository.join(LFS_OBJECTS_DIR), &view.join(LFS_OBJECTS_DIR))?;
    }

    copy_loose_refs(&repository.join("refs"), &view.join("refs"))?;
    for name in REF_LIST_FILES {
        copy_if_present(&repository.join(name), &view.join(name))?;
    }
    copy_if_present(&head, &view.join("HEAD"))?;

    write_view_config(&repository, view)?;
    Ok(true)
}

/// Makes the files in `dir` appear in `link`. On Windows, most users may not create symlinks.
pub(super) fn share_dir(dir: &Path, link: &ConfinedPath) -> Result<(), DiskError> {
    fs::link_dir(dir, link).or_else(|_| {
        fs::create_dir_all(link)?;
        fs::copy_tree(dir, link, CopyOptions::HARD_LINKED_OR_COPIED).map(drop)
    })
}

/// The URL of the absolute path `view`.
pub(super) fn view_url(view: &Path) -> String {
    let path = to_slash_string(view).replace('%', "%25");
    format!("file:///{}", path.trim_start_matches('/'))
}

/// Gives `view` the object format of `repository`, and none of its other settings.
pub(super) fn write_view_config(repository: &Path, view: &ConfinedPath) -> Result<(), DiskError> {
    let config = fs::read_capped(&repository.join("config"), MAX_FILE_SIZE).unwrap_or_default();
    let config = String::from_utf8_lossy(&config).to_lowercase().replace(' ', "");
    let bare_config = if config.contains("objectformat=sha256") {
        "[core]\n\trepositoryformatversion = 1\n\tbare = true\n[extensions]\n\tobjectformat = sha256\n"
    } else {
        "[core]\n\trepositoryformatversion = 0\n\tbare = true\n"
    };
    write_unsynced(&view.join("config"), bare_config)
}

/// Copies branches and tags, each of which is a file with a commit. Links are not followed, since
/// they could point to any file.
fn copy_loose_refs(from: &Path, to: &ConfinedPath) -> Result<(), DiskError> {
    fs::create_dir_all(to)?;

    let mut entries = fs::walk(from, fs::WalkLimits::default());
    while let Some(entry) = entries.next().transpose()? {
        let kind = entry.file_type();
        let copy = to.join(entry.relative_path());
        if entry.file_name().to_str().is_none() || (kind.is_dir() && entry.depth() > MAX_REF_DEPTH)
        {
            entries.exclude(&entry);
        } else if kind.is_dir() {
            fs::create_dir_all(&copy)?;
        } else if kind.is_file() {
            write_unsynced(&copy, fs::read_capped(entry.path(), MAX_REF_FILE_SIZE)?)?;
        }
    }

    Ok(())
}

/// The directory with the objects and refs, and the path of the file `HEAD`. A worktree keeps its
/// `HEAD` in another directory.
fn find_git_dir(source: &GitSource) -> Option<(PathBuf, PathBuf)> {
    let path = source.url.get("file://".len()..)?;
    let path = path.strip_prefix("localhost").filter(|rest| rest.starts_with('/')).unwrap_or(path);
    let path = String::from_utf8(unescape(path)?).ok()?;
    // `file:///C:/x` is `C:/x`.
    let has_drive = cfg!(windows) && matches!(path.as_bytes(), [b'/', _, b':', ..]);
    let path = if has_drive { &path[1..] } else { &path };

    SUFFIXES.iter().find_map(|suffix| {
        let dir = PathBuf::from(format!("{path}{suffix}"));
        let dir = read_path_file(&dir, "gitdir: ").unwrap_or(dir);
        let head = dir.join("HEAD");
        let dir = read_path_file(&dir.join("commondir"), "").unwrap_or(dir);

        let is_repository =
            is_file(&head) && is_dir(&dir.join("objects")) && is_dir(&dir.join("refs"));
        is_repository.then_some((dir, head))
    })
}

/// The path after `prefix` in `file`, by which a worktree or submodule names its repository.
pub(super) fn read_path_file(file: &Path, prefix: &str) -> Option<PathBuf> {
    if !is_file(file) {
        return None;
    }

    let text = fs::read_capped(file, MAX_REF_FILE_SIZE).ok()?;
    let path = str::from_utf8(&text).ok()?.strip_prefix(prefix)?;
    Some(file.parent()?.join(path.trim_end()))
}

/// The sorted names of the packs in `dir`, which may be missing.
pub(crate) fn pack_names(dir: &Path) -> Result<Vec<String>, DiskError> {
    if !is_dir(dir) {
        return Ok(Vec::new());
    }

    let mut names = fs::file_names(dir)?;
    names.retain(|name| is_pack(name));
    names.sort_unstable();
    Ok(names)
}

/// Whether a file name is `pack-HEX.pack`.
fn is_pack(name: &str) -> bool {
    let digits = name.strip_prefix("pack-").and_then(|name| name.strip_suffix(".pack"));
    digits.is_some_and(|digits| {
        !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_hexdigit())
    })
}

/// Like `Path::is_dir`, but `false` for a symlink.
pub(crate) fn is_dir(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|found| found.is_dir())
}

/// Like `Path::is_file`, but `false` for a symlink.
pub(crate) fn is_file(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|found| found.is_file())
}

pub(super) fn copy_if_present(from: &Path, to: &ConfinedPath) -> Result<(), DiskError> {
    if !is_file(from) {
        return Ok(());
    }

    write_unsynced(to, fs::read_capped(from, MAX_FILE_SIZE)?)
}

/// Writes a file of a private repository, which need not survive a crash.
pub(super) fn write_unsynced(
    path: &ConfinedPath,
    bytes: impl AsRef<[u8]>,
) -> Result<(), DiskError> {
    fs::write_atomically(path, bytes.as_ref(), Durability::Unsynced)
}
