//! How the files of a provider get from the package cache to where the tools run them.
//!
//! Hard links are safe for providers: `terraform` and `tofu` check them against the lock file before
//! they run them. They do not check modules, and people edit those, so modules are always copied.
//!
//! Cached files stay writable. Without a lock file, `terraform init` unpacks a provider over its
//! installed files, and fails if they are read-only. The cache then sees another modification time,
//! and unpacks its archive again.

use std::str::FromStr;

use crate::diagnostic::{Diagnostic, ExitCode};
use crate::fs::CopyOptions;

/// The value of `--link-mode`. Each mode copies where the file system supports nothing else.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum LinkMode {
    /// A clone, which shares blocks until it is written to, or else a hard link.
    #[default]
    Auto,
    HardLink,
    /// A clone or a copy: a change to it does not reach the cache.
    Copy,
}

impl LinkMode {
    pub(crate) fn copy_options(self) -> CopyOptions {
        match self {
            Self::Auto => CopyOptions::SHARED,
            Self::HardLink => CopyOptions::HARD_LINKED_OR_COPIED,
            Self::Copy => CopyOptions::REFLINKED,
        }
    }
}

impl FromStr for LinkMode {
    type Err = Diagnostic;

    fn from_str(text: &str) -> Result<Self, Diagnostic> {
        match text {
            "auto" => Ok(Self::Auto),
            "hardlink" => Ok(Self::HardLink),
            "copy" => Ok(Self::Copy),
            _ => Err(ExitCode::Usage.error(format!(
                "`{text}` is not a link mode; expected `auto`, `hardlink` or `copy`"
            ))),
        }
    }
}
