//! The records of a provider's packages in a mirror.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::address::{Platform, ProviderAddr};
use crate::disk::FileTree;
use crate::document::{JsonError, PackageId, Record, RecordReader};
use crate::store::provider_files::ProviderFiles;
use crate::store::{MirrorError, MirrorLayout};
use crate::version::Version;

/// Even with many keys, a record is much smaller.
pub(super) const RECORD_CAP: u64 = 8 << 20;

/// A record and where it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FiledRecord {
    pub platform: Platform,
    pub record: Record,
}

/// The records of each version. A package has several only if somebody added them.
pub type ProviderRecords = BTreeMap<Version, Vec<FiledRecord>>;

/// The records that can be read, and the errors about the others.
#[derive(Debug, Default)]
pub struct ReadRecords {
    pub records: ProviderRecords,
    pub failures: Vec<(Version, MirrorError)>,
}

impl ReadRecords {
    /// Fails if any record cannot be read.
    pub fn all(self) -> Result<ProviderRecords, MirrorError> {
        let first = self.failures.into_iter().next();
        first.map_or(Ok(self.records), |(_, error)| Err(error))
    }

    /// Reads the records among `files`. Blocks.
    pub(super) fn read(tree: &dyn FileTree, files: &ProviderFiles) -> Self {
        let mut found = Self::default();
        let mut reader = RecordReader::default();
        for (path, (version, platform, digest)) in files.records() {
            let read = read_record(tree, path, &mut reader).and_then(|record| match record {
                Some(record) if record.sha256 != digest => Err(misnamed(tree.place(path))),
                record => Ok(record),
            });
            match read {
                Ok(Some(record)) => {
                    let record = FiledRecord { platform, record };
                    found.records.entry(version).or_default().push(record);
                }
                Ok(None) => {}
                Err(error) => found.failures.push((version, error)),
            }
        }
        found
    }
}

fn read_record(
    tree: &dyn FileTree,
    path: &Path,
    reader: &mut RecordReader,
) -> Result<Option<Record>, MirrorError> {
    let Some(document) = tree.read(path, RECORD_CAP)? else {
        return Ok(None);
    };
    let record = reader.read(&document);
    record.map(Some).map_err(|source| MirrorError::Document { path: tree.place(path), source })
}

/// The error for a record that is about another archive than its name says.
fn misnamed(path: PathBuf) -> MirrorError {
    let source = JsonError::invalid("sha256", &"the name of the file has another digest");
    MirrorError::Document { path, source }
}

impl FiledRecord {
    /// The file with the record, relative to the mirror's root.
    pub(super) fn path(&self, addr: &ProviderAddr, version: &Version) -> PathBuf {
        MirrorLayout::new("")
            .record(&self.id(addr, version), self.record.sha256)
            .unchecked()
            .to_owned()
    }

    pub fn id(&self, addr: &ProviderAddr, version: &Version) -> PackageId {
        PackageId { addr: addr.clone(), version: version.clone(), platform: self.platform.clone() }
    }
}
