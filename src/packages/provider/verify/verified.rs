//! Packages before and after verification, as two types.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use provender_foundation::address::PackageId;
use provender_foundation::archive::{
    ArchiveError, PackageContents, StreamedContents, ZipReader, hash_zip, inspect, unpack,
};
use provender_foundation::fs::ConfinedPath;
use provender_foundation::hash::{HashScheme, PackageHash, Sha256Digest};
use provender_protocols::signature::Verdict;
use serde::{Deserialize, Serialize};

/// An unchecked archive on disk. Its digest was computed during the download.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnverifiedPackage {
    /// The package that the archive claims to be.
    pub id: PackageId,
    /// The zip file, which must not change after it was hashed.
    pub path: PathBuf,
    /// The SHA-256 digest of the whole zip file.
    pub digest: Sha256Digest,
    /// The size of the zip file in bytes.
    pub size: u64,
}

/// An archive that passed every check that its source allows.
///
/// Only `authenticate` creates one, and `IntactArchive` for bytes that were authenticated earlier.
/// A store that takes this type therefore never gets unchecked bytes.
#[derive(Debug, Clone)]
pub struct VerifiedPackage {
    package: UnverifiedPackage,
    verdict: Verdict,
    h1_zip: OnceLock<PackageHash>,
    /// The `h1:` hashes, which are known from the cache, or once the archive has been read.
    content_hashes: OnceLock<ContentHashes>,
    streamed: Option<Arc<StreamedContents>>,
}

/// How a package compares with the hashes that a lock file has for it (facts/providers 3.12).
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LockMatch {
    /// At least one hash matches.
    Matches,
    /// The lock file has no hash of a known scheme.
    NothingToCompare,
    /// The lock file has hashes of known schemes, but none matches.
    Mismatch {
        /// The `zh:` and `h1:` hashes of the archive.
        got: Vec<PackageHash>,
    },
}

impl VerifiedPackage {
    /// Marks `package` as verified. Only `authenticate` and `IntactArchive` may call this.
    pub(super) fn new(
        package: UnverifiedPackage,
        verdict: Verdict,
        h1_zip: OnceLock<PackageHash>,
    ) -> Self {
        Self { package, verdict, h1_zip, content_hashes: OnceLock::new(), streamed: None }
    }

    /// Attaches the cached hashes of the same bytes for the same provider type.
    pub(crate) fn with_content_hashes(self, hashes: Option<ContentHashes>) -> Self {
        Self { content_hashes: hashes.map(OnceLock::from).unwrap_or_default(), ..self }
    }

    /// Attaches the contents that were read during the download.
    #[must_use]
    pub(crate) fn with_streamed(self, streamed: Option<StreamedContents>) -> Self {
        Self { streamed: streamed.map(Arc::new), ..self }
    }

    /// The hashes of an archive that [`unpack`] would accept. [`inspect`]s the archive unless they
    /// are cached.
    pub fn content_hashes_or_inspect(&self) -> Result<ContentHashes, ArchiveError> {
        match self.content_hashes.get() {
            Some(hashes) => Ok(hashes.clone()),
            None => Ok(ContentHashes::new(self.id().addr.ty(), &self.inspect()?)),
        }
    }

    /// Checks the records of the archive as [`unpack`] would, but reads no content.
    pub fn check_records(&self) -> Result<(), ArchiveError> {
        ZipReader::open_provider(self.path()).map(drop)
    }

    /// The provider, version and platform that the archive was verified for.
    pub fn id(&self) -> &PackageId {
        &self.package.id
    }

    pub(crate) fn path(&self) -> &Path {
        &self.package.path
    }

    /// The SHA-256 digest of the whole zip file.
    pub fn digest(&self) -> Sha256Digest {
        self.package.digest
    }

    /// The size of the zip file in bytes.
    pub fn size(&self) -> u64 {
        self.package.size
    }

    /// Whether a signature, only a checksum, or nothing authenticated the archive.
    pub fn verdict(&self) -> &Verdict {
        &self.verdict
    }

    /// The known hashes of the archive: always `zh:`, and `h1:` once it has been computed.
    pub fn hashes(&self) -> Vec<PackageHash> {
        let zh = PackageHash::zh(self.digest());
        std::iter::once(zh).chain(self.h1_zip.get().cloned()).collect()
    }

    /// [`inspect`]s the archive, unless that was done during the download, and keeps its hashes.
    pub fn inspect(&self) -> Result<PackageContents, ArchiveError> {
        let contents = match &self.streamed {
            Some(streamed) => streamed.contents().clone(),
            None => inspect(self.path(), self.id().addr.ty())?,
        };

        self.remember_hashes(&contents);
        Ok(contents)
    }

    /// [`unpack`]s the archive into an empty or missing directory, unless that was done during the
    /// download, and keeps its hashes.
    pub(crate) fn unpack(&self, dest: &ConfinedPath) -> Result<PackageContents, ArchiveError> {
        let streamed = match &self.streamed {
            Some(streamed) => streamed.move_to(dest)?,
            None => None,
        };
        let contents = match streamed {
            Some(contents) => contents.clone(),
            None => unpack(self.path(), dest, self.id().addr.ty())?,
        };

        // If the hashes came from the cache's record, this is the first read of the archive, so
        // compare them now.
        if self.content_hashes.get().is_some_and(|known| known.h1_zip != contents.h1_zip) {
            let source = io::Error::other("it has changed since it was verified");
            return Err(ArchiveError::Read { path: self.path().to_owned(), source });
        }

        self.remember_hashes(&contents);
        Ok(contents)
    }

    /// Compares the archive with the hashes that a lock file has for this version.
    pub fn matches_any(&self, locked: &[PackageHash]) -> Result<LockMatch, ArchiveError> {
        let zh = PackageHash::zh(self.digest());
        if locked.contains(&zh) {
            return Ok(LockMatch::Matches);
        }
        if locked.iter().all(|hash| hash.scheme() == HashScheme::Other) {
            return Ok(LockMatch::NothingToCompare);
        }

        let h1 = get_or_compute_h1(&self.h1_zip, self.path())?;
        if locked.contains(h1) {
            return Ok(LockMatch::Matches);
        }

        Ok(LockMatch::Mismatch { got: vec![zh, h1.clone()] })
    }

    fn remember_hashes(&self, contents: &PackageContents) {
        self.h1_zip.get_or_init(|| contents.h1_zip.clone());
        self.content_hashes.get_or_init(|| ContentHashes::new(self.id().addr.ty(), contents));
    }
}

/// The `h1:` hash in `cell`, which is computed from the zip at `path` if the cell is empty.
pub(crate) fn get_or_compute_h1<'c>(
    cell: &'c OnceLock<PackageHash>,
    path: &Path,
) -> Result<&'c PackageHash, ArchiveError> {
    if let Some(hash) = cell.get() {
        return Ok(hash);
    }

    let computed = hash_zip(path)?;
    Ok(cell.get_or_init(|| computed))
}

/// The `h1:` hashes of an archive whose contents were validated for one provider type.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContentHashes {
    /// The provider type, e.g. `aws`.
    pub(crate) ty: String,
    /// The hash of the archive's entries, including directories.
    pub h1_zip: PackageHash,
    /// The hash of the unpacked files.
    pub h1_directory: PackageHash,
}

impl ContentHashes {
    /// The hashes of contents that are valid for a provider of type `ty`.
    pub(crate) fn new(ty: &str, contents: &PackageContents) -> Self {
        Self {
            ty: ty.to_owned(),
            h1_zip: contents.h1_zip.clone(),
            h1_directory: contents.h1_directory.clone(),
        }
    }
}
