//! Finds the root modules that a command works on, and builds their sources.

use std::collections::BTreeSet;
use std::path::Path;

use crate::cache::PackageCache;
use crate::cli::output::Abbreviations;
use crate::cli::session::context::Session;
use crate::cli::session::purpose::Purpose;
use crate::cli::session::root_sources::RootSources;
use crate::configuration::{
    DirectoryRole, DiscoveredRootModule, DiscoveredRootModules, RootModulesError, ToolChoice,
};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{self, RootedPath};
use crate::project::{RootContext, discover_root_modules, warn_about_unknown_parts};
use crate::provider::ProviderFetcher;
use crate::report::{Reporter, pluralize};

/// At least one root module, with the clients that serve each.
pub(crate) struct RootModules {
    roots: Vec<DiscoveredRootModule>,
    sources: RootSources,
}

impl RootModules {
    /// Finds the root module in `--chdir`, or with `--recursive`, all root modules there and below.
    pub(crate) async fn find(
        session: &Session<'_>,
        mode: SearchMode,
        purpose: Purpose<'_>,
    ) -> Result<Self, Diagnostic> {
        let roots = if session.settings.is_recursive {
            find_root_modules(session, mode).await?
        } else {
            vec![DiscoveredRootModule {
                name: String::new(),
                dir: session.dir.clone(),
                tool: session.tool_choice(),
                is_assumed: false,
            }]
        };

        let dirs = roots.iter().map(|root| (root.dir.as_path(), root.tool.tool));
        let sources = RootSources::new(session, dirs, purpose)?;
        Ok(Self { roots, sources })
    }

    /// Creates the data directories of the root modules that have no other sign of being one. If
    /// this run writes only some lock files, the next would take the rest for libraries (promise 10).
    pub(crate) fn mark_unfinished(&self, session: &Session<'_>) -> UnfinishedMarks {
        let assumed = self.roots.iter().filter(|root| root.is_assumed && self.roots.len() > 1);
        let dirs = assumed.map(|root| session.root_module(root.dir.clone(), root.tool).data_dir);
        let dirs: Vec<_> = dirs.collect();
        for error in dirs.iter().filter_map(|dir| fs::create_dir_all(dir).err()) {
            tracing::info!("{error}: {}", error.source);
        }
        UnfinishedMarks(dirs)
    }

    /// The tool for addresses without a host: that of the root modules, if they agree.
    pub(crate) fn tool(&self) -> Option<ToolChoice> {
        let first = self.roots.first()?.tool;
        self.roots.iter().all(|root| root.tool.tool == first.tool).then_some(first)
    }

    /// See [`RootSources::fetcher`].
    pub(crate) fn fetcher<'r>(
        &'r self,
        reporter: &'r dyn Reporter,
        cache: Option<&'r PackageCache>,
    ) -> ProviderFetcher<'r> {
        self.sources.fetcher(reporter, cache)
    }

    /// Each root module, paired with its sources.
    pub(crate) fn with_sources(&self, session: &Session<'_>) -> Vec<RootContext<'_>> {
        let modules = self.roots.iter().map(|root| {
            let name = session.settings.is_recursive.then(|| root.name.clone());
            (name, session.root_module(root.dir.clone(), root.tool))
        });

        let contexts = self.sources.attach(modules);
        warn_about_unknown_parts(contexts.iter().map(|root| &root.module));
        contexts
    }
}

/// The data directories from [`RootModules::mark_unfinished`].
pub(crate) struct UnfinishedMarks(Vec<RootedPath>);

impl UnfinishedMarks {
    /// Removes those that are still empty, after a run without failures.
    pub(crate) fn remove(self) {
        for error in self.0.iter().filter_map(|dir| dir.remove_empty_dir().err()) {
            tracing::debug!("{error}: {}", error.source);
        }
    }
}

/// Fails if an address names a directory: the user probably meant to choose a root module.
pub(crate) fn reject_directories(
    session: &Session<'_>,
    addresses: &[String],
) -> Result<(), Diagnostic> {
    let is_directory = |text: &&String| session.resolve_path(Path::new(text)).is_dir();
    let Some(text) = addresses.iter().find(is_directory) else {
        return Ok(());
    };
    Err(ExitCode::Usage.error(format!("`{text}` is a directory, not an address")).hint(format!(
        "use `--chdir {text}` to work on the root module there, or `--root {text}` with `mirror`"
    )))
}

/// How the search for root modules treats a directory that it cannot read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SearchMode {
    /// It is an error. For commands that check.
    Strict,
    /// It is a warning.
    Lenient,
}

impl SearchMode {
    pub(crate) fn strict_if(is_strict: bool) -> Self {
        if is_strict { Self::Strict } else { Self::Lenient }
    }
}

/// Finds the root modules in `--chdir` and below, except the excluded ones.
pub(crate) async fn find_root_modules(
    session: &Session<'_>,
    mode: SearchMode,
) -> Result<Vec<DiscoveredRootModule>, RootModulesError> {
    let discovered = search_directories(session, mode).await?;
    let directories = discovered.directories.iter();
    let libraries = directories.filter(|it| it.role == DirectoryRole::Library).count();
    if libraries > 0 {
        let libraries = pluralize(libraries, "library module");
        session
            .printer
            .note(&format!("note: skipped {libraries}; see `provender list --recursive`"));
    }
    Ok(discovered.roots)
}

/// Decides the role of each directory in `--chdir` and below, except the excluded ones.
pub(crate) async fn search_directories(
    session: &Session<'_>,
    mode: SearchMode,
) -> Result<DiscoveredRootModules, RootModulesError> {
    let discovered = discover_root_modules(
        &session.dir,
        session.settings.default_tool,
        session.environment,
        &session.settings.excluded,
        &session.settings.unit_environment,
        &session.settings.project_files,
    )
    .await?;

    // The patterns of a project file also apply to runs in directories that they do not match.
    if session.settings.has_exclude_option {
        for pattern in &discovered.unmatched {
            session.printer.note(&format!("note: `--exclude {pattern}` matches no directory"));
        }
    }

    let discovered = match mode {
        SearchMode::Strict => discovered.require_complete()?,
        SearchMode::Lenient => discovered,
    };
    for skipped in &discovered.skipped {
        let text = format!("skipping root modules: {skipped}");
        tracing::warn!("{text}");
    }
    check_nested_project_files(session, &discovered.roots)?;

    let mut tools = discovered.roots.iter().map(|root| root.tool.tool);
    let common_tool = tools.next().filter(|first| tools.all(|tool| tool == *first));
    Abbreviations::set_tool(common_tool.filter(|_| session.settings.second_tool.is_none()));
    Ok(discovered)
}

/// Fails if a root module has an invalid project file, and names the settings that do not apply.
fn check_nested_project_files(
    session: &Session<'_>,
    roots: &[DiscoveredRootModule],
) -> Result<(), Diagnostic> {
    let mut with_exclude = BTreeSet::new();
    for root in roots {
        let project = session.settings.project_files.for_dir(&root.dir)?;
        for nested in project.files().iter().skip(session.project.files().len()) {
            if !nested.file.exclude.is_empty() {
                with_exclude.insert(nested.path.clone());
            }
        }
    }

    for path in with_exclude {
        let path = path.display();
        session
            .printer
            .note(&format!("note: `exclude` in `{path}` applies only to runs in its directory"));
    }
    Ok(())
}
