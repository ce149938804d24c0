//! Modules, called by root modules or given by address: resolved, fetched once each, installed, and
//! compared with the module lock.

pub(super) mod binding;
pub(super) mod cache;
pub(super) mod error;
pub(super) mod follow;
pub(super) mod install;
pub(super) mod mismatch;
pub(super) mod origins;
pub(super) mod packages;
pub(super) mod place;
pub(super) mod put;
pub(super) mod releases;
pub(super) mod scratch;
pub(super) mod single;
pub(super) mod versions;
