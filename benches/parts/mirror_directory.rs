//! The cost of a run that changes nothing in a mirror of 10,000 packages.

use std::collections::BTreeSet;
use std::{fs, io};

use divan::Bencher;
use divan::counter::ItemsCount;
use provender::address::{PackageId, ProviderAddr};
use provender::hash::{PackageHash, Sha256Digest};
use provender::mirror::{MirrorLayout, MirrorStore, ProviderCatalogEntry};
use provender::signature::Verdict;
use provender::version::Version;
use tempfile::TempDir;

use crate::mirror::{PACKAGES, PLATFORMS, versions};

/// The archives are never read; only their size matters.
const ARCHIVE: &[u8] = b"PK";

struct Mirror {
    store: MirrorStore,
    addr: ProviderAddr,
    directory: TempDir,
}

impl Mirror {
    fn fill() -> io::Result<Self> {
        let directory = TempDir::new()?;
        let addr = ProviderAddr::parse_canonical("registry.example.test/acme/net");
        let mirror = Self {
            store: MirrorStore::new(directory.path()),
            addr: addr.map_err(io::Error::other)?,
            directory,
        };
        versions().try_for_each(|version| mirror.add(&version))?;
        mirror.store.write_index_files(&mirror.addr, &BTreeSet::new()).map_err(io::Error::other)?;
        Ok(mirror)
    }

    fn layout(&self) -> MirrorLayout {
        MirrorLayout::new(self.directory.path())
    }

    fn add(&self, version: &Version) -> io::Result<()> {
        let (layout, digest) = (self.layout(), Sha256Digest([7; 32]));
        fs::create_dir_all(layout.catalog_dir(&self.addr).join(version.to_string()).unchecked())?;
        for id in self.ids(version) {
            let record = ProviderCatalogEntry {
                filename: id.archive_name(),
                sha256: digest,
                size: ARCHIVE.len() as u64,
                h1: PackageHash::h1(digest),
                verdict: Verdict::Checksum,
                protocols: vec!["5.0".to_owned()],
                download_url: None,
                mirrored_at: None,
                signed_at: None,
                release: None,
            };
            fs::write(layout.archive(&id).unchecked(), ARCHIVE)?;
            fs::write(layout.catalog_entry(&id, digest).unchecked(), record.render())?;
        }
        Ok(())
    }

    fn ids(&self, version: &Version) -> impl Iterator<Item = PackageId> {
        PLATFORMS.iter().map(|platform| PackageId {
            addr: self.addr.clone(),
            version: version.clone(),
            platform: platform.parse().expect("it is one"),
        })
    }
}

#[divan::bench(sample_count = 10)]
fn find_packages(bencher: Bencher) {
    let mirror = Mirror::fill().expect("a mirror can be written");
    bencher.counter(ItemsCount::new(PACKAGES)).bench(|| {
        let proofs = mirror.store.verifier(&mirror.addr).expect("the records can be read");
        let ids = versions().flat_map(|version| mirror.ids(&version).collect::<Vec<_>>());
        let kept = ids.filter(|id| mirror.store.find_present(id, &proofs).is_some());
        assert_eq!(kept.count() as u64, PACKAGES);
    });
}

#[divan::bench(sample_count = 10)]
fn compare_index_files(bencher: Bencher) {
    let mirror = Mirror::fill().expect("a mirror can be written");
    bencher.counter(ItemsCount::new(PACKAGES)).bench(|| {
        let proofs = mirror.store.verifier(&mirror.addr).expect("the records can be read");
        let current = mirror.store.current_index_files(&proofs);
        assert!(current.is_ok_and(|left_out| left_out == Some(0)));
    });
}
