//! `verify` for root modules: compares the lock file with the packages that are unpacked in
//! `.terraform/providers`. `ModuleInstaller::verify` compares the modules.
//!
//! It passes after a successful `install` that could complete the lock file. It trusts the lock
//! file, and ignores what the tools never run: other versions and platforms, providers that are
//! not locked and not required, and providers under development.
//!
//! A directory only has an `h1` hash (facts/providers 3.12, 4.2), so all files are read. If several
//! root modules have the very same files, through links or hard links, they are read once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use futures_util::{StreamExt, stream};

use provender_configuration::RootModule;
use provender_configuration::lockfile::{
    LOCK_FILE_NAME, LockFileError, ModuleLock, ProviderLock, ProviderLocks,
};
use provender_foundation::address::{PackageId, Platform, ProviderAddr};
use provender_foundation::archive::{DirectoryHashError, hash_directory};
use provender_foundation::diagnostic::{
    Classify, Diagnostic, ErrorKind, Suggestion, UserDisplay, hint, warning, with_causes,
};
use provender_foundation::fs::{self, ConfinedPath, FileFingerprint};
use provender_foundation::hash::{HashScheme, PackageHash};
use provender_foundation::task::{parallel_map, run_blocking};
use provender_foundation::version::{Prereleases, VersionConstraints};
use provender_packages::module::{
    ChangedFiles, ModuleInstaller, ModuleVerification, read_module_lock,
};
use provender_packages::provider::{
    PackageError, PackageSource, ProviderDownloader, ProvidersDir, WorkerSlot, run_unsized,
};
use provender_packages::report::{
    CheckedDetails, CheckedPackage, Finding, FindingKind, FindingSubject, VerifyReport,
    WarningMode, format_names, outdated_lock_error, package_span, update_locks_hint,
};

use crate::lock::PackageHasher;
use crate::resolve::{ProviderChange, lock_again};
use crate::roots::{
    ConfigRequirements, ConfiguredRoot, HashedPackage, read_lock_file, read_locks_leniently,
    root_requirements,
};
use crate::verify::lock_file::{
    LockFileLocation, ParsedLockFile, comparable_hashes, format_hashes, parse_finding,
};
use crate::verify::registry_hashes::hash_package;

/// How many root modules are read at once. Their configurations stay in memory until they are checked.
const BATCH_SIZE: usize = 64;

/// Compares the lock files of root modules, for providers and for modules, with what is installed.
pub(super) struct InstalledVerifier<'s> {
    pub(super) roots: Vec<ConfiguredRoot<'s>>,
    /// The platforms that have to be installed.
    pub(super) platforms: &'s BTreeSet<Platform>,
    pub(super) downloader: ProviderDownloader<'s>,
    /// How many directories are read at once.
    pub(super) jobs: usize,
    /// Directory for packages that no cache stores.
    pub(super) temp_dir: PathBuf,
}

impl InstalledVerifier<'_> {
    pub(super) async fn run(&self) -> VerifyReport {
        let mut has_unchecked = false;
        let mut findings = Vec::new();
        let mut failures = Vec::new();
        let mut checks = Vec::new();
        let mut modules = Vec::new();

        let configurations = self.roots.chunks(BATCH_SIZE).flat_map(read_configurations);
        for (root_index, (lock, required)) in configurations.enumerate() {
            let root = &self.roots[root_index];
            self.downloader.reporter.on_root_start(root_index, self.roots.len());

            let name = root.name.as_deref();
            let verified = self.verify_modules(root, lock).await.label(name);
            let kinds = [FindingKind::Missing, FindingKind::Mismatch, FindingKind::Unlocked];
            let lacks_modules =
                verified.findings.iter().any(|finding| kinds.contains(&finding.kind));
            findings.extend(verified.findings);
            failures.extend(verified.failures);
            modules.extend(verified.outcomes);
            has_unchecked |= verified.has_unchecked;

            let required = RequiredProviders::new(root, required);
            match plan_checks(root_index, root, &required, self.platforms, lacks_modules) {
                Ok(plan) => {
                    findings.extend(plan.findings);
                    checks.extend(plan.checks);
                    failures.extend(plan.failure.map(|error| error.in_root("verify", name)));
                }
                Err(error) => failures.push(error.in_root("verify", name)),
            }
        }

        if has_unchecked {
            self.downloader.reporter.suggest(&hint!(
                "skipped modules that are not locked; ",
                Suggestion::lock(),
                " locks them"
            ));
        }
        let notes: BTreeSet<_> =
            self.roots.iter().filter_map(|root| skipped_packages_note(&root.module)).collect();
        for note in notes {
            self.downloader.reporter.note(note);
        }
        warn_about_unlocked_copies(&self.roots);

        let checked: Vec<_> = checks.iter().map(DirToVerify::to_checked_package).collect();
        let groups = stream::iter(group_by_dir(checks).into_values());
        let checking = groups.map(|group| run_blocking(move || check_group(group)));

        let mut unmatched = Vec::new();
        for result in checking.buffer_unordered(self.jobs).collect::<Vec<_>>().await {
            findings.extend(result.findings);
            failures.extend(result.failure);
            unmatched.extend(result.unmatched);
        }

        // A directory without a locked `h1:` hash may still match a locked archive.
        let compare = async |(check, h1): (DirToVerify, PackageHash), slot| {
            self.compare_by_archive(&check, &h1, &slot).await
        };
        let compared =
            run_unsized(unmatched, self.jobs, |(check, _)| package_span(&check.id), compare).await;
        findings.extend(compared.into_iter().flatten());

        let mut verification = VerifyReport::for_roots(checked, findings, failures);
        verification.summary.modules = modules;
        verification
    }

    async fn verify_modules(
        &self,
        root: &ConfiguredRoot<'_>,
        lock: ModuleLockResult,
    ) -> ModuleVerification {
        let mut verified = ModuleVerification::default();
        match lock {
            Ok(lock) => {
                let installer = ModuleInstaller::new(
                    root.module_resolver,
                    self.jobs,
                    self.downloader.cache,
                    self.downloader.reporter,
                    &self.temp_dir,
                    ChangedFiles::MoveAside,
                );
                return Box::pin(installer.verify(&root.module, lock.as_ref())).await;
            }
            Err(LockFileError::Invalid { path, source, .. }) => {
                let problems = source.problems.iter();
                verified.findings.extend(problems.map(|problem| parse_finding(problem, &path)));
            }
            Err(LockFileError::Other(error)) => verified.failures.push(error),
        }
        verified
    }

    /// Reports a directory whose hash `h1` is not locked. `install --locked` leaves such a directory if
    /// the lock file only has a hash of the archive, so the archive decides whether the files or the
    /// lock file are at fault.
    async fn compare_by_archive(
        &self,
        check: &DirToVerify,
        h1: &PackageHash,
        slot: &WorkerSlot,
    ) -> Vec<Finding> {
        let root = &self.roots[check.root_index];
        let downloader = root.downloader(&self.downloader);
        let hasher = PackageHasher::new(root.source, &downloader, &self.temp_dir);

        let locked = comparable_hashes(&check.lock, |hash| hash.scheme() == HashScheme::H1);
        let mismatch =
            check.finding(FindingKind::Mismatch).actual(h1).expected(&format_hashes(&locked));

        match lookup_or_hash(hasher, check, slot).await {
            Ok(package)
                if package.h1 == *h1
                    && package.hashes().any(|hash| check.lock.hashes.contains(hash)) =>
            {
                let unlocked = Finding { kind: FindingKind::Unlocked, ..mismatch }.because(
                    "the files match a locked archive, but the tools need their `h1:` hash",
                );
                [unlocked].into_iter().chain(check_executable(check)).collect()
            }
            Ok(_) => vec![mismatch],
            Err(failure) => {
                let kind =
                    if locked.is_empty() { FindingKind::Incomparable } else { mismatch.kind };
                let cause = with_causes(&failure);
                let explanation =
                    format!("the files cannot be compared with the locked archive: {cause}");
                vec![Finding { kind, ..mismatch }.because(explanation)]
            }
        }
    }
}

type ModuleLockResult = Result<Option<ModuleLock>, LockFileError>;

/// Parses the modules of `roots` on all cores, since that takes longer than hashing them. Blocks the
/// thread.
fn read_configurations(
    roots: &[ConfiguredRoot<'_>],
) -> Vec<(ModuleLockResult, Result<ConfigRequirements, Diagnostic>)> {
    let modules: Vec<_> = roots.iter().map(|root| &root.module).collect();
    parallel_map(&modules, |root| (read_module_lock(root), root_requirements(root)))
}

/// The packages of a root module, before their files are read.
#[derive(Default)]
struct VerifyPlan {
    checks: Vec<DirToVerify>,
    findings: Vec<Finding>,
    failure: Option<Diagnostic>,
}

/// A directory to read, and the lock of its package.
struct DirToVerify {
    id: PackageId,
    providers_dir: ProvidersDir,
    dir: PathBuf,
    lock: ProviderLock,
    /// The position of its root module in the request, and the name.
    root_index: usize,
    root: Option<String>,
}

/// The providers that `install` installs for a root module.
struct RequiredProviders {
    providers: BTreeMap<ProviderAddr, VersionConstraints>,
    /// Whether configuration that could not be read may require any other provider.
    is_incomplete: bool,
}

impl RequiredProviders {
    fn new(root: &ConfiguredRoot<'_>, required: Result<ConfigRequirements, Diagnostic>) -> Self {
        match required {
            Ok(required) => {
                required.unresolved.warn_if_unsupported(WarningMode::Show);
                let is_complete = required.not_installed.is_empty() && required.failures.is_empty();
                let mut providers = required.requirements;
                providers.retain(|addr, _| !root.dev_overrides.contains_key(addr));
                Self { providers, is_incomplete: !is_complete }
            }
            Err(error) => {
                tracing::info!("cannot find the required providers: {}", with_causes(&error));
                Self { providers: BTreeMap::new(), is_incomplete: true }
            }
        }
    }

    /// Fails if the constraints exclude a locked version, which the tools then refuse to run.
    fn check(&self, locks: &ProviderLocks) -> Result<(), Diagnostic> {
        let mut problems = Vec::new();
        let mut facts = Vec::new();
        let mut needs_downgrade = false;
        for (addr, constraints) in &self.providers {
            let Some(locked) = locks.providers.get(addr) else { continue };
            let version = &locked.version;
            if constraints.allows(version, Prereleases::ExactOnly) {
                continue;
            }

            let change = ProviderChange::Rejected {
                locked: version.clone(),
                constraints: constraints.clone(),
            };
            problems.push(change.describe(addr));
            facts.push(change.fact(addr, None));
            needs_downgrade |= change.needs_downgrade();
        }

        if problems.is_empty() {
            return Ok(());
        }
        let hint = update_locks_hint(lock_again(needs_downgrade));
        Err(outdated_lock_error(problems.join("; "), facts).hint(hint))
    }
}

/// Compares the locks with the requirements, and with the directories that exist. Blocks the
/// thread.
///
/// With `lacks_modules`, the root module fails anyway, so a provider that may be unused is not
/// reported as missing.
fn plan_checks(
    root_index: usize,
    root: &ConfiguredRoot<'_>,
    required: &RequiredProviders,
    platforms: &BTreeSet<Platform>,
    lacks_modules: bool,
) -> Result<VerifyPlan, Diagnostic> {
    let location = LockFileLocation::for_root(root.name.clone(), &root.module);
    let has_module_lock = || root.module.lock_files.modules.exists();
    let needs_nothing =
        required.providers.is_empty() && (!required.is_incomplete || has_module_lock());

    // `install` neither writes the lock file of a unit or a stack nor installs its packages.
    if !location.path.exists() && (needs_nothing || root.module.is_unit_or_stack()) {
        location.reject_unreadable_unit()?;
        return Ok(VerifyPlan::default());
    }

    let lock = ParsedLockFile::read(&location)?;
    let copy = root.module.working_copy();
    let data_dir = &copy.as_ref().unwrap_or(&root.module).data_dir;
    let providers_dir = ProvidersDir::new(data_dir.join("providers"));

    let may_require_any = required.is_incomplete && !lacks_modules;
    let mut checks = Vec::new();
    let mut findings = find_unexpected_dirs(&providers_dir)?;
    let packages = lock.packages(platforms).into_iter();
    for (id, locked) in packages.filter(|(id, _)| !root.dev_overrides.contains_key(&id.addr)) {
        let dir = providers_dir.dir(&id).unchecked().to_owned();
        if dir.is_dir() {
            checks.push(DirToVerify {
                id,
                providers_dir: providers_dir.clone(),
                dir,
                lock: locked.clone(),
                root_index,
                root: root.name.clone(),
            });
        } else if copy.is_some() && (may_require_any || required.providers.contains_key(&id.addr)) {
            findings.push(missing_finding(&id, &dir));
        }
    }

    if let Some(locks) = &lock.locks {
        let addrs = required.providers.keys().filter(|addr| !locks.providers.contains_key(*addr));
        findings.extend(addrs.map(unlocked_finding));
    }

    let failure = lock.locks.as_ref().and_then(|locks| required.check(locks).err());
    let findings = findings.into_iter().map(|finding| lock.label(finding));
    Ok(VerifyPlan { checks, findings: findings.chain(lock.findings.clone()).collect(), failure })
}

/// Reports the directories that `install` removes. Blocks the thread.
fn find_unexpected_dirs(providers_dir: &ProvidersDir) -> Result<Vec<Finding>, Diagnostic> {
    let to_finding = |(id, dir): (Option<PackageId>, ConfinedPath)| {
        let reason = match id {
            Some(_) => {
                "its name is equivalent to that of the installed package, and the tools may run either"
            }
            None => "its name is invalid, and the tools may take it for that of a provider",
        };
        let subject = id.as_ref().map(FindingSubject::from).unwrap_or_default();
        Finding::new(FindingKind::UnexpectedFile, subject).at(dir.unchecked()).because(reason)
    };

    Ok(providers_dir.find_ambiguous_dirs()?.into_iter().map(to_finding).collect())
}

fn missing_finding(id: &PackageId, dir: &Path) -> Finding {
    let finding = Finding::new(FindingKind::Missing, id).at(dir);
    if dir.is_symlink() {
        finding.because("it is a link that does not lead to a directory")
    } else {
        finding.because("the lock file selects it, but it is not installed").not_installed()
    }
}

fn unlocked_finding(addr: &ProviderAddr) -> Finding {
    let finding = Finding::new(FindingKind::Unlocked, FindingSubject::provider(addr));
    finding.because("the provider is required, but not in the lock file")
}

/// Groups checks of the same directory, which may belong to several root modules.
fn group_by_dir(checks: Vec<DirToVerify>) -> BTreeMap<PathBuf, Vec<DirToVerify>> {
    let mut groups: BTreeMap<PathBuf, Vec<DirToVerify>> = BTreeMap::new();
    let mut seen: Vec<(BTreeMap<String, FileFingerprint>, PathBuf)> = Vec::new();
    for check in checks {
        let key = match fs::real_path(&check.dir) {
            Ok(real) if groups.contains_key(&real) => real,
            Ok(real) => find_identical_dir(&mut seen, real),
            Err(_) => check.dir.clone(),
        };
        groups.entry(key).or_default().push(check);
    }

    groups
}

/// If an earlier directory has the very same files as `dir` under other names, returns that one;
/// otherwise `dir`.
fn find_identical_dir(
    seen: &mut Vec<(BTreeMap<String, FileFingerprint>, PathBuf)>,
    dir: PathBuf,
) -> PathBuf {
    let fingerprints = fs::fingerprint_files(&dir).unwrap_or_default();
    // Without an inode number, a fingerprint does not identify a file.
    if fingerprints.is_empty() || fingerprints.values().any(|fingerprint| fingerprint.inode == 0) {
        return dir;
    }

    if let Some((_, known)) = seen.iter().find(|(known, _)| *known == fingerprints) {
        return known.clone();
    }

    seen.push((fingerprints, dir.clone()));
    dir
}

/// The result for the checks of one directory.
#[derive(Default)]
struct DirFindings {
    findings: Vec<Finding>,
    failure: Option<Diagnostic>,
    /// The checks whose lock does not have the hash of the directory, with that hash.
    unmatched: Vec<(DirToVerify, PackageHash)>,
}

/// Hashes the directory of a group, and compares it with the locks of each root module.
fn check_group(group: Vec<DirToVerify>) -> DirFindings {
    let mut result = DirFindings::default();
    match group.first().map(|first| hash_directory(&first.dir)) {
        None => {}
        Some(Ok(h1)) => {
            for check in group {
                if check.lock.hashes.contains(&h1) {
                    result.findings.extend(check_executable(&check));
                } else {
                    result.unmatched.push((check, h1.clone()));
                }
            }
        }
        Some(Err(error)) if is_corruption(&error) => {
            let text = with_causes(&error);
            let damaged = |check: &DirToVerify| check.finding(FindingKind::Damaged).actual(&text);
            result.findings.extend(group.iter().map(damaged));
        }
        Some(Err(error)) => result.failure = Some(error.into()),
    }

    result
}

/// Whether the directory is at fault, e.g. because of a broken link, and not the permissions of
/// this process.
fn is_corruption(error: &DirectoryHashError) -> bool {
    match error {
        DirectoryHashError::Read { path, .. } => path.is_symlink(),
        DirectoryHashError::NotRegularFile { .. }
        | DirectoryHashError::TooLarge { .. }
        | DirectoryHashError::InvalidName { .. } => error.kind() == ErrorKind::Verification,
    }
}

impl DirToVerify {
    fn to_checked_package(&self) -> CheckedPackage {
        let details = CheckedDetails::default();
        CheckedPackage { id: self.id.clone(), root: self.root.clone(), details }
    }

    fn finding(&self, kind: FindingKind) -> Finding {
        Finding { lock_name: self.root.clone(), ..Finding::new(kind, &self.id).at(&self.dir) }
    }
}

/// Reports a package whose files are correct but whose plugin is not executable.
fn check_executable(check: &DirToVerify) -> Option<Finding> {
    let plugin = check.providers_dir.non_executable_plugin(&check.id)?;
    let finding = check.finding(FindingKind::NotExecutable).at(plugin.unchecked());
    Some(finding.because("the files are correct, but the tools cannot start the plugin"))
}

/// The hashes of the package, from the cache or its source.
async fn lookup_or_hash(
    hasher: PackageHasher<'_>,
    check: &DirToVerify,
    slot: &WorkerSlot,
) -> Result<HashedPackage, PackageError> {
    if let Some(cached) = hasher.lookup_cached(&check.id, &check.lock.hashes).await? {
        return Ok(cached);
    }

    let meta = hasher.cached_fetcher.source.package_meta(&check.id).await?;
    hash_package(hasher, &meta, slot).await
}

/// The note for a unit or a stack with packages that are not verified. Blocks the thread.
fn skipped_packages_note(root: &RootModule) -> Option<&'static str> {
    let Some(copy) = root.working_copy() else {
        return Some("skipped the packages of units and stacks in which `init` has not run");
    };

    let has_both = copy.dir != root.dir && root.data_dir.unchecked().is_dir();
    has_both.then_some("note: skipped `.terraform` in units that have a working copy of Terragrunt")
}

/// Names the units whose working copies have providers that the tool may run, but that are not
/// verified. Blocks the thread.
fn warn_about_unlocked_copies(roots: &[ConfiguredRoot<'_>]) {
    let units = roots.iter().filter(|root| has_unlocked_copy(&root.module));
    let names: Vec<_> = units.map(|root| root.module.dir.user_display().to_string()).collect();
    if names.is_empty() {
        return;
    }

    let names = format_names(names);
    warning!("skipped providers that no lock file covers, in Terragrunt's working copy of {names}")
        .hint(hint!("add them to the unit's lock file, for example with ", Suggestion::lock()))
        .warn();
}

/// Whether `root` is a unit whose working copy has a provider that the unit's lock file lacks.
fn has_unlocked_copy(root: &RootModule) -> bool {
    if !root.is_unit() {
        return false;
    }
    let Some(copy) = root.working_copy() else { return false };

    // `plan_checks` reports a lock file or a directory that it cannot read.
    let installed = ProvidersDir::new(copy.data_dir.join("providers")).providers();
    let locked = read_locks_leniently(root).unwrap_or_default().providers;
    let mut unlocked = installed.unwrap_or_default();
    unlocked.retain(|addr| !locked.contains_key(addr));

    // `init` leaves the directories of removed providers. The tool runs only those that are in the
    // lock file of the copy.
    if root.lock_files.providers.exists() {
        let path = copy.dir.join(LOCK_FILE_NAME);
        let selected = read_lock_file(&path, Some(&root.repository), root.tool).unwrap_or_default();
        unlocked.retain(|addr| selected.providers.contains_key(addr));
    }

    !unlocked.is_empty()
}
