//! Root modules and the sources of their packages. Root modules with equal settings share sources.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_configuration::lockfile::ProviderLocks;
use provender_configuration::{
    RootModule, ToolChoice, find_backend_host, find_declared_backend_host, plugin_dirs,
};
use provender_foundation::address::{Hostname, Platform, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ShellWords};
use provender_foundation::task::parallel_map;
use provender_packages::cache::PackageCache;
use provender_packages::context::{
    Clients, DevOverride, FetchRules, IgnoredSettings, RunContext, SourceKind,
};
use provender_packages::gate::ReleasePolicy;
use provender_packages::module::ModuleResolver;
use provender_packages::provider::{PluginCache, PolicySource, ProviderDownloader};
use provender_packages::report::Reporter;
use provender_protocols::http::Client;
use provender_protocols::signature::ExpiredKeyPolicy;
use provender_settings::{InstallationMethodKind, implied_mirror_dirs};

use crate::roots::requirements::ConfigRequirements;
use crate::roots::units::root_error;

/// A root module, with its name in messages. The name is `None` if the run has only this one.
#[derive(Debug, Clone)]
pub struct NamedRoot {
    pub name: Option<String>,
    pub module: RootModule,
}

impl NamedRoot {
    /// Says that `error` is about this root module.
    pub fn error(&self, verb: &'static str, error: Diagnostic) -> Diagnostic {
        root_error(&self.module, self.name.as_deref(), verb, error)
    }

    /// The error for a root module whose required packages are unknown because of `cause`.
    pub fn unknown_error(&self, verb: &'static str, cause: Diagnostic) -> Diagnostic {
        // A unit that cannot be read has one hint, for its own cause.
        let has_hint = !cause.hints().is_empty() && self.module.is_partly_read();
        let can_exclude = self.name.as_deref() != Some(".");
        self.error(verb, cause.with_hints((can_exclude && !has_hint).then_some(EXCLUDE_HINT)))
    }
}

const EXCLUDE_HINT: &str = "to leave the root module out, add it to `exclude` in `provender.hcl`, or pass `--exclude GLOB`";

/// Identifies the sources of a root module within a run. Root modules with the same id have the
/// same tool, sources and release policy, so they can share responses and packages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SourceId(usize);

/// A root module with its settings and the sources of its packages.
///
/// This is the input of resolving, installing and locking. `SourcePool` creates one for each root
/// module of a run, and owns the clients that it borrows. Root modules with the same `source_id`
/// use the same clients and release policy.
#[derive(Debug, Clone)]
pub struct ConfiguredRoot<'s> {
    /// Name in reports; `None` if the run has only one root module.
    pub name: Option<String>,
    /// The root module on disk. Its tool decides how the lock file is read and written.
    pub module: RootModule,
    /// The requested platforms: those of `--platform`, else of the project file, else this
    /// machine's.
    pub platforms: BTreeSet<Platform>,
    /// The project file's `platforms`, which every new version is locked for.
    pub project_platforms: Option<&'s BTreeSet<Platform>>,
    /// Equal for root modules that can share responses and packages.
    pub source_id: SourceId,
    /// Lists the versions of providers, and locates their packages.
    pub source: &'s PolicySource,
    /// How `providers lock` selects the mirror of `source`, for hints.
    pub mirror_option: Option<&'s ShellWords>,
    /// Selects and locates the packages of its module calls.
    pub module_resolver: &'s ModuleResolver,
    /// Providers under development. They are not installed, and their locks stay.
    pub dev_overrides: &'s BTreeMap<ProviderAddr, DevOverride>,
    /// The tools' plugin cache, if the user has one.
    pub plugin_cache: Option<&'s PluginCache>,
    /// The client for provider packages, with the passwords that its tool would send.
    pub http: &'s Client,
    /// Whether a signature by an expired key is accepted.
    pub expired_keys: ExpiredKeyPolicy,
}

impl<'s> ConfiguredRoot<'s> {
    /// Pairs the only root module of a run with its clients.
    pub fn new(clients: &'s Clients, module: RootModule) -> Self {
        Self {
            name: None,
            module,
            platforms: BTreeSet::from([Platform::current()]),
            project_platforms: None,
            source_id: SourceId::default(),
            source: &*clients.source,
            mirror_option: clients.mirror_option.as_ref(),
            module_resolver: &clients.modules,
            dev_overrides: &clients.dev_overrides,
            plugin_cache: clients.plugin_cache.as_ref(),
            http: &clients.http,
            expired_keys: clients.expired_keys,
        }
    }

    /// Says that `error` is about this root module.
    pub fn error(&self, verb: &'static str, error: Diagnostic) -> Diagnostic {
        root_error(&self.module, self.name.as_deref(), verb, error)
    }

    /// Tells the package sources which hosts only third-party modules name, so that such a module
    /// cannot use the user's private access (promise 6). Also records the locked releases, which
    /// are exempt from the minimum age.
    pub(crate) fn register(&self, required: &ConfigRequirements, locks: &ProviderLocks) {
        self.module_resolver.register_third_party_hosts(&required.third_party_hosts);

        if self.module.is_first_party {
            for (addr, lock) in &locks.providers {
                self.source.policy().record_locked(addr, &lock.version, &lock.hashes);
            }
        }
    }

    /// A copy of the run's downloader that applies the rules of this root module's tool.
    pub fn downloader<'f>(&'f self, run: &ProviderDownloader<'f>) -> ProviderDownloader<'f> {
        ProviderDownloader {
            http: self.http,
            expired_keys: self.expired_keys,
            sizes: run.sizes.clone(),
            ..*run
        }
    }
}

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

    /// Like [`Self::new`], for the directories and tools of `roots`.
    pub(crate) fn for_roots(
        context: &RunContext<'_>,
        roots: &[NamedRoot],
        fetch_rules: FetchRules<'_>,
    ) -> Result<Self, Diagnostic> {
        let dirs = roots.iter().map(|root| (root.module.dir.as_path(), root.module.tool));
        Self::new(context, dirs, fetch_rules)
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
