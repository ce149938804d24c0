//! The server of `provender serve`: hands a mirror out to unmodified tools, from any backend.
//!
//! URLs are the paths of a mirror in a directory, so a client cannot tell the server from a static
//! web server. But a request never names a stored file: it selects a catalog, and the response is
//! an index file or a listed package of that catalog (promise 9).
//!
//! - `listener` accepts connections, with TLS and timeouts.
//! - `middleware` runs `access`, `metrics` and `access_log` for every request.
//! - `routes` maps requests to `files` (the registry and network mirror protocols), `git`,
//!   `archives`, `discovery` and `settings`.
//! - `pull_through` adds what the mirror lacks, from the allowed upstreams.
//! - `catalogs` keeps catalogs in memory, and is the only code that looks for them.
//! - `policy` applies the project file to them, and `activity` records requests and misses.
//! - `page` is the site for browsers.
//! - `download` streams a package, and `refusal` is every response that is not a success.

mod access;
mod access_log;
mod activity;
mod archives;
mod catalogs;
mod discovery;
mod download;
mod files;
mod git;
mod listener;
mod metrics;
mod middleware;
mod page;
mod policy;
mod pull_through;
mod refusal;
mod request;
mod routes;
mod settings;
mod write_timeout;

pub(crate) use access::{Access, parse_token_file};
pub(crate) use access_log::{ACCESS_LOG_TARGET, LogFormat};
pub(crate) use activity::{Activity, ActivityMode};
pub(crate) use listener::{Server, ServerOptions, TlsFiles};
pub(crate) use policy::{LivePolicy, PolicyFiles};
pub(crate) use pull_through::{OriginFactory, Origins, PullThroughOptions, Upstreams};
pub(crate) use settings::{BaseUrl, CLI_CONFIG_NAME, ClientSettings};
