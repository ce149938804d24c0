//! Writes that happen completely or not at all (promise 10).
//!
//! A file is written under a temporary name (`temp`, `temp_name`), and gets its own from
//! `move_into_place`. `write`, `fill` and `link` do that for whole files, directories and symlinks.
//! `partial` keeps unfinished downloads, and `stale` removes what killed runs have left.

pub(super) mod fill;
pub(super) mod link;
pub(super) mod move_into_place;
pub(super) mod partial;
mod partial_guard;
pub(super) mod retry;
pub(super) mod stale;
pub(super) mod temp;
pub(super) mod temp_name;
pub(super) mod write;
