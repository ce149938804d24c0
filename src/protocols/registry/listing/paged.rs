//! Reads the paged listing to its end, or fails (facts/listings 1.1 to 1.3).

use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, RandomState};

use serde::{Deserialize, Deserializer, Serialize};

use provender_foundation::address::Hostname;
use provender_foundation::diagnostic::{Diagnostic, ErrorKind, warning};
use provender_foundation::json::{self, JsonError, invalid_as_none, null_as_default};

use crate::registry::api_client::{ApiClient, ApiResponse};
use crate::registry::discovery::RegistryKind;
use crate::registry::listing::names::ListedName;

/// The number of entries to request. A registry may send fewer, or more.
const PAGE_LIMIT: usize = 100;
/// The size limit for a page. A real page has less than 100 KiB, but a registry may ignore `limit`
/// and send all its entries.
const MAX_PAGE_SIZE: u64 = 16 << 20;

/// The limit on the names in a listing, several times as many as a public registry has.
const MAX_NAMES: usize = 100_000;
const MAX_PAGES: usize = 10_000;
/// The limit on consecutive empty pages. A registry that filters entries after paging may send some
/// before the last page.
const MAX_EMPTY_PAGES: usize = 100;
/// How often a listing is read again to catch names that moved between pages. If the last pass
/// still finds new names, the listing fails.
const MAX_REPEATS: usize = 4;

/// The host, and optionally the namespace, whose providers or modules are to be listed.
#[derive(Clone, Copy)]
pub struct ListingRequest<'a> {
    pub host: &'a Hostname,
    /// A valid namespace, or `None` for all of them.
    pub namespace: Option<&'a str>,
    /// Called after each page with the number of names so far.
    pub on_progress: &'a (dyn Fn(usize) + Sync),
}

/// The paged listing of a host, or of one of its namespaces.
pub(super) struct PagedListing<'a> {
    pub(super) api: &'a ApiClient,
    pub(super) request: ListingRequest<'a>,
}

pub(super) struct Page {
    meta: PageMeta,
    entries: Vec<ListingEntry>,
}

impl PagedListing<'_> {
    /// The first page; `None` if the host has no listing at this path.
    pub(super) async fn first_page(&self) -> Result<Option<Page>, Diagnostic> {
        let response = self.send(0, PAGE_LIMIT).await?;

        // Many web applications respond to any unknown path with their start page.
        let status = response.response.status;
        let is_web_page = status == 200 && response.response.reject_web_page().is_err();
        if is_web_page || matches!(status, 400 | 404 | 405) {
            return Ok(None);
        }

        self.parse(&response).map(Some)
    }

    /// The names on `first` and on all pages after it.
    ///
    /// A deletion between two pages moves a name to the page that was already read. So a listing of
    /// several pages is read again, until that adds no name.
    pub(super) async fn read_from(&self, first: Page) -> Result<BTreeSet<ListedName>, Diagnostic> {
        self.warn_about_internal_modules(&first);

        let is_one_page = first.meta.next_offset.is_none();
        let mut names = self.read_once(first).await?;
        if is_one_page {
            return Ok(names);
        }

        for _ in 0..MAX_REPEATS {
            let again = self.read_once(self.page(0, PAGE_LIMIT).await?).await?;
            if again.is_subset(&names) {
                return Ok(names);
            }
            names.extend(again);
        }
        Err(self.incomplete("it has other names each time"))
    }

    /// Warns that Terrareg may leave internal modules out of a listing without a namespace
    /// (facts/listings 1.6).
    fn warn_about_internal_modules(&self, page: &Page) {
        let is_marked = |entry: &ListingEntry| entry.internal.is_some();

        if self.api.kind == RegistryKind::Modules
            && self.request.namespace.is_none()
            && page.entries.iter().any(is_marked)
        {
            let host = self.request.host;
            warning!("`{host}` may list internal modules only by namespace")
                .hint(format!("to include them, write `{host}/NAMESPACE/**`"))
                .warn();
        }
    }

    /// Reads all pages once, starting with `first`. If the offset advances by more than a page's
    /// entries, the gap is requested too. That tells a registry that hides entries from one whose
    /// paging skips them, which is an error.
    async fn read_once(&self, first: Page) -> Result<BTreeSet<ListedName>, Diagnostic> {
        let mut cursor = PageCursor::default();
        let mut names_in_gaps = BTreeSet::new();
        let mut page = first;

        loop {
            let end = cursor.offset.saturating_add(page.entries.len());
            let next = cursor.advance(&page).map_err(|reason| self.incomplete(&reason))?;
            (self.request.on_progress)(cursor.names.len());

            let Some(next) = next else { break };
            if next > end && !page.entries.is_empty() {
                let gap = self.page(end, (next - end).min(PAGE_LIMIT)).await?;
                names_in_gaps.extend(gap.entries.into_iter().map(ListedName::from));
            }

            page = self.page(next, PAGE_LIMIT).await?;
        }

        if !names_in_gaps.is_subset(&cursor.names) {
            return Err(self.incomplete("the offsets of its pages skip entries"));
        }
        Ok(cursor.names)
    }

    async fn page(&self, offset: usize, limit: usize) -> Result<Page, Diagnostic> {
        self.parse(&self.send(offset, limit).await?)
    }

    async fn send(&self, offset: usize, limit: usize) -> Result<ApiResponse, Diagnostic> {
        let position = if offset == 0 { String::new() } else { format!(" at offset {offset}") };
        let description = format!("the list of {}{position}", self.api.kind.plural());
        let namespace = self.request.namespace.unwrap_or_default();
        let path = format!("{namespace}?limit={limit}&offset={offset}");
        self.api.send(self.request.host, path, description, MAX_PAGE_SIZE).await
    }

    fn parse(&self, response: &ApiResponse) -> Result<Page, Diagnostic> {
        response.expect_status(&[200])?;

        let page = parse_page(&response.response.body, self.api.kind);
        page.map_err(|cause| response.malformed_error(&cause))
    }

    fn incomplete(&self, reason: &str) -> Diagnostic {
        let host = self.request.host;
        let packages = self.api.kind.plural();
        ErrorKind::Remote
            .error(format!("the list of {packages} from `{host}` is incomplete"))
            .caused_by(&ErrorKind::Remote.error(reason))
            .hint("report this to the registry's operator, and name each package until then")
    }
}

fn parse_page(document: &[u8], kind: RegistryKind) -> Result<Page, JsonError> {
    let page: ListingPage = json::from_slice(document)?;
    let field = kind.plural();
    let entries = match kind {
        RegistryKind::Providers => page.providers,
        RegistryKind::Modules => page.modules,
    };
    let entries = entries.ok_or_else(|| JsonError::invalid(field, &"the list is missing"))?;

    if kind == RegistryKind::Modules && entries.iter().any(|entry| entry.provider.is_none()) {
        return Err(JsonError::invalid(field, &"an entry has no `provider`"));
    }
    Ok(Page { meta: page.meta, entries })
}

/// The position in a paged listing, with the names and pages that have been read so far.
#[derive(Default)]
struct PageCursor {
    offset: usize,
    names: BTreeSet<ListedName>,
    pages: usize,
    /// The number of pages since the last entry.
    empty_pages: usize,
    /// The hashes of the pages so far, to detect a repeated page. They include the versions, since
    /// one module's versions may fill several pages.
    page_hashes: HashSet<u64>,
    hasher: RandomState,
}

impl PageCursor {
    /// Adds the page at the current offset, and returns the next offset unless it is the last page.
    /// An error says why the pages do not add up to a whole list.
    fn advance(&mut self, page: &Page) -> Result<Option<usize>, String> {
        let offset = self.offset;
        self.add(page)?;

        let Some(next) = page.meta.next_offset else { return Ok(None) };
        if next <= offset {
            return Err(format!("the offset does not advance: {offset} is followed by {next}"));
        }
        if self.pages >= MAX_PAGES
            || self.empty_pages >= MAX_EMPTY_PAGES
            || self.names.len() >= MAX_NAMES
        {
            return Err(format!("it does not end after {} pages", self.pages));
        }

        self.offset = next;
        Ok(Some(next))
    }

    fn add(&mut self, page: &Page) -> Result<(), String> {
        let offset = self.offset;
        let got = page.meta.current_offset.unwrap_or(offset);
        if got != offset {
            return Err(format!("the registry sent the page at offset {got} instead of {offset}"));
        }

        self.pages += 1;
        if page.entries.is_empty() {
            self.empty_pages += 1;
            return Ok(());
        }
        if !self.page_hashes.insert(self.hasher.hash_one(&page.entries)) {
            return Err(format!("the page at offset {offset} repeats an earlier one"));
        }

        self.empty_pages = 0;
        self.names.extend(page.entries.iter().cloned().map(ListedName::from));
        Ok(())
    }
}

/// The response to `GET {SERVICE}[NAMESPACE]?limit=N&offset=N`. Either `providers` or `modules` is
/// set, depending on the service.
///
/// Clients read it, and `serve` writes it (facts/listings 1.1).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ListingPage {
    #[serde(deserialize_with = "null_as_default")]
    pub meta: PageMeta,
    #[serde(deserialize_with = "null_as_empty", skip_serializing_if = "Option::is_none")]
    pub providers: Option<Vec<ListingEntry>>,
    #[serde(deserialize_with = "null_as_empty", skip_serializing_if = "Option::is_none")]
    pub modules: Option<Vec<ListingEntry>>,
}

/// The position of a page. Offsets count entries, from 0.
///
/// `next_url` is not read: it has been wrong in the past, and could lead to another host.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PageMeta {
    /// The page size that the registry has applied, which may be less than the requested one.
    #[serde(deserialize_with = "invalid_as_none")]
    pub limit: Option<usize>,
    #[serde(deserialize_with = "invalid_as_none")]
    pub current_offset: Option<usize>,
    /// The offset of the next page; `None` on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_offset: Option<usize>,
}

/// A provider or module on a page. Its parts are not validated.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ListingEntry {
    pub namespace: String,
    /// The name of a module, or the type of a provider.
    pub name: String,
    /// The target system of a module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<String>,
    /// The newest version, unless the registry has an entry for each version.
    #[serde(default, deserialize_with = "invalid_as_none")]
    pub version: Option<String>,
    /// Whether the module is hidden from searches. Only Terrareg sends this (facts/listings 1.6).
    #[serde(default, deserialize_with = "invalid_as_none", skip_serializing)]
    pub internal: Option<bool>,
}

/// Reads `null` as an empty list, as Go servers write it. `None` is left for a missing field, which
/// means that the document is not a listing.
fn null_as_empty<'de, D>(deserializer: D) -> Result<Option<Vec<ListingEntry>>, D::Error>
where
    D: Deserializer<'de>,
{
    null_as_default(deserializer).map(Some)
}

impl From<ListingEntry> for ListedName {
    fn from(entry: ListingEntry) -> Self {
        Self { namespace: entry.namespace, name: entry.name, target: entry.provider }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endless_listing_fails_with_any_page_size() {
        for (size, pages) in [(0, MAX_EMPTY_PAGES), (1, MAX_PAGES), (100, MAX_NAMES / 100)] {
            let entry = |number| ListingEntry {
                namespace: "acme".to_owned(),
                name: format!("p{number}"),
                provider: None,
                version: None,
                internal: None,
            };

            let mut cursor = PageCursor::default();
            let error = (0..=MAX_PAGES).find_map(|number| {
                let offset = number * 100;
                let meta = PageMeta { next_offset: Some(offset + 100), ..PageMeta::default() };
                let entries = (offset..offset + size).map(entry).collect();
                cursor.advance(&Page { meta, entries }).err()
            });

            assert_eq!(error, Some(format!("it does not end after {pages} pages")));
        }
    }

    #[test]
    fn page_needs_its_list_and_a_valid_next_offset() {
        for (document, is_valid) in [
            (r#"{"modules": []}"#, true),
            (r#"{"modules": null, "meta": null}"#, true),
            (r#"{"modules": [], "meta": {"limit": "15", "next_offset": null}}"#, true),
            (r#"{"modules": [], "meta": {"next_offset": "15"}}"#, false),
            (r#"{"modules": [], "meta": {"next_offset": -1}}"#, false),
            (r#"{"modules": [{"namespace": "acme", "name": "vpc"}]}"#, false),
            (r#"{"providers": []}"#, false),
            (r#"{"modules": []} {"modules": []}"#, false),
        ] {
            let page = parse_page(document.as_bytes(), RegistryKind::Modules);
            assert_eq!(page.is_ok(), is_valid, "{document}");
        }
    }
}
