//! Errors of the search for root modules.

use std::path::PathBuf;

use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ExitCode, UserDisplay,
};
use provender_foundation::fs::DiskError;

/// A directory that the tools would read but this program skips.
#[derive(Debug, thiserror::Error)]
pub enum SkippedDirectory {
    #[error("{}: {}", .0, .0.source)]
    Unreadable(DiskError),
    /// Configuration that is only reachable through a link. Nothing is written there (promise 2).
    #[error("the link `{link}` to configuration in `{}` is not followed; if that is a root module, use `--chdir {link}`", target.user_display())]
    Linked {
        /// The link's path below the top.
        link: String,
        target: PathBuf,
    },
}

/// Why the search failed: it found nothing, cannot read the top directory, or exceeded a limit.
#[derive(Debug, thiserror::Error)]
pub enum RootModulesError {
    #[error("there is no root module in or below `{}`", top.user_display())]
    NotFound { top: PathBuf },
    #[error(transparent)]
    Other(#[from] Diagnostic),
}

impl Classify for RootModulesError {
    fn classify(&self) -> Classification {
        match self {
            Self::NotFound { .. } => ExitCode::Local
                .hint("choose a directory that contains `*.tf` files or a lock file, at any depth, with `--chdir DIR`"),
            Self::Other(error) => error.classify(),
        }
    }
}
