//! Computes the hashes of a stored package.

use std::path::Path;

use provender_foundation::archive::{PackageContents, inspect};
use provender_foundation::diagnostic::{Classify, Diagnostic, ErrorKind, with_causes};
use provender_foundation::fs::sha256_file;
use provender_foundation::hash::Sha256Digest;

pub(crate) struct ArchiveHashes {
    pub(crate) sha256: Sha256Digest,
    /// The hashes of a provider's files, or why the archive is not a valid package.
    pub(crate) contents: Option<Result<PackageContents, String>>,
}

impl ArchiveHashes {
    /// Reads the contents only if `provider_type` is given. An invalid archive is a result, and an
    /// unreadable one is an error. Blocks the thread.
    pub(crate) fn compute(path: &Path, provider_type: Option<&str>) -> Result<Self, Diagnostic> {
        let sha256 = sha256_file(path)?;
        let contents = match provider_type.map(|ty| inspect(path, ty)) {
            Some(Err(error)) if error.kind() != ErrorKind::Verification => {
                return Err(error.into());
            }
            contents => contents.map(|result| result.map_err(|error| with_causes(&error))),
        };

        Ok(Self { sha256, contents })
    }
}
