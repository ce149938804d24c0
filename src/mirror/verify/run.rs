//! `mirror verify`: verifies a few catalogs at a time, so that memory does not grow with the mirror.
//! Then tells the leftovers of interrupted writers from the other files that no catalog lists.

use std::collections::BTreeSet;
use std::mem;
use std::path::Path;

use futures_util::{StreamExt, stream};
use tokio::sync::Semaphore;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::to_slash_string;
use provender_foundation::task::boxed;
use provender_packages::provider::SignaturePolicy;
use provender_packages::report::{
    Finding, FindingKind, FindingSubject, Reporter, VerifiedAgainst, VerifyReport, WriteMode,
};
use provender_project::VerifyResults;
use provender_protocols::signature::Verdict;

use crate::store::uploads::UploadState;
use crate::verify::catalog::{VerifyMirrorRequest, verify_catalog};
use crate::verify::fix::Repairs;
use crate::verify::uncataloged::verify_uncataloged;
use crate::{CatalogId, Mirror, MirrorPath};

/// Verifies everything in a mirror, and says what `--fix` would do. Changes nothing, and asks no
/// origin.
///
/// Fails if the catalogs cannot be listed, or the location is not a mirror. Damaged packages are
/// findings in the report.
#[boxed(?Send)]
pub async fn verify_mirror(
    request: &VerifyMirrorRequest,
    reporter: &dyn Reporter,
) -> Result<(VerifyReport, Repairs), Diagnostic> {
    let inventory = Box::pin(request.mirror.existing_inventory()).await?;

    let mut results = VerifyResults::default();
    let mut repairs = Repairs::default();
    match verify_rules(&request.mirror).await {
        Ok(finding) => results.findings.extend(finding),
        Err(error) => results.failures.push(error),
    }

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

    Box::pin(verify_uncataloged(request, &inventory, &mut results, &mut repairs)).await;
    Box::pin(classify_strays(&request.mirror, &mut results.findings, &mut repairs)).await?;

    if request.signatures == SignaturePolicy::Required {
        report_unsigned(&mut results);
    }

    let mut report = VerifyReport::new(results.checked, results.findings, results.failures);
    report.verified_against = VerifiedAgainst::Signatures;
    report.summary.modules = modules;
    Ok((report, repairs))
}

/// Fails if the recorded rules cannot be read. Returns the finding for a public copy that differs.
async fn verify_rules(mirror: &Mirror) -> Result<Option<Finding>, Diagnostic> {
    mirror.recorded_rules().await?;
    let is_outdated = mirror.backend().update_public_rules(WriteMode::DryRun).await?;

    let path = mirror.backend().display_path(&CatalogId::RULES.public_path());
    let finding = Finding::new(FindingKind::WrongIndex, FindingSubject::default());
    Ok(is_outdated
        .then(|| finding.at(Path::new(&path)).because("it differs from the recorded rules")))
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

/// Drops the findings for the files of running writers, and turns those for leftovers into findings
/// that `--fix` repairs.
///
/// Fails if the storage cannot be read.
pub(super) async fn classify_strays(
    mirror: &Mirror,
    findings: &mut Vec<Finding>,
    repairs: &mut Repairs,
) -> Result<(), Diagnostic> {
    if mirror.backend().owns_strays() {
        findings.retain(|finding| finding.kind != FindingKind::UnexpectedFile);
    }
    if findings.iter().all(|finding| finding.kind != FindingKind::UnexpectedFile) {
        return Ok(());
    }

    let marked = mirror.marked_files().await?;
    for mut finding in mem::take(findings) {
        if finding.kind == FindingKind::UnexpectedFile
            && let Some(path) = finding.path.as_deref().and_then(|path| mirror_path(mirror, path))
        {
            let is_leftover = match marked.get(&path) {
                Some(UploadState::InProgress) => continue,
                Some(UploadState::Leftover) => true,
                None => add_unmarked(mirror, path, repairs).await?,
            };
            if is_leftover {
                finding.kind = FindingKind::Leftover;
            }
        }

        findings.push(finding);
    }

    Ok(())
}

/// Adds the file at `path` to `repairs`, if its name shows that a writer has left it. Returns whether
/// it does.
async fn add_unmarked(
    mirror: &Mirror,
    path: MirrorPath,
    repairs: &mut Repairs,
) -> Result<bool, Diagnostic> {
    let Some((dir, name)) = path.as_str().rsplit_once('/') else { return Ok(false) };
    if name.starts_with(".terraform-provider-") {
        repairs.partial_downloads.push(path);
        return Ok(true);
    }

    let Some(id) = CatalogId::from_module_package(&path) else { return Ok(false) };

    // A module with an index file was served. Its catalog was lost, or restored from a backup.
    if let Some(download) = MirrorPath::new(&format!("{dir}/download"))
        && mirror.backend().read_file(&download).await?.is_some()
    {
        return Ok(false);
    }

    repairs.unexplained.push((id, path));
    Ok(true)
}

/// The file in the mirror that a finding names by its path on disk, or as messages show it.
fn mirror_path(mirror: &Mirror, path: &Path) -> Option<MirrorPath> {
    let backend = mirror.backend();
    let on_disk = backend.local_dir().and_then(|root| path.strip_prefix(root).ok());
    let relative = on_disk.or_else(|| path.strip_prefix(backend.location()).ok())?;

    MirrorPath::new(&to_slash_string(relative))
}
