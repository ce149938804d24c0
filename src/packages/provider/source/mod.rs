//! Where provider packages come from.
//!
//! `package_source` defines the `PackageSource` trait, and `package_meta` its result. `origin`,
//! `network_mirror`, `oci_mirror` and `filesystem_mirror` implement it. `chain` combines sources as
//! `provider_installation` does, `policy_source` adds the release policy, and `offline` replaces a
//! remote source under `--offline`. `routing_source` applies the `direct` setting, and resolves
//! `localterraform.com`. `outage` gives `origin` the cached checksums while their host is down.
//! Mirrors with catalogs are read by `mirror::source`.

mod chain;
mod error;
mod filesystem_mirror;
mod network_mirror;
mod oci_mirror;
mod offline;
mod origin;
mod outage;
mod package_meta;
mod package_source;
mod policy_source;
mod routing_source;

pub use chain::{ChainedSource, SourceChain, SourceFilter};
pub use error::{SourceError, add_to_mirror_hint, attribute_to_mirror, restore_hint};
pub use filesystem_mirror::{AcceptedLayouts, FilesystemMirrorSource};
pub use network_mirror::NetworkMirrorSource;
pub(crate) use oci_mirror::OciMirrorSource;
pub use offline::OfflineSource;
pub use origin::{OriginPolicy, OriginSource};
pub(crate) use outage::ChecksumsFallback;
pub use package_meta::{
    DownloadUrl, ExpectedChecksums, HashTrust, PackageLocation, PackageMeta, ReleaseChecksums,
    SourceTrust, StoredArchive, Supplier,
};
pub use package_source::{MirrorUse, PackageSource};
pub use policy_source::PolicySource;
pub(crate) use routing_source::{AliasSource, NetworkMirrorMethods, RoutingSource};
