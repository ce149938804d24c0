//! Reads lock files, which a repository can replace with links.

use std::io;
use std::path::Path;

use crate::disk::{self, Boundary, DiskError};
use crate::document::MAX_HCL_BYTES;

/// The text of a lock file of either kind, if it exists. A link must stay `within` the repository, unless
/// the user named the file.
pub(in crate::ops) fn lock_text(
    path: &Path,
    within: Option<&Boundary>,
) -> Result<Option<String>, DiskError> {
    if !path.exists() {
        return Ok(None);
    }
    let refused = |error| DiskError::on("read", path)(io::Error::other(error));
    within.map(|within| within.resolve(path)).transpose().map_err(refused)?;
    let bytes = disk::read_capped(path, MAX_HCL_BYTES)?;
    Ok(Some(String::from_utf8_lossy(&bytes).into_owned()))
}
