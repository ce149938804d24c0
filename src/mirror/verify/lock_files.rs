//! `verify` for lock files against a mirror: every locked package has to be available for each
//! platform, and its bytes need a locked hash.
//!
//! Packages that are not on this machine's disk are downloaded and then deleted, because a mirror's
//! index is not signed. Nothing comes from the package cache, which is not what the mirror serves.
//!
//! A locked hash must also be in the publisher's signed document, if the catalog has that.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::archive::{PackageContents, inspect};
use provender_foundation::diagnostic::{
    Classify, Diagnostic, ErrorKind, Suggestion, hint, with_causes,
};
use provender_foundation::fs::{self, ConfinedPath, TempDir};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::{SingleFlightCache, run_blocking};
use provender_packages::provider::verify::UnpackedPackage;
use provender_packages::provider::{
    CachedProviderFetcher, PackageError, PackageLocation, PackageMeta, PackageSource, PolicySource,
    PreparedWork, ProviderDownloader, SourceError, UnpackMode, WorkerSlot, open_download_file,
    run_largest_first,
};
use provender_packages::report::{
    CheckedDetails, Finding, FindingKind, FindingSubject, PackageOutcome, VerifyReport,
    package_span,
};
use provender_project::{
    HashOwners, LockFileSet, PackageLocks, ReleaseVerdict, VerifyResults, comparable_hashes,
    finding_kind, format_hashes,
};
use provender_protocols::signature::Verdict;

use crate::index::join_quoted;
use crate::trust::{TrustPolicy, verify_release};
use crate::{Catalog, CatalogId, CatalogSnapshot, Mirror};

/// The mirror that lock files are compared with.
pub(crate) struct LockVerifier<'a> {
    /// Reads the mirror's packages.
    pub(crate) source: &'a PolicySource,
    pub(crate) downloader: &'a ProviderDownloader<'a>,
    /// Reads the mirror's catalogs; `None` for a network mirror.
    pub(crate) mirror: Option<&'a Mirror>,
    pub(crate) trust: &'a TrustPolicy,
    /// The directory for downloads.
    pub(crate) temp_dir: PathBuf,
    /// How many packages are processed at once.
    pub(crate) jobs: usize,
}

/// Checks that a mirror serves `packages`. Each package comes with index ranges into `files.locks`,
/// and must match every lock file there that locks its version.
pub(crate) async fn verify_mirrored(
    check: &LockVerifier<'_>,
    files: LockFileSet,
    packages: BTreeMap<PackageId, Vec<Range<usize>>>,
) -> VerifyReport {
    let run = LockVerifierRun {
        check,
        catalogs: SingleFlightCache::default(),
        platforms: packages.keys().map(|id| id.platform.clone()).collect(),
        hashes: SingleFlightCache::default(),
        results: Mutex::default(),
    };

    let mut locked = Vec::new();
    for (id, ranges) in packages {
        let locks = ranges.into_iter().flat_map(|range| &files.locks[range]).filter_map(|file| {
            let lock = file.locks.as_ref()?.providers.get(&id.addr)?;
            (lock.version == id.version).then_some((file, &**lock))
        });
        let locks: PackageLocks<'_> = locks.collect();
        locked.push((id, locks));
    }

    check.downloader.reporter.on_plan(locked.len());
    let prepare = |(id, locks)| run.prepare(id, locks);
    let work = |work, slot| run.examine(work, slot);
    run_largest_first(locked, check.jobs, |(id, _)| package_span(id), prepare, work).await;

    let VerifyResults { checked, mut findings, mut failures } = run.results.into_inner();
    if let Some(mirror) = check.mirror {
        match compare_with_catalogs(mirror, check.trust, &files).await {
            Ok(unpublished) => findings.extend(unpublished),
            Err(error) => failures.push(error),
        }
    }

    findings.extend(files.findings);
    failures.splice(..0, files.failures);
    VerifyReport::new(checked, findings, failures)
}

struct LockVerifierRun<'a> {
    check: &'a LockVerifier<'a>,
    catalogs: SingleFlightCache<CatalogId, CatalogSnapshot>,
    platforms: BTreeSet<Platform>,
    hashes: SingleFlightCache<PackageId, HashOutcome>,
    results: Mutex<VerifyResults>,
}

/// The hashes of a package in a mirror.
enum PackageHashes {
    Archive { zh: PackageHash, contents: PackageContents },
    Directory(PackageHash),
}

impl PackageHashes {
    fn all(&self) -> Vec<PackageHash> {
        match self {
            Self::Archive { zh, contents } => {
                vec![zh.clone(), contents.h1_zip.clone(), contents.h1_directory.clone()]
            }
            Self::Directory(h1) => vec![h1.clone()],
        }
    }
}

/// The result for a package: its hashes, size and verdict, or why it is not valid.
enum HashOutcome {
    Hashes(PackageHashes, CheckedDetails),
    Invalid(FindingKind, String),
}

type HashResult = Result<(PackageHashes, CheckedDetails), PackageError>;

impl HashOutcome {
    /// Turns a verification failure into [`Self::Invalid`]. Any other failure, such as a failed
    /// download, stays an error.
    fn from_result(result: HashResult) -> Result<Self, PackageError> {
        match result {
            Ok((hashes, known)) => Ok(Self::Hashes(hashes, known)),
            Err(failure) if failure.kind() == ErrorKind::Verification => {
                Ok(Self::Invalid(finding_kind(&failure), with_causes(&failure)))
            }
            Err(failure) => Err(failure),
        }
    }
}

impl LockVerifierRun<'_> {
    async fn prepare<'l>(
        &self,
        id: PackageId,
        locks: PackageLocks<'l>,
    ) -> PreparedWork<(Box<PackageMeta>, PackageLocks<'l>), ()> {
        let (kind, reason) = match self.check.source.package_meta(&id).await {
            Ok(_) if self.is_unlisted(&id).await => {
                (FindingKind::Missing, "the mirror's index does not list the version".to_owned())
            }
            Ok(meta) if self.lacks_file(&meta.id).await => {
                (FindingKind::Missing, "the catalog lists it, but its file is missing".to_owned())
            }
            Ok(meta) => {
                let size =
                    self.check.downloader.estimated_size(&meta).max(size_on_disk(&meta.location));
                return PreparedWork::Work { size, work: (Box::new(meta), locks) };
            }
            Err(error) if is_absent(&error) => (FindingKind::Missing, with_causes(&error)),
            Err(error @ SourceError::Signature(_)) => {
                (FindingKind::BadSignature, with_causes(&error))
            }
            Err(error) => {
                self.fail(&id, PackageError::Source(error));
                return PreparedWork::Done(());
            }
        };

        let findings = for_each_lock(Finding::new(kind, &id).because(reason), &locks);
        self.record(id, CheckedDetails::default(), findings);
        PreparedWork::Done(())
    }

    /// Whether the list of versions lacks the package, so that the tools do not find it.
    async fn is_unlisted(&self, id: &PackageId) -> bool {
        let offered = self.check.source.available_versions(&id.addr).await;
        offered
            .is_ok_and(|offered| offered.versions.iter().all(|listed| listed.version != id.version))
    }

    /// Whether a catalog lists the package although its file is gone.
    async fn lacks_file(&self, id: &PackageId) -> bool {
        let Some(mirror) = self.check.mirror else { return false };

        let catalog_id = CatalogId::Provider(id.addr.clone());
        let read = async || mirror.read(&catalog_id).await;
        // Ignore errors here. They are reported when the package is read.
        let Ok(snapshot) = self.catalogs.get_or_try_init(catalog_id.clone(), read).await else {
            return false;
        };

        let Some(file) = snapshot.catalog.package_file(id) else { return false };

        matches!(mirror.backend().size(&file).await, Ok(None))
    }

    async fn examine(&self, (meta, locks): (Box<PackageMeta>, PackageLocks<'_>), slot: WorkerSlot) {
        let id = meta.id.clone();
        let path = meta.location.to_string();
        let examined = match self.hashes(&meta, &slot).await {
            Ok(examined) => examined,
            Err(failure) => return self.fail(&id, failure),
        };

        let mut found = Vec::new();
        let known = match &*examined {
            HashOutcome::Invalid(kind, text) => {
                found = for_each_lock(Finding::new(*kind, &id).actual(text), &locks);
                CheckedDetails::default()
            }
            HashOutcome::Hashes(hashes, known) => {
                for (lock, locked) in &locks {
                    let Some(wrong) = compare(&id, hashes, locked, &path) else {
                        continue;
                    };
                    let others = if wrong.kind == FindingKind::Mismatch {
                        Box::pin(self.locked_platforms(&id, hashes, locked, &slot)).await
                    } else {
                        None
                    };
                    if others.is_some() && lock.unused.contains(&id.addr) {
                        continue;
                    }

                    found.push(lock.label(match others {
                        Some(others) => never_locked(wrong, &others),
                        None => wrong,
                    }));
                }

                let lacks_hash = known.lacks_hash && locks.is_empty();
                if lacks_hash {
                    self.results.lock().failures.push(no_hash_error(&id));
                }
                CheckedDetails { lacks_hash, ..known.clone() }
            }
        };

        let found = found.into_iter().map(|finding| finding.at(Path::new(&path))).collect();
        self.record(id, known, found);
    }

    /// The other platforms whose packages have the locked hashes, if these account for every locked
    /// hash.
    async fn locked_platforms(
        &self,
        id: &PackageId,
        hashes: &PackageHashes,
        lock: &ProviderLock,
        slot: &WorkerSlot,
    ) -> Option<BTreeSet<Platform>> {
        let source =
            CachedProviderFetcher { source: self.check.source, downloader: self.check.downloader };
        let hash = async |meta: &PackageMeta| match &*self.hashes(meta, slot).await? {
            HashOutcome::Hashes(hashes, _) => Ok(hashes.all()),
            HashOutcome::Invalid(_, reason) => {
                Err(PackageError::Other(ErrorKind::Verification.error(reason.clone())))
            }
        };

        let mut owners = HashOwners::new(&id.addr, &id.version, self.platforms.iter().cloned());
        let verdict = owners
            .search_and_compare(source, &id.platform, &hashes.all(), &lock.hashes, hash)
            .await;

        let platforms = owners.platforms(&lock.hashes);
        (verdict == ReleaseVerdict::PlatformNotLocked && !platforms.is_empty()).then_some(platforms)
    }

    /// Determines the hashes of a package, once.
    async fn hashes(
        &self,
        meta: &PackageMeta,
        slot: &WorkerSlot,
    ) -> Result<Arc<HashOutcome>, PackageError> {
        let examine = async || HashOutcome::from_result(self.compute_hashes(meta, slot).await);
        self.hashes.get_or_try_init(meta.id.clone(), examine).await
    }

    async fn compute_hashes(&self, meta: &PackageMeta, slot: &WorkerSlot) -> HashResult {
        let id = meta.id.clone();
        match &meta.location {
            PackageLocation::Url(_) | PackageLocation::Stored(_) => self.download(meta, slot).await,
            PackageLocation::Archive(file) => {
                let file = file.clone();
                run_blocking(move || hash_archive(&id, &file)).await
            }
            PackageLocation::Directory(path) => {
                let path = path.clone();
                let package = run_blocking(move || UnpackedPackage::open(id, path)).await;
                let h1 = package.map_err(PackageError::Unpacked)?.h1().clone();
                let known = CheckedDetails { lacks_hash: true, ..CheckedDetails::default() };
                Ok((PackageHashes::Directory(h1), known))
            }
        }
    }

    /// Downloads the package, which also has to match the mirror's own metadata.
    async fn download(&self, meta: &PackageMeta, slot: &WorkerSlot) -> HashResult {
        let dir = TempDir::create_private_in(&ConfinedPath::new(&self.check.temp_dir))?;
        let target = dir.path().join("package.zip");
        let file = open_download_file(meta, &target)?;

        let fetched =
            self.check.downloader.fetch(meta, &target, file, slot, UnpackMode::HashesOnly).await?;

        let known = CheckedDetails {
            verdict: Some(fetched.package.verdict().clone()),
            size: Some(fetched.package.size()),
            lacks_hash: matches!(fetched.package.verdict(), Verdict::Unauthenticated),
        };
        let zh = PackageHash::zh(fetched.package.digest());

        let contents = run_blocking(move || {
            let contents = fetched.package.inspect();
            drop((fetched, dir));
            contents
        });
        Ok((PackageHashes::Archive { zh, contents: contents.await? }, known))
    }

    fn fail(&self, id: &PackageId, failure: PackageError) {
        let outcome = PackageOutcome::failed("verify", id.clone(), failure);
        self.check.downloader.reporter.on_finish(&outcome);
        self.results.lock().failures.extend(outcome.error);
    }

    fn record(&self, id: PackageId, known: CheckedDetails, findings: Vec<Finding>) {
        let action = known.action(findings.first());
        let outcome = PackageOutcome::new(id.clone(), action, known.verdict.clone(), known.size);
        self.check.downloader.reporter.on_finish(&outcome);

        let mut results = self.results.lock();
        results.checked.insert(id, known);
        results.findings.extend(findings);
    }
}

/// Repeats a package's finding for each lock file that has the package. Without a lock file,
/// returns the finding once.
fn for_each_lock(finding: Finding, locks: &PackageLocks<'_>) -> Vec<Finding> {
    if locks.is_empty() {
        return vec![finding];
    }

    locks.iter().map(|(lock, _)| lock.label(finding.clone())).collect()
}

/// The error for a required package that cannot be verified.
fn no_hash_error(id: &PackageId) -> Diagnostic {
    let message = format!("cannot verify {id}, for which no lock file and no index has a hash");
    let hint = hint!("if you trust its files, lock them with ", Suggestion::lock())
        .or("add the published package with `provender mirror`");
    ErrorKind::Difference.error(message).hint(hint)
}

/// Whether the mirror itself says that it does not have the package.
fn is_absent(error: &SourceError) -> bool {
    error.is_not_found() && !matches!(error, SourceError::Offline(_))
}

fn size_on_disk(location: &PackageLocation) -> u64 {
    let PackageLocation::Archive(path) = location else { return 0 };
    path.metadata().map_or(0, |metadata| metadata.len())
}

fn hash_archive(id: &PackageId, path: &Path) -> HashResult {
    let zh = PackageHash::zh(fs::sha256_file(path)?);
    let known = CheckedDetails {
        verdict: Some(Verdict::Unauthenticated),
        size: path.metadata().ok().map(|found| found.len()),
        lacks_hash: true,
    };

    let contents = inspect(path, id.addr.ty())?;
    Ok((PackageHashes::Archive { zh, contents }, known))
}

/// Compares the hashes of a package with its lock (facts/providers 3.12, 4.6).
fn compare(
    id: &PackageId,
    hashes: &PackageHashes,
    lock: &ProviderLock,
    path: &str,
) -> Option<Finding> {
    let is_locked = |hash: &PackageHash| lock.hashes.contains(hash);
    let (got, scheme_fits): (Vec<&PackageHash>, fn(&PackageHash) -> bool) = match hashes {
        PackageHashes::Archive { zh, contents } => {
            (vec![&contents.h1_zip, zh], |hash| hash.scheme() != HashScheme::Other)
        }
        PackageHashes::Directory(h1) => (vec![h1], |hash| hash.scheme() == HashScheme::H1),
    };
    if got.iter().any(|hash| is_locked(hash)) {
        return None;
    }

    let finding = |kind| Finding::new(kind, id).actual(&format_hashes(&got));
    let known = comparable_hashes(lock, scheme_fits);
    Some(match hashes {
        PackageHashes::Archive { contents, .. } if is_locked(&contents.h1_directory) => {
            finding(FindingKind::Incomparable)
                .expected(&contents.h1_directory)
                .because(OTHER_FORM_OF_ARCHIVE)
        }
        PackageHashes::Archive { .. } | PackageHashes::Directory(_) if known.is_empty() => {
            finding(FindingKind::Incomparable)
                .because(format!("the lock file has no hash that `{path}` can be compared with"))
        }
        PackageHashes::Archive { .. } | PackageHashes::Directory(_) => {
            finding(FindingKind::Mismatch).expected(&format_hashes(&known))
        }
    })
}

/// Reports that a platform is not locked, instead of a mismatch. The locked hashes belong to the
/// platforms `others`.
fn never_locked(mismatch: Finding, others: &BTreeSet<Platform>) -> Finding {
    let others = join_quoted(others);
    let finding = Finding { kind: FindingKind::Unlocked, ..mismatch };
    finding.because(format!("the lock file only has the hashes of other platforms: {others}"))
}

const OTHER_FORM_OF_ARCHIVE: &str = "the archive unpacks to the locked directory, but for an archive the tools compare the `h1` hash of \
     its own entries, including directories, or the `zh` hash; neither is locked, so they will reject it";

const UNPUBLISHED_HINT: &str = "if the publisher has added a platform since, `provender mirror` with the same targets fetches the new document; otherwise look for the commit that added the hash, and remove it from the lock file if it was forged";

/// Returns a finding for each locked `zh:` hash that the publisher's signed SHA256SUMS lacks.
pub(super) async fn compare_with_catalogs(
    mirror: &Mirror,
    trust: &TrustPolicy,
    files: &LockFileSet,
) -> Result<Vec<Finding>, Diagnostic> {
    let mut by_provider = BTreeMap::<_, Vec<_>>::new();
    for file in &files.locks {
        for (addr, lock) in file.locks.iter().flat_map(|locks| &locks.providers) {
            by_provider.entry(addr).or_default().push((file, lock));
        }
    }

    let mut findings = Vec::new();
    for (addr, locks) in by_provider {
        let catalog = mirror.read(&CatalogId::Provider(addr.clone())).await?.catalog;
        for (file, lock) in locks {
            let published = signed_hashes(&catalog, lock, trust).unwrap_or_default();
            let found = unpublished(addr, lock, &published);
            findings.extend(found.into_iter().map(|finding| file.label(finding)));
        }
    }

    Ok(findings)
}

/// The hashes in the signed documents of the locked version, if the mirror has all of them, and their
/// signatures are valid.
fn signed_hashes(
    catalog: &Catalog,
    lock: &ProviderLock,
    trust: &TrustPolicy,
) -> Option<Vec<PackageHash>> {
    let release = catalog.release(&lock.version).filter(|release| !release.lacks_documents())?;

    // Ignore an invalid signature here, because the check of the packages reports it.
    let mut hashes = Vec::new();
    for checksums in verify_release(catalog, release, trust).ok()?.into_values() {
        checksums.verified.signer()?;
        hashes.extend(checksums.parsed.package_hashes()?);
    }
    Some(hashes)
}

/// The `zh:` hashes that are not `published`, although others of the same lock are.
fn unpublished(
    addr: &ProviderAddr,
    lock: &ProviderLock,
    published: &[PackageHash],
) -> Vec<Finding> {
    let mut locked = lock.hashes.clone();
    locked.retain(|hash| hash.scheme() == HashScheme::Zh);

    // If no locked hash is published, the check of the packages reports another build.
    let owners = HashOwners::from_checksums(addr, &lock.version, published);
    if !owners.verdict(&locked, None).contradicts_entry()
        || !locked.iter().any(|hash| published.contains(hash))
    {
        return Vec::new();
    }

    let finding = |hash| {
        let subject = FindingSubject::version(addr, &lock.version);
        let finding = Finding::new(FindingKind::UnpublishedHash, subject).actual(hash).because(
            "the publisher's signed SHA256SUMS document in the mirror does not contain it",
        );
        Finding { hint: Some(UNPUBLISHED_HINT.into()), ..finding }
    };
    owners.unowned(&locked).into_iter().map(finding).collect()
}
