//! The package sources of several root modules. Root modules with equal settings share sources.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_configuration::{
    ToolChoice, find_backend_host, find_declared_backend_host, plugin_dirs,
};
use provender_foundation::address::{Hostname, Platform, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::task::parallel_map;
use provender_packages::cache::PackageCache;
use provender_packages::context::{Clients, FetchRules, IgnoredSettings, RunContext, SourceKind};
use provender_packages::provider::{ProviderDownloader, ReleasePolicy};
use provender_packages::report::Reporter;
use provender_settings::{InstallationMethodKind, implied_mirror_dirs};

use crate::{ConfiguredRoot, NamedRoot, SourceId};

/// The clients and platforms for a list of root modules.
pub(crate) struct SourcePool {
    /// One set of clients for each [`SourceId`], which is the index. Never empty.
    clients: Vec<Clients>,
    /// The sources and platforms of each root module.
    roots: Vec<RootSettings>,
}

/// The fields of a [`ConfiguredRoot`] that depend on its directory.
struct RootSettings {
    source_id: SourceId,
    platforms: BTreeSet<Platform>,
    project_platforms: Option<BTreeSet<Platform>>,
}

/// Everything in which the clients of two root modules can differ.
#[derive(PartialEq)]
struct SourceKey {
    tool: Tool,
    kind: SourceKind,
    /// Compared by address, since the context keeps one instance for each set of rules.
    policy: *const ReleasePolicy,
    /// The base of relative paths.
    dir: PathBuf,
    implied_dirs: Vec<PathBuf>,
    backend_host: Option<Hostname>,
}

impl SourcePool {
    /// Builds the sources for `roots`, each a directory with its tool.
    ///
    /// Fails if a project file or the location of a mirror is invalid.
    pub(crate) fn new<'d>(
        context: &RunContext<'_>,
        roots: impl IntoIterator<Item = (&'d Path, Tool)>,
        fetch_rules: FetchRules<'_>,
    ) -> Result<Self, Diagnostic> {
        let roots: Vec<_> = roots.into_iter().collect();
        let environment = context.environment;
        let find_host = if fetch_rules.ignored_settings == IgnoredSettings::FromCheckout {
            find_declared_backend_host
        } else {
            find_backend_host
        };
        let hosts = parallel_map(&roots, |(dir, tool)| find_host(dir, *tool, environment));

        let mut sources = Self { clients: Vec::new(), roots: Vec::new() };
        let mut keys = Vec::new();
        let mut has_relative_paths = BTreeMap::new();
        for ((dir, tool), backend_host) in roots.into_iter().zip(hosts) {
            let context = context.for_root(dir, ToolChoice { tool, ..context.tool_choice() })?;
            let mut context = context.with_backend_host(backend_host.clone());
            let kind = context.source_kind(fetch_rules)?;

            // Each root module gets the local packages that a run in its directory would find.
            if dir != context.dir {
                dir.clone_into(&mut context.start_dir);
            }
            if kind == SourceKind::InstallationMethods
                && *has_relative_paths.entry(tool).or_insert_with(|| has_relative_mirror(&context))
            {
                context = context.with_dir(dir);
            }

            let policy = Arc::as_ptr(&context.policy());
            let key = SourceKey {
                tool,
                kind,
                policy,
                dir: context.dir.clone(),
                implied_dirs: implied_mirror_dirs(tool, environment, &context.start_dir),
                backend_host,
            };
            let index = keys.iter().position(|known| *known == key).unwrap_or(keys.len());
            if index == keys.len() {
                keys.push(key);
                sources.clients.push(context.clients(fetch_rules)?);
            }

            sources.roots.push(RootSettings {
                source_id: SourceId(index),
                platforms: context.platforms(),
                project_platforms: context.project_platforms().cloned(),
            });
        }

        if sources.clients.is_empty() {
            sources.clients.push(context.clients(fetch_rules)?);
        }

        Ok(sources)
    }

    /// Pairs the root modules with their sources. They come in the order of [`Self::new`].
    pub(crate) fn attach(
        &self,
        roots: impl IntoIterator<Item = NamedRoot>,
    ) -> Vec<ConfiguredRoot<'_>> {
        let configured =
            roots.into_iter().zip(&self.roots).map(|(NamedRoot { name, module }, settings)| {
                ConfiguredRoot {
                    name,
                    source_id: settings.source_id,
                    platforms: settings.platforms.clone(),
                    project_platforms: settings.project_platforms.as_ref(),
                    ..ConfiguredRoot::new(&self.clients[settings.source_id.0], module)
                }
            });
        configured.collect()
    }

    /// The downloader of the run. [`ConfiguredRoot::downloader`] adapts it to each root module.
    pub(crate) fn downloader<'r>(
        &'r self,
        reporter: &'r dyn Reporter,
        cache: Option<&'r PackageCache>,
    ) -> ProviderDownloader<'r> {
        self.clients[0].downloader(reporter, cache)
    }
}

/// Whether a `-plugin-dir` or a `filesystem_mirror` has a relative path.
fn has_relative_mirror(context: &RunContext<'_>) -> bool {
    let mut dirs = plugin_dirs(context.environment).unwrap_or_default();

    let blocks = context.cli_config().provider_installations;
    for method in blocks.iter().take(1).flat_map(|block| &block.methods) {
        if let InstallationMethodKind::FilesystemMirror { path } = &method.kind {
            dirs.push(path.clone());
        }
    }

    dirs.iter().any(|dir| dir.is_relative())
}
