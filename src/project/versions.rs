//! `versions`: the versions of a provider, module or repository that this project's sources have.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::{ModuleRequest, ModuleSource, RepositoryRequest};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::{FetchRules, RunContext};
use provender_packages::module::{list_module_versions, list_tags};
use provender_packages::provider::list_versions;

/// The versions that match the requested constraints, newest first.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub enum VersionsReport {
    Provider { address: String, versions: Vec<VersionRow> },
    Module { address: String, versions: Vec<VersionRow> },
    Repository { address: String, versions: Vec<VersionRow> },
}

/// An available version, or a tag. Only a provider has `protocols` and `platforms`.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct VersionRow {
    pub version: String,
    /// If the source lists that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub released: Option<Timestamp>,
    /// Plugin protocol versions, as written by the registry.
    pub protocols: Vec<String>,
    /// In the form `OS_ARCH`.
    pub platforms: Vec<String>,
}

impl VersionRow {
    fn new(version: &impl ToString, released: Option<Timestamp>) -> Self {
        Self { version: version.to_string(), released, ..Self::default() }
    }
}

/// Lists the versions of the provider, registry module or repository `address`, which may end
/// with `@CONSTRAINT`.
///
/// Fails if the address or the settings are invalid, the versions cannot be fetched, or none
/// matches.
pub async fn available_versions(
    context: &RunContext<'_>,
    address: &str,
) -> Result<VersionsReport, Diagnostic> {
    if RepositoryRequest::looks_like(address) {
        let request = RepositoryRequest::parse(address, context.tool)?;
        let clients = context.clients(FetchRules::RESOLVE)?;
        let tags = list_tags(&clients.modules, &request).await?;

        let versions = tags.iter().map(|(tag, released)| VersionRow::new(tag, *released)).collect();
        let address = ModuleSource::Remote(request.module).id().to_string();
        return Ok(VersionsReport::Repository { address, versions });
    }

    if ModuleRequest::looks_like_module(address) {
        let request = context.parse_module(address)?;
        let clients = context.clients(FetchRules::RESOLVE)?;
        let listing = list_module_versions(&clients.modules, &request, context.tool).await?;

        let rows = listing.versions.iter().map(|version| {
            VersionRow::new(version, listing.dates.get(&version.normalized()).copied())
        });
        let address = listing.addr.to_string();
        return Ok(VersionsReport::Module { address, versions: rows.collect() });
    }

    let request = context.parse_provider(address)?;
    let clients = context.clients(FetchRules::RESOLVE)?;
    let listing = list_versions(&*clients.source, &request).await?;

    let rows = listing.versions.into_iter().map(|available| VersionRow {
        platforms: available.platforms.iter().map(ToString::to_string).collect(),
        protocols: available.protocols,
        ..VersionRow::new(&available.version, available.discovered)
    });
    Ok(VersionsReport::Provider { address: listing.addr.to_string(), versions: rows.collect() })
}
