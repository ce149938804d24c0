//! Applies the module lock, so that a moved tag or a replaced archive is never installed
//! (promise 4).
//!
//! `entries` finds the entry of a call, `verify` compares a package with it, and `mismatch`
//! describes the difference.

pub(super) mod entries;
pub(super) mod mismatch;
pub(super) mod verify;
