//! [`DiskError`]: the failed action, the path and the cause.

use std::io;
use std::path::{Path, PathBuf};

use crate::diagnostic::{Classification, Classify, ErrorKind, UserDisplay};
use crate::fs::system;

/// A failed file operation. Prints as ``cannot ACTION `PATH` ``, with the I/O error as its source.
#[derive(Debug, thiserror::Error)]
#[error("cannot {action} `{}`", path.user_display())]
pub struct DiskError {
    /// A verb that fits before the path, such as `read` or `create the directory`.
    pub(crate) action: &'static str,
    pub path: PathBuf,
    pub source: io::Error,
}

impl DiskError {
    /// Returns a closure that adds `action` and `path` to an I/O error.
    pub fn wrap(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self { action, path: path.to_owned(), source }
    }

    /// Whether a walk exceeded its `WalkLimits`.
    pub(crate) fn is_over_limit(&self) -> bool {
        matches!(self.source.get_ref(), Some(cause) if cause.is::<WalkLimitError>())
    }

    /// Whether the disk or this user's quota is used up.
    pub fn is_disk_full(&self) -> bool {
        matches!(self.source.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
    }

    /// Whether this user has no permission, or the file system is read-only.
    pub fn is_access_denied(&self) -> bool {
        let kind = self.source.kind();
        kind == io::ErrorKind::PermissionDenied || kind == io::ErrorKind::ReadOnlyFilesystem
    }
}

/// Turns "not found" into `None`, for a file that is optional, or that other processes may move or
/// delete at any moment.
pub fn unless_missing<T>(result: Result<T, DiskError>) -> Result<Option<T>, DiskError> {
    match result {
        Err(error) if error.source.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// The source of a [`DiskError`] for a file in a bucket or an OCI registry.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct RemoteIoError {
    pub message: String,
    /// Replaces the error kind and hints of a local I/O error.
    pub classification: Classification,
}

/// A path has a symlink among its components. A write through it could land outside the target
/// directory (promise 2).
#[derive(Debug, thiserror::Error)]
#[error("it is a symbolic link, which could point elsewhere")]
pub(super) struct SymlinkInPathError;

/// The limit that a directory walk exceeded.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct WalkLimitError(pub(super) String);

pub(super) fn unsupported_file_type_error() -> io::Error {
    io::Error::other("it is not a file, directory or link")
}

pub(super) fn not_regular_file_error() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "it is not a regular file")
}

impl Classify for DiskError {
    fn classify(&self) -> Classification {
        let cause = self.source.get_ref().and_then(|cause| cause.downcast_ref::<RemoteIoError>());
        if let Some(remote) = cause {
            return remote.classification.clone();
        }
        ErrorKind::Local.hints(io_error_hint(&self.source))
    }
}

/// The hint for an I/O error on a file or directory, if the error alone suggests one.
pub(crate) fn io_error_hint(source: &io::Error) -> Option<&'static str> {
    let kind = source.kind();
    if kind == io::ErrorKind::PermissionDenied {
        return Some("check the owner and the permissions of the path");
    }
    if kind == io::ErrorKind::StorageFull || kind == io::ErrorKind::QuotaExceeded {
        return Some("free some disk space, or choose a directory on another disk");
    }
    if kind == io::ErrorKind::ReadOnlyFilesystem {
        return Some("the file system is read-only; choose a directory on another one");
    }
    if kind == io::ErrorKind::NotADirectory || kind == io::ErrorKind::AlreadyExists {
        return Some(
            "a file exists where a directory is needed; move the file, or choose another directory",
        );
    }

    if let Some(cause) = source.get_ref()
        && cause.is::<SymlinkInPathError>()
    {
        return Some(
            "remove the link, or name its target instead; `TF_DATA_DIR` moves `.terraform`, and `TF_PLUGIN_CACHE_DIR` keeps providers in a plugin cache",
        );
    }
    if system::is_too_many_open_files(source) {
        return Some("raise the limit with `ulimit -n 4096`, or use a lower `--jobs`");
    }

    None
}

#[cfg(test)]
mod tests {
    use std::error::Error;

    use super::*;

    fn read_error(source: io::Error) -> DiskError {
        DiskError::wrap("read", Path::new("some/file"))(source)
    }

    #[test]
    fn message_names_the_path_and_leaves_the_cause_to_the_source() {
        let error = read_error(io::Error::from(io::ErrorKind::NotFound));
        assert_eq!(error.to_string(), "cannot read `some/file`");
        assert_eq!(error.source().unwrap().to_string(), "entity not found");
        assert_eq!(error.kind(), ErrorKind::Local);
    }

    #[test]
    fn hints_fit_the_cause() {
        let cases = [
            (io::ErrorKind::PermissionDenied, Some("permissions")),
            (io::ErrorKind::StorageFull, Some("free some disk space")),
            (io::ErrorKind::ReadOnlyFilesystem, Some("read-only")),
            (io::ErrorKind::NotADirectory, Some("a file exists where")),
            (io::ErrorKind::NotFound, None),
        ];

        for (kind, expected) in cases {
            let hints = read_error(io::Error::from(kind)).hints();
            assert_eq!(hints.len(), usize::from(expected.is_some()), "{kind:?}");
            assert!(
                hints.iter().all(|hint| hint.plain_text().unwrap().contains(expected.unwrap())),
                "{hints:?}"
            );
        }
    }

    #[cfg(unix)]
    #[test]
    fn too_many_open_files_has_a_hint() {
        const EMFILE: i32 = 24;
        let hints = read_error(io::Error::from_raw_os_error(EMFILE)).hints();
        assert!(hints[0].plain_text().unwrap().contains("ulimit"), "{hints:?}");
    }
}
