//! How `provender` asks a pull-through server for a package that a catalog lacks.
//!
//! The client sends `GET pull?QUERY` until the status is no longer 202, and then reads the catalog
//! again. So it verifies a pulled package like any other.

use std::fmt::{self, Display};

use jiff::Timestamp;
use url::form_urlencoded;

use provender_foundation::address::{ModuleAddr, PackageId};
use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::excerpt;
use provender_foundation::version::ModuleVersion;
use provender_protocols::http::Response;
use provender_protocols::registry::ReleaseResponse;

use crate::backend::{HttpBackend, MirrorRead};
use crate::{CatalogId, EntryId, MirrorPath, index};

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
    pub(crate) fn to_query(&self) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());

        match self {
            Self::Provider(id) => query
                .append_pair("catalog", &CatalogId::Provider(id.addr.clone()).to_string())
                .append_pair("version", &id.version.to_string())
                .append_pair("platform", &id.platform.to_string()),
            Self::Module(addr, version) => query
                .append_pair("catalog", &CatalogId::Module(addr.clone()).to_string())
                .append_pair("version", &version.to_string()),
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

/// How often the client polls for one package, so that a server cannot keep it waiting forever
/// (promise 8). The server holds each request for some seconds, so this is about an hour.
const MAX_PULL_REQUESTS: usize = 600;
const MAX_REASON_LEN: usize = 500;

/// Asks a pull-through server to fetch packages that are missing from one catalog.
pub(crate) struct PullClient<'a> {
    pub(crate) server: &'a HttpBackend,
    pub(crate) catalog: &'a CatalogId,
}

impl PullClient<'_> {
    /// Requests the server's `versions` document, which includes upstream versions that are not
    /// mirrored yet. `None` if no upstream has the address.
    pub(crate) async fn versions(&self) -> Result<Option<Vec<u8>>, Diagnostic> {
        let [_, versions, _] = index::list_paths(self.catalog);
        let response = self.server.get(self.server.url(&versions)).await?;

        match response.status {
            200 => Ok(Some(response.body)),
            404 => Ok(None),
            _ => Err(self.refusal_error("a list of versions", &response)),
        }
    }

    /// When the upstream released a version; `None` if it does not report that.
    pub(crate) async fn release_date(
        &self,
        entry: &EntryId,
    ) -> Result<Option<Timestamp>, Diagnostic> {
        let Some(version) = entry.version() else { return Ok(None) };
        let path = self.catalog.index_dir().join(version);
        let response = self.server.get(self.server.url(&path)).await?;

        match (response.status, serde_json::from_slice(&response.body)) {
            (200, Ok(ReleaseResponse { published_at })) => Ok(published_at),
            (404, _) => Ok(None),
            _ => Err(self.refusal_error("a release date", &response)),
        }
    }

    /// Asks the server to add `target`, and waits for it. Afterwards, the catalog tells whether
    /// `target` exists.
    pub(crate) async fn pull(&self, target: &PullTarget) -> Result<(), Diagnostic> {
        let mut url = self.server.url(&MirrorPath::new(PULL_PATH).expect("a plain name"));
        url.set_query(Some(&target.to_query()));

        for _ in 0..MAX_PULL_REQUESTS {
            let response = self.server.get(url.clone()).await?;
            match response.status {
                202 => tracing::info!("waiting for the server to fetch {target}"),
                204 | 404 => return Ok(()),
                _ => return Err(self.refusal_error(target, &response)),
            }
        }

        let message = format!("the server `{}` is still fetching {target}", self.server.location());
        Err(ErrorKind::Remote.error(message).hint("try again later"))
    }

    /// The error for a request that the server has refused. It quotes the body of `response` as the
    /// reason.
    fn refusal_error(&self, what: impl Display, response: &Response) -> Diagnostic {
        let reason = String::from_utf8_lossy(&response.body).replace(char::is_control, "");
        let reason = excerpt(&reason, MAX_REASON_LEN);
        let location = self.server.location();

        let message = format!("the server `{location}` did not provide {what}: {reason}");
        match response.status {
            410 => ErrorKind::NotFound.error(message).hint("select another version"),
            _ => ErrorKind::Remote.error(message).hint("try again later, or see the server's log"),
        }
    }
}
