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
mod error;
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

pub use archive_bytes::DownloadState;
pub use error::{ArchiveError, ZipAmbiguity};
pub use h1::{DirectoryHashError, hash_directory, hash_zip};
pub use layout::is_plugin_name;
pub use module::{
    ChecksumSource, FileChanges, FileList, HiddenFiles, ModuleArchiveError, ModuleChecksum,
    ModuleFilesError, ModuleFormat, ModuleHashError, ModuleHashes, ModuleLimits, ModuleWriter,
    PackedFiles, SkippedEntries, UrlFormat, check_hash_coverage, check_installable, check_size,
    digest_module, hash_installable, hash_module, is_visible_copy, is_within_limits, pack_module,
    unpack_module,
};
pub use streaming::{StreamedContents, StreamingArchive};
pub use unpack::{PackageContents, inspect, unpack};
pub use zip_reader::{ZipEntry, ZipReader};
