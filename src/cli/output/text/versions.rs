//! The table of `versions`.

use provender_project::{VersionRow, VersionsReport};

use crate::output::{Printer, Report, Table, format_list};

impl Report for VersionsReport {
    fn print_text(&self, printer: &Printer) {
        let table = match self {
            Self::Provider { versions, .. } => provider_table(versions),
            Self::Module { versions, .. } => module_table(versions),
        };

        printer.output(table.render());
    }
}

fn provider_table(rows: &[VersionRow]) -> Table {
    let mut table = Table::new(&["version", "protocols", "platforms"]);
    for VersionRow { version, protocols, platforms } in rows {
        table.add_row(vec![version.clone(), format_list(protocols), format_list(platforms)]);
    }
    table
}

fn module_table(rows: &[VersionRow]) -> Table {
    let mut table = Table::new(&["version"]);
    for row in rows {
        table.add_row(vec![row.version.clone()]);
    }
    table
}
