//! `mirror verify`: checks a mirror, and with `--fix` repairs it and checks it again.

use std::path::Path;
use std::sync::Arc;

use provender_foundation::diagnostic::{Diagnostic, ExitCode};
use provender_packages::context::{Clients, MirrorAccess, MirrorLocation, Purpose};
use provender_packages::provider::{ProviderFetcher, SignaturePolicy};
use provender_packages::report::{Finding, FixState, Fixability, Reporter, VerifyReport};
use provender_project::{
    DependencyScope, LockFileLocation, LockFileSet, hashing_jobs, locks_request, named_lock_files,
};

use crate::modules::{ModuleOptions, ModuleRun, OfferedVersions};
use crate::providers::{PresentCheck, ProviderMirror, ProviderOptions};
use crate::trust::TrustPolicy;
use crate::verify::fix::MirrorRepairer;
use crate::verify::lock_files::{LockCheck, verify_mirrored};
use crate::verify::repairs::Repairs;
use crate::verify::request::VerifyMirrorRequest;
use crate::verify::roots::CheckedNeeds;
use crate::verify::run::verify_mirror;
use crate::wanted::targets::{TargetGroup, TargetGroups};
use crate::{Mirror, MirrorContext, Targets, existing_mirror};

/// Which mirror `mirror verify` checks, against what, and whether it repairs it.
#[derive(Debug)]
pub struct VerifyRequest<'a> {
    /// `None` for the configured mirror.
    pub mirror: Option<&'a str>,
    pub scope: VerifyScope<'a>,
    pub fix: bool,
}

/// What to verify in a mirror.
#[derive(Debug, Clone, Copy)]
pub enum VerifyScope<'a> {
    /// All files, against the catalogs and the signatures.
    Everything { signatures: SignaturePolicy, keys_file: Option<&'a Path> },
    /// The providers of lock files, or else the needs of root modules.
    Needed { targets: Targets<'a>, scope: DependencyScope },
}

/// Verifies a mirror, and repairs it if the request says so. Problems with packages are in the
/// report.
///
/// Fails if the settings are invalid or the mirror cannot be opened or listed. Also fails if a
/// mirror on a web server is to be repaired, or verified as a whole.
pub async fn verify(
    context: &MirrorContext<'_>,
    request: &VerifyRequest<'_>,
) -> Result<VerifyReport, Diagnostic> {
    let access = if request.fix { MirrorAccess::Write } else { MirrorAccess::Read };
    let location = context.required_mirror(request.mirror, access, "--mirror")?;

    if request.fix && !location.has_file_access() {
        return Err(ExitCode::Usage
            .error(format!("`--fix` cannot repair `{location}`, because it is a URL"))
            .hint("on the server, run `provender mirror verify --mirror DIR --fix` with the directory that it serves"));
    }

    match request.scope {
        VerifyScope::Everything { .. } if !location.has_file_access() => Err(ExitCode::Usage
            .error(format!("`{location}` is a URL, which can only be verified against a lock file"))
            .hint("add the lock file: `--lock .terraform.lock.hcl`")),
        VerifyScope::Everything { signatures, keys_file } => {
            let mirror = existing_mirror(context, &location).await?;
            let verifier = Verifier::new(context, keys_file, request.fix)?;
            Box::pin(verifier.verify_everything(mirror, signatures)).await
        }
        VerifyScope::Needed { targets, scope } => {
            targets.note_omitted_modules(context, "checks");

            let needed = NeedsCheck {
                location: &location,
                lock_files: named_lock_files(context, targets.lock_files),
                roots: targets.groups(context).await?,
                scope,
            };
            let verifier = Verifier::new(context, None, request.fix)?;
            Box::pin(verifier.verify_needed(&needed)).await
        }
    }
}

/// What the mirror at `location` must have: the providers of `lock_files`, or the needs of `roots`.
struct NeedsCheck<'a> {
    location: &'a MirrorLocation,
    lock_files: Vec<LockFileLocation>,
    roots: TargetGroups<'a>,
    scope: DependencyScope,
}

struct Verifier<'a> {
    context: &'a MirrorContext<'a>,
    trust: Arc<TrustPolicy>,
    reporter: Box<dyn Reporter>,
    fix: bool,
}

impl<'a> Verifier<'a> {
    /// Fails if `keys_file` does not exist.
    fn new(
        context: &'a MirrorContext<'a>,
        keys_file: Option<&Path>,
        fix: bool,
    ) -> Result<Self, Diagnostic> {
        let signers = context.signer_files(keys_file);
        if let Some(file) = &signers.named {
            file.read_existing()?;
        }

        let trust = Arc::new(TrustPolicy::load(context, context.tool, &signers)?);
        Ok(Self { context, trust, reporter: context.reporter(), fix })
    }

    async fn verify_everything(
        &self,
        mirror: Mirror,
        signatures: SignaturePolicy,
    ) -> Result<VerifyReport, Diagnostic> {
        let request = VerifyMirrorRequest {
            mirror,
            trust: Arc::clone(&self.trust),
            signatures,
            jobs: hashing_jobs(self.context),
        };

        let (mut report, repairs) = verify_mirror(&request, &*self.reporter).await?;
        if self.fix && report.is_fixable() {
            let failures = Box::pin(self.repair(&request.mirror, repairs)).await?;

            let (after, _) = verify_mirror(&request, &*self.reporter).await?;
            report = after.after_fix(&report);
            report.summary.failures.extend(failures);
        }

        Ok(report)
    }

    async fn verify_needed(&self, needed: &NeedsCheck<'_>) -> Result<VerifyReport, Diagnostic> {
        let location = needed.location;
        let mirror = if location.has_file_access() {
            Some(existing_mirror(self.context, location).await?)
        } else {
            None
        };

        let mut report = self.compare(needed, mirror.as_ref()).await?;
        match &mirror {
            None => report.fix_state = FixState::Unavailable,
            Some(mirror) if self.fix && report.is_fixable() => {
                // Modules come first, because they may require further providers.
                let mut failures = Vec::new();
                let mut missing = &report;
                let after_modules;
                if report.remaining().any(|finding| finding.subject.module.is_some()) {
                    failures = Box::pin(self.add_modules(mirror, &needed.roots)).await?;
                    after_modules = self.compare(needed, Some(mirror)).await?;
                    missing = &after_modules;
                }
                failures.extend(Box::pin(self.add_locked_packages(mirror, missing)).await?);

                report = self.compare(needed, Some(mirror)).await?.after_fix(&report);
                report.summary.failures.extend(failures);
            }
            Some(_) => {}
        }

        report.is_recursive = self.context.settings.is_recursive;
        Ok(report)
    }

    /// Compares what is needed with the mirror. `mirror` is `None` for a web server.
    async fn compare(
        &self,
        needed: &NeedsCheck<'_>,
        mirror: Option<&Mirror>,
    ) -> Result<VerifyReport, Diagnostic> {
        let context = self.context;
        let location = needed.location;
        let roots =
            Box::pin(CheckedNeeds::find(context, location, &needed.roots, needed.scope)).await?;

        let mut locks = needed.lock_files.clone();
        locks.extend(roots.locks.iter().map(|lock| lock.location.clone()));
        let jobs = if mirror.is_some() { hashing_jobs(context) } else { context.settings.jobs };
        let request = locks_request(context, &locks, jobs)?;
        let files = if needed.lock_files.is_empty() {
            LockFileSet::new(roots.locks)
        } else {
            LockFileSet::read(&request)
        };

        let clients = context.clients(Purpose::VerifyMirror(location))?;
        let check = LockCheck {
            source: &*clients.source,
            fetcher: &clients.fetcher(&*self.reporter, None),
            mirror,
            trust: &self.trust,
            temp_dir: context.temp_dir(),
        };

        let mut report = verify_mirrored(&check, &request, files, roots.unlocked).await;
        report.findings.extend(roots.findings);
        report.summary.merge(roots.summary);
        Ok(report)
    }

    /// Adds the modules that root modules need. Returns the errors of those that failed.
    async fn add_modules(
        &self,
        mirror: &Mirror,
        targets: &TargetGroups<'_>,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let mut failures = Vec::new();
        for TargetGroup { context, roots, .. } in &targets.groups {
            let origins = context.clients(Purpose::Repair { keys: None })?.modules;
            let options =
                ModuleOptions::new(context.tool, context.settings.jobs, context.temp_dir());

            let offered = OfferedVersions::ListedOrPruned;
            let mut run = ModuleRun::new(&origins, mirror, offered, &*self.reporter, &options);
            for (root, needs) in roots.iter().zip(run.add_roots(roots, "mirror").await) {
                let errors = needs.modules.iter().filter_map(|module| module.package.error());
                failures.extend(errors.map(|error| root.error("mirror", error.clone())));
            }

            failures.extend(run.finish().await.failures);
        }

        Ok(failures)
    }

    /// Returns the errors of the repairs that failed. A catalog may name any origin, so these are
    /// requested as for a third party (promise 6).
    async fn repair(
        &self,
        mirror: &Mirror,
        repairs: Repairs,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let clients = self.context.clients(Purpose::PublishOnRequest)?;
        let cache = self.context.existing_cache();
        let fetcher = clients.fetcher(&*self.reporter, cache.as_ref());

        let repairer = MirrorRepairer {
            mirror,
            trust: &self.trust,
            providers: &self.provider_mirror(mirror, &clients, &fetcher),
            modules: &clients.modules,
            temp_dir: &self.context.temp_dir(),
        };
        Ok(repairer.apply(repairs).await)
    }

    /// Adds the locked packages that are missing or damaged. Returns the errors of those that failed.
    async fn add_locked_packages(
        &self,
        mirror: &Mirror,
        report: &VerifyReport,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        let packages = report
            .remaining()
            .filter(|finding| finding.fixability() == Fixability::Automatic)
            .filter_map(Finding::package)
            .collect();

        let clients = self.context.clients(Purpose::Repair { keys: None })?;
        let cache = self.context.existing_cache();
        let fetcher = clients.fetcher(&*self.reporter, cache.as_ref());

        let providers = self.provider_mirror(mirror, &clients, &fetcher);
        let summary = providers.mirror_packages(packages).await;
        Ok(summary.errors().cloned().collect())
    }

    fn provider_mirror<'m>(
        &'m self,
        mirror: &'m Mirror,
        clients: &'m Clients,
        fetcher: &'m ProviderFetcher<'m>,
    ) -> ProviderMirror<'m> {
        let options = ProviderOptions {
            check: PresentCheck::Bytes,
            jobs: self.context.settings.jobs,
            ..ProviderOptions::default()
        };

        ProviderMirror { mirror, source: &*clients.source, fetcher, trust: &self.trust, options }
    }
}
