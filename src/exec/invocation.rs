//! What `provender exec` passes to its shims in an environment variable: its options, and the user's
//! values of the variables that it has replaced.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::{Deserialize, Serialize};

use provender_configuration::terragrunt_arguments::TerragruntOptions;
use provender_configuration::{ToolChoiceOrigin, is_working_copy};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::context::RunContext;
use provender_settings::{Environment, RunStart, environment};

use crate::files::ShimLocation;
use crate::program::{ToolProgram, is_terragrunt};
use crate::terragrunt::TerragruntRun;

/// The program that calls the shims for the tools.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
pub(super) enum Caller {
    /// `exec` itself, whose command is a tool.
    Exec,
    Terragrunt,
    #[default]
    Unknown,
}

/// The command that `exec` runs.
pub struct ExecRequest<'a> {
    pub program: &'a OsStr,
    pub args: &'a [OsString],
    /// Our own command line up to `program`, which each shim parses again.
    pub options: &'a [OsString],
}

/// How `provender exec` was called.
#[derive(Default, Clone, Deserialize, Serialize)]
pub struct Invocation {
    /// The base of the relative paths in `args`. `None` if a shim runs without `exec`.
    pub dir: Option<PathBuf>,
    /// Where the user has started `exec`, before any `--chdir`.
    pub user_dir: Option<PathBuf>,
    /// The command line up to the command to run.
    pub args: Vec<String>,
    /// The tool that `--tool` or `PROVENDER_TOOL` names.
    pub(super) tool: Option<String>,
    pub(super) caller: Caller,
    /// The options of the command, in case it is Terragrunt or passes them on to it.
    pub(super) terragrunt: TerragruntOptions,
    pub(super) replaced: ReplacedVariables,
    pub(super) gate: Option<UnitGate>,
    /// Where further shims go; `None` if a shim runs without `exec`.
    pub(super) shims: Option<ShimLocation>,
    /// A file that the first call of a shim deletes. If it remains, no shim was used.
    pub(super) unused_marker: Option<PathBuf>,
}

/// What the gate knows about the call of Terragrunt. It has no `Debug`, because the user's command may
/// have a secret.
#[derive(Clone, Deserialize, Serialize)]
pub(super) struct UnitGate {
    pub(super) run: TerragruntRun,
    pub(super) user_command: Option<String>,
    /// Has a file for each unit that has called the gate, if Terragrunt also calls it while it looks for
    /// units. A refusal would then fail the whole run.
    pub(super) discovered_dir: Option<PathBuf>,
}

impl Invocation {
    pub(super) fn new(
        context: &RunContext<'_>,
        request: &ExecRequest<'_>,
        shims: &ShimLocation,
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
            dir: Some(as_text(&context.dir)),
            user_dir: Some(as_text(&context.settings.working_dir)),
            args: args.collect(),
            tool: (choice.chosen_by == ToolChoiceOrigin::User).then(|| choice.tool.to_string()),
            caller,
            terragrunt: TerragruntOptions::parse(request.args),
            shims: Some(ShimLocation {
                shared: shims.shared.as_deref().map(as_text),
                temp: as_text(&shims.temp),
            }),
            ..Self::default()
        }
    }

    /// The same invocation, for a call of Terragrunt with `args`.
    pub(super) fn with_terragrunt(self, args: &[OsString]) -> Self {
        Self {
            caller: Caller::Terragrunt,
            terragrunt: TerragruntOptions::parse(args),
            replaced: ReplacedVariables::default(),
            gate: None,
            ..self
        }
    }

    /// The value of [`environment::PROVENDER_EXEC`].
    pub(super) fn encode(&self) -> String {
        serde_json::to_string(self).expect("texts make JSON")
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

    /// The variables that an enclosing `exec` has set for Terragrunt.
    pub(super) fn replaced_variables(environment: &Environment) -> ReplacedVariables {
        Self::from_environment(environment).map(|own| own.replaced).unwrap_or_default()
    }

    /// `environment` as the user has set it. The default registry of an enclosing `exec` only routes
    /// Terragrunt's download, so a `tfr:///` source keeps the address in its lock entry (promise 4).
    pub fn user_environment(environment: &Environment) -> Environment {
        Self::replaced_variables(environment).restored(environment)
    }

    /// Whether `exec` has started the Terragrunt that calls this shim.
    pub fn is_under_terragrunt(environment: &Environment) -> bool {
        Self::from_environment(environment).is_ok_and(|own| own.caller == Caller::Terragrunt)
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
            .chain(self.dir.as_deref())
            .filter(|dir| dir.is_absolute() && !is_working_copy(dir));
        bases.map(|dir| self.terragrunt.start_dir(dir, environment)).collect()
    }

    /// The error for a variable that this program has not written.
    pub fn invalid() -> Diagnostic {
        let name = environment::PROVENDER_EXEC;

        ErrorKind::Usage
            .error(format!("the environment variable `{name}` is invalid"))
            .hint("unset it; only `provender exec` sets it")
    }
}

/// JSON cannot hold a path that is not valid Unicode.
pub(super) fn as_text(path: &Path) -> PathBuf {
    path.to_string_lossy().into_owned().into()
}

/// The variables that `exec` sets only for Terragrunt, by name. The tool, its provisioners and
/// `provender` itself get the user's values back.
#[derive(Debug, Default, Clone, Deserialize, Serialize)]
pub(super) struct ReplacedVariables(BTreeMap<String, Replacement>);

#[derive(Debug, Clone, Deserialize, Serialize)]
struct Replacement {
    value: String,
    original: Option<String>,
}

impl ReplacedVariables {
    /// Sets `name` for `command`, and remembers its value in `environment`.
    pub(super) fn set(
        &mut self,
        command: &mut Command,
        name: &str,
        value: String,
        environment: &Environment,
    ) {
        command.env(name, &value);

        let original = environment.non_empty(name).map(str::to_owned);
        self.0.insert(name.to_owned(), Replacement { value, original });
    }

    pub(super) fn contains(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// `environment` with the user's values. A variable that the user lacks is empty.
    pub(super) fn restored(&self, environment: &Environment) -> Environment {
        self.originals(environment).fold(environment.clone(), |restored, (name, original)| {
            restored.with(name, original.unwrap_or_default())
        })
    }

    /// Gives `command` the user's values. `environment` may have been restored already.
    pub(super) fn restore(&self, command: &mut Command, environment: &Environment) {
        for (name, original) in self.originals(environment) {
            match original {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
    }

    /// Leaves out a variable that was changed again, as by a unit's `env_vars`.
    fn originals<'r>(
        &'r self,
        environment: &'r Environment,
    ) -> impl Iterator<Item = (&'r str, Option<&'r str>)> {
        self.0.iter().filter_map(|(name, Replacement { value, original })| {
            let current = environment.non_empty(name);
            let is_ours = current == Some(value.as_str()) || current == original.as_deref();
            is_ours.then_some((name.as_str(), original.as_deref()))
        })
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

    #[test]
    fn only_our_own_value_is_replaced_with_the_original() {
        for (original, current, expected) in [
            ("user", "ours", Some("user")),
            ("", "ours", None),
            ("user", "of the unit", Some("of the unit")),
            ("", "of the unit", Some("of the unit")),
        ] {
            let environment = |value| Environment::default().with("NAME", value);
            let mut command = provender_foundation::process::user_command("unused".as_ref());
            let mut replaced = ReplacedVariables::default();
            replaced.set(&mut command, "NAME", "ours".to_owned(), &environment(original));

            assert_eq!(replaced.restored(&environment(current)).non_empty("NAME"), expected);
        }
    }
}
