//! Turns the options and the environment of a run into what commands work with.
//!
//! `context` defines `Session`. `clients`, `http`, `mirror` and `signing` add the methods that
//! build fetchers, HTTP clients, mirror stores and trust policies. `package_sources` turns
//! installation methods into provider sources, and `mirror_sources` does so for mirrors. `roots`
//! finds the root modules of a command, and `credentials` serves `login`, `logout` and `auth`.
//! `origins` builds the clients of a pull-through server.

mod cache;
mod clients;
mod command_options;
mod context;
mod credentials;
mod http;
mod mirror;
mod mirror_sources;
mod origins;
mod package_sources;
mod project_file;
mod remote_mirrors;
pub(crate) mod roots;
mod signing;

pub(crate) use clients::Clients;
pub(crate) use command_options::CommandOptions;
pub(crate) use context::{Session, parse_platforms};
pub(crate) use credentials::{AuthSession, CredentialsPaths};
pub(crate) use mirror::{MirrorAccess, resolve_mirror};
pub(crate) use package_sources::{NetworkMode, PackageSources, SourceSelection};
pub(crate) use roots::{
    RootModules, SearchMode, clients_by_tool, find_root_modules, reject_directories,
    search_directories,
};
