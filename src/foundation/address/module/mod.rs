//! Module source addresses.
//!
//! `source` classifies a `source` argument. `registry` parses registry addresses, `remote`
//! everything that a getter fetches, and `detect` expands shorthands such as `github.com/…`.
//! `subdir` and `package_dir` handle `//SUBDIR`, and `call_key` names a module call.

mod call_key;
mod detect;
mod package_dir;
mod pattern;
mod registry;
mod remote;
mod repository;
mod request;
mod source;
mod source_error;
mod subdir;

pub(crate) use call_key::{CallKey, identifier_length, is_identifier};
pub(crate) use package_dir::{OutsidePackageError, PackageDir};
pub(crate) use pattern::ModulePattern;
pub(crate) use registry::ModuleAddr;
pub(crate) use remote::RemoteModule;
pub(crate) use repository::{short_repository, short_source};
pub(crate) use request::{ModuleRequest, invalid_constraint};
pub use source::ModuleSource;
pub(crate) use source::RegistryModule;
pub use source_error::ModuleSourceError;
pub(crate) use subdir::{clean_path, join as join_subdir, split as split_subdir};
