//! The files that the far side of an air gap needs to use a mirror: configurations of the tools,
//! git and a web server, and instructions (facts/modules 6).
//!
//! Hosts, paths and URLs come from untrusted configurations and end up in these files. Known
//! attacks, and the answer to each:
//! - *Text that ends a string and adds a setting*: quotes, backslashes and `$` are escaped, or
//!   replaced where the language has no escape for them. Line breaks and other control characters
//!   are removed.
//! - *A document in the mirror that adds another server or a command*: the settings come from the
//!   user, never from the mirror, and `verify` compares the files with newly generated ones.
//! - *A mirror that redirects clients to another provider registry*: only a path on the module
//!   registry's own host is stored.
//! - *A URL that matches other URLs*: see `git_config`. *A port that other servers use*: see
//!   `nginx`.

mod cli_config;
mod config;
mod git_config;
mod nginx;
mod oci;
mod quote;
mod readme;

pub(crate) use config::{
    ArchiveResponse, ArchiveServer, ClientConfig, ClientSettings, MirroredRepository,
    SubdirLocation,
};
pub(crate) use oci::OciClientConfig;
