//! The one resolution of a root module, which all commands on root modules share.
//!
//! | file | holds |
//! |---|---|
//! | `resolver` | [`Resolver`]: from a root module and its [`VersionOverrides`] to a [`ResolvedRoot`] |
//! | `options` | [`ResolveOptions`]: what differs between commands |
//! | `driver` | [`BatchDriver`]: reads the `root_files` ahead, and forms the batches that advance together |
//! | `modules` | the first step: follows the module calls; `supplier` has their packages |
//! | `providers` | the second step: selects a version of each provider; `conflict` explains failures |
//! | `diff` | the pure comparison of a [`ResolvedRoot`] with its lock files |
//! | `needs` | [`RequiredPackages`]: the packages of a root module, for a mirror |
//! | `unused` | what may still need a provider that the configuration no longer requires |
//!
//! Nothing here writes to the checkout.

mod conflict;
mod diff;
mod driver;
mod module_selector;
mod modules;
mod needs;
mod options;
mod pins;
mod providers;
mod resolved;
mod resolver;
mod root_files;
mod supplier;
mod unused;

pub(crate) use conflict::contradiction_error;
pub use diff::UnusedEntries;
pub(crate) use diff::{KeptProviders, LockDiff, ModuleChange, ProviderChange};
pub(crate) use driver::{Batch, BatchDriver};
pub(crate) use module_selector::ModuleSelector;
pub use modules::ModuleReadOptions;
pub use needs::{NamedRoot, RequiredPackages, RequiredProviderVersions, find_needs};
pub use options::ModuleFiles;
pub(crate) use options::ResolveOptions;
pub(crate) use pins::{RejectedVersions, UnlockedDependencies, VersionOverrides};
pub(crate) use providers::{
    ProviderSelection, downgrade_error, lock_again, select_providers, source_version_error,
};
pub use resolved::{CallPackage, ResolvedCall};
pub(crate) use resolved::{LoadedLocks, ProviderConstraints, ResolvedRoot, SelectedProviders};
pub(crate) use resolver::{Resolver, resolve_for_display};
pub(crate) use root_files::{ParsePurpose, ParsedRoot};
pub use supplier::{CachedModuleLoader, LoadedPackage, ModuleLoader};
