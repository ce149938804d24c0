//! The index of OpenTofu's public registry: one document with all its providers, and one with all
//! its modules (facts/listings 1.4).

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Deserialize;
use url::Url;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::json::{self, JsonError, null_as_default};

use crate::http::DocumentRequest;
use crate::registry::api_client::ApiClient;
use crate::registry::discovery::RegistryKind;
use crate::registry::listing::names::{ListedName, Listing};

/// The size limit for an index. The real documents have tens of megabytes, because they list every
/// version.
const MAX_INDEX_SIZE: u64 = 256 << 20;

/// The extra time for downloading an index, which is too large for the timeout of API calls. A
/// stalled download still ends early.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(1000);

#[derive(Deserialize)]
struct Index {
    providers: Option<Vec<IndexEntry>>,
    modules: Option<Vec<IndexEntry>>,
}

#[derive(Deserialize)]
struct IndexEntry {
    addr: ListedName,
    #[serde(default, deserialize_with = "null_as_default")]
    is_blocked: bool,
}

/// Downloads OpenTofu's index without a token. The index is on another host, which must not learn
/// the registry's token (promise 5).
pub(super) async fn fetch_index(api: &ApiClient) -> Result<Listing<ListedName>, Diagnostic> {
    let packages = api.kind.plural();
    let url = format!("https://api.opentofu.org/registry/docs/{packages}/index.json");
    let url = Url::parse(&url).expect("the URL has only constant parts");

    let description = format!("OpenTofu's index of {packages}");
    let request = DocumentRequest {
        extra_timeout: DOWNLOAD_TIMEOUT,
        ..DocumentRequest::new(url.clone(), MAX_INDEX_SIZE)
    };
    let document = api.fetch_document(request, &description).await?;

    parse_index(&document, api.kind).map_err(|cause| {
        ErrorKind::Remote
            .error(format!("{description} (`{url}`) is malformed"))
            .caused_by(&cause)
            .hint("try again later, or name each package instead of a pattern")
    })
}

fn parse_index(document: &[u8], kind: RegistryKind) -> Result<Listing<ListedName>, JsonError> {
    let index: Index = json::from_slice(document)?;
    let field = kind.plural();
    let entries = match kind {
        RegistryKind::Providers => index.providers,
        RegistryKind::Modules => index.modules,
    };
    let entries = entries.ok_or_else(|| JsonError::invalid(field, &"the list is missing"))?;

    let mut available = BTreeSet::new();
    let mut blocked = BTreeSet::new();
    for entry in entries {
        let names = if entry.is_blocked { &mut blocked } else { &mut available };
        names.insert(entry.addr);
    }

    Ok(Listing { available, blocked })
}
