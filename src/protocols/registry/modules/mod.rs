//! The module registry protocol, `modules.v1`. `client` makes the requests, and `response` has the
//! JSON documents.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/internals/module-registry-protocol>

mod client;
mod response;

pub use client::{DirectArchive, ModuleLocation, ModuleRegistryClient};
pub use response::{AvailableModuleVersions, ModuleDownloadResponse};
