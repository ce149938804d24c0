//! Finds the root modules that a command works on, and builds their sources.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use provender_configuration::{
    DirectoryRole, DiscoveredRootModule, DiscoveredRootModules, GENERATED_UNITS_DIR,
    GenerationStatus, RootModuleSearch, RootModuleSearchError, ToolChoice, generating_stacks,
    has_module_files, stack_generation, stale_stacks_error,
};
use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, Hint, Suggestion, UserDisplay, hint, shell, warning,
};
use provender_foundation::fs::{self, ConfinedPath};
use provender_packages::cache::PackageCache;
use provender_packages::context::{FetchRules, RunContext, not_a_directory};
use provender_packages::provider::ProviderDownloader;
use provender_packages::report::{Reporter, pluralize};

use crate::roots::configured_root::{ConfiguredRoot, NamedRoot, SourcePool};
use crate::roots::lock_location::locate_lock_files;
use crate::roots::search::{new_search, run_search};
use crate::roots::units::{UnlockedUnits, warn_about_unknown_parts};

/// At least one root module, with the clients that serve each.
pub struct SelectedRoots {
    roots: Vec<DiscoveredRootModule>,
    sources: SourcePool,
    /// The result of `--recursive`, for a command that would otherwise search again.
    pub search: Option<DiscoveredRootModules>,
}

impl SelectedRoots {
    /// Finds the root modules of `--root` and `--recursive`, or else the one in `--chdir`.
    pub async fn find(
        context: &RunContext<'_>,
        mode: SearchMode,
        fetch_rules: FetchRules<'_>,
    ) -> Result<Self, Diagnostic> {
        let (roots, search) = select_root_modules(context, mode).await?;

        let dirs = roots.iter().map(|root| (root.dir.as_path(), root.tool.tool));
        let sources = SourcePool::new(context, dirs, fetch_rules)?;
        Ok(Self { roots, sources, search })
    }

    /// Adds `others`, although the user has not selected them.
    pub fn extend(
        &mut self,
        context: &RunContext<'_>,
        others: Vec<DiscoveredRootModule>,
        fetch_rules: FetchRules<'_>,
    ) -> Result<(), Diagnostic> {
        self.roots.extend(others);
        context.announce_roots(&self.roots);

        let dirs = self.roots.iter().map(|root| (root.dir.as_path(), root.tool.tool));
        self.sources = SourcePool::new(context, dirs, fetch_rules)?;
        Ok(())
    }

    /// Fails if the search has skipped a root module behind a link.
    pub(crate) async fn check_links(&self, context: &RunContext<'_>) -> Result<(), Diagnostic> {
        let Some(search) = &self.search else { return Ok(()) };
        Box::pin(super::readable::check_links(context, search)).await
    }

    /// Marks directories that are only assumed to be root modules, by creating their data
    /// directories. Otherwise, if this run is interrupted after writing some lock files, the next
    /// run would classify the rest as library modules (promise 10).
    pub fn mark_assumed_roots(&self, context: &RunContext<'_>) -> DataDirMarkers {
        let assumed = self.roots.iter().filter(|root| root.is_assumed && self.roots.len() > 1);
        let dirs =
            assumed.map(|root| context.root_module(root.dir.clone(), root.tool.clone()).data_dir);
        let dirs: Vec<_> = dirs.collect();

        for error in dirs.iter().filter_map(|dir| fs::create_dir_all(dir).err()) {
            tracing::info!("{error}: {}", error.source);
        }
        DataDirMarkers(dirs)
    }

    /// The tool that all root modules use, if they agree. It decides the default host of addresses.
    pub fn tool(&self) -> Option<ToolChoice> {
        let first = self.roots.first()?.tool.clone();
        self.roots.iter().all(|root| root.tool.tool == first.tool).then_some(first)
    }

    /// See `SourcePool::downloader`.
    pub fn downloader<'r>(
        &'r self,
        reporter: &'r dyn Reporter,
        cache: Option<&'r PackageCache>,
    ) -> ProviderDownloader<'r> {
        self.sources.downloader(reporter, cache)
    }

    /// Each root module, paired with its sources.
    pub async fn with_sources(
        &self,
        context: &RunContext<'_>,
        unlocked: UnlockedUnits,
    ) -> Vec<ConfiguredRoot<'_>> {
        let configured = self.sources.attach(name_roots(context, &self.roots).await);
        warn_about_unknown_parts(configured.iter().map(|root| &root.module), unlocked);
        configured
    }
}

/// The root modules with their names in messages, and the locations of their lock files.
pub(crate) async fn name_roots(
    context: &RunContext<'_>,
    found: &[DiscoveredRootModule],
) -> Vec<NamedRoot> {
    // Other root modules may have joined the one in `--chdir`, which has no name of its own.
    let has_names = context.settings.has_many_roots() || found.len() > 1;
    let name = |root: &DiscoveredRootModule| match root.name.as_str() {
        "" => ".".to_owned(),
        name => name.to_owned(),
    };

    let roots = found.iter().map(|root| NamedRoot {
        name: has_names.then(|| name(root)),
        module: context.root_module(root.dir.clone(), root.tool.clone()),
    });

    let mut roots: Vec<_> = roots.collect();
    locate_lock_files(context, roots.iter_mut().map(|root| &mut root.module)).await;
    roots
}

/// The data directories from [`SelectedRoots::mark_assumed_roots`].
pub struct DataDirMarkers(Vec<ConfinedPath>);

impl DataDirMarkers {
    /// Removes the directories that are still empty. Call this after a run without failures.
    pub fn remove(self) {
        for error in self.0.iter().filter_map(|dir| dir.remove_empty_dir().err()) {
            tracing::debug!("{error}: {}", error.source);
        }
    }
}

/// Catches a directory among the `addresses`: the user probably meant to choose a root module.
///
/// Fails with a usage error that suggests `--root` if there is one.
pub fn reject_directories(
    context: &RunContext<'_>,
    addresses: &[String],
) -> Result<(), Diagnostic> {
    let is_directory = |text: &&String| context.resolve_path(Path::new(text)).is_dir();
    let Some(text) = addresses.iter().find(is_directory) else {
        return Ok(());
    };

    Err(ErrorKind::Usage
        .error(format!("`{text}` is a directory, not an address"))
        .hint(directory_hint(text, context.settings.has_recursive_option)))
}

/// The hint for a directory in the place of an address.
pub fn directory_hint(dir: &str, has_recursive_option: bool) -> Hint {
    let root = shell::option("--root", dir);
    let rest = if has_recursive_option { ", without `--recursive`" } else { "" };
    hint!("use {root} to work on the root modules there{rest}")
}

/// How the search for root modules treats a directory that it cannot read, and a stale stack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SearchMode {
    /// Like `Strict`, and finds the root modules of a fresh clone. For checks of what is committed.
    Check,
    /// Unreadable directories and stale stacks are errors. For commands that claim to cover all.
    Strict,
    /// Only a stale stack is an error. For commands that choose versions.
    Current,
    /// Unreadable directories and stale stacks are warnings.
    Lenient,
}

impl SearchMode {
    pub fn strict_if(is_strict: bool) -> Self {
        if is_strict { Self::Check } else { Self::Current }
    }
}

/// The root modules of `--root` and `--recursive`, or else the one in `--chdir`. Each appears once.
/// Also returns the result of the search, if there was one.
pub(crate) async fn select_root_modules(
    context: &RunContext<'_>,
    mode: SearchMode,
) -> Result<(Vec<DiscoveredRootModule>, Option<DiscoveredRootModules>), Diagnostic> {
    if !context.settings.has_many_roots() {
        check_generating_stacks(context, &[PathBuf::from(".")], mode)?;
        let root = DiscoveredRootModule {
            name: String::new(),
            dir: context.dir.clone(),
            tool: context.tool_choice(),
            is_assumed: false,
        };
        return Ok((vec![root], None));
    }

    let named = &context.settings.roots;
    let mut search = None;
    if context.settings.is_recursive || named.is_empty() {
        let discovered = discover_directories(context, &context.dir, mode).await?;
        search = Some(check_search(context, discovered, mode)?);
    }

    check_generating_stacks(context, named, mode)?;
    let found = search.iter().flat_map(|search| search.roots.clone()).collect();
    Ok((merge_root_dirs(context, found, named, mode).await?, search))
}

/// Adds the root modules that `dirs` stand for, unless they are among `roots`. See [`search_below`].
///
/// Fails if one is not a directory or cannot be searched, or if its project file is invalid.
pub async fn add_root_dirs(
    context: &RunContext<'_>,
    roots: Vec<DiscoveredRootModule>,
    dirs: &[PathBuf],
) -> Result<Vec<DiscoveredRootModule>, Diagnostic> {
    check_generating_stacks(context, dirs, SearchMode::Lenient)?;
    merge_root_dirs(context, roots, dirs, SearchMode::Strict).await
}

async fn merge_root_dirs(
    context: &RunContext<'_>,
    mut roots: Vec<DiscoveredRootModule>,
    dirs: &[PathBuf],
    mode: SearchMode,
) -> Result<Vec<DiscoveredRootModule>, Diagnostic> {
    if dirs.is_empty() {
        return Ok(roots);
    }

    for dir in dirs.iter().map(|dir| context.resolve_path(dir)) {
        match search_below(context, &dir, mode).await? {
            Some(below) => roots.extend(check_search(context, below, mode)?.roots),
            None => roots.push(DiscoveredRootModule {
                name: context.name_of(&dir),
                tool: context.settings.tool_for(&dir)?,
                dir,
                is_assumed: false,
            }),
        }
    }

    let mut seen = BTreeSet::new();
    roots.retain(|root| {
        seen.insert(fs::canonicalize(&root.dir).unwrap_or_else(|_| root.dir.clone()))
    });

    context.announce_roots(&roots);
    Ok(roots)
}

/// The root modules below a directory that the user has named, such as a stage. `None` if `dir`
/// stands for itself, because it is a root module or has none below it.
///
/// Fails if `dir` is not a directory, or if the search fails.
pub async fn search_below(
    context: &RunContext<'_>,
    dir: &Path,
    mode: SearchMode,
) -> Result<Option<DiscoveredRootModules>, Diagnostic> {
    if !dir.is_dir() {
        let is_generated = dir.iter().any(|name| name == GENERATED_UNITS_DIR);
        let hint = || hint!("run ", Suggestion::GenerateStacks(None), " first");
        return Err(not_a_directory(dir).with_hints(is_generated.then(hint)));
    }
    if has_module_files(dir) {
        return Ok(None);
    }

    // Only the search can tell a unit from a `terragrunt.hcl` that the units below it include.
    match discover_directories(context, dir, mode).await {
        Ok(found) => Ok(found.roots.iter().all(|root| root.dir != dir).then_some(found)),
        Err(RootModuleSearchError::NotFound { .. }) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// Reports the changed stacks that have generated any of `dirs`, as a search would.
pub fn check_generating_stacks(
    context: &RunContext<'_>,
    dirs: &[PathBuf],
    mode: SearchMode,
) -> Result<(), Diagnostic> {
    let real: Vec<_> =
        dirs.iter().flat_map(|dir| fs::canonicalize(context.resolve_path(dir))).collect();
    let stacks: BTreeSet<_> = real.iter().flat_map(|dir| generating_stacks(dir)).collect();

    let mut stale = Vec::new();
    for stack in stacks {
        let repository = context.root_module(stack.to_owned(), context.tool_choice()).repository;
        match stack_generation(stack, repository, &context.settings.unit_environment) {
            GenerationStatus::Current => {}
            GenerationStatus::Stale if mode != SearchMode::Lenient => stale.push(stack),
            GenerationStatus::Missing | GenerationStatus::Stale => {
                warn_about_changed_stack(&stack.user_display().to_string());
            }
        }
    }

    stale_stacks_error(&stale).map_or(Ok(()), Err)
}

fn warn_about_changed_stack(name: &str) {
    warning!("the Terragrunt stack in `{name}` has changed since it was generated")
        .hint(hint!("run ", Suggestion::GenerateStacks(None), " first"))
        .warn();
}

/// Reports what a search has left out, as an error if `mode` does not accept that.
fn check_search(
    context: &RunContext<'_>,
    mut discovered: DiscoveredRootModules,
    mode: SearchMode,
) -> Result<DiscoveredRootModules, Diagnostic> {
    match mode {
        SearchMode::Check | SearchMode::Strict => {
            discovered = discovered.require_complete()?;
            if let Some(error) = hidden_dirs_error(context, &discovered) {
                return Err(error);
            }
            note_possible_roots(context, &discovered);
        }
        SearchMode::Current => {
            discovered = discovered.require_current()?;
            note_uncertain_libraries(context, &discovered);
        }
        SearchMode::Lenient => {}
    }

    finish_search(context, &discovered)?;
    note_libraries(context, &discovered);
    Ok(discovered)
}

/// Names a skipped directory with `-v`, because a new root module without a backend looks like a
/// library.
pub(super) fn note_libraries(context: &RunContext<'_>, discovered: &DiscoveredRootModules) {
    let directories = discovered.directories.iter();
    let mut skipped = directories
        .filter(|dir| dir.role == DirectoryRole::Library && !is_named_root(context, &dir.name));

    let Some(first) = skipped.next() else { return };
    let name = if first.name.is_empty() { "." } else { &first.name };

    match skipped.count() {
        0 => tracing::info!(
            "skipped `{name}`, which has no backend or lock file; include it with `--root`"
        ),
        others => tracing::info!(
            "skipped `{name}` and {}; see `provender list --recursive -v`",
            pluralize(others, "other library module")
        ),
    }
}

/// Names the skipped directories that may be root modules, for commands that claim to cover all.
pub(super) fn note_possible_roots(context: &RunContext<'_>, discovered: &DiscoveredRootModules) {
    let names = quote_skipped(context, &discovered.unchecked_templates);
    if !names.is_empty() {
        context
            .note(&format!("note: skipped templates without a checked copy: {}", names.join(", ")));
    }

    note_uncertain_libraries(context, discovered);
}

/// Names the skipped libraries that may be root modules, also for the commands that write lock files.
fn note_uncertain_libraries(context: &RunContext<'_>, discovered: &DiscoveredRootModules) {
    let is_linked = |name: &String| {
        let mut directories = discovered.directories.iter();
        directories.any(|dir| dir.name == *name && matches!(dir.role, DirectoryRole::Linked(_)))
    };
    let (linked, unmarked): (Vec<_>, Vec<_>) =
        discovered.uncertain_libraries.iter().cloned().partition(is_linked);

    for (names, reason) in [
        (unmarked, " for lack of a backend or lock file"),
        (linked, ", whose files are all linked into other directories"),
    ] {
        let names = quote_skipped(context, &names);
        if !names.is_empty() {
            context.note(&format!(
                "note: skipped {}{reason}; pass `--root DIR` for a root module, or `--exclude DIR` for a library",
                names.join(", ")
            ));
        }
    }
}

/// Those of `names` that `--root` does not select, in backticks.
fn quote_skipped(context: &RunContext<'_>, names: &[String]) -> Vec<String> {
    let skipped = names.iter().filter(|name| !is_named_root(context, name));
    skipped.map(|name| format!("`{name}`")).collect()
}

/// The error for hidden directories that have a lock file, if git cannot tell whether it tracks them.
pub(super) fn hidden_dirs_error(
    context: &RunContext<'_>,
    discovered: &DiscoveredRootModules,
) -> Option<Diagnostic> {
    let mut names = discovered.uncertain_hidden_dirs.clone();
    names.retain(|name| !is_named_root(context, name));
    let first = names.first()?;

    let message = format!(
        "skipped `{}`, because a hidden directory counts only if git tracks its lock file, and git cannot tell here",
        names.join("`, `")
    );
    let [root, exclude] = ["--root", "--exclude"].map(|option| shell::option(option, first));
    let hint = format!("add {root} for a root module, or else {exclude}");
    Some(ErrorKind::Local.error(message).hint(hint))
}

/// Whether `--root` selects the directory that the search calls `name`.
fn is_named_root(context: &RunContext<'_>, name: &str) -> bool {
    let dir = fs::normalize_path(&context.dir.join(name));
    context.settings.roots.iter().any(|root| fs::normalize_path(root) == dir)
}

/// Decides the role of each directory in `--chdir` and below, except the excluded ones. Templates
/// have a role even before their stacks are generated.
pub(crate) async fn list_directories(
    context: &RunContext<'_>,
) -> Result<DiscoveredRootModules, RootModuleSearchError> {
    let discovered = match discover_directories(context, &context.dir, SearchMode::Lenient).await {
        Err(RootModuleSearchError::NotGenerated { rest, .. }) => *rest,
        result => result?,
    };

    finish_search(context, &discovered)?;
    Ok(discovered)
}

/// Searches `dir`. The names in the result are relative to `--chdir`.
pub(super) async fn discover_directories(
    context: &RunContext<'_>,
    dir: &Path,
    mode: SearchMode,
) -> Result<DiscoveredRootModules, RootModuleSearchError> {
    let search = RootModuleSearch {
        is_like_fresh_clone: mode == SearchMode::Check,
        ..new_search(context, dir, &context.patterns_below(dir, &context.settings.excluded))
    };
    Ok(run_search(search).await?.named_from(&context.name_of(dir)))
}

/// Warns about skipped directories and stale stacks.
///
/// Fails if a root module has an invalid project file.
pub(super) fn finish_search(
    context: &RunContext<'_>,
    discovered: &DiscoveredRootModules,
) -> Result<(), Diagnostic> {
    // A pattern of the project file may be meant for another directory, and so may an option if the
    // run names several.
    let settings = &context.settings;
    let is_only_search = settings.roots.len() <= 1 || settings.is_recursive;
    for pattern in &settings.exclude_option {
        if is_only_search && discovered.unmatched.contains(pattern) {
            let option = shell::option("--exclude", pattern);
            context.note(&format!("note: {option} matches no directory"));
        }
    }

    for skipped in &discovered.skipped {
        tracing::warn!("skipping root modules: {skipped}");
    }
    if let Some(warning) = discovered.ungenerated_warning() {
        warning.warn();
    }

    for stack in discovered.ungenerated.iter().filter(|stack| stack.is_stale) {
        warn_about_changed_stack(&stack.name);
    }
    check_nested_project_files(context, &discovered.roots)?;

    context.announce_roots(&discovered.roots);
    context.announce_assumed_roots(&discovered.directories);
    Ok(())
}

/// Fails if a root module has an invalid project file, and names the settings that do not apply.
fn check_nested_project_files(
    context: &RunContext<'_>,
    roots: &[DiscoveredRootModule],
) -> Result<(), Diagnostic> {
    let mut with_exclude = BTreeSet::new();
    for root in roots {
        let project = context.settings.project_files.for_dir(&root.dir)?;
        for nested in project.files().iter().skip(context.project.files().len()) {
            if !nested.file.exclude.is_empty() {
                with_exclude.insert(nested.path.clone());
            }
        }
    }

    for path in with_exclude {
        let path = path.user_display();
        context.note(&format!("note: `exclude` in `{path}` applies only to runs in its directory"));
    }

    Ok(())
}
