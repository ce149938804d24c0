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

pub use auth::browser::BrowserUse;
pub use auth::dialog::LoginDialog;
pub use auth::helper::{HELPER_PROGRAM, install_helper};
pub use auth::login::{LoginOutcome, LoginParts, LoginRequest, TokenFrom, log_in};
pub use auth::logout::{LogoutOutcome, log_out};
pub use auth::status::{HostStatus, auth_status, auth_token};
pub use auth::way::{LoginWay, login_way};
pub use cache::gc::{CacheGcOutcome, CacheGcRequest, collect_cache_garbage, trim_cache};
pub use cache::verify::{CacheFinding, VerifiedCache, verify_cache};
pub use effect::Effect;
pub use explain::{
    ExplainRequest, ExplainedHost, ExplainedMethod, Explanation, explain, explain_host,
};
pub use install::directory::{InstallDirRequest, install_into_directory};
pub use install::tree::{InstallTreeRequest, install_tree};
pub use list::{ListedMirror, ListedPackage, list_mirror, list_root};
pub use lock::module_name::ModuleName;
pub use lock::tree::{LockTreeRequest, lock_tree};
pub use mirror::depth::MirrorDepth;
pub use mirror::exceptions::Exceptions;
pub use mirror::key_trust::{NewKeys, SignerFiles};
pub use mirror::lock::pause_of_mirror;
pub use mirror::plan::{MissingPlatformPolicy, PlatformChoice};
pub use mirror::platforms::platforms_of_mirror;
pub use mirror::prune::{PruneOutcome, PruneRequest, prune};
pub use mirror::run::{MirrorRequest, mirror, plan_mirror};
pub use mirror::wishes::{
    LockedHosts, MirrorNotes, Wish, WishOptions, notes_of_mirror, wishes_of_lock_file,
    wishes_of_mirror, wishes_of_requests, wishes_of_root,
};
pub use modules::binding::ModuleLockGap;
pub use modules::error::ModuleInstallError;
pub use modules::mismatch::ModuleMismatch;
pub use modules::origins::{ModuleOrigins, OfferedModules};
pub use modules::single::{InstallModuleRequest, install_module};
pub use modules::versions::{ListedModuleVersions, list_module_versions};
pub use outdated::modules::OutdatedModule;
pub use outdated::providers::{HeldBack, OutdatedReport, OutdatedRow, outdated};
pub use packages::failure::PackageFailure;
pub use packages::fetch::{Fetcher, PackageSizes, SignaturePolicy};
pub use packages::prior::LockMode;
pub use packages::proved_mirror::ProvedMirrorSource;
pub use packages::seen_signers::SeenSigners;
pub use packages::selection::Choice;
pub use packages::signature_demand::SignatureDemand;
pub use reporter::{Reporter, SilentReporter, Stage, Warnings};
pub use results::finding::{Finding, FindingKind, ModuleSubject, Remedy, Subject};
pub use results::module::ModuleOutcome;
pub use results::outcome::{Action, PackageOutcome, Summary};
pub use results::verification::{Authority, FixState, Verification};
pub use roots::account::Kinds;
pub use roots::outcome::{RootOutcome, TreeSummary};
pub use roots::requirements::{RootRequirements, requires_providers, root_requirements};
pub use roots::search::root_modules_below;
pub use roots::selection::LockedVersions;
pub use roots::sourced::SourcedRoot;
pub use verify::fix::{FixMirrorRequest, MissingPackages, fix_mirror};
pub use verify::installed::{VerifyInstalledRequest, verify_installed};
pub use verify::lock_file::LockSite;
pub use verify::locks_read::{MirrorPlace, VerifyLocksRequest};
pub use verify::mirror::directory::{VerifyMirrorError, VerifyMirrorRequest, verify_mirror};
pub use verify::mirror::facts::KnownArchives;
pub use verify::mirror::lock_files::verify_mirrored;
pub use verify::published::{VerifyPublishedRequest, verify_published};
pub use versions::{ListedVersions, list_versions};
