//! Turns flaws in the proofs of a mirror's versions into problems. The rules are in
//! `store::ProviderVerifier`.

use crate::address::ProviderAddr;
use crate::diagnostic::with_causes;
use crate::hash::PackageHash;
use crate::mirror::store::{VerificationIssue, VerificationIssueKind};
use crate::report::{Finding, FindingKind, FindingSubject};
use crate::version::Version;

pub(crate) fn issue_to_finding(
    addr: &ProviderAddr,
    version: &Version,
    issue: VerificationIssue,
) -> Finding {
    let subject =
        FindingSubject { platform: Some(issue.platform), ..FindingSubject::version(addr, version) };
    let finding = |kind| Finding::new(kind, subject).at(&issue.path);
    match issue.kind {
        VerificationIssueKind::Absent | VerificationIssueKind::Unsigned => {
            finding(FindingKind::Unsigned).because(issue.kind.to_string())
        }
        VerificationIssueKind::Signature(error) => {
            finding(FindingKind::BadSignature).actual(&with_causes(&error))
        }
        VerificationIssueKind::Unlisted(error) => finding(FindingKind::BadSignature).actual(&error),
        VerificationIssueKind::OtherSigner { got, expected } => finding(FindingKind::ChangedKey)
            .actual(&got)
            .expected(&expected)
            .because("another key was used when the packages were fetched"),
        VerificationIssueKind::UnknownSigner { got, known } => finding(FindingKind::ChangedKey)
            .actual(&got)
            .expected(&known.join(" "))
            .because("this key is not known to sign the provider"),
        VerificationIssueKind::ExpiredKey { key_id } => {
            finding(FindingKind::ExpiredKey).actual(&key_id)
        }
        VerificationIssueKind::Contradicted { listed, got } => finding(FindingKind::Mismatch)
            .actual(&PackageHash::zh(got))
            .expected(&PackageHash::zh(listed)),
        VerificationIssueKind::OtherDigest { listed, expected } => finding(FindingKind::Mismatch)
            .actual(&PackageHash::zh(listed))
            .expected(&PackageHash::zh(expected)),
    }
}
