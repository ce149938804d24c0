//! `publish` and `mirror delete`: releases that have no other origin than this mirror.
//!
//! **files → [`UncheckedRelease`] → [`CheckedRelease`] → mirror**
//!
//! - `module_files` packs a module, whose files `checkout` and `ignore_file` select.
//! - `dist` finds the files of a provider, and `migrate` downloads those of another registry.
//! - `release` checks them, with `module_check` and `provider_check`. A server repeats this.
//! - `target` chooses between `store`, which adds the result to a mirror, and `client`, which sends
//!   it to a server in the `wire` format.

mod checkout;
mod client;
mod command;
mod delete;
mod dist;
mod id;
mod ignore_file;
mod migrate;
mod module_check;
mod module_files;
mod provider_check;
mod release;
mod store;
mod target;
pub mod wire;

pub use command::{PublishReport, PublishRequest, publish};
pub use delete::{DeleteReport, DeleteRequest, delete};
pub use id::ReleaseId;
pub use migrate::{
    MigratedMatches, MigratedPackage, MigratedVersion, MigrationReport, MigrationRequest,
    SourceRegistryKey, migrate,
};
pub use release::{CheckedRelease, ExclusionReason, UncheckedRelease};
pub use store::{PublishAction, StoreError};
