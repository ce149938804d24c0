//! The command line of a call of `init` or `get`.

use std::ffi::OsString;
use std::path::PathBuf;

use crate::configuration::{Flag, parse_flags, split_words};
use crate::settings::{Environment, environment};

/// The commands of the tools that download packages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ToolCommand {
    Init,
    Get,
}

/// A call of a tool that downloads packages.
#[derive(Debug)]
pub(super) struct ToolCall {
    pub(super) command: ToolCommand,
    /// `-chdir`; empty without it.
    pub(super) dir: PathBuf,
    /// The arguments of the command, after those from the environment.
    words: Vec<String>,
    flags: Vec<Flag>,
}

impl ToolCall {
    /// `None` for other commands, for help, and for variables that the tool has to split itself.
    pub(super) fn parse(args: &[OsString], environment: &Environment) -> Option<Self> {
        let args: Vec<String> = args.iter().map(|it| it.to_string_lossy().into_owned()).collect();
        let (options, rest) = args.split_at(args.iter().position(|it| !it.starts_with('-'))?);
        let (name, command_args) = rest.split_first()?;
        let command = match name.as_str() {
            "init" => ToolCommand::Init,
            "get" => ToolCommand::Get,
            _ => return None,
        };
        let mut words = Vec::new();
        let own_variable = format!("{}_{name}", environment::TF_CLI_ARGS);
        for variable in [own_variable.as_str(), environment::TF_CLI_ARGS] {
            words.extend(split_words(environment.get(variable).unwrap_or_default())?);
        }
        words.extend_from_slice(command_args);
        let flags = parse_flags(options.iter().chain(&words).cloned());
        let is_help = |flag: &Flag| matches!(flag.name.as_str(), "h" | "help" | "v" | "version");
        let dir = options.iter().find_map(|it| it.strip_prefix("-chdir=")).unwrap_or_default();
        (!flags.iter().any(is_help)).then(|| Self { command, dir: dir.into(), words, flags })
    }

    fn flag(&self, name: &str) -> Option<&Flag> {
        self.flags.iter().rfind(|flag| flag.name == name)
    }

    /// The last value of a flag, unless it is empty.
    pub(super) fn value(&self, name: &str) -> Option<&str> {
        self.flag(name)?.value.as_deref().filter(|value| !value.is_empty())
    }

    /// The last value of a boolean flag, as Go parses it.
    pub(super) fn switch(&self, name: &str) -> Option<bool> {
        let value = self.flag(name)?.value.as_deref();
        Some(!matches!(value, Some("0" | "f" | "F" | "false" | "False" | "FALSE")))
    }

    /// The name of the flag that selects the newest versions.
    pub(super) fn upgrade_flag(&self) -> &'static str {
        match self.command {
            ToolCommand::Init => "upgrade",
            ToolCommand::Get => "update",
        }
    }

    /// `base` with all arguments in `TF_CLI_ARGS_init`, where `install` finds `-var`, `-var-file`
    /// and `-plugin-dir`.
    pub(super) fn environment(&self, base: &Environment) -> Environment {
        let quote = |word: &String| format!("'{}'", word.replace('\'', r"'\''"));
        let args = self.words.iter().map(quote).collect::<Vec<_>>().join(" ");
        base.clone().with(environment::TF_CLI_ARGS, "").with(environment::TF_CLI_ARGS_INIT, &args)
    }
}
