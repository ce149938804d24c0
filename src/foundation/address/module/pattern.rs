//! Patterns that select modules of registries.

use std::fmt;

use crate::address::hostname::Hostname;
use crate::address::module::registry::{
    ModuleAddr, is_valid_name, is_valid_target_system, namespace_error, parse_registry_host,
    target_system_error,
};
use crate::address::module::source_error::ModuleSourceError;
use crate::address::provider::{PatternPart, WILDCARD};
use crate::address::tool::Tool;

/// A module address in which whole parts may be `*`. Ignores the case of names, as registries do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModulePattern {
    host: PatternPart<Hostname>,
    namespace: PatternPart<String>,
    name: PatternPart<String>,
    target_system: PatternPart<String>,
}

impl ModulePattern {
    /// Parses `[HOST/]NAMESPACE/NAME/SYSTEM`. The host defaults to the default one of `tool`.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ModuleSourceError> {
        let parts: Vec<&str> = text.split('/').collect();
        let (host, [namespace, name, system]) = match parts[..] {
            [namespace, name, system] => (tool.default_host(), [namespace, name, system]),
            [host, namespace, name, system] => (host, [namespace, name, system]),
            _ => return Err(ModuleSourceError::WrongPartCount(text.to_owned())),
        };

        let name_error =
            || ModuleSourceError::InvalidName { text: text.to_owned(), name: name.to_owned() };
        Ok(Self {
            host: match host {
                WILDCARD => PatternPart::Any,
                host => PatternPart::Exactly(parse_registry_host(text, host)?),
            },
            namespace: parse_part(namespace, is_valid_name)
                .ok_or_else(|| namespace_error(text, namespace))?,
            name: parse_part(name, is_valid_name).ok_or_else(name_error)?,
            target_system: parse_part(system, is_valid_target_system)
                .ok_or_else(|| target_system_error(text, system))?,
        })
    }

    pub(crate) fn host(&self) -> Option<&Hostname> {
        self.host.literal()
    }

    pub(crate) fn namespace(&self) -> Option<&str> {
        self.namespace.literal().map(String::as_str)
    }

    /// Whether each part is `*` or equals that of `addr`, ignoring case.
    pub fn matches(&self, addr: &ModuleAddr) -> bool {
        let names = [
            (&self.namespace, addr.namespace()),
            (&self.name, addr.name()),
            (&self.target_system, addr.target_system()),
        ];
        let is_match = |(part, name): (&PatternPart<String>, &str)| {
            part.literal().is_none_or(|expected| expected.eq_ignore_ascii_case(name))
        };

        self.host.matches(addr.hostname()) && names.into_iter().all(is_match)
    }

    /// Rewrites `addr`, which this pattern matches, with the pattern's upper and lower case in the
    /// namespace and name.
    pub(crate) fn respell(&self, addr: &ModuleAddr) -> ModuleAddr {
        let namespace = self.namespace().unwrap_or(addr.namespace());
        let name = self.name.literal().map_or(addr.name(), String::as_str);
        addr.with_names(namespace, name)
    }
}

impl fmt::Display for ModulePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, namespace, name, target_system } = self;
        write!(f, "{host}/{namespace}/{name}/{target_system}")
    }
}

/// The wildcard, or a valid name.
fn parse_part(text: &str, is_valid: fn(&str) -> bool) -> Option<PatternPart<String>> {
    if text == WILDCARD {
        return Some(PatternPart::Any);
    }
    is_valid(text).then(|| PatternPart::Exactly(text.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_are_compared_without_case() {
        let addr = |text| ModuleAddr::parse(text, Tool::Terraform).unwrap();
        for (pattern, module, matches) in [
            ("Azure/aks/azurerm", "azure/AKS/azurerm", true),
            ("Azure/*/azurerm", "azure/aks/azurerm", true),
            ("Azure/aks/azurerm", "example.com/azure/aks/azurerm", false),
            ("*/*/*/aws", "example.com/acme/vpc/aws", true),
            ("*/*/*/aws", "example.com/acme/vpc/google", false),
            ("example.com/acme/*/*", "example.com/acme/vpc/aws", true),
        ] {
            let pattern = ModulePattern::parse(pattern, Tool::Terraform).unwrap();
            assert_eq!(pattern.matches(&addr(module)), matches, "{pattern:?} {module}");
        }
    }

    #[test]
    fn invalid_patterns_are_refused() {
        for text in
            ["a/b", "a/b/c/d/e", "a*/b/c", "a/b/C", "a/../c", "github.com/a/b/c", "*.*/a/b/c"]
        {
            assert!(ModulePattern::parse(text, Tool::Terraform).is_err(), "{text}");
        }
    }
}
