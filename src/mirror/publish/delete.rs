//! `mirror delete`: removes the files of one published version, and keeps its number reserved.

use serde::Serialize;

use provender_foundation::diagnostic::{Diagnostic, ExitCode, hint};
use provender_packages::context::{MirrorAccess, MirrorLocation};
use provender_packages::report::WriteMode;

use crate::layout::unpacked_provider;
use crate::list::ListedEntry;
use crate::publish::ReleaseId;
use crate::{Catalog, CatalogId, Confirmation, Entry, Mirror, MirrorContext, existing_mirror};

/// Which published version `mirror delete` removes, and from which mirror.
pub struct DeleteRequest<'a> {
    /// `ADDRESS@VERSION`.
    pub release: &'a str,
    /// `None` for the configured mirror.
    pub mirror: Option<&'a str>,
    pub mode: WriteMode,
    pub confirmation: Confirmation<'a>,
}

/// The version that `mirror delete` has removed, or would remove.
#[derive(Debug, Serialize)]
pub struct DeleteReport {
    pub dry_run: bool,
    pub address: String,
    pub version: String,
}

/// Deletes a published version and its files. A second run finishes an interrupted one (promise
/// 10).
///
/// Fails if the address is invalid, the version was not published, the user does not confirm, or
/// the mirror is a web server or cannot be updated.
pub async fn delete(
    context: &MirrorContext<'_>,
    request: &DeleteRequest<'_>,
) -> Result<DeleteReport, Diagnostic> {
    let id: ReleaseId = request.release.parse()?;
    let location = context.required_mirror(request.mirror, MirrorAccess::Write, "--mirror")?;
    if matches!(location, MirrorLocation::Http(_)) {
        return Err(ExitCode::Usage.error("cannot delete a version through a server").hint(
            "run this where the server's storage is, with its directory, bucket or OCI registry as `--mirror`",
        ));
    }

    let mirror = existing_mirror(context, &location).await?;

    let mut snapshot = mirror.read_for_update(&id.catalog()).await?;
    let entry = snapshot.catalog.immutable_entry(&id.entry()).cloned().ok_or_else(|| {
        ExitCode::NotFound
            .error(format!("{id} is not published in `{location}`"))
            .hint(hint!("list the versions with ", ["mirror", "list", "--mirror", location]))
            .hint("to block a mirrored version, add a `deny` block to the project file")
    })?;

    let dry_run = request.mode == WriteMode::DryRun;
    if !dry_run {
        confirm(request.confirmation, ListedEntry::new(&snapshot.catalog, &entry)).await?;

        let remove = |catalog: &mut Catalog| {
            catalog.delete_published(&id.entry());
            Ok(())
        };
        mirror.update(&mut snapshot, remove).await?;
        delete_files(&mirror, &id.catalog(), &entry).await?;
    }

    Ok(DeleteReport { dry_run, address: id.address(), version: id.version() })
}

async fn confirm(confirmation: Confirmation<'_>, entry: ListedEntry) -> Result<(), Diagnostic> {
    let is_confirmed = match confirmation {
        Confirmation::Given => true,
        Confirmation::Ask(ask) => ask(&[entry]).await,
        Confirmation::Unavailable => {
            return Err(ExitCode::Usage
                .error("`--yes` is required without a terminal")
                .hint("the version cannot be published again; pass `--yes` to delete it"));
        }
    };

    if is_confirmed { Ok(()) } else { Err(ExitCode::Local.error("cancelled; nothing was deleted")) }
}

/// Deletes the packages of `entry` under every status, and their unpacked copies.
pub(super) async fn delete_files(
    mirror: &Mirror,
    catalog: &CatalogId,
    entry: &Entry,
) -> Result<(), Diagnostic> {
    let mut paths = Vec::new();
    for file in entry.files(catalog) {
        paths.extend(file.package_id().as_ref().map(unpacked_provider));
        paths.extend([file.other_path(), file.path]);
    }

    mirror.backend().delete(catalog, &paths).await
}
