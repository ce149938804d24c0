//! Writes the contents of a mirror to one file, without the packages that a receipt lists.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, TryStreamExt, stream};
use jiff::Timestamp;
use serde::Serialize;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{DiskError, RootedPath};
use provender_foundation::task::run_blocking;

use crate::adopt::SourceMirror;
use crate::catalog::ReservationState;
use crate::transfer::export_file::ExportWriter;
use crate::transfer::receipt::{CatalogReceipt, Difference, Receipt};
use crate::transfer::rules::{PrunedVersions, deletion_advice, outgoing, transferred_files};
use crate::{Catalog, Excuse, PackageFile, PackageName, Remainder};

/// The result of an export.
#[derive(Debug, Default, Serialize)]
pub struct Export {
    /// The file's digest, as `sha256:HEX`. `None` if nothing is new, so that no file was written.
    pub digest: Option<String>,
    /// The packages of providers and modules.
    pub(crate) packages: usize,
    pub provider_packages: usize,
    /// The module versions, repositories and archives that have one of the packages.
    pub modules: usize,
    /// The total size of the packages in the file. Identical packages are stored and counted once.
    pub bytes: u64,
    /// What this mirror serves, and the other one will not serve after the import.
    #[serde(skip_serializing_if = "Remainder::is_empty")]
    pub remainder: Remainder,
}

#[derive(Default)]
struct ExportContents {
    packages: Vec<PackageFile>,
    remainder: Remainder,
    has_news: bool,
}

/// Writes all catalogs, and the packages that are not in the receipt `since`, to `target`.
///
/// Fails with exit code 10, and writes nothing, if one of these packages is missing or damaged.
pub(super) async fn write_export(
    mirror: &SourceMirror,
    since: Option<&Receipt>,
    pruned: PrunedVersions,
    target: RootedPath,
    jobs: usize,
) -> Result<Export, Diagnostic> {
    let mut writer = run_blocking(move || ExportWriter::create(target)).await?;

    let mut selection = ExportContents::default();
    let read = |id| async move { mirror.read_for_transfer(&id).await };
    let mut catalogs = stream::iter(mirror.ids()).map(read).buffered(jobs);
    while let Some(stored) = catalogs.try_next().await? {
        stored.check_understood()?;

        let inventory =
            &since.map(|receipt| receipt.inventory(mirror, &stored)).unwrap_or_default();
        let catalog = outgoing(&stored, Timestamp::now(), |_| true);
        selection.add(&catalog, inventory, pruned);
        selection.add_reservations(&catalog, inventory, since);
        if !catalog.is_empty() || catalog.has_own_releases() || catalog.has_denial_history() {
            writer = write(writer, move |writer| writer.add_catalog(&catalog)).await?;
        }
    }

    selection.remainder.merge(mirror.take_remainder());

    let ExportContents { packages, remainder, has_news } = selection;
    if !has_news {
        return Ok(Export { remainder, ..Export::default() });
    }

    // Identical packages are written once.
    let distinct: BTreeMap<_, _> = packages.iter().map(|file| (file.sha256, file)).collect();
    let fetch = |file| async move { mirror.fetch_verified(file).await.map(|copy| (file, copy)) };
    let mut copies = stream::iter(distinct.values().copied()).map(fetch).buffered(jobs);
    while let Some((&PackageFile { sha256, .. }, copy)) = copies.try_next().await? {
        writer = write(writer, move |writer| writer.add_package(sha256, &copy)).await?;
    }

    let since = since.map(|receipt| receipt.label.clone());
    let digest = run_blocking(move || writer.finish(since, pruned)).await?;

    let bytes = distinct.values().map(|file| file.size).sum();
    let (providers, modules): (Vec<_>, Vec<_>) =
        packages.iter().partition(|file| file.platform.is_some());
    let modules: BTreeSet<_> = modules.iter().map(|file| (&file.catalog, &file.entry)).collect();

    Ok(Export {
        digest: Some(format!("sha256:{digest}")),
        packages: packages.len(),
        provider_packages: providers.len(),
        modules: modules.len(),
        bytes,
        remainder,
    })
}

async fn write(
    mut writer: ExportWriter,
    step: impl FnOnce(&mut ExportWriter) -> Result<(), DiskError> + Send + 'static,
) -> Result<ExportWriter, DiskError> {
    run_blocking(move || step(&mut writer).map(|()| writer)).await
}

impl ExportContents {
    /// Looks for reserved numbers of `catalog` that `inventory` lacks.
    fn add_reservations(
        &mut self,
        catalog: &Catalog,
        inventory: &CatalogReceipt,
        since: Option<&Receipt>,
    ) {
        self.has_news |=
            catalog.reservations().any(|reservation| !inventory.has_reservation(reservation));

        let Some(receipt) = since else { return };
        for entry in catalog.reserved_entries(ReservationState::Deleted) {
            if inventory.has_packages(&entry.id()) {
                tracing::warn!("{}", deletion_advice(catalog, &entry.id(), &receipt.label.mirror));
            }
        }
    }

    /// Selects the packages that `inventory` lacks, and names those that its mirror would not serve.
    fn add(&mut self, catalog: &Catalog, inventory: &CatalogReceipt, pruned: PrunedVersions) {
        for entry in catalog.entries() {
            match (inventory.compare(catalog, entry), pruned) {
                (Difference::None, _) => {}
                (Difference::News, _)
                | (Difference::LeftOut(Excuse::Pruned), PrunedVersions::Restore) => {
                    let files = transferred_files(&catalog.id, entry).into_iter();
                    self.packages.extend(files.filter(|file| !inventory.covers(file)));
                    self.has_news = true;
                }
                (Difference::LeftOut(excuse), _) => {
                    self.remainder.excuse(PackageName::for_entry(catalog, &entry.id()), excuse);
                }
            }
        }
    }
}
