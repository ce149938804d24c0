//! `provender explain`.

use clap::Args;

use crate::address::{Hostname, Platform};
use crate::cli::args::FromArgs;
use crate::cli::output::{ExplanationReport, HostReport, JsonReport, explanation_lines};
use crate::cli::print_summary::report_error;
use crate::cli::session::{NetworkMode, PackageSources, Purpose, Session};
use crate::credentials::Credentials;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::provider::{ChainedSource, ExplainRequest, SourceFilter, explain, explain_host};
use crate::registry::mirror_host;
use crate::settings::InstallationMethodKind;

#[derive(Debug, Args)]
pub struct ExplainArgs {
    /// Provider address: `[HOST/]NAMESPACE/TYPE[@CONSTRAINT]`
    #[arg(value_name = "ADDRESS")]
    pub address: String,

    /// Platform, e.g. `linux_amd64` [default: the current one]
    #[arg(long, value_name = "OS_ARCH")]
    pub platform: Option<String>,

    /// The mirror to read
    #[command(flatten)]
    pub from: FromArgs,
}

/// A host that an installation method contacts.
struct QueriedHost {
    host: Hostname,
    /// Whether the host is found by service discovery. Network mirrors have a URL instead.
    uses_discovery: bool,
}

impl ExplainArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let request = session.parse_provider(&self.address)?;
        let platform = match &self.platform {
            Some(text) => text.parse()?,
            None => Platform::current(),
        };
        let sources = session.package_sources(Purpose::Install)?;
        let chain = sources.chain()?;
        let request = ExplainRequest {
            dev_override: sources.dev_overrides().remove(&request.addr),
            request,
            platform,
            policy: session.policy(),
        };
        let explanation = explain(&chain, &request).await;
        let mut hosts = Vec::new();
        for (link, method) in chain.sources().iter().zip(&explanation.methods) {
            let queried = queried_host(link, request.request.addr.hostname());
            if let Some(queried) = queried.filter(|_| method.is_applicable) {
                hosts.push(host_report(&sources, queried).await);
            }
        }
        let report = ExplanationReport { explanation: &explanation, hosts };
        if session.printer.is_json() {
            let report = JsonReport::from_explanation("explain", &report);
            session.printer.json(&report);
        } else {
            session.printer.output(explanation_lines(&report));
            report_error(session, explanation.error.as_ref());
        }
        Ok(explanation.error.as_ref().map(Diagnostic::exit_code))
    }
}

/// The host that an installation method contacts, if any.
fn queried_host(link: &ChainedSource, provider_host: &Hostname) -> Option<QueriedHost> {
    let registry = || Some(QueriedHost { host: provider_host.clone(), uses_discovery: true });
    match &link.filter {
        SourceFilter::All | SourceFilter::PluginDir => None,
        SourceFilter::NotInLocalMirrors(_) => registry(),
        SourceFilter::Patterns(method) => match &method.kind {
            InstallationMethodKind::Direct => registry(),
            InstallationMethodKind::NetworkMirror { url, .. } => {
                Some(QueriedHost { host: mirror_host(url)?, uses_discovery: false })
            }
            InstallationMethodKind::FilesystemMirror { .. }
            | InstallationMethodKind::OciMirror { .. } => None,
        },
    }
}

async fn host_report(sources: &PackageSources, queried: QueriedHost) -> HostReport {
    let discovered = if queried.uses_discovery && sources.network_mode == NetworkMode::Online {
        Some(explain_host(&sources.discovery, &queried.host).await)
    } else {
        None
    };
    let block = sources.config.hosts.get(&queried.host);
    HostReport {
        credentials: describe_credentials(&sources.credentials, &queried.host).await,
        block: block.filter(|_| queried.uses_discovery).map(|host| host.location.to_string()),
        host: queried.host,
        discovered,
    }
}

/// The credentials source that would be used for a host, never the token.
async fn describe_credentials(credentials: &Credentials, host: &Hostname) -> String {
    match (credentials.for_host(host).await, credentials.source_without_usable_token(host)) {
        (Some(host_credentials), _) => host_credentials.source.to_string(),
        (None, Some(source)) => format!("none: {source} has no usable token"),
        (None, None) => "none".to_owned(),
    }
}
