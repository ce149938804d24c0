//! `mirror` and its subcommands, with directories, buckets and OCI registries.

#[cfg(unix)]
mod addresses;
#[cfg(unix)]
mod air_gap;
#[cfg(unix)]
mod air_gap_modules;
mod basics;
mod bucket_errors;
#[cfg(unix)]
mod bucket_modules;
mod buckets;
mod content;
mod damaged_catalogs;
#[cfg(unix)]
mod delete;
#[cfg(unix)]
mod direct;
mod failures;
mod from;
mod http2;
#[cfg(unix)]
mod interrupted_writers;
mod leftovers;
mod listings;
mod location;
mod lock_files;
#[cfg(unix)]
mod many_modules;
#[cfg(unix)]
pub(super) mod missed_transfers;
mod missing_packages;
mod module_lock;
#[cfg(unix)]
mod module_modes;
mod modules;
mod name_collisions;
#[cfg(unix)]
mod newer_catalogs;
#[cfg(unix)]
pub(super) mod oci;
#[cfg(unix)]
mod oci_lag;
#[cfg(unix)]
mod oci_services;
pub(super) mod old_releases;
mod omitted_packages;
mod patterns;
#[cfg(unix)]
pub(super) mod project_requirements;
mod prune;
mod prune_modules;
mod prune_shared;
mod removed_packages;
mod reported_hashes;
#[cfg(unix)]
mod repositories;
#[cfg(unix)]
mod required_packages;
#[cfg(unix)]
mod restore;
mod selection;
mod separate_checksums;
#[cfg(unix)]
mod stack_catalogs;
#[cfg(unix)]
mod storage;
mod subcommands;
mod subdirectories;
mod tofu_index;
#[cfg(unix)]
pub(super) mod unindexed;
mod uninstallable_matches;
mod verify;
#[cfg(unix)]
mod verify_modules;
mod without_catalog;
