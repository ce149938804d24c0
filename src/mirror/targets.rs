//! What to mirror or keep: addresses, root modules, lock files and the project file, split by tool.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_configuration::lockfile::MODULE_LOCK_NAME;
use provender_configuration::{RootModule, RootModulesError, ToolChoice};
use provender_foundation::address::{ModuleRequest, ProviderRequest};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::settings::ProjectFile;
use provender_packages::context::{RunContext, not_a_directory};
use provender_packages::provider::{ProviderRequirement, VersionLimit};
use provender_project::{SearchMode, find_root_modules, warn_about_unknown_parts};

use crate::modules::ModuleMirrorRequirement;
use crate::providers::{LockedHosts, requirements_from_lock_file, requirements_from_requests};

/// What a command names. Without any target, the project file and all root modules count. Paths
/// are relative to `--chdir`.
#[derive(Debug, Clone, Copy, Default)]
pub struct Targets<'a> {
    /// Providers and modules, as `ADDRESS[@CONSTRAINT]`.
    pub addresses: &'a [String],
    pub roots: &'a [PathBuf],
    /// Whether all root modules in `--chdir` and below count.
    pub is_recursive: bool,
    pub lock_files: &'a [PathBuf],
}

/// The targets with one tool, release policy and set of platforms.
pub(super) struct TargetGroup<'a> {
    pub(crate) context: RunContext<'a>,
    addresses: &'a [String],
    /// The project file, if it says what to mirror.
    project: Option<&'a ProjectFile>,
    roots: Vec<(PathBuf, ToolChoice)>,
    lock_files: &'a [PathBuf],
}

/// The parsed contents of a [`TargetGroup`].
#[derive(Default)]
pub(super) struct Requirements {
    /// The providers that are named directly, not through `modules` or `roots`.
    pub(crate) providers: Vec<ProviderRequirement>,
    pub(crate) modules: Vec<ModuleMirrorRequirement>,
    pub(crate) roots: Vec<RootModule>,
}

impl<'a> Targets<'a> {
    pub fn is_empty(&self) -> bool {
        !self.has_roots() && self.addresses.is_empty() && self.lock_files.is_empty()
    }

    pub fn has_roots(&self) -> bool {
        self.is_recursive || !self.roots.is_empty()
    }

    /// Splits the work by tool, because each tool has its own registry. A root module goes to its
    /// own tool, and to a group of its own if its project files have other rules or platforms.
    pub(super) async fn groups(
        self,
        context: &'a RunContext<'_>,
    ) -> Result<Vec<TargetGroup<'a>>, Diagnostic> {
        let project = if self.is_empty() { context.project.file() } else { None };
        let mut roots = self.find_roots(context, project).await?;

        let full_group = |tool| TargetGroup {
            context: context.with_tool(tool),
            addresses: self.addresses,
            project,
            roots: Vec::new(),
            lock_files: self.lock_files,
        };

        let mut groups = vec![full_group(context.tool_choice())];
        if let Some(second) = context.settings.second_tool.map(ToolChoice::explicit) {
            groups.push(full_group(second));

            let for_second: Vec<_> = roots.iter().map(|(dir, _)| (dir.clone(), second)).collect();
            roots.extend(for_second);
        }

        for (dir, tool) in roots {
            let context = context.for_root(&dir, tool)?;
            match groups.iter_mut().find(|group| group.has_settings_of(&context)) {
                Some(group) => group.roots.push((dir, tool)),
                None => groups.push(TargetGroup {
                    context,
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
        context: &RunContext<'_>,
        project: Option<&ProjectFile>,
    ) -> Result<Vec<(PathBuf, ToolChoice)>, Diagnostic> {
        let mut roots = Vec::new();
        if self.is_recursive || project.is_some() {
            match find_root_modules(context, SearchMode::Lenient).await {
                Err(RootModulesError::NotFound { .. })
                    if project.is_some_and(ProjectFile::has_mirror_entries) => {}
                found => roots.extend(found?.into_iter().map(|root| (root.dir, root.tool))),
            }
        }

        for root in self.roots {
            let dir = context.resolve_path(root);
            if roots.iter().all(|(known, _)| *known != dir) {
                let tool = context.settings.tool_for(&dir)?;
                roots.push((dir, tool));
            }
        }

        Ok(roots)
    }

    /// Tells the user that `--lock` mirrors no modules, if a lock file's directory uses any.
    pub(super) fn note_omitted_modules(&self, context: &RunContext<'_>) {
        let has_modules = |dir: &Path| {
            let markers = [MODULE_LOCK_NAME, ".terraform/modules/modules.json"];
            markers.iter().any(|marker| context.resolve_path(dir).join(marker).exists())
        };

        let mut dirs = self.lock_files.iter().filter_map(|file| file.parent());
        if !self.has_roots() && dirs.any(has_modules) {
            context.note("note: `--lock` mirrors no modules; use `--root DIR` for those as well");
        }
    }
}

impl TargetGroup<'_> {
    fn has_settings_of(&self, other: &RunContext<'_>) -> bool {
        self.context.tool == other.tool
            && self.context.named_platforms() == other.named_platforms()
            && Arc::ptr_eq(&self.context.policy(), &other.policy())
    }

    /// Parses the addresses and reads the lock files.
    pub(super) fn requirements(&self, limit: VersionLimit) -> Result<Requirements, Diagnostic> {
        let context = &self.context;
        let mut required = Requirements::default();

        let mut providers = Vec::new();
        for text in self.addresses {
            if ModuleRequest::looks_like_module(text) {
                let request = context.parse_module(text)?;
                required.modules.push(ModuleMirrorRequirement { request, limit });
            } else {
                providers.push(context.parse_provider(text)?);
            }
        }
        required.providers = requirements_from_requests(providers, limit, None);

        if let Some(project) = self.project {
            required.add_project(project, context, limit);
        }

        for (dir, tool) in &self.roots {
            if !dir.is_dir() {
                return Err(not_a_directory(dir));
            }
            required.roots.push(context.root_module(dir.clone(), *tool));
        }
        warn_about_unknown_parts(&required.roots);

        let hosts = match context.settings.second_tool {
            Some(_) => LockedHosts::ToolDefault,
            None => LockedHosts::AsLocked,
        };
        for file in self.lock_files {
            let file = context.resolve_path(file);
            required.providers.extend(requirements_from_lock_file(&file, context.tool, hosts)?);
        }

        Ok(required)
    }
}

impl Requirements {
    /// Adds the packages that the project file names. `limit` overrides their own limits.
    fn add_project(
        &mut self,
        project: &ProjectFile,
        context: &RunContext<'_>,
        limit: VersionLimit,
    ) {
        let limit_or = |latest| match limit {
            VersionLimit::Default => VersionLimit::Latest(latest),
            VersionLimit::Latest(_) => limit,
        };

        for (addr, block) in project.providers(context.tool) {
            context.warn_if_tool_is_assumed(addr.hostname());

            let request =
                ProviderRequest { addr: addr.clone(), constraints: block.constraints.clone() };
            self.providers.extend(requirements_from_requests(
                vec![request],
                limit_or(block.latest),
                context.project.path(),
            ));
        }

        for (addr, block) in project.modules(context.tool) {
            context.warn_if_tool_is_assumed(addr.hostname());

            let request =
                ModuleRequest { addr: addr.clone(), constraints: Some(block.constraints.clone()) };
            self.modules.push(ModuleMirrorRequirement { request, limit: limit_or(block.latest) });
        }
    }
}
