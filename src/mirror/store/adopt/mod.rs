//! Adopts the provider packages that another program has listed in the index files of a mirror,
//! such as `terraform providers mirror`.
//!
//! Index files are a function of a catalog, so writing them would drop the packages that only they
//! list. Therefore [`Mirror::update`] adopts a provider's packages first, and fails if it cannot.
//! The other program's index files are rewritten only once the catalog has all of their packages.
//!
//! All commands find such packages with the same scan:
//!
//! - `inventory` lists the catalogs and the directories of providers.
//! - `scan` compares a provider's index files with its catalog, and reads no archive.
//! - `location` resolves the addresses in these files.
//! - `unindexed` adds the archives, directories and symlinks that no index lists, and reads them.
//!
//! The other modules use the scan:
//!
//! - `archives` reads the archives, and adds them to the catalog.
//! - `misplaced_hashes` repairs the index files of `tofu providers mirror`.
//! - `preview` shows the packages to the commands that only read.

mod archives;
mod inventory;
mod location;
mod misplaced_hashes;
mod preview;
mod scan;
mod unindexed;

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

pub(crate) use archives::{ArchiveHashes, HashedArchive};
pub(crate) use inventory::MirrorInventory;
pub(crate) use location::archive_path;
pub(crate) use misplaced_hashes::describe_misplaced;
pub(crate) use preview::{PreviewScope, warn_about_external};
pub(crate) use scan::{MirrorScan, is_unpublished};
pub(crate) use unindexed::{Layout, UnindexedPackage, link_error};

use provender_foundation::address::{Platform, ProviderAddr};
use provender_foundation::diagnostic::{Diagnostic, notice, with_causes};
use provender_foundation::task::boxed;
use provender_packages::context::RunContext;
use provender_packages::report::{SilentReporter, WriteMode, pluralize};

use crate::{CatalogId, CatalogSnapshot, Mirror};

/// How many archives are read at once where the `--jobs` setting is not available.
pub(crate) const DEFAULT_JOBS: usize = 4;

/// The packages of one provider that a run has adopted, or would adopt.
#[derive(Debug, Serialize, JsonSchema)]
pub struct AdoptedProvider {
    pub address: String,
    /// The number of packages, including the external ones.
    pub packages: usize,
    /// How many packages the mirror lists only by their URLs.
    pub external: usize,
    /// The total size of the adopted archives, in bytes.
    pub size: u64,
}

/// The result of adopting all providers of a mirror.
#[derive(Debug, Default)]
pub(crate) struct Adoption {
    pub(crate) providers: Vec<AdoptedProvider>,
    /// The platforms of the packages that no catalog had.
    pub(crate) platforms: BTreeSet<Platform>,
    /// Whether another program has left index files or packages, even if none can be adopted.
    pub(crate) has_foreign_files: bool,
    /// The errors of the providers that could not be adopted. Their index files stay unchanged.
    pub(crate) failures: Vec<Diagnostic>,
}

impl Mirror {
    /// Adopts the packages that the index files of all providers list, and reindexes the catalogs
    /// whose index files another program has rewritten. A failure does not stop the other
    /// providers.
    pub(crate) async fn adopt_all(&self, context: &RunContext<'_>, mode: WriteMode) -> Adoption {
        let mut adoption = Adoption::default();
        let (scans, failures) = self.scan_all().await;
        adoption.failures = failures;
        if scans.is_empty() {
            return adoption;
        }

        adoption.has_foreign_files = true;

        let reporter = context.reporter();
        let archives = scans.iter().map(|scan| scan.archives.len()).sum();
        if mode == WriteMode::Write && archives > 0 {
            reporter.on_plan(archives);
        }

        for scan in scans {
            scan.warn();
            self.warn_about_unindexed(&scan);
            adoption.platforms.extend(scan.platforms());

            if mode == WriteMode::Write {
                let mut snapshot = scan.snapshot.clone();
                let jobs = context.settings.jobs;
                let failures = self.write_adopted(&scan, &mut snapshot, &*reporter, jobs).await;
                if !failures.is_empty() {
                    adoption.failures.extend(failures);
                    continue;
                }

                adoption.failures.extend(self.rewrite_index(&scan, &mut snapshot).await.err());
            }

            adoption.providers.extend(scan.summary());
        }

        adoption
    }

    /// Adopts the packages that the index files of one provider list, and writes its index files.
    ///
    /// Fails if the storage cannot be read or written, and with kind `Verification` if an archive
    /// contradicts its index.
    pub async fn adopt_provider(&self, addr: &ProviderAddr) -> Result<(), Diagnostic> {
        let mut snapshot = self.read(&CatalogId::Provider(addr.clone())).await?;
        if self.adopt(&mut snapshot).await? {
            self.finish_index(&mut snapshot).await?;
        }

        Ok(())
    }

    /// Adds to a provider's catalog the packages that only its index files list, and returns
    /// whether there were any. Rewrites index files only to repair misplaced hashes. Does nothing
    /// for modules.
    #[boxed]
    pub(crate) async fn adopt(&self, snapshot: &mut CatalogSnapshot) -> Result<bool, Diagnostic> {
        let Some(scan) = self.scan(snapshot.clone()).await? else { return Ok(false) };
        scan.warn();

        let Some(AdoptedProvider { address, packages, .. }) = scan.summary() else {
            return Ok(false);
        };

        *snapshot = scan.snapshot.clone();
        let failures = self.write_adopted(&scan, snapshot, &SilentReporter, DEFAULT_JOBS).await;
        if let Some(error) = failures.into_iter().next() {
            return Err(error);
        }

        self.repair_hashes(snapshot).await?;

        let packages = pluralize(packages, "provider package");
        notice!("adopted {packages} of `{address}` that another program has added");
        Ok(true)
    }

    async fn rewrite_index(
        &self,
        scan: &MirrorScan,
        snapshot: &mut CatalogSnapshot,
    ) -> Result<(), Diagnostic> {
        if scan.has_packages() || scan.is_stale {
            self.repair_hashes(snapshot).await?;
        }
        if scan.has_packages() {
            return self.finish_index(snapshot).await.map(drop);
        }

        // Only log a failure. If the catalog contradicts its signature, the next run that requests
        // this provider repairs it.
        if scan.is_stale
            && let Err(error) = self.finish_index(snapshot).await
        {
            tracing::info!("{}", with_causes(&error));
        }

        Ok(())
    }
}
