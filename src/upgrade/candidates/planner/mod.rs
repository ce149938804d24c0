//! Plans an upgrade of several root modules, without changing a file.
//!
//! The requirements of a module are only known once it is downloaded. So the planner works in rounds:
//! it chooses the best releases that have not been rejected, and then tests them. The plan is final
//! when a round finds no fault. [`UpgradePlanner::plan`] has the steps.
//!
//! | file | holds |
//! |---|---|
//! | `root` | [`UpgradePlan`]: the state of one root module |
//! | `load` | turns a resolution into dependencies with their releases and targets |
//! | `checks` | tests the age and the platforms of a chosen release |
//! | `trial` | resolves a root module with its chosen releases |
//! | `rejections` | records the releases that have failed |
//! | `backtrack` | moves other dependencies so that one can reach its target |

mod backtrack;
mod checks;
mod load;
mod rejections;
mod root;
mod trial;

use std::collections::BTreeSet;
use std::rc::Rc;

use futures_util::{FutureExt, StreamExt, stream};
use tracing::instrument::WithSubscriber as _;
use tracing::subscriber::NoSubscriber;

use provender_foundation::diagnostic::{Diagnostic, warning};
use provender_packages::context::RunContext;
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::{WriteMode, format_names};
use provender_project::{
    ConfiguredRoot, DependencyAddr, DependencyScope, LockOptions, ModuleReadMode, PlatformDetector,
    ResolveOptions, ResolvedRoot, Resolver,
};

use crate::candidates::choice::{Choices, UpgradeChoice, choose_all};
use crate::candidates::conflicts::ConflictSearch;
use crate::candidates::dependency::{Constraint, Dependency};
use crate::candidates::files::{ConfigFiles, EditedFile, TextSpan};
use crate::candidates::promotion::{PromotionSource, UntestedModule};
use crate::candidates::selection::UpgradeTargets;
use crate::candidates::sources::ReleaseLists;
use crate::candidates::unselected_roots::ProtectedFiles;

pub(crate) use root::UpgradePlan;

/// The input of `outdated` and `upgrade`.
#[derive(Clone)]
pub(crate) struct UpgradeRequest<'r> {
    pub(crate) roots: &'r [ConfiguredRoot<'r>],
    pub(crate) targets: UpgradeTargets,
    /// The root modules whose locked versions replace the default target.
    pub(crate) source: Option<&'r PromotionSource>,
    pub(crate) options: LockOptions,
    pub(crate) context: &'r RunContext<'r>,
}

impl<'r> UpgradeRequest<'r> {
    /// A request whose plan is not written.
    pub(crate) fn preview(
        context: &'r RunContext<'r>,
        roots: &'r [ConfiguredRoot<'r>],
        targets: UpgradeTargets,
    ) -> Self {
        let options = LockOptions::new(context, WriteMode::DryRun);
        Self { roots, targets, source: None, options, context }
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

        planner.load_current().boxed_local().await;
        planner.check_addresses()?;
        Ok(planner)
    }

    fn check_addresses(&self) -> Result<(), Diagnostic> {
        // A part that could not be read may require the address, and already has its own error.
        if self.roots.iter().any(|plan| plan.status.has_failed || !plan.before.errors.is_empty()) {
            return Ok(());
        }

        let all = self.roots.iter().flat_map(|plan| plan.before.dependencies.values());
        self.request.targets.check_addresses(&all.map(Rc::as_ref).collect::<Vec<_>>())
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
        self.choose_releases();
        while self.test_choices().await {
            self.choose_releases();
        }
    }

    /// Gives each dependency the best release of its target that has not been rejected.
    fn choose_releases(&mut self) {
        self.check_locals();

        let choices = self.choose(Rc::clone);
        for (plan, choices) in self.roots.iter_mut().zip(choices) {
            plan.choices = choices;
        }
    }

    /// Returns whether the releases have to be chosen again. Stops at the first step that learns
    /// something new, because the later steps would test choices that are out of date.
    async fn test_choices(&mut self) -> bool {
        self.check_releases().boxed_local().await
            || self.resolve_moved_modules().boxed_local().await
            || self.select_followers()
            || self.change_plans(UpgradePlan::backtrack)
            || self.reject_conflicting_modules(ConflictSearch::Single)
            || self.reject_conflicting_modules(ConflictSearch::Combined)
    }

    fn reject_conflicting_modules(&mut self, search: ConflictSearch) -> bool {
        self.change_plans(|plan| plan.reject_conflicting_modules(search))
    }

    /// The constraints that the plan would edit if no other root module or call used them.
    pub(super) fn wanted_edits(&self) -> BTreeSet<TextSpan> {
        let choices = self.roots.iter().flat_map(|plan| plan.choices.values());
        choices.flat_map(UpgradeChoice::wanted_edits).collect()
    }

    /// For `--denied`, moves all users of a constraint together. Returns whether one was added.
    fn select_followers(&mut self) -> bool {
        if !self.request.targets.mode.replaces_denied {
            return false;
        }

        let edited = self.wanted_edits();
        self.change_plans(|plan| plan.follow_edits(&edited))
    }

    /// Finds out what `--major` would select, as far as the modules that were read can tell.
    pub(crate) fn preview_majors(&mut self) {
        let mut rows = self.roots.iter().flat_map(UpgradePlan::candidates);
        if rows.any(|row| row.has_new_major()) {
            let choices = self.choose(|dependency| Rc::new(dependency.with_major()));
            for (plan, choices) in self.roots.iter_mut().zip(choices) {
                plan.majors = choices;
            }
        }
    }

    /// Leaves a root module and all of its files as they are. Each of `errors` names it already.
    pub(crate) fn fail_root(&mut self, index: usize, errors: Vec<Diagnostic>) {
        let plan = &mut self.roots[index];
        plan.status.has_failed = true;
        plan.status.errors.extend(errors);

        let name = plan.root.name.as_deref().unwrap_or(".");
        self.protected.add_failed_root(name, &plan.root.module);
    }

    /// Undoes a promotion that would bring other files than the partner has locked. Returns whether
    /// there was one.
    pub(crate) fn reject_untested_module(&mut self, index: usize, resolved: &ResolvedRoot) -> bool {
        let plan = &mut self.roots[index];
        let Some(UntestedModule { promoted_call, error }) = plan.find_untested_module(resolved)
        else {
            return false;
        };

        match promoted_call {
            Some(call) => plan.give_up(&call, error),
            None => self.fail_root(index, vec![error]),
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
            let spans = dependency.constraints.iter().filter_map(Constraint::spans);
            let locals: Vec<_> = spans.filter_map(|spans| spans.local.as_ref()).collect();
            if locals.is_empty() || !dependency.with_major().may_move() {
                continue;
            }

            for local in locals {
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

    /// Tests the age and the platforms of the chosen releases. Returns whether one was rejected.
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
        let mut has_changed = false;
        for plan in &mut self.roots {
            has_changed |= change(plan);
        }
        has_changed
    }
}
