//! All output to the terminal.
//!
//! `Printer` writes to stdout and stderr, and `Lines` escapes untrusted text for it. `text` and
//! `json` format the results of commands, `error_report` and `snippet` format errors, and
//! `progress` draws the bars. `abbreviation`, `wrap` and `table` make text fit the screen.
//! `dialog` and `prompt` read input during a login.

mod abbreviation;
mod dialog;
mod error_report;
mod hints;
mod json;
mod lines;
mod logger;
mod printer;
mod progress;
mod prompt;
mod snippet;
mod table;
mod terminal;
mod text;
mod tool_json;
mod wrap;

pub(crate) use crate::report::{format_bytes, pluralize};
pub(crate) use abbreviation::{Abbreviations, format_list, format_roots};
pub(crate) use dialog::TerminalDialog;
pub(crate) use hints::RunningCommand;
pub(crate) use json::ListedRow;
pub(crate) use json::Sbom;
pub use json::{CacheReport, JsonReport, VersionRow};
pub(crate) use lines::{Lines, is_safe_line};
pub(crate) use logger::install_logger;
pub(crate) use printer::{Colour, Printer, PrinterOptions, Verbosity};
pub(crate) use progress::ProgressReporter;
pub(crate) use prompt::restore_terminal;
pub(crate) use table::Table;
pub(crate) use terminal::{is_interactive, stdout_width};
pub(crate) use text::{
    CredentialsRow, ExplanationReport, HostReport, OutdatedTable, SummaryFormat,
    cache_finding_line, cache_lines, cache_totals, cached_module_lines, change_lines,
    changes_table, directory_lines, explanation_lines, held_back_lines, inverted_tree_lines,
    login_lines, logout_lines, markdown_lines, mermaid_lines, mirror_lines, package_lines,
    plan_lines, print_diff, prune_lines, status_lines, tree_lines, unchecked_lines,
    verification_lines,
};
pub(crate) use tool_json::tool_diagnostic;
