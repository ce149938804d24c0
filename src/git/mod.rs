//! Module packages from git repositories. Uses the `git` program, so that the user's credentials
//! and settings apply (facts/modules 4.4).
//!
//! A repository is always cloned into a private directory first. From there, its files are written
//! to the module's directory, and its packs to a mirror. Untrusted data, such as a checkout or a
//! mirror, is read as plain files and never opened as a repository.

mod checkout;
mod command;
mod lfs;
mod local_repository;
mod prompt;
mod refs;
mod remote;
mod repository;
mod source;
mod stderr;
mod submodules;
mod user_config;

pub(crate) use checkout::{CheckoutJob, GitCheckout};
pub use command::GitClient;
pub(crate) use command::{CommandKind, GitInput};
pub(crate) use prompt::PromptTerminal;
pub(crate) use refs::{Refs, parse_head, short_id};
pub(crate) use repository::{GitRepository, list_remote_refs, no_such_ref_error};
pub(crate) use source::GitSource;
pub(crate) use user_config::secrets_in_address;
