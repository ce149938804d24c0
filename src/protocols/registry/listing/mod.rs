//! Lists the providers or modules of a registry. The registry protocols have no request for this,
//! so a host may have neither of the two listings (facts/listings 1).
//!
//! `client` chooses the listing. `paged` reads the one below `providers.v1` and `modules.v1`, whose
//! documents are in `page`. `tofu_index` reads the index of OpenTofu's public registry. `names`
//! parses the untrusted names of both.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/registry/api-docs>

mod client;
mod names;
mod page;
mod paged;
mod tofu_index;

pub use client::{ListingClient, ListingError, ListingRequest};
pub use names::Listing;
pub use page::{ListingEntry, ListingPage, PageMeta};
