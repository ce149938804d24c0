//! The input of a session that depends on the command.

use std::path::Path;

use crate::address::DirPattern;
use crate::cli::args::KeyArgs;
use crate::cli::output::SummaryFormat;
use crate::configuration::VariableArg;

/// The options of a command that its session needs. The default suits a command without any.
#[derive(Default)]
pub(crate) struct CommandOptions<'a> {
    /// Values for the variables of root modules.
    pub(crate) variables: &'a [VariableArg],
    /// The environment variables that Terragrunt units may read.
    pub(crate) allowed_env: &'a [String],
    /// Whether the command works on all root modules below `--chdir`.
    pub(crate) is_recursive: bool,
    /// Directories that `--recursive` skips.
    pub(crate) excluded: &'a [DirPattern],
    pub(crate) keys: KeyArgs,
    /// The root module that the command works on, unless it is the one in `--chdir`.
    pub(crate) root_module: Option<&'a Path>,
    /// Whether `--tool both` is valid.
    pub(crate) allows_both_tools: bool,
    /// Whether the command runs without reading `provender.hcl`.
    pub(crate) ignores_project_file: bool,
    pub(crate) summary_format: SummaryFormat,
}
