//! Getters, which download the package of a remote module source.
//!
//! `downloader` selects one by the source's scheme or `GETTER::` prefix: `http`, `bucket` (`s3::`
//! and `gcs::`), `oci`, `file`, or `provender_protocols::git`. A new getter is added to
//! `ModuleDownloader::fetch_package`. `subdir` finds the module's directory in the package.

mod bucket;
mod downloader;
mod error;
mod file;
mod http;
mod oci;
mod subdir;

pub use downloader::{ModuleDownload, ModuleDownloader, archive_format};
pub use error::ModuleDownloadError;
pub(crate) use file::local_directory;
pub use http::verify_checksum;
pub use subdir::{Subdir, find_subdir};
