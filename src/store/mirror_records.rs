//! The records of a provider's packages in a mirror, read from the files of this version of the
//! program or an earlier one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::address::{Platform, ProviderAddr};
use crate::disk::FileTree;
use crate::document::{
    ArchiveEntry, EvidenceFiles, JsonDocumentError, PackageId, Record, RecordReader, Shasums,
    VersionDocument,
};
use crate::hash::{HashScheme, PackageHash};
use crate::store::provider_files::{ProviderFiles, is_flat};
use crate::store::{MirrorLayout, StoreError};
use crate::version::Version;

/// Even with many keys, a record is much smaller.
pub(super) const RECORD_CAP: u64 = 8 << 20;

/// A record and where it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FiledRecord {
    pub platform: Platform,
    pub form: RecordForm,
    pub record: Record,
}

/// How a version of this program writes records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecordForm {
    /// A directory for each version.
    Current,
    /// The records of all versions are beside each other.
    Flat,
    /// One document for all packages of a version, which the first versions wrote.
    Evidence,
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
                    let form = if is_flat(path) { RecordForm::Flat } else { RecordForm::Current };
                    let record = FiledRecord { platform, form, record };
                    found.records.entry(version).or_default().push(record);
                }
                Ok(None) => {}
                Err(error) => found.failures.push((version, error)),
            }
        }
        found.add_evidence(tree, files, &mut reader);
        found
    }

    /// Adds what earlier versions of this program wrote about packages without a record.
    fn add_evidence(
        &mut self,
        tree: &dyn FileTree,
        files: &ProviderFiles,
        reader: &mut RecordReader,
    ) {
        for version in files.evidence() {
            match evidence_of(tree, files.addr(), &version, reader) {
                Ok(records) => {
                    let of_version = self.records.entry(version).or_default();
                    let known: BTreeSet<_> =
                        of_version.iter().map(|it| it.platform.clone()).collect();
                    of_version
                        .extend(records.into_iter().filter(|it| !known.contains(&it.platform)));
                }
                Err(error) => self.failures.push((version, error)),
            }
        }
        self.records.retain(|_, records| !records.is_empty());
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

fn evidence_of(
    tree: &dyn FileTree,
    addr: &ProviderAddr,
    version: &Version,
    reader: &mut RecordReader,
) -> Result<Vec<FiledRecord>, StoreError> {
    let layout = MirrorLayout::new("");
    let path = layout.evidence(addr, version);
    let Some(evidence) = tree.read(&path, RECORD_CAP)? else {
        return Ok(Vec::new());
    };
    // An unreadable file is not an empty one: the evidence is deleted once it is recorded.
    let read =
        |path: &Path| Ok::<_, StoreError>(tree.read(path, Shasums::LARGEST)?.unwrap_or_default());
    let files = EvidenceFiles {
        evidence,
        shasums: read(&layout.shasums(addr, version))?,
        signature: read(&layout.signature(addr, version))?,
    };
    let bounded = |(platform, record): (_, Record)| Ok((platform, record.of_bounded_size()?));
    let records: Result<Vec<_>, _> =
        files.records(reader).and_then(|all| all.into_iter().map(bounded).collect());
    let records =
        records.map_err(|source| StoreError::Document { path: tree.place(&path), source })?;
    let document = tree.read(&layout.version_document(addr, version), RECORD_CAP);
    let document = document.ok().flatten().and_then(|it| VersionDocument::parse(&it).ok());
    let archives = document.map(|it| it.archives).unwrap_or_default();
    let located = |(platform, mut record): (Platform, Record)| {
        record.h1 = archives.get(&platform).and_then(|entry| h1_beside(entry, &record));
        FiledRecord { platform, form: RecordForm::Evidence, record }
    };
    Ok(records.into_iter().map(located).collect())
}

/// The `h1:` that an index lists together with the digest in the record.
fn h1_beside(entry: &ArchiveEntry, record: &Record) -> Option<PackageHash> {
    let mut hashes = entry.hashes.iter();
    let is_about_archive = entry.hashes.contains(&PackageHash::zh(record.sha256));
    hashes.find(|hash| is_about_archive && hash.scheme() == HashScheme::H1).cloned()
}

impl FiledRecord {
    /// The file with the record, relative to the mirror's root.
    pub(super) fn path(&self, addr: &ProviderAddr, version: &Version) -> PathBuf {
        let (layout, id) = (MirrorLayout::new(""), || self.id(addr, version));
        match self.form {
            RecordForm::Current => layout.record(&id(), self.record.sha256).into(),
            RecordForm::Flat => layout.flat_record(&id(), self.record.sha256).into(),
            RecordForm::Evidence => layout.evidence(addr, version).into(),
        }
    }

    pub fn id(&self, addr: &ProviderAddr, version: &Version) -> PackageId {
        PackageId { addr: addr.clone(), version: version.clone(), platform: self.platform.clone() }
    }
}
