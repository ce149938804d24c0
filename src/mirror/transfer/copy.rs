//! `mirror copy`: adds the packages of one mirror to another.

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, shell};
use provender_packages::context::{MirrorLocation, RunContext};

use crate::adopt::SourceMirror;
use crate::git::local_git;
use crate::policy::{PolicyApplier, warn_about_unrecorded_rules};
use crate::transfer::filter::CopyFilter;
use crate::transfer::import::Importer;
use crate::transfer::spellings::Spellings;
use crate::{Destination, MirrorContext, UpdateReport, existing_mirror};

/// The arguments of `mirror copy`. The source mirror comes from the settings of the run.
#[derive(Debug)]
pub struct CopyRequest<'a> {
    pub destination: Destination<'a>,
    /// Whether to take every platform instead of the configured platforms.
    pub all_platforms: bool,
    pub providers_only: bool,
}

/// Verifies and copies the packages of a mirror.
///
/// Fails if the source is not a directory, a bucket or an OCI registry, or if either mirror cannot
/// be opened or listed. Failures of packages are in the report.
pub async fn copy(
    context: &MirrorContext<'_>,
    request: &CopyRequest<'_>,
) -> Result<UpdateReport, Diagnostic> {
    let destination = request.destination;
    let mode = destination.mode.write_mode();

    let filter = CopyFilter {
        platforms: (!request.all_platforms).then(|| context.platforms()),
        providers_only: request.providers_only,
    };

    let source = source_location(context)?;
    let mirror = destination.open(context).await?;
    let source = existing_mirror(context, source).await?;
    let source = SourceMirror::open(source, filter.clone(), context).await?;

    let source_rules = source.recorded_rules().await?;
    let policy = PolicyApplier::begin_transfer(context, &mirror, &source_rules, mode).await?;
    let reporter = context.reporter();
    let importer = Importer {
        mirror: &mirror,
        trust: &destination.trust(context)?,
        unsigned: destination.new_keys,
        filter: &filter,
        signatures: destination.signatures,
        rules: &context.for_mirroring().policy().rules,
        recorded: &policy.recorded,
        reporter: &*reporter,
        overwrite: destination.overwrite,
        mode,
        git: local_git(context),
        spellings: Spellings::list(&mirror).await?,
        jobs: context.settings.jobs,
    };
    let mut update = Box::pin(importer.copy(&source)).await;

    policy.write_final_statuses(&mut update).await;

    let warned = Box::pin(warn_about_unrecorded_rules(context, &[], &mirror)).await;
    update.summary.failures.extend(warned.err());

    Ok(update.into_report(&mirror, destination.mode).await)
}

fn source_location<'c>(context: &'c RunContext<'_>) -> Result<&'c MirrorLocation, Diagnostic> {
    let host = match context.settings.source_mirror() {
        Some(MirrorLocation::Http(url)) => url.authority().rsplit('@').next().unwrap_or_default(),
        Some(source) => return Ok(source),
        None => "HOST",
    };

    let command = shell::literal("provender mirror")
        .value(format!("{host}/**"))
        .literal("--all-versions --to DEST");
    Err(ErrorKind::Usage
        .error("only a directory, a bucket or an OCI registry can be copied as a whole")
        .hint(format!("for a server's own releases, run {command}"))
        .hint("or name the providers: `provender mirror hashicorp/aws --from URL --to DEST`"))
}
