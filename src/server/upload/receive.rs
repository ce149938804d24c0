//! Writes the body of an upload to temporary files. A size limit keeps one upload from filling the
//! disk (promise 8).

use axum::body::{Body, BodyDataStream};
use axum::http::StatusCode;
use bytes::Bytes;
use futures_util::StreamExt as _;
use tokio::io::{AsyncWriteExt as _, BufWriter};

use provender_foundation::fs::{ConfinedPath, DiskError, TempDir};
use provender_foundation::task::run_blocking;
use provender_mirror::publish::wire::UploadHeader;
use provender_mirror::publish::{Release, ReleaseId};
use provender_packages::report::format_bytes;

use crate::error::RequestError;
use crate::upload::{PublishingOptions, cannot_store};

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
/// dropped. Fails with 413 before writing anything if the upload is too large, and with 422 if its
/// body is malformed.
pub(super) async fn receive(
    id: &ReleaseId,
    token: &str,
    body: Body,
    options: &PublishingOptions,
) -> Result<Release, RequestError> {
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
    Ok(Release { id: id.clone(), manifest, archives, source, token, scratch })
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
