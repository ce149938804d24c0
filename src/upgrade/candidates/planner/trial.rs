//! Trial resolutions: resolves root modules with their chosen releases, and with edits that exist
//! only in memory. That downloads the new modules, and shows what they require.

use std::collections::BTreeMap;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;

use provender_foundation::address::CallKey;
use provender_foundation::diagnostic::Diagnostic;
use provender_project::{
    ConfiguredRoot, DependencyRelease, DependencyReleaseKind, ResolvedRoot, VersionOverrides,
};

use crate::candidates::dependency::DependencyId;
use crate::candidates::files::Edits;
use crate::candidates::planner::UpgradePlanner;
use crate::candidates::promotion::Partner;

/// The calls that are pinned to a chosen release in a resolution, with the edits that this needs.
pub(super) type ModuleUpgrades = BTreeMap<CallKey, (DependencyRelease, Edits)>;

/// What the latest trial resolution of a root module was made with. It tells when another is needed.
#[derive(Default)]
pub(super) struct TrialInput {
    pub(super) moves: ModuleUpgrades,
    /// Whether a dependency has since been forced to move, and so needs a new target.
    pub(super) is_stale: bool,
}

impl<'r> UpgradePlanner<'r> {
    /// Resolves each root module whose chosen modules differ from those in its latest resolution.
    /// Returns whether there was any.
    pub(super) async fn resolve_moved_modules(&mut self) -> bool {
        let mut changed = Vec::new();
        let mut inputs = Vec::new();
        for (index, plan) in self.roots.iter().enumerate().filter(|(_, plan)| plan.is_active()) {
            let moves = plan.chosen_moves();
            if moves != plan.trial.moves || plan.trial.is_stale {
                inputs.push(self.input(index, &moves, Edits::new()));
                changed.push((index, moves));
            }
        }

        if changed.is_empty() {
            return false;
        }

        let results = self.resolve_modules(&inputs).await;
        let mut readable = Vec::new();
        for ((index, moves), result) in changed.into_iter().zip(results) {
            match result {
                Ok(resolved) => {
                    self.roots[index].trial.moves = moves;
                    readable.push((index, resolved));
                }
                Err(error) => self.reject_invalid_module(index, moves, error).await,
            }
        }

        self.load_resolutions(readable).await;
        true
    }

    /// Rejects the first of `moves` with which the root module is invalid.
    async fn reject_invalid_module(
        &mut self,
        index: usize,
        moves: ModuleUpgrades,
        error: Diagnostic,
    ) {
        let mut applied = ModuleUpgrades::new();
        for (key, change) in moves {
            applied.insert(key.clone(), change);

            let inputs = [self.input(index, &applied, Edits::new())];
            let result = self.resolve_modules(&inputs).await.pop();
            if let Some(Err(error)) = result
                && self.roots[index].reject_for_error(&DependencyId::Call(key), &error)
            {
                return;
            }
        }

        self.fail_root(index, vec![self.roots[index].in_root(error)]);
    }

    /// Resolves the root modules that are to be locked, with all edits and chosen releases. Each
    /// result comes with the index of its plan.
    pub(crate) async fn resolve_upgraded(&self) -> Vec<(usize, Result<ResolvedRoot, Diagnostic>)> {
        let active = self.roots.iter().enumerate().filter(|(_, plan)| plan.is_active());
        let inputs = active.map(|(index, plan)| {
            let (root, mut overrides) = self.input(index, &plan.trial.moves, plan.edits());
            overrides.providers = plan.provider_versions();
            (index, (root, overrides))
        });
        let (indices, inputs): (Vec<_>, Vec<_>) = inputs.unzip();

        let results = self.resolve_modules(&inputs).await;
        let pinned: Vec<_> = inputs.iter().map(|(root, overrides)| (root, overrides)).collect();

        // The other providers keep their entries.
        let chosen = |index: usize, resolved: &ResolvedRoot| {
            let (_, overrides) = &inputs[index];
            let mut constraints = resolved.constraints().clone();
            constraints.retain(|addr, _| overrides.providers.contains_key(addr));
            constraints
        };
        let results = self.resolver.resolve_providers(&pinned, results, &chosen).await;

        indices.into_iter().zip(results).collect()
    }

    /// The input for a trial resolution: the root module with `moves` and `edits` applied in
    /// memory, and the versions that its calls must select.
    fn input(
        &self,
        index: usize,
        moves: &ModuleUpgrades,
        mut edits: Edits,
    ) -> (ConfiguredRoot<'r>, VersionOverrides) {
        let fallback_entries =
            self.roots[index].partner.map(Partner::moving_entries).unwrap_or_default();
        let mut overrides = VersionOverrides { fallback_entries, ..VersionOverrides::default() };

        for (key, (release, own_edits)) in moves {
            edits.extend(own_edits.clone());

            if matches!(release.kind, DependencyReleaseKind::Module) {
                overrides.modules.insert(key.clone(), release.version.clone());
            } else if matches!(release.kind, DependencyReleaseKind::Commit) {
                overrides.followed_branches.insert(key.clone());
            }
        }

        let mut root = self.roots[index].root.clone();
        root.module = self.files.overlay(&root.module, &edits);
        (root, overrides)
    }

    pub(super) fn resolve_modules<'a>(
        &'a self,
        inputs: &'a [(ConfiguredRoot<'r>, VersionOverrides)],
    ) -> LocalBoxFuture<'a, Vec<Result<ResolvedRoot, Diagnostic>>> {
        let pinned: Vec<_> = inputs.iter().map(|(root, overrides)| (root, overrides)).collect();
        async move { self.resolver.resolve_modules(&pinned).await }.boxed_local()
    }
}
