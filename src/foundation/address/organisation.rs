//! The organisation that owns a repository or a registry module: a host, and the account, group or
//! project on it.
//!
//! A source that the user names may call other sources of its organisation with the user's
//! credentials. Calls to other organisations may not, or a third party could have private code
//! mirrored (promise 6).

use url::Url;

use crate::address::getter::Getter;
use crate::address::module::ModuleSource;
use crate::address::repository_name::RepositoryName;
use crate::address::source_path::{PROTOCOL_PREFIXES, SourcePath, organisation_segments};

/// The owner of a repository or registry module, such as `github.com/acme`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Organisation {
    host: String,
    /// The account, group or project on the host, in lower case. Empty for a repository at the top
    /// of its server.
    path: String,
    scheme: String,
    /// `None` for the default port of the scheme.
    port: Option<u16>,
}

impl Organisation {
    /// The owner of the repository at `url`; `None` on the local disk, and if the path is ambiguous.
    pub fn from_repository(url: &Url) -> Option<Self> {
        if url.scheme() == "file" || !url.has_host() {
            return None;
        }

        let name = RepositoryName::from_url(url).canonical()?;
        let directories = organisation_segments(&name.segments);
        let start = directories.iter().rposition(|name| PROTOCOL_PREFIXES.contains(&name.as_str()));
        let start = start.map(|at| at + 1).filter(|start| *start < directories.len());
        let path = directories[start.unwrap_or_default()..].join("/");

        let scheme = if url.scheme().contains("ssh") { "ssh" } else { url.scheme() };
        Some(Self { host: name.host, path, scheme: scheme.to_owned(), port: url.port() })
    }

    /// The owner of a repository or registry module. Other sources have no owner in their path.
    pub fn from_source(source: &ModuleSource) -> Option<Self> {
        let url = match source {
            ModuleSource::Registry(module) => {
                module.addr.hostname().url(&format!("/{}/module", module.addr.namespace()))
            }
            ModuleSource::Remote(module) if module.getter() == Getter::Git => {
                module.url().parse().ok()?
            }
            ModuleSource::Remote(_) | ModuleSource::Local(_) => return None,
        };
        Self::from_repository(&url)
    }

    /// Whether `other` is the same organisation. Another web server on the same host is not, and
    /// neither is an unencrypted connection in place of an encrypted one.
    pub fn includes(&self, other: &Self) -> bool {
        let is_same_server = match (self.scheme.as_str(), other.scheme.as_str()) {
            (_, "ssh") | ("ssh", "https") => true,
            (own_scheme, other_scheme) => {
                (own_scheme == other_scheme || other_scheme == "https") && self.port == other.port
            }
        };

        is_same_server && self.host == other.host && self.path == other.path
    }

    /// The decoded path of the repository at `url` up to its organisation, such as `/scm/acme`.
    /// Empty if the path is ambiguous.
    pub fn url_path(url: &Url) -> String {
        let Some(path) = SourcePath::from_git_url(url) else { return String::new() };
        organisation_segments(path.segments()).iter().flat_map(|segment| ["/", segment]).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn organisation_is_the_first_directory_after_the_prefixes() {
        for (caller, callee, expected) in [
            ("https://h/acme/app.git", "https://h/ACME/group/net.git", true),
            ("https://h/acme/app.git", "ssh://git@h:2222/acme/net", true),
            ("ssh://git@h/acme/app.git", "https://h/acme/net", true),
            ("http://h/acme/app.git", "https://h/acme/net", true),
            ("https://gitlab.com/acme/app.git", "ssh://altssh.gitlab.com:443/acme/net", true),
            ("https://git.test/acme/app.git", "ssh://ssh.git.test/acme/net", true),
            ("https://h/app.git", "https://h/net.git", true),
            ("https://h/app.git", "https://h/private/net.git", false),
            ("https://h/app.git", "https://h/private%2Fnet.git", false),
            ("https://h/acme/app.git", "https://h/%61cme/net", true),
            ("https://h/acme/app.git", "https://h/acme-secret/net", false),
            ("https://h/acme/app.git", "https://h/acme/../other/net", false),
            ("https://h/acme/app.git", "https://o/acme/net", false),
            ("https://h/acme/app.git", "https://h:8443/acme/net", false),
            ("https://h/acme/app.git", "http://h/acme/net", false),
            ("https://h/scm/ops/app.git", "https://h/scm/hr/net.git", false),
            ("https://h/bitbucket/scm/ops/app.git", "ssh://git@h:7999/ops/net.git", true),
            ("https://h/gitlab/ops/app.git", "https://h/gitlab/hr/net.git", false),
            ("https://h/git/ops/app.git", "https://h/ops/net.git", false),
            ("https://h/scm/app.git", "https://h/net.git", false),
            ("ssh://ssh.dev.azure.com/v3/acme/p/a", "ssh://ssh.dev.azure.com/v3/o/p/a", false),
            (
                "ssh://ssh.dev.azure.com/v3/acme/p/a",
                "https://acme@dev.azure.com/acme/q/_git/b",
                true,
            ),
            (
                "https://acme.visualstudio.com/p/_git/a",
                "https://acme.visualstudio.com/q/_git/b",
                true,
            ),
            (
                "https://acme.visualstudio.com/p/_git/a",
                "ssh://vs-ssh.visualstudio.com/v3/acme/q/b",
                true,
            ),
            (
                "https://acme.visualstudio.com/p/_git/a",
                "https://o.visualstudio.com/p/_git/a",
                false,
            ),
        ] {
            let [caller_owner, callee_owner] = [caller, callee]
                .map(|url| Organisation::from_repository(&url.parse().unwrap()).unwrap());
            assert_eq!(caller_owner.includes(&callee_owner), expected, "{caller} calls {callee}");
        }
    }

    #[test]
    fn ambiguous_path_has_no_organisation() {
        for url in ["https://h/acme/..;/other/net", "ssh://h/acme/net?a=/../../other/net"] {
            assert_eq!(Organisation::from_repository(&url.parse().unwrap()), None, "{url}");
        }
    }
}
