//! Sources list the available packages and how to verify them. They change nothing.
//!
//! Each kind has its own file: the origin registry, a network mirror, a filesystem mirror, and a
//! source for `--offline` that has no packages. A [`SourceChain`] queries several sources by the
//! rules of `terraform` and `tofu`. Module packages use other protocols, so they come from a
//! [`ModuleFetcher`].
mod chain;
mod contract;
mod filesystem_mirror;
mod filesystem_search;
mod git;
mod module;
mod network_mirror;
mod offline;
mod origin;
mod release_policy;
mod ruled;
mod shasums_proof;
mod source_error;

pub use chain::{ChainedSource, FilterDecision, SourceChain, SourceFilter};
pub use contract::{
    ExpectedChecksums, HashTrust, PackageLocation, PackageMeta, PackageSource, SourceTrust,
};
pub use filesystem_mirror::{AcceptedLayouts, FilesystemMirrorSource};
pub use git::{
    CheckoutJob, FetchPolicy, GitCheckout, GitClient, GitRepository, GitSource, PromptTerminal,
    Publication, RepositoryChange, RepositoryFinding, RepositoryUpdate, ServedRepository,
    secrets_in_address,
};
pub use module::{
    FetchedModule, ModuleFetchError, ModuleFetcher, Subdir, find_subdir, is_archive,
    local_directory, unsupported_getter, validate_redirect,
};
pub use network_mirror::NetworkMirrorSource;
pub use offline::OfflineSource;
pub use origin::{OriginPolicy, OriginSource};
pub use release_policy::ReleasePolicy;
pub use ruled::PolicySource;
pub use shasums_proof::ReleaseChecksums;
pub use source_error::SourceError;
