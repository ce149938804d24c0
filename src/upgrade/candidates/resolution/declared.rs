//! Reads the dependencies of a resolved root module, and finds their versions in the user's files.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use provender_configuration::lockfile::LockedModule;
use provender_configuration::{
    DeclaredProvider, DependencyGraph, GraphCall, ModuleFiles, RootModule, UnresolvedPartKind,
    stack_lock_dir,
};
use provender_foundation::address::{CallKey, ModuleSource, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, Location, UserDisplay};
use provender_foundation::fs::normalize_path;
use provender_foundation::version::{ModuleVersion, VersionConstraints, VersionTag};
use provender_packages::module::{GitModule, find_counterpart_entry, find_lock_entry};
use provender_packages::report::git_ref;
use provender_project::{
    CallPackage, DependencyAddr, DependencyRelease, LockedVersion, ResolvedCall, ResolvedRoot,
    constraint_place,
};

use crate::candidates::blocker::UpgradeBlocker;
use crate::candidates::dependency::{Constraint, Dependency, DependencyId, Editability};
use crate::candidates::files::{ConfigFiles, VersionSpans, find_in_query, is_in_submodule};
use crate::candidates::selection::UpgradeTargets;

/// The parts of a `ResolvedRoot` that the upgrade planner keeps between its rounds.
#[derive(Debug, Default)]
pub(crate) struct ResolvedDependencies {
    pub(crate) dependencies: BTreeMap<DependencyId, Rc<Dependency>>,
    /// The version of each registry module that was read.
    pub(crate) module_versions: BTreeMap<DependencyId, ModuleVersion>,
    /// Where each module of a package was read.
    pub(crate) module_files: BTreeMap<DependencyId, Arc<ModuleFiles>>,
    /// The `required_version` constraints of all modules.
    pub(crate) tool_constraints: Vec<Constraint>,
    /// The keys of the calls that were not read, with the error if a package has failed.
    pub(crate) unresolved: BTreeMap<String, Option<Diagnostic>>,
    /// The unread calls whose source cannot be computed, by their keys or else their locations.
    pub(crate) unknown_sources: Vec<String>,
    pub(crate) errors: Vec<Diagnostic>,
}

/// A dependency whose releases are not known yet.
pub(crate) struct DeclaredDependency {
    pub(crate) dependency: Dependency,
    pub(super) git: Option<DeclaredGitSource>,
}

/// A git source. Only the repository can tell whether its `ref` is a tag or a branch.
pub(super) struct DeclaredGitSource {
    pub(super) module: GitModule,
    pub(super) location: Location,
    /// The possible tags: the `ref`, or for a commit pin, the words in its comment.
    pub(super) tags: Vec<(VersionTag, Constraint)>,
    /// What to replace if the `ref` is a commit without a comment, or a tag such as `v1` or `stable`.
    pub(super) alias: Option<Constraint>,
    /// The lock entry, if it is for the same repository and directory.
    pub(super) locked: Option<LockedModule>,
}

/// The module calls and provider constraints in the user's files before any edit. They are saved
/// because later resolutions read the edited texts.
#[derive(Default)]
pub(crate) struct OriginalDeclarations {
    pub(crate) calls: BTreeMap<DependencyId, Rc<Dependency>>,
    /// The provider constraints, keyed by provider and by explanation. The explanation contains the
    /// constraint's text, file and line.
    constraints: BTreeMap<(ProviderAddr, String), Constraint>,
}

pub(crate) struct DependencyReader<'r> {
    pub(crate) root: &'r RootModule,
    pub(crate) resolved: &'r ResolvedRoot,
    /// The resolution before the upgrade; empty if this is the first.
    pub(crate) before: &'r ResolvedDependencies,
    pub(crate) files: &'r ConfigFiles,
    pub(crate) targets: &'r UpgradeTargets,
}

impl DependencyReader<'_> {
    /// Returns a partly filled resolution, and the dependencies whose releases must be looked up
    /// before they are added to it. Blocks the thread.
    pub(crate) fn read(
        &self,
        own: &mut OriginalDeclarations,
    ) -> (ResolvedDependencies, Vec<DeclaredDependency>) {
        let required = self.resolved.required();
        let unresolved = &required.unresolved;
        let downloads =
            unresolved.parts.iter().filter(|part| part.kind == UnresolvedPartKind::Download);
        let is_unread = unresolved.is_everything && unresolved.calls.is_empty();
        let mut resolution = ResolvedDependencies {
            tool_constraints: tool_constraints(&required.graph),
            unresolved: unresolved.calls.iter().map(|key| (key.clone(), None)).collect(),
            unknown_sources: (unresolved.unknown_sources.iter().map(|call| call.key.clone()))
                .chain(downloads.map(|part| part.location.to_string()))
                .chain(is_unread.then(|| CallKey::unit_source().to_string()))
                .collect(),
            errors: self.resolved.errors().cloned().collect(),
            ..ResolvedDependencies::default()
        };

        let mut declarations = Vec::new();
        for addr in required.requirements.keys() {
            let dependency = self.provider(addr, own);
            declarations.push(DeclaredDependency { dependency, git: None });
        }

        for (key, module, written) in required.graph.calls() {
            let Some(called) = self.resolved.calls().get(key) else { continue };
            let id = DependencyId::Call(key.clone());

            if let CallPackage::Failed { error, .. } = &called.package {
                resolution.unresolved.insert(key.to_string(), Some(error.clone()));
            }
            if let Some(version) = &called.version {
                resolution.module_versions.insert(id.clone(), version.normalized());
            }
            resolution.module_files.extend(module.files.clone().map(|files| (id.clone(), files)));

            if let Some(known) = own.calls.get(&id) {
                resolution.dependencies.insert(id, Rc::clone(known));
            } else {
                declarations.push(self.call(called, written));
            }
        }

        for DeclaredDependency { dependency, git } in &mut declarations {
            self.targets.apply(dependency);

            // A unit follows the entries of its new source, which has no hashes for other versions.
            let has_provider_entry = dependency.id.is_provider() && dependency.current.is_some();

            if let Some(old) = self.before.dependencies.get(&dependency.id)
                && !has_provider_entry
                && old.package == dependency.package
                && git.is_none()
            {
                dependency.current.clone_from(&old.current);
            }
        }

        (resolution, declarations)
    }

    fn provider(&self, addr: &ProviderAddr, own: &mut OriginalDeclarations) -> Dependency {
        let required = self.resolved.required();
        let id = DependencyId::Provider(addr.clone());
        let mut dependency =
            Dependency::new(id, DependencyAddr::Provider(addr.clone()), self.root.tool);

        let locked = self.resolved.locks().locked_version(addr);
        dependency.locked = locked.map(|locked| DependencyRelease::from_provider(locked.version()));
        dependency.is_from_other_tool = matches!(locked, Some(LockedVersion::OtherTool(_)));
        let inherited = required
            .inherited_lock(addr)
            .map(|lock| DependencyRelease::from_provider(&lock.version));
        dependency.current = dependency.locked.clone().or(inherited);
        if let Some(key) = required.unresolved.calls.first()
            && (dependency.locked.is_none() || !lacks_only_locked_packages(self.resolved))
        {
            let reason = format!("module `{key}` was not read, and may exclude it");
            dependency.blocked = Some(UpgradeBlocker::Other(reason));
        } else if required.unresolved.may_constrain(addr) {
            dependency.blocked = Some(UpgradeBlocker::UnknownConstraints);
        }

        for (key, declared) in required.graph.dependents(addr) {
            dependency.constraints.push(self.provider_constraint(key, declared, own));
        }

        let text = unresolved_constraints(self.resolved, addr);
        if !text.is_empty() {
            let explanation = format!("the lock file has `{text}` for a part that was not read");
            let access = Editability::ReadOnly(UpgradeBlocker::Other(explanation.clone()));
            let place = "the lock file".to_owned();
            dependency.constraints.push(Constraint { text, explanation, place, access });
        }

        dependency
    }

    fn provider_constraint(
        &self,
        key: &CallKey,
        DeclaredProvider { addr, constraints, location }: &DeclaredProvider,
        own: &mut OriginalDeclarations,
    ) -> Constraint {
        let text = constraints.to_string();
        let find = |literal: &str| {
            let parsed = literal.parse::<VersionConstraints>();
            parsed.is_ok_and(|parsed| parsed == *constraints).then_some(0..literal.len())
        };
        let read = || self.constraint(key, &text, location, &find);

        if DependencyGraph::is_downloaded(location) {
            return read();
        }
        let explanation = self.resolved.required().graph.explain(key, &text, location);
        own.constraints.entry((addr.clone(), explanation)).or_insert_with(read).clone()
    }

    fn call(&self, called: &ResolvedCall, written: &GraphCall) -> DeclaredDependency {
        let call = &called.call;
        let id = DependencyId::Call(call.key.clone());
        let package = DependencyAddr::from_source(&call.source);

        let locked = self.resolved.locks().module(&call.key).filter(|entry| {
            let source = ModuleSource::parse(entry.source.as_str(), self.root.tool);
            entry.source == call.source.id()
                || source.is_ok_and(|source| DependencyAddr::from_source(&source) == package)
        });

        let lock = self.resolved.locks().modules.as_ref();
        let counterpart = lock.and_then(|lock| find_counterpart_entry(lock, call));
        let locked = locked.or(counterpart);

        let mut dependency = Dependency::new(id, package, self.root.tool);
        dependency.source = Some(call.source.clone());
        dependency.is_from_other_tool = counterpart.is_some();
        dependency.is_own = !DependencyGraph::is_downloaded(&written.location);

        dependency.is_refused = matches!(
            &called.package,
            CallPackage::Failed { error, .. } if error.denied_package().is_some()
        );

        let mut git = None;
        if let ModuleSource::Registry(_) = &call.source {
            let locked = locked.and_then(|entry| entry.version.as_ref());
            let current = locked.or(called.installed.as_ref()).or(called.version.as_ref());
            dependency.locked = locked.map(DependencyRelease::from_module);
            dependency.current = current.map(DependencyRelease::from_module);

            let text = call.constraints.as_ref().map(ToString::to_string).unwrap_or_default();
            dependency.constraints.push(self.call_constraint(written, &text, ""));
        } else if let Some(module) = GitModule::from_call(call) {
            let tags = self.possible_tags(&module, written);
            dependency.current = Some(DependencyRelease::from_reference(module.reference()));
            dependency.constraints.extend(tags.first().map(|(_, constraint)| constraint.clone()));

            let location =
                Location::new(normalize_path(&written.location.file), written.location.line);
            let alias = match (module.pinned_commit(), tags.first()) {
                (_, None) => Some(self.ref_constraint(&module, written)),
                (None, Some((tag, short))) if tag.precision() < 3 => Some(short.clone()),
                (_, _) => None,
            };
            git =
                Some(DeclaredGitSource { module, location, tags, alias, locked: locked.cloned() });
        } else {
            dependency.unchecked = Some("the source has no versions");
        }

        DeclaredDependency { dependency, git }
    }

    fn possible_tags(
        &self,
        module: &GitModule,
        written: &GraphCall,
    ) -> Vec<(VersionTag, Constraint)> {
        if module.pinned_commit().is_none() {
            let Some(tag) = VersionTag::parse(module.reference()) else { return Vec::new() };
            let mut constraint = self.call_constraint(written, tag.version_text(), tag.suffix());
            if let Editability::Editable(spans) = &mut constraint.access {
                spans.letter = self.files.span_before(&spans.version, tag.letter());
            }
            return vec![(tag, constraint)];
        }

        let pin = self.ref_constraint(module, written);
        let (None, Ok(file)) = (pin.owner(), self.files.open(self.root, &written.location.file))
        else {
            return Vec::new();
        };

        let tags = file.commented_tags(&written.location).into_iter().map(|(tag, version)| {
            let mut constraint = Constraint { text: tag.version_text().to_owned(), ..pin.clone() };
            if let Editability::Editable(spans) = &mut constraint.access {
                spans.version = version;
            }
            (tag, constraint)
        });
        tags.collect()
    }

    /// A `ref` without a version. An edit replaces a commit id by another, and a name by a tag.
    fn ref_constraint(&self, module: &GitModule, written: &GraphCall) -> Constraint {
        let mut pin = self.call_constraint(written, module.reference(), "");
        if let Editability::Editable(spans) = &mut pin.access {
            let span =
                if module.pinned_commit().is_some() { &mut spans.commit } else { &mut spans.tag };
            *span = Some(spans.version.clone());
        }
        pin
    }

    /// The constraint `text` in a `version` argument, or in a source's query before `suffix`.
    fn call_constraint(&self, written: &GraphCall, text: &str, suffix: &str) -> Constraint {
        let find = |literal: &str| {
            if literal == text { Some(0..text.len()) } else { find_in_query(literal, text, suffix) }
        };
        self.constraint(&written.caller, text, &written.location, &find)
    }

    /// Builds a constraint that the module `key` declares. `find` locates the version in a string
    /// literal.
    fn constraint(
        &self,
        key: &CallKey,
        text: &str,
        location: &Location,
        find: &dyn Fn(&str) -> Option<Range<usize>>,
    ) -> Constraint {
        // Name the file and not the call, so that all root modules which share the file report the
        // same blocker.
        let explanation = if DependencyGraph::is_downloaded(location) || text.is_empty() {
            self.resolved.required().graph.explain(key, text, location)
        } else {
            format!("`{}` requires `{text}`", Location::new(&location.file, location.line))
        };
        let mut text = text.to_owned();

        let access = if DependencyGraph::is_downloaded(location) {
            downloaded_in(key)
        } else if text.is_empty() {
            Editability::ReadOnly(UpgradeBlocker::Other(explanation.clone()))
        } else {
            match self.locate(location, &text, find) {
                Ok((spans, written)) => {
                    text = written;
                    Editability::Editable(spans)
                }
                Err(blocker) => Editability::ReadOnly(blocker),
            }
        };

        Constraint { text, explanation, place: constraint_place(key, location), access }
    }

    /// The span and the text of a version, or why it cannot be edited.
    fn locate(
        &self,
        location: &Location,
        text: &str,
        find: &dyn Fn(&str) -> Option<Range<usize>>,
    ) -> Result<(VersionSpans, String), UpgradeBlocker> {
        if location.file.parent() == Some(self.root.dir.as_path())
            && let Ok(Some(unit)) = self.root.read_unit()
            && let Some(generated) = unit.generated_file(&location.file)
        {
            let block = format!("`generate \"{}\"`", generated.name.escape_debug());
            let reason =
                format!("its version is in {block} in `{}`", generated.declared_in.user_display());
            let remedy = Some("edit it there, then run this command again");
            return Err(UpgradeBlocker::InFile { cause: block, reason, remedy });
        }

        let line = Location::new(normalize_path(&location.file), location.line);
        let file = self.files.open(self.root, &location.file);
        let file = file.map_err(|reason| UpgradeBlocker::uneditable(&line, &reason, None))?;

        let own = file.find(location, find).map(|span| (Rc::clone(&file), VersionSpans::new(span)));
        let found = own.or_else(|| self.files.find_local(self.root, location, text, find));
        let (file, spans) = found.map_or((file, None), |(file, spans)| (file, Some(spans)));

        let local = spans.as_ref().and_then(|spans| spans.local.as_ref());
        let line = local.map_or(line, |local| Location::new(&file.path, local.line));
        let refuse = |cause, remedy| UpgradeBlocker::uneditable(&line, cause, remedy);
        if is_in_submodule(self.root.repository.dir(), &file.path) {
            let remedy = "upgrade it in its own repository, then update the submodule";
            return Err(refuse("it is in a git submodule", Some(remedy)));
        }
        if file.is_generated && stack_lock_dir(&self.root.dir).is_some() {
            let remedy = "edit `terragrunt.stack.hcl` or the unit's template, run `terragrunt stack generate`, then lock again";
            return Err(refuse("a stack generates it", Some(remedy)));
        }
        if file.is_generated {
            let remedy = "edit its template and generate it, then run this command again";
            return Err(refuse("the file is generated", Some(remedy)));
        }
        if self.files.is_ignored(&file) {
            let remedy = "change the version where it is defined, then run this command again";
            return Err(refuse("git ignores the file", Some(remedy)));
        }

        let spans = spans.ok_or_else(|| refuse("it is not a plain string", None))?;
        let written = format!("{}{}", spans.outside, file.text(&spans.version));
        Ok((spans, written))
    }
}

/// Marks a constraint as downloaded. In the root module, it comes from a Terragrunt unit's source.
fn downloaded_in(key: &CallKey) -> Editability {
    Editability::Downloaded(if key.is_empty() { CallKey::unit_source() } else { key.clone() })
}

fn tool_constraints(graph: &DependencyGraph) -> Vec<Constraint> {
    let mut constraints = Vec::new();
    for (key, module) in &graph.modules {
        for required in &module.required_versions {
            let text = required.to_string();

            // The files of a unit's source form the root module.
            let source = CallKey::unit_source();
            // Name the call that the user has written, and not one within its download.
            let mut callers = graph.calls_leading_to(key).into_iter();
            let own = callers.find(|(_, _, call)| !DependencyGraph::is_downloaded(&call.location));
            let named = match own {
                Some((own, ..)) => own,
                None if graph.modules.contains_key(&source) => &source,
                None => key,
            };
            let explanation = graph.describe_requirement(named, &text);
            let place = format!("module `{key}`");
            constraints.push(Constraint { text, explanation, place, access: downloaded_in(key) });
        }
    }
    constraints
}

/// Whether some modules are unread now, but were all read when the lock files were written. The
/// locked provider constraints then include the constraints of these modules.
fn lacks_only_locked_packages(resolved: &ResolvedRoot) -> bool {
    let Some(lock) = &resolved.locks().modules else { return false };
    let is_locked = |key: &String| {
        let called = resolved.calls().get(key.as_str());
        called.is_some_and(|called| find_lock_entry(lock, &called.call).is_some())
    };

    let unresolved = &resolved.required().unresolved.calls;
    !unresolved.is_empty() && unresolved.iter().all(is_locked)
}

/// The terms for `addr` that come from the lock file, and from no module that was read.
pub(crate) fn unresolved_constraints(resolved: &ResolvedRoot, addr: &ProviderAddr) -> String {
    let required = resolved.required();
    if required.unresolved.is_empty() && !required.state_only.contains(addr) {
        return String::new();
    }

    let all = required.requirements[addr].terms().iter();
    let mut terms: BTreeSet<String> = all.map(ToString::to_string).collect();
    if let Some(lock) = resolved.locks().usable.providers.get(addr)
        && lacks_only_locked_packages(resolved)
    {
        terms.extend(lock.constraints.terms().iter().map(ToString::to_string));
    }

    for term in
        required.graph.dependents(addr).flat_map(|(_, provider)| provider.constraints.terms())
    {
        terms.remove(&term.to_string());
    }

    Vec::from_iter(terms).join(", ")
}

/// The release of each dependency in one resolution of a root module; `None` if it has none.
pub(crate) type ResolvedReleases =
    BTreeMap<(DependencyId, DependencyAddr), Option<DependencyRelease>>;

/// The releases in the lock files of `resolved`.
pub(crate) fn locked_releases(resolved: &ResolvedRoot) -> ResolvedReleases {
    let mut releases = ResolvedReleases::new();
    for (addr, lock) in &resolved.locks().usable.providers {
        let key = (DependencyId::Provider(addr.clone()), DependencyAddr::Provider(addr.clone()));
        releases.insert(key, Some(DependencyRelease::from_provider(&lock.version)));
    }

    for (key, entry) in resolved.locks().modules.iter().flat_map(|lock| &lock.calls) {
        let Ok(source) = ModuleSource::parse(entry.source.as_str(), resolved.tool()) else {
            continue;
        };
        let release = match &entry.version {
            Some(version) => Some(DependencyRelease::from_module(version)),
            None => {
                git_ref(entry.source.as_str()).map(|name| DependencyRelease::from_reference(&name))
            }
        };
        let package = DependencyAddr::from_source(&source);
        releases.insert((DependencyId::Call(key.clone()), package), release);
    }

    releases
}
