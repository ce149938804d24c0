//! `Session`: the options, environment and project file of a run, resolved once.

use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use crate::address::{DirPattern, Hostname, ModuleRequest, Platform, ProviderRequest, Tool};
use crate::cli::args::{GlobalArgs, KeyArgs, ToolName, not_a_directory};
use crate::cli::output::{Abbreviations, Printer, ProgressReporter, SummaryFormat};
use crate::cli::session::cache::SessionCache;
use crate::cli::session::command_options::CommandOptions;
use crate::cli::session::package_sources::NetworkMode;
use crate::cli::session::project_file::ProjectSettings;
use crate::cli::session::remote_mirrors::RemoteMirrors;
use crate::configuration::{ChosenBy, RootModule, ToolChoice, UnitEnvironment, VariableArg};
use crate::diagnostic::{Diagnostic, ExitCode, ResultExt};
use crate::http::{AllowedHosts, ClientIdentity};
use crate::provider::SeenSigners;
use crate::settings::{Checkout, CliConfig, Environment, RetrySettings, environment, home_dir};
use crate::signature::{FilenamePolicy, RevokedKeys};

const DEFAULT_JOBS: usize = 24;
/// More would only exhaust open files.
const MAX_JOBS: usize = 1000;

/// The settings of one run, and the factory for its clients, caches and mirrors.
#[derive(Clone)]
pub(crate) struct Session<'e> {
    pub(crate) printer: Printer,
    /// What the command's summary counts.
    pub(crate) summary_format: SummaryFormat,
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
    pub(super) network_mode: NetworkMode,
    pub(crate) cache: SessionCache,
    cache_dirs: OnceLock<Vec<PathBuf>>,
    pub(super) retry_settings: RetrySettings,
    /// Which archive names to accept from registries.
    pub(super) file_names: FilenamePolicy,
    /// The revoked keys that this run knows of.
    pub(super) revocations: RevokedKeys,
    /// The signers of everything that this run installs or locks.
    pub(super) signers: SeenSigners,
    pub(super) keys: KeyArgs,
    variables: Vec<VariableArg>,
    pub(crate) unit_environment: UnitEnvironment,
    pub(super) ca_files: Vec<PathBuf>,
    pub(super) client_identity: Option<ClientIdentity>,
    pub(crate) allowed_hosts: AllowedHosts,
    is_recursive: bool,
    /// Directories that `--recursive` skips.
    pub(crate) excluded: Vec<DirPattern>,
    pub(crate) project: ProjectSettings,
    pub(crate) working_dir: PathBuf,
    pub(crate) checkout: Checkout,
    /// Whether `host` blocks in CLI configuration files inside the checkout apply.
    pub(super) trusts_checkout: bool,
    pub(crate) remote_mirrors: RemoteMirrors,
}

impl<'e> Session<'e> {
    /// Resolves the options and reads the project file. Fails if `--chdir` is not a directory, a
    /// `--var-file` is missing, or the project file or a `PROVENDER_*` variable is invalid.
    pub(crate) fn new(
        args: &GlobalArgs,
        options: &CommandOptions<'_>,
        environment: &'e Environment,
        printer: Printer,
    ) -> Result<Self, Diagnostic> {
        let working_dir = std::env::current_dir().map_err(|error| {
            ExitCode::Local.error("cannot determine the current directory").caused_by(&error)
        })?;
        let dir =
            args.chdir.as_ref().map_or_else(|| working_dir.clone(), |dir| working_dir.join(dir));
        Abbreviations {
            working_dir: Some(working_dir.clone()),
            search_dir: Some(dir.clone()),
            tool: None,
            is_verbose: args.verbose > 0,
        }
        .install();
        if !dir.is_dir() {
            return Err(not_a_directory(&dir));
        }
        let explicit_tools = args.tool.map_or(&[][..], ToolName::tools);
        let explicit_tool = match explicit_tools.first() {
            Some(tool) => Some(*tool),
            None => tool_from_env(environment)?,
        };
        let second_tool = explicit_tools.get(1).copied();
        if second_tool.is_some() && !options.allows_both_tools {
            return Err(ExitCode::Usage
                .error("`--tool both` works only with `mirror`")
                .hint("choose one: `--tool terraform` or `--tool tofu`"));
        }
        let project = if options.ignores_project_file {
            ProjectSettings::default()
        } else {
            ProjectSettings::read(args, environment, &dir, &working_dir)?
        };
        let detect_tool =
            || ToolChoice::detect_on_machine(environment, home_dir(environment).as_deref());
        let default_tool = match explicit_tool {
            Some(tool) => ToolChoice::explicit(tool),
            None => project.tool().unwrap_or_else(detect_tool),
        };
        let excluded = match options.excluded {
            [] => project.excluded(&dir),
            patterns => patterns.to_vec(),
        };
        let root = options.root_module.map_or_else(|| dir.clone(), |root| dir.join(root));
        let choice = default_tool.for_root_module(&root);
        Abbreviations::set_tool(second_tool.is_none().then_some(choice.tool));
        let ca_files = args.ca_file.iter().map(|file| dir.join(file)).collect();
        let client_identity = client_identity(args, &dir);
        let checkout = Checkout::from_working_dirs(
            &[&dir, &working_dir, &root],
            home_dir(environment).as_deref(),
        );
        let cache = SessionCache::new(args, environment, &dir, &working_dir, &checkout)?;
        let variables = resolve_variables(options.variables, &dir)?;
        let remote_mirrors = RemoteMirrors::new(environment, choice.tool, &working_dir);
        Ok(Self {
            printer,
            summary_format: options.summary_format,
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
            keys: options.keys,
            variables,
            unit_environment: UnitEnvironment::new(environment, options.allowed_env),
            ca_files,
            client_identity,
            allowed_hosts: args.allow_host.iter().cloned().collect(),
            is_recursive: options.is_recursive,
            excluded,
            project,
            working_dir,
            checkout,
            trusts_checkout: true,
            remote_mirrors,
        })
    }

    /// Shows the progress of a run until it is dropped.
    pub(crate) fn reporter(&self) -> ProgressReporter {
        ProgressReporter::new(self.printer.clone(), self.tool, self.is_recursive)
    }

    /// Resolves the path of an argument relative to `--chdir`.
    pub(crate) fn resolve_path(&self, path: &Path) -> PathBuf {
        self.dir.join(path)
    }

    /// The tool of the command's root module, and what decided on it.
    pub(crate) fn tool_choice(&self) -> ToolChoice {
        ToolChoice { tool: self.tool, chosen_by: self.chosen_by }
    }

    /// A copy of the session for another tool.
    pub(crate) fn with_tool(&self, choice: ToolChoice) -> Self {
        Self { tool: choice.tool, chosen_by: choice.chosen_by, ..self.clone() }
    }

    /// A copy of the session whose relative paths start from `dir`.
    pub(crate) fn with_dir(&self, dir: &Path) -> Self {
        Self { dir: dir.to_owned(), ..self.clone() }
    }

    /// The root module in `dir`, with the variables of this run.
    pub(crate) fn root_module(&self, dir: PathBuf, tool: ToolChoice) -> RootModule {
        let mut root = RootModule::new(dir, self.environment, tool);
        root.user_data_dir
            .take_if(|dir| self.checkout.find_untrusted_symlink(&dir.join("locks")).is_some());
        let home = home_dir(self.environment);
        let root = if self.is_recursive {
            root.with_search_root(&self.dir, home.as_deref())
        } else {
            root
        };
        let root = root.with_denied_dirs(self.cache_dirs()).with_variables(self.variables.clone());
        let root = root.with_allowed_env(self.unit_environment.allowed_names());
        root.with_detected_kind(&self.unit_environment)
    }

    /// The directories of the package cache and the plugin caches that are inside the checkout.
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

    /// A copy of the session that ignores `host` blocks from inside the checkout (promise 3).
    pub(crate) fn with_untrusted_checkout(&self) -> Self {
        Self { trusts_checkout: false, ..self.clone() }
    }

    /// Reads the tool's CLI configuration from disk, on each call.
    pub(crate) fn cli_config(&self) -> CliConfig {
        self.cli_config_for(self.tool)
    }

    pub(super) fn cli_config_for(&self, tool: Tool) -> CliConfig {
        CliConfig::load(
            tool,
            self.environment,
            home_dir(self.environment).as_deref(),
            &self.working_dir,
        )
    }

    /// How long the other side of a connection may be silent.
    pub(crate) fn stall_timeout(&self) -> std::time::Duration {
        self.retry_settings.stall_timeout
    }

    pub(crate) fn is_online(&self) -> bool {
        self.network_mode == NetworkMode::Online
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
fn resolve_variables(
    variables: &[VariableArg],
    dir: &Path,
) -> Result<Vec<VariableArg>, Diagnostic> {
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
    variables.iter().map(resolve_path).collect()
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
