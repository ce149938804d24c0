//! The parts of a client's settings that contain its token.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::registry::mirror_host;
use crate::server::access::Token;
use crate::server::settings::{BaseUrl, ClientSettings};

impl ClientSettings {
    /// The tools send the token of the host in a `host` block, not that of the mirror
    /// (facts/serving 1.2). Without that block the token would go to the origin, so both belong in
    /// one file. The mirror's own host is for `network_mirror` and `provender`.
    pub(in crate::server) fn cli_credentials(&self, url: &BaseUrl, token: &Token) -> String {
        let own = mirror_host(url.as_url());
        let hosts: BTreeSet<_> = self.registries.iter().chain(&own).collect();
        let blocks = hosts.into_iter().map(|host| {
            let (host, token) = (host.for_display(), token.secret().expose());
            format!("credentials \"{host}\" {{ token = \"{token}\" }}\n")
        });
        let header = "\n# Your token for the mirror. Keep this file private.\n".to_owned();
        [header].into_iter().chain(blocks).collect()
    }

    /// Git sends the header only to URLs of the mirror.
    pub(in crate::server) fn git_credentials(url: &BaseUrl, token: &Token) -> String {
        let login = STANDARD.encode(format!("token:{}", token.secret().expose()));
        format!(
            "\n# Your token for the mirror. Keep this file private.\n\
             [http \"{url}git/\"]\n  extraHeader = Authorization: Basic {login}\n"
        )
    }
}
