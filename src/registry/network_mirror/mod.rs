//! The network mirror protocol.

mod client;
mod index;
mod version;

pub use client::NetworkMirrorClient;
pub(crate) use client::mirror_host;
pub use index::MirrorIndex;
pub use version::{ArchiveEntry, VersionDocument};
