//! The changes between two revisions: one line for each package, a sentence for what `diff` cannot see,
//! and then the findings.

use std::collections::BTreeMap;

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::report::pluralize;
use provender_project::{ChangeKind, DiffReport};

use crate::output::abbreviation::format_long_list;
use crate::output::impact::{finding_lines, not_compared_lines, with_impacts};
use crate::output::markdown::{ReleaseDetails, changes_table, code, with_paragraphs};
use crate::output::version_change::{
    Quote, change_mark, describe_change, in_roots, literal, new_hashes_sentence,
};
use crate::output::{Printer, Report};

impl Report for DiffReport {
    fn print_text(&self, printer: &Printer) {
        let (changes, moved) = self.changes.versions.without_registry_moves();

        let mut lines = Vec::new();
        for (change, details) in changes.for_review() {
            if change.kind() != ChangeKind::Platforms {
                let mark = change_mark(change.kind()).map(|mark| format!(" ({mark})"));
                let roots = in_roots(&details.roots, literal);
                lines.push(describe_change(change) + &mark.unwrap_or_default() + &roots);
            }
        }
        lines.extend(new_hashes_sentence(&changes, literal));
        lines.extend(move_sentence(moved.len()));

        if lines.is_empty() && self.failures.is_empty() {
            printer.summary("no locked package has changed");
        }
        lines.extend(unlocked_sentences(self, literal));
        lines.extend(not_compared_lines(&self.not_compared));
        lines.extend(finding_lines(&self.changes.findings));

        printer.messages(lines);
    }

    /// Markdown is the only other format of `diff`.
    fn print_third_format(&self, printer: &Printer) {
        let (changes, moved) = self.changes.versions.without_registry_moves();
        let mut sentences = Vec::from_iter(move_sentence(moved.len()));
        sentences.extend(unlocked_sentences(self, code));

        // The errors go to stderr, and a reviewer would take the table for complete.
        if !self.failures.is_empty() {
            let files = pluralize(self.failures.len(), "lock file");
            sentences.push(format!("**not compared:** {files} that cannot be read"));
        }

        let table = changes_table(&changes, ReleaseDetails::Omitted);
        let table = with_paragraphs(table, sentences);
        printer.output(with_impacts(
            table,
            &self.changes.findings,
            &self.not_compared,
            &BTreeMap::new(),
        ));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.failures.clone()
    }
}

/// Their hashes are new, since the two registries have different builds.
fn move_sentence(count: usize) -> Option<String> {
    let packages = pluralize(count, "package");
    (count > 0).then(|| format!("moved {packages} to the other tool's registry, with new hashes"))
}

fn unlocked_sentences(report: &DiffReport, quote: Quote) -> Vec<String> {
    let groups = [
        ("the remote modules", &report.without_module_lock),
        ("any remote modules", &report.unknown_sources),
    ];

    let mut sentences = Vec::new();
    for (modules, roots) in groups.into_iter().filter(|(_, roots)| !roots.is_empty()) {
        let names: Vec<_> = roots.iter().map(|root| quote(root)).collect();
        let names =
            if roots == &["."] { "this root module".to_owned() } else { format_long_list(&names) };
        sentences.push(format!("no module lock, so not compared: {modules} of {names}"));
    }
    sentences
}
