//! Patterns that stand for the packages of one registry (`docs/concepts/projects.md`).

use std::fmt;

use crate::address::hostname::Hostname;
use crate::address::module::{ModuleAddr, ModulePattern};
use crate::address::provider::{ProviderAddr, ProviderPattern, WILDCARD};
use crate::address::tool::Tool;
use crate::diagnostic::{Diagnostic, ErrorKind, shell};

/// The last part of a pattern for both providers and modules.
const ANY_PACKAGE: &str = "**";

const FORMS_HINT: &str =
    "write `*` for whole parts, as in `hashicorp/*` and `acme/*/aws`, or write `HOST/**`";

/// A provider pattern, a module pattern or both, with a literal host. `Display` always prints the
/// host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PackagePattern {
    host: Hostname,
    pub(super) providers: Option<ProviderPattern>,
    pub(super) modules: Option<ModulePattern>,
}

impl PackagePattern {
    /// Whether the address in `ADDRESS[@CONSTRAINT]` has a wildcard.
    pub fn looks_like(text: &str) -> bool {
        text.split_once('@').map_or(text, |(address, _)| address).contains(WILDCARD)
    }

    /// Checks an argument of a command that takes no patterns.
    ///
    /// Fails if its address has a wildcard.
    pub fn reject(text: &str) -> Result<(), Diagnostic> {
        if !Self::looks_like(text) {
            return Ok(());
        }

        Err(ErrorKind::Usage
            .error(format!("`{text}` is a pattern, but this command needs an address"))
            .hint("name each package; only `mirror` and `publish --from` take patterns"))
    }

    /// Suggests the pattern for a `HOST` or `HOST/NAMESPACE`, which may be written as a URL.
    pub fn hint_for_prefix(text: &str) -> Option<String> {
        let prefix = text.trim_start_matches("https://").trim_end_matches('/');
        if !prefix.starts_with(char::is_alphanumeric) {
            return None;
        }

        // A pattern with `**` has a host, so the tool does not matter.
        let pattern = format!("{prefix}/{ANY_PACKAGE}");
        let is_valid = Self::parse(&pattern, Tool::Terraform).is_ok();
        is_valid.then(|| format!("for all its packages, write {}", shell::value(pattern)))
    }

    /// Parses an address with `*` for whole parts, `HOST/**` or `HOST/NAMESPACE/**`. Only the first
    /// form may leave out the default host of `tool`.
    ///
    /// Fails if the text has another form, a name is invalid, or the host is `*`.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, Diagnostic> {
        let pattern = match text.split('/').collect::<Vec<_>>()[..] {
            ["http:" | "https:", ..] => {
                return Err(ErrorKind::Usage
                    .error("a pattern is not a URL")
                    .hint("begin with the host, as in `tf.example.com/**`"));
            }
            [WILDCARD | ANY_PACKAGE] | [WILDCARD, .., ANY_PACKAGE] | [WILDCARD, _, _, ..] => None,
            [first, .., ANY_PACKAGE] if !Hostname::looks_like(first) => {
                return Err(missing_host(text, first, tool));
            }
            [host, ANY_PACKAGE] => Self::parse_both(text, &format!("{host}/*"), tool)?,
            [host, namespace, ANY_PACKAGE] => {
                Self::parse_both(text, &format!("{host}/{namespace}"), tool)?
            }
            [host, WILDCARD] if host.contains(['.', ':']) => {
                return Err(ErrorKind::Usage
                    .error(format!("`{text}` has too few parts for an address"))
                    .hint(format!("write `{host}/**` for all providers and modules")));
            }
            _ if ModuleAddr::looks_like(text) => {
                let parsed = ModulePattern::parse(text, tool);
                Self::for_modules(parsed.map_err(|cause| invalid(text).caused_by(&cause))?)
            }
            _ => {
                let parsed = ProviderPattern::parse(text, tool);
                Self::for_providers(parsed.map_err(|cause| invalid(text).caused_by(&cause))?)
            }
        };

        pattern.ok_or_else(|| {
            ErrorKind::Usage
                .error(format!("`{text}` does not say which registry to list"))
                .hint("begin with a host or a namespace, as in `tf.example.com/**` or `acme/*`")
        })
    }

    /// Parses the pattern for all providers and modules below `prefix`, which is `HOST/NAMESPACE`.
    /// If the prefix is valid for only one kind of package, the pattern matches only that kind.
    fn parse_both(text: &str, prefix: &str, tool: Tool) -> Result<Option<Self>, Diagnostic> {
        let modules = ModulePattern::parse(&format!("{prefix}/*/*"), tool).ok();

        match ProviderPattern::parse(&format!("{prefix}/*"), tool) {
            Ok(providers) => Ok(Self::for_providers(providers).map(|own| Self { modules, ..own })),
            Err(cause) => {
                modules.map(Self::for_modules).ok_or_else(|| invalid(text).caused_by(&cause))
            }
        }
    }

    /// A pattern that matches only providers; `None` if the host is `*`.
    pub fn for_providers(pattern: ProviderPattern) -> Option<Self> {
        Some(Self { host: pattern.host()?.clone(), providers: Some(pattern), modules: None })
    }

    /// A pattern that matches only modules; `None` if the host is `*`.
    pub fn for_modules(pattern: ModulePattern) -> Option<Self> {
        Some(Self { host: pattern.host()?.clone(), providers: None, modules: Some(pattern) })
    }

    /// The registry of all matches, with its port.
    pub fn host(&self) -> &Hostname {
        &self.host
    }

    /// The namespace of all matches; `None` for `*`. A module namespace keeps its case.
    pub fn namespace(&self) -> Option<&str> {
        match &self.modules {
            Some(modules) => modules.namespace(),
            None => self.providers.as_ref()?.namespace(),
        }
    }

    /// The narrower pattern that matches only the providers, if this one can match any.
    pub fn providers(&self) -> Option<Self> {
        Self::for_providers(self.providers.clone()?)
    }

    /// The narrower pattern that matches only the modules, if this one can match any.
    pub fn modules(&self) -> Option<Self> {
        Self::for_modules(self.modules.clone()?)
    }

    /// Whether the pattern matches this provider. Always `false` for a module pattern.
    pub fn matches_provider(&self, addr: &ProviderAddr) -> bool {
        self.providers.as_ref().is_some_and(|pattern| pattern.matches(addr))
    }

    /// Whether the pattern matches this module, ignoring case. Always `false` for a provider
    /// pattern.
    pub fn matches_module(&self, addr: &ModuleAddr) -> bool {
        self.modules.as_ref().is_some_and(|pattern| pattern.matches(addr))
    }

    /// Rewrites `addr`, which this pattern matches, with the upper and lower case of the pattern's
    /// literal parts.
    pub fn respell_module(&self, addr: &ModuleAddr) -> ModuleAddr {
        self.modules.as_ref().map_or_else(|| addr.clone(), |pattern| pattern.respell(addr))
    }
}

impl fmt::Display for PackagePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.providers, &self.modules, self.namespace()) {
            (Some(providers), None, _) => providers.fmt(f),
            (None, Some(modules), _) => modules.fmt(f),
            (_, _, Some(namespace)) => write!(f, "{}/{namespace}/{ANY_PACKAGE}", self.host),
            (_, _, None) => write!(f, "{}/{ANY_PACKAGE}", self.host),
        }
    }
}

fn invalid(text: &str) -> Diagnostic {
    ErrorKind::Usage.error(format!("`{text}` is not a valid pattern")).hint(FORMS_HINT)
}

fn missing_host(text: &str, namespace: &str, tool: Tool) -> Diagnostic {
    let host = tool.default_host();

    ErrorKind::Usage
        .error(format!("`{text}` has `**`, but does not begin with a host"))
        .hint(format!("write `{namespace}/*` for providers, or `{namespace}/*/*` for modules"))
        .hint(format!("for both, write `{host}/{namespace}/**`"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::PatternRequest;

    #[test]
    fn pattern_has_the_kinds_that_its_names_allow() {
        for (text, providers, modules) in [
            ("Acme/*", Some("registry.opentofu.org/acme/*"), None),
            ("Acme/*/aws", None, Some("registry.opentofu.org/Acme/*/aws")),
            ("a.test/*/*", Some("a.test/*/*"), None),
            ("a.test/*/vpc/*", None, Some("a.test/*/vpc/*")),
            ("a.test:8443/**", Some("a.test:8443/*/*"), Some("a.test:8443/*/*/*")),
            ("a.test/Acme/**", Some("a.test/acme/*"), Some("a.test/Acme/*/*")),
            ("a.test/a_b/**", None, Some("a.test/a_b/*/*")),
            ("localhost:8443/**", Some("localhost:8443/*/*"), None),
        ] {
            let pattern = PackagePattern::parse(text, Tool::Tofu).unwrap();

            assert_eq!(pattern.providers().map(|part| part.to_string()).as_deref(), providers);
            assert_eq!(pattern.modules().map(|part| part.to_string()).as_deref(), modules);
            assert_eq!(PackagePattern::parse(&pattern.to_string(), Tool::Tofu), Ok(pattern));
        }
    }

    #[test]
    fn invalid_patterns_have_specific_errors() {
        for (text, problem) in [
            ("**", "which registry"),
            ("*/**", "which registry"),
            ("*/*/aws", "which registry"),
            ("*/acme/*/*", "which registry"),
            ("hashicorp/**", "does not begin with a host"),
            ("a.test/*", "too few parts"),
            ("https://a.test/**", "not a URL"),
            ("*.test/**", "not a valid pattern"),
            ("acme/net*", "not a valid pattern"),
            ("a.test/../**", "not a valid pattern"),
            ("a.test/**/aws", "not a valid pattern"),
            ("a.test/acme/vpc/**", "not a valid pattern"),
            ("acme/*@", "no valid version constraint"),
            ("acme/*/*@x", "no valid version constraint"),
        ] {
            let error = PatternRequest::parse(text, Tool::Terraform).unwrap_err();
            assert!(error.to_string().contains(problem), "{text}: {error}");
        }
    }
}
