//! The lock files that are being verified: their locks, the problems in their text, and the results
//! of comparing them with a registry or a mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use provender_configuration::lockfile::{
    LOCK_FILE_NAME, LockFileError, ProviderLock, ProviderLocks, no_lock_file,
};
use provender_configuration::{RootModule, has_configuration};
use provender_foundation::address::{PackageId, Platform, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ReasonDetail, ReasonKind};
use provender_foundation::fs::ReadRoot;
use provender_foundation::hash::PackageHash;
use provender_foundation::hcl::HclProblem;
use provender_packages::module::start_walk;
use provender_packages::provider::PackageError;
use provender_packages::report::{
    CheckedDetails, Finding, FindingKind, FindingSubject, WarningMode,
};

use crate::roots::{installed_requirements, read_lock_file};

/// The location of a lock file, and the tool whose rules apply.
#[derive(Debug, Clone)]
pub struct LockFileLocation {
    /// Name in reports; `None` if there is only one lock file.
    pub(crate) name: Option<String>,
    pub path: PathBuf,
    pub tool: Tool,
    /// The root module that the file belongs to; `None` if the user named the file.
    pub(crate) root: Option<RootModule>,
    /// The repository that limits reads. `None` if the user named the file, and its path has no
    /// symlink from the checkout.
    pub read_root: Option<ReadRoot>,
}

impl LockFileLocation {
    /// The lock file of a root module.
    pub fn for_root(name: Option<String>, root: &RootModule) -> Self {
        let path = root.lock_files.providers.current.clone();
        Self {
            name,
            path,
            tool: root.tool,
            root: Some(root.clone()),
            read_root: Some(root.repository.clone()),
        }
    }

    /// Fails if the lock file belongs to a unit or a stack that cannot be read, as other commands
    /// do. Blocks the thread.
    pub(super) fn reject_unreadable_unit(&self) -> Result<(), Diagnostic> {
        if let Some(root) = self.root.as_ref().filter(|root| root.is_unit_or_stack()) {
            installed_requirements(root, WarningMode::Hide)?;
        }
        Ok(())
    }
}

/// A lock file, and the problems in its text.
pub struct ParsedLockFile {
    pub location: LockFileLocation,
    /// `None` if the file cannot be parsed.
    pub locks: Option<ProviderLocks>,
    /// The entries that are already known to be unused. A check demands no further platform for them.
    pub unused: BTreeSet<ProviderAddr>,
    /// The syntax errors, if the file cannot be parsed.
    pub(crate) findings: Vec<Finding>,
}

impl ParsedLockFile {
    /// Reads a lock file. A missing file is an error; invalid syntax yields findings. Blocks the
    /// thread.
    pub(crate) fn read(location: &LockFileLocation) -> Result<Self, Diagnostic> {
        if !location.path.exists() {
            location.reject_unreadable_unit()?;

            // `lock` would fail here, so its error has the better hint.
            if let Some(root) = &location.root
                && !has_configuration(&root.dir)
            {
                start_walk(root)?;
            }

            let fact = ReasonDetail::new(format!("`{LOCK_FILE_NAME}`"), "does not exist");
            let reason = location.root.is_some().then(|| ReasonKind::OutdatedLocks.with([fact]));
            return Err(no_lock_file(&location.path).with_reason(reason));
        }

        let (locks, findings) =
            match read_lock_file(&location.path, location.read_root.as_ref(), location.tool) {
                Ok(locks) => (Some(locks), Vec::new()),
                Err(LockFileError::Invalid { source, .. }) => {
                    let problems = source.problems.iter();
                    (None, problems.map(|problem| parse_finding(problem, &location.path)).collect())
                }
                Err(LockFileError::Other(error)) => return Err(error),
            };

        let label = |finding| Finding { lock_name: location.name.clone(), ..finding };
        let findings = findings.into_iter().map(label).collect();
        Ok(Self { location: location.clone(), locks, unused: BTreeSet::new(), findings })
    }

    /// A lock file that has been read already, reduced to `locks`.
    pub fn from_locks(
        location: LockFileLocation,
        locks: ProviderLocks,
        unused: BTreeSet<ProviderAddr>,
    ) -> Self {
        Self { location, locks: Some(locks), unused, findings: Vec::new() }
    }

    /// Finds malformed, unsorted and duplicate hashes, which the tools and `install` accept.
    pub(crate) fn lint(&self) -> impl Iterator<Item = Finding> {
        let findings = self.locks.iter().flat_map(|locks| lint_locks(locks, &self.location.path));
        findings.map(|finding| self.label(finding))
    }

    /// The locked packages for these platforms.
    pub(crate) fn packages(
        &self,
        platforms: &BTreeSet<Platform>,
    ) -> Vec<(PackageId, &ProviderLock)> {
        let locks = self.locks.iter().flat_map(|locks| &locks.providers);
        let packages = locks.flat_map(|(addr, lock)| {
            platforms.iter().map(move |platform| {
                let version = lock.version.clone();
                let id = PackageId { addr: addr.clone(), version, platform: platform.clone() };
                (id, lock.as_ref())
            })
        });
        packages.collect()
    }

    /// Adds the name of this lock file to a finding.
    pub fn label(&self, finding: Finding) -> Finding {
        Finding { lock_name: self.location.name.clone(), ..finding }
    }
}

/// A problem that makes the file invalid.
pub(crate) fn parse_finding(problem: &HclProblem, path: &Path) -> Finding {
    Finding::new(FindingKind::InvalidLockFile, FindingSubject::default()).at(path).actual(problem)
}

/// Finds hashes and orderings that the tools accept, but would never write.
fn lint_locks(locks: &ProviderLocks, path: &Path) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (addr, lock) in &locks.providers {
        let subject = || FindingSubject::version(addr, &lock.version);
        for hash in lock.hashes.iter().filter(|hash| !hash.is_well_formed()) {
            let finding = Finding::new(FindingKind::UnpublishedHash, subject()).at(path);
            findings.push(finding.actual(hash).because("this hash is malformed"));
        }

        let sorted = lock.sorted_hashes();
        if !lock.hashes.iter().eq(sorted.iter().copied()) {
            let explanation = "the tools write hashes sorted and without duplicates, so something else wrote this list";
            let finding = Finding::new(FindingKind::ManuallyEdited, subject()).at(path);
            findings.push(finding.because(explanation));
        }
    }

    findings
}

/// Joins hashes with spaces; `none` if there are none.
pub fn format_hashes(hashes: &[&PackageHash]) -> String {
    if hashes.is_empty() {
        return "none".to_owned();
    }

    let texts: Vec<&str> = hashes.iter().map(|hash| hash.as_str()).collect();
    texts.join(" ")
}

/// The locked hashes that can be compared with the verified package, sorted.
pub fn comparable_hashes(
    lock: &ProviderLock,
    is_comparable: impl Fn(&PackageHash) -> bool,
) -> Vec<&PackageHash> {
    let mut hashes = lock.sorted_hashes();
    hashes.retain(|hash| is_comparable(hash));
    hashes
}

/// The lock files that could be read, with the findings about their text, and the errors for the
/// others.
pub struct LockFileSet {
    pub locks: Vec<ParsedLockFile>,
    pub findings: Vec<Finding>,
    pub failures: Vec<Diagnostic>,
}

/// The locks of a package, each with its lock file.
pub type PackageLocks<'l> = Vec<(&'l ParsedLockFile, &'l ProviderLock)>;

impl LockFileSet {
    /// Reads and lints all lock files. Blocks the thread.
    pub(crate) fn read(locations: &[LockFileLocation]) -> Self {
        let mut locks = Vec::new();
        let mut failures = Vec::new();
        for location in locations {
            match ParsedLockFile::read(location) {
                Ok(lock) => locks.push(lock),
                Err(error) if location.root.is_some() => {
                    failures.push(error.in_root("verify", location.name.as_deref()));
                }
                Err(error) => failures.push(error),
            }
        }

        Self { failures, ..Self::new(locks) }
    }

    /// Lints lock files that have been read.
    pub fn new(locks: Vec<ParsedLockFile>) -> Self {
        let findings =
            locks.iter().flat_map(|lock| lock.findings.iter().cloned().chain(lock.lint()));
        Self { findings: findings.collect(), locks, failures: Vec::new() }
    }

    /// Every locked package, with its locks.
    pub(crate) fn locked_packages(
        &self,
        platforms: &BTreeMap<PathBuf, BTreeSet<Platform>>,
    ) -> BTreeMap<PackageId, PackageLocks<'_>> {
        let mut packages: BTreeMap<PackageId, PackageLocks<'_>> = BTreeMap::new();
        for lock in &self.locks {
            for (id, locked) in lock.packages(&platforms[&lock.location.path]) {
                packages.entry(id).or_default().push((lock, locked));
            }
        }
        packages
    }
}

/// The checked packages, findings and errors so far; the input of a `VerifyReport`.
#[derive(Default)]
pub struct VerifyResults {
    pub checked: BTreeMap<PackageId, CheckedDetails>,
    pub findings: Vec<Finding>,
    pub failures: Vec<Diagnostic>,
}

/// The kind of finding for a package that failed verification.
pub fn finding_kind(failure: &PackageError) -> FindingKind {
    match failure {
        PackageError::Archive(_) | PackageError::Unpacked(_) | PackageError::DirectoryHash(_) => {
            FindingKind::Damaged
        }
        PackageError::Unsigned => FindingKind::Unsigned,
        PackageError::ExpiredKey(_) => FindingKind::ExpiredKey,
        PackageError::Source(_)
        | PackageError::Download(_)
        | PackageError::LockMismatch(_)
        | PackageError::Disk(_)
        | PackageError::Other(_) => FindingKind::Mismatch,
    }
}
