//! Providers that the tools do not install, because their developer supplies them.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::diagnostic::UserDisplay;
use provender_settings::Environment;
use provender_settings::environment::TF_REATTACH_PROVIDERS;

use crate::context::reattach::ReattachProviders;

/// Where the tools get a provider under development. Displays as the reason not to install it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DevOverride {
    /// The directory in `dev_overrides` (facts/providers 9.6).
    Directory(PathBuf),
    /// A process that `TF_REATTACH_PROVIDERS` names.
    Running,
}

impl fmt::Display for DevOverride {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(dir) => {
                write!(
                    f,
                    "`dev_overrides` in the CLI configuration points to `{}`",
                    dir.user_display()
                )
            }
            Self::Running => write!(f, "`{TF_REATTACH_PROVIDERS}` says that it is running"),
        }
    }
}

/// Combines the `dev_overrides` directories in `dirs` with the providers in
/// `TF_REATTACH_PROVIDERS`. An invalid variable is ignored here, because the tools report it.
pub(super) fn dev_overrides(
    dirs: BTreeMap<ProviderAddr, PathBuf>,
    environment: &Environment,
    tool: Tool,
) -> BTreeMap<ProviderAddr, DevOverride> {
    let running = ReattachProviders::from_environment(environment).unwrap_or_default();

    let mut all = BTreeMap::new();
    all.extend(dirs.into_iter().map(|(addr, dir)| (addr, DevOverride::Directory(dir))));
    for addr in running.names().flat_map(|name| ProviderAddr::parse(name, tool)) {
        all.insert(addr, DevOverride::Running);
    }
    all
}
