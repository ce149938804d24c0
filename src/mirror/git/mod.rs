//! Git repositories in a mirror: a list of refs in the catalog, and bundles that grow by appending.
//!
//! - `name` finds the catalog for every spelling of a URL.
//! - `copy` makes a private repository from a catalog. Git never works on the files of a mirror.
//! - `update` fetches new refs and objects from the origin, and repairs bundles.

mod copy;
mod name;
mod update;

pub use copy::{RepositoryCopies, RepositoryCopy, stored_repository};
pub(crate) use name::{repository_address, source_id};
pub use name::{repository_host, repository_id, url_prefix};
pub use update::refresh_repository;
pub(crate) use update::{RepositoryWriter, repair_repository};
