//! Git repositories in a mirror: a list of refs in the catalog, and bundles that grow by appending.
//!
//! - `copy` makes a private repository from a catalog. Git never works on the files of a mirror.
//! - `tags` finds the denial of a tag under any of its names.
//! - `update` fetches new refs and objects from the origin, apart from the refs that `hiding` finds.
//! - `moving` tells which moved tags an update or a transfer follows.
//! - `repair` replaces damaged bundles.

mod copy;
mod hiding;
mod moving;
mod repair;
mod tags;
mod update;

pub(crate) use copy::local_git;
pub use copy::{RepositoryCopies, RepositoryCopy};
pub(crate) use hiding::suspect_refs;
pub use moving::find_moving_tags;
pub(crate) use moving::{possible_moves, verified_moves};
pub(crate) use repair::repair_repository;
pub(crate) use tags::{has_moving_tag_statuses, retain_releases};
pub(crate) use update::RepositoryWriter;
pub use update::refresh_repository;
