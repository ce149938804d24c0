//! Credentials for OCI registries, found as `tofu` finds them (facts/providers 10.9).
//!
//! `lookup` has the entry point, `OciCredentialStore`. The `docker_*` modules read the files and
//! run the helpers of Docker and Podman.

mod credential;
mod docker_config;
mod docker_files;
mod docker_helper;
mod lookup;

pub(crate) use credential::{OciCredential, OciLogin};
pub use lookup::OciCredentialStore;
