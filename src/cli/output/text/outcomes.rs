//! The reports that consist of package outcomes, such as those of `install` and `lock`.

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::report::{Action, Summary, WriteMode};
use provender_project::{InstallReport, LockReport, OutdatedFile, RunSummary};

use crate::output::markdown::{ReleaseDetails, changes_table};
use crate::output::reasons::{fact_lines, in_roots};
use crate::output::text::summary::SummaryFormat;
use crate::output::wrap::message_lines;
use crate::output::{Lines, Printer, Report, stdout_width};

/// Has only a summary, because the printer has already listed the changed packages.
impl Report for Summary {
    fn print_summary(&self, printer: &Printer) {
        printer.summary(SummaryFormat::Packages.lines(self));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        Self::errors(self).cloned().collect()
    }
}

impl Report for RunSummary {
    fn print_summary(&self, printer: &Printer) {
        printer.summary(SummaryFormat::Packages.roots_lines(self, printer.verbosity()));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.summaries().flat_map(Summary::errors).cloned().collect()
    }
}

impl Report for InstallReport {
    fn replaces_changes(&self) -> bool {
        has_outdated_locks(&self.roots)
            && self.roots.summaries().all(|root| root.written_lock_files.is_empty())
    }

    fn print_text(&self, printer: &Printer) {
        for OutdatedFile { root, message } in &self.differences {
            let prefix = if root.is_empty() { String::new() } else { format!("in `{root}`, ") };
            printer.result(format!("{prefix}{message}"));
        }
    }

    fn print_summary(&self, printer: &Printer) {
        if is_explained_by_errors(&self.roots, self.write_mode) {
            return;
        }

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
        self.write_mode == WriteMode::DryRun
    }

    fn print_text(&self, printer: &Printer) {
        if self.is_check || self.differences.is_empty() {
            return;
        }

        let mut differences = Vec::new();
        for root in &self.roots.roots {
            let name = Some(root.name.as_str()).filter(|name| !name.is_empty());
            differences
                .extend(root.summary.differences.iter().map(|difference| (difference, name)));
        }

        let roots = in_roots(differences.iter().filter_map(|(_, root)| *root));
        printer.result(format!("lock files would change{roots}"));
        for line in fact_lines(&differences) {
            printer.result(Lines::from_iter(message_lines("  ", &line, stdout_width())));
        }
    }

    fn print_summary(&self, printer: &Printer) {
        if self.is_up_to_date() {
            printer.summary("lock files are up to date");
        } else if !is_explained_by_errors(&self.roots, self.write_mode) {
            self.roots.print_summary(printer);
        }
    }

    /// Markdown is the only other format of `lock`.
    fn print_third_format(&self, printer: &Printer) {
        printer.output(changes_table(&self.changes, ReleaseDetails::Shown));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.roots.errors()
    }
}

fn has_outdated_locks(roots: &RunSummary) -> bool {
    roots.summaries().flat_map(Summary::errors).any(Diagnostic::is_outdated_lock)
}

/// Whether a summary would add nothing: a preview has failed, or outdated lock files have kept a
/// run from changing anything.
fn is_explained_by_errors(roots: &RunSummary, write_mode: WriteMode) -> bool {
    let has_changed = |root: &Summary| {
        let installed = root.count(Action::Installed) + root.count_modules(Action::Installed);
        installed > 0 || !root.written_lock_files.is_empty()
    };

    match write_mode {
        WriteMode::DryRun => roots.summaries().any(|root| root.error_kind().is_some()),
        WriteMode::Write => has_outdated_locks(roots) && !roots.summaries().any(has_changed),
    }
}
