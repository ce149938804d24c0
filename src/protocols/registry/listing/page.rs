//! One page of the paged listing, as clients read it and `serve` writes it (facts/listings 1.1).

use serde::{Deserialize, Deserializer, Serialize};

use provender_foundation::json::{invalid_as_none, null_as_default};

/// The response to `GET {SERVICE}[NAMESPACE]?limit=N&offset=N`. Either `providers` or `modules` is
/// set, depending on the service.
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
