//! The tables of `list`. Root modules that have the same versions of a package share a row.

use std::collections::{BTreeMap, BTreeSet};

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::VersionSortKey;
use provender_packages::report::pluralize;
use provender_project::{ListReport, ListedPackage};

use crate::output::abbreviation::{is_verbose, unversioned_source};
use crate::output::lines::Lines;
use crate::output::table::Table;
use crate::output::text::source_order::SourceSortKey;
use crate::output::{Printer, Report, format_list, format_roots};

/// The columns that a narrow terminal shortens.
const LONG_COLUMNS: [&str; 3] = ["address", "module", "in"];

/// More root modules of a package are counted, even with `-v`. JSON has all.
const MAX_NAMED_ROOTS: usize = 10;

impl Report for ListReport {
    fn print_text(&self, printer: &Printer) {
        let is_recursive = !self.directories.is_empty();
        let packages = match self.listed.first() {
            Some(first) if first.root.is_some() => {
                Some(shared_table(&self.listed).render_fitted(&LONG_COLUMNS))
            }
            Some(_) => Some(call_table(&self.listed).render_fitted(&LONG_COLUMNS)),
            None if !self.failures.is_empty() => None,
            None if is_recursive => Some(Lines::from("nothing is locked or installed")),
            None => Some(Lines::from(
                "nothing is locked or installed here; `--recursive` includes subdirectories",
            )),
        };
        let directories = is_recursive.then(|| directory_lines(self));

        for (index, section) in packages.into_iter().chain(directories).enumerate() {
            if index > 0 {
                printer.output("");
            }
            printer.output(section);
        }
    }

    fn errors(&self) -> Vec<Diagnostic> {
        self.failures.clone()
    }
}

/// The number of root modules. With `-v`, each directory's role and the reason for it come first.
fn directory_lines(report: &ListReport) -> Lines {
    let count = pluralize(report.root_count, "root module");
    if !is_verbose() {
        return Lines::from_iter([format!("{count}; `-v` shows the directories")]);
    }

    let mut table = Table::new(&["directory", "role", "reason"]);
    for row in &report.directories {
        table.add_row(vec![row.directory.clone(), row.role.to_owned(), row.reason.clone()]);
    }

    let mut lines = table.render();
    lines.push(count);
    lines
}

/// One row for each provider and module call.
fn call_table(rows: &[ListedPackage]) -> Table {
    let mut table = Table::new(&["address", "locked", "installed", "module"]);
    for row in rows {
        table.add_row(package_cells(row).into_iter().chain(row.key.clone()).collect());
    }
    table
}

/// One row for each package, with its root modules, and with `-v` the names of its calls.
fn shared_table(rows: &[ListedPackage]) -> Table {
    let mut groups: BTreeMap<_, [BTreeSet<String>; 2]> = BTreeMap::new();
    for row in rows {
        let versions = row.locked.iter().chain(&row.installed);
        let versions: Vec<_> = versions.map(|version| VersionSortKey::new(version)).collect();
        let order = (row.key.is_some(), SourceSortKey::new(&row.address), versions);

        let [roots, keys] = groups.entry((order, package_cells(row))).or_default();
        roots.extend(row.root.clone());
        keys.extend(row.key.clone());
    }

    let mut header = vec!["address", "locked", "installed", "in"];
    header.extend(is_verbose().then_some("module"));

    let mut table = Table::new(&header);
    for ((_, cells), [roots, keys]) in groups {
        let mut cells = Vec::from(cells);
        // The table of directories follows, so a long list of them would say it all twice.
        let roots = Vec::from_iter(roots);
        let is_long = roots.len() > MAX_NAMED_ROOTS;
        cells.push(if is_long {
            pluralize(roots.len(), "root module")
        } else {
            format_roots(&roots)
        });
        cells.extend(is_verbose().then(|| format_list(&Vec::from_iter(keys))));
        table.add_row(cells);
    }

    table
}

/// The address, and the locked and installed versions.
fn package_cells(row: &ListedPackage) -> [String; 3] {
    let cell = |is_present: bool, versions: &[String]| match (is_present, versions) {
        (false, _) => "-".to_owned(),
        (true, []) => "yes".to_owned(),
        (true, _) => format_list(versions),
    };

    let [locked, installed] = &row.revisions;
    let locked = cell(row.is_locked, &[row.locked.as_slice(), locked.as_slice()].concat());
    let installed =
        cell(row.is_installed, &[row.installed.as_slice(), installed.as_slice()].concat());
    [unversioned_source(&row.address), locked, installed]
}
