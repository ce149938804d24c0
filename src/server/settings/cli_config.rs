//! The CLI configuration for clients, and the parts of their settings that contain a token.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::shell;
use provender_foundation::secret::Secret;
use provender_mirror::CatalogId;
use provender_protocols::registry::mirror_host;
use provender_settings::CliConfig;

use crate::access::{AccessControl, Identity};
use crate::monitoring::damage::CATALOG_REMEDY;
use crate::routing::routes::Service;
use crate::settings::{BaseUrl, ClientSettings, HostKind};

const HEADER: &str = "\n# Your token for the mirror. Keep this file private.\n";

/// The token that hides a registry's real one. It opens nothing.
const PLACEHOLDER: &str = "none";

impl ClientSettings {
    /// A file for `~/.terraform.d`. With `host` blocks the tools verify signatures, and `providers
    /// lock` works (facts/serving 6.1).
    pub(crate) fn cli_config(&self, url: &BaseUrl) -> String {
        let mut paragraphs = vec![format!(
            "{} at {url}.\n# Save as ~/.terraform.d/{}.\n",
            CliConfig::SERVER_SETTINGS_HEADER,
            CliConfig::SERVER_SETTINGS_NAME,
        )];

        for (host, kind) in &self.registries {
            paragraphs.push(match kind {
                HostKind::Registry => host_block(host, url),
                HostKind::OtherServices => direct_host_comment(host, "offers", url),
                HostKind::Unknown => {
                    direct_host_comment(host, "did not respond. It may offer", url)
                }
            });
        }

        paragraphs.extend(self.damaged.iter().map(damaged_comment));
        paragraphs.extend(self.unsigned_comment(url));
        paragraphs.join("\n")
    }

    /// Lists the unsigned providers. It is only a comment, because a `provider_installation` block
    /// would turn off the implied local mirrors, and conflict with the user's own block.
    fn unsigned_comment(&self, url: &BaseUrl) -> Option<String> {
        if self.unsigned.is_empty() {
            return None;
        }

        let mut lines = vec!["# These providers have versions that are not signed:\n".to_owned()];
        lines.extend(self.unsigned.iter().map(|addr| format!("#   {addr}\n")));
        lines.push(format!(
            "# If `init` does not find or refuses one, run {}.\n",
            url.install_command()
        ));

        // A network mirror needs https (facts/providers 8.1).
        if url.is_https() {
            lines.push(network_mirror_comment(url));
        }

        Some(lines.concat())
    }

    /// Renders the `credentials` blocks for a mirror that needs no token. Without them, the tools
    /// would send a private registry's token to the mirror that stands in for it (promise 5).
    pub(crate) fn placeholder_credentials(&self, url: &BaseUrl) -> String {
        let private = self.redirected_hosts(url).filter(|host| !host.is_public_registry());
        let blocks: String =
            private.map(|host| credentials_block(host, &Secret::new(PLACEHOLDER))).collect();
        if blocks.is_empty() {
            return blocks;
        }

        format!(
            "\n# These keep your tokens for the real registries away from the mirror.\n{blocks}"
        )
    }

    /// The registries that have a `host` block, other than the mirror's own host.
    fn redirected_hosts(&self, url: &BaseUrl) -> impl Iterator<Item = &Hostname> {
        let own_host = mirror_host(url.as_url());
        let redirected = self.registries.iter().filter(|(_, kind)| **kind == HostKind::Registry);
        redirected.map(|(host, _)| host).filter(move |host| Some(*host) != own_host.as_ref())
    }

    /// Renders the `credentials` blocks of the CLI configuration.
    ///
    /// For a redirected registry, the tools send the token stored under that registry's name
    /// (facts/serving 1.2). A program that ignores the `host` block sends that token to the real
    /// registry. So only the mirror's own host gets the full token (promise 5).
    pub(super) fn cli_credentials(
        &self,
        url: &BaseUrl,
        access: &AccessControl,
        identity: &Identity<'_>,
    ) -> String {
        let own_host = mirror_host(url.as_url());

        let mut text = HEADER.to_owned();
        if access.sign_in.is_some() {
            text.extend(own_host.iter().map(login_comment));
        } else {
            text.extend(own_host.iter().map(|host| credentials_block(host, &identity.secret())));
            text.extend(terragrunt_comment(url));
        }

        let mut derived = String::new();
        for host in self.redirected_hosts(url).filter(|host| !access.is_open(host)) {
            derived.push_str(&credentials_block(host, &identity.for_host(host)));
        }
        if derived.is_empty() {
            return text;
        }

        text.push_str("\n# Each of these opens only one host's packages in the mirror.\n");
        if matches!(identity, Identity::User(_)) {
            text.push_str(
                "# They end with your login. Download this file again after the next one.\n",
            );
        }
        text.push_str(&derived);

        text
    }

    /// Renders the git configuration that sends the client's token, only to URLs of the mirror. The
    /// empty `extraHeader` clears earlier values, because git reads the file twice where one
    /// download directory is inside another.
    pub(super) fn git_credentials(url: &BaseUrl, identity: &Identity<'_>) -> String {
        let login = STANDARD.encode(format!("token:{}", identity.secret().expose()));

        format!(
            "{HEADER}[http \"{url}git/\"]\n  extraHeader =\n  \
             extraHeader = Authorization: Basic {login}\n"
        )
    }
}

fn damaged_comment(id: &CatalogId) -> String {
    format!(
        "# The catalog `{id}` is damaged, so its packages cannot be installed.\n\
         # The mirror's operator has to {}.\n\
         # Get this file again afterwards.\n",
        CATALOG_REMEDY.replace("; ", ";\n# ")
    )
}

fn network_mirror_comment(url: &BaseUrl) -> String {
    format!(
        r#"# Or add this to your own CLI configuration, which takes all providers from the mirror:
#   provider_installation {{
#     network_mirror {{
#       url = "{url}"
#     }}
#   }}
"#
    )
}

/// Renders the `host` block that redirects a registry to the mirror. The block replaces service
/// discovery, so it names both services (facts/modules 6.2).
fn host_block(host: &Hostname, url: &BaseUrl) -> String {
    let providers = Service::Providers.path(host.for_comparison());
    let modules = Service::Modules.path(host.for_comparison());

    format!(
        r#"host "{host}" {{
  services = {{
    "providers.v1" = "{url}{providers}"
    "modules.v1"   = "{url}{modules}"
  }}
}}
"#
    )
}

/// Says how to get the packages of a host that has no `host` block.
fn direct_host_comment(host: &Hostname, offers: &str, url: &BaseUrl) -> String {
    let install = url.install_command();
    format!(
        "# {host} {offers} other services, such as remote state or login.\n\
         # Redirecting it would hide them, so `init` asks it directly, with your own token.\n\
         # To take its packages from the mirror, run {install}.\n\
         # If you need none of those services, get this file with `?include={host}`\n\
         # (`--include` for `provender mirror settings`).\n"
    )
}

/// Explains how to give Terragrunt a token for its own downloads. A real `credentials` block for
/// the hostname without its port could send the token to another service (promise 5).
fn terragrunt_comment(url: &BaseUrl) -> Option<String> {
    let port = url.as_url().port()?;
    let name = url.as_url().host_str()?;

    Some(format!(
        "# For `tfr://` sources and `--provider-cache`, Terragrunt looks for a token without the \
         port {port}.\n\
         # If you use either, and no other registry is named {name}, repeat the line for that name.\n"
    ))
}

/// The comment that replaces the server's own `credentials` block, because the tools refuse `login`
/// for a host that has such a block.
fn login_comment(host: &Hostname) -> String {
    let login = shell::literal("terraform login").value(host);
    let store = shell::literal("provender login").value(host).literal("--token-stdin");

    format!(
        "# A token for the server itself would block {login}.\n\
         # Log in, or store a fixed token with {store}.\n"
    )
}

fn credentials_block(host: &Hostname, token: &Secret) -> String {
    format!("credentials \"{host}\" {{ token = \"{}\" }}\n", token.expose())
}
