//! What all other crates build on: values, errors and files. Nothing here uses the network.
//!
//! | folder | holds |
//! |---|---|
//! | [`address`], [`hash`], [`version`] | values that are always valid: addresses, module sources, platforms, digests, constraints |
//! | [`diagnostic`] | errors, hints and error kinds |
//! | [`secret`] | tokens, and masking them in messages |
//! | [`hcl`], [`json`] | the two syntaxes, without Terraform's meaning |
//! | [`fs`] | atomic writes, file locks, paths that follow no symlink |
//! | [`archive`] | unpacking zip and tar, and computing `h1:` hashes |
//! | [`process`] | child processes |
//! | [`task`] | the blocking pool, parallel work, and what the process is waiting for |

#![cfg_attr(all(test, unix), expect(clippy::disallowed_methods, reason = "tests are exempt"))]

mod serde_string;

pub mod address;
pub mod archive;
pub mod diagnostic;
pub mod fs;
pub mod hash;
pub mod hcl;
pub mod json;
pub mod process;
pub mod secret;
pub mod task;
pub mod version;
