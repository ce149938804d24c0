//! `mirror settings`: the settings for a mirror whose files a static web server serves, and the
//! configuration of nginx for that.

use std::path::Path;

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use schemars::JsonSchema;
use serde::Serialize;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::existing_mirror;
use provender_mirror::layout::{CATALOGS_DIR, MODULE_ARCHIVE, UNLISTED_DIR};
use provender_packages::context::{MirrorAccess, RunContext};

use crate::settings::{BaseUrl, ClientSettings};

/// Stands for the directory in the nginx configuration of a mirror that is not on this machine.
const EXAMPLE_ROOT: &str = "/srv/mirror";

/// Which file `mirror settings` generates, for a mirror that a static web server serves.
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
        settings.include(host)?;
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

/// The characters that are special inside a quoted nginx string.
const SPECIAL: &AsciiSet = &CONTROLS.add(b'"').add(b'\\').add(b'$');

/// Matches the directory of any catalog's packages.
const PACKAGE_DIR: &str = "(modules(/[^/]+){4}|(git|archives)/[^/]+|[^/]+(/[^/]+){2})";

impl ClientSettings {
    /// A `server` block that serves the directory `root` at `url`.
    pub(crate) fn nginx(&self, url: &BaseUrl, root: &str) -> String {
        let host = url.as_url().host_str().unwrap_or_default();
        let base = url.as_url().path();
        let listen = listen(url);
        let subdirs = self.subdir_rules(base);
        let root = root.trim_end_matches('/').replace('\\', r"\\").replace('"', "\\\"");
        let pattern = regex::escape(base);

        format!(
            r#"server {{
    server_name {host};
{listen}
    location "{base}" {{
        alias "{root}/";
        types {{ application/zip zip; application/octet-stream bin bundle sig; }}
        default_type application/json;

        # The names of your root modules, denied packages, and temporary files.
        location ~ "^{pattern}({CATALOGS_DIR}/|{PACKAGE_DIR}/{UNLISTED_DIR}/)|/[.]" {{
            return 404;
        }}

        # Terraform reads the location of a module only from this header.
        location ~ "^{pattern}modules/.+/download$" {{
            add_header X-Terraform-Get ./{MODULE_ARCHIVE};
        }}
{subdirs}    }}
}}
"#
        )
    }

    fn subdir_rules(&self, base: &str) -> String {
        let rule = |(path, location): (_, &String)| {
            let location = utf8_percent_encode(location, SPECIAL);
            format!(
                r#"        location = "{base}{path}" {{
            add_header X-Terraform-Get "{location}";
        }}
"#
            )
        };
        self.locations.iter().map(rule).collect()
    }
}

fn listen(url: &BaseUrl) -> String {
    let port = url.as_url().port_or_known_default().unwrap_or_default();
    if !url.is_https() {
        return format!("    listen {port};\n");
    }

    format!(
        "    listen {port} ssl;
    ssl_certificate     /etc/nginx/mirror.pem;
    ssl_certificate_key /etc/nginx/mirror.key;
"
    )
}
