//! Getters for module packages: archives over http, objects in buckets, and files on the
//! local disk.

mod bucket;
mod fetch_error;
mod file;
mod getter;
mod http;
mod meta;
mod name_pattern;
mod oci;
mod subdir;

pub use fetch_error::ModuleFetchError;
pub(in crate::source) use fetch_error::STALL_HINT;
pub use file::local_directory;
pub use getter::{FetchedModule, ModuleFetcher, is_archive, unsupported_getter, validate_redirect};
pub use subdir::{Subdir, find_subdir};
