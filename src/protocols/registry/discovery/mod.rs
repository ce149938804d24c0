//! Service discovery: which services a host offers, and at which URLs (facts/providers 1).
//!
//! `client` fetches the document, `services` holds its entries, and `login_service` parses
//! `login.v1`.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/internals/remote-service-discovery>

mod client;
mod host_block_json;
mod login_service;
mod media_type;
mod service_url;
mod services;

pub use client::DiscoveryClient;
pub use login_service::{Grant, LoginService, LoginServiceError};
pub(crate) use media_type::parse_media_type;
pub use service_url::ServiceUrlError;
pub(crate) use services::RegistryKind;
pub use services::{ServiceId, Services};
