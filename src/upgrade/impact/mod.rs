//! Finds what new versions of modules break in the user's own calls.
//!
//! Both versions of a package are on disk once the upgrade is planned, so nothing is downloaded.
//! `difference` compares their interfaces, and then each call with the result. `changelog` finds
//! what the publisher says about the new version.

mod changelog;
mod difference;
mod finding;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use provender_configuration::{
    CallUsage, DependencyGraph, GraphModule, ModuleFiles, ModuleInterface, RootModule,
    UnresolvedCall,
};
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::Location;
use provender_foundation::fs;
use provender_project::{ResolvedRoot, VersionChange};

use crate::candidates::{DependencyId, UpgradePlan};
use crate::impact::changelog::read_changelog;
use crate::impact::difference::{Findings, InterfaceDifference};

pub(crate) use finding::FindingRow;
pub use finding::{FileLine, Finding, FindingKind, Impact, Impacts};

const UNREADABLE_OLD_VERSION: &str = "the old version was not read";
const UNREADABLE_NEW_VERSION: &str = "the new version cannot be read";
const UNREADABLE_CALL: &str = "the call cannot be read";

/// The old and the new version of a module, and the tool that selects their files.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct VersionPair {
    old: Arc<ModuleFiles>,
    new: Arc<ModuleFiles>,
    tool: Tool,
}

/// The impact of an upgrade on `roots`, each with its plan and its upgraded resolution. The paths of
/// findings are relative to `dir`. Blocks the thread.
pub(crate) fn find_impacts<'a, 'r: 'a>(
    roots: impl Iterator<Item = (&'a UpgradePlan<'r>, &'a ResolvedRoot)>,
    dir: &Path,
    needs_changelogs: bool,
) -> Impacts {
    let mut search = ImpactSearch { needs_changelogs, ..ImpactSearch::default() };
    search.base_dir = search.canonical_dir(dir);

    for (plan, resolved) in roots {
        search.add_root(plan, resolved);
    }
    search.impacts
}

/// Compares each pair of versions once, and reads a calling module only if the new version could
/// break it.
#[derive(Default)]
struct ImpactSearch {
    /// The canonical directory that the paths of findings are relative to.
    base_dir: PathBuf,
    /// An error says which version cannot be read.
    differences: BTreeMap<VersionPair, Result<Rc<InterfaceDifference>, &'static str>>,
    /// The calls in each directory, by name. Empty if it cannot be read.
    callers: BTreeMap<(PathBuf, Tool), BTreeMap<String, CallUsage>>,
    canonical_dirs: BTreeMap<PathBuf, PathBuf>,
    needs_changelogs: bool,
    /// The new modules in which a changelog was looked for.
    searched: BTreeSet<(VersionChange, Arc<ModuleFiles>)>,
    impacts: Impacts,
}

impl ImpactSearch {
    /// Checks the user's own calls whose release differs between `plan.before` and `resolved`.
    fn add_root(&mut self, plan: &UpgradePlan<'_>, resolved: &ResolvedRoot) {
        let modules = &resolved.required().graph.modules;
        let after = plan.releases_in(resolved);
        let mut before = plan.current_releases(&after);

        for (dependency, new) in after {
            let old = before.remove(&dependency).flatten();
            let (id, package) = dependency;
            let Some(key) = id.key() else { continue };
            let Some(GraphModule { call: Some(written), files: Some(new_files), .. }) =
                modules.get(key)
            else {
                continue;
            };

            let has_changed = old.is_some() && new.is_some() && old != new;
            if !has_changed || DependencyGraph::is_downloaded(&written.location) {
                continue;
            }

            let change = VersionChange { package, old, new, content: None };
            let root = &plan.root.module;
            let call = &resolved.calls()[key].call;

            let findings = old_files(plan, &id, &change).and_then(|old| {
                let pair = VersionPair { old, new: Arc::clone(new_files), tool: root.tool };
                self.check(root, call, &written.name, &pair)
            });
            let findings = findings.unwrap_or_else(|reason| {
                vec![(Finding::not_compared(reason), call.location.clone())]
            });

            self.record(&change, findings);
            if self.needs_changelogs
                && self.searched.insert((change.clone(), Arc::clone(new_files)))
            {
                let changelog = read_changelog(new_files, &change);
                self.impacts.entry(change).or_default().changelogs.extend(changelog);
            }
        }
    }

    /// The findings of one call, or why it cannot be compared.
    fn check(
        &mut self,
        root: &RootModule,
        call: &UnresolvedCall,
        name: &str,
        pair: &VersionPair,
    ) -> Result<Findings, &'static str> {
        let difference =
            self.differences.entry(pair.clone()).or_insert_with_key(compare).clone()?;
        if difference.is_empty() {
            return Ok(Findings::new());
        }

        if call.key.is_unit_source() {
            let usage = root.read_unit_usage().ok_or(UNREADABLE_CALL)?;
            let other_variables = || root.unit_variable_names(&pair.new);
            return Ok(difference.check_unit(&usage, &call.location, other_variables));
        }

        let dir = self.canonical_dir(parent_dir(&call.location));
        let calls = self.callers.entry((dir, root.tool)).or_insert_with_key(|(dir, tool)| {
            CallUsage::read_all(dir, &root.repository, *tool).unwrap_or_default()
        });

        // Calls in tests, stacks and generated files are not among these.
        let usage = calls.get(name).filter(|usage| !usage.is_incomplete).ok_or(UNREADABLE_CALL)?;
        Ok(difference.check_call(usage, &call.location))
    }

    fn record(&mut self, change: &VersionChange, findings: Findings) {
        for (finding, location) in findings {
            // Several root modules reach a shared file by different paths.
            let mut path = self.canonical_dir(parent_dir(&location));
            path.extend(location.file.file_name());
            let file = fs::to_slash_string(&fs::relative_path(&self.base_dir, &path));

            let impact = self.impacts.entry(change.clone()).or_default();
            let lines = impact.findings.entry(finding).or_default();
            lines.insert(FileLine { file, line: location.line });
        }
    }

    fn canonical_dir(&mut self, dir: &Path) -> PathBuf {
        let resolve = || fs::canonicalize(Path::new(".").join(dir)).unwrap_or_else(|_| dir.into());
        self.canonical_dirs.entry(dir.to_owned()).or_insert_with(resolve).clone()
    }
}

/// The files of the release that the call had. Fails if that release is denied or unavailable, or
/// if the user has already edited the constraint so that another one was read.
fn old_files(
    plan: &UpgradePlan<'_>,
    id: &DependencyId,
    change: &VersionChange,
) -> Result<Arc<ModuleFiles>, &'static str> {
    let read = plan.before.module_versions.get(id).zip(change.old.as_ref());
    if read.is_some_and(|(read, old)| *read != old.version.normalized())
        || plan.excludes_locked_release(id)
    {
        return Err(UNREADABLE_OLD_VERSION);
    }
    plan.before.module_files.get(id).cloned().ok_or(UNREADABLE_OLD_VERSION)
}

fn compare(
    VersionPair { old, new, tool }: &VersionPair,
) -> Result<Rc<InterfaceDifference>, &'static str> {
    let read = |module: &ModuleFiles| {
        let interface = ModuleInterface::read(module, *tool).ok();
        interface.filter(|interface| interface.problem.is_none())
    };

    let old = read(old).ok_or(UNREADABLE_OLD_VERSION)?;
    let new = read(new).ok_or(UNREADABLE_NEW_VERSION)?;
    Ok(Rc::new(InterfaceDifference::new(&old, &new)))
}

fn parent_dir(location: &Location) -> &Path {
    location.file.parent().unwrap_or(&location.file)
}
