//! What to mirror: addresses, root modules, lock files and the project file, split by tool.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;

use crate::address::{ModuleRequest, ProviderRequest};
use crate::cli::args::{not_a_directory, parse_positive};
use crate::cli::session::{SearchMode, Session, find_root_modules};
use crate::configuration::{RootModule, RootModulesError, ToolChoice};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::lockfile::MODULE_LOCK_NAME;
use crate::mirror::modules::ModuleMirrorRequirement;
use crate::mirror::providers::{
    LockedHosts, requirements_from_lock_file, requirements_from_requests,
};
use crate::project::warn_about_unknown_parts;
use crate::provider::{ProviderRequirement, VersionLimit};
use crate::settings::ProjectFile;
use crate::version::LatestVersions;

/// The arguments that select what to mirror. Without any, the project file does.
#[derive(Debug, Default, Args)]
pub struct TargetArgs {
    /// Providers `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]` and modules
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[@CONSTRAINT]` to mirror
    #[arg(value_name = "ADDRESS")]
    pub addresses: Vec<String>,

    /// Mirror what the root modules in these directories require, at the versions in their lock
    /// files
    ///
    /// Takes all values up to the next option, e.g. `--root envs/*`. Write addresses before it, or
    /// after `--`.
    #[arg(long, value_name = "DIR", num_args = 1..)]
    pub root: Vec<PathBuf>,

    /// Mirror what all root modules in `--chdir` and below require
    #[arg(long, conflicts_with = "root")]
    pub recursive: bool,

    /// Mirror exactly the providers and versions in these lock files, but no modules
    ///
    /// Takes all values up to the next option, e.g. `--lock envs/*/.terraform.lock.hcl`.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub lock: Vec<PathBuf>,

    /// Mirror the N newest matching versions of each address [default: 1]
    #[arg(long, value_name = "N", conflicts_with = "all_versions", value_parser = parse_positive)]
    pub latest: Option<NonZeroUsize>,

    /// Mirror every matching version
    #[arg(long)]
    pub all_versions: bool,
}

/// What to mirror with one tool, release policy and set of platforms.
pub(crate) struct ToolGroup<'a> {
    pub session: Session<'a>,
    pub limit: VersionLimit,
    addresses: &'a [String],
    /// The project file, if it says what to mirror.
    project: Option<&'a ProjectFile>,
    /// Each with the choice of its tool.
    roots: Vec<(PathBuf, ToolChoice)>,
    lock_files: &'a [PathBuf],
}

/// The parsed contents of a [`ToolGroup`].
#[derive(Default)]
pub(crate) struct MirrorTargets {
    /// Without what `modules` and `roots` require.
    pub requirements: Vec<ProviderRequirement>,
    pub modules: Vec<ModuleMirrorRequirement>,
    pub roots: Vec<RootModule>,
}

impl TargetArgs {
    /// Whether no argument says what to mirror.
    pub(crate) fn is_empty(&self) -> bool {
        let has_paths = !(self.root.is_empty() && self.lock.is_empty());
        !(self.recursive || has_paths) && self.addresses.is_empty()
    }

    /// Splits the work by tool, because each tool has its own registry. A root module goes to its
    /// own tool, and to a group of its own if its project files have other rules or platforms.
    pub(crate) async fn groups<'a>(
        &'a self,
        session: &'a Session<'_>,
    ) -> Result<Vec<ToolGroup<'a>>, Diagnostic> {
        let project = session.project.file().filter(|_| self.is_empty());
        let mut roots = self.find_roots(session, project).await?;
        let full_group = |tool| ToolGroup {
            session: session.with_tool(tool),
            limit: self.limit(),
            addresses: &self.addresses,
            project,
            roots: Vec::new(),
            lock_files: &self.lock,
        };

        let mut groups = vec![full_group(session.tool_choice())];
        if let Some(second) = session.settings.second_tool.map(ToolChoice::explicit) {
            groups.push(full_group(second));

            let for_second: Vec<_> = roots.iter().map(|(dir, _)| (dir.clone(), second)).collect();
            roots.extend(for_second);
        }

        for (dir, tool) in roots {
            let session = session.for_root(&dir, tool)?;
            match groups.iter_mut().find(|group| group.has_settings_of(&session)) {
                Some(group) => group.roots.push((dir, tool)),
                None => groups.push(ToolGroup {
                    session,
                    limit: self.limit(),
                    addresses: &[],
                    project: None,
                    roots: vec![(dir, tool)],
                    lock_files: &[],
                }),
            }
        }
        Ok(groups)
    }

    async fn find_roots(
        &self,
        session: &Session<'_>,
        project: Option<&ProjectFile>,
    ) -> Result<Vec<(PathBuf, ToolChoice)>, Diagnostic> {
        if !self.recursive && project.is_none() {
            let dirs = self.root.iter().map(|root| session.resolve_path(root));
            let with_tool = |dir: PathBuf| session.settings.tool_for(&dir).map(|tool| (dir, tool));
            return dirs.map(with_tool).collect();
        }
        match find_root_modules(session, SearchMode::Lenient).await {
            Err(RootModulesError::NotFound { .. })
                if project.is_some_and(ProjectFile::has_mirror_entries) =>
            {
                Ok(Vec::new())
            }
            roots => Ok(roots?.into_iter().map(|root| (root.dir, root.tool)).collect()),
        }
    }

    fn limit(&self) -> VersionLimit {
        match (self.all_versions, self.latest) {
            (true, _) => VersionLimit::Latest(LatestVersions::ALL),
            (false, Some(count)) => VersionLimit::Latest(LatestVersions::new(count)),
            (false, None) => VersionLimit::Default,
        }
    }

    /// Rejects `--latest` and `--all-versions` if lock files decide every version.
    pub(super) fn check_limit(&self) -> Result<(), Diagnostic> {
        let has_constraints = self.recursive || !self.root.is_empty() || !self.addresses.is_empty();
        if self.lock.is_empty() || has_constraints || self.limit() == VersionLimit::Default {
            return Ok(());
        }

        let option = if self.all_versions { "--all-versions" } else { "--latest" };
        Err(ExitCode::Usage
            .error(format!("`{option}` cannot be used with `--lock`, which names exact versions"))
            .hint("remove the option, or name the root module with `--root DIR` instead"))
    }

    /// With several values, `--root` and `--lock` may have swallowed an address.
    pub(super) fn check_paths(&self, session: &Session<'_>) -> Result<(), Diagnostic> {
        let mut paths = self.root.iter().chain(&self.lock);
        if self.root.len() + self.lock.len() < 2 {
            return Ok(());
        }
        match paths.find(|path| !session.resolve_path(path).exists()) {
            Some(path) => {
                let error = ExitCode::Local.error(format!("`{}` does not exist", path.display()));
                Err(error.hint("write addresses before `--root` and `--lock`, or after `--`"))
            }
            None => Ok(()),
        }
    }

    /// Lock files of the tools do not list modules.
    pub(super) fn warn_if_lock_omits_modules(&self, session: &Session<'_>) {
        let dirs = self.lock.iter().filter_map(|file| file.parent());
        let has_modules = |dir: &&Path| {
            let markers = [MODULE_LOCK_NAME, ".terraform/modules/modules.json"];
            markers.iter().any(|marker| session.resolve_path(dir).join(marker).exists())
        };
        if self.root.is_empty() && !self.recursive && dirs.into_iter().any(|dir| has_modules(&dir))
        {
            let note = "note: `--lock` mirrors no modules; use `--root DIR` for those as well";
            session.printer.note(note);
        }
    }
}

impl ToolGroup<'_> {
    fn has_settings_of(&self, other: &Session<'_>) -> bool {
        self.session.tool == other.tool
            && self.session.named_platforms() == other.named_platforms()
            && Arc::ptr_eq(&self.session.policy(), &other.policy())
    }

    /// Parses the addresses and reads the lock files.
    pub(crate) fn targets(&self) -> Result<MirrorTargets, Diagnostic> {
        let session = &self.session;
        let (mut targets, mut requests) = (MirrorTargets::default(), Vec::new());
        for text in self.addresses {
            if ModuleRequest::looks_like_module(text) {
                let request = session.parse_module(text)?;
                targets.modules.push(ModuleMirrorRequirement { request, options: self.limit });
            } else {
                requests.push(session.parse_provider(text)?);
            }
        }
        targets.requirements = requirements_from_requests(requests, self.limit, None);
        if let Some(project) = self.project {
            targets.add_project(project, session, self.limit);
        }
        for (dir, tool) in &self.roots {
            if !dir.is_dir() {
                return Err(not_a_directory(dir));
            }
            targets.roots.push(session.root_module(dir.clone(), *tool));
        }
        warn_about_unknown_parts(&targets.roots);
        let hosts = match session.settings.second_tool {
            Some(_) => LockedHosts::ToolDefault,
            None => LockedHosts::AsLocked,
        };
        for file in self.lock_files {
            let file = session.resolve_path(file);
            targets.requirements.extend(requirements_from_lock_file(&file, session.tool, hosts)?);
        }
        Ok(targets)
    }
}

impl MirrorTargets {
    /// Adds the packages that the project file names. `limit` overrides their own limits.
    fn add_project(&mut self, project: &ProjectFile, session: &Session<'_>, limit: VersionLimit) {
        let options = |latest| match limit {
            VersionLimit::Default => VersionLimit::Latest(latest),
            VersionLimit::Latest(_) => limit,
        };
        for (addr, requirement) in project.providers(session.tool) {
            session.warn_if_tool_is_assumed(addr.hostname());
            let (addr, constraints) = (addr.clone(), requirement.constraints.clone());
            let request = ProviderRequest { addr, constraints };
            let requirements = requirements_from_requests(
                vec![request],
                options(requirement.latest),
                session.project.path(),
            );
            self.requirements.extend(requirements);
        }
        for (addr, requirement) in project.modules(session.tool) {
            session.warn_if_tool_is_assumed(addr.hostname());
            let (addr, constraints) = (addr.clone(), Some(requirement.constraints.clone()));
            let request = ModuleRequest { addr, constraints };
            self.modules
                .push(ModuleMirrorRequirement { request, options: options(requirement.latest) });
        }
    }
}
