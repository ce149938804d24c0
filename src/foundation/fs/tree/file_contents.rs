//! Keeps small files in memory while a tree is copied many times.
//!
//! For a small file, opening and reading it costs half as much again as writing its copy.

use std::collections::HashMap;
use std::ffi::OsString;
use std::fs::Metadata;
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::fs::copy::copy_file;
use crate::fs::error::DiskError;
use crate::fs::{read, system};

/// The maximum size of all kept files, in bytes.
const MAX_BYTES: u64 = 4 << 20;

/// The files that earlier copies have read. Clones share them.
///
/// A file that changes later is not read again, so use one value only for one batch of copies.
#[derive(Debug, Clone, Default)]
pub struct FileContents(Arc<Mutex<KeptFiles>>);

#[derive(Debug, Default)]
struct KeptFiles {
    by_path: HashMap<OsString, Arc<KeptFile>>,
    bytes: u64,
}

#[derive(Debug)]
struct KeptFile {
    metadata: Metadata,
    content: Vec<u8>,
}

impl FileContents {
    /// Creates the file `to` with the content and mode of the regular file `from`.
    pub(super) fn copy(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        let Some(file) = self.get(from).map_err(DiskError::wrap("read", from))? else {
            return copy_file(from, to);
        };

        let write = || system::create_like(&file.metadata, to)?.write_all(&file.content);
        write().map_err(DiskError::wrap("copy to", to))
    }

    /// `None` if the file does not fit into the limit.
    fn get(&self, path: &Path) -> io::Result<Option<Arc<KeptFile>>> {
        let mut kept = self.0.lock();
        if let Some(file) = kept.by_path.get(path.as_os_str()) {
            return Ok(Some(Arc::clone(file)));
        }

        // The lock stays held, since the other copies need this very file next.
        let metadata = path.metadata()?;
        if kept.bytes + metadata.len() > MAX_BYTES {
            return Ok(None);
        }

        kept.bytes += metadata.len();
        let file = Arc::new(KeptFile { metadata, content: read::read(path, MAX_BYTES)? });
        kept.by_path.insert(path.into(), Arc::clone(&file));
        Ok(Some(file))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn copies_are_complete_and_independent_below_and_above_the_limit() {
        let dir = tempfile::tempdir().unwrap();
        let contents = FileContents::default();
        let half = usize::try_from(MAX_BYTES / 2).unwrap();

        for (number, size) in (0_u8..).zip([0, 10, half, half, 3 * half, 10]) {
            let path = |name: &str| dir.path().join(format!("{name}{number}"));
            fs::write(path("original"), vec![number; size]).unwrap();

            contents.copy(&path("original"), &path("first")).unwrap();
            fs::write(path("first"), "edited").unwrap();
            contents.copy(&path("original"), &path("second")).unwrap();

            assert!(fs::read(path("second")).unwrap() == vec![number; size], "{number}");
        }
        assert_eq!(contents.0.lock().bytes, MAX_BYTES / 2 + 20);
    }
}
