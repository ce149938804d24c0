//! The output of `check`: the findings of `verify`, the errors, and one summary.

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::report::{Action, pluralize};
use provender_project::CheckReport;

use crate::output::lines::Lines;
use crate::output::markdown::{code_block, error_blocks};
use crate::output::text::findings::finding_lines;
use crate::output::text::summary::{module_count, package_ids};
use crate::output::{Printer, Report, stdout_width};

impl Report for CheckReport {
    fn replaces_changes(&self) -> bool {
        true
    }

    fn print_text(&self, printer: &Printer) {
        printer.result(finding_lines(&self.published.findings, stdout_width()));
    }

    fn print_summary(&self, printer: &Printer) {
        printer.summary(summary_line(self));
    }

    /// Markdown is the only other format of `check`.
    fn print_third_format(&self, printer: &Printer) {
        printer.output(markdown_lines(self));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        Self::errors(self)
    }
}

fn summary_line(report: &CheckReport) -> String {
    let roots = pluralize(report.roots.roots.len(), "root module");
    if !report.errors().is_empty() {
        return match report.failed_roots().len() {
            // An error such as an unreachable registry names no root module.
            0 => format!("checked {roots}, and failed"),
            count => format!("checked {roots}, found problems in {count}"),
        };
    }

    let verified = [&report.published.summary];
    let packages = pluralize(package_ids(&verified, Action::Verified).len(), "provider package");
    let modules = pluralize(module_count(&verified, Action::Verified), "module");
    format!("checked {roots}, {packages} and {modules}, no problems")
}

/// The verdict, and a code block each for the findings and for every error with its hints. Messages
/// quote the pull request, and only a code block keeps that text from mentioning or linking anything
/// (promise 1).
fn markdown_lines(report: &CheckReport) -> Lines {
    let errors = report.errors();
    let verdict = if errors.is_empty() { "passed" } else { "failed" };
    let mut lines =
        Lines::from(format!("**`provender check` {verdict}:** {}", summary_line(report)));

    lines.extend(code_block(Vec::from_iter(finding_lines(&report.published.findings, None))));
    lines.extend(error_blocks(&errors));
    lines
}
