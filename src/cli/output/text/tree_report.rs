//! Prints the report of `tree` as a tree, an inverted tree or a flowchart.

use provender_foundation::diagnostic::Diagnostic;
use provender_upgrade::TreeReport;

use crate::output::text::inverted_tree::inverted_tree_lines;
use crate::output::text::mermaid::mermaid_lines;
use crate::output::text::tree::tree_lines;
use crate::output::{Printer, Report};

impl Report for TreeReport {
    fn print_text(&self, printer: &Printer) {
        printer.output(match self.inverted_depth {
            Some(depth) => inverted_tree_lines(&self.trees, depth),
            None => tree_lines(&self.trees),
        });
    }

    /// Mermaid is the only other format of `tree`.
    fn print_third_format(&self, printer: &Printer) {
        printer.output(mermaid_lines(&self.trees));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.failures.clone()
    }
}
