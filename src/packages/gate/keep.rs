//! [`KeepGate`]: the gate for what is already on this machine, or what another program downloads.

use provender_foundation::address::{ProviderAddr, Release};
use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::version::Version;
use provender_settings::{PartlyKnownSource, ReleaseRules};

use crate::context::{Clients, FetchRules, RunContext};
use crate::gate::{Gate, Purpose, admit_provider};
use crate::module::{ModuleResolver, UncatalogedModules};

impl RunContext<'_> {
    /// Whether the project has a `deny` block, or a mirror that may have one. Makes no request.
    pub fn may_deny(&self) -> bool {
        self.policy().rules.can_deny() || self.installs_from_mirror()
    }

    /// Like [`Self::may_deny`], but the age rules count, too.
    pub fn may_block(&self) -> bool {
        self.may_deny() || self.policy().can_hold_back()
    }
}

/// Asks the project's rules, and those of the mirror that the settings or the CLI configuration name.
/// A job that only applies may lack the settings for the sources, so they are read only for a mirror.
pub struct KeepGate {
    offline: ModuleResolver,
    mirror: Option<Clients>,
}

impl KeepGate {
    /// A mirror that is not there counts as down. Blocks the thread.
    pub fn new(context: &RunContext<'_>) -> Self {
        Self::for_purpose(context, Purpose::Keep)
    }

    /// Like [`Self::new`], but [`Purpose::Audit`] does not ask the mirror again.
    pub fn for_purpose(context: &RunContext<'_>, purpose: Purpose) -> Self {
        let mirror = if purpose == Purpose::Audit { None } else { mirror_clients(context) };
        Self { offline: context.offline_resolver(context.tool), mirror }
    }

    /// The resolver that asks the mirror, if there is one to ask.
    pub fn mirror_resolver(&self) -> Option<&ModuleResolver> {
        self.mirror.as_ref().map(|clients| &clients.modules)
    }

    /// The purpose with which to ask a resolver about a module.
    pub fn purpose(&self) -> Purpose {
        if self.mirror.is_some() { Purpose::Keep } else { Purpose::Audit }
    }

    /// Fails if a version of a provider is denied, or if the mirror refuses to tell.
    pub async fn check_provider(
        &self,
        addr: &ProviderAddr,
        version: &Version,
    ) -> Result<(), Diagnostic> {
        self.offline.policy.rules.check_provider(addr, version)?;
        if let Some(clients) = &self.mirror {
            admit_provider(&clients.source, addr, version, Purpose::Keep).await??;
        }
        Ok(())
    }

    /// Fails if a rule denies everything at the address `package`, or if the mirror refuses to tell.
    pub async fn check_address(&self, package: &str) -> Result<(), Diagnostic> {
        Ok(self.rules().await?.check(&Release::repository(package))?)
    }

    /// See [`ModuleResolver::check_uncertain`].
    pub async fn check_uncertain(&self, source: PartlyKnownSource<'_>) -> Result<(), Diagnostic> {
        self.resolver().check_uncertain(source, self.purpose()).await
    }

    /// Whether the project or the mirror has any `deny` block, or the mirror refuses to tell.
    pub async fn can_deny(&self) -> bool {
        let Ok(gate) = self.rules().await else { return true };
        gate.lists().any(ReleaseRules::can_deny)
    }

    async fn rules(&self) -> Result<Gate<'_>, Diagnostic> {
        self.resolver().gate_for_any_module(self.purpose()).await
    }

    fn resolver(&self) -> &ModuleResolver {
        self.mirror_resolver().unwrap_or(&self.offline)
    }
}

fn mirror_clients(context: &RunContext<'_>) -> Option<Clients> {
    if !context.installs_from_mirror() && context.cli_config().provider_installations.is_empty() {
        return None;
    }

    let warn = |error: &Diagnostic| {
        tracing::warn!("cannot ask the mirror which versions it denies: {}", with_causes(error));
    };
    let mut clients = context.clients(FetchRules::INSTALL).inspect_err(warn).ok()?;
    clients.modules.uncataloged = UncatalogedModules::FetchFromOrigin;
    Some(clients)
}
