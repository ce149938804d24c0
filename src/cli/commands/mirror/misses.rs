//! `mirror export --include-misses`: mirrors what the clients of another mirror have missed.
//!
//! These clients are a third party. So only public hosts are asked, without credentials, unless
//! `--allow-host` says more (promise 6).

use std::collections::BTreeSet;

use crate::address::{ModuleRequest, Platform, RemoteModule, Tool};
use crate::cli::session::{Clients, Purpose, Session};
use crate::diagnostic::{Diagnostic, with_causes};
use crate::http::SpecifiedBy;
use crate::mirror::Mirror;
use crate::mirror::misses::Miss;
use crate::mirror::modules::{
    MirrorModulesRequest, ModuleMirrorRequirement, mirror_modules, mirror_source,
};
use crate::mirror::providers::{ProviderMirror, ProviderOptions};
use crate::mirror::transfer::Receipt;
use crate::mirror::trust::TrustPolicy;
use crate::provider::{MissingPlatformPolicy, PlatformChoice, ProviderRequirement, VersionLimit};
use crate::registry::SpecifiedModule;
use crate::report::Summary;
use crate::settings::temp_dir;
use crate::version::{Prereleases, VersionConstraints};

const PUBLIC_GIT_HOST: &str = "github.com";

struct MissRun<'a> {
    session: &'a Session<'a>,
    mirror: &'a Mirror,
    clients: Clients,
    trust: TrustPolicy,
    /// For a miss that names none.
    platforms: BTreeSet<Platform>,
}

/// A miss that cannot be mirrored is only a warning, since many are typos.
pub(super) async fn mirror_misses(
    session: &Session<'_>,
    mirror: &Mirror,
    receipt: &Receipt,
) -> Result<(), Diagnostic> {
    let clients = session.clients(Purpose::PublishOnRequest)?;
    let trust = session.trust_policy(session.tool, &session.signer_files(None))?;
    let mut platforms = receipt.platforms();
    if platforms.is_empty() {
        platforms = session.platforms();
    }
    let trust = TrustPolicy { is_strict: true, ..trust };
    let run = MissRun { session, mirror, clients, trust, platforms };
    for miss in &receipt.misses {
        if is_allowed(session, miss) {
            for error in Box::pin(run.mirror(miss)).await?.errors() {
                tracing::warn!("left out `{miss}`: {}", with_causes(error));
            }
        } else {
            let host = miss.origin().authority().to_owned();
            tracing::warn!("left out `{miss}`; to fetch it, pass `--allow-host {host}`");
        }
    }
    Ok(())
}

fn is_allowed(session: &Session<'_>, miss: &Miss) -> bool {
    let origin = miss.origin();
    let is_public = match miss {
        Miss::Provider(..) | Miss::Module(..) => {
            [Tool::Terraform, Tool::Tofu].iter().any(|it| it.default_host() == origin.authority())
        }
        Miss::Repository(..) => origin.authority() == PUBLIC_GIT_HOST,
    };
    is_public || session.settings.allowed_hosts.contains(&origin)
}

impl MissRun<'_> {
    /// Without a version, takes the newest that the project file allows.
    async fn mirror(&self, miss: &Miss) -> Result<Summary, Diagnostic> {
        let Self { session, mirror, clients, .. } = self;
        let temp_dir = temp_dir(session.environment);
        let mut request =
            MirrorModulesRequest::empty(session.tool, session.settings.jobs, temp_dir);
        match miss {
            Miss::Provider(addr, release) => {
                let (version, platform) = release.clone().unzip();
                let requirement = ProviderRequirement {
                    addr: addr.clone(),
                    constraints: version
                        .as_ref()
                        .map(VersionConstraints::exactly)
                        .unwrap_or_default(),
                    choice: VersionLimit::Default.choice(),
                    previous: None,
                    locked: Vec::new(),
                    by: None,
                    host_by: SpecifiedBy::ThirdParty,
                };
                Ok(self.mirror_providers(&[requirement], platform.flatten()).await)
            }
            Miss::Module(addr, version) => {
                let constraints = version.as_ref().and_then(|it| it.to_string().parse().ok());
                let module = ModuleRequest { addr: addr.clone(), constraints };
                let options = VersionLimit::Default;
                request.modules.push(ModuleMirrorRequirement { request: module, options });
                let found =
                    mirror_modules(&clients.modules, mirror, &session.reporter(), &request).await;
                let mut summary = self.mirror_providers(&found.providers, None).await;
                summary.failures.extend(found.failures);
                Ok(Summary { modules: found.outcomes, ..summary })
            }
            Miss::Repository(..) => {
                let module = RemoteModule::parse(&miss.to_string(), session.tool)?;
                let module = SpecifiedModule { module, specified_by: SpecifiedBy::ThirdParty };
                let failures = mirror_source(&clients.modules, mirror, &request, module).await;
                Ok(Summary { failures, ..Summary::default() })
            }
        }
    }

    async fn mirror_providers(
        &self,
        requirements: &[ProviderRequirement],
        platform: Option<Platform>,
    ) -> Summary {
        let Self { session, mirror, clients, trust, platforms } = self;
        let (reporter, cache) = (session.reporter(), session.existing_cache());
        let fetcher = &clients.fetcher(&reporter, cache.as_ref());
        let options = ProviderOptions {
            missing_platform: match platform {
                Some(_) => MissingPlatformPolicy::Error,
                None => MissingPlatformPolicy::Skip,
            },
            jobs: session.settings.jobs,
            tool: session.tool,
            ..ProviderOptions::default()
        };
        let platforms = platform.map_or_else(|| platforms.clone(), |it| [it].into());
        let platforms = PlatformChoice::Listed(platforms);
        let run = ProviderMirror { mirror, source: &*clients.source, fetcher, trust, options };
        Box::pin(run.mirror_requirements(requirements, &platforms, Prereleases::ExactOnly)).await.0
    }
}
