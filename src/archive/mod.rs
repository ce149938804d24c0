//! Zip and tar archives: reading them safely, unpacking them, and the `h1:` hash of their files.

mod content_writer;
mod error;
mod h1;
mod layout;
mod module;
mod plugin_name;
mod streaming;
#[cfg(test)]
mod tests;
mod unpack;
mod zip_extract;
mod zip_reader;

pub use error::ArchiveError;
pub(crate) use h1::DirectoryHashError;
pub use h1::{hash_directory, hash_zip};
pub use module::{ChecksumSource, ModuleChecksum, ModuleFormat, ModuleLimits, unpack_module};
pub(crate) use module::{
    ModuleArchiveError, ModuleFilesError, ModuleHashes, ModuleWriter, UrlFormat, check_installable,
    check_size, digest_module, has_symlinks, hash_module, is_within_limits, pack_module,
};
pub(crate) use plugin_name::is_plugin_name;
pub(crate) use streaming::{DownloadState, StreamedContents, StreamingArchive};
pub(crate) use unpack::PackageContents;
pub use unpack::{inspect, unpack};
