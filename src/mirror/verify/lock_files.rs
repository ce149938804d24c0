//! `verify` for lock files against a mirror: every locked package has to be available for each
//! platform, and its bytes need a locked hash.
//!
//! In a directory, files are read from where the tools would use them. From a network mirror,
//! packages are downloaded and then deleted, because the mirror's metadata proves nothing. Nothing
//! comes from the package cache, because that is not what the mirror serves.
//!
//! A lock file does not say which platform a hash belongs to. A platform counts as never locked if
//! the packages of other platforms account for every hash. Known attacks and answers:
//! - *A changed package passes as never locked, with the locked package in the place of another
//!   platform*: if the publisher's list is locked, every platform is. Without such a list, the two
//!   cases look alike; both are reported as problems, and the report names the platforms whose
//!   hashes are locked.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::address::{PackageId, Platform};
use crate::archive::{PackageContents, inspect};
use crate::diagnostic::{Classify, ExitCode, with_causes};
use crate::fs;
use crate::fs::{RootedPath, TempDir, run_blocking};
use crate::hash::{HashScheme, PackageHash};
use crate::http::SingleFlightCache;
use crate::lockfile::ProviderLock;
use crate::mirror::store::MirrorStore;
use crate::mirror::verify::locked_modules::missing_modules;
use crate::mirror::verify::unpublished_hashes::find_unpublished_hashes;
use crate::package::UnpackedPackage;
use crate::project::{
    LockFileSet, PackageLocks, ParsedLockFile, VerifyLocksRequest, VerifyResults,
    comparable_hashes, finding_kind, format_hashes,
};
use crate::provider::{
    PackageError, PackageLocation, PackageMeta, PackageSource, Prepared, ProviderFetcher,
    SourceError, UnpackMode, WorkerSlot, open_download_file, run_largest_first,
};
use crate::registry::AvailableVersion;
use crate::report::{
    Action, CheckedDetails, Finding, FindingKind, PackageOutcome, VerifyReport, package_span,
};
use crate::signature::Verdict;

#[derive(Debug, Clone)]
pub(crate) enum MirrorToVerify {
    Directory(MirrorStore),
    /// A network mirror, whose packages have to be downloaded.
    Network {
        /// Directory for temporary files.
        temp_dir: PathBuf,
    },
}

/// Compares lock files with what a mirror serves.
pub(crate) async fn verify_mirrored(
    source: &dyn PackageSource,
    fetcher: &ProviderFetcher<'_>,
    request: &VerifyLocksRequest,
    path: &MirrorToVerify,
) -> VerifyReport {
    let read = LockFileSet::read(request);
    let run = LockCheckRun {
        source,
        fetcher,
        path,
        platforms: &request.platforms,
        examined: SingleFlightCache::default(),
        account: Mutex::default(),
    };
    let wanted = read.locked_packages(&request.platforms);
    fetcher.reporter.on_plan(wanted.len());
    let prepare = |(id, locks)| run.prepare(id, locks);
    let work = |work, slot| run.examine(work, slot);
    run_largest_first(wanted, request.jobs, |(id, _)| package_span(id), prepare, work).await;
    let mut account = run.account.into_inner();
    let mut invented = Vec::new();
    if let MirrorToVerify::Directory(store) = path {
        invented = find_unpublished_hashes(store, &read).await;
        for location in &request.locks {
            match missing_modules(&store.modules(), location) {
                Ok(warning) => warning.iter().for_each(|it| tracing::warn!("{it}")),
                Err(error) => account.failures.push(error),
            }
        }
    }
    let mut findings = read.findings;
    findings.extend(invented);
    findings.extend(account.findings);
    let mut failures = read.failures;
    failures.extend(account.failures);
    VerifyReport::new(account.checked, findings, failures)
}

struct LockCheckRun<'a> {
    source: &'a dyn PackageSource,
    fetcher: &'a ProviderFetcher<'a>,
    path: &'a MirrorToVerify,
    platforms: &'a BTreeSet<Platform>,
    examined: SingleFlightCache<PackageId, CheckResult>,
    account: Mutex<VerifyResults>,
}

/// A package to check.
struct PackageCheck<'l> {
    meta: Box<PackageMeta>,
    locks: PackageLocks<'l>,
}

/// The hashes of a package in a mirror.
enum Hashes {
    Archive { zh: PackageHash, contents: PackageContents },
    Directory(PackageHash),
}

impl Hashes {
    fn all(&self) -> Vec<&PackageHash> {
        match self {
            Self::Archive { zh, contents } => vec![zh, &contents.h1_zip, &contents.h1_directory],
            Self::Directory(h1) => vec![h1],
        }
    }
}

/// The result for a package: its hashes, size and verdict, or why it is not valid.
enum CheckResult {
    Hashes(Hashes, CheckedDetails),
    Invalid(FindingKind, String),
}

impl LockCheckRun<'_> {
    async fn prepare<'l>(
        &self,
        id: PackageId,
        locks: PackageLocks<'l>,
    ) -> Prepared<PackageCheck<'l>, ()> {
        if self.is_unlisted(&id).await {
            let text =
                "the mirror's index does not list the version, so the tools do not find it there";
            let missing = |lock: &ParsedLockFile| {
                lock.label(Finding::new(FindingKind::Missing, &id).because(text))
            };
            let found = locks.iter().map(|(lock, _)| missing(lock)).collect();
            self.enter(id, CheckedDetails::default(), found);
            return Prepared::Done(());
        }
        match self.source.package_meta(&id).await {
            Ok(meta) => Prepared::Work {
                size: self.fetcher.estimated_size(&meta).max(size_on_disk(&meta.location)),
                work: PackageCheck { meta: Box::new(meta), locks },
            },
            Err(error) if is_absent(&error) || matches!(error, SourceError::NoValidRecord(_)) => {
                let kind =
                    if is_absent(&error) { FindingKind::Missing } else { FindingKind::Mismatch };
                let text = with_causes(&error);
                let missing =
                    |lock: &ParsedLockFile| lock.label(Finding::new(kind, &id).because(&text));
                let found = locks.iter().map(|(lock, _)| missing(lock)).collect();
                self.enter(id, CheckedDetails::default(), found);
                Prepared::Done(())
            }
            Err(error) => {
                self.fail(&id, PackageError::Source(error));
                Prepared::Done(())
            }
        }
    }

    /// Whether a network mirror has an index without the version. In a directory, packages are
    /// found without an index.
    async fn is_unlisted(&self, id: &PackageId) -> bool {
        match self.path {
            MirrorToVerify::Directory(_) => false,
            MirrorToVerify::Network { .. } => {
                let offered = self.source.available_versions(&id.addr).await;
                let lists = |it: &AvailableVersion| it.version == id.version;
                offered.is_ok_and(|offered| !offered.versions.iter().any(lists))
            }
        }
    }

    async fn examine(&self, work: PackageCheck<'_>, slot: WorkerSlot) {
        let id = work.meta.id.clone();
        let path = work.meta.location.to_string();
        let examined = match self.examined(&work.meta, &slot).await {
            Ok(examined) => examined,
            Err(failure) => return self.fail(&id, failure),
        };
        let mut found = Vec::new();
        let known = match &*examined {
            CheckResult::Invalid(kind, text) => {
                let wrong = |(lock, _): &(&ParsedLockFile, _)| {
                    lock.label(Finding::new(*kind, &id).actual(text))
                };
                found.extend(work.locks.iter().map(wrong));
                CheckedDetails::default()
            }
            CheckResult::Hashes(hashes, known) => {
                for (lock, locked) in &work.locks {
                    let Some(wrong) = compared(&id, hashes, locked, &path) else {
                        continue;
                    };
                    let others = if wrong.kind == FindingKind::Mismatch {
                        self.locked_platforms(&id, locked, &slot).await
                    } else {
                        None
                    };
                    found.push(lock.label(match others {
                        Some(others) => never_locked(wrong, &others),
                        None => wrong,
                    }));
                }
                known.clone()
            }
        };
        let path = local(&work.meta.location);
        for finding in &mut found {
            finding.path.clone_from(&path);
        }
        self.enter(id, known, found);
    }

    /// The other platforms whose packages have the locked hashes, if these account for every locked
    /// hash.
    async fn locked_platforms(
        &self,
        id: &PackageId,
        lock: &ProviderLock,
        slot: &WorkerSlot,
    ) -> Option<Vec<Platform>> {
        if has_list_of_publisher(lock) {
            return None;
        }
        let mut left = comparable_hashes(lock, |hash| hash.scheme() != HashScheme::Other);
        let mut platforms = Vec::new();
        for platform in self.other_platforms(id).await {
            let other = PackageId { platform: platform.clone(), ..id.clone() };
            let Ok(meta) = self.source.package_meta(&other).await else {
                continue;
            };
            let examined = self.examined(&meta, slot).await.ok();
            if let Some(CheckResult::Hashes(hashes, _)) = examined.as_deref() {
                let count = left.len();
                left.retain(|hash| !hashes.all().contains(hash));
                platforms.extend((left.len() < count).then_some(platform));
            }
        }
        left.is_empty().then_some(platforms)
    }

    /// The other platforms that are verified, and those that a directory has for the version. A
    /// network mirror lists none.
    async fn other_platforms(&self, id: &PackageId) -> BTreeSet<Platform> {
        let mut platforms = self.platforms.clone();
        if let Ok(offered) = self.source.available_versions(&id.addr).await {
            let same = offered.versions.iter().filter(|it| it.version == id.version);
            platforms.extend(same.flat_map(|it| it.platforms.iter().cloned()));
        }
        platforms.remove(&id.platform);
        platforms
    }

    /// Determines the hashes of a package, once.
    async fn examined(
        &self,
        meta: &PackageMeta,
        slot: &WorkerSlot,
    ) -> Result<Arc<CheckResult>, PackageError> {
        let examine = || self.examined_anew(meta, slot);
        self.examined.get_or_try_init(meta.id.clone(), examine).await
    }

    async fn examined_anew(
        &self,
        meta: &PackageMeta,
        slot: &WorkerSlot,
    ) -> Result<CheckResult, PackageError> {
        let id = meta.id.clone();
        match &meta.location {
            PackageLocation::Url(_) => self.fetched(meta, slot).await,
            PackageLocation::Archive(file) => {
                let file = file.clone();
                run_blocking(move || of_archive(&id, &file.fetch()?)).await
            }
            PackageLocation::Directory(path) => {
                let path = path.clone();
                run_blocking(move || of_directory(id, path)).await
            }
        }
    }

    /// Downloads the package, which also has to match the mirror's own metadata.
    async fn fetched(
        &self,
        meta: &PackageMeta,
        slot: &WorkerSlot,
    ) -> Result<CheckResult, PackageError> {
        let scratch = match self.path {
            MirrorToVerify::Network { temp_dir: scratch } => RootedPath::new(scratch),
            MirrorToVerify::Directory(store) => store.tree().staging_path(Path::new("")),
        };
        let dir = TempDir::create_private_in(&scratch)?;
        let target = dir.path().join("package.zip");
        let file = open_download_file(meta, &target)?;
        let fetching = self.fetcher.fetch(meta, &target, file, slot, UnpackMode::HashesOnly);
        let fetched = match fetching.await {
            Ok(fetched) => fetched,
            Err(failure) => return wrong_or_failed(failure),
        };
        let known = CheckedDetails {
            verdict: Some(fetched.package.verdict().clone()),
            size: Some(fetched.package.size()),
        };
        let zh = PackageHash::zh(fetched.package.digest());
        let contents = run_blocking(move || {
            let contents = fetched.package.inspect();
            drop((fetched, dir));
            contents
        });
        match contents.await {
            Ok(contents) => Ok(CheckResult::Hashes(Hashes::Archive { zh, contents }, known)),
            Err(error) => wrong_or_failed(error.into()),
        }
    }

    fn fail(&self, id: &PackageId, failure: PackageError) {
        let outcome = PackageOutcome::failed("verify", id.clone(), failure);
        self.fetcher.reporter.on_finish(&outcome);
        self.account().failures.extend(outcome.error);
    }

    fn enter(&self, id: PackageId, known: CheckedDetails, findings: Vec<Finding>) {
        let action = if findings.is_empty() { Action::Verified } else { Action::Failed };
        let (verdict, size) = (known.verdict.clone(), known.size);
        let outcome = PackageOutcome::new(id.clone(), action, verdict, size);
        self.fetcher.reporter.on_finish(&outcome);
        let mut account = self.account();
        account.checked.insert(id, known);
        account.findings.extend(findings);
    }

    fn account(&self) -> MutexGuard<'_, VerifyResults> {
        self.account.lock()
    }
}

/// Whether the mirror itself says that it does not have the package.
fn is_absent(error: &SourceError) -> bool {
    error.is_not_found() && !matches!(error, SourceError::Offline)
}

fn size_on_disk(location: &PackageLocation) -> u64 {
    match location {
        PackageLocation::Archive(file) => file.size().unwrap_or_default(),
        PackageLocation::Url(_) | PackageLocation::Directory(_) => 0,
    }
}

fn local(location: &PackageLocation) -> Option<PathBuf> {
    match location {
        PackageLocation::Archive(file) => Some(file.display_path()),
        PackageLocation::Directory(path) => Some(path.clone()),
        PackageLocation::Url(_) => None,
    }
}

/// An invalid package is a result. A package that could not be obtained is an error.
fn wrong_or_failed(failure: PackageError) -> Result<CheckResult, PackageError> {
    if failure.exit_code() != ExitCode::Verification {
        return Err(failure);
    }
    Ok(CheckResult::Invalid(finding_kind(&failure), with_causes(&failure)))
}

fn of_archive(id: &PackageId, path: &Path) -> Result<CheckResult, PackageError> {
    let zh = PackageHash::zh(fs::sha256_file(path)?);
    let known = CheckedDetails {
        verdict: Some(Verdict::Unauthenticated),
        size: path.metadata().ok().map(|found| found.len()),
    };
    match inspect(path, id.addr.ty()) {
        Ok(contents) => Ok(CheckResult::Hashes(Hashes::Archive { zh, contents }, known)),
        Err(error) => wrong_or_failed(error.into()),
    }
}

fn of_directory(id: PackageId, path: PathBuf) -> Result<CheckResult, PackageError> {
    match UnpackedPackage::open(id, path) {
        Ok(package) => {
            let hashes = Hashes::Directory(package.h1().clone());
            Ok(CheckResult::Hashes(hashes, CheckedDetails::default()))
        }
        Err(error) => wrong_or_failed(PackageError::Unpacked(error)),
    }
}

/// Compares the hashes of a package with its lock (facts/providers 3.12, 4.6).
fn compared(id: &PackageId, hashes: &Hashes, lock: &ProviderLock, path: &str) -> Option<Finding> {
    let is_locked = |hash: &PackageHash| lock.hashes.contains(hash);
    let (got, scheme_fits): (Vec<&PackageHash>, fn(&PackageHash) -> bool) = match hashes {
        Hashes::Archive { zh, contents } => {
            (vec![&contents.h1_zip, zh], |hash| hash.scheme() != HashScheme::Other)
        }
        Hashes::Directory(h1) => (vec![h1], |hash| hash.scheme() == HashScheme::H1),
    };
    if got.iter().any(|hash| is_locked(hash)) {
        return None;
    }
    let finding = |kind| Finding::new(kind, id).actual(&format_hashes(&got));
    let known = comparable_hashes(lock, scheme_fits);
    Some(match hashes {
        Hashes::Archive { contents, .. } if is_locked(&contents.h1_directory) => {
            finding(FindingKind::Incomparable)
                .expected(&contents.h1_directory)
                .because(OTHER_FORM_OF_ARCHIVE)
        }
        Hashes::Archive { .. } | Hashes::Directory(_) if known.is_empty() => {
            finding(FindingKind::Incomparable)
                .because(format!("the lock file has no hash that `{path}` can be compared with"))
        }
        Hashes::Archive { .. } | Hashes::Directory(_) => {
            finding(FindingKind::Mismatch).expected(&format_hashes(&known))
        }
    })
}

/// Whether the `zh` hashes come from a signed document. Otherwise each comes with the `h1` hash of
/// its package.
fn has_list_of_publisher(lock: &ProviderLock) -> bool {
    let count = |scheme| comparable_hashes(lock, |hash| hash.scheme() == scheme).len();
    count(HashScheme::Zh) > count(HashScheme::H1)
}

/// Reports that a platform is not locked, instead of a mismatch. The locked hashes belong to the
/// platforms `others`.
fn never_locked(mismatch: Finding, others: &[Platform]) -> Finding {
    let others: Vec<String> = others.iter().map(|it| format!("`{it}`")).collect();
    let finding = Finding { kind: FindingKind::Unlocked, ..mismatch };
    finding.because(format!(
        "the lock file only has the hashes of other platforms: {}",
        others.join(", ")
    ))
}

const OTHER_FORM_OF_ARCHIVE: &str = "the archive unpacks to the locked directory, but for an archive the tools compare the `h1` hash of \
     its own entries, including directories, or the `zh` hash; neither is locked, so they will reject it";
