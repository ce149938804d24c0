//! The steps of every request: parse its route, check its host and its token, and call the handler.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode, Uri};
use axum::response::{IntoResponse, Redirect, Response};
use futures_util::FutureExt as _;

use provender_foundation::task::contain_panic;

use crate::access::{AccessControl, Identity, host_check};
use crate::error::RequestError;
use crate::monitoring::metrics::around_request;
use crate::protocol::reply::Urls;
use crate::protocol::{archives, discovery, files, git, listing, modules, providers};
use crate::pull_through::pull;
use crate::routing::request::{RecentlyParsed, accepts_html, base_url};
use crate::routing::routes::Route;
use crate::settings::{self, BaseUrl};
use crate::sign_in::{self, session};
use crate::state::ServerState;
use crate::{page, upload};

const MAX_REMEMBERED_PATH_LEN: usize = 256;

/// Responds to a request. These are plain calls, since a router with a layer for each step slows
/// down small responses.
pub(crate) async fn serve_request(state: &Arc<ServerState>, request: Request) -> Response {
    let handler = |request| async move {
        let result = contain_panic(respond(state, request).boxed()).await;
        result.unwrap_or_else(|panic| Err(panic.into())).into_response()
    };
    around_request(state, request, handler).await
}

async fn respond(state: &Arc<ServerState>, request: Request) -> Result<Response, RequestError> {
    let (mut request, body) = request.into_parts();
    let original = request.uri.clone();
    let route = parse_route(state.public_url.as_ref(), &mut request);
    let route = route.as_deref();

    let access = state.access.current();
    if !state.host_check.accepts(&request, state.public_url.as_ref()) {
        // A request for another host can only get a module archive. Check access without the route,
        // which might need no token.
        access.admit(None, &request)?;

        return Box::pin(host_check::get_foreign(state, route.ok(), &original, &request)).await;
    }

    let result = respond_as_own_host(state, &access, route, &original, &request, body).await;
    let is_for_page = matches!(route, Ok(Route::Page(_)) | Err(_)) && request.method == Method::GET;
    match result {
        Err(error) if is_for_page && accepts_html(&request) => Ok(page::error(&request, &error)),
        result => result,
    }
}

async fn respond_as_own_host(
    state: &Arc<ServerState>,
    access: &AccessControl,
    route: Result<&Route, &RequestError>,
    original: &Uri,
    request: &Parts,
    body: Body,
) -> Result<Response, RequestError> {
    let identity = match (access.admit(route.ok(), request), route) {
        (Ok(identity), _) => identity,
        (Err(error), Ok(route)) => {
            return session::ask_to_sign_in(access, route, request).ok_or(error);
        }
        // No session opens a path without a route, so a browser could only be asked again and again.
        (Err(_), Err(unknown)) if accepts_html(request) => {
            return redirect_to_home(state, original).ok_or_else(|| unknown.clone());
        }
        (Err(error), Err(_)) => return Err(error),
    };

    let response = match route {
        Ok(route) => dispatch(state, route, identity.as_ref(), request, body).await,
        Err(error) => redirect_to_home(state, original).ok_or_else(|| error.clone()),
    };
    let error = match response {
        Err(error) if error.is_unknown_path() => error,
        response => return response,
    };

    // The original URL of a module archive can have any path, even the path of a route that needs
    // no token. So check access again, without a route.
    let archive = match access.admit(None, request) {
        Ok(_) => Box::pin(archives::get(state, original, request)).await,
        Err(_) => Err(RequestError::not_found()),
    };

    match archive {
        Err(other) if other.is_unknown_path() => {
            if let Ok(route) = route {
                log_miss(route, request, &error);
            }
            Err(error)
        }
        response => response,
    }
}

/// Calls the handler of a route. Rarely used handlers are boxed, to keep the future of every
/// request small.
async fn dispatch(
    state: &Arc<ServerState>,
    route: &Route,
    identity: Option<&Identity<'_>>,
    request: &Parts,
    body: Body,
) -> Result<Response, RequestError> {
    let urls = || base_url(request).map(|base| Urls::new(base, identity));

    Ok(match route {
        Route::Provider(addr, route) => {
            providers::get(state, addr, route, &urls()?, request).await?.into_response()
        }
        Route::Module(addr, route) => {
            modules::get(state, addr, route, &urls()?, request).await?.into_response()
        }
        Route::Discovery(host) => {
            discovery::services(state, host.as_ref(), &urls()?).into_response()
        }
        Route::Unqualified(route) => {
            Box::pin(discovery::get(state, route, &urls()?, request)).await?.into_response()
        }
        Route::Listing(route) => {
            Box::pin(listing::get(state, route, request)).await?.into_response()
        }
        Route::Git(address, route) => {
            Box::pin(git::respond(state, address, *route, request, body)).await?
        }

        Route::Catalog(id) => files::get_catalog(state, id, identity, request).await?,
        Route::SourceFile(id, path) => files::get_source_file(state, id, path, request).await?,
        Route::Upload(id) => {
            let token = identity.and_then(Identity::file_token);
            Box::pin(upload::respond(state, id, token, request, body)).await?
        }
        Route::Pull(target) => Box::pin(pull::get(state, target.clone())).await?,

        Route::SignIn(route) => Box::pin(sign_in::respond(state, *route, request, body)).await?,
        Route::Page(route) => Box::pin(page::get(state, route, request)).await?,
        Route::CliConfig => Box::pin(settings::serve::cli_config(state, identity, request)).await?,
        Route::GitConfig => Box::pin(settings::serve::git_config(state, identity, request)).await?,
        Route::Health => "ok\n".into_response(),
        Route::Readiness => Box::pin(check_readiness(state)).await?,
        Route::Metrics => state.metrics.render(Box::pin(state.recent_usage()).await.as_ref()),
    })
}

/// Parses the route, and strips the public URL's path prefix from `request` if the proxy left it.
///
/// The prefix may equal the start of a route, as `/modules` does. So it counts as a prefix only if
/// a route follows it.
fn parse_route(
    public_url: Option<&BaseUrl>,
    request: &mut Parts,
) -> Result<Arc<Route>, RequestError> {
    let Some(stripped) = public_url.and_then(|url| strip_prefix(url, &request.uri)) else {
        return find_route(&request.method, &request.uri);
    };

    match find_route(&request.method, &stripped) {
        Ok(route) => {
            request.uri = stripped;
            Ok(route)
        }
        Err(error) => find_route(&request.method, &request.uri).or(Err(error)),
    }
}

fn find_route(method: &Method, uri: &Uri) -> Result<Arc<Route>, RequestError> {
    thread_local! {
        static ROUTES: RecentlyParsed<Arc<Route>> = RecentlyParsed::new();
    }

    let parse = || Route::parse(method, uri).map(Arc::new);
    // Only then does the route depend on the path alone.
    if method == Method::GET && uri.query().is_none() && uri.path().len() <= MAX_REMEMBERED_PATH_LEN
    {
        return ROUTES.with(|routes| routes.get(uri.path(), parse));
    }
    parse()
}

fn strip_prefix(public_url: &BaseUrl, uri: &Uri) -> Option<Uri> {
    let rest = uri.path_and_query()?.as_str().strip_prefix(path_prefix(public_url)?)?;
    if rest.starts_with('/') { rest.parse().ok() } else { None }
}

/// The path of the public URL without the final `/`, if it has one.
fn path_prefix(public_url: &BaseUrl) -> Option<&str> {
    public_url.as_url().path().strip_suffix('/').filter(|prefix| !prefix.is_empty())
}

/// Redirects `/PREFIX` of the public URL to `/PREFIX/`, since the links of the home page are
/// relative.
fn redirect_to_home(state: &ServerState, uri: &Uri) -> Option<Response> {
    let url = state.public_url.as_ref()?;
    let is_bare_prefix = path_prefix(url)? == uri.path();

    is_bare_prefix.then(|| Redirect::temporary(url.as_url().as_str()).into_response())
}

/// Names a package that a client did not get, and why, so that the operator can act.
fn log_miss(route: &Route, request: &Parts, error: &RequestError) {
    let is_package = route.registry_host().is_some()
        || matches!(route, Route::Unqualified(_) | Route::Git(..) | Route::Catalog(_));

    if is_package {
        tracing::info!("{}: {}", error.reason, request.uri.path().escape_default());
    }
}

async fn check_readiness(state: &ServerState) -> Result<Response, RequestError> {
    if state.readiness.is_ready(&state.mirror).await {
        return Ok("ok\n".into_response());
    }

    Err(RequestError::new(StatusCode::SERVICE_UNAVAILABLE, "the server cannot reach its storage"))
}
