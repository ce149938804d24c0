//! Asks git for the tracked files, the commit and the remote of the directory that is published.

use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::{
    Diagnostic, ErrorKind, ResultExt as _, UserDisplay as _, shell, with_causes,
};
use provender_foundation::fs::{DiskError, canonicalize};
use provender_packages::context::RunContext;
use provender_protocols::git::{GitClient, TrackedFile, WorkTree};
use provender_settings::{find_repository_root, home_dir};

use crate::catalog::ReleaseSource;
use crate::publish::id::invalid;

/// The repository that contains the published directory.
pub(super) struct PublishedRepository {
    git: GitClient,
    root: PathBuf,
}

/// The files of a directory that git knows, relative to it.
#[derive(Default)]
pub(super) struct GitIndexFiles {
    pub(super) files: Vec<PathBuf>,
    /// The tracked files that `.terraformignore` leaves out.
    pub(super) ignored: Vec<PathBuf>,
    /// The tracked files that were changed, or removed from git, since the commit.
    pub(super) changed: Vec<PathBuf>,
    /// The files that git neither tracks nor ignores.
    pub(super) untracked: Vec<PathBuf>,
}

impl PublishedRepository {
    /// Finds the git repository that contains `dir`; `None` if the canonical path `dir` is outside
    /// a repository.
    pub(super) fn find(context: &RunContext<'_>, dir: &Path) -> Option<Self> {
        let root = find_repository_root(dir, home_dir(context.environment).as_deref())?;
        Some(Self { git: context.local_git(), root })
    }

    /// Lists the files below `dir`, also those of git submodules, unless `is_ignored` accepts them.
    /// It gets a relative path, and whether that is a directory.
    ///
    /// Fails if the checkout lacks a file's real content.
    pub(super) async fn tracked_files(
        &self,
        dir: &Path,
        is_ignored: &dyn Fn(&Path, bool) -> bool,
    ) -> Result<GitIndexFiles, Diagnostic> {
        let mut tracked = GitIndexFiles::default();
        let mut pending = vec![(self.root.clone(), PathBuf::new())];

        while let Some((root, prefix)) = pending.pop() {
            let work_tree = self.open(&root).await?;
            let listed = dir.join(&prefix);

            let files = work_tree.tracked_files(&listed).await;
            for file in files.context("cannot list the files that git tracks")? {
                let relative = prefix.join(&file.path);
                let path = dir.join(&relative);
                let is_submodule = path.is_dir() && !path.is_symlink();
                if is_ignored(&relative, is_submodule) {
                    tracked.ignored.push(relative);
                    continue;
                }

                if is_submodule {
                    require_submodule(&path)?;
                    pending.push((path, relative.clone()));
                } else {
                    require_content(&file, &path)?;
                }
                tracked.files.push(relative);
            }

            let untracked = work_tree.untracked_files(&listed, &[]).await;
            let untracked = untracked.context("cannot list the files that git does not track")?;
            tracked.untracked.extend(untracked.iter().map(|path| prefix.join(path)));

            let changed = changed_files(&work_tree, &listed).await;
            let changed = changed.iter().filter_map(|path| path.strip_prefix(dir).ok());
            tracked.changed.extend(changed.filter(|path| !is_ignored(path, false)).map(Into::into));
        }

        Ok(tracked)
    }

    /// The repository and the commit, as far as git can tell. `has_changes` says whether the
    /// package has uncommitted changes; with `None`, the whole repository is checked.
    pub(super) async fn source(&self, has_changes: Option<bool>) -> ReleaseSource {
        self.read_source(has_changes).await.unwrap_or_else(|error| {
            tracing::warn!("cannot record the commit: {}", with_causes(&error));
            ReleaseSource::default()
        })
    }

    async fn read_source(&self, has_changes: Option<bool>) -> Result<ReleaseSource, Diagnostic> {
        let work_tree = self.open(&self.root).await?;
        let origin = work_tree.origin().await?;
        let has_changes = match has_changes {
            Some(has_changes) => has_changes,
            None => !changed_files(&work_tree, &self.root).await.is_empty(),
        };

        Ok(ReleaseSource {
            repository: origin.and_then(|url| ReleaseSource::repository_name(url.expose())),
            commit: work_tree.commit().await?,
            has_changes,
            moved_from: None,
        })
    }

    async fn open(&self, root: &Path) -> Result<WorkTree, Diagnostic> {
        let work_tree = self.git.open_work_tree(root).await;
        work_tree.with_context(|| format!("cannot read the repository `{}`", root.user_display()))
    }
}

/// Lists the files below `dir` with uncommitted changes. Only warns if git fails, so that a
/// repository with missing objects can still be published.
async fn changed_files(work_tree: &WorkTree, dir: &Path) -> Vec<PathBuf> {
    work_tree.changed_files(dir).await.unwrap_or_else(|error| {
        tracing::warn!("cannot look for uncommitted changes: {error}");
        Vec::new()
    })
}

fn require_submodule(path: &Path) -> Result<(), Diagnostic> {
    if path.join(".git").exists() {
        return Ok(());
    }

    Err(ErrorKind::Local
        .error(format!("the git submodule `{}` is not checked out", path.user_display()))
        .hint("run `git submodule update --init`, or name it at the end of `.terraformignore`"))
}

/// Fails if a file is missing, or the way in which git has checked it out would change the package.
fn require_content(file: &TrackedFile, path: &Path) -> Result<(), Diagnostic> {
    let name = path.user_display();

    let is_missing = path.symlink_metadata().is_err();
    if is_missing && file.is_skipped {
        return Err(invalid(format!("a sparse checkout has left out `{name}`"))
            .hint("run `git sparse-checkout disable`, or add the file to `.terraformignore`"));
    }
    if is_missing {
        // The file's own directory may be missing, too.
        let dir = path.ancestors().find(|dir| dir.is_dir()).unwrap_or(path);
        let restore = shell::literal("git -C")
            .value(dir.display())
            .literal("restore --")
            .value(path.display());
        return Err(invalid(format!("git tracks `{name}`, but it is missing"))
            .hint(format!("to publish it, run {restore}"))
            .hint("to leave it out, remove it with `git rm`, or name it in `.terraformignore`"));
    }
    if file.is_symlink && path.is_file() && !path.is_symlink() {
        return Err(invalid(format!("git has written the symlink `{name}` as a text file"))
            .hint("clone the repository with `-c core.symlinks=true`"));
    }

    Ok(())
}

/// Fails if a component of `path` is a symlink that is in a repository and leads out of it.
pub(super) fn check_links(context: &RunContext<'_>, path: &Path) -> Result<(), Diagnostic> {
    let home = home_dir(context.environment);
    let mut parent = PathBuf::from(".");

    for component in path.components() {
        let current = parent.join(component);

        if current.is_symlink()
            && let Some(repository) = find_repository_root(&parent, home.as_deref())
        {
            let target = canonicalize(&current).map_err(DiskError::wrap("read", &current))?;
            if !target.starts_with(repository) {
                let link = current.user_display();
                return Err(invalid(format!("the symlink `{link}` leads out of its repository"))
                    .hint(format!("if you mean `{}`, use that path", target.user_display())));
            }
        }

        parent = current;
    }

    Ok(())
}
