//! Module packages, which are archives without a signature: how they are unpacked, packed and hashed.

mod archive;
mod archive_error;
#[cfg(test)]
mod archive_tests;
mod checksum;
mod files;
mod format;
mod hash;
mod line_ends;
mod pack;
mod tar;
mod target;
mod zip;

pub use archive::{ModuleLimits, unpack_module};
pub use archive_error::ModuleArchiveError;
pub use checksum::{ChecksumSource, ModuleChecksum};
pub use files::{ModuleFilesError, check_installable, check_size, is_within_limits};
pub use format::{ModuleFormat, UrlFormat};
pub use hash::{ModuleHashes, digest_module, has_symlinks, hash_module};
pub use pack::pack_module;
pub use target::ModuleWriter;
