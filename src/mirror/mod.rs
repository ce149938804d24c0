//! Mirrors of providers and modules in directories, buckets and OCI registries.
//!
//! A mirror is three kinds of files:
//!
//! - *Packages* never change under their names.
//! - A [`Catalog`] describes one provider, registry module, git repository or archive. Catalogs are
//!   the only stored state.
//! - *Index files* are what the tools read. They are a pure function of a catalog (`index`).
//!
//! Every command is one loop: read the catalog, observe, plan ([`MirrorPlan`]), apply, publish.
//! Packages are written first and index files last, so clients can use the mirror at every moment.
//! Only `backend` knows where a mirror is stored.

pub mod backend;
pub mod catalog;
mod evict;
pub(crate) mod git;
mod health;
mod host_services;
pub mod index;
pub mod layout;
pub(crate) mod list;
mod location;
pub(crate) mod modules;
mod plan;
pub(crate) mod policy;
pub(crate) mod providers;
pub(crate) mod prune;
mod read_only;
pub(crate) mod source;
mod staged_file;
mod store;
pub mod transfer;
pub mod trust;
pub mod verify;

pub use catalog::{Catalog, CatalogId, Contents, Entry, EntryId, Status};
pub(crate) use evict::Quota;
pub use layout::{MirrorPath, PackageFile};
pub(crate) use location::MirrorLocation;
pub use plan::{IndexChange, IndexCheck, MirrorPlan, Observation, ObservedFile};
pub use read_only::ReadOnlyMirror;
pub(crate) use staged_file::StagedFile;
pub(crate) use store::today;
pub use store::{Mirror, Overwrite, Snapshot};
