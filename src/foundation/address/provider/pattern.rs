//! Patterns that select providers in the `include` and `exclude` lists of the tools
//! (facts/providers 9.4).

use std::fmt;

use crate::address::hostname::Hostname;
use crate::address::provider::addr::ProviderAddr;
use crate::address::provider::{normalize_namespace, normalize_type};
use crate::address::tool::Tool;
use crate::diagnostic::ParseError;

pub(crate) const WILDCARD: &str = "*";

/// A provider address in which whole parts may be `*`. `None` stands for that. `Display` always
/// prints the host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderPattern {
    host: Option<Hostname>,
    namespace: Option<String>,
    ty: Option<String>,
}

impl ProviderPattern {
    /// Parses `[HOST/]NAMESPACE/TYPE`. The host defaults to the default one of `tool`.
    ///
    /// Fails if there are not two or three parts, a part is neither a valid name nor `*`, or a name
    /// follows a `*`.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ParseError> {
        let parts: Vec<&str> = text.split('/').collect();
        let (host, namespace, ty) = match parts[..] {
            [namespace, ty] => (tool.default_host(), namespace, ty),
            [host, namespace, ty] => (host, namespace, ty),
            _ => {
                return Err(ParseError::new(format!(
                    "`{text}` is not a provider pattern; expected `[HOST/]NAMESPACE/TYPE`"
                )));
            }
        };

        let error = |problem: &str| ParseError::new(format!("provider pattern `{text}` {problem}"));
        let host = parse_part(host, str::parse::<Hostname>).map_err(|reason| {
            error(&format!("does not begin with a host name or `*`: {reason}"))
        })?;
        let invalid =
            |part: &str| error(&format!("has `{part}`, which is neither `*` nor a valid name"));
        let namespace = parse_part(namespace, |part| {
            normalize_namespace(part, tool).ok_or_else(|| invalid(part))
        })?;
        let ty = parse_part(ty, |part| normalize_type(part).ok_or_else(|| invalid(part)))?;

        if (host.is_none() && namespace.is_some()) || (namespace.is_none() && ty.is_some()) {
            return Err(error("has a name after a `*`"));
        }
        Ok(Self { host, namespace, ty })
    }

    pub(crate) fn host(&self) -> Option<&Hostname> {
        self.host.as_ref()
    }

    pub(crate) fn namespace(&self) -> Option<&str> {
        self.namespace.as_deref()
    }

    /// Whether each part is `*` or equals that of `addr`.
    pub fn matches(&self, addr: &ProviderAddr) -> bool {
        self.host().is_none_or(|host| host == addr.hostname())
            && self.namespace().is_none_or(|namespace| namespace == addr.namespace())
            && self.ty.as_ref().is_none_or(|ty| ty == addr.ty())
    }
}

/// Parses a part of a pattern; `None` for the wildcard.
pub(crate) fn parse_part<T, E>(
    part: &str,
    parse: impl FnOnce(&str) -> Result<T, E>,
) -> Result<Option<T>, E> {
    (part != WILDCARD).then(|| parse(part)).transpose()
}

/// Joins the parts of a pattern, with the wildcard for `None`.
pub(crate) fn join_parts(parts: &[Option<&str>]) -> String {
    parts.iter().map(|part| part.unwrap_or(WILDCARD)).collect::<Vec<_>>().join("/")
}

impl fmt::Display for ProviderPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let host = self.host().map(Hostname::for_display);
        f.write_str(&join_parts(&[host, self.namespace(), self.ty.as_deref()]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pattern(text: &str) -> Result<ProviderPattern, ParseError> {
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
        for (texts, expected) in [
            (&["", "*", "demo", "a/b/c/d"][..], "is not a provider pattern"),
            (&["*/demo", "*/acme/*", "*/*/demo", "example.com/*/demo"], "has a name after a `*`"),
            (&["acme//demo", " acme/demo", "acme/de*"], "is neither `*` nor a valid name"),
            (&["xn--80akhbyknj4f.com/*/*"], "does not begin with a host name"),
        ] {
            for text in texts {
                let message = pattern(text).unwrap_err().to_string();
                assert!(message.contains(expected), "{message}");
            }
        }
    }
}
