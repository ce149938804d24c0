//! Verification of provider packages: signatures, archives, hashes, and the types that record what
//! was proved.
//!
//! A package enters as a [`FetchedPackage`] and leaves [`authenticate`] as a [`VerifiedPackage`];
//! stores accept nothing else. A package from a cache enters as an [`ArchiveClaim`]. All functions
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
pub use arriving::{Arrival, ArrivedContents, ArrivingArchive};
pub use authenticate::{Expectation, Mismatch, RegistryExpectation, Reported, authenticate};
pub use certificate::Unfit;
pub use directory::{UnpackedPackage, plugin_in};
pub use expired_keys::ExpiredKeys;
pub use h1::{DirectoryHashError, h1_of_directory, h1_of_zip};
pub use keyring::KeyTextError;
pub use module::{
    ChecksumSource, FormatChoice, ModuleArchiveError, ModuleChecksum, ModuleFilesError,
    ModuleFormat, ModuleHashes, ModuleLimits, ModuleTarget, are_within, check_placeable,
    check_size, digest_of_module, has_links, hash_of_module, pack_module, unpack_module,
};
pub use openpgp::{Expired, Signer, fingerprints, revoked_keys, verify_detached};
pub use plugin_name::is_plugin_name;
pub use recall::{
    ArchiveClaim, IntactArchive, KnownContents, RememberedProof, Scrutiny, seconds_since_1970,
};
pub use shasums_seal::{Enforcement, Revocations, SealedShasums, SigningPolicy};
pub use signature_error::SignatureError;
pub use unpack::{PackageContents, inspect, unpack};
pub use verified::{FetchedPackage, LockMatch, VerifiedPackage};
