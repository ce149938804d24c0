//! Git's smart HTTP protocol below `git/ADDRESS`, where `ADDRESS` is what Terragrunt has given git.

use axum::body::Body;
use axum::http::request::Parts;
use axum::response::Response;
use bytes::Bytes;

use provender_exec::{GIT_CALL_HEADER, GIT_REF_HEADER};
use provender_foundation::address::RepositoryName;
use provender_foundation::diagnostic::Diagnostic;
use provender_protocols::git::GitSource;

use super::{SourceState, warn_unless_missing};
use crate::error::RequestError;
use crate::protocol::git;
use crate::routing::request::header_text;
use crate::routing::routes::{GitRoute, Route};

/// Responds with 404 if the mirror lacks the repository or the ref, or if `direct` matches. The
/// shim for git then asks the origin.
pub(super) async fn respond(
    state: &SourceState<'_>,
    path: &str,
    request: &Parts,
    body: Body,
) -> Result<Response, RequestError> {
    state.check_token(request)?;

    let query = request.uri.query().unwrap_or_default();
    let Route::Git(address, route) = Route::from_git_path(&request.method, path, query)? else {
        return Err(RequestError::not_found());
    };

    // Every fetch begins with the list of refs, so only that request checks the ref.
    let lists_refs = matches!(route, GitRoute::Refs);
    let reference = if lists_refs { header_text(&request.headers, GIT_REF_HEADER) } else { None };
    let source = parse_source(&address, reference).ok_or_else(RequestError::not_found)?;
    if state.server.context.policy().rules.direct.has_source(&format!("git::{}", source.url)) {
        return Err(RequestError::not_found());
    }

    let body = git::read_request(route, request, body).await?;
    let output = upload_pack(state, &source, request, body).await.map_err(|error| {
        warn_unless_missing(&error);
        let process = header_text(&request.headers, GIT_CALL_HEADER);
        state.add_miss(error, process.and_then(|id| id.parse().ok()))
    })?;
    Ok(git::response(route, output))
}

fn parse_source(address: &str, encoded_ref: Option<&str>) -> Option<GitSource> {
    let mut url = if address.contains("://") {
        address.to_owned()
    } else {
        RepositoryName::scp_url(address)?
    };
    if let Some(reference) = encoded_ref {
        url = format!("{url}?ref={reference}");
    }

    GitSource::parse(&url).ok()
}

async fn upload_pack(
    state: &SourceState<'_>,
    source: &GitSource,
    request: &Parts,
    body: Option<Bytes>,
) -> Result<Body, Diagnostic> {
    let (catalog, slot) = state.downloads()?.repository(source).await?;
    let copy = slot.as_ref().expect("the repository has been copied");

    Ok(Body::from_stream(git::run_upload_pack(copy, &catalog, git::protocol(request), body).await?))
}
