//! Collects the results of comparing lock files with a registry or a mirror.

use std::collections::BTreeMap;

use provender_foundation::address::PackageId;
use provender_foundation::diagnostic::Diagnostic;
use provender_packages::provider::PackageError;
use provender_packages::report::{CheckedDetails, Finding, FindingKind};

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
