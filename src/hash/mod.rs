//! Package hashes (`h1:` and `zh:`) and SHA-256 digests, as values (facts/providers 4.1 to 4.3).
//!
//! Floor 0. This module does not read files.

mod digest;
mod package_hash;
mod package_identity;

pub use digest::Sha256Digest;
pub use package_hash::{HashScheme, PackageHash};
pub use package_identity::PackageIdentity;
pub(crate) use package_identity::{CommitId, CommitIdError};
