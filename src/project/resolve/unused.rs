//! What may still need a locked provider that the configuration no longer requires, and the note
//! about those that stay.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use provender_configuration::lockfile::ProviderLocks;
use provender_configuration::{RootModule, has_unread_tests, read_workspace_providers};
use provender_foundation::address::ProviderAddr;
use provender_foundation::diagnostic::{Hint, LockSuggestion, hint};
use provender_packages::report::{Reporter, format_names};

use crate::resolve::diff::LockDiff;
use crate::roots::{ConfigRequirements, ConfiguredRoot};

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

/// The unused providers that stay locked in the root modules of a run.
#[derive(Default)]
pub(crate) struct KeptProviders(BTreeMap<KeepReason, UnusedProviders>);

#[derive(Default)]
struct UnusedProviders {
    providers: BTreeSet<String>,
    roots: BTreeSet<String>,
}

impl KeptProviders {
    pub(crate) fn add(&mut self, root: &ConfiguredRoot<'_>, diff: &LockDiff) {
        for (addr, reason) in &diff.kept {
            let group = self.0.entry(reason.clone()).or_default();
            group.providers.insert(addr.to_string());
            group.roots.extend(root.name.clone());
        }
    }

    /// Prints one note for each reason.
    pub(crate) fn note(&self, reporter: &dyn Reporter) {
        for (reason, group) in &self.0 {
            reporter.suggest(&group.note(reason));
        }
    }
}

impl UnusedProviders {
    fn note(&self, reason: &KeepReason) -> Hint {
        let providers = format_names(&self.providers);
        let [is, stays, it] =
            if self.providers.len() == 1 { ["is", "stays", "it"] } else { ["are", "stay", "them"] };

        let roots = format_names(&self.roots);
        let place = if roots.is_empty() { roots } else { format!(" in {roots}") };
        let kept = format!("{stays} locked{place}, as {reason} {it}");

        // Such a provider is probably in use, so `--prune` would be bad advice.
        if *reason == KeepReason::UnresolvedConfig {
            return hint!("note: {providers} {kept}");
        }
        if *reason == KeepReason::OtherTool {
            let remedy = "to keep only one tool's entries, add `--tool terraform` or `--tool tofu`";
            return hint!("note: {providers} {kept}").and(remedy);
        }

        hint!(
            "note: {providers} {is} unused but {kept}; once nothing needs {it}, run ",
            LockSuggestion { prunes: true, ..LockSuggestion::default() },
            ", or `init -lockfile=readonly` will fail"
        )
    }
}
