//! Verification of provider packages: signatures, archives, hashes, and the types that record what
//! was proved.
//!
//! A package enters as a [`FetchedPackage`] and leaves [`authenticate`] as a [`VerifiedPackage`];
//! stores accept nothing else. A package from a cache enters as an [`CachedArchive`]. All functions
//! are synchronous and read whole packages, so call them on the blocking pool. Only this module
//! uses the `pgp`, `zip` and `tar` crates; it exposes none of their types. Module archives,
//! which are never signed, are unpacked by [`unpack_module`].

mod archive;
mod archive_error;
#[cfg(test)]
mod archive_tests;
mod archive_walk;
mod arriving;
mod authenticate;
mod certificate;
mod content_sink;
mod directory;
mod effort;
mod expired_keys;
mod h1;
mod keyring;
mod layout;
mod module;
mod openpgp;
#[cfg(test)]
mod openpgp_tests;
mod plugin_name;
mod recall;
mod shasums_seal;
mod signature_error;
mod signature_facts;
mod unpack;
mod verified;

pub use archive_error::ArchiveError;
pub use arriving::{DownloadState, StreamedContents, StreamingArchive};
pub use authenticate::{
    AuthenticationError, PackageExpectation, RegistryExpectation, ReportedEntry, authenticate,
};
pub use certificate::InvalidKeyReason;
pub use directory::{UnpackedPackage, find_plugin};
pub use expired_keys::ExpiredKeyPolicy;
pub use h1::{DirectoryHashError, hash_directory, hash_zip};
pub use keyring::KeyParseError;
pub use module::{
    ChecksumSource, ModuleArchiveError, ModuleChecksum, ModuleFilesError, ModuleFormat,
    ModuleHashes, ModuleLimits, ModuleWriter, UrlFormat, check_installable, check_size,
    digest_module, has_symlinks, hash_module, is_within_limits, pack_module, unpack_module,
};
pub use openpgp::{KeyExpiry, Signer, fingerprints, revoked_keys, verify_detached};
pub use plugin_name::is_plugin_name;
pub use recall::{
    CachedArchive, CachedVerification, CheckLevel, ContentHashes, IntactArchive, unix_seconds,
};
pub use shasums_seal::{GpgEnforcement, RevokedKeys, SigningPolicy, VerifiedChecksums};
pub use signature_error::SignatureError;
pub use unpack::{PackageContents, inspect, unpack};
pub use verified::{FetchedPackage, LockMatch, VerifiedPackage};
