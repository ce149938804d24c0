//! Getters for module packages: archives over http, objects in buckets, and files on the
//! local disk.

mod bucket;
mod error;
mod fetcher;
mod file;
mod glob;
mod html_meta;
mod http;
mod oci;
mod subdir;

pub(crate) use error::{ModuleFetchError, STALL_HINT};
pub use fetcher::ModuleFetcher;
pub(crate) use fetcher::{FetchedModule, is_archive, unsupported_getter, validate_redirect};
pub(crate) use file::local_directory;
pub(crate) use subdir::{Subdir, find_subdir};
