//! The cache directory that a `cache` subcommand works on.

use std::path::PathBuf;

use crate::cache::PackageCache;

pub(crate) struct CacheDir {
    pub(crate) dir: PathBuf,
    /// `None` if nothing has been cached yet.
    pub(crate) packages: Option<PackageCache>,
}
