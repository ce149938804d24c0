//! A root module and the sources of its packages.

use std::collections::BTreeMap;
use std::path::PathBuf;

use crate::address::ProviderAddr;
use crate::configuration::RootModule;
use crate::module::ModuleResolver;
use crate::project::roots::chosen::ChosenVersions;
use crate::provider::{PackageSource, PluginCache};

/// A root module with the sources and CLI configuration of its tool.
#[derive(Debug, Clone)]
pub struct RootContext<'s> {
    /// Name in reports; `None` if the run has only one root module.
    pub name: Option<String>,
    /// Its tool decides how the lock file is read and written.
    pub module: RootModule,
    /// Shared by all root modules of one tool.
    pub source: &'s dyn PackageSource,
    /// Shared by all root modules of one tool.
    pub module_resolver: &'s ModuleResolver,
    /// Providers under development and their directories (`dev_overrides`). They are not installed,
    /// and their locks stay.
    pub dev_overrides: &'s BTreeMap<ProviderAddr, PathBuf>,
    /// The tools' plugin cache, if the user has one.
    pub plugin_cache: Option<&'s PluginCache>,
    pub chosen: ChosenVersions,
}
