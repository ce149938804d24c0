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
//! What another program has listed is added to the catalog first (`adopt`).
//! Only `backend` knows where a mirror is stored.

mod add;
mod adopt;
pub mod backend;
pub mod catalog;
mod destination;
mod evict;
pub mod git;
mod health;
mod host_services;
pub mod index;
pub mod layout;
pub mod list;
pub mod modules;
mod open;
mod overwrite;
mod plan;
pub mod policy;
pub mod providers;
mod prune;
pub mod publish;
mod pulled;
mod read_only;
mod roots;
pub(crate) mod source;
mod staged_file;
mod store;
mod targets;
pub mod transfer;
pub mod trust;
mod update;
pub mod verify;

pub use add::{AddRequest, add};
pub use adopt::AdoptedProvider;
pub use catalog::{Catalog, CatalogId, Contents, Entry, EntryId, EntryOrigin, Status};
pub use destination::Destination;
pub use layout::{MirrorPath, PackageFile};
pub use list::{ListRequest, list};
pub(crate) use open::OpenMirrors;
pub use open::{MirrorContext, existing_mirror, open_mirror};
pub use overwrite::Overwrite;
pub use plan::{IndexCheck, MirrorPlan};
pub use prune::{Confirmation, PruneReport, PruneRequest, prune};
pub use pulled::Quota;
pub use read_only::{ReadOnlyMirror, Snapshot};
pub use roots::LockFileRule;
pub(crate) use staged_file::StagedFile;
pub use store::Mirror;
pub(crate) use store::today;
pub use targets::Targets;
pub use transfer::{
    CopyRequest, DigestCheck, ExportReport, ExportRequest, ImportRequest, ReceiptReport,
    ReceiptRequest, copy, export, import, receipt,
};
pub use update::{UpdateMode, UpdateReport};
pub use verify::request::{VerifyRequest, VerifyScope, verify};
