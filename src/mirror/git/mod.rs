//! Git repositories in a mirror: a list of refs in the catalog, and bundles that grow by appending.
//!
//! - `copy` makes a private repository from a catalog. Git never works on the files of a mirror.
//! - `tags` finds the denial of a tag under any of its names.
//! - `update` fetches new refs and objects from the origin, apart from the refs that `hiding` finds.
//! - `repair` replaces damaged bundles.

mod copy;
mod hiding;
mod repair;
mod tags;
mod update;

pub(crate) use copy::local_git;
pub use copy::{RepositoryCopies, RepositoryCopy};
pub(crate) use hiding::suspect_refs;
pub(crate) use repair::repair_repository;
pub(crate) use tags::{has_moving_tag_statuses, retain_releases};
pub(crate) use update::RepositoryWriter;
pub use update::refresh_repository;
