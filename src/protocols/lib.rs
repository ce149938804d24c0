//! The clients for registries, git servers and buckets, and the verification of provider
//! signatures. This crate knows nothing of root modules, the package cache or the layout of
//! mirrors.
//!
//! Start reading at [`registry::ProviderRegistryClient`], a typical protocol client. It sends its
//! requests with [`http::Client`], and [`http::AccessRules`] decides which credentials they get.
//! [`signature::VerifiedChecksums`] verifies a release, and [`git::GitClient::fetch_module`] is the
//! entry point for git sources.
//!
//! | folder | holds |
//! |---|---|
//! | [`http`] | the client: TLS, proxies, retries, resuming, which host gets a token |
//! | [`registry`] | service discovery, `providers.v1`, `modules.v1`, the network mirror protocol |
//! | [`signature`] | OpenPGP signatures of SHA256SUMS; the file of known keys |
//! | [`credentials`] | finding and storing tokens: variables, the file, helpers, the keyring |
//! | [`login`] | `login`, `logout` and `auth`: OAuth with PKCE, the callback server |
//! | [`oci`] | OCI registries, with Docker's logins |
//! | [`bucket`] | S3, GCS and Azure |
//! | [`git`] | the only code that starts `git` |

#![cfg_attr(all(test, unix), expect(clippy::disallowed_methods, reason = "tests are exempt"))]

pub mod bucket;
pub mod credentials;
pub mod git;
pub mod http;
pub mod login;
pub mod oci;
pub mod registry;
pub mod signature;
mod silence;

pub use silence::SilenceWatch;
