//! The two `h1:` hashes of a provider archive.

use serde::{Deserialize, Serialize};

use provender_foundation::archive::PackageContents;
use provender_foundation::hash::PackageHash;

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
