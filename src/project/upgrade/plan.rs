//! Chooses the versions and the edits for root modules, without changing a file.
//!
//! Modules come first, because their new versions decide what the providers have to satisfy. A
//! constraint that several root modules share moves to the newest version that all of them accept.
//! Then each root module goes as far as its own constraints can be moved.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use futures_util::{StreamExt, stream};

use crate::address::{ModuleSource, ProviderAddr};
use crate::configuration::{DeclaredProvider, DependencyGraph};
use crate::diagnostic::{Diagnostic, Location};
use crate::module::{TagCache, TaggedSource, find_lock_entry, read_module_lock, start_walk};
use crate::project::lock::{ModuleLocker, ModuleSelector};
use crate::project::roots::{RootContext, adopt_terraform_locks, read_locks};
use crate::project::upgrade::changes::{Package, VersionChange};
use crate::project::upgrade::dependency::{
    Access, Constraint, Dependency, Goal, Release, select_common,
};
use crate::project::upgrade::files::{ConfigFiles, TextSpan, find_in_query, own_file};
use crate::report::Warnings;
use crate::version::VersionConstraints;

/// A provider or module that the user names.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum UpgradeTarget {
    Provider(ProviderAddr),
    Module(ModuleSelector),
}

/// What to upgrade, and how far.
#[derive(Debug)]
pub(crate) struct UpgradeGoals {
    /// By the text of the argument. Everything is upgraded if this is empty.
    pub(crate) named: BTreeMap<String, (UpgradeTarget, Goal)>,
    pub(crate) default: Goal,
}

/// What changes in one root module.
pub(super) struct RootPlan<'s> {
    pub(super) root: RootContext<'s>,
    /// Its configuration files in the repository.
    pub(super) files: BTreeSet<PathBuf>,
    /// Whether it has anything that the user asked for.
    pub(super) is_selected: bool,
    pub(super) edits: BTreeMap<TextSpan, String>,
    pub(super) changes: Vec<VersionChange>,
    pub(super) errors: Vec<Diagnostic>,
}

pub(super) struct Planner<'p> {
    pub(super) goals: &'p UpgradeGoals,
    pub(super) reader: ModuleLocker<'p>,
    pub(super) jobs: usize,
    pub(super) tags: TagCache,
    pub(super) files: ConfigFiles,
    /// The arguments that have matched no dependency so far.
    pub(super) unmatched: BTreeSet<&'p String>,
}

impl Planner<'_> {
    pub(super) async fn plan<'s>(&mut self, roots: Vec<RootContext<'s>>) -> Vec<RootPlan<'s>> {
        let (mut plans, mut calls, mut providers) = (Vec::new(), Vec::new(), Vec::new());
        for (index, root) in roots.into_iter().enumerate() {
            let mut plan = RootPlan::new(root);
            match self.read_calls(index, &mut plan) {
                Ok(found) => calls.extend(found),
                Err(error) => plan.errors.push(error),
            }
            plans.push(plan);
        }
        self.choose(calls, &mut plans).await;
        for (index, plan) in plans.iter_mut().enumerate().filter(|it| it.1.errors.is_empty()) {
            match self.read_providers(index, plan).await {
                Ok(found) => providers.extend(found),
                Err(error) => plan.errors.push(error),
            }
        }
        self.choose(providers, &mut plans).await;
        plans
    }

    /// The goal for a dependency; `None` if the user names only others.
    fn goal(&mut self, is_named: impl Fn(&UpgradeTarget) -> bool) -> Option<Goal> {
        let mut goal = self.goals.named.is_empty().then(|| self.goals.default.clone());
        for (argument, (_, named)) in self.goals.named.iter().filter(|it| is_named(&it.1.0)) {
            self.unmatched.remove(argument);
            goal = Some(named.clone());
        }
        goal
    }

    /// The calls with versions in the user's own modules.
    fn read_calls<'s>(
        &mut self,
        index: usize,
        plan: &mut RootPlan<'s>,
    ) -> Result<Vec<Dependency<'s>>, Diagnostic> {
        let mut walk = start_walk(&plan.root.module)?;
        let (calls, graph) = (walk.advance(), walk.graph());
        plan.add_files(&graph);
        let lock = read_module_lock(&plan.root.module)?.unwrap_or_default();
        let mut dependencies = Vec::new();
        for call in calls {
            let source = call.source.redacted();
            let is_named = |target: &UpgradeTarget| matches!(target, UpgradeTarget::Module(it) if it.matches(&call.key, &source));
            let (package, text, locked) = match (&call.source, TaggedSource::from_call(&call)) {
                (ModuleSource::Registry(module), _) => {
                    let locked = find_lock_entry(&lock, &call).and_then(|it| it.version.as_ref());
                    let text = call.constraints.as_ref().map(ToString::to_string);
                    (Package::Module(module.addr.clone()), text, locked.map(ToString::to_string))
                }
                (_, Some(tagged)) => {
                    let text = Some(tagged.tag.version_text().to_owned());
                    (Package::Remote(tagged.address), text.clone(), text)
                }
                (_, None) => continue,
            };
            let Some(goal) = self.goal(is_named) else { continue };
            plan.root.module_resolver.register_call_host(&call);
            let written = graph.modules.get(&call.key).and_then(|it| it.call.as_ref());
            let mut found = plan.dependency(index, package, goal, locked);
            if let Some((text, written)) = text.zip(written) {
                let find = |literal: &str| {
                    (literal == text).then_some(0..text.len()).or(find_in_query(literal, &text))
                };
                found.constraints.push(self.locate(plan, text.clone(), &written.location, find));
                found.explanations.push(graph.explain(&written.caller, &text, &written.location));
            }
            dependencies.push(Dependency { call: Some(call), ..found });
            plan.is_selected = true;
        }
        Ok(dependencies)
    }

    /// The providers of the whole tree with its new modules. One that the user did not name is
    /// left out if its locked version is still allowed.
    async fn read_providers<'s>(
        &mut self,
        index: usize,
        plan: &mut RootPlan<'s>,
    ) -> Result<Vec<Dependency<'s>>, Diagnostic> {
        let is_module =
            |(target, _): &(UpgradeTarget, Goal)| matches!(target, UpgradeTarget::Module(_));
        let named = &self.goals.named;
        if !plan.is_selected && !named.is_empty() && named.values().all(is_module) {
            return Ok(Vec::new());
        }
        let required = self.reader.requirements(&plan.root).await?;
        plan.root.module_resolver.register_third_party_hosts(&required.third_party_hosts);
        plan.add_files(&required.graph);
        plan.errors.extend(required.failures);
        let module = &plan.root.module;
        let locks = adopt_terraform_locks(read_locks(module)?, module.tool, Warnings::Hide);
        let declared: Vec<_> = required.graph.providers().collect();
        let mut dependencies = Vec::new();
        for addr in declared.iter().map(|(_, it)| &it.addr).collect::<BTreeSet<_>>() {
            let goal = self.goal(|it| matches!(it, UpgradeTarget::Provider(it) if it == addr));
            let is_named = goal.is_some();
            let locked = locks.providers.get(addr).map(|lock| lock.version.to_string());
            let goal = goal.unwrap_or_else(|| self.goals.default.clone());
            let mut found = plan.dependency(index, Package::Provider(addr.clone()), goal, locked);
            for (key, it) in
                declared.iter().filter(|(_, it)| it.addr == *addr && !it.constraints.is_empty())
            {
                if !found.constraints.iter().any(|known| known.location == it.location) {
                    let constraint = self.provider_constraint(plan, it, is_named);
                    found.explanations.push(required.graph.explain(
                        key,
                        &constraint.text,
                        &it.location,
                    ));
                    found.constraints.push(constraint);
                }
            }
            plan.is_selected |= is_named;
            if is_named || !found.locked.as_ref().is_some_and(|it| found.is_allowed(it)) {
                dependencies.push(found);
            }
        }
        dependencies.retain(|_| plan.is_selected && plan.errors.is_empty());
        Ok(dependencies)
    }

    fn provider_constraint(
        &mut self,
        plan: &RootPlan<'_>,
        DeclaredProvider { constraints, location, .. }: &DeclaredProvider,
        is_named: bool,
    ) -> Constraint {
        let text = constraints.to_string();
        if !is_named || DependencyGraph::is_downloaded(location) {
            return Constraint { text, location: location.clone(), access: Access::Fixed };
        }
        let is_same = |it: VersionConstraints| it == *constraints;
        let find = |literal: &str| literal.parse().is_ok_and(is_same).then_some(0..literal.len());
        self.locate(plan, text, location, find)
    }

    fn locate(
        &mut self,
        plan: &RootPlan<'_>,
        text: String,
        location: &Location,
        find: impl Fn(&str) -> Option<Range<usize>>,
    ) -> Constraint {
        let (text, access) = match self.files.find(&plan.root.module, location, find) {
            Ok((span, written)) => (written, Access::Editable(span)),
            Err(reason) => (text, Access::Refused(reason)),
        };
        Constraint { text, location: location.clone(), access }
    }

    /// Chooses the versions of `dependencies`, and records them in their plans.
    async fn choose(&self, mut dependencies: Vec<Dependency<'_>>, plans: &mut [RootPlan<'_>]) {
        let distinct: BTreeMap<_, _> =
            dependencies.iter().map(|it| (it.releases_key(), it)).collect();
        let list =
            stream::iter(distinct).map(async |(key, it)| (key, it.list_releases(&self.tags).await));
        let listed: BTreeMap<_, _> = list.buffer_unordered(self.jobs).collect().await;
        dependencies.retain_mut(|it| match &listed[&it.releases_key()] {
            Ok(releases) => {
                it.set_releases(Arc::clone(releases));
                true
            }
            Err(error) => {
                plans[it.plan].errors.push(error.clone());
                false
            }
        });
        edit_shared(&mut dependencies, plans).await;
        for dependency in &mut dependencies {
            let plan = &mut plans[dependency.plan];
            if let Err(error) = plan.choose(dependency).await {
                plan.errors.push(error);
            }
        }
    }
}

impl<'s> RootPlan<'s> {
    fn new(root: RootContext<'s>) -> Self {
        let (files, edits) = (BTreeSet::new(), BTreeMap::new());
        Self { root, files, is_selected: false, edits, changes: Vec::new(), errors: Vec::new() }
    }

    fn add_files(&mut self, graph: &DependencyGraph) {
        let calls = graph.calls().map(|(_, _, call)| &call.location);
        let locations = calls.chain(graph.providers().map(|(_, it)| &it.location));
        let own = locations.filter(|it| !DependencyGraph::is_downloaded(it));
        let files: BTreeSet<_> = own.map(|it| &it.file).collect();
        self.files.extend(files.into_iter().filter_map(|it| own_file(&self.root.module, it)));
    }

    fn dependency(
        &self,
        plan: usize,
        package: Package,
        goal: Goal,
        locked: Option<String>,
    ) -> Dependency<'s> {
        Dependency {
            plan,
            source: self.root.source,
            resolver: self.root.module_resolver,
            package,
            call: None,
            goal,
            constraints: Vec::new(),
            explanations: Vec::new(),
            locked: locked.and_then(Release::parse),
            releases: Arc::new([]),
            start: None,
            max_major: None,
            is_edited: false,
        }
    }

    /// Moves the constraints in the `included` spans to `release`, if there is one, and fixes them.
    fn edit(
        &mut self,
        dependency: &mut Dependency<'_>,
        release: Option<&Release>,
        included: impl Fn(&TextSpan) -> bool,
    ) {
        for index in 0..dependency.constraints.len() {
            let constraint = &dependency.constraints[index];
            if let Access::Editable(span) = &constraint.access
                && included(span)
            {
                let text = release.map(|it| dependency.rewrite(constraint, it));
                if let Some(text) = text.filter(|text| *text != constraint.text) {
                    self.edits.insert(span.clone(), text.clone());
                    dependency.constraints[index].text = text;
                    dependency.is_edited = true;
                }
                dependency.constraints[index].access = Access::Fixed;
            }
        }
    }

    async fn choose(&mut self, dependency: &mut Dependency<'_>) -> Result<(), Diagnostic> {
        warn_about_refused(dependency).await?;
        let selection = select_common(&[&*dependency], Constraint::is_editable).await?;
        let Some(release) = selection.into_versions(Warnings::Show)?.pop() else {
            // A version stays if it was withdrawn, and a `ref` if it is a branch.
            let stays = dependency.locked.as_ref().is_some_and(|it| dependency.is_allowed(it));
            let is_named = matches!(dependency.goal, Goal::Exactly(_));
            return if stays && !is_named { Ok(()) } else { Err(dependency.conflict()) };
        };
        if dependency.locked.as_ref() == Some(&release) {
            return Ok(());
        }
        self.edit(dependency, Some(&release), |_| true);
        if dependency.locked.is_some() || dependency.is_edited {
            let package = dependency.package.clone();
            let old = dependency.start.as_ref().map(|it| it.text.clone());
            self.changes.push(VersionChange { package, old, new: release.text.clone() });
        }
        self.record(dependency, release)
    }

    /// Makes the module walk and `lock` take `release`.
    fn record(&mut self, dependency: &Dependency<'_>, release: Release) -> Result<(), Diagnostic> {
        let chosen = &mut self.root.chosen;
        if let Package::Provider(addr) = &dependency.package {
            chosen.providers.insert(addr.clone(), release.text.parse()?);
        }
        let Some(mut call) = dependency.call.clone() else {
            return Ok(());
        };
        if let Some(tagged) = TaggedSource::from_call(&call) {
            let mut source = call.source.to_string();
            if let Some(range) = find_in_query(&source, tagged.tag.version_text()) {
                source.replace_range(range, &release.text);
            }
            call.source = ModuleSource::parse(&source, self.root.module.tool)?;
        } else {
            call.constraints =
                dependency.constraints.first().map(|it| it.text.parse()).transpose()?;
            chosen.modules.insert(call.key.clone(), release.version);
        }
        chosen.edited_calls.insert(call.key.clone(), call);
        Ok(())
    }
}

/// Moves the constraints that several dependencies share to a version that all of them accept.
async fn edit_shared(dependencies: &mut [Dependency<'_>], plans: &mut [RootPlan<'_>]) {
    let spans: Vec<_> = dependencies.iter().map(movable_spans).collect();
    for group in connected_groups(&spans).into_iter().filter(|group| group.len() > 1) {
        let members: Vec<_> = group.iter().map(|index| &dependencies[*index]).collect();
        // After an error, the shared constraints stay. It is reported when it occurs again.
        let common = select_common(&members, Constraint::is_editable).await;
        let common = common.as_ref().ok().and_then(|it| it.newest());
        let common =
            common.filter(|it| members.iter().any(|member| member.locked.as_ref() != Some(*it)));
        let is_shared = |span: &TextSpan| {
            group.iter().filter(|index| spans[**index].contains(span)).nth(1).is_some()
        };
        for dependency in &group {
            let dependency = &mut dependencies[*dependency];
            plans[dependency.plan].edit(dependency, common, is_shared);
        }
    }
}

/// Reports the user's constraints that would change if they could be edited.
async fn warn_about_refused(dependency: &Dependency<'_>) -> Result<(), Diagnostic> {
    for constraint in &dependency.constraints {
        if let Access::Refused(reason) = constraint.access
            && let Some(best) = select_common(&[dependency], Constraint::is_own).await?.newest()
            && !dependency.allows([constraint.text.as_str()].into_iter(), best)
        {
            let (package, version, location) =
                (&dependency.package, &best.text, &constraint.location);
            tracing::warn!("cannot edit `{location}` for `{package}` {version}, because {reason}");
        }
    }
    Ok(())
}

/// The spans that an upgrade could change. A shared lower bound does not tie root modules together.
fn movable_spans(dependency: &Dependency<'_>) -> BTreeSet<TextSpan> {
    let ends = || dependency.releases.first().into_iter().chain(dependency.releases.last());
    let spans = dependency.constraints.iter().filter_map(|it| {
        let Access::Editable(span) = &it.access else { return None };
        ends().any(|release| dependency.rewrite(it, release) != it.text).then(|| span.clone())
    });
    spans.collect()
}

/// The indices of `sets` in groups, so that sets with a common item are in the same group.
pub(super) fn connected_groups<T: Ord>(sets: &[BTreeSet<T>]) -> Vec<Vec<usize>> {
    let mut users: BTreeMap<&T, Vec<usize>> = BTreeMap::new();
    for (index, set) in sets.iter().enumerate() {
        for item in set {
            users.entry(item).or_default().push(index);
        }
    }
    let mut remaining: BTreeSet<usize> = (0..sets.len()).collect();
    let mut groups = Vec::new();
    while let Some(first) = remaining.pop_first() {
        let (mut group, mut open) = (Vec::new(), vec![first]);
        while let Some(index) = open.pop() {
            group.push(index);
            let linked = sets[index].iter().filter_map(|item| users.remove(item)).flatten();
            open.extend(linked.filter(|other| remaining.remove(other)));
        }
        groups.push(group);
    }
    groups
}
