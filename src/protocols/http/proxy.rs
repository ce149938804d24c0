//! Chooses the proxy for a request as Go does, from `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`.

use std::fmt;
use std::net::IpAddr;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use ipnet::IpNet;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use url::{Host, Url};

use provender_foundation::address::{escape_component, unescape};
use provender_foundation::secret::Secret;

use crate::http::access::host_and_port;
use crate::http::basic_auth::{has_userinfo, url_secrets};
use crate::http::challenge::{Challenges, Scheme};
use crate::http::origin::is_loopback;

/// Limits for a proxy's response to `CONNECT`.
const MAX_HEAD_SIZE: u64 = 32 << 10;
const MAX_HEADERS: usize = 100;

/// The proxies by the scheme of a request. The default is none.
#[derive(Debug, Clone, Default)]
pub struct Proxies {
    pub https: Option<ProxyUrl>,
    pub http: Option<ProxyUrl>,
    pub no_proxy: NoProxy,
}

impl Proxies {
    pub(crate) fn for_url(&self, url: &Url) -> Option<&ProxyUrl> {
        if is_loopback(url) || self.no_proxy.matches(url) {
            return None;
        }

        if url.scheme() == "https" { self.https.as_ref() } else { self.http.as_ref() }
    }
}

/// The URL of a proxy with its login, in the form that the HTTP library reads. Displays as its
/// host and port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProxyUrl {
    url: Secret,
    /// The name of the environment variable that configures this proxy, for hints.
    pub(crate) variable: String,
}

impl ProxyUrl {
    /// Parses `[SCHEME://][USER[:PASSWORD]@]HOST[:PORT]`. The login ends at the last `@`, so its
    /// characters need no escapes. `text` is the value of `variable`.
    pub fn parse(variable: &str, text: &str) -> Option<Self> {
        let text = text.trim();
        let split = text.split_once("://").filter(|(scheme, _)| !scheme.contains([':', '@']));
        let (scheme, rest) = split.unwrap_or(("http", text));
        let scheme = match scheme.to_ascii_lowercase().as_str() {
            "https" => "https",
            // Go always lets the proxy resolve names.
            "socks5" | "socks5h" => "socks5h",
            "socks4" => "socks4",
            "socks4a" => "socks4a",
            _ => "http",
        };

        let (userinfo, server) = match rest.rsplit_once('@') {
            Some((userinfo, server)) => {
                let (user, password) = userinfo.split_once(':').unwrap_or((userinfo, ""));
                (format!("{}:{}@", escape_userinfo(user), escape_userinfo(password)), server)
            }
            None => (String::new(), rest),
        };

        let url = Url::parse(&format!("{scheme}://{userinfo}{server}")).ok()?;
        url.has_host().then(|| Self { url: Secret::new(url), variable: variable.to_owned() })
    }

    /// The hint for a 407 response in which this proxy has offered `challenges`.
    pub(crate) fn login_hint(&self, challenges: &Challenges) -> String {
        let variable = &self.variable;

        if !challenges.allow(Scheme::Basic) {
            format!(
                "the proxy `{self}` asks for a kind of login that `terraform` and `tofu` cannot give either; set `{variable}` to a local proxy that logs in for you"
            )
        } else if self.url().as_ref().is_some_and(has_userinfo) {
            format!(
                "the proxy `{self}` refuses the user name and password from `{variable}`; correct them there"
            )
        } else {
            format!("the proxy needs a user name and password: add them to its URL in `{variable}`")
        }
    }

    /// Asks the proxy for a tunnel to the host of `target`, and returns its status and challenges.
    /// The HTTP library only says that a tunnel has failed. `None` for other proxies than plain
    /// http ones.
    pub(crate) async fn probe_tunnel(&self, target: &Url) -> Option<(u16, Challenges)> {
        let proxy = self.url().filter(|url| url.scheme() == "http")?;
        let authority =
            |url: &Url| Some(format!("{}:{}", url.host_str()?, url.port_or_known_default()?));

        let host = authority(target)?;
        let mut lines = vec![format!("CONNECT {host} HTTP/1.1"), format!("Host: {host}")];
        if has_userinfo(&proxy) {
            let login = unescape(&format!(
                "{}:{}",
                proxy.username(),
                proxy.password().unwrap_or_default()
            ))?;
            lines.push(format!("Proxy-Authorization: Basic {}", BASE64_STANDARD.encode(login)));
        }

        let mut stream = TcpStream::connect(authority(&proxy)?).await.ok()?;
        stream.write_all((lines.join("\r\n") + "\r\n\r\n").as_bytes()).await.ok()?;

        read_head(stream).await
    }

    /// The password and the encoded login, which an error response may repeat (promise 5).
    pub(crate) fn secrets(&self) -> Vec<Secret> {
        self.url().as_ref().map(url_secrets).unwrap_or_default()
    }

    fn url(&self) -> Option<Url> {
        Url::parse(self.url.expose()).ok()
    }

    pub(crate) fn to_proxy(&self) -> reqwest::Result<reqwest::Proxy> {
        reqwest::Proxy::all(self.url.expose())
    }
}

impl fmt::Display for ProxyUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.url().as_ref().and_then(host_and_port).unwrap_or_default())
    }
}

async fn read_head(stream: TcpStream) -> Option<(u16, Challenges)> {
    let mut reader = BufReader::new(stream.take(MAX_HEAD_SIZE));
    let mut head = Vec::new();
    while reader.read_until(b'\n', &mut head).await.ok()? > "\r\n".len() {}

    let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut response = httparse::Response::new(&mut headers);
    response.parse(&head).ok()?;

    let headers = response.headers.iter();
    let offers = headers.filter(|header| header.name.eq_ignore_ascii_case("proxy-authenticate"));
    Some((response.code?, Challenges::parse(offers.map(|header| header.value))))
}

/// Escapes all special characters, and keeps the escapes that `text` already has.
fn escape_userinfo(text: &str) -> String {
    escape_component(&unescape(text).unwrap_or_else(|| text.into()))
}

/// The value of `NO_PROXY`. Invalid entries are ignored.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct NoProxy(Vec<NoProxyEntry>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct NoProxyEntry {
    host: HostPattern,
    /// `None` means every port.
    port: Option<u16>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum HostPattern {
    Any,
    /// `example.com`: the host and its subdomains.
    Domain(String),
    /// `.example.com` and `*.example.com`: only subdomains. Stored with the leading dot.
    Subdomains(String),
    /// A single address, or a network if the prefix is shorter than the address.
    Network(IpNet),
}

impl NoProxy {
    /// Parses a comma-separated list.
    pub fn parse(text: &str) -> Self {
        let entries = text.split(',').map(str::trim);
        Self(entries.filter_map(parse_entry).collect())
    }

    /// Whether to reach the host of `url` without a proxy.
    pub(crate) fn matches(&self, url: &Url) -> bool {
        let Some(host) = url.host() else {
            return false;
        };

        let port = url.port_or_known_default();
        self.0
            .iter()
            .filter(|entry| entry.port.is_none() || entry.port == port)
            .any(|entry| entry.host.matches(&host))
    }
}

fn parse_entry(text: &str) -> Option<NoProxyEntry> {
    if let Some(host) = parse_network(text) {
        return Some(NoProxyEntry { host, port: None });
    }

    let (host, port) = match text.rsplit_once(':') {
        Some((host, "")) => (host, None),
        Some((host, port)) => (host, Some(port.parse().ok()?)),
        None => (text, None),
    };
    let host = match parse_network(host) {
        Some(host) => host,
        None => parse_domain(host)?,
    };

    Some(NoProxyEntry { host, port })
}

fn parse_network(text: &str) -> Option<HostPattern> {
    let (text, bits) = match text.split_once('/') {
        Some((text, bits)) => (text, Some(bits.parse::<u8>().ok()?)),
        None => (text, None),
    };

    let text = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(text);
    let address: IpAddr = text.parse().ok()?;
    let network = bits.map_or(Ok(address.into()), |bits| IpNet::new(address, bits));
    network.ok().map(HostPattern::Network)
}

fn parse_domain(text: &str) -> Option<HostPattern> {
    let text = idna::domain_to_ascii(text).unwrap_or_else(|_| text.to_ascii_lowercase());
    match text.strip_prefix('*').unwrap_or(&text) {
        "" => text.starts_with('*').then_some(HostPattern::Any),
        suffix if suffix.starts_with('.') => Some(HostPattern::Subdomains(suffix.to_owned())),
        _ if text.starts_with('*') => None,
        domain => Some(HostPattern::Domain(domain.to_owned())),
    }
}

impl HostPattern {
    fn matches(&self, host: &Host<&str>) -> bool {
        match (self, host) {
            (Self::Any, _) => true,
            (Self::Domain(domain), Host::Domain(host)) => {
                let rest = host.strip_suffix(domain.as_str());
                rest.is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
            }
            (Self::Subdomains(domain), Host::Domain(host)) => host.ends_with(domain.as_str()),
            (Self::Network(network), Host::Ipv4(host)) => network.contains(&IpAddr::V4(*host)),
            (Self::Network(network), Host::Ipv6(host)) => network.contains(&IpAddr::V6(*host)),
            (Self::Domain(_) | Self::Subdomains(_), Host::Ipv4(_) | Host::Ipv6(_))
            | (Self::Network(..), Host::Domain(_)) => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_of_a_proxy_url_is_read() {
        for (text, expected) in [
            ("proxy.corp:3128", Some("http://proxy.corp:3128/")),
            (" HTTP://proxy.corp/\n", Some("http://proxy.corp/")),
            ("https://[fd00::1]:8443", Some("https://[fd00::1]:8443/")),
            ("tcp://proxy.corp:8080", Some("http://proxy.corp:8080/")),
            ("socks5://u:p@proxy.corp", Some("socks5h://u:p@proxy.corp")),
            ("jo:p@ss!w$rd@h:1", Some("http://jo:p%40ss%21w%24rd@h:1/")),
            ("http://CORP%5Cjo:a%2Fb+c@h", Some("http://CORP%5Cjo:a%2Fb%2Bc@h/")),
            ("jo:a://b#? 100%@h", Some("http://jo:a%3A%2F%2Fb%23%3F%20100%25@h/")),
            ("http://[bad", None),
            ("socks5://", None),
        ] {
            let parsed = ProxyUrl::parse("HTTPS_PROXY", text);
            assert_eq!(parsed.as_ref().map(|proxy| proxy.url.expose()), expected, "{text}");
        }
    }

    #[test]
    fn proxy_is_chosen_by_scheme_and_never_for_loopback() {
        let https = ProxyUrl::parse("HTTPS_PROXY", "proxy.corp");
        let no_proxy = NoProxy::parse(".inner.corp");
        let proxies = Proxies { https, http: None, no_proxy };

        for (url, has_proxy) in [
            ("https://example.com/", true),
            ("https://inner.corp/", true),
            ("http://example.com/", false),
            ("https://a.inner.corp/", false),
            ("https://localhost:8080/", false),
            ("https://127.0.0.1/", false),
            ("https://[::1]/", false),
        ] {
            assert_eq!(proxies.for_url(&url.parse().unwrap()).is_some(), has_proxy, "{url}");
        }
    }

    #[test]
    fn hosts_match_as_in_the_tools() {
        for (list, url, expected) in [
            ("example.com", "https://example.com/", true),
            ("Example.com", "https://a.example.com/", true),
            ("example.com", "https://notexample.com/", false),
            (".example.com", "https://a.example.com/", true),
            (".example.com", "https://example.com/", false),
            ("*.example.com", "https://a.b.example.com/", true),
            ("*.example.com", "https://example.com/", false),
            ("a.example, *", "https://example.com/", true),
            ("*x.example", "https://xx.example/", false),
            ("example.com:8443", "https://example.com:8443/", true),
            ("example.com:8443", "https://example.com/", false),
            ("example.com:443", "https://example.com/", true),
            ("example.com:x", "https://example.com/", false),
            (".bücher.example", "https://a.xn--bcher-kva.example/", true),
            ("10.1.2.3", "http://10.1.2.3/", true),
            ("10.0.0.0/8", "http://10.1.2.3/", true),
            ("10.0.0.0/8", "http://11.1.2.3/", false),
            ("0.0.0.0/0", "http://11.1.2.3/", true),
            ("10.0.0.0/33", "http://10.1.2.3/", false),
            ("10.1.2.3:8080", "http://10.1.2.3:8080/", true),
            ("fd00::/8", "http://[fd12::1]/", true),
            ("[fd12::1]:80", "http://[fd12::1]/", true),
            ("", "https://example.com/", false),
            (" , ", "https://example.com/", false),
        ] {
            let actual = NoProxy::parse(list).matches(&url.parse().unwrap());
            assert_eq!(actual, expected, "`{list}` and `{url}`");
        }
    }
}
