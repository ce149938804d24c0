//! The input of a session that depends on the command.

use std::path::{Path, PathBuf};

use crate::address::DirPattern;
use crate::cli::args::{KeyArgs, SearchArgs};
use crate::cli::output::SummaryFormat;
use crate::configuration::VariableArg;

/// The options of a command that its session needs. The default suits a command without any.
#[derive(Default)]
pub(crate) struct CommandOptions<'a> {
    /// Values for the variables of root modules.
    pub(crate) variables: &'a [VariableArg],
    /// The environment variables that Terragrunt units may read.
    pub(crate) allowed_env: &'a [String],
    /// `--from`.
    pub(crate) from: Option<&'a str>,
    /// The platforms that replace those of the project files.
    pub(crate) platforms: &'a [String],
    pub(crate) recursion: Recursion,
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

impl CommandOptions<'_> {
    /// The directory of the command's root module. `dir` is `--chdir`.
    pub(super) fn root_dir(&self, dir: &Path) -> PathBuf {
        self.root_module.map_or_else(|| dir.to_owned(), |root| dir.join(root))
    }

    /// Ignores `recursive` in the project file if the command `has_other_target` than root modules.
    pub(crate) fn recursive_unless(mut self, has_other_target: bool) -> Self {
        if has_other_target && self.recursion == Recursion::IfConfigured {
            self.recursion = Recursion::Off;
        }
        self
    }
}

/// Whether a command works on all root modules in `--chdir` and below.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Recursion {
    #[default]
    Off,
    On,
    /// `recursive` in the project file decides.
    IfConfigured,
}

impl Recursion {
    /// From `--recursive` and `--no-recursive`.
    pub(crate) fn from_flags(is_recursive: bool, search: &SearchArgs) -> Self {
        match (is_recursive, search.no_recursive) {
            (true, _) => Self::On,
            (false, true) => Self::Off,
            (false, false) => Self::IfConfigured,
        }
    }

    pub(crate) fn on_if(is_recursive: bool) -> Self {
        if is_recursive { Self::On } else { Self::Off }
    }
}
