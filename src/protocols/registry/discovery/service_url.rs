//! Resolves the URL of a service (facts/providers 1.13, facts/login 1).
//!
//! The values come from discovery documents and may be hostile. Schemes other than http and https,
//! user information that would become an `Authorization` header, and malformed relative references
//! are refused.

use url::Url;

/// Why a value in a discovery document is not a usable URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.reason())]
pub enum ServiceUrlError {
    NotAUrl,
    Scheme,
    UserInformation,
}

impl ServiceUrlError {
    /// The reason, for use after a colon.
    pub(crate) fn reason(self) -> &'static str {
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
