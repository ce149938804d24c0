//! The `direct` setting: the providers and modules that bypass a mirror.

use provender_foundation::address::{ModuleAddr, ModuleSource, ProviderAddr};

use crate::project_file::release_pattern::ReleasePattern;

/// The patterns of `direct`, which have no versions. The default matches nothing.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DirectSources(pub(super) Vec<ReleasePattern>);

impl DirectSources {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a provider matches. `addr` must have its real host, not `localterraform.com`.
    pub fn has_provider(&self, addr: &ProviderAddr) -> bool {
        self.0.iter().any(|pattern| pattern.names_provider(addr))
    }

    /// Whether a registry module matches, wherever its registry keeps the files.
    pub fn has_module(&self, addr: &ModuleAddr) -> bool {
        self.0.iter().any(|pattern| pattern.names_module(addr))
    }

    /// Whether a repository or an archive matches, in any spelling.
    pub fn has_source(&self, package: &str) -> bool {
        self.0.iter().any(|pattern| pattern.names_source(package))
    }

    /// Whether the source of a module call matches. A path on this machine never does.
    pub fn has_call(&self, source: &ModuleSource) -> bool {
        match source {
            ModuleSource::Registry(module) => self.has_module(&module.addr),
            ModuleSource::Remote(module) => {
                !module.is_local_path() && self.has_source(module.package())
            }
            ModuleSource::Local(_) => false,
        }
    }
}
