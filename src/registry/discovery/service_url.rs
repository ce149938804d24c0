//! Resolves the URL of a service (facts/providers 1.13, facts/login 1).
//!
//! The values come from discovery documents and may be hostile. Refused are schemes other than http
//! and https, user information that would become an `Authorization` header, and texts that only
//! look relative.

use url::{Host, Url};

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.reason())]
pub enum ServiceUrlError {
    NotAUrl,
    Scheme,
    UserInformation,
}

impl ServiceUrlError {
    /// The reason, for use after a colon.
    pub fn reason(self) -> &'static str {
        match self {
            Self::NotAUrl => "it is not a URL",
            Self::Scheme => "its scheme is neither `https` nor `http`",
            Self::UserInformation => "it contains a user name or password",
        }
    }
}

/// Resolves `value` against `base`, the final URL of the discovery document. The fragment is
/// removed.
pub(crate) fn resolve_service_url(base: &Url, value: &str) -> Result<Url, ServiceUrlError> {
    if has_colon_without_scheme(value) {
        return Err(ServiceUrlError::NotAUrl);
    }
    let mut url = base.join(value).map_err(|_| ServiceUrlError::NotAUrl)?;
    if !matches!(url.scheme(), "http" | "https") {
        return Err(ServiceUrlError::Scheme);
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err(ServiceUrlError::UserInformation);
    }
    url.set_fragment(None);
    Ok(url)
}

/// Whether data sent to `url` stays secret: it uses https or leads to this machine.
pub(crate) fn is_https_or_loopback(url: &Url) -> bool {
    url.scheme() == "https" || is_loopback(url)
}

/// Whether the host of `url` is this machine: a loopback address or `localhost`.
pub(crate) fn is_loopback(url: &Url) -> bool {
    match url.host() {
        Some(Host::Domain(name)) => name == "localhost",
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    }
}

/// Whether the first segment of `value` has a colon that does not end a scheme. RFC 3986, section
/// 4.2, does not allow such relative references, but the URL parser reads them as paths.
fn has_colon_without_scheme(value: &str) -> bool {
    let first = value.split(['/', '?', '#']).next().unwrap_or_default();
    let Some((scheme, _)) = first.split_once(':') else {
        return false;
    };
    let is_scheme = scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && scheme.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '+' | '-' | '.'));
    !is_scheme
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
