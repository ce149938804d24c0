//! A client for OCI registries (the distribution protocol, version 1.1).
//!
//! `tags` and `blobs` make the requests, `manifest` has OpenTofu's artifact formats,
//! `credentials` finds logins, and `client` uses them. The `oci-client` crate is not used because it
//! brings its own HTTP client, which would ignore this program's certificates, proxies, limits and
//! `--offline`.
//!
//! Attacks and defences:
//! - *A token server or upload URL on another host, to steal the login*: as in OpenTofu, the login
//!   is sent only over TLS, and only to the registry and the token server that it names. The token
//!   is sent only to the registry. Other servers get neither, and no client certificate.
//! - *Another manifest or layer than the requested one*: content is verified against the requested
//!   digest.
//! - *An endless list of tags*: their number is limited.
//!
//! Specification:
//! <https://github.com/opencontainers/distribution-spec/blob/v1.1.0/spec.md>

mod blobs;
mod client;
mod credentials;
mod error;
mod manifest;
mod mirror_location;
mod tags;

pub use client::OciClient;
pub use credentials::OciCredentialStore;
pub use error::OciError;
pub use manifest::{ArtifactType, Descriptor, EMPTY_CONFIG, OciManifest};
pub use mirror_location::OciMirrorLocation;
pub use tags::PulledManifest;
