//! The one resolution of a root module, which all commands on root modules share.
//!
//! | file | holds |
//! |---|---|
//! | `resolver` | [`Resolver`]: turns a root module into a [`ResolvedRoot`] |
//! | `driver` | reads root modules ahead, and groups them into batches |
//! | `modules` | the first step: follows the module calls; `loader` has their packages |
//! | `providers` | the second step: selects provider versions; `conflict` explains failures |
//! | `diff` | the pure comparison of a [`ResolvedRoot`] with its lock files |
//! | `required_packages` | [`RequiredPackages`]: the packages of a root module, for a mirror |
//! | `unused` | what may still need a provider that the configuration no longer requires |
//!
//! Nothing here writes to the checkout.

mod conflict;
mod diff;
mod driver;
mod loader;
mod modules;
mod old_entry;
mod overrides;
mod private_overrides;
mod providers;
mod required_packages;
mod resolved;
mod resolver;
mod unused;

pub use conflict::{
    ConstraintConflicts, conflict_reason, constraint_lines, constraint_place, downgrade_error,
    lock_again, show_dependents, source_version_error,
};
pub(crate) use conflict::{as_downgrade, contradiction_error};
pub use diff::UnusedEntries;
pub(crate) use diff::{LockDiff, ModuleChange, ProviderChange, note_kept_providers};
pub(crate) use driver::{Batch, ParsePurpose, ParsedRoot, run_in_batches};
pub use loader::{CachedPackageLoader, LoadedPackage, ModuleReadMode, PackageLoader};
pub use modules::ModuleReadOptions;
pub(crate) use modules::read_locked_module;
pub(crate) use overrides::RejectedVersions;
pub use overrides::{ModuleSelector, VersionOverrides};
pub(crate) use providers::{ProviderSelection, select_providers};
pub use providers::{unknown_constraints_hint, warn_about_unchecked_upgrade};
pub use required_packages::{RequiredPackages, RequiredProviderVersions, find_required_packages};
pub use resolved::{CallPackage, LoadedLocks, ResolvedCall, ResolvedRoot};
pub(crate) use resolved::{ProviderConstraints, SelectedProviders};
pub use resolver::{ResolveOptions, Resolver, resolve_for_display};
