//! The versions that `upgrade` has chosen for a root module.

use std::collections::BTreeMap;

use crate::address::{CallKey, ProviderAddr};
use crate::configuration::UnresolvedCall;
use crate::version::{ModuleVersion, Version};

/// Versions that take the place of locked ones. Empty for all commands but `upgrade`.
#[derive(Debug, Clone, Default)]
pub struct ChosenVersions {
    pub(crate) providers: BTreeMap<ProviderAddr, Version>,
    pub(crate) modules: BTreeMap<CallKey, ModuleVersion>,
    /// Calls as they will be once their files are edited.
    pub(crate) edited_calls: BTreeMap<CallKey, UnresolvedCall>,
}
