//! Finds the root modules below a directory.
//!
//! Terragrunt units, Terraform Stacks, and directories with a lock file, a `backend` or a `cloud`
//! block are *marked* as root modules. An unmarked directory is a root module if nothing outside it
//! calls it; calls from its own examples do not count. If any directory is marked, an unmarked one
//! also needs a `provider` block, a data directory, or a state or variables file of its own, or else
//! it is a library. The sources of units, the components of stacks and directories of snippets are
//! root modules only if they have a lock file. So are the templates of Terragrunt stacks, which must
//! also be readable in place. A directory whose files are all linked into others needs a lock file, a
//! state or a variables file.
//!
//! A hidden directory is a root module if git tracks its lock file, and is reported if git cannot
//! tell. A lock file that git ignores does not mark a module that a `module` block calls. For a
//! check, it marks nothing, and neither does a data directory.
//!
//! The tree may be untrusted. Attacks and their defences:
//! - *A link that leads out of the tree or in a cycle*: root modules behind links are ignored, and
//!   no directory is searched twice.
//! - *Configuration that escapes a check*, because it is behind a link or because two directories
//!   call each other: configuration that no root module reaches becomes a root module itself or is
//!   reported as skipped.
//! - *A tree so deep that paths or stacks overflow*: refused beyond `MAX_DEPTH` levels. The walk
//!   uses its own stack.
//! - *A tree so wide that the walk never ends*: refused beyond `MAX_DIRECTORIES` directories.
//! - *Hostile configuration*: read by `configuration::scan`, which has its own limits.

mod call_graph;
mod candidate;
mod classification;
mod entries;
mod error;
mod git_status;
mod roles;
mod search;
mod stacks;
#[cfg(test)]
mod tests;
mod walk;

pub use candidate::DiscoveredRootModule;
pub use classification::{ClassifiedDirectory, DirectoryRole};
pub use error::stale_stacks_error;
pub use git_status::GitStatus;
pub use search::{DiscoveredRootModules, RootModuleSearch};

use std::path::PathBuf;

use provender_foundation::diagnostic::{
    Classification, Classify, Diagnostic, ErrorKind, UserDisplay,
};

use crate::discovery::error::ungenerated_error;
use crate::discovery::walk::DiscoveryWalk;

/// The search fails after visiting more directories than this.
const MAX_DIRECTORIES: usize = 1 << 20;

/// Finds the root modules in and below `search.top`. Other worktrees and links to directories are
/// left out, and so are hidden directories (whose names begin with a dot) without a tracked lock
/// file. Configuration that is only reachable through a link and directories that cannot be read are
/// reported. Blocks the thread.
pub fn find_root_modules(
    search: &RootModuleSearch,
) -> Result<DiscoveredRootModules, RootModuleSearchError> {
    find_with_limit(search, MAX_DIRECTORIES)
}

fn find_with_limit(
    search: &RootModuleSearch,
    limit: usize,
) -> Result<DiscoveredRootModules, RootModuleSearchError> {
    let mut walk = DiscoveryWalk::new(search, limit);
    while let Some(queued) = walk.pop_dir() {
        walk.visit(queued)?;
    }

    let discovered = walk.finish();
    if discovered.roots.is_empty() {
        return Err(match ungenerated_error(&discovered.ungenerated) {
            Some(error) => {
                RootModuleSearchError::NotGenerated { error, rest: Box::new(discovered) }
            }
            None => RootModuleSearchError::NotFound {
                top: search.top.clone(),
                rest: Box::new(discovered),
            },
        });
    }

    Ok(discovered)
}

/// Why the search failed: it found nothing, cannot read the top directory, or exceeded a limit.
#[derive(Debug, thiserror::Error)]
pub enum RootModuleSearchError {
    #[error("there is no root module in or below `{}`", top.user_display())]
    NotFound {
        top: PathBuf,
        /// The other results of the search, such as libraries and skipped directories.
        rest: Box<DiscoveredRootModules>,
    },
    /// There is no root module until a Terragrunt stack is generated.
    #[error("{error}")]
    NotGenerated { error: Diagnostic, rest: Box<DiscoveredRootModules> },
    #[error(transparent)]
    Other(#[from] Diagnostic),
}

impl RootModuleSearchError {
    /// What the search has found, if it has only failed for lack of a root module.
    pub fn into_partial_result(self) -> Result<DiscoveredRootModules, Diagnostic> {
        match self {
            Self::NotFound { rest, .. } | Self::NotGenerated { rest, .. } => Ok(*rest),
            Self::Other(error) => Err(error),
        }
    }
}

impl Classify for RootModuleSearchError {
    fn classify(&self) -> Classification {
        match self {
            Self::NotFound { .. } => ErrorKind::Local
                .hint("choose a directory that contains `*.tf` files or a lock file, at any depth, with `--chdir DIR`"),
            Self::NotGenerated { error, .. } | Self::Other(error) => error.classify(),
        }
    }
}
