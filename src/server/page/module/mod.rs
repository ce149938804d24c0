//! The documentation of a registry module, from its stored package. It is rendered once for all requests,
//! and kept in a least-recently-used cache.
//!
//! - `contents` reads the README and the configuration from the archive, within limits.
//! - `markdown` converts the README, with its `raw_html` and its `links`. `sections` renders
//!   everything.
//! - `submodules` lists the submodules of all modules, for the search.

mod contents;
mod links;
mod markdown;
mod raw_html;
mod sections;
mod submodules;

pub(crate) use submodules::SubmoduleIndex;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use maud::{Markup, html};

use provender_foundation::diagnostic::{Diagnostic, with_causes};
use provender_foundation::hash::Sha256Digest;
use provender_foundation::task::run_blocking;
use provender_mirror::{Catalog, CatalogId, Entry, EntryId, PackageFile};

use crate::lru_map::LruMap;
use crate::page::module::contents::ModuleContents;
use crate::page::module::sections::Documentation;
use crate::pull_through::SharedTasks;
use crate::state::ServerState;

/// Renders the documentation of `entry`, or of its `submodule` if that is not empty.
///
/// It is empty unless clients can install `entry` as a registry module, and `None` if there is no
/// such submodule. A package that cannot be read may have any submodule. Pulls nothing, and does not
/// count as a use of the package.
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

    let root = match documentation(state, &file, subdir, "").await {
        Ok(root) => root,
        Err(reason) => return Some(notice(reason)),
    };

    let selected = if submodule.is_empty() {
        Ok(Arc::clone(&root))
    } else if root.submodules.contains(submodule) {
        documentation(state, &file, subdir, submodule).await
    } else {
        return None;
    };

    let version = id.version().unwrap_or_default();
    Some(match selected {
        Ok(documentation) => documentation.render(&version),
        Err(reason) => notice(reason),
    })
}

/// The submodules of the registry module `entry`; `None` if its package is not offered or cannot be read.
pub(super) async fn submodules_of(
    state: &Arc<ServerState>,
    catalog: &Catalog,
    entry: &Entry,
) -> Option<BTreeSet<String>> {
    if !entry.status().is_listed() {
        return None;
    }

    let (package, file) = catalog.module_package(&entry.id())?;
    let subdir = package.subdir.as_deref().unwrap_or_default();
    let root = documentation(state, &file, subdir, "").await.ok()?;
    Some(root.submodules.clone())
}

/// The versions in `catalog` that lack `submodule`, as far as their packages were read before.
pub(super) fn entries_without(
    state: &ServerState,
    catalog: &Catalog,
    submodule: &str,
) -> BTreeSet<EntryId> {
    let indexed = state.submodules.get(&catalog.id);
    let lacks_it = |id: &EntryId| {
        let (package, file) = catalog.module_package(id)?;
        if indexed.package == Some(file.sha256) {
            return Some(!indexed.submodules.contains(submodule));
        }

        let key = DocsKey::new(&file, package.subdir.as_deref().unwrap_or_default(), "");
        Some(!state.documentation.get(&key)?.submodules.contains(submodule))
    };
    catalog.entries().map(Entry::id).filter(|id| lacks_it(id) == Some(true)).collect()
}

fn notice(reason: &str) -> Markup {
    html! { section.notice.warn { h2 { "No documentation" } p { (reason) } } }
}

const MAX_ENTRIES: usize = 64;
const MAX_CACHED_BYTES: usize = 16 << 20;
const MAX_CONCURRENT_READS: usize = 2;

/// The largest package whose documentation is shown. A package in a bucket or an OCI registry must
/// be copied to a temporary file first.
const MAX_PACKAGE_BYTES: u64 = 256 << 20;

const TOO_LARGE: &str = "The package is too large to show. Clients can still install it.";

/// Only the log has the cause, since that names the mirror's storage.
const UNREADABLE: &str = "The server cannot read this package. Its log has the reason.";

/// The documentation, or why a stored package has none.
type Outcome = Result<Arc<Documentation>, &'static str>;

/// Identifies a directory by the digest of its package, so cached entries never become stale.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct DocsKey {
    package: Sha256Digest,
    /// The module's version, which appears in the links of the rendered README.
    version: String,
    subdir: String,
    submodule: String,
}

impl DocsKey {
    fn new(file: &PackageFile, subdir: &str, submodule: &str) -> Self {
        Self {
            package: file.sha256,
            version: file.entry.version().unwrap_or_default(),
            subdir: subdir.to_owned(),
            submodule: submodule.to_owned(),
        }
    }
}

/// The rendered documentation of recently viewed modules. Failures are not cached, so a repaired
/// package shows at once.
pub(crate) struct DocumentationCache {
    entries: LruMap<DocsKey, Arc<Documentation>, MAX_ENTRIES>,
    reads: SharedTasks<DocsKey, Outcome>,
}

impl Default for DocumentationCache {
    fn default() -> Self {
        Self { entries: LruMap::default(), reads: SharedTasks::new(MAX_CONCURRENT_READS) }
    }
}

impl DocumentationCache {
    fn get(&self, key: &DocsKey) -> Option<Arc<Documentation>> {
        self.entries.lock().get(key).cloned()
    }

    fn insert(&self, key: DocsKey, documentation: Arc<Documentation>) {
        let mut entries = self.entries.lock();
        entries.put(key, documentation);

        while entries.iter().map(|(_, cached)| cached.size()).sum::<usize>() > MAX_CACHED_BYTES {
            entries.pop_lru();
        }
    }
}

/// The documentation of the directory `subdir/submodule` of a package. Either part may be empty.
async fn documentation(
    state: &Arc<ServerState>,
    file: &PackageFile,
    subdir: &str,
    submodule: &str,
) -> Outcome {
    if file.size > MAX_PACKAGE_BYTES {
        return Err(TOO_LARGE);
    }

    let key = DocsKey::new(file, subdir, submodule);
    if let Some(documentation) = state.documentation.get(&key) {
        return Ok(documentation);
    }

    let work = Box::pin(read_and_keep(Arc::clone(state), file.clone(), key.clone()));
    state.documentation.reads.run(key, work).await.unwrap_or(Err(UNREADABLE))
}

async fn read_and_keep(state: Arc<ServerState>, file: PackageFile, key: DocsKey) -> Outcome {
    let DocsKey { version, subdir, submodule, .. } = key.clone();
    let render = move |archive: &Path| {
        let contents = ModuleContents::read(archive, &subdir, &submodule)?;
        Ok(Arc::new(Documentation::new(contents, &version, &submodule)))
    };
    let rendered = read_package(&state, &file, render).await.map_err(|error| {
        let cause = with_causes(&error);
        tracing::warn!("cannot show the documentation in `{}`: {cause}", file.path);
        state.notices.suspect(&file.catalog, [file.path.clone()]);
        UNREADABLE
    })?;

    state.documentation.insert(key, Arc::clone(&rendered));
    Ok(rendered)
}

/// Runs `read` for the verified archive of a package, on the blocking pool.
async fn read_package<T: Send + 'static>(
    state: &ServerState,
    file: &PackageFile,
    read: impl FnOnce(&Path) -> Result<T, Diagnostic> + Send + 'static,
) -> Result<T, Diagnostic> {
    let _in_use = state.capacity.protect(&file.catalog, &file.entry);
    let archive = state.mirror.fetch_verified(file).await?;
    run_blocking(move || read(&archive)).await
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: usize) -> DocsKey {
        DocsKey {
            package: Sha256Digest([0; 32]),
            version: String::new(),
            subdir: number.to_string(),
            submodule: String::new(),
        }
    }

    #[test]
    fn full_cache_drops_the_least_recently_used_entry() {
        for (size, capacity) in [(1, MAX_ENTRIES), (MAX_CACHED_BYTES / 4, 4)] {
            let mut documentation = Documentation::default();
            documentation.submodules.insert("a".repeat(size));
            let documentation = Arc::new(documentation);

            let cache = DocumentationCache::default();
            for number in 0..=capacity {
                cache.insert(key(number), Arc::clone(&documentation));
                assert!(cache.get(&key(0)).is_some());
            }

            assert!(cache.get(&key(1)).is_none());
            assert!(cache.get(&key(2)).is_some());
        }
    }
}
