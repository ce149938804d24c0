//! `Settings`: the options, variables and project files of a run, resolved once.
//!
//! An option comes first, then its variable, then the project files.

use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::address::{DirPattern, Platform, Tool};
use crate::cli::args::{GlobalArgs, KeyArgs, ToolName};
use crate::cli::session::command_options::{CommandOptions, Recursion};
use crate::cli::session::package_sources::NetworkMode;
use crate::configuration::{ToolChoice, UnitEnvironment, VariableArg};
use crate::diagnostic::{Diagnostic, ExitCode, ResultExt};
use crate::http::{AllowedHosts, ClientIdentity};
use crate::mirror::MirrorLocation;
use crate::settings::{
    Checkout, Environment, ProjectFiles, ProjectSettings, RetrySettings, environment, home_dir,
    parse_age,
};
use crate::signature::FilenamePolicy;

const DEFAULT_JOBS: usize = 24;
/// More would only exhaust open files.
const MAX_JOBS: usize = 1000;

/// A value, and where it came from.
#[derive(Debug, Clone)]
pub(super) struct Setting<T> {
    pub(super) value: T,
    pub(super) origin: Origin,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Origin {
    CommandLine,
    Variable,
    /// The project file that `--config` or `PROVENDER_CONFIG` names.
    NamedFile,
    /// A project file that came with the checkout.
    Checkout(PathBuf),
}

/// The value of `--from` or `PROVENDER_MIRROR`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum SourceOption {
    /// The word `registry`, which turns a configured mirror off.
    Registry,
    Mirror(MirrorLocation),
}

impl SourceOption {
    pub(super) fn parse(text: &str, base: &Path) -> Result<Self, Diagnostic> {
        match text {
            "registry" => Ok(Self::Registry),
            location => MirrorLocation::parse(location, base).map(Self::Mirror),
        }
    }

    pub(super) fn mirror(&self) -> Option<&MirrorLocation> {
        match self {
            Self::Registry => None,
            Self::Mirror(location) => Some(location),
        }
    }
}

/// The settings of a run. They never change.
pub(crate) struct Settings {
    pub(crate) working_dir: PathBuf,
    pub(crate) checkout: Checkout,
    pub(crate) project_files: ProjectFiles,
    /// The tool for root modules that do not indicate one.
    pub(crate) default_tool: ToolChoice,
    /// The second tool of `--tool both`.
    pub(crate) second_tool: Option<Tool>,

    /// Whether the command works on all root modules in `--chdir` and below.
    pub(crate) is_recursive: bool,
    /// Directories that a recursive command skips.
    pub(crate) excluded: Vec<DirPattern>,
    /// Whether `excluded` comes from `--exclude`, and not from project files.
    pub(crate) has_exclude_option: bool,
    pub(super) variables: Vec<VariableArg>,
    pub(crate) unit_environment: UnitEnvironment,
    /// `--platform`, if given.
    pub(super) platforms: Option<BTreeSet<Platform>>,

    /// `--from`, if given.
    pub(super) from: Option<SourceOption>,
    /// `PROVENDER_MIRROR`. An invalid value fails only the commands that use it.
    mirror_variable: Option<Result<SourceOption, Diagnostic>>,
    min_age: Option<Setting<Duration>>,
    /// Which archive names to accept from registries.
    pub(super) file_names: FilenamePolicy,
    pub(super) keys: KeyArgs,

    pub(crate) jobs: usize,
    /// `--jobs`, if given.
    pub(crate) explicit_jobs: Option<usize>,
    pub(super) network_mode: NetworkMode,
    pub(super) retry: RetrySettings,
    pub(super) ca_files: Vec<PathBuf>,
    pub(super) client_identity: Option<ClientIdentity>,
    pub(crate) allowed_hosts: AllowedHosts,
}

impl Settings {
    /// `dir` is `--chdir`. Fails if a `--var-file` is missing, or if an option, a project file or a
    /// `PROVENDER_*` variable is invalid.
    pub(super) fn new(
        args: &GlobalArgs,
        options: &CommandOptions<'_>,
        environment: &Environment,
        dir: &Path,
        working_dir: PathBuf,
    ) -> Result<Self, Diagnostic> {
        let home = home_dir(environment);
        let second_tool = second_tool(args, options)?;

        let project_files = if options.ignores_project_file {
            ProjectFiles::default()
        } else {
            project_files(args, environment, dir, &working_dir)?
        };
        let project = project_files.for_run();

        let from = options.from.map(|text| SourceOption::parse(text, dir)).transpose()?;
        let mirror_variable = environment.non_empty(environment::PROVENDER_MIRROR);
        let root = options.root_dir(dir);

        Ok(Self {
            checkout: Checkout::from_working_dirs(&[dir, &working_dir, &root], home.as_deref()),
            default_tool: default_tool(args, environment, project)?,
            second_tool,
            is_recursive: is_recursive(options, project)?,
            has_exclude_option: !options.excluded.is_empty(),
            excluded: match options.excluded {
                [] => project.excluded(dir),
                patterns => patterns.to_vec(),
            },
            variables: resolve_variables(options.variables, dir)?,
            unit_environment: UnitEnvironment::new(environment, &allowed_env(options, environment)),
            platforms: match options.platforms {
                [] => None,
                texts => Some(parse_platforms(texts)?),
            },
            from,
            mirror_variable: mirror_variable.map(|text| SourceOption::parse(text, &working_dir)),
            min_age: if options.ignores_project_file { None } else { min_age(args, environment)? },
            file_names: file_names(args, environment),
            keys: options.keys,
            jobs: args.jobs.map_or(DEFAULT_JOBS, |jobs| jobs.get().min(MAX_JOBS)),
            explicit_jobs: args.jobs.map(NonZeroUsize::get),
            network_mode: if args.offline { NetworkMode::Offline } else { NetworkMode::Online },
            retry: RetrySettings::from_environment(environment),
            ca_files: args.ca_file.iter().map(|file| dir.join(file)).collect(),
            client_identity: client_identity(args, dir),
            allowed_hosts: args.allow_host.iter().cloned().collect(),
            project_files,
            working_dir,
        })
    }

    /// The mirror that `--from` names.
    pub(crate) fn source_mirror(&self) -> Option<&MirrorLocation> {
        self.from.as_ref()?.mirror()
    }

    /// The mirror of `PROVENDER_MIRROR`, or else that of `project`. Fails if it is malformed.
    pub(super) fn configured_mirror(
        &self,
        project: &ProjectSettings,
    ) -> Result<Option<Setting<MirrorLocation>>, Diagnostic> {
        if let Some(variable) = self.mirror_variable.clone().transpose()? {
            let location = variable.mirror().cloned();
            return Ok(location.map(|value| Setting { value, origin: Origin::Variable }));
        }

        let Some((text, file)) = project.mirror() else {
            return Ok(None);
        };
        let value = MirrorLocation::parse(text, file.parent().unwrap_or(file))?;
        let origin = if self.project_files.is_in_checkout() {
            Origin::Checkout(file.to_owned())
        } else {
            Origin::NamedFile
        };

        Ok(Some(Setting { value, origin }))
    }

    /// The tool of the root module in `dir`. Fails if one of its project files is invalid.
    pub(crate) fn tool_for(&self, dir: &Path) -> Result<ToolChoice, Diagnostic> {
        let project = self.project_files.for_dir(dir)?;
        Ok(self.default_tool.with_project(&project).for_root_module(dir))
    }

    /// The minimum age that replaces that of the project files.
    pub(crate) fn min_age(&self) -> Option<Duration> {
        self.min_age.as_ref().map(|setting| setting.value)
    }

    /// Whether `--min-age` itself asks to hold back releases.
    pub(crate) fn has_min_age_option(&self) -> bool {
        let min_age = self.min_age.as_ref();
        min_age.is_some_and(|age| age.origin == Origin::CommandLine && !age.value.is_zero())
    }
}

fn project_files(
    args: &GlobalArgs,
    environment: &Environment,
    dir: &Path,
    working_dir: &Path,
) -> Result<ProjectFiles, Diagnostic> {
    let home = home_dir(environment);

    match (&args.config, environment.non_empty(environment::PROVENDER_CONFIG)) {
        (Some(path), _) => ProjectFiles::named(dir.join(path), home.as_deref()),
        (None, Some(path)) => ProjectFiles::named(working_dir.join(path), home.as_deref()),
        (None, None) => ProjectFiles::discover(dir, home.as_deref()),
    }
}

fn default_tool(
    args: &GlobalArgs,
    environment: &Environment,
    project: &ProjectSettings,
) -> Result<ToolChoice, Diagnostic> {
    if let Some(tool) = args.tool.map_or(&[][..], ToolName::tools).first() {
        return Ok(ToolChoice::explicit(*tool));
    }

    if let Some(text) = environment.non_empty(environment::PROVENDER_TOOL) {
        let tool = text.parse::<Tool>().map(ToolChoice::explicit);
        return tool.context("invalid value in the environment variable `PROVENDER_TOOL`");
    }

    Ok(match project.tool() {
        Some((tool, file)) => ToolChoice::from_project_file(tool, file),
        None => ToolChoice::detect_on_machine(environment, home_dir(environment).as_deref()),
    })
}

fn second_tool(
    args: &GlobalArgs,
    options: &CommandOptions<'_>,
) -> Result<Option<Tool>, Diagnostic> {
    let tool = args.tool.map_or(&[][..], ToolName::tools).get(1).copied();

    if tool.is_some() && !options.allows_both_tools {
        return Err(ExitCode::Usage
            .error("`--tool both` works only with `mirror`")
            .hint("choose one: `--tool terraform` or `--tool tofu`"));
    }
    Ok(tool)
}

fn is_recursive(
    options: &CommandOptions<'_>,
    project: &ProjectSettings,
) -> Result<bool, Diagnostic> {
    let is_recursive = match options.recursion {
        Recursion::Off => false,
        Recursion::On => true,
        Recursion::IfConfigured => project.is_recursive(),
    };

    if !is_recursive && !options.excluded.is_empty() {
        return Err(ExitCode::Usage
            .error("`--exclude` works only with `--recursive`")
            .hint("add `--recursive`, or remove `--exclude`"));
    }
    Ok(is_recursive)
}

/// The names in `--allow-env`, and those in `PROVENDER_ALLOW_ENV`.
fn allowed_env(options: &CommandOptions<'_>, environment: &Environment) -> Vec<String> {
    let variable = environment.get(environment::PROVENDER_ALLOW_ENV).unwrap_or_default();
    let names = variable.split(',').map(str::trim).filter(|name| !name.is_empty());

    names.map(str::to_owned).chain(options.allowed_env.iter().cloned()).collect()
}

fn min_age(
    args: &GlobalArgs,
    environment: &Environment,
) -> Result<Option<Setting<Duration>>, Diagnostic> {
    if let Some(value) = args.min_age {
        return Ok(Some(Setting { value, origin: Origin::CommandLine }));
    }

    let name = environment::PROVENDER_MIN_AGE;
    let age = environment.non_empty(name).map(parse_age).transpose().map_err(|expected| {
        ExitCode::Usage.error(format!("`{name}` is not valid: {expected}")).hint("set it to `7d`")
    })?;

    Ok(age.map(|value| Setting { value, origin: Origin::Variable }))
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
