//! Errors of the search for root modules.

use std::path::PathBuf;

use crate::disk::DiskError;
use crate::failure::{Classification, Classify, ExitCode};

/// A directory that the tools would read but this program skips.
#[derive(Debug, thiserror::Error)]
pub enum SkippedDirectory {
    #[error("{}: {}", .0, .0.source)]
    Unreadable(DiskError),
    /// Configuration that is only reachable through a link. Nothing is written there (promise 2).
    #[error("the link `{link}` to configuration in `{}` is not followed; if that is a root module, use `--chdir {link}`", target.display())]
    Linked {
        /// The link's path below the top.
        link: String,
        target: PathBuf,
    },
}

#[derive(Debug, thiserror::Error)]
pub enum RootModulesError {
    #[error("there is no root module in or below `{}`", top.display())]
    None { top: PathBuf },
    /// A check would be incomplete.
    #[error("some configuration cannot be checked: {}", listed(skipped))]
    Skipped {
        /// At least one directory.
        skipped: Vec<SkippedDirectory>,
    },
    #[error("there are more than {limit} directories below `{}`", top.display())]
    TooMany { top: PathBuf, limit: usize },
    /// Deeper than any real repository.
    #[error("`{}` is more than {limit} levels deep", dir.display())]
    TooDeep { dir: PathBuf, limit: usize },
    #[error(transparent)]
    Unreadable(#[from] DiskError),
}

fn listed(skipped: &[SkippedDirectory]) -> String {
    let texts: Vec<String> = skipped.iter().map(ToString::to_string).collect();
    texts.join("; ")
}

impl Classify for RootModulesError {
    fn classify(&self) -> Classification {
        match self {
            Self::None { .. } => ExitCode::Local
                .hint("choose a directory that contains `*.tf` files or a lock file, at any depth, with `--chdir DIR`"),
            Self::TooMany { .. } | Self::TooDeep { .. } => ExitCode::Local
                .hint("choose a directory closer to the root modules with `--chdir DIR`"),
            Self::Unreadable(source) => source.classify(),
            Self::Skipped { .. } => {
                ExitCode::Local.hint("if it has no configuration of yours, skip it with `--exclude GLOB`")
            }
        }
    }
}
