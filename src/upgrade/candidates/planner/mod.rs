//! Plans an upgrade of several root modules, without changing a file.
//!
//! Each round chooses the newest releases that have not been rejected. `checks` applies the minimum
//! age and the platforms to them. The root modules whose modules have changed are resolved again.
//! `way_back` moves what stands in the way of a goal, if the run may. `root` rejects the modules that
//! cause a conflict. The plan is final when a round finds nothing.

mod checks;
mod root;
mod way_back;

use std::collections::BTreeSet;
use std::rc::Rc;

use futures_util::future::LocalBoxFuture;
use futures_util::{FutureExt, StreamExt, stream};
use tracing::instrument::WithSubscriber as _;
use tracing::subscriber::NoSubscriber;

use provender_foundation::diagnostic::{Diagnostic, warning};
use provender_packages::context::RunContext;
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::{WriteMode, format_names};
use provender_project::{
    ConfiguredRoot, DependencyAddr, DependencyScope, LockOptions, ModuleReadMode, PlatformDetector,
    ReleaseKind, ResolveOptions, ResolvedRoot, Resolver, VersionOverrides,
};

use crate::candidates::choice::{UpgradeChoice, choose_all};
use crate::candidates::conflicts::ConflictSearch;
use crate::candidates::dependency::{Dependency, DependencyId};
use crate::candidates::files::{ConfigFiles, EditedFile, Edits, TextSpan};
use crate::candidates::goals::UpgradeGoals;
use crate::candidates::planner::root::{Choices, ModuleUpgrades};
use crate::candidates::promotion::{Partner, PromotionSource};
use crate::candidates::resolution::{DeclaredDependency, DependencyReader};
use crate::candidates::sources::ReleaseLists;
use crate::candidates::unselected_roots::ProtectedFiles;

pub(crate) use root::UpgradePlan;

/// The input of `outdated` and `upgrade`.
#[derive(Clone)]
pub(crate) struct UpgradeRequest<'r> {
    pub(crate) roots: &'r [ConfiguredRoot<'r>],
    pub(crate) goals: UpgradeGoals,
    /// The root modules whose locked versions replace the default goal.
    pub(crate) source: Option<&'r PromotionSource>,
    pub(crate) options: LockOptions,
    pub(crate) context: &'r RunContext<'r>,
}

impl<'r> UpgradeRequest<'r> {
    /// A request whose plan is not written.
    pub(crate) fn preview(
        context: &'r RunContext<'r>,
        roots: &'r [ConfiguredRoot<'r>],
        goals: UpgradeGoals,
    ) -> Self {
        let options = LockOptions::new(context, WriteMode::DryRun);
        Self { roots, goals, source: None, options, context }
    }
}

/// Chooses the releases and the file edits for an upgrade of all root modules of a run.
///
/// `outdated` and `upgrade` each create one, so both reach their versions in the same way. Edits
/// exist only in memory, and a rejected release is never tried again.
pub(crate) struct UpgradePlanner<'r> {
    /// The plan for each root module, in the order of the request.
    pub(crate) roots: Vec<UpgradePlan<'r>>,
    pub(crate) locked_platforms: PlatformDetector<'r>,
    request: &'r UpgradeRequest<'r>,
    resolver: Resolver<'r>,
    files: ConfigFiles,
    pub(super) protected: ProtectedFiles<'r>,
    lookup: ReleaseLists,
    /// The modules that the user's own files call, in any root module.
    own_packages: BTreeSet<DependencyAddr>,
}

impl<'r> UpgradePlanner<'r> {
    /// Resolves the root modules as they are, and lists the releases of their dependencies.
    ///
    /// Fails if none has a dependency that the user names.
    pub(crate) async fn new(
        downloader: &'r ProviderDownloader<'r>,
        request: &'r UpgradeRequest<'r>,
        files: ModuleReadMode,
    ) -> Result<Self, Diagnostic> {
        let options = ResolveOptions {
            verb: "read",
            scope: DependencyScope::All,
            files,
            cache: downloader.cache,
            reporter: downloader.reporter,
            jobs: request.options.jobs,
            temp_dir: &request.options.temp_dir,
        };
        let plans = request.roots.iter().enumerate().map(|(index, root)| {
            UpgradePlan::new(root, request.source.and_then(|source| source.partner(index)))
        });
        let mut planner = Self {
            roots: plans.collect(),
            locked_platforms: PlatformDetector::new(downloader, &request.options),
            request,
            resolver: Resolver::new(request.roots, options),
            files: ConfigFiles::default(),
            protected: ProtectedFiles::new(request.context, request.roots),
            lookup: ReleaseLists::default(),
            own_packages: BTreeSet::new(),
        };

        planner.read_current().boxed_local().await;
        planner.check_addresses()?;
        Ok(planner)
    }

    async fn read_current(&mut self) {
        let roots = self.request.roots.iter();
        let inputs: Vec<_> =
            roots.map(|root| (root.clone(), VersionOverrides::default())).collect();

        let mut readable = Vec::new();
        for (index, result) in self.resolve_modules(&inputs).await.into_iter().enumerate() {
            match result {
                Ok(resolved) => {
                    self.roots[index].keep_locks(&resolved);
                    let root = &self.roots[index].root.module;
                    self.protected.add_called_modules(root, &resolved.required().graph);
                    readable.push((index, resolved));
                }
                Err(error) => self.fail_root(index, vec![self.roots[index].in_root(error)]),
            }
        }

        let roots = readable.iter().map(|(index, resolved)| (self.roots[*index].root, resolved));
        self.files.find_ignored(&roots.collect::<Vec<_>>()).await;

        self.take_resolutions(readable).await;
        for plan in &mut self.roots {
            plan.before = Rc::clone(&plan.latest);
        }
    }

    fn check_addresses(&self) -> Result<(), Diagnostic> {
        // A part that could not be read may require the address, and already has its own error.
        if self.roots.iter().any(|plan| plan.has_failed || !plan.before.errors.is_empty()) {
            return Ok(());
        }

        let all = self.roots.iter().flat_map(|plan| plan.before.dependencies.values());
        self.request.goals.check_addresses(&all.map(Rc::as_ref).collect::<Vec<_>>())
    }

    /// The finished plan for `request`, without the warnings that the command has printed already.
    pub(crate) async fn try_out(
        downloader: &'r ProviderDownloader<'r>,
        request: &'r UpgradeRequest<'r>,
    ) -> Result<Self, Diagnostic> {
        let trial = async {
            let mut planner = Self::new(downloader, request, ModuleReadMode::Packages).await?;
            planner.plan().await;
            Ok(planner)
        };
        trial.with_subscriber(NoSubscriber::default()).boxed_local().await
    }

    /// Chooses a release for each dependency. Call this again after rejecting a chosen release.
    pub(crate) async fn plan(&mut self) {
        loop {
            self.check_locals();
            let choices = self.choose(Rc::clone);
            self.roots.iter_mut().zip(choices).for_each(|(plan, choices)| plan.choices = choices);

            let has_changed = self.check_releases().boxed_local().await
                || self.resolve_moved_modules().boxed_local().await
                || self.select_followers()
                || self.change_plans(UpgradePlan::clear_way)
                || self.change_plans(|plan| plan.reject_conflicts(ConflictSearch::Single))
                || self.change_plans(|plan| plan.reject_conflicts(ConflictSearch::Combined));
            if !has_changed {
                return;
            }
        }
    }

    /// The constraints that the plan would edit if no other root module or call used them.
    pub(super) fn wanted_edits(&self) -> BTreeSet<TextSpan> {
        let choices = self.roots.iter().flat_map(|plan| plan.choices.values());
        choices.flat_map(UpgradeChoice::wanted_edits).collect()
    }

    /// For `--denied`, moves all users of a constraint together. Returns whether one was added.
    fn select_followers(&mut self) -> bool {
        if !self.request.goals.leeway.leaves_denied() {
            return false;
        }

        let edited = self.wanted_edits();
        self.change_plans(|plan| plan.follow_edits(&edited))
    }

    /// Whether `upgrade` would succeed with this plan.
    pub(crate) fn succeeds(&self) -> bool {
        !self.roots.iter().any(UpgradePlan::has_errors)
    }

    /// Finds out what `--major` would select, as far as the modules that were read can tell.
    pub(crate) fn preview_majors(&mut self) {
        let mut rows = self.roots.iter().flat_map(UpgradePlan::candidates);
        if rows.any(|row| row.has_new_major()) {
            let choices = self.choose(|dependency| Rc::new(dependency.with_major()));
            self.roots.iter_mut().zip(choices).for_each(|(plan, choices)| plan.majors = choices);
        }
    }

    /// Leaves a root module and all of its files as they are. Each of `errors` names it already.
    pub(crate) fn fail_root(&mut self, index: usize, errors: Vec<Diagnostic>) {
        let plan = &mut self.roots[index];
        plan.has_failed = true;
        plan.failures.extend(errors);

        let name = plan.root.name.as_deref().unwrap_or(".");
        self.protected.add_failed_root(name, &plan.root.module);
    }

    /// Gives up a promoted call that would bring other files than the partner has locked. Returns
    /// whether there was one.
    pub(crate) fn reject_untested_modules(
        &mut self,
        index: usize,
        resolved: &ResolvedRoot,
    ) -> bool {
        match self.roots[index].find_untested_module(resolved) {
            Some((Some(call), error)) => self.roots[index].give_up(&call, error),
            Some((None, error)) => self.fail_root(index, vec![error]),
            None => return false,
        }
        true
    }

    /// The configuration files that the plan changes, sorted by path.
    pub(crate) fn edited_files(&self) -> Vec<EditedFile> {
        self.files.edit(&self.roots.iter().flat_map(UpgradePlan::edits).collect())
    }

    /// Names the excluded root modules that the edits may break. Blocks the thread.
    pub(crate) fn warn_about_excluded_roots(&self, edited: &[EditedFile]) {
        let names = self.protected.excluded_users(edited);
        if !names.is_empty() {
            warning!("the edits also affect excluded root modules")
                .hint(format!("check the constraints in {}", format_names(names)))
                .warn();
        }
    }

    /// Finds out what else uses the locals that an upgrade could edit.
    fn check_locals(&mut self) {
        for dependency in self.roots.iter().flat_map(|plan| plan.latest.dependencies.values()) {
            let locals = dependency
                .constraints
                .iter()
                .filter_map(|constraint| constraint.spans()?.local.as_ref());
            for local in locals.filter(|_| dependency.with_major().may_move()) {
                self.protected.check_local(local, &dependency.package, &self.files);
            }
        }
    }

    /// The choices of each root module, for its dependencies as `adapt` returns them.
    fn choose(&self, adapt: fn(&Rc<Dependency>) -> Rc<Dependency>) -> Vec<Choices> {
        // All users of a constraint have to treat it alike, also those that are up to date.
        let movable = self.roots.iter().flat_map(UpgradePlan::movable_provider_constraints);
        let called = movable.filter(|span| self.protected.is_called(&span.file)).cloned().collect();

        let plans = self.roots.iter();
        let mut choices: Vec<_> =
            plans.map(|plan| plan.new_choices(&self.protected, &called, adapt)).collect();
        choose_all(&mut choices.iter_mut().flat_map(Choices::values_mut).collect::<Vec<_>>());
        choices
    }

    /// Returns whether a chosen release was rejected.
    async fn check_releases(&mut self) -> bool {
        let mut pending = Vec::new();
        for (index, plan) in self.roots.iter().enumerate() {
            for choice in plan.unchecked_choices() {
                let id = choice.dependency.id.clone();
                let checked = plan.check_releases(choice, &self.locked_platforms);
                pending.push(checked.map(move |result| (index, id, result)));
            }
        }
        let results: Vec<_> =
            stream::iter(pending).buffered(self.request.options.jobs).collect().await;

        let mut has_rejected = false;
        for (index, id, result) in results {
            has_rejected |= self.roots[index].record_checks(&id, result);
        }

        has_rejected
    }

    /// Applies `change` to each plan. Returns whether it has changed any.
    fn change_plans(&mut self, change: impl Fn(&mut UpgradePlan<'r>) -> bool) -> bool {
        self.roots.iter_mut().map(change).filter(|has_changed| *has_changed).count() > 0
    }

    /// Resolves each root module whose chosen modules differ from those in its latest resolution.
    /// Returns whether there was any.
    async fn resolve_moved_modules(&mut self) -> bool {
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

    fn resolve_modules<'a>(
        &'a self,
        inputs: &'a [(ConfiguredRoot<'r>, VersionOverrides)],
    ) -> LocalBoxFuture<'a, Vec<Result<ResolvedRoot, Diagnostic>>> {
        let pinned: Vec<_> = inputs.iter().map(|(root, overrides)| (root, overrides)).collect();
        async move { self.resolver.resolve_modules(&pinned).await }.boxed_local()
    }

    /// Replaces the latest resolution of each of these root modules.
    async fn take_resolutions(&mut self, resolved: Vec<(usize, ResolvedRoot)>) {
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

            plan.is_selected |= (goals.selects_all() && source.is_none())
                || declarations.iter().any(|declared| declared.dependency.is_selected());
            resolutions.push((index, resolution, declarations));
        }

        let mut pending = Vec::new();
        for (index, _, declarations) in &mut resolutions {
            let plan = &self.roots[*index];
            if plan.is_selected || goals.leeway.leaves_denied() {
                pending.extend(declarations.iter_mut().map(|declared| (plan, declared)));
            }
        }

        let lookups = stream::iter(pending).map(|(plan, declared)| {
            let is_in_way = plan.move_cause(&declared.dependency.id).is_some();
            self.lookup.complete(plan.root, declared, is_in_way).boxed_local()
        });
        lookups.buffer_unordered(self.request.options.jobs).collect::<()>().await;

        let declared = resolutions.iter().flat_map(|(_, _, declarations)| declarations);
        let own =
            declared.map(|declared| &declared.dependency).filter(|dependency| dependency.is_own);
        self.own_packages.extend(own.map(|dependency| dependency.package.clone()));

        for (index, mut resolution, declarations) in resolutions {
            let plan = &mut self.roots[index];
            for DeclaredDependency { mut dependency, .. } in declarations {
                if let Some(partner) = plan.partner {
                    partner.set_goal(&mut dependency);
                }

                if self.own_packages.contains(&dependency.package) {
                    dependency.keep_if_caller_excludes_goal();
                }

                let cause = plan.move_cause(&dependency.id);
                goals.apply_to_releases(&mut dependency, &plan.root.module.dir, cause);
                plan.is_selected |= dependency.is_selected();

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
