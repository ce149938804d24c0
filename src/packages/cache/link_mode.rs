//! How the files of a provider get from the package cache to where the tools run them.
//!
//! `terraform` and `tofu` leave an installed provider alone if the lock file has its `h1:` hash,
//! and otherwise unpack over it. So only such providers are hard-linked. Plans and people write to
//! modules, so those never are.
//!
//! Cached files stay writable. Without a lock file, `terraform init` unpacks a provider over its
//! installed files, and fails if they are read-only. The cache then sees another modification time,
//! and checks the files again.

use std::str::FromStr;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};
use provender_foundation::fs::CopyOptions;

/// The value of `--link-mode`. Each mode falls back to a copy if the file system requires it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum LinkMode {
    /// A copy-on-write clone (reflink) if the file system supports it, or else a hard link.
    #[default]
    Auto,
    /// Installed files share their inodes, so a write to one changes all of them.
    HardLink,
    /// A clone or a copy: no file is shared with a cache, a mirror or another root module.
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
            _ => Err(ErrorKind::Usage.error(format!(
                "`{text}` is not a link mode; expected `auto`, `hardlink` or `copy`"
            ))),
        }
    }
}
