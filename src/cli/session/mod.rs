//! Turns the options and the environment of a run into what commands work with.
//!
//! `settings` resolves options, variables and project files once, and `context` adds the state of
//! the run to make a `Session`. `clients` has the one constructor of package sources. `purpose`
//! decides which they are, `package_sources` builds them from installation methods, and
//! `mirror_sources` from a mirror. `roots` finds the root modules of a command, and `root_sources`
//! gives each its sources.
//!
//! `http`, `mirror` and `signing` build HTTP clients, mirror stores and trust policies.
//! `credentials` serves `login`, `logout` and `auth`, and `origins` a pull-through server.
//! `temp_dir` chooses the directory for large temporary files.

mod cache;
mod clients;
mod command_options;
mod context;
mod credentials;
mod http;
mod mirror;
mod mirror_sources;
mod origins;
mod other_roots;
mod package_sources;
mod purpose;
mod remote_mirrors;
mod root_sources;
pub(crate) mod roots;
mod settings;
mod signing;
mod temp_dir;

pub(crate) use clients::Clients;
pub(crate) use command_options::{CommandOptions, Recursion};
pub(crate) use context::Session;
pub(crate) use credentials::{AuthSession, CredentialsPaths};
pub(crate) use mirror::{MirrorAccess, resolve_mirror};
pub(crate) use other_roots::find_other_roots;
pub(crate) use package_sources::{NetworkMode, PackageSources};
pub(crate) use purpose::Purpose;
pub(crate) use root_sources::RootSources;
pub(crate) use roots::{
    RootModules, SearchMode, find_root_modules, reject_directories, search_directories,
};
pub(crate) use settings::parse_platforms;
