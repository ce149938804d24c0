//! The options that choose what a command prints: its format, and a preview of its changes.

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Arg, ArgAction, Args, ValueEnum as _};

use provender_packages::report::WriteMode;

use crate::output::Format;

pub(super) const FORMAT: &str = "format";

/// A parser for `--format` that accepts `text`, `json` and the command's `extra` format.
pub(super) fn format_parser(extra: Option<Format>) -> impl TypedValueParser<Value = Format> {
    let formats = [Format::Text, Format::Json].into_iter().chain(extra);
    let values = formats.filter_map(|format| format.to_possible_value());

    PossibleValuesParser::new(values).try_map(|name| Format::from_str(&name, false))
}

/// Replaces the global `--format` of a command that has a third format.
pub(crate) fn third_format(format: Format) -> Arg {
    format_option(Some(format))
}

/// Hides `--format` and `--json` of a command whose stdout is a token, a log, a file, or the output
/// of another program.
pub(crate) fn no_report() -> [Arg; 2] {
    let json = Arg::new("json").long("json").action(ArgAction::SetTrue);
    [format_option(None).hide(true), json.hide(true)]
}

fn format_option(extra: Option<Format>) -> Arg {
    Arg::new(FORMAT)
        .long(FORMAT)
        .value_name("FORMAT")
        .default_value("text")
        .value_parser(format_parser(extra))
        .help("Format of the result on stdout")
}

#[derive(Debug, Clone, Copy, Default, Args)]
pub(crate) struct PreviewArgs {
    /// Show what would change, and change nothing
    #[arg(long)]
    pub(crate) dry_run: bool,

    /// Like `--dry-run`, but exit with 11 if anything would change
    #[arg(long, hide_short_help = true)]
    pub(crate) check: bool,
}

impl PreviewArgs {
    pub(crate) fn write_mode(self) -> WriteMode {
        write_mode(self.dry_run || self.check)
    }
}

pub(crate) fn write_mode(is_dry_run: bool) -> WriteMode {
    if is_dry_run { WriteMode::DryRun } else { WriteMode::Write }
}
