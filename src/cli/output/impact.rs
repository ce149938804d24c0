//! What an upgrade breaks and what its publishers say, as text and for a pull request.
//!
//! Names, messages and changelogs come from packages. In Markdown, they appear only in code spans
//! and fenced blocks, where no mention, link, image or HTML takes effect (promise 1).

use std::collections::BTreeMap;

use provender_packages::report::pluralize;
use provender_project::{FileLine, Finding, FindingKind, Findings, NotCompared, VersionChange};
use provender_upgrade::{Changelog, ChangelogEntry};

use crate::output::abbreviation::{format_list, format_long_list};
use crate::output::lines::{Lines, sanitize_line};
use crate::output::markdown::{
    code, fence_around, shorten_list, with_paragraphs, without_closing_references,
};
use crate::output::version_change::{Quote, in_roots, literal};

/// GitHub takes 65,536 characters for a pull request. The rest is left for what a job adds.
const MAX_PULL_REQUEST_LEN: usize = 60_000;

/// The maximum length of a line of a changelog, in characters. It keeps the fence below the length
/// at which [`Lines`] would cut it.
const MAX_QUOTED_CHARS: usize = 1000;

/// The findings of all changes, below their count. Empty if there are none.
pub(super) fn finding_lines(findings: &Findings) -> Vec<String> {
    let count: usize = findings.values().map(BTreeMap::len).sum();
    if count == 0 {
        return Vec::new();
    }

    let mut lines = vec![format!("{} in your calls:", pluralize(count, "finding"))];
    for (change, impact) in findings {
        lines.push(describe_upgrade(change, literal));
        for (finding, locations) in impact {
            let locations: Vec<_> = locations.iter().map(file_and_line).collect();
            lines.push(format!("  {} ({})", describe(finding, literal), format_list(&locations)));
        }
    }
    lines
}

/// One line for each package and reason.
pub(super) fn not_compared_lines(not_compared: &NotCompared) -> Vec<String> {
    describe_skipped(not_compared, literal, str::to_owned)
}

/// Puts the `findings` above `table`, and the calls that were `not_compared` and the `changelogs` below
/// it. These are shortened to fit a pull request; `table` never is.
pub(super) fn with_impacts(
    table: Lines,
    findings: &Findings,
    not_compared: &NotCompared,
    changelogs: &BTreeMap<Changelog, VersionChange>,
) -> Lines {
    let mut space = MAX_PULL_REQUEST_LEN.saturating_sub(table.to_string().len());

    let skipped = not_compared_list(not_compared, space / 4);
    space = space.saturating_sub(skipped.iter().map(|line| line.len() + 2).sum());

    let mut lines = findings_list(findings, space);
    space = space.saturating_sub(lines.to_string().len());
    lines.extend(with_paragraphs(table, skipped));

    // The shortest come first, so that the others can share the space that they leave.
    let mut changelogs = Vec::from_iter(changelogs);
    changelogs.sort_by_cached_key(|(changelog, _)| quote(*changelog).concat().len());
    for (index, (changelog, change)) in changelogs.iter().enumerate() {
        let block = changelog_block(change, changelog, space / (changelogs.len() - index));
        space = space.saturating_sub(block.to_string().len());
        lines.extend(block);
    }
    lines
}

fn not_compared_list(not_compared: &NotCompared, space: usize) -> Vec<String> {
    let lines = describe_skipped(not_compared, code, code).into_iter();
    let mut lines: Vec<_> = lines.map(shorten_list).collect();
    if truncate(&mut lines, space) {
        lines.push("not compared: more calls, which `provender diff` names".to_owned());
    }
    lines
}

/// `quote_line` marks the file and line of a call.
fn describe_skipped(not_compared: &NotCompared, quote: Quote, quote_line: Quote) -> Vec<String> {
    let mut lines = Vec::new();
    for ((package, reason), calls) in &not_compared.0 {
        let subject =
            package.as_ref().map_or("calls".to_owned(), |package| quote(&package.to_string()));
        let locations: Vec<_> =
            calls.locations.iter().map(|at| quote_line(&file_and_line(at))).collect();
        let place = if locations.is_empty() {
            in_roots(&calls.roots, quote)
        } else {
            format!(" ({})", format_long_list(&locations))
        };

        let mut line = format!("not compared: {subject}{place}: {}", reason.message());
        if !calls.attributes.is_empty() {
            let names: Vec<_> = calls.attributes.iter().map(|path| quote(path)).collect();
            line = format!("{line}: {}", format_long_list(&names));
        }
        lines.push(line);
    }
    lines
}

fn findings_list(findings: &Findings, space: usize) -> Lines {
    let mut list = Vec::new();
    for (change, impact) in findings {
        list.push(format!("- {}", describe_upgrade(change, code)));
        for (finding, locations) in impact {
            let locations: Vec<_> = locations.iter().map(|at| code(&file_and_line(at))).collect();
            let locations = shorten_list(format_long_list(&locations));
            list.push(format!("  - {} ({locations})", describe(finding, code)));
        }
    }
    if list.is_empty() {
        return Lines::default();
    }

    let is_cut = truncate(&mut list, space);
    let mut lines = Lines::from_iter(["**Check these calls before you merge:**", ""]);
    lines.extend(list);
    if is_cut {
        lines.push("- more findings are in the output of `provender diff`");
    }
    lines.push("");
    lines
}

/// A folded quote of about `space` bytes at most. Empty if not even its first line fits.
fn changelog_block(change: &VersionChange, changelog: &Changelog, space: usize) -> Lines {
    let mut quoted = quote(changelog);
    let fence = fence_around(&quoted);

    // The blank lines make the title Markdown. As part of the HTML, its code spans would be none.
    let title = format!("Changelog of {}", describe_upgrade(change, code));
    let start = format!("{fence}text");
    let mut lines =
        Lines::from_iter(["", "<details><summary>", "", &title, "", "</summary>", "", &start]);
    let end = Lines::from_iter([fence.as_str(), "", "</details>"]);

    let space = space.saturating_sub(format!("{lines}{end}").len());
    let is_cut = truncate(&mut quoted, space);
    if is_cut {
        // The entries of major versions have the breaking changes.
        let mut entries = Vec::from_iter(changelog);
        entries.sort_by_key(|entry| !entry.is_major);
        quoted = quote(entries);
        truncate(&mut quoted, space);
    }
    if quoted.is_empty() {
        return Lines::default();
    }

    lines.extend(quoted);
    if is_cut {
        lines.push("[shortened]");
    }
    lines.extend(end);
    lines
}

/// The lines of `entries` as they are printed.
fn quote<'e>(entries: impl IntoIterator<Item = &'e ChangelogEntry>) -> Vec<String> {
    let lines = entries.into_iter().flat_map(|entry| &entry.lines);
    let mut lines: Vec<_> = lines.map(|line| quoted_line(line)).collect();
    lines.pop_if(|last| last.is_empty());
    lines
}

/// A line of a changelog as it is printed.
fn quoted_line(line: &str) -> String {
    // `Lines` would escape the second `#` of a heading, since CI systems start commands with two.
    let line = match line.strip_prefix('#') {
        Some(rest) => format!("#{}", rest.trim_start_matches('#')),
        None => line.to_owned(),
    };

    let line = sanitize_line(&without_closing_references(&line.replace('\t', "    ")));
    match line.char_indices().nth(MAX_QUOTED_CHARS) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

/// Keeps the first lines that are printed in `space` bytes. Returns whether there were more.
fn truncate(lines: &mut Vec<String>, space: usize) -> bool {
    let mut used = 0;
    let end = lines.iter().position(|line| {
        used += sanitize_line(line).len() + 1;
        used > space
    });

    lines.truncate(end.unwrap_or(lines.len()));
    end.is_some()
}

fn describe_upgrade(change: &VersionChange, quote: Quote) -> String {
    let package = quote(&change.package.to_string());
    let [old, new] = [&change.old, &change.new]
        .map(|side| side.as_ref().map(|release| quote(&release.to_string())));

    match (old, new.unwrap_or_default()) {
        (Some(old), new) if old != new => format!("{package} from {old} to {new}"),
        (_, new) => format!("{package} at {new}"),
    }
}

fn describe(finding: &Finding, quote: Quote) -> String {
    let name = quote(finding.name.as_deref().unwrap_or_default());
    let message = finding.message.as_deref().unwrap_or_default();

    match finding.kind {
        FindingKind::IgnoredInput => format!("input {name} is gone, and Terragrunt will ignore it"),
        FindingKind::DiscardedAttribute => format!("attribute {name} is now discarded"),
        FindingKind::UnmetConstraint => {
            format!(
                "provider {name} must now be {}, which its locked version is not",
                quote(message)
            )
        }
        FindingKind::MissingAttribute => format!("attribute {name} is now required"),
        FindingKind::NeedsMap => format!("value {name} must now be a map or an object, not a list"),
        FindingKind::NeedsList => {
            format!("value {name} must now be a list, not a map or an object")
        }
        FindingKind::RemovedArgument => format!("argument {name} is gone"),
        FindingKind::MissingInput => format!("input {name} is now required"),
        FindingKind::PossiblyMissingInput => {
            format!("input {name} is now required, and may be missing")
        }
        FindingKind::RemovedOutput => format!("output {name} is gone"),
        FindingKind::MissingProvider => format!("provider configuration {name} must now be passed"),
        FindingKind::DeprecatedArgument => {
            format!("argument {name} is deprecated: {}", quote(&message.replace('`', "")))
        }
    }
}

fn file_and_line(location: &FileLine) -> String {
    format!("{}:{}", location.file, location.line)
}
