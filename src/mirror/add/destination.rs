//! The mirror that `mirror` and `mirror copy` add to: which keys it trusts, and when they are
//! saved.

use std::path::Path;

use provender_foundation::diagnostic::Diagnostic;
use provender_packages::context::{
    FetchRules, IgnoredSettings, MirrorAccess, RunContext, SourceChoice,
};
use provender_packages::provider::{SignaturePolicy, add_signers};
use provender_protocols::signature::KnownSigners;

use crate::add::update::MirrorUpdate;
use crate::providers::{ExistingPackageCheck, ProviderOptions};
use crate::trust::{NewKeyPolicy, TrustPolicy};
use crate::{Mirror, Overwrite, UpdateMode, UpdateReport, open_mirror};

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

impl Destination<'_> {
    /// Opens the mirror, which may be new.
    ///
    /// Fails if it is also the source of the run.
    pub(crate) async fn open(&self, context: &RunContext<'_>) -> Result<Mirror, Diagnostic> {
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
    pub(crate) async fn only_adopt(&self, context: &RunContext<'_>) -> Option<UpdateReport> {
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

    pub(super) fn fetch_rules(&self) -> FetchRules<'static> {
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

    pub(super) fn provider_options(&self, context: &RunContext<'_>) -> ProviderOptions {
        ProviderOptions {
            check: self.check,
            overwrite: self.overwrite,
            mode: self.mode.write_mode(),
            collects_keys: self.keys_file.is_some() && reads_registries(context),
            jobs: context.settings.jobs,
            tool: context.tool,
            other_platforms_timeout: None,
        }
    }

    /// Adds `signers` to the file of `--keys`. Further keys of a provider that the file already
    /// lists are added only with `--accept-new-keys`.
    pub(super) async fn write_signers(
        &self,
        context: &RunContext<'_>,
        mut signers: KnownSigners,
    ) -> Result<(), Diagnostic> {
        let Some(file) = context.signer_files(self.keys_file).named else {
            return Ok(());
        };

        if self.new_keys == NewKeyPolicy::Refuse {
            signers.remove_providers_in(&file.read()?);
        }
        add_signers(&file, &signers).await
    }
}

/// Whether providers come from their origins, and not from the mirror of `--from`.
fn reads_registries(context: &RunContext<'_>) -> bool {
    context.settings.source_mirror().is_none()
}
