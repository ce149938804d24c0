//! Sources list the available packages and how to verify them. They change nothing.
//!
//! Each kind has its own file: the origin registry, a network mirror, a filesystem mirror, and a
//! source for `--offline` that has no packages. A [`SourceChain`] queries several sources by the
//! rules of `terraform` and `tofu`. Module packages use other protocols, so they come from a
//! [`ModuleGetter`].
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

pub use chain::{ChainLink, Service, ServingRule, SourceChain};
pub use contract::{HashTrust, Owner, PackageLocation, PackageMeta, Proof, Source};
pub use filesystem_mirror::{FilesystemMirrorSource, LayoutUse};
pub use git::{
    Checkout, CheckoutPart, GitProgram, GitSource, Publication, Repository, RepositoryChange,
    RepositoryFault, RepositoryUpdate, Requests, ServedRepository, Terminal, secrets_in_address,
};
pub use module::{
    GotModule, ModuleFetchError, ModuleGetter, Subdir, acceptable_redirection, find_subdir,
    is_archive, local_directory, refusal,
};
pub use network_mirror::NetworkMirrorSource;
pub use offline::OfflineSource;
pub use origin::{OriginRules, OriginSource};
pub use release_policy::ReleasePolicy;
pub use ruled::RuledSource;
pub use shasums_proof::ShasumsProof;
pub use source_error::SourceError;
