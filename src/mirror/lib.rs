//! Mirrors of providers and modules in directories, buckets and OCI registries.
//!
//! A mirror is three kinds of files:
//!
//! - *Packages* never change under their names.
//! - A [`Catalog`] describes one provider, registry module, git repository or archive. Catalogs are
//!   the only stored state, beside the operator's [`RecordedRules`].
//! - *Index files* are the documents that the tools read. They are a pure function of a catalog.
//!
//! Every command is one loop: read the catalog, compare it with the files, write. Packages are written
//! first and index files last, so that clients can use the mirror at every moment.
//!
//! Read [`catalog`] first, and then the modules in this order. Each uses only those before it.
//!
//! 1. What follows from a catalog: its `index` files, the `plan` that stores them, which keys to
//!    `trust`, the statuses that the rules give (`policy`), and why a package is `omitted`.
//! 2. Where it is kept: `backend` moves bytes, and `store` has the steps of the loop. Start at
//!    [`Mirror::update`].
//! 3. How one kind of package gets in and out: `git`, `modules` and `providers`. `source` reads them for
//!    clients, and `requirements` finds those that a mirror should have.
//! 4. The commands, each a function from a request to a report: `add`, `transfer`, `verify`, `list`,
//!    `prune` and `publish`.

mod add;
pub mod backend;
pub mod git;
pub mod index;
pub mod list;
pub mod modules;
mod omitted;
mod plan;
pub mod policy;
pub mod providers;
mod prune;
pub mod publish;
mod requirements;
pub(crate) mod source;
mod store;
#[cfg(test)]
mod testing;
pub mod transfer;
pub mod trust;
pub mod verify;

pub use provender_catalog::{self as catalog, layout};

pub use add::command::{AddRequest, add};
pub use add::destination::Destination;
pub use add::unserved::warn_about_unserved_sources;
pub use add::update::{UpdateMode, UpdateReport};
pub use backend::LocalCopy;
pub use catalog::{
    Catalog, CatalogId, Entry, EntryContents, EntryId, EntryOrigin, Overwrite, Status,
};
pub use layout::{MirrorPath, PackageFile};
pub use list::list;
pub use omitted::{MatchCount, OmissionGroup, OmissionReason, OmittedPackages, PackageName};
pub use plan::{IndexScope, MirrorPlan};
pub use policy::RecordedRules;
pub use prune::{Confirmation, PruneReport, PruneRequest, prune};
pub use requirements::{LockFileRule, MirrorTargets, direct_summary};
pub use source::MirrorDownloads;
pub use store::adopt::AdoptedProvider;
pub use store::mirror::Mirror;
pub(crate) use store::mirror::{StagedFile, today};
pub use store::open::{
    OpenMirrors, destination_from_paths, existing_mirror, open_mirror, reject_mirrors_as_roots,
};
pub use store::read_only::{CatalogSnapshot, ReadOnlyMirror};
pub use store::serving::Quota;
pub use transfer::commands::{
    CopyRequest, DigestCheck, ExportReport, ExportRequest, ImportRequest, ReceiptReport,
    ReceiptRequest, copy, export, import, receipt,
};
pub use verify::command::{VerifyRequest, VerifyScope, verify};
