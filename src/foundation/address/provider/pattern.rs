//! Patterns that select providers in the `include` and `exclude` lists of the tools
//! (facts/providers 9.4).

use std::fmt;

use crate::address::hostname::{Hostname, HostnameError};
use crate::address::provider::addr::ProviderAddr;
use crate::address::provider::part::{normalize_namespace, normalize_type};
use crate::address::tool::Tool;
use crate::diagnostic::{Classification, Classify, ErrorKind};

pub(crate) const WILDCARD: &str = "*";

/// A provider address in which whole parts may be `*`. `Display` always prints the host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderPattern {
    host: PatternPart<Hostname>,
    namespace: PatternPart<String>,
    ty: PatternPart<String>,
}

/// One part of a pattern: `*` or a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PatternPart<T> {
    Any,
    Exactly(T),
}

impl ProviderPattern {
    /// Parses `[HOST/]NAMESPACE/TYPE`. The host defaults to the default one of `tool`.
    ///
    /// Fails if there are not two or three parts, a part is neither a valid name nor `*`, or a name
    /// follows a `*`.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ProviderPatternError> {
        let parts: Vec<&str> = text.split('/').collect();
        let (host, namespace, ty) = match parts[..] {
            [namespace, ty] => (tool.default_host(), namespace, ty),
            [host, namespace, ty] => (host, namespace, ty),
            _ => return Err(ProviderPatternError::Malformed(text.to_owned())),
        };

        let host = match host {
            WILDCARD => PatternPart::Any,
            name => PatternPart::Exactly(name.parse().map_err(|reason| {
                ProviderPatternError::InvalidHost { text: text.to_owned(), reason }
            })?),
        };
        let pattern = Self {
            host,
            namespace: parse_part(text, namespace, |part| normalize_namespace(part, tool))?,
            ty: parse_part(text, ty, normalize_type)?,
        };
        pattern.check_wildcards(text)?;

        Ok(pattern)
    }

    fn check_wildcards(&self, text: &str) -> Result<(), ProviderPatternError> {
        let any_host = self.host == PatternPart::Any;
        let any_namespace = self.namespace == PatternPart::Any;
        let any_type = self.ty == PatternPart::Any;

        let has_name_after_wildcard = (any_host && !any_namespace) || (any_namespace && !any_type);
        if has_name_after_wildcard {
            return Err(ProviderPatternError::NameAfterWildcard(text.to_owned()));
        }
        Ok(())
    }

    pub(crate) fn host(&self) -> Option<&Hostname> {
        self.host.literal()
    }

    pub(crate) fn namespace(&self) -> Option<&str> {
        self.namespace.literal().map(String::as_str)
    }

    /// Whether each part is `*` or equals that of `addr`.
    pub fn matches(&self, addr: &ProviderAddr) -> bool {
        self.host.matches(addr.hostname())
            && self.namespace.matches(addr.namespace())
            && self.ty.matches(addr.ty())
    }
}

impl<T> PatternPart<T> {
    pub(crate) fn literal(&self) -> Option<&T> {
        match self {
            Self::Any => None,
            Self::Exactly(name) => Some(name),
        }
    }

    pub(crate) fn matches<U: ?Sized>(&self, other: &U) -> bool
    where
        T: PartialEq<U>,
    {
        match self {
            Self::Any => true,
            Self::Exactly(expected) => expected == other,
        }
    }
}

/// The wildcard, or a normalised namespace or type.
fn parse_part(
    text: &str,
    part: &str,
    normalize: impl Fn(&str) -> Option<String>,
) -> Result<PatternPart<String>, ProviderPatternError> {
    if part == WILDCARD {
        return Ok(PatternPart::Any);
    }
    normalize(part).map(PatternPart::Exactly).ok_or_else(|| ProviderPatternError::InvalidName {
        text: text.to_owned(),
        part: part.to_owned(),
    })
}

impl<T: fmt::Display> fmt::Display for PatternPart<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Any => f.write_str(WILDCARD),
            Self::Exactly(expected) => expected.fmt(f),
        }
    }
}

impl fmt::Display for ProviderPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.host, self.namespace, self.ty)
    }
}

/// Why a text is not a provider pattern. Each variant holds the text as given.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProviderPatternError {
    #[error("`{0}` is not a provider pattern; expected `[HOST/]NAMESPACE/TYPE`")]
    Malformed(String),
    #[error("provider pattern `{text}` does not begin with a host name or `*`: {reason}")]
    InvalidHost { text: String, reason: HostnameError },
    #[error("provider pattern `{text}` has `{part}`, which is neither `*` nor a valid name")]
    InvalidName { text: String, part: String },
    #[error("provider pattern `{0}` has a name after a `*`")]
    NameAfterWildcard(String),
}

impl Classify for ProviderPatternError {
    fn classify(&self) -> Classification {
        ErrorKind::Usage.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pattern(text: &str) -> Result<ProviderPattern, ProviderPatternError> {
        ProviderPattern::parse(text, Tool::Terraform)
    }

    #[test]
    fn patterns_without_host_mean_the_default_host_of_the_tool() {
        let expected = ProviderPattern::parse("*/*", Tool::Tofu).unwrap();
        let addr = |text: &str| text.parse::<ProviderAddr>().unwrap();
        assert!(expected.matches(&addr("registry.opentofu.org/a/b")));
        assert!(!expected.matches(&addr("registry.terraform.io/a/b")));

        let all = pattern("*/*/*").unwrap();
        assert!(all.matches(&addr("example.com:8443/a/b")));

        let host = pattern("example.com:443/Acme/*").unwrap();
        assert!(host.matches(&addr("example.com/acme/b")));
        assert!(!host.matches(&addr("example.com:8443/acme/b")));
    }

    #[test]
    fn display_parses_back() {
        for text in ["*/*/*", "example.com/*/*", "испытание.com/a/b"] {
            assert_eq!(pattern(text).unwrap().to_string(), text);
        }

        let short = pattern("a/*").unwrap().to_string();
        assert_eq!(short, "registry.terraform.io/a/*");
    }

    #[test]
    fn invalid_patterns_are_refused_with_the_right_error() {
        use ProviderPatternError::{InvalidHost, InvalidName, Malformed, NameAfterWildcard};
        for text in ["", "*", "demo", "a/b/c/d"] {
            assert_eq!(pattern(text), Err(Malformed(text.to_owned())));
        }
        for text in ["*/demo", "*/acme/*", "*/*/demo", "example.com/*/demo"] {
            assert_eq!(pattern(text), Err(NameAfterWildcard(text.to_owned())));
        }

        assert!(matches!(pattern("acme//demo"), Err(InvalidName { .. } | InvalidHost { .. })));
        assert!(matches!(pattern(" acme/demo"), Err(InvalidName { .. })));
        assert!(matches!(pattern("acme/de*"), Err(InvalidName { .. })));
        assert!(matches!(pattern("xn--80akhbyknj4f.com/*/*"), Err(InvalidHost { .. })));
    }
}
