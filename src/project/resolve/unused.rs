//! What may still need a locked provider that the configuration no longer requires, and the note
//! about those that stay.

use std::collections::{BTreeMap, BTreeSet};

use provender_configuration::lockfile::ProviderLocks;
use provender_configuration::{RootModule, has_unread_tests, read_workspace_providers};
use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{Hint, LockSuggestion, hint};
use provender_packages::report::format_names;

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

impl KeepReason {
    /// The note for the `providers` that stay locked in `roots` for this reason.
    pub(super) fn note(&self, providers: &BTreeSet<String>, roots: &BTreeSet<String>) -> Hint {
        let [is, stays, it] =
            if providers.len() == 1 { ["is", "stays", "it"] } else { ["are", "stay", "them"] };
        let [providers, roots] = [format_names(providers), format_names(roots)];
        let place = if roots.is_empty() { roots } else { format!(" in {roots}") };
        let kept = |user: &str| format!("{stays} locked{place}, as {user} {it}");

        let kept = match self {
            // Such a provider is probably in use, so `--prune` would be bad advice.
            Self::UnresolvedConfig => {
                let kept = kept("an unresolved part may need");
                return hint!("note: {providers} {kept}");
            }
            Self::OtherTool => {
                let kept = kept("the other tool may need");
                let remedy =
                    "to keep only one tool's entries, add `--tool terraform` or `--tool tofu`";
                return hint!("note: {providers} {kept}").and(remedy);
            }
            Self::UnreadTests => kept("tests in another `-test-directory` may need"),
            Self::UnreadState => kept("the state may need"),
            Self::Workspace(name) => {
                kept(&format!("the workspace `{}` needs", name.escape_debug()))
            }
        };
        hint!(
            "note: {providers} {is} unused but {kept}; once nothing needs {it}, run ",
            LockSuggestion { prunes: true, ..LockSuggestion::default() },
            ", or `init -lockfile=readonly` will fail"
        )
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
