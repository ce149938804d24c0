//! `publish` and `mirror delete`: releases that have no other origin than this mirror.
//!
//! **files → [`Release`] → [`CheckedRelease`] → mirror**
//!
//! - `module_files`, with `ignore_file`, packs a module, and `dist` finds the files of a provider.
//! - `release` checks them, with `module_check` and `provider_check`. A server repeats this.
//! - `store` adds the result to a mirror, and `client` sends it to a server in the `wire` format.

mod client;
mod command;
mod delete;
mod dist;
mod error;
mod id;
mod ignore_file;
mod links;
mod module_check;
mod module_files;
mod provider_check;
mod release;
mod store;
pub(crate) mod wire;

pub(crate) use command::{PublishReport, PublishRequest, publish};
pub(crate) use delete::{DeleteReport, DeleteRequest, delete};
pub(crate) use id::ReleaseId;
pub(crate) use release::{CheckedRelease, Release};
pub(crate) use store::{PublishAction, StoreError};
