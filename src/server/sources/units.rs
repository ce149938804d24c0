//! The remote sources of the units that a call of Terragrunt covers. All functions block.

use std::path::Path;

use provender_configuration::{RootModule, UnitSource, enclosing_unit};
use provender_exec::{TerragruntRun, module_name, repository_name};
use provender_foundation::address::{CallKey, GitRef, ModuleAddr, ModuleSource, Tool};
use provender_foundation::hash::CommitId;
use provender_foundation::version::ModuleConstraints;
use provender_mirror::warn_about_unserved_sources;
use provender_packages::context::RunContext;
use provender_packages::module::read_module_lock;
use provender_protocols::git::GitSource;

/// The units of a run that have a remote source. Units that cannot be read are left out.
#[derive(Default)]
pub(super) struct UnitSources(Vec<(RootModule, ModuleSource)>);

impl UnitSources {
    /// Reads the units, which takes time.
    pub(super) fn read(context: &RunContext<'_>, run: &TerragruntRun) -> Self {
        Self(run.dirs().iter().filter_map(|dir| read_source(context, dir)).collect())
    }

    /// The tool of a unit whose source is the module `addr` in any registry, or without `addr`, any
    /// module.
    pub(super) fn tool_of(&self, addr: Option<&ModuleAddr>) -> Option<Tool> {
        Some(self.with_module(addr).next()?.tool)
    }

    fn with_module(&self, addr: Option<&ModuleAddr>) -> impl Iterator<Item = &RootModule> {
        self.0.iter().filter_map(move |(unit, source)| {
            let ModuleSource::Registry(module) = source else { return None };
            let is_match = addr.is_none_or(|addr| module_name(&module.addr) == module_name(addr));
            is_match.then_some(unit)
        })
    }

    /// The version constraints of the units whose source is `addr`; `None` if there is no such unit.
    pub(super) fn constraints_of(&self, addr: &ModuleAddr) -> Option<Vec<ModuleConstraints>> {
        self.tool_of(Some(addr))?;
        let constraints = self.with_module(Some(addr)).filter_map(|unit| {
            let UnitSource::Package { version, .. } = unit.read_unit().ok()??.source else {
                return None;
            };
            version?.parse().ok()
        });
        Some(constraints.collect())
    }

    /// The commits that units have locked for the ref of `git`; `None` if no unit has that source.
    pub(super) fn locked_commits(&self, git: &GitSource) -> Option<Vec<CommitId>> {
        let name = |git: &GitSource| {
            git.reference.as_deref().map(|own| GitRef::parse(own).name().to_owned())
        };
        let has_source = |(_, source): &&(RootModule, ModuleSource)| {
            git_source_in(source, &git.url).is_some_and(|own| name(&own) == name(git))
        };
        let mut units = self.0.iter().filter(has_source).peekable();
        units.peek()?;

        // The shim for the tool reports an invalid lock.
        let commits = units.filter_map(|(unit, source)| {
            let lock = read_module_lock(unit).ok()??;
            let locked = lock.calls.get(&CallKey::unit_source())?;
            if locked.source == source.id() { locked.identity.commit().cloned() } else { None }
        });
        Some(commits.collect())
    }

    /// After Terragrunt has failed, names the units without a download whose source is not served.
    pub(super) fn warn_about_missing_downloads(
        &self,
        context: &RunContext<'_>,
        serves_registry: bool,
    ) {
        let missing = self.0.iter().filter(|(unit, _)| unit.last_download().is_none());
        let missing = missing.map(|(unit, source)| (unit, source));
        warn_about_unserved_sources(context, missing, serves_registry);
    }
}

/// The ref in the source of the unit that downloads the repository at `url` into `dir`.
pub(super) fn ref_of_download(context: &RunContext<'_>, url: &str, dir: &Path) -> Option<String> {
    let (_, source) = read_source(context, &enclosing_unit(dir.parent()?)?)?;
    git_source_in(&source, url)?.reference
}

fn read_source(context: &RunContext<'_>, dir: &Path) -> Option<(RootModule, ModuleSource)> {
    let unit = context.root_module(dir.to_owned(), context.settings.tool_for(dir).ok()?);
    match unit.read_unit().ok()??.source {
        UnitSource::Package { source, .. } => Some((unit, source)),
        UnitSource::None | UnitSource::Local { .. } | UnitSource::Unknown => None,
    }
}

/// `source`, if it is in the repository at `url`.
fn git_source_in(source: &ModuleSource, url: &str) -> Option<GitSource> {
    let ModuleSource::Remote(module) = source else { return None };
    let git = GitSource::parse(module.url()).ok()?;
    (repository_name(&git.url)? == repository_name(url)?).then_some(git)
}
