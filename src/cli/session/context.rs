//! `Session`: the settings of a run, and the state that its steps share.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;

use crate::address::{Hostname, ModuleRequest, Platform, ProviderRequest, Tool};
use crate::cli::args::{GlobalArgs, not_a_directory};
use crate::cli::output::{Abbreviations, Printer, ProgressReporter, SummaryFormat};
use crate::cli::session::cache::SessionCache;
use crate::cli::session::command_options::CommandOptions;
use crate::cli::session::package_sources::NetworkMode;
use crate::cli::session::remote_mirrors::RemoteMirrors;
use crate::cli::session::settings::Settings;
use crate::cli::session::temp_dir::TempLocation;
use crate::configuration::{ChosenBy, RootModule, ToolChoice};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::provider::{ReleasePolicy, SeenSigners};
use crate::settings::{CliConfig, Environment, ProjectSettings, home_dir};
use crate::signature::RevokedKeys;

/// A run as one directory and tool see it, and the factory for its clients, caches and mirrors.
#[derive(Clone)]
pub(crate) struct Session<'e> {
    pub(crate) settings: Arc<Settings>,
    pub(crate) environment: &'e Environment,
    pub(crate) printer: Printer,
    /// What the command's summary counts.
    pub(crate) summary_format: SummaryFormat,

    /// Base of the relative paths in arguments, and the directory of the root module.
    pub(crate) dir: PathBuf,
    pub(crate) tool: Tool,
    chosen_by: ChosenBy,
    pub(crate) project: ProjectSettings,

    pub(crate) cache: SessionCache,
    cache_dirs: OnceLock<Vec<PathBuf>>,
    /// One for each distinct set of rules.
    policies: Arc<Mutex<Vec<Arc<ReleasePolicy>>>>,
    /// The revoked keys that this run knows of.
    pub(super) revocations: RevokedKeys,
    /// The signers of everything that this run installs or locks.
    pub(super) signers: SeenSigners,
    pub(super) remote_mirrors: RemoteMirrors,
    pub(super) temp: Arc<TempLocation>,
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

        let settings = Settings::new(args, options, environment, &dir, working_dir)?;
        let choice = settings.tool_for(&options.root_dir(&dir))?;
        Abbreviations::set_tool(settings.second_tool.is_none().then_some(choice.tool));

        let working_dir = &settings.working_dir;
        let temp = Arc::new(TempLocation::new(environment));
        Ok(Self {
            environment,
            printer,
            summary_format: options.summary_format,
            tool: choice.tool,
            chosen_by: choice.chosen_by,
            project: settings.project_files.for_run().clone(),
            cache: SessionCache::new(args, environment, &dir, working_dir, &settings.checkout)?,
            cache_dirs: OnceLock::new(),
            policies: Arc::default(),
            revocations: RevokedKeys::default(),
            signers: SeenSigners::default(),
            remote_mirrors: RemoteMirrors::new(environment, choice.tool, working_dir, &temp),
            temp,
            dir,
            settings: Arc::new(settings),
        })
    }

    /// Shows the progress of a run until it is dropped.
    pub(crate) fn reporter(&self) -> ProgressReporter {
        ProgressReporter::new(self.printer.clone(), self.tool, self.settings.is_recursive)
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

    /// A copy of the session with the tool and the project files of the root module in `dir`. Fails
    /// if one of these files is invalid.
    pub(crate) fn for_root(&self, dir: &Path, tool: ToolChoice) -> Result<Self, Diagnostic> {
        let project = self.settings.project_files.for_dir(dir)?;
        Ok(Self { project, ..self.with_tool(tool) })
    }

    /// A copy of the session whose relative paths start from `dir`.
    pub(crate) fn with_dir(&self, dir: &Path) -> Self {
        Self { dir: dir.to_owned(), ..self.clone() }
    }

    /// The root module in `dir`, with the variables of this run.
    pub(crate) fn root_module(&self, dir: PathBuf, tool: ToolChoice) -> RootModule {
        let mut root = RootModule::new(dir, self.environment, tool);
        root.user_data_dir.take_if(|dir| {
            self.settings.checkout.find_untrusted_symlink(&dir.join("locks")).is_some()
        });
        let home = home_dir(self.environment);
        let root = if self.settings.is_recursive {
            root.with_search_root(&self.dir, home.as_deref())
        } else {
            root
        };
        let root = root
            .with_denied_dirs(self.cache_dirs())
            .with_variables(self.settings.variables.clone());
        let root = root.with_allowed_env(self.settings.unit_environment.allowed_names());
        root.with_detected_kind(&self.settings.unit_environment)
    }

    /// The directories of the package cache and the plugin caches that are inside the checkout.
    pub(crate) fn cache_dirs(&self) -> &[PathBuf] {
        self.cache_dirs.get_or_init(|| {
            let plugins =
                Tool::ALL.into_iter().filter_map(|it| self.cli_config_for(it).plugin_cache_dir);
            let dirs =
                plugins.map(|dir| self.dir.join(dir)).chain(self.cache.dir().map(Path::to_owned));
            dirs.filter(|dir| self.settings.checkout.contains(dir)).collect()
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

    /// The platforms of `--platform`, or else those of the project files.
    pub(crate) fn named_platforms(&self) -> Option<&BTreeSet<Platform>> {
        self.settings.platforms.as_ref().or(self.project.platforms())
    }

    /// The named platforms, or else the current one.
    pub(crate) fn platforms(&self) -> BTreeSet<Platform> {
        self.named_platforms().cloned().unwrap_or_else(|| [Platform::current()].into())
    }

    /// The rules that deny or hold back releases. Equal rules have one instance in a run.
    pub(crate) fn policy(&self) -> Arc<ReleasePolicy> {
        let settings = &self.settings;
        let rules = self.project.rules(settings.min_age(), settings.project_files.for_run());

        let mut policies = self.policies.lock();
        if let Some(known) = policies.iter().find(|policy| policy.rules == rules) {
            return Arc::clone(known);
        }

        let policy = Arc::new(ReleasePolicy::new(rules));
        policies.push(Arc::clone(&policy));
        policy
    }

    /// Names the hosts whose releases had no date, so that their age was not checked.
    pub(crate) fn note_undated_releases(&self) {
        let notes: BTreeSet<String> =
            self.policies.lock().iter().filter_map(|policy| policy.undated_warning()).collect();

        for note in notes {
            self.printer.note(&note);
        }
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
            &self.settings.working_dir,
        )
    }

    /// How long the other side of a connection may be silent.
    pub(crate) fn stall_timeout(&self) -> std::time::Duration {
        self.settings.retry.stall_timeout
    }

    pub(crate) fn is_online(&self) -> bool {
        self.settings.network_mode == NetworkMode::Online
    }
}
