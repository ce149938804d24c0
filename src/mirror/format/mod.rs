//! The documents in which a mirror stores its state.

mod module_catalog_entry;
mod provider_catalog_entry;
mod receipt;
mod retention_list;
mod yanked;

pub(crate) use module_catalog_entry::{ModuleCatalogEntry, StoredFile};
pub(crate) use provider_catalog_entry::ChecksumsDocument;
pub use provider_catalog_entry::{CatalogEntryReader, ProviderCatalogEntry};
pub(crate) use receipt::Receipt;
pub(crate) use retention_list::{Retention, RetentionList};
pub(crate) use yanked::{Yanked, describe_newly_yanked, describe_restored, describe_yanked};
