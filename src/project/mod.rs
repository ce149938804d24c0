//! Commands on root modules: `install`, `lock`, `verify`, `outdated`, `tree` and `list`.
//!
//! Each has a module of that name. `roots` has their shared parts: the requirements of a root
//! module, its lock file, and version selection.

mod install;
mod list;
mod lock;
mod outdated;
mod roots;
mod tree;
mod upgrade;
mod verify;

pub(crate) use install::ensure_separate_data_dirs;
pub(crate) use install::{InstallDirRequest, install_into_directory};
pub use install::{InstallRequest, UnusedLocks, install_roots};
pub(crate) use list::{ListedPackage, RootLocks, list_root};
pub(crate) use lock::{LockRequest, ModuleSelector, lock_roots};
pub(crate) use outdated::{
    HeldBack, OutdatedModule, OutdatedProvider, OutdatedReport, OutdatedTag, find_outdated,
};
pub use roots::{ChosenVersions, DependencyScope, RootContext};
pub(crate) use roots::{
    Completeness, RootOutcome, RootRequirements, RootsSummary, UpgradePolicy,
    adopt_terraform_locks, discover_root_modules, read_lock_file, read_locks,
    requirements_with_state, requires_providers, root_requirements, warn_about_unknown_parts,
};
pub(crate) use tree::{Dependency, RootTree, TreeRequest, resolve_trees};
pub(crate) use upgrade::{
    ChangeDetails, EditedFile, Goal, LockedVersions, UpgradeGoals, UpgradeReport, UpgradeTarget,
    VersionChange, VersionChanges, upgrade_roots,
};
pub(crate) use verify::{
    LockFileLocation, LockFileSet, PackageLocks, ParsedLockFile, VerifyInstalledRequest,
    VerifyLocksRequest, VerifyPublishedRequest, VerifyResults, comparable_hashes, finding_kind,
    format_hashes, verify_installed, verify_published,
};
