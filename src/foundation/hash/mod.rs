//! Hashes as values: [`PackageHash`] for the `h1:` and `zh:` hashes of providers (facts/providers
//! 4.1 to 4.3), `ModuleHash` for modules, [`Sha256Digest`], and commit ids. [`Sha256Hasher`]
//! computes digests.
//!
//! This module does not read files. `archive` hashes providers in `h1.rs` and modules in
//! `module/hash.rs`; `fs` computes the digests of files.

mod digest;
mod package_hash;
mod package_identity;

pub use digest::{Sha256Digest, Sha256Hasher};
pub use package_hash::{HashScheme, ModuleHash, PackageHash};
pub use package_identity::{CommitId, PackageIdentity};
