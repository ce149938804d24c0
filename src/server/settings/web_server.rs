//! `mirror settings`: the settings for a mirror whose files a static web server serves.

use std::path::Path;

use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_mirror::existing_mirror;
use provender_packages::context::{MirrorAccess, RunContext};

use crate::settings::{BaseUrl, ClientSettings};

/// Stands for the directory in the nginx configuration of a mirror that is not on this machine.
const EXAMPLE_ROOT: &str = "/srv/mirror";

/// Which file `mirror settings` generates, for a mirror that a static web server serves.
#[derive(Debug)]
pub struct SettingsRequest<'a> {
    /// The mirror's location; `None` for the configured mirror.
    pub mirror: Option<&'a str>,
    /// Where the web server has the mirror's files.
    pub url: &'a BaseUrl,
    /// The registries that get a `host` block even if they offer services that the mirror lacks. The
    /// block replaces service discovery, so clients lose those services, such as the login.
    pub include: &'a [Hostname],
    pub kind: SettingsKind,
}

/// The files that `mirror settings` can generate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum SettingsKind {
    /// The CLI configuration of clients.
    CliConfig,
    /// A `server` block for nginx.
    Nginx,
}

/// The file that `mirror settings` has generated.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SettingsReport {
    pub(crate) kind: SettingsKind,
    /// The text of the file.
    pub content: String,
    /// A web server cannot serve these to git.
    pub has_repositories: bool,
}

/// Generates the configuration of clients or of nginx from the catalogs of a mirror.
///
/// Fails if no mirror is named or configured, it cannot be read, or an included host is not one of
/// its registries.
pub async fn mirror_settings(
    context: &RunContext<'_>,
    request: &SettingsRequest<'_>,
) -> Result<SettingsReport, Diagnostic> {
    let location = context.required_mirror(request.mirror, MirrorAccess::Read, "--mirror")?;
    let mirror = existing_mirror(context, &location).await?;

    let mut settings = ClientSettings::read(&mirror).await?;
    for host in request.include {
        settings.include(host).map_err(|error| ErrorKind::Usage.error(error.to_string()))?;
    }

    let content = match request.kind {
        SettingsKind::CliConfig => {
            settings.cli_config(request.url) + &settings.placeholder_credentials(request.url)
        }
        SettingsKind::Nginx => {
            let dir = mirror.backend().local_dir().and_then(|dir| std::path::absolute(dir).ok());
            let root = dir.as_deref().and_then(Path::to_str).unwrap_or(EXAMPLE_ROOT);
            settings.nginx(request.url, root)
        }
    };

    let has_repositories = !settings.git.is_empty();
    Ok(SettingsReport { kind: request.kind, content, has_repositories })
}
