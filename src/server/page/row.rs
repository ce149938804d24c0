//! One row in the list of catalogs. Each part of a search matches, or the row names it as missing.

use std::collections::BTreeSet;
use std::sync::Arc;

use maud::{Markup, html};
use tokio::time::{Instant, timeout_at};

use provender_mirror::{Catalog, CatalogId, Entry, Status};
use provender_packages::report::pluralize;

use crate::monitoring::damage::DamagedEntries;
use crate::page::directory::{CatalogKind, NamedCatalog};
use crate::page::module::submodules_of;
use crate::page::search::{SearchMatch, existing_submodules};
use crate::page::version_search::{FoundVersion, find_version};
use crate::page::widgets::{self, Title, query_link};
use crate::state::ServerState;

/// How many of the submodules that a search has found are named in a row.
const MAX_SUBMODULES: usize = 5;

/// Renders one result. `catalog` is `None` if it cannot be read. No package is read after `deadline`.
pub(super) async fn render(
    state: &Arc<ServerState>,
    named: &NamedCatalog,
    catalog: Option<&Catalog>,
    deadline: Instant,
) -> Markup {
    let NamedCatalog { id, hit, .. } = named;
    let Some(catalog) = catalog else {
        let badge = html! { div.badges { span.badge.bad { "unreadable" } } };
        return frame(named, "", &html! {}, &badge);
    };

    let damaged = state.damaged_entries(id);
    let Some(shown) = shown_version(catalog, hit, &damaged) else {
        let noun = if catalog.repository().is_some() { "tag" } else { "version" };
        let missing = html! {
            @if let Some(version) = &hit.version {
                div.latest { p { "no " (noun) " " bdi { (version) } } }
            }
        };
        return frame(named, "", &html! {}, &missing);
    };

    // A link without a version leads to the latest one, even if that is damaged.
    let latest = widgets::latest(&widgets::newest_first(catalog)).map(Entry::id);
    let is_default = hit.version.is_none() && latest == Some(shown.entry.id());
    let version = if is_default { "" } else { shown.name.as_str() };

    let existing = read_submodules(state, catalog, shown.entry, hit, deadline).await;
    let submodules = match &existing {
        Some(existing) => {
            if let Some(missing) = missing_submodule(hit, existing) {
                let remark = html! {
                    div.latest { p { bdi { (shown.name) } " has no submodule " bdi { (missing) } } }
                };
                // The page of that version would offer the whole module instead of the submodule.
                return frame(named, "", &html! {}, &remark);
            }
            let wanted: Vec<_> = hit.subdir.iter().chain(&hit.submodules).cloned().collect();
            submodule_links(id, version, &existing_submodules(&wanted, existing))
        }
        None => unchecked_submodules(state, named, version),
    };

    let details = if hit.version.is_some() {
        html! {
            @if shown.entry.id().version().is_some() {
                div.badges { (widgets::status_badge(shown.entry, &damaged)) }
            }
            div.latest { strong { bdi { (shown.name) } } }
        }
    } else {
        summary(state, catalog, shown.entry, &damaged)
    };
    frame(named, version, &submodules, &details)
}

/// The row around its `submodules` and `details`. Its name links to `version`, unless that is empty.
fn frame(named: &NamedCatalog, version: &str, submodules: &Markup, details: &Markup) -> Markup {
    let title = Title::new(&named.id, &named.name);
    let query =
        if version.is_empty() { String::new() } else { query_link(&[("version", version)]) };

    html! {
        li {
            (title.icon())
            div.name {
                a href={ "-/" (named.id) (query) } { (title.text()) }
                p { (CatalogKind::new(&named.id).name()) " · " bdi { (title.host) } }
                (submodules)
            }
            (details)
        }
    }
}

/// The version that the search asks for, or else the latest one that is not damaged.
fn shown_version<'c>(
    catalog: &'c Catalog,
    hit: &SearchMatch,
    damaged: &DamagedEntries,
) -> Option<FoundVersion<'c>> {
    if let Some(text) = &hit.version {
        return find_version(catalog, text, damaged);
    }

    let entry = widgets::best(&widgets::newest_first(catalog), damaged)?;
    Some(FoundVersion { name: entry.id().version().unwrap_or_default(), entry })
}

/// The submodules of `entry`, if the search needs more than the index knows, and if its package can be
/// read by the `deadline`.
async fn read_submodules(
    state: &Arc<ServerState>,
    catalog: &Catalog,
    entry: &Entry,
    hit: &SearchMatch,
    deadline: Instant,
) -> Option<BTreeSet<String>> {
    let is_needed = hit.subdir.is_some() || (hit.version.is_some() && !hit.submodules.is_empty());
    if !is_needed || !matches!(catalog.id, CatalogId::Module(_)) || Instant::now() >= deadline {
        return None;
    }

    timeout_at(deadline, submodules_of(state, catalog, entry)).await.ok()?
}

/// The submodule that the search names and `existing` lacks. Of those that its words have found, one
/// is enough.
fn missing_submodule<'h>(hit: &'h SearchMatch, existing: &BTreeSet<String>) -> Option<&'h String> {
    let wanted = if hit.subdir.is_some() { hit.subdir.as_slice() } else { &hit.submodules };
    wanted.first().filter(|_| existing_submodules(wanted, existing).is_empty())
}

/// The submodules as the index has them, for a row whose package was not read.
fn unchecked_submodules(state: &ServerState, named: &NamedCatalog, version: &str) -> Markup {
    let NamedCatalog { id, hit, .. } = named;
    let indexed = state.submodules.get(id);
    let version = if version.is_empty() { &indexed.earlier_version } else { version };

    html! {
        (submodule_links(id, version, &hit.submodules))
        @if let Some(subdir) = hit.subdir.as_ref().filter(|_| hit.submodules.is_empty()) {
            p { "not searched for " bdi { (subdir) } }
        }
    }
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

/// The badges of `catalog`, and its `latest` version that works.
fn summary(
    state: &ServerState,
    catalog: &Catalog,
    latest: &Entry,
    damaged: &DamagedEntries,
) -> Markup {
    let needs_attention = !state.notices.for_catalog(catalog).is_empty() || !damaged.is_empty();

    let id = latest.id();
    let count = catalog.entries().filter(|entry| widgets::is_installable(entry, damaged)).count();
    let blocked = [Status::Denied { reason: None }, Status::HeldBack { until: None }];
    let blocked = blocked.iter().map(widgets::status_label).map(|label| {
        let has_label = |entry: &&Entry| widgets::status_label(entry.status()) == label;
        (catalog.entries().filter(has_label).count(), label)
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
