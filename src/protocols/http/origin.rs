//! Compares origins, which decide where a token may be sent, and checks redirects.

use url::Url;

use provender_foundation::secret::RedactedUrl;

use crate::http::error::HttpError;

/// Whether both URLs have exactly the same scheme, host and port.
pub(crate) fn is_same_origin(one: &Url, other: &Url) -> bool {
    one.origin() == other.origin()
}

/// Whether the server at `from` may refer to `to`. From https, it may only lead to plain http on
/// its own host, as servers behind a load balancer do; that logs a warning. Elsewhere, anyone on
/// the network could replace a package or read a token (promises 3 to 5).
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
    let target = std::str::from_utf8(location).ok().and_then(|text| base.join(text).ok());
    let Some(target) = target else {
        return Err(HttpError::BadRedirect { from: RedactedUrl::new(base) });
    };

    if matches!(target.scheme(), "http" | "https") && is_safe_reference(base, &target) {
        return Ok(target);
    }
    Err(HttpError::InsecureRedirect { from: RedactedUrl::new(base), to: RedactedUrl::new(&target) })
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
}
