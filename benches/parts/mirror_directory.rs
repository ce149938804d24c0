//! The cost of a run that changes nothing in a mirror of 10,000 packages.

use std::error::Error;
use std::fs;

use divan::Bencher;
use divan::counter::ItemsCount;
use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::hash::{PackageHash, Sha256Digest};
use provender_mirror::catalog::{ProviderPackage, ProviderRelease};
use provender_mirror::layout::provider_archive;
use provender_mirror::{
    Catalog, CatalogId, CatalogSnapshot, EntryContents, IndexScope, Mirror, Overwrite,
};
use provender_protocols::signature::Verdict;
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::mirror::{PACKAGES, PLATFORMS, versions};

/// The archives are never read; only their size matters.
const ARCHIVE: &[u8] = b"PK";

async fn fill(dir: &TempDir) -> Result<(Mirror, CatalogSnapshot), Box<dyn Error>> {
    let addr = ProviderAddr::parse_canonical("registry.example.test/acme/net")?;
    let mut catalog = Catalog::new(CatalogId::Provider(addr.clone()));
    fs::create_dir_all(dir.path().join(catalog.id.package_dir()))?;

    let sha256 = Sha256Digest::compute(ARCHIVE);
    for version in versions() {
        let mut release = ProviderRelease::new(version.clone());
        for platform in PLATFORMS {
            let id = PackageId {
                addr: addr.clone(),
                version: version.clone(),
                platform: platform.parse()?,
            };
            fs::write(dir.path().join(provider_archive(&id)), ARCHIVE)?;

            let package = ProviderPackage {
                filename: id.archive_name(),
                foreign_name: None,
                sha256,
                size: ARCHIVE.len() as u64,
                h1: PackageHash::h1(sha256),
                h1_reported: false,
                from_directory: false,
                verdict: Verdict::Checksum,
            };
            release.packages.insert(id.platform, package);
        }
        catalog.merge(EntryContents::Provider(release), Overwrite::Refuse)?;
    }

    let mirror = Mirror::in_directory(dir.path());
    let mut snapshot = mirror.read(&catalog.id).await?;
    let replace = |stored: &mut Catalog| {
        stored.clone_from(&catalog);
        Ok(())
    };
    mirror.update(&mut snapshot, replace).await?;

    Ok((mirror, snapshot))
}

fn measure(bencher: Bencher, work: impl AsyncFn(&Mirror, &CatalogSnapshot)) {
    let dir = TempDir::new().expect("a temporary directory can be made");
    let runtime = Runtime::new().expect("a runtime can be started");
    let (mirror, snapshot) = runtime.block_on(fill(&dir)).expect("a mirror can be written");

    let run = move || runtime.block_on(work(&mirror, &snapshot));
    bencher.counter(ItemsCount::new(PACKAGES)).bench_local(run);
}

#[divan::bench(sample_count = 10)]
fn read_catalog(bencher: Bencher) {
    measure(bencher, async |mirror, snapshot| {
        mirror.read(&snapshot.catalog.id).await.expect("the catalog can be read");
    });
}

#[divan::bench(sample_count = 10)]
fn compare_index_files(bencher: Bencher) {
    measure(bencher, async |mirror, snapshot| {
        let plan = mirror.backend().plan(&snapshot.catalog, &IndexScope::All).await;
        assert!(plan.is_ok_and(|plan| plan.is_empty()));
    });
}
