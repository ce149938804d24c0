//! Which versions a module has, which one a call selects, and where its package is.
//!
//! `resolver` leads from a call to its package, for which `selection` chooses a version and
//! `location` finds the files. `releases` works without a registry, and `tags` reads the versions of
//! a git repository.

mod errors;
mod hosts;
pub(super) mod location;
pub(super) mod pins;
pub(super) mod releases;
pub(super) mod resolver;
pub(super) mod selection;
pub(super) mod tags;
pub(super) mod versions;
