//! A listing of the providers and modules in the cache, for the `cache` commands.

use crate::cache::error::CacheError;
use crate::cache::modules::CachedModule;
use crate::cache::packages::{CachedProvider, PackageCache};
use crate::report::{Action, ModuleOutcome, PackageOutcome, Summary};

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

impl CacheContents {
    /// Lists every package and module with the same `action`.
    pub(crate) fn to_summary(&self, action: Action) -> Summary {
        let packages = self.archives.iter().flat_map(|archive| {
            let packages = archive.packages.iter().cloned();
            packages.map(move |(id, verdict)| {
                PackageOutcome::new(id, action, Some(verdict), Some(archive.bytes()))
            })
        });
        let modules = self.modules.iter();
        let modules = modules.map(|module| ModuleOutcome::new("", &module.source, None, action));

        let mut summary = Summary {
            packages: packages.collect(),
            modules: modules.collect(),
            ..Summary::default()
        };
        summary.sort();
        summary
    }
}
