//! `mirror verify`: checks a mirror, and with `--fix` repairs it and checks it again.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use provender_foundation::address::{PackageId, Platform};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, hint, shell, with_causes};
use provender_foundation::secret::RedactedUrl;
use provender_foundation::task::boxed;
use provender_foundation::version::Prereleases;
use provender_packages::context::{FetchRules, MirrorAccess, MirrorLocation, RunContext};
use provender_packages::provider::{SignaturePolicy, VersionLimit};
use provender_packages::report::{FindingKind, FixState, Reporter, VerifyReport, WriteMode};
use provender_project::{LockFileSet, hashing_jobs};

use crate::add::applier::PolicyApplier;
use crate::add::update::MirrorUpdate;
use crate::git::local_git;
use crate::providers::{
    ExistingPackageCheck, MirrorProviderWriter, ProviderOptions, mirrored_platforms,
};
use crate::store::adopt::MirrorScan;
use crate::trust::{NewKeyPolicy, TrustPolicy};
use crate::verify::catalog::VerifyMirrorRequest;
use crate::verify::fix::{MirrorRepairer, Repairs};
use crate::verify::lock_files::{LockVerifier, verify_mirrored};
use crate::verify::roots::{CheckedRequirements, CoverageVerifier};
use crate::verify::run::verify_mirror;
use crate::verify::unusable::unrunnable_errors;
use crate::{
    AddRequest, Destination, LockFileRule, Mirror, MirrorTargets, Overwrite, UpdateMode,
    UpdateReport, direct_summary, existing_mirror,
};

/// Which mirror `mirror verify` checks, against what, and whether it repairs it.
pub struct VerifyRequest<'a> {
    /// The location of the mirror; `None` to use the configured mirror.
    pub mirror: Option<&'a str>,
    pub scope: VerifyScope<'a>,
    pub fix: bool,
}

/// What to verify in a mirror.
#[derive(Debug, Clone, Copy)]
pub enum VerifyScope<'a> {
    /// All files, against the catalogs and the signatures.
    Everything { signatures: SignaturePolicy, keys_file: Option<&'a Path> },
    /// Only the packages that `provender mirror` would store for these targets.
    Required(MirrorTargets<'a>),
}

/// Verifies a mirror, and repairs it if the request says so. Problems with packages are in the
/// report.
///
/// Fails if the settings are invalid or the mirror cannot be opened or listed. Also fails if a
/// mirror on a web server is to be repaired, or verified as a whole.
#[boxed(?Send)]
pub async fn verify(
    context: &RunContext<'_>,
    request: &VerifyRequest<'_>,
) -> Result<VerifyReport, Diagnostic> {
    let access = if request.fix { MirrorAccess::Write } else { MirrorAccess::Read };
    let location = context.required_mirror(request.mirror, access, "--mirror")?;

    if request.fix && !location.has_file_access() {
        return Err(ErrorKind::Usage
            .error(format!("`--fix` cannot repair `{location}`, because it is a URL"))
            .hint("on the server, run `provender mirror verify --mirror DIR --fix` with the directory that it serves"));
    }

    let rule_failures =
        if request.fix { Box::pin(record_rules(context, &location)).await? } else { Vec::new() };

    let mut report = match request.scope {
        VerifyScope::Everything { .. } if !location.has_file_access() => Err(ErrorKind::Usage
            .error(format!("`{location}` is a URL, which can only be verified against a lock file"))
            .hint("add the lock file: `--lock .terraform.lock.hcl`")),
        VerifyScope::Everything { signatures, keys_file } => {
            let mirror = existing_mirror(context, &location).await?;
            let verifier = Verifier::new(context, keys_file, request.fix)?;
            Box::pin(verifier.verify_everything(mirror, signatures)).await
        }
        VerifyScope::Required(targets) => {
            targets.note_omitted_modules(context, "checks");

            let verifier = Verifier::new(context, None, request.fix)?;
            Box::pin(verifier.verify_requirements(&location, targets)).await
        }
    }?;

    report.summary.failures.extend(rule_failures);
    suggest_network_mirror(context, &location, &mut report);
    Ok(report)
}

/// Records the rules of a named project file, even if nothing needs a repair. Returns the errors of
/// single catalogs.
async fn record_rules(
    context: &RunContext<'_>,
    location: &MirrorLocation,
) -> Result<Vec<Diagnostic>, Diagnostic> {
    if context.for_mirroring().policy().operator_rules().recordable_blocks().next().is_none() {
        return Ok(Vec::new());
    }

    let mirror = existing_mirror(context, location).await?;
    mirror.existing_inventory().await?;

    let mut update = MirrorUpdate::default();
    let policy = PolicyApplier::write_initial_statuses(context, &mirror, WriteMode::Write).await?;
    policy.write_final_statuses(&mut update).await;
    Ok(update.summary.failures)
}

/// Advises to add missing providers from the user's network mirror, if there is one. `--fix` would
/// ask their registries, which may be blocked.
fn suggest_network_mirror(
    context: &RunContext<'_>,
    location: &MirrorLocation,
    report: &mut VerifyReport,
) {
    if !report.is_fixable() {
        return;
    }
    let Ok(sources) = context.package_sources(FetchRules::MIRROR) else { return };

    for finding in &mut report.findings {
        if finding.kind == FindingKind::Missing
            && let Some(PackageId { addr, version, platform }) = finding.package()
            && let Some(url) = sources.network_mirror_for(&addr)
        {
            let command = shell::literal("provender mirror")
                .value(format!("{addr}@{version}"))
                .option("--platform", platform)
                .option("--from", RedactedUrl::new(url))
                .option("--to", location);
            finding.hint = Some(hint!("run {command}; `--fix` asks the registry"));
        }
    }
}

struct Verifier<'a> {
    context: &'a RunContext<'a>,
    trust: Arc<TrustPolicy>,
    fix: bool,
}

impl<'a> Verifier<'a> {
    /// Loads the trust policy. Fails if `keys_file` does not exist.
    fn new(
        context: &'a RunContext<'a>,
        keys_file: Option<&Path>,
        fix: bool,
    ) -> Result<Self, Diagnostic> {
        let signers = context.signer_files(keys_file);
        if let Some(file) = &signers.named {
            file.read_existing()?;
        }

        let trust = Arc::new(TrustPolicy::load(context, context.tool, &signers)?);
        Ok(Self { context, trust, fix })
    }

    async fn verify_everything(
        &self,
        mirror: Mirror,
        signatures: SignaturePolicy,
    ) -> Result<VerifyReport, Diagnostic> {
        if self.fix {
            mirror.migrate_all().await;
        } else {
            mirror.warn_about_unmigrated().await;
        }

        let request = VerifyMirrorRequest {
            mirror,
            trust: Arc::clone(&self.trust),
            signatures,
            git: local_git(self.context),
            jobs: hashing_jobs(self.context),
        };

        let reporter = self.context.reporter();
        let (mut report, repairs) = verify_mirror(&request, &*reporter).await?;
        if self.fix && report.is_fixable() {
            let failures = Box::pin(self.repair(&request.mirror, repairs, &*reporter)).await?;

            let (after, _) = verify_mirror(&request, &*reporter).await?;
            report = after.after_fix(&report);
            report.summary.failures.extend(failures);
        }

        Ok(report)
    }

    async fn verify_requirements(
        &self,
        location: &MirrorLocation,
        targets: MirrorTargets<'_>,
    ) -> Result<VerifyReport, Diagnostic> {
        let all = Box::pin(targets.groups(self.context)).await?;
        let mirror = if location.has_file_access() {
            Some(existing_mirror(self.context, location).await?)
        } else {
            None
        };

        let mirrored = match &mirror {
            Some(mirror) if targets.uses_mirrored_platforms(&all) => list_platforms(mirror).await,
            Some(_) | None => None,
        };
        let check = CoverageVerifier { location, targets, all, mirrored };

        let (mut report, direct_count) = self.compare(&check, mirror.as_ref()).await?;
        if direct_count > 0 {
            self.context.note(&direct_summary(direct_count));
        }

        match &mirror {
            None => report.fix_state = FixState::Unavailable,
            Some(mirror) if self.fix && (report.is_fixable() || lacks_open_selection(&report)) => {
                let UpdateReport { summary, omitted, .. } =
                    Box::pin(self.add(&check, mirror)).await?;
                let (after, _) = self.compare(&check, Some(mirror)).await?;
                report = after.after_fix(&report);

                // Add the errors of the repair only if problems remain, and skip errors that the
                // verification has already reported.
                if report.remaining().next().is_some() {
                    let mut failures: Vec<_> =
                        summary.errors().chain(omitted.errors()).cloned().collect();
                    failures.extend(unrunnable_errors(&report, &omitted, self.context.tool));

                    let known: BTreeSet<_> =
                        report.summary.errors().filter_map(innermost_message).collect();
                    failures.retain(|error| {
                        innermost_message(error).is_none_or(|message| !known.contains(&message))
                    });
                    report.summary.failures.extend(failures);
                }
            }
            Some(_) => {}
        }

        report.is_recursive = self.context.settings.is_recursive;
        Ok(report)
    }

    /// Compares the required packages with the mirror. `mirror` is `None` for a web server. Also
    /// returns how many packages `direct` leaves out.
    async fn compare(
        &self,
        requirements: &CoverageVerifier<'_>,
        mirror: Option<&Mirror>,
    ) -> Result<(VerifyReport, usize), Diagnostic> {
        let context = self.context;
        let reporter = context.reporter();
        let found = Box::pin(CheckedRequirements::find(context, requirements)).await?;

        let clients = context.clients(FetchRules::only_from(requirements.location))?;
        let check = LockVerifier {
            source: &clients.source,
            downloader: &clients.downloader(&*reporter, None),
            mirror,
            trust: &self.trust,
            temp_dir: context.temp_dir(),
            jobs: if mirror.is_some() { hashing_jobs(context) } else { context.settings.jobs },
        };

        let mut report =
            verify_mirrored(&check, LockFileSet::new(found.locks), found.packages).await;
        for finding in &mut report.findings {
            finding.needs_manual_fix |=
                finding.package().is_some_and(|id| found.denied.contains(&id));
        }

        report.findings.extend(found.findings);
        report.summary.merge(found.summary);
        Ok((report, found.direct.len()))
    }

    /// Runs `mirror` for the same targets, which also replaces damaged providers.
    async fn add(
        &self,
        requirements: &CoverageVerifier<'_>,
        mirror: &Mirror,
    ) -> Result<UpdateReport, Diagnostic> {
        let request = AddRequest {
            destination: Destination {
                location: None,
                signatures: SignaturePolicy::SourceDefault,
                new_keys: NewKeyPolicy::Refuse,
                keys_file: None,
                overwrite: Overwrite::Refuse,
                check: ExistingPackageCheck::Bytes,
                mode: UpdateMode::Apply,
            },
            targets: requirements.targets,
            limit: VersionLimit::Default,
            prereleases: Prereleases::ExactOnly,
            lock_files: LockFileRule::KeepBoth,
        };

        request.add_groups(self.context, mirror, &requirements.all).await
    }

    /// Applies `repairs`, and returns their errors. A catalog may name any origin, so origins are
    /// treated as a third party's. Otherwise a tampered catalog could pull private packages into
    /// the mirror (promise 6).
    async fn repair(
        &self,
        mirror: &Mirror,
        repairs: Repairs,
        reporter: &dyn Reporter,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let clients = self.context.for_mirroring().clients(FetchRules::MIRROR_ON_REQUEST)?;
        let cache = self.context.existing_cache();
        let downloader = &clients.downloader(reporter, cache.as_ref());
        let options = ProviderOptions {
            check: ExistingPackageCheck::Bytes,
            jobs: self.context.settings.jobs,
            ..ProviderOptions::default()
        };

        let source = &*clients.source;
        let providers =
            MirrorProviderWriter { mirror, source, downloader, trust: &self.trust, options };

        let repairer = MirrorRepairer { providers, modules: &clients.modules };
        Ok(repairer.apply(repairs).await)
    }
}

/// The platforms in a mirror, including packages that are not adopted yet. `None` if it cannot be
/// read as a whole, as for a user who may not list a bucket.
async fn list_platforms(mirror: &Mirror) -> Option<BTreeSet<Platform>> {
    let listed = mirrored_platforms(mirror).await;
    let mut platforms =
        listed.inspect_err(|error| tracing::warn!("{}", with_causes(error))).ok()?;

    let (scans, _) = mirror.scan_all().await;
    platforms.extend(scans.iter().flat_map(MirrorScan::platforms));
    Some(platforms)
}

/// Whether the mirror has no version for some version range or pattern. `--fix` then asks the
/// registry, which may have a match even if all known matches are denied.
fn lacks_open_selection(report: &VerifyReport) -> bool {
    report.remaining().any(|finding| {
        finding.kind == FindingKind::Missing && finding.subject.version_text().is_none()
    })
}

fn innermost_message(error: &Diagnostic) -> Option<String> {
    error.chain().last().map(ToString::to_string)
}
