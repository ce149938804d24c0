//! Module sources: registry addresses, remote sources, subdirectories and the keys of calls.

mod call_key;
mod detect;
mod package_dir;
mod pattern;
mod registry;
mod remote;
mod request;
mod source;
mod source_error;
mod subdir;

pub(crate) use call_key::{CallKey, identifier_length, is_identifier};
pub(crate) use package_dir::{OutsidePackageError, PackageDir};
pub(crate) use pattern::ModulePattern;
pub(crate) use registry::ModuleAddr;
pub(crate) use remote::RemoteModule;
pub(crate) use request::{ModuleRequest, invalid_constraint};
pub use source::ModuleSource;
pub(crate) use source::RegistryModule;
pub use source_error::ModuleSourceError;
pub(crate) use subdir::clean_path;
