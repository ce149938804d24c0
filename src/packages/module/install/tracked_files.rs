//! Finds out whether installed files came with the checkout, which may be an untrusted pull
//! request.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use tokio::sync::Mutex;

use provender_foundation::fs;
use provender_protocols::git::GitClient;
use provender_settings::find_repository_root;

/// Whether git tracks a file, or a submodule that contains it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum GitTracking {
    Tracked,
    Untracked,
    /// The checkout has no repository, or git has failed.
    Unknown,
}

/// The tracked files and submodules of a work tree, relative to it. The paths are in lower case,
/// because a file system may ignore case where git does not.
type TrackedPaths = BTreeSet<PathBuf>;

/// Finds out which files git tracks. It runs git at most once for each work tree.
pub(crate) struct TrackedFiles<'g> {
    git: &'g GitClient,
    work_trees: Mutex<BTreeMap<PathBuf, Option<TrackedPaths>>>,
}

impl<'g> TrackedFiles<'g> {
    pub(crate) fn new(git: &'g GitClient) -> Self {
        Self { git, work_trees: Mutex::default() }
    }

    /// Whether git tracks any of the files or directories `names` in the installed `package`. The
    /// empty name is the package itself. `checkout` is the canonical top directory of the checkout.
    pub(crate) async fn find(
        &self,
        checkout: &Path,
        package: &Path,
        names: &[&str],
    ) -> GitTracking {
        let Some(Ok(modules_dir)) = package.parent().map(fs::canonicalize) else {
            return GitTracking::Unknown;
        };

        // The search starts above the package, since the tools leave a clone in it.
        let Some(work_tree) = find_repository_root(&modules_dir, None) else {
            let is_in_checkout = modules_dir.starts_with(checkout);
            return if is_in_checkout { GitTracking::Unknown } else { GitTracking::Untracked };
        };

        let mut work_trees = self.work_trees.lock().await;
        if !work_trees.contains_key(&work_tree) {
            let tracked = self.list(&work_tree).await;
            work_trees.insert(work_tree.clone(), tracked);
        }
        let Some(tracked) = &work_trees[&work_tree] else { return GitTracking::Unknown };

        let modules_dir = modules_dir.strip_prefix(&work_tree).unwrap_or(&modules_dir);
        let data_dir = to_lowercase(modules_dir.parent().unwrap_or(modules_dir));
        let package = modules_dir.join(package.file_name().unwrap_or_default());

        let mut paths = names.iter().map(|name| to_lowercase(&package.join(name)));
        let has_tracked = paths.any(|path| is_tracked(tracked, &data_dir, &path));
        if has_tracked { GitTracking::Tracked } else { GitTracking::Untracked }
    }

    async fn list(&self, work_tree: &Path) -> Option<TrackedPaths> {
        let files = Box::pin(self.git.tracked_files(work_tree)).await;
        let files =
            files.inspect_err(|error| tracing::info!("cannot list tracked files: {error}")).ok()?;
        Some(files.iter().map(|file| to_lowercase(file)).collect())
    }
}

/// Whether git is known to track `file`. `checkout` is the canonical top directory of the checkout.
pub async fn is_tracked_file(git: &GitClient, checkout: &Path, file: &Path) -> bool {
    TrackedFiles::new(git).find(checkout, file, &[""]).await == GitTracking::Tracked
}

/// Whether `path` is tracked, contains a tracked file, or is in a submodule. A submodule above
/// `data_dir` does not count, since it holds the root module itself.
fn is_tracked(tracked: &TrackedPaths, data_dir: &Path, path: &Path) -> bool {
    let next = tracked.range(path.to_owned()..).next();
    let mut parents = path.ancestors().take_while(|dir| dir.starts_with(data_dir));

    next.is_some_and(|file| file.starts_with(path)) || parents.any(|dir| tracked.contains(dir))
}

fn to_lowercase(path: &Path) -> PathBuf {
    PathBuf::from(path.to_string_lossy().to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn package_is_tracked_by_its_files_or_by_a_submodule_in_the_data_directory() {
        for (entry, expected) in [
            ("a/.terraform/modules/x/run.sh", true),
            ("a/.Terraform/modules/X/run.sh", true),
            ("a/.terraform/modules/x", true),
            ("a/.terraform/modules", true),
            ("a/.terraform", true),
            ("a", false),
            ("a/.terraform/modules/x.y/run.sh", false),
            ("a/.terraform/modules/modules.json", false),
            ("b/.terraform/modules/x/run.sh", false),
        ] {
            let tracked = BTreeSet::from([to_lowercase(Path::new(entry))]);
            let data_dir = Path::new("a/.terraform");
            let package = data_dir.join("modules/x/");

            assert_eq!(is_tracked(&tracked, data_dir, &package), expected, "{entry}");
        }
    }
}
