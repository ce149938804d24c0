//! `provender serve`.

mod access;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;
use provender_server::{LogFormat, PullThroughRequest, ServeRequest, TlsFiles, serve};
use provender_settings::parse_duration;

use crate::args::parse_size;
use crate::commands::serve::access::AccessArgs;
use crate::interrupt::{OnHangup, wait_for_signal};
use crate::output::print_server_start;
use crate::serve_variables::{empty_serve_variables, unknown_serve_variables};
use crate::session::Session;

#[derive(Debug, Args)]
pub(crate) struct ServeArgs {
    /// Mirror to serve: a directory, a bucket or an OCI registry [default: `PROVENDER_MIRROR`, or
    /// `mirror` in the project file, or else one in your data directory, with `--pull-through`]
    #[arg(value_name = "MIRROR")]
    pub(crate) mirror: Option<String>,

    /// Mirror to serve, instead of the argument
    #[arg(long = "mirror", value_name = "LOCATION", conflicts_with = "mirror")]
    #[arg(hide_short_help = true)]
    mirror_option: Option<String>,

    /// Address and port to listen on; `0.0.0.0:8080` accepts other machines, and port 0 picks a
    /// free one
    ///
    /// `--port PORT` is short for `--listen 127.0.0.1:PORT`.
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:8080")]
    pub(crate) listen: SocketAddr,

    /// PEM file with the server's certificate chain, to serve https
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    pub(crate) tls_cert: Option<PathBuf>,

    /// PEM file with the private key of `--tls-cert`
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    pub(crate) tls_key: Option<PathBuf>,

    #[command(flatten)]
    pull: PullThroughArgs,

    #[command(flatten)]
    access: AccessArgs,

    /// Largest release that a token may publish
    #[arg(long, value_name = "SIZE", value_parser = parse_size, default_value = "2GiB", help_heading = "Own releases")]
    #[arg(hide_short_help = true)]
    max_upload_size: u64,

    /// Serve public packages under this server's name, except in your own namespaces
    ///
    /// For Terragrunt's `TG_TF_DEFAULT_REGISTRY_HOST`. A server that neither accepts nor stores
    /// releases from `provender publish` always does this. A typo in a namespace can then lead to a
    /// public package.
    #[arg(long, help_heading = "Own releases", hide_short_help = true)]
    public_fallback: bool,

    /// File that lists the signing keys of providers, as `mirror --keys` writes it
    ///
    /// Versions of a provider in this file are served only if one of its keys has signed them. Like
    /// the project file, it is read again when it changes.
    #[arg(long, value_name = "FILE", help_heading = "Rules", hide_short_help = true)]
    keys: Option<PathBuf>,
}

impl ServeArgs {
    /// How long running downloads may take after a signal.
    pub(crate) const DRAIN_TIMEOUT: Duration = Duration::from_mins(5);

    /// Serves until a signal arrives.
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<(), Diagnostic> {
        for name in unknown_serve_variables(session.environment) {
            tracing::warn!("ignoring `{name}`: it names no option in `provender serve --help`");
        }

        let request = self.request(session);
        let stop = wait_for_signal(OnHangup::Continue);

        // A program that reads the JSON log must find nothing else on stdout.
        let printer = match request.access_log {
            Some(LogFormat::Json) => session.printer.with_output_on_stderr(),
            Some(LogFormat::Text) | None => session.printer.clone(),
        };

        serve(session, request, stop, &|start| print_server_start(&printer, start)).await
    }

    pub(crate) fn request(&self, session: &Session<'_>) -> ServeRequest {
        let tls = self.tls_cert.as_ref().zip(self.tls_key.as_ref());
        let tls = tls.map(|(certificate, key)| TlsFiles {
            certificate: session.resolve_path(certificate),
            key: session.resolve_path(key),
        });

        let mut unused_variables = unknown_serve_variables(session.environment);
        unused_variables.extend(empty_serve_variables(session.environment));

        ServeRequest {
            mirror: self.mirror.as_ref().or(self.mirror_option.as_ref()).cloned(),
            listen: self.listen,
            tls,
            public_url: self.access.public_url.clone(),
            access: self.access.request(session),
            access_log: self.access.access_log,
            keys: self.keys.clone(),
            max_upload_size: self.max_upload_size,
            has_public_fallback: self.public_fallback,
            pull: self.pull.request(),
            unused_variables: unused_variables.into_iter().map(str::to_owned).collect(),
        }
    }
}

#[derive(Debug, Args)]
#[command(next_help_heading = "Pull-through")]
struct PullThroughArgs {
    /// Add requested packages to the mirror, from the two public registries and `github.com`
    #[arg(long)]
    pull_through: bool,

    /// Also pull from this registry or git server; implies `--pull-through`
    ///
    /// The host may be on a private network. It gets this machine's token or login only with
    /// `--allow-host`. Can be repeated.
    #[arg(long, value_name = "HOST[:PORT]")]
    upstream: Vec<Hostname>,

    /// Pull only from the hosts of `--upstream`
    #[arg(long, requires = "upstream", hide_short_help = true)]
    no_default_upstreams: bool,

    /// How long an upstream's version lists are used before it is asked again [default: 5m]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, hide_short_help = true)]
    list_ttl: Option<Duration>,

    /// Keep the mirror's packages within SIZE, e.g. `50GiB`, by evicting the least recently used
    /// pulled packages [default: no limit]
    #[arg(long, value_name = "SIZE", value_parser = parse_size, hide_short_help = true)]
    max_size: Option<u64>,
}

impl PullThroughArgs {
    fn request(&self) -> PullThroughRequest {
        PullThroughRequest {
            is_explicit: self.pull_through,
            upstreams: self.upstream.clone(),
            has_default_upstreams: !self.no_default_upstreams,
            list_ttl: self.list_ttl,
            max_size: self.max_size,
        }
    }
}
