//! The format of an export: a tar file with `export.json`, `catalogs/NUMBER.json` and
//! `packages/SHA256`, and with `rules.json` if the source has recorded rules. The catalogs describe the whole source. An export that is based on a receipt
//! assumes that the importing mirror has the packages that they list and the file lacks.
//!
//! The file is untrusted. Its names never become paths: packages are found by their computed
//! digests. Each member is hashed again when it is read, because the file could change after its
//! digest was confirmed (promise 7).

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sha2::Digest;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay};
use provender_foundation::fs::{ConfinedPath, DiskError, Durability, TempFile, open_file};
use provender_foundation::hash::{Sha256Digest, Sha256Hasher};
use provender_foundation::json::JsonError;

use crate::catalog::{MAX_CATALOG_LEN, UPGRADE_HINT};
use crate::policy::MAX_RULES_LEN;
use crate::transfer::receipt::ReceiptLabel;
use crate::{Catalog, PackageFile, RecordedRules};

const FORMAT: u32 = 1;
/// The format of an export with rules, which a release that knows none must not import.
const FORMAT_WITH_RULES: u32 = 2;
const RULES: &str = "rules.json";
const MANIFEST: &str = "export.json";
const MAX_MANIFEST_LEN: u64 = 64 << 10;
const BUFFER_LEN: usize = 128 << 10;

/// The last member of the tar file, so that a truncated export is detected.
#[derive(Debug, Serialize, Deserialize)]
struct ExportManifest {
    format: u32,
    since: Option<ReceiptLabel>,
}

/// The format number of a manifest, which can be read even if the rest has an unknown format.
#[derive(Deserialize)]
struct ManifestHeader {
    format: u32,
}

/// Hashes the bytes that are read or written.
struct HashingStream<T> {
    inner: T,
    hasher: Sha256Hasher,
}

/// Writes an export to a temporary file, which becomes `target` when it is complete. Blocks the
/// thread.
pub(super) struct ExportWriter {
    target: ConfinedPath,
    tar: tar::Builder<BufWriter<HashingStream<TempFile>>>,
    catalogs: usize,
    format: u32,
}

/// An export whose members were found and hashed.
pub(crate) struct ExportFile {
    path: PathBuf,
    /// The SHA-256 of the whole file.
    pub(super) digest: Sha256Digest,
    members: ExportMembers,
}

#[derive(Debug, Default)]
struct ExportMembers {
    since: Option<ReceiptLabel>,
    catalogs: Vec<TarMember>,
    rules: Option<TarMember>,
    packages: BTreeMap<Sha256Digest, TarMember>,
}

#[derive(Debug, Clone, Copy)]
struct TarMember {
    offset: u64,
    size: u64,
    sha256: Sha256Digest,
}

impl ExportWriter {
    pub(super) fn create(target: ConfinedPath) -> Result<Self, DiskError> {
        let file = HashingStream::new(TempFile::create_beside(&target)?);
        let tar = tar::Builder::new(BufWriter::with_capacity(BUFFER_LEN, file));
        Ok(Self { target, tar, catalogs: 0, format: FORMAT })
    }

    pub(super) fn add_catalog(&mut self, catalog: &Catalog) -> Result<(), DiskError> {
        self.catalogs += 1;
        let bytes = catalog.render();
        self.add(&format!("catalogs/{}.json", self.catalogs), bytes.len() as u64, &*bytes)
    }

    pub(super) fn add_rules(&mut self, rules: &RecordedRules) -> Result<(), DiskError> {
        self.format = FORMAT_WITH_RULES;
        let bytes = rules.render();
        self.add(RULES, bytes.len() as u64, &*bytes)
    }

    pub(super) fn add_package(
        &mut self,
        sha256: Sha256Digest,
        path: &Path,
    ) -> Result<(), DiskError> {
        let file = open_file(path).map_err(DiskError::wrap("read", path))?;
        self.add(&format!("packages/{sha256}"), file.limit(), file)
    }

    /// Moves the file into place, and returns its digest.
    pub(super) fn finish(mut self, since: Option<ReceiptLabel>) -> Result<Sha256Digest, DiskError> {
        let manifest = serde_json::to_vec(&ExportManifest { format: self.format, since });
        let manifest = manifest.expect("texts and numbers make JSON");
        self.add(MANIFEST, manifest.len() as u64, &*manifest)?;

        let file = self.tar.into_inner().and_then(|writer| Ok(writer.into_inner()?));
        let file = file.map_err(DiskError::wrap("write", self.target.unchecked()))?;

        let digest = file.digest();
        file.inner.persist(&self.target, Durability::Synced)?;
        Ok(digest)
    }

    fn add(&mut self, name: &str, size: u64, content: impl Read) -> Result<(), DiskError> {
        let mut header = tar::Header::new_gnu();
        header.set_size(size);
        header.set_mode(0o644);

        let added = self.tar.append_data(&mut header, name, content);
        added.map_err(DiskError::wrap("write", self.target.unchecked()))
    }
}

impl ExportFile {
    /// Reads the whole file. Blocks the thread.
    ///
    /// Fails with kind `Verification` if it does not have the `expected` digest, or is not a
    /// complete export.
    pub(crate) fn open(path: &Path, expected: Option<Sha256Digest>) -> Result<Self, Diagnostic> {
        let file = open_file(path).map_err(DiskError::wrap("read", path))?;
        let mut reader = BufReader::with_capacity(BUFFER_LEN, HashingStream::new(file));
        let members = ExportMembers::scan(&mut reader);
        io::copy(&mut reader, &mut io::sink()).map_err(DiskError::wrap("read", path))?;

        let digest = reader.get_ref().digest();
        if let Some(expected) = expected.filter(|expected| *expected != digest) {
            let path = path.user_display();
            return Err(ErrorKind::Verification
                .error(format!("`{path}` has the digest sha256:{digest}, not sha256:{expected}"))
                .hint("the file was damaged or changed, or the digest is that of another export"));
        }

        let members = members.map_err(|error| damaged(path).caused_by(&error))?;
        let members = members.ok_or_else(|| newer_format(path))?;
        Ok(Self { path: path.to_owned(), digest, members })
    }

    /// The receipt that the export is based on, if any.
    pub(super) fn receipt(&self) -> Option<&ReceiptLabel> {
        self.members.since.as_ref()
    }

    /// Whether the export leaves out a package of its catalogs because of its receipt.
    pub(super) fn omits(&self, file: &PackageFile) -> bool {
        self.receipt().is_some() && !self.members.packages.contains_key(&file.sha256)
    }

    /// The number of catalogs.
    pub(crate) fn count_catalogs(&self) -> usize {
        self.members.catalogs.len()
    }

    /// Reads one of the catalogs. Blocks the thread.
    pub(crate) fn catalog(&self, index: usize) -> Result<Catalog, Diagnostic> {
        self.parse(self.members.catalogs[index], Catalog::parse)
    }

    /// Reads the rules of the source. Blocks the thread.
    pub(super) fn rules(&self) -> Result<RecordedRules, Diagnostic> {
        let Some(member) = self.members.rules else { return Ok(RecordedRules::default()) };
        self.parse(member, RecordedRules::parse)
    }

    fn parse<T>(
        &self,
        member: TarMember,
        parse: fn(&[u8]) -> Result<T, JsonError>,
    ) -> Result<T, Diagnostic> {
        let mut bytes = Vec::with_capacity(usize::try_from(member.size).unwrap_or_default());
        self.copy(member, &mut bytes)?;

        match parse(&bytes) {
            Ok(document) => Ok(document),
            Err(JsonError::FormatVersion { .. }) => Err(newer_format(&self.path)),
            Err(error) => Err(damaged(&self.path).caused_by(&error)),
        }
    }

    /// Writes the package with this digest and size to `to`. Blocks the thread.
    pub(super) fn copy_package(
        &self,
        sha256: Sha256Digest,
        size: u64,
        to: &File,
    ) -> Result<(), Diagnostic> {
        let member = self.members.packages.get(&sha256).filter(|member| member.size == size);
        self.copy(*member.ok_or_else(|| damaged(&self.path))?, to)
    }

    fn copy(&self, member: TarMember, to: impl Write) -> Result<(), Diagnostic> {
        let mut to = HashingStream::new(to);
        let copied = open_file(&self.path).and_then(|file| {
            let mut file = file.into_inner();
            file.seek(SeekFrom::Start(member.offset))?;
            io::copy(&mut BufReader::with_capacity(BUFFER_LEN, file.take(member.size)), &mut to)
        });
        copied.map_err(DiskError::wrap("copy a package from", &self.path))?;

        if to.digest() == member.sha256 { Ok(()) } else { Err(damaged(&self.path)) }
    }
}

fn damaged(path: &Path) -> Diagnostic {
    ErrorKind::Verification
        .error(format!("`{}` is damaged, or is not an export", path.user_display()))
        .hint("copy it again, or write another one with `provender mirror export`")
}

fn newer_format(path: &Path) -> Diagnostic {
    ErrorKind::Local
        .error(format!("`{}` needs a newer version of `provender`", path.user_display()))
        .hint(UPGRADE_HINT)
}

impl ExportMembers {
    /// Locates and hashes the members of the tar file. `None` for an export of another format.
    fn scan(reader: impl Read) -> io::Result<Option<Self>> {
        let mut members = Self::default();
        // Report an invalid member only after reading the manifest, because it may be valid in a
        // newer format.
        let mut invalid = None;

        // Read raw entries. Otherwise `tar` would load names from extension headers without a
        // limit, and could exhaust memory (promise 8).
        for entry in tar::Archive::new(reader).entries()?.raw(true) {
            let mut entry = entry?;
            let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
            if name == MANIFEST {
                let mut bytes = Vec::new();
                entry.take(MAX_MANIFEST_LEN).read_to_end(&mut bytes)?;
                let ManifestHeader { format } = serde_json::from_slice(&bytes)?;
                if ![FORMAT, FORMAT_WITH_RULES].contains(&format) {
                    return Ok(None);
                }

                let ExportManifest { since, .. } = serde_json::from_slice(&bytes)?;
                return invalid.map_or(Ok(Some(Self { since, ..members })), Err);
            }

            let mut hashing = HashingStream::new(io::sink());
            let size = io::copy(&mut entry, &mut hashing)?;
            let member =
                TarMember { offset: entry.raw_file_position(), size, sha256: hashing.digest() };

            if name == format!("packages/{}", member.sha256) {
                members.packages.insert(member.sha256, member);
            } else if name.starts_with("catalogs/") && size <= MAX_CATALOG_LEN {
                members.catalogs.push(member);
            } else if name == RULES && size <= MAX_RULES_LEN {
                members.rules = Some(member);
            } else if invalid.is_none() {
                invalid = Some(io::Error::other(format!("`{}` is invalid", name.escape_debug())));
            }
        }

        Err(invalid.unwrap_or_else(|| io::Error::other("it ends too early")))
    }
}

impl<T> HashingStream<T> {
    fn new(inner: T) -> Self {
        Self { inner, hasher: Sha256Hasher::new() }
    }

    fn digest(&self) -> Sha256Digest {
        Sha256Digest(self.hasher.clone().finalize().into())
    }
}

impl<R: Read> Read for HashingStream<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.inner.read(buffer)?;
        self.hasher.update(&buffer[..len]);
        Ok(len)
    }
}

impl<W: Write> Write for HashingStream<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let len = self.inner.write(bytes)?;
        self.hasher.update(&bytes[..len]);
        Ok(len)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The tar header of a member with `size` bytes.
    fn member_header(name: &str, size: u64) -> tar::Header {
        let mut header = tar::Header::new_gnu();
        header.set_path(name).unwrap();
        header.set_size(size);
        header.set_cksum();
        header
    }

    #[test]
    fn member_that_changes_after_the_digest_was_computed_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("export.tar");
        let write = |catalog: &str| {
            let mut tar = tar::Builder::new(File::create(&path).unwrap());
            for (name, text) in [("catalogs/1.json", catalog), (MANIFEST, r#"{"format":1}"#)] {
                tar.append(&member_header(name, text.len() as u64), text.as_bytes()).unwrap();
            }
            tar.finish().unwrap();
        };

        write("good");
        let export = ExportFile::open(&path, None).unwrap();
        let member = export.members.catalogs[0];
        export.copy(member, io::sink()).unwrap();

        write("evil");
        let error = export.copy(member, io::sink()).unwrap_err();
        assert!(error.to_string().contains("is damaged"), "{error}");
    }

    #[test]
    fn catalog_above_the_size_limit_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("export.tar");
        let mut file = File::create(&path).unwrap();
        file.write_all(member_header("catalogs/1.json", MAX_CATALOG_LEN + 1).as_bytes()).unwrap();
        // The zeros of a sparse file are both the catalog and the end of the archive.
        file.set_len(MAX_CATALOG_LEN + 2048).unwrap();

        let error = ExportMembers::scan(File::open(&path).unwrap()).unwrap_err();

        assert_eq!(error.to_string(), "`catalogs/1.json` is invalid");
    }
}
