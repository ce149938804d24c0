//! Service discovery: which services a host offers, and at which URLs (facts/providers 1).
//!
//! `client` fetches the document, `services` holds its entries, and `login_service` parses
//! `login.v1`. `blocked` recognizes a firewall in front of a registry.
//!
//! Specification:
//! <https://developer.hashicorp.com/terraform/internals/remote-service-discovery>

pub(super) mod blocked;
mod client;
mod login_service;
mod services;

pub use client::DiscoveryClient;
pub(crate) use client::check_json_type;
pub use login_service::{Grant, LoginService, LoginServiceError};
pub(crate) use services::RegistryKind;
pub use services::{ServiceId, ServiceUrlError, Services};
