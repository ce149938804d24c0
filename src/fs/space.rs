//! Checks for free disk space.

use std::io;
use std::path::Path;

use crate::fs::error::DiskError;
use crate::fs::system;

/// Fails if the file system of `path`, which need not exist, has less than `bytes` available for
/// this user. Succeeds if the available space is unknown.
pub(crate) fn require_space(path: &Path, bytes: u64) -> Result<(), DiskError> {
    let existing = path.ancestors().find(|path| path.exists());
    match existing.and_then(system::available_space) {
        Some(available) if available < bytes => {
            let text =
                format!("{bytes} bytes are needed, but the file system has only {available} left");
            let error = io::Error::new(io::ErrorKind::StorageFull, text);
            Err(DiskError::wrap("write", path)(error))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn insufficient_space_is_reported_before_writing() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("a/b/c");
        assert!(require_space(&path, 1).is_ok());
        let error = require_space(&path, u64::MAX).unwrap_err();
        assert_eq!(error.path, path);
        assert_eq!(error.source.kind(), io::ErrorKind::StorageFull);
    }
}
