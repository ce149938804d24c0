//! `mirror verify`: verifies a few catalogs at a time, so that memory does not grow with the mirror.

use std::collections::BTreeSet;
use std::path::Path;

use futures_util::{StreamExt, stream};
use tokio::sync::Semaphore;

use provender_foundation::diagnostic::{Diagnostic, ExitCode, UserDisplay};
use provender_packages::provider::SignaturePolicy;
use provender_packages::report::{Finding, FindingKind, Reporter, VerifiedAgainst, VerifyReport};
use provender_project::VerifyResults;
use provender_protocols::signature::Verdict;

use crate::layout::CATALOGS_DIR;
use crate::store::mirror::Mirror;
use crate::verify::catalog::verify_catalog;
use crate::verify::repairs::Repairs;
use crate::verify::request::VerifyMirrorRequest;
use crate::verify::uncataloged::{unverified_providers, verify_uncataloged};

/// Verifies everything in a mirror, and says what `--fix` would do. Changes nothing, and asks no
/// origin.
///
/// Fails if the catalogs cannot be listed, or the location is not a mirror. Damaged packages are
/// findings in the report.
pub async fn verify_mirror(
    request: &VerifyMirrorRequest,
    reporter: &dyn Reporter,
) -> Result<(VerifyReport, Repairs), Diagnostic> {
    let ids = request.mirror.backend().catalog_ids().await?;

    let mut results = VerifyResults::default();
    let mut repairs = Repairs::default();
    let has_uncataloged = verify_uncataloged(request, &ids, &mut results, &mut repairs).await;
    results.failures.extend(unverified_providers(request).await);
    if ids.is_empty() && !has_uncataloged && results.failures.is_empty() {
        return Err(not_a_mirror(&request.mirror));
    }

    let permits = Semaphore::new(request.jobs);
    let mut modules = Vec::new();
    let catalogs = stream::iter(&ids).map(|id| verify_catalog(request, id, &permits));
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

fn not_a_mirror(mirror: &Mirror) -> Diagnostic {
    let error = ExitCode::Local.error(format!("`{}` is not a mirror", mirror.backend().location()));
    let mut parents = mirror.backend().local_dir().into_iter().flat_map(Path::ancestors).skip(1);
    match parents.find(|dir| dir.join(CATALOGS_DIR).is_dir()) {
        Some(dir) => {
            error.hint(format!("it seems to be part of the mirror `{}`", dir.user_display()))
        }
        None => error.hint("name the location that `provender mirror` has filled"),
    }
}
