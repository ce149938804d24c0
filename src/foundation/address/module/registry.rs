//! The address of a module package in a registry: `HOST/NAMESPACE/NAME/SYSTEM` (facts/modules 1.3).
//!
//! All parts end up in URLs and paths, so none of them may contain a separator or a dot.

use std::fmt;

use crate::address::hostname::Hostname;
use crate::address::module::source_error::ModuleSourceError;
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

    /// The module with another namespace and name. Both must be valid.
    pub(crate) fn with_names(&self, namespace: &str, name: &str) -> Self {
        Self { namespace: namespace.to_owned(), name: name.to_owned(), ..self.clone() }
    }

    /// The address as users of `tool` write it, without the default host.
    pub fn for_display(&self, tool: Tool) -> String {
        if self.hostname.for_display() == tool.default_host() {
            return format!("{}/{}/{}", self.namespace, self.name, self.target_system);
        }
        self.to_string()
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
        let parts: Vec<&str> = text.split('/').collect();
        let (host, [namespace, name, system]) = match parts[..] {
            [namespace, name, system] => (tool.default_host(), [namespace, name, system]),
            [host, namespace, name, system] => (host, [namespace, name, system]),
            _ => return Err(ModuleSourceError::WrongPartCount(text.to_owned())),
        };

        let hostname = parse_registry_host(text, host)?;
        if !is_valid_name(namespace) {
            return Err(namespace_error(text, namespace));
        }
        if !is_valid_name(name) {
            return Err(ModuleSourceError::InvalidName {
                text: text.to_owned(),
                name: name.to_owned(),
            });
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

pub(crate) fn parse_registry_host(text: &str, host: &str) -> Result<Hostname, ModuleSourceError> {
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

pub(crate) fn namespace_error(text: &str, namespace: &str) -> ModuleSourceError {
    let text = text.to_owned();
    if namespace.contains('.') {
        return ModuleSourceError::TooFewAfterHost(text);
    }
    ModuleSourceError::InvalidNamespace { text, namespace: namespace.to_owned() }
}

pub(crate) fn target_system_error(text: &str, system: &str) -> ModuleSourceError {
    let text = text.to_owned();
    if system.contains('?') {
        return ModuleSourceError::HasQuery(text);
    }
    ModuleSourceError::InvalidTargetSystem { text, system: system.to_owned() }
}

pub(crate) fn is_valid_name(part: &str) -> bool {
    let is_name_byte = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
    let is_valid_end = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);

    let bytes = part.as_bytes();
    bytes.len() <= MAX_PART_LEN
        && bytes.iter().all(|byte| is_name_byte(*byte))
        && is_valid_end(bytes.first())
        && is_valid_end(bytes.last())
}

pub(crate) fn is_valid_target_system(part: &str) -> bool {
    (1..=MAX_PART_LEN).contains(&part.len())
        && part.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
}

impl fmt::Display for ModuleAddr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { hostname, namespace, name, target_system } = self;
        write!(f, "{hostname}/{namespace}/{name}/{target_system}")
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
    fn the_default_host_is_left_out_for_its_tool() {
        let addr = ModuleAddr::parse("a/b/c", Tool::Tofu).unwrap();
        assert_eq!(addr.for_display(Tool::Tofu), "a/b/c");
        assert_eq!(addr.for_display(Tool::Terraform), "registry.opentofu.org/a/b/c");
    }
}
