//! All output to the terminal.
//!
//! A command returns a `Report`, which `report` prints in the chosen format.
//! `Printer` writes to stdout and stderr, and `Lines` escapes untrusted text for it. `text`,
//! `json`, `markdown` and `cyclonedx` format the results of commands; `error_report`, `reasons` and
//! `snippet` format errors; and `progress` draws the bars. `abbreviation` and `wrap` make text fit
//! the screen, and `table` aligns columns. `dialog` reads input during a login. `hints` spells
//! suggested commands.

mod abbreviation;
mod bar_target;
mod changes;
mod cyclonedx;
mod dialog;
mod error_report;
mod hint_source;
mod hints;
mod impact;
mod json;
mod lines;
mod logger;
mod markdown;
mod printer;
mod progress;
mod reasons;
mod report;
mod snippet;
mod spinner;
mod style;
mod table;
mod terminal;
mod text;
mod tool_json;
mod version_change;
mod wrap;

pub(crate) use abbreviation::{Abbreviations, format_list, format_roots};
pub(crate) use cyclonedx::Sbom;
pub(crate) use dialog::TerminalDialog;
pub(crate) use hint_source::{MirrorRole, RunSource};
pub(crate) use hints::{RunArguments, hint_text, parse_http_url};
pub(crate) use json::Envelope;
pub(crate) use lines::{Lines, is_safe_line};
pub(crate) use logger::install_logger;
pub(crate) use printer::{Format, Printer, PrinterOptions, Verbosity};
pub(crate) use progress::ProgressReporter;
pub(crate) use report::{AnyReport, Report, stdout_error};
pub(crate) use spinner::Spinner;
pub(crate) use style::Colour;
pub(crate) use table::Table;
pub(crate) use terminal::{is_interactive, stdout_width};
pub(crate) use text::{
    confirm_delete, confirm_digest, confirm_keys, confirm_prune, print_server_start,
};
pub(crate) use tool_json::{tool_message, validation_document};
