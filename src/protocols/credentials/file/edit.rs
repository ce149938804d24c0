//! Edits the credentials file, one process at a time (facts/login 4.4).
//!
//! If the file is a symbolic link, its target is edited. A new file in place of the link would leave
//! the old tokens in that target, even after a logout (promise 5).

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs;
use provender_foundation::fs::{
    ConfinedPath, DiskError, Durability, FileLock, ResolvedPath, TempDir, TempFile,
};
use provender_foundation::secret::Secret;
use provender_foundation::task::poll_until_ready;

use crate::credentials::file::format::CredentialsFile;

/// The size limit for the credentials file, far above any real one.
const MAX_FILE_SIZE: u64 = 4 << 20;

/// The result of storing or removing a token, with the side effects that deserve a warning.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct EditOutcome {
    /// Whether the stored tokens have changed. `false` if there was no token to remove.
    pub(crate) changed: bool,
    /// The reason why the tools cannot read the file, if any.
    pub(crate) unreadable_reason: Option<String>,
}

/// Reads the credentials file at `path`. A missing file is treated as empty.
pub(crate) fn read(path: &Path) -> Result<CredentialsFile, Diagnostic> {
    let bytes = match fs::read_capped(path, MAX_FILE_SIZE) {
        Ok(bytes) => bytes,
        Err(error) if error.source.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => return Err(error.into()),
    };

    CredentialsFile::parse(&bytes).map_err(|cause| {
        let path = path.user_display();
        ErrorKind::Local
            .error(format!("cannot edit the credentials file `{path}`"))
            .caused_by(&cause)
            .hint(format!("fix the errors in `{path}` or move it away; nothing in it was changed"))
    })
}

/// Checks before a login that the token can be stored: creates the directory with mode 0700 if
/// needed, and checks that it is writable and that the file can be edited.
pub(crate) fn check_writable(path: &Path) -> Result<(), Diagnostic> {
    let path = &link_target(path)?;
    fs::create_private_dir_all(path.parent().unwrap_or(Path::new(".")))?;

    // Write a few bytes, because creating an empty file succeeds even on a full disk.
    let mut probe = TempFile::create_private_beside(&ConfinedPath::from_file(path))?;
    probe.write_all(b"{}").map_err(DiskError::wrap("write", path))?;

    // Detect a file that is bind-mounted into a container. It cannot be replaced, and a hard link
    // to it fails.
    let dir = TempDir::create_beside(&ConfinedPath::from_file(path))?;
    let linked = std::fs::hard_link(path, dir.path().join("link").unchecked());
    if linked.is_err_and(|error| error.kind() == io::ErrorKind::CrossesDevices) {
        return Err(ErrorKind::Local
            .error(format!("cannot replace `{}`, since it is a mount point", path.user_display()))
            .hint("mount its directory instead, or set the token in a `TF_TOKEN_` variable"));
    }
    read(path).map(drop)
}

/// Stores `token` for `host` in the file at `path`, with mode 0600.
pub(crate) async fn store(
    path: &Path,
    host: &Hostname,
    token: &Secret,
) -> Result<EditOutcome, Diagnostic> {
    check_writable(path)?;

    let _lock = lock(path).await?;
    let mut file = read(path)?;
    file.insert(host, token);
    write(path, &file)
}

/// Removes the entry for `host` from the file at `path`. Without an entry, the file is not changed.
pub(crate) async fn forget(path: &Path, host: &Hostname) -> Result<EditOutcome, Diagnostic> {
    // A killed run may have left a temporary copy of the file that still contains the token.
    if let Some(dir) = link_target(path)?.parent() {
        fs::try_remove_stale_temps(&ConfinedPath::new(dir));
    }

    if !read(path)?.contains(host) {
        return Ok(EditOutcome::default());
    }

    let _lock = lock(path).await?;
    let mut file = read(path)?;
    if !file.remove(host) {
        return Ok(EditOutcome::default());
    }

    write(path, &file)
}

fn write(path: &Path, file: &CredentialsFile) -> Result<EditOutcome, Diagnostic> {
    fs::write_atomically_private(
        &ConfinedPath::from_file(&link_target(path)?),
        file.render().as_bytes(),
        Durability::Synced,
    )?;
    Ok(EditOutcome { changed: true, unreadable_reason: file.unreadable_reason() })
}

/// The file to which the symbolic link at `path` leads, or else `path`.
fn link_target(path: &Path) -> Result<PathBuf, DiskError> {
    if !path.is_symlink() {
        return Ok(path.to_owned());
    }
    Ok(ResolvedPath::resolve(path).map_err(DiskError::wrap("follow", path))?.target)
}

/// Locks the credentials file, so that two simultaneous logins do not overwrite each other's token.
/// The user can interrupt the wait.
async fn lock(path: &Path) -> Result<FileLock, Diagnostic> {
    let mut name = std::ffi::OsString::from(".");
    name.push(path.file_name().unwrap_or_default());
    name.push(".provender.lock");
    let file = ConfinedPath::from_file(path).with_file_name(name);

    let try_lock = || {
        let file = file.clone();
        move || Ok(FileLock::try_exclusive(&file)?)
    };
    let warn_waiting = || {
        let path = path.user_display();
        tracing::warn!("waiting for another process to finish editing `{path}`");
    };

    poll_until_ready(try_lock, warn_waiting).await
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host() -> Hostname {
        "example.test".parse().unwrap()
    }

    #[tokio::test]
    async fn store_and_forget_change_one_host() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("d/credentials.tfrc.json");

        assert!(!forget(&path, &host()).await.unwrap().changed);
        assert!(!path.exists());

        store(&path, &host(), &Secret::new("t")).await.unwrap();
        let other = "b.example".parse().unwrap();
        store(&path, &other, &Secret::new("u")).await.unwrap();

        assert!(forget(&path, &host()).await.unwrap().changed);
        let text = std::fs::read_to_string(&path).unwrap();
        assert_eq!(
            text,
            "{\n  \"credentials\": {\n    \"b.example\": {\n      \"token\": \"u\"\n    }\n  }\n}"
        );
    }

    #[tokio::test]
    async fn malformed_file_is_rejected_and_left_unchanged() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("credentials.tfrc.json");
        std::fs::write(&path, "{\"credentials\":").unwrap();

        for error in [
            check_writable(&path).unwrap_err(),
            store(&path, &host(), &Secret::new("t")).await.unwrap_err(),
            forget(&path, &host()).await.unwrap_err(),
        ] {
            assert!(error.to_string().starts_with("cannot edit the credentials file"), "{error}");
        }

        assert_eq!(std::fs::read_to_string(&path).unwrap(), "{\"credentials\":");
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn symlink_stays_and_its_target_is_edited() {
        use std::os::unix::fs::PermissionsExt;

        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("credentials.tfrc.json");
        let link_target = root.path().join("x");
        let text = "{\"credentials\":{\"b.example\":{\"token\":\"u\"}}}";
        std::fs::write(&link_target, text).unwrap();
        std::os::unix::fs::symlink(&link_target, &path).unwrap();

        store(&path, &host(), &Secret::new("t")).await.unwrap();
        assert!(path.is_symlink());

        let stored = read(&link_target).unwrap();
        assert!(stored.contains(&host()) && stored.contains(&"b.example".parse().unwrap()));
        let metadata = link_target.metadata().unwrap();
        assert_eq!(metadata.permissions().mode() & 0o7777, 0o600);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn concurrent_logins_are_all_kept() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("credentials.tfrc.json");
        let host = |number| format!("h{number}.example").parse().unwrap();
        let log_in = |number| {
            let path = path.clone();
            let host = host(number);
            tokio::spawn(async move { store(&path, &host, &Secret::new("t")).await })
        };

        let logins: Vec<_> = (0..8).map(log_in).collect();
        for login in logins {
            login.await.unwrap().unwrap();
        }

        let file = read(&path).unwrap();
        assert!((0..8).all(|number| file.contains(&host(number))));
    }
}
