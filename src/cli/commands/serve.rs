//! `provender serve`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use crate::cli::interrupt::wait_for_signal;
use crate::cli::output::Lines;
use crate::cli::session::{MirrorAccess, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::git::GitClient;
use crate::mirror::Mirror;
use crate::server::{ClientSettings, Server, ServerOptions, TlsFiles};
use crate::settings::temp_dir;

#[derive(Debug, Args)]
pub struct ServeArgs {
    /// Mirror to serve: a directory, a bucket or an OCI registry [default: `PROVENDER_MIRROR`, or
    /// `mirror` in the project file]
    #[arg(value_name = "MIRROR")]
    pub mirror: Option<String>,

    /// Address and port to listen on; `0.0.0.0:8080` accepts other machines, and port 0 picks a
    /// free one
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:8080")]
    pub listen: SocketAddr,

    /// PEM file with the server's certificate chain, to serve https
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    pub tls_cert: Option<PathBuf>,

    /// PEM file with the private key of `--tls-cert`
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    pub tls_key: Option<PathBuf>,
}

impl ServeArgs {
    /// How long running downloads may take after a signal.
    pub(crate) const DRAIN_TIMEOUT: Duration = Duration::from_secs(300);

    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let mirror = open_served_mirror(session, self.mirror.as_deref(), "serve MIRROR").await?;
        let location = mirror.backend().location();
        let server = Server::bind(mirror, self.options(session)).await?;
        let url = server.url().clone();
        let stop = async {
            wait_for_signal().await;
            session
                .printer
                .note("stopping after the running downloads; interrupt again to stop now");
        };
        let announce = async {
            session.printer.output(format!("Serving {location} at {url}"));
            let instructions = ClientSettings::instructions(&url);
            session
                .printer
                .summary([""].into_iter().chain(instructions.lines()).collect::<Lines>());
        };
        // In this order, signals are caught before anybody learns the address.
        tokio::join!(server.run(stop), announce);
        Ok(None)
    }

    fn options(&self, session: &Session<'_>) -> ServerOptions {
        let tls = self.tls_cert.as_ref().zip(self.tls_key.as_ref());
        let tls = tls.map(|(certificate, key)| TlsFiles {
            certificate: session.resolve_path(certificate),
            key: session.resolve_path(key),
        });
        let temp_dir = temp_dir(session.environment);
        let git = GitClient { working_dir: temp_dir.clone(), temp_dir, ..GitClient::default() };
        ServerOptions { listen: self.listen, tls, timeout: session.stall_timeout(), git }
    }
}

/// Opens the mirror that is given or configured. `usage` shows how the command takes one.
pub(super) async fn open_served_mirror(
    session: &Session<'_>,
    given: Option<&str>,
    usage: &str,
) -> Result<Mirror, Diagnostic> {
    let Some(location) = session.mirror_location(given, MirrorAccess::Read)? else {
        let hint = format!("run `provender {usage}`, or set `PROVENDER_MIRROR`");
        return Err(ExitCode::Usage.error("no mirror is named").hint(hint));
    };
    session.existing_mirror(&location).await
}
