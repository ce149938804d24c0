//! Decides which credentials and networks a request may use, depending on who chose the URL.
//!
//! This machine has credentials, a client certificate, and access to a private network. Whoever
//! writes a registry response, a redirect or a module could abuse them through a URL, because
//! `mirror` publishes what it downloads.
//!
//! | who chose the URL | for files that stay on this machine | for files that are published |
//! |---|---|---|
//! | the user, on the command line, in the CLI configuration or in their own module | everything | everything |
//! | others, on a host that the user allows with `--allow-host` or has a token for | everything | everything |
//! | others, on a host that the user has also named | everything | the private network, but no login |
//! | others | the login for exactly this host | the public network |
//!
//! A token allows only its own https server. Git has rules of its own, see
//! [`AccessRules::allows_git_credentials`].
//!
//! `verify --mirror --fix` downloads from URLs in the mirror, which an attacker may have written.
//! So it never treats a URL as chosen by the user, and a token does not allow its host.
//!
//! It does not matter whether a login was needed for the document that contains a URL, because
//! anyone may be able to get one.

use std::collections::BTreeSet;
use std::str::FromStr;

use parking_lot::Mutex;
use url::Url;

use crate::address::unescape;

/// What a request may use. Each value includes the ones before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    Public,
    /// Private networks, too.
    Network,
    /// The login for exactly this host and port, too.
    HostLogin,
    /// All logins, and the client certificate.
    Everything,
}

/// Who chose a URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum SpecifiedBy {
    #[default]
    User,
    /// A registry, a server, or a module from someone else.
    Others,
}

/// What happens to the downloaded files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Purpose {
    /// They stay on this machine.
    #[default]
    Own,
    /// They are published (`mirror`).
    Published,
    /// They are published, and the URLs come from the mirror itself (`verify --fix`).
    Mended,
}

/// A value of `--allow-host`: `HOST[:PORT][/PATH]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AllowedHost {
    host: String,
    /// `None` for all ports.
    port: Option<u16>,
    /// Empty for the whole server.
    path: Vec<String>,
}

impl FromStr for AllowedHost {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = |scheme| {
            let url = Url::parse(&format!("{scheme}://{text}")).ok()?;
            let is_plain = !text.contains(['?', '#']) && !text.contains("://");
            (is_plain && !url.authority().contains('@')).then_some(url)
        };
        let parsed = || {
            let url = parse("https")?;
            // A URL drops the default port of its scheme.
            let port = url.port().or(parse("http")?.port());
            Some(Self { host: url.host_str()?.to_owned(), port, path: segments(&url)? })
        };
        parsed().ok_or("expected HOST, HOST:PORT or HOST/PATH, e.g. `github.com/acme`")
    }
}

impl AllowedHost {
    fn contains(&self, url: &Url) -> bool {
        let port = url.port_or_known_default().or(url.scheme().contains("ssh").then_some(22));
        url.host_str().is_some_and(|host| host.eq_ignore_ascii_case(&self.host))
            && self.port.is_none_or(|own| Some(own) == port)
            && (self.path.is_empty() || segments(url).is_some_and(|it| it.starts_with(&self.path)))
    }
}

/// The decoded segments of a path in lower case, without `.git`. `None` if a server may take one for `..`.
fn segments(url: &Url) -> Option<Vec<String>> {
    let path = String::from_utf8(unescape(url.path())?).ok()?.to_lowercase();
    let segments = path.split(['/', '\\']).filter(|segment| !segment.is_empty());
    let name = |it: &str| it.strip_suffix(".git").unwrap_or(it).to_owned();
    segments.map(|segment| (!segment.starts_with("..")).then(|| name(segment))).collect()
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
    pub fn contains(&self, url: &Url) -> bool {
        self.0.iter().any(|allowed| allowed.contains(url))
    }
}

#[derive(Debug, Default)]
pub struct AccessRules {
    purpose: Purpose,
    allowed: AllowedHosts,
    /// The servers for which the user has a token, as `HOST` for the default port or `HOST:PORT`.
    with_token: BTreeSet<String>,
    /// The servers that the user has named, with their schemes. Only a certificate proves that a name
    /// still leads to the server that the user meant, and ssh on a host says nothing about its web server.
    named: Mutex<BTreeSet<String>>,
    /// The registries that only modules of others need, in the same form.
    needed_by_others: Mutex<BTreeSet<String>>,
}

impl AccessRules {
    pub fn new(purpose: Purpose, allowed: AllowedHosts) -> Self {
        Self { purpose, allowed, ..Self::default() }
    }

    /// The same rules for a user who has tokens for these servers.
    #[must_use]
    pub fn with_tokens(self, servers: impl IntoIterator<Item = Url>) -> Self {
        Self { with_token: servers.into_iter().filter_map(|url| place(&url)).collect(), ..self }
    }

    pub fn purpose(&self) -> Purpose {
        self.purpose
    }

    /// Remembers a URL as chosen by the user.
    pub fn note_own(&self, url: &Url) {
        add(&self.named, url);
        let mut encrypted = url.clone();
        if url.scheme() == "http" && encrypted.set_scheme("https").is_ok() {
            add(&self.named, &encrypted);
        }
    }

    /// Remembers that a module of others needs the registry at `url`.
    pub fn note_registry_of_others(&self, url: &Url) {
        add(&self.needed_by_others, url);
    }

    /// Who chose the registry at `url`. Unless files are published, this is the user, except if only
    /// modules of others need it.
    pub fn namer_of_registry(&self, url: &Url) -> SpecifiedBy {
        let is_of_others = self.purpose != Purpose::Own || has(&self.needed_by_others, url);
        if is_of_others && !self.is_own(url) { SpecifiedBy::Others } else { SpecifiedBy::User }
    }

    pub fn access(&self, by: SpecifiedBy, url: &Url) -> Access {
        match (by, self.purpose) {
            (_, _) if self.allowed.contains(url) => Access::Everything,
            (_, Purpose::Own | Purpose::Published) if self.has_token(url) => Access::Everything,
            (SpecifiedBy::User, Purpose::Own | Purpose::Published) => Access::Everything,
            (_, Purpose::Own) if self.is_own(url) => Access::Everything,
            (_, Purpose::Own) => Access::HostLogin,
            (_, Purpose::Published | Purpose::Mended) if self.is_own(url) => Access::Network,
            (_, Purpose::Published | Purpose::Mended) => Access::Public,
        }
    }

    /// Whether git gets the user's settings and credentials for the repository at `url`. A token for
    /// its host does not count: many organisations share a git server.
    pub fn allows_git_credentials(&self, by: SpecifiedBy, url: &Url) -> bool {
        match self.purpose {
            Purpose::Own => true,
            Purpose::Published => by == SpecifiedBy::User || self.allowed.contains(url),
            Purpose::Mended => self.allowed.contains(url),
        }
    }

    /// Like [`Self::access`]. The user's cloud credentials are not for every bucket on a server that they name.
    pub fn access_to_bucket(&self, by: SpecifiedBy, url: &Url) -> Access {
        let most = match self.purpose {
            _ if by == SpecifiedBy::User || self.allowed.contains(url) => Access::Everything,
            Purpose::Own => Access::HostLogin,
            Purpose::Published | Purpose::Mended => Access::Network,
        };
        self.access(by, url).min(most)
    }

    /// What a request may use if another server gets the answer, as with the token server of an OCI
    /// registry. `receiver` is what requests to that server may use.
    pub fn access_on_behalf_of(&self, receiver: Access, url: &Url) -> Access {
        match (receiver == Access::Everything, self.allowed.contains(url)) {
            (true, true) => Access::Everything,
            (true, false) => self.access(SpecifiedBy::Others, url).min(Access::Network),
            (false, true) => Access::Network,
            (false, false) => Access::Public,
        }
    }

    /// Whether to send the registry at `url` its token.
    pub fn allows_token(&self, url: &Url) -> bool {
        self.purpose != Purpose::Mended || self.allowed.contains(url)
    }

    fn has_token(&self, url: &Url) -> bool {
        url.scheme() == "https" && place(url).is_some_and(|it| self.with_token.contains(&it))
    }

    fn is_own(&self, url: &Url) -> bool {
        has(&self.named, url)
    }
}

fn add(places: &Mutex<BTreeSet<String>>, url: &Url) {
    places.lock().extend(server(url));
}

fn has(places: &Mutex<BTreeSet<String>>, url: &Url) -> bool {
    let places = places.lock();
    server(url).is_some_and(|it| places.contains(&it))
}

fn server(url: &Url) -> Option<String> {
    Some(format!("{}://{}", url.scheme(), place(url)?))
}

/// `HOST:PORT`, or `HOST` for the default port.
pub fn place(url: &Url) -> Option<String> {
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
            ("git.corp/acme", "https://git.corp/", false),
        ] {
            assert_eq!(allowed(text).contains(&url.parse().unwrap()), expected, "{text} {url}");
        }
        for text in ["", "https://git.corp", "git@git.corp", "git.corp?x", "git.corp:x"] {
            assert!(text.parse::<AllowedHost>().is_err(), "{text}");
        }
    }

    #[test]
    fn who_named_an_address_decides_what_it_may_use() {
        use Access::{Everything, HostLogin, Network, Public};
        for (by, url, own, published) in [
            (SpecifiedBy::User, "https://a.corp/", Everything, Everything),
            (SpecifiedBy::Others, "https://a.corp/", HostLogin, Public),
            (SpecifiedBy::Others, "https://own.corp/", Everything, Network),
            (SpecifiedBy::Others, "https://own.corp:8443/", HostLogin, Public),
            (SpecifiedBy::Others, "http://own.corp/", HostLogin, Public),
            (SpecifiedBy::Others, "ssh://own.corp/", HostLogin, Public),
            (SpecifiedBy::Others, "ssh://git@ssh.corp/", Everything, Network),
            (SpecifiedBy::Others, "https://ssh.corp/", HostLogin, Public),
            (SpecifiedBy::Others, "https://sub.own.corp/", HostLogin, Public),
            (SpecifiedBy::Others, "ssh://git@git.corp:22/", Everything, Everything),
            (SpecifiedBy::Others, "https://forge.corp:8443/", Everything, Everything),
            (SpecifiedBy::Others, "https://forge.corp/", HostLogin, Public),
            (SpecifiedBy::Others, "https://web.corp/", Everything, Everything),
            (SpecifiedBy::Others, "http://web.corp/", HostLogin, Public),
        ] {
            for (purpose, expected) in [(Purpose::Own, own), (Purpose::Published, published)] {
                let allowed = ["git.corp", "forge.corp:8443", "web.corp:443"].map(allowed);
                let rules = AccessRules::new(purpose, allowed.into_iter().collect());
                rules.note_own(&"https://own.corp/x".parse().unwrap());
                rules.note_own(&"ssh://git@ssh.corp/x".parse().unwrap());
                assert_eq!(rules.access(by, &url.parse().unwrap()), expected, "{by:?} {url}");
            }
        }
    }

    #[test]
    fn registries_that_only_modules_of_others_need_are_not_the_users() {
        let rules = AccessRules::new(Purpose::Own, AllowedHosts::default());
        let [own, both, others] = ["own", "both", "others"]
            .map(|host| format!("https://{host}.corp/").parse::<Url>().unwrap());
        for url in [&both, &others] {
            rules.note_registry_of_others(url);
        }
        rules.note_own(&both);
        for (url, by) in
            [(own, SpecifiedBy::User), (both, SpecifiedBy::User), (others, SpecifiedBy::Others)]
        {
            assert_eq!(rules.namer_of_registry(&url), by, "{url}");
        }
    }

    #[test]
    fn addresses_in_a_mirror_are_never_the_users_own() {
        let rules =
            AccessRules::new(Purpose::Mended, AllowedHosts::from_iter([allowed("git.corp")]));
        rules.note_own(&"https://own.corp/".parse().unwrap());
        for (url, access, allows_token) in [
            ("https://a.corp/", Access::Public, false),
            ("https://own.corp/", Access::Network, false),
            ("https://git.corp/", Access::Everything, true),
        ] {
            let url = url.parse().unwrap();
            assert_eq!(rules.access(SpecifiedBy::User, &url), access, "{url}");
            assert_eq!(rules.access(SpecifiedBy::Others, &url), access, "{url}");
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
            ("https://forge.corp/a.zip", Access::Everything),
            ("https://forge.corp:8443/", Access::Public),
            ("http://forge.corp/", Access::Public),
            ("git://forge.corp/", Access::Public),
        ] {
            let url = url.parse().unwrap();
            assert_eq!(
                rules(Purpose::Published).access(SpecifiedBy::Others, &url),
                access,
                "{url}"
            );
            assert_eq!(rules(Purpose::Mended).access(SpecifiedBy::Others, &url), Access::Public);
        }
        let access = rules(Purpose::Published).access_to_bucket(SpecifiedBy::Others, &server);
        assert_eq!(access, Access::Network);
    }

    #[test]
    fn a_server_cannot_have_the_certificate_shown_to_another_one_on_its_behalf() {
        use Access::{Everything, HostLogin, Network, Public};
        let rules =
            AccessRules::new(Purpose::Own, AllowedHosts::from_iter([allowed("allowed.corp")]));
        rules.note_own(&"https://own.corp".parse().unwrap());
        for (url, for_users, for_others) in [
            ("https://own.corp", Network, Public),
            ("https://a.corp", Network, Public),
            ("https://allowed.corp", Everything, Network),
        ] {
            let access = |receiver| rules.access_on_behalf_of(receiver, &url.parse().unwrap());
            assert_eq!([access(Everything), access(HostLogin)], [for_users, for_others], "{url}");
        }
    }

    #[test]
    fn naming_a_server_does_not_allow_its_buckets() {
        let rules =
            AccessRules::new(Purpose::Own, AllowedHosts::from_iter([allowed("allowed.corp")]));
        for (url, access) in
            [("https://own.corp", Access::HostLogin), ("https://allowed.corp", Access::Everything)]
        {
            let url = url.parse().unwrap();
            rules.note_own(&url);
            assert_eq!(rules.access_to_bucket(SpecifiedBy::Others, &url), access, "{url}");
        }
    }
}
