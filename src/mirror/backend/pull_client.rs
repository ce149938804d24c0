//! The client of a pull-through server.

use std::fmt::Display;

use jiff::Timestamp;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::secret::excerpt;
use provender_protocols::http::Response;
use provender_protocols::registry::ReleaseResponse;

use crate::backend::{HttpBackend, MirrorRead, PULL_PATH, PullTarget};
use crate::catalog::{CatalogId, EntryId};
use crate::index;
use crate::layout::MirrorPath;

/// How often the client polls for one package, so that a server cannot keep it waiting forever
/// (promise 8). The server holds each request for some seconds, so this is about an hour.
const MAX_PULL_REQUESTS: usize = 600;
const MAX_REASON_LEN: usize = 500;

/// Asks a pull-through server to fetch packages that are missing from one catalog.
#[derive(Debug)]
pub(crate) struct PullClient<'a> {
    server: &'a HttpBackend,
    catalog: &'a CatalogId,
}

impl<'a> PullClient<'a> {
    /// Creates a client for `catalog`; `None` if `server` is not a pull-through server.
    pub(crate) async fn detect(
        server: &'a HttpBackend,
        catalog: &'a CatalogId,
    ) -> Result<Option<Self>, Diagnostic> {
        Ok(server.pulls_through(catalog).await?.then_some(Self { server, catalog }))
    }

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
