//! Reads lock files from disk. In an untrusted repository, they may be symlinks to other files.

use std::fmt::Arguments;
use std::io;
use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Suggestion, UserDisplay, hint,
};
use provender_foundation::fs::{self, DiskError, LinkedFile, ReadRoot, ReadRootError};
use provender_foundation::hcl::{HclFileError, HclMessage, MAX_CONFIG_BYTES, MAX_HCL_BYTES};
use provender_foundation::text;

use crate::lockfile::modules::MODULE_LOCK_NAME;
use crate::lockfile::providers::LOCK_FILE_NAME;

/// Why a lock file of either kind cannot be used.
#[derive(Debug)]
pub enum LockFileError {
    /// The lock file cannot be parsed. `name` is the kind of lock file, for messages.
    Invalid {
        name: &'static str,
        path: PathBuf,
        source: HclFileError,
    },
    Other(Diagnostic),
}

impl From<DiskError> for LockFileError {
    fn from(error: DiskError) -> Self {
        Self::Other(error.into())
    }
}

impl From<LockFileError> for Diagnostic {
    fn from(error: LockFileError) -> Self {
        match error {
            LockFileError::Invalid { name, path, source } => Self::from(source)
                .context(format!("cannot use the {name} `{}`", path.user_display())),
            LockFileError::Other(error) => error,
        }
    }
}

/// The hint for an unresolved merge conflict in a lock file.
pub(super) fn conflict_hint() -> Hint {
    hint!("run ", Suggestion::lock(), " to resolve it")
}

/// How to read a provider or a call that has two entries, as git may leave it in a clean merge. A
/// third entry is always refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RepeatedEntries {
    Refuse,
    TakeFirst,
    TakeSecond,
}

impl RepeatedEntries {
    /// Whether to take the entry that is the `count`th of its `subject`.
    pub(super) fn takes(self, count: usize, subject: Arguments<'_>) -> Result<bool, HclMessage> {
        if count == 1 || (count == 2 && self != Self::Refuse) {
            return Ok(count == 1 || self == Self::TakeSecond);
        }

        let message = HclMessage::from(format!("{subject} is locked twice"));
        Err(message.with_hint(conflict_hint().or("remove all but one of its entries")))
    }
}

/// The maximum size in bytes of the lock file at `path`. A module lock has a line for each call, so
/// it grows with the configuration.
pub fn max_lock_file_bytes(path: &Path) -> u64 {
    if path.ends_with(MODULE_LOCK_NAME) { MAX_CONFIG_BYTES } else { MAX_HCL_BYTES }
}

/// The error for a lock file that has to exist.
pub fn no_lock_file(path: &Path) -> Diagnostic {
    let hint = if path.ends_with(LOCK_FILE_NAME) {
        hint!("create it with ", Suggestion::lock())
            .or("use `--chdir DIR` to choose the root module's directory")
    } else {
        "pass the path of the file itself, e.g. `infra/.terraform.lock.hcl`".into()
    };

    let message = format!("the lock file `{}` does not exist", path.user_display());
    ErrorKind::Local.error(message).hint(hint)
}

/// The text of a lock file of either kind.
pub struct LockFileText {
    /// The text, with `\r\n` replaced by `\n`.
    pub text: String,
    /// Set if a symlink leads to a file that is not part of the repository.
    pub outside_error: Option<ReadRootError>,
}

impl LockFileText {
    /// Reads the file, if it exists. `read_root` is its repository, unless the user named the file.
    ///
    /// Fails if the file is unreadable or too large, or `read_root` refuses its path. Only the module
    /// lock may be in UTF-16, because the tools read the other one.
    pub fn read(path: &Path, read_root: Option<&ReadRoot>) -> Result<Option<Self>, DiskError> {
        // A symlink through `/proc` does not count as a missing file. It may resolve in the tool's
        // process, which would then use a lock file that was never verified (promise 3).
        if !path.exists() && fs::ResolvedPath::resolve(path).is_ok() {
            return Ok(None);
        }

        let to_error = |error| DiskError::wrap("read", path)(io::Error::other(error));
        let max_size = max_lock_file_bytes(path);
        let LinkedFile { bytes, outside: outside_error } = match read_root {
            Some(read_root) => read_root.read_following_links(path, max_size).map_err(to_error)?,
            None => LinkedFile { bytes: fs::read_capped(path, max_size)?, outside: None },
        };

        let text = if path.ends_with(MODULE_LOCK_NAME) {
            text::decode(&bytes)
        } else {
            text::decode_utf8(&bytes)
                .map_err(|error| DiskError::wrap("read", path)(io::Error::other(error)))?
        };

        Ok(Some(Self { text: text.replace("\r\n", "\n"), outside_error }))
    }

    /// The error for the lock file at `path`, which cannot be parsed. A file outside the repository
    /// is not quoted, because a symlink could otherwise print secrets into a log (promise 5).
    pub fn redact_error(
        self,
        name: &'static str,
        path: &Path,
        source: HclFileError,
    ) -> LockFileError {
        let Some(outside_error) = self.outside_error else {
            let source = source.without_snippets_if(path.is_symlink());
            return LockFileError::Invalid { name, path: path.to_owned(), source };
        };

        let error =
            ErrorKind::Local.error(format!("the lock file `{}` is invalid", path.user_display()));
        let hint = "files outside the repository are not quoted; for details, replace the link with a copy";
        LockFileError::Other(error.caused_by(&outside_error).hint(hint))
    }
}
