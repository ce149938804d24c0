//! Tells the leftovers of interrupted writers from the other files that no catalog lists.

use std::mem;
use std::path::Path;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::fs::to_slash_string;
use provender_packages::report::{Finding, FindingKind};

use crate::store::uploads::UploadState;
use crate::verify::fix::Repairs;
use crate::{CatalogId, Mirror, MirrorPath};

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
        let stray = if finding.kind == FindingKind::UnexpectedFile {
            finding.path.as_deref()
        } else {
            None
        };
        if let Some(path) = stray.and_then(|path| mirror_path(mirror, path)) {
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
