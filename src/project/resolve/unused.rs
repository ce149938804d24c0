//! What may still need a locked provider that the configuration no longer requires.

use std::collections::BTreeMap;
use std::fmt;

use provender_configuration::lockfile::ProviderLocks;
use provender_configuration::{RootModule, has_unread_tests, read_workspace_providers};
use provender_foundation::address::ProviderAddr;

use crate::roots::ConfigRequirements;

/// Why the lock entry of a provider stays although nothing that was read requires it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KeepReason {
    UnresolvedConfig,
    /// The provider is locked for both tools, and this tool is only detected.
    OtherTool,
    /// There are tests that the tools only read with `-test-directory`.
    UnreadTests,
    /// A backend is declared or generated, or a local state is unreadable.
    UnreadState,
    /// The local state of this workspace has resources of the provider.
    Workspace(String),
}

/// Prints a clause that the caller completes with the provider, as in "the state may need it".
impl fmt::Display for KeepReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnresolvedConfig => f.write_str("an unresolved part may need"),
            Self::OtherTool => f.write_str("the other tool may need"),
            Self::UnreadTests => f.write_str("tests in another `-test-directory` may need"),
            Self::UnreadState => f.write_str("the state may need"),
            Self::Workspace(name) => write!(f, "the workspace `{}` needs", name.escape_debug()),
        }
    }
}

/// The users of providers besides the configuration that was read.
#[derive(Debug, Clone)]
pub(super) enum OtherProviderUsers {
    /// Something that was not read may need any provider.
    Unknown(KeepReason),
    /// The providers in local states, each with one of its workspaces.
    Workspaces(BTreeMap<ProviderAddr, String>),
}

impl OtherProviderUsers {
    /// Looks for the other users of `locks`. Reads nothing if all entries are required. Blocks the
    /// thread.
    pub(super) fn find(
        root: &RootModule,
        required: &ConfigRequirements,
        locks: &ProviderLocks,
    ) -> Self {
        if required.unresolved.may_need_providers() {
            return Self::Unknown(KeepReason::UnresolvedConfig);
        }
        if required.backend.is_some() || required.has_unread_state {
            return Self::Unknown(KeepReason::UnreadState);
        }
        if locks.providers.keys().all(|addr| required.requirements.contains_key(addr)) {
            return Self::Workspaces(BTreeMap::new());
        }
        if has_unread_tests(&root.dir, root.tool) {
            return Self::Unknown(KeepReason::UnreadTests);
        }

        match read_workspace_providers(root) {
            Some(providers) => Self::Workspaces(providers),
            None => Self::Unknown(KeepReason::UnreadState),
        }
    }

    /// Why the entry of `addr` has to stay; `None` if nothing can need it.
    pub(super) fn keep_reason(&self, addr: &ProviderAddr) -> Option<KeepReason> {
        match self {
            Self::Unknown(reason) => Some(reason.clone()),
            Self::Workspaces(providers) => providers.get(addr).cloned().map(KeepReason::Workspace),
        }
    }
}
