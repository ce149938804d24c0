//! Writes the contents of a mirror to one file, without the packages that a receipt lists.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::{StreamExt, TryStreamExt, stream};
use jiff::Timestamp;
use serde::Serialize;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::{DiskError, RootedPath};
use provender_foundation::task::run_blocking;

use crate::catalog::ReservationState;
use crate::transfer::export_file::ExportWriter;
use crate::transfer::receipt::{CatalogReceipt, Difference, Receipt};
use crate::transfer::rules::{deletion_advice, outgoing};
use crate::{Catalog, Mirror, PackageFile};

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
    /// The listed versions that were left out, because the mirror of the receipt denies them.
    pub denied: Vec<String>,
}

#[derive(Default)]
struct ExportContents {
    packages: Vec<PackageFile>,
    denied: Vec<String>,
    has_news: bool,
}

/// Writes everything that is not in the receipt `since` to `target`.
///
/// Fails with exit code 10, and writes nothing, if one of these packages is missing or damaged.
pub(super) async fn write_export(
    mirror: &Mirror,
    since: Option<&Receipt>,
    target: RootedPath,
    jobs: usize,
) -> Result<Export, Diagnostic> {
    let mut writer = run_blocking(move || ExportWriter::create(target)).await?;

    let mut selection = ExportContents::default();
    let empty = CatalogReceipt::default();
    let read = |id| async move { mirror.read_for_transfer(&id, false).await };
    let mut catalogs = stream::iter(mirror.all_ids().await?).map(read).buffered(jobs);
    while let Some(stored) = catalogs.try_next().await? {
        stored.check_understood()?;

        let inventory = since.and_then(|receipt| receipt.inventory(&stored.id)).unwrap_or(&empty);
        let mut catalog = selection.add(&stored, inventory);
        selection.add_reservations(&mut catalog, inventory, since);
        if !catalog.is_empty() || catalog.has_own_releases() {
            writer = write(writer, move |writer| writer.add_catalog(&catalog)).await?;
        }
    }

    let ExportContents { packages, denied, has_news } = selection;
    if !has_news {
        return Ok(Export { denied, ..Export::default() });
    }

    // Identical packages are written once.
    let distinct: BTreeMap<_, _> = packages.iter().map(|file| (file.sha256, file)).collect();
    let fetch = |file| async move { mirror.fetch_verified(file).await.map(|copy| (file, copy)) };
    let mut copies = stream::iter(distinct.values().copied()).map(fetch).buffered(jobs);
    while let Some((&PackageFile { sha256, .. }, copy)) = copies.try_next().await? {
        writer = write(writer, move |writer| writer.add_package(sha256, &copy)).await?;
    }

    let since = since.map(|receipt| receipt.label.clone());
    let digest = run_blocking(move || writer.finish(since)).await?;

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
        denied,
    })
}

async fn write(
    mut writer: ExportWriter,
    step: impl FnOnce(&mut ExportWriter) -> Result<(), DiskError> + Send + 'static,
) -> Result<ExportWriter, DiskError> {
    run_blocking(move || step(&mut writer).map(|()| writer)).await
}

impl ExportContents {
    /// Keeps the reserved numbers of `catalog` that `inventory` lacks.
    fn add_reservations(
        &mut self,
        catalog: &mut Catalog,
        inventory: &CatalogReceipt,
        since: Option<&Receipt>,
    ) {
        catalog.retain_reservations(|reservation| !inventory.has_reservation(reservation));
        self.has_news |= catalog.reservations().next().is_some();

        let Some(receipt) = since else { return };
        for entry in catalog.reserved_entries(ReservationState::Deleted) {
            if inventory.has_packages(&entry.id()) {
                tracing::warn!("{}", deletion_advice(catalog, &entry.id(), &receipt.label.mirror));
            }
        }
    }

    /// Selects the packages that `inventory` lacks. Returns the entries that differ from it.
    fn add(&mut self, catalog: &Catalog, inventory: &CatalogReceipt) -> Catalog {
        outgoing(catalog, Timestamp::now(), |entry| match inventory.compare(&catalog.id, entry) {
            Difference::None => false,
            Difference::Denied => {
                self.denied.push(catalog.entry_name(entry));
                false
            }
            Difference::Request => true,
            Difference::News => {
                let files =
                    entry.files(&catalog.id).into_iter().filter(|file| !inventory.has(file));
                self.packages.extend(files);
                self.has_news = true;
                true
            }
        })
    }
}
