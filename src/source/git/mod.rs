//! Module packages from git repositories. Uses the `git` program, so that the user's credentials
//! and settings apply (facts/modules 4.4).
//!
//! A repository is always cloned into a private directory first. From there, its files are written
//! to the module's directory, and its packs to a mirror. Untrusted data, such as a checkout or a
//! mirror, is read as plain files and never opened as a repository.
mod changes;
mod checkout;
mod command;
mod default_branch;
mod examined;
mod lfs;
mod mirrored;
mod names;
mod on_disk;
mod prompt;
mod refs;
mod remote;
mod repository;
mod served;
mod source;
mod submodules;
mod user_settings;
mod words;

pub use checkout::{CheckoutJob, GitCheckout};
pub use command::GitClient;
pub use examined::RepositoryFinding;
pub use mirrored::{FetchPolicy, Publication, RepositoryChange, RepositoryUpdate};
pub use prompt::PromptTerminal;
pub use repository::GitRepository;
pub use served::ServedRepository;
pub use source::GitSource;
pub use user_settings::secrets_in_address;
