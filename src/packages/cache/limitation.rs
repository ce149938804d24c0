//! Why a cache cannot serve `--offline`, whatever it holds.

use std::fmt;

use provender_foundation::diagnostic::{Diagnostic, ErrorKind};

/// The reason why the package cache cannot replace the network in an offline run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CacheLimitation {
    /// Set by `--no-cache`.
    Disabled,
    /// The cache has no directory, or the directory cannot be opened.
    Unavailable,
    InCheckout,
    WorldWritable,
    /// The command has to ask the source, as `mirror` does for a signature.
    NeedsSource,
}

impl fmt::Display for CacheLimitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Disabled => "`--no-cache` turns the package cache off",
            Self::Unavailable => "the package cache cannot be opened",
            Self::InCheckout => "the package cache is untrusted: it is inside the repository",
            Self::WorldWritable => "the package cache is untrusted: every user can write to it",
            Self::NeedsSource => "this command has to ask the source, also for a cached package",
        })
    }
}

impl CacheLimitation {
    /// The error for a package that would have to be downloaded.
    pub(crate) fn offline_error(self) -> Diagnostic {
        let hint = match self {
            Self::Disabled => "remove `--offline` or `--no-cache`",
            Self::NeedsSource => "remove `--offline`",
            Self::Unavailable | Self::InCheckout | Self::WorldWritable => {
                "remove `--offline`, or set `PROVENDER_CACHE_DIR` to a private directory outside the repository and fill it online"
            }
        };

        let cause = ErrorKind::NotFound.error(self.to_string()).hint(hint);
        cause.context("`--offline` forbids downloading it")
    }

    /// Like [`Self::offline_error`], with a hint that says which modules an untrusted cache can
    /// supply.
    pub(crate) fn offline_module_error(self) -> Diagnostic {
        match self {
            Self::Disabled | Self::Unavailable | Self::NeedsSource => self.offline_error(),
            Self::InCheckout | Self::WorldWritable => self.offline_error().hint(
                "this cache serves only `install` and `exec`, with modules that it has and that the module lock verifies",
            ),
        }
    }
}
