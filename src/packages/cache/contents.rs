//! A listing of the providers and modules in the cache, for the `cache` commands.

use crate::cache::error::CacheError;
use crate::cache::modules::CachedModule;
use crate::cache::packages::{CachedProvider, PackageCache};

/// Entries of the cache, with their sizes and times of last use.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CacheContents {
    /// Provider archives and their files, by digest.
    pub archives: Vec<CachedProvider>,
    /// Module packages, by source and identity.
    pub modules: Vec<CachedModule>,
}

impl PackageCache {
    /// Lists all entries without reading their files. Blocks the thread.
    pub(crate) fn contents(&self) -> Result<CacheContents, CacheError> {
        Ok(CacheContents { archives: self.list_archives()?, modules: self.modules().list()? })
    }
}
