//! `provender mirror settings`.

use clap::Args;

use crate::address::Hostname;
use crate::cli::commands::serve::open_served_mirror;
use crate::cli::output::Lines;
use crate::cli::session::Session;
use crate::diagnostic::{Diagnostic, ExitCode};
use crate::server::{BaseUrl, ClientSettings};

/// Stands for the directory in the nginx configuration of a mirror that is not on this machine.
const EXAMPLE_ROOT: &str = "/srv/mirror";

#[derive(Debug, Args)]
pub(crate) struct SettingsArgs {
    /// URL at which a web server has the mirror's files
    #[arg(value_name = "URL")]
    url: BaseUrl,

    /// Mirror that is served [default: `PROVENDER_MIRROR`, or `mirror` in the project file]
    #[arg(long, value_name = "MIRROR")]
    mirror: Option<String>,

    /// Redirect this registry although that hides its other services; can be repeated
    #[arg(long, value_name = "HOST", conflicts_with = "nginx")]
    include: Vec<Hostname>,

    /// Print a `server` block for nginx instead
    #[arg(long)]
    nginx: bool,
}

impl SettingsArgs {
    pub(crate) async fn run(&self, session: &Session<'_>) -> Result<Option<ExitCode>, Diagnostic> {
        let usage = "mirror settings URL --mirror MIRROR";
        let mirror = open_served_mirror(session, self.mirror.as_deref(), usage).await?;

        let mut settings = ClientSettings::read(&mirror).await?;
        for host in &self.include {
            settings.include(host).map_err(|error| ExitCode::Usage.error(error.to_string()))?;
        }

        let text = if self.nginx {
            let root =
                std::path::absolute(mirror.backend().location()).ok().filter(|it| it.is_dir());
            settings.nginx(
                &self.url,
                root.as_deref().and_then(|it| it.to_str()).unwrap_or(EXAMPLE_ROOT),
            )
        } else {
            settings.cli_config(&self.url)
        };
        session.printer.output(text.lines().collect::<Lines>());
        if settings.has_repositories() {
            session.printer.note(
                "a web server cannot serve the mirror's git repositories to git; use `provender \
                 serve` or `provender install --from`",
            );
        }
        Ok(None)
    }
}
