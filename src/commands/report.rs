//! Prints the result of a run over packages in the same way for every command.

use std::io;

use crate::commands::context::Context;
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::{Summary, TreeSummary, Verification};
use crate::ui::{JsonReport, answer_width, finding_lines, verification_line};

/// Prints errors and the summary, or the JSON document. Returns the exit code.
pub(super) fn report(
    context: &Context<'_>,
    command: &'static str,
    summary: &Summary,
) -> Option<ExitCode> {
    if context.printer.is_json() {
        context.printer.json(&JsonReport::of_summary(command, summary));
    } else {
        context.printer.errors(summary.errors());
        context.printer.summary(context.totals.lines(summary));
    }
    summary.exit_code()
}

/// Prints findings and errors, or the JSON document. Returns the exit code.
pub(super) fn report_verification(
    context: &Context<'_>,
    command: &'static str,
    verification: &Verification,
) -> Option<ExitCode> {
    let printer = &context.printer;
    if printer.is_json() {
        printer.json(&JsonReport::of_verification(command, verification));
    } else {
        let mut lines = finding_lines(&verification.findings, answer_width());
        lines.push(verification_line(verification));
        printer.answer(lines);
        let failure = verification.failure();
        printer.errors(failure.iter().chain(verification.summary.errors()));
    }
    verification.exit_code()
}

/// Prints the error of a command that also has a result.
pub(super) fn report_error(context: &Context<'_>, error: Option<&Diagnostic>) {
    if let Some(error) = error {
        context.printer.error(error);
    }
}

/// Like [`report`], for several root modules.
pub(super) fn report_tree(
    context: &Context<'_>,
    command: &'static str,
    tree: &TreeSummary,
) -> Option<ExitCode> {
    let printer = &context.printer;
    if printer.is_json() {
        printer.json(&JsonReport::of_tree(command, tree));
    } else {
        printer.errors(tree.summaries().flat_map(Summary::errors));
        printer.summary(context.totals.tree_lines(tree, printer.verbosity()));
    }
    tree.exit_code()
}

/// The error for a result that cannot be printed.
pub(super) fn unwritten(cause: &io::Error) -> Diagnostic {
    let hint = "the command itself has finished; free some space, or write the output elsewhere";
    ExitCode::Local.error("cannot write to standard output").caused_by(cause).hint(hint)
}
