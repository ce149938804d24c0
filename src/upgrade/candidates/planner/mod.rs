//! Plans an upgrade of several root modules, without changing a file.
//!
//! Each round chooses the newest releases that have not been rejected. `checks` applies the minimum
//! age and the platforms to them. `trial` resolves the root modules whose modules have changed.
//! `way_back` moves what stands in the way of a goal, if the run may. `root` rejects the modules that
//! cause a conflict. The plan is final when a round finds nothing.

mod checks;
mod root;
mod trial;
mod way_back;

use std::rc::Rc;

use futures_util::{FutureExt, StreamExt, stream};
use tracing::instrument::WithSubscriber as _;
use tracing::subscriber::NoSubscriber;

use provender_foundation::diagnostic::{Diagnostic, warning};
use provender_packages::context::RunContext;
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::{WriteMode, format_names};
use provender_project::{
    ConfiguredRoot, DependencyScope, LockOptions, ModuleReadMode, PlatformDetector, ResolveOptions,
    Resolver, VersionOverrides,
};

use crate::candidates::choice::choose_all;
use crate::candidates::conflicts::ConflictSearch;
use crate::candidates::dependency::Dependency;
use crate::candidates::files::{ConfigFiles, EditedFile};
use crate::candidates::goals::UpgradeGoals;
use crate::candidates::planner::root::Choices;
use crate::candidates::promotion::PromotionSource;
use crate::candidates::sources::ReleaseLists;
use crate::candidates::unselected_roots::{ProtectedFiles, UnselectedRoot, UnselectedRoots};

pub(crate) use root::UpgradePlan;

/// The input of `outdated` and `upgrade`.
#[derive(Clone)]
pub(crate) struct UpgradeRequest<'r> {
    pub(crate) roots: &'r [ConfiguredRoot<'r>],
    pub(crate) goals: UpgradeGoals,
    /// The root modules whose locked versions replace the default goal.
    pub(crate) source: Option<&'r PromotionSource>,
    pub(crate) options: LockOptions,
    /// Finds the root modules outside of the run, whose files must not be edited. It blocks, and is
    /// called at most once, when a file would be edited.
    pub(crate) find_other_roots: &'r dyn Fn() -> UnselectedRoots,
}

impl<'r> UpgradeRequest<'r> {
    /// A request whose plan is not written.
    pub(crate) fn preview(
        context: &RunContext<'_>,
        roots: &'r [ConfiguredRoot<'r>],
        goals: UpgradeGoals,
        find_other_roots: &'r dyn Fn() -> UnselectedRoots,
    ) -> Self {
        let options = LockOptions::new(context, WriteMode::DryRun);
        Self { roots, goals, source: None, options, find_other_roots }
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
    protected: ProtectedFiles<'r>,
    lookup: ReleaseLists,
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
            protected: ProtectedFiles::new(request.find_other_roots),
            lookup: ReleaseLists::default(),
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
                || self.change_plans(UpgradePlan::clear_way)
                || self.change_plans(|plan| plan.reject_conflicts(ConflictSearch::Single))
                || self.change_plans(|plan| plan.reject_conflicts(ConflictSearch::Combined));
            if !has_changed {
                return;
            }
        }
    }

    /// Finds out what `--major` would select, as far as the modules that were read can tell.
    pub(crate) fn preview_majors(&mut self) {
        let mut rows = self.roots.iter().flat_map(UpgradePlan::candidates);
        if rows.any(|row| row.has_new_major()) {
            let choices = self.choose(|dependency| Rc::new(dependency.with_major()));
            self.roots.iter_mut().zip(choices).for_each(|(plan, choices)| plan.majors = choices);
        }
    }

    /// The root modules outside of the run whose files the plan would have liked to edit.
    pub(super) fn sharing_roots(&self) -> Vec<&UnselectedRoot> {
        self.protected.blocking_roots()
    }

    /// Leaves a root module and all of its files as they are. Each of `errors` names it already.
    pub(crate) fn fail_root(&mut self, index: usize, errors: Vec<Diagnostic>) {
        let plan = &mut self.roots[index];
        plan.has_failed = true;
        plan.failures.extend(errors);

        let name = plan.root.name.as_deref().unwrap_or(".");
        self.protected.add_failed_root(name, &plan.root.module);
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
            let locals = dependency.constraints.iter().filter_map(|it| it.spans()?.local.as_ref());
            for local in locals.filter(|_| dependency.with_major().may_move()) {
                self.protected.check_local(
                    local,
                    &dependency.package,
                    &self.files,
                    self.request.roots,
                );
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
}
