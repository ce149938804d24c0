//! Commands on root modules: `install`, `lock`, `verify`, `upgrade`, `tree` and `list`.
//!
//! Each has a module of that name. `resolve` finds out what a root module depends on, for all of
//! them. `candidates` finds newer versions, for `upgrade` and `outdated`.
//! `roots` has their other shared parts.

mod candidates;
mod install;
mod inventory;
mod list;
mod lock;
mod resolve;
mod roots;
mod tree;
mod upgrade;
mod verify;

pub(crate) use candidates::{
    Candidates, EditedFile, Goal, HeldBack, Obstacle, OtherRoots, OutdatedReport, Release,
    UpgradeGoals, UpgradeRequest, find_outdated,
};
pub(crate) use install::ensure_separate_data_dirs;
pub(crate) use install::{InstallDirRequest, install_into_directory};
pub use install::{InstallRequest, UnusedLocks, install_roots};
pub(crate) use inventory::{Inventory, UsedProvider, resolve_inventories};
pub(crate) use list::{ListedPackage, list_root, list_roots};
pub(crate) use lock::{LockOptions, LockRequest, lock_roots};
pub(crate) use resolve::{ModuleSelector, UnusedEntries};
pub(crate) use roots::{
    Completeness, RootOutcome, RootRequirements, RootsSummary, adopt_terraform_locks,
    discover_root_modules, read_lock_file, read_locks, requires_providers, root_requirements,
    warn_about_unknown_parts,
};
pub use roots::{DependencyScope, RootContext, SourceId};
pub(crate) use tree::{Dependency, RootTree, TreeRequest, resolve_trees};
pub(crate) use upgrade::{
    ChangeDetails, UpgradeReport, VersionChange, VersionChanges, upgrade_roots,
};
pub(crate) use verify::{
    LockFileLocation, LockFileSet, PackageLocks, ParsedLockFile, PublishedProviders,
    VerifyInstalledRequest, VerifyLocksRequest, VerifyPublishedRequest, VerifyResults,
    comparable_hashes, finding_kind, format_hashes, verify_installed, verify_published,
};
