//! `verify` for root modules: compares the lock file with the packages that are unpacked in
//! `.terraform/providers`. For modules, see `modules`.
//!
//! A directory only has an `h1` hash (facts/providers 3.12, 4.2), so all files are read. If several
//! root modules have the very same files, through links or hard links, they are read once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use futures_util::StreamExt;
use futures_util::stream;

use crate::address::Platform;
use crate::config::RootModule;
use crate::disk::{self, FileStamp, RootedPath};
use crate::document::{MODULE_LOCK_NAME, PackageId, ProviderLock};
use crate::failure::{ExitCode, Failure, with_causes};
use crate::hash::{HashScheme, PackageHash};
use crate::ops::blocking::on_blocking_pool;
use crate::ops::results::verification::{Known, LookedAt};
use crate::ops::verify::lock_file::{LockUnderTest, comparable, listed};
use crate::ops::verify::modules::verify_modules;
use crate::ops::{
    Finding, FindingKind, LockSite, OpError, Reporter, Subject, Verification, requires_providers,
};
use crate::package::{DirectoryHashError, KnownContents, h1_of_directory, is_plugin_name};
use crate::store::{InstallStore, KnownFiles, MirrorInventory, PackageCache};

#[derive(Debug, Clone)]
pub struct VerifyInstalledRequest {
    pub roots: Vec<InstalledRoot>,
    /// The platforms that have to be installed. Packages for others are verified, too.
    pub platforms: BTreeSet<Platform>,
    /// How many directories are read at once.
    pub jobs: usize,
    /// The filesystem mirrors that are part of the repository.
    pub vendor_dirs: Vec<PathBuf>,
}

#[derive(Debug, Clone)]
pub struct InstalledRoot {
    pub module: RootModule,
    pub lock: LockSite,
    pub providers_dir: PathBuf,
}

/// Compares the lock files of each root module, for providers and for modules, with what is
/// installed.
pub async fn verify_installed(
    request: &VerifyInstalledRequest,
    cache: Option<&PackageCache>,
    reporter: &dyn Reporter,
) -> Verification {
    let mut has_unchecked = false;
    let (mut findings, mut failures) = (Vec::new(), Vec::new());
    let (mut checks, mut modules) = (Vec::new(), Vec::new());
    for root in &request.roots {
        let name = root.lock.name.as_deref();
        let verified = verify_modules(&root.module, name, request.jobs).await;
        findings.extend(verified.findings);
        failures.extend(verified.failures);
        modules.extend(verified.outcomes);
        has_unchecked |= verified.has_unchecked;
        let has_module_lock = || root.module.dir.join(MODULE_LOCK_NAME).exists();
        if !root.lock.path.exists()
            && has_module_lock()
            && requires_providers(&root.module).is_ok_and(|it| !it)
        {
            // A root module may call modules without requiring a provider.
            continue;
        }
        match list(root, request).await {
            Ok(listed) => {
                findings.extend(listed.findings);
                checks.extend(listed.checks);
            }
            Err(error) => failures.push(error.in_root("verify", root.lock.name.as_deref())),
        }
    }
    if has_unchecked {
        reporter.note("skipped modules without a module lock; `provender lock` writes one");
    }
    let looked_at: Vec<_> = checks.iter().map(Check::looked_at).collect();
    let cache = cache.cloned();
    let groups = grouped(checks).into_values();
    let checked = stream::iter(groups)
        .map(|group| {
            let cache = cache.clone();
            on_blocking_pool(move || examined(&group, cache.as_ref()))
        })
        .buffer_unordered(request.jobs)
        .collect::<Vec<_>>()
        .await;
    for (found, failed) in checked {
        findings.extend(found);
        failures.extend(failed);
    }
    let mut verification = Verification::of_roots(looked_at, findings, failures);
    verification.summary.modules = modules;
    verification
}

/// The packages of a root module, before their files are read.
struct Listed {
    checks: Vec<Check>,
    findings: Vec<Finding>,
}

/// A directory to read, and the lock of its package.
struct Check {
    id: PackageId,
    dir: PathBuf,
    lock: ProviderLock,
    root: Option<String>,
    /// Whether the package may come from the repository: its directory is a link into the root
    /// module, or a filesystem mirror in the repository has the package.
    is_of_repository: bool,
}

async fn list(root: &InstalledRoot, request: &VerifyInstalledRequest) -> Result<Listed, OpError> {
    let lock = LockUnderTest::read(&root.lock)?;
    let dir = RootedPath::new(&root.providers_dir);
    let inventory_of = |dir: PathBuf| {
        on_blocking_pool(move || {
            if dir.is_dir() {
                MirrorInventory::of(&RootedPath::new(dir))
            } else {
                Ok(MirrorInventory::default())
            }
        })
    };
    let installed = inventory_of(dir.to_path_buf()).await?;
    let mut listed = compare_names(&lock, &InstallStore::new(dir), &installed, &request.platforms);
    let store = InstallStore::new(RootedPath::new(&root.providers_dir));
    for (id, dir) in on_blocking_pool(move || store.doubles()).await? {
        let reason = match id {
            Some(_) => {
                "its name is equivalent to that of the installed package, and the tools may run either"
            }
            None => "its name is invalid, and the tools may take it for that of a provider",
        };
        let subject = id.as_ref().map(Subject::from).unwrap_or_default();
        let stray = Finding::new(FindingKind::Stray, subject).at(&dir).because(reason);
        listed.findings.push(lock.label(stray));
    }
    for dir in &request.vendor_dirs {
        let vendored = inventory_of(dir.clone()).await?;
        for check in &mut listed.checks {
            check.is_of_repository |= vendored.has(&check.id);
        }
    }
    Ok(listed)
}

/// Compares the locks with the directories that exist.
fn compare_names(
    lock: &LockUnderTest,
    store: &InstallStore,
    inventory: &MirrorInventory,
    platforms: &BTreeSet<Platform>,
) -> Listed {
    let mut checks = BTreeMap::new();
    let mut findings = lock.findings.clone();
    for (id, locked) in lock.packages(platforms) {
        let dir = PathBuf::from(store.dir(&id));
        if dir.is_dir() {
            checks.insert(id, (dir, locked));
        } else {
            findings.push(lock.label(missing(&id, &dir)));
        }
    }
    for (addr, there) in &inventory.providers {
        let locked = lock.locks.as_ref().map(|locks| locks.providers.get(addr));
        for ((version, platform), dir) in there.unpacked_or_linked() {
            let dir = store.root().join(dir).to_path_buf();
            let id = PackageId {
                addr: addr.clone(),
                version: version.clone(),
                platform: platform.clone(),
            };
            match locked {
                // If the lock file cannot be parsed, nothing can be said.
                None => {}
                // The tools skip a link that leads nowhere.
                Some(_) if !dir.is_dir() => {}
                Some(Some(lock)) if lock.version == *version => {
                    checks.entry(id).or_insert((dir, lock));
                }
                // After an upgrade, the tools leave other versions behind, but never use them.
                Some(Some(_)) => log::info!("{id} is installed but not locked"),
                Some(None) => findings.push(lock.label(unlocked(&id, &dir))),
            }
        }
    }
    let top = lock.site.path.parent().and_then(|top| top.canonicalize().ok());
    let leads_back = |dir: &Path| {
        let real = dir.canonicalize().ok().filter(|_| dir.is_symlink());
        real.zip(top.as_ref()).is_some_and(|(real, top)| real.starts_with(top))
    };
    let check = |(id, (dir, lock_of)): (PackageId, (PathBuf, &ProviderLock))| Check {
        id,
        is_of_repository: leads_back(&dir),
        dir,
        lock: lock_of.clone(),
        root: lock.site.name.clone(),
    };
    Listed { checks: checks.into_iter().map(check).collect(), findings }
}

fn missing(id: &PackageId, dir: &Path) -> Finding {
    let finding = Finding::new(FindingKind::Missing, id).at(dir);
    if dir.is_symlink() {
        finding.because("it is a link that does not lead to a directory")
    } else {
        finding.because("the lock file selects it, but it is not installed")
    }
}

fn unlocked(id: &PackageId, dir: &Path) -> Finding {
    let finding = Finding::new(FindingKind::Unlocked, id).at(dir);
    finding.because("the provider is not in the lock file")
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

type Examined = (Vec<Finding>, Vec<OpError>);

/// Hashes the directory of a group, and compares it with the locks of each root module.
fn examined(group: &[Check], cache: Option<&PackageCache>) -> Examined {
    let Some(first) = group.first() else {
        return Examined::default();
    };
    let (mut findings, mut failures) = (Vec::new(), Vec::new());
    match h1_of_directory(&first.dir) {
        Ok(h1) => {
            let found =
                |check: &Check| compared(check, &h1, cache).or_else(|| not_executable(check));
            findings.extend(group.iter().filter_map(found));
        }
        Err(error) if is_wrong(&error) => {
            let text = with_causes(&error);
            findings.extend(group.iter().map(|check| {
                let finding = Finding::new(FindingKind::Damaged, &check.id).at(&check.dir);
                check.label(finding.got(&text))
            }));
        }
        Err(error) => failures.push(OpError::Store(error.into())),
    }
    (findings, failures)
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

    fn label(&self, finding: Finding) -> Finding {
        Finding { lock: self.root.clone(), ..finding }
    }
}

/// Reports a package whose files are correct but whose plugin is not executable. Hashes do not
/// cover permissions, and an archive may have been packed without them, e.g. on Windows.
fn not_executable(check: &Check) -> Option<Finding> {
    if check.id.platform.os() == "windows" {
        return None;
    }
    let names = disk::file_names(&check.dir).ok()?.into_iter();
    let is_plugin =
        |name: &String| is_plugin_name(name, check.id.addr.ty()) && check.dir.join(name).is_file();
    // If there are several, the tools use the first one (facts/providers 3.13).
    let plugin = check.dir.join(names.filter(is_plugin).min()?);
    let finding = Finding::new(FindingKind::NotExecutable, &check.id).at(&plugin);
    let finding = finding.because("the files are correct, but the tools cannot start the plugin");
    (disk::is_executable(&plugin).ok() == Some(false)).then(|| check.label(finding))
}

/// Compares the hash of a directory with the locked ones.
fn compared(check: &Check, h1: &PackageHash, cache: Option<&PackageCache>) -> Option<Finding> {
    if check.lock.hashes.contains(h1) {
        let known =
            cache.map_or(KnownFiles::Unknown, |it| it.compare(&check.id, h1, &check.lock.hashes));
        let finding = || Finding::new(FindingKind::Mismatch, &check.id).at(&check.dir).got(h1);
        if known == KnownFiles::Other {
            return Some(check.label(finding().because(REFUTED)));
        }
        if known == KnownFiles::Unsigned {
            let unsigned = Finding::new(FindingKind::Unsigned, &check.id).at(&check.dir);
            return Some(check.label(unsigned.because(ENFORCED)));
        }
        let is_vouched =
            !check.is_of_repository || cache.is_some_and(|it| it.has_signed(&check.id, h1));
        let own = || Finding::new(FindingKind::Incomparable, &check.id).at(&check.dir);
        return (!is_vouched).then(|| check.label(own().because(OF_REPOSITORY)));
    }
    let known = cache.and_then(|cache| cache.known_contents(&check.id).ok());
    let of_this = known.into_iter().flatten();
    let of_this = of_this.filter(|(_, contents)| contents.h1_directory == *h1);
    let archives: Vec<(PackageHash, KnownContents)> =
        of_this.map(|(digest, contents)| (PackageHash::zh(digest), contents)).collect();
    let is_locked = |hash: &PackageHash| check.lock.hashes.contains(hash);
    let finding = |kind| Finding::new(kind, &check.id).at(&check.dir).got(h1);
    let locked = comparable(&check.lock, |hash| hash.scheme() == HashScheme::H1);
    let found = if archives.iter().any(|(zh, _)| is_locked(zh)) {
        finding(FindingKind::Incomparable).expected(&listed(&locked)).because(NOT_AS_A_DIRECTORY)
    } else if archives.iter().any(|(_, contents)| is_locked(&contents.h1_zip)) {
        finding(FindingKind::Incomparable)
            .expected(&listed(&locked))
            .because(OTHER_FORM_OF_DIRECTORY)
    } else if locked.is_empty() {
        finding(FindingKind::Incomparable).because(
            "the lock file has no `h1` hash for it, and `zh` hashes are those of archives, so they cannot be compared with a directory",
        )
    } else if locked.len() == check.lock.sorted_hashes().len() {
        finding(FindingKind::Mismatch).expected(&listed(&locked))
    } else {
        finding(FindingKind::Mismatch).expected(&listed(&locked)).because(
            "the `zh` hashes in the lock file cannot be compared with a directory, and the package cache does not know these files",
        )
    };
    Some(check.label(found))
}

const OF_REPOSITORY: &str = "it comes from a directory in this repository, and only the repository's own lock file confirms it";

const REFUTED: &str = "the lock file allows these files, but the package that was verified on this machine has others";

const ENFORCED: &str =
    "this machine knows no signature for it, but `OPENTOFU_ENFORCE_GPG_VALIDATION` requires one";

const NOT_AS_A_DIRECTORY: &str = "the files are those of the locked archive, but the lock file has only its `zh` hash, and the tools \
     only compare `h1` hashes with unpacked files, so they refuse to start it";

const OTHER_FORM_OF_DIRECTORY: &str = "the files are those of the locked archive, but the lock file has the `h1` hash of the archive, which includes directory entries \
     and the names as written there, instead of the hash of the unpacked directory";
