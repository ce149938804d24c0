//! Directories with everything in them: creating, listing, copying, hashing and removing them.
//!
//! `walk` is the one directory walk, and `copy` the one tree copy. `fingerprint` notices changes
//! without reading the files.

pub(super) mod copy;
pub(super) mod digest;
pub(super) mod directory;
pub(super) mod fingerprint;
pub(super) mod modes;
pub(super) mod repeated_copy;
pub(super) mod walk;
