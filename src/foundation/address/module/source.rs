//! Module sources: local paths, registry addresses and everything else (facts/modules 1.1 to 1.6).
//!
//! The texts come from configurations, manifests and registries. Sources that could leave the
//! package's directory are refused here or when they become a [`PackageSubdir`].

use std::fmt;

use crate::address::hostname::Hostname;
use crate::address::module::ModuleSourceError;
use crate::address::module::registry::ModuleAddr;
use crate::address::module::remote::RemoteModule;
use crate::address::module::subdir::{self, OutsidePackageError, PackageSubdir, clean_path};
use crate::address::tool::Tool;
use crate::secret::Redacted;

/// The parsed `source` argument of a module call. `Display` prints the normal form, which is
/// written to manifests and used for comparison. It may contain secrets (see
/// [`ModuleSource::id`] and [`ModuleSource::redacted`]).
///
/// # Examples
///
/// ```
/// use provender_foundation::address::{ModuleSource, Tool};
///
/// let registry = ModuleSource::parse("hashicorp/consul/aws", Tool::Terraform)?;
/// assert_eq!(registry.to_string(), "registry.terraform.io/hashicorp/consul/aws");
///
/// let shorthand = ModuleSource::parse("github.com/acme/network", Tool::Terraform)?;
/// assert_eq!(shorthand.to_string(), "git::https://github.com/acme/network.git");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ModuleSource {
    /// A directory in the caller's package: a relative path that begins with `./` or `../` and is
    /// separated by `/`.
    Local(String),
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[//SUBDIR]`, the only kind of source that has versions.
    Registry(RegistryModule),
    /// Anything that a getter fetches.
    Remote(RemoteModule),
}

/// A directory in a package from a registry.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RegistryModule {
    /// The part before `//`, which identifies the package.
    pub addr: ModuleAddr,
    /// The module's directory in the package, separated by `/`, or empty for the package's root.
    pub subdir: String,
}

impl ModuleSource {
    /// Classifies and normalises the `source` of a call without `version`.
    ///
    /// Fails if `text` is empty, or is not a local path, a registry address or a valid remote
    /// source.
    pub fn parse(text: &str, tool: Tool) -> Result<Self, ModuleSourceError> {
        if text.is_empty() {
            return Err(ModuleSourceError::Empty);
        }
        if Self::is_local(text) {
            return Ok(Self::Local(normalize_local_path(text)));
        }

        // A text is a registry address if and only if it parses as one (facts/modules 1.1).
        if let Ok(module) = RegistryModule::parse(text, tool) {
            return Ok(Self::Registry(module));
        }
        RemoteModule::parse(text, tool).map(Self::Remote)
    }

    /// Parses the `source` of a call with `version`, which must be a registry address.
    ///
    /// Fails if `text` is a local path, or anything else that is not
    /// `[HOST/]NAMESPACE/NAME/SYSTEM[//SUBDIR]` with valid parts.
    pub fn parse_versioned(text: &str, tool: Tool) -> Result<Self, ModuleSourceError> {
        if Self::is_local(text) {
            return Err(ModuleSourceError::LocalPath(text.to_owned()));
        }
        RegistryModule::parse(text, tool).map(Self::Registry)
    }

    /// Whether `text` is a local path: it begins with `./` or `../`, or the same with a backslash.
    pub fn is_local(text: &str) -> bool {
        ["./", "../", ".\\", "..\\"].iter().any(|prefix| text.starts_with(prefix))
    }

    /// Whether `text` is a registry address. An address with an invalid name or target system
    /// counts too, so that parsing it reports that mistake.
    pub fn is_registry(text: &str) -> bool {
        // The tool only decides the default host.
        matches!(
            Self::parse_versioned(text, Tool::Terraform),
            Ok(_)
                | Err(ModuleSourceError::InvalidName { .. }
                    | ModuleSourceError::InvalidTargetSystem { .. })
        )
    }

    /// The host of a registry source, if it is an alias for the backend's host, such as
    /// `localterraform.com`.
    pub fn backend_alias(&self) -> Option<&Hostname> {
        let Self::Registry(module) = self else { return None };
        Some(module.addr.hostname()).filter(|host| host.is_backend_alias())
    }

    /// The same registry source on `host`. Other sources, and `None`, change nothing.
    #[must_use]
    pub fn with_registry(&self, host: Option<&Hostname>) -> Self {
        match (self, host) {
            (Self::Registry(module), Some(host)) => Self::Registry(RegistryModule {
                addr: module.addr.with_hostname(host),
                subdir: module.subdir.clone(),
            }),
            (Self::Registry(_), None) | (Self::Local(_) | Self::Remote(_), _) => self.clone(),
        }
    }

    /// The normal form without secrets, for messages.
    pub fn redacted(&self) -> Redacted {
        match self {
            Self::Remote(module) => module.redacted(),
            Self::Local(_) | Self::Registry(_) => Redacted(self.to_string()),
        }
    }

    /// The module's directory in its package, which is the package itself for local modules.
    ///
    /// Fails if the subdirectory leaves the package.
    pub fn directory(&self) -> Result<PackageSubdir, OutsidePackageError> {
        match self {
            Self::Local(_) => Ok(PackageSubdir::root()),
            Self::Registry(module) => module.subdir.parse(),
            Self::Remote(module) => module.subdir().parse(),
        }
    }

    /// Whether the module can be in this directory of its package. A registry may choose the
    /// directories above the one that the source names.
    pub fn matches_dir(&self, dir: &PackageSubdir) -> bool {
        let Ok(source_dir) = self.directory() else {
            return false;
        };
        if source_dir.is_pattern() || source_dir == *dir {
            return true;
        }

        match self {
            Self::Registry(_) => {
                source_dir.is_root() || dir.as_str().ends_with(&format!("/{source_dir}"))
            }
            Self::Local(_) | Self::Remote(_) => false,
        }
    }
}

impl RegistryModule {
    fn parse(text: &str, tool: Tool) -> Result<Self, ModuleSourceError> {
        let split = subdir::split(text);
        if split.subdir.starts_with("../") {
            return Err(ModuleSourceError::SubdirOutside(text.to_owned()));
        }

        let addr = ModuleAddr::parse(&split.package, tool)?;
        Ok(Self { addr, subdir: split.subdir })
    }
}

impl fmt::Display for RegistryModule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&subdir::join(&self.addr.to_string(), &self.subdir))
    }
}

impl fmt::Display for ModuleSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Local(path) => f.write_str(path),
            Self::Registry(module) => module.fmt(f),
            Self::Remote(module) => module.fmt(f),
        }
    }
}

/// Cleans a local path. A lone `..` gets a `./` in front, a quirk that is visible in manifests
/// (facts/modules 1.2).
fn normalize_local_path(text: &str) -> String {
    let clean = clean_path(&text.replace('\\', "/"));
    if clean.starts_with("../") { clean } else { format!("./{clean}") }
}

/// Who wrote the source of a module call. This decides whether the source may name local paths and
/// use the user's credentials. With either, a third party's module could get private code copied
/// into a mirror (promises 5 and 6).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SourceAuthor {
    /// The user, in a module on this machine's disk. Only such a source may name a local path.
    FirstParty,
    /// A package that the user has named calls a source in its own organisation. The download may
    /// use the user's credentials.
    Organisation,
    /// The source is in any other downloaded package, and is not trusted.
    ThirdParty,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn registry_addresses_are_recognised() {
        for (source, expected) in [
            ("acme/vpc/aws", true),
            ("acme/vpc/AWS", true),
            ("example.com/acme/vpc/aws//sub", true),
            ("./a/b/c", false),
            ("git::https://example.com/x.git", false),
            ("localhost:8080/a/b/c", false),
            ("github.com/a/b", false),
            ("github.com/a/b/c", false),
            ("foo", false),
        ] {
            assert_eq!(ModuleSource::is_registry(source), expected, "{source}");
        }
    }

    #[test]
    fn the_normal_form_parses_back_to_itself() {
        for text in [
            "./",
            "..\\",
            "../../x/../y",
            "hashicorp/consul/aws//a/../b",
            "github.com/a/b/c?ref=x",
            "git@h.com:a/b.git//m?ref=a/b",
            "/tmp/a//b",
            "bucket.s3.amazonaws.com/foo.zip",
        ] {
            for tool in [Tool::Terraform, Tool::Tofu] {
                let source = ModuleSource::parse(text, tool).unwrap();
                let reparsed = ModuleSource::parse(&source.to_string(), tool).unwrap();
                assert_eq!(reparsed, source, "{text}");
            }
        }
    }
}
