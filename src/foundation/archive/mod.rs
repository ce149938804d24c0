//! Zip and tar archives: reads them safely, unpacks them, and computes the hashes of their files.
//!
//! - Provider packages: [`unpack()`] and [`inspect`] in `unpack`, on top of `zip_reader` and
//!   `layout`.
//!   `streaming` does the same during a download.
//! - The `h1:` hash of a provider: [`hash_zip`] and [`hash_directory`] in `h1`.
//! - Module packages: `module` unpacks and packs them, and checks `checksum=`.
//! - The hash of a module: `hash_module` in `module/hash.rs`.
//!
//! The hashes as values are in `crate::hash`. Everything here blocks.

mod archive_bytes;
mod content_writer;
mod h1;
mod layout;
mod module;
mod streaming;
#[cfg(test)]
mod tests;
mod unpack;
mod zip_extract;
mod zip_reader;
mod zip_records;

use std::io;
use std::path::PathBuf;

use crate::diagnostic::{Classification, Classify, ErrorKind, UserDisplay};
use crate::fs::{self, UnsafePathReason};

pub use archive_bytes::DownloadState;
pub use h1::{DirectoryHashError, hash_directory, hash_zip};
pub use layout::is_plugin_name;
pub use module::{
    ChecksumSource, FileChanges, FileList, HiddenFiles, ModuleArchiveError, ModuleChecksum,
    ModuleFilesError, ModuleFormat, ModuleHashError, ModuleHashes, ModuleLimits, ModuleWriter,
    PackedFiles, PackedModes, SkippedEntries, UrlFormat, check_hash_coverage, check_installable,
    check_size, digest_module, hash_installable, hash_module, is_visible_copy, is_within_limits,
    pack_module, unpack_module,
};
pub use streaming::{StreamedContents, StreamingArchive};
pub use unpack::{PackageContents, inspect, unpack};
pub use zip_reader::{ZipEntry, ZipReader};

/// Why an archive cannot be hashed, inspected or unpacked. Entry names are escaped and shortened.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    #[error("cannot read `{}`", path.user_display())]
    Read { path: PathBuf, source: io::Error },
    #[error("cannot write `{}`", path.user_display())]
    Write { path: PathBuf, source: io::Error },
    #[error("`{}` is not empty", path.user_display())]
    DestinationNotEmpty { path: PathBuf },
    /// The file is not a zip archive, is truncated, or contradicts itself.
    #[error("the archive is not a valid zip file")]
    InvalidZip { path: PathBuf, source: Box<dyn std::error::Error + Send + Sync> },
    /// The tools could unpack other files from the archive than we do (promise 3).
    #[error("the archive is not a valid zip file")]
    AmbiguousZip(#[from] ZipAmbiguity),
    #[error("the archive is empty")]
    Empty,
    /// The number of entries, including their parent directories, exceeds the limit.
    #[error("the archive has more than {limit} files and directories")]
    TooManyEntries { limit: u64 },
    #[error("the entry names and comments of the archive exceed {limit} bytes in total")]
    MetadataTooLarge { limit: usize },
    #[error("the archive declares more than {limit} bytes of content")]
    TooLarge { limit: u64 },
    #[error("the content of entry `{entry}` overlaps that of another entry")]
    Overlap { entry: String },
    #[error("entry `{entry}` is encrypted")]
    Encrypted { entry: String },
    #[error("entry `{entry}` uses the unsupported compression method {method}")]
    UnsupportedMethod { entry: String, method: u16 },
    #[error("the content of entry `{entry}` is damaged")]
    CorruptEntry { entry: String, source: io::Error },
    #[error("entry `{entry}` declares {declared} bytes but has {}", describe_size(*got, *declared))]
    SizeMismatch {
        entry: String,
        /// Bytes read. Reading stops one byte after the declared size.
        got: u64,
        declared: u64,
    },
    #[error("entry `{entry}` has CRC-32 {got:08x}, expected {declared:08x}")]
    ChecksumMismatch { entry: String, got: u32, declared: u32 },
    #[error("the name of entry `{entry}` {problem}")]
    UnsafeName { entry: String, problem: UnsafePathReason },
    #[error("the archive has `{path}` both as a file and as a directory")]
    Collision { path: String },
    #[error("the archive has no executable named `terraform-provider-{ty}`")]
    NoExecutable { ty: String },
}

/// The rule that an archive breaks if programs may read different files from it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ZipAmbiguity {
    #[error("its central directory does not match its last end record")]
    MisplacedDirectory,
    #[error("its zip64 locator does not name disk 0 of 1")]
    LocatorDisks,
    #[error("its zip64 locator does not point to the record directly before it")]
    LocatorOffset,
    #[error("its end record has placeholders, but none for the total count or the offset")]
    Placeholders,
    #[error("its zip64 end record contradicts its plain end record")]
    ContradictoryEnd,
    #[error("the zip64 field of entry `{entry}` is missing or contradicts its header")]
    ContradictoryField { entry: String },
    #[error("entry `{entry}` has more than one zip64 field")]
    RepeatedField { entry: String },
    #[error("entry `{entry}` is a directory, but its size is not 0")]
    DirectoryWithContent { entry: String },
    #[error("the entries `{first}` and `{second}` unpack to the same file")]
    AliasedFile { first: String, second: String },
}

impl Classify for ArchiveError {
    fn classify(&self) -> Classification {
        match self {
            Self::Read { source, .. } | Self::Write { source, .. } => {
                ErrorKind::Local.hints(fs::io_error_hint(source))
            }
            Self::DestinationNotEmpty { .. } => ErrorKind::Local.into(),
            Self::AmbiguousZip(_) => ErrorKind::Verification
                .hint("programs may unpack different files from this archive; ask its source to pack it again, for example with `zip -r`"),
            Self::InvalidZip { .. }
            | Self::Empty
            | Self::TooManyEntries { .. }
            | Self::MetadataTooLarge { .. }
            | Self::TooLarge { .. }
            | Self::Overlap { .. }
            | Self::Encrypted { .. }
            | Self::UnsupportedMethod { .. }
            | Self::CorruptEntry { .. }
            | Self::SizeMismatch { .. }
            | Self::ChecksumMismatch { .. }
            | Self::UnsafeName { .. }
            | Self::Collision { .. }
            | Self::NoExecutable { .. } => ErrorKind::Verification
                .hint("do not use this package: it was published broken or damaged in storage; report it to its source"),
        }
    }
}

fn describe_size(got: u64, declared: u64) -> String {
    if got > declared { "more".to_owned() } else { got.to_string() }
}

/// Escapes a name from an archive for messages and cuts it after 100 characters.
fn display_name(name: &[u8]) -> String {
    const MAX_CHARS: usize = 100;

    let text = String::from_utf8_lossy(name);
    let mut escaped: String = text.chars().take(MAX_CHARS).flat_map(char::escape_debug).collect();
    if text.chars().nth(MAX_CHARS).is_some() {
        escaped.push('…');
    }
    escaped
}
