//! A lock file that is being verified: its locks, and the problems in its text.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::address::{Platform, Tool};
use crate::config::RootModule;
use crate::disk::Boundary;
use crate::document::{HclProblem, LOCK_FILE_NAME, Locks, PackageId, ProviderLock};
use crate::failure::Diagnostic;
use crate::hash::PackageHash;
use crate::ops::lock_text::{LockFileError, no_lock_file};
use crate::ops::roots::lock_file::read_lock_file;
use crate::ops::{Finding, FindingKind, Subject};

/// The location of a lock file, and the tool whose rules apply.
#[derive(Debug, Clone)]
pub struct LockSite {
    /// Name in reports; `None` if there is only one lock file.
    pub name: Option<String>,
    pub path: PathBuf,
    pub tool: Tool,
    /// `None` if the user named the file.
    pub root: Option<RootModule>,
    /// Its repository, unless the user named the file and no link in a checkout leads to it.
    pub within: Option<Boundary>,
}

impl LockSite {
    /// The lock file of a root module.
    pub fn of_root(name: Option<String>, root: &RootModule) -> Self {
        let path = root.dir.join(LOCK_FILE_NAME);
        Self {
            name,
            path,
            tool: root.tool,
            root: Some(root.clone()),
            within: Some(root.repository.clone()),
        }
    }
}

/// A lock file, and the problems in its text.
pub(in crate::ops) struct LockUnderTest {
    pub(in crate::ops) site: LockSite,
    /// `None` if the file cannot be parsed.
    pub(in crate::ops) locks: Option<Locks>,
    /// Why it cannot be parsed.
    pub(in crate::ops) findings: Vec<Finding>,
}

impl LockUnderTest {
    /// Reads a lock file. Blocks.
    pub(in crate::ops) fn read(site: &LockSite) -> Result<Self, Diagnostic> {
        if !site.path.exists() {
            return Err(no_lock_file(&site.path));
        }
        let (locks, findings) = match read_lock_file(&site.path, site.within.as_ref(), site.tool) {
            Ok(locks) => (Some(locks), Vec::new()),
            Err(LockFileError::Invalid { source, .. }) => {
                let problems = source.problems.iter();
                (None, problems.map(|it| refused(it, &site.path)).collect())
            }
            Err(LockFileError::Other(error)) => return Err(error),
        };
        let mut read = Self { site: site.clone(), locks, findings: Vec::new() };
        read.findings = findings.into_iter().map(|it| read.label(it)).collect();
        Ok(read)
    }

    /// The problems in text that the tools and `install` accept.
    pub(in crate::ops) fn suspicions(&self) -> impl Iterator<Item = Finding> {
        let found = self.locks.iter().flat_map(|locks| suspicions(locks, &self.site.path));
        found.map(|finding| self.label(finding))
    }

    /// The locked packages for these platforms.
    pub(in crate::ops) fn packages(
        &self,
        platforms: &BTreeSet<Platform>,
    ) -> Vec<(PackageId, &ProviderLock)> {
        let locks = self.locks.iter().flat_map(|locks| &locks.providers);
        let of_platforms = locks.flat_map(|(addr, lock)| {
            platforms.iter().map(move |platform| {
                let id = PackageId {
                    addr: addr.clone(),
                    version: lock.version.clone(),
                    platform: platform.clone(),
                };
                (id, lock.as_ref())
            })
        });
        of_platforms.collect()
    }

    /// Adds the name of this lock file to a problem.
    pub(in crate::ops) fn label(&self, finding: Finding) -> Finding {
        Finding { lock: self.site.name.clone(), ..finding }
    }
}

/// A problem that makes the file invalid.
pub(super) fn refused(problem: &HclProblem, path: &Path) -> Finding {
    Finding::new(FindingKind::BadLock, Subject::default()).at(path).got(problem)
}

/// Text that the tools accept, but would never write.
fn suspicions(locks: &Locks, path: &Path) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (addr, lock) in &locks.providers {
        let subject = || Subject::version(addr, &lock.version);
        let impossible = lock.hashes.iter().filter(|hash| !hash.is_possible());
        findings.extend(impossible.map(|hash| {
            Finding::new(FindingKind::UnpublishedHash, subject())
                .at(path)
                .got(hash)
                .because("no package can have this hash")
        }));
        let sorted = lock.sorted_hashes();
        if !lock.hashes.iter().eq(sorted.iter().copied()) {
            let explanation = "the tools write hashes sorted and without duplicates, so something else wrote this list";
            findings.push(
                Finding::new(FindingKind::HandEdited, subject()).at(path).because(explanation),
            );
        }
    }
    findings
}

/// Lists hashes in a report.
pub(in crate::ops) fn listed(hashes: &[&PackageHash]) -> String {
    if hashes.is_empty() {
        return "none".to_owned();
    }
    let texts: Vec<&str> = hashes.iter().map(|hash| hash.as_str()).collect();
    texts.join(" ")
}

/// The locked hashes that can be compared with the verified package, sorted.
pub(in crate::ops) fn comparable(
    lock: &ProviderLock,
    is_comparable: impl Fn(&PackageHash) -> bool,
) -> Vec<&PackageHash> {
    let mut hashes = lock.sorted_hashes();
    hashes.retain(|hash| is_comparable(hash));
    hashes
}
