//! Finds what new versions of modules break in the user's own files, for `upgrade` and `diff`.
//!
//! The command puts both versions of a module on disk, and passes each call as a [`MovedCall`].
//! `difference` compares their interfaces, and then each call with the result. `not_compared` has the
//! calls about which that says nothing.

mod difference;
mod finding;
mod not_compared;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use provender_configuration::{
    CallUsage, DependencyOutput, ModuleFiles, ModuleInterface, RootModule, RootModuleSearchError,
    UnresolvedCall, find_root_modules,
};
use provender_foundation::address::{ProviderAddr, Tool};
use provender_foundation::diagnostic::Location;
use provender_foundation::fs;
use provender_foundation::task::{parallel_map, share_large_stack};
use provender_foundation::version::Version;
use provender_packages::context::RunContext;

use crate::changes::{DependencyAddr, VersionChange};
use crate::impact::difference::{CallImpact, InterfaceDifference};
use crate::roots::new_search;

pub use finding::{FileLine, Finding, FindingKind, FindingRow, Findings, Impact, Impacts};
pub use not_compared::{NotCompared, SkipReason, SkippedCalls};

/// A call in the user's own files whose module has another release than before.
pub struct MovedCall<'c> {
    pub change: VersionChange,
    pub root: &'c RootModule,
    pub root_name: Option<&'c str>,
    pub call: UnresolvedCall,
    /// The label of its block.
    pub name: String,
    /// The files of the two releases; `None` for one that is not available.
    pub old: Option<Arc<ModuleFiles>>,
    pub new: Option<Arc<ModuleFiles>>,
    /// The versions that the root module locks together with the new release.
    pub providers: BTreeMap<ProviderAddr, Version>,
}

/// A call in the user's own files that has or may have changed, and that cannot be compared.
pub struct SkippedCall {
    /// `None` if it is not known.
    pub package: Option<DependencyAddr>,
    pub reason: SkipReason,
    pub root_name: Option<String>,
    /// `None` if only a lock file shows the call.
    pub location: Option<Location>,
}

/// What breaks in `calls`, together with the `skipped` ones. Paths are relative to `--chdir`. Blocks
/// the thread.
pub fn find_impacts(
    context: &RunContext<'_>,
    calls: &[MovedCall<'_>],
    skipped: Vec<SkippedCall>,
) -> Impacts {
    let mut search = ImpactSearch::default();
    search.base_dir = search.canonical_dir(&context.dir);

    for moved in calls {
        let mut impact = CallImpact::default();
        if let Err(reason) = search.check(context, moved, &mut impact) {
            impact.skip(reason, &moved.call.location);
        }
        search.record(moved, impact);
    }

    for SkippedCall { package, reason, root_name, location } in skipped {
        let line = location.map(|location| search.file_line(&location));
        let calls = search.impacts.not_compared.add(package, reason, root_name.as_deref());
        calls.locations.extend(line);
    }
    search.impacts
}

/// The old and the new version of a module, and the tool that selects their files.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct VersionPair {
    old: Option<Arc<ModuleFiles>>,
    new: Arc<ModuleFiles>,
    tool: Tool,
}

/// Compares each pair of versions once, and reads a calling module only if the new version could
/// break it.
#[derive(Default)]
struct ImpactSearch {
    /// The canonical directory that the paths of findings are relative to.
    base_dir: PathBuf,
    /// `None` if the new version cannot be read.
    differences: BTreeMap<VersionPair, Option<Rc<InterfaceDifference>>>,
    /// The calls in each directory, by name. Empty if it cannot be read.
    callers: BTreeMap<(PathBuf, Tool), BTreeMap<String, CallUsage>>,
    /// What the units of each repository read from each other; `None` if their search has failed.
    read_outputs: BTreeMap<PathBuf, Option<Vec<DependencyOutput>>>,
    canonical_dirs: BTreeMap<PathBuf, PathBuf>,
    impacts: Impacts,
}

impl ImpactSearch {
    /// Compares one call. Fails with the reason why the rest of it cannot be compared.
    fn check(
        &mut self,
        context: &RunContext<'_>,
        moved: &MovedCall<'_>,
        impact: &mut CallImpact,
    ) -> Result<(), SkipReason> {
        let MovedCall { root, call, .. } = moved;
        let new = moved.new.as_ref().ok_or(SkipReason::NewVersionNotRead)?;
        let pair = VersionPair { old: moved.old.clone(), new: Arc::clone(new), tool: root.tool };
        let difference = self.differences.entry(pair).or_insert_with_key(compare);
        let difference = difference.clone().ok_or(SkipReason::NewVersionNotRead)?;
        let difference = &*difference;

        difference.check_constraints(&moved.providers, &call.location, impact);
        if !difference.has_old_version {
            impact.skip(SkipReason::OldVersionNotRead, &call.location);
        }
        if !difference.may_break_calls() {
            return Ok(());
        }
        if !call.key.is_unit_source() {
            difference.check_call(self.usage(moved)?, &call.location, impact);
            return Ok(());
        }

        let mut usage = root.read_unit_usage().ok_or(SkipReason::UnreadableCall)?;
        if difference.may_lack_outputs() {
            match self.outputs_read_from(context, root) {
                Some(outputs) => usage.outputs = outputs,
                None => impact.skip(SkipReason::UnknownDependents, &call.location),
            }
        }

        let other_variables = || root.unit_variable_names(new);
        share_large_stack(|| {
            difference.check_unit(&usage, &call.location, other_variables, impact);
        });
        Ok(())
    }

    /// What the `module` block of a call uses.
    fn usage(&mut self, moved: &MovedCall<'_>) -> Result<&CallUsage, SkipReason> {
        let root = moved.root;
        let dir = self.canonical_dir(parent_dir(&moved.call.location));
        let calls = self.callers.entry((dir, root.tool)).or_insert_with_key(|(dir, tool)| {
            CallUsage::read_all(dir, &root.repository, *tool).unwrap_or_default()
        });

        // Calls in tests, stacks and generated files are not among these.
        calls
            .get(&moved.name)
            .filter(|usage| !usage.is_incomplete)
            .ok_or(SkipReason::UnreadableCall)
    }

    /// The outputs of the source of `unit` that any unit of its repository reads, whether the run has
    /// that or not.
    fn outputs_read_from(
        &mut self,
        context: &RunContext<'_>,
        unit: &RootModule,
    ) -> Option<Vec<(String, Location)>> {
        let dir = self.canonical_dir(&unit.dir);
        let all = self.read_outputs.entry(unit.repository.dir().to_owned());
        let all = all.or_insert_with_key(|top| find_dependency_outputs(context, top)).as_ref()?;

        let added = unit.unit_output_names();
        let own = all.iter().filter(|read| read.unit_dir == dir && !added.contains(&read.name));
        Some(own.map(|output| (output.name.clone(), output.location.clone())).collect())
    }

    fn record(&mut self, moved: &MovedCall<'_>, mut impact: CallImpact) {
        for (finding, location) in impact.findings {
            let line = self.file_line(&location);
            let findings = self.impacts.findings.entry(moved.change.clone()).or_default();
            findings.entry(finding).or_default().insert(line);
        }

        for (reason, location) in impact.skipped {
            let line = self.file_line(&location);
            let package = Some(moved.change.package.clone());
            let calls = self.impacts.not_compared.add(package, reason, moved.root_name);
            calls.locations.insert(line);
            if reason == SkipReason::UnknownValue {
                calls.attributes.append(&mut impact.possibly_discarded);
            }
        }
    }

    fn file_line(&mut self, location: &Location) -> FileLine {
        // Several root modules reach a shared file by different paths.
        let mut path = self.canonical_dir(parent_dir(location));
        path.extend(location.file.file_name());
        let file = fs::to_slash_string(&fs::relative_path(&self.base_dir, &path));
        FileLine { file, line: location.line }
    }

    fn canonical_dir(&mut self, dir: &Path) -> PathBuf {
        let resolve = || fs::canonicalize(Path::new(".").join(dir)).unwrap_or_else(|_| dir.into());
        self.canonical_dirs.entry(dir.to_owned()).or_insert_with(resolve).clone()
    }
}

fn compare(VersionPair { old, new, tool }: &VersionPair) -> Option<Rc<InterfaceDifference>> {
    let read = |module: &ModuleFiles| {
        let interface = ModuleInterface::read(module, *tool).ok();
        interface.filter(|interface| interface.problem.is_none())
    };

    let old = old.as_deref().and_then(read);
    let new = read(new)?;
    Some(Rc::new(share_large_stack(|| InterfaceDifference::new(old.as_ref(), &new))))
}

/// What the units in `top` and below read from other units; `None` if their search fails.
fn find_dependency_outputs(context: &RunContext<'_>, top: &Path) -> Option<Vec<DependencyOutput>> {
    let search = find_root_modules(&new_search(context, top, &[]));
    let found = search.or_else(RootModuleSearchError::into_partial_result).ok()?;

    let roots = found.roots.into_iter().map(|root| context.root_module(root.dir, root.tool));
    let outputs = parallel_map(&roots.collect::<Vec<_>>(), RootModule::read_dependency_outputs);
    Some(outputs.into_iter().flatten().collect())
}

fn parent_dir(location: &Location) -> &Path {
    location.file.parent().unwrap_or(&location.file)
}
