//! The parts of a client's settings that contain its token.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::address::Hostname;
use crate::registry::mirror_host;
use crate::secret::Secret;
use crate::server::access::Token;
use crate::server::settings::{BaseUrl, ClientSettings, HostKind};

const HEADER: &str = "\n# Your token for the mirror. Keep this file private.\n";

impl ClientSettings {
    /// The tools send the token of the host in a `host` block, not that of the mirror
    /// (facts/serving 1.2). A program that ignores the block sends it to that host. So only the
    /// mirror's own host gets `token` itself (promise 5).
    pub(super) fn cli_credentials(&self, url: &BaseUrl, token: &Token) -> String {
        let own_host = mirror_host(url.as_url());

        let mut text = HEADER.to_owned();
        text.extend(own_host.iter().map(|host| credentials_block(host, token.secret())));
        text.extend(provider_cache_comment(url));

        text.push_str("\n# Each of these opens only one host's packages in the mirror.\n");
        for (host, kind) in &self.registries {
            if *kind == HostKind::Registry && Some(host) != own_host.as_ref() {
                text.push_str(&credentials_block(host, &token.for_host(host)));
            }
        }
        text
    }

    /// Git sends the header only to URLs of the mirror. The empty value clears earlier ones: git
    /// reads the file twice where one download directory is inside another.
    pub(super) fn git_credentials(url: &BaseUrl, token: &Token) -> String {
        let login = STANDARD.encode(format!("token:{}", token.secret().expose()));

        format!(
            "{HEADER}[http \"{url}git/\"]\n  extraHeader =\n  \
             extraHeader = Authorization: Basic {login}\n"
        )
    }
}

/// Only a comment, because the name without the port may belong to another service (promise 5).
fn provider_cache_comment(url: &BaseUrl) -> Option<String> {
    let port = url.as_url().port()?;
    let name = url.as_url().host_str()?;

    Some(format!(
        "# Terragrunt's `--provider-cache` ignores the port {port} when it looks for a token.\n\
         # If you use it, and no other registry is named {name}, repeat the line for that name.\n"
    ))
}

fn credentials_block(host: &Hostname, token: &Secret) -> String {
    format!("credentials \"{host}\" {{ token = \"{}\" }}\n", token.expose())
}
