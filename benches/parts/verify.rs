//! Compares `mirror verify` with a baseline that hashes the same bytes in memory.
//!
//! One package is as large as three others, as in real mirrors, so that the division of the work
//! counts, too.

use std::fs;
use std::io::{Cursor, Read, Write};
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::{self, JoinHandle};

use divan::Bencher;
use divan::counter::BytesCount;
use flate2::bufread::DeflateDecoder;
use provender_foundation::address::{PackageId, ProviderAddr};
use provender_foundation::archive::inspect;
use provender_foundation::hash::{PackageHash, Sha256Digest, Sha256Hasher};
use provender_foundation::version::Version;
use provender_mirror::layout::provider_archive;
use provender_mirror::verify::{VerifyMirrorRequest, verify_mirror};
use provender_mirror::{CatalogId, Mirror};
use provender_packages::provider::SignaturePolicy;
use provender_packages::report::SilentReporter;
use provender_protocols::registry::{ArchiveEntry, MirrorIndex, VersionDocument};
use sha2::Digest;
use tempfile::TempDir;
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

use crate::payload::executable;

const MIB: usize = 1 << 20;
const SIZES: [usize; 8] =
    [96 * MIB, 32 * MIB, 32 * MIB, 32 * MIB, 32 * MIB, 32 * MIB, 32 * MIB, 32 * MIB];
const PIECE: usize = 64 << 10;

/// The baseline: hashes all archives and their contents in memory. Throughput counts unpacked bytes.
#[divan::bench(sample_count = 10)]
fn contents_in_memory(bencher: Bencher) {
    let archives = Archives::make();
    bencher.counter(BytesCount::new(SIZES.iter().sum::<usize>())).bench(|| {
        archives.on_all_processors(|archive| (digest(archive), digest_of_content(archive)));
    });
}

/// Verifies a mirror of the same archives. Throughput counts unpacked bytes.
#[divan::bench(sample_count = 10)]
fn contents_of_mirror(bencher: Bencher) {
    let archives = Archives::make();
    let bytes: usize = SIZES.iter().sum();
    let mirror = archives.mirror();

    let request = VerifyMirrorRequest {
        mirror: Mirror::in_directory(mirror.path()),
        trust: Arc::default(),
        signatures: SignaturePolicy::SourceDefault,
        git: None,
        jobs: processors(),
    };
    let runtime = tokio::runtime::Runtime::new().expect("a runtime can be had");

    bencher.counter(BytesCount::new(bytes)).bench_local(|| {
        let verification = runtime.block_on(verify_mirror(&request, &SilentReporter));
        let (verification, _) = verification.expect("it is a mirror");
        assert!(verification.findings.is_empty(), "it is sound");
        assert_eq!(verification.summary.packages.len(), SIZES.len());
    });
}

fn processors() -> usize {
    thread::available_parallelism().map_or(1, NonZeroUsize::get)
}

/// Packages of one provider, a version each, the largest first.
struct Archives(Vec<Vec<u8>>);

impl Archives {
    fn make() -> Self {
        let make = |(seed, size): (u64, usize)| {
            thread::spawn(move || archive(seed, size).expect("a vector takes any bytes"))
        };

        let makers: Vec<_> = (1..).zip(SIZES).map(make).collect();
        let joined = makers.into_iter().map(JoinHandle::join);
        Self(joined.collect::<Result<_, _>>().expect("none panics"))
    }

    fn on_all_processors<T>(&self, work: impl Fn(&[u8]) -> T + Sync) {
        let next = AtomicUsize::new(0);
        let worker = || {
            while let Some(archive) = self.0.get(next.fetch_add(1, Ordering::Relaxed)) {
                divan::black_box(work(archive));
            }
        };

        thread::scope(|scope| {
            for _ in 0..processors() {
                scope.spawn(worker);
            }
        });
    }

    /// Writes the archives as `terraform providers mirror` would, with `h1:` and `zh:` hashes.
    fn mirror(&self) -> TempDir {
        let directory = TempDir::new().expect("a temporary directory can be made");
        let addr =
            ProviderAddr::parse_canonical("registry.example.test/acme/net").expect("it is one");
        let dir = directory.path().join(CatalogId::Provider(addr.clone()).package_dir());
        fs::create_dir_all(&dir).expect("a directory can be made");

        let mut index = MirrorIndex::default();
        for (minor, archive) in (0..).zip(&self.0) {
            let id = PackageId {
                addr: addr.clone(),
                version: Version::new(1, minor, 0),
                platform: "linux_amd64".parse().expect("it is one"),
            };
            let path = directory.path().join(provider_archive(&id));
            fs::write(&path, archive).expect("it can be written");

            let contents = inspect(&path, "net").expect("it is a package");
            let hashes = [contents.h1_zip, PackageHash::zh(Sha256Digest::compute(archive))];
            let mut document = VersionDocument::default();
            let entry = ArchiveEntry::new(id.archive_name(), hashes);
            document.archives.insert(id.platform.clone(), entry);
            let path = dir.join(format!("{}.json", id.version));
            fs::write(&path, document.render()).expect("it can be written");
            index.versions.insert(id.version);
        }

        fs::write(dir.join("index.json"), index.render()).expect("it can be written");
        directory
    }
}

fn archive(seed: u64, size: usize) -> zip::result::ZipResult<Vec<u8>> {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    writer.start_file(
        "terraform-provider-net_v1.0.0_x5",
        SimpleFileOptions::default().unix_permissions(0o755),
    )?;
    writer.write_all(&executable(seed, size))?;
    Ok(writer.finish()?.into_inner())
}

fn digest(archive: &[u8]) -> Sha256Digest {
    let mut hash = Sha256Hasher::new();
    archive.chunks(PIECE).for_each(|piece| hash.update(piece));
    Sha256Digest(hash.finalize().into())
}

fn digest_of_content(archive: &[u8]) -> Sha256Digest {
    let mut zip = ZipArchive::new(Cursor::new(archive)).expect("it is one");
    let stored = zip.by_index_raw(0).expect("it has an entry");
    let start =
        usize::try_from(stored.data_start().expect("it is there")).expect("it is in memory");
    let mut content = DeflateDecoder::new(&archive[start..]);

    let mut hash = Sha256Hasher::new();
    let mut buffer = vec![0; PIECE];
    loop {
        match content.read(&mut buffer).expect("it is sound") {
            0 => return Sha256Digest(hash.finalize().into()),
            count => hash.update(&buffer[..count]),
        }
    }
}
