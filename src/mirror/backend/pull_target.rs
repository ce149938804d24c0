//! How `provender` asks a pull-through server for a package that a catalog lacks.
//!
//! The client sends `GET pull?QUERY` until the status is no longer 202, and then reads the catalog
//! again. So it verifies a pulled package like any other.

use std::fmt;

use url::form_urlencoded;

use provender_foundation::address::{ModuleAddr, PackageId};
use provender_foundation::version::ModuleVersion;

use crate::CatalogId;

/// The header of a pull-through server's responses for catalogs, even missing ones.
pub const PULL_THROUGH_HEADER: &str = "provender-pull-through";
/// The path of the request, below the server's URL.
pub const PULL_PATH: &str = "pull";

/// The package or repository that a client asks a pull-through server to add to its mirror.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PullTarget {
    Provider(PackageId),
    Module(ModuleAddr, ModuleVersion),
    /// A git repository. `address` is `HOST/PATH`, and `reference` a branch, tag or commit.
    Repository {
        address: String,
        reference: Option<String>,
    },
}

impl PullTarget {
    fn catalog(&self) -> Option<CatalogId> {
        match self {
            Self::Provider(id) => Some(CatalogId::Provider(id.addr.clone())),
            Self::Module(addr, _) => Some(CatalogId::Module(addr.clone())),
            Self::Repository { .. } => None,
        }
    }

    pub(crate) fn to_query(&self) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.extend_pairs(self.catalog().map(|id| ("catalog", id.to_string())));

        match self {
            Self::Provider(id) => query
                .append_pair("version", &id.version.to_string())
                .append_pair("platform", &id.platform.to_string()),
            Self::Module(_, version) => query.append_pair("version", &version.to_string()),
            Self::Repository { address, reference } => query
                .append_pair("repository", address)
                .extend_pairs(reference.iter().map(|reference| ("ref", reference))),
        };

        query.finish()
    }

    /// Parses the query string of a request to pull; `None` if a parameter is missing or invalid.
    pub fn from_query(query: &str) -> Option<Self> {
        let value = |name: &str| {
            let mut pairs = form_urlencoded::parse(query.as_bytes());
            pairs.find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
        };

        if let Some(address) = value("repository") {
            return Some(Self::Repository { address, reference: value("ref") });
        }

        let version = value("version")?;
        match value("catalog")?.parse().ok()? {
            CatalogId::Provider(addr) => {
                let version = version.parse().ok()?;
                let platform = value("platform")?.parse().ok()?;
                Some(Self::Provider(PackageId { addr, version, platform }))
            }
            CatalogId::Module(addr) => Some(Self::Module(addr, version.parse().ok()?)),
            CatalogId::Repository(_) | CatalogId::Archive(_) => None,
        }
    }
}

impl fmt::Display for PullTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Provider(id) => write!(f, "{id}"),
            Self::Module(addr, version) => write!(f, "`{addr}` {version}"),
            Self::Repository { address, .. } => write!(f, "`{address}`"),
        }
    }
}
