//! The module registry protocol, `modules.v1`.

mod client;
mod response;

pub use client::ModuleRegistryClient;
pub(crate) use client::{DirectArchive, ModuleLocation};
pub use response::{AvailableModuleVersions, ModuleDownloadResponse};
