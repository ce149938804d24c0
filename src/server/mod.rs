//! The server of `provender serve`: hands a mirror out to unmodified tools, from any backend.
//!
//! URLs are the paths of a mirror in a directory, so a client cannot tell the server from a static
//! web server. But a request never names a stored file: it selects a catalog, and the response is
//! an index file or a listed package of that catalog (promise 9).
//!
//! - `listener` accepts connections, with TLS and timeouts.
//! - `routes` maps requests to `files` (the registry and network mirror protocols), `git`,
//!   `archives` and `settings`.
//! - `catalogs` keeps catalogs in memory, and is the only code that looks for them.
//! - `download` streams a package, and `refusal` is every response that is not a success.

mod archives;
mod catalogs;
mod download;
mod files;
mod git;
mod listener;
mod refusal;
mod request;
mod routes;
mod settings;
mod write_timeout;

pub(crate) use listener::{Server, ServerOptions, TlsFiles};
pub(crate) use settings::{BaseUrl, ClientSettings};
