//! `Session`: the context in which a command runs, built from the parsed arguments.

use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use url::Url;

use provender_configuration::{VariableArg, has_module_files};
use provender_foundation::address::{DirPattern, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, shorten_paths_in};
use provender_foundation::fs;
use provender_foundation::secret::register_path_tokens;
use provender_mirror::OpenMirrors;
use provender_packages::context::{Console, Recursion, RunContext, RunOptions, SourceArg};
use provender_packages::report::Reporter;
use provender_settings::{Environment, RunStart};

use crate::args::{ExpiredKeys, GlobalArgs, RootModuleArgs, ToolName};
use crate::output::{Abbreviations, Format, Printer, ProgressReporter, RunArguments, hint_text};
use crate::run_arguments::{HintArguments, run_arguments};

/// The settings and clients of a run, and its printer.
///
/// The runtime creates the session after parsing, and lends it to the command's `run`. It
/// dereferences to [`RunContext`], so commands pass it directly to the other crates. Creating a
/// session also sets the process-wide state for abbreviations and hints.
pub(crate) struct Session<'e> {
    context: RunContext<'e>,
    pub(crate) printer: Printer,
}

impl<'e> Session<'e> {
    /// Loads the settings for a command. Fails if the command does not support `--tool both`, or if
    /// [`RunContext::new`] fails.
    pub(crate) fn new(
        args: &GlobalArgs,
        command: &CommandOptions<'_>,
        environment: &'e Environment,
        printer: Printer,
    ) -> Result<Self, Diagnostic> {
        if args.tool == Some(ToolName::Both) && !command.allows_both_tools {
            return Err(ErrorKind::Usage
                .error("`--tool both` works only with `mirror`")
                .hint("choose one: `--tool terraform` or `--tool tofu`"));
        }

        let working_dir = std::env::current_dir().map_err(|error| {
            ErrorKind::Local.error("cannot determine the current directory").caused_by(&error)
        })?;
        let options = run_options(args, command, &working_dir);

        if args.format != Format::Json {
            shorten_paths_in(&working_dir);
        }
        *Abbreviations::edit() = Abbreviations {
            search_dir: Some(options.dir()),
            tool: None,
            is_verbose: args.verbose > 0,
        };

        let console = Arc::new(printer.clone());
        let context =
            RunContext::new(&options, environment, console, Arc::new(OpenMirrors::default()))?;

        let arguments = run_arguments(&command.own, &options, &context);
        *RunArguments::edit() = arguments;
        note_disabled_recursion(&options, &context);
        Ok(Self { context, printer })
    }
}

/// Prints a note if the user names the top directory of a recursive project, as in
/// `lock --check .`. That selects one root module, but is easily taken for the whole project.
fn note_disabled_recursion(options: &RunOptions<'_>, context: &RunContext<'_>) {
    let [root] = &context.settings.roots[..] else { return };
    if options.recursion != Recursion::IfConfigured
        || !context.project.is_recursive()
        || !has_module_files(root)
    {
        return;
    }
    let Ok(root) = fs::canonicalize(root) else { return };

    let files = context.project.files().iter().filter(|loaded| loaded.file.recursive == Some(true));
    let mut tops = files.filter_map(|loaded| loaded.path.parent()).flat_map(fs::canonicalize);
    if tops.any(|top| top.starts_with(&root)) {
        context.note("note: this covers only the named directory, not the root modules below it");
    }
}

impl<'e> Deref for Session<'e> {
    type Target = RunContext<'e>;

    fn deref(&self) -> &Self::Target {
        &self.context
    }
}

impl Console for Printer {
    fn note(&self, text: &str) {
        Printer::note(self, text);
    }

    fn suggest(&self, note: &Hint) {
        Printer::note(self, &hint_text(note));
    }

    fn reporter(&self, tool: Tool, is_recursive: bool) -> Box<dyn Reporter> {
        Box::new(ProgressReporter::new(self.clone(), tool, is_recursive))
    }

    fn set_only_tool(&self, tool: Option<Tool>) {
        Abbreviations::edit().tool = tool;
    }

    fn set_root_count(&self, count: usize) {
        RunArguments::edit().root_count = count;
    }

    fn set_assumed_roots(&self, names: Vec<String>) {
        RunArguments::edit().assumed_roots = names;
    }

    fn set_network_mirror(&self, url: &Url) {
        register_path_tokens(url);
        RunArguments::edit().source.network_mirror = Some(url.clone());
    }
}

/// The options of a command that its session needs. The default suits a command without any.
#[derive(Default)]
pub(crate) struct CommandOptions<'a> {
    /// The subcommand's own arguments, which a hint repeats if it suggests the same subcommand.
    pub(crate) own: HintArguments,
    /// Values for the variables of root modules.
    pub(crate) variables: &'a [VariableArg],
    /// The environment variables that Terragrunt units may read.
    pub(crate) allowed_env: &'a [String],
    /// The directory of the root modules' test files; `None` for the default, `tests`.
    pub(crate) test_dir: Option<&'a str>,
    pub(crate) source: SourceArg<'a>,
    /// The platforms that replace those of the project files.
    pub(crate) platforms: &'a [String],
    pub(crate) recursion: Recursion,
    /// The directories of `--root`.
    pub(crate) roots: &'a [PathBuf],
    /// Directories that `--recursive` skips.
    pub(crate) excluded: &'a [DirPattern],
    /// The root module that decides the tool, unless it is the one in `--chdir`.
    pub(crate) root_module: Option<&'a Path>,
    /// Whether `--tool both` is valid.
    pub(crate) allows_both_tools: bool,
    /// Whether the command runs without reading `provender.hcl`.
    pub(crate) ignores_project_file: bool,
}

impl<'a> CommandOptions<'a> {
    /// The options of a command that works on the root modules that `args` select.
    pub(crate) fn for_roots(args: &'a RootModuleArgs) -> Self {
        let recursion = match (args.recursive, args.no_recursive) {
            (true, _) => Recursion::On,
            (false, true) => Recursion::Off,
            (false, false) => Recursion::IfConfigured,
        };

        Self {
            recursion,
            roots: &args.root,
            excluded: &args.exclude,
            source: args.source.source(),
            variables: &args.variables.variables,
            allowed_env: &args.variables.allowed_env,
            ..Self::default()
        }
    }

    /// Ignores `recursive` in the project file if the command `has_other_target` than root modules.
    pub(crate) fn recursive_unless(mut self, has_other_target: bool) -> Self {
        if has_other_target && self.recursion == Recursion::IfConfigured {
            self.recursion = Recursion::Off;
        }
        self
    }
}

fn run_options<'a>(
    args: &'a GlobalArgs,
    command: &CommandOptions<'a>,
    working_dir: &'a Path,
) -> RunOptions<'a> {
    let shared = &args.shared;

    RunOptions {
        working_dir,
        start: args.shim_start.clone().unwrap_or_else(|| RunStart::new(working_dir)),
        chdir: args.chdir.as_deref(),
        config: args.config.as_deref(),
        ignores_project_file: command.ignores_project_file,
        tools: args.tool.map(ToolName::tools).unwrap_or_default(),

        root_module: command.root_module,
        roots: command.roots,
        recursion: command.recursion,
        excluded: command.excluded,
        variables: command.variables,
        allowed_env: command.allowed_env,
        test_dir: command.test_dir,

        source: command.source,
        platforms: command.platforms,
        min_age: shared.min_age,
        expired_keys: shared.expired_keys.map(ExpiredKeys::policy),
        trust_filenames: shared.trust_filenames,

        cache_dir: shared.cache_dir.as_deref(),
        no_cache: shared.no_cache,
        link_mode: shared.link_mode,

        is_offline: args.offline,
        jobs: shared.jobs,
        ca_files: &shared.ca_file,
        client_cert: shared.client_cert.as_deref(),
        client_key: shared.client_key.as_deref(),
        allowed_hosts: &shared.allow_host,
    }
}
