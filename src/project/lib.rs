//! Commands on root modules: `install`, `lock`, `verify`, `outdated`, `upgrade`, `tree` and `list`.
//!
//! Each has a module and a function of that name, which returns its report.
//! `check` combines the checks of `lock`, `verify` and `install`.
//! `resolve` finds out what a root module depends on, for all of
//! them. `candidates` finds newer versions, for `upgrade` and `outdated`.
//! `hash_owners` finds the platforms of locked hashes. `tool_change` decides whether lock files move
//! to the other tool. `diff` compares the lock files of two revisions, and `changes` describes
//! changed versions for it, `lock` and `upgrade`. `roots` has their other shared parts.
//!
//! Start reading at `lock/run.rs`, which shows the steps of a whole command. Then read
//! `ConfiguredRoot` in `roots`, and `Resolver` and `ResolvedRoot` in `resolve`. For the shims,
//! start at `exec/mod.rs`.

mod candidates;
mod changes;
mod check;
mod diff;
mod exec;
mod explain;
mod hash_owners;
mod install;
mod inventory;
mod list;
mod lock;
mod outdated;
mod resolve;
mod roots;
mod tool_change;
mod tree;
mod upgrade;
mod verify;
mod versions;

pub use candidates::{
    ConstraintChange, DependencyAddr, EditedFile, HeldBackRelease, Release, UpgradeBlocker,
    UpgradeCandidates, UpgradeGoal, UpgradeGoals,
};
pub use changes::{ChangeDetails, ChangeKind, ContentChange, VersionChange, VersionChanges};
pub use check::{CheckReport, check};
pub use diff::{DiffReport, diff};
pub use exec::{
    DownloadLog, DownloadOutcome, ExecRequest, GIT_CALL_HEADER, GIT_REF_HEADER, ImpliedMirror,
    InstallCheckpoint, Invocation, NextStep, PostRunAudit, RealTool, ServedMirror, ShimFiles,
    ShimProgress, TerragruntRun, ToolCall, ToolProgram, ToolRun, UnitSources, UserCommand,
    Violation, WorkingDir, create_shims, install_for_call, is_git, is_terragrunt, prepare_command,
    prepare_terragrunt, remove_damaged_providers, run_git,
};
pub use explain::{ExplainReport, HostReport, explain_provider};
pub use hash_owners::{COMMON_PLATFORMS, HashOwners, ReleaseVerdict, has_checksums};
pub use install::{
    InstallOptions, InstallReport, LockUpdate, StateProviders, install, install_addresses,
    install_roots, preview_install,
};
pub use inventory::{InventoryReport, PackageInventory, UsedProvider, inventory};
pub use list::{ListReport, ListedDirectory, ListedPackage, list};
pub use lock::{
    LockOptions, LockReport, LockRules, LockSelection, OutdatedFile, PackageHasher, lock,
    version_hint,
};
pub use outdated::{OutdatedOptions, OutdatedReport, outdated};
pub use resolve::{
    CachedPackageLoader, CallPackage, LoadedPackage, ModuleReadMode, ModuleReadOptions, NamedRoot,
    PackageLoader, RequiredPackages, RequiredProviderVersions, ResolvedCall, UnusedEntries,
    find_required_packages,
};
pub(crate) use roots::discover_root_modules;
pub use roots::{
    ConfiguredRoot, DependencyScope, FoundRoots, RunSummary, SourceId, SymlinkMode, UnlockedUnits,
    add_root_dirs, directory_hint, exclusion_hint, find_readable_roots, locate_lock_files,
    read_lock_file, reject_directories, warn_about_unknown_parts,
};
pub use tool_change::LockedVersion;
pub use tree::{DependencyEdge, DependencyTree, TreeReport, TreeRequest, tree};
pub use upgrade::{UpgradeOptions, UpgradeReport, upgrade};
pub use verify::{
    LockFileLocation, LockFileSet, PackageLocks, ParsedLockFile, VerifyResults, VerifyTarget,
    comparable_hashes, finding_kind, format_hashes, hashing_jobs, named_lock_files, verify,
};
pub use versions::{VersionRow, VersionsReport, available_versions};
