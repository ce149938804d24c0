//! Patterns that select providers in the `include` and `exclude` lists of the tools
//! (facts/providers 9.4).

use std::fmt;

use crate::address::hostname::{Hostname, HostnameError};
use crate::address::module::{ModuleRequest, parse_constraint};
use crate::address::package_pattern::PackagePattern;
use crate::address::provider::addr::{ProviderAddr, ProviderSource};
use crate::address::provider::{normalize_namespace, normalize_type};
use crate::address::tool::Tool;
use crate::diagnostic::{Classification, Classify, Diagnostic, ErrorKind, ResultExt};
use crate::version::VersionConstraints;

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

/// A provider and the requested versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderRequest {
    pub addr: ProviderAddr,
    /// The requested versions. Empty constraints allow any version.
    pub constraints: VersionConstraints,
}

impl ProviderRequest {
    /// Parses `ADDRESS[@CONSTRAINT]` with the default host of `tool`.
    ///
    /// Fails if the address or the constraint is invalid, or if the address is that of a module or
    /// of a provider without packages.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, Diagnostic> {
        PackagePattern::reject(text)?;

        let (address, constraint) = match text.split_once('@') {
            Some((address, constraint)) => (address, Some(constraint)),
            None => (text, None),
        };
        let refused = |problem: &str, hint: &str| {
            Err(ErrorKind::Usage.error(format!("`{text}` {problem}")).hint(hint))
        };

        if ModuleRequest::looks_like_module(address) {
            return refused(
                "is a module address, but this command only accepts providers",
                "the host name in a provider address must contain a dot, e.g. `example.com/acme/net`",
            );
        }

        let source = ProviderSource::parse(address, tool);
        let addr = match source.with_context(|| format!("`{text}` is not a provider address"))? {
            ProviderSource::Installable(addr) => addr,
            ProviderSource::BuiltIn(_) => {
                return refused(
                    "is built into the tool and has no package",
                    "remove it; it does not need to be installed",
                );
            }
            ProviderSource::Legacy(_) => {
                return refused(
                    "is a legacy address without a namespace",
                    "use the provider's namespace, e.g. `hashicorp/aws` instead of `-/aws`",
                );
            }
        };

        if constraint.is_some_and(|text| text.trim().is_empty()) {
            return refused(
                "has nothing after the `@`",
                "remove the `@` to allow any version, or add a constraint, e.g. `@~>5.0`",
            );
        }
        let constraints = parse_constraint(constraint.unwrap_or_default(), text)?;

        Ok(Self { addr, constraints })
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

    fn parse(text: &str) -> Result<(String, String), Diagnostic> {
        ProviderRequest::parse(text, Tool::Terraform)
            .map(|request| (request.addr.to_string(), request.constraints.to_string()))
    }

    #[test]
    fn addresses_and_constraints_are_parsed() {
        for (text, addr, constraints) in [
            ("random", "registry.terraform.io/hashicorp/random", ""),
            ("hashicorp/random@~>5.0", "registry.terraform.io/hashicorp/random", "~> 5.0"),
            ("example.com/acme/net@1.2.3", "example.com/acme/net", "1.2.3"),
            ("localhost:8443/acme/net", "localhost:8443/acme/net", ""),
            ("localhost/acme/net@>= 1, != 2.0.0", "localhost/acme/net", ">= 1.0.0, != 2.0.0"),
        ] {
            assert_eq!(parse(text), Ok((addr.to_owned(), constraints.to_owned())), "{text}");
        }
    }

    #[test]
    fn invalid_arguments_have_specific_errors() {
        for (text, problem) in [
            ("terraform-aws-modules/vpc/aws", "is a module address"),
            ("example.com/acme/vpc/aws", "is a module address"),
            ("hashicorp/aws@x", "has no valid version constraint"),
            ("hashicorp/aws@ ", "has nothing after"),
            ("terraform.io/builtin/terraform", "is built into the tool"),
            ("-/aws", "is a legacy address"),
            ("", "is not a provider address"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.to_string().starts_with(&format!("`{text}` {problem}")), "{error}");
        }
    }
}
