//! `publish`: collects the files of a release, checks them, and hands them to a server or a mirror.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::slice;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, ResultExt as _};
use provender_foundation::fs::{ConfinedPath, TempDir, canonicalize};
use provender_foundation::task::{boxed, run_blocking};
use provender_packages::context::{MirrorLocation, RunContext};
use provender_packages::report::WriteMode;

use crate::publish::checkout::{PublishedRepository, check_links};
use crate::publish::dist::DistDirectory;
use crate::publish::id::ADDRESS_HINT;
use crate::publish::module_files::ModuleSelection;
use crate::publish::release::ReleaseFiles;
use crate::publish::target::PublishTarget;
use crate::publish::{ExclusionReason, PublishAction, ReleaseId, UncheckedRelease};
use crate::trust::NewKeyPolicy;

/// Which files `publish` releases, under which address, and where to.
pub struct PublishRequest<'a> {
    /// The release to publish, as `ADDRESS@VERSION`.
    pub release: &'a str,
    /// The directory with the release's files. The default is `.` for a module, and `dist` for a
    /// provider.
    pub dir: Option<&'a str>,
    /// Untracked files and directories of a module, relative to the published directory.
    pub include: &'a [PathBuf],
    /// The file with the public key of a provider.
    pub key: Option<&'a Path>,
    /// The mirror to store the release in; `None` to upload to the host of the address.
    pub mirror: Option<&'a str>,
    pub new_keys: NewKeyPolicy,
    pub mode: WriteMode,
}

/// What `publish` did with a release, or would do, and which files the release has.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PublishReport {
    pub address: String,
    pub version: String,
    pub action: PublishAction,
    /// The files of the release, relative to the published directory.
    pub files: Vec<String>,
    /// The reason for each file that the package lacks. The name of a directory ends with `/`.
    pub left_out: BTreeMap<String, ExclusionReason>,
    /// The total size of the archives, in bytes.
    pub size: u64,
}

/// Checks a release, and uploads it to a server or stores it in a mirror. A dry run only reads the
/// directory.
///
/// Fails with kind `Verification` if the release is invalid or its version has other content, and
/// with `Authentication` if the server refuses the token. Also fails if the address is invalid, or
/// the files or the destination cannot be accessed.
#[boxed(?Send)]
pub async fn publish(
    context: &RunContext<'_>,
    request: &PublishRequest<'_>,
) -> Result<PublishReport, Diagnostic> {
    let id: ReleaseId = request.release.parse()?;
    publish_release(context, request, &id).await.with_context(|| format!("cannot publish {id}"))
}

async fn publish_release(
    context: &RunContext<'_>,
    request: &PublishRequest<'_>,
    id: &ReleaseId,
) -> Result<PublishReport, Diagnostic> {
    let location =
        request.mirror.map(|text| MirrorLocation::parse(text, &context.dir)).transpose()?;

    let scratch = TempDir::create_scratch_in(&context.temp_dir())?;
    let collected = collect(context, request, id, location.as_ref(), scratch.path().clone());
    let ReleaseFiles { manifest, archives, names, left_out, source } = collected.await?;
    let release =
        UncheckedRelease { id: id.clone(), manifest, archives, source, token: None, scratch };
    let release = release.check().await?;

    let target = PublishTarget::open(context, location.as_ref(), request.mode).await?;
    let action =
        target.publish(context, slice::from_ref(&release), request.new_keys).await.remove(0)?;
    if let PublishTarget::Mirror(mirror, _) = &target {
        mirror.migrate_updated().await;
    }

    Ok(PublishReport {
        address: id.address(),
        version: id.version(),
        action,
        files: names,
        left_out,
        size: release.sizes().iter().sum(),
    })
}

async fn collect(
    context: &RunContext<'_>,
    request: &PublishRequest<'_>,
    id: &ReleaseId,
    location: Option<&MirrorLocation>,
    scratch: ConfinedPath,
) -> Result<ReleaseFiles, Diagnostic> {
    if let ReleaseId::Provider(addr, version) = id {
        if !request.include.is_empty() {
            return Err(ErrorKind::Usage
                .error("`--include` is only for modules")
                .hint(ADDRESS_HINT));
        }

        let dist = DistDirectory {
            addr: addr.clone(),
            version: version.clone(),
            dir: context.resolve_path(Path::new(request.dir.unwrap_or("dist"))),
            key: request.key.map(|key| context.resolve_path(key)),
        };

        check_links(context, &dist.dir)?;
        if let Some(key) = &dist.key {
            check_links(context, key)?;
        }

        let checkout =
            canonicalize(&dist.dir).ok().and_then(|dir| PublishedRepository::find(context, &dir));
        let mut files = run_blocking(move || dist.read()).await?;
        if let Some(checkout) = checkout {
            files.source = Box::pin(checkout.source(None)).await;
        }
        if files.source.has_changes {
            tracing::warn!("the repository has uncommitted changes");
        }
        return Ok(files);
    }

    if request.key.is_some() {
        return Err(ErrorKind::Usage.error("`--key` is only for providers").hint(ADDRESS_HINT));
    }

    let mirror =
        if let Some(MirrorLocation::Dir(dir)) = location { Some(dir.as_path()) } else { None };

    let mut selection = ModuleSelection::new(context, request.dir, mirror)?;
    for path in request.include {
        selection.include(path)?;
    }

    Box::pin(selection.pack(context, scratch)).await
}
