//! Compares origins, which decide where a token may be sent, and checks redirects. An origin on this
//! machine needs neither TLS nor a proxy.

use url::{Host, Url};

use provender_foundation::secret::RedactedUrl;

use crate::http::error::HttpError;

/// Whether both URLs have exactly the same scheme, host and port.
pub(crate) fn is_same_origin(one: &Url, other: &Url) -> bool {
    one.origin() == other.origin()
}

/// The address `to`, with https if the server at `from` refers to itself with `http://`, as servers
/// behind a load balancer do. `to` may be relative, and may start with a getter such as `git::`.
pub fn upgrade_reference(from: &Url, to: &str) -> String {
    let Some((getter, rest)) = to.split_once("http://") else { return to.to_owned() };
    let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    let authority = authority.strip_suffix(":80").unwrap_or(authority);

    let is_at_start = getter.trim_end_matches("::").chars().all(|c| c.is_ascii_alphanumeric());
    let upgraded = Url::parse(&format!("https://{authority}"));

    // The parser ends the host at a backslash, but git does not.
    let is_own = |upgraded: Url| upgraded.path() == "/" && is_same_origin(from, &upgraded);
    if is_at_start && upgraded.is_ok_and(is_own) {
        return format!("{getter}https://{authority}{path}");
    }
    to.to_owned()
}

/// Whether the server at `from` may refer to `to`. From https, it may only lead to plain http on
/// another port of its own host; that logs a warning, and gets no token. Elsewhere, anyone on the
/// network could replace a package (promises 3 and 4).
pub fn is_safe_reference(from: &Url, to: &Url) -> bool {
    if from.scheme() != "https" || to.scheme() == "https" {
        return true;
    }
    if to.scheme() != "http" || to.host() != from.host() {
        return false;
    }
    let Some(host) = to.host_str() else {
        return false;
    };

    tracing::warn!("`{host}` refers to itself with `http://`, so the connection is not encrypted");
    true
}

/// Checks that `url` uses http or https.
pub(crate) fn check_scheme(url: &Url) -> Result<(), HttpError> {
    match url.scheme() {
        "http" | "https" => Ok(()),
        _ => Err(HttpError::UnsupportedScheme { url: RedactedUrl::new(url) }),
    }
}

/// Resolves the `Location` of a response relative to `base`.
pub(crate) fn redirect_target(base: &Url, location: &[u8]) -> Result<Url, HttpError> {
    // A server that redirects a request to the same URL with `http://` has the file only there.
    let resolve = |text| match base.join(&upgrade_reference(base, text)) {
        Ok(upgraded) if upgraded != *base => Some(upgraded),
        Ok(_) | Err(_) => base.join(text).ok(),
    };
    let Some(target) = std::str::from_utf8(location).ok().and_then(resolve) else {
        return Err(HttpError::BadRedirect { from: RedactedUrl::new(base) });
    };

    if matches!(target.scheme(), "http" | "https") && is_safe_reference(base, &target) {
        return Ok(target);
    }
    Err(HttpError::InsecureRedirect { from: RedactedUrl::new(base), to: RedactedUrl::new(&target) })
}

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

    fn url(text: &str) -> Url {
        text.parse().unwrap()
    }

    #[test]
    fn origins_differ_by_scheme_host_and_port() {
        let base = url("https://example.com/a");
        for (other, same) in [
            ("https://example.com:443/b?c", true),
            ("https://EXAMPLE.com", true),
            ("https://example.com:8443", false),
            ("http://example.com", false),
            ("https://sub.example.com", false),
            ("https://example.com.evil.test", false),
        ] {
            assert_eq!(is_same_origin(&base, &url(other)), same, "{other}");
        }
    }

    #[test]
    fn only_references_to_the_same_server_are_upgraded() {
        for (from, to, expected) in [
            ("https://h.test/", "http://H.test/a?b", "https://H.test/a?b"),
            ("https://h.test/", "git::http://h.test:80/a", "git::https://h.test/a"),
            ("https://h.test:8443/", "http://h.test:8443", "https://h.test:8443"),
            ("https://h.test:8443/", "http://h.test/", "http://h.test/"),
            ("https://h.test/", "http://h.test:8080/", "http://h.test:8080/"),
            ("https://h.test/", "http://other.test/", "http://other.test/"),
            ("https://h.test/", "./a?b=http://h.test/", "./a?b=http://h.test/"),
            ("http://h.test/", "http://h.test/", "http://h.test/"),
        ] {
            assert_eq!(upgrade_reference(&url(from), to), expected);
        }
    }

    #[test]
    fn relative_redirects_resolve_against_the_current_url() {
        let base = url("https://example.com/a/b?q");
        let target = |location: &str| redirect_target(&base, location.as_bytes()).unwrap();
        assert_eq!(target("c"), url("https://example.com/a/c"));
        assert_eq!(target("/c"), url("https://example.com/c"));
        assert_eq!(target("//other.test/c"), url("https://other.test/c"));
    }

    #[test]
    fn redirect_from_https_to_http_must_stay_on_its_host() {
        for (location, is_followed) in [
            ("http://example.com/", true),
            ("http://EXAMPLE.com:8080/", true),
            ("http://files.example.com/", false),
            ("http://127.0.0.1/", false),
        ] {
            let target = redirect_target(&url("https://example.com/"), location.as_bytes());
            assert_eq!(target.is_ok(), is_followed, "{location}");
        }
    }

    #[test]
    fn refuses_redirect_to_other_schemes() {
        for location in ["file:///etc/passwd", "ftp://example.com/", "data:,x"] {
            for base in ["https://example.com/", "http://example.com/"] {
                let error = redirect_target(&url(base), location.as_bytes());
                assert!(matches!(error, Err(HttpError::InsecureRedirect { .. })), "{location}");
            }
        }
    }

    #[test]
    fn refuses_redirect_to_an_invalid_url() {
        for location in [&b"https://"[..], b"http://[", b"\xff"] {
            let error = redirect_target(&url("http://example.com/"), location);
            assert!(matches!(error, Err(HttpError::BadRedirect { .. })), "{location:?}");
        }
    }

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
