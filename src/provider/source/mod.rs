//! Where provider packages come from: the origin registry, network mirrors and filesystem mirrors.

mod chain;
mod error;
mod filesystem_mirror;
mod filesystem_search;
mod network_mirror;
mod offline;
mod origin;
mod package_source;
mod policy_source;
mod release_checksums;

pub use chain::{ChainedSource, SourceChain, SourceFilter};
pub use error::SourceError;
pub use filesystem_mirror::{AcceptedLayouts, FilesystemMirrorSource};
pub use network_mirror::NetworkMirrorSource;
pub use offline::OfflineSource;
pub use origin::{OriginPolicy, OriginSource};
pub(crate) use package_source::{ExpectedChecksums, PackageMeta};
pub use package_source::{HashTrust, PackageLocation, PackageSource, SourceTrust};
pub(crate) use policy_source::PolicySource;
pub(crate) use release_checksums::ReleaseChecksums;
