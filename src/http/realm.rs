//! Decides which hosts may receive a token, and which redirects to follow.

use url::Url;

use crate::http::HttpError;
use crate::secret::RedactedUrl;

/// Whether both URLs have exactly the same scheme, host and port.
pub fn is_same(one: &Url, other: &Url) -> bool {
    one.origin() == other.origin()
}

/// Checks that `url` uses http or https.
pub(super) fn check_scheme(url: &Url) -> Result<(), HttpError> {
    match url.scheme() {
        "http" | "https" => Ok(()),
        _ => Err(HttpError::UnsupportedScheme { url: RedactedUrl::of(url) }),
    }
}

/// Resolves the `Location` of a response relative to `base`.
pub(super) fn redirect_target(base: &Url, location: &[u8]) -> Result<Url, HttpError> {
    let target = std::str::from_utf8(location).ok().and_then(|text| base.join(text).ok());
    let Some(target) = target else {
        return Err(HttpError::BadRedirect { from: RedactedUrl::of(base) });
    };
    if target.scheme() == "https" || (target.scheme() == "http" && base.scheme() == "http") {
        return Ok(target);
    }
    Err(HttpError::InsecureRedirect { from: RedactedUrl::of(base), to: RedactedUrl::of(&target) })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(text: &str) -> Url {
        text.parse().unwrap()
    }

    #[test]
    fn realms_differ_by_scheme_host_and_port() {
        let base = url("https://example.com/a");
        for (other, same) in [
            ("https://example.com:443/b?c", true),
            ("https://EXAMPLE.com", true),
            ("https://example.com:8443", false),
            ("http://example.com", false),
            ("https://sub.example.com", false),
            ("https://example.com.evil.test", false),
        ] {
            assert_eq!(is_same(&base, &url(other)), same, "{other}");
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
    fn refuses_redirect_from_https_to_http_even_on_loopback() {
        for location in ["http://example.com/", "http://127.0.0.1/"] {
            let error = redirect_target(&url("https://example.com/"), location.as_bytes());
            assert!(matches!(error, Err(HttpError::InsecureRedirect { .. })), "{location}");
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
    fn refuses_redirect_that_is_no_url() {
        for location in [&b"https://"[..], b"http://[", b"\xff"] {
            let error = redirect_target(&url("http://example.com/"), location);
            assert!(matches!(error, Err(HttpError::BadRedirect { .. })), "{location:?}");
        }
    }
}
