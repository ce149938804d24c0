//! Recognises URLs on this machine, which need neither TLS nor a proxy.

use url::{Host, Url};

/// Whether data sent to `url` stays secret: it uses https or leads to this machine.
pub fn is_https_or_loopback(url: &Url) -> bool {
    url.scheme() == "https" || is_loopback(url)
}

/// Whether the host of `url` is a loopback address or exactly `localhost`. Unlike the check for
/// private networks, this does not count `*.localhost`, which may resolve to another machine.
pub fn is_loopback(url: &Url) -> bool {
    match url.host() {
        Some(Host::Domain(name)) => name == "localhost",
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_https_and_loopback_urls_are_secure() {
        for (text, expected) in [
            ("https://example.com", true),
            ("http://example.com", false),
            ("http://localhost:1", true),
            ("http://127.9.9.9", true),
            ("http://[::1]:80", true),
            ("http://localhost.example.com", false),
            ("http://10.0.0.1", false),
        ] {
            assert_eq!(is_https_or_loopback(&text.parse().unwrap()), expected, "{text}");
        }
    }
}
