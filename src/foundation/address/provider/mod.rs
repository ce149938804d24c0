//! What provider source addresses (`addr`) share with the patterns that select them
//! (`pattern`): their parts, and their errors.

mod addr;
mod pattern;

use crate::address::hostname::{Hostname, Idn};
use crate::address::tool::Tool;
use crate::diagnostic::{Classification, Classify, ErrorKind, ParseError};

pub use addr::{ProviderAddr, ProviderSource};
pub use pattern::ProviderPattern;
pub(crate) use pattern::{WILDCARD, join_parts, parse_part};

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

/// Why a text is not the address of an installable provider. Each variant holds the text as given.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProviderAddrError {
    #[error("`{0}` is not a provider address; expected `[HOST/][NAMESPACE/]TYPE`")]
    Malformed(String),
    #[error("provider address `{text}` does not begin with a host name")]
    InvalidHost { text: String, source: ParseError },
    #[error("provider address `{text}` has the invalid namespace `{namespace}`")]
    InvalidNamespace { text: String, namespace: String },
    #[error("provider address `{text}` has the invalid type `{ty}`")]
    InvalidType { text: String, ty: String },
    /// The type begins with a prefix such as `terraform-`, which belongs in the name of the
    /// provider's repository.
    #[error("provider address `{text}` has a type that begins with `{prefix}`")]
    ReservedTypePrefix {
        text: String,
        /// The normalised type.
        ty: String,
        prefix: &'static str,
    },
    #[error("provider `{0}` is built into Terraform and OpenTofu, and cannot be installed")]
    BuiltIn(String),
    /// The namespace of providers from before namespaces existed.
    #[error("provider address `{0}` is in the legacy namespace `-` and cannot be installed")]
    Legacy(String),
    #[error("provider address `{text}` is not in its canonical form")]
    NotCanonical { text: String, canonical: String },
}

impl Classify for ProviderAddrError {
    fn classify(&self) -> Classification {
        match self {
            Self::Malformed(text) => ErrorKind::Usage.hints(malformed_hint(text)),
            Self::InvalidHost { source, .. } => source.classify(),
            Self::InvalidNamespace { namespace, .. } => ErrorKind::Usage.hint(part_hint(namespace)),
            Self::InvalidType { ty, .. } => ErrorKind::Usage.hint(part_hint(ty)),
            Self::ReservedTypePrefix { text, ty, .. } => {
                ErrorKind::Usage.hints(prefix_hint(text, ty))
            }
            Self::Legacy(address) => ErrorKind::Usage.hints(legacy_hint(address)),
            Self::NotCanonical { canonical, .. } => {
                ErrorKind::Usage.hint(format!("write it as `{canonical}`"))
            }
            Self::BuiltIn(_) => ErrorKind::Usage.into(),
        }
    }
}

/// Suggests removing the scheme from an address that is written as a URL. Does not repeat the
/// address, which may contain a password.
fn malformed_hint(text: &str) -> Option<String> {
    let (scheme, _) = text.split_once("://")?;
    matches!(scheme, "http" | "https").then(|| format!("leave out `{scheme}://`"))
}

fn part_hint(part: &str) -> &'static str {
    if part == "-" {
        return "replace `-` with the provider's namespace";
    }
    "use only letters, digits and single hyphens, and no hyphen at either end"
}

fn prefix_hint(text: &str, ty: &str) -> Option<String> {
    let short = ["terraform-provider-", "opentofu-provider-"]
        .iter()
        .find_map(|prefix| ty.strip_prefix(prefix))
        .filter(|short| !short.is_empty())?;
    let (rest, _) = text.rsplit_once('/')?;

    Some(format!("use the name of the provider, not of its repository: `{rest}/{short}`"))
}

/// Suggests the `hashicorp` namespace, to which most legacy addresses refer.
fn legacy_hint(address: &str) -> Option<String> {
    let (_, ty) = address.rsplit_once('/')?;
    Some(format!("add the provider's namespace; most are `hashicorp/{ty}`"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::provider::addr::{ProviderAddr, ProviderSource};
    use crate::address::tool::Tool;

    #[test]
    fn hint_fits_the_mistake() {
        let cases = [
            ("https://registry.terraform.io/a/b", "leave out `https://`"),
            (
                "acme/terraform-provider-net",
                "use the name of the provider, not of its repository: `acme/net`",
            ),
            ("example.com/-/aws", "replace `-` with the provider's namespace"),
            ("a/b_c", "use only letters, digits and single hyphens, and no hyphen at either end"),
        ];

        for (text, hint) in cases {
            let error = ProviderSource::parse(text, Tool::Terraform).unwrap_err();
            assert_eq!(error.hints(), [hint], "{text}");
        }
    }

    #[test]
    fn hint_for_lock_file_addresses_shows_the_canonical_form() {
        let hints = |text: &str| ProviderAddr::parse_canonical(text).unwrap_err().hints();
        assert_eq!(hints("hashicorp/AWS"), ["write it as `registry.terraform.io/hashicorp/aws`"]);
        assert_eq!(
            hints("registry.terraform.io/-/aws"),
            ["add the provider's namespace; most are `hashicorp/aws`"]
        );
    }
}
