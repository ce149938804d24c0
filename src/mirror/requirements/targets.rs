//! Finds the root modules, lock files and project files that a command targets, and groups them by
//! tool, release policy and platforms.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_configuration::lockfile::{MODULE_LOCK_NAME, no_lock_file};
use provender_configuration::{DiscoveredRootModule, ToolChoice};
use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, UserDisplay};
use provender_foundation::fs::{normalize_path, real_path};
use provender_packages::context::{MirrorLocation, RunContext, discover_project_files};
use provender_packages::provider::PlatformChoice;
use provender_project::{
    FoundRoots, LockFileLocation, NamedRoot, SymlinkMode, UnlockedUnits, add_root_dirs,
    find_readable_roots, locate_lock_files, named_lock_files, warn_about_unknown_parts,
};
use provender_settings::{LoadedProjectFile, RunStart};

use crate::requirements::Checkouts;

/// The options that say which packages a mirror should have. Without an address, a root module or a
/// lock file, the project file and all root modules are the targets. Paths are relative to
/// `--chdir`.
#[derive(Debug, Clone, Copy, Default)]
pub struct MirrorTargets<'a> {
    /// Providers and modules, as `ADDRESS[@CONSTRAINT]` or `PATTERN[@CONSTRAINT]`.
    pub addresses: &'a [String],
    pub roots: &'a [PathBuf],
    /// Whether the project file and all root modules in `--chdir` and below are targets.
    pub is_recursive: bool,
    pub lock_files: &'a [PathBuf],
    /// Whether to require every published platform instead of the configured platforms.
    pub all_platforms: bool,
    /// Whether to leave out the modules of root modules and of the project file.
    pub providers_only: bool,
}

/// The targets with one tool, release policy and set of platforms.
pub(crate) struct TargetGroup<'a> {
    pub(crate) context: RunContext<'a>,
    pub(super) addresses: &'a [String],
    /// The project files whose packages are required.
    pub(super) projects: Vec<Arc<LoadedProjectFile>>,
    pub(crate) roots: Vec<NamedRoot>,
    pub(crate) lock_files: Vec<LockFileLocation>,
    pub(crate) checkouts: Arc<Checkouts>,
}

/// All targets of a run, grouped by tool, release policy and platforms.
#[derive(Default)]
pub(crate) struct TargetGroups<'a> {
    pub(crate) groups: Vec<TargetGroup<'a>>,
    /// The errors for directories that cannot be read, and may hold further root modules.
    pub(crate) unresolved: Vec<Diagnostic>,
}

impl<'a> MirrorTargets<'a> {
    /// Whether the command names no address, root module or lock file.
    pub fn is_empty(&self) -> bool {
        !self.has_roots() && self.addresses.is_empty() && self.lock_files.is_empty()
    }

    /// Whether the command selects root modules, by path or with `--recursive`.
    pub fn has_roots(&self) -> bool {
        self.is_recursive || !self.roots.is_empty()
    }

    /// Finds and groups the targets whose packages `mirror` stores and `mirror verify` requires.
    ///
    /// Fails if a search finds no root module, unless the project file names packages. If the
    /// command names no target, rules are enough, and all groups may be empty.
    pub(crate) async fn groups(
        self,
        context: &RunContext<'a>,
    ) -> Result<TargetGroups<'a>, Diagnostic> {
        let context = &context.for_mirroring();
        let mut all = TargetGroups::default();
        all.update(context, |group| group.addresses = self.addresses);

        let is_search = self.is_recursive || self.is_empty();
        let mut found = FoundRoots::default();
        if is_search {
            found = self.search(context, SymlinkMode::Skip).await?;
            note_nested_packages(context, &found.project_dirs);

            let own = context.with_tool(context.settings.tool_for(&context.dir)?);
            all.add_projects(&own, context.project.files().last());
            if self.is_recursive || context.policy().operator_rules().blocks().next().is_none() {
                all.require_any(found.not_found)?;
            }
        }

        let roots = add_root_dirs(context, found.roots, self.roots).await?;
        let has_names = is_search || roots.len() > 1 || !context.settings.roots.is_empty();

        all.unresolved.extend(found.unreadable);
        all.add_roots(context, roots, has_names)?;
        all.add_lock_files(context, self.lock_files)?;
        Ok(all.finish(context).await)
    }

    /// The targets to keep in the mirror at `location`. Besides [`Self::groups`], these are all
    /// targets that another run in the project may have stored: the packages of every project file,
    /// and the root modules behind symlinks.
    pub(crate) async fn groups_to_keep(
        self,
        context: &RunContext<'a>,
        location: &MirrorLocation,
    ) -> Result<TargetGroups<'a>, Diagnostic> {
        let mut all = TargetGroups::default();
        all.add_projects(context, context.project.files());

        // Also keep the packages of the project's other directories, because they use the same
        // mirror.
        if let Some(project) = context.project_of_mirror(location)? {
            let own_dir = resolve(&context.dir);
            let is_own = |dir: &Path| dir.starts_with(&own_dir);

            let mut found = find_readable_roots(&project, SymlinkMode::Follow, is_own).await?;
            found.roots.retain(|root| !is_own(&root.dir));
            found.project_dirs.retain(|dir| !is_own(dir));
            all.add_projects(&project, project.project.files());
            all.keep(&project, found)?;
        }

        let mut found = FoundRoots::default();
        if self.is_recursive || context.project.file().is_some() {
            found = self.search(context, SymlinkMode::Follow).await?;
        }
        found.roots = add_root_dirs(context, found.roots, self.roots).await?;

        let not_found = found.not_found.take();
        all.keep(context, found)?;
        if self.is_recursive {
            all.require_any(not_found)?;
        }

        all.add_lock_files(context, self.lock_files)?;
        Ok(all.finish(context).await)
    }

    async fn search(
        self,
        context: &RunContext<'_>,
        symlinks: SymlinkMode,
    ) -> Result<FoundRoots, Diagnostic> {
        let is_named = |dir: &Path| {
            self.roots.iter().any(|root| normalize_path(&context.resolve_path(root)) == dir)
        };
        find_readable_roots(context, symlinks, is_named).await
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

    /// Whether the platforms of any group depend on those that the mirror has.
    pub(crate) fn uses_mirrored_platforms(&self, all: &TargetGroups<'_>) -> bool {
        !self.all_platforms
            && all.groups.iter().any(|group| group.context.named_platforms().is_none())
    }

    /// The platforms to require for `group`: the configured platforms, or else the `mirrored`
    /// platforms, or else this machine's.
    pub(crate) fn platforms(
        &self,
        group: &TargetGroup<'_>,
        all: &TargetGroups<'_>,
        mirrored: &BTreeSet<Platform>,
    ) -> PlatformChoice {
        if self.all_platforms {
            return PlatformChoice::All;
        }
        if let Some(named) = group.context.named_platforms() {
            return PlatformChoice::Listed(named.clone());
        }

        // Include the platforms that other groups are about to add to the mirror. Otherwise a
        // second run would find them there and download more.
        let others = all.groups.iter().filter_map(|other| other.context.named_platforms());
        let mut platforms: BTreeSet<_> = others.flatten().chain(mirrored).cloned().collect();
        if mirrored.is_empty() {
            platforms.insert(Platform::current());
        }
        PlatformChoice::Listed(platforms)
    }
}

impl<'a> TargetGroups<'a> {
    /// Changes the group with the settings of `context`. With `--tool both`, also changes that of
    /// the second tool, because each tool has its own registry.
    fn update(&mut self, context: &RunContext<'a>, change: impl Fn(&mut TargetGroup<'a>)) {
        for tool in tools(context) {
            change(self.group(context.with_tool(tool)));
        }
    }

    fn group(&mut self, context: RunContext<'a>) -> &mut TargetGroup<'a> {
        let known = self.groups.iter().position(|group| group.has_settings_of(&context));
        let index = known.unwrap_or_else(|| {
            self.groups.push(TargetGroup {
                context,
                addresses: &[],
                projects: Vec::new(),
                roots: Vec::new(),
                lock_files: Vec::new(),
                checkouts: Arc::default(),
            });
            self.groups.len() - 1
        });

        &mut self.groups[index]
    }

    fn add_projects<'p>(
        &mut self,
        context: &RunContext<'a>,
        projects: impl IntoIterator<Item = &'p Arc<LoadedProjectFile>>,
    ) {
        for project in projects.into_iter().filter(|loaded| loaded.file.has_mirror_entries()) {
            self.update(context, |group| {
                if group.projects.iter().all(|known| known.path != project.path) {
                    group.projects.push(Arc::clone(project));
                }
            });
        }
    }

    fn add_roots(
        &mut self,
        context: &RunContext<'a>,
        roots: Vec<DiscoveredRootModule>,
        has_names: bool,
    ) -> Result<(), Diagnostic> {
        for DiscoveredRootModule { name, dir, tool, .. } in roots {
            let context = context.for_root(&dir, tool)?;

            for tool in tools(&context) {
                let name = has_names.then(|| name.clone());
                let module = context.root_module(dir.clone(), tool.clone());
                self.group(context.with_tool(tool)).roots.push(NamedRoot { name, module });
            }
        }

        Ok(())
    }

    fn add_lock_files(
        &mut self,
        context: &RunContext<'a>,
        files: &[PathBuf],
    ) -> Result<(), Diagnostic> {
        for file in named_lock_files(context, files) {
            // Elsewhere a missing file means that nothing is locked, but the user named this one.
            if !file.path.exists() {
                return Err(no_lock_file(&file.path));
            }

            let dir = file.path.parent().unwrap_or(&file.path);
            let tool = ToolChoice { tool: file.tool, ..context.tool_choice() };
            self.update(&context.for_root(dir, tool)?, |group| group.lock_files.push(file.clone()));
        }

        Ok(())
    }

    /// Adds root modules and nested project files. A project file is added for the tool of its
    /// directory and for the tools of its root modules, since `mirror` may have run in any of them.
    fn keep(&mut self, context: &RunContext<'a>, found: FoundRoots) -> Result<(), Diagnostic> {
        for dir in &found.project_dirs {
            let nested = nested_context(context, dir)?;
            self.add_projects(&nested, nested.project.files().last());
        }
        for root in &found.roots {
            let nested = context.for_root(&root.dir, root.tool.clone())?;
            self.add_projects(&nested, nested.project.files());
        }

        self.unresolved.extend(found.unreadable);
        self.add_roots(context, found.roots, true)
    }

    /// Fails with the error of a search without root modules, unless a project file names packages.
    fn require_any(&self, not_found: Option<Diagnostic>) -> Result<(), Diagnostic> {
        match not_found {
            Some(error) if self.groups.iter().all(|group| group.projects.is_empty()) => Err(error),
            Some(_) | None => Ok(()),
        }
    }

    async fn finish(mut self, context: &RunContext<'_>) -> Self {
        let roots = self.groups.iter_mut().flat_map(|group| &mut group.roots);
        locate_lock_files(context, roots.map(|root| &mut root.module)).await;

        let roots = self.groups.iter().flat_map(|group| &group.roots);
        warn_about_unknown_parts(roots.map(|root| &root.module), UnlockedUnits::Skipped);

        let paths: Vec<_> = self.groups.iter().flat_map(TargetGroup::paths).collect();
        let checkouts = Arc::new(Checkouts::read(&context.local_git(), &paths).await);
        for group in &mut self.groups {
            group.checkouts = Arc::clone(&checkouts);
        }

        self
    }
}

impl TargetGroup<'_> {
    pub(crate) fn is_empty(&self) -> bool {
        self.addresses.is_empty()
            && self.projects.is_empty()
            && self.roots.is_empty()
            && self.lock_files.is_empty()
    }

    /// The paths of the root modules, lock files and project files.
    pub(crate) fn paths(&self) -> impl Iterator<Item = &Path> {
        let roots = self.roots.iter().map(|root| root.module.dir.as_path());
        let lock_files = self.lock_files.iter().map(|file| file.path.as_path());
        let projects = self.projects.iter().map(|project| project.path.as_path());
        roots.chain(lock_files).chain(projects)
    }

    fn has_settings_of(&self, other: &RunContext<'_>) -> bool {
        self.context.tool == other.tool
            && self.context.named_platforms() == other.named_platforms()
            && Arc::ptr_eq(&self.context.policy(), &other.policy())
    }
}

fn tools(context: &RunContext<'_>) -> Vec<ToolChoice> {
    let second = context.settings.second_tool.map(ToolChoice::explicit);
    [context.tool_choice()].into_iter().chain(second).collect()
}

fn resolve(dir: &Path) -> PathBuf {
    real_path(dir).unwrap_or_else(|_| dir.to_owned())
}

/// The context of a run in `dir`, which has a project file.
fn nested_context<'a>(context: &RunContext<'a>, dir: &Path) -> Result<RunContext<'a>, Diagnostic> {
    let mut nested = context.for_root(dir, context.tool_choice())?;

    // Load the project file in `dir` explicitly if the run has skipped it, as it does outside its
    // repository or with `--config`.
    if nested.project.path().and_then(Path::parent).map(resolve) != Some(resolve(dir)) {
        let files = discover_project_files(&RunStart::new(dir), dir, context.environment)?;
        nested.project = files.for_run().clone();
    }

    let tool = context.settings.default_tool.with_project(&nested.project).for_root_module(dir);
    Ok(nested.with_tool(tool))
}

/// Tells the user about nested project files whose packages this run skips.
fn note_nested_packages(context: &RunContext<'_>, dirs: &[PathBuf]) {
    let mut names = Vec::new();
    for dir in dirs {
        // An invalid file is reported if a root module depends on it.
        let project = context.settings.project_files.for_dir(dir).unwrap_or_default();
        if let Some(nested) = project.files().iter().skip(context.project.files().len()).next_back()
            && nested.file.has_mirror_entries()
        {
            names.push(format!("`{}`", nested.path.user_display()));
        }
    }

    if !names.is_empty() {
        context.note(&format!(
            "note: skipped the packages in {}; a project file counts for runs in its directory",
            names.join(", ")
        ));
    }
}
