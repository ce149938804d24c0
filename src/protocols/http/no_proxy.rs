//! The hosts to reach without a proxy, according to `NO_PROXY` as the tools read it.

use std::net::IpAddr;

use ipnet::IpNet;
use url::{Host, Url};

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
