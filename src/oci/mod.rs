//! A client for OCI registries (the distribution protocol, version 1.1).
//!
//! `oci-client` and `object_store`'s relatives bring an HTTP client of their own, which would not know
//! this program's certificates, proxies, limits and `--offline`. The protocol is small, so this module speaks it
//! with [`http`](crate::http).
//!
//! Attacks by a registry, and the answers:
//! - *A token server or an upload address on another host, to get the login*: the login is sent only over TLS, and
//!   to no other server than the registry and the token server that it names, as in OpenTofu. The token is sent
//!   to the registry alone. Other servers get neither, even if they ask for a login, and no client certificate.
//! - *Another manifest or layer than the requested one*: everything is asked for by digest is checked.
//! - *Tags without an end*: their number is limited.

mod blobs;
mod challenge;
mod client;
mod credentials;
mod error;
mod manifest;

pub(crate) use client::{OciClient, PulledManifest};
pub(crate) use credentials::OciCredentialStore;
pub(crate) use error::OciError;
pub(crate) use manifest::{ArtifactType, Descriptor, EMPTY_CONFIG, OciManifest};
