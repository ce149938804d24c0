//! Resolves the arguments and the environment, once, into what the use cases need.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use crate::address::{DirPattern, Hostname, Platform, ProviderAddr, Tool};
use crate::auth::Credentials;
use crate::commands::auth_parts::CredentialsPlaces;
use crate::commands::cache_of_run::CacheOfRun;
use crate::commands::global::ToolName;
use crate::commands::mirror_place::RemoteTrees;
use crate::commands::package_sources::{NetworkUse, PackageSources, PackagesFrom};
use crate::commands::project::Project;
use crate::commands::{Cli, Command, GlobalArgs, KeyArgs};
use crate::config::cli_config::NotHonoured;
use crate::config::{
    Checkout, ChosenBy, CliConfig, Environment, GivenVariable, ModuleRequest, NetrcEntry, Patience,
    ProviderRequest, RootModule, ToolChoice, environment, home_dir, netrc_passwords, plugin_dirs,
    read_netrc, temp_dir, user_data_dir,
};
use crate::disk::RootedPath;
use crate::document::{FileNames, KnownSigners};
use crate::failure::{Diagnostic, ExitCode, ResultExt};
use crate::http::{
    AccessRules, AllowedHosts, Client, ClientIdentity, ClientOptions, Login, NoProxy, Proxies,
    ProxyUrl, Purpose, RetryPolicy, TrustStore,
};
use crate::ops::{
    Fetcher, ModuleOrigins, OfferedModules, PackageSizes, Reporter, SeenSigners, SignaturePolicy,
    SignerFiles, SourcedRoot,
};
use crate::package::{Enforcement, ExpiredKeys, ModuleLimits, Revocations};
use crate::registry::DiscoveryClient;
use crate::source::{GitProgram, ModuleGetter, RuledSource, Source, Terminal, secrets_in_address};
use crate::store::{PackageCache, PluginCache, ProofRules, SignerFile, UnlockedEntries};
use crate::ui::{Printer, ProgressReporter, Totals, is_interactive};

const DEFAULT_JOBS: usize = 24;
/// More would only exhaust open files.
const MOST_JOBS: usize = 1000;

/// What every command works with.
#[derive(Clone)]
pub(super) struct Context<'e> {
    pub(super) printer: Printer,
    /// What the command's summary counts.
    pub(super) totals: Totals,
    pub(super) environment: &'e Environment,
    /// Base of the relative paths in arguments, and the directory of the root module.
    pub(super) dir: PathBuf,
    pub(super) tool: Tool,
    chosen_by: ChosenBy,
    /// The tool for root modules that do not indicate one.
    pub(super) usual_tool: ToolChoice,
    /// The second tool of `--tool both`.
    pub(super) second_tool: Option<Tool>,
    pub(super) jobs: usize,
    /// `--jobs`, if given.
    pub(super) jobs_named: Option<usize>,
    network_use: NetworkUse,
    pub(super) cache: CacheOfRun,
    cache_dirs: OnceLock<Vec<PathBuf>>,
    patience: Patience,
    /// Which archive names to accept from registries.
    names: FileNames,
    /// The revoked keys that this run knows of.
    revocations: Revocations,
    /// The signers of everything that this run installs or locks.
    signers: SeenSigners,
    keys: KeyArgs,
    variables: Vec<GivenVariable>,
    ca_files: Vec<PathBuf>,
    client_identity: Option<ClientIdentity>,
    pub(super) allowed_hosts: AllowedHosts,
    is_recursive: bool,
    /// Directories that `--recursive` skips.
    pub(super) excluded: Vec<DirPattern>,
    pub(super) project: Project,
    started_in: PathBuf,
    pub(super) checkout: Checkout,
    /// Whether CLI configuration in the checkout may say where a registry is.
    trusts_checkout: bool,
    pub(super) trees: RemoteTrees,
}

/// The HTTP client, and the sources that use it.
pub(super) struct Network {
    http: Client,
    pub(super) source: Box<dyn Source>,
    /// Providers under development, with the directories of their plugins.
    pub(super) dev_overrides: BTreeMap<ProviderAddr, PathBuf>,
    /// The tools' plugin cache, if configured.
    pub(super) plugin_cache: Option<PluginCache>,
    pub(super) modules: ModuleOrigins,
    package_retry: RetryPolicy,
    expired_keys: ExpiredKeys,
    enforcement: Enforcement,
    signers: SeenSigners,
}

impl<'e> Context<'e> {
    /// Resolves the options that several commands share.
    pub(super) fn new(
        cli: &Cli,
        environment: &'e Environment,
        printer: Printer,
    ) -> Result<Self, Diagnostic> {
        let args = &cli.global;
        let started_in = std::env::current_dir().map_err(|error| {
            ExitCode::Local.error("cannot determine the current directory").caused_by(&error)
        })?;
        let dir =
            args.chdir.as_ref().map_or_else(|| started_in.clone(), |dir| started_in.join(dir));
        if !dir.is_dir() {
            return Err(not_a_directory(&dir));
        }
        let named_tools = args.tool.map_or(&[][..], ToolName::tools);
        let named_tool = match named_tools.first() {
            Some(tool) => Some(*tool),
            None => tool_of_environment(environment)?,
        };
        let second_tool = named_tools.get(1).copied();
        if second_tool.is_some() && !matches!(cli.command, Command::Mirror(_)) {
            return Err(ExitCode::Usage
                .error("`--tool both` works only with `mirror`")
                .hint("choose one: `--tool terraform` or `--tool tofu`"));
        }
        let project = if cli.command.has_project() {
            Project::read(args, environment, &dir, &started_in)?
        } else {
            Project::default()
        };
        let of_machine = || ToolChoice::of_machine(environment, home_dir(environment).as_deref());
        let usual_tool = match named_tool {
            Some(tool) => ToolChoice::named(tool),
            None => project.tool().unwrap_or_else(of_machine),
        };
        let shared = cli.command.shared();
        let excluded = match shared.excluded {
            [] => project.excluded(&dir),
            given => given.to_vec(),
        };
        let root = shared.root_module;
        let root = root.map_or_else(|| dir.clone(), |root| dir.join(root));
        let choice = usual_tool.in_root_module(&root);
        let ca_files = args.ca_file.iter().map(|file| dir.join(file)).collect();
        let client_identity = client_identity(args, &dir);
        let checkout =
            Checkout::around(&[&dir, &started_in, &root], home_dir(environment).as_deref());
        let cache = CacheOfRun::new(args, environment, &dir, &started_in, &checkout);
        let variables = variables(cli, &dir)?;
        let totals = if let Command::Install(args) = &cli.command
            && args.addresses.is_empty()
        {
            Totals::Providers { since: Instant::now() }
        } else {
            Totals::Packages
        };
        let trees = RemoteTrees::new(environment, choice.tool, &started_in);
        Ok(Self {
            printer,
            totals,
            environment,
            dir,
            tool: choice.tool,
            chosen_by: choice.by,
            usual_tool,
            second_tool,
            jobs: args.jobs.map_or(DEFAULT_JOBS, |jobs| jobs.get().min(MOST_JOBS)),
            jobs_named: args.jobs.map(NonZeroUsize::get),
            network_use: if args.offline { NetworkUse::Offline } else { NetworkUse::Online },
            cache,
            cache_dirs: OnceLock::new(),
            patience: Patience::from_environment(environment),
            names: file_names(args, environment),
            revocations: Revocations::default(),
            signers: SeenSigners::default(),
            keys: shared.keys,
            variables,
            ca_files,
            client_identity,
            allowed_hosts: args.allow_host.iter().cloned().collect(),
            is_recursive: shared.is_recursive,
            excluded,
            project,
            started_in,
            checkout,
            trusts_checkout: true,
            trees,
        })
    }

    /// Shows the progress of a run until it is dropped.
    pub(super) fn reporter(&self) -> ProgressReporter {
        ProgressReporter::new(self.printer.clone(), self.tool)
    }

    /// Resolves the path of an argument relative to `--chdir`.
    pub(super) fn path(&self, path: &Path) -> PathBuf {
        self.dir.join(path)
    }

    /// The tool of the command's root module, and what decided on it.
    pub(super) fn choice(&self) -> ToolChoice {
        ToolChoice { tool: self.tool, by: self.chosen_by }
    }

    /// The same context for another tool.
    pub(super) fn of_tool(&self, choice: ToolChoice) -> Self {
        Self { tool: choice.tool, chosen_by: choice.by, ..self.clone() }
    }

    /// The same context with relative paths that start from `dir`.
    pub(super) fn in_dir(&self, dir: &Path) -> Self {
        Self { dir: dir.to_owned(), ..self.clone() }
    }

    pub(super) fn root_module(&self, dir: PathBuf, tool: ToolChoice) -> RootModule {
        let mut root = RootModule::new(dir, self.environment, tool);
        root.locks_dir.take_if(|dir| self.checkout.link_on_way_to(dir).is_some());
        let home = home_dir(self.environment);
        let root = if self.is_recursive { root.below(&self.dir, home.as_deref()) } else { root };
        root.without(self.cache_dirs()).with_variables(self.variables.clone())
    }

    /// The package cache and the plugin caches, as far as they are in the checkout.
    pub(super) fn cache_dirs(&self) -> &[PathBuf] {
        self.cache_dirs.get_or_init(|| {
            let plugins =
                Tool::ALL.into_iter().filter_map(|it| self.cli_config_of(it).plugin_cache_dir);
            let dirs =
                plugins.map(|dir| self.dir.join(dir)).chain(self.cache.dir().map(Path::to_owned));
            dirs.filter(|dir| self.checkout.contains(dir)).collect()
        })
    }

    /// Parses a provider address from an argument.
    pub(super) fn provider(&self, text: &str) -> Result<ProviderRequest, Diagnostic> {
        let request = ProviderRequest::parse(text, self.tool)?;
        self.warn_of_assumption(request.addr.hostname());
        Ok(request)
    }

    /// Parses a module address from an argument.
    pub(super) fn module(&self, text: &str) -> Result<ModuleRequest, Diagnostic> {
        let request = ModuleRequest::parse(text, self.tool)?;
        self.warn_of_assumption(request.addr.hostname());
        Ok(request)
    }

    pub(super) fn warn_of_assumption(&self, host: &Hostname) {
        if let Some(text) = self.choice().assumption(host) {
            tracing::warn!("{text}");
        }
    }

    /// Parses platforms. Without any, returns those of the project file, or else the current one.
    pub(super) fn platforms(&self, texts: &[String]) -> Result<BTreeSet<Platform>, Diagnostic> {
        let of_project = self.project.platforms();
        if texts.is_empty() && !of_project.is_empty() {
            return Ok(of_project);
        }
        platforms(texts)
    }

    /// The package cache, created if needed; `None` if that fails.
    pub(super) fn cache_to_fill(&self) -> Option<PackageCache> {
        let cache = self.cache.to_fill()?;
        Some(cache.judged_by(self.revocations.clone(), self.enforcement()))
    }

    /// The package cache, if it exists.
    pub(super) fn cache_to_read(&self) -> Option<PackageCache> {
        let cache = self.cache.existing()?;
        Some(cache.judged_by(self.revocations.clone(), self.enforcement()))
    }

    /// The same context for a check that believes nothing in the checkout (promise 3).
    pub(super) fn distrusting_checkout(&self) -> Self {
        Self { trusts_checkout: false, ..self.clone() }
    }

    pub(super) fn cli_config(&self) -> CliConfig {
        self.cli_config_of(self.tool)
    }

    fn cli_config_of(&self, tool: Tool) -> CliConfig {
        CliConfig::load(
            tool,
            self.environment,
            home_dir(self.environment).as_deref(),
            &self.started_in,
        )
    }

    /// A client for requests that need no passwords.
    pub(super) fn http(&self) -> Result<Client, Diagnostic> {
        self.http_with(Vec::new(), AccessRules::default())
    }

    fn http_with(&self, logins: Vec<Login>, access: AccessRules) -> Result<Client, Diagnostic> {
        let variable = |name| self.environment.non_empty(name);
        let client = Client::new(ClientOptions {
            trust_store: TrustStore::new(
                variable(environment::SSL_CERT_FILE),
                variable(environment::SSL_CERT_DIR),
            ),
            ca_files: self.ca_files.clone(),
            client_identity: self.client_identity.clone(),
            logins,
            access: Arc::new(access),
            request_timeout: Some(self.patience.registry_timeout),
            stall_timeout: self.patience.stall_timeout,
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
            exceptions: NoProxy::parse(variable(environment::NO_PROXY).unwrap_or_default()),
        }
    }

    pub(super) fn discovery(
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
            RetryPolicy::of_discovery(self.patience.discovery_retries),
        )
    }

    /// Where the signers of providers are remembered. `named` is the user's list (`--keys`).
    pub(super) fn signer_files(&self, named: Option<&Path>) -> SignerFiles {
        let dir = user_data_dir(self.environment).filter(|dir| !self.checkout.contains(dir));
        SignerFiles {
            remembered: dir.map(|dir| SignerFile::in_dir(&dir)),
            named: named.map(|file| SignerFile::new(self.path(file))),
        }
    }

    /// Remembers the signers and revocations that this run has seen.
    pub(super) async fn remember_keys(&self) {
        let Some(file) = self.signer_files(None).remembered else {
            return;
        };
        let revoked = self.revocations.all();
        let has_revoked = !revoked.is_empty();
        if let Err(error) = self.signers.remember(&file, revoked).await {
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
    pub(super) fn proof_rules(
        &self,
        tool: Tool,
        files: &SignerFiles,
    ) -> Result<ProofRules, Diagnostic> {
        let read = |file: &Option<SignerFile>| match file {
            Some(file) => file.read(),
            None => Ok(KnownSigners::default()),
        };
        Ok(ProofRules {
            names: self.names,
            remembered: read(&files.remembered)?,
            named: read(&files.named)?,
            cache: self.cache_to_read(),
            expired_keys: self.expired_keys(tool),
            enforcement: self.enforcement(),
            ..ProofRules::default()
        })
    }

    pub(super) fn is_online(&self) -> bool {
        self.network_use == NetworkUse::Online
    }

    /// Reads the CLI configuration, and builds the client and the source of packages.
    pub(super) fn network(&self, from: PackagesFrom<'_>) -> Result<Network, Diagnostic> {
        self.network_of(self.tool, from)
    }

    /// Like [`Self::network`], for files that leave this machine. `keys` is the file of `--keys`.
    pub(super) fn network_for(
        &self,
        purpose: Purpose,
        from: PackagesFrom<'_>,
        keys: Option<&Path>,
    ) -> Result<Network, Diagnostic> {
        self.network_from(&self.package_sources_for(self.tool, from, purpose, keys)?, from)
    }

    /// Like [`Self::network`], for another tool than that of `--chdir`.
    pub(super) fn network_of(
        &self,
        tool: Tool,
        from: PackagesFrom<'_>,
    ) -> Result<Network, Diagnostic> {
        self.network_from(&self.package_sources_for(tool, from, Purpose::Own, None)?, from)
    }

    fn network_from(
        &self,
        sources: &PackageSources,
        from: PackagesFrom<'_>,
    ) -> Result<Network, Diagnostic> {
        // OpenTofu uses `.netrc` for modules, but for providers only to mirror them (facts/providers 2.9).
        let is_mirroring = matches!(from, PackagesFrom::Registries | PackagesFrom::Mirror(..));
        let uses_netrc = sources.tool == Tool::Terraform || is_mirroring;
        Ok(Network {
            source: Box::new(RuledSource::new(sources.source(from)?, self.project.policy())),
            dev_overrides: sources.dev_overrides(),
            plugin_cache: self.plugin_cache(&sources.config, sources.tool),
            modules: self.module_origins(sources),
            http: if uses_netrc { sources.http.clone() } else { sources.http.without_logins() },
            package_retry: RetryPolicy::of(self.patience.package_retries),
            expired_keys: self.expired_keys(sources.tool),
            enforcement: self.enforcement(),
            signers: self.signers.clone(),
        })
    }

    fn git(&self, sources: &PackageSources) -> GitProgram {
        let variable = |name| self.environment.non_empty(name);
        let proxies = environment::PROXIES.into_iter().filter_map(variable);
        let secrets = proxies.flat_map(secrets_in_address).chain(netrc_passwords(self.environment));
        let printer = self.printer.clone();
        GitProgram {
            http: self.is_online().then(|| sources.http.clone()),
            working_dir: self.dir.clone(),
            home: home_dir(self.environment),
            ssh_command: variable(environment::GIT_SSH_COMMAND).map(str::to_owned),
            secrets: secrets.collect(),
            terminal: is_interactive().then(|| Terminal::new(move |show| printer.show_bars(show))),
            temporary: temp_dir(self.environment),
            silence: self.patience.stall_timeout,
            ..GitProgram::default()
        }
    }

    fn module_origins(&self, sources: &PackageSources) -> ModuleOrigins {
        ModuleOrigins {
            is_behind_mirror: sources.is_behind_mirror(),
            registry: sources.module_registry(),
            getter: ModuleGetter {
                http: self.is_online().then(|| sources.http.clone()),
                oci: self.is_online().then(|| sources.trees.registry(&sources.http)),
                retry: RetryPolicy::of(self.patience.package_retries),
                tool: sources.tool,
                limits: ModuleLimits::default(),
                git: self.git(sources),
                environment: self.environment.clone(),
            },
            policy: self.project.policy(),
            offered: OfferedModules::default(),
        }
    }

    /// Reads the CLI configuration, and builds everything that sources are made of.
    pub(super) fn package_sources(
        &self,
        from: PackagesFrom<'_>,
    ) -> Result<PackageSources, Diagnostic> {
        self.package_sources_for(self.tool, from, Purpose::Own, None)
    }

    fn package_sources_for(
        &self,
        tool: Tool,
        from: PackagesFrom<'_>,
        purpose: Purpose,
        keys: Option<&Path>,
    ) -> Result<PackageSources, Diagnostic> {
        let mut config = self.cli_config_of(tool);
        if !self.trusts_checkout {
            self.drop_hosts_of_checkout(&mut config);
        }
        for warning in &config.warnings {
            tracing::warn!("{warning}");
        }
        let needed = |it: &&NotHonoured| self.is_online() && from.needs(it.setting);
        for setting in config.not_honoured.iter().filter(needed) {
            tracing::warn!("{setting} is not supported yet");
        }
        let credentials = CredentialsPlaces::of(self).credentials(self.environment, &config);
        let with_token = credentials.hosts().filter(|host| credentials.configured(host).is_some());
        let access = AccessRules::new(purpose, self.allowed_hosts.clone());
        let access = access.with_tokens(with_token.map(|host| host.url("/")));
        let http = self.http_with(self.logins(), access)?;
        let rules = self.proof_rules(tool, &self.signer_files(keys))?.with_named_alone();
        // The mirror that is filled judges the providers in that file.
        let rules = ProofRules { named: KnownSigners::default(), ..rules };
        self.revocations.extend(rules.remembered.revoked().cloned());
        let (environment, started_in) = (self.environment, &self.started_in);
        let credentials = Arc::new(credentials);
        let discovery = self.discovery(tool, &http, &config, Arc::clone(&credentials));
        Ok(PackageSources {
            discovery: Arc::new(discovery),
            credentials,
            http,
            retry: RetryPolicy::of(self.patience.registry_retries),
            tool,
            enforcement: self.enforcement(),
            revocations: self.revocations.clone(),
            rules: Arc::new(rules),
            network_use: self.network_use,
            dir: self.dir.clone(),
            trees: self.trees.clone(),
            checkout: self.checkout.clone(),
            plugin_dirs: plugin_dirs(environment),
            implied_dirs: PackageSources::implied_dirs(&config, tool, environment, started_in),
            config,
        })
    }

    fn drop_hosts_of_checkout(&self, config: &mut CliConfig) {
        config.hosts.retain(|host, block| {
            let is_in_checkout = self.checkout.contains(&self.started_in.join(&block.place.file));
            if is_in_checkout {
                tracing::warn!(
                    "ignoring the `host` block for `{host}` ({}), because a pull request could change it; move the file out of the checkout",
                    block.place
                );
            }
            !is_in_checkout
        });
    }

    fn enforcement(&self) -> Enforcement {
        let variable = environment::OPENTOFU_ENFORCE_GPG_VALIDATION;
        match self.environment.get(variable) {
            Some("true") => Enforcement::Strict,
            Some(_) | None => Enforcement::Usual,
        }
    }

    /// The user's choice, or else the tool's default.
    fn expired_keys(&self, tool: Tool) -> ExpiredKeys {
        let variable = environment::OPENTOFU_ENFORCE_GPG_EXPIRATION;
        let is_enforced = self.environment.get(variable) == Some("true");
        self.keys.or(ExpiredKeys::of(tool, is_enforced))
    }

    /// A relative path starts from `--chdir`, as with the tools.
    fn plugin_cache(&self, config: &CliConfig, tool: Tool) -> Option<PluginCache> {
        let unlocked = if config.plugin_cache_may_break_dependency_lock_file {
            UnlockedEntries::Accepted
        } else {
            UnlockedEntries::Refused
        };
        // Removes redundant components, because links will contain the path.
        let dir: PathBuf = self.dir.join(config.plugin_cache_dir.as_ref()?).components().collect();
        // Behind a link in the repository, entries are read but not written (promise 2).
        let root = self.checkout.link_on_way_to(&dir).and_then(Path::parent).unwrap_or(&dir);
        Some(PluginCache::new(RootedPath::new(root).at(&dir), tool, unlocked))
    }
}

impl Context<'_> {
    /// The logins in `.netrc`.
    fn logins(&self) -> Vec<Login> {
        let entries = read_netrc(self.environment).unwrap_or_else(|error| {
            tracing::warn!("not using passwords: {error}");
            Vec::new()
        });
        entries.into_iter().map(login).collect()
    }
}

fn login(entry: NetrcEntry) -> Login {
    Login { place: entry.machine, name: entry.login, password: entry.password }
}

impl Network {
    /// A root module that gets its packages from here. `name` is its name in reports.
    pub(super) fn sourced(&self, name: Option<String>, module: RootModule) -> SourcedRoot<'_> {
        SourcedRoot {
            name,
            module,
            source: &*self.source,
            modules: &self.modules,
            overridden: &self.dev_overrides,
            plugin_cache: self.plugin_cache.as_ref(),
        }
    }

    /// Fetches packages, and accepts the signatures that the source's rules accept.
    pub(super) fn fetcher<'r>(
        &'r self,
        reporter: &'r dyn Reporter,
        cache: Option<&'r PackageCache>,
    ) -> Fetcher<'r> {
        Fetcher {
            http: &self.http,
            retry: self.package_retry,
            signatures: SignaturePolicy::AsTheSourceRequires,
            expired_keys: self.expired_keys,
            cache,
            reporter,
            sizes: PackageSizes::default(),
            enforcement: self.enforcement,
            signers: self.signers.clone(),
        }
    }
}

fn file_names(args: &GlobalArgs, environment: &Environment) -> FileNames {
    let variable = environment.non_empty(environment::PROVENDER_TRUST_FILENAMES);
    if args.trust_filenames || matches!(variable, Some("1" | "true")) {
        FileNames::Any
    } else {
        FileNames::OfPackage
    }
}

/// The values from `--var` and `--var-file`, with paths relative to `dir`.
fn variables(cli: &Cli, dir: &Path) -> Result<Vec<GivenVariable>, Diagnostic> {
    let located = |given: &GivenVariable| match given {
        GivenVariable::File(file) => {
            let file = dir.join(file);
            if file.is_dir() || !file.exists() {
                let error = format!("`{}` is not a file", file.display());
                return Err(ExitCode::Local.error(error));
            }
            Ok(GivenVariable::File(file))
        }
        GivenVariable::Value { .. } => Ok(given.clone()),
    };
    cli.command.shared().variables.iter().map(located).collect()
}

/// The client certificate and its key. Clap ensures that both or neither are given.
fn client_identity(args: &GlobalArgs, dir: &Path) -> Option<ClientIdentity> {
    Some(ClientIdentity {
        certificate: dir.join(args.client_cert.as_ref()?),
        key: dir.join(args.client_key.as_ref()?),
    })
}

/// Parses platforms. Without any, returns the current one.
pub(super) fn platforms(texts: &[String]) -> Result<BTreeSet<Platform>, Diagnostic> {
    if texts.is_empty() {
        return Ok(BTreeSet::from([Platform::current()]));
    }
    Ok(texts.iter().map(|text| Platform::of_argument(text)).collect::<Result<_, _>>()?)
}

fn tool_of_environment(environment: &Environment) -> Result<Option<Tool>, Diagnostic> {
    let text = environment.non_empty(environment::PROVENDER_TOOL);
    text.map(str::parse::<Tool>)
        .transpose()
        .context("invalid value in the environment variable `PROVENDER_TOOL`")
}

/// The error for an argument that has to name a directory.
pub(super) fn not_a_directory(path: &Path) -> Diagnostic {
    ExitCode::Local.error(format!("`{}` is not a directory", path.display()))
}
