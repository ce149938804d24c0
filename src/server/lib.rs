//! The server of `provender serve`: serves a mirror to unmodified tools, from any backend.
//!
//! Start reading at `routing/routes.rs`, which lists all requests, and `routing/pipeline.rs`, which
//! takes a request to its handler. An *own release* is a release from `provender publish`. A *pull*
//! adds a package from an upstream to the mirror.
//!
//! A request never names a stored file: it selects a catalog, and the response is a document about
//! that catalog or one of its listed packages. So a client cannot read other files (promise 9).
//!
//! - `startup` has `serve`, which decides on the mirror, pull-through and access.
//! - `connection` accepts connections. `reload` follows changing files. `lru_map` limits caches.
//! - `routing` parses a request, applies `access`, and calls `protocol`, `settings` or `page`.
//! - `protocol` answers the tools and git.
//! - `sign_in` issues tokens to the users of an OIDC issuer.
//! - `pull_through` adds missing packages from the allowed upstreams.
//! - `upload` accepts own releases.
//! - `capacity` keeps the mirror within its size limit, and finishes interrupted pulls.
//! - `catalogs` keeps catalogs in memory, and is the only code that looks for them.
//! - `policy` applies the project file to them, and `activity` records requests.
//! - `monitoring` has the metrics, the access log and the problems that need an operator.
//! - `page` is the site for browsers.
//! - `sources` is the server that `exec` runs for Terragrunt.
//! - `error` is every response that is not a success.

mod access;
mod activity;
mod capacity;
mod catalogs;
mod connection;
mod error;
mod lru_map;
mod monitoring;
mod page;
mod policy;
mod protocol;
mod pull_through;
mod reload;
mod routing;
mod settings;
mod sign_in;
mod sources;
mod startup;
mod state;
mod upload;

pub use connection::TlsFiles;
pub use monitoring::access_log::{ACCESS_LOG_TARGET, LogFormat};
pub use settings::{BaseUrl, SettingsKind, SettingsReport, SettingsRequest, mirror_settings};
pub use sign_in::{RequiredClaim, SignInOptions};
pub use sources::SourceServer;
pub use startup::{AccessOptions, PullThroughRequest, ServeRequest, StartupReport, serve};

/// The start of the targets of this crate's `tracing` events.
pub const LOG_TARGET: &str = env!("CARGO_CRATE_NAME");
