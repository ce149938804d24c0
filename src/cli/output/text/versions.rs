//! The table of `versions`.

use provender_project::{VersionRow, VersionsReport};
use provender_settings::format_utc_minute;

use crate::output::{Printer, Report, Table, format_list};

impl Report for VersionsReport {
    fn print_text(&self, printer: &Printer) {
        let (Self::Provider { versions, .. }
        | Self::Module { versions, .. }
        | Self::Repository { versions, .. }) = self;
        let is_provider = matches!(self, Self::Provider { .. });
        let has_dates = versions.iter().any(|row| row.released.is_some());

        let mut header = vec!["version"];
        header.extend(has_dates.then_some("released"));
        if is_provider {
            header.extend(["protocols", "platforms"]);
        }

        let mut table = Table::new(&header);
        for VersionRow { version, released, protocols, platforms } in versions {
            let mut cells = vec![version.clone()];
            cells.extend(has_dates.then(|| released.map(format_utc_minute).unwrap_or_default()));
            if is_provider {
                cells.extend([format_list(protocols), format_list(platforms)]);
            }
            table.add_row(cells);
        }

        printer.output(table.render());
    }
}
