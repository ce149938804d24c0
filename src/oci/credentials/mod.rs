//! Logins for OCI registries, found as `tofu` finds them (facts/providers 10.9).

mod docker_config;
mod docker_files;
mod docker_helper;
mod lookup;

pub(crate) use lookup::{OciCredential, OciCredentialStore};
