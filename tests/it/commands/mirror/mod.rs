//! `mirror` and `prune`, with directories, buckets and OCI registries.

mod air_gap;
#[cfg(unix)]
mod air_gap_modules;
mod basics;
mod bucket_errors;
#[cfg(unix)]
mod bucket_modules;
mod buckets;
mod content;
#[cfg(unix)]
mod denied_modules;
mod failures;
pub(super) mod from;
mod http2;
#[cfg(unix)]
mod module_lock;
#[cfg(unix)]
pub(super) mod modules;
#[cfg(unix)]
mod oci;
#[cfg(unix)]
mod races;
mod selection;
mod without_catalog;
mod yanked;
