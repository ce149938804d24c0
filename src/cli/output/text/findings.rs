//! The output of `verify`: a table of problems with details, and a summary line.
//!
//! Hashes and paths are too long for columns, so they get lines of their own. If the terminal is
//! too narrow for the table, each problem starts with a wrapped line instead of a row.

use crate::cli::output::lines::Lines;
use crate::cli::output::table::Table;
use crate::cli::output::{format_bytes, pluralize};
use crate::report::{Action, Finding, Summary, VerifiedAgainst, VerifyReport};
use crate::secret::redact;
use crate::signature::Verdict;

const INDENT: usize = 4;

/// Lists all problems. Empty if there are none. `width` is the width of the terminal, if stdout is
/// one.
pub(crate) fn finding_lines(findings: &[Finding], width: Option<usize>) -> Lines {
    let mut lines = Lines::default();
    if findings.is_empty() {
        return lines;
    }
    let has_roots = findings.iter().any(|finding| finding.lock_name.is_some());
    let mut header = vec!["problem", "address", "version", "platform"];
    if has_roots {
        header.push("root module");
    }
    let mut table = Table::new(&header);
    for finding in findings {
        table.add_row(cells(finding, has_roots));
    }
    let table: Vec<String> = table.render().into_iter().collect();
    let fits = |line: &String| width.is_none_or(|width| line.chars().count() <= width);
    let mut rows = table.iter().all(fits).then(|| table.into_iter());
    lines.extend(rows.as_mut().and_then(Iterator::next));
    for finding in findings {
        match rows.as_mut().and_then(Iterator::next) {
            Some(row) => lines.push(row),
            None => lines.extend(stacked_lines(finding, width)),
        }
        lines.extend(detail_lines(finding, width));
    }
    lines
}

/// The summary line: how much was verified, and how many problems were found.
pub(crate) fn verification_line(verification: &VerifyReport) -> String {
    let summary = &verification.summary;
    let verified = summary.count(Action::Verified);
    let size = match summary.bytes(Action::Verified) {
        (0, _) | (_, false) => None,
        (size, true) => Some(format_bytes(size)),
    };
    let verdicts = match verification.verified_against {
        VerifiedAgainst::Signatures => verdict_counts(summary),
        VerifiedAgainst::LockFile => Vec::new(),
    };
    let details: Vec<String> = size.into_iter().chain(verdicts).collect();
    let details = match details.as_slice() {
        [] => String::new(),
        details => format!(" ({})", details.join(", ")),
    };
    let mut parts = vec![format!("verified {}{details}", pluralize(verified, "package"))];
    let modules = summary.count_modules(Action::Verified);
    if modules > 0 {
        parts.push(pluralize(modules, "module"));
    }
    let remaining = verification.remaining().count();
    let fixed = verification.findings.len() - remaining;
    if fixed > 0 {
        parts.push(format!("fixed {}", pluralize(fixed, "problem")));
    }
    if remaining > 0 {
        parts.push(pluralize(remaining, "problem"));
    }
    let failures = summary.errors().count();
    if failures > 0 {
        parts.push(pluralize(failures, "failure"));
    }
    if remaining + failures == 0 {
        parts.push(if fixed > 0 { "none left" } else { "no problems" }.to_owned());
    }
    parts.join(", ")
}

/// Counts the verified packages by how they were verified.
fn verdict_counts(summary: &Summary) -> Vec<String> {
    let verified = summary.packages.iter();
    let verified = verified.filter(|outcome| outcome.action == Action::Verified);
    let labels = verified.filter_map(|outcome| match outcome.verdict.as_ref()? {
        Verdict::Signed { expired: false, .. } => Some("signed"),
        Verdict::Signed { expired: true, .. } => Some("signed by an expired key"),
        Verdict::Checksum => Some("checksum only"),
        Verdict::Unauthenticated => Some("unauthenticated"),
    });
    let labels: Vec<&str> = labels.collect();
    let count = |word: &str| labels.iter().filter(|it| **it == word).count();
    VERDICTS
        .into_iter()
        .filter(|word| count(word) > 0)
        .map(|word| format!("{} {word}", count(word)))
        .collect()
}

/// Strongest first.
const VERDICTS: [&str; 4] =
    ["signed", "signed by an expired key", "checksum only", "unauthenticated"];

fn cells(finding: &Finding, has_roots: bool) -> Vec<String> {
    let mut cells = vec![kind_label(finding)];
    cells.extend(subject_cells(finding));
    if has_roots {
        cells.push(finding.lock_name.clone().unwrap_or_default());
    }
    cells
}

fn kind_label(finding: &Finding) -> String {
    let fixed = if finding.fixed { " (fixed)" } else { "" };
    format!("{}{fixed}", finding.kind.name())
}

fn subject_cells(finding: &Finding) -> [String; 3] {
    let subject = &finding.subject;
    [subject.address(), subject.version_text(), subject.platform.as_ref().map(ToString::to_string)]
        .map(Option::unwrap_or_default)
}

/// The cells of a row as wrapped text.
fn stacked_lines(finding: &Finding, width: Option<usize>) -> Vec<String> {
    let root = finding.lock_name.as_ref().map(|root| format!("in {root}"));
    let words: Vec<String> =
        subject_cells(finding).into_iter().chain(root).filter(|word| !word.is_empty()).collect();
    if words.is_empty() {
        return vec![kind_label(finding)];
    }
    wrap(&format!("{}: {}", kind_label(finding), words.join(" ")), 0, width)
}

fn detail_lines(finding: &Finding, width: Option<usize>) -> Vec<String> {
    let path = finding.path.as_ref().map(|path| path.display().to_string());
    let key = finding.subject.module_key();
    let details = [
        ("module: ", key),
        ("path: ", path.as_ref()),
        ("got: ", finding.actual.as_ref()),
        ("expected: ", finding.expected.as_ref()),
        ("", finding.explanation.as_ref()),
    ];
    let present = details.into_iter().filter_map(|(name, value)| Some(format!("{name}{}", value?)));
    present.flat_map(|detail| wrap(&redact(&detail), INDENT, width)).collect()
}

/// Wraps text at spaces. The first line is indented by `indent`, the others by two more. A word
/// longer than a line is not split, so that it can be copied.
fn wrap(text: &str, indent: usize, width: Option<usize>) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = " ".repeat(indent);
    let (mut length, mut is_empty) = (indent, true);
    for word in text.split(' ') {
        let word_length = word.chars().count();
        if !is_empty && width.is_some_and(|width| length + 1 + word_length > width) {
            lines.push(line.trim_end().to_owned());
            line = " ".repeat(indent + 2);
            (length, is_empty) = (indent + 2, true);
        }
        if !is_empty {
            line.push(' ');
            length += 1;
        }
        line.push_str(word);
        length += word_length;
        is_empty = false;
    }
    lines.push(line.trim_end().to_owned());
    lines
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::address::PackageId;
    use crate::report::FindingKind;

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
    fn narrow_terminals_get_short_lines() {
        let fixed = Finding { fixed: true, lock_name: Some("envs/prod".to_owned()), ..finding() };
        let expected = "\
mismatch (fixed):
  registry.example.com/acme/net 1.0.0
  linux_amd64 in envs/prod
    path: mirror/a.zip
    got: zh:11
    expected: zh:22
    the archive has been replaced since
      it was mirrored
";
        assert_eq!(finding_lines(&[fixed], Some(40)).to_string(), expected);
    }
}
