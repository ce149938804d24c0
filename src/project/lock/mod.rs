//! `lock`: writes the lock file for providers, and the module lock beside it.

mod hasher;
mod module_diff;
mod module_selector;
mod modules;
mod provider_diff;
mod providers;

pub(crate) use hasher::{HashedPackage, PackageHasher};
pub(crate) use module_selector::ModuleSelector;
pub(crate) use modules::{LockedModules, ModuleLocker};
pub(crate) use providers::{LockRequest, lock_roots};
