//! Which versions a module has, which one a call selects, and where its package is.
//!
//! `resolver` leads from a call to its package, for which `selection` chooses a version and
//! `location` finds the files. `admission` asks the gate. `releases` works without a registry, and `tags` reads the versions of
//! a git repository.

pub(super) mod admission;
mod errors;
pub(super) mod location;
pub(super) mod releases;
pub(super) mod resolver;
pub(super) mod selection;
pub(super) mod tag_search;
pub(super) mod tags;
pub(super) mod versions;
