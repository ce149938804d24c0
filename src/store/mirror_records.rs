//! The records of a provider's packages in a mirror.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::address::{Platform, ProviderAddr};
use crate::disk::FileTree;
use crate::document::{JsonDocumentError, PackageId, Record, RecordReader};
use crate::store::provider_files::ProviderFiles;
use crate::store::{MirrorLayout, StoreError};
use crate::version::Version;

/// Even with many keys, a record is much smaller.
const RECORD_CAP: u64 = 8 << 20;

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
    pub failures: Vec<(Version, StoreError)>,
}

impl ReadRecords {
    /// Fails if any record cannot be read.
    pub fn all(self) -> Result<ProviderRecords, StoreError> {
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
) -> Result<Option<Record>, StoreError> {
    let Some(document) = tree.read(path, RECORD_CAP)? else {
        return Ok(None);
    };
    let record = reader.read(&document);
    record.map(Some).map_err(|source| StoreError::Document { path: tree.place(path), source })
}

/// The error for a record that is about another archive than its name says.
fn misnamed(path: PathBuf) -> StoreError {
    let source = JsonDocumentError::Invalid {
        place: "sha256".to_owned(),
        source: "the name of the file has another digest".into(),
    };
    StoreError::Document { path, source }
}

impl FiledRecord {
    /// The file with the record, relative to the mirror's root.
    pub(super) fn path(&self, addr: &ProviderAddr, version: &Version) -> PathBuf {
        MirrorLayout::new("").record(&self.id(addr, version), self.record.sha256).into()
    }

    pub fn id(&self, addr: &ProviderAddr, version: &Version) -> PackageId {
        PackageId { addr: addr.clone(), version: version.clone(), platform: self.platform.clone() }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;
    use crate::disk::{DiskError, Entry, LocalCopy, RootedPath, TempFile};

    /// Each provider has one large record as that of several versions.
    #[derive(Debug, Default)]
    struct LinkedRecords {
        /// How many providers have read some of their records, but not all.
        open: AtomicUsize,
        most: AtomicUsize,
    }

    const VERSIONS: u64 = 4;

    impl FileTree for LinkedRecords {
        fn files(&self, dir: &Path) -> Result<Vec<PathBuf>, DiskError> {
            let name =
                |minor| format!("records/1.{minor}.0/1.{minor}.0_a_b_{}.json", "0".repeat(64));
            Ok((0..VERSIONS).map(|minor| dir.join(name(minor))).collect())
        }

        fn read(&self, path: &Path, _: u64) -> Result<Option<Vec<u8>>, DiskError> {
            let is_of = |minor| path.to_string_lossy().contains(&format!("/1.{minor}.0/"));
            if is_of(1) {
                self.most.fetch_max(self.open.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
            } else if is_of(VERSIONS - 1) {
                self.open.fetch_sub(1, Ordering::SeqCst);
            }
            Ok(Some(format!("\"{}\"", "x".repeat(5 << 20)).into_bytes()))
        }

        fn place(&self, path: &Path) -> PathBuf {
            path.to_owned()
        }

        fn entries(&self, _: &Path) -> Result<Vec<Entry>, DiskError> {
            unreachable!()
        }

        fn size(&self, _: &Path) -> Result<Option<u64>, DiskError> {
            unreachable!()
        }

        fn fetch(&self, _: &Path) -> Result<LocalCopy, DiskError> {
            unreachable!()
        }

        fn write_all(&self, _: &[(&Path, &[u8])]) -> Result<(), DiskError> {
            unreachable!()
        }

        fn staging(&self, _: &Path) -> RootedPath {
            unreachable!()
        }

        fn put(&self, _: TempFile, _: &Path) -> Result<(), DiskError> {
            unreachable!()
        }

        fn rename(&self, _: &Path, _: &Path) -> Result<(), DiskError> {
            unreachable!()
        }

        fn remove(&self, _: &Path) -> Result<(), DiskError> {
            unreachable!()
        }

        fn directory(&self) -> Option<&RootedPath> {
            unreachable!()
        }
    }

    #[test]
    fn large_records_of_many_providers_are_not_in_memory_at_once() {
        let tree = LinkedRecords::default();
        std::thread::scope(|scope| {
            for number in 0..8 {
                let tree = &tree;
                scope.spawn(move || {
                    let addr = format!("example.com/acme/net{number}");
                    let addr = ProviderAddr::parse_canonical(&addr).unwrap();
                    let files = ProviderFiles::list(tree, &addr).unwrap();
                    assert_eq!(ReadRecords::read(tree, &files).failures.len(), 4);
                });
            }
        });
        assert_eq!(tree.most.into_inner(), 1);
    }
}
