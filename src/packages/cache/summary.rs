//! Converts the contents of the cache into the summary that commands print.

use crate::cache::CacheContents;
use crate::report::{Action, ModuleOutcome, PackageOutcome, Summary};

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
