//! Finds the arguments of a run that the commands in its hints repeat.

use std::path::{Path, PathBuf};

use provender_configuration::{ToolChoiceOrigin, VariableArg, test_dir_arg};
use provender_exec::Invocation;
use provender_foundation::diagnostic::{ShellWords, shell};
use provender_foundation::fs::to_slash_string;
use provender_foundation::secret::register_path_tokens;
use provender_packages::context::{Recursion, RunContext, RunOptions, SourceArg};
use provender_settings::environment::{PROVENDER_ALLOW_ENV, PROVENDER_CONFIG};
use provender_settings::find_repository_root;

use crate::output::{MirrorRole, RunArguments, RunSource, parse_http_url};

/// The arguments that are specific to the running subcommand. A hint repeats them if it suggests
/// that subcommand again.
#[derive(Default)]
pub(crate) struct HintArguments {
    subcommand: &'static str,
    words: Vec<ShellWords>,
    platforms: Vec<String>,
    /// The directories of `mirror --root`, which `RunOptions::roots` may lack.
    roots: Vec<PathBuf>,
    mirror_role: MirrorRole,
    is_mirrored_by_roots: bool,
}

impl HintArguments {
    pub(crate) fn new(
        subcommand: &'static str,
        addresses: &[String],
        platforms: &[String],
    ) -> Self {
        let words = addresses.iter().map(shell::value).collect();
        Self { subcommand, words, platforms: platforms.to_vec(), ..Self::default() }
    }

    pub(crate) fn for_mirror(roots: &[PathBuf]) -> Self {
        Self { roots: roots.to_vec(), ..Self::default() }
    }

    pub(crate) fn with_mirror_role(self, mirror_role: MirrorRole) -> Self {
        Self { mirror_role, ..self }
    }

    /// See [`RunArguments::is_mirrored_by_roots`].
    pub(crate) fn mirrored_by_roots_if(self, is_mirrored_by_roots: bool) -> Self {
        Self { is_mirrored_by_roots, ..self }
    }

    pub(crate) fn flag(mut self, flag: &'static str, is_set: bool) -> Self {
        self.words.extend(is_set.then(|| shell::literal(flag)));
        self
    }

    pub(crate) fn values(mut self, name: &'static str, values: &[String]) -> Self {
        self.words.extend(values.iter().map(|value| shell::option(name, value)));
        self
    }
}

/// Collects the arguments that suggested commands repeat. Settings from environment variables such
/// as `PROVENDER_CONFIG` become options, because the user may paste the command on another machine.
pub(crate) fn run_arguments(
    own: &HintArguments,
    options: &RunOptions<'_>,
    context: &RunContext<'_>,
) -> RunArguments {
    let mut common = Vec::new();
    if own.subcommand == "exec" {
        // A shim runs wherever its caller starts the tool, so make `--chdir` relative to the user's
        // directory.
        let invocation = Invocation::from_environment(context.environment);
        let start = invocation.as_ref().ok().and_then(|own| own.user_dir.as_deref());
        let real = options.chdir.and_then(|dir| context.settings.project_files.original_of(dir));
        common.extend(chdir_option(
            real.as_deref().or(options.chdir),
            start.unwrap_or(options.working_dir),
        ));
    } else {
        common.extend(chdir_option(options.chdir, options.working_dir));
    }
    let diff = shell::literal("provender diff").append(common.clone());
    common.extend(tool_option(context));
    common.extend(config_option(options, context));
    common.extend(variable_options(options, context));

    let mut source = RunSource {
        role: own.mirror_role,
        has_mirror: context.installs_from_mirror(),
        ..RunSource::default()
    };
    match options.source {
        SourceArg::Configured => {}
        SourceArg::Mirror(location) => {
            // Mask the tokens in the path of a URL from now on, even if the run never requests it.
            if let Some(url) = parse_http_url(location) {
                register_path_tokens(&url);
            }
            source.mirror = Some(location.to_owned());
        }
        SourceArg::NoMirror => source.ignores_mirror = true,
    }

    let mut secret_options = Vec::new();
    if options.variables.iter().any(|variable| matches!(variable, VariableArg::Value { .. })) {
        secret_options.push("--var");
    }

    let project_platforms = context.project.platforms().into_iter().flatten();
    let min_age =
        options.min_age.map(|age| shell::option("--min-age", format!("{}s", age.as_secs())));
    RunArguments {
        subcommand: own.subcommand,
        own: own.words.iter().cloned().chain(min_age).collect(),
        common,
        dir_before_chdir: (options.dir() != options.working_dir)
            .then(|| options.working_dir.to_owned()),
        project_files: context.settings.project_files.clone(),
        source,
        secret_options,
        platforms: own.platforms.clone(),
        project_platforms: project_platforms.map(ToString::to_string).collect(),
        is_mirrored_by_roots: own.is_mirrored_by_roots && context.policy().direct().is_empty(),
        selection: selection_options(own, options, context),
        test_dir: options.test_dir.map(str::to_owned).or_else(|| test_dir_arg(context.environment)),
        diff_command: find_repository_root(&context.dir, None).is_some().then_some(diff),
        ..RunArguments::default()
    }
}

fn chdir_option(dir: Option<&Path>, start: &Path) -> Option<ShellWords> {
    dir.filter(|dir| *dir != start).map(|dir| path_option("--chdir", dir, start))
}

/// `--tool`, if the user has named one that the project file does not.
fn tool_option(context: &RunContext<'_>) -> Option<ShellWords> {
    let choice = &context.settings.default_tool;
    let is_named =
        choice.chosen_by == ToolChoiceOrigin::User && context.settings.second_tool.is_none();
    let is_configured = context.project.tool().is_some_and(|(tool, _)| tool == choice.tool);

    (is_named && !is_configured).then(|| shell::option("--tool", choice.tool.name()))
}

/// Omits `--config` if `PROVENDER_CONFIG` points outside the project, because other machines lack
/// that file.
fn config_option(options: &RunOptions<'_>, context: &RunContext<'_>) -> Option<ShellWords> {
    let dir = options.dir();
    if let Some(file) = options.config {
        return Some(path_option("--config", file, &dir));
    }

    let file = options.working_dir.join(context.environment.non_empty(PROVENDER_CONFIG)?);
    file.starts_with(&dir).then(|| path_option("--config", &file, &dir))
}

fn variable_options(options: &RunOptions<'_>, context: &RunContext<'_>) -> Vec<ShellWords> {
    let files = options.variables.iter().filter_map(|variable| match variable {
        VariableArg::File(file) => Some(path_option("--var-file", file, &options.dir())),
        VariableArg::Value { .. } => None,
    });

    let variable = context.environment.get(PROVENDER_ALLOW_ENV).unwrap_or_default();
    let names = variable.split(',').map(str::trim).filter(|name| !name.is_empty());
    let names = names.chain(options.allowed_env.iter().map(String::as_str));

    // Drop a mistaken `NAME=VALUE`, which names no variable and may hold a secret.
    let names = names.filter(|name| !name.contains('='));
    files.chain(names.map(|name| shell::option("--allow-env", name))).collect()
}

fn selection_options(
    own: &HintArguments,
    options: &RunOptions<'_>,
    context: &RunContext<'_>,
) -> Vec<ShellWords> {
    let mut words = Vec::new();
    if context.settings.is_recursive {
        words.push(shell::literal("--recursive"));
    } else if options.recursion == Recursion::Off && context.project.is_recursive() {
        words.push(shell::literal("--no-recursive"));
    }

    words.extend(options.excluded.iter().map(|pattern| shell::option("--exclude", pattern)));

    let roots = if own.roots.is_empty() { options.roots } else { own.roots.as_slice() };
    words.extend(roots.iter().map(|root| path_option("--root", root, &options.dir())));
    words
}

/// Formats `--NAME PATH`. The path is relative to `base` if possible, since another machine may
/// have the checkout elsewhere.
fn path_option(name: &'static str, path: &Path, base: &Path) -> ShellWords {
    let path = to_slash_string(path.strip_prefix(base).unwrap_or(path));
    let path = path.strip_prefix("./").unwrap_or(&path);
    shell::option(name, if path.is_empty() { "." } else { path })
}
