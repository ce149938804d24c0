//! The parts of provider addresses: namespace, type and host (facts/providers 12.2).

use crate::address::hostname::Hostname;
use crate::address::idn::Idn;
use crate::address::provider::error::ProviderAddrError;
use crate::address::tool::Tool;

/// Normalises the type in the address `text`.
pub(crate) fn parse_type(text: &str, ty: &str) -> Result<String, ProviderAddrError> {
    normalize_type(ty)
        .ok_or_else(|| ProviderAddrError::InvalidType { text: text.to_owned(), ty: ty.to_owned() })
}

/// Normalises the namespace in the address `text`.
pub(crate) fn parse_namespace(
    text: &str,
    namespace: &str,
    tool: Tool,
) -> Result<String, ProviderAddrError> {
    normalize_namespace(namespace, tool).ok_or_else(|| ProviderAddrError::InvalidNamespace {
        text: text.to_owned(),
        namespace: namespace.to_owned(),
    })
}

/// Parses the host in the address `text`.
pub(crate) fn parse_host(text: &str, host: &str) -> Result<Hostname, ProviderAddrError> {
    host.parse().map_err(|source| ProviderAddrError::InvalidHost { text: text.to_owned(), source })
}

/// Normalises a namespace, or returns `None` if it is invalid (facts/providers 12.2). Terraform
/// allows `_` since 1.16.
pub(crate) fn normalize_namespace(part: &str, tool: Tool) -> Option<String> {
    match tool {
        Tool::Terraform => normalize_part(part, Idn::map_with_underscores),
        Tool::Tofu => normalize_part(part, Idn::map),
    }
}

/// Normalises a type, or returns `None` if it is invalid (facts/providers 12.2).
pub(crate) fn normalize_type(part: &str) -> Option<String> {
    normalize_part(part, Idn::map)
}

/// Normalises a namespace or type with `map`; `None` if it is invalid. Checks for dots before and
/// after mapping, because the mapping can produce new dots.
fn normalize_part(part: &str, map: fn(&str) -> Option<Idn>) -> Option<String> {
    if part.is_empty() || part.contains('.') || part.contains("--") {
        return None;
    }

    let mapped = map(part)?.unicode;
    let is_valid = !mapped.is_empty() && !mapped.contains('.') && !mapped.contains("--");
    is_valid.then_some(mapped)
}
