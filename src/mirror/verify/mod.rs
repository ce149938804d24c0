//! `verify` for mirrors: a directory by itself, and lock files against a mirror.

mod checks;
mod checksums;
mod directory;
mod fix;
mod hashes;
mod index_checks;
mod index_files;
mod lock_files;
mod locked_modules;
mod modules;
mod signature_findings;
mod state;
mod unpublished_hashes;

pub(crate) use directory::VerifyMirrorError;
pub use directory::{VerifyMirrorRequest, verify_mirror};
pub(crate) use fix::{FixMirrorRequest, MissingPackages, fix_mirror};
pub use hashes::ArchiveHashCache;
pub(crate) use lock_files::{MirrorToVerify, verify_mirrored};
