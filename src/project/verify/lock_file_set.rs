//! Reads lock files that are compared with a mirror or with registries, and collects the locks of
//! each package.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use provender_configuration::lockfile::ProviderLock;
use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::report::Finding;

use crate::verify::lock_file::{LockFileLocation, ParsedLockFile};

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
