//! Module packages, which have no signature: unpacking, packing and hashing.
//!
//! - `unpack` extracts an archive with `tar` or `zip` through `writer`, within `limits`.
//! - `pack` creates the zip archive for a mirror.
//! - `hash` computes the hash in the module lock, with `files` and `line_endings`.
//! - `file_list` finds the files in which an installed package differs from that hash.
//! - `format` and `checksum` interpret the extension, `archive=` and `checksum=` of a source.

mod checksum;
mod error;
mod file_list;
mod files;
mod format;
mod hash;
mod limits;
mod line_endings;
mod pack;
mod tar;
#[cfg(test)]
mod tests;
mod unpack;
mod writer;
mod zip;

pub use checksum::{ChecksumSource, ModuleChecksum};
pub use error::ModuleArchiveError;
pub use file_list::{FileChanges, FileList, HiddenFiles};
pub use files::{ModuleFilesError, check_installable, check_size, is_within_limits};
pub use format::{ModuleFormat, UrlFormat};
pub use hash::{
    ModuleHashError, ModuleHashes, check_hash_coverage, digest_module, hash_installable,
    hash_module, is_visible_copy,
};
pub use limits::ModuleLimits;
pub use pack::{PackedFiles, pack_module};
pub use unpack::{SkippedEntries, unpack_module};
pub use writer::ModuleWriter;
