//! Tables for the description of a pull request.
//!
//! Names and versions may come from an untrusted lock file. They appear only in code spans, and in
//! links only if they have no character with a meaning there (promise 1).

use std::collections::BTreeSet;

use jiff::Timestamp;

use provender_foundation::address::{RepositoryName, split_subdir};
use provender_foundation::secret::redact;
use provender_packages::report::pluralize;
use provender_project::{
    ChangeDetails, ChangeKind, ContentChange, DependencyAddr, Release, VersionChange,
    VersionChanges,
};
use provender_upgrade::UpgradeCandidates;

use crate::output::abbreviation::{abbreviate, format_list};
use crate::output::lines::Lines;
use crate::output::text::{change_mark, describe_content, platforms_sentence};

/// The maximum lengths of a name in characters, and of a list in bytes. Together they keep a row below
/// the length at which [`Lines`] would cut it, which could leave a code span open.
const MAX_NAME_CHARS: usize = 500;
const MAX_LIST_LEN: usize = 8000;

/// Whether a table has the age and the signer of each release, which only a registry knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReleaseDetails {
    Shown,
    Omitted,
}

/// A table of the changes, and a sentence for new platforms. Empty if there are no changes.
pub(super) fn changes_table(changes: &VersionChanges, release_details: ReleaseDetails) -> Lines {
    let mut header = vec!["Package", "Old", "New"];
    if release_details == ReleaseDetails::Shown {
        header.extend(["Age", "Signer"]);
    }
    header.push("Root modules");

    let mut rows = Vec::new();
    for (change, details) in changes.for_review() {
        if change.kind() != ChangeKind::Platforms {
            let mut cells = version_cells(change);
            if release_details == ReleaseDetails::Shown {
                cells.extend(release_cells(details));
            }
            cells.push(roots_cell(&details.roots));
            rows.push(cells);
        }
    }

    with_paragraphs(table(&header, rows), platforms_sentence(changes, code))
}

/// A table of the versions that `outdated` has found. Each group of rows has the same versions.
pub(super) fn candidates_table(groups: &[Vec<&UpgradeCandidates>]) -> Lines {
    let header = ["Package", "Current", "Allowed", "Compatible", "Newest", "Root modules"];

    let mut rows = Vec::new();
    for group in groups {
        let Some(row) = group.first() else { continue };
        let newest = match (&row.newest, &row.newer_prerelease, row.unchecked) {
            (None, None, Some(_)) => "not checked".to_owned(),
            (newest, prerelease, _) => {
                let releases: Vec<_> = newest.iter().chain(prerelease).map(release_code).collect();
                releases.join(", ")
            }
        };

        let versions = [&row.current, &row.allowed, &row.compatible];
        let mut cells = vec![code(&row.package.to_string())];
        cells
            .extend(versions.map(|release| release.as_ref().map(release_code).unwrap_or_default()));
        cells.push(newest);
        cells.push(roots_cell(&group.iter().filter_map(|row| row.root.clone()).collect()));
        rows.push(cells);
    }

    table(&header, rows)
}

/// Appends `paragraphs`. Without a blank line, one would become a row of the table before it.
pub(super) fn with_paragraphs(
    mut lines: Lines,
    paragraphs: impl IntoIterator<Item = String>,
) -> Lines {
    for paragraph in paragraphs {
        if lines != Lines::default() {
            lines.push("");
        }
        lines.push(shorten_list(paragraph));
    }
    lines
}

/// Untrusted text as a code span that cannot end early or leave its cell. An address loses the
/// default registry's host.
pub(super) fn code(text: &str) -> String {
    // The start of a secret would not be recognised after the cut.
    let text = abbreviate(&redact(&text.replace(['`', '|'], "?")));
    match text.char_indices().nth(MAX_NAME_CHARS) {
        Some((end, _)) => format!("`{}…`", &text[..end]),
        None => format!("`{text}`"),
    }
}

/// Replaces the code spans that start after [`MAX_LIST_LEN`] by their number.
fn shorten_list(text: String) -> String {
    let mut late = text.match_indices('`').step_by(2).filter(|(start, _)| *start > MAX_LIST_LEN);
    match late.next() {
        Some((end, _)) => {
            format!("{} and {} more", text[..end].trim_end_matches([',', ' ']), late.count() + 1)
        }
        None => text,
    }
}

/// Empty if there are no rows.
fn table(header: &[&str], rows: Vec<Vec<String>>) -> Lines {
    if rows.is_empty() {
        return Lines::default();
    }

    let mut lines = Lines::from(format!("| {} |", header.join(" | ")));
    lines.push(format!("|{}", "---|".repeat(header.len())));
    lines.extend(rows.into_iter().map(|cells| format!("| {} |", cells.join(" | "))));
    lines
}

/// The package, its old version, and its new one with the marks and the link.
fn version_cells(change: &VersionChange) -> Vec<String> {
    let mut new = Vec::from_iter(change.new.as_ref().map(release_code));
    if let Some(content) = &change.content {
        new.push(format!("**same version, but** {}", describe_content(content, code)));
    }
    new.extend(change_mark(change.kind()).map(|mark| format!("**{mark}**")));
    new.extend(compare_url(change).map(|url| format!("([compare]({url}))")));

    let old = change.old.as_ref().map(release_code).unwrap_or_default();
    vec![code(&change.package.to_string()), old, new.join(" ")]
}

/// The age of the new release, and its signer if that has changed.
fn release_cells(details: &ChangeDetails) -> [String; 2] {
    let days = details.released.and_then(|released| {
        let age = Timestamp::now().duration_since(released);
        usize::try_from(age.as_hours() / 24).ok()
    });
    let signer = |key: &Option<String>| key.as_deref().map_or("unsigned".to_owned(), code);
    let signers = details.signers.as_ref();

    let cells = [
        days.map(|days| pluralize(days, "day")),
        signers.map(|[old, new]| format!("**changed** from {} to {}", signer(old), signer(new))),
    ];
    cells.map(Option::unwrap_or_default)
}

fn roots_cell(roots: &BTreeSet<String>) -> String {
    let roots: Vec<_> = roots.iter().map(|root| code(root)).collect();
    if roots.is_empty() { code(".") } else { shorten_list(format_list(&roots)) }
}

fn release_code(release: &Release) -> String {
    code(&release.to_string())
}

/// The page on GitHub or GitLab that compares the old and the new ref of a git source.
fn compare_url(change: &VersionChange) -> Option<String> {
    let DependencyAddr::Remote(source) = &change.package else { return None };
    if !source.starts_with("git::") {
        return None;
    }

    let repository = RepositoryName::parse(&split_subdir(source).package)?.canonical()?;
    let host = repository.host();
    let page = match host {
        "github.com" => "compare",
        "gitlab.com" => "-/compare",
        _ => return None,
    };

    let mut refs = match &change.content {
        Some(ContentChange::Replaced { field: "commit", old, new }) => [old.as_str(), new.as_str()],
        Some(_) => return None,
        None => [change.old.as_ref()?.name(), change.new.as_ref()?.name()],
    };
    // These pages show what the second ref adds to the first, which is nothing for an older one.
    if change.kind() == ChangeKind::Downgrade {
        refs.reverse();
    }

    let path = repository.path();
    let [old, new] = refs;
    [path.as_str(), old, new]
        .into_iter()
        .all(is_plain_path)
        .then(|| format!("https://{host}/{path}/{page}/{old}...{new}"))
}

/// Whether `text` can neither end a link nor lead it to another page.
fn is_plain_path(text: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.+".contains(c);
    text.len() <= MAX_NAME_CHARS
        && !text.contains("..")
        && text.split('/').all(|name| !matches!(name, "" | ".") && name.chars().all(is_plain))
}
