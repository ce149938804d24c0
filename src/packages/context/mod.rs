//! Turns the options and the environment of a run into the settings, clients and caches of a
//! command.
//!
//! `settings` resolves `options`, variables and project files once, and `run_context` adds the
//! state of the run to make a [`RunContext`]. `clients` has the one constructor of package sources.
//! `fetch_rules` selects the kind of source, and `package_sources` builds that source.
//!
//! `http`, `signing` and `cache` build the parts that clients share. `mirror_choice`
//! finds the mirror of a command, and `temp_dir` the directory for large temporary files.
//! `project_search` finds the project files.
//!
//! Higher layers supply two things: a [`Console`] for notes and progress, and a
//! [`MirrorSourceFactory`] that reads mirrors.

mod cache;
mod clients;
mod fetch_rules;
mod http;
mod mirror_choice;
mod mirror_location;
mod options;
mod overrides;
mod package_sources;
mod project_search;
mod remote_access;
mod run_context;
mod settings;
mod signing;
mod temp_dir;

pub use clients::Clients;
pub use fetch_rules::{FetchRules, IgnoredSettings, SentCredentials, SourceChoice, SourceKind};
pub use http::helper_http_client;
pub use mirror_choice::{MirrorAccess, resolve_mirror};
pub use mirror_location::{MirrorLocation, missing_mirror};
pub use options::{Recursion, RunOptions, SourceArg, not_a_directory};
pub use overrides::{DevOverride, ReattachProviders};
pub(crate) use package_sources::is_same_dir;
pub use package_sources::{MirrorSourceFactory, PackageSources, Sources};
pub use project_search::discover_project_files;
pub use remote_access::RemoteAccess;
pub use run_context::{Console, RunContext};
pub use settings::parse_platforms;
