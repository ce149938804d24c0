//! The values, errors and file access that all other crates build on. Nothing here uses the
//! network.
//!
//! Start reading at [`diagnostic::Diagnostic`], the common error type. Then read
//! [`address::ProviderAddr`] and [`address::ModuleSource`], which name packages, and
//! [`fs::ConfinedPath`], which keeps writes inside their directory.
//!
//! | folder | holds |
//! |---|---|
//! | [`address`], [`hash`], [`version`] | values that are always valid: addresses, module sources, platforms, digests, constraints |
//! | [`diagnostic`] | errors, hints and error kinds |
//! | [`secret`] | tokens, and masking them in messages |
//! | [`text`] | decoding the bytes of a file, and the limit on its parts |
//! | [`hcl`], [`json`] | the two syntaxes, without Terraform's meaning |
//! | [`fs`] | atomic writes, file locks, paths that follow no symlink |
//! | [`archive`] | unpacking zip and tar, and computing `h1:` hashes |
//! | [`process`] | child processes |
//! | [`task`] | the blocking pool, parallel work, and what the process is waiting for |

#![cfg_attr(all(test, unix), expect(clippy::disallowed_methods, reason = "tests are exempt"))]

mod macros;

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
pub mod text;
pub mod version;
