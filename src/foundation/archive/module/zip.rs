//! Unpacks zip archives of modules with the same reader as provider packages. For threats see
//! `unpack` and `archive::zip_reader`.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use crate::archive::error::ArchiveError;
use crate::archive::module::error::ModuleArchiveError;
use crate::archive::module::writer::ModuleWriter;
use crate::archive::zip_extract::EntrySink;
use crate::archive::zip_reader::ZipReader;

pub(super) fn unpack(path: &Path, writer: &mut ModuleWriter<'_>) -> Result<(), ModuleArchiveError> {
    let archive = ZipReader::open(path)?;
    // Extraction verifies that the archive has exactly the declared size.
    writer.add_bytes(archive.unpacked_size())?;

    let mut paths = Vec::with_capacity(archive.entries().len());
    for entry in archive.entries() {
        writer.count_entry()?;
        paths.push(if entry.is_directory() {
            writer.create_dir(&entry.name)?;
            None
        } else {
            // Create the file now and reopen it for extraction, since 100,000 files cannot be open
            // at once.
            writer.create_file(&entry.name, entry.mode)?.map(|(path, _)| path)
        });
    }

    let mut sink = CreatedFiles { paths: &paths };
    archive.extract(&mut sink)?;
    Ok(())
}

/// The files created for the entries; `None` for entries that are left out.
struct CreatedFiles<'o> {
    paths: &'o [Option<PathBuf>],
}

impl EntrySink for CreatedFiles<'_> {
    type Writer = Box<dyn Write + Send>;

    fn open(&mut self, index: usize) -> Result<Self::Writer, ArchiveError> {
        let Some(path) = &self.paths[index] else {
            return Ok(Box::new(io::sink()));
        };

        match File::create(path) {
            Ok(file) => Ok(Box::new(file)),
            Err(source) => Err(self.write_error(index, source)),
        }
    }

    fn write_error(&self, index: usize, source: io::Error) -> ArchiveError {
        ArchiveError::Write { path: self.paths[index].clone().unwrap_or_default(), source }
    }
}
