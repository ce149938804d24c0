//! Module packages, which are archives without a signature: how they are unpacked, packed and hashed.

mod checksum;
mod error;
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
mod zip;

pub use checksum::{ChecksumSource, ModuleChecksum};
pub(crate) use error::ModuleArchiveError;
pub(crate) use files::{ModuleFilesError, check_installable, check_size, is_within_limits};
pub use format::ModuleFormat;
pub(crate) use format::UrlFormat;
pub(crate) use hash::{ModuleHashes, digest_module, has_symlinks, hash_module};
pub(crate) use pack::pack_module;
pub use unpack::{ModuleLimits, unpack_module};
pub(crate) use writer::ModuleWriter;
