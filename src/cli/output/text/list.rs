//! The tables of `list`. Root modules that have the same versions of a package share a row.

use std::collections::{BTreeMap, BTreeSet};

use crate::address::short_source;
use crate::cli::output::abbreviation::is_verbose;
use crate::cli::output::json::ListedRow;
use crate::cli::output::lines::Lines;
use crate::cli::output::table::Table;
use crate::cli::output::text::source_order::SourceSortKey;
use crate::cli::output::{format_list, format_roots};
use crate::configuration::ClassifiedDirectory;
use crate::version::VersionSortKey;

/// The packages of one root module, or of several if the rows name them.
pub(crate) fn package_lines(rows: &[ListedRow]) -> Lines {
    match rows.first() {
        None => Lines::from("nothing is locked or installed"),
        Some(first) if first.root.is_some() => shared_table(rows).render(),
        Some(_) => call_table(rows).render(),
    }
}

/// What each directory was taken for, and why.
pub(crate) fn directory_lines(directories: &[ClassifiedDirectory]) -> Lines {
    let mut table = Table::new(&["directory", "role", "reason"]);
    for ClassifiedDirectory { name, role } in directories {
        table.add_row(vec![name.clone(), role.name().to_owned(), role.to_string()]);
    }
    table.render()
}

/// One row for each provider and module call.
fn call_table(rows: &[ListedRow]) -> Table {
    let mut table = Table::new(&["address", "locked", "installed", "module"]);
    for row in rows {
        table.add_row(package_cells(row).into_iter().chain(row.key.clone()).collect());
    }
    table
}

/// One row for each package, with its root modules, and with `-v` the names of its calls.
fn shared_table(rows: &[ListedRow]) -> Table {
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
        cells.push(format_roots(&Vec::from_iter(roots)));
        cells.extend(is_verbose().then(|| format_list(&Vec::from_iter(keys))));
        table.add_row(cells);
    }
    table
}

/// The address, and the locked and installed versions.
fn package_cells(row: &ListedRow) -> [String; 3] {
    let or_dash = |text: String| if text.is_empty() { "-".to_owned() } else { text };
    let locked = or_dash(row.locked.clone().unwrap_or_default());
    [short_source(&row.address), locked, or_dash(format_list(&row.installed))]
}
