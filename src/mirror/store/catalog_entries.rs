//! The records of a provider's packages in a mirror.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::address::{PackageId, Platform, ProviderAddr};
use crate::fs::FileTree;
use crate::json::JsonError;
use crate::mirror::format::{CatalogEntryReader, ProviderCatalogEntry};
use crate::mirror::store::error::MirrorError;
use crate::mirror::store::layout::MirrorLayout;
use crate::mirror::store::provider_files::ProviderFiles;
use crate::version::Version;

/// Even with many keys, a record is much smaller.
pub(crate) const MAX_ENTRY_BYTES: u64 = 8 << 20;

/// A record and where it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredCatalogEntry {
    pub platform: Platform,
    pub record: ProviderCatalogEntry,
}

/// The records of each version. A package has several only if somebody added them.
pub(crate) type ProviderCatalog = BTreeMap<Version, Vec<StoredCatalogEntry>>;

/// The records that can be read, and the errors about the others.
#[derive(Debug, Default)]
pub struct PartialCatalog {
    pub records: ProviderCatalog,
    pub failures: Vec<(Version, MirrorError)>,
}

impl PartialCatalog {
    /// Fails if any record cannot be read.
    pub fn into_complete(self) -> Result<ProviderCatalog, MirrorError> {
        let first = self.failures.into_iter().next();
        first.map_or(Ok(self.records), |(_, error)| Err(error))
    }

    /// Reads the records among `files`. Blocks.
    pub(crate) fn read(tree: &dyn FileTree, files: &ProviderFiles) -> Self {
        let mut found = Self::default();
        let mut reader = CatalogEntryReader::default();
        for (path, (version, platform, digest)) in files.catalog_entries() {
            let read = read_record(tree, path, &mut reader).and_then(|record| match record {
                Some(record) if record.sha256 != digest => Err(misnamed(tree.display_path(path))),
                record => Ok(record),
            });
            match read {
                Ok(Some(record)) => {
                    let record = StoredCatalogEntry { platform, record };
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
    reader: &mut CatalogEntryReader,
) -> Result<Option<ProviderCatalogEntry>, MirrorError> {
    let Some(document) = tree.read(path, MAX_ENTRY_BYTES)? else {
        return Ok(None);
    };
    let record = reader.read(&document);
    record
        .map(Some)
        .map_err(|source| MirrorError::Document { path: tree.display_path(path), source })
}

/// The error for a record that is about another archive than its name says.
fn misnamed(path: PathBuf) -> MirrorError {
    let source = JsonError::invalid("sha256", &"the name of the file has another digest");
    MirrorError::Document { path, source }
}

impl StoredCatalogEntry {
    /// The file with the record, relative to the mirror's root.
    pub(crate) fn path(&self, addr: &ProviderAddr, version: &Version) -> PathBuf {
        MirrorLayout::new("")
            .catalog_entry(&self.id(addr, version), self.record.sha256)
            .unchecked()
            .to_owned()
    }

    pub fn id(&self, addr: &ProviderAddr, version: &Version) -> PackageId {
        PackageId { addr: addr.clone(), version: version.clone(), platform: self.platform.clone() }
    }
}
