//! The meanings of `source` strings and of addresses on the command line (facts/providers 12.1 to
//! 12.5).

use crate::address::hostname::Hostname;
use crate::address::provider::addr::{DEFAULT_NAMESPACE, LEGACY_NAMESPACE, ProviderAddr};
use crate::address::provider::error::ProviderAddrError;
use crate::address::provider::part::{normalize_type, parse_host, parse_namespace, parse_type};
use crate::address::tool::Tool;

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ProviderSource {
    Installable(ProviderAddr),
    /// `terraform.io/builtin/*`, and for OpenTofu also `opentofu.org/builtin/*`: a provider that is
    /// part of the tool. Holds the full address.
    BuiltIn(String),
    /// `DEFAULT_HOST/-/NAME`. Holds the full address.
    Legacy(String),
}

impl ProviderSource {
    /// Parses a `source` string or a command-line address (without `@`) with the defaults of
    /// `tool`: `[HOST/][NAMESPACE/]TYPE` (facts 12.1 to 12.5).
    ///
    /// If several parts are invalid, the type is reported first, then the namespace, then the host.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ProviderAddrError> {
        let parts: Vec<&str> = text.split('/').collect();
        if parts.iter().any(|part| part.is_empty()) {
            return Err(ProviderAddrError::Malformed(text.to_owned()));
        }
        match parts[..] {
            [ty] => Self::from_parts(text, tool.default_host(), DEFAULT_NAMESPACE, ty, tool),
            [namespace, ty] => check_prefix(text, ty, tool)
                .and_then(|()| Self::from_parts(text, tool.default_host(), namespace, ty, tool)),
            [host, namespace, ty] => check_prefix(text, ty, tool)
                .and_then(|()| Self::from_parts(text, host, namespace, ty, tool)),
            _ => Err(ProviderAddrError::Malformed(text.to_owned())),
        }
    }

    fn from_parts(
        text: &str,
        host: &str,
        namespace: &str,
        ty: &str,
        tool: Tool,
    ) -> Result<Self, ProviderAddrError> {
        let ty = parse_type(text, ty)?;
        if namespace == LEGACY_NAMESPACE {
            let hostname = parse_host(text, host)?;
            return Self::from_legacy(text, &hostname, &ty, tool);
        }
        let namespace = parse_namespace(text, namespace, tool)?;
        let hostname = parse_host(text, host)?;
        let addr = ProviderAddr::from_normalized_parts(hostname, namespace, ty);
        if addr.is_built_in(tool) {
            return Ok(Self::BuiltIn(addr.to_string()));
        }
        Ok(Self::Installable(addr))
    }

    /// The legacy namespace exists only on the default host. On other hosts `-` is an invalid
    /// namespace (facts 12.4).
    fn from_legacy(
        text: &str,
        hostname: &Hostname,
        ty: &str,
        tool: Tool,
    ) -> Result<Self, ProviderAddrError> {
        if hostname.for_display() == tool.default_host() {
            return Ok(Self::Legacy(format!("{hostname}/{LEGACY_NAMESPACE}/{ty}")));
        }
        Err(ProviderAddrError::InvalidNamespace {
            text: text.to_owned(),
            namespace: LEGACY_NAMESPACE.to_owned(),
        })
    }
}

/// Refuses types that begin with a product name and a hyphen (facts 12.3).
fn check_prefix(text: &str, ty: &str, tool: Tool) -> Result<(), ProviderAddrError> {
    let prefixes: &[&'static str] = match tool {
        Tool::Terraform => &["terraform-"],
        Tool::Tofu => &["terraform-", "opentofu-"],
    };
    // The next step reports types that are invalid for another reason.
    let Some(ty) = normalize_type(ty) else {
        return Ok(());
    };
    match prefixes.iter().find(|prefix| ty.starts_with(**prefix)) {
        Some(prefix) => {
            Err(ProviderAddrError::ReservedTypePrefix { text: text.to_owned(), ty, prefix })
        }
        None => Ok(()),
    }
}
