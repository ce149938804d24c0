//! Collects the results of comparing lock files with a registry or a mirror.

use std::collections::BTreeMap;

use crate::address::PackageId;
use crate::diagnostic::Diagnostic;
use crate::provider::PackageError;
use crate::report::{CheckedDetails, Finding, FindingKind};

/// The checked packages, findings and errors so far; the input of a `VerifyReport`.
#[derive(Default)]
pub(crate) struct VerifyResults {
    pub(crate) checked: BTreeMap<PackageId, CheckedDetails>,
    pub(crate) findings: Vec<Finding>,
    pub(crate) failures: Vec<Diagnostic>,
}

/// The kind of finding for a package that failed verification.
pub(crate) fn finding_kind(failure: &PackageError) -> FindingKind {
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
