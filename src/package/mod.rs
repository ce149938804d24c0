//! Verification of provider packages: signatures, archives, hashes, and the types that record what
//! was proved.
//!
//! A package enters as a [`FetchedPackage`] and leaves [`authenticate`] as a [`VerifiedPackage`];
//! stores accept nothing else. A package from a cache enters as an [`CachedArchive`]. All functions
//! are synchronous and read whole packages, so call them on the blocking pool. Only this module
//! uses the `pgp`, `zip` and `tar` crates; it exposes none of their types. Module archives,
//! which are never signed, are unpacked by [`unpack_module`].

mod authenticate;
mod cached_archive;
mod published_hashes;
mod unpacked;
mod verified;

pub use authenticate::{
    AuthenticationError, PackageExpectation, RegistryExpectation, ReportedEntry, authenticate,
};
pub(crate) use cached_archive::{
    CachedArchive, CachedVerification, CheckLevel, ContentHashes, IntactArchive, unix_seconds,
};
pub(crate) use published_hashes::{PublishedHashes, SignerIdentity, TrustSource};
pub(crate) use unpacked::{UnpackedPackage, find_plugin};
pub use verified::FetchedPackage;
pub(crate) use verified::{LockMatch, VerifiedPackage};
