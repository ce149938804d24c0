//! Changed versions as lines, as a table for a pull request, and as a diff.

use std::collections::BTreeSet;
use std::path::Path;

use provender_foundation::diagnostic::{Diagnostic, notice};
use provender_packages::report::{WriteMode, format_names, pluralize};
use provender_project::{ChangeDetails, Impacts, VersionChange};
use provender_upgrade::{
    ConstraintChange, EditedFile, UpgradeCandidates, UpgradeReport, UpgradeTarget,
};

use crate::output::Report;
use crate::output::abbreviation::{format_long_list, is_verbose};
use crate::output::impact::{finding_lines, not_compared_lines, with_impacts};
use crate::output::lines::{Lines, sanitize_line};
use crate::output::markdown::{
    ReleaseDetails, changes_table, error_blocks, held_back_list, list_item,
};
use crate::output::printer::Printer;
use crate::output::text::outdated::{held_back_sentences, unchecked_lines};
use crate::output::version_change::{change_mark, describe_change};

/// How many edited files are named without `-v`. More are only counted.
const MAX_NAMED_FILES: usize = 3;

impl Report for UpgradeReport {
    fn replaces_changes(&self) -> bool {
        true
    }

    fn print_text(&self, printer: &Printer) {
        print_blockers(self, printer);

        match self.write_mode {
            WriteMode::Write => printer.summary(Lines::from_iter(result_lines(self))),
            WriteMode::DryRun => {
                for file in &self.files {
                    print_diff(printer, file, &self.dir);
                }
                // Stdout is reserved for the diff.
                printer.note_result([result_lines(self), impact_lines(self)].concat());
            }
        }
    }

    fn print_summary(&self, printer: &Printer) {
        if self.write_mode == WriteMode::Write {
            self.roots.print_summary(printer);
            printer.summary(Lines::from_iter(impact_lines(self)));
        }
    }

    /// Markdown is the only other format of `upgrade`.
    fn print_third_format(&self, printer: &Printer) {
        // The warnings of `print_blockers` have their own lists.
        let warnings = printer.take_warnings();
        print_blockers(self, printer);
        printer.note_result([result_lines(self), impact_lines(self)].concat());

        // Without a change, there is no pull request to describe.
        let Impacts { findings, not_compared } = &self.impacts;
        if self.changes.0.is_empty() && not_compared.is_empty() {
            return;
        }

        let warnings = warnings.iter().map(|text| list_item(text, &BTreeSet::new()));
        let (too_new, warnings) = warnings.partition(|item| item.contains(" is held back until "));

        let mut lines = changes_table(&self.changes, ReleaseDetails::Shown);
        for (title, list) in [
            ("Warnings:", warnings),
            ("Held back:", [held_back_list(&own_rows(self)), too_new].concat()),
            ("Left out:", left_out_list(self)),
        ] {
            if !list.is_empty() {
                lines.extend(["", title, ""]);
                lines.extend(list);
            }
        }
        printer.output(with_impacts(lines, findings, not_compared, &self.changelogs));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.roots.errors().into_iter().chain(self.check_error()).collect()
    }
}

/// The rows without the calls in downloaded modules, which the user cannot edit.
fn own_rows(report: &UpgradeReport) -> Vec<&UpgradeCandidates> {
    report.candidates.iter().filter(|row| !row.is_nested).collect()
}

/// For a pull request: what a promotion has kept, the calls that were not compared, and the errors.
fn left_out_list(report: &UpgradeReport) -> Vec<String> {
    let no_roots = BTreeSet::new();
    let mut lines: Vec<_> =
        report.kept.iter().map(|(text, roots)| list_item(text, roots)).collect();
    lines.extend(
        unchecked_lines(own_rows(report), &[]).iter().map(|line| list_item(line, &no_roots)),
    );
    lines.extend(error_blocks(&report.roots.errors()));
    lines
}

/// Reports the dependencies that are held back, are not checked, or need `--major`.
fn print_blockers(report: &UpgradeReport, printer: &Printer) {
    for (text, roots) in &report.kept {
        if roots.is_empty() {
            tracing::warn!("{text}");
        } else {
            tracing::warn!("in {}, {text}", format_names(roots));
        }
    }
    if !report.sharing_roots.is_empty() {
        let names = format_names(&report.sharing_roots);
        printer.note(&format!("note: this also changes {names}, because of a shared file"));
    }

    // A provider with unknown constraints already has a warning, with a hint.
    let rows = own_rows(report).into_iter().filter(|row| !row.is_held_by_unknown_constraints());
    for (sentence, remedy) in held_back_sentences(rows) {
        let remedy = remedy.map(|remedy| format!("; {remedy}")).unwrap_or_default();
        notice!("{sentence}{remedy}");
    }

    for line in unchecked_lines(own_rows(report), &[]) {
        printer.note(&format!("note: {line}"));
    }

    let majors = new_major_versions(&own_rows(report));
    if !majors.is_empty() {
        printer.note(&format!("note: `--major` is needed for {}", format_long_list(&majors)));
    }
}

/// The newest releases that the run has left out because it stays within major versions.
fn new_major_versions(rows: &[&UpgradeCandidates]) -> Vec<String> {
    let releases: BTreeSet<_> = rows
        .iter()
        .filter(|row| row.target == UpgradeTarget::Compatible)
        .filter_map(|row| Some(format!("`{}` {}", row.package, row.major.as_ref()?)))
        .collect();

    Vec::from_iter(releases)
}

/// What the changes mean for the user's calls. It needs the reader, so it comes last.
fn impact_lines(report: &UpgradeReport) -> Vec<String> {
    [not_compared_lines(&report.impacts.not_compared), finding_lines(&report.impacts.findings)]
        .concat()
}

/// The changed versions, the changed constraints, and the edited files.
fn result_lines(report: &UpgradeReport) -> Vec<String> {
    let changes = report.changes.0.iter();
    let mut lines: Vec<_> = changes.map(|(change, details)| change_line(change, details)).collect();
    if lines.is_empty() {
        lines.push("no version changes".to_owned());
    }

    for ConstraintChange { package, old, new } in &report.constraint_changes {
        lines.push(format!("~ `{package}` constraint \"{old}\" -> \"{new}\""));
    }

    let verb = match report.write_mode {
        WriteMode::Write => "edited",
        WriteMode::DryRun => "would edit",
    };
    if report.files.len() > MAX_NAMED_FILES && !is_verbose() {
        lines.push(format!("{verb} {}", pluralize(report.files.len(), "file")));
    } else {
        for file in &report.files {
            lines.push(format!("{verb} `{}`", file.path_from(&report.dir)));
        }
    }

    lines
}

fn change_line(change: &VersionChange, details: &ChangeDetails) -> String {
    // The sign says that a package is added or removed.
    let is_moved = change.old.is_some() && change.new.is_some();
    let mark = if is_moved { change_mark(change.kind()).map(str::to_owned) } else { None };
    let roots = (details.roots.len() > 1).then(|| pluralize(details.roots.len(), "root module"));

    let notes: Vec<_> = mark.into_iter().chain(roots).collect();
    let line = describe_change(change);
    if notes.is_empty() { line } else { format!("{line} ({})", notes.join("; ")) }
}

/// Prints a unified diff with the file's path relative to `dir`. It has no context lines, since
/// the arguments beside a version may be secrets (promise 5).
fn print_diff(printer: &Printer, file: &EditedFile, dir: &Path) {
    let path = sanitize_line(&file.path_from(dir));
    // Bypass `Lines`, which would escape `---` and `+++` as commands to Buildkite.
    printer.document(&format!("--- a/{path}\n+++ b/{path}\n"));

    let hunks = hunk_lines(&file.old, &file.new);
    printer.output(hunks.iter().map(|line| line.replace('\t', " ")).collect::<Lines>());
}

/// The hunks of a unified diff without context. An upgrade replaces text only within lines, so
/// every line keeps its number.
fn hunk_lines(old: &str, new: &str) -> Vec<String> {
    let pairs = old.split_inclusive('\n').zip(new.split_inclusive('\n'));
    let changed: Vec<_> = pairs.enumerate().filter(|(_, (old, new))| old != new).collect();

    let mut lines = Vec::new();
    for hunk in changed.chunk_by(|(previous, _), (next, _)| previous + 1 == *next) {
        let first = hunk[0].0 + 1;
        let range = match hunk.len() {
            1 => first.to_string(),
            count => format!("{first},{count}"),
        };
        lines.push(format!("@@ -{range} +{range} @@"));

        let removed = hunk.iter().map(|(_, (old, _))| ('-', *old));
        let added = hunk.iter().map(|(_, (_, new))| ('+', *new));
        for (sign, line) in removed.chain(added) {
            lines.push(format!("{sign}{}", line.trim_end_matches(['\r', '\n'])));
            if !line.ends_with('\n') {
                lines.push(r"\ No newline at end of file".to_owned());
            }
        }
    }

    lines
}

#[cfg(test)]
mod tests {
    use super::hunk_lines;

    #[test]
    fn adjacent_changes_share_a_hunk() {
        assert_eq!(
            hunk_lines("a\r\nb\r\nc\r\nd\r\n", "A\r\nB\r\nc\r\nD\r\n"),
            ["@@ -1,2 +1,2 @@", "-a", "-b", "+A", "+B", "@@ -4 +4 @@", "-d", "+D"]
        );
    }

    #[test]
    fn missing_final_newline_is_marked() {
        let marker = r"\ No newline at end of file";
        assert_eq!(hunk_lines("a\nb", "a\nB"), ["@@ -2 +2 @@", "-b", marker, "+B", marker]);
    }
}
