//! Accepts the uploads of `provender publish`. `mirror::publish::wire` describes the protocol.
//!
//! An upload goes to a private directory. Only a checked release reaches the mirror.

use std::path::PathBuf;
use std::sync::Arc;

use axum::body::{Body, BodyDataStream};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use futures_util::{FutureExt as _, StreamExt as _};
use tokio::io::{AsyncWriteExt as _, BufWriter};

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, Hint, shell, with_causes};
use provender_foundation::fs::{ConfinedPath, DiskError, TempDir};
use provender_foundation::task::run_blocking;
use provender_mirror::Catalog;
use provender_mirror::publish::wire::{UploadError, UploadHeader, UploadLimits, UploadResult};
use provender_mirror::publish::{
    CheckedRelease, PublishAction, ReleaseId, StoreError, UncheckedRelease,
};
use provender_packages::report::format_bytes;
use provender_protocols::http::is_loopback;

use crate::access::Token;
use crate::error::RequestError;
use crate::protocol::discovery::is_publishing;
use crate::protocol::reply::{Reply, to_json};
use crate::pull_through::PullThrough;
use crate::state::ServerState;

/// The settings for releases that clients upload with `provender publish`.
pub(crate) struct PublishingOptions {
    /// The largest accepted upload, in bytes.
    pub(crate) max_upload_size: u64,
    /// Whether public packages are served under the server's name even if it hosts published
    /// releases.
    pub(crate) has_public_fallback: bool,
    /// Whether uploads may be stored. `false` if only an untrusted project file names the mirror,
    /// since that file could direct writes to any location (promise 2).
    pub(crate) is_writable: bool,
    pub(crate) temp_dir: PathBuf,
}

impl ServerState {
    /// Whether `host` is the public URL's host or, without a public URL, this server on loopback.
    /// The `Host` header is ignored, since it would let a token publish under the name of any
    /// registry (promise 9).
    fn is_own_name(&self, host: &Hostname) -> bool {
        match &self.public_url {
            Some(_) => self.public_host.as_ref() == Some(host),
            None => {
                host.port().unwrap_or(443) == self.address.port() && is_loopback(&host.url("/"))
            }
        }
    }

    /// Whether this server is the origin registry of `catalog`. No upstream may then add to the
    /// catalog, or its packages could pass for releases published here (promise 9). The catalog is
    /// checked first, because the listing of the mirror may be stale. If listing fails, the result
    /// is `true`.
    async fn is_origin_of(&self, host: &Hostname, catalog: &Catalog) -> bool {
        catalog.id.may_have_own_releases()
            && self.is_own_name(host)
            && (catalog.has_own_releases() || is_publishing(self).boxed().await.unwrap_or(true))
    }

    /// The pull-through state, if `catalog` may be pulled from the registry `host`. That must be an
    /// allowed upstream, or clients could make the server contact any host (promise 9).
    pub(super) async fn upstream_of(
        &self,
        host: &Hostname,
        catalog: &Catalog,
    ) -> Option<&PullThrough> {
        let is_upstream = self.pulls_from(host) && !self.is_origin_of(host, catalog).await;
        if is_upstream { self.pull_through.as_ref() } else { None }
    }

    /// Whether [`Self::is_origin_of`] holds for every catalog of `host`.
    pub(super) async fn is_origin_of_host(&self, host: &Hostname) -> Result<bool, RequestError> {
        Ok(!host.is_public_registry() && self.is_own_name(host) && is_publishing(self).await?)
    }
}

pub(super) async fn respond(
    state: &Arc<ServerState>,
    id: &ReleaseId,
    token: Option<&Token>,
    request: &Parts,
    body: Body,
) -> Result<Response, RequestError> {
    let publisher = authorize(state, id, token)?.name.clone();
    if request.method != Method::PUT {
        let limits = UploadLimits { max_size: state.publishing.max_upload_size };
        return Ok(Reply::Metadata(to_json(&limits)).into_response());
    }

    let release = match receive(id, &publisher, body, &state.publishing).await?.check().await {
        Ok(release) => release,
        Err(error) if error.kind() == ErrorKind::Verification => {
            return Ok(reject(StatusCode::UNPROCESSABLE_ENTITY, id, &error));
        }
        Err(error) => return Err(cannot_store(error)),
    };

    // Store in a separate task, which continues if the client disconnects.
    let task = tokio::spawn(store(Arc::clone(state), id.clone(), release, publisher).boxed());
    task.await.map_err(|error| cannot_store(Diagnostic::from_error(ErrorKind::Local, &error)))?
}

fn authorize<'t>(
    state: &ServerState,
    id: &ReleaseId,
    token: Option<&'t Token>,
) -> Result<&'t Token, RequestError> {
    let refuse = |reason: String| RequestError::new(StatusCode::FORBIDDEN, reason);

    let namespace = id.namespace();
    let token = token.filter(|token| token.may_publish(namespace)).ok_or_else(|| {
        refuse(format!("this needs a token with `publish={namespace}` in the server's `--token-file`; other tokens and logins only read"))
    })?;

    let host = id.host();
    if !state.is_own_name(host) {
        return Err(refuse(match &state.public_url {
            Some(url) => format!("use the server's own name, `{}`", url.as_url().authority()),
            None => format!(
                "the server must know its name; start it with {}",
                shell::option("--public-url", format!("https://{host}"))
            ),
        }));
    }

    if !state.publishing.is_writable {
        let reason = "the mirror is read-only; name it on the server's command line";
        return Err(refuse(reason.to_owned()));
    }

    Ok(token)
}

async fn store(
    state: Arc<ServerState>,
    id: ReleaseId,
    release: CheckedRelease,
    publisher: String,
) -> Result<Response, RequestError> {
    let stored = release.store(&state.mirror, &state.policy.current().trust).await;
    state.capacity.record_upload(id.catalog());
    state.namespaces.expire().await;

    let action = match stored {
        Ok(action) => action,
        Err(StoreError::Conflict(error)) => return Ok(reject(StatusCode::CONFLICT, &id, &error)),
        Err(StoreError::Storage(error)) => return Err(cannot_store(error)),
    };

    match action {
        PublishAction::Published => tracing::info!("`{publisher}` has published {id}"),
        PublishAction::Restored => tracing::info!("`{publisher}` has restored {id}"),
        PublishAction::Kept | PublishAction::WouldPublish => {}
    }

    let status =
        if action == PublishAction::Published { StatusCode::CREATED } else { StatusCode::OK };
    Ok((status, Reply::Metadata(to_json(&UploadResult { action }))).into_response())
}

/// Tells the publisher what is wrong with its release.
fn reject(status: StatusCode, id: &ReleaseId, error: &Diagnostic) -> Response {
    let hints = error.hints().iter().filter_map(Hint::plain_text).collect();
    let error = with_causes(error);
    tracing::info!("refused an upload of {id}: {error}");

    (status, Reply::Metadata(to_json(&UploadError { error, hints }))).into_response()
}

/// Logs the error. The client does not get it, since it names the server's storage.
fn cannot_store(error: impl Into<Diagnostic>) -> RequestError {
    let error: Diagnostic = error.into();
    tracing::warn!("cannot store an upload: {}", with_causes(&error));

    RequestError::internal("the server cannot store the release; see its log")
}

/// The limit for the JSON line that starts an upload. It fits SHA256SUMS, its signature and a key
/// of the largest size.
const MAX_HEADER_LEN: usize = 1 << 20;
/// The most archives in one upload. A provider has one for each platform, and Go has about 50
/// platforms.
const MAX_ARCHIVES: usize = 128;
const BUFFER_LEN: usize = 256 << 10;

struct BodyReader {
    chunks: BodyDataStream,
    /// The rest of the last chunk.
    unread: Bytes,
}

/// Writes an upload to temporary files, which are deleted after a failure or when the release is
/// dropped. A size limit keeps one upload from filling the disk (promise 8).
///
/// Fails with 413 before writing anything if the upload is too large, and with 422 if its body is
/// malformed.
async fn receive(
    id: &ReleaseId,
    token: &str,
    body: Body,
    options: &PublishingOptions,
) -> Result<UncheckedRelease, RequestError> {
    let mut body = BodyReader { chunks: body.into_data_stream(), unread: Bytes::new() };
    let line = body.read_line().await?;
    let UploadHeader { manifest, source, sizes } = serde_json::from_slice(&line)
        .map_err(|_| broken("its first line is invalid; use `provender publish`"))?;

    let size = sizes.iter().copied().fold(line.len() as u64, u64::saturating_add);
    if size > options.max_upload_size || sizes.len() > MAX_ARCHIVES {
        let limit = format_bytes(options.max_upload_size);
        let reason = format!("an upload may have at most {limit} and {MAX_ARCHIVES} archives");
        return Err(RequestError::new(StatusCode::PAYLOAD_TOO_LARGE, reason));
    }

    let temp_dir = options.temp_dir.clone();
    let scratch = run_blocking(move || TempDir::create_scratch_in(&temp_dir)).await;
    let scratch = scratch.map_err(cannot_store)?;

    let mut archives = Vec::new();
    for (index, size) in sizes.into_iter().enumerate() {
        let path = scratch.path().join(format!("{index}.zip"));
        body.copy_to(&path, size).await?;
        archives.push(path.unchecked().to_owned());
    }

    if body.has_more().await? {
        return Err(broken("it is longer than announced"));
    }

    let token = Some(token.to_owned());
    Ok(UncheckedRelease { id: id.clone(), manifest, archives, source, token, scratch })
}

impl BodyReader {
    /// Waits for unread bytes. Returns `false` at the end of the body.
    async fn has_more(&mut self) -> Result<bool, RequestError> {
        while self.unread.is_empty() {
            let Some(chunk) = self.chunks.next().await else { return Ok(false) };
            self.unread = chunk.map_err(|_| broken("its connection has ended or stalled"))?;
        }
        Ok(true)
    }

    async fn require_more(&mut self) -> Result<(), RequestError> {
        if self.has_more().await? { Ok(()) } else { Err(broken("it ends too early")) }
    }

    async fn read_line(&mut self) -> Result<Vec<u8>, RequestError> {
        let mut line = Vec::new();
        while !line.ends_with(b"\n") {
            self.require_more().await?;

            let end = self.unread.iter().position(|byte| *byte == b'\n');
            let len = end.map_or(self.unread.len(), |end| end + 1);
            line.extend_from_slice(&self.unread.split_to(len));
            if line.len() > MAX_HEADER_LEN {
                return Err(broken("its first line is too long"));
            }
        }

        Ok(line)
    }

    /// Writes the next `size` bytes to a new file.
    async fn copy_to(&mut self, path: &ConfinedPath, size: u64) -> Result<(), RequestError> {
        let write_error = |cause| cannot_store(DiskError::wrap("write", path.unchecked())(cause));
        let file = tokio::fs::File::from_std(path.create_new().map_err(cannot_store)?);
        let mut file = BufWriter::with_capacity(BUFFER_LEN, file);

        let mut remaining = size;
        while remaining > 0 {
            self.require_more().await?;

            let len = self.unread.len().min(usize::try_from(remaining).unwrap_or(usize::MAX));
            file.write_all(&self.unread.split_to(len)).await.map_err(write_error)?;
            remaining -= len as u64;
        }

        file.flush().await.map_err(write_error)
    }
}

fn broken(problem: &str) -> RequestError {
    RequestError::new(StatusCode::UNPROCESSABLE_ENTITY, format!("the upload is broken: {problem}"))
}
