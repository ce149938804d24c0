//! `provender serve`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use crate::cli::args::GlobalArgs;
use crate::cli::commands::serve_access::{AccessArgs, Exposure};
use crate::cli::commands::serve_checks::{check_global_settings, check_pulling, check_serving};
use crate::cli::commands::serve_policy::{PolicyArgs, activity_mode};
use crate::cli::commands::serve_pull_through::PullThroughArgs;
use crate::cli::interrupt::{OnHangup, wait_for_signal};
use crate::cli::output::Lines;
use crate::cli::session::{MirrorAccess, Session};
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::git::GitClient;
use crate::mirror::{Mirror, MirrorLocation};
use crate::server::{
    Activity, ClientSetup, PullThroughOptions, Server, ServerOptions, TlsFiles, Upstreams,
};
use crate::settings::user_data_dir;

#[derive(Debug, Args)]
pub struct ServeArgs {
    /// Mirror to serve: a directory, a bucket or an OCI registry [default: `PROVENDER_MIRROR`, or
    /// `mirror` in the project file, or else one in your data directory, with `--pull-through`]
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

    #[command(flatten)]
    pull: PullThroughArgs,

    #[command(flatten)]
    access: AccessArgs,

    #[command(flatten)]
    policy: PolicyArgs,
}

impl ServeArgs {
    /// How long running downloads may take after a signal.
    pub(crate) const DRAIN_TIMEOUT: Duration = Duration::from_secs(300);

    pub(crate) async fn run(
        &self,
        session: &Session<'_>,
        global: &GlobalArgs,
    ) -> Result<Option<ExitCode>, Diagnostic> {
        check_global_settings(global, session.environment);

        let (mirror, pull_through) = self.open_mirror(session).await?;
        let pulls = pull_through.is_some();
        let setup = describe_setup(session, pull_through.as_ref());
        let options = self.options(session, pull_through, &mirror).await?;

        session.warn_if_temp_dir_is_unusable();
        if pulls {
            check_pulling(&mirror, &options.git).await;
        } else {
            self.pull.warn_unused(session);
            check_serving(&mirror, session.environment).await;
        }

        let requires_token = options.access.current().requires_token();
        let location = mirror.backend().location();
        let server = Server::bind(mirror, options).await?;

        let url = server.url().clone();
        let announce = async {
            session.printer.output(format!("Serving {location} at {url}"));
            let public_url = self.access.public_url.as_ref().unwrap_or(&url);
            let instructions = ClientSetup { url: public_url, requires_token }.instructions(pulls);
            let lines = setup.iter().map(String::as_str).chain([""]).chain(instructions.lines());
            session.printer.summary(lines.collect::<Lines>());
        };

        // In this order, signals are caught before anybody learns the address.
        tokio::join!(server.run(wait_for_signal(OnHangup::Continue)), announce);
        Ok(None)
    }

    /// The mirror, and where it gets what it lacks.
    async fn open_mirror(
        &self,
        session: &Session<'_>,
    ) -> Result<(Mirror, Option<PullThroughOptions>), Diagnostic> {
        let is_requested = self.pull.is_requested();
        let access = if is_requested { MirrorAccess::Write } else { MirrorAccess::Read };
        let location = match session.mirror_location(self.mirror.as_deref(), access)? {
            Some(named) if !is_requested => {
                return Ok((session.existing_mirror(&named).await?, None));
            }
            Some(named) => named,
            None => default_mirror(session)?,
        };

        let mirror = session.open_mirror(&location).await?;
        let options = session.is_online().then(|| self.pull.options(session)).transpose()?;
        Ok((mirror, options))
    }

    fn exposure(&self, session: &Session<'_>, pulls: bool) -> Exposure {
        let named = self.pull.upstream.iter().filter(|host| pulls && !Upstreams::is_default(host));
        Exposure {
            listen: self.listen,
            has_tls: self.tls_cert.is_some(),
            upstreams: named.map(|host| host.for_comparison().to_owned()).collect(),
            has_allowed_hosts: pulls && !session.settings.allowed_hosts.is_empty(),
        }
    }

    async fn options(
        &self,
        session: &Session<'_>,
        pull_through: Option<PullThroughOptions>,
        mirror: &Mirror,
    ) -> Result<ServerOptions, Diagnostic> {
        let exposure = self.exposure(session, pull_through.is_some());
        let access = self.access.load(session, &exposure).await?;
        let host_check = self.access.host_check(&exposure).await;

        let tls = self.tls_cert.as_ref().zip(self.tls_key.as_ref());
        let tls = tls.map(|(certificate, key)| TlsFiles {
            certificate: session.resolve_path(certificate),
            key: session.resolve_path(key),
        });

        let temp_dir = session.temp_dir();
        let git = GitClient { working_dir: temp_dir.clone(), temp_dir, ..GitClient::default() };
        let mode = activity_mode(session, self.mirror.as_deref(), pull_through.is_some());

        Ok(ServerOptions {
            access,
            host_check,
            activity: Activity::new(mirror.clone(), mode),
            policy: self.policy.load(session)?,
            pull_through,
            access_log: self.access.log_format(),
            public_url: self.access.public_url.clone(),
            listen: self.listen,
            tls: tls.map(TlsFiles::load).transpose()?,
            timeout: session.stall_timeout(),
            git,
        })
    }
}

/// Where the server pulls from, and which file has its rules.
fn describe_setup(session: &Session<'_>, pull_through: Option<&PullThroughOptions>) -> [String; 2] {
    let upstreams = pull_through.map_or("none".to_owned(), |it| {
        let hosts = it.upstreams.hosts();
        hosts.map(ToString::to_string).collect::<Vec<_>>().join(", ")
    });
    let rules = session.project.path().map(|path| path.display().to_string());
    let rules = rules.unwrap_or_else(|| "no project file; name one with `--config`".to_owned());
    [format!("Upstreams: {upstreams}"), format!("Rules: {rules}")]
}

fn default_mirror(session: &Session<'_>) -> Result<MirrorLocation, Diagnostic> {
    let dir = user_data_dir(session.environment).ok_or_else(|| {
        let error = ExitCode::Usage.error("no mirror is named, and there is no home directory");
        error.hint("run `provender serve MIRROR --pull-through`")
    })?;
    Ok(MirrorLocation::Dir(session.resolve_path(&dir).join("mirror")))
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
