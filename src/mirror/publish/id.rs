//! [`ReleaseId`]: the address and version under which a module or provider is published.

use std::fmt;
use std::str::FromStr;

use provender_foundation::address::{Hostname, ModuleAddr, PackagePattern, ProviderAddr, Tool};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::version::{ModuleVersion, Version};

use crate::{CatalogId, EntryId};

pub(super) const ADDRESS_HINT: &str =
    "a module is `HOST/NAMESPACE/NAME/SYSTEM@1.2.3`, and a provider is `HOST/NAMESPACE/TYPE@1.2.3`";

/// Identifies a release. Its version is a full semantic version, and its host is not a public
/// registry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReleaseId {
    Module(ModuleAddr, ModuleVersion),
    Provider(ProviderAddr, Version),
}

impl ReleaseId {
    /// The registry host in the address of the release.
    pub fn host(&self) -> &Hostname {
        match self {
            Self::Module(addr, _) => addr.hostname(),
            Self::Provider(addr, _) => addr.hostname(),
        }
    }

    /// The part of the address after the host, e.g. `acme` in `example.com/acme/vpc/aws`.
    pub fn namespace(&self) -> &str {
        match self {
            Self::Module(addr, _) => addr.namespace(),
            Self::Provider(addr, _) => addr.namespace(),
        }
    }

    /// The catalog that holds all versions of this module or provider.
    pub fn catalog(&self) -> CatalogId {
        match self {
            Self::Module(addr, _) => CatalogId::Module(addr.clone()),
            Self::Provider(addr, _) => CatalogId::Provider(addr.clone()),
        }
    }

    pub(super) fn entry(&self) -> EntryId {
        match self {
            Self::Module(_, version) => EntryId::Module(version.clone()),
            Self::Provider(_, version) => EntryId::Provider(version.clone()),
        }
    }

    pub(super) fn address(&self) -> String {
        self.catalog().name()
    }

    pub(super) fn version(&self) -> String {
        self.entry().version().unwrap_or_default()
    }
}

impl FromStr for ReleaseId {
    type Err = Diagnostic;

    /// Parses `ADDRESS@VERSION`. The version may start with `v`, as tags do.
    fn from_str(text: &str) -> Result<Self, Diagnostic> {
        PackagePattern::reject(text)?;

        let invalid = |problem| invalid_argument(text, problem);

        let (address, version) = text.split_once('@').ok_or_else(|| invalid("has no version"))?;
        let version = version.strip_prefix('v').unwrap_or(version);
        if semver::Version::parse(version).is_err() {
            return Err(invalid("does not end with a version of three numbers"));
        }

        let id = match ReleaseAddress::parse_own(address, text)? {
            ReleaseAddress::Module(addr) => Self::Module(addr, version.parse()?),
            ReleaseAddress::Provider(addr) => Self::Provider(addr, version.parse()?),
        };
        if matches!(&id, Self::Provider(_, version) if version.is_unspecified()) {
            return Err(invalid("has the version 0.0.0, which the tools never select"));
        }

        Ok(id)
    }
}

/// The address of a release, without its version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum ReleaseAddress {
    Module(ModuleAddr),
    Provider(ProviderAddr),
}

impl ReleaseAddress {
    /// Parses an address with a host. Errors quote `argument`, which contains it.
    pub(super) fn parse(address: &str, argument: &str) -> Result<Self, Diagnostic> {
        let invalid = |problem| invalid_argument(argument, problem);

        // Without its host, a module would pass for a provider.
        let first = address.split('/').next().unwrap_or_default();
        let has_host = Hostname::looks_like(first);

        // With a host, Terraform accepts every address that OpenTofu accepts, and some more.
        match address.split('/').count() {
            4 => Ok(Self::Module(ModuleAddr::parse(address, Tool::Terraform)?)),
            3 if !has_host => Err(invalid("has no host, such as `tf.example.com`")),
            3 => Ok(Self::Provider(ProviderAddr::parse(address, Tool::Terraform)?)),
            _ => Err(invalid("is not an address with a host")),
        }
    }

    /// Like [`Self::parse`], but refuses the public registries.
    pub(super) fn parse_own(address: &str, argument: &str) -> Result<Self, Diagnostic> {
        let address = Self::parse(address, argument)?;
        check_own_host(address.host())?;
        Ok(address)
    }

    pub(super) fn host(&self) -> &Hostname {
        match self {
            Self::Module(addr) => addr.hostname(),
            Self::Provider(addr) => addr.hostname(),
        }
    }

    pub(super) fn namespace(&self) -> &str {
        match self {
            Self::Module(addr) => addr.namespace(),
            Self::Provider(addr) => addr.namespace(),
        }
    }

    pub(super) fn catalog(&self) -> CatalogId {
        match self {
            Self::Module(addr) => CatalogId::Module(addr.clone()),
            Self::Provider(addr) => CatalogId::Provider(addr.clone()),
        }
    }
}

fn invalid_argument(argument: &str, problem: &str) -> Diagnostic {
    ErrorKind::Usage.error(format!("`{argument}` {problem}")).hint(ADDRESS_HINT)
}

/// Fails if `host` is a public registry.
pub(super) fn check_own_host(host: &Hostname) -> Result<(), Diagnostic> {
    if host.is_public_registry() {
        return Err(ErrorKind::Usage
            .error(format!("`{host}` is a public registry"))
            .hint("use the host name of your own server"));
    }

    Ok(())
}

impl fmt::Display for ReleaseAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.catalog().name().fmt(f)
    }
}

impl fmt::Display for ReleaseId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` {}", self.address(), self.version())
    }
}

/// The error for an invalid release, with kind `Verification`.
pub(super) fn invalid(message: impl Into<String>) -> Diagnostic {
    ErrorKind::Verification.error(message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn release_needs_a_private_host_and_a_complete_version() {
        for (text, expected) in [
            ("a.test/acme/vpc/aws@v1.2.3", Some("`a.test/acme/vpc/aws` 1.2.3")),
            ("a.test/Acme/Net@1.0.0-rc.1", Some("`a.test/acme/net` 1.0.0-rc.1")),
            ("a.test/my_org/opentofu-x@1.0.0", Some("`a.test/my_org/opentofu-x` 1.0.0")),
            ("a.test/acme/vpc/aws@1.2", None),
            ("a.test/acme/vpc/aws", None),
            ("a.test/acme/net@0.0.0", None),
            ("acme/net@1.0.0", None),
            ("acme/vpc/aws@1.2.0", None),
            ("localhost/acme/vpc/aws@1.0.0", None),
            ("Registry.Terraform.io:443/acme/net@1.0.0", None),
        ] {
            let id = text.parse::<ReleaseId>().ok().map(|id| id.to_string());
            assert_eq!(id.as_deref(), expected, "{text}");
        }
    }
}
