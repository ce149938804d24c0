//! The options of `provender exec`, which reach its shims in an environment variable.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use serde_json::json;

use provender_configuration::{ToolChoiceOrigin, is_working_copy};
use provender_foundation::address::Tool;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::context::RunContext;
use provender_settings::{Environment, RunStart, environment};

use crate::command::ExecRequest;
use crate::files::ShimLocation;
use crate::program::{ToolProgram, is_terragrunt};
use crate::terragrunt::TerragruntOptions;

/// The program that calls the shims for the tools.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
pub(super) enum Caller {
    /// `exec` itself, whose command is a tool.
    Exec,
    Terragrunt,
    #[default]
    Unknown,
}

/// How `provender exec` was called.
#[derive(Debug, Default, Clone, Deserialize)]
pub struct Invocation {
    /// The base of the relative paths in `args`. `None` if a shim runs without `exec`.
    dir: Option<PathBuf>,
    /// Where the user has started `exec`, before any `--chdir`.
    user_dir: Option<PathBuf>,
    /// The command line up to the command to run.
    args: Vec<String>,
    /// The tool that `--tool` or `PROVENDER_TOOL` names.
    tool: Option<String>,
    /// When the command has started, or the call of Terragrunt in it.
    pub(super) started: Option<SystemTime>,
    #[serde(default)]
    pub(super) caller: Caller,
    /// The options of the command, in case it is Terragrunt or passes them on to it.
    #[serde(default)]
    pub(super) terragrunt: TerragruntOptions,
    shims: Option<ShimLocation>,
    /// A file that the first call of a shim deletes. If it remains, no shim was used.
    unused_marker: Option<PathBuf>,
}

impl Invocation {
    pub(super) fn new(
        context: &RunContext<'_>,
        request: &ExecRequest<'_>,
        shims: ShimLocation,
        unused_marker: Option<&Path>,
    ) -> Self {
        let program = Path::new(request.program);
        let caller = if is_terragrunt(program) {
            Caller::Terragrunt
        } else if ToolProgram::parse(program).is_some() {
            Caller::Exec
        } else {
            Caller::Unknown
        };

        let choice = context.tool_choice();
        let args = request.options.iter().map(|arg| arg.to_string_lossy().into_owned());
        Self {
            dir: Some(context.dir.clone()),
            user_dir: Some(context.settings.working_dir.clone()),
            args: args.collect(),
            tool: (choice.chosen_by == ToolChoiceOrigin::User).then(|| choice.tool.to_string()),
            started: Some(SystemTime::now()),
            caller,
            terragrunt: TerragruntOptions::parse(request.args),
            shims: Some(shims),
            unused_marker: unused_marker.map(Path::to_owned),
        }
    }

    /// The same invocation, for a call of Terragrunt with `args` that starts now.
    pub(super) fn with_terragrunt(self, args: &[OsString]) -> Self {
        Self {
            started: Some(SystemTime::now()),
            caller: Caller::Terragrunt,
            terragrunt: TerragruntOptions::parse(args),
            ..self
        }
    }

    /// The value of [`environment::PROVENDER_EXEC`].
    pub(super) fn encode(&self) -> String {
        let dir = self.dir().map(Path::to_string_lossy);
        let unused_marker = self.unused_marker.as_deref().map(Path::to_string_lossy);
        let shims = self.shims.as_ref().map(|ShimLocation { shared, temp }| {
            let shared = shared.as_deref().map(Path::to_string_lossy);
            json!({ "shared": shared, "temp": temp.to_string_lossy() })
        });

        json!({
            "dir": dir,
            "user_dir": self.user_dir().map(Path::to_string_lossy),
            "args": self.args,
            "tool": self.tool,
            "started": self.started,
            "caller": self.caller,
            "terragrunt": self.terragrunt,
            "shims": shims,
            "unused_marker": unused_marker,
        })
        .to_string()
    }

    /// Deletes the marker file, which tells an enclosing `provender exec` that a shim was used.
    pub(super) fn record_call(environment: &Environment) {
        if let Ok(Self { unused_marker: Some(marker), .. }) = Self::from_environment(environment) {
            let _already_removed = std::fs::remove_file(marker);
        }
    }

    /// Reads what `exec` has passed to its shims in `PROVENDER_EXEC`. Without that variable, the
    /// default options apply.
    ///
    /// Fails with [`Self::invalid`] if the variable cannot be parsed.
    pub fn from_environment(environment: &Environment) -> Result<Self, Diagnostic> {
        match environment.non_empty(environment::PROVENDER_EXEC) {
            Some(text) => serde_json::from_str(text).map_err(|_| Self::invalid()),
            None => Ok(Self {
                args: ["provender", "exec"].map(str::to_owned).into(),
                tool: environment.non_empty(environment::PROVENDER_TOOL).map(str::to_owned),
                ..Self::default()
            }),
        }
    }

    /// Whether `exec` has started the Terragrunt that calls this shim.
    pub fn is_under_terragrunt(environment: &Environment) -> bool {
        Self::from_environment(environment).is_ok_and(|own| own.caller == Caller::Terragrunt)
    }

    /// The tool that `--tool` or `PROVENDER_TOOL` names.
    pub(super) fn named_tool(&self) -> Option<Tool> {
        self.tool.as_ref()?.parse().ok()
    }

    /// Where further shims go; `None` if a shim runs without `exec`.
    pub(super) fn shims(&self) -> Option<&ShimLocation> {
        self.shims.as_ref()
    }

    /// The base of the relative paths in [`Self::args`]; `None` if a shim runs without `exec`.
    pub fn dir(&self) -> Option<&Path> {
        self.dir.as_deref()
    }

    /// The directory in which the user would run a suggested command; `None` if a shim runs without
    /// `exec`.
    pub fn user_dir(&self) -> Option<&Path> {
        self.user_dir.as_deref()
    }

    /// Where the command that has called the shim was started. Without `exec`, that is the
    /// caller's `PWD`, or else the current directory. Blocks the thread.
    ///
    /// `None` for a working copy of Terragrunt, because its project file has come with the unit's
    /// source, which may be untrusted.
    pub fn run_start(&self, environment: &Environment) -> Option<RunStart> {
        let command_dir = self.dir.clone().or_else(|| self.start_dirs(environment).pop());
        let command_dir = command_dir.or_else(|| std::env::current_dir().ok())?;
        if is_working_copy(&command_dir) {
            return None;
        }

        let user_dir = self.user_dir.clone().unwrap_or_else(|| command_dir.clone());
        Some(RunStart { user_dir, command_dir: Some(command_dir) })
    }

    /// The absolute directories in which Terragrunt may have started. It passes its own `PWD` on to
    /// the tool.
    pub(super) fn start_dirs(&self, environment: &Environment) -> Vec<PathBuf> {
        let current = environment.non_empty(environment::PWD).map(Path::new);

        // A wrapper script sets `PWD` to the working copy.
        let bases = current
            .into_iter()
            .chain(self.dir())
            .filter(|dir| dir.is_absolute() && !is_working_copy(dir));
        bases.map(|dir| self.terragrunt.start_dir(dir, environment)).collect()
    }

    /// The command line of `provender exec`, up to the command to run.
    pub fn args(&self) -> &[String] {
        &self.args
    }

    /// The error for a variable that this program has not written.
    pub fn invalid() -> Diagnostic {
        let name = environment::PROVENDER_EXEC;

        ErrorKind::Usage
            .error(format!("the environment variable `{name}` is invalid"))
            .hint("unset it; only `provender exec` sets it")
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn both_names_of_the_variable_select_the_start_directory() {
        for name in ["TG_WORKING_DIR", "TERRAGRUNT_WORKING_DIR"] {
            let variables = [("PWD", "/repository"), (name, "live")];
            let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
            let environment = Environment::from_iter(variables);

            let invocation = Invocation::from_environment(&environment).unwrap();
            assert_eq!(invocation.start_dirs(&environment), [Path::new("/repository/live")]);
        }
    }
}
