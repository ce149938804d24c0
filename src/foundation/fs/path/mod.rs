//! Paths that stay inside their directory (promise 2).
//!
//! `safe` checks names from outside, `confined` confines writes, and `read_root` confines reads.
//! `resolved` decides whether two paths are the same.

pub(super) mod confined;
pub(super) mod read_root;
pub(super) mod resolved;
pub(super) mod safe;
