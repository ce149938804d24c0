//! The address of a module package in a registry, `HOST/NAMESPACE/NAME/SYSTEM` (facts/modules 1.3),
//! and the arguments and patterns that select such addresses.
//!
//! All parts end up in URLs and paths, so none of them may contain a separator or a dot.

use std::fmt;
use std::str::FromStr;

use crate::address::hostname::Hostname;
use crate::address::module::ModuleSourceError;
use crate::address::package_pattern::PackagePattern;
use crate::address::provider::{PatternPart, WILDCARD};
use crate::address::tool::Tool;
use crate::diagnostic::{Diagnostic, ErrorKind, ResultExt};
use crate::version::ModuleConstraints;

/// The maximum length of a namespace, name or target system.
const MAX_PART_LEN: usize = 64;
/// Hosts of version control shorthands, which are never module registries.
const RESERVED_HOSTS: [&str; 2] = ["github.com", "bitbucket.org"];

/// The address of a module package in a registry. `Display` always prints the host, in its Unicode
/// form. Namespace and name keep their case.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ModuleAddr {
    hostname: Hostname,
    namespace: String,
    name: String,
    target_system: String,
}

impl ModuleAddr {
    /// The registry, which is the tool's default if the source names none.
    pub fn hostname(&self) -> &Hostname {
        &self.hostname
    }

    /// The publisher: `hashicorp` in `hashicorp/consul/aws`.
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// `consul` in `hashicorp/consul/aws`.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The target system, e.g. `aws`.
    pub fn target_system(&self) -> &str {
        &self.target_system
    }

    /// The module with the same namespace, name and target system in another registry.
    #[must_use]
    pub fn with_hostname(&self, hostname: &Hostname) -> Self {
        Self { hostname: hostname.clone(), ..self.clone() }
    }

    /// The module with another namespace and name. Both must be valid.
    fn with_names(&self, namespace: &str, name: &str) -> Self {
        Self { namespace: namespace.to_owned(), name: name.to_owned(), ..self.clone() }
    }

    /// Whether an address looks like that of a module and not of a provider: it has four parts, or
    /// three of which the first is not a host name (`docs/concepts/projects.md`).
    pub fn looks_like(text: &str) -> bool {
        let parts: Vec<&str> = text.split('/').collect();
        match parts[..] {
            [first, _, _] => !(Hostname::looks_like(first) || first == "*"),
            [_, _, _, _] => true,
            _ => false,
        }
    }

    /// Parses `[HOST/]NAMESPACE/NAME/SYSTEM` with the default host of `tool`.
    ///
    /// If several parts are invalid, the host is reported first, then the others in order.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ModuleSourceError> {
        let [host, namespace, name, system] = split_parts(text, tool)?;

        let hostname = parse_registry_host(text, host)?;
        if !is_valid_name(namespace) {
            return Err(namespace_error(text, namespace));
        }
        if !is_valid_name(name) {
            return Err(name_error(text, name));
        }
        if !is_valid_target_system(system) {
            return Err(target_system_error(text, system));
        }

        Ok(Self {
            hostname,
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            target_system: system.to_owned(),
        })
    }
}

/// The host, namespace, name and target system of an address.
fn split_parts(text: &str, tool: Tool) -> Result<[&str; 4], ModuleSourceError> {
    match text.split('/').collect::<Vec<_>>()[..] {
        [namespace, name, system] => Ok([tool.default_host(), namespace, name, system]),
        [host, namespace, name, system] => Ok([host, namespace, name, system]),
        _ => Err(ModuleSourceError::WrongPartCount(text.to_owned())),
    }
}

fn name_error(text: &str, name: &str) -> ModuleSourceError {
    ModuleSourceError::InvalidName { text: text.to_owned(), name: name.to_owned() }
}

fn parse_registry_host(text: &str, host: &str) -> Result<Hostname, ModuleSourceError> {
    let hostname: Hostname = host.parse().map_err(|source| {
        let text = text.to_owned();
        // Two hyphens in a row usually mean a punycode name.
        if host.contains("--") {
            return ModuleSourceError::PunycodeHost { text, source };
        }
        ModuleSourceError::InvalidHost { text, source }
    })?;

    if !hostname.for_comparison().contains('.') {
        return Err(ModuleSourceError::HostWithoutDot {
            text: text.to_owned(),
            host: host.to_owned(),
        });
    }
    if RESERVED_HOSTS.contains(&hostname.for_comparison()) {
        return Err(ModuleSourceError::ReservedHost { text: text.to_owned(), host: hostname });
    }

    Ok(hostname)
}

fn namespace_error(text: &str, namespace: &str) -> ModuleSourceError {
    let text = text.to_owned();
    if namespace.contains('.') {
        return ModuleSourceError::TooFewAfterHost(text);
    }
    ModuleSourceError::InvalidNamespace { text, namespace: namespace.to_owned() }
}

fn target_system_error(text: &str, system: &str) -> ModuleSourceError {
    let text = text.to_owned();
    if system.contains('?') {
        return ModuleSourceError::HasQuery(text);
    }
    ModuleSourceError::InvalidTargetSystem { text, system: system.to_owned() }
}

fn is_valid_name(part: &str) -> bool {
    let is_name_byte = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
    let is_valid_end = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);

    let bytes = part.as_bytes();
    bytes.len() <= MAX_PART_LEN
        && bytes.iter().all(|byte| is_name_byte(*byte))
        && is_valid_end(bytes.first())
        && is_valid_end(bytes.last())
}

fn is_valid_target_system(part: &str) -> bool {
    (1..=MAX_PART_LEN).contains(&part.len())
        && part.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
}

impl fmt::Display for ModuleAddr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { hostname, namespace, name, target_system } = self;
        write!(f, "{hostname}/{namespace}/{name}/{target_system}")
    }
}

/// A module and the requested versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleRequest {
    pub addr: ModuleAddr,
    /// The requested versions; `None` means any version.
    pub constraints: Option<ModuleConstraints>,
}

impl ModuleRequest {
    /// Whether an argument is the address of a module, with or without a constraint.
    pub fn looks_like_module(text: &str) -> bool {
        ModuleAddr::looks_like(text.split_once('@').map_or(text, |(address, _)| address))
    }

    /// Parses `ADDRESS[@CONSTRAINT]` with the default host of `tool`.
    ///
    /// Fails if the address is not that of a registry module, or the constraint is invalid.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, Diagnostic> {
        PackagePattern::reject(text)?;

        let (address, constraints) = match text.split_once('@') {
            Some((address, constraints)) => (address, Some(constraints)),
            None => (text, None),
        };

        let addr = ModuleAddr::parse(address, tool)
            .with_context(|| format!("`{text}` is not a module address"))?;
        let constraints =
            constraints.map(|constraint| parse_constraint(constraint, text)).transpose()?;

        Ok(Self { addr, constraints })
    }
}

/// Parses the `constraint` that follows the `@` in the argument `text`.
pub(crate) fn parse_constraint<C>(constraint: &str, text: &str) -> Result<C, Diagnostic>
where
    C: FromStr<Err: Into<Diagnostic>>,
{
    if constraint == "latest" {
        return Err(ErrorKind::Usage
            .error(invalid_constraint(text))
            .hint("remove `@latest`; the newest version is the default"));
    }

    constraint.parse().with_context(|| invalid_constraint(text))
}

/// The message for an argument with an invalid constraint.
pub(crate) fn invalid_constraint(text: &str) -> String {
    format!("`{text}` has no valid version constraint after the `@`")
}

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
        let [host, namespace, name, system] = split_parts(text, tool)?;

        Ok(Self {
            host: match host {
                WILDCARD => PatternPart::Any,
                host => PatternPart::Exactly(parse_registry_host(text, host)?),
            },
            namespace: parse_part(namespace, is_valid_name)
                .ok_or_else(|| namespace_error(text, namespace))?,
            name: parse_part(name, is_valid_name).ok_or_else(|| name_error(text, name))?,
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
    fn the_printed_address_parses_back() {
        for text in ["A-b/c_d/aws", "Example.com:8443/a/b/c", "испытание.com/a/b/c"] {
            let addr = ModuleAddr::parse(text, Tool::Tofu).unwrap();
            assert_eq!(
                ModuleAddr::parse(&addr.to_string(), Tool::Terraform).unwrap(),
                addr,
                "{text}"
            );
        }
    }

    #[test]
    fn refuses_parts_that_would_leave_their_directory() {
        for text in ["a/../b", "../a/b", "a/b/..", "example.com/../b/c", "a/b\\c/d", "a/b/c%2f"] {
            assert!(ModuleAddr::parse(text, Tool::Terraform).is_err(), "{text}");
        }
    }

    #[test]
    fn module_addresses_are_recognized_by_their_parts() {
        for (text, expected) in [
            ("a/b/c", true),
            ("a/b/c@~>1.0", true),
            ("example.com/a/b/c", true),
            ("example.com/a/b", false),
            ("localhost/a/b", false),
            ("a/b@1.0/2", false),
        ] {
            assert_eq!(ModuleRequest::looks_like_module(text), expected, "{text}");
        }
    }

    #[test]
    fn constraints_use_the_module_grammar() {
        let parse = |text: &str| ModuleRequest::parse(text, Tool::Terraform);
        let request = parse("a/b/c@v1.0").unwrap();
        assert_eq!(request.constraints.unwrap().to_string(), "v1.0");
        assert_eq!(parse("a/b/c@").unwrap_err().to_string(), invalid_constraint("a/b/c@"));
        assert_eq!(parse("a/b/C").unwrap_err().to_string(), "`a/b/C` is not a module address");
    }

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
