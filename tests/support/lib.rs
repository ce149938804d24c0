//! Support code for the integration tests, the demo and the fuzzers: an in-process provider
//! registry with real TLS, real OpenPGP signatures and fault injection, and an isolated home
//! directory in which programs run against it.
//!
//! Start reading at [`fixtures::basic::Fixture`], which joins a [`TestRegistry`] and a [`TestContext`].
//!
//! | module | holds |
//! |---|---|
//! | `fixtures` | the arrangements that several test files share, by subject |
//! | `fuzz_targets` | a function to fuzz and its seeds for each parser |
//! | `tls` | the test CA and its server certificates |
//! | `server`, `state`, `connection` | the HTTP/1.1 server: routes, request log, faults on the wire |
//! | `request`, `reply`, `fault`, `script` | requests, responses, injected faults, bytes to send |
//! | `directory` | a directory served as a plain web server would |
//! | `proxy` | a proxy whose tunnels all lead to one server |
//! | `archive`, `signing` | provider zips with their hashes; throw-away OpenPGP keys |
//! | `provider`, `release`, `registry` | provider specs, their signed files, the registry |
//! | `listing` | the paged listing of a registry |
//! | `module`, `repository` | `module` blocks; git repositories |
//! | `module_origins` | a registry module, an archive and a git repository |
//! | `vectors` | registries described by the conformance vectors |
//! | `bucket` | an object store that speaks the protocol of S3 |
//! | `oci`, `oci_profile` | an OCI registry, and the ways of hosted ones |
//! | `oauth` | an authorization server that checks PKCE, and a browser for it |
//! | `oidc` | an OIDC issuer |
//! | `interactive` | a running program that prompts for input |
//! | `nginx`, `external_store` | a real web server; real object stores |
//! | `serve` | a running `provender serve`, and a raw HTTP client |
//! | `programs`, `probe`, `skipped` | finding and trying other programs; counting the tests that lack one |
//! | `keyring_session` | a desktop session with its own keyring |
//! | `exit_code` | names for the exit codes |
//! | `context`, `process`, `filter`, `tree`, `terraform` | running programs, checking results |

#![expect(clippy::disallowed_methods, reason = "tests start programs and read their settings")]
#![expect(clippy::unwrap_used, reason = "support code of tests reports trouble by panicking")]
#![allow(
    clippy::new_without_default,
    clippy::return_self_not_must_use,
    clippy::implicit_hasher,
    reason = "these lints are for libraries with outside users"
)]

pub mod archive;
pub mod bucket;
pub mod connection;
pub mod context;
pub mod directory;
pub mod exit_code;
pub mod external_store;
pub mod fault;
pub mod filter;
pub mod fixtures;
pub mod fuzz_targets;
pub mod interactive;
pub mod keyring_session;
pub mod listing;
pub mod module;
pub mod module_origins;
#[cfg(unix)]
pub mod nginx;
pub mod oauth;
pub mod oci;
pub mod oci_lag;
pub mod oci_profile;
pub mod oidc;
pub mod probe;
pub mod process;
pub mod programs;
pub mod provider;
pub mod proxy;
pub mod registry;
pub mod release;
pub mod reply;
pub mod repository;
pub mod request;
pub mod script;
pub mod serve;
pub mod server;
pub mod signing;
pub mod skipped;
pub mod state;
#[cfg(target_os = "linux")]
pub mod terminal;
pub mod terraform;
pub mod tls;
pub mod tree;
pub mod vectors;

pub use bucket::TestBucket;
pub use context::TestContext;
pub use fault::{Fault, When};
pub use interactive::InteractiveProcess;
pub use oauth::OAuthServer;
pub use process::Outcome;
pub use provider::{ProviderSpec, Signing};
pub use registry::{Dialect, TestRegistry, UrlStyle};
pub use reply::Reply;
pub use request::Request;
pub use server::TestServer;

/// Creates a symbolic link. On Windows, that needs the developer mode.
///
/// # Errors
///
/// Fails if `link` exists or its parent does not, or if the user may not create symlinks.
pub fn symlink(
    target: impl AsRef<std::path::Path>,
    link: impl AsRef<std::path::Path>,
) -> std::io::Result<()> {
    #[cfg(unix)]
    use std::os::unix::fs::{symlink as symlink_dir, symlink as symlink_file};
    #[cfg(windows)]
    use std::os::windows::fs::{symlink_dir, symlink_file};

    let is_dir = link.as_ref().parent().is_some_and(|dir| dir.join(&target).is_dir());
    if is_dir { symlink_dir(target, link) } else { symlink_file(target, link) }
}
