//! The one resolution of a root module, which all commands on root modules share.
//!
//! | file | holds |
//! |---|---|
//! | `resolver` | [`Resolver`]: from a root module and its [`Pins`] to a [`ResolvedRoot`] |
//! | `options` | [`ResolveOptions`]: what differs between commands |
//! | `root_files` | reads configurations and lock files ahead, on all cores |
//! | `modules` | the first step: follows the module calls |
//! | `providers` | the second step: selects a version of each provider; `conflict` explains failures |
//! | `diff` | the pure comparison of a [`ResolvedRoot`] with its lock files |
//! | `unused` | what may still need a provider that the configuration no longer requires |
//!
//! Nothing here writes to the checkout.

mod conflict;
mod diff;
mod module_selector;
mod modules;
mod options;
mod pins;
mod providers;
mod resolved;
mod resolver;
mod root_files;
mod unused;

pub use diff::UnusedEntries;
pub(crate) use diff::{LockDiff, ModuleChange, ProviderChange};
pub(crate) use module_selector::ModuleSelector;
pub(crate) use options::{ModuleFiles, ResolveOptions};
pub(crate) use pins::{Pins, Unpinned};
pub(crate) use providers::{ProviderSelection, select_providers};
pub(crate) use resolved::{
    CallPackage, ProviderConstraints, ResolvedCall, ResolvedRoot, RootLocks, Selection,
};
pub(crate) use resolver::Resolver;
pub(crate) use root_files::{RootFiles, RootFilesReader};
