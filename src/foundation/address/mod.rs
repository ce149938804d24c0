//! Names and addresses: hosts, providers, modules and platforms.
//!
//! Each type is parsed once and is valid from then on. All of them end up in paths and URLs, so
//! each parser refuses text that could leave its directory.
//!
//! - `provider`: [`ProviderAddr`], and patterns.
//! - `module`: [`ModuleSource`], with registry addresses, remote sources and their shorthands.
//! - `package_pattern`: [`PackagePattern`], which stands for many packages of one registry.
//! - `package_id`: [`PackageId`], and which file names belong to it.
//! - `hostname`, `platform`, `oci_repository`: the other parts of a package's location.
//! - `request`: the arguments of the form `ADDRESS[@VERSIONS]`.
//! - `release`: [`Release`], the one identity of a release of any kind.
//! - `git_ref`: [`GitRef`], the one reading of a git source's `ref`.
//! - `repository_name`: [`RepositoryName`], which all spellings of a repository's address share.
//! - `source_path`: [`SourcePath`], the one reading of a source's path for all rules.
//! - `tool`: [`Tool`], which selects the rules of Terraform or OpenTofu.

mod getter;
mod git_name;
mod git_ref;
mod go_url;
mod hostname;
mod module;
mod oci_repository;
mod organisation;
mod package_id;
mod package_pattern;
mod path_pattern;
mod platform;
mod provider;
mod release;
mod repository_name;
mod request;
mod source_path;
mod tool;

pub use getter::Getter;
pub use git_name::{commit_prefix, contains_git_dir, normalize_file_name};
pub use git_ref::{GitRef, RefKind, TagKind};
pub use go_url::{
    encode_pairs, escape_component, escape_query, query_pairs, sort_query, split_query, take_pair,
    unescape,
};
pub use hostname::Hostname;
pub(crate) use module::identifier_length;
pub use module::{
    CallKey, ModuleAddr, ModulePattern, ModuleSource, ModuleSourceError, ModuleSourceId,
    OutsidePackageError, PackageSubdir, RefusedLocation, RegistryModule, RemoteModule,
    SourceAuthor, clean_path, is_identifier, join_subdir, short_repository, short_source,
    split_subdir,
};
pub use oci_repository::{OciRepository, RepositoryTemplate, tag_to_version, version_to_tag};
pub use organisation::Organisation;
pub use package_id::{PackageId, parse_packed_name};
pub use package_pattern::PackagePattern;
pub use path_pattern::{DirPattern, PathPattern};
pub use platform::Platform;
pub use provider::{ProviderAddr, ProviderAddrError, ProviderPattern, ProviderSource};
pub use release::{GitRelease, Release, SourceAddr, release_tags};
pub use repository_name::{CanonicalName, RepositoryName};
pub use request::{
    ModuleRequest, PatternRequest, ProviderRequest, RepositoryRequest, split_versions,
};
pub use source_path::SourcePath;
pub use tool::{PerTool, Tool};
