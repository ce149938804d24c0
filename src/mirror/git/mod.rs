//! Git repositories in a mirror.

mod changes;
mod default_branch;
mod mirrored;
mod ref_names;
mod served;
mod verify_mirrored;

pub(crate) use mirrored::{FetchPolicy, Publication, RepositoryChange, RepositoryUpdate};
pub(crate) use served::ServedRepository;
pub(crate) use verify_mirrored::RepositoryFinding;
