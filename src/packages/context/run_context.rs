//! `RunContext`: the settings of a run, and the state that its steps share.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use url::Url;

use provender_configuration::{
    ClassifiedDirectory, DiscoveredRootModule, RootModule, ToolChoice, UnitEnvironment,
    find_backend_host, has_configuration,
};
use provender_foundation::address::{
    DirPattern, Hostname, ModuleRequest, Platform, ProviderRequest, Tool,
};
use provender_foundation::diagnostic::{Diagnostic, Hint, UserDisplay, warning};
use provender_foundation::fs::{TempDir, normalize_path, relative_path, to_slash_string};
use provender_foundation::task::SingleFlightCache;
use provender_protocols::git::ListedRefs;
use provender_protocols::signature::RevokedKeys;
use provender_settings::{CliConfig, Environment, ProjectSettings, environment, home_dir};

use crate::context::cache::RunCache;
use crate::context::mirror_location::MirrorLocation;
use crate::context::options::{RunOptions, not_a_directory};
use crate::context::package_sources::MirrorSourceFactory;
use crate::context::remote_access::RemoteAccess;
use crate::context::settings::Settings;
use crate::context::temp_dir::TempLocation;
use crate::gate::ReleasePolicy;
use crate::report::Reporter;

/// The settings of a run for one directory and tool, and the factory for its clients and caches.
///
/// `cli` creates the context and passes it to a use case. Methods such as [`Self::for_root`] derive
/// a copy for another root module or tool. All copies share the revoked keys, the release policies
/// and the listed git refs. Creating a context makes no request.
#[derive(Clone)]
pub struct RunContext<'e> {
    pub settings: Arc<Settings>,
    pub environment: &'e Environment,
    pub(super) console: Arc<dyn Console>,

    /// Base of the relative paths in arguments, and the directory of the root module.
    pub dir: PathBuf,
    /// Where the tool would be started, which is where it looks for `terraform.d/plugins`.
    pub start_dir: PathBuf,
    pub tool: Tool,
    tool_choice: ToolChoice,
    pub project: ProjectSettings,
    /// The project files whose rules decide the status of versions in a mirror.
    mirror_rule_files: ProjectSettings,
    /// The host that `localterraform.com` stands for in the addresses of providers.
    pub(super) backend_host: Option<Hostname>,

    pub cache: RunCache,
    cache_dirs: OnceLock<Vec<PathBuf>>,
    pub shared: Arc<SharedState>,
}

/// The state that all directories and tools of a run have in common.
pub struct SharedState {
    /// One policy for each distinct set of rules.
    policies: Mutex<Vec<Arc<ReleasePolicy>>>,
    is_mirror_login_optional: Arc<AtomicBool>,
    /// The revoked keys that this run knows of.
    pub(super) revocations: RevokedKeys,
    pub(super) listed_refs: ListedRefs,
    /// Whether each registry behind a mirror has responded in time.
    pub(super) responding_registries: Arc<SingleFlightCache<Hostname, bool>>,
    pub(super) temp: Arc<TempLocation>,
    pub remote: RemoteAccess,
    pub mirrors: Arc<dyn MirrorSourceFactory>,
}

impl<'e> RunContext<'e> {
    /// Resolves the options and reads the project file.
    ///
    /// Fails if `--chdir` is not a directory, a `--var-file` is missing, or the project file or a
    /// `PROVENDER_*` variable is invalid.
    pub fn new(
        options: &RunOptions<'_>,
        environment: &'e Environment,
        console: Arc<dyn Console>,
        mirrors: Arc<dyn MirrorSourceFactory>,
    ) -> Result<Self, Diagnostic> {
        let working_dir = options.working_dir;
        let dir = options.dir();
        if !dir.is_dir() {
            return Err(not_a_directory(&dir));
        }

        let settings = Settings::new(options, environment)?;
        let choice = settings.tool_for(&options.root_dir(&dir))?;
        choice.log_cause();

        let temp = Arc::new(TempLocation::new(environment));
        let shared = SharedState {
            policies: Mutex::default(),
            is_mirror_login_optional: Arc::default(),
            revocations: RevokedKeys::default(),
            listed_refs: ListedRefs::default(),
            responding_registries: Arc::default(),
            remote: RemoteAccess::new(environment, choice.tool, working_dir, &temp),
            temp,
            mirrors,
        };

        let context = Self {
            environment,
            console,
            tool: choice.tool,
            tool_choice: choice,
            project: settings.project_files.for_run().clone(),
            mirror_rule_files: settings.project_files.for_run().clone(),
            backend_host: None,
            cache: RunCache::new(options, environment, &settings.checkout)?,
            cache_dirs: OnceLock::new(),
            shared: Arc::new(shared),
            dir,
            start_dir: working_dir.to_owned(),
            settings: Arc::new(settings),
        };

        context.announce_tools([context.tool]);
        Ok(context)
    }

    /// Shows the progress of a run until it is dropped.
    pub fn reporter(&self) -> Box<dyn Reporter> {
        let Settings { is_recursive, roots, .. } = &*self.settings;
        let has_several_roots =
            *is_recursive || roots.len() > 1 || roots.iter().any(|dir| !has_configuration(dir));
        self.console.reporter(self.tool, has_several_roots)
    }

    /// Shows a message at normal verbosity.
    pub fn note(&self, text: &str) {
        self.console.note(text);
    }

    /// Shows a note that suggests a command.
    pub fn suggest(&self, note: &Hint) {
        self.console.suggest(note);
    }

    /// Tells the console the number and the tools of the root modules that the run has selected.
    pub fn announce_roots(&self, roots: &[DiscoveredRootModule]) {
        self.console.set_root_count(roots.len());
        self.announce_tools(roots.iter().map(|root| root.tool.tool));
    }

    /// Tells the console which of the `searched` directories are root modules without a marker.
    pub fn announce_assumed_roots(&self, searched: &[ClassifiedDirectory]) {
        let assumed = searched.iter().filter(|dir| dir.role.is_unmarked_root());
        self.console.set_assumed_roots(assumed.map(|dir| dir.name.clone()).collect());
    }

    /// Tells the console the tools of the run's root modules.
    pub fn announce_tools(&self, tools: impl IntoIterator<Item = Tool>) {
        let mut tools = tools.into_iter();
        let common = tools.next().filter(|first| tools.all(|tool| tool == *first));

        self.console.set_only_tool(if self.settings.second_tool.is_some() { None } else { common });
    }

    /// Resolves the path of an argument relative to `--chdir`.
    pub fn resolve_path(&self, path: &Path) -> PathBuf {
        self.dir.join(path)
    }

    /// The name of `dir` in reports: its path from `--chdir`, unless the user gave an absolute one.
    pub fn name_of(&self, dir: &Path) -> String {
        to_slash_string(&normalize_path(dir.strip_prefix(&self.dir).unwrap_or(dir)))
    }

    /// The `patterns` of this run for a search in `dir`, except those that match `dir` itself.
    pub fn patterns_below(&self, dir: &Path, patterns: &[DirPattern]) -> Vec<DirPattern> {
        let path = relative_path(&self.dir, &normalize_path(dir));
        let path = path.strip_prefix(".").unwrap_or(&path);
        patterns.iter().filter_map(|pattern| pattern.clone().for_search_in(path)).collect()
    }

    /// The tool of the command's root module, and what decided on it.
    pub fn tool_choice(&self) -> ToolChoice {
        ToolChoice { tool: self.tool, ..self.tool_choice.clone() }
    }

    /// A copy of the context for another tool.
    #[must_use]
    pub fn with_tool(&self, choice: ToolChoice) -> Self {
        Self { tool: choice.tool, tool_choice: choice, ..self.clone() }
    }

    /// A copy of the context with the tool and the project files of the root module in `dir`.
    ///
    /// Fails if one of these files is invalid.
    pub fn for_root(&self, dir: &Path, tool: ToolChoice) -> Result<Self, Diagnostic> {
        let project = self.settings.project_files.for_dir(dir)?;
        Ok(Self { project, ..self.with_tool(tool) })
    }

    /// A copy of the context for `mirror` and its subcommands. Teams share a mirror, so a project
    /// file may change the status of stored versions only if the user has named that file. Other
    /// project files only select versions.
    #[must_use]
    pub fn for_mirroring(&self) -> Self {
        let mut context = self.clone();
        if self.settings.project_files.is_in_checkout() {
            context.mirror_rule_files = ProjectSettings::default();
        }
        context
    }

    /// A copy of the context whose relative paths start from `dir`.
    #[must_use]
    pub fn with_dir(&self, dir: &Path) -> Self {
        Self { dir: dir.to_owned(), ..self.clone() }
    }

    /// A copy of the context for root modules whose backend is on this host.
    #[must_use]
    pub fn with_backend_host(&self, backend_host: Option<Hostname>) -> Self {
        Self { backend_host, ..self.clone() }
    }

    /// A copy of the context for a call of `tool` in `dir`, with the backend that it has there. Blocks the
    /// thread.
    #[must_use]
    pub fn for_tool_in(&self, dir: &Path, tool: Tool) -> Self {
        self.with_dir(dir).with_backend_host(find_backend_host(dir, tool, self.environment))
    }

    /// The context of a recursive run in `dir`. Fails if one of its project files is invalid.
    pub(super) fn for_search_in(&self, dir: &Path) -> Result<Self, Diagnostic> {
        let project = self.settings.project_files.for_dir(dir)?;
        let settings = self.settings.for_search_in(dir, &project, self.environment);
        let context = self.with_tool(settings.tool_for(dir)?);

        Ok(Self { project, settings: Arc::new(settings), dir: dir.to_owned(), ..context })
    }

    /// The root module in `dir`, with the variables of this run.
    pub fn root_module(&self, dir: PathBuf, tool: ToolChoice) -> RootModule {
        let mut root = RootModule::new(dir, self.environment, tool);
        root.user_data_dir.take_if(|dir| {
            self.settings.checkout.find_untrusted_symlink(&dir.join("locks")).is_some()
        });

        let home = home_dir(self.environment);
        if self.settings.is_recursive {
            root = root.with_search_root(&self.dir, home.as_deref());
        }

        root.with_denied_dirs(self.cache_dirs())
            .with_variables(self.settings.variables.clone())
            .with_test_dir(self.settings.test_dir.as_deref())
            .with_allowed_env(self.settings.unit_environment.allowed_names())
            .with_detected_kind(&self.unit_environment())
    }

    /// The environment of Terragrunt units, which knows the URLs of the named and configured
    /// mirrors. A malformed location fails later, in the commands that use it.
    fn unit_environment(&self) -> UnitEnvironment {
        let configured = self.settings.configured_mirror(&self.project).ok().flatten();
        let configured = configured.map(|mirror| mirror.location);

        let mut environment = self.settings.unit_environment.clone();
        for location in configured.iter().chain(self.settings.source_mirror()) {
            if let MirrorLocation::Http(url) = location {
                environment.add_mirror(url);
            }
        }
        environment
    }

    /// The directories of the package cache and the plugin caches that are inside the checkout.
    pub(crate) fn cache_dirs(&self) -> &[PathBuf] {
        self.cache_dirs.get_or_init(|| {
            let plugins =
                Tool::ALL.into_iter().filter_map(|tool| self.cli_config_for(tool).plugin_cache_dir);
            let dirs =
                plugins.map(|dir| self.dir.join(dir)).chain(self.cache.dir().map(Path::to_owned));
            dirs.filter(|dir| self.settings.checkout.contains(dir)).collect()
        })
    }

    /// Parses a provider address from an argument.
    ///
    /// Fails like [`ProviderRequest::parse`].
    pub fn parse_provider(&self, text: &str) -> Result<ProviderRequest, Diagnostic> {
        let request = ProviderRequest::parse(text, self.tool)?;
        self.warn_if_tool_is_assumed(request.addr.hostname());
        Ok(request)
    }

    /// Parses a module address from an argument.
    ///
    /// Fails if the address or its version constraint is malformed.
    pub fn parse_module(&self, text: &str) -> Result<ModuleRequest, Diagnostic> {
        let request = ModuleRequest::parse(text, self.tool)?;
        self.warn_if_tool_is_assumed(request.addr.hostname());
        Ok(request)
    }

    /// Warns if the tool was neither chosen nor detected, and `host` is its default registry.
    pub fn warn_if_tool_is_assumed(&self, host: &Hostname) {
        if let Some(warning) = self.tool_choice().default_tool_warning(host) {
            warning.warn();
        }
    }

    /// The platforms of `--platform`, or else those of the project files.
    pub fn named_platforms(&self) -> Option<&BTreeSet<Platform>> {
        self.settings.platforms.as_ref().or(self.project.platforms())
    }

    /// The platforms of the project files, whatever `--platform` says.
    pub fn project_platforms(&self) -> Option<&BTreeSet<Platform>> {
        self.project.platforms()
    }

    /// Whether the command line names the mirror to read, and not a variable or a file.
    pub fn has_explicit_mirror(&self) -> bool {
        self.settings.source.as_ref().is_some_and(|source| source.mirror().is_some())
    }

    /// The named platforms, or else the current one.
    pub fn platforms(&self) -> BTreeSet<Platform> {
        self.named_platforms().cloned().unwrap_or_else(|| [Platform::current()].into())
    }

    /// The rules that deny or hold back releases. Equal rules have one instance in a run.
    pub fn policy(&self) -> Arc<ReleasePolicy> {
        let rules = self.project.rules(self.settings.min_age(), &self.mirror_rule_files);
        let rules = rules.with_backend_host(self.backend_host.clone());

        let mut policies = self.shared.policies.lock();
        if let Some(known) = policies.iter().find(|policy| policy.is_for(&rules)) {
            return Arc::clone(known);
        }

        let mut policy = ReleasePolicy::new(rules);
        policy.is_login_optional = Arc::clone(&self.shared.is_mirror_login_optional);
        let policy = Arc::new(policy);
        policies.push(Arc::clone(&policy));
        policy
    }

    /// Lets a mirror that refuses the login count as down, for a run that changes nothing.
    pub fn make_mirror_login_optional(&self) {
        self.shared.is_mirror_login_optional.store(true, Ordering::Relaxed);
    }

    /// Whether [`Self::make_mirror_login_optional`] was called.
    pub fn is_mirror_login_optional(&self) -> bool {
        self.shared.is_mirror_login_optional.load(Ordering::Relaxed)
    }

    /// Names the hosts whose releases had no date, so that their age was not checked.
    pub fn note_undated_releases(&self) {
        let policies = self.shared.policies.lock().clone();
        let notes: BTreeSet<String> =
            policies.iter().filter_map(|policy| policy.undated_warning()).collect();

        for note in notes {
            self.note(&note);
        }
    }

    /// Reads the tool's CLI configuration from disk, on each call.
    pub fn cli_config(&self) -> CliConfig {
        self.cli_config_for(self.tool)
    }

    pub(super) fn cli_config_for(&self, tool: Tool) -> CliConfig {
        let home = home_dir(self.environment);
        CliConfig::load(tool, self.environment, home.as_deref(), &self.settings.working_dir)
    }

    /// How long a connection may deliver no data before it is closed.
    pub fn stall_timeout(&self) -> std::time::Duration {
        self.settings.retry.stall_timeout
    }

    /// Whether the run may use the network, which `--offline` forbids.
    pub fn is_online(&self) -> bool {
        !self.settings.is_offline
    }

    /// The directory in which to create private temporary directories.
    pub fn temp_dir(&self) -> PathBuf {
        self.shared.temp.dir().to_owned()
    }

    /// Checks the temporary directory when a server starts. A failure is only a warning, because
    /// providers need no temporary directory.
    pub fn warn_if_temp_dir_is_unusable(&self) {
        let Err(error) = TempDir::create_scratch_in(self.shared.temp.dir()) else { return };

        let variable = if cfg!(windows) { environment::TEMP } else { environment::TMPDIR };
        warning!(
            "cannot write temporary files to `{}` ({}), so pulling modules and serving git repositories will fail", self.shared.temp.dir().user_display(), error.source.kind()
        )
        .hint(format!("set `{variable}` to a writable directory outside the mirror"))
        .warn();
    }
}

/// Shows notes and progress. Warnings go through `tracing`.
pub trait Console: Send + Sync {
    /// Shows a message at normal verbosity.
    fn note(&self, text: &str);

    /// Shows a note that suggests a command.
    fn suggest(&self, note: &Hint);

    /// Shows the progress of one step until the reporter is dropped.
    fn reporter(&self, tool: Tool, is_recursive: bool) -> Box<dyn Reporter>;

    /// Names the tool whose default host messages may leave out; `None` if the run has several.
    fn set_only_tool(&self, tool: Option<Tool>);

    /// Says how many root modules the run has, so that a hint for all of them need not name each.
    fn set_root_count(&self, count: usize);

    /// Names the root modules that the search has only assumed to be such, so that an error in one
    /// can say how to skip it.
    fn set_assumed_roots(&self, names: Vec<String>);

    /// Says that the run reads from this `network_mirror` of the CLI configuration, so that hints
    /// neither send modules there nor need the registry.
    fn set_network_mirror(&self, url: &Url);
}
