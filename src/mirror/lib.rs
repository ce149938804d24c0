//! Mirrors of providers and modules in directories, buckets and OCI registries.
//!
//! A mirror is three kinds of files:
//!
//! - *Packages* never change under their names.
//! - A [`Catalog`] describes one provider, registry module, git repository or archive. Catalogs are
//!   the only stored state.
//! - *Index files* are what the tools read. They are a pure function of a catalog (`index`).
//!
//! Each command is a function that takes a request and returns a report: `add`, `copy`, `list`,
//! `verify`, `prune`, `receipt`, `export`, `import`, `publish` and `delete`.
//!
//! Every command is one loop: read the catalog, observe, plan (`MirrorPlan`), apply, publish.
//! Packages are written first and index files last, so clients can use the mirror at every moment.
//! Only `backend` knows where a mirror is stored.

mod add;
pub(crate) mod backend;
pub mod catalog;
mod destination;
mod evict;
pub(crate) mod git;
mod health;
mod host_services;
pub mod index;
pub mod layout;
pub(crate) mod list;
pub(crate) mod modules;
mod open;
mod overwrite;
mod plan;
pub(crate) mod policy;
pub(crate) mod providers;
mod prune;
pub(crate) mod publish;
mod pulled;
mod read_only;
pub(crate) mod source;
mod staged_file;
mod store;
mod targets;
pub mod transfer;
pub(crate) mod trust;
mod update;
pub mod verify;

pub(crate) use crate::context::MirrorLocation;
pub(crate) use add::{AddRequest, add};
pub use catalog::{Catalog, CatalogId, Contents, Entry};
pub(crate) use catalog::{EntryId, Status};
pub(crate) use destination::Destination;
pub use layout::MirrorPath;
pub(crate) use layout::PackageFile;
pub(crate) use list::{ListRequest, list};
pub(crate) use open::{MirrorContext, OpenMirrors, existing_mirror, open_mirror};
pub use overwrite::Overwrite;
pub use plan::IndexCheck;
pub(crate) use plan::MirrorPlan;
pub(crate) use prune::{Confirmation, PruneReport, PruneRequest, prune};
pub(crate) use pulled::Quota;
pub(crate) use read_only::ReadOnlyMirror;
pub use read_only::Snapshot;
pub(crate) use staged_file::StagedFile;
pub use store::Mirror;
pub(crate) use store::today;
pub(crate) use targets::Targets;
pub(crate) use transfer::{
    CopyRequest, DigestCheck, ExportReport, ExportRequest, ImportRequest, ReceiptReport,
    ReceiptRequest, copy, export, import, receipt,
};
pub(crate) use update::{UpdateMode, UpdateReport};
pub(crate) use verify::request::{VerifyRequest, VerifyScope, verify};
