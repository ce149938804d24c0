//! The note about unused providers that stay locked.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::diagnostic::{Hint, LockSuggestion, hint};
use provender_packages::report::{Reporter, format_names};

use crate::resolve::diff::LockDiff;
use crate::resolve::unused::KeepReason;
use crate::roots::ConfiguredRoot;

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
