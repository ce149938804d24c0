//! Names and addresses: hosts, providers, modules, platforms, and the tool whose rules apply.
//!
//! Floor 0. Each type is parsed once, at the edge, and is valid from then on. All of them end up in
//! paths and URLs, so each parser refuses text that could leave its directory.

mod call_key;
mod dir_pattern;
mod git_name;
mod go_url;
mod hostname;
mod idn;
mod module_addr;
mod module_detect;
mod module_pattern;
mod module_remote;
mod module_source;
mod module_source_error;
mod module_subdir;
mod oci_repository;
mod organisation;
mod package_dir;
mod package_place;
mod per_tool;
mod platform;
mod provider;
mod provider_error;
mod provider_part;
mod provider_pattern;
mod provider_source;
mod tool;

pub use call_key::{CallKey, CallKeyError, identifier_length, is_identifier};
pub use dir_pattern::DirPattern;
pub use git_name::{contains_git_dir, normalize_file_name};
pub use go_url::{
    encode_pairs, escape_component, escape_query, query_pairs, sort_query, split_query, unescape,
};
pub use hostname::{Hostname, HostnameError};
pub use module_addr::ModuleAddr;
pub use module_pattern::ModulePattern;
pub use module_remote::RemoteModule;
pub use module_source::{ModuleSource, RegistryModule};
pub use module_source_error::ModuleSourceError;
pub use module_subdir::clean_path;
pub use oci_repository::{
    OciNameError, OciRepository, RepositoryTemplate, tag_to_version, version_to_tag,
};
pub use organisation::Organisation;
pub use package_dir::{OutsidePackageError, PackageDir};
pub use package_place::{ARCHIVE_SUFFIX, MirrorPackagePath, MirrorPackagePathError};
pub use per_tool::PerTool;
pub use platform::{Platform, PlatformError};
pub use provider::ProviderAddr;
pub use provider_error::ProviderAddrError;
pub use provider_pattern::{ProviderPattern, ProviderPatternError};
pub use provider_source::ProviderSource;
pub use tool::{Tool, ToolError};
