//! Use cases: no printing, no clap. Each command or kind of work has a folder. All of them share
//! `packages` (one provider package, from source to verified bytes), `modules`, `roots` (root
//! modules and their lock files) and `results`. A test checks that folders form no circle.

mod auth;
mod blocking;
mod cache;
mod effect;
mod explain;
mod install;
mod list;
mod lock;
mod lock_text;
mod mirror;
pub mod module_mirror;
mod modules;
mod outdated;
mod packages;
mod reporter;
mod results;
mod roots;
mod spans;
mod verify;
mod versions;

pub use auth::browser::BrowserMode;
pub use auth::dialog::LoginDialog;
pub use auth::helper::{HELPER_PROGRAM, install_helper};
pub use auth::login::{LoginContext, LoginOutcome, LoginRequest, TokenSource, log_in};
pub use auth::logout::{LogoutOutcome, log_out};
pub use auth::status::{HostStatus, auth_status, auth_token};
pub use auth::way::{LoginMethod, select_login_method};
pub use cache::gc::{CacheGcOutcome, CacheGcRequest, collect_cache_garbage, trim_cache};
pub use cache::verify::{CacheFinding, CacheVerification, verify_cache};
pub use effect::WriteMode;
pub use explain::{
    ExplainRequest, ExplainedHost, ExplainedMethod, Explanation, explain, explain_host,
};
pub use install::directory::{InstallDirRequest, install_into_directory};
pub use install::tree::{InstallRequest, install_roots};
pub use list::{ListedMirror, ListedPackage, list_mirror, list_root};
pub use lock::module_name::ModuleSelector;
pub use lock::tree::{LockRequest, lock_roots};
pub use mirror::depth::VerifyDepth;
pub use mirror::exceptions::AlreadyPresent;
pub use mirror::key_trust::{NewKeyPolicy, SignerFiles};
pub use mirror::lock::pause_mirror;
pub use mirror::plan::{MissingPlatformPolicy, PlatformChoice};
pub use mirror::platforms::mirrored_platforms;
pub use mirror::prune::{PruneOutcome, PruneRequest, prune};
pub use mirror::run::{MirrorRequest, mirror, plan_mirror};
pub use mirror::wishes::{
    LockedHosts, MirrorRequirement, MirrorStatus, VersionLimit, read_mirror_status,
    requirements_from_lock_file, requirements_from_mirror, requirements_from_requests,
    requirements_from_root,
};
pub use modules::binding::ModuleLockGap;
pub use modules::error::ModuleInstallError;
pub use modules::mismatch::ModuleMismatch;
pub use modules::origins::{ModuleResolver, ModuleVersionCache};
pub use modules::single::{InstallModuleRequest, install_module};
pub use modules::versions::{ListedModuleVersions, list_module_versions};
pub use outdated::modules::OutdatedModule;
pub use outdated::providers::{HeldBack, OutdatedProvider, OutdatedReport, find_outdated};
pub use packages::failure::PackageError;
pub use packages::fetch::{PackageSizes, ProviderFetcher, SignaturePolicy};
pub use packages::prior::LockMode;
pub use packages::proved_mirror::VerifiedMirrorSource;
pub use packages::seen_signers::SeenSigners;
pub use packages::selection::VersionChoice;
pub use packages::signature_demand::SignatureRequirement;
pub use reporter::{Reporter, SilentReporter, Stage, Warnings};
pub use results::finding::{Finding, FindingKind, FindingSubject, Fixability, ModuleSubject};
pub use results::module::ModuleOutcome;
pub use results::outcome::{Action, PackageOutcome, Summary};
pub use results::verification::{FixState, VerifiedAgainst, VerifyReport};
pub use roots::account::DependencyScope;
pub use roots::outcome::{RootOutcome, RootsSummary};
pub use roots::requirements::{RootRequirements, requires_providers, root_requirements};
pub use roots::search::discover_root_modules;
pub use roots::selection::UpgradePolicy;
pub use roots::sourced::RootContext;
pub use verify::fix::{FixMirrorRequest, MissingPackages, fix_mirror};
pub use verify::installed::{VerifyInstalledRequest, verify_installed};
pub use verify::lock_file::LockFileLocation;
pub use verify::locks_read::{MirrorToVerify, VerifyLocksRequest};
pub use verify::mirror::directory::{VerifyMirrorError, VerifyMirrorRequest, verify_mirror};
pub use verify::mirror::facts::ArchiveHashCache;
pub use verify::mirror::lock_files::verify_mirrored;
pub use verify::published::{VerifyPublishedRequest, verify_published};
pub use versions::{ListedVersions, list_versions};
