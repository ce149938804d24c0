//! Options that all commands share.

use std::path::PathBuf;

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Error, ValueEnum};

use provender_foundation::address::Tool;
use provender_settings::RunStart;

use crate::args::output::{FORMAT, format_parser};
use crate::args::shared::SharedArgs;
use crate::output::Format;

/// Global options
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Global options")]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of its own")]
pub(crate) struct GlobalArgs {
    /// Run as if `provender` was started in DIR (the root module)
    ///
    /// If DIR is below the current directory, is in no repository and has no project file, the
    /// project file of the current directory applies.
    #[arg(short = 'C', long, value_name = "DIR", global = true, hide_short_help = true)]
    pub(crate) chdir: Option<PathBuf>,

    // No option sets this field. A shim sets it together with `chdir`.
    #[arg(skip)]
    pub(crate) shim_start: Option<RunStart>,

    /// Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to
    /// the top of the repository]
    ///
    /// Outside of a repository, a subdirectory without a project file takes that of the current
    /// directory. Under `exec`, so does a wrapper's temporary directory.
    #[arg(long, value_name = "FILE", global = true, hide_short_help = true)]
    pub(crate) config: Option<PathBuf>,

    /// Tool to act for
    ///
    /// Selects its registry, settings and lock file. Without this option and `PROVENDER_TOOL`,
    /// `tool` in the project file decides. Otherwise the tool is detected from the root module, its
    /// lock file, version files such as `.opentofu-version`, and the programs on `PATH`. The
    /// default is `terraform`, or `tofu` for a Terragrunt unit. Use `-v` to see the reason.
    #[arg(long, value_name = "TOOL", global = true, hide_short_help = true)]
    pub(crate) tool: Option<ToolName>,

    /// Do not use the network
    ///
    /// Uses only the lock file, the package cache, installed packages and mirrors on disk. Anything
    /// missing is reported, and the exit code is 12.
    #[arg(long, global = true, hide_short_help = true)]
    pub(crate) offline: bool,

    /// Print only errors and requested output, such as the list of `versions`
    #[arg(short, long, global = true, conflicts_with = "verbose", hide_short_help = true)]
    pub(crate) quiet: bool,

    /// Print decisions and requests; use twice to add headers (never secrets)
    #[arg(short, long, global = true, action = clap::ArgAction::Count, hide_short_help = true)]
    pub(crate) verbose: u8,

    /// Format of the result on stdout
    #[arg(long, value_name = "FORMAT", default_value = "text", global = true)]
    #[arg(hide_short_help = true)]
    #[arg(value_parser = format_parser(None))]
    pub(crate) format: Format,

    /// Short for `--format json`
    #[arg(long, global = true, hide_short_help = true)]
    pub(super) json: bool,

    /// When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)
    #[arg(long, value_name = "WHEN", default_value = "auto", global = true)]
    #[arg(hide_short_help = true)]
    pub(crate) color: ColorChoice,

    /// Do not show progress bars
    #[arg(long, global = true, hide_short_help = true)]
    pub(crate) no_progress: bool,

    /// The options that only some commands have
    #[arg(skip)]
    pub(crate) shared: SharedArgs,
}

impl GlobalArgs {
    /// Applies `--json` to `format`.
    ///
    /// Fails if `--json` contradicts `--format`. Clap misses that conflict if one of the options
    /// stands before the subcommand.
    pub(crate) fn resolve_format(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        if self.json && self.format != Format::Json {
            if matches.value_source(FORMAT) == Some(ValueSource::CommandLine) {
                let message = "`--json` cannot be used with another `--format`";
                return Err(Error::raw(ErrorKind::ArgumentConflict, message));
            }
            self.format = Format::Json;
        }

        Ok(())
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ToolName {
    /// Terraform
    Terraform,
    /// OpenTofu
    Tofu,
    /// One mirror for both (only for `mirror`)
    Both,
}

impl ToolName {
    /// The selected tools: one, or two for `both`.
    pub(crate) fn tools(self) -> &'static [Tool] {
        match self {
            Self::Terraform => &[Tool::Terraform],
            Self::Tofu => &[Tool::Tofu],
            Self::Both => &Tool::ALL,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ColorChoice {
    /// When writing to a terminal
    Auto,
    /// Always
    Always,
    /// Never
    Never,
}
