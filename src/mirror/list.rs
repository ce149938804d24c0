//! `mirror list`: the contents of a mirror, including the packages that no catalog has.

use std::collections::BTreeSet;

use futures_util::StreamExt;
use jiff::Timestamp;
use jiff::civil::Date;
use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::{MirrorAccess, RunContext};
use provender_packages::report::{Action, ModuleOutcome, PackageOutcome, Summary};
use provender_protocols::signature::Verdict;
use provender_settings::Requester;

use crate::catalog::{Provenance, ProviderRelease};
use crate::store::adopt::PreviewScope;
use crate::{Catalog, CatalogId, Entry, EntryContents, EntryOrigin, Status, existing_mirror};

/// The entries that `mirror list` or `mirror prune` reports.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct Listing {
    pub entries: Vec<ListedEntry>,
    /// The packages of the entries that clients see.
    #[serde(flatten)]
    pub summary: Summary,
}

/// One catalog entry as `mirror list` and `mirror prune` report it.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ListedEntry {
    /// The address, or the source of a repository or an archive.
    #[serde(rename = "address")]
    pub name: String,
    /// Null for a repository or an archive.
    pub version: Option<String>,
    /// A repository's tags, or else its commit; empty for other entries. For details, see
    /// [`EntryContents::revisions`].
    #[serde(skip)]
    pub revisions: Vec<String>,
    /// A short form of `revisions`, e.g. `v1.0.0..v2.1.0`.
    #[serde(skip)]
    pub revision_summary: Option<String>,
    pub status: Status,
    /// The reason, if the version is deprecated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deprecation: Option<String>,
    /// Whether the entry came from `publish`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub published: bool,
    /// Who has published the version, and from which repository and commit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provenance: Option<Provenance>,
    /// Whether another program has added the entry's packages.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub adopted: bool,
    #[schemars(with = "Vec<String>")]
    pub platforms: Vec<Platform>,
    /// The total size of its packages, in bytes.
    pub size: u64,
    #[serde(skip)]
    pub verdict: Option<Verdict>,
    /// A time.
    #[schemars(with = "Option<String>")]
    pub signed: Option<Timestamp>,
    /// The day on which it was last mirrored or served, in UTC.
    #[schemars(with = "Option<String>")]
    pub requested: Option<Date>,
    /// The root modules, files and modules that require the entry.
    pub required_by: BTreeSet<String>,
}

/// Lists all entries of the mirror at `location`, or of the configured one, whatever their status.
///
/// Fails if no mirror is named or configured, it cannot be listed, or it is not a mirror. The errors of
/// single catalogs are in the listing.
pub async fn list(context: &RunContext<'_>, location: Option<&str>) -> Result<Listing, Diagnostic> {
    let location = context.required_mirror(location, MirrorAccess::Read, "--mirror")?;
    let mirror = existing_mirror(context, &location).await?;

    let mut listing = Listing::default();
    let mut catalogs = mirror.preview_all(PreviewScope::All).await?;
    while let Some(catalog) = catalogs.next().await {
        match catalog {
            Ok(catalog) => {
                catalog.entries().for_each(|entry| listing.add(&catalog, entry, Action::Kept));
            }
            Err(error) => listing.summary.failures.push(error),
        }
    }

    Ok(listing)
}

impl Listing {
    /// Adds an entry. If it is listed, its packages count in the summary with `action`.
    pub(super) fn add(&mut self, catalog: &Catalog, entry: &Entry, action: Action) {
        let listed = ListedEntry::new(catalog, entry);

        match (&catalog.id, entry.contents()) {
            _ if !entry.status().is_listed() => {}
            (CatalogId::Provider(addr), EntryContents::Provider(release)) => {
                for (platform, package) in &release.packages {
                    let id = release.package_id(addr, platform);
                    let verdict = Some(package.verdict.clone());
                    let outcome = PackageOutcome::new(id, action, verdict, Some(package.size));
                    self.summary.packages.push(outcome);
                }
            }
            _ => self.summary.modules.push(ModuleOutcome {
                version: listed.version.clone(),
                ..ModuleOutcome::new("", &listed.name, None, action)
            }),
        }

        self.entries.push(listed);
    }
}

impl ListedEntry {
    pub(super) fn new(catalog: &Catalog, entry: &Entry) -> Self {
        let release = entry.release();
        let files = entry.files(&catalog.id);
        let stored = files.iter().filter_map(|file| file.platform.as_ref());
        let external = release.into_iter().flat_map(|release| release.external.keys());
        let platforms: BTreeSet<_> = stored.chain(external).cloned().collect();

        Self {
            name: catalog.name(),
            version: entry.id().version(),
            revisions: entry.contents().revisions(),
            revision_summary: entry.contents().revision_summary(),
            status: entry.status().clone(),
            deprecation: entry.deprecation_reason(),
            published: entry.is_published(),
            provenance: entry.provenance().cloned(),
            adopted: entry.origin() == EntryOrigin::Adopted,
            size: files.iter().map(|file| file.size).fold(0, u64::saturating_add),
            platforms: platforms.into_iter().collect(),
            verdict: release
                .and_then(|release| Some(release.packages.values().next()?.verdict.clone())),
            signed: release.and_then(ProviderRelease::signed_at),
            requested: entry.requested(),
            required_by: entry.required_by().iter().map(|name| Requester::label(name)).collect(),
        }
    }
}
