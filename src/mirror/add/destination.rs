//! The mirror that `mirror` and `mirror copy` add to: which keys it trusts, and when they are
//! saved.

use std::path::Path;

use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::version::Prereleases;
use provender_packages::context::{
    Clients, FetchRules, IgnoredSettings, MirrorAccess, RunContext, SourceChoice,
};
use provender_packages::provider::{
    PlatformChoice, ProviderDownloader, ProviderRequirement, SignaturePolicy, add_signers,
};
use provender_packages::report::Reporter;
use provender_protocols::signature::KnownSigners;

use crate::add::update::MirrorUpdate;
use crate::providers::{
    ExistingPackageCheck, MirrorProviderWriter, MirroredProviders, ProviderOptions,
};
use crate::trust::{NewKeyPolicy, TrustPolicy};
use crate::{Mirror, MirrorContext, Overwrite, UpdateMode, UpdateReport, open_mirror};

/// The mirror that a command adds packages to, and the rules for accepting these packages.
#[derive(Debug, Clone, Copy)]
pub struct Destination<'a> {
    /// The location of the mirror; `None` to use the configured mirror.
    pub location: Option<&'a str>,
    pub signatures: SignaturePolicy,
    pub new_keys: NewKeyPolicy,
    /// The file that lists the signing keys of providers (`--keys`).
    pub keys_file: Option<&'a Path>,
    pub overwrite: Overwrite,
    /// How closely to check the providers that the mirror already has.
    pub check: ExistingPackageCheck,
    pub mode: UpdateMode,
}

/// The platforms to mirror of each required provider, and whether pre-releases are eligible.
#[derive(Clone)]
pub(crate) struct PackageSelection {
    pub(crate) platforms: PlatformChoice,
    pub(crate) prereleases: Prereleases,
}

/// Adds providers to a destination, with the sources and the keys of one tool.
pub(crate) struct ProviderWriter<'a> {
    context: &'a RunContext<'a>,
    destination: Destination<'a>,
    mirror: &'a Mirror,
    trust: TrustPolicy,
    pub(crate) clients: Clients,
}

impl Destination<'_> {
    /// Opens the mirror, which may be new.
    ///
    /// Fails if it is also the source of the run.
    pub(crate) async fn open(&self, context: &MirrorContext<'_>) -> Result<Mirror, Diagnostic> {
        // Only a run that reads registries creates the `--keys` file. With another package source,
        // the file must already exist.
        if !reads_registries(context)
            && let Some(file) = context.signer_files(self.keys_file).named
        {
            file.read_existing()?;
        }

        let location = context.required_mirror(self.location, MirrorAccess::Write, "--to")?;
        context.reject_as_source(&location)?;
        open_mirror(context, &location).await
    }

    /// Adopts the packages that another program has listed in the mirror, and downloads nothing.
    /// Returns `None` if the run has `--from`, the mirror cannot be opened, or no other program has
    /// ever added to it.
    pub(crate) async fn only_adopt(&self, context: &MirrorContext<'_>) -> Option<UpdateReport> {
        if !reads_registries(context) {
            return None;
        }

        let mirror =
            self.open(context).await.inspect_err(|error| tracing::info!("{error}")).ok()?;
        let adoption = mirror.adopt_all(context, self.mode.write_mode()).await;
        if adoption.providers.is_empty() && adoption.failures.is_empty() {
            if !adoption.has_foreign_files && !mirror.has_adopted_entries().await.ok()? {
                return None;
            }
            context
                .note("note: found nothing new to adopt, and no root module or address to mirror");
        }

        Some(MirrorUpdate::from_adoption(adoption).into_report(&mirror, self.mode).await)
    }

    fn fetch_rules(&self) -> FetchRules<'static> {
        if self.new_keys == NewKeyPolicy::Accept
            || self.overwrite == Overwrite::Replace
            || self.check == ExistingPackageCheck::Bytes
        {
            FetchRules { ignored_settings: IgnoredSettings::FromServers, ..FetchRules::MIRROR }
        } else {
            FetchRules::MIRROR
        }
    }

    /// The rules for modules, to which `--from` does not apply.
    pub(crate) fn module_fetch_rules(&self) -> FetchRules<'static> {
        FetchRules { sources: SourceChoice::Registries, ..self.fetch_rules() }
    }

    pub(crate) fn trust(&self, context: &RunContext<'_>) -> Result<TrustPolicy, Diagnostic> {
        let files = context.signer_files(self.keys_file);

        Ok(TrustPolicy {
            new_keys: self.new_keys,
            ..TrustPolicy::load(context, context.tool, &files)?
        })
    }
}

impl<'a> ProviderWriter<'a> {
    pub(crate) fn new(
        context: &'a RunContext<'a>,
        destination: Destination<'a>,
        mirror: &'a Mirror,
    ) -> Result<Self, Diagnostic> {
        let clients = context.clients(destination.fetch_rules())?;
        let trust = destination.trust(context)?;

        Ok(Self { context, destination, mirror, trust, clients })
    }

    /// Adds the packages that the mirror lacks, and saves the keys that have signed them.
    pub(crate) async fn add(
        &self,
        requirements: &[ProviderRequirement],
        selection: &PackageSelection,
        reporter: &dyn Reporter,
    ) -> MirroredProviders {
        let Self { context, destination, mirror, trust, clients } = self;

        let cache = context.existing_cache();
        let downloader = &ProviderDownloader {
            signatures: destination.signatures,
            ..clients.downloader(reporter, cache.as_ref())
        };
        let options = ProviderOptions {
            check: destination.check,
            overwrite: destination.overwrite,
            mode: destination.mode.write_mode(),
            collects_keys: destination.keys_file.is_some() && reads_registries(context),
            jobs: context.settings.jobs,
            tool: context.tool,
        };

        let providers =
            MirrorProviderWriter { mirror, source: &*clients.source, downloader, trust, options };
        let (mut mirrored, signers) = providers
            .store_required(
                requirements,
                &selection.platforms,
                selection.prereleases,
                &context.temp_dir(),
            )
            .await;

        if destination.mode == UpdateMode::Apply {
            mirrored.summary.failures.extend(self.write_signers(signers).await.err());
        }

        mirrored
    }

    /// Adds `signers` to the file of `--keys`. Further keys of a provider that the file already
    /// lists are added only with `--accept-new-keys`.
    async fn write_signers(&self, mut signers: KnownSigners) -> Result<(), Diagnostic> {
        let Some(file) = self.context.signer_files(self.destination.keys_file).named else {
            return Ok(());
        };

        if self.destination.new_keys == NewKeyPolicy::Refuse {
            signers.remove_providers_in(&file.read()?);
        }
        add_signers(&file, &signers).await
    }
}

/// Whether providers come from their origins, and not from the mirror of `--from`.
pub(crate) fn reads_registries(context: &RunContext<'_>) -> bool {
    context.settings.source_mirror().is_none()
}
