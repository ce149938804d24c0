//! Decides where a git source comes from, and speaks git's smart HTTP protocol below `git/ADDRESS`.
//! `ADDRESS` is what Terragrunt has given git.

use std::path::Path;
use std::sync::Arc;

use axum::body::Body;
use axum::http::request::Parts;
use axum::response::Response;
use tokio::sync::OwnedMutexGuard;
use url::form_urlencoded::byte_serialize;

use provender_exec::{DownloadOutcome, GIT_CALL_HEADER, Route, WantedRefs};
use provender_foundation::address::{ModuleSource, RemoteModule, RepositoryName, Tool};
use provender_foundation::diagnostic::Diagnostic;
use provender_foundation::hash::CommitId;
use provender_mirror::git::RepositoryCopy;
use provender_mirror::{Catalog, MirrorDownloads};
use provender_packages::module::CatalogSource;
use provender_protocols::git::GitSource;

use crate::error::RequestError;
use crate::protocol::git;
use crate::routing::request::header_text;
use crate::routing::routes::GitRoute;
use crate::sources::units::ref_of_download;
use crate::sources::{Decision, SourceState};

/// Answers a shim for git.
pub(super) async fn route(
    state: &SourceState<'_>,
    url: &str,
    refs: &WantedRefs,
    dir: &Path,
) -> Route {
    let server = state.server;
    let reference = match refs {
        WantedRefs::One(name) => Some(name.clone()),
        WantedRefs::Unnamed if !server.terragrunt.replaces_source => {
            ref_of_download(&server.context, url, dir)
        }
        WantedRefs::Unnamed | WantedRefs::All => None,
    };
    let Some((source, git)) = parse_source(url, reference.as_deref()) else {
        return Route::Origin;
    };

    let has_decided = |is_match: &dyn Fn(&Decision) -> bool| {
        state.decisions.keys_where(is_match).iter().any(|(url, _)| *url == git.url)
    };

    // Some releases of Terragrunt check out an allowed tag by its commit, which a denied tag of
    // another module may share.
    let is_commit_of =
        |known: &Decision| known.commit.as_ref().map(ToString::to_string) == reference;
    if git.may_pin_commit() && has_decided(&is_commit_of) {
        return Route::Mirror;
    }

    let key = (git.url.clone(), reference.clone());
    let decision = state.decisions.get_or_init(key, || decide(state, &source, &git)).await;

    // Terragrunt's store finds a commit under one name, and then fetches it under another one, or with
    // all refs. It deletes the download if that commit does not arrive.
    let is_of_unit = || state.search_units(|units| units.locked_commits(&git)).is_some();
    let may_lack_commit = has_decided(&|known| known.route != Route::Mirror)
        && (*refs == WantedRefs::All || !is_of_unit());
    if may_lack_commit && decision.route == Route::Mirror {
        return Route::OriginFirst;
    }
    decision.route.clone()
}

async fn decide(state: &SourceState<'_>, source: &ModuleSource, git: &GitSource) -> Decision {
    let find_commit = async |downloads: &MirrorDownloads| {
        let (_, slot) = open(state, downloads, git).await?;
        Ok(slot.as_ref().expect("the repository has been copied").find_commit(git).await?)
    };

    match state.supply(source, None, CatalogSource::Repository(git), find_commit).await {
        Ok(commit) => {
            // A team may have locked a newer commit of a branch than the mirror has.
            let locked = state.search_units(|units| units.locked_commits(git)).unwrap_or_default();
            let is_locked = |commit: &CommitId| locked.is_empty() || locked.contains(commit);
            let route = if commit.as_ref().is_none_or(is_locked) {
                Route::Mirror
            } else {
                Route::OriginFirst
            };
            Decision { route, commit }
        }
        Err(refusal) => Decision { route: state.route_without_mirror(refusal), commit: None },
    }
}

/// Asks the mirror about a ref. A repository without one is opened only once.
async fn open(
    state: &SourceState<'_>,
    downloads: &MirrorDownloads,
    git: &GitSource,
) -> Result<(Arc<Catalog>, OwnedMutexGuard<Option<RepositoryCopy>>), Diagnostic> {
    let known = state.copies.borrow().get(&git.url).cloned();
    if let (Some((catalog, slot)), None) = (known, &git.reference) {
        // A failed update loses the copy.
        let slot = slot.lock_owned().await;
        if slot.is_some() {
            return Ok((catalog, slot));
        }
    }

    let (catalog, slot) = downloads.repository(git).await?;
    let known = (Arc::clone(&catalog), Arc::clone(OwnedMutexGuard::mutex(&slot)));
    state.copies.borrow_mut().insert(git.url.clone(), known);
    Ok((catalog, slot))
}

/// Responds to git. Its shim learns from the log that a failure is a refusal.
pub(super) async fn respond(
    state: &SourceState<'_>,
    path: &str,
    request: &Parts,
    body: Body,
) -> Result<Response, RequestError> {
    state.check_token(request)?;

    let query = request.uri.query().unwrap_or_default();
    let (address, route) = GitRoute::parse(&request.method, path, query)?;
    let (source, git) = parse_source(address, None).ok_or_else(RequestError::not_found)?;
    let body = git::read_request(route, request, body).await?;

    let upload_pack = async |downloads: &MirrorDownloads| {
        let (catalog, slot) = open(state, downloads, &git).await?;
        let copy = slot.as_ref().expect("the repository has been copied");
        git::run_upload_pack(copy, &catalog, git::protocol(request), body).await
    };
    let catalog = CatalogSource::Repository(&git);
    let output = state.supply(&source, None, catalog, upload_pack).await.map_err(|refusal| {
        let call = header_text(&request.headers, GIT_CALL_HEADER).unwrap_or_default();
        state.server.served.log().add(call, DownloadOutcome::NotSupplied);
        state.route_without_mirror(refusal);
        RequestError::not_found()
    })?;
    Ok(git::response(route, Body::from_stream(output)))
}

fn parse_source(address: &str, reference: Option<&str>) -> Option<(ModuleSource, GitSource)> {
    // The store of Terragrunt 1.0 leaves `?depth=1` in the address.
    let address = address.split('?').next()?;
    let mut url = if address.contains("://") {
        address.to_owned()
    } else {
        RepositoryName::scp_url(address)?
    };
    if let Some(reference) = reference {
        url.push_str("?ref=");
        url.extend(byte_serialize(reference.as_bytes()));
    }

    let module = RemoteModule::parse(&format!("git::{url}"), Tool::default()).ok()?;
    Some((ModuleSource::Remote(module), GitSource::parse(&url).ok()?))
}
