//! The result of a command, and the one place that prints it.

use std::io;

use serde::Serialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_packages::report::SummaryDocument;

use crate::output::hints::diff_note;
use crate::output::json::Envelope;
use crate::output::printer::{Format, Printer};

/// The result of a command. It serializes as the `result` of the JSON document.
///
/// The other crates return plain data, and `output::text` implements this trait for their types. A
/// command that has partly failed still returns a report, with the failures in [`Self::errors`].
/// [`Printer::report`] chooses the format and prints those errors, so the other methods must not
/// print them.
pub(crate) trait Report: Serialize {
    /// Whether this report lists the changes itself, so that the printer omits its own `+`, `-` and
    /// `~` lines.
    fn replaces_changes(&self) -> bool {
        false
    }

    /// Prints the result, without the errors.
    fn print_text(&self, _printer: &Printer) {}

    /// Prints the closing lines of the text, which follow most errors.
    fn print_summary(&self, _printer: &Printer) {}

    /// Prints the result in the command's third format, if it has one.
    fn print_third_format(&self, printer: &Printer) {
        self.print_text(printer);
    }

    /// Everything that failed. The most severe error decides the exit code.
    fn errors(&self) -> Vec<Diagnostic> {
        Vec::new()
    }
}

/// A command without a result.
impl Report for () {}

/// The packages that were finished before a command failed, which only the JSON document has.
impl Report for Option<SummaryDocument> {}

/// A type-erased [`Report`]. The `Serialize` bound rules out `dyn Report`.
pub(crate) struct AnyReport {
    print: Box<PrintReport>,
    /// The errors of the report.
    pub(crate) errors: Vec<Diagnostic>,
}

type PrintReport = dyn FnOnce(&Printer, &str, &[Diagnostic]) -> Option<ErrorKind>;

impl AnyReport {
    pub(crate) fn new(report: impl Report + 'static) -> Self {
        Self {
            errors: report.errors(),
            print: Box::new(move |printer, command, errors| {
                printer.report(command, &report, errors)
            }),
        }
    }

    /// The report of a command that failed or was interrupted before it had a result.
    pub(crate) fn from_error(error: Diagnostic, printer: &Printer) -> Self {
        let packages = printer.take_finished();
        let finished = (!packages.is_empty()).then(|| SummaryDocument::from_rows(packages));

        Self { errors: vec![error], ..Self::new(finished) }
    }

    /// Prints the wrapped report with [`Printer::report`], and returns the most severe error kind.
    /// A `panic` that the command has survived follows the report's own errors.
    pub(crate) fn print(
        mut self,
        printer: &Printer,
        command: &str,
        panic: Option<Diagnostic>,
    ) -> Option<ErrorKind> {
        self.errors.extend(panic);
        (self.print)(printer, command, &self.errors)
    }
}

impl Printer {
    /// Prints the result and the errors of `command`, such as `cache gc`. Returns the kind of the
    /// most severe error, or `None` for success.
    fn report(
        &self,
        command: &str,
        report: &impl Report,
        errors: &[Diagnostic],
    ) -> Option<ErrorKind> {
        let error_kind = ErrorKind::most_severe(errors.iter().map(Diagnostic::kind));

        if !report.replaces_changes() {
            let may_break_calls = self.has_major_module_change();
            self.print_changes();
            if may_break_calls && let Some(note) = diff_note() {
                self.note(&note);
            }
        }

        match self.format() {
            // If outdated lock files are the only problem, end with the error, whose hint has the
            // command that updates them.
            Format::Text if errors.iter().all(Diagnostic::is_outdated_lock) => {
                report.print_text(self);
                report.print_summary(self);
                self.errors(errors);
            }
            Format::Text => {
                report.print_text(self);
                self.errors(errors);
                report.print_summary(self);
            }
            Format::Json => {
                self.json(&Envelope::new(command, report, self.take_warnings(), errors));
            }
            Format::Markdown | Format::Mermaid | Format::Cyclonedx => {
                report.print_third_format(self);
                self.errors(errors);
            }
        }

        error_kind
    }
}

/// The error for a result that cannot be printed.
pub(crate) fn stdout_error(cause: &io::Error) -> Diagnostic {
    let hint = "the command itself has finished; free some space, or write the output elsewhere";
    ErrorKind::Local.error("cannot write to standard output").caused_by(cause).hint(hint)
}
