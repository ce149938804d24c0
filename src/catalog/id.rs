//! The names of catalogs and of their entries.

use std::fmt;
use std::str::FromStr;

use provender_foundation::address::{Hostname, ModuleAddr, ProviderAddr, Tool};
use provender_foundation::diagnostic::ParseError;
use provender_foundation::hash::Sha256Digest;
use provender_foundation::version::{ModuleVersion, Version};

/// Identifies a catalog by its provider or module source. The text form is a relative path that is
/// safe to use: `providers/HOST/NAMESPACE/TYPE`, `modules/HOST/NAMESPACE/NAME/SYSTEM`, `git/DIGEST`
/// or `archives/DIGEST`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CatalogId {
    /// A provider, written as `providers/HOST/NAMESPACE/TYPE`.
    Provider(ProviderAddr),
    /// A registry module, written as `modules/HOST/NAMESPACE/NAME/SYSTEM`.
    Module(ModuleAddr),
    /// A git repository, by the digest of the name that all spellings of its URL share.
    Repository(Sha256Digest),
    /// Any other module source, by the digest of its normalized URL.
    Archive(Sha256Digest),
}

/// The key of an entry in its catalog.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum EntryId {
    /// One release, with all of its platforms.
    Provider(Version),
    /// One release of a registry module, by its normalised version.
    Module(ModuleVersion),
    /// The only entry of a repository or an archive.
    Source,
}

impl CatalogId {
    /// Names the file with the recorded rules, which is no catalog. No source has this digest.
    pub const RULES: Self = Self::Archive(Sha256Digest([0; 32]));

    /// Whether `provender publish` can release under this address: it is a provider or module on a
    /// host other than the two public registries.
    pub fn may_have_own_releases(&self) -> bool {
        self.registry().is_some_and(|host| !host.is_public_registry())
    }

    /// The registry of a provider or module.
    pub fn registry(&self) -> Option<&Hostname> {
        match self {
            Self::Provider(addr) => Some(addr.hostname()),
            Self::Module(addr) => Some(addr.hostname()),
            Self::Repository(_) | Self::Archive(_) => None,
        }
    }

    /// The address, for messages. Only the catalog of a source has more than its digest.
    pub fn name(&self) -> String {
        match self {
            Self::Provider(addr) => addr.to_string(),
            Self::Module(addr) => addr.to_string(),
            Self::Repository(_) | Self::Archive(_) => self.to_string(),
        }
    }

    /// The name that all spellings of a module's address share. Registries ignore case, and so do
    /// some file systems.
    pub fn folded_name(&self) -> String {
        self.to_string().to_ascii_lowercase()
    }
}

impl fmt::Display for CatalogId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Provider(addr) => {
                let host = addr.hostname().for_comparison();
                write!(f, "providers/{host}/{}/{}", addr.namespace(), addr.ty())
            }
            Self::Module(addr) => {
                let host = addr.hostname().for_comparison();
                let system = addr.target_system();
                write!(f, "modules/{host}/{}/{}/{system}", addr.namespace(), addr.name())
            }
            Self::Repository(digest) => write!(f, "git/{digest}"),
            Self::Archive(digest) => write!(f, "archives/{digest}"),
        }
    }
}

impl FromStr for CatalogId {
    type Err = ParseError;

    /// Accepts only what `Display` prints.
    fn from_str(text: &str) -> Result<Self, ParseError> {
        let address = |rest: &str| {
            let (host, path) = rest.split_once('/')?;
            let (name, port) = host.split_at(host.find(':').unwrap_or(host.len()));
            Some(format!("{}{port}/{path}", idna::domain_to_unicode(name).0))
        };

        let id = text.split_once('/').and_then(|(kind, rest)| match kind {
            "providers" => ProviderAddr::parse_canonical(&address(rest)?).ok().map(Self::Provider),
            // Either tool will do: they differ only in their default hosts, and this address has a
            // host.
            "modules" => ModuleAddr::parse(&address(rest)?, Tool::Tofu).ok().map(Self::Module),
            "git" => rest.parse().ok().map(Self::Repository),
            "archives" => rest.parse().ok().map(Self::Archive),
            _ => None,
        });

        id.filter(|id| id.to_string() == text && *id != Self::RULES)
            .ok_or_else(|| ParseError::local(format!("`{text:.200}` is not the name of a catalog")))
    }
}

impl serde::Serialize for CatalogId {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> serde::Deserialize<'de> for CatalogId {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

impl EntryId {
    /// The version as text; `None` for a repository or an archive.
    pub fn version(&self) -> Option<String> {
        match self {
            Self::Provider(version) => Some(version.to_string()),
            Self::Module(version) => Some(version.to_string()),
            Self::Source => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_canonical_text_names_a_catalog() {
        let digest = "0".repeat(64);
        for (text, is_valid) in [
            ("providers/registry.terraform.io/hashicorp/aws", true),
            ("providers/localhost:8443/acme/net", true),
            ("providers/xn--bcher-kva.example/acme/net", true),
            ("providers/example.com/acme_corp/opentofu-net", true),
            ("providers/opentofu.org/builtin/net", true),
            ("providers/registry.terraform.io/hashicorp/terraform-net", true),
            ("modules/example.com/Acme/vpc/aws", true),
            (&format!("git/{digest}"), true),
            ("providers/hashicorp/aws", false),
            ("providers/example.com/Acme/net", false),
            ("providers/../acme/net", false),
            ("modules/example.com/../vpc/aws", false),
            ("archives/../x", false),
            (&format!("archives/{digest}"), false),
        ] {
            assert_eq!(text.parse::<CatalogId>().is_ok(), is_valid, "{text}");
        }
    }
}
