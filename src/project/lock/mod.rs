//! `lock`: writes the dependency lock file (`providers`) and the module lock (`modules`).
//!
//! `hasher` finds the hashes of one package. `provider_diff` and `module_diff` describe the changes
//! for `--check`.

mod hasher;
mod module_diff;
mod module_selector;
mod modules;
mod provider_diff;
mod providers;
mod request;

pub(crate) use hasher::{HashedPackage, PackageHasher};
pub(crate) use module_selector::ModuleSelector;
pub(crate) use modules::{LockedModules, ModuleLocker};
pub(crate) use providers::lock_roots;
pub(crate) use request::LockRequest;
