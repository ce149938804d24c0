//! Finds the root modules that a command works on, and builds the clients for their tools.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::{Path, PathBuf};

use crate::address::Tool;
use crate::cli::output::Abbreviations;
use crate::cli::session::clients::Clients;
use crate::cli::session::context::Session;
use crate::cli::session::package_sources::SourceSelection;
use crate::configuration::{
    DirectoryRole, DiscoveredRootModule, DiscoveredRootModules, RootModulesError, ToolChoice,
    plugin_dirs,
};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::{self, RootedPath};
use crate::project::{RootContext, discover_root_modules, warn_about_unknown_parts};
use crate::report::pluralize;

/// At least one root module, with the clients that serve each.
pub(crate) struct RootModules {
    roots: Vec<DiscoveredRootModule>,
    clients: BTreeMap<Tool, Clients>,
    /// One for each root module, if a relative `-plugin-dir` gives each its own source.
    per_root_clients: Vec<Clients>,
    is_recursive: bool,
}

impl RootModules {
    /// Finds the root module in `--chdir`, or with `--recursive`, all root modules there and below.
    pub(crate) async fn find(
        session: &Session<'_>,
        is_recursive: bool,
        mode: SearchMode,
        from: SourceSelection<'_>,
    ) -> Result<Self, Diagnostic> {
        let roots = if is_recursive {
            find_root_modules(session, mode).await?
        } else {
            vec![DiscoveredRootModule {
                name: String::new(),
                dir: session.dir.clone(),
                tool: session.tool_choice(),
                is_assumed: false,
            }]
        };
        let tools = roots.iter().map(|root| root.tool.tool);
        let clients = clients_by_tool(session, tools, from)?;
        let is_relative = |dirs: Vec<PathBuf>| dirs.iter().any(|dir| dir.is_relative());
        let needs_own_clients = is_recursive
            && from == SourceSelection::InstallationMethods
            && plugin_dirs(session.environment).is_ok_and(is_relative);
        let own = roots.iter().filter(|_| needs_own_clients);
        let own =
            own.map(|root| session.with_dir(&root.dir).clients_for_tool(root.tool.tool, from));
        Ok(Self { per_root_clients: own.collect::<Result<_, _>>()?, clients, roots, is_recursive })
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

    /// The root modules in groups that can share the packages of their sources.
    pub(crate) fn groups(&self, session: &Session<'_>) -> Vec<Vec<RootContext<'_>>> {
        let all = self.with_sources(session);
        if self.per_root_clients.is_empty() {
            return vec![all];
        }
        all.into_iter().map(|root| vec![root]).collect()
    }

    /// The tool for addresses without a host: that of the root modules, if they agree.
    pub(crate) fn tool(&self) -> Option<ToolChoice> {
        let first = self.roots.first()?.tool;
        self.roots.iter().all(|root| root.tool.tool == first.tool).then_some(first)
    }

    /// The clients of any tool, for downloading packages, which works the same for all.
    pub(crate) fn any_clients(&self) -> &Clients {
        self.clients.values().next().expect("there is a root module")
    }

    pub(crate) fn iter_with_clients(
        &self,
    ) -> impl Iterator<Item = (&DiscoveredRootModule, &Clients)> {
        self.roots.iter().enumerate().filter_map(|(number, root)| {
            Some((root, self.per_root_clients.get(number).or(self.clients.get(&root.tool.tool))?))
        })
    }

    /// Each root module, paired with its clients.
    pub(crate) fn with_sources(&self, session: &Session<'_>) -> Vec<RootContext<'_>> {
        let roots = self.iter_with_clients();
        let sourced = roots.map(|(root, root_clients)| {
            let name = self.is_recursive.then(|| root.name.clone());
            root_clients.attach_sources(name, session.root_module(root.dir.clone(), root.tool))
        });
        let sourced: Vec<RootContext<'_>> = sourced.collect();
        warn_about_unknown_parts(sourced.iter().map(|root| &root.module));
        sourced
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

/// Builds the clients once for each distinct tool.
pub(crate) fn clients_by_tool(
    session: &Session<'_>,
    tools: impl Iterator<Item = Tool>,
    from: SourceSelection<'_>,
) -> Result<BTreeMap<Tool, Clients>, Diagnostic> {
    let mut clients = BTreeMap::new();
    for tool in tools {
        if let Entry::Vacant(entry) = clients.entry(tool) {
            entry.insert(session.clients_for_tool(tool, from)?);
        }
    }
    Ok(clients)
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
        session.default_tool,
        session.environment,
        &session.excluded,
        &session.unit_environment,
    )
    .await?;
    for pattern in &discovered.unmatched {
        session.printer.note(&format!("note: `--exclude {pattern}` matches no directory"));
    }
    let discovered = match mode {
        SearchMode::Strict => discovered.require_complete()?,
        SearchMode::Lenient => discovered,
    };
    for skipped in &discovered.skipped {
        let text = format!("skipping root modules: {skipped}");
        tracing::warn!("{text}");
    }
    let mut tools = discovered.roots.iter().map(|root| root.tool.tool);
    let common_tool = tools.next().filter(|first| tools.all(|tool| tool == *first));
    Abbreviations::set_tool(common_tool.filter(|_| session.second_tool.is_none()));
    Ok(discovered)
}
