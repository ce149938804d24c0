//! Writes the contents of a mirror to one file, without the packages that a receipt lists.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, TryStreamExt, stream};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::{ConfinedPath, DiskError};
use provender_foundation::task::run_blocking;

use crate::catalog::transfer::{outgoing, transferred_files};
use crate::layout::provider_archive;
use crate::transfer::export_file::ExportWriter;
use crate::transfer::receipt::Receipt;
use crate::transfer::source::SourceMirror;
use crate::{Catalog, OmittedPackages, PackageFile};

/// The result of an export.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Export {
    /// The file's digest, as `sha256:HEX`.
    pub digest: String,
    /// The number of exported provider and module packages.
    pub(crate) packages: usize,
    pub provider_packages: usize,
    /// The number of module versions, repositories and archives with a package in the export.
    pub modules: usize,
    /// The size of the packages. Identical ones count once.
    pub bytes: u64,
    /// The packages of this mirror that cannot be exported, each with its reason.
    #[serde(skip_serializing_if = "OmittedPackages::is_empty")]
    pub omitted: OmittedPackages,
}

/// Writes all catalogs, and the packages that are not in the receipt `since`, to `target`.
///
/// Fails with kind `Verification`, and writes nothing, if one of these packages is missing or
/// damaged.
pub(super) async fn write_export(
    mirror: &SourceMirror,
    since: Option<&Receipt>,
    target: ConfinedPath,
    jobs: usize,
) -> Result<Export, Diagnostic> {
    let mut writer = run_blocking(move || ExportWriter::create(target)).await?;

    let rules = mirror.recorded_rules().await?;
    if !rules.is_empty() {
        writer = write(writer, move |writer| writer.add_rules(&rules)).await?;
    }

    let mut packages: Vec<PackageFile> = Vec::new();
    let read = |id| async move { (mirror.read_for_transfer(&id).await, id) };
    let mut catalogs = stream::iter(mirror.ids()).map(read).buffered(jobs);
    while let Some((stored, id)) = catalogs.next().await {
        let stored = match stored {
            // A damaged catalog costs only its own package.
            Err(error) if error.kind() == ErrorKind::Verification => {
                mirror.fail_catalog(&id, error);
                continue;
            }
            stored => stored?,
        };
        stored.check_understood()?;

        let catalog = outgoing(&stored, Timestamp::now(), |_| true);
        packages.extend(packages_to_send(mirror, &catalog, since));
        if !catalog.is_empty() || catalog.has_own_releases() || catalog.records().next().is_some() {
            let catalog = catalog.with_standard_names();
            writer = write(writer, move |writer| writer.add_catalog(&catalog)).await?;
        }
    }

    // Identical packages are written once.
    let distinct: BTreeMap<_, _> = packages.iter().map(|file| (file.sha256, file)).collect();
    let fetch = |file| async move { mirror.fetch_verified(file).await.map(|copy| (file, copy)) };
    let mut copies = stream::iter(distinct.values().copied()).map(fetch).buffered(jobs);
    while let Some((&PackageFile { sha256, .. }, copy)) = copies.try_next().await? {
        writer = write(writer, move |writer| writer.add_package(sha256, &copy)).await?;
    }

    let mut omitted = mirror.take_omitted();
    for (id, error) in mirror.take_external() {
        if !since.is_some_and(|receipt| receipt.lists_path(&provider_archive(&id))) {
            omitted.fail(&id, error);
        }
    }

    let since = since.map(|receipt| receipt.label.clone());
    let digest = run_blocking(move || writer.finish(since)).await?;

    let bytes = distinct.values().map(|file| file.size).sum();
    let (providers, modules): (Vec<_>, Vec<_>) =
        packages.iter().partition(|file| file.platform.is_some());
    let modules: BTreeSet<_> = modules.iter().map(|file| (&file.catalog, &file.entry)).collect();

    Ok(Export {
        digest: format!("sha256:{digest}"),
        packages: packages.len(),
        provider_packages: providers.len(),
        modules: modules.len(),
        bytes,
        omitted,
    })
}

async fn write(
    mut writer: ExportWriter,
    step: impl FnOnce(&mut ExportWriter) -> Result<(), DiskError> + Send + 'static,
) -> Result<ExportWriter, DiskError> {
    run_blocking(move || step(&mut writer).map(|()| writer)).await
}

/// The packages of an [`outgoing`] catalog that the receipt lacks, and all packages that no index
/// lists.
fn packages_to_send(
    mirror: &SourceMirror,
    catalog: &Catalog,
    since: Option<&Receipt>,
) -> Vec<PackageFile> {
    let is_sent = |file: &PackageFile| {
        since.is_none_or(|receipt| !receipt.lists(file)) || mirror.unindexed_package(file).is_some()
    };

    let standard = catalog.with_standard_names();
    let files = standard.entries().flat_map(|entry| transferred_files(&catalog.id, entry));
    files.filter(is_sent).map(|file| catalog.stored_file(&file)).collect()
}
