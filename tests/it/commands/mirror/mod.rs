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
mod dead_matches;
#[cfg(unix)]
mod delete;
#[cfg(unix)]
mod direct;
mod failures;
mod from;
mod http2;
mod later_names;
mod leftovers;
mod listings;
mod location;
mod lock_files;
#[cfg(unix)]
mod many_modules;
#[cfg(unix)]
mod mirror_requirements;
mod module_lock;
#[cfg(unix)]
mod module_modes;
mod modules;
#[cfg(unix)]
mod newer_catalogs;
#[cfg(unix)]
mod oci;
#[cfg(unix)]
mod oci_lag;
#[cfg(unix)]
mod oci_services;
mod old_releases;
mod omitted;
mod patterns;
mod prune;
mod prune_evidence;
mod removed;
mod reported;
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
mod stale;
#[cfg(unix)]
mod stopped_writers;
#[cfg(unix)]
mod storage;
mod subcommands;
mod subdirectories;
mod tofu_index;
#[cfg(unix)]
mod transfer_losses;
#[cfg(unix)]
mod unindexed;
mod verify;
#[cfg(unix)]
mod verify_modules;
mod without_catalog;
