//! The address of a module package in a registry, `HOST/NAMESPACE/NAME/SYSTEM` (facts/modules 1.3),
//! and the patterns that select such addresses.
//!
//! All parts end up in URLs and paths, so none of them may contain a separator or a dot.

use std::fmt;

use crate::address::hostname::Hostname;
use crate::address::module::ModuleSourceError;
use crate::address::provider::{join_parts, parse_part};
use crate::address::tool::Tool;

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

        Ok(Self {
            hostname: parse_registry_host(text, host)?,
            namespace: parse_namespace(text, namespace)?,
            name: parse_name(text, name)?,
            target_system: parse_target_system(text, system)?,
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

fn parse_name(text: &str, name: &str) -> Result<String, ModuleSourceError> {
    if is_valid_name(name) {
        return Ok(name.to_owned());
    }
    Err(ModuleSourceError::InvalidName { text: text.to_owned(), name: name.to_owned() })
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

fn parse_namespace(text: &str, part: &str) -> Result<String, ModuleSourceError> {
    let namespace = part.to_owned();
    if is_valid_name(part) {
        return Ok(namespace);
    }
    if part.contains('.') {
        return Err(ModuleSourceError::TooFewAfterHost(text.to_owned()));
    }
    Err(ModuleSourceError::InvalidNamespace { text: text.to_owned(), namespace })
}

fn parse_target_system(text: &str, part: &str) -> Result<String, ModuleSourceError> {
    let system = part.to_owned();
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    if (1..=MAX_PART_LEN).contains(&part.len()) && part.bytes().all(is_allowed) {
        return Ok(system);
    }
    if part.contains('?') {
        return Err(ModuleSourceError::HasQuery(text.to_owned()));
    }
    Err(ModuleSourceError::InvalidTargetSystem { text: text.to_owned(), system })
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

impl fmt::Display for ModuleAddr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { hostname, namespace, name, target_system } = self;
        write!(f, "{hostname}/{namespace}/{name}/{target_system}")
    }
}

/// A module address in which whole parts may be `*`, for which `None` stands. Ignores the case of
/// names, as registries do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModulePattern {
    host: Option<Hostname>,
    namespace: Option<String>,
    name: Option<String>,
    target_system: Option<String>,
}

impl ModulePattern {
    /// Parses `[HOST/]NAMESPACE/NAME/SYSTEM`. The host defaults to the default one of `tool`.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ModuleSourceError> {
        let [host, namespace, name, system] = split_parts(text, tool)?;

        Ok(Self {
            host: parse_part(host, |host| parse_registry_host(text, host))?,
            namespace: parse_part(namespace, |namespace| parse_namespace(text, namespace))?,
            name: parse_part(name, |name| parse_name(text, name))?,
            target_system: parse_part(system, |system| parse_target_system(text, system))?,
        })
    }

    pub(crate) fn host(&self) -> Option<&Hostname> {
        self.host.as_ref()
    }

    pub(crate) fn namespace(&self) -> Option<&str> {
        self.namespace.as_deref()
    }

    /// Whether each part is `*` or equals that of `addr`, ignoring case.
    pub fn matches(&self, addr: &ModuleAddr) -> bool {
        let names = [
            (&self.namespace, addr.namespace()),
            (&self.name, addr.name()),
            (&self.target_system, addr.target_system()),
        ];
        let is_match = |(part, name): (&Option<String>, &str)| {
            part.as_ref().is_none_or(|expected| expected.eq_ignore_ascii_case(name))
        };

        self.host().is_none_or(|host| host == addr.hostname()) && names.into_iter().all(is_match)
    }

    /// Rewrites `addr`, which this pattern matches, with the pattern's upper and lower case in the
    /// namespace and name.
    pub(crate) fn respell(&self, addr: &ModuleAddr) -> ModuleAddr {
        let namespace = self.namespace().unwrap_or(addr.namespace()).to_owned();
        let name = self.name.as_deref().unwrap_or(addr.name()).to_owned();
        ModuleAddr { namespace, name, ..addr.clone() }
    }
}

impl fmt::Display for ModulePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let host = self.host().map(Hostname::for_display);
        let parts = [host, self.namespace(), self.name.as_deref(), self.target_system.as_deref()];
        f.write_str(&join_parts(&parts))
    }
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
