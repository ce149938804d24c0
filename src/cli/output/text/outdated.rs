//! The table of `outdated`: one row for each provider or module, and one more for root modules that
//! have another version of it.

use std::collections::BTreeSet;

use crate::cli::output::abbreviation::is_verbose;
use crate::cli::output::lines::Lines;
use crate::cli::output::outdated_entry::{DisplayVersion, OutdatedEntry};
use crate::cli::output::table::Table;
use crate::cli::output::wrap::message_lines;
use crate::cli::output::{format_list, format_roots, pluralize, stdout_width};

/// The entries with the same address and versions.
struct Row<'l> {
    entries: &'l [&'l OutdatedEntry],
    cells: [String; 4],
    is_outdated: bool,
    has_new_major: bool,
}

/// Which rows to show, and how.
pub(crate) struct OutdatedTable {
    /// Whether to show what is up to date, too.
    pub(crate) shows_all: bool,
    /// Whether the run may have several root modules, which are then counted. With `-v`, they and
    /// their module calls are named.
    pub(crate) is_recursive: bool,
}

impl OutdatedTable {
    /// The table and the summary line of `entries`.
    pub(crate) fn render(&self, entries: &[OutdatedEntry]) -> Lines {
        let mut entries: Vec<&OutdatedEntry> = entries.iter().collect();
        entries.sort_by_cached_key(|entry| (cells(entry), entry.root.clone()));
        let rows = entries.chunk_by(|a, b| cells(a) == cells(b)).map(Row::new);
        let rows: Vec<Row<'_>> = rows.collect();
        let is_visible = |row: &&Row<'_>| {
            self.shows_all || row.is_outdated || row.has_new_major || row.is_pinned()
        };
        let visible: Vec<&Row<'_>> = rows.iter().filter(is_visible).collect();
        let mut text = if visible.is_empty() { Lines::default() } else { self.table(&visible) };
        text.extend(message_lines("", &summary_line(&rows), stdout_width()));
        text.extend(pinned_line(&rows));
        text
    }

    fn table(&self, rows: &[&Row<'_>]) -> Lines {
        let has_modules =
            rows.iter().any(|row| row.is_module()) && (!self.is_recursive || is_verbose());
        let mut headers = vec!["address", "current", "allowed", "newest"];
        headers.extend(has_modules.then_some("module"));
        headers.extend(self.is_recursive.then_some("roots"));
        let mut table = Table::new(&headers);
        for row in rows {
            let mut cells = row.cells.to_vec();
            if has_modules {
                cells.push(row.call_names());
            }
            if self.is_recursive {
                cells.push(row.roots());
            }
            table.add_row(cells);
        }
        table.render()
    }
}

impl<'l> Row<'l> {
    fn new(entries: &'l [&'l OutdatedEntry]) -> Self {
        let is_outdated = entries.iter().any(|entry| entry.is_outdated);
        let has_new_major = entries.iter().any(|entry| entry.has_new_major());
        Self { entries, cells: cells(entries[0]), is_outdated, has_new_major }
    }

    fn is_pinned(&self) -> bool {
        self.entries.iter().any(|entry| entry.is_pinned())
    }

    fn is_module(&self) -> bool {
        self.entries.iter().any(|entry| entry.key.is_some())
    }

    /// The number of root modules, or with `-v`, their names.
    fn roots(&self) -> String {
        let roots: BTreeSet<String> =
            self.entries.iter().filter_map(|it| it.root.clone()).collect();
        if is_verbose() { format_roots(&Vec::from_iter(roots)) } else { roots.len().to_string() }
    }

    /// The names of module calls.
    fn call_names(&self) -> String {
        let keys: BTreeSet<String> = self.entries.iter().filter_map(|it| it.key.clone()).collect();
        format_list(&Vec::from_iter(keys))
    }
}

/// The address, and the current, allowed and newest version.
fn cells(entry: &OutdatedEntry) -> [String; 4] {
    let [current, allowed] = [&entry.current, &entry.allowed]
        .map(|version| version.as_ref().map_or_else(|| "-".to_owned(), DisplayVersion::label));
    [entry.address.clone(), current, allowed, entry.newest_cell()]
}

/// The summary line.
fn summary_line(rows: &[Row<'_>]) -> String {
    let packages: Vec<&[Row<'_>]> = rows.chunk_by(|a, b| a.cells[0] == b.cells[0]).collect();
    let (modules, providers): (Vec<&[Row<'_>]>, Vec<_>) =
        packages.iter().partition(|rows| rows[0].is_module());
    let count = |packages: &[&[Row<'_>]], is_counted: fn(&Row<'_>) -> bool| {
        packages.iter().filter(|rows| rows.iter().any(is_counted)).count()
    };
    let part = |packages: &[&[Row<'_>]], noun| {
        let behind = count(packages, |row| row.is_outdated);
        format!("{behind} of {}", pluralize(packages.len(), noun))
    };
    let mut parts = Vec::new();
    if !providers.is_empty() || modules.is_empty() {
        parts.push(part(&providers, "provider"));
    }
    if !modules.is_empty() {
        parts.push(part(&modules, "module"));
    }
    let majors = match count(&packages, |row| row.has_new_major) {
        0 => String::new(),
        1 => "; 1 has a new major version".to_owned(),
        majors => format!("; {majors} have new major versions"),
    };
    format!("{} can be upgraded within their constraints{majors}", parts.join(", "))
}

/// Counts the packages whose constraints exclude a newer version of the same major version.
fn pinned_line(rows: &[Row<'_>]) -> Option<String> {
    let pinned = rows.iter().filter(|row| row.is_pinned()).map(|row| &row.cells[0]);
    let count = pinned.collect::<BTreeSet<_>>().len();
    let verb = if count == 1 { "is" } else { "are" };
    (count > 0).then(|| {
        format!("{count} {verb} pinned to an older minor or patch version; see `provender upgrade`")
    })
}
