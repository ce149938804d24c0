//! Mirrors of providers and modules in directories, buckets and OCI registries.
//!
//! A mirror is three kinds of files:
//!
//! - *Packages* never change under their names.
//! - A [`Catalog`] describes one provider, registry module, git repository or archive. Catalogs are
//!   the only stored state, beside the operator's [`RecordedRules`].
//! - *Index files* are the documents that the tools read. They are a pure function of a catalog
//!   (`index`).
//!
//! Each command is a function that takes a request and returns a report: `add`, `copy`, `list`,
//! `verify`, `prune`, `receipt`, `export`, `import`, `publish` and `delete`.
//!
//! Every command is one loop: read the catalog, compare it with the files (`MirrorPlan`), write.
//! Packages are written first and index files last, so that clients can use the mirror at every
//! moment. Packages that another program has listed are added to the catalog first (`adopt`).
//! `requirements` finds the packages that `add` stores, `verify` requires and `prune` keeps.
//! `store` has the steps of that loop, and only `backend` knows where a mirror is stored. Start
//! reading at [`Catalog`] and [`Mirror::update`], then follow one command from `add/command.rs`.

mod add;
mod adopt;
pub mod backend;
pub mod catalog;
pub mod git;
mod host_services;
pub mod index;
pub mod layout;
pub mod list;
pub mod modules;
mod omitted;
mod plan;
pub mod policy;
pub mod providers;
mod prune;
pub mod publish;
mod recorded;
mod requirements;
pub(crate) mod source;
mod store;
pub mod transfer;
pub mod trust;
pub mod verify;

pub use add::command::{AddRequest, add};
pub use add::destination::Destination;
pub use add::unserved::warn_about_unserved_sources;
pub use add::update::{UpdateMode, UpdateReport};
pub use adopt::AdoptedProvider;
pub use catalog::{Catalog, CatalogId, Entry, EntryContents, EntryId, EntryOrigin, Status};
pub use layout::{MirrorPath, PackageFile};
pub use list::{ListRequest, list};
pub use omitted::{MatchCount, OmissionGroup, OmissionReason, OmittedPackages, PackageName};
pub use plan::{IndexScope, MirrorPlan};
pub use prune::{Confirmation, PruneReport, PruneRequest, prune};
pub use recorded::RecordedRules;
pub use requirements::{LockFileRule, MirrorTargets, direct_summary};
pub use source::MirrorDownloads;
pub use store::mirror::{Mirror, Overwrite};
pub(crate) use store::mirror::{StagedFile, today};
pub(crate) use store::open::OpenMirrors;
pub use store::open::{MirrorContext, existing_mirror, open_mirror};
pub use store::pulled::Quota;
pub use store::read_only::{CatalogSnapshot, ReadOnlyMirror};
pub use store::recognize::{destination_from_paths, reject_mirrors_as_roots};
pub use transfer::{
    CopyRequest, DigestCheck, ExportReport, ExportRequest, ImportRequest, ReceiptReport,
    ReceiptRequest, copy, export, import, receipt,
};
pub use verify::command::{VerifyRequest, VerifyScope, verify};
