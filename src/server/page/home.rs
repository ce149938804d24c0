//! The home page: the first step for a new client, and the searchable list of catalogs.

use std::sync::Arc;
use std::time::Duration;

use axum::http::request::Parts;
use axum::response::Response;
use futures_util::{StreamExt as _, stream};
use maud::{Markup, html};
use tokio::time::{Instant, timeout_at};

use provender_mirror::catalog::Repository;
use provender_mirror::{Catalog, CatalogId, Entry, Status};
use provender_packages::report::pluralize;

use crate::catalogs::CachedCatalog;
use crate::error::RequestError;
use crate::page::directory::{CatalogKind, MAX_CONCURRENT_READS, NamedCatalog};
use crate::page::module::submodules_of;
use crate::page::search::existing_submodules;
use crate::page::widgets::{Pagination, Title, parameter, query_link};
use crate::page::{layout, setup, status, widgets};
use crate::settings::{BaseUrl, ClientSetup};
use crate::state::ServerState;

/// How many of the submodules that a search has found are named in a row.
const MAX_SUBMODULES: usize = 5;

/// How long a search waits for the packages of the version that it names.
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
        let cached = cached.as_deref().ok();
        let checked = submodules_in_version(state, named, cached, deadline).await;
        rows.push(row(state, named, cached, checked.as_ref().unwrap_or(&named.hit.submodules)));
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

/// Of the submodules that a search has found, those in the version that it names. `None` if it names
/// none, or if that package cannot be read by the `deadline`.
async fn submodules_in_version(
    state: &Arc<ServerState>,
    named: &NamedCatalog,
    cached: Option<&CachedCatalog>,
    deadline: Instant,
) -> Option<Vec<String>> {
    if named.hit.submodules.is_empty() || Instant::now() >= deadline {
        return None;
    }

    let catalog = &cached?.catalog;
    let (_, entry) = find_version(catalog, named.hit.version.as_deref()?)?;
    let existing = timeout_at(deadline, submodules_of(state, catalog, entry)).await.ok()??;
    Some(existing_submodules(&named.hit.submodules, &existing))
}

/// One result. If the search names a version, the row shows that instead of the latest.
fn row(
    state: &ServerState,
    named: &NamedCatalog,
    cached: Option<&CachedCatalog>,
    submodules: &[String],
) -> Markup {
    let NamedCatalog { id, name, hit } = named;
    let title = Title::new(id, name);
    let version = hit.version.as_deref();
    let found =
        cached.zip(version).and_then(|(cached, version)| find_version(&cached.catalog, version));

    // The page of that version would offer the whole module instead of the submodule.
    let lacks_submodule = submodules.is_empty() && !hit.submodules.is_empty();
    let query = match &found {
        Some((version, _)) if !lacks_submodule => query_link(&[("version", version)]),
        Some(_) | None => String::new(),
    };
    let indexed = state.submodules.get(id);

    html! {
        li {
            (title.icon())
            div.name {
                a href={ "-/" (id) (query) } { (title.text()) }
                p { (CatalogKind::new(id).name()) " · " bdi { (title.host) } }
                @match (&found, version) {
                    (Some((version, _)), _) => (submodule_links(id, version, submodules)),
                    (None, None) => (submodule_links(id, &indexed.earlier_version, submodules)),
                    // The links would lead to another version than the one in the query.
                    (None, Some(_)) => {},
                }
            }
            @match (cached, &found, version) {
                (None, _, _) => div.badges { span.badge.bad { "unreadable" } },
                (Some(_), Some((version, _)), _) if lacks_submodule => div.latest {
                    p { bdi { (version) } " has no submodule " bdi { (hit.submodules[0]) } }
                },
                (Some(_), Some((version, entry)), _) => {
                    @if entry.id().version().is_some() {
                        div.badges { (widgets::status_badge(entry, &state.damaged_entries(id))) }
                    }
                    div.latest { strong { bdi { (version) } } }
                },
                (Some(_), None, Some(version)) => div.latest { p { "no version " bdi { (version) } } },
                (Some(cached), None, None) => (summary(state, &cached.catalog)),
            }
        }
    }
}

/// The version or tag that equals `text` but for a leading `v`, with its entry.
fn find_version<'c>(catalog: &'c Catalog, text: &str) -> Option<(String, &'c Entry)> {
    let is_match =
        |name: &String| name.trim_start_matches('v') == text.trim_start_matches(['v', 'V']);
    let tags = catalog.repository().map(Repository::tags).unwrap_or_default();

    catalog.entries().find_map(|entry| {
        let tags = tags.iter().map(|&(tag, _)| tag.to_owned());
        Some((entry.id().version().into_iter().chain(tags).find(is_match)?, entry))
    })
}

/// Links to the first `submodules` in `version`, or in the latest version if that is empty.
fn submodule_links(id: &CatalogId, version: &str, submodules: &[String]) -> Markup {
    if submodules.is_empty() {
        return html! {};
    }
    let (shown, more) = submodules.split_at(submodules.len().min(MAX_SUBMODULES));

    html! {
        p.submodules {
            @for path in shown {
                @let query = query_link(&[("version", version), ("submodule", path)]);
                a href={ "-/" (id) (query) } { bdi { (path) } }
            }
            @if !more.is_empty() { span { "and " (more.len()) " more" } }
        }
    }
}

fn summary(state: &ServerState, catalog: &Catalog) -> Markup {
    let entries = widgets::newest_first(catalog);
    let Some(latest) = widgets::latest(&entries) else {
        return html! {};
    };

    let needs_attention = !state.notices.for_catalog(catalog).is_empty()
        || !state.damaged_entries(&catalog.id).is_empty();

    let id = latest.id();
    let count = entries.iter().filter(|entry| entry.status().is_listed()).count();
    let blocked = [Status::Denied { reason: None }, Status::HeldBack { until: None }];
    let blocked = blocked.iter().map(widgets::status_label).map(|label| {
        (
            entries.iter().filter(|entry| widgets::status_label(entry.status()) == label).count(),
            label,
        )
    });

    html! {
        div.badges {
            @for (count, (label, class)) in blocked.filter(|(count, _)| *count > 0) {
                span.badge.(class) { (count) " " (label) }
            }
            @if needs_attention { span.badge.warn { "needs attention" } }
            @if latest.deprecation().is_some() { span.badge.warn { "deprecated" } }
            (widgets::verdict_badge(latest))
        }
        div.latest {
            @match id.version() {
                Some(_) if count == 0 => p { "no version available" },
                Some(version) => {
                    strong { (version) }
                    p {
                        (pluralize(count, "version"))
                        @if let Some(time) = state.policy.released(catalog, &id) {
                            " · " (widgets::age(time))
                        }
                    }
                },
                None => {
                    @if let Some(revision) = latest.contents().revisions().first() {
                        strong { bdi { (revision) } }
                    }
                    p { (widgets::total_size(catalog, latest).unwrap_or_default()) }
                },
            }
        }
    }
}
