//! Module source addresses.
//!
//! `source` classifies a `source` argument. `registry` parses registry addresses, `remote`
//! everything that a getter fetches, and `detect` expands shorthands such as `github.com/…`.
//! `subdir` and `package_subdir` handle `//SUBDIR`, and `call_key` names a module call. `source_id` is
//! the identity of a source in the module lock.

mod author;
mod call_key;
mod detect;
mod getter;
mod package_subdir;
mod pattern;
mod registry;
mod remote;
mod repository;
mod repository_request;
mod request;
mod source;
mod source_error;
mod source_id;
mod subdir;

pub use author::SourceAuthor;
pub(crate) use call_key::identifier_length;
pub use call_key::{CallKey, is_identifier};
pub use getter::Getter;
pub use package_subdir::{OutsidePackageError, PackageSubdir};
pub use pattern::ModulePattern;
pub use registry::ModuleAddr;
pub(super) use remote::split_forced_getter;
pub use remote::{RefusedLocation, RemoteModule};
pub use repository::{short_repository, short_source};
pub use repository_request::{RepositoryRequest, split_versions};
pub use request::ModuleRequest;
pub(crate) use request::{invalid_constraint, parse_constraint};
pub use source::{ModuleSource, RegistryModule};
pub use source_error::ModuleSourceError;
pub use source_id::ModuleSourceId;
pub use subdir::{clean_path, join as join_subdir, split as split_subdir};
