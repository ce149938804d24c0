//! What an upgrade breaks and what its publishers say, as text and for a pull request.
//!
//! Names, messages and changelogs come from packages. In Markdown, they appear only in code spans
//! and fenced blocks, where no mention, link, image or HTML takes effect (promise 1).

use std::collections::BTreeMap;

use provender_project::{FileLine, Finding, FindingKind, Impact, Impacts, VersionChange};
use provender_upgrade::{Changelog, ChangelogEntry};

use crate::output::abbreviation::{format_list, format_long_list};
use crate::output::lines::{Lines, sanitize_line};
use crate::output::markdown::{code, fence_around, shorten_list, without_closing_references};
use crate::output::version_change::{Quote, literal};

/// GitHub takes 65,536 characters for a pull request. The rest is left for what a job adds.
const MAX_PULL_REQUEST_LEN: usize = 60_000;

/// The maximum length of a line of a changelog, in characters. It keeps the fence below the length
/// at which [`Lines`] would cut it.
const MAX_QUOTED_CHARS: usize = 1000;

/// The findings of one changed version, indented to stand below it.
pub(super) fn finding_lines(impact: &Impact) -> impl Iterator<Item = String> {
    impact.iter().map(|(finding, locations)| {
        let locations: Vec<_> = locations.iter().map(file_and_line).collect();
        format!("  {} ({})", describe(finding, literal), format_list(&locations))
    })
}

/// Puts the findings above `table`, and the `changelogs` below it. Both are shortened to fit a pull
/// request; `table` never is.
pub(super) fn with_impacts(
    table: Lines,
    impacts: &Impacts,
    changelogs: &BTreeMap<Changelog, VersionChange>,
) -> Lines {
    let mut space = MAX_PULL_REQUEST_LEN.saturating_sub(table.to_string().len());

    let mut lines = findings_list(impacts, space);
    space = space.saturating_sub(lines.to_string().len());
    lines.extend(table);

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

fn findings_list(impacts: &Impacts, space: usize) -> Lines {
    let mut list = Vec::new();
    for (change, impact) in impacts {
        list.push(format!("- {}", describe_upgrade(change)));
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
    let title = format!("Changelog of {}", describe_upgrade(change));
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

fn describe_upgrade(change: &VersionChange) -> String {
    let releases = change.old.iter().chain(&change.new);
    let releases: Vec<_> = releases.map(|release| code(&release.to_string())).collect();
    format!("{} from {}", code(&change.package.to_string()), releases.join(" to "))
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
        FindingKind::NotCompared => format!("not compared: {message}"),
    }
}

fn file_and_line(location: &FileLine) -> String {
    format!("{}:{}", location.file, location.line)
}
