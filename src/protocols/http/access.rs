//! Decides which credentials and networks a request may use, depending on who chose the URL.
//!
//! This machine has credentials, a client certificate, and access to a private network. The author
//! of a registry response, a redirect or a module could abuse them through a URL, because all users
//! of a mirror can read the files that `mirror` downloads.
//!
//! | who chose the URL | for files that stay on this machine | for files that go into a mirror |
//! |---|---|---|
//! | the user, on the command line, in the CLI configuration or in their own module | everything | everything |
//! | others, on a host that the user allows with `--allow-host` or has a token for | everything | everything |
//! | others, on a host that the user has also named | everything | the private network, but no login |
//! | others | the login for exactly this host | the public network |
//!
//! A token allows only its own https server. Git has rules of its own, see
//! [`AccessRules::allows_git_credentials`].
//!
//! `mirror verify --fix` downloads from URLs in the mirror, which an attacker may have written. So
//! it never treats a URL as chosen by the user, and a token does not allow its host. The same goes
//! for the packages that the clients of `serve` request.
//!
//! It does not matter whether a login was needed for the document that contains a URL, because
//! anyone may be able to get one.

use std::collections::BTreeSet;
use std::str::FromStr;

use parking_lot::Mutex;
use url::Url;

use provender_foundation::address::{CanonicalName, RepositoryName, SourceAuthor, SourcePath};

/// The networks and credentials that a request may use. Each value includes the ones before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AccessLevel {
    /// Public addresses only, without credentials.
    PublicNetwork,
    /// Public and private addresses, without credentials.
    PrivateNetwork,
    /// Any address, with the login for exactly this host and port.
    HostCredentials,
    /// All logins, and the client certificate.
    Full,
}

/// Who chose a URL: the user or a third party.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub enum SpecifiedBy {
    #[default]
    User,
    /// A registry, a server, or a module from someone else.
    ThirdParty,
}

impl From<SourceAuthor> for SpecifiedBy {
    fn from(origin: SourceAuthor) -> Self {
        match origin {
            SourceAuthor::FirstParty | SourceAuthor::Organisation => Self::User,
            SourceAuthor::ThirdParty => Self::ThirdParty,
        }
    }
}

/// Whether downloaded files stay on this machine or go into a mirror, where others can read them.
/// Downloads for a mirror get stricter access rules.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum DownloadPurpose {
    /// The files stay on this machine.
    #[default]
    LocalUse,
    /// The files go into a mirror (`mirror`).
    Mirror,
    /// The files go into a mirror, and their URLs are untrusted: they come from the mirror itself
    /// (`verify --fix`) or from its clients (`serve`).
    MirrorOnRequest,
}

/// A value of `--allow-host`: `HOST[:PORT][/PATH]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AllowedHost {
    host: String,
    /// `None` for all ports.
    port: Option<u16>,
    /// The allowed path prefix; empty if the whole server is allowed.
    path: SourcePath,
    /// The host and the path as they are compared with the aliases of a git host.
    repositories: CanonicalName,
}

impl FromStr for AllowedHost {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::parse(text).ok_or("expected HOST, HOST:PORT or HOST/PATH, e.g. `github.com/acme`")
    }
}

impl AllowedHost {
    fn parse(text: &str) -> Option<Self> {
        if text.contains(['?', '#']) || text.contains("://") {
            return None;
        }

        let with_scheme = |scheme: &str| {
            let url = Url::parse(&format!("{scheme}://{text}")).ok()?;
            (!url.authority().contains('@')).then_some(url)
        };
        let url = with_scheme("https")?;
        // A URL drops the default port of its scheme, so port 443 only shows with http.
        let port = url.port().or(with_scheme("http")?.port());

        Some(Self {
            host: url.host_str()?.to_owned(),
            port,
            path: SourcePath::from_url(&url)?,
            repositories: RepositoryName::from_url(&url).canonical()?,
        })
    }

    /// Whether this entry covers the server of `url`, and `path` on it. An ambiguous path is
    /// `None`, and needs an entry for the whole server.
    fn contains(&self, url: &Url, path: Option<&SourcePath>) -> bool {
        let segments = path.map(SourcePath::segments).unwrap_or_default();

        url.host_str().is_some_and(|host| host.eq_ignore_ascii_case(&self.host))
            && self.has_port(url)
            && segments.starts_with(self.path.segments())
    }

    /// Whether this entry covers the repository at `url`, under any of its names.
    fn contains_repository(&self, url: &Url) -> bool {
        let repository = RepositoryName::from_url(url);
        let name = if repository.is_local() { None } else { repository.canonical() };

        self.contains(url, SourcePath::from_git_url(url).as_ref())
            || (self.has_port(url) && name.is_some_and(|name| self.repositories.contains(&name)))
    }

    fn has_port(&self, url: &Url) -> bool {
        let port = url.port_or_known_default().or(url.scheme().contains("ssh").then_some(22));
        self.port.is_none_or(|allowed_port| Some(allowed_port) == port)
    }
}

/// The values of `--allow-host`.
#[derive(Debug, Clone, Default)]
pub struct AllowedHosts(Vec<AllowedHost>);

impl FromIterator<AllowedHost> for AllowedHosts {
    fn from_iter<I: IntoIterator<Item = AllowedHost>>(values: I) -> Self {
        Self(values.into_iter().collect())
    }
}

impl AllowedHosts {
    /// Whether `--allow-host` was not given.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether any entry has the host of `url`, whatever its port and path.
    pub fn names_host(&self, url: &Url) -> bool {
        self.0.iter().any(|allowed| url.host_str() == Some(allowed.host.as_str()))
    }

    /// Whether any entry covers the host, port and path of `url`.
    pub(crate) fn contains(&self, url: &Url) -> bool {
        self.0.iter().any(|allowed| allowed.contains(url, SourcePath::from_url(url).as_ref()))
    }

    /// Like [`Self::contains`], for a URL that git will read.
    fn contains_repository(&self, url: &Url) -> bool {
        self.0.iter().any(|allowed| allowed.contains_repository(url))
    }
}

/// Decides the [`AccessLevel`] of each request, from who chose its URL and where the download goes.
///
/// Without these rules, a third-party module or registry could use this machine's logins and
/// network to get private files into a mirror (promise 6). A command creates the rules for its HTTP
/// client, whose clones share them. The purpose and the allowed hosts are fixed; the servers that
/// the user names are recorded during the run.
#[derive(Debug, Default)]
pub struct AccessRules {
    purpose: DownloadPurpose,
    allowed: AllowedHosts,
    /// The servers for which the user has a token, as `HOST` for the default port or `HOST:PORT`.
    hosts_with_token: BTreeSet<String>,
    /// The servers that the user has named, as `SCHEME://HOST[:PORT]`. The scheme matters: without
    /// TLS, a name may lead to another server than the user meant, and using ssh on a host does not
    /// imply trust in its web server.
    user_origins: Mutex<BTreeSet<String>>,
    /// The registries that third-party modules need, as `SCHEME://HOST[:PORT]`.
    third_party_registries: Mutex<BTreeSet<String>>,
}

impl AccessRules {
    /// Creates rules that know of no tokens and no named servers yet.
    pub fn new(purpose: DownloadPurpose, allowed: AllowedHosts) -> Self {
        Self { purpose, allowed, ..Self::default() }
    }

    /// The same rules for a user who has tokens for these servers.
    #[must_use]
    pub fn with_tokens(self, servers: impl IntoIterator<Item = Url>) -> Self {
        Self {
            hosts_with_token: servers.into_iter().filter_map(|url| host_and_port(&url)).collect(),
            ..self
        }
    }

    /// Whether the downloads under these rules stay on this machine or go into a mirror.
    pub fn purpose(&self) -> DownloadPurpose {
        self.purpose
    }

    /// Remembers a URL as chosen by the user.
    pub fn add_user_origin(&self, url: &Url) {
        self.user_origins.lock().extend(origin(url));

        let mut encrypted = url.clone();
        if url.scheme() == "http" && encrypted.set_scheme("https").is_ok() {
            self.user_origins.lock().extend(origin(&encrypted));
        }
    }

    /// Remembers that a third-party module needs the registry at `url`.
    pub fn add_third_party_registry(&self, url: &Url) {
        self.third_party_registries.lock().extend(origin(url));
    }

    /// Who chose the registry at `url`. A registry that the user has not named counts as
    /// third-party if the files go into a mirror, or if a third-party module needs it.
    pub fn registry_specified_by(&self, url: &Url) -> SpecifiedBy {
        let is_third_party = self.purpose != DownloadPurpose::LocalUse
            || contains_origin(&self.third_party_registries, url);
        if is_third_party && !self.is_user_origin(url) {
            SpecifiedBy::ThirdParty
        } else {
            SpecifiedBy::User
        }
    }

    /// The access level of a request for `url`, by the table in the module's documentation.
    pub(crate) fn access(&self, specified_by: SpecifiedBy, url: &Url) -> AccessLevel {
        let is_trusted = self.purpose != DownloadPurpose::MirrorOnRequest
            && (specified_by == SpecifiedBy::User || self.has_token(url));
        if is_trusted || self.allowed.contains(url) {
            return AccessLevel::Full;
        }

        let is_local_use = self.purpose == DownloadPurpose::LocalUse;
        match (is_local_use, self.is_user_origin(url)) {
            (true, true) => AccessLevel::Full,
            (true, false) => AccessLevel::HostCredentials,
            (false, true) => AccessLevel::PrivateNetwork,
            (false, false) => AccessLevel::PublicNetwork,
        }
    }

    /// Whether git gets the user's settings and credentials for the repository at `url`. A token
    /// for its host does not count: many organisations share a git server.
    pub(crate) fn allows_git_credentials(&self, specified_by: SpecifiedBy, url: &Url) -> bool {
        match self.purpose {
            DownloadPurpose::LocalUse => true,
            DownloadPurpose::Mirror => {
                specified_by == SpecifiedBy::User || self.allowed.contains_repository(url)
            }
            DownloadPurpose::MirrorOnRequest => self.allowed.contains_repository(url),
        }
    }

    /// The access level of a request for the bucket at `url`. It is stricter than for other URLs:
    /// naming a server does not grant the user's cloud credentials to every bucket on it.
    pub fn access_to_bucket(&self, specified_by: SpecifiedBy, url: &Url) -> AccessLevel {
        let max_access = match self.purpose {
            _ if specified_by == SpecifiedBy::User || self.allowed.contains(url) => {
                AccessLevel::Full
            }
            DownloadPurpose::LocalUse => AccessLevel::HostCredentials,
            DownloadPurpose::Mirror | DownloadPurpose::MirrorOnRequest => {
                AccessLevel::PrivateNetwork
            }
        };

        self.access(specified_by, url).min(max_access)
    }

    /// The access level of a request whose response goes to another server, as with the token
    /// server of an OCI registry. `receiver` is the level of that other server.
    pub(crate) fn access_on_behalf_of(&self, receiver: AccessLevel, url: &Url) -> AccessLevel {
        match (receiver == AccessLevel::Full, self.allowed.contains(url)) {
            (true, true) => AccessLevel::Full,
            (true, false) => {
                self.access(SpecifiedBy::ThirdParty, url).min(AccessLevel::PrivateNetwork)
            }
            (false, true) => AccessLevel::PrivateNetwork,
            (false, false) => AccessLevel::PublicNetwork,
        }
    }

    /// Whether to send the registry at `url` its token.
    pub(crate) fn allows_token(&self, url: &Url) -> bool {
        self.purpose != DownloadPurpose::MirrorOnRequest || self.allowed.contains(url)
    }

    fn has_token(&self, url: &Url) -> bool {
        url.scheme() == "https"
            && host_and_port(url).is_some_and(|host| self.hosts_with_token.contains(&host))
    }

    pub(super) fn is_user_origin(&self, url: &Url) -> bool {
        contains_origin(&self.user_origins, url)
    }
}

fn contains_origin(origins: &Mutex<BTreeSet<String>>, url: &Url) -> bool {
    let origins = origins.lock();
    origin(url).is_some_and(|origin| origins.contains(&origin))
}

fn origin(url: &Url) -> Option<String> {
    Some(format!("{}://{}", url.scheme(), host_and_port(url)?))
}

/// `HOST:PORT`, or `HOST` for the default port.
pub fn host_and_port(url: &Url) -> Option<String> {
    let host = url.host_str()?;
    Some(match url.port() {
        Some(port) => format!("{host}:{port}"),
        None => host.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allowed(text: &str) -> AllowedHost {
        text.parse().unwrap()
    }

    #[test]
    fn allowed_repository_has_all_names_of_its_host() {
        for (entry, url, expected) in [
            ("dev.azure.com/acme", "https://acme.visualstudio.com/infra/_git/vpc", true),
            ("acme.visualstudio.com", "ssh://git@ssh.dev.azure.com/v3/acme/infra/vpc", true),
            ("acme.visualstudio.com", "https://dev.azure.com/other/infra/_git/vpc", false),
            ("dev.azure.com/acme", "https://other.visualstudio.com/acme/_git/vpc", false),
            ("github.com/acme", "ssh://git@ssh.github.com:443/acme/vpc", true),
            ("github.com:22/acme", "ssh://git@ssh.github.com:443/acme/vpc", false),
            ("localhost", "file:///srv/vpc", false),
        ] {
            let is_allowed = allowed(entry).contains_repository(&url.parse().unwrap());
            assert_eq!(is_allowed, expected, "{entry} {url}");
        }
    }

    #[test]
    fn allowed_host_can_be_limited_to_a_port_and_a_path() {
        for (text, url, expected) in [
            ("Git.Corp", "ssh://git@GIT.corp:2222/a/b", true),
            ("git.corp:443", "https://git.corp/a", true),
            ("git.corp:080", "https://git.corp/a", false),
            ("[::1]:443", "https://[::1]/a", true),
            ("git.corp/acme", "https://git.corp/ACME/net.git", true),
            ("git.corp/acme/", "ssh://git@git.corp/acme/net.git", true),
            ("git.corp/acme/net", "https://git.corp/acme/net.git", true),
            (
                "git.corp:8443/acme/My Project",
                "https://git.corp:8443/acme/My%20Project/_git/a",
                true,
            ),
            ("git.corp/acme", "https://git.corp/acme-secret/net.git", false),
            ("git.corp/acme", "https://git.corp/acme/../other/net.git", false),
            ("git.corp/acme", "https://git.corp/acme/..%2Fother/net.zip", false),
            ("git.corp/acme", "https://git.corp/acme.git/net.zip", false),
            ("git.corp/acme", "https://git.corp/acme/a;/net.zip", false),
            ("git.corp", "https://git.corp/acme/a;/net.zip", true),
            ("git.corp/acme", "https://git.corp/", false),
        ] {
            let hosts = AllowedHosts::from_iter([allowed(text)]);
            assert_eq!(hosts.contains(&url.parse().unwrap()), expected, "{text} {url}");
        }

        for text in ["", "https://git.corp", "git@git.corp", "git.corp?x", "git.corp:x"] {
            assert!(text.parse::<AllowedHost>().is_err(), "{text}");
        }
    }

    #[test]
    fn access_level_depends_on_who_specified_the_url() {
        use AccessLevel::{Full, HostCredentials, PrivateNetwork, PublicNetwork};
        for (specified_by, url, own, published) in [
            (SpecifiedBy::User, "https://a.corp/", Full, Full),
            (SpecifiedBy::ThirdParty, "https://a.corp/", HostCredentials, PublicNetwork),
            (SpecifiedBy::ThirdParty, "https://own.corp/", Full, PrivateNetwork),
            (SpecifiedBy::ThirdParty, "https://own.corp:8443/", HostCredentials, PublicNetwork),
            (SpecifiedBy::ThirdParty, "http://own.corp/", HostCredentials, PublicNetwork),
            (SpecifiedBy::ThirdParty, "ssh://own.corp/", HostCredentials, PublicNetwork),
            (SpecifiedBy::ThirdParty, "ssh://git@ssh.corp/", Full, PrivateNetwork),
            (SpecifiedBy::ThirdParty, "https://ssh.corp/", HostCredentials, PublicNetwork),
            (SpecifiedBy::ThirdParty, "https://sub.own.corp/", HostCredentials, PublicNetwork),
            (SpecifiedBy::ThirdParty, "ssh://git@git.corp:22/", Full, Full),
            (SpecifiedBy::ThirdParty, "https://forge.corp:8443/", Full, Full),
            (SpecifiedBy::ThirdParty, "https://forge.corp/", HostCredentials, PublicNetwork),
            (SpecifiedBy::ThirdParty, "https://web.corp/", Full, Full),
            (SpecifiedBy::ThirdParty, "http://web.corp/", HostCredentials, PublicNetwork),
        ] {
            for (purpose, expected) in
                [(DownloadPurpose::LocalUse, own), (DownloadPurpose::Mirror, published)]
            {
                let allowed = ["git.corp", "forge.corp:8443", "web.corp:443"].map(allowed);
                let rules = AccessRules::new(purpose, allowed.into_iter().collect());
                rules.add_user_origin(&"https://own.corp/x".parse().unwrap());
                rules.add_user_origin(&"ssh://git@ssh.corp/x".parse().unwrap());

                assert_eq!(
                    rules.access(specified_by, &url.parse().unwrap()),
                    expected,
                    "{specified_by:?} {url}"
                );
            }
        }
    }

    #[test]
    fn registries_needed_only_by_third_party_modules_are_third_party() {
        let rules = AccessRules::new(DownloadPurpose::LocalUse, AllowedHosts::default());
        let [own, both, others] = ["own", "both", "others"]
            .map(|host| format!("https://{host}.corp/").parse::<Url>().unwrap());
        for url in [&both, &others] {
            rules.add_third_party_registry(url);
        }
        rules.add_user_origin(&both);

        for (url, specified_by) in
            [(own, SpecifiedBy::User), (both, SpecifiedBy::User), (others, SpecifiedBy::ThirdParty)]
        {
            assert_eq!(rules.registry_specified_by(&url), specified_by, "{url}");
        }
    }

    #[test]
    fn urls_in_a_mirror_never_count_as_user_specified() {
        let rules = AccessRules::new(
            DownloadPurpose::MirrorOnRequest,
            AllowedHosts::from_iter([allowed("git.corp")]),
        );
        rules.add_user_origin(&"https://own.corp/".parse().unwrap());

        for (url, access, allows_token) in [
            ("https://a.corp/", AccessLevel::PublicNetwork, false),
            ("https://own.corp/", AccessLevel::PrivateNetwork, false),
            ("https://git.corp/", AccessLevel::Full, true),
        ] {
            let url = url.parse().unwrap();
            assert_eq!(rules.access(SpecifiedBy::User, &url), access, "{url}");
            assert_eq!(rules.access(SpecifiedBy::ThirdParty, &url), access, "{url}");
            assert_eq!(rules.allows_token(&url), allows_token, "{url}");
        }
    }

    #[test]
    fn a_token_allows_no_other_web_server_of_its_host_and_no_bucket() {
        let server: Url = "https://forge.corp/".parse().unwrap();
        let rules = |purpose| {
            AccessRules::new(purpose, AllowedHosts::default()).with_tokens([server.clone()])
        };

        for (url, access) in [
            ("https://forge.corp/a.zip", AccessLevel::Full),
            ("https://forge.corp:8443/", AccessLevel::PublicNetwork),
            ("http://forge.corp/", AccessLevel::PublicNetwork),
            ("git://forge.corp/", AccessLevel::PublicNetwork),
        ] {
            let url = url.parse().unwrap();
            assert_eq!(
                rules(DownloadPurpose::Mirror).access(SpecifiedBy::ThirdParty, &url),
                access,
                "{url}"
            );
            assert_eq!(
                rules(DownloadPurpose::MirrorOnRequest).access(SpecifiedBy::ThirdParty, &url),
                AccessLevel::PublicNetwork
            );
        }

        let access =
            rules(DownloadPurpose::Mirror).access_to_bucket(SpecifiedBy::ThirdParty, &server);
        assert_eq!(access, AccessLevel::PrivateNetwork);
    }

    #[test]
    fn server_cannot_have_the_client_certificate_sent_to_another_server() {
        use AccessLevel::{Full, HostCredentials, PrivateNetwork, PublicNetwork};
        let rules = AccessRules::new(
            DownloadPurpose::LocalUse,
            AllowedHosts::from_iter([allowed("allowed.corp")]),
        );
        rules.add_user_origin(&"https://own.corp".parse().unwrap());

        for (url, for_user, for_third_party) in [
            ("https://own.corp", PrivateNetwork, PublicNetwork),
            ("https://a.corp", PrivateNetwork, PublicNetwork),
            ("https://allowed.corp", Full, PrivateNetwork),
        ] {
            let access = |receiver| rules.access_on_behalf_of(receiver, &url.parse().unwrap());
            assert_eq!(
                [access(Full), access(HostCredentials)],
                [for_user, for_third_party],
                "{url}"
            );
        }
    }

    #[test]
    fn naming_a_server_does_not_allow_its_buckets() {
        let rules = AccessRules::new(
            DownloadPurpose::LocalUse,
            AllowedHosts::from_iter([allowed("allowed.corp")]),
        );

        for (url, access) in [
            ("https://own.corp", AccessLevel::HostCredentials),
            ("https://allowed.corp", AccessLevel::Full),
        ] {
            let url = url.parse().unwrap();
            rules.add_user_origin(&url);
            assert_eq!(rules.access_to_bucket(SpecifiedBy::ThirdParty, &url), access, "{url}");
        }
    }
}
