//! Obtains provider packages.
//!
//! `downloader` downloads and verifies a package, `cached_fetcher` adds the package cache, and
//! `scheduler` runs many at once.

pub(super) mod cached_fetcher;
pub(super) mod downloader;
pub(super) mod scheduler;
pub(super) mod signer_files;
pub(super) mod streaming_unpack;
