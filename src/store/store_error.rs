//! Errors from stores.

use std::path::PathBuf;

use crate::disk::DiskError;
use crate::document::{JsonError, KnownSignersError, PackageId};
use crate::failure::{Classification, Classify, ExitCode};
use crate::hash::Sha256Digest;
use crate::package::{ArchiveError, DirectoryHashError};

#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    #[error(transparent)]
    DirectoryHash(#[from] DirectoryHashError),
    /// A JSON document of the mirror is invalid.
    #[error("cannot use `{}`", path.display())]
    Document {
        path: PathBuf,
        #[source]
        source: JsonError,
    },
    /// The list of signers is invalid.
    #[error("cannot use the list of signing keys `{}`", path.display())]
    SignerList {
        path: PathBuf,
        #[source]
        source: KnownSignersError,
    },
    /// A version on offer differs from the mirrored one.
    #[error("{}", replacement(filename, got.as_ref(), expected))]
    Replaced {
        /// The registry's name for the file.
        filename: String,
        /// The digest that the source announces; `None` if it no longer lists the file.
        got: Option<Sha256Digest>,
        /// The digest in the records or in their signed document.
        expected: Sha256Digest,
    },
    /// An archive that another program put into the mirror is not the one of its source.
    #[error(
        "the mirror has another archive for {id}: its SHA-256 is `{got}`, but the source announces `{expected}`"
    )]
    OtherArchive { id: Box<PackageId>, got: Sha256Digest, expected: Sha256Digest },
    /// The views would not list a package that clients see.
    #[error(
        "clients do not see new packages of `{}` yet, because nothing proves {id}, which the mirror lists",
        id.addr
    )]
    Undecided { id: Box<PackageId> },
    /// The signed document looks like a web page, and a mirror may be served to browsers.
    #[error(
        "the SHA256SUMS document of {0} contains `<`, so a web server could serve it as a page"
    )]
    Page(Box<PackageId>),
    #[error(
        "the package has to be stored unpacked, but a web server could show or run its file `{name}`"
    )]
    UnpackedPage { name: String },
    #[error("the version ends with `.json`, so it would take the name of a document in the mirror")]
    VersionLikeDocument,
    #[error("the name of the package is too long for the files of a mirror")]
    LongName,
    #[error(
        "the path of the module in its package is too long, or has characters that a web server cannot serve"
    )]
    ModuleLocation,
    /// The mirror has a second copy of a package, under an equivalent name.
    #[error("{id} also exists in `{}`, from which `terraform` and `tofu` may install it", path.display())]
    SecondPlace { id: Box<PackageId>, path: PathBuf },
}

fn replacement(filename: &str, got: Option<&Sha256Digest>, expected: &Sha256Digest) -> String {
    let expected = format!("the mirror's records have `{expected}` for `{filename}`");
    match got {
        Some(got) => format!("the source announces SHA-256 `{got}`, but {expected}"),
        None => format!("the source no longer lists the file, but {expected}"),
    }
}

impl StoreError {
    /// Whether a file or directory cannot be read or written, and the package itself is fine.
    pub fn is_about_disk(&self) -> bool {
        match self {
            Self::Disk(_) => true,
            Self::Archive(error) => matches!(error, ArchiveError::Write { .. }),
            Self::DirectoryHash(_)
            | Self::Document { .. }
            | Self::SignerList { .. }
            | Self::Replaced { .. }
            | Self::OtherArchive { .. }
            | Self::Undecided { .. }
            | Self::Page(_)
            | Self::UnpackedPage { .. }
            | Self::VersionLikeDocument
            | Self::LongName
            | Self::ModuleLocation
            | Self::SecondPlace { .. } => false,
        }
    }
}

impl Classify for StoreError {
    fn classify(&self) -> Classification {
        match self {
            Self::Disk(source) => source.classify(),
            Self::Archive(source) => source.classify(),
            Self::DirectoryHash(source) => source.classify(),
            Self::Document { path, .. } => ExitCode::Local.hint(format!(
                "unless another program needs it, delete `{}` and run the command again to recreate it",
                path.display()
            )),
            Self::SignerList { path, .. } => ExitCode::Local.hint(format!(
                "fix the line; without `{}`, the first keys that are seen would be trusted",
                path.display()
            )),
            Self::ModuleLocation => {
                ExitCode::Verification.hint("report it to the module's publisher; if it came from another mirror, verify that one")
            }
            Self::OtherArchive { .. } => ExitCode::Verification
                .hint("find out where it comes from; `--check` replaces it with the one of the source"),
            Self::Undecided { .. } => ExitCode::Verification.hint(
                "run the command again once the registry has an answer; if it has withdrawn the package, delete the archive",
            ),
            Self::UnpackedPage { .. } => ExitCode::Verification
                .hint("choose a version without upper-case letters, or mirror it to a bucket"),
            Self::VersionLikeDocument | Self::LongName => ExitCode::Verification.hint("choose another version"),
            Self::Page(_) => ExitCode::Verification.hint("report it to the provider's publisher"),
            Self::SecondPlace { path, .. } => {
                ExitCode::Verification.hint(format!("delete `{}`", path.display()))
            }
            Self::Replaced { .. } => ExitCode::Verification
                .hint("the release was replaced: ask the publisher why, then delete its files in `records` and mirror it again, or restore the old package from a backup"),
        }
    }
}
