//! Obtains module packages.
//!
//! `cached_fetcher` takes a package from the `cache`, or downloads it with a getter. `in_place`
//! avoids the copy if the package is only read.

mod cache;
pub(super) mod cached_fetcher;
mod in_place;
pub(super) mod package_source;
pub(super) mod scratch_dir;
