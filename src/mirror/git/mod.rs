//! Git repositories in a mirror: a list of refs in the catalog, and bundles that grow by appending.
//!
//! - `name` finds the catalog for every spelling of a URL.
//! - `copy` makes a private repository from a catalog. Git never works on the files of a mirror.
//! - `tags` finds the denial of a tag under any of its names.
//! - `update` fetches new refs and objects from the origin, apart from the refs that `hiding` finds.
//! - `repair` replaces damaged bundles.

mod copy;
mod hiding;
mod name;
mod repair;
mod tags;
mod update;

pub(crate) use copy::local_git;
pub use copy::{RepositoryCopies, RepositoryCopy, stored_repository};
pub(crate) use hiding::suspect_refs;
pub(crate) use name::{repository_address, source_id};
pub use name::{repository_host, repository_id, url_prefix};
pub(crate) use repair::repair_repository;
pub(crate) use tags::{has_moving_tag_statuses, retain_releases, stored_tag_statuses};
pub(crate) use update::RepositoryWriter;
pub use update::refresh_repository;
