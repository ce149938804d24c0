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

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::address::Platform;
use crate::disk::{self, RootedPath, TempDir};
use crate::document::{OfferedVersion, PackageId, ProviderLock, Verdict};
use crate::failure::{Classify, Diagnostic, ExitCode, with_causes};
use crate::hash::{HashScheme, PackageHash};
use crate::http::Memo;
use crate::ops::blocking::on_blocking_pool;
use crate::ops::packages::ahead::Contents;
use crate::ops::packages::fetch::new_file;
use crate::ops::packages::pipeline::{Prepared, Slot, heaviest_first};
use crate::ops::results::verification::Known;
use crate::ops::spans::package_span;
use crate::ops::verify::lock_file::{LockUnderTest, comparable, listed};
use crate::ops::verify::locks_read::{LocksOf, ReadLocks};
use crate::ops::verify::mirror::locked_modules::missing_modules;
use crate::ops::{
    Action, Fetcher, Finding, FindingKind, MirrorPlace, PackageFailure, PackageOutcome,
    Verification, VerifyLocksRequest,
};
use crate::package::{PackageContents, UnpackedPackage, inspect};
use crate::source::{PackageLocation, PackageMeta, Source, SourceError};

/// Compares lock files with what a mirror serves.
pub async fn verify_mirrored(
    source: &dyn Source,
    fetcher: &Fetcher<'_>,
    request: &VerifyLocksRequest,
    place: &MirrorPlace,
) -> Verification {
    let read = ReadLocks::of(request);
    let run = Run {
        source,
        fetcher,
        place,
        platforms: &request.platforms,
        examined: Memo::default(),
        account: Mutex::default(),
    };
    let wanted = read.wanted(&request.platforms);
    fetcher.reporter.planned(wanted.len());
    let prepare = |(id, locks)| run.prepare(id, locks);
    let work = |work, slot| run.examine(work, slot);
    heaviest_first(wanted, request.jobs, |(id, _)| package_span(id), prepare, work).await;
    let mut account = run.account.into_inner();
    let invented = read.invented_hashes(place).await;
    if let MirrorPlace::Directory(store) = place {
        for site in &request.locks {
            match missing_modules(&store.modules(), site) {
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
    Verification::of(account.looked_at, findings, failures)
}

/// The results so far.
#[derive(Default)]
pub(in crate::ops) struct Account {
    pub(in crate::ops) looked_at: BTreeMap<PackageId, Known>,
    pub(in crate::ops) findings: Vec<Finding>,
    pub(in crate::ops) failures: Vec<Diagnostic>,
}

struct Run<'a> {
    source: &'a dyn Source,
    fetcher: &'a Fetcher<'a>,
    place: &'a MirrorPlace,
    platforms: &'a BTreeSet<Platform>,
    examined: Memo<PackageId, Examined>,
    account: Mutex<Account>,
}

/// A package to check.
struct Work<'l> {
    meta: Box<PackageMeta>,
    locks: LocksOf<'l>,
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
enum Examined {
    Hashes(Hashes, Known),
    Wrong(FindingKind, String),
}

impl Run<'_> {
    async fn prepare<'l>(&self, id: PackageId, locks: LocksOf<'l>) -> Prepared<Work<'l>, ()> {
        if self.is_unlisted(&id).await {
            let text =
                "the mirror's index does not list the version, so the tools do not find it there";
            let missing = |lock: &LockUnderTest| {
                lock.label(Finding::new(FindingKind::Missing, &id).because(text))
            };
            let found = locks.iter().map(|(lock, _)| missing(lock)).collect();
            self.enter(id, Known::default(), found);
            return Prepared::Done(());
        }
        match self.source.package_meta(&id).await {
            Ok(meta) => Prepared::Work {
                weight: self.fetcher.weight(&meta).max(size_on_disk(&meta.location)),
                work: Work { meta: Box::new(meta), locks },
            },
            Err(error) if is_absent(&error) || matches!(error, SourceError::Unproved(_)) => {
                let kind =
                    if is_absent(&error) { FindingKind::Missing } else { FindingKind::Mismatch };
                let text = with_causes(&error);
                let missing =
                    |lock: &LockUnderTest| lock.label(Finding::new(kind, &id).because(&text));
                let found = locks.iter().map(|(lock, _)| missing(lock)).collect();
                self.enter(id, Known::default(), found);
                Prepared::Done(())
            }
            Err(error) => {
                self.fail(&id, PackageFailure::Source(error));
                Prepared::Done(())
            }
        }
    }

    /// Whether a network mirror has an index without the version. In a directory, packages are
    /// found without an index.
    async fn is_unlisted(&self, id: &PackageId) -> bool {
        match self.place {
            MirrorPlace::Directory(_) => false,
            MirrorPlace::Network { .. } => {
                let offered = self.source.available_versions(&id.addr).await;
                let lists = |it: &OfferedVersion| it.version == id.version;
                offered.is_ok_and(|offered| !offered.versions.iter().any(lists))
            }
        }
    }

    async fn examine(&self, work: Work<'_>, slot: Slot) {
        let id = work.meta.id.clone();
        let place = work.meta.location.to_string();
        let examined = match self.examined(&work.meta, &slot).await {
            Ok(examined) => examined,
            Err(failure) => return self.fail(&id, failure),
        };
        let mut found = Vec::new();
        let known = match &*examined {
            Examined::Wrong(kind, text) => {
                let wrong = |(lock, _): &(&LockUnderTest, _)| {
                    lock.label(Finding::new(*kind, &id).got(text))
                };
                found.extend(work.locks.iter().map(wrong));
                Known::default()
            }
            Examined::Hashes(hashes, known) => {
                for (lock, locked) in &work.locks {
                    let Some(wrong) = compared(&id, hashes, locked, &place) else {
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
        slot: &Slot,
    ) -> Option<Vec<Platform>> {
        if has_list_of_publisher(lock) {
            return None;
        }
        let mut left = comparable(lock, |hash| hash.scheme() != HashScheme::Other);
        let mut platforms = Vec::new();
        for platform in self.other_platforms(id).await {
            let other = PackageId { platform: platform.clone(), ..id.clone() };
            let Ok(meta) = self.source.package_meta(&other).await else {
                continue;
            };
            let examined = self.examined(&meta, slot).await.ok();
            if let Some(Examined::Hashes(hashes, _)) = examined.as_deref() {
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
        slot: &Slot,
    ) -> Result<Arc<Examined>, PackageFailure> {
        let examine = || self.examined_anew(meta, slot);
        self.examined.get_or_ask(meta.id.clone(), examine).await
    }

    async fn examined_anew(
        &self,
        meta: &PackageMeta,
        slot: &Slot,
    ) -> Result<Examined, PackageFailure> {
        let id = meta.id.clone();
        match &meta.location {
            PackageLocation::Url(_) => self.fetched(meta, slot).await,
            PackageLocation::Archive(file) => {
                let file = file.clone();
                on_blocking_pool(move || of_archive(&id, &file.fetch()?)).await
            }
            PackageLocation::Directory(path) => {
                let path = path.clone();
                on_blocking_pool(move || of_directory(id, path)).await
            }
        }
    }

    /// Downloads the package, which also has to match the mirror's own metadata.
    async fn fetched(&self, meta: &PackageMeta, slot: &Slot) -> Result<Examined, PackageFailure> {
        let scratch = match self.place {
            MirrorPlace::Network { scratch } => RootedPath::new(scratch),
            MirrorPlace::Directory(store) => store.tree().staging(Path::new("")),
        };
        let dir = TempDir::create_private_in(&scratch)?;
        let target = dir.path().join("package.zip");
        let file = new_file(meta, &target)?;
        let fetching = self.fetcher.fetch(meta, &target, file, slot, Contents::Hashes);
        let fetched = match fetching.await {
            Ok(fetched) => fetched,
            Err(failure) => return wrong_or_failed(failure),
        };
        let known = Known {
            verdict: Some(fetched.package.verdict().clone()),
            size: Some(fetched.package.size()),
        };
        let zh = PackageHash::zh(fetched.package.digest());
        let contents = on_blocking_pool(move || {
            let contents = fetched.package.inspect();
            drop((fetched, dir));
            contents
        });
        match contents.await {
            Ok(contents) => Ok(Examined::Hashes(Hashes::Archive { zh, contents }, known)),
            Err(error) => wrong_or_failed(error.into()),
        }
    }

    fn fail(&self, id: &PackageId, failure: PackageFailure) {
        let outcome = PackageOutcome::failed("verify", id.clone(), failure);
        self.fetcher.reporter.finished(&outcome);
        self.account().failures.extend(outcome.error);
    }

    fn enter(&self, id: PackageId, known: Known, findings: Vec<Finding>) {
        let action = if findings.is_empty() { Action::Verified } else { Action::Failed };
        let (verdict, size) = (known.verdict.clone(), known.size);
        let outcome = PackageOutcome::done(id.clone(), action, verdict, size);
        self.fetcher.reporter.finished(&outcome);
        let mut account = self.account();
        account.looked_at.insert(id, known);
        account.findings.extend(findings);
    }

    fn account(&self) -> MutexGuard<'_, Account> {
        self.account.lock()
    }
}

/// Whether the mirror itself says that it does not have the package.
fn is_absent(error: &SourceError) -> bool {
    error.is_absence() && !matches!(error, SourceError::Offline)
}

fn size_on_disk(location: &PackageLocation) -> u64 {
    match location {
        PackageLocation::Archive(file) => file.size().unwrap_or_default(),
        PackageLocation::Url(_) | PackageLocation::Directory(_) => 0,
    }
}

fn local(location: &PackageLocation) -> Option<PathBuf> {
    match location {
        PackageLocation::Archive(file) => Some(file.place()),
        PackageLocation::Directory(path) => Some(path.clone()),
        PackageLocation::Url(_) => None,
    }
}

/// An invalid package is a result. A package that could not be obtained is an error.
fn wrong_or_failed(failure: PackageFailure) -> Result<Examined, PackageFailure> {
    if failure.exit_code() != ExitCode::Verification {
        return Err(failure);
    }
    Ok(Examined::Wrong(kind_of(&failure), with_causes(&failure)))
}

/// The kind of problem that an invalid package is.
pub(in crate::ops) fn kind_of(failure: &PackageFailure) -> FindingKind {
    match failure {
        PackageFailure::Archive(_)
        | PackageFailure::Unpacked(_)
        | PackageFailure::DirectoryHash(_) => FindingKind::Damaged,
        PackageFailure::Unsigned(_) => FindingKind::Unsigned,
        PackageFailure::ExpiredKey(_) => FindingKind::ExpiredKey,
        PackageFailure::ChangedKey(_) => FindingKind::ChangedKey,
        PackageFailure::RevokedKey(_) => FindingKind::BadSignature,
        PackageFailure::Source(_)
        | PackageFailure::Download(_)
        | PackageFailure::LockMismatch(_)
        | PackageFailure::OtherArchive(_)
        | PackageFailure::Disk(_)
        | PackageFailure::Other(_) => FindingKind::Mismatch,
    }
}

fn of_archive(id: &PackageId, path: &Path) -> Result<Examined, PackageFailure> {
    let zh = PackageHash::zh(disk::sha256(path)?);
    let known = Known {
        verdict: Some(Verdict::Unauthenticated),
        size: path.metadata().ok().map(|found| found.len()),
    };
    match inspect(path, id.addr.ty()) {
        Ok(contents) => Ok(Examined::Hashes(Hashes::Archive { zh, contents }, known)),
        Err(error) => wrong_or_failed(error.into()),
    }
}

fn of_directory(id: PackageId, path: PathBuf) -> Result<Examined, PackageFailure> {
    match UnpackedPackage::examine(id, path) {
        Ok(package) => {
            let hashes = Hashes::Directory(package.h1().clone());
            Ok(Examined::Hashes(hashes, Known::default()))
        }
        Err(error) => wrong_or_failed(PackageFailure::Unpacked(error)),
    }
}

/// Compares the hashes of a package with its lock (facts/providers 3.12, 4.6).
fn compared(id: &PackageId, hashes: &Hashes, lock: &ProviderLock, place: &str) -> Option<Finding> {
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
    let finding = |kind| Finding::new(kind, id).got(&listed(&got));
    let known = comparable(lock, scheme_fits);
    Some(match hashes {
        Hashes::Archive { contents, .. } if is_locked(&contents.h1_directory) => {
            finding(FindingKind::Incomparable)
                .expected(&contents.h1_directory)
                .because(OTHER_FORM_OF_ARCHIVE)
        }
        Hashes::Archive { .. } | Hashes::Directory(_) if known.is_empty() => {
            finding(FindingKind::Incomparable)
                .because(format!("the lock file has no hash that `{place}` can be compared with"))
        }
        Hashes::Archive { .. } | Hashes::Directory(_) => {
            finding(FindingKind::Mismatch).expected(&listed(&known))
        }
    })
}

/// Whether the `zh` hashes come from a signed document. Otherwise each comes with the `h1` hash of
/// its package.
fn has_list_of_publisher(lock: &ProviderLock) -> bool {
    let count = |scheme| comparable(lock, |hash| hash.scheme() == scheme).len();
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
