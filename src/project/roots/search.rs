//! Finds the root modules that a command with `--recursive` works on.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio::runtime::Handle;
use tokio::task::block_in_place;

use provender_configuration::{
    DiscoveredRootModules, GitStatus, RootModuleSearch, RootModuleSearchError, data_dir,
    find_root_modules,
};
use provender_foundation::address::DirPattern;
use provender_foundation::task::run_blocking;
use provender_packages::context::RunContext;
use provender_protocols::git::{GitClient, GitError};

pub(crate) async fn run_search(
    search: RootModuleSearch,
) -> Result<DiscoveredRootModules, RootModuleSearchError> {
    run_blocking(move || find_root_modules(&search)).await
}

/// A search for the root modules in `search_dir` and below, except in `excluded` directories.
pub fn new_search(
    context: &RunContext<'_>,
    search_dir: &Path,
    excluded: &[DirPattern],
) -> RootModuleSearch {
    RootModuleSearch {
        top: search_dir.to_owned(),
        tool: context.settings.default_tool.clone(),
        data_dir: data_dir(context.environment),
        excluded: excluded.to_vec(),
        environment: context.environment.clone(),
        unit_environment: context.settings.unit_environment.clone(),
        project_files: context.settings.project_files.clone(),
        git: Arc::new(BlockingGit { git: context.local_git(), runtime: Handle::current() }),
        is_like_fresh_clone: false,
    }
}

/// Runs git for the search, which is not asynchronous.
#[derive(Debug)]
struct BlockingGit {
    git: GitClient,
    runtime: Handle,
}

impl BlockingGit {
    /// The files that `listing` returns; `None` if git fails.
    fn wait_for<T>(&self, listing: impl Future<Output = Result<T, GitError>>) -> Option<T> {
        let files = block_in_place(|| self.runtime.block_on(Box::pin(listing)));
        files.inspect_err(|error| tracing::debug!("the search cannot ask git: {error}")).ok()
    }
}

impl GitStatus for BlockingGit {
    fn tracked_files(&self, work_tree: &Path) -> Option<Vec<PathBuf>> {
        self.wait_for(self.git.tracked_files(work_tree))
    }

    fn ignored_files(&self, work_tree: &Path, files: &[PathBuf]) -> Vec<PathBuf> {
        let ignored = self.wait_for(self.git.ignored_files(work_tree, files)).unwrap_or_default();
        let paths = ignored.iter().filter_map(|file| file.path.strip_prefix(work_tree).ok());
        paths.map(Path::to_owned).collect()
    }
}
