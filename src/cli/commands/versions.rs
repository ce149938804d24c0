//! `provender versions`.

use clap::Args;

use crate::address::ModuleRequest;
use crate::cli::args::FromArgs;
use crate::cli::output::{JsonReport, Lines, Table, VersionRow, format_list};
use crate::cli::session::{Purpose, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::module::list_module_versions;
use crate::provider::{ListedVersions, list_versions};
use crate::registry::AvailableVersion;

#[derive(Debug, Args)]
pub struct VersionsArgs {
    /// Provider `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]` or module
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[@CONSTRAINT]`
    #[arg(value_name = "ADDRESS")]
    pub address: String,

    /// The mirror to read
    #[command(flatten)]
    pub from: FromArgs,
}

impl VersionsArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if ModuleRequest::looks_like_module(&self.address) {
            return self.list_modules(session).await;
        }
        let request = session.parse_provider(&self.address)?;
        let clients = session.clients(Purpose::Resolve)?;
        let listing = list_versions(&*clients.source, &request).await?;
        let rows = listing.versions.iter().map(|available| version_row(&listing, available));
        if session.printer.is_json() {
            let report = JsonReport::from_versions("versions", rows.collect());
            session.printer.json(&report);
        } else {
            session.printer.output(render_table(rows));
        }
        Ok(None)
    }
}

impl VersionsArgs {
    async fn list_modules(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let request = session.parse_module(&self.address)?;
        let clients = session.clients(Purpose::Resolve)?;
        let listing = list_module_versions(&clients.modules, &request, session.tool).await?;
        let rows = listing.versions.iter().map(|version| VersionRow {
            address: listing.addr.to_string(),
            version: version.to_string(),
            protocols: Vec::new(),
            platforms: Vec::new(),
        });
        if session.printer.is_json() {
            let report = JsonReport::from_versions("versions", rows.collect());
            session.printer.json(&report);
        } else {
            let mut table = Table::new(&["version"]);
            rows.for_each(|row| table.add_row(vec![row.version]));
            session.printer.output(table.render());
        }
        Ok(None)
    }
}

fn version_row(listing: &ListedVersions, available: &AvailableVersion) -> VersionRow {
    VersionRow {
        address: listing.addr.to_string(),
        version: available.version.to_string(),
        protocols: available.protocols.clone(),
        platforms: available.platforms.iter().map(ToString::to_string).collect(),
    }
}

fn render_table(rows: impl Iterator<Item = VersionRow>) -> Lines {
    let mut table = Table::new(&["version", "protocols", "platforms"]);
    for row in rows {
        table.add_row(vec![row.version, format_list(&row.protocols), format_list(&row.platforms)]);
    }
    table.render()
}
