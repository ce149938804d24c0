//! The output of `verify`: a table of problems with details, and a summary line.
//!
//! Hashes and paths are too long for columns, so they get lines of their own. A problem
//! that several root modules or module calls have is shown once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use provender_foundation::diagnostic::{Diagnostic, UserDisplay};
use provender_packages::report::{
    Action, Finding, FindingKind, Summary, VerifiedAgainst, VerifyReport, format_bytes, pluralize,
};
use provender_protocols::signature::Verdict;

use crate::output::abbreviation::{
    format_roots, is_verbose, root_module_dir, shorten_sources, unversioned_source,
};
use crate::output::error_report::{ErrorReport, group_by};
use crate::output::lines::Lines;
use crate::output::table::Table;
use crate::output::text::summary::{module_count, package_ids};
use crate::output::wrap::message_lines;
use crate::output::{Printer, Report, Verbosity, format_list, stdout_width};

const INDENT: &str = "    ";

/// Findings that differ only in their root module and their module call. Never empty.
struct FindingGroup<'f>(Vec<&'f Finding>);

impl Report for VerifyReport {
    fn print_text(&self, printer: &Printer) {
        let findings: Vec<Finding> = if printer.verbosity() >= Verbosity::Verbose {
            self.findings.clone()
        } else {
            self.specific_findings().cloned().collect()
        };
        // A single error says by itself that the run has failed.
        let is_lone_error = self.summary.packages.is_empty()
            && self.summary.modules.is_empty()
            && ErrorReport::deduplicate(self.summary.errors()).len() == 1;
        if (self.has_nothing_installed || is_lone_error) && findings.is_empty() {
            return;
        }

        printer.result(finding_lines(&findings, stdout_width()));
        printer.messages([verification_line(self)]);
    }

    fn errors(&self) -> Vec<Diagnostic> {
        Self::errors(self)
    }
}

/// Lists all problems. Empty if there are none.
pub(super) fn finding_lines(findings: &[Finding], width: Option<usize>) -> Lines {
    let mut lines = Lines::default();
    if findings.is_empty() {
        return lines;
    }

    let mut header = vec!["problem", "address", "version", "platform"];
    header.extend(
        findings.iter().any(|finding| finding.lock_name.is_some()).then_some("root module"),
    );
    let mut table = Table::new(&header);
    let groups = group_findings(findings);
    for group in &groups {
        table.add_row(group.cells());
    }

    // The first row is the header.
    let mut rows = table.render_within(width.unwrap_or(usize::MAX)).into_iter();
    lines.extend(rows.next());
    for (group, row) in groups.iter().zip(rows) {
        lines.push(row);
        lines.extend(group.detail_lines(width));
    }

    lines
}

/// Groups equal findings, in order of first appearance.
fn group_findings(findings: &[Finding]) -> Vec<FindingGroup<'_>> {
    let findings: Vec<&Finding> = findings.iter().collect();
    let groups = group_by(&findings, |finding| {
        let Finding { actual, expected, explanation, subject, .. } = finding;
        // Ignore the path when merging findings across module calls, because each call has its own
        // directory.
        let is_shared_call = (finding.lock_name.is_some() || finding.needs_install)
            && subject.module_key().is_some();
        let location = (!is_shared_call).then(|| (subject.module_key(), path_in_root(finding)));
        (kind_label(finding), subject_cells(finding), location, actual, expected, explanation)
    });

    groups.into_iter().map(FindingGroup).collect()
}

/// The summary line: how much was verified, and how many problems were found.
fn verification_line(verification: &VerifyReport) -> String {
    let summary = &verification.summary;
    let verified = package_ids(&[summary], Action::Verified).len();

    let size = match summary.bytes(Action::Verified) {
        (0, _) | (_, false) => None,
        (size, true) => Some(format_bytes(size)),
    };
    let verdicts = match verification.verified_against {
        VerifiedAgainst::Signatures => verdict_counts(summary),
        VerifiedAgainst::LockFile => Vec::new(),
    };
    let details: Vec<String> = size.into_iter().chain(verdicts).collect();
    let details =
        if details.is_empty() { String::new() } else { format!(" ({})", details.join(", ")) };

    let mut parts = vec![format!("verified {}{details}", pluralize(verified, "provider package"))];
    let modules = module_count(&[summary], Action::Verified);
    if modules > 0 {
        parts.push(pluralize(modules, "module"));
    }
    let skipped_packages = package_ids(&[summary], Action::Skipped).len();
    let skipped_modules = module_count(&[summary], Action::Skipped);
    for (skipped, noun) in [(skipped_packages, "provider package"), (skipped_modules, "module")] {
        if skipped > 0 {
            parts.push(format!("skipped {}", pluralize(skipped, noun)));
        }
    }

    let remaining = verification.specific_findings().filter(|finding| !finding.fixed).count();
    let fixed = verification.findings.iter().filter(|finding| finding.fixed).count();
    if fixed > 0 {
        parts.push(format!("fixed {}", pluralize(fixed, "problem")));
    }
    if remaining > 0 {
        parts.push(pluralize(remaining, if fixed > 0 { "remaining problem" } else { "problem" }));
    }

    let failures = ErrorReport::deduplicate(summary.errors()).len()
        + usize::from(verification.has_nothing_installed && !verification.needs_lock());
    if failures > 0 {
        parts.push(pluralize(failures, "failure"));
    }
    if remaining + failures == 0 {
        // `mirror verify` skips the providers for which it has no hash.
        if skipped_packages > 0 && verified == 0 {
            return parts.join(", ") + "; pass `--lock FILE` to compare with its hashes";
        }
        parts.push(if fixed > 0 { "none left" } else { "no problems" }.to_owned());
    }

    parts.join(", ")
}

/// Counts the verified packages by how they were verified.
fn verdict_counts(summary: &Summary) -> Vec<String> {
    let verified = summary.packages.iter().filter(|outcome| outcome.action == Action::Verified);

    // The numbers sort the labels from the strongest verification to the weakest.
    let mut counts = BTreeMap::<_, usize>::new();
    for verdict in verified.filter_map(|outcome| outcome.verdict.as_ref()) {
        let label = match verdict {
            Verdict::Signed { expired: false, .. } => (0, "signed"),
            Verdict::Signed { expired: true, .. } => (1, "signed by an expired key"),
            Verdict::Checksum => (2, "checksum only"),
            Verdict::Unauthenticated => (3, "unauthenticated"),
        };
        *counts.entry(label).or_default() += 1;
    }
    counts.into_iter().map(|((_, label), count)| format!("{count} {label}")).collect()
}

fn kind_label(finding: &Finding) -> String {
    let fixed = if finding.fixed { " (fixed)" } else { "" };
    format!("{}{fixed}", finding.kind.name())
}

fn subject_cells(finding: &Finding) -> [String; 3] {
    let subject = &finding.subject;
    let address = subject.address().as_deref().map(unversioned_source);
    let version = subject.version_text().or_else(|| subject.module.as_ref()?.revision.clone());

    [address, version, subject.platform.as_ref().map(ToString::to_string)]
        .map(Option::unwrap_or_default)
}

/// The path of a finding, relative to its root module if the finding names one. The hashed
/// directory names in `.terragrunt-cache` become `*`, so that Terragrunt units can share a row.
fn path_in_root(finding: &Finding) -> Option<PathBuf> {
    let path = finding.path.as_deref()?;
    let root = finding.lock_name.as_deref().and_then(root_module_dir);
    let Some(path) = root.and_then(|root| path.strip_prefix(root).ok()) else {
        return Some(path.to_owned());
    };

    let mut names: Vec<_> = path.iter().collect();
    if path.starts_with(".terragrunt-cache")
        && let Some(hashes) = names.get_mut(1..3)
    {
        hashes.fill("*".as_ref());
    }
    Some(names.into_iter().collect())
}

impl FindingGroup<'_> {
    /// The distinct values as a list; `None` if there are none.
    fn list(&self, value: impl Fn(&Finding) -> Option<String>) -> Option<String> {
        let values: BTreeSet<String> = self.0.iter().copied().filter_map(value).collect();
        (!values.is_empty()).then(|| format_list(&Vec::from_iter(values)))
    }

    /// Whether paths and module calls are left out, because the user only needs to run `install`.
    /// `-v` shows them anyway.
    fn is_brief(&self) -> bool {
        self.0[0].needs_install && !is_verbose()
    }

    fn roots(&self) -> Option<String> {
        let names: BTreeSet<_> =
            self.0.iter().filter_map(|finding| finding.lock_name.clone()).collect();
        if self.is_brief() && names.len() > 1 {
            return Some(format_roots(&Vec::from_iter(names)));
        }

        self.list(|finding| finding.lock_name.clone())
    }

    fn cells(&self) -> Vec<String> {
        let mut cells = vec![kind_label(self.0[0])];
        cells.extend(subject_cells(self.0[0]));
        cells.extend(self.roots());
        cells
    }

    fn detail_lines(&self, width: Option<usize>) -> Vec<String> {
        let first = self.0[0];
        if self.is_brief() {
            let line = match (first.kind, &first.explanation, &first.actual) {
                (FindingKind::Missing, _, _) | (_, None, _) => return Vec::new(),
                (_, Some(text), Some(actual)) => shorten_sources(&format!("{text}: `{actual}`")),
                (_, Some(text), None) => text.clone(),
            };
            return message_lines(INDENT, &line, width);
        }

        let details = [
            ("module: ", self.list(|finding| finding.subject.module_key().cloned())),
            (
                "path: ",
                self.list(|finding| Some(path_in_root(finding)?.user_display().to_string())),
            ),
            ("got: ", first.actual.clone()),
            ("expected: ", first.expected.clone()),
            ("", first.explanation.clone()),
        ];

        let lines = |(name, value): (&str, Option<String>)| {
            Some(message_lines(&format!("{INDENT}{name}"), &value?, width))
        };
        details.into_iter().filter_map(lines).flatten().collect()
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use provender_foundation::address::PackageId;

    use super::*;

    fn finding() -> Finding {
        let id = PackageId {
            addr: "registry.example.com/acme/net".parse().unwrap(),
            version: "1.0.0".parse().unwrap(),
            platform: "linux_amd64".parse().unwrap(),
        };
        Finding::new(FindingKind::Mismatch, &id)
            .at(Path::new("mirror/a.zip"))
            .actual("zh:11")
            .expected("zh:22")
            .because("the archive has been replaced since it was mirrored")
    }

    #[test]
    fn wide_terminals_get_a_table_with_details() {
        let expected = "\
problem   address                        version  platform
mismatch  registry.example.com/acme/net  1.0.0    linux_amd64
    path: mirror/a.zip
    got: zh:11
    expected: zh:22
    the archive has been replaced since it was mirrored
";

        for width in [None, Some(80)] {
            assert_eq!(finding_lines(&[finding()], width).to_string(), expected);
        }
        assert_eq!(finding_lines(&[], None), Lines::default());
    }

    #[test]
    fn details_fit_a_narrow_terminal() {
        let fixed = Finding { fixed: true, lock_name: Some("envs/prod".to_owned()), ..finding() };

        let text = finding_lines(&[fixed], Some(50)).to_string();
        assert!(text.lines().skip(2).all(|line| line.len() <= 50), "{text}");
        assert!(text.contains("(fixed)") && text.contains("envs/prod"), "{text}");
    }
}
