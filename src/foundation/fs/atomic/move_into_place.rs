//! [`move_into_place`]: the one way in which a finished file or directory gets its name.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use crate::diagnostic::UserDisplay;
use crate::fs::error::DiskError;
use crate::fs::path::confined::ConfinedPath;
use crate::fs::path::resolved::parent_or_current_dir;
use crate::fs::system;
use crate::fs::tree::directory::{TempDir, remove_all};

/// Whether a write has to survive a power failure. Every write survives a killed process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Durability {
    /// The write is flushed to disk. For data that cannot be recreated, or is trusted without a
    /// check: lock files, edited configuration, credentials, signing keys, mirrors, exports and
    /// cached archives.
    Synced,
    /// The write is not flushed to disk. For scratch files, and for records that are ignored when
    /// they are damaged.
    Unsynced,
}

/// Moves the file, directory or link `from` to `to` on the same file system. Creates missing
/// parents, and removes what was at `to`, but not the target of a link.
///
/// A file replaces a file in one step. So does a directory, if the system can swap two names.
/// Otherwise the old directory is moved aside first, and restored if the move fails.
///
/// [`Durability::Synced`] syncs the new name. The contents are synced by whoever has written them,
/// as [`TempFile::persist`](crate::fs::TempFile::persist) does.
///
/// Fails if a parent below either root is a symlink, the paths are on different file systems,
/// `from` is a file and `to` a directory, or the system refuses a rename, a removal or the sync.
pub fn move_into_place(
    from: &ConfinedPath,
    to: &ConfinedPath,
    durability: Durability,
) -> Result<(), DiskError> {
    // Skip the check if `from` is the trusted root itself, whose path may contain symlinks.
    if from.parent_dir().is_some() {
        from.check_no_symlink_parents()?;
    }
    to.create_parents()?;

    let from = from.unchecked();
    if from.symlink_metadata().is_ok_and(|metadata| metadata.is_file()) {
        rename(from, to.unchecked()).map_err(DiskError::wrap("replace", to.unchecked()))?;
    } else if !rename_if_absent(from, to.unchecked())? {
        match replace(from, to) {
            Err(error) if error.source.kind() == io::ErrorKind::CrossesDevices => {
                remove_and_rename(from, to)?;
            }
            replaced => replaced?,
        }
    }

    match durability {
        Durability::Synced => sync_dir(parent_or_current_dir(to.unchecked())),
        Durability::Unsynced => Ok(()),
    }
}

/// Moves everything in `from` to the directory `to`, one entry after another and unsynced.
///
/// Fails if `to` already has one of the names, either path has a symlink below its root, or an
/// entry cannot be moved. Entries that were moved before stay in `to`.
pub fn move_entries(from: &ConfinedPath, to: &ConfinedPath) -> Result<(), DiskError> {
    let dir = to.checked()?;
    let read_error = || DiskError::wrap("read the directory", from.unchecked());

    for entry in fs::read_dir(from.checked()?).map_err(read_error())? {
        let entry = entry.map_err(read_error())?;
        let target = dir.join(entry.file_name());
        if !rename_if_absent(&entry.path(), &target)? {
            return Err(DiskError::wrap("move to", &target)(io::ErrorKind::AlreadyExists.into()));
        }
    }

    Ok(())
}

/// Writes `file` to the disk. Succeeds if its file system cannot do that, as on some network
/// shares.
///
/// Fails if the system reports a write error, such as a full disk.
pub fn sync_file(file: &File) -> io::Result<()> {
    system::sync(file)
}

pub(crate) fn sync_dir(dir: &Path) -> Result<(), DiskError> {
    system::sync_dir(dir).map_err(DiskError::wrap("sync the directory", dir))
}

/// Marks a directory whose other entries are being removed.
const INCOMPLETE_MARKER: &str = ".provender-incomplete";

/// Replaces a directory in a layer of a container image, which overlayfs can remove but not rename.
fn remove_and_rename(from: &Path, to: &ConfinedPath) -> Result<(), DiskError> {
    let staging = TempDir::create_beside(to)?;
    // Creating the temporary directory has checked for links.
    let to = to.unchecked();

    let new = staging.path().unchecked().join("new");
    // If `from` really is on another file system, this fails before anything is removed.
    rename(from, &new).map_err(DiskError::wrap("replace", to))?;

    if !to.is_symlink() && to.is_dir() {
        let marker = to.join(INCOMPLETE_MARKER);
        fs::create_dir_all(&marker).map_err(DiskError::wrap("create", &marker))?;
        for entry in fs::read_dir(to).map_err(DiskError::wrap("read the directory", to))?.flatten()
        {
            if entry.file_name() != INCOMPLETE_MARKER {
                remove_all(&entry.path())?;
            }
        }
    }

    remove_all(to)?;
    rename(&new, to).map_err(DiskError::wrap("replace", to))
}

/// Whether a run was killed while it removed `dir` in order to replace it. Such a directory lacks
/// files, and must not be taken for a complete package (promise 10).
pub fn is_incomplete(dir: &Path) -> bool {
    dir.join(INCOMPLETE_MARKER).exists()
}

fn replace(from: &Path, to: &ConfinedPath) -> Result<(), DiskError> {
    if system::swap(from, to.unchecked()).map_err(DiskError::wrap("replace", to.unchecked()))? {
        remove_all(from)
    } else {
        rename_in_two_steps(from, to)
    }
}

/// Renames `from` if nothing is at `to`. Returns `false` if something is, even if it appeared just
/// now.
fn rename_if_absent(from: &Path, to: &Path) -> Result<bool, DiskError> {
    let is_absent = || to.symlink_metadata().is_err();
    if !is_absent() {
        return Ok(false);
    }

    let renamed = retry_while_blocked(|| match fs::rename(from, to) {
        // Another process has created `to` in the meantime.
        Err(_) if !is_absent() => Ok(false),
        renamed => renamed.map(|()| true),
    });
    renamed.map_err(DiskError::wrap("move to", to))
}

fn rename_in_two_steps(from: &Path, to: &ConfinedPath) -> Result<(), DiskError> {
    let backup = TempDir::create_beside(to)?;
    // Creating the temporary directory has checked for links.
    let to = to.unchecked();

    let old = backup.path().unchecked().join("old");
    rename(to, &old).map_err(DiskError::wrap("move aside", to))?;

    if let Err(error) = rename(from, to) {
        // Restore the old state. If that fails as well, report only the first error.
        if rename(&old, to).is_err() {
            tracing::warn!(
                "the previous content of `{}` is in `{}`",
                to.user_display(),
                old.user_display()
            );
            backup.keep();
        }
        return Err(DiskError::wrap("replace", to)(error));
    }

    remove_all(backup.path().unchecked())
}

/// The pause before the first retry. It doubles up to [`MAX_PAUSE`].
const FIRST_PAUSE: Duration = Duration::from_millis(10);
const MAX_PAUSE: Duration = Duration::from_millis(500);
/// The maximum total time to wait between retries. A virus scan of a 500 MiB provider takes
/// seconds.
const TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    retry_while_blocked(|| std::fs::rename(from, to))
}

/// Retries renames and deletions that another process blocks.
///
/// On Windows, a virus scanner opens every new program, and nothing above an open file can be
/// renamed or deleted. Other systems never block these calls.
pub(crate) fn retry_while_blocked<T>(call: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    retry(call, system::may_be_blocked, sleep)
}

fn retry<T>(
    mut call: impl FnMut() -> io::Result<T>,
    is_blocked: fn(&io::Error) -> bool,
    mut wait: impl FnMut(Duration),
) -> io::Result<T> {
    let mut pause = FIRST_PAUSE;
    let mut waited = Duration::ZERO;

    loop {
        match call() {
            Err(error) if is_blocked(&error) && waited < TIMEOUT => wait(pause),
            result => return result,
        }
        waited += pause;
        pause = MAX_PAUSE.min(pause * 2);
    }
}

#[cfg(test)]
mod tests {
    use std::io::ErrorKind::{NotFound, ResourceBusy};

    use super::*;

    type Replace = fn(&ConfinedPath, &ConfinedPath) -> Result<(), DiskError>;

    const REPLACEMENTS: [Replace; 3] = [
        |from, to| move_into_place(from, to, Durability::Synced),
        |from, to| rename_in_two_steps(from.unchecked(), to),
        |from, to| remove_and_rename(from.unchecked(), to),
    ];

    fn create_dir_with_file(path: &ConfinedPath, file: &str) {
        let path = path.unchecked();
        fs::create_dir_all(path).unwrap();
        fs::write(path.join(file), "").unwrap();
    }

    #[cfg(unix)]
    #[test]
    fn file_that_cannot_be_synced_is_no_error() {
        let (_reader, writer) = io::pipe().unwrap();
        let file = File::from(std::os::fd::OwnedFd::from(writer));

        file.sync_all().unwrap_err();
        sync_file(&file).unwrap();
    }

    #[test]
    fn replaces_a_whole_directory() {
        for replace in REPLACEMENTS {
            let root = tempfile::tempdir().unwrap();
            let from = ConfinedPath::new(root.path()).join("from");
            let target = ConfinedPath::new(root.path()).join("target");
            create_dir_with_file(&target, "old");
            create_dir_with_file(&from, "new");

            replace(&from, &target).unwrap();

            assert!(
                target.join("new").unchecked().is_file()
                    && !target.join("old").unchecked().exists()
            );
            assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
        }
    }

    #[cfg(any(target_os = "linux", target_os = "macos"))]
    #[test]
    fn concurrent_renames_to_one_target_all_succeed() {
        let root = tempfile::tempdir().unwrap();
        let barrier = std::sync::Barrier::new(4);
        let rename_many = &|thread: usize| {
            let rename = |round: usize| {
                let from = ConfinedPath::new(root.path()).join(format!("from-{thread}"));
                create_dir_with_file(&from, "new");
                barrier.wait();
                move_into_place(
                    &from,
                    &ConfinedPath::new(root.path()).join(format!("to-{round}")),
                    Durability::Synced,
                )
                .err()
            };
            (0..200).filter_map(rename).collect::<Vec<_>>()
        };

        let failed: Vec<_> = std::thread::scope(|scope| {
            let threads = [0, 1, 2, 3].map(|thread| scope.spawn(move || rename_many(thread)));
            threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
        });

        assert!(failed.is_empty(), "{failed:?}");
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 200);
    }

    #[test]
    fn failed_replacement_leaves_the_old_directory() {
        let root = tempfile::tempdir().unwrap();
        let target = ConfinedPath::new(root.path()).join("target");
        create_dir_with_file(&target, "old");

        rename_in_two_steps(ConfinedPath::new(root.path()).join("none").unchecked(), &target)
            .unwrap_err();
        assert!(target.join("old").unchecked().is_file());

        move_into_place(&ConfinedPath::new(root.path()).join("none"), &target, Durability::Synced)
            .unwrap_err();
        assert!(target.join("old").unchecked().is_file());
    }

    #[cfg(unix)]
    #[test]
    fn replacing_a_symlink_keeps_its_target() {
        for replace in REPLACEMENTS {
            let root = tempfile::tempdir().unwrap();
            let link = ConfinedPath::new(root.path()).join("link");
            let outside = ConfinedPath::new(root.path()).join("outside");
            create_dir_with_file(&outside, "theirs");
            create_dir_with_file(&ConfinedPath::new(root.path()).join("from"), "new");
            std::os::unix::fs::symlink(outside.unchecked(), link.unchecked()).unwrap();

            replace(&ConfinedPath::new(root.path()).join("from"), &link).unwrap();

            assert!(
                link.unchecked().symlink_metadata().unwrap().is_dir()
                    && link.join("new").unchecked().is_file()
            );
            assert!(outside.join("theirs").unchecked().is_file());
        }
    }

    #[test]
    fn only_blocked_calls_are_retried_and_only_for_ten_seconds() {
        for (kind, failures, is_ok, seconds) in [
            (ResourceBusy, 8, true, 1),
            (ResourceBusy, usize::MAX, false, 10),
            (NotFound, 1, false, 0),
        ] {
            let mut errors = std::iter::repeat_n(kind, failures);
            let mut waited = Duration::ZERO;

            let call = || errors.next().map_or(Ok(()), |kind| Err(kind.into()));
            let result = retry(call, |error| error.kind() == ResourceBusy, |pause| waited += pause);

            assert_eq!((result.is_ok(), waited.as_secs()), (is_ok, seconds), "{kind} {failures}");
        }
    }

    #[cfg(windows)]
    #[test]
    fn rename_waits_for_a_process_that_has_the_file_open() {
        use std::os::windows::fs::OpenOptionsExt as _;

        let dir = tempfile::tempdir().unwrap();
        let [from, to] = ["from.exe", "to.exe"].map(|name| dir.path().join(name));
        std::fs::write(&from, "program").unwrap();
        let mut scanner = std::fs::File::options().read(true).share_mode(1).open(&from).ok();

        let rename = || std::fs::rename(&from, &to);
        retry(rename, system::may_be_blocked, |_| drop(scanner.take())).unwrap();

        assert!(scanner.is_none() && to.is_file());
    }
}
