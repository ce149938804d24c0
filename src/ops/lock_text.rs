//! Reads lock files, which a repository can replace with links.

use std::io;
use std::path::Path;

use crate::disk::{self, Boundary, BoundaryError, DiskError, LinkedFile};
use crate::document::MAX_HCL_BYTES;
use crate::ops::OpError;

/// The text of a lock file of either kind.
pub(in crate::ops) struct LockText {
    /// Its lines end with `\n`, whatever the checkout has.
    pub(in crate::ops) text: String,
    /// Why the file is not part of the repository.
    pub(in crate::ops) outside: Option<BoundaryError>,
}

impl LockText {
    /// Reads the file, if it exists. `within` is its repository, unless the user named the file.
    pub(in crate::ops) fn read(
        path: &Path,
        within: Option<&Boundary>,
    ) -> Result<Option<Self>, DiskError> {
        if !path.exists() {
            return Ok(None);
        }
        let refused = |error| DiskError::on("read", path)(io::Error::other(error));
        let LinkedFile { bytes, outside } = match within {
            Some(within) => within.read_linked(path, MAX_HCL_BYTES).map_err(refused)?,
            None => LinkedFile { bytes: disk::read_capped(path, MAX_HCL_BYTES)?, outside: None },
        };
        Ok(Some(Self { text: String::from_utf8_lossy(&bytes).replace("\r\n", "\n"), outside }))
    }

    /// `error`, unless it would quote the file at `path` although that is outside the repository
    /// (promise 5).
    pub(in crate::ops) fn invalid(self, path: &Path, error: OpError) -> OpError {
        match self.outside {
            Some(source) => OpError::InvalidLockOutside { path: path.to_owned(), source },
            None => error,
        }
    }
}
