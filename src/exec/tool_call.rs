//! The command line of a call that a shim acts on.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::MODULE_LOCK_NAME;
use provender_configuration::{
    ParsedFlags, data_dir, has_unit_file, is_false, parse_flags, saved_backend_type,
};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::ConfinedPath;
use provender_settings::{Environment, environment};

use crate::command_line::{CommandLine, NON_EVALUATING_COMMANDS, unreadable_error};
use crate::invocation::Invocation;

/// The commands of the tools that download or run packages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ToolCommand {
    Init,
    Get,
    /// `providers lock`, which installs nothing but selects versions.
    ProvidersLock,
    /// `plan`, `apply` and every other command that may evaluate the configuration.
    Run,
    /// `show` and the other commands that evaluate nothing, but start providers for their schemas.
    ReadSchemas,
    /// `output` under Terragrunt, which may have hidden the errors of the `init` before it.
    Output,
}

impl ToolCommand {
    /// The command `name`, which runs in `dir`; `None` if it needs nothing from a shim.
    fn parse(name: &str, dir: &Path, environment: &Environment) -> Option<Self> {
        let has_cloud_backend = || {
            let data_dir = ConfinedPath::new(dir.join(data_dir(environment)));
            saved_backend_type(&data_dir).as_deref() == Some("cloud")
        };

        let group = name.split(' ').next().unwrap_or(name);
        let command = match name {
            "init" => return Some(Self::Init),
            "get" => return Some(Self::Get),
            "providers lock" => return Some(Self::ProvidersLock),
            "output" if Invocation::is_under_terragrunt(environment) => return Some(Self::Output),
            "show" | "state show" | "providers schema" => Self::ReadSchemas,
            // For HCP Terraform, the tools also upload a new state as JSON, which needs the schemas.
            "taint"
            | "untaint"
            | "state move"
            | "state mv"
            | "state push"
            | "state remove"
            | "state replace-provider"
            | "state rm"
                if has_cloud_backend() =>
            {
                Self::ReadSchemas
            }
            _ if group == "help" || NON_EVALUATING_COMMANDS.contains(&group) => return None,
            _ => Self::Run,
        };
        may_have_packages(dir, environment).then_some(command)
    }
}

/// How thoroughly a shim compares modules with the module lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ShimCheck {
    /// The tool loads the configuration from disk, so every locked module has to match.
    Full,
    /// The tool applies a saved plan, which has its own copy of the configuration, but may run the
    /// scripts of installed modules. The check downloads nothing, and a module passes if it is
    /// missing or cannot be compared. The rules apply as always.
    SavedPlan,
}

/// A call of a tool that downloads or runs packages.
#[derive(Debug)]
pub struct ToolCall {
    /// The name of the command, such as `plan`.
    pub name: String,
    pub(super) command: ToolCommand,
    /// The value of `-chdir`; empty if the option is absent.
    pub dir: PathBuf,
    pub(super) check_mode: ShimCheck,
    /// The arguments of the command, after those from the environment.
    words: Vec<String>,
    parsed: ParsedFlags,
    /// A variable whose arguments are missing from `words`, because it cannot be split.
    unreadable_variable: Option<String>,
}

impl ToolCall {
    /// Parses the arguments of a tool, with those from `TF_CLI_ARGS`. `None` for help, and for the
    /// calls that need nothing from a shim.
    ///
    /// Fails if the directory or the command is unclear, since the call could not be checked.
    pub fn parse(args: &[OsString], environment: &Environment) -> Result<Option<Self>, Diagnostic> {
        let args = args.iter().map(|arg| arg.to_string_lossy().into_owned()).collect();
        let Some(line) = CommandLine::parse(args, environment)? else { return Ok(None) };

        let CommandLine { dir, command: name, words, unreadable_variable } = line;
        let dir = PathBuf::from(dir);
        let Some(command) = ToolCommand::parse(&name, &Path::new(".").join(&dir), environment)
        else {
            return Ok(None);
        };

        let parsed = parse_flags(&words);
        let plan = parsed.operands.first().map(|index| dir.join(&words[*index]));
        let applies_plan = name == "apply" && plan.is_some_and(|file| file.is_file());
        let check_mode = if applies_plan { ShimCheck::SavedPlan } else { ShimCheck::Full };

        Ok(Some(Self { name, command, dir, check_mode, words, parsed, unreadable_variable }))
    }

    /// Fails if the arguments cannot be parsed. The errors quote no values, which may be secrets.
    pub(super) fn validate(&self) -> Result<(), Diagnostic> {
        if let Some(variable) = &self.unreadable_variable {
            return Err(unreadable_error(variable));
        }
        if self.parsed.is_malformed() {
            let error = ErrorKind::Usage.error("an argument is not an option, or lacks its value");
            return Err(error.hint("write `-NAME=VALUE`, and choose a directory with `-chdir=DIR`"));
        }

        Ok(())
    }

    /// The command line `args` of this call with the flags `added`, which must precede a `--`.
    pub fn with_flags(&self, args: &[OsString], added: &[OsString]) -> Vec<OsString> {
        let ends_flags = self.parsed.has_terminator && args.last().is_some_and(|arg| arg == "--");
        let (flags, rest) = args.split_at(args.len() - usize::from(ends_flags));

        [flags, added, rest].concat()
    }

    /// The last value of a flag, unless it is empty.
    pub(super) fn value(&self, name: &str) -> Option<&str> {
        self.parsed.last(name)?.value.as_deref().filter(|value| !value.is_empty())
    }

    /// The last value of a boolean flag, as Go parses it.
    pub fn switch(&self, name: &str) -> Option<bool> {
        let value = self.parsed.last(name)?.value.as_deref();
        Some(!value.is_some_and(is_false))
    }

    /// Whether the tool prints its errors as JSON. With `-json`, commands such as `show` print
    /// only their result that way.
    pub fn has_json_errors(&self) -> bool {
        !matches!(self.command, ToolCommand::ReadSchemas | ToolCommand::Output)
            && self.switch("json") == Some(true)
    }

    /// Whether the tool may run although the shim has failed, because it would only have explained
    /// the tool's own error.
    pub fn needs_no_check(&self) -> bool {
        self.command == ToolCommand::Output
    }

    pub fn applies_saved_plan(&self) -> bool {
        self.check_mode == ShimCheck::SavedPlan
    }

    /// Whether the tool may compare the installed providers with the lock file.
    pub fn hashes_providers(&self) -> bool {
        matches!(self.command, ToolCommand::Init | ToolCommand::Run | ToolCommand::ReadSchemas)
    }

    /// Whether Terragrunt copies the lock file back into the unit after this call.
    pub(super) fn writes_lock_file(&self) -> bool {
        matches!(self.command, ToolCommand::Init | ToolCommand::ProvidersLock)
    }

    /// Whether the call asks for the newest versions: `init -upgrade` or `get -update`.
    pub(super) fn upgrades(&self) -> bool {
        let is_on = |name| self.switch(name) == Some(true);
        (self.command == ToolCommand::Init && is_on("upgrade"))
            || (self.command == ToolCommand::Get && is_on("update"))
    }

    pub(super) fn is_read_only(&self) -> bool {
        self.parsed.has_read_only_lock_file()
    }

    /// Whether the call is an `init` that reads the state, and installs the providers in it.
    pub(super) fn installs_for_state(&self) -> bool {
        self.command == ToolCommand::Init
            && self.switch("backend") != Some(false)
            && self.switch("cloud") != Some(false)
    }

    pub(super) fn gets_modules(&self) -> bool {
        self.switch("get") != Some(false)
    }

    /// The flag that keeps an upgrade from replacing the installed modules.
    pub(super) fn keep_modules_flag(&self) -> &'static str {
        if self.command == ToolCommand::Get { "-update=false" } else { "-get=false" }
    }

    /// `base` with all arguments in `TF_CLI_ARGS_init`, where `install` finds `-var`, `-var-file`,
    /// `-plugin-dir` and `-test-directory`.
    pub fn environment(&self, base: &Environment) -> Environment {
        let quote = |word: &String| format!("'{}'", word.replace('\'', r"'\''"));
        let args = self.words.iter().map(quote).collect::<Vec<_>>().join(" ");
        base.clone().with(environment::TF_CLI_ARGS, "").with(environment::TF_CLI_ARGS_INIT, &args)
    }
}

/// Whether `dir` has anything that a shim checks before the configuration is evaluated.
fn may_have_packages(dir: &Path, environment: &Environment) -> bool {
    has_unit_file(dir)
        || dir.join(MODULE_LOCK_NAME).exists()
        || dir.join(data_dir(environment)).exists()
}
