//! Verification of provider packages, and the types that record its result.
//!
//! A download is an [`UnverifiedPackage`], and [`authenticate()`] turns it into a
//! `VerifiedPackage`; caches and mirrors accept nothing else. `cached_archive` does the same for an
//! archive in the cache, and `unpacked` handles a directory in a filesystem mirror.
//! `published_hashes` holds the hashes that may be locked with a package.
//!
//! All functions are synchronous and may read whole packages, so call them on the blocking pool.

mod authenticate;
mod cached_archive;
mod published_hashes;
mod unpacked;
mod verified;

pub(crate) use authenticate::authenticate_with_h1;
pub use authenticate::{
    AuthenticationError, PackageExpectation, RegistryExpectation, ReportedEntry, authenticate,
};
pub(crate) use cached_archive::{
    CachedArchive, CachedVerification, CheckLevel, IntactArchive, unix_seconds,
};
pub(crate) use published_hashes::ChecksumFiles;
pub use published_hashes::{PublishedHashes, SignerIdentity, TrustSource};
pub use unpacked::UnpackedPackage;
pub(crate) use unpacked::find_plugin;
pub use verified::{ContentHashes, LockMatch, UnverifiedPackage, VerifiedPackage};
