//! `Settings`: the options, variables and project files of a run, resolved once.
//!
//! An option comes first, then its variable, then the project files.

use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;

use provender_configuration::{ToolChoice, ToolChoiceOrigin, UnitEnvironment, VariableArg};
use provender_foundation::address::{DirPattern, Platform, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt, UserDisplay};
use provender_protocols::http::{AllowedHosts, ClientIdentity};
use provender_protocols::signature::{ExpiredKeyPolicy, FilenamePolicy};
use provender_settings::{
    Environment, ProjectFiles, ProjectSettings, RetrySettings, UntrustedDirs, environment,
    home_dir, parse_duration,
};

use crate::context::mirror_location::MirrorLocation;
use crate::context::options::{Recursion, RunOptions, SourceArg};
use crate::context::project_search::discover_project_files;

const DEFAULT_JOBS: usize = 24;
/// The upper limit for `--jobs`. More jobs would only exhaust the limit on open files.
const MAX_JOBS: usize = 1000;

/// A mirror that `PROVENDER_MIRROR` or a project file names.
pub(super) struct ConfiguredMirror {
    pub(super) location: MirrorLocation,
    /// The project file that names the mirror, if that file came with the untrusted checkout.
    pub(super) checkout_file: Option<PathBuf>,
}

/// The choice of `--mirror` and `--no-mirror`, or of their variables.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum SourceOption {
    /// Turns a configured mirror off.
    NoMirror,
    Mirror(MirrorLocation),
}

impl SourceOption {
    fn from_argument(argument: SourceArg<'_>, dir: &Path) -> Result<Option<Self>, Diagnostic> {
        Ok(match argument {
            SourceArg::Configured => None,
            SourceArg::Mirror(text) => Some(Self::Mirror(MirrorLocation::parse(text, dir)?)),
            SourceArg::NoMirror => Some(Self::NoMirror),
        })
    }

    fn from_environment(environment: &Environment, dir: &Path) -> Option<Result<Self, Diagnostic>> {
        if matches!(environment.get(environment::PROVENDER_NO_MIRROR), Some("1" | "true")) {
            return Some(Ok(Self::NoMirror));
        }

        let text = environment.non_empty(environment::PROVENDER_MIRROR)?;
        Some(MirrorLocation::parse(text, dir).map(Self::Mirror))
    }

    pub(super) fn mirror(&self) -> Option<&MirrorLocation> {
        match self {
            Self::NoMirror => None,
            Self::Mirror(location) => Some(location),
        }
    }
}

/// The options, environment variables and project files of a run, resolved in that order of
/// precedence. `RunContext::new` creates the settings, and they never change.
#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub struct Settings {
    pub working_dir: PathBuf,
    pub checkout: UntrustedDirs,
    pub project_files: ProjectFiles,
    /// The tool for root modules that do not indicate one.
    pub default_tool: ToolChoice,
    /// Whether the command line has `--tool`.
    pub has_tool_option: bool,
    /// The second tool of `--tool both`.
    pub second_tool: Option<Tool>,

    /// Whether the command works on all root modules in `--chdir` and below.
    pub is_recursive: bool,
    /// Whether the command line says so with `--recursive`. Otherwise only a project file does.
    pub has_recursive_option: bool,
    /// The directories of `--root`, as absolute paths.
    pub roots: Vec<PathBuf>,
    /// Directories that a recursive command skips: those of the project files and of `--exclude`.
    pub excluded: Vec<DirPattern>,
    /// The patterns of `--exclude` alone.
    pub exclude_option: Vec<DirPattern>,
    pub(super) variables: Vec<VariableArg>,
    /// The `-test-directory` of `providers lock`.
    pub(super) test_dir: Option<String>,
    pub unit_environment: UnitEnvironment,
    /// `--platform`, if given.
    pub(super) platforms: Option<BTreeSet<Platform>>,

    /// The value of `--mirror` or `--no-mirror`, if either is given.
    pub(super) source: Option<SourceOption>,
    /// The value of `PROVENDER_MIRROR` or `PROVENDER_NO_MIRROR`. An invalid value fails only the
    /// commands that use it.
    mirror_variable: Option<Result<SourceOption, Diagnostic>>,
    min_age: Option<Duration>,
    /// Which archive names to accept from registries.
    pub file_names: FilenamePolicy,
    pub(super) expired_keys: Option<ExpiredKeyPolicy>,

    pub jobs: usize,
    /// `--jobs`, if given.
    pub explicit_jobs: Option<usize>,
    pub(super) is_offline: bool,
    pub retry: RetrySettings,
    pub(super) ca_files: Vec<PathBuf>,
    pub(super) client_identity: Option<ClientIdentity>,
    pub allowed_hosts: AllowedHosts,
}

impl Settings {
    /// Resolves the settings. Fails if a `--var-file` is missing, or if an option, a project file or
    /// a `PROVENDER_*` variable is invalid.
    pub(super) fn new(
        options: &RunOptions<'_>,
        environment: &Environment,
    ) -> Result<Self, Diagnostic> {
        let dir = &options.dir();
        let home = home_dir(environment);

        let project_files = if options.ignores_project_file {
            ProjectFiles::default()
        } else {
            project_files(options, environment)?
        };
        let project = project_files.for_run();

        let source = SourceOption::from_argument(options.source, dir)?;

        let root = options.root_dir(dir);
        let roots: Vec<PathBuf> = options.roots.iter().map(|root| dir.join(root)).collect();
        let mut working_dirs: Vec<&Path> = vec![dir.as_path(), options.working_dir, &root];
        working_dirs.extend(roots.iter().map(PathBuf::as_path));

        Ok(Self {
            checkout: UntrustedDirs::from_working_dirs(&working_dirs, home.as_deref()),
            default_tool: default_tool(options, environment, project)?,
            has_tool_option: !options.tools.is_empty(),
            second_tool: options.tools.get(1).copied(),
            is_recursive: is_recursive(options, project)?,
            has_recursive_option: options.recursion == Recursion::On,
            excluded: [&project.excluded(dir), options.excluded].concat(),
            exclude_option: options.excluded.to_vec(),
            variables: resolve_variables(options.variables, dir)?,
            test_dir: options.test_dir.map(str::to_owned),
            unit_environment: UnitEnvironment::new(environment, &allowed_env(options, environment)),
            platforms: match options.platforms {
                [] => None,
                texts => Some(parse_platforms(texts)?),
            },
            source,
            mirror_variable: SourceOption::from_environment(environment, options.working_dir),
            min_age: if options.ignores_project_file {
                None
            } else {
                min_age(options, environment)?
            },
            file_names: file_names(options, environment),
            expired_keys: options.expired_keys,
            jobs: options.jobs.map_or(DEFAULT_JOBS, |jobs| jobs.get().min(MAX_JOBS)),
            explicit_jobs: options.jobs.map(NonZeroUsize::get),
            is_offline: options.is_offline,
            retry: RetrySettings::from_environment(environment),
            ca_files: options.ca_files.iter().map(|file| dir.join(file)).collect(),
            client_identity: client_identity(options, dir),
            allowed_hosts: options.allowed_hosts.iter().cloned().collect(),
            project_files,
            roots,
            working_dir: options.working_dir.to_owned(),
        })
    }

    /// A copy of the settings for a recursive search of `dir`, without `--root` and `--exclude`.
    /// `project` has the project files of `dir`.
    pub(super) fn for_search_in(
        &self,
        dir: &Path,
        project: &ProjectSettings,
        environment: &Environment,
    ) -> Self {
        let is_named = self.default_tool.chosen_by == ToolChoiceOrigin::User;

        Self {
            default_tool: if is_named {
                self.default_tool.clone()
            } else {
                unnamed_tool(environment, project)
            },
            is_recursive: true,
            roots: Vec::new(),
            excluded: project.excluded(dir),
            exclude_option: Vec::new(),
            ..self.clone()
        }
    }

    /// Whether `--recursive` or `--root` selects the root modules, so that reports name them.
    pub fn has_many_roots(&self) -> bool {
        self.is_recursive || !self.roots.is_empty()
    }

    /// The mirror that the command line names as the source of packages.
    pub fn source_mirror(&self) -> Option<&MirrorLocation> {
        self.source.as_ref()?.mirror()
    }

    /// The mirror that `PROVENDER_MIRROR` or else `project` names. Fails if it is malformed.
    pub(super) fn configured_mirror(
        &self,
        project: &ProjectSettings,
    ) -> Result<Option<ConfiguredMirror>, Diagnostic> {
        if let Some(variable) = self.mirror_variable.clone().transpose()? {
            let location = variable.mirror().cloned();
            return Ok(location.map(|location| ConfiguredMirror { location, checkout_file: None }));
        }

        let Some((text, file)) = project.mirror() else {
            return Ok(None);
        };
        let location = MirrorLocation::parse(text, file.parent().unwrap_or(file))?;
        let checkout_file = self.project_files.is_in_checkout().then(|| file.to_owned());

        Ok(Some(ConfiguredMirror { location, checkout_file }))
    }

    /// The tool of the root module in `dir`.
    ///
    /// Fails if one of its project files is invalid.
    pub fn tool_for(&self, dir: &Path) -> Result<ToolChoice, Diagnostic> {
        let project = self.project_files.for_dir(dir)?;
        Ok(self.default_tool.with_project(&project).for_root_module(dir))
    }

    /// The value of `--min-age` or its variable, which overrides the project files.
    pub fn min_age(&self) -> Option<Duration> {
        self.min_age
    }
}

fn project_files(
    options: &RunOptions<'_>,
    environment: &Environment,
) -> Result<ProjectFiles, Diagnostic> {
    let dir = options.dir();
    let home = home_dir(environment);

    match (options.config, environment.non_empty(environment::PROVENDER_CONFIG)) {
        (Some(path), _) => ProjectFiles::named(dir.join(path), home.as_deref()),
        (None, Some(path)) => ProjectFiles::named(options.working_dir.join(path), home.as_deref()),
        (None, None) => discover_project_files(&options.start, &dir, environment),
    }
}

fn default_tool(
    options: &RunOptions<'_>,
    environment: &Environment,
    project: &ProjectSettings,
) -> Result<ToolChoice, Diagnostic> {
    if let Some(tool) = options.tools.first() {
        return Ok(ToolChoice::explicit(*tool));
    }

    if let Some(text) = environment.non_empty(environment::PROVENDER_TOOL) {
        let tool = text.parse::<Tool>();
        let tool = tool.context("invalid value in the environment variable `PROVENDER_TOOL`")?;
        return Ok(ToolChoice::from_user(tool, "`PROVENDER_TOOL`"));
    }

    Ok(unnamed_tool(environment, project))
}

/// The tool if neither an option nor a variable names one.
fn unnamed_tool(environment: &Environment, project: &ProjectSettings) -> ToolChoice {
    match project.tool() {
        Some((tool, file)) => ToolChoice::from_project_file(tool, file),
        None => ToolChoice::detect_on_machine(environment, home_dir(environment).as_deref()),
    }
}

fn is_recursive(options: &RunOptions<'_>, project: &ProjectSettings) -> Result<bool, Diagnostic> {
    let is_recursive = match options.recursion {
        Recursion::Off => false,
        Recursion::On => true,
        Recursion::IfConfigured => options.roots.is_empty() && project.is_recursive(),
    };

    if !is_recursive && options.roots.is_empty() && !options.excluded.is_empty() {
        return Err(ErrorKind::Usage
            .error("`--exclude` works only with `--recursive` or `--root`")
            .hint("add `--recursive`, or remove `--exclude`"));
    }

    Ok(is_recursive)
}

/// The names in `--allow-env`, and those in `PROVENDER_ALLOW_ENV`.
fn allowed_env(options: &RunOptions<'_>, environment: &Environment) -> Vec<String> {
    let variable = environment.get(environment::PROVENDER_ALLOW_ENV).unwrap_or_default();
    let names = variable.split(',').map(str::trim).filter(|name| !name.is_empty());

    names.map(str::to_owned).chain(options.allowed_env.iter().cloned()).collect()
}

fn min_age(
    options: &RunOptions<'_>,
    environment: &Environment,
) -> Result<Option<Duration>, Diagnostic> {
    if let Some(value) = options.min_age {
        return Ok(Some(value));
    }

    let name = environment::PROVENDER_MIN_AGE;
    environment.non_empty(name).map(parse_duration).transpose().map_err(|expected| {
        ErrorKind::Usage.error(format!("`{name}` is not valid: {expected}")).hint("set it to `7d`")
    })
}

fn file_names(options: &RunOptions<'_>, environment: &Environment) -> FilenamePolicy {
    let variable = environment.non_empty(environment::PROVENDER_TRUST_FILENAMES);
    if options.trust_filenames || matches!(variable, Some("1" | "true")) {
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
                let error = format!("`{}` is not a file", file.user_display());
                return Err(ErrorKind::Local.error(error));
            }
            Ok(VariableArg::File(file))
        }
        VariableArg::Value { .. } => Ok(variable.clone()),
    };

    variables.iter().map(resolve_path).collect()
}

/// The client certificate and its key.
fn client_identity(options: &RunOptions<'_>, dir: &Path) -> Option<ClientIdentity> {
    Some(ClientIdentity {
        certificate: dir.join(options.client_cert?),
        key: dir.join(options.client_key?),
    })
}

/// Parses platforms. Without any, returns the current one.
///
/// Fails if a text is not a valid `OS_ARCH`.
pub fn parse_platforms(texts: &[String]) -> Result<BTreeSet<Platform>, Diagnostic> {
    if texts.is_empty() {
        return Ok(BTreeSet::from([Platform::current()]));
    }

    Ok(texts.iter().map(|text| Platform::parse_argument(text)).collect::<Result<_, _>>()?)
}
