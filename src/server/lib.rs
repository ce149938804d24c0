//! The server of `provender serve`: serves a mirror to unmodified tools, from any backend.
//!
//! A request never names a stored file: it selects a catalog, and the response is a document about
//! that catalog or one of its listed packages (promise 9).
//!
//! - `startup` has `serve`, which decides on the mirror, pull-through and access.
//! - `listener` accepts connections, with `tls` and timeouts. `reload` follows changing files.
//! - `middleware` runs `metrics` and `access_log` for every request.
//! - `routes` lists all requests. `pipeline` parses one, applies `host_check` and `access`, and calls
//!   `providers`, `modules`, `git`, `archives`, `files`, `discovery` or `settings`.
//! - `sign_in` issues tokens to the users of an OIDC issuer.
//! - `reply` has the responses of the registry protocols, and `urls` makes the URLs in them.
//! - `pull_through` adds what the mirror lacks, from the allowed upstreams.
//! - `upload` accepts own releases.
//! - `capacity` keeps the mirror within its size limit, and finishes interrupted pulls.
//! - `catalogs` keeps catalogs in memory, and is the only code that looks for them.
//! - `policy` applies the project file to them, and `activity` records requests.
//! - `attention` logs and keeps the problems with packages, each with its remedy.
//! - `page` is the site for browsers.
//! - `download` streams a package, and `error` is every response that is not a success.

mod access;
mod access_log;
mod activity;
mod archives;
mod attention;
mod capacity;
mod catalogs;
mod discovery;
mod download;
mod error;
mod files;
mod git;
mod host_check;
mod listener;
mod metrics;
mod middleware;
mod modules;
mod options;
mod origin_factory;
mod page;
mod pipeline;
mod policy;
mod providers;
mod pull_through;
mod readiness;
mod reload;
mod reply;
mod request;
mod routes;
mod settings;
mod sign_in;
mod startup;
mod state;
mod tls;
mod upload;
mod urls;
mod write_timeout;

pub use access_log::{ACCESS_LOG_TARGET, LogFormat};
pub use settings::{BaseUrl, SettingsKind, SettingsReport, SettingsRequest, mirror_settings};
pub use sign_in::{RequiredClaim, SignInOptions};
pub use startup::{AccessRequest, PullThroughRequest, ServeRequest, ServerStart, serve};
pub use tls::TlsFiles;

/// The start of the targets of this crate's `tracing` events.
pub const LOG_TARGET: &str = env!("CARGO_CRATE_NAME");
