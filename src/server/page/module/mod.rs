//! The documentation of a registry module, from its stored package.
//!
//! - `contents` reads the README and the configuration from the archive, within limits.
//! - `markdown` converts the README, with its `raw_html` and its `links`. `sections` renders
//!   everything.
//! - `cache` runs these steps once for all requests, and keeps the result.
//! - `submodules` lists the submodules of all modules, for the search.

mod cache;
mod contents;
mod links;
mod markdown;
mod raw_html;
mod sections;
mod submodules;

pub(crate) use cache::DocumentationCache;
pub(crate) use submodules::SubmoduleIndex;

use std::sync::Arc;

use maud::{Markup, html};

use provender_mirror::{Catalog, CatalogId, Entry};

use crate::state::ServerState;

/// Renders the documentation of `entry`, or of its `submodule` if that is not empty.
///
/// It is empty unless clients can install `entry` as a registry module, and `None` if there is no
/// such submodule. Pulls nothing, and does not count as a use of the package.
pub(super) async fn render(
    state: &Arc<ServerState>,
    catalog: &Catalog,
    entry: &Entry,
    submodule: &str,
) -> Option<Markup> {
    let id = entry.id();
    let is_offered = matches!(catalog.id, CatalogId::Module(_)) && entry.status().is_listed();
    let (package, file) = match catalog.module_package(&id) {
        Some(stored) if is_offered => stored,
        // The page says why a version is not offered, whichever submodule a link names.
        Some(_) | None => {
            return (submodule.is_empty() || !entry.status().is_listed()).then(|| html! {});
        }
    };
    let subdir = package.subdir.as_deref().unwrap_or_default();

    let root = match cache::get(state, &file, subdir, "").await {
        Ok(root) => root,
        Err(reason) => return submodule.is_empty().then(|| notice(reason)),
    };

    let selected = if submodule.is_empty() {
        Ok(Arc::clone(&root))
    } else if root.submodules.contains(submodule) {
        cache::get(state, &file, subdir, submodule).await
    } else {
        return None;
    };

    let version = id.version().unwrap_or_default();
    Some(match selected {
        Ok(documentation) => documentation.render(&version),
        Err(reason) => notice(reason),
    })
}

fn notice(reason: &str) -> Markup {
    html! { section.notice.warn { h2 { "No documentation" } p { (reason) } } }
}
