//! Logins for OCI registries, found as `tofu` finds them (facts/providers 10.9).
mod files;
mod helper;
mod logins;

pub use logins::{OciCredential, OciCredentialStore};
