//! Reads a package while it is being downloaded, so that its contents are known soon after its last
//! byte.
//!
//! The end of an archive lists its entries, so it is fetched first. The file grows from the front,
//! and the reader waits for the bytes that it needs.
//!
//! Threats and mitigations:
//! - an end that belongs to another archive: it is compared with the file;
//! - a file that is shorter than announced: the reader stops when the download is complete;
//! - a download that starts over and sends other bytes: the caller discards the result;
//! - anything odd in the archive: reading fails, and the complete file is read in the usual way.

use std::fs::File;
use std::path::PathBuf;

use bytes::Bytes;
use parking_lot::Mutex;

use crate::archive::ArchiveError;
use crate::archive::archive_bytes::{ArchiveBytes, DownloadState};
use crate::archive::unpack::{PackageContents, inspect_archive, unpack_archive, write_error};
use crate::archive::zip_reader::ZipReader;
use crate::fs::{self, ConfinedPath, TempDir};

/// An archive that is still downloading to `path`, and whose tail is already in memory.
#[derive(Debug)]
pub struct StreamingArchive {
    pub path: PathBuf,
    /// The size of the complete archive.
    pub total_size: u64,
    /// The last bytes of the archive, which must include the central directory.
    pub tail: Bytes,
    pub download: DownloadState,
}

impl StreamingArchive {
    /// Reads the whole archive as it arrives, and unpacks it into `dir` if there is one. `ty` is
    /// the provider type. Blocks until the download ends.
    pub fn read(self, ty: &str, dir: Option<TempDir>) -> Result<StreamedContents, ArchiveError> {
        let Self { path, total_size, tail, download } = self;
        let file = File::open(&path)
            .map_err(|source| ArchiveError::Read { path: path.clone(), source })?;
        let bytes = ArchiveBytes::from_download(file, total_size, tail, download);
        let archive = ZipReader::open_streaming(&path, bytes)?;
        archive.check_central_directory()?;

        let contents = match &dir {
            Some(dir) => unpack_archive(&archive, dir.path(), ty)?,
            None => inspect_archive(&archive, ty)?,
        };

        archive.finish_streaming()?;
        Ok(StreamedContents { contents, files: Mutex::new(dir) })
    }
}

/// The contents of an archive that was read as it arrived.
#[derive(Debug)]
pub struct StreamedContents {
    contents: PackageContents,
    /// The unpacked files, until `move_to` takes them.
    files: Mutex<Option<TempDir>>,
}

impl StreamedContents {
    /// The hashes, which stay available after [`Self::move_to`].
    pub fn contents(&self) -> &PackageContents {
        &self.contents
    }

    /// Moves the files to `dest`, an empty or missing directory. Returns `None` if that is not
    /// possible, so that the archive has to be unpacked.
    pub fn move_to(&self, dest: &ConfinedPath) -> Result<Option<&PackageContents>, ArchiveError> {
        let files = self.files.lock().take();
        let Some(files) = files else { return Ok(None) };

        fs::create_dir_all(dest).map_err(write_error)?;
        match fs::move_entries(files.path(), dest) {
            Ok(()) => Ok(Some(&self.contents)),
            // The destination may be on another file system.
            Err(_) if fs::is_empty_or_missing(dest.unchecked()).map_err(write_error)? => Ok(None),
            Err(error) => Err(write_error(error)),
        }
    }
}
