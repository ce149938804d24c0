//! Module packages from git repositories. Uses the `git` program, so that the user's credentials
//! and settings apply (facts/modules 4.4).
//!
//! A repository is always cloned into a private directory first. From there, its files are written
//! to the module's directory, and its objects to a mirror. Untrusted data, such as a checkout or a
//! mirror, is read as plain files and never opened as a repository.
//!
//! - `source` parses and validates a `git::` URL.
//! - `checkout` has `GitClient::fetch_module`, which writes a repository and its `submodules`.
//! - `repository` clones and resolves refs; `refs` holds branches and tags as values.
//! - `listing` asks a server for its branches and tags, once in a run, and fetches tags to learn
//!   their dates.
//! - `expected_tags` fetches the candidates of an upgrade together.
//! - `locked_commit` selects the locked commit of a branch that has moved.
//! - `bundle` fills a private repository from bundles and from its origin, and writes bundles.
//! - `access` decides which credentials and settings git gets, and follows redirects.
//! - `client` prepares a private `workspace`, and `command` runs git in it.
//! - `prompt` tells a prompt from a silent server, and lets one fetch ask for a host's login. `trace`
//!   finds out which login git has sent.
//! - `upload_pack` serves a private repository to a git client.
//! - `work_tree` reads the state of a checkout, and `ignore` finds the files that git ignores
//!   there. `history` reads its commits.
//! - `error` maps git's messages to error kinds and hints.
//!
//! Specification:
//! <https://git-scm.com/docs/gitprotocol-http>

mod access;
mod bundle;
mod checkout;
mod client;
mod command;
mod error;
mod expected_tags;
mod history;
mod ignore;
mod lfs;
mod line_ends;
mod listing;
mod local_repository;
mod locked_commit;
mod prompt;
mod refs;
mod remote;
mod repository;
mod shallow;
mod source;
pub mod source_errors;
mod stderr;
mod submodules;
mod trace;
mod upload_pack;
mod user_config;
mod work_tree;
mod workspace;

pub use checkout::{CheckoutJob, FinishedCheckout, GitCheckout};
pub use client::{GitClient, LfsPointers, UrlRewrites};
pub use error::GitError;
pub use expected_tags::ExpectedTags;
pub use history::{CommittedFile, History};
pub use ignore::IgnoredFile;
pub use lfs::LFS_POINTER_START;
pub use listing::{ListedRefs, TagDates};
pub use refs::{BRANCH_PREFIX, Head, Refs, TAG_PREFIX, is_branch_or_tag};
pub use repository::{CommitLookup, GitRepository, no_such_ref_error};
pub use source::{CommitScope, GitSource, LockedCommit, parse_pinned_commit};
pub use upload_pack::WireProtocol;
pub use user_config::{quote, secrets_in_address};
pub use work_tree::{BlobId, TrackedFile, WorkTree, checked_out_commit};
pub use workspace::GitWorkspace;
