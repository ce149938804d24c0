//! The home page: the first step for a new client, and the searchable list of catalogs.

use std::sync::Arc;
use std::time::Duration;

use axum::http::request::Parts;
use axum::response::Response;
use futures_util::{StreamExt as _, stream};
use maud::{Markup, html};
use tokio::time::Instant;

use provender_packages::report::pluralize;

use crate::error::RequestError;
use crate::page::directory::{CatalogKind, MAX_CONCURRENT_READS, NamedCatalog};
use crate::page::widgets::{Pagination, parameter, query_link};
use crate::page::{layout, row, setup, status};
use crate::settings::{BaseUrl, ClientSetup};
use crate::state::ServerState;

/// How long a search waits for the packages in which it looks for a submodule.
const MAX_SUBMODULES_WAIT: Duration = Duration::from_secs(10);

/// Renders the home page for the query parameters `q`, `kind` and `page`.
pub(super) async fn render(
    state: &Arc<ServerState>,
    request: &Parts,
    url: &BaseUrl,
) -> Result<Response, RequestError> {
    let query = parameter(request, "q");
    let kind_name = parameter(request, "kind");
    let kind = CatalogKind::ALL.into_iter().find(|kind| kind.name() == kind_name);

    let (all, is_complete) = state.directory.search(state, &query).await?;
    let tabs = tabs(&all, &query, kind);

    let is_shown =
        |named: &&NamedCatalog| kind.is_none_or(|kind| CatalogKind::new(&named.id) == kind);
    let found: Vec<_> = all.iter().filter(is_shown).collect();
    let page = Pagination::new(&found, &parameter(request, "page"));
    let reads: Vec<_> = page.rows.iter().map(|named| state.catalogs.get(&named.id)).collect();
    let catalogs: Vec<_> = stream::iter(reads).buffered(MAX_CONCURRENT_READS).collect().await;

    // Reading the catalogs may name suspects for the overview, whose check then decides the rows' badges.
    let overview = if query.is_empty() {
        status::overview(state, &all).await
    } else {
        html! {}
    };

    let deadline = Instant::now() + MAX_SUBMODULES_WAIT;
    let mut rows = Vec::new();
    for (named, cached) in page.rows.iter().zip(&catalogs) {
        let catalog = cached.as_deref().ok().map(|cached| &*cached.catalog);
        rows.push(row::render(state, named, catalog, deadline).await);
    }

    let content = html! {
        @if query.is_empty() { (introduction(state, url)) }
        (overview)
        div.wrap.browse #list {
            @if !query.is_empty() {
                h1 { (pluralize(found.len(), "result")) " for “" bdi { (query) } "”" }
            }
            @if !is_complete {
                p.remark { "The server is still reading the submodules. Search again to include all." }
            }
            (tabs)
            @if rows.is_empty() { (nothing_found(state, &query)) }
            @else { ul.card.results { @for row in rows { (row) } } }
            (page.links(&[("q", &query), ("kind", &kind_name)]))
        }
    };

    Ok(layout::page(request, if query.is_empty() { "Mirror" } else { &query }, &content))
}

fn introduction(state: &ServerState, url: &BaseUrl) -> Markup {
    let client = ClientSetup::new(url, &state.access.current());
    let first_step = client.login_step().unwrap_or_else(|| client.tools_step());

    html! {
        section.band {
            div.wrap.hero {
                div {
                    h1 { "Providers and modules for Terraform and OpenTofu" }
                    @if state.pull_through.is_some() {
                        p { "This mirror downloads, verifies and keeps what you install." }
                    } @else {
                        p { "Install from this mirror, with no changes to your configurations." }
                    }
                    a href="-/setup" { "All settings, also for git →" }
                }
                div { (setup::step(&first_step)) }
            }
        }
    }
}

fn tabs(found: &[NamedCatalog], query: &str, selected: Option<CatalogKind>) -> Markup {
    let tab = |kind: Option<CatalogKind>| {
        let count = found
            .iter()
            .filter(|named| kind.is_none_or(|kind| CatalogKind::new(&named.id) == kind))
            .count();
        let is_selected = kind == selected;
        let link =
            query_link(&[("q", query), ("kind", kind.map_or("", CatalogKind::name))]) + "#list";

        html! {
            @if count > 0 || is_selected {
                a href=(link) aria-current=[is_selected.then_some("page")] {
                    (kind.map_or("All", CatalogKind::heading)) " " span.count { (count) }
                }
            }
        }
    };

    html! {
        nav.tabs aria-label="Kinds" { (tab(None)) @for kind in CatalogKind::ALL { (tab(Some(kind))) } }
    }
}

fn nothing_found(state: &ServerState, query: &str) -> Markup {
    html! {
        div.card.empty {
            h2 { @if query.is_empty() { "Nothing here yet" } @else { "Nothing matches" } }
            @if state.pull_through.is_some() {
                p { "A package appears here when a client first installs it." }
            } @else {
                p { "The operator adds packages with " code { "provender mirror" } "." }
            }
        }
    }
}
