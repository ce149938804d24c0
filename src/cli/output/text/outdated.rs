//! The table of `outdated`: one row for each provider or module, and further rows if root modules
//! use different versions. Sentences below the table name the releases that are held back, and
//! the unchecked module calls.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::report::pluralize;
use provender_project::DependencyRelease;
use provender_upgrade::{HeldBackRelease, OutdatedReport, UpgradeBlocker, UpgradeCandidates};

use crate::output::abbreviation::{format_long_list, is_shortened, is_verbose};
use crate::output::markdown::candidates_table;
use crate::output::table::{Detail, Table};
use crate::output::text::mirror::or_dash;
use crate::output::{Printer, Report, format_list, format_roots};

/// How many reasons are shown for one release without `-v`.
const MAX_REASONS: usize = 3;

impl Report for OutdatedReport {
    fn print_text(&self, printer: &Printer) {
        // If errors left no versions to compare, print only the errors.
        let has_versions =
            self.rows.iter().any(|row| row.newest.is_some() || row.allowed.is_some());
        if !has_versions && !self.failures.is_empty() {
            return;
        }

        let visible = visible_rows(self);
        if !visible.is_empty() {
            let is_recursive = self.rows.iter().any(|row| row.root.is_some());
            let table = Detail::fitting_table(|detail| build_table(&visible, is_recursive, detail));
            printer.result(table.render_fitted(&["address"]));
        }
        printer.messages(sentences(self));
    }

    /// Markdown is the only other format of `outdated`. The sentences quote registries, and so go
    /// to stderr.
    fn print_third_format(&self, printer: &Printer) {
        let groups: Vec<_> = group_rows(&visible_rows(self), Detail::Full).into_values().collect();
        printer.output(candidates_table(&groups));
        printer.note_result(sentences(self));
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.failures.clone()
    }
}

/// The rows that have news, or with `--all`, every row.
fn visible_rows(report: &OutdatedReport) -> Vec<&UpgradeCandidates> {
    report.rows.iter().filter(|row| report.shows_all || has_news(row)).collect()
}

fn has_news(row: &UpgradeCandidates) -> bool {
    let is_prerelease = row.current.as_ref().is_some_and(|release| release.version.is_prerelease());

    is_outdated(row)
        || row.changes_version()
        || row.has_new_major()
        || row.held_back.is_some()
        || row.deprecation.is_some()
        || (is_prerelease && row.newer_prerelease > row.current)
}

/// If the run `is_recursive`, its root modules are counted. With `-v`, they and their module calls
/// are named.
fn build_table(rows: &[&UpgradeCandidates], is_recursive: bool, detail: Detail) -> Table {
    let has_modules = rows.iter().any(|row| row.id.key().is_some());
    let shows_calls = has_modules && detail == Detail::Full && (!is_recursive || is_verbose());
    let mut headers = vec!["address", "current", "allowed", "compatible", "newest"];
    headers.extend(shows_calls.then_some("module"));
    headers.extend(is_recursive.then_some("roots"));

    let mut table = Table::new(&headers);
    for ((address, versions, newest), group) in group_rows(rows, detail) {
        let mut cells = vec![address];
        cells.extend(versions.map(|version| or_dash(version.as_ref())));
        cells.push(newest);

        cells.extend(shows_calls.then(|| calls_cell(&group)));
        cells.extend(is_recursive.then(|| roots_cell(&group)));
        table.add_row(cells);
    }

    table
}

/// The address, the current, allowed and compatible version, and the cell of the newest one.
type RowKey<'r> = (String, [&'r Option<DependencyRelease>; 3], String);

/// Joins the root modules and calls that have the same versions of a package.
fn group_rows<'r>(
    rows: &[&'r UpgradeCandidates],
    detail: Detail,
) -> BTreeMap<RowKey<'r>, Vec<&'r UpgradeCandidates>> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for &row in rows {
        let versions = [&row.current, &row.allowed, &row.compatible];
        let key = (row.package.to_string(), versions, newest_cell(row, detail));
        groups.entry(key).or_default().push(row);
    }
    groups
}

/// What follows the table.
fn sentences(report: &OutdatedReport) -> Vec<String> {
    let mut sentences = deprecation_lines(&report.rows);
    for (sentence, remedy) in held_back_sentences(&report.rows) {
        sentences.push(remedy.map(|remedy| format!("{sentence}; {remedy}")).unwrap_or(sentence));
    }
    sentences.extend(summary_lines(&report.rows));
    sentences.extend(unchecked_lines(&report.rows, &report.unknown_calls));
    sentences
}

/// Whether `upgrade` or `lock --upgrade` selects a newer version.
fn is_outdated(row: &UpgradeCandidates) -> bool {
    row.can_upgrade() || row.is_behind
}

fn newest_cell(row: &UpgradeCandidates, detail: Detail) -> String {
    match (&row.newest, &row.newer_prerelease) {
        (Some(newest), Some(prerelease)) if detail == Detail::Full => {
            format!("{newest}, {prerelease} (prerelease)")
        }
        (Some(newest), Some(prerelease)) if Some(newest) <= row.current.as_ref() => {
            prerelease.to_string()
        }
        (Some(newest), _) => newest.to_string(),
        (None, Some(prerelease)) if detail == Detail::Brief => prerelease.to_string(),
        (None, Some(prerelease)) => format!("{prerelease} (prerelease)"),
        (None, None) if row.unchecked.is_some() => "not checked".to_owned(),
        (None, None) => "-".to_owned(),
    }
}

fn calls_cell(rows: &[&UpgradeCandidates]) -> String {
    let keys: BTreeSet<_> = rows.iter().filter_map(|row| row.id.key()).collect();
    format_list(&keys.into_iter().map(ToString::to_string).collect::<Vec<_>>())
}

/// The number of root modules, or with `-v`, their names.
fn roots_cell(rows: &[&UpgradeCandidates]) -> String {
    let roots: BTreeSet<String> = rows.iter().filter_map(|row| row.root.clone()).collect();
    if is_verbose() { format_roots(&Vec::from_iter(roots)) } else { roots.len().to_string() }
}

/// A sentence for each current release that is deprecated.
fn deprecation_lines(rows: &[UpgradeCandidates]) -> Vec<String> {
    let sentence = |row: &UpgradeCandidates| {
        let (current, reason) = row.current.as_ref().zip(row.deprecation.as_ref())?;
        Some(format!("`{}` {current} is deprecated: {reason}", row.package))
    };

    Vec::from_iter(rows.iter().filter_map(sentence).collect::<BTreeSet<_>>())
}

/// The releases that one cause holds back, and where.
#[derive(Default)]
struct HeldBackGroup<'r> {
    releases: BTreeSet<String>,
    /// The text for each file that has the cause.
    reasons: BTreeSet<&'r str>,
    remedy: Option<&'static str>,
    roots: BTreeSet<String>,
}

impl HeldBackGroup<'_> {
    /// Names the first file, and counts the others.
    fn sentence(self) -> String {
        let verb = if self.releases.len() == 1 { "is" } else { "are" };
        let mut sentence =
            format!("{} {verb} held back", format_long_list(&Vec::from_iter(self.releases)));
        if !self.roots.is_empty() {
            sentence.extend([" in ", &format_roots(&Vec::from_iter(self.roots))]);
        }

        let reason = self.reasons.first().copied().unwrap_or_default();
        match self.reasons.len() {
            0 | 1 => format!("{sentence}: {reason}"),
            count => {
                let others = pluralize(count - 1, "more file");
                format!("{sentence}: {reason} (likewise in {others}; `-v` names all)")
            }
        }
    }
}

/// A sentence for each cause that holds releases back; with `-v`, for each file. A remedy comes with
/// the first cause that it lifts. Releases that are too new already have a notice.
pub(super) fn held_back_sentences<'r>(
    rows: impl IntoIterator<Item = &'r UpgradeCandidates>,
) -> Vec<(String, Option<&'static str>)> {
    let limit = if is_verbose() { usize::MAX } else { MAX_REASONS };

    let mut groups = BTreeMap::<&str, HeldBackGroup<'_>>::new();
    let mut causes = BTreeMap::<String, Vec<&str>>::new();
    for row in rows {
        let Some(HeldBackRelease { release, blocker }) = &row.held_back else { continue };
        if matches!(blocker, UpgradeBlocker::TooNew { .. }) {
            continue;
        }

        let version = release.as_ref().map(|release| format!(" {release}")).unwrap_or_default();
        let release = format!("`{}`{version}", row.package);
        let cause = if is_verbose() { blocker.reason() } else { blocker.cause() };

        let known = causes.entry(release.clone()).or_default();
        if !known.contains(&cause) {
            known.push(cause);
        }
        if known.iter().take(limit).any(|shown| *shown == cause) {
            let group = groups.entry(cause).or_default();
            group.releases.insert(release);
            group.reasons.insert(blocker.reason());
            group.remedy = group.remedy.or(blocker.remedy());
            group.roots.extend(row.root.clone());
        }
    }

    let mut remedies = BTreeSet::new();
    let mut sentences = Vec::new();
    for group in groups.into_values() {
        let remedy = group.remedy.filter(|remedy| remedies.insert(*remedy));
        sentences.push((group.sentence(), remedy));
    }
    for (release, known) in causes.iter().filter(|(_, known)| known.len() > limit) {
        let more = pluralize(known.len() - limit, "more reason");
        sentences.push((format!("{release} is held back for {more}"), Some("`-v` shows all")));
    }
    sentences
}

/// Counts packages, however many root modules and calls use them. The packages that can be
/// upgraded within the constraints are those that fail `--check`.
fn summary_lines(rows: &[UpgradeCandidates]) -> Vec<String> {
    let count = |rows: &[&UpgradeCandidates], is_counted: fn(&UpgradeCandidates) -> bool| {
        let counted = rows.iter().filter(|row| is_counted(row));
        counted.map(|row| row.package.to_string()).collect::<BTreeSet<_>>().len()
    };
    let part = |rows: &[&UpgradeCandidates], noun| {
        let total = pluralize(count(rows, |_| true), noun);
        format!("{} of {total}", count(rows, is_outdated))
    };

    let checked: Vec<_> = rows.iter().filter(|row| row.unchecked.is_none()).collect();
    let (modules, providers): (Vec<&UpgradeCandidates>, Vec<&UpgradeCandidates>) =
        checked.iter().partition(|row| row.id.key().is_some());

    let mut parts = Vec::new();
    if !providers.is_empty() || modules.is_empty() {
        parts.push(part(&providers, "provider"));
    }
    if !modules.is_empty() {
        parts.push(part(&modules, "module"));
    }

    let allowed = match count(&checked, is_outdated) {
        0 => String::new(),
        _ => format!(", {} within the constraints", count(&checked, |row| row.is_behind)),
    };
    let mut lines = vec![format!("{} can be upgraded{allowed}", parts.join(" and "))];

    match count(&checked, |row| row.major.is_some()) {
        0 => {}
        1 => lines.push("1 has a version that needs `--major`".to_owned()),
        majors => lines.push(format!("{majors} have versions that need `--major`")),
    }
    lines
}

/// Names the module calls that are not compared with anything, by reason. Each of `unknown_calls` comes
/// with its root module.
pub(super) fn unchecked_lines<'r>(
    rows: impl IntoIterator<Item = &'r UpgradeCandidates>,
    unknown_calls: &[(String, Option<String>)],
) -> Vec<String> {
    let mut by_reason = BTreeMap::<&str, Vec<_>>::new();
    for call in unknown_calls {
        by_reason.entry("the source cannot be computed").or_default().push(call.clone());
    }
    for row in rows {
        if let Some((reason, key)) = row.unchecked.zip(row.id.key()) {
            by_reason.entry(reason).or_default().push((key.to_string(), row.root.clone()));
        }
    }

    let lines = by_reason.into_iter().map(|(reason, calls)| {
        let count = pluralize(calls.len(), "module call");
        format!("{count} not checked: {reason} ({})", format_long_list(&call_names(&calls)))
    });
    lines.collect()
}

/// The names of `calls` with their root modules. A name that many root modules share appears once.
fn call_names(calls: &[(String, Option<String>)]) -> Vec<String> {
    let mut roots_by_name = BTreeMap::<&String, Vec<&String>>::new();
    for (name, root) in calls {
        roots_by_name.entry(name).or_default().extend(root);
    }

    let mut names = Vec::new();
    for (name, roots) in roots_by_name {
        if roots.is_empty() {
            names.push(format!("`{name}`"));
        } else if is_shortened(roots.len()) {
            names.push(format!("`{name}` in {}", pluralize(roots.len(), "root module")));
        } else {
            names.extend(roots.iter().map(|root| format!("`{name}` in `{root}`")));
        }
    }
    names
}
