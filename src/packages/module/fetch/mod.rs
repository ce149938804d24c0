//! Obtains module packages.
//!
//! `cached_fetcher` takes a package from the `cache`, or downloads it with a getter.

mod cache;
pub(super) mod cached_fetcher;
pub(super) mod early_copies;
mod outage;
pub(super) mod package_source;
pub(super) mod scratch_dir;
