//! `provender versions`.

use clap::Args;

use crate::commands::context::Context;
use crate::commands::package_sources::PackagesFrom;
use crate::config::ModuleRequest;
use crate::document::OfferedVersion;
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::{ListedVersions, list_module_versions, list_versions};
use crate::ui::{JsonReport, Lines, Table, VersionRow};

#[derive(Debug, Args)]
pub struct VersionsArgs {
    /// Provider `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]` or module
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[@CONSTRAINT]`
    #[arg(value_name = "ADDRESS")]
    pub address: String,
}

impl VersionsArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        if ModuleRequest::is_meant(&self.address) {
            return self.list_modules(context).await;
        }
        let request = context.provider(&self.address)?;
        let network = context.network(PackagesFrom::Methods)?;
        let listed = list_versions(&*network.source, &request).await?;
        let rows = listed.versions.iter().map(|offer| row(&listed, offer));
        if context.printer.is_json() {
            let report = JsonReport::of_versions("versions", rows.collect());
            context.printer.json(&report);
        } else {
            context.printer.answer(table(rows));
        }
        Ok(None)
    }
}

impl VersionsArgs {
    async fn list_modules(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let request = context.module(&self.address)?;
        let network = context.network(PackagesFrom::Registries)?;
        let listed = list_module_versions(&network.modules, &request, context.tool).await?;
        let rows = listed.versions.iter().map(|version| VersionRow {
            address: listed.addr.to_string(),
            version: version.to_string(),
            protocols: Vec::new(),
            platforms: Vec::new(),
        });
        if context.printer.is_json() {
            let report = JsonReport::of_versions("versions", rows.collect());
            context.printer.json(&report);
        } else {
            let mut table = Table::new(&["version"]);
            rows.for_each(|row| table.row(vec![row.version]));
            context.printer.answer(table.render());
        }
        Ok(None)
    }
}

fn row(listed: &ListedVersions, offer: &OfferedVersion) -> VersionRow {
    VersionRow {
        address: listed.addr.to_string(),
        version: offer.version.to_string(),
        protocols: offer.protocols.clone(),
        platforms: offer.platforms.iter().map(ToString::to_string).collect(),
    }
}

fn table(rows: impl Iterator<Item = VersionRow>) -> Lines {
    let mut table = Table::new(&["version", "protocols", "platforms"]);
    for row in rows {
        table.row(vec![row.version, row.protocols.join(", "), row.platforms.join(", ")]);
    }
    table.render()
}
