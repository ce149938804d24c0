//! A signed mirror in which one or two files are changed, deleted, doubled, or exchanged with those of another version,
//! provider or platform. `verify --mirror --keys`, `mirror --check` and a source for `install` never accept other bytes than
//! the publisher's, and agree. There are thousands of cases, so the library is asked, not the program.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{fs, thread};

use provender::address::PackageId;
use provender::hash::Sha256Digest;
use provender::mirror::{
    ArchiveHashCache, MirrorStore, TrustPolicy, VerifiedMirrorSource, VerifyDepth,
    VerifyMirrorRequest, verify_mirror,
};
use provender::provider::{AcceptedLayouts, PackageLocation, PackageSource, SignaturePolicy};
use provender::report::SilentReporter;
use provender::signature::KnownSigners;
use tokio::runtime::Runtime;

use crate::commands::fixture::{Fixture, HOST, LINUX};
use crate::support::{ProviderSpec, archive, tree};

const VERSIONS: [&str; 2] = ["1.0.0", "1.1.0"];

const PLATFORMS: [&str; 2] = [LINUX, "darwin_arm64"];

/// Files by their paths from the mirror's root, and what they contain.
type Files = BTreeMap<PathBuf, Vec<u8>>;

/// A file and its new content; `None` if it is deleted.
type Change = (PathBuf, Option<Vec<u8>>);

/// The files of a mirror of two providers, and the list of their signers.
fn mirrored() -> (Files, KnownSigners) {
    let provider = |name: &str| {
        let spec = ProviderSpec::new(name);
        VERSIONS.iter().fold(spec, |spec, version| spec.version(version))
    };
    let fixture = Fixture::with_providers([provider("acme/net"), provider("acme/dns")]);
    let [net, dns] = ["net", "dns"].map(|ty| format!("{HOST}/acme/{ty}"));
    let other = ["--platform", PLATFORMS[1]];
    fixture
        .mirror(["--all-versions", "--keys", "keys.txt", other[0], other[1], &net, &dns])
        .expect_code(0);
    let mirror = fixture.cx.work_dir().join("mirror");
    let read = |name: String| {
        let bytes = fs::read(mirror.join(&name)).unwrap();
        (PathBuf::from(name), bytes)
    };
    let names = tree::names(&mirror).into_iter();
    let files = names.filter(|name| name.starts_with(HOST)).map(read).collect();
    let signers = KnownSigners::parse(&fixture.cx.read("keys.txt")).unwrap();
    (files, signers)
}

/// The files that differ in one respect: the provider, the version or the platform.
fn similar_files<'f>(path: &Path, files: &'f Files) -> impl Iterator<Item = &'f Vec<u8>> {
    let name = label(path);
    let [old, new] = VERSIONS;
    let [linux, mac] = PLATFORMS;
    let names = [("net", "dns"), (old, new), (new, old), (linux, mac), (mac, linux)]
        .map(|(from, to)| name.replace(from, to));
    let others = names.into_iter().filter(move |it| *it != name);
    others.filter_map(|it| files.iter().find(|(path, _)| label(path) == it).map(|(_, it)| it))
}

/// The path with its platform in one word, and without the digest in the name of a record.
fn label(path: &Path) -> String {
    let name = path.display().to_string();
    let name = name.replace("linux/amd64", PLATFORMS[0]).replace("darwin/arm64", PLATFORMS[1]);
    match name.rsplit_once('_') {
        Some((start, digest)) if digest.len() > 64 => start.to_owned(),
        _ => name,
    }
}

/// Every change of one file of `acme/net`.
fn changes(files: &Files) -> Vec<Change> {
    let mut changes = Vec::new();
    for (path, bytes) in files.iter().filter(|(path, _)| is_of_net(path)) {
        let mut flipped = bytes.clone();
        flipped[bytes.len() / 2] ^= 1;
        changes.extend([None, Some(flipped)].map(|it| (path.clone(), it)));
        changes.extend(similar_files(path, files).map(|it| (path.clone(), Some(it.clone()))));
        // The same package under another spelling of its version, with the bytes of the other one.
        let name = path.display().to_string();
        if name.ends_with(&format!("1.1.0_{LINUX}.zip")) {
            let other = &files[Path::new(&name.replace("1.1.0", "1.0.0"))];
            for bytes in [bytes, other] {
                let double = PathBuf::from(name.replace("1.1.0", "1.1"));
                changes.push((double, Some(bytes.clone())));
            }
        }
    }
    changes
}

/// Whether a file says something of 1.1.0 for `linux_amd64`.
fn is_of_one_package((path, _): &Change) -> bool {
    let name = label(path);
    let is_of_other = name.contains("1.0.0") || name.contains(PLATFORMS[1]);
    !is_of_other
}

fn is_of_net(path: &Path) -> bool {
    path.starts_with(format!("{HOST}/acme/net"))
}

/// A copy of the mirror, and who judges it.
struct Verifier<'f> {
    root: tempfile::TempDir,
    healthy: &'f Files,
    packages: Vec<(PackageId, Sha256Digest)>,
    rules: Arc<TrustPolicy>,
    runtime: Runtime,
}

impl<'f> Verifier<'f> {
    fn new(healthy: &'f Files, signers: &KnownSigners) -> Self {
        let root = tempfile::tempdir().unwrap();
        for (path, bytes) in healthy.iter().filter(|(path, _)| is_of_net(path)) {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, bytes).unwrap();
        }
        let versions = VERSIONS.iter();
        let ids = versions.flat_map(|version| {
            PLATFORMS.map(|platform| PackageId {
                addr: format!("{HOST}/acme/net").parse().unwrap(),
                version: version.parse().unwrap(),
                platform: platform.parse().unwrap(),
            })
        });
        let packages = ids.map(|id| {
            let name = format!("{HOST}/acme/net/{}", id.archive_name());
            let digest = digest(&healthy[Path::new(&name)]);
            (id, digest)
        });
        Self {
            root,
            healthy,
            packages: packages.collect(),
            rules: Arc::new(TrustPolicy { named: signers.clone(), ..TrustPolicy::default() }),
            runtime: Runtime::new().unwrap(),
        }
    }

    /// What is wrong with how the mirror is judged after these changes.
    fn find_violation(&self, changes: &[&Change]) -> Option<String> {
        for (path, bytes) in changes {
            let path = self.root.path().join(path);
            match bytes {
                Some(bytes) => fs::write(path, bytes).unwrap(),
                None => _ = fs::remove_file(path),
            }
        }
        let find_violation = self.runtime.block_on(self.verify());
        for (path, _) in changes {
            let place = self.root.path().join(path);
            match self.healthy.get(path) {
                Some(bytes) => fs::write(place, bytes).unwrap(),
                None => _ = fs::remove_file(place),
            }
        }
        let named =
            |(path, bytes): &&Change| format!("{path:?} {:?}", bytes.as_ref().map(Vec::len));
        let named: Vec<String> = changes.iter().map(named).collect();
        find_violation.map(|find_violation| format!("{find_violation}: {}", named.join(", ")))
    }

    async fn verify(&self) -> Option<String> {
        let is_intact = self.is_intact().await;
        let store = MirrorStore::new(self.root.path()).with_trust_policy(Arc::clone(&self.rules));
        let source = VerifiedMirrorSource::new(store.clone(), AcceptedLayouts::Any);
        for (id, expected) in &self.packages {
            let archive = fs::read(&*store.fetch_archive(id).unwrap()).unwrap_or_default();
            let is_genuine = digest(&archive) == *expected;
            if is_genuine && !is_intact && !self.has_duplicate(id) {
                // Whether it is taken or not, it is the publisher's.
                continue;
            }
            let installed = installed(&source, id).await;
            if installed.is_some_and(|digest| digest != *expected) {
                return Some(format!("{id} is installed with other bytes"));
            }
            let proofs = store.verifier(&id.addr).ok();
            let kept = proofs.and_then(|proofs| store.find_verified(id, &proofs).ok().flatten());
            if kept.is_some() && !is_genuine {
                return Some(format!("{id} is kept with other bytes"));
            }
            if is_intact && (installed.is_none() || kept.is_none()) {
                return Some(format!("{id} is verified and refused"));
            }
        }
        None
    }

    /// Whether the package is there under another spelling of its version.
    fn has_duplicate(&self, id: &PackageId) -> bool {
        let name = id.archive_name().replace("1.1.0", "1.1");
        let double = self.root.path().join(format!("{HOST}/acme/net/{name}"));
        name != id.archive_name() && double.exists()
    }

    async fn is_intact(&self) -> bool {
        let request = VerifyMirrorRequest {
            store: MirrorStore::new(self.root.path()).with_trust_policy(Arc::clone(&self.rules)),
            depth: VerifyDepth::Contents,
            signatures: SignaturePolicy::SourceDefault,
            jobs: 1,
            known: ArchiveHashCache::default(),
        };
        let verified = verify_mirror(&request, &SilentReporter).await;
        verified.is_ok_and(|it| it.exit_code().is_none())
    }
}

/// The digest of the archive that `install` would take; `None` if it would take none.
async fn installed(source: &VerifiedMirrorSource, id: &PackageId) -> Option<Sha256Digest> {
    let meta = source.package_meta(id).await.ok()?;
    let PackageLocation::Archive(file) = &meta.location else {
        panic!("nothing is unpacked");
    };
    let found = digest(&fs::read(&*file.fetch().unwrap()).unwrap());
    let announced = meta.announced_digest();
    announced.is_none_or(|it| it == found).then_some(found)
}

fn digest(bytes: &[u8]) -> Sha256Digest {
    let zh = archive::zh(bytes);
    zh.trim_start_matches("zh:").parse().unwrap()
}

#[test]
fn no_pair_of_mutations_gets_other_bytes_accepted() {
    let (files, signers) = mirrored();
    let changes = changes(&files);
    let single = changes.iter().map(|it| vec![it]);
    // Versions and platforms are alike: pairs are those of the files of one package, and each of them with another file gone.
    let of_package = || changes.iter().filter(|it| is_of_one_package(it));
    let pairs = of_package().flat_map(|one| {
        let others = changes.iter();
        let others = others.filter(|it| is_of_one_package(it) || it.1.is_none());
        others.map(move |other| vec![one, other])
    });
    let pairs = pairs.filter(|pair| pair[0].0 < pair[1].0 || !is_of_one_package(pair[1]));
    let sets: Vec<Vec<&Change>> = single.chain(pairs).collect();
    let next = AtomicUsize::new(0);
    let work = || {
        let judge = Verifier::new(&files, &signers);
        let mut faults = Vec::new();
        while let Some(set) = sets.get(next.fetch_add(1, Ordering::Relaxed)) {
            faults.extend(judge.find_violation(set));
        }
        assert!(judge.runtime.block_on(judge.is_intact()), "the healthy mirror");
        faults
    };
    let faults: Vec<String> = thread::scope(|scope| {
        let workers = thread::available_parallelism().unwrap().get();
        let workers: Vec<_> = (0..workers).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|it| it.join().unwrap()).collect()
    });
    let shown: Vec<&String> = faults.iter().take(20).collect();
    assert!(faults.is_empty(), "{} of {}: {shown:#?}", faults.len(), sets.len());
}
