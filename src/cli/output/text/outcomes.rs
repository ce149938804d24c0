//! The reports that consist of package outcomes, such as those of `install` and `lock`.

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::report::Summary;
use provender_project::{InstallReport, LockDifference, LockReport, RootsSummary};

use crate::output::text::summary::SummaryFormat;
use crate::output::{Printer, Report};

impl Report for Summary {
    /// Prints nothing, because the printer has the changes.
    fn print_text(&self, _: &Printer) {}

    fn print_summary(&self, printer: &Printer) {
        printer.summary(SummaryFormat::Packages.lines(self));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        Self::errors(self).cloned().collect()
    }
}

impl Report for RootsSummary {
    fn print_text(&self, _: &Printer) {}

    fn print_summary(&self, printer: &Printer) {
        printer.summary(SummaryFormat::Packages.roots_lines(self, printer.verbosity()));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.summaries().flat_map(Summary::errors).cloned().collect()
    }
}

impl Report for InstallReport {
    fn print_text(&self, printer: &Printer) {
        print_differences(&self.differences, printer);
    }

    fn print_summary(&self, printer: &Printer) {
        // Without packages, the summary would be "nothing to do".
        let has_packages =
            self.roots.summaries().any(|root| root.packages.len() + root.modules.len() > 0);
        if !has_packages && !self.differences.is_empty() {
            return;
        }

        let format = SummaryFormat::Providers { duration: self.duration };
        printer.summary(format.roots_lines(&self.roots, printer.verbosity()));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.roots.errors()
    }
}

impl Report for LockReport {
    fn replaces_changes(&self) -> bool {
        self.is_up_to_date()
    }

    fn print_text(&self, printer: &Printer) {
        if self.is_up_to_date() {
            return;
        }

        print_differences(&self.differences, printer);
    }

    fn print_summary(&self, printer: &Printer) {
        if self.is_up_to_date() {
            printer.summary("lock files are up to date");
        } else {
            self.roots.print_summary(printer);
        }
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.roots.errors()
    }
}

fn print_differences(differences: &[LockDifference], printer: &Printer) {
    let previewed = differences.iter().filter(|difference| !difference.is_error);
    for LockDifference { root, message, .. } in previewed {
        let prefix = if root.is_empty() { String::new() } else { format!("in `{root}`, ") };
        printer.result(format!("{prefix}{message}"));
    }
}
