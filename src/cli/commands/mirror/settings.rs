//! `provender mirror settings`.

use clap::Args;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;
use provender_server::{BaseUrl, SettingsKind, SettingsReport, SettingsRequest, mirror_settings};

use crate::args::MirrorArg;
use crate::session::Session;

#[derive(Debug, Args)]
pub(super) struct SettingsArgs {
    /// URL at which a web server has the mirror's files
    #[arg(value_name = "URL")]
    url: BaseUrl,

    #[command(flatten)]
    location: MirrorArg,

    /// Redirect this registry although that hides its other services; can be repeated
    #[arg(long, value_name = "HOST", conflicts_with = "nginx", hide_short_help = true)]
    include: Vec<Hostname>,

    /// Print a `server` block for nginx instead
    #[arg(long)]
    nginx: bool,
}

impl SettingsArgs {
    pub(super) async fn run(&self, session: &Session<'_>) -> Result<SettingsReport, Diagnostic> {
        let request = SettingsRequest {
            mirror: self.location.mirror.as_deref(),
            url: &self.url,
            include: &self.include,
            kind: if self.nginx { SettingsKind::Nginx } else { SettingsKind::CliConfig },
        };

        Box::pin(mirror_settings(session, &request)).await
    }
}
