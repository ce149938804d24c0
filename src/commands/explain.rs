//! `provender explain`.

use clap::Args;

use crate::address::{Hostname, Platform};
use crate::auth::Credentials;
use crate::commands::context::Context;
use crate::commands::package_sources::{NetworkUse, PackageSources, PackagesFrom};
use crate::commands::report::report_error;
use crate::config::cli_config::MethodKind;
use crate::failure::{Diagnostic, ExitCode};
use crate::ops::{ExplainRequest, explain, explain_host};
use crate::registry::mirror_host;
use crate::source::{ChainLink, ServingRule};
use crate::ui::{ExplanationReport, HostReport, JsonReport, explanation_lines};

#[derive(Debug, Args)]
pub struct ExplainArgs {
    /// Provider address: `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]`
    #[arg(value_name = "ADDRESS")]
    pub address: String,

    /// Platform, e.g. `linux_amd64` [default: the current one]
    #[arg(long, value_name = "OS_ARCH")]
    pub platform: Option<String>,
}

/// A host that an installation method asks.
struct Asked {
    host: Hostname,
    /// Whether the host is found by service discovery. Network mirrors have a URL instead.
    is_discovered: bool,
}

impl ExplainArgs {
    pub(super) async fn run(&self, context: &Context<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let request = context.provider(&self.address)?;
        let platform = match &self.platform {
            Some(text) => text.parse()?,
            None => Platform::current(),
        };
        let sources = context.package_sources(PackagesFrom::Methods)?;
        let chain = sources.chain()?;
        let request = ExplainRequest {
            overridden: sources.dev_overrides().remove(&request.addr),
            request,
            platform,
            policy: context.project.policy(),
        };
        let explanation = explain(&chain, &request).await;
        let mut hosts = Vec::new();
        for (link, method) in chain.links().iter().zip(&explanation.methods) {
            let asked = asked(link, request.request.addr.hostname());
            if let Some(asked) = asked.filter(|_| method.is_asked) {
                hosts.push(host_report(&sources, asked).await);
            }
        }
        let report = ExplanationReport { explanation: &explanation, hosts };
        if context.printer.is_json() {
            let report = JsonReport::of_explanation("explain", &report);
            context.printer.json(&report);
        } else {
            context.printer.answer(explanation_lines(&report));
            report_error(context, explanation.error.as_ref());
        }
        Ok(explanation.error.as_ref().map(Diagnostic::exit_code))
    }
}

/// The host that an installation method asks over the network, if any.
fn asked(link: &ChainLink, provider_host: &Hostname) -> Option<Asked> {
    let registry = || Some(Asked { host: provider_host.clone(), is_discovered: true });
    match &link.rule {
        ServingRule::Every | ServingRule::PluginDir => None,
        ServingRule::NotIn(_) => registry(),
        ServingRule::Patterns(method) => match &method.kind {
            MethodKind::Direct => registry(),
            MethodKind::NetworkMirror { url, .. } => {
                Some(Asked { host: mirror_host(url)?, is_discovered: false })
            }
            MethodKind::FilesystemMirror { .. } | MethodKind::OciMirror { .. } => None,
        },
    }
}

async fn host_report(sources: &PackageSources, asked: Asked) -> HostReport {
    let discovered = if asked.is_discovered && sources.network_use == NetworkUse::Online {
        Some(explain_host(&sources.discovery, &asked.host).await)
    } else {
        None
    };
    let block = sources.config.hosts.get(&asked.host);
    HostReport {
        credentials: credentials_words(&sources.credentials, &asked.host).await,
        block: block.filter(|_| asked.is_discovered).map(|host| host.place.to_string()),
        host: asked.host,
        discovered,
    }
}

/// The credentials source that would be used for a host, never the token.
async fn credentials_words(credentials: &Credentials, host: &Hostname) -> String {
    match (credentials.for_host(host).await, credentials.without_token(host)) {
        (Some(found), _) => found.source.to_string(),
        (None, Some(source)) => format!("none: {source} has no usable token"),
        (None, None) => "none".to_owned(),
    }
}
