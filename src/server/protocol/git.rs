//! Git's smart HTTP protocol below `git/HOST/PATH`, for fetching only (`gitprotocol-http(5)`).

use std::io::{self, Read as _};
use std::sync::Arc;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::header::{CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use flate2::read::GzDecoder;
use futures_util::{Stream, StreamExt as _, stream};
use tokio::sync::Semaphore;

use provender_foundation::diagnostic::Diagnostic;
use provender_mirror::catalog::repository_id;
use provender_mirror::git::{RepositoryCopies, RepositoryCopy};
use provender_mirror::{Catalog, CatalogId, EntryId};
use provender_protocols::git::{GitClient, GitSource, WireProtocol};

use crate::error::RequestError;
use crate::monitoring::metrics::mark_miss;
use crate::protocol::files;
use crate::pull_through;
use crate::routing::request::{decode_path, header_text, read_body};
use crate::routing::routes::GitRoute;
use crate::state::ServerState;

/// The largest request, in bytes: about 80,000 object ids.
const MAX_REQUEST_LEN: usize = 4 << 20;
/// How many `git` processes run at once. Further requests wait.
const MAX_PROCESSES: usize = 32;

const SERVICE: &str = "git-upload-pack";
/// The packet that precedes the list of refs in version 0 of the protocol.
const SERVICE_LINE: &[u8] = b"001e# service=git-upload-pack\n0000";

/// The server's temporary clones of mirrored repositories, on which it runs `git upload-pack`.
pub(crate) struct Repositories {
    pub(crate) git: GitClient,
    pub(crate) copies: RepositoryCopies,
    processes: Arc<Semaphore>,
}

impl Repositories {
    pub(crate) fn new(git: GitClient) -> Self {
        let processes = Arc::new(Semaphore::new(MAX_PROCESSES));
        Self { git, copies: RepositoryCopies::default(), processes }
    }
}

/// Lists the refs or capabilities of the repository `HOST/PATH`, or sends its objects.
pub(crate) async fn respond(
    state: &Arc<ServerState>,
    address: &str,
    route: GitRoute,
    request: &Parts,
    body: Body,
) -> Result<Response, RequestError> {
    let body = read_request(route, request, body).await?;
    let id = parse_repository(address)?;
    let _in_use = state.capacity.protect(&id, &EntryId::Source);
    let is_miss = pull_through::git::prepare(state, address, body.as_deref()).await?;

    let catalog = state.catalog_or_empty(&id).await?;
    state.activity.record_request(&id, files::listed_entry(&catalog, &EntryId::Source)?);

    // The task continues if the client disconnects, so that a retry finds the repository already cloned.
    let state = Arc::clone(state);
    let protocol = protocol(request);
    let task = tokio::spawn(async move {
        let output = start_git(&state, &catalog, protocol, body).await;
        if output.is_err() {
            state.notices.suspect(&id, catalog.files().map(|bundle| bundle.path));
        }
        output
    });

    let response = response(route, task.await.expect("the task neither panics nor is cancelled")?);
    Ok(if is_miss { mark_miss(response) } else { response })
}

/// The input for `git upload-pack`; `None` if the client asks for the refs.
pub(crate) async fn read_request(
    route: GitRoute,
    request: &Parts,
    body: Body,
) -> Result<Option<Bytes>, RequestError> {
    if matches!(route, GitRoute::Refs) {
        return Ok(None);
    }

    let body = read_body(body, MAX_REQUEST_LEN).await?;
    let is_compressed = header_text(&request.headers, CONTENT_ENCODING) == Some("gzip");
    Ok(Some(if is_compressed { decompress(&body)? } else { body }))
}

/// The response with the `output` of `git upload-pack`.
pub(crate) fn response(route: GitRoute, output: Body) -> Response {
    let kind = match route {
        GitRoute::Refs => "advertisement",
        GitRoute::UploadPack => "result",
    };

    let content_type = format!("application/x-{SERVICE}-{kind}");
    ([(CONTENT_TYPE, content_type.as_str()), (CACHE_CONTROL, "no-cache")], output).into_response()
}

pub(crate) fn protocol(request: &Parts) -> WireProtocol {
    let parameters = header_text(&request.headers, "git-protocol").unwrap_or_default();
    if parameters.split(':').any(|parameter| parameter == "version=2") {
        WireProtocol::V2
    } else {
        WireProtocol::V0
    }
}

fn decompress(body: &[u8]) -> Result<Bytes, RequestError> {
    let mut plain = Vec::new();
    match GzDecoder::new(body).take(MAX_REQUEST_LEN as u64 + 1).read_to_end(&mut plain) {
        Ok(..=MAX_REQUEST_LEN) => Ok(plain.into()),
        Ok(_) => Err(RequestError::new(StatusCode::PAYLOAD_TOO_LARGE, "the request is too large")),
        Err(_) => Err(RequestError::bad_request("the request is not valid gzip")),
    }
}

/// The catalog for `HOST/PATH`.
pub(crate) fn parse_repository(address: &str) -> Result<CatalogId, RequestError> {
    // Validate the path, with two exceptions: `git@HOST:/PATH` arrives with two slashes, and some
    // hosts have `%2F` in names.
    decode_path(&format!("/{}", address.replace("//", "/").replace("%2F", "/")))?;

    // Use `ssh`, because URL parsing would drop the default port of `https` from the name.
    repository_id(&format!("ssh://{address}")).ok_or_else(RequestError::not_found)
}

impl ServerState {
    /// Whether the repository of `catalog` has the commit that `source` refers to.
    pub(crate) async fn has_commit(
        self: &Arc<Self>,
        catalog: &Arc<Catalog>,
        source: &GitSource,
    ) -> Result<bool, Diagnostic> {
        let state = Arc::clone(self);
        let catalog = Arc::clone(catalog);
        let source = source.clone();

        // Use a separate task, so that cloning finishes even if the client disconnects.
        let task = tokio::spawn(async move {
            let Repositories { git, copies, .. } = &state.repositories;
            let mut slot = copies.lock(&catalog.id).await;
            let copy = RepositoryCopy::open_in(&mut slot, git, &state.mirror, &catalog).await?;

            Ok(copy.find_commit(&source).await?.is_some())
        });
        task.await.expect("the task neither panics nor is cancelled")
    }
}

async fn start_git(
    state: &ServerState,
    catalog: &Catalog,
    protocol: WireProtocol,
    request: Option<Bytes>,
) -> Result<Body, Diagnostic> {
    let Repositories { git, copies, processes } = &state.repositories;
    let mut slot = copies.lock(&catalog.id).await;
    let copy = RepositoryCopy::open_in(&mut slot, git, &state.mirror, catalog).await?;

    let permit = Arc::clone(processes).acquire_owned().await;
    let output = run_upload_pack(copy, catalog, protocol, request).await?.inspect(move |_| {
        let _held_until_the_end = &permit;
    });

    let in_use = state.capacity.protect(&catalog.id, &EntryId::Source);
    Ok(Body::from_stream(in_use.attach(output)))
}

/// Starts `git upload-pack` on the `copy` of a repository, without the refs that `catalog` denies.
pub(crate) async fn run_upload_pack(
    copy: &RepositoryCopy,
    catalog: &Catalog,
    protocol: WireProtocol,
    request: Option<Bytes>,
) -> Result<impl Stream<Item = io::Result<Bytes>> + Send + use<>, Diagnostic> {
    copy.hide_denied_refs(catalog).await?;

    let has_service_line = request.is_none() && protocol == WireProtocol::V0;
    let service_line = has_service_line.then_some(Ok(Bytes::from_static(SERVICE_LINE)));
    Ok(stream::iter(service_line).chain(copy.workspace().upload_pack(protocol, request)?))
}
