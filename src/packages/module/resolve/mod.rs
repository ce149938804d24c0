//! Which versions a module has, which one a call selects, and where its package is.
//!
//! `resolver` asks the registry, `releases` works without one, and `tags` reads the versions of a
//! git repository.

pub(super) mod pins;
pub(super) mod releases;
pub(super) mod resolver;
pub(super) mod tags;
pub(super) mod versions;
