//! Resolves the arguments and the environment, once, into what the use cases need.

mod cache;
mod credentials;
mod package_sources;
mod project_file;
pub(crate) mod roots;

pub(crate) use credentials::{AuthSession, CredentialsPaths};
pub(crate) use package_sources::{NetworkMode, PackageSources, SourceSelection};
pub(crate) use roots::{
    RootModules, SearchMode, clients_by_tool, find_root_modules, reject_directories,
};

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use crate::address::{
    DirPattern, Hostname, ModuleRequest, Platform, ProviderAddr, ProviderRequest, Tool,
};
use crate::archive::ModuleLimits;
use crate::cache::PackageCache;
use crate::cli::args::{Cli, Command, GlobalArgs, KeyArgs, RemoteTrees, ToolName};
use crate::cli::output::{Printer, ProgressReporter, SummaryFormat, is_interactive};
use crate::cli::session::cache::SessionCache;
use crate::cli::session::project_file::ProjectSettings;
use crate::configuration::{ChosenBy, RootModule, ToolChoice, VariableArg, plugin_dirs};
use crate::credentials::Credentials;
use crate::diagnostic::{Diagnostic, ExitCode, ResultExt};
use crate::fs::RootedPath;
use crate::git::{GitClient, PromptTerminal, secrets_in_address};
use crate::http::{
    AccessRules, AllowedHosts, BasicCredentials, Client, ClientIdentity, ClientOptions,
    DownloadPurpose, NoProxy, Proxies, ProxyUrl, RetryPolicy, TrustStore,
};
use crate::mirror::{SignerFiles, TrustPolicy};
use crate::module::{ModuleFetcher, ModuleResolver, ModuleVersionCache};
use crate::project::RootContext;
use crate::provider::{
    PackageSizes, PackageSource, PluginCache, PolicySource, ProviderFetcher, SeenSigners,
    SignaturePolicy, UnlockedEntryPolicy,
};
use crate::registry::DiscoveryClient;
use crate::report::Reporter;
use crate::settings::{
    Checkout, CliConfig, Environment, NetrcEntry, RetrySettings, UnsupportedSetting, environment,
    home_dir, netrc_passwords, read_netrc, temp_dir, user_data_dir,
};
use crate::signature::{
    ExpiredKeyPolicy, FilenamePolicy, GpgEnforcement, KnownSigners, KnownSignersFile, RevokedKeys,
};

const DEFAULT_JOBS: usize = 24;
/// More would only exhaust open files.
const MAX_JOBS: usize = 1000;

/// What every command works with.
#[derive(Clone)]
pub(crate) struct Session<'e> {
    pub(crate) printer: Printer,
    /// What the command's summary counts.
    pub(crate) totals: SummaryFormat,
    pub(crate) environment: &'e Environment,
    /// Base of the relative paths in arguments, and the directory of the root module.
    pub(crate) dir: PathBuf,
    pub(crate) tool: Tool,
    chosen_by: ChosenBy,
    /// The tool for root modules that do not indicate one.
    pub(crate) default_tool: ToolChoice,
    /// The second tool of `--tool both`.
    pub(crate) second_tool: Option<Tool>,
    pub(crate) jobs: usize,
    /// `--jobs`, if given.
    pub(crate) explicit_jobs: Option<usize>,
    network_mode: NetworkMode,
    pub(crate) cache: SessionCache,
    cache_dirs: OnceLock<Vec<PathBuf>>,
    retry_settings: RetrySettings,
    /// Which archive names to accept from registries.
    file_names: FilenamePolicy,
    /// The revoked keys that this run knows of.
    revocations: RevokedKeys,
    /// The signers of everything that this run installs or locks.
    signers: SeenSigners,
    keys: KeyArgs,
    variables: Vec<VariableArg>,
    ca_files: Vec<PathBuf>,
    client_identity: Option<ClientIdentity>,
    pub(crate) allowed_hosts: AllowedHosts,
    is_recursive: bool,
    /// Directories that `--recursive` skips.
    pub(crate) excluded: Vec<DirPattern>,
    pub(crate) project: ProjectSettings,
    working_dir: PathBuf,
    pub(crate) checkout: Checkout,
    /// Whether CLI configuration in the checkout may say where a registry is.
    trusts_checkout: bool,
    pub(crate) remote_trees: RemoteTrees,
}

/// The HTTP client, and the sources that use it.
pub(crate) struct Clients {
    http: Client,
    pub(crate) source: Box<dyn PackageSource>,
    /// Providers under development, with the directories of their plugins.
    pub(crate) dev_overrides: BTreeMap<ProviderAddr, PathBuf>,
    /// The tools' plugin cache, if configured.
    pub(crate) plugin_cache: Option<PluginCache>,
    pub(crate) modules: ModuleResolver,
    package_retry: RetryPolicy,
    expired_keys: ExpiredKeyPolicy,
    enforcement: GpgEnforcement,
    signers: SeenSigners,
}

impl<'e> Session<'e> {
    /// Resolves the options that several commands share.
    pub(crate) fn new(
        cli: &Cli,
        environment: &'e Environment,
        printer: Printer,
    ) -> Result<Self, Diagnostic> {
        let args = &cli.global;
        let working_dir = std::env::current_dir().map_err(|error| {
            ExitCode::Local.error("cannot determine the current directory").caused_by(&error)
        })?;
        let dir =
            args.chdir.as_ref().map_or_else(|| working_dir.clone(), |dir| working_dir.join(dir));
        if !dir.is_dir() {
            return Err(not_a_directory(&dir));
        }
        let explicit_tools = args.tool.map_or(&[][..], ToolName::tools);
        let explicit_tool = match explicit_tools.first() {
            Some(tool) => Some(*tool),
            None => tool_from_env(environment)?,
        };
        let second_tool = explicit_tools.get(1).copied();
        if second_tool.is_some() && !matches!(cli.command, Command::Mirror(_)) {
            return Err(ExitCode::Usage
                .error("`--tool both` works only with `mirror`")
                .hint("choose one: `--tool terraform` or `--tool tofu`"));
        }
        let project = if cli.command.uses_project_file() {
            ProjectSettings::read(args, environment, &dir, &working_dir)?
        } else {
            ProjectSettings::default()
        };
        let detect_tool =
            || ToolChoice::detect_on_machine(environment, home_dir(environment).as_deref());
        let default_tool = match explicit_tool {
            Some(tool) => ToolChoice::explicit(tool),
            None => project.tool().unwrap_or_else(detect_tool),
        };
        let shared = cli.command.shared_args();
        let excluded = match shared.excluded {
            [] => project.excluded(&dir),
            patterns => patterns.to_vec(),
        };
        let root = shared.root_module;
        let root = root.map_or_else(|| dir.clone(), |root| dir.join(root));
        let choice = default_tool.for_root_module(&root);
        let ca_files = args.ca_file.iter().map(|file| dir.join(file)).collect();
        let client_identity = client_identity(args, &dir);
        let checkout = Checkout::from_working_dirs(
            &[&dir, &working_dir, &root],
            home_dir(environment).as_deref(),
        );
        let cache = SessionCache::new(args, environment, &dir, &working_dir, &checkout);
        let variables = resolve_variables(cli, &dir)?;
        let totals = if let Command::Install(args) = &cli.command
            && args.addresses.is_empty()
        {
            SummaryFormat::Providers { since: Instant::now() }
        } else {
            SummaryFormat::Packages
        };
        let remote_trees = RemoteTrees::new(environment, choice.tool, &working_dir);
        Ok(Self {
            printer,
            totals,
            environment,
            dir,
            tool: choice.tool,
            chosen_by: choice.chosen_by,
            default_tool,
            second_tool,
            jobs: args.jobs.map_or(DEFAULT_JOBS, |jobs| jobs.get().min(MAX_JOBS)),
            explicit_jobs: args.jobs.map(NonZeroUsize::get),
            network_mode: if args.offline { NetworkMode::Offline } else { NetworkMode::Online },
            cache,
            cache_dirs: OnceLock::new(),
            retry_settings: RetrySettings::from_environment(environment),
            file_names: file_names(args, environment),
            revocations: RevokedKeys::default(),
            signers: SeenSigners::default(),
            keys: shared.keys,
            variables,
            ca_files,
            client_identity,
            allowed_hosts: args.allow_host.iter().cloned().collect(),
            is_recursive: shared.is_recursive,
            excluded,
            project,
            working_dir,
            checkout,
            trusts_checkout: true,
            remote_trees,
        })
    }

    /// Shows the progress of a run until it is dropped.
    pub(crate) fn reporter(&self) -> ProgressReporter {
        ProgressReporter::new(self.printer.clone(), self.tool)
    }

    /// Resolves the path of an argument relative to `--chdir`.
    pub(crate) fn resolve_path(&self, resolve_path: &Path) -> PathBuf {
        self.dir.join(resolve_path)
    }

    /// The tool of the command's root module, and what decided on it.
    pub(crate) fn tool_choice(&self) -> ToolChoice {
        ToolChoice { tool: self.tool, chosen_by: self.chosen_by }
    }

    /// The same context for another tool.
    pub(crate) fn with_tool(&self, choice: ToolChoice) -> Self {
        Self { tool: choice.tool, chosen_by: choice.chosen_by, ..self.clone() }
    }

    /// The same context with relative paths that start from `dir`.
    pub(crate) fn with_dir(&self, dir: &Path) -> Self {
        Self { dir: dir.to_owned(), ..self.clone() }
    }

    pub(crate) fn root_module(&self, dir: PathBuf, tool: ToolChoice) -> RootModule {
        let mut root = RootModule::new(dir, self.environment, tool);
        root.locks_dir.take_if(|dir| self.checkout.find_untrusted_symlink(dir).is_some());
        let home = home_dir(self.environment);
        let root = if self.is_recursive {
            root.with_search_root(&self.dir, home.as_deref())
        } else {
            root
        };
        root.with_denied_dirs(self.cache_dirs()).with_variables(self.variables.clone())
    }

    /// The package cache and the plugin caches, as far as they are in the checkout.
    pub(crate) fn cache_dirs(&self) -> &[PathBuf] {
        self.cache_dirs.get_or_init(|| {
            let plugins =
                Tool::ALL.into_iter().filter_map(|it| self.cli_config_for(it).plugin_cache_dir);
            let dirs =
                plugins.map(|dir| self.dir.join(dir)).chain(self.cache.dir().map(Path::to_owned));
            dirs.filter(|dir| self.checkout.contains(dir)).collect()
        })
    }

    /// Parses a provider address from an argument.
    pub(crate) fn parse_provider(&self, text: &str) -> Result<ProviderRequest, Diagnostic> {
        let request = ProviderRequest::parse(text, self.tool)?;
        self.warn_if_tool_is_assumed(request.addr.hostname());
        Ok(request)
    }

    /// Parses a module address from an argument.
    pub(crate) fn parse_module(&self, text: &str) -> Result<ModuleRequest, Diagnostic> {
        let request = ModuleRequest::parse(text, self.tool)?;
        self.warn_if_tool_is_assumed(request.addr.hostname());
        Ok(request)
    }

    pub(crate) fn warn_if_tool_is_assumed(&self, host: &Hostname) {
        if let Some(text) = self.tool_choice().default_tool_note(host) {
            tracing::warn!("{text}");
        }
    }

    /// Parses platforms. Without any, returns those of the project file, or else the current one.
    pub(crate) fn platforms(&self, texts: &[String]) -> Result<BTreeSet<Platform>, Diagnostic> {
        let from_project = self.project.platforms();
        if texts.is_empty() && !from_project.is_empty() {
            return Ok(from_project);
        }
        parse_platforms(texts)
    }

    /// The package cache, created if needed; `None` if that fails.
    pub(crate) fn writable_cache(&self) -> Option<PackageCache> {
        let cache = self.cache.open_or_create()?;
        Some(cache.with_signature_rules(self.revocations.clone(), self.enforcement()))
    }

    /// The package cache, if it exists.
    pub(crate) fn existing_cache(&self) -> Option<PackageCache> {
        let cache = self.cache.open_existing()?;
        Some(cache.with_signature_rules(self.revocations.clone(), self.enforcement()))
    }

    /// The same context for a check that believes nothing in the checkout (promise 3).
    pub(crate) fn with_untrusted_checkout(&self) -> Self {
        Self { trusts_checkout: false, ..self.clone() }
    }

    pub(crate) fn cli_config(&self) -> CliConfig {
        self.cli_config_for(self.tool)
    }

    fn cli_config_for(&self, tool: Tool) -> CliConfig {
        CliConfig::load(
            tool,
            self.environment,
            home_dir(self.environment).as_deref(),
            &self.working_dir,
        )
    }

    /// A client for requests that need no passwords.
    pub(crate) fn http_client(&self) -> Result<Client, Diagnostic> {
        self.build_http_client(Vec::new(), AccessRules::default())
    }

    fn build_http_client(
        &self,
        logins: Vec<BasicCredentials>,
        access: AccessRules,
    ) -> Result<Client, Diagnostic> {
        let variable = |name| self.environment.non_empty(name);
        let client = Client::new(ClientOptions {
            trust_store: TrustStore::new(
                variable(environment::SSL_CERT_FILE),
                variable(environment::SSL_CERT_DIR),
            ),
            ca_files: self.ca_files.clone(),
            client_identity: self.client_identity.clone(),
            netrc_credentials: logins,
            access: Arc::new(access),
            request_timeout: Some(self.retry_settings.registry_timeout),
            stall_timeout: self.retry_settings.stall_timeout,
            proxies: self.proxies(),
            is_offline: !self.is_online(),
            ..ClientOptions::default()
        });
        client
            .context("cannot set up the HTTP client")
            .map_err(|it| it.with_exit_code(ExitCode::Local))
    }

    /// As in Go, the upper-case variable has precedence, and an invalid value means no proxy.
    fn proxies(&self) -> Proxies {
        let variable = |name: &str| {
            let value = self.environment.non_empty(name);
            value.or_else(|| self.environment.non_empty(&name.to_lowercase()))
        };
        let proxy = |name| {
            let url = ProxyUrl::parse(variable(name)?);
            if url.is_none() {
                // The value may contain a password.
                tracing::warn!(
                    "ignoring `{name}`, which is not a URL such as `http://proxy.example.com:3128`"
                );
            }
            url
        };
        Proxies {
            https: proxy(environment::HTTPS_PROXY),
            http: proxy(environment::HTTP_PROXY),
            no_proxy: NoProxy::parse(variable(environment::NO_PROXY).unwrap_or_default()),
        }
    }

    pub(crate) fn discovery(
        &self,
        tool: Tool,
        http: &Client,
        config: &CliConfig,
        credentials: impl Into<Arc<Credentials>>,
    ) -> DiscoveryClient {
        DiscoveryClient::new(
            http.clone(),
            credentials.into(),
            config.hosts.clone(),
            tool,
            RetryPolicy::for_discovery(self.retry_settings.discovery_retries),
        )
    }

    /// Where the signers of providers are remembered. `named` is the user's list (`--keys`).
    pub(crate) fn signer_files(&self, keys_file: Option<&Path>) -> SignerFiles {
        let dir = user_data_dir(self.environment).filter(|dir| !self.checkout.contains(dir));
        SignerFiles {
            remembered: dir.map(|dir| KnownSignersFile::in_dir(&dir)),
            named: keys_file.map(|file| KnownSignersFile::new(self.resolve_path(file))),
        }
    }

    /// Remembers the signers and revocations that this run has seen.
    pub(crate) async fn save_signing_keys(&self) {
        let Some(file) = self.signer_files(None).remembered else {
            return;
        };
        let revoked = self.revocations.fingerprints();
        let has_revoked = !revoked.is_empty();
        if let Err(error) = self.signers.save(&file, revoked).await {
            let text = format!("cannot remember signing keys: {error}");
            if has_revoked {
                tracing::warn!("{text}");
            } else {
                // The home directory is often read-only in containers.
                tracing::info!("{text}");
            }
        }
    }

    /// The rules for checking the proofs in mirrors.
    pub(crate) fn trust_policy(
        &self,
        tool: Tool,
        files: &SignerFiles,
    ) -> Result<TrustPolicy, Diagnostic> {
        let read = |file: &Option<KnownSignersFile>| match file {
            Some(file) => file.read(),
            None => Ok(KnownSigners::default()),
        };
        Ok(TrustPolicy {
            names: self.file_names,
            remembered: read(&files.remembered)?,
            named: read(&files.named)?,
            cache: self.existing_cache(),
            expired_keys: self.expired_keys(tool),
            enforcement: self.enforcement(),
            ..TrustPolicy::default()
        })
    }

    pub(crate) fn is_online(&self) -> bool {
        self.network_mode == NetworkMode::Online
    }

    /// Reads the CLI configuration, and builds the client and the source of packages.
    pub(crate) fn clients(&self, from: SourceSelection<'_>) -> Result<Clients, Diagnostic> {
        self.clients_for_tool(self.tool, from)
    }

    /// Like [`Self::clients`], for files that leave this machine. `keys` is the file of `--keys`.
    pub(crate) fn clients_for_purpose(
        &self,
        purpose: DownloadPurpose,
        from: SourceSelection<'_>,
        keys: Option<&Path>,
    ) -> Result<Clients, Diagnostic> {
        self.build_clients(&self.package_sources_for(self.tool, from, purpose, keys)?, from)
    }

    /// Like [`Self::clients`], for another tool than that of `--chdir`.
    pub(crate) fn clients_for_tool(
        &self,
        tool: Tool,
        from: SourceSelection<'_>,
    ) -> Result<Clients, Diagnostic> {
        self.build_clients(
            &self.package_sources_for(tool, from, DownloadPurpose::LocalUse, None)?,
            from,
        )
    }

    fn build_clients(
        &self,
        sources: &PackageSources,
        from: SourceSelection<'_>,
    ) -> Result<Clients, Diagnostic> {
        // OpenTofu uses `.netrc` for modules, but for providers only to mirror them (facts/providers 2.9).
        let is_mirroring =
            matches!(from, SourceSelection::Registries | SourceSelection::Mirror(..));
        let uses_netrc = sources.tool == Tool::Terraform || is_mirroring;
        Ok(Clients {
            source: Box::new(PolicySource::new(sources.source(from)?, self.project.policy())),
            dev_overrides: sources.dev_overrides(),
            plugin_cache: self.plugin_cache(&sources.config, sources.tool),
            modules: self.module_origins(sources),
            http: if uses_netrc { sources.http.clone() } else { sources.http.without_netrc() },
            package_retry: RetryPolicy::new(self.retry_settings.package_retries),
            expired_keys: self.expired_keys(sources.tool),
            enforcement: self.enforcement(),
            signers: self.signers.clone(),
        })
    }

    fn git(&self, sources: &PackageSources) -> GitClient {
        let variable = |name| self.environment.non_empty(name);
        let proxies = environment::PROXIES.into_iter().filter_map(variable);
        let secrets = proxies.flat_map(secrets_in_address).chain(netrc_passwords(self.environment));
        let printer = self.printer.clone();
        GitClient {
            http: self.is_online().then(|| sources.http.clone()),
            working_dir: self.dir.clone(),
            home: home_dir(self.environment),
            ssh_command: variable(environment::GIT_SSH_COMMAND).map(str::to_owned),
            secrets: secrets.collect(),
            terminal: is_interactive()
                .then(|| PromptTerminal::new(move |show| printer.show_bars(show))),
            temp_dir: temp_dir(self.environment),
            stall_timeout: self.retry_settings.stall_timeout,
            ..GitClient::default()
        }
    }

    fn module_origins(&self, sources: &PackageSources) -> ModuleResolver {
        ModuleResolver {
            is_behind_mirror: sources.is_behind_mirror(),
            registry: sources.module_registry(),
            getter: ModuleFetcher {
                http: self.is_online().then(|| sources.http.clone()),
                oci: self.is_online().then(|| sources.remote_trees.registry(&sources.http)),
                retry: RetryPolicy::new(self.retry_settings.package_retries),
                tool: sources.tool,
                limits: ModuleLimits::default(),
                git: self.git(sources),
                environment: self.environment.clone(),
            },
            policy: self.project.policy(),
            version_cache: ModuleVersionCache::default(),
        }
    }

    /// Reads the CLI configuration, and builds everything that sources are made of.
    pub(crate) fn package_sources(
        &self,
        from: SourceSelection<'_>,
    ) -> Result<PackageSources, Diagnostic> {
        self.package_sources_for(self.tool, from, DownloadPurpose::LocalUse, None)
    }

    fn package_sources_for(
        &self,
        tool: Tool,
        from: SourceSelection<'_>,
        purpose: DownloadPurpose,
        keys: Option<&Path>,
    ) -> Result<PackageSources, Diagnostic> {
        let mut config = self.cli_config_for(tool);
        if !self.trusts_checkout {
            self.remove_checkout_host_blocks(&mut config);
        }
        for warning in &config.warnings {
            tracing::warn!("{warning}");
        }
        let needed = |it: &&UnsupportedSetting| self.is_online() && from.uses_setting(it.setting);
        for setting in config.unsupported.iter().filter(needed) {
            tracing::warn!("{setting} is not supported yet");
        }
        let credentials = CredentialsPaths::new(self).credentials(self.environment, &config);
        let with_token =
            credentials.hosts().filter(|host| credentials.configured_token(host).is_some());
        let access = AccessRules::new(purpose, self.allowed_hosts.clone());
        let access = access.with_tokens(with_token.map(|host| host.url("/")));
        let http = self.build_http_client(self.netrc_logins(), access)?;
        let rules = self.trust_policy(tool, &self.signer_files(keys))?.prefer_explicit_keys();
        // The mirror that is filled judges the providers in that file.
        let rules = TrustPolicy { named: KnownSigners::default(), ..rules };
        self.revocations.extend(rules.remembered.revoked().cloned());
        let (environment, working_dir) = (self.environment, &self.working_dir);
        let credentials = Arc::new(credentials);
        let discovery = self.discovery(tool, &http, &config, Arc::clone(&credentials));
        Ok(PackageSources {
            discovery: Arc::new(discovery),
            credentials,
            http,
            retry: RetryPolicy::new(self.retry_settings.registry_retries),
            tool,
            enforcement: self.enforcement(),
            revocations: self.revocations.clone(),
            rules: Arc::new(rules),
            network_mode: self.network_mode,
            dir: self.dir.clone(),
            remote_trees: self.remote_trees.clone(),
            checkout: self.checkout.clone(),
            plugin_dirs: plugin_dirs(environment),
            implied_dirs: PackageSources::implied_dirs(&config, tool, environment, working_dir),
            config,
        })
    }

    fn remove_checkout_host_blocks(&self, config: &mut CliConfig) {
        config.hosts.retain(|host, block| {
            let is_in_checkout = self.checkout.contains(&self.working_dir.join(&block.location.file));
            if is_in_checkout {
                tracing::warn!(
                    "ignoring the `host` block for `{host}` ({}), because a pull request could change it; move the file out of the checkout",
                    block.location
                );
            }
            !is_in_checkout
        });
    }

    fn enforcement(&self) -> GpgEnforcement {
        let variable = environment::OPENTOFU_ENFORCE_GPG_VALIDATION;
        match self.environment.get(variable) {
            Some("true") => GpgEnforcement::Strict,
            Some(_) | None => GpgEnforcement::Lenient,
        }
    }

    /// The user's choice, or else the tool's default.
    fn expired_keys(&self, tool: Tool) -> ExpiredKeyPolicy {
        let variable = environment::OPENTOFU_ENFORCE_GPG_EXPIRATION;
        let is_enforced = self.environment.get(variable) == Some("true");
        self.keys.expired_keys_or(ExpiredKeyPolicy::for_tool(tool, is_enforced))
    }

    /// A relative path starts from `--chdir`, as with the tools.
    fn plugin_cache(&self, config: &CliConfig, tool: Tool) -> Option<PluginCache> {
        let unlocked = if config.plugin_cache_may_break_dependency_lock_file {
            UnlockedEntryPolicy::Accept
        } else {
            UnlockedEntryPolicy::Reject
        };
        // Removes redundant components, because links will contain the path.
        let dir: PathBuf = self.dir.join(config.plugin_cache_dir.as_ref()?).components().collect();
        // Behind a link in the repository, entries are read but not written (promise 2).
        let root =
            self.checkout.find_untrusted_symlink(&dir).and_then(Path::parent).unwrap_or(&dir);
        Some(PluginCache::new(RootedPath::new(root).join_descendant(&dir), tool, unlocked))
    }
}

impl Session<'_> {
    /// The logins in `.netrc`.
    fn netrc_logins(&self) -> Vec<BasicCredentials> {
        let entries = read_netrc(self.environment).unwrap_or_else(|error| {
            tracing::warn!("not using passwords: {error}");
            Vec::new()
        });
        entries.into_iter().map(login_from_netrc).collect()
    }
}

fn login_from_netrc(entry: NetrcEntry) -> BasicCredentials {
    BasicCredentials { host: entry.machine, username: entry.login, password: entry.password }
}

impl Clients {
    /// A root module that gets its packages from here. `name` is its name in reports.
    pub(crate) fn attach_sources(
        &self,
        name: Option<String>,
        module: RootModule,
    ) -> RootContext<'_> {
        RootContext {
            name,
            module,
            source: &*self.source,
            module_resolver: &self.modules,
            dev_overrides: &self.dev_overrides,
            plugin_cache: self.plugin_cache.as_ref(),
        }
    }

    /// Fetches packages, and accepts the signatures that the source's rules accept.
    pub(crate) fn fetcher<'r>(
        &'r self,
        reporter: &'r dyn Reporter,
        cache: Option<&'r PackageCache>,
    ) -> ProviderFetcher<'r> {
        ProviderFetcher {
            http: &self.http,
            retry: self.package_retry,
            signatures: SignaturePolicy::SourceDefault,
            expired_keys: self.expired_keys,
            cache,
            reporter,
            sizes: PackageSizes::default(),
            enforcement: self.enforcement,
            signers: self.signers.clone(),
        }
    }
}

fn file_names(args: &GlobalArgs, environment: &Environment) -> FilenamePolicy {
    let variable = environment.non_empty(environment::PROVENDER_TRUST_FILENAMES);
    if args.trust_filenames || matches!(variable, Some("1" | "true")) {
        FilenamePolicy::Any
    } else {
        FilenamePolicy::MustMatch
    }
}

/// The values from `--var` and `--var-file`, with paths relative to `dir`.
fn resolve_variables(cli: &Cli, dir: &Path) -> Result<Vec<VariableArg>, Diagnostic> {
    let resolve_path = |variable: &VariableArg| match variable {
        VariableArg::File(file) => {
            let file = dir.join(file);
            if file.is_dir() || !file.exists() {
                let error = format!("`{}` is not a file", file.display());
                return Err(ExitCode::Local.error(error));
            }
            Ok(VariableArg::File(file))
        }
        VariableArg::Value { .. } => Ok(variable.clone()),
    };
    cli.command.shared_args().variables.iter().map(resolve_path).collect()
}

/// The client certificate and its key. Clap ensures that both or neither are given.
fn client_identity(args: &GlobalArgs, dir: &Path) -> Option<ClientIdentity> {
    Some(ClientIdentity {
        certificate: dir.join(args.client_cert.as_ref()?),
        key: dir.join(args.client_key.as_ref()?),
    })
}

/// Parses platforms. Without any, returns the current one.
pub(crate) fn parse_platforms(texts: &[String]) -> Result<BTreeSet<Platform>, Diagnostic> {
    if texts.is_empty() {
        return Ok(BTreeSet::from([Platform::current()]));
    }
    Ok(texts.iter().map(|text| Platform::parse_argument(text)).collect::<Result<_, _>>()?)
}

fn tool_from_env(environment: &Environment) -> Result<Option<Tool>, Diagnostic> {
    let text = environment.non_empty(environment::PROVENDER_TOOL);
    text.map(str::parse::<Tool>)
        .transpose()
        .context("invalid value in the environment variable `PROVENDER_TOOL`")
}

/// The error for an argument that has to name a directory.
pub(crate) fn not_a_directory(path: &Path) -> Diagnostic {
    ExitCode::Local.error(format!("`{}` is not a directory", path.display()))
}
