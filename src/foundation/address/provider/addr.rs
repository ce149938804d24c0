//! Provider source addresses: hostname, namespace and type (facts/providers 12).
//!
//! Addresses come from configurations, lock files and directory names, and end up in paths and
//! URLs. Their parts cannot contain separators or dots, neither before nor after mapping. The host
//! is checked by [`Hostname`].

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use crate::address::hostname::Hostname;
use crate::address::provider::{
    ProviderAddrError, normalize_type, parse_host, parse_namespace, parse_type,
};
use crate::address::tool::Tool;
use crate::macros::{deserialize_from_string, serialize_as_string};

const LEGACY_NAMESPACE: &str = "-";
const DEFAULT_NAMESPACE: &str = "hashicorp";
const BUILT_IN_NAMESPACE: &str = "builtin";
const BUILT_IN_HOST: &str = "terraform.io";
const TOFU_BUILT_IN_HOST: &str = "opentofu.org";

/// An installable provider, which is never a built-in one and never in the legacy namespace `-`.
///
/// Ordered by host (in comparison form), namespace and type, each bytewise. `Display` prints the
/// full address, with the host in display form.
///
/// Cheap to clone, because every package, plan, outcome and error has one.
///
/// # Examples
///
/// ```
/// use provender_foundation::address::{ProviderAddr, ProviderSource, Tool};
///
/// let addr = ProviderAddr::parse_canonical("registry.opentofu.org/hashicorp/aws")?;
/// assert_eq!(addr.namespace(), "hashicorp");
///
/// // A configuration may omit the host, and use any case.
/// let source = ProviderSource::parse("HashiCorp/AWS", Tool::Tofu)?;
/// assert_eq!(source, ProviderSource::Installable(addr));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ProviderAddr(Arc<AddrParts>);

#[derive(Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct AddrParts {
    hostname: Hostname,
    namespace: String,
    ty: String,
}

impl PartialOrd for ProviderAddr {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for ProviderAddr {
    fn cmp(&self, other: &Self) -> Ordering {
        // Compare the pointers first, since thousands of packages share one address.
        if Arc::ptr_eq(&self.0, &other.0) { Ordering::Equal } else { self.0.cmp(&other.0) }
    }
}

impl ProviderAddr {
    /// Joins parts that are already normalised.
    pub(crate) fn from_normalized_parts(hostname: Hostname, namespace: String, ty: String) -> Self {
        Self(Arc::new(AddrParts { hostname, namespace, ty }))
    }

    /// The origin registry, which is the tool's default if the source names none.
    pub fn hostname(&self) -> &Hostname {
        &self.0.hostname
    }

    /// The normalised namespace.
    pub fn namespace(&self) -> &str {
        &self.0.namespace
    }

    /// The normalised type.
    pub fn ty(&self) -> &str {
        &self.0.ty
    }

    /// Parses only the full canonical form, which is what `Display` prints. Accepts every address
    /// that either tool can install, so it suits addresses that we have stored.
    ///
    /// Fails if [`Self::from_parts`] refuses the parts, or `text` is another spelling of a valid
    /// address.
    pub fn parse_canonical(text: &str) -> Result<Self, ProviderAddrError> {
        let addr = match text.split('/').collect::<Vec<_>>()[..] {
            [host, namespace, ty] => Self::from_parts(host, namespace, ty)?,
            _ => Self::parse(text, Tool::Terraform)?,
        };

        addr.require_canonical(text)
    }

    /// Parses the full canonical form by the rules of `tool`, as in its lock file
    /// (facts/providers 5.3).
    pub fn parse_canonical_for(text: &str, tool: Tool) -> Result<Self, ProviderAddrError> {
        Self::parse(text, tool)?.require_canonical(text)
    }

    /// Parses `[HOST/][NAMESPACE/]TYPE` with the defaults of `tool`.
    ///
    /// Fails if the address is invalid, built in or in the legacy namespace.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ProviderAddrError> {
        match ProviderSource::parse(text, tool)? {
            ProviderSource::Installable(addr) => Ok(addr),
            ProviderSource::BuiltIn(address) => Err(ProviderAddrError::BuiltIn(address)),
            ProviderSource::Legacy(address) => Err(ProviderAddrError::Legacy(address)),
        }
    }

    /// Returns the address if `text` is exactly its canonical form.
    fn require_canonical(self, text: &str) -> Result<Self, ProviderAddrError> {
        if self.to_string() == text {
            return Ok(self);
        }
        Err(ProviderAddrError::NotCanonical { text: text.to_owned(), canonical: self.to_string() })
    }

    /// Builds an address from the directory names of a mirror and normalises each part
    /// (facts/providers 6.3).
    ///
    /// Accepts types that begin with `terraform-`, because a source address of one part can refer
    /// to such a provider (facts/providers 12.3).
    ///
    /// Fails if a part is invalid, the host is in punycode, the namespace is the legacy one, or the
    /// address is the built-in provider of `terraform.io`.
    pub fn from_parts(host: &str, namespace: &str, ty: &str) -> Result<Self, ProviderAddrError> {
        let text = format!("{host}/{namespace}/{ty}");
        let ty = parse_type(&text, ty)?;
        if namespace == LEGACY_NAMESPACE {
            return Err(ProviderAddrError::Legacy(text));
        }

        let namespace = parse_namespace(&text, namespace, Tool::Terraform)?;
        let hostname = parse_host(&text, host)?;
        let addr = Self::from_normalized_parts(hostname, namespace, ty);
        if addr.is_built_in(Tool::Terraform) {
            return Err(ProviderAddrError::BuiltIn(addr.to_string()));
        }

        Ok(addr)
    }

    /// The provider of a local name without `source`: `DEFAULT_HOST/hashicorp/NAME`, or the
    /// built-in provider for `terraform` (facts/providers 12.5).
    pub fn implied(name: &str, tool: Tool) -> Result<ProviderSource, ProviderAddrError> {
        let ty = parse_type(name, name)?;
        if ty == "terraform" {
            let address = format!("{BUILT_IN_HOST}/{BUILT_IN_NAMESPACE}/{ty}");
            return Ok(ProviderSource::BuiltIn(address));
        }

        let hostname = parse_host(name, tool.default_host())?;
        let namespace = DEFAULT_NAMESPACE.to_owned();
        Ok(ProviderSource::Installable(Self::from_normalized_parts(hostname, namespace, ty)))
    }

    /// The provider with the same name in the registry of `tool`, if this one is in the registry of
    /// the other tool.
    pub fn with_default_registry(&self, tool: Tool) -> Option<Self> {
        if self.0.hostname.for_comparison() != tool.other().default_host() {
            return None;
        }

        // The default hosts are valid names.
        Some(self.with_hostname(&tool.default_host().parse().ok()?))
    }

    /// Replaces the host with `backend_host` if it is a [backend
    /// alias](Hostname::backend_aliases). Other addresses are unchanged.
    #[must_use]
    pub fn resolve_alias(&self, backend_host: Option<&Hostname>) -> Self {
        match backend_host {
            Some(host) if self.0.hostname.is_backend_alias() => self.with_hostname(host),
            Some(_) | None => self.clone(),
        }
    }

    /// The provider with the same namespace and type in another registry.
    #[must_use]
    pub fn with_hostname(&self, hostname: &Hostname) -> Self {
        Self::from_normalized_parts(hostname.clone(), self.0.namespace.clone(), self.0.ty.clone())
    }

    /// The address for messages, without the host if it is the default one of `tool`
    /// (facts/providers 12.7).
    pub fn for_display(&self, tool: Tool) -> String {
        if self.0.hostname.for_display() == tool.default_host() {
            return format!("{}/{}", self.0.namespace, self.0.ty);
        }
        self.to_string()
    }

    /// Whether this is an address that the tools assume for a provider without `source`.
    pub fn is_implied(&self) -> bool {
        self.namespace() == DEFAULT_NAMESPACE && self.hostname().is_public_registry()
    }

    pub(crate) fn is_built_in(&self, tool: Tool) -> bool {
        let host = self.0.hostname.for_display();
        self.0.namespace == BUILT_IN_NAMESPACE
            && (host == BUILT_IN_HOST || (tool == Tool::Tofu && host == TOFU_BUILT_IN_HOST))
    }
}

impl fmt::Display for ProviderAddr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.0.hostname, self.0.namespace, self.0.ty)
    }
}

serialize_as_string!(ProviderAddr);
deserialize_from_string!(ProviderAddr);

impl FromStr for ProviderAddr {
    type Err = ProviderAddrError;

    fn from_str(text: &str) -> Result<Self, ProviderAddrError> {
        Self::parse_canonical(text)
    }
}

/// A parsed provider `source` or command-line address, which need not name an installable provider.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ProviderSource {
    /// A provider that has packages in a registry or mirror.
    Installable(ProviderAddr),
    /// `terraform.io/builtin/*`, and for OpenTofu also `opentofu.org/builtin/*`: a provider that is
    /// part of the tool. Holds the full address.
    BuiltIn(String),
    /// `DEFAULT_HOST/-/NAME`. Holds the full address.
    Legacy(String),
}

impl ProviderSource {
    /// Parses a `source` string or a command-line address (without `@`) with the defaults of
    /// `tool`: `[HOST/][NAMESPACE/]TYPE` (facts/providers 12.1 to 12.5).
    ///
    /// Fails if there are more than three parts, a part is empty or invalid, or the type has a
    /// reserved prefix. If several parts are invalid, the type is reported first, then the
    /// namespace, then the host.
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
            // The legacy namespace exists only on the default host. On other hosts `-` is an invalid
            // namespace (facts/providers 12.4).
            if hostname.for_display() == tool.default_host() {
                return Ok(Self::Legacy(format!("{hostname}/{LEGACY_NAMESPACE}/{ty}")));
            }
        }

        let namespace = parse_namespace(text, namespace, tool)?;
        let hostname = parse_host(text, host)?;
        let addr = ProviderAddr::from_normalized_parts(hostname, namespace, ty);

        if addr.is_built_in(tool) {
            return Ok(Self::BuiltIn(addr.to_string()));
        }
        Ok(Self::Installable(addr))
    }
}

/// Refuses types that begin with a product name and a hyphen (facts/providers 12.3).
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

#[cfg(test)]
mod tests {
    use super::*;

    fn addr(text: &str) -> ProviderAddr {
        text.parse().unwrap()
    }

    #[test]
    fn canonical_form_parses_back() {
        for text in [
            "registry.terraform.io/hashicorp/aws",
            "example.com:8443/acme/net",
            "example.com/acme_corp/opentofu-net",
            "registry.terraform.io/hashicorp/terraform-net",
            "испытание.com/münchen/faß",
        ] {
            assert_eq!(addr(text).to_string(), text);
        }
    }

    #[test]
    fn parse_canonical_refuses_other_spellings() {
        use ProviderAddrError::{BuiltIn, InvalidHost, Legacy, NotCanonical};
        let parse_error = |text: &str| ProviderAddr::parse_canonical(text).unwrap_err();
        assert!(matches!(parse_error("hashicorp/aws"), NotCanonical { .. }));
        assert!(matches!(parse_error("aws"), NotCanonical { .. }));
        assert!(matches!(parse_error("Example.com/acme/net"), NotCanonical { .. }));
        assert!(matches!(parse_error("example.com:443/acme/net"), NotCanonical { .. }));
        assert!(matches!(parse_error("xn--80akhbyknj4f.com/a/b"), InvalidHost { .. }));
        assert!(matches!(parse_error("terraform.io/builtin/terraform"), BuiltIn(_)));
        assert!(matches!(parse_error("registry.terraform.io/-/aws"), Legacy(_)));
    }

    #[test]
    fn directory_names_are_normalised() {
        let parsed = ProviderAddr::from_parts("Example.com", "Acme", "Terraform-X").unwrap();
        assert_eq!(parsed.to_string(), "example.com/acme/terraform-x");

        for (host, namespace) in
            [("xn--sknad-vua.test", "a"), ("a.b", "-"), ("terraform.io", "builtin")]
        {
            assert!(ProviderAddr::from_parts(host, namespace, "x").is_err(), "{host}/{namespace}");
        }
    }

    #[test]
    fn namespaces_may_hold_underscores_for_terraform() {
        let parse = |text| ProviderAddr::parse_canonical_for(text, Tool::Terraform);
        let text = "example.com/acme_corp/net";
        assert_eq!(parse(text).unwrap().to_string(), text);
        assert!(ProviderAddr::parse_canonical_for(text, Tool::Tofu).is_err());
        assert!(parse("example.com/acme/net_work").is_err());
        assert!(parse("acme_corp.example.com/acme/net").is_err());
    }

    #[test]
    fn implied_provider_of_terraform_is_built_in() {
        let terraform = ProviderAddr::implied("terraform", Tool::Tofu).unwrap();
        assert_eq!(terraform, ProviderSource::BuiltIn("terraform.io/builtin/terraform".into()));

        let null = ProviderAddr::implied("null", Tool::Tofu).unwrap();
        assert_eq!(null, ProviderSource::Installable(addr("registry.opentofu.org/hashicorp/null")));
        assert!(ProviderAddr::implied("a_b", Tool::Terraform).is_err());
    }

    #[test]
    fn addresses_sort_by_tuple_not_by_joined_text() {
        let mut sorted =
            [addr("a.com/a-b/c"), addr("a.com/a/d"), addr("é.com/a/a"), addr("z.com/a/a")];
        sorted.sort();

        let texts: Vec<String> = sorted.iter().map(ToString::to_string).collect();
        assert_eq!(texts, ["a.com/a/d", "a.com/a-b/c", "é.com/a/a", "z.com/a/a"]);
    }

    #[test]
    fn refuses_parts_that_map_to_a_parent_directory() {
        for part in
            ["..", "。。", "‥", "a。b", ".", "a／b", "a\\b", "\u{ff0d}", "a\u{ff0d}\u{ff0d}b"]
        {
            let text = format!("example.com/{part}/x");
            assert!(ProviderSource::parse(&text, Tool::Terraform).is_err(), "{part}");
            assert!(ProviderAddr::from_parts("example.com", "x", part).is_err(), "{part}");
        }
    }

    #[test]
    fn default_host_is_left_out_of_messages() {
        let aws = addr("registry.terraform.io/hashicorp/aws");
        assert_eq!(aws.for_display(Tool::Terraform), "hashicorp/aws");
        assert_eq!(aws.for_display(Tool::Tofu), "registry.terraform.io/hashicorp/aws");
    }
}
