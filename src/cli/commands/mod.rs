//! One file or folder for each command, with its clap arguments and its `run`.
//!
//! `run` converts the arguments into a request, calls the library, and returns the command's
//! report. `cli::run` prints the report and derives the exit code from it.

mod auth;
mod cache;
mod check;
mod completions;
mod diff;
mod exec;
mod explain;
mod install;
mod list;
mod lock;
mod login;
mod logout;
mod man;
mod mirror;
mod outdated;
mod publish;
mod serve;
mod tree;
mod upgrade;
mod verify;
mod versions;

pub(crate) use auth::AuthArgs;
pub(crate) use cache::CacheArgs;
pub(crate) use check::CheckArgs;
pub(crate) use completions::CompletionsArgs;
pub use completions::completion_script;
pub(crate) use diff::DiffArgs;
pub(crate) use exec::{ExecArgs, run_user_command};
pub(crate) use explain::ExplainArgs;
pub(crate) use install::InstallArgs;
pub(crate) use list::ListArgs;
pub(crate) use lock::LockArgs;
pub(crate) use login::{LoginArgs, has_hcp_token};
pub(crate) use logout::LogoutArgs;
pub(crate) use man::ManArgs;
pub use man::{man_pages, visible_subcommands};
pub(crate) use mirror::{MirrorArgs, parse_address};
pub(crate) use outdated::OutdatedArgs;
pub(crate) use publish::PublishArgs;
pub(crate) use serve::ServeArgs;
pub(crate) use tree::TreeArgs;
pub(crate) use upgrade::UpgradeArgs;
pub(crate) use verify::VerifyArgs;
pub(crate) use versions::VersionsArgs;
