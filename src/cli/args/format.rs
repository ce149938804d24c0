//! `--format` and `--json`. Every report has text and JSON, and some have a third format.

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Arg, ArgAction, Command, ValueEnum as _};

use crate::output::Format;

pub(super) const FORMAT: &str = "format";

/// Commands whose stdout is a token, a log, a file, or the output of another program.
pub(super) const WITHOUT_REPORT: [&str; 5] = ["auth token", "serve", "completions", "man", "exec"];

/// Accepts `text`, `json` and `extra`.
pub(super) fn format_parser(extra: Option<Format>) -> impl TypedValueParser<Value = Format> {
    let formats = [Format::Text, Format::Json].into_iter().chain(extra);
    let values = formats.filter_map(|format| format.to_possible_value());

    PossibleValuesParser::new(values).try_map(|name| Format::from_str(&name, false))
}

/// Replaces the global options if the command `name` has other formats than text and JSON.
pub(crate) fn adjust_formats(command: Command, name: &str) -> Command {
    let option = |extra| {
        Arg::new(FORMAT)
            .long(FORMAT)
            .value_name("FORMAT")
            .default_value("text")
            .value_parser(format_parser(extra))
            .help("Format of the result on stdout")
    };

    match name {
        "upgrade" => command.arg(option(Some(Format::Markdown))),
        "tree" => command.arg(option(Some(Format::Mermaid))),
        "list" => command.arg(option(Some(Format::Cyclonedx))),
        _ if WITHOUT_REPORT.contains(&name) => {
            let json = Arg::new("json").long("json").action(ArgAction::SetTrue);
            command.arg(option(None).hide(true)).arg(json.hide(true))
        }
        _ => command,
    }
}
