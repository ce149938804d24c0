//! `provender mirror` without a subcommand: adds providers and modules to a mirror.

use std::mem;

use crate::address::Tool;
use crate::cli::commands::mirror::{MirrorArgs, MirrorTargets, MissingPlatform};
use crate::cli::output::{ProgressReporter, plan_lines};
use crate::cli::print_summary::report;
use crate::cli::session::{Clients, MirrorAccess, Purpose, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::http::SpecifiedBy;
use crate::mirror::modules::{Dependencies, MirrorModulesRequest, mirror_modules};
use crate::mirror::policy::PolicyRun;
use crate::mirror::providers::{
    ProviderMirror, ProviderOptions, mirrored_platforms, requirements_from_root,
    requirements_without_catalog,
};
use crate::mirror::transfer::{CopyFilter, Importer};
use crate::mirror::trust::{NewKeyPolicy, TrustPolicy};
use crate::mirror::{Mirror, MirrorLocation};
use crate::provider::{
    MissingPlatformPolicy, PlatformChoice, ProviderFetcher, ProviderRequirement, VersionLimit,
    add_for_new_providers, add_signers,
};
use crate::report::{Reporter, Summary};
use crate::settings::PROJECT_FILE_NAME;
use crate::signature::{KnownSigners, KnownSignersFile};

/// The destination of a run, and its platforms.
struct MirrorRun<'a> {
    args: &'a MirrorArgs,
    mirror: &'a Mirror,
    platforms: PlatformChoice,
    missing_platform: MissingPlatformPolicy,
}

pub(super) async fn run(
    args: &MirrorArgs,
    session: &Session<'_>,
) -> Result<Option<ExitCode>, Diagnostic> {
    check_arguments(args, session)?;
    let location = session.required_mirror(args.to.as_deref(), MirrorAccess::Write, "--to")?;
    session.reject_as_source(&location)?;

    let mirror = session.open_mirror(&location).await?;
    let run = MirrorRun::new(args, session, &mirror).await?;
    let policy = PolicyRun::start(&mirror, session.policy(), args.write_mode()).await?;
    let mut summary = match args.mirror_to_copy(session) {
        Some(from) => Box::pin(run.copy(session, from)).await?,
        None => Box::pin(run.mirror_targets(session)).await?,
    };
    policy.finish(&mut summary).await;
    if args.dry_run && !session.printer.is_json() {
        session.printer.output(plan_lines(&summary));
    }
    Ok(report(session, "mirror", &summary))
}

fn check_arguments(args: &MirrorArgs, session: &Session<'_>) -> Result<(), Diagnostic> {
    let has_default = session.project.file().is_some() || args.mirror_to_copy(session).is_some();
    if args.targets.is_empty() && !has_default {
        return Err(ExitCode::Usage
            .error("the following required arguments were not provided: <ADDRESS|--root <DIR>...|--recursive|--lock <FILE>...>")
            .hint(format!("name what to mirror, or describe it in `{PROJECT_FILE_NAME}`")));
    }

    if args.mirror_to_copy(session).is_some() {
        check_copy_options(args, session)?;
    }
    args.targets.check_limit()?;

    args.targets.check_paths(session)?;
    args.targets.warn_if_lock_omits_modules(session);
    if session.settings.source_mirror().is_some()
        && let Some(file) = session.signer_files(args.known_keys.as_deref()).named
    {
        // Only registries add keys, so a missing file is a mistake.
        file.read_existing()?;
    }
    Ok(())
}

/// Rejects the options that a copy of a whole mirror cannot obey: it selects no versions and reads
/// no configuration.
fn check_copy_options(args: &MirrorArgs, session: &Session<'_>) -> Result<(), Diagnostic> {
    const SELECT: &str = "remove the option, or name the providers or root modules to mirror";
    const VERIFY: &str = "remove the option, and then run `provender verify --mirror MIRROR`";

    let options = [
        (args.targets.latest.is_some(), "`--latest`", SELECT),
        (session.settings.has_min_age_option(), "`--min-age`", SELECT),
        (
            args.missing_platform == Some(MissingPlatform::Error),
            "`--missing-platform error`",
            SELECT,
        ),
        (args.no_dependencies, "`--no-dependencies`", SELECT),
        (!args.variables.variables.is_empty(), "`--var` and `--var-file`", SELECT),
        (!args.variables.allowed_env.is_empty(), "`--allow-env`", SELECT),
        (!args.exclude.exclude.is_empty(), "`--exclude`", SELECT),
        (args.check, "`--check`", VERIFY),
    ];

    match options.into_iter().find(|(is_set, ..)| *is_set) {
        Some((_, option, hint)) => {
            let message = format!("{option} cannot be used when a whole mirror is copied");
            Err(ExitCode::Usage.error(message).hint(hint))
        }
        None => Ok(()),
    }
}

/// The platforms, and the default for versions that are not published for one of them.
async fn select_platforms(
    args: &MirrorArgs,
    session: &Session<'_>,
    mirror: &Mirror,
) -> Result<(PlatformChoice, MissingPlatformPolicy), Diagnostic> {
    let is_full_copy = args.platform.is_empty() && args.mirror_to_copy(session).is_some();
    if is_full_copy || args.has_all_platforms() {
        return Ok((PlatformChoice::All, MissingPlatformPolicy::Error));
    }
    if !names_platforms(args, session) {
        let present = mirrored_platforms(mirror).await?;
        if !present.is_empty() {
            return Ok((PlatformChoice::Listed(present), MissingPlatformPolicy::Skip));
        }
    }
    Ok((PlatformChoice::Listed(session.platforms()), MissingPlatformPolicy::Error))
}

/// Whether an option or the project file names platforms.
fn names_platforms(args: &MirrorArgs, session: &Session<'_>) -> bool {
    args.has_all_platforms() || session.named_platforms().is_some()
}

impl<'a> MirrorRun<'a> {
    async fn new(
        args: &'a MirrorArgs,
        session: &Session<'_>,
        mirror: &'a Mirror,
    ) -> Result<Self, Diagnostic> {
        let (platforms, if_missing) = select_platforms(args, session, mirror).await?;
        let missing_platform = args.missing_platform.map_or(if_missing, MissingPlatform::policy);

        Ok(Self { args, mirror, platforms, missing_platform })
    }

    async fn mirror_targets(&self, session: &Session<'_>) -> Result<Summary, Diagnostic> {
        let mut summary = Summary::default();
        for group in self.args.targets.groups(session).await? {
            let session = &group.session;

            // A nested project file may name other platforms.
            let run = if session.named_platforms().is_some() {
                &Self::new(self.args, session, self.mirror).await?
            } else {
                self
            };

            let mut targets = group.targets()?;
            summary.failures.extend(self.leave_out_modules(session, &mut targets, group.limit)?);
            let (clients, trust) = (self.clients(session)?, self.trust(session)?);
            let reporter = session.reporter();
            trust_named_hosts(&clients, &targets);
            let request = self.modules_request(session, &mut targets, group.limit);
            let modules = mirror_modules(&clients.modules, self.mirror, &reporter, &request).await;
            targets.requirements.extend(modules.providers);
            let requirements = &targets.requirements;
            let providers =
                run.mirror_providers(session, &clients, &trust, &reporter, requirements);
            summary.merge(Summary { modules: modules.outcomes, ..Box::pin(providers).await });
            summary.failures.extend(modules.failures);
            summary.failures.extend(self.record_other_services(&clients).await.err());
        }
        Ok(summary)
    }

    async fn record_other_services(&self, clients: &Clients) -> Result<(), Diagnostic> {
        match &clients.modules.registry {
            Some(registry) if !self.args.dry_run => {
                let hosts = registry.discovery().hosts_with_other_services();
                self.mirror.record_other_services(&hosts).await
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Copies everything that another mirror has.
    async fn copy(
        &self,
        session: &Session<'_>,
        from: &MirrorLocation,
    ) -> Result<Summary, Diagnostic> {
        let source = session.existing_mirror(from).await?;
        let uncataloged = requirements_without_catalog(&source).await?;
        let trust = self.trust(session)?;
        let reporter = ProgressReporter::new(session.printer.clone(), session.tool, false);
        let importer = Importer {
            mirror: self.mirror,
            trust: &trust,
            signatures: self.args.signatures(),
            rules: &session.policy().rules,
            reporter: &reporter,
            overwrite: self.args.overwrite(),
            mode: self.args.write_mode(),
            jobs: session.settings.jobs,
        };
        let platforms = match &self.platforms {
            PlatformChoice::All => None,
            PlatformChoice::Listed(platforms) => Some(platforms.clone()),
        };
        let filter = CopyFilter { platforms, providers_only: self.args.providers_only };
        let mut summary = importer.copy(&source, &filter).await?;
        if !uncataloged.is_empty() {
            let clients = self.clients(session)?;
            let providers =
                self.mirror_providers(session, &clients, &trust, &reporter, &uncataloged);
            summary.merge(Box::pin(providers).await);
        }
        Ok(summary)
    }

    /// With `--from` or `--providers-only`, replaces root modules by the providers that they require.
    /// Returns the failures that do not stop the rest.
    fn leave_out_modules(
        &self,
        session: &Session<'_>,
        targets: &mut MirrorTargets,
        limit: VersionLimit,
    ) -> Result<Vec<Diagnostic>, Diagnostic> {
        if let Some(module) =
            targets.modules.first().filter(|_| session.settings.source_mirror().is_some())
        {
            let addr = module.request.addr.for_display(session.tool);
            return Err(ExitCode::Usage
                .error(format!("`--from` can select only providers, and `{addr}` is a module"))
                .hint("remove `--from` to get modules from their registries, or name nothing to copy the whole mirror"));
        }
        let mut failures = Vec::new();
        if session.settings.source_mirror().is_some() || self.args.providers_only {
            for root in mem::take(&mut targets.roots) {
                targets.requirements.extend(requirements_from_root(&root, limit, &mut failures)?);
            }
        }
        Ok(failures)
    }

    fn modules_request(
        &self,
        session: &Session<'_>,
        targets: &mut MirrorTargets,
        limit: VersionLimit,
    ) -> MirrorModulesRequest {
        let args = self.args;
        MirrorModulesRequest {
            modules: mem::take(&mut targets.modules),
            roots: mem::take(&mut targets.roots),
            options: limit,
            prereleases: args.prereleases(),
            dependencies: if args.no_dependencies {
                Dependencies::Exclude
            } else {
                Dependencies::Include
            },
            present: args.present_check(),
            overwrite: args.overwrite(),
            effect: args.write_mode(),
            ..MirrorModulesRequest::empty(session.tool, session.settings.jobs, session.temp_dir())
        }
    }

    async fn mirror_providers(
        &self,
        session: &Session<'_>,
        clients: &Clients,
        trust: &TrustPolicy,
        reporter: &dyn Reporter,
        requirements: &[ProviderRequirement],
    ) -> Summary {
        let Self { args, mirror, ref platforms, missing_platform } = *self;
        let cache = session.existing_cache();
        let signatures = args.signatures();
        let fetcher = &ProviderFetcher { signatures, ..clients.fetcher(reporter, cache.as_ref()) };
        let options = ProviderOptions {
            check: args.present_check(),
            overwrite: args.overwrite(),
            missing_platform,
            mode: args.write_mode(),
            collects_keys: args.known_keys.is_some() && session.settings.source_mirror().is_none(),
            jobs: session.settings.jobs,
            tool: session.tool,
        };
        let providers =
            ProviderMirror { mirror, source: &*clients.source, fetcher, trust, options };
        let (mut summary, signers) =
            providers.mirror_requirements(requirements, platforms, args.prereleases()).await;
        if !names_platforms(args, session) {
            let absent = summary.skipped_version_errors();
            summary.failures.extend(absent);
        }
        if !args.dry_run {
            summary.failures.extend(self.save_signers(session, &signers).await.err());
        }
        summary
    }

    /// Further keys of a provider that a list already has are added only with `--accept-new-keys`.
    async fn save_signers(
        &self,
        session: &Session<'_>,
        signers: &KnownSigners,
    ) -> Result<(), Diagnostic> {
        let save = async |file: &KnownSignersFile| {
            if self.args.accept_new_keys {
                add_signers(file, signers).await
            } else {
                add_for_new_providers(file, signers.clone()).await
            }
        };
        let files = session.signer_files(self.args.known_keys.as_deref());
        if let Some(file) = &files.remembered
            && let Err(error) = save(file).await
        {
            tracing::warn!("cannot save the signing keys: {error}");
        }
        match &files.named {
            Some(file) => save(file).await,
            None => Ok(()),
        }
    }

    fn clients(&self, session: &Session<'_>) -> Result<Clients, Diagnostic> {
        session.clients(Purpose::Publish { keys: self.args.known_keys.as_deref() })
    }

    fn trust(&self, session: &Session<'_>) -> Result<TrustPolicy, Diagnostic> {
        let args = self.args;
        let files = session.signer_files(args.known_keys.as_deref());
        Ok(TrustPolicy {
            is_strict: session.settings.source_mirror().is_none(),
            new_keys: if args.accept_new_keys {
                NewKeyPolicy::Accept
            } else {
                NewKeyPolicy::Refuse
            },
            ..session.trust_policy(session.tool, &files)?
        })
    }
}

/// Modules may refer to the registries that the user has named, and to the public ones.
fn trust_named_hosts(clients: &Clients, targets: &MirrorTargets) {
    let defaults = [Tool::Terraform, Tool::Tofu].map(|tool| tool.default_host().parse().ok());
    let named = targets.requirements.iter().filter(|it| it.host_by == SpecifiedBy::User);
    let hosts = named.map(|requirement| requirement.addr.hostname());
    let hosts = hosts.chain(targets.modules.iter().map(|module| module.request.addr.hostname()));
    clients.modules.trust_hosts(hosts.chain(defaults.iter().flatten()));
}
