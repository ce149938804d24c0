//! `tofu providers mirror` 1.12 lists the hashes of its last download for all versions of a
//! provider that have that platform. Such a hash counts as no hash, and the index file is written
//! again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt, stream};

use provender_foundation::address::Platform;
use provender_foundation::diagnostic::{Diagnostic, notice};
use provender_foundation::hash::PackageHash;
use provender_foundation::task::run_cpu_bound;
use provender_foundation::version::Version;
use provender_protocols::registry::VersionDocument;

use crate::backend::MAX_CONCURRENT_REQUESTS;
use crate::catalog::ProviderPackage;
use crate::index::{join_versions, listed_releases};
use crate::trust::check_consistency;
use crate::{Catalog, CatalogSnapshot, EntryId, Mirror};

/// Whether `hash` is not one of `package`, but of another version's archive for the same platform.
pub(super) fn is_misplaced(
    catalog: &Catalog,
    platform: &Platform,
    package: &ProviderPackage,
    hash: &PackageHash,
) -> bool {
    let mut others = catalog.releases().filter_map(|release| release.packages.get(platform));
    !package.hashes().contains(hash) && others.any(|other| other.hashes().contains(hash))
}

/// Says that the index files of `versions` have misplaced hashes.
pub(crate) fn describe_misplaced(catalog: &Catalog, versions: &BTreeSet<Version>) -> String {
    let versions = join_versions(versions);
    format!("the index of `{}` lists another version's hashes for {versions}", catalog.name())
}

impl Mirror {
    /// Whether `tofu providers mirror` has listed another version's hashes in a local mirror. File
    /// sizes do not reveal that, so this reads the index files of two versions for each platform.
    /// If the bug has struck, at least one of them is wrong.
    pub(super) async fn has_misplaced_hashes(&self, catalog: &Catalog) -> Result<bool, Diagnostic> {
        if self.backend().local_dir().is_none() {
            return Ok(false);
        }

        let mut by_platform = BTreeMap::<_, Vec<_>>::new();
        for release in listed_releases(catalog) {
            for platform in release.packages.keys() {
                by_platform.entry(platform).or_default().push(&release.version);
            }
        }

        let pairs = by_platform.values().filter_map(|versions| versions.last_chunk::<2>());
        let sample: BTreeSet<Version> = pairs.flatten().copied().cloned().collect();
        Ok(!self.find_misplaced(catalog, sample).await?.is_empty())
    }

    /// Rewrites the index files of a catalog if they have misplaced hashes. Adopt their packages
    /// first.
    pub(super) async fn repair_hashes(
        &self,
        snapshot: &mut CatalogSnapshot,
    ) -> Result<(), Diagnostic> {
        let catalog = Arc::clone(&snapshot.catalog);
        let listed = listed_releases(&catalog).map(|release| release.version.clone()).collect();
        let versions = self.find_misplaced(&catalog, listed).await?;
        if versions.is_empty() {
            return Ok(());
        }

        notice!("{}; repairing it", describe_misplaced(&catalog, &versions));
        run_cpu_bound(move || check_consistency(&catalog, catalog.entries())).await?;

        let changed = versions.into_iter().map(EntryId::Provider).collect();
        self.write_index(snapshot, changed).await.map(drop)
    }

    async fn find_misplaced(
        &self,
        catalog: &Catalog,
        versions: BTreeSet<Version>,
    ) -> Result<BTreeSet<Version>, Diagnostic> {
        let check = |version: Version| async move {
            let path = catalog.id.index_dir().join(format!("{version}.json"));
            let bytes = self.backend().read_file(&path).await?.unwrap_or_default();

            let is_wrong = VersionDocument::parse(&bytes)
                .is_ok_and(|document| lists_misplaced(catalog, &version, &document));
            Ok::<_, Diagnostic>(is_wrong.then_some(version))
        };

        let checks = stream::iter(versions).map(check).buffered(MAX_CONCURRENT_REQUESTS).boxed();
        let found: Vec<_> = checks.try_collect().await?;
        Ok(found.into_iter().flatten().collect())
    }
}

fn lists_misplaced(catalog: &Catalog, version: &Version, document: &VersionDocument) -> bool {
    let Some(release) = catalog.release(version) else { return false };

    release.packages.iter().any(|(platform, package)| {
        let mut hashes =
            document.archives.get(platform).into_iter().flat_map(|entry| &entry.hashes);
        hashes.any(|hash| is_misplaced(catalog, platform, package, hash))
    })
}
