//! Zip archives of modules, read by the same reader as provider packages. For attacks see
//! `module_archive` and `archive`.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use super::archive_error::ModuleArchiveError;
use super::target::ModuleTarget;
use crate::package::archive::Archive;
use crate::package::archive_error::ArchiveError;
use crate::package::archive_walk::Place;

pub(super) fn unpack(path: &Path, target: &mut ModuleTarget<'_>) -> Result<(), ModuleArchiveError> {
    let archive = Archive::open(path)?;
    // The walk verifies that the archive has exactly the declared size.
    target.add_bytes(archive.size())?;
    let mut opened = Vec::with_capacity(archive.entries().len());
    for entry in archive.entries() {
        target.count_entry()?;
        opened.push(if entry.is_directory() {
            target.directory(&entry.name)?;
            None
        } else {
            // Created now and opened again later, since a hundred thousand files cannot be open at
            // once.
            target.open(&entry.name, entry.mode)?.map(|(path, _)| path)
        });
    }
    let mut place = Opened { paths: &opened };
    archive.walk(&mut place)?;
    Ok(())
}

/// The files created for the entries; `None` for entries that are left out.
struct Opened<'o> {
    paths: &'o [Option<PathBuf>],
}

impl Place for Opened<'_> {
    type Writer = Box<dyn Write + Send>;

    fn open(&mut self, index: usize) -> Result<Self::Writer, ArchiveError> {
        let Some(path) = &self.paths[index] else {
            return Ok(Box::new(io::sink()));
        };
        match File::create(path) {
            Ok(file) => Ok(Box::new(file)),
            Err(source) => Err(self.failed(index, source)),
        }
    }

    fn failed(&self, index: usize, source: io::Error) -> ArchiveError {
        ArchiveError::Write { path: self.paths[index].clone().unwrap_or_default(), source }
    }
}
