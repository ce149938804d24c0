//! `verify` for root modules: compares the lock file with the packages that are unpacked in
//! `.terraform/providers`. For modules, see `modules`.
//!
//! It passes after a successful `install`, so it asks for no more than `install` does. It believes
//! the lock file, and ignores what the tools never run: other versions and platforms, providers that
//! are not locked and not required, and providers under development.
//!
//! A directory only has an `h1` hash (facts/providers 3.12, 4.2), so all files are read. If several
//! root modules have the very same files, through links or hard links, they are read once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use futures_util::StreamExt;
use futures_util::stream;

use crate::address::{Platform, ProviderAddr};
use crate::disk::{self, FileStamp, RootedPath};
use crate::document::{MODULE_LOCK_NAME, PackageId, ProviderLock};
use crate::failure::{Classify, Diagnostic, ExitCode, with_causes};
use crate::hash::{HashScheme, PackageHash};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::lock::hashes::{HashedPackage, Hasher};
use crate::ops::packages::ahead::Contents;
use crate::ops::packages::obtain::Obtainer;
use crate::ops::packages::pipeline::{Prepared, Slot, heaviest_first};
use crate::ops::results::verification::{Known, LookedAt};
use crate::ops::spans::package_span;
use crate::ops::verify::lock_file::{LockUnderTest, comparable, listed};
use crate::ops::verify::modules::verify_modules;
use crate::ops::verify::published_hashes::hash_package;
use crate::ops::{
    Fetcher, Finding, FindingKind, LockSite, PackageFailure, SourcedRoot, Subject, Verification,
    Warnings, root_requirements,
};
use crate::package::{DirectoryHashError, h1_of_directory};
use crate::store::InstallStore;

#[derive(Debug)]
pub struct VerifyInstalledRequest<'s> {
    pub roots: Vec<SourcedRoot<'s>>,
    /// The platforms that have to be installed.
    pub platforms: BTreeSet<Platform>,
    /// How many directories are read at once.
    pub jobs: usize,
    /// Directory for packages that no cache stores.
    pub temporary: PathBuf,
}

/// Compares the lock files of each root module, for providers and for modules, with what is
/// installed.
pub async fn verify_installed(
    fetcher: &Fetcher<'_>,
    request: &VerifyInstalledRequest<'_>,
) -> Verification {
    let mut has_unchecked = false;
    let (mut findings, mut failures) = (Vec::new(), Vec::new());
    let (mut checks, mut modules) = (Vec::new(), Vec::new());
    for (number, root) in request.roots.iter().enumerate() {
        let name = root.name.as_deref();
        let verified = verify_modules(&root.module, name, request.jobs).await;
        findings.extend(verified.findings);
        failures.extend(verified.failures);
        modules.extend(verified.outcomes);
        has_unchecked |= verified.has_unchecked;
        match list(number, root, &request.platforms) {
            Ok(listed) => {
                findings.extend(listed.findings);
                checks.extend(listed.checks);
            }
            Err(error) => failures.push(error.in_root("verify", name)),
        }
    }
    if has_unchecked {
        fetcher.reporter.note("skipped modules that are not locked; `provender lock` locks them");
    }
    let looked_at: Vec<_> = checks.iter().map(Check::looked_at).collect();
    let groups = stream::iter(grouped(checks).into_values());
    let examining = groups.map(|group| on_blocking_pool(move || examined(group)));
    let mut unmatched = Vec::new();
    for examined in examining.buffer_unordered(request.jobs).collect::<Vec<_>>().await {
        findings.extend(examined.findings);
        failures.extend(examined.failure);
        unmatched.extend(examined.unmatched);
    }
    let prepare = async |work| Prepared::Work { work, weight: 0 };
    let compare = async |(check, h1): (Check, PackageHash), slot| {
        compare_by_archive(fetcher, request, &check, &h1, &slot).await
    };
    let compared = heaviest_first(
        unmatched,
        request.jobs,
        |(check, _)| package_span(&check.id),
        prepare,
        compare,
    )
    .await;
    findings.extend(compared.into_iter().flatten());
    let mut verification = Verification::of_roots(looked_at, findings, failures);
    verification.summary.modules = modules;
    verification
}

/// The packages of a root module, before their files are read.
#[derive(Default)]
struct Listed {
    checks: Vec<Check>,
    findings: Vec<Finding>,
}

/// A directory to read, and the lock of its package.
struct Check {
    id: PackageId,
    store: InstallStore,
    dir: PathBuf,
    lock: ProviderLock,
    /// The position of its root module in the request, and the name.
    number: usize,
    root: Option<String>,
}

/// The providers that `install` installs for a root module.
struct Needed {
    providers: BTreeSet<ProviderAddr>,
    /// Whether configuration that could not be read may require any other provider.
    is_open: bool,
}

impl Needed {
    fn of_root(root: &SourcedRoot<'_>) -> Self {
        match root_requirements(&root.module, Warnings::Hide) {
            Ok(required) => Self {
                is_open: !(required.not_installed.is_empty() && required.failures.is_empty()),
                providers: (required.requirements.into_keys())
                    .filter(|addr| !root.overridden.contains_key(addr))
                    .collect(),
            },
            Err(error) => {
                tracing::info!("cannot find the required providers: {}", with_causes(&error));
                Self { providers: BTreeSet::new(), is_open: true }
            }
        }
    }
}

/// Compares the locks with the requirements, and with the directories that exist. Blocks.
fn list(
    number: usize,
    root: &SourcedRoot<'_>,
    platforms: &BTreeSet<Platform>,
) -> Result<Listed, Diagnostic> {
    let site = LockSite::of_root(root.name.clone(), &root.module);
    let needed = Needed::of_root(root);
    let has_module_lock = || root.module.dir.join(MODULE_LOCK_NAME).exists();
    if !site.path.exists() && needed.providers.is_empty() && (!needed.is_open || has_module_lock())
    {
        return Ok(Listed::default());
    }
    let lock = LockUnderTest::read(&site)?;
    let store = InstallStore::new(root.module.data_dir.join("providers"));
    let (mut checks, mut findings) = (Vec::new(), strays(&store)?);
    let packages = lock.packages(platforms).into_iter();
    for (id, locked) in packages.filter(|(id, _)| !root.overridden.contains_key(&id.addr)) {
        let dir = store.dir(&id).unchecked().to_owned();
        if dir.is_dir() {
            let (store, lock, root) = (store.clone(), locked.clone(), root.name.clone());
            checks.push(Check { id, store, dir, lock, number, root });
        } else if needed.is_open || needed.providers.contains(&id.addr) {
            findings.push(missing(&id, &dir));
        }
    }
    if let Some(locks) = &lock.locks {
        let addrs = needed.providers.iter().filter(|addr| !locks.providers.contains_key(*addr));
        findings.extend(addrs.map(unlocked));
    }
    let findings = findings.into_iter().map(|finding| lock.label(finding));
    Ok(Listed { checks, findings: findings.chain(lock.findings.clone()).collect() })
}

/// Reports the directories that `install` removes. Blocks.
fn strays(store: &InstallStore) -> Result<Vec<Finding>, Diagnostic> {
    let stray = |(id, dir): (Option<PackageId>, RootedPath)| {
        let reason = match id {
            Some(_) => {
                "its name is equivalent to that of the installed package, and the tools may run either"
            }
            None => "its name is invalid, and the tools may take it for that of a provider",
        };
        let subject = id.as_ref().map(Subject::from).unwrap_or_default();
        Finding::new(FindingKind::Stray, subject).at(dir.unchecked()).because(reason)
    };
    Ok(store.doubles()?.into_iter().map(stray).collect())
}

fn missing(id: &PackageId, dir: &Path) -> Finding {
    let finding = Finding::new(FindingKind::Missing, id).at(dir);
    if dir.is_symlink() {
        finding.because("it is a link that does not lead to a directory")
    } else {
        finding.because("the lock file selects it, but it is not installed")
    }
}

fn unlocked(addr: &ProviderAddr) -> Finding {
    let finding = Finding::new(FindingKind::Unlocked, Subject::provider(addr));
    finding.because("the provider is required, but not in the lock file")
}

/// Groups checks of the same directory, which may belong to several root modules.
fn grouped(checks: Vec<Check>) -> BTreeMap<PathBuf, Vec<Check>> {
    let mut groups: BTreeMap<PathBuf, Vec<Check>> = BTreeMap::new();
    let mut seen: Vec<(BTreeMap<String, FileStamp>, PathBuf)> = Vec::new();
    for check in checks {
        let key = match disk::real_path(&check.dir) {
            Ok(real) if groups.contains_key(&real) => real,
            Ok(real) => same_files(&mut seen, real),
            Err(_) => check.dir.clone(),
        };
        groups.entry(key).or_default().push(check);
    }
    groups
}

/// If an earlier directory has the very same files as `dir` under other names, returns that one;
/// otherwise `dir`.
fn same_files(seen: &mut Vec<(BTreeMap<String, FileStamp>, PathBuf)>, dir: PathBuf) -> PathBuf {
    let stamps = disk::stamps_below(&dir).unwrap_or_default();
    // Without an inode number, a stamp does not prove that it is the same file.
    if stamps.is_empty() || stamps.values().any(|stamp| stamp.inode == 0) {
        return dir;
    }
    if let Some((_, known)) = seen.iter().find(|(known, _)| *known == stamps) {
        return known.clone();
    }
    seen.push((stamps, dir.clone()));
    dir
}

/// The result for the checks of one directory.
#[derive(Default)]
struct Examined {
    findings: Vec<Finding>,
    failure: Option<Diagnostic>,
    /// The checks whose lock does not have the hash of the directory, with that hash.
    unmatched: Vec<(Check, PackageHash)>,
}

/// Hashes the directory of a group, and compares it with the locks of each root module.
fn examined(group: Vec<Check>) -> Examined {
    let mut examined = Examined::default();
    match group.first().map(|first| h1_of_directory(&first.dir)) {
        None => {}
        Some(Ok(h1)) => {
            for check in group {
                if check.lock.hashes.contains(&h1) {
                    examined.findings.extend(not_executable(&check));
                } else {
                    examined.unmatched.push((check, h1.clone()));
                }
            }
        }
        Some(Err(error)) if is_wrong(&error) => {
            let text = with_causes(&error);
            let damaged = |check: &Check| check.finding(FindingKind::Damaged).got(&text);
            examined.findings.extend(group.iter().map(damaged));
        }
        Some(Err(error)) => examined.failure = Some(error.into()),
    }
    examined
}

/// Whether the directory is at fault, e.g. because of a broken link, and not the permissions of
/// this process.
fn is_wrong(error: &DirectoryHashError) -> bool {
    match error {
        DirectoryHashError::Read { path, .. } => path.is_symlink(),
        DirectoryHashError::NoFile { .. }
        | DirectoryHashError::TooLarge { .. }
        | DirectoryHashError::Name { .. }
        | DirectoryHashError::Module(_) => error.exit_code() == ExitCode::Verification,
    }
}

impl Check {
    fn looked_at(&self) -> LookedAt {
        LookedAt { id: self.id.clone(), root: self.root.clone(), known: Known::default() }
    }

    fn finding(&self, kind: FindingKind) -> Finding {
        Finding { lock: self.root.clone(), ..Finding::new(kind, &self.id).at(&self.dir) }
    }
}

/// Reports a package whose files are correct but whose plugin is not executable.
fn not_executable(check: &Check) -> Option<Finding> {
    let plugin = check.store.unexecutable_plugin(&check.id)?;
    let finding = check.finding(FindingKind::NotExecutable).at(plugin.unchecked());
    Some(finding.because("the files are correct, but the tools cannot start the plugin"))
}

/// Checks a directory whose hash `h1` is not locked. `install --locked` leaves such a directory if the
/// lock file only has a hash of the archive, so the archive decides.
async fn compare_by_archive(
    fetcher: &Fetcher<'_>,
    request: &VerifyInstalledRequest<'_>,
    check: &Check,
    h1: &PackageHash,
    slot: &Slot,
) -> Option<Finding> {
    let source = request.roots[check.number].source;
    let obtainer = Obtainer { source, fetcher, contents: Contents::Hashes };
    let hasher = Hasher { obtainer, temporary: &request.temporary };
    let locked = comparable(&check.lock, |hash| hash.scheme() == HashScheme::H1);
    let mismatch = check.finding(FindingKind::Mismatch).got(h1).expected(&listed(&locked));
    match package(hasher, check, slot).await {
        Ok(package)
            if package.h1 == *h1 && package.hashes().any(|it| check.lock.hashes.contains(it)) =>
        {
            tracing::warn!(
                "the lock file only has a hash of the archive of {}, and the tools do not start it without that of its files; run `provender lock --platform {}`",
                check.id,
                check.id.platform
            );
            not_executable(check)
        }
        Ok(_) => Some(mismatch),
        Err(failure) => {
            let kind = if locked.is_empty() { FindingKind::Incomparable } else { mismatch.kind };
            let cause = with_causes(&failure);
            let explanation =
                format!("the files cannot be compared with the locked archive: {cause}");
            Some(Finding { kind, ..mismatch }.because(explanation))
        }
    }
}

/// The hashes of the package, from the cache or its source.
async fn package(
    hasher: Hasher<'_>,
    check: &Check,
    slot: &Slot,
) -> Result<HashedPackage, PackageFailure> {
    if let Some(cached) = hasher.cached(&check.id, &check.lock.hashes).await? {
        return Ok(cached);
    }
    let meta = hasher.obtainer.source.package_meta(&check.id).await?;
    hash_package(hasher, &meta, slot).await
}
