//! The provider network mirror protocol (facts/providers 8). `client` makes the requests; `index`
//! and `version` are the documents `index.json` and `VERSION.json`.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/internals/provider-network-mirror-protocol>

mod client;
mod index;
mod version;

pub use client::{NetworkMirrorClient, mirror_host, require_mirror_success};
pub use index::MirrorIndex;
pub use version::{ArchiveEntry, VersionDocument};
