//! `mirror verify`: verifies a few catalogs at a time, so that memory does not grow with the
//! mirror.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use provender_protocols::git::GitClient;
use tokio::sync::Semaphore;

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::provider::SignaturePolicy;
use provender_packages::report::{Finding, FindingKind, Reporter, VerifiedAgainst, VerifyReport};
use provender_project::VerifyResults;
use provender_protocols::signature::Verdict;

use crate::store::mirror::Mirror;
use crate::trust::TrustPolicy;
use crate::verify::catalog::verify_catalog;
use crate::verify::fix::Repairs;
use crate::verify::leftovers::classify_strays;
use crate::verify::uncataloged::UncatalogedVerifier;

/// Verifies everything in a mirror, and says what `--fix` would do. Changes nothing, and asks no
/// origin.
///
/// Fails if the catalogs cannot be listed, or the location is not a mirror. Damaged packages are
/// findings in the report.
pub async fn verify_mirror(
    request: &VerifyMirrorRequest,
    reporter: &dyn Reporter,
) -> Result<(VerifyReport, Repairs), Diagnostic> {
    let inventory = Box::pin(request.mirror.existing_inventory()).await?;

    let mut results = VerifyResults::default();
    let mut repairs = Repairs::default();

    let permits = Semaphore::new(request.jobs);
    let mut modules = Vec::new();
    let catalogs =
        stream::iter(&inventory.catalogs).map(|id| verify_catalog(request, id, &permits, None));
    let mut catalogs = catalogs.buffered(request.jobs);
    while let Some(checked) = catalogs.next().await {
        match checked {
            Ok(checked) => {
                checked.notes.iter().for_each(|note| reporter.note(note));
                results.checked.extend(checked.results.checked);
                results.findings.extend(checked.results.findings);
                results.failures.extend(checked.results.failures);
                modules.extend(checked.modules);
                repairs.catalogs.extend(checked.repair);
            }
            Err(error) => results.failures.push(error),
        }
    }

    Box::pin(UncatalogedVerifier::new(request, &inventory, &mut results, &mut repairs).run()).await;
    Box::pin(classify_strays(&request.mirror, &mut results.findings, &mut repairs)).await?;

    if request.signatures == SignaturePolicy::Required {
        report_unsigned(&mut results);
    }

    let mut report = VerifyReport::new(results.checked, results.findings, results.failures);
    report.verified_against = VerifiedAgainst::Signatures;
    report.summary.modules = modules;
    Ok((report, repairs))
}

fn report_unsigned(results: &mut VerifyResults) {
    let reported: BTreeSet<_> = results.findings.iter().filter_map(Finding::package).collect();
    for (id, details) in &results.checked {
        let is_unsigned =
            matches!(details.verdict, Some(Verdict::Checksum | Verdict::Unauthenticated));
        if is_unsigned && !reported.contains(id) {
            let finding = Finding::new(FindingKind::Unsigned, id).manual();
            results.findings.push(finding.because("`--require-signature` is set"));
        }
    }
}

/// A mirror to verify, and how.
#[derive(Debug, Clone)]
pub struct VerifyMirrorRequest {
    /// The mirror, which verification does not change.
    pub mirror: Mirror,
    /// Which keys may sign which providers.
    pub trust: Arc<TrustPolicy>,
    /// Whether unsigned packages are accepted.
    pub signatures: SignaturePolicy,
    /// Opens repositories, to find refs without their objects; `None` without `git`.
    pub git: Option<GitClient>,
    /// How many packages are read at once.
    pub jobs: usize,
}
