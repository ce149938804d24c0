//! Prints the result of a run over packages in the same way for every command.

use std::io;

use crate::cli::output::{JsonReport, Verbosity, changes_table, stdout_width, verification_lines};
use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::project::RootsSummary;
use crate::report::{Summary, VerifyReport};

/// Prints errors and the summary, or the JSON document. Returns the exit code.
pub(super) fn report(
    session: &Session<'_>,
    command: &'static str,
    summary: &Summary,
) -> Option<ExitCode> {
    if session.printer.is_json() {
        session.printer.json(&JsonReport::from_summary(command, summary));
    } else {
        session.printer.errors(summary.errors());
        session.printer.summary(session.summary_format.lines(summary));
    }
    summary.exit_code()
}

/// Prints findings and errors, or the JSON document. Returns the exit code.
pub(super) fn report_verification(
    session: &Session<'_>,
    command: &'static str,
    verification: &VerifyReport,
) -> Option<ExitCode> {
    let printer = &session.printer;
    if printer.is_json() {
        printer.json(&JsonReport::from_verification(command, verification));
    } else {
        printer.output(verification_lines(verification, stdout_width()));
        let failure = verification.failure();
        printer.errors(failure.iter().chain(verification.summary.errors()));
    }
    verification.exit_code()
}

/// Prints the error of a command that also has a result.
pub(super) fn report_error(session: &Session<'_>, error: Option<&Diagnostic>) {
    if let Some(error) = error {
        session.printer.error(error);
    }
}

/// Like [`report`], for several root modules.
pub(super) fn report_roots(
    session: &Session<'_>,
    command: &'static str,
    tree: &RootsSummary,
) -> Option<ExitCode> {
    let printer = &session.printer;
    if printer.is_json() {
        printer.json(&JsonReport::from_tree(command, tree));
    } else {
        // With `-v`, each package and call has had its line.
        if let Some(table) =
            changes_table(tree).filter(|_| printer.verbosity() == Verbosity::Normal)
        {
            printer.note_table(&table);
        }
        printer.errors(tree.summaries().flat_map(Summary::errors));
        printer.summary(session.summary_format.roots_lines(tree, printer.verbosity()));
    }
    tree.exit_code()
}

/// The error for a result that cannot be printed.
pub(super) fn stdout_error(cause: &io::Error) -> Diagnostic {
    let hint = "the command itself has finished; free some space, or write the output elsewhere";
    ExitCode::Local.error("cannot write to standard output").caused_by(cause).hint(hint)
}
