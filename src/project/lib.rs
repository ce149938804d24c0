//! Commands on root modules: `install`, `lock`, `verify`, `check`, `diff` and `list`.
//!
//! Each has a module and a function of that name, which returns its report. `check` combines the
//! checks of `lock`, `verify` and `install`. `resolve` finds out what a root module depends on, for
//! all of them. `hash_owners` finds the platforms of locked hashes. `tool_change` decides whether
//! lock files move to the other tool. `changes` describes changed versions for reviewers, and
//! `impact` what they break. `roots` has their other shared parts.
//!
//! Start reading at the function `lock`, which shows the steps of a whole command. Then read
//! `ConfiguredRoot` in `roots`, and `Resolver` and `ResolvedRoot` in `resolve`.

mod changes;
mod check;
mod diff;
mod explain;
mod hash_owners;
mod impact;
mod install;
mod inventory;
mod list;
mod lock;
mod resolve;
mod roots;
mod tool_change;
mod verify;
mod versions;

pub use changes::{
    ChangeDetails, ChangeKind, ContentChange, DependencyAddr, DependencyRelease,
    DependencyReleaseKind, VersionChange, VersionChanges,
};
pub use check::{CheckReport, check};
pub use diff::{DiffChanges, DiffReport, diff};
pub use explain::{ExplainReport, HostReport, explain_provider};
pub use hash_owners::{COMMON_PLATFORMS, HashOwners, ReleaseVerdict, has_checksums};
pub use impact::{
    FileLine, Finding, FindingKind, FindingRow, Findings, Impact, Impacts, MovedCall, NotCompared,
    SkipReason, SkippedCall, SkippedCalls, find_impacts,
};
pub use install::{
    InstallOptions, InstallReport, LockUpdate, StateProviders, install, install_addresses,
    install_roots, missing_h1_note, note_skipped_providers, preview_install, unlocked_modules_note,
};
pub use inventory::{InventoryReport, PackageInventory, UsedProvider, inventory};
pub use list::{ListReport, ListedDirectory, ListedPackage, installed_versions, list};
pub use lock::{
    LockOptions, LockPlan, LockReport, LockRules, LockSelection, OutdatedFile, PackageHasher,
    PlatformDetector, ToleratedFailures, apply_plans, hash_providers, lock,
    unlocked_provider_errors, version_hint,
};
pub use resolve::{
    CachedPackageLoader, CallPackage, ConstraintConflicts, LoadedLocks, LoadedPackage,
    ModuleReadMode, ModuleReadOptions, ModuleSelector, PackageLoader, RequiredPackages,
    RequiredProviderVersions, ResolveOptions, ResolvedCall, ResolvedRoot, Resolver, UnusedEntries,
    VersionOverrides, conflict_reason, constraint_lines, constraint_place, downgrade_error,
    find_required_packages, lock_again, resolve_for_display, show_dependents, source_version_error,
    unknown_constraints_hint, warn_about_unchecked_upgrade,
};
pub use roots::{
    ConfigRequirements, ConfiguredRoot, CopyRecord, DependencyScope, FoundRoots, HashCommand,
    LockingCommand, LockingSettings, NamedRoot, RunSummary, SearchMode, SelectedRoots, SourceId,
    SymlinkMode, UnlockedUnits, UnpinnedSource, UnresolvedConfig, add_root_dirs,
    check_generating_stacks, copy_lock_file, directory_hint, exclusion_hint,
    find_all_ignored_files, find_readable_roots, has_entry, installed_requirements,
    locate_lock_files, new_search, read_lock_file, read_locks, read_locks_leniently,
    record_unit_copy, reject_directories, report_moves, report_written_locks, root_requirements,
    search_below, uncomputed_source_hint, update_lock_file, warn_about_unknown_parts,
};
pub use tool_change::{LockedVersion, may_start_move, refuse_detected_tool};
pub use verify::{
    LockFileLocation, LockFileSet, PackageLocks, ParsedLockFile, VerifyResults, VerifyTarget,
    comparable_hashes, finding_kind, format_hashes, hashing_jobs, named_lock_files, verify,
};
pub use versions::{VersionRow, VersionsReport, available_versions};
