//! TLS by `rustls`, with the two additions that `docs/concepts/authentication.md` names.
//!
//! `config` combines the `algorithms`, the `trust_store` and the `verifier` for a client.

pub(super) mod algorithms;
mod certificate;
pub(super) mod config;
pub(super) mod trust_store;
mod verifier;
