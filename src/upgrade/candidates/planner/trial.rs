//! Resolves root modules with the chosen releases. Edited files exist only in memory.

use std::rc::Rc;

use futures_util::future::LocalBoxFuture;
use futures_util::{FutureExt, StreamExt, stream};

use provender_foundation::diagnostic::Diagnostic;
use provender_project::{ConfiguredRoot, ReleaseKind, ResolvedRoot, VersionOverrides};

use crate::candidates::dependency::DependencyId;
use crate::candidates::files::Edits;
use crate::candidates::planner::root::ModuleUpgrades;
use crate::candidates::planner::{UpgradePlanner, UpgradeRequest};
use crate::candidates::promotion::Partner;
use crate::candidates::resolution::{DeclaredDependency, DependencyReader};

impl<'r> UpgradePlanner<'r> {
    /// Resolves each root module whose chosen modules differ from those in its latest resolution.
    /// Returns whether there was any.
    pub(super) async fn resolve_moved_modules(&mut self) -> bool {
        let mut changed = Vec::new();
        let mut inputs = Vec::new();
        for (index, plan) in self.roots.iter().enumerate().filter(|(_, plan)| plan.is_active()) {
            let moves = plan.chosen_moves();
            if moves != plan.moves || plan.needs_resolution {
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
                    self.roots[index].moves = moves;
                    readable.push((index, resolved));
                }
                Err(error) => self.reject_invalid_module(index, moves, error).await,
            }
        }

        self.take_resolutions(readable).await;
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
            let (root, mut overrides) = self.input(index, &plan.moves, plan.edits());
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

            if matches!(release.kind, ReleaseKind::Module) {
                overrides.modules.insert(key.clone(), release.version.clone());
            } else if matches!(release.kind, ReleaseKind::Commit) {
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

    /// Replaces the latest resolution of each of these root modules.
    pub(super) async fn take_resolutions(&mut self, resolved: Vec<(usize, ResolvedRoot)>) {
        let UpgradeRequest { goals, source, .. } = self.request;

        let mut resolutions = Vec::new();
        for (index, resolved) in resolved {
            let plan = &mut self.roots[index];
            let reader = DependencyReader {
                root: &plan.root.module,
                resolved: &resolved,
                before: &plan.before,
                files: &self.files,
                goals,
            };

            let (resolution, mut declarations) = reader.read(&mut plan.own);
            if source.is_some() {
                for declared in &mut declarations {
                    plan.select_for_promotion(&mut declared.dependency);
                }
            }

            plan.is_selected |= (goals.named.is_empty() && source.is_none())
                || declarations.iter().any(|declared| declared.dependency.is_selected());
            resolutions.push((index, resolution, declarations));
        }

        let mut pending = Vec::new();
        for (index, _, declarations) in &mut resolutions {
            let plan = &self.roots[*index];
            if plan.is_selected {
                pending.extend(declarations.iter_mut().map(|declared| (plan, declared)));
            }
        }

        let lookups = stream::iter(pending).map(|(plan, declared)| {
            let is_in_way = plan.in_way.contains(&declared.dependency.id);
            self.lookup.complete(plan.root, declared, is_in_way).boxed_local()
        });
        lookups.buffer_unordered(self.request.options.jobs).collect::<()>().await;

        for (index, mut resolution, declarations) in resolutions {
            let plan = &mut self.roots[index];
            for DeclaredDependency { mut dependency, .. } in declarations {
                if let Some(partner) = plan.partner {
                    partner.set_goal(&mut dependency);
                }

                let is_in_way = plan.in_way.contains(&dependency.id);
                goals.apply_to_releases(&mut dependency, &plan.root.module.dir, is_in_way);

                let dependency = Rc::new(dependency);
                if dependency.is_own {
                    plan.own.calls.insert(dependency.id.clone(), Rc::clone(&dependency));
                }
                resolution.dependencies.insert(dependency.id.clone(), dependency);
            }
            plan.latest = Rc::new(resolution);
            plan.needs_resolution = false;
        }
    }
}
