//! What to mirror or keep: addresses, root modules, lock files and the project file, split by tool.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_configuration::lockfile::MODULE_LOCK_NAME;
use provender_configuration::{DiscoveredRootModule, RootSearchError, ToolChoice};
use provender_foundation::address::{ModuleRequest, ProviderRequest};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::RunContext;
use provender_packages::provider::{ProviderRequirement, VersionLimit};
use provender_project::{
    FoundRoots, NamedRoot, add_root_dirs, find_readable_roots, locate_lock_files,
    warn_about_unknown_parts,
};
use provender_settings::LoadedProjectFile;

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
pub(crate) struct TargetGroup<'a> {
    pub(crate) context: RunContext<'a>,
    addresses: &'a [String],
    /// The project files that say what to mirror.
    projects: Vec<Arc<LoadedProjectFile>>,
    pub(crate) roots: Vec<NamedRoot>,
    lock_files: &'a [PathBuf],
}

/// The targets of a run.
pub(crate) struct TargetGroups<'a> {
    pub(crate) groups: Vec<TargetGroup<'a>>,
    /// The error for directories that cannot be read, and may hold further root modules.
    pub(crate) unreadable: Option<Diagnostic>,
}

/// The addresses, project files and lock files of a [`TargetGroup`], parsed.
#[derive(Default)]
pub(crate) struct Requirements {
    /// The providers that are named directly, not through `modules`.
    pub(crate) providers: Vec<ProviderRequirement>,
    pub(crate) modules: Vec<ModuleMirrorRequirement>,
}

impl<'a> Targets<'a> {
    /// Whether the command names no address, root module or lock file.
    pub fn is_empty(&self) -> bool {
        !self.has_roots() && self.addresses.is_empty() && self.lock_files.is_empty()
    }

    /// Whether the command selects root modules, by path or with `--recursive`.
    pub fn has_roots(&self) -> bool {
        self.is_recursive || !self.roots.is_empty()
    }

    /// Finds the root modules, and splits the work.
    ///
    /// Fails if a search finds none, unless the project file names packages.
    pub(crate) async fn groups(
        self,
        context: &'a RunContext<'_>,
    ) -> Result<TargetGroups<'a>, Diagnostic> {
        let project = if self.is_empty() { context.project.files().last() } else { None };
        let is_search = self.is_recursive || project.is_some();

        let mut found = FoundRoots { roots: Vec::new(), unreadable: None };
        if is_search {
            found = match find_readable_roots(context).await {
                Err(RootSearchError::NotFound { .. })
                    if project.is_some_and(|loaded| loaded.file.has_mirror_entries()) =>
                {
                    found
                }
                result => result?,
            };
        }
        let roots = add_root_dirs(context, found.roots, self.roots)?;

        let has_names = is_search || roots.len() > 1 || !context.settings.roots.is_empty();
        let projects = Vec::from_iter(project.cloned());
        let groups = self.split(context, &projects, roots, has_names).await?;
        Ok(TargetGroups { groups, unreadable: found.unreadable })
    }

    /// What the project in `--chdir` and below describes: its root modules, and the packages in all
    /// of their project files. Leaves out the root modules in `except` and below.
    pub(crate) async fn project_groups(
        context: &'a RunContext<'_>,
        except: Option<&Path>,
    ) -> Result<TargetGroups<'a>, Diagnostic> {
        let FoundRoots { mut roots, unreadable } = match find_readable_roots(context).await {
            Err(RootSearchError::NotFound { .. }) => {
                FoundRoots { roots: Vec::new(), unreadable: None }
            }
            result => result?,
        };
        roots.retain(|root| except.is_none_or(|dir| !root.dir.starts_with(dir)));

        let mut groups =
            Self::default().split(context, context.project.files(), roots, true).await?;
        for group in &mut groups {
            group.add_nested_projects(context.project.files().len())?;
        }

        Ok(TargetGroups { groups, unreadable })
    }

    /// Splits the work by tool, because each tool has its own registry. A root module goes to its
    /// own tool, and to a group of its own if its project files have other rules or platforms.
    async fn split(
        self,
        context: &'a RunContext<'_>,
        projects: &[Arc<LoadedProjectFile>],
        mut roots: Vec<DiscoveredRootModule>,
        has_names: bool,
    ) -> Result<Vec<TargetGroup<'a>>, Diagnostic> {
        let full_group = |tool| TargetGroup {
            context: context.with_tool(tool),
            addresses: self.addresses,
            projects: projects.to_vec(),
            roots: Vec::new(),
            lock_files: self.lock_files,
        };

        let mut groups = vec![full_group(context.tool_choice())];
        if let Some(tool) = context.settings.second_tool.map(ToolChoice::explicit) {
            groups.push(full_group(tool));

            let for_second: Vec<_> =
                roots.iter().map(|root| DiscoveredRootModule { tool, ..root.clone() }).collect();
            roots.extend(for_second);
        }

        for DiscoveredRootModule { name, dir, tool, .. } in roots {
            let context = context.for_root(&dir, tool)?;
            let root = NamedRoot {
                name: has_names.then_some(name),
                module: context.root_module(dir, tool),
            };

            match groups.iter_mut().find(|group| group.has_settings_of(&context)) {
                Some(group) => group.roots.push(root),
                None => groups.push(TargetGroup {
                    context,
                    addresses: &[],
                    projects: Vec::new(),
                    roots: vec![root],
                    lock_files: &[],
                }),
            }
        }

        let roots = groups.iter_mut().flat_map(|group| &mut group.roots);
        locate_lock_files(context, roots.map(|root| &mut root.module)).await;

        warn_about_unknown_parts(
            groups.iter().flat_map(|group| &group.roots).map(|root| &root.module),
        );
        Ok(groups)
    }

    /// Tells the user that `--lock` covers no modules, if a lock file's directory uses any. `verb`
    /// is what the command does, such as `mirrors`.
    pub(crate) fn note_omitted_modules(&self, context: &RunContext<'_>, verb: &str) {
        let has_modules = |dir: &Path| {
            let markers = [MODULE_LOCK_NAME, ".terraform/modules/modules.json"];
            markers.iter().any(|marker| context.resolve_path(dir).join(marker).exists())
        };

        let mut dirs = self.lock_files.iter().filter_map(|file| file.parent());
        if !self.has_roots() && dirs.any(has_modules) {
            context.note(&format!(
                "note: `--lock` {verb} no modules; use `--root DIR` for those as well"
            ));
        }
    }
}

impl TargetGroup<'_> {
    fn has_settings_of(&self, other: &RunContext<'_>) -> bool {
        self.context.tool == other.tool
            && self.context.named_platforms() == other.named_platforms()
            && Arc::ptr_eq(&self.context.policy(), &other.policy())
    }

    /// Whether it has a root module, or a project file that names packages.
    pub(crate) fn describes_mirror(&self) -> bool {
        !self.roots.is_empty()
            || self.projects.iter().any(|loaded| loaded.file.has_mirror_entries())
    }

    /// Adds the project files of its root modules, without the `outer` ones that all have.
    fn add_nested_projects(&mut self, outer: usize) -> Result<(), Diagnostic> {
        for root in &self.roots {
            let project = self.context.settings.project_files.for_dir(&root.module.dir)?;

            for nested in project.files().iter().skip(outer) {
                if !self.projects.iter().any(|known| Arc::ptr_eq(known, nested)) {
                    self.projects.push(Arc::clone(nested));
                }
            }
        }

        Ok(())
    }

    /// Parses the addresses and reads the lock files.
    pub(crate) fn requirements(&self, limit: VersionLimit) -> Result<Requirements, Diagnostic> {
        let context = &self.context;
        let mut required = Requirements::default();

        let mut providers = Vec::new();
        for text in self.addresses {
            if ModuleRequest::looks_like_module(text) {
                let request = context.parse_module(text)?;
                required.modules.push(ModuleMirrorRequirement::new(request, limit));
            } else {
                providers.push(context.parse_provider(text)?);
            }
        }
        required.providers = requirements_from_requests(providers, limit, None);

        for project in &self.projects {
            required.add_project(project, context, limit);
        }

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
        project: &LoadedProjectFile,
        context: &RunContext<'_>,
        limit: VersionLimit,
    ) {
        let limit_or = |latest| match limit {
            VersionLimit::Default => VersionLimit::Latest(latest),
            VersionLimit::Latest(_) => limit,
        };

        for (addr, block) in project.file.providers(context.tool) {
            context.warn_if_tool_is_assumed(addr.hostname());

            let request =
                ProviderRequest { addr: addr.clone(), constraints: block.constraints.clone() };
            self.providers.extend(requirements_from_requests(
                vec![request],
                limit_or(block.latest),
                Some(&project.path),
            ));
        }

        for (addr, block) in project.file.modules(context.tool) {
            context.warn_if_tool_is_assumed(addr.hostname());

            let request =
                ModuleRequest { addr: addr.clone(), constraints: Some(block.constraints.clone()) };
            self.modules.push(ModuleMirrorRequirement::new(request, limit_or(block.latest)));
        }
    }
}
