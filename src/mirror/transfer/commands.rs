//! `mirror copy`, and the three commands that cross an air gap: `mirror receipt`, `mirror export` and
//! `mirror import`.
//!
//! In their requests, `mirror` is `None` for the configured one, and paths are relative to `--chdir`.

use std::path::Path;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind, UserDisplay, shell};
use provender_foundation::fs::{ConfinedPath, Durability, TempDir, read_capped, write_atomically};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::{boxed, run_blocking};
use provender_foundation::text;
use provender_packages::context::{MirrorAccess, MirrorLocation, RunContext};
use provender_packages::provider::SignaturePolicy;
use provender_packages::report::pluralize;

use crate::add::applier::PolicyApplier;
use crate::add::unrecorded::warn_about_unrecorded_rules;
use crate::git::local_git;
use crate::transfer::export::{Export, write_export};
use crate::transfer::export_file::ExportFile;
use crate::transfer::import::{Importer, Spellings};
use crate::transfer::receipt::{Receipt, ReceiptLabel};
use crate::transfer::source::{CopyFilter, SourceMirror};
use crate::trust::{NewKeyPolicy, TrustPolicy};
use crate::{
    Destination, OmissionReason, OmittedPackages, Overwrite, UpdateMode, UpdateReport,
    existing_mirror, open_mirror,
};

const PRUNED_HINT: &str = "to restore what only this mirror has pruned, export without `--since`";

const DIGEST_HINT: &str = "pass the digest that `mirror export` printed with `--digest sha256:…`; carry it separately from the file";

/// Which mirror `mirror receipt` describes, and where the receipt goes.
pub struct ReceiptRequest<'a> {
    pub mirror: Option<&'a str>,
    /// The file to write; `None` to return the receipt in the report.
    pub file: Option<&'a Path>,
}

/// The result of `mirror receipt`: either the name of the written file or the receipt itself.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ReceiptReport {
    pub file: Option<String>,
    /// A number.
    pub packages: usize,
    /// The receipt itself, unless it is written to `file`.
    #[schemars(with = "Option<serde_json::Map<String, serde_json::Value>>")]
    pub receipt: Option<Receipt>,
}

/// Creates a receipt, which lists the packages in a mirror. The mirror need not exist yet.
///
/// Fails if no mirror is named or configured, it cannot be read, or the file cannot be written.
pub async fn receipt(
    context: &RunContext<'_>,
    request: &ReceiptRequest<'_>,
) -> Result<ReceiptReport, Diagnostic> {
    let location = context.required_mirror(request.mirror, MirrorAccess::Read, "--mirror")?;
    let mirror = open_mirror(context, &location).await?;

    let receipt = Receipt::from_mirror(&mirror, context.settings.jobs).await?;
    let packages = receipt.count_packages();
    let Some(file) = request.file else {
        return Ok(ReceiptReport { file: None, packages, receipt: Some(receipt) });
    };

    let path = ConfinedPath::from_file(&context.resolve_path(file));
    write_atomically(&path, receipt.render().as_bytes(), Durability::Synced)?;
    Ok(ReceiptReport { file: Some(file.display().to_string()), packages, receipt: None })
}

/// Which mirror `mirror export` packs, into which file, and what it may leave out.
pub struct ExportRequest<'a> {
    pub mirror: Option<&'a str>,
    pub file: &'a Path,
    /// The receipt of the mirror that will import the file.
    pub since: Option<&'a Path>,
}

/// The file of `mirror export`, and what it contains.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ExportReport {
    /// The path of the file, as the user wrote it.
    pub file: String,
    #[serde(flatten)]
    pub contents: Export,
}

/// Writes the catalogs of a mirror, and the packages that the receipt lacks, into one file.
///
/// Fails if the receipt or the mirror cannot be read or the file cannot be written, and with kind
/// `Verification` if a package to export is missing or damaged.
#[boxed(?Send)]
pub async fn export(
    context: &RunContext<'_>,
    request: &ExportRequest<'_>,
) -> Result<ExportReport, Diagnostic> {
    let since = request.since.map(|path| read_receipt(&context.resolve_path(path))).transpose()?;

    let location = context.required_mirror(request.mirror, MirrorAccess::Read, "--mirror")?;
    let mirror = existing_mirror(context, &location).await?;
    let mirror = SourceMirror::open(mirror, CopyFilter::default(), context).await?;

    let target = ConfinedPath::from_file(&context.resolve_path(request.file));
    let contents = write_export(&mirror, since.as_ref(), target, context.settings.jobs).await?;

    Ok(ExportReport { file: request.file.display().to_string(), contents })
}

fn read_receipt(path: &Path) -> Result<Receipt, Diagnostic> {
    let unusable = || {
        ErrorKind::Local
            .error(format!("cannot use `{}` as a receipt", path.user_display()))
            .hint("write one on the other side with `provender mirror receipt FILE`")
    };

    let document =
        read_capped(path, Receipt::MAX_LEN).map_err(|error| unusable().caused_by(&error))?;
    Receipt::parse(text::decode(&document).as_bytes()).map_err(|error| unusable().caused_by(&error))
}

/// Which exported file `mirror import` adds to which mirror, and how its digest is confirmed.
pub struct ImportRequest<'a> {
    pub mirror: Option<&'a str>,
    pub file: &'a Path,
    pub digest: DigestCheck<'a>,
    /// Whether a provider with pinned keys may get an unsigned version.
    pub unsigned: NewKeyPolicy,
    pub overwrite: Overwrite,
    pub mode: UpdateMode,
}

/// How an import confirms the digest of its file. Without that check, anyone who carries the file
/// could swap packages and keys (promise 7).
#[derive(Clone, Copy)]
pub enum DigestCheck<'a> {
    Expect(Sha256Digest),
    /// Asks the user whether the file's digest is the right one.
    Ask(&'a dyn Fn(Sha256Digest) -> BoxFuture<'static, bool>),
    /// There is no digest and no terminal, so the import fails.
    Unavailable,
}

/// Verifies an exported file, and adds its contents to a mirror. A missing signature stops only
/// its own version, and any other failure of the verification stops all.
///
/// Fails if the file, the mirror or the known signing keys cannot be read, or the file's digest is
/// wrong or not confirmed. Failures of packages are in the report.
#[boxed(?Send)]
pub async fn import(
    context: &RunContext<'_>,
    request: &ImportRequest<'_>,
) -> Result<UpdateReport, Diagnostic> {
    let location = context.required_mirror(request.mirror, MirrorAccess::Write, "--mirror")?;
    let file = Arc::new(open_export(context, request).await?);
    let mirror = open_mirror(context, &location).await?;

    // Accept new keys: the exporting mirror has already pinned them, and the confirmed digest shows
    // that nobody has changed them.
    let trust = TrustPolicy {
        new_keys: NewKeyPolicy::Accept,
        ..TrustPolicy::load(context, context.tool, &context.signer_files(None))?
    };

    let mode = request.mode.write_mode();
    let reporter = context.reporter();
    let project = context.for_mirroring().policy();
    let named = project.operator_rules();
    let source_rules = file.rules()?;
    let importer = Importer {
        mirror: &mirror,
        trust: &trust,
        unsigned: request.unsigned,
        filter: &CopyFilter::default(),
        signatures: SignaturePolicy::SourceDefault,
        rules: named,
        recorded: &mirror.planned_rules(&source_rules, named).await?,
        reporter: &*reporter,
        overwrite: request.overwrite,
        mode,
        git: local_git(context),
        spellings: Spellings::list(&mirror).await?,
        temp_dir: context.temp_dir(),
        jobs: context.settings.jobs,
    };

    let receipt = file.receipt().cloned();
    let scratch = TempDir::create_scratch_in(&context.temp_dir())?;
    let mut update = if let Some(refused) = Box::pin(importer.verify(&file, scratch.path())).await {
        refused
    } else {
        // The source's rules come first, because its earlier ones may deny what it sends now.
        let policy = PolicyApplier::begin_transfer(context, &mirror, &source_rules, mode).await?;
        let mut update = Box::pin(importer.import(&file)).await;
        policy.write_final_statuses(&mut update).await;
        update
    };

    if let Some(receipt) = &receipt {
        update.omitted.hint(OmissionReason::Pruned, PRUNED_HINT);
        let checked = check_complete(&update.omitted, receipt, &location.to_string());
        update.summary.failures.extend(checked.err());
    }

    let warned = Box::pin(warn_about_unrecorded_rules(context, &[], &mirror)).await;
    update.summary.failures.extend(warned.err());

    Ok(update.into_report(&mirror, request.mode).await)
}

/// Fails if the export leaves out packages because of its `receipt`, which the mirror at `location` has
/// never had.
fn check_complete(
    omitted: &OmittedPackages,
    receipt: &ReceiptLabel,
    location: &str,
) -> Result<(), Diagnostic> {
    let Some(lacking) = omitted.groups().find(|group| group.reason == OmissionReason::NotExported)
    else {
        return Ok(());
    };

    let packages = pluralize(lacking.packages.len(), "package");
    let command =
        shell::literal("provender mirror receipt receipt.json").option("--mirror", location);

    Err(ErrorKind::NotFound
        .error(format!(
            "the mirror lacks {packages} that the export leaves out because of {receipt}"
        ))
        .hint("import the earlier export that is missing, and then this one again")
        .hint(format!(
            "or run {command}, and export again on the other side with `--since receipt.json`"
        )))
}

async fn open_export(
    context: &RunContext<'_>,
    request: &ImportRequest<'_>,
) -> Result<ExportFile, Diagnostic> {
    let expected = match request.digest {
        DigestCheck::Expect(digest) => Some(digest),
        DigestCheck::Ask(_) => None,
        DigestCheck::Unavailable => {
            let message = "`--digest` is required without a terminal";
            return Err(ErrorKind::Usage.error(message).hint(DIGEST_HINT));
        }
    };

    let path = context.resolve_path(request.file);
    let file = run_blocking(move || ExportFile::open(&path, expected)).await?;

    if let DigestCheck::Ask(confirm) = request.digest
        && !confirm(file.digest).await
    {
        let message = format!("the digest of `{}` was not confirmed", request.file.user_display());
        return Err(ErrorKind::Verification.error(message).hint(DIGEST_HINT));
    }

    Ok(file)
}

/// The arguments of `mirror copy`. The source mirror comes from the settings of the run.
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
#[boxed(?Send)]
pub async fn copy(
    context: &RunContext<'_>,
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
    let project = context.for_mirroring().policy();
    let importer = Importer {
        mirror: &mirror,
        trust: &destination.trust(context)?,
        unsigned: destination.new_keys,
        filter: &filter,
        signatures: destination.signatures,
        rules: project.operator_rules(),
        recorded: &policy.recorded,
        reporter: &*reporter,
        overwrite: destination.overwrite,
        mode,
        git: local_git(context),
        spellings: Spellings::list(&mirror).await?,
        temp_dir: context.temp_dir(),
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
