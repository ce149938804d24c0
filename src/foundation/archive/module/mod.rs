//! Module packages, which have no signature: unpacking, packing and hashing.
//!
//! - `unpack` extracts an archive through `writer`, within the limits of `files`; `tar` reads that
//!   format.
//! - `format` finds the format of an archive in its URL.
//! - `pack` creates the zip archive for a mirror.
//! - `hash` computes the hash in the module lock, with `files` and `line_endings`.
//! - `file_list` finds the files in which an installed package differs from that hash.
//! - `checksum` interprets the `checksum=` of a source.

mod checksum;
mod file_list;
mod files;
mod format;
mod hash;
mod line_endings;
mod pack;
mod tar;
#[cfg(test)]
mod tests;
mod unpack;
mod writer;

use std::io;

use crate::archive::ArchiveError;
use crate::diagnostic::{Classification, Classify, ErrorKind};
use crate::fs::DiskError;

pub use checksum::{ChecksumSource, ModuleChecksum};
pub use file_list::{FileChanges, FileList, HiddenFiles};
pub use files::{ModuleFilesError, ModuleLimits, check_installable, check_size, is_within_limits};
pub use format::{ModuleFormat, UrlFormat};
pub use hash::{
    ModuleHashError, ModuleHashes, check_hash_coverage, digest_module, hash_installable,
    hash_module, is_visible_copy,
};
pub use pack::{PackedFiles, PackedModes, pack_module};
pub use unpack::{SkippedEntries, unpack_module};
pub use writer::ModuleWriter;

/// Why a module archive cannot be unpacked. Entry names are escaped and shortened.
#[derive(Debug, thiserror::Error)]
pub enum ModuleArchiveError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error("the archive is not a valid {format} file")]
    Corrupt { format: ModuleFormat, source: io::Error },
    #[error(transparent)]
    Zip(#[from] ArchiveError),
    #[error("the package has no files")]
    Empty,
    #[error("the name of entry `{entry}` {problem}")]
    InvalidName {
        entry: String,
        /// Completes the sentence "the name of entry `x` …".
        problem: String,
    },
    #[error("entry `{entry}` is not a file, directory or link")]
    UnsupportedEntryType { entry: String },
    #[error("the archive has an extended header that is too large or not supported")]
    UnsupportedExtendedHeader,
    #[error("the archive has a header that programs read in different ways")]
    AmbiguousHeader,
    #[error("the package has more than {limit} bytes")]
    TooLarge { limit: u64 },
    /// The number of entries, including their parent directories, exceeds the limit.
    #[error("the package has more than {limit} files and directories")]
    TooManyEntries { limit: usize },
}

impl Classify for ModuleArchiveError {
    fn classify(&self) -> Classification {
        match self {
            Self::Disk(error) => error.classify(),
            Self::Zip(error) => error.classify(),
            Self::Corrupt { format, .. } => ErrorKind::Verification.hint(format!(
                "if the archive has a format other than `{format}`, add `?archive=FORMAT` to the module source"
            )),
            Self::AmbiguousHeader => ErrorKind::Verification.hint("if this is your module, pack it again with `tar` or `git archive`"),
            Self::Empty
            | Self::InvalidName { .. }
            | Self::UnsupportedEntryType { .. }
            | Self::UnsupportedExtendedHeader
            | Self::TooLarge { .. }
            | Self::TooManyEntries { .. } => ErrorKind::Verification.into(),
        }
    }
}
