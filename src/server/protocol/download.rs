//! Streams a package, with `HEAD`, ranges and entity tags (RFC 9110, sections 13 and 14).

use std::ops::Range;
use std::sync::Arc;

use axum::body::Body;
use axum::http::header::{ACCEPT_RANGES, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, ETAG, RANGE};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::{AppendHeaders, IntoResponse, Response};
use futures_util::TryStreamExt as _;
use headers::{ETag, HeaderMapExt as _, IfNoneMatch, IfRange};

use provender_foundation::diagnostic::with_causes;
use provender_mirror::backend::ByteStream;
use provender_mirror::{CatalogId, Entry, PackageFile};

use crate::error::RequestError;
use crate::pull_through::pull_again;
use crate::routing::request::header_text;
use crate::state::ServerState;

/// Responds with a package. Its digest is the entity tag, which is equal on all replicas.
pub(crate) async fn send_package(
    state: &Arc<ServerState>,
    entry: &Entry,
    file: &PackageFile,
    request: &Parts,
) -> Result<Response, RequestError> {
    if request.method != Method::HEAD {
        state.activity.record_request(&file.catalog, entry);
    }

    let size = file.size;
    let tag = format!("\"{}\"", file.sha256);
    let entity_tag = tag.parse::<ETag>().expect("a quoted digest is a valid entity tag");
    let known_tags = request.headers.typed_get::<IfNoneMatch>();
    if known_tags.is_some_and(|tags| !tags.precondition_passes(&entity_tag)) {
        return Ok((StatusCode::NOT_MODIFIED, [(ETAG, tag)]).into_response());
    }

    // An invalid `If-Range` does not show that the client has the same file.
    let is_unchanged = match request.headers.typed_try_get::<IfRange>() {
        Ok(expected) => {
            expected.is_none_or(|expected| !expected.is_modified(Some(&entity_tag), None))
        }
        Err(_) => false,
    };
    let range = if is_unchanged { header_text(&request.headers, RANGE) } else { None };
    let part = range.and_then(|range| parse_range(range, size));
    if part.as_ref().is_some_and(Range::is_empty) {
        let range = [(CONTENT_RANGE, format!("bytes */{size}"))];
        return Ok((StatusCode::RANGE_NOT_SATISFIABLE, range).into_response());
    }

    let status = if part.is_some() { StatusCode::PARTIAL_CONTENT } else { StatusCode::OK };
    let content_range = part
        .as_ref()
        .map(|part| (CONTENT_RANGE, format!("bytes {}-{}/{size}", part.start, part.end - 1)));
    let range = part.unwrap_or(0..size);
    let headers = [
        (CONTENT_TYPE, content_type(&file.catalog).to_owned()),
        (CONTENT_LENGTH, (range.end - range.start).to_string()),
        (ACCEPT_RANGES, "bytes".to_owned()),
        (ETAG, tag),
    ];

    let body = if request.method == Method::HEAD {
        Body::empty()
    } else {
        let in_use = state.capacity.protect(&file.catalog, &file.entry);
        let opened = open(state, file, range).await;
        match opened {
            Ok(_) => state.read_served(file),
            Err(_) => state.notices.suspect(&file.catalog, [file.path.clone()]),
        }

        let bytes = in_use.attach(opened?);
        Body::from_stream(bytes.inspect_err(|error| tracing::warn!("{}", with_causes(error))))
    };

    Ok((status, headers, AppendHeaders(content_range), body).into_response())
}

/// Opens a package. If its file is missing, for example after an eviction, pulls it again.
async fn open(
    state: &Arc<ServerState>,
    file: &PackageFile,
    range: Range<u64>,
) -> Result<ByteStream, RequestError> {
    state.capacity.retry_unfinished(&file.catalog);

    let backend = state.mirror.backend();
    let opened = backend.open(file, range.clone()).await;
    if opened.is_ok() || state.pull_through.is_none() {
        return Ok(opened?);
    }

    if backend.size(file).await?.is_none() {
        Box::pin(pull_again(state, file)).await?;
    }
    Ok(backend.open(file, range).await?)
}

fn content_type(catalog: &CatalogId) -> &'static str {
    match catalog {
        CatalogId::Provider(_) | CatalogId::Module(_) => "application/zip",
        CatalogId::Repository(_) | CatalogId::Archive(_) => "application/octet-stream",
    }
}

/// The bytes that a `Range` header selects, which may be none. `None` if the header is to be
/// ignored, as for several ranges. The `headers` crate would drop a suffix that is longer than the
/// file.
fn parse_range(header: &str, size: u64) -> Option<Range<u64>> {
    match header.strip_prefix("bytes=")?.split_once('-')? {
        ("", len) => Some(size.saturating_sub(len.parse().ok()?)..size),
        (first, "") => Some(first.parse().ok()?..size),
        (first, last) => {
            let first: u64 = first.parse().ok()?;
            let last: u64 = last.parse().ok()?;
            (first <= last).then(|| first..size.min(last.saturating_add(1)))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_cut_to_the_file() {
        for (header, expected) in [
            ("bytes=0-0", Some(0..1)),
            ("bytes=4-", Some(4..10)),
            ("bytes=-3", Some(7..10)),
            ("bytes=-30", Some(0..10)),
            ("bytes=2-18446744073709551615", Some(2..10)),
            ("bytes=10-", Some(10..10)),
            ("bytes=-0", Some(10..10)),
            ("bytes=5-4", None),
            ("bytes=0-1,3-4", None),
            ("lines=0-1", None),
        ] {
            assert_eq!(parse_range(header, 10), expected, "{header}");
        }
    }
}
