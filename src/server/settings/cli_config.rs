//! The CLI configuration for clients.

use provender_foundation::address::Hostname;
use provender_mirror::CatalogId;
use provender_settings::CliConfig;

use crate::monitoring::damage::CATALOG_REMEDY;
use crate::routing::routes::Service;
use crate::settings::{BaseUrl, ClientSettings, HostKind};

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
