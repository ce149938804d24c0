//! Turns a resolution into the dependencies of a plan, each with its releases and its target.
//!
//! This runs for the root modules as they are, and again after each trial resolution, since a new
//! module release may bring other dependencies.

use std::collections::BTreeSet;
use std::rc::Rc;

use futures_util::{FutureExt, StreamExt, stream};

use provender_foundation::diagnostic::notice;
use provender_packages::report::format_names;
use provender_project::{ResolvedRoot, VersionOverrides};
use provender_settings::find_repository_root;

use crate::candidates::files::is_in_submodule;
use crate::candidates::planner::UpgradePlanner;
use crate::candidates::planner::root::InitialState;
use crate::candidates::promotion::select_for_promotion;
use crate::candidates::resolution::{DeclaredDependency, DependencyReader, ResolvedDependencies};

/// A resolution whose dependencies are being loaded.
struct PendingResolution {
    /// The index of its plan.
    index: usize,
    resolution: ResolvedDependencies,
    /// The dependencies that `resolution` still lacks.
    declarations: Vec<DeclaredDependency>,
}

impl UpgradePlanner<'_> {
    /// Resolves and loads the root modules as they are before the upgrade.
    pub(super) async fn load_current(&mut self) {
        let indices = self.roots_outside_submodules();
        let roots = indices.iter().map(|index| &self.request.roots[*index]);
        let inputs: Vec<_> =
            roots.map(|root| (root.clone(), VersionOverrides::default())).collect();

        let mut readable = Vec::new();
        for (index, result) in indices.into_iter().zip(self.resolve_modules(&inputs).await) {
            match result {
                Ok(resolved) => {
                    self.roots[index].initial = InitialState::new(&resolved);
                    let root = &self.roots[index].root.module;
                    self.protected.add_called_modules(root, &resolved.required().graph);
                    readable.push((index, resolved));
                }
                Err(error) => self.fail_root(index, vec![self.roots[index].in_root(error)]),
            }
        }

        let roots = readable.iter().map(|(index, resolved)| (self.roots[*index].root, resolved));
        self.files.find_ignored(&roots.collect::<Vec<_>>()).await;

        self.load_resolutions(readable).await;
        for plan in &mut self.roots {
            plan.before = Rc::clone(&plan.latest);
        }
    }

    /// The indices of the root modules, without those that a search has found in a git submodule. No
    /// commit could hold their lock files.
    fn roots_outside_submodules(&self) -> Vec<usize> {
        let context = self.request.context;
        let top =
            find_repository_root(&context.dir, None).filter(|_| context.settings.is_recursive);

        let mut indices = Vec::new();
        let mut skipped = BTreeSet::new();
        for (index, root) in self.request.roots.iter().enumerate() {
            if top.as_ref().is_some_and(|top| is_in_submodule(top, root.module.repository.dir())) {
                skipped.insert(
                    root.name.clone().unwrap_or_else(|| root.module.dir.display().to_string()),
                );
            } else {
                indices.push(index);
            }
        }

        if !skipped.is_empty() {
            let names = format_names(&skipped);
            notice!("skipping {names}: a git submodule is upgraded in its own repository");
        }
        indices
    }

    /// Replaces the latest resolution of each of these root modules.
    pub(super) async fn load_resolutions(&mut self, resolved: Vec<(usize, ResolvedRoot)>) {
        let read = |(index, resolved)| self.read_declarations(index, &resolved);
        let mut pending: Vec<_> = resolved.into_iter().map(read).collect();

        self.list_releases(&mut pending).await;

        for declared in pending.iter().flat_map(|root| &root.declarations) {
            if declared.dependency.is_own {
                self.own_packages.insert(declared.dependency.package.clone());
            }
        }

        for root in pending {
            self.set_targets(root);
        }
    }

    /// Reads the dependencies of a root module, and selects those that the run is to move.
    fn read_declarations(&mut self, index: usize, resolved: &ResolvedRoot) -> PendingResolution {
        let targets = &self.request.targets;
        let is_promotion = self.request.source.is_some();
        let plan = &mut self.roots[index];

        let reader = DependencyReader {
            root: &plan.root.module,
            resolved,
            before: &plan.before,
            files: &self.files,
            targets,
        };
        let (resolution, mut declarations) = reader.read(&mut plan.initial.declarations);

        if is_promotion {
            for declared in &mut declarations {
                select_for_promotion(&mut declared.dependency, plan.partner, &plan.before);
            }
        }

        plan.status.is_selected |= (targets.selects_all() && !is_promotion)
            || declarations.iter().any(|declared| declared.dependency.is_selected());
        PendingResolution { index, resolution, declarations }
    }

    /// Asks the sources for the releases of the dependencies, for all root modules at once.
    async fn list_releases(&self, pending: &mut [PendingResolution]) {
        let mut wanted = Vec::new();
        for root in pending {
            // With `--denied`, only the releases tell whether a root module is selected.
            let plan = &self.roots[root.index];
            if plan.status.is_selected || self.request.targets.mode.replaces_denied {
                wanted.extend(root.declarations.iter_mut().map(|declared| (plan, declared)));
            }
        }

        let lookups = stream::iter(wanted).map(|(plan, declared)| {
            let must_move = plan.forced.cause(&declared.dependency.id).is_some();
            let names_denials = self.request.targets.names_denials;
            self.lookup.complete(plan.root, declared, must_move, names_denials).boxed_local()
        });
        lookups.buffer_unordered(self.request.options.jobs).collect::<()>().await;
    }

    /// Sets the targets that depend on the releases, and makes the resolution its plan's latest.
    fn set_targets(&mut self, pending: PendingResolution) {
        let PendingResolution { index, mut resolution, declarations } = pending;
        let plan = &mut self.roots[index];

        for DeclaredDependency { mut dependency, .. } in declarations {
            if let Some(partner) = plan.partner {
                partner.set_target(&mut dependency);
            }
            if self.own_packages.contains(&dependency.package) {
                dependency.drop_target_if_caller_excludes_it();
            }
            let cause = plan.forced.cause(&dependency.id);
            self.request.targets.apply_to_releases(&mut dependency, &plan.root.module.dir, cause);
            plan.status.is_selected |= dependency.is_selected();

            let id = dependency.id.clone();
            let dependency = Rc::new(dependency);
            if dependency.is_own {
                plan.initial.declarations.calls.insert(id.clone(), Rc::clone(&dependency));
            }
            resolution.dependencies.insert(id, dependency);
        }

        plan.latest = Rc::new(resolution);
        plan.trial.is_stale = false;
    }
}
