//! Which files of a checkout git ignores, and which it tracks.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_foundation::diagnostic::ErrorKind;
use provender_foundation::fs::to_slash_string;

use crate::git::client::GitClient;
use crate::git::command::GitInput;
use crate::git::error::GitError;
use crate::git::work_tree::WorkTree;

const GITIGNORE: &str = ".gitignore";

/// A file that `git add` skips. Both paths are absolute.
#[derive(Debug)]
pub struct IgnoredFile {
    pub path: PathBuf,
    /// The `.gitignore` in which an exception takes effect. It may not exist yet.
    pub gitignore: PathBuf,
    /// Whether its whole directory is ignored, so that no exception for the file takes effect.
    pub is_in_ignored_dir: bool,
}

impl GitClient {
    /// Finds the `files` that are ignored and not tracked.
    /// `files` are relative to the absolute path `work_tree`, and need not exist.
    ///
    /// Fails if git cannot read the checkout or, like `git check-ignore`, if no rule matches any
    /// file.
    pub async fn ignored_files(
        &self,
        work_tree: &Path,
        files: &[PathBuf],
    ) -> Result<Vec<IgnoredFile>, GitError> {
        let paths = files.iter().flat_map(|file| file.ancestors().take(2));
        let paths = paths.filter(|path| !path.as_os_str().is_empty());
        let input = GitInput::Text(paths.map(|path| pathspec(path) + "\0").collect());

        // With the index, git would compare each path with each tracked file.
        let arguments = ["check-ignore", "--no-index", "--stdin", "-z", "--verbose"];
        let checkout = WorkTree::new(self.create_empty_workspace().await?, work_tree)?;
        let output = checkout.git(work_tree, &arguments, input).await?;
        let mut sources = parse_matches(&String::from_utf8_lossy(&output));

        // No rule applies to a tracked file, or to a directory that has one.
        if !sources.is_empty() {
            for tracked in checkout.tracked_files(work_tree).await? {
                for path in tracked.path.ancestors() {
                    sources.remove(&pathspec(path));
                }
            }
        }

        let mut ignored = Vec::new();
        for file in files {
            if let Some(source) = sources.get(&pathspec(file)) {
                // Any `.gitignore` takes precedence over the rules outside the work tree.
                let source =
                    if source.is_relative() { source.as_path() } else { Path::new(GITIGNORE) };
                let gitignore = work_tree.join(source);
                let is_in_ignored_dir =
                    file.parent().is_some_and(|dir| sources.contains_key(&pathspec(dir)));
                let path = work_tree.join(file);
                ignored.push(IgnoredFile { path, gitignore, is_in_ignored_dir });
            }
        }

        Ok(ignored)
    }

    /// The tracked files and submodules of the checkout at the absolute path `work_tree`, relative
    /// to it.
    ///
    /// Fails if git cannot run, or cannot find or read the checkout's index.
    pub async fn tracked_files(&self, work_tree: &Path) -> Result<Vec<PathBuf>, GitError> {
        let checkout = WorkTree::new(self.create_empty_workspace().await?, work_tree)?;
        let files = checkout.tracked_files(work_tree).await?;

        // Git takes a missing index for an empty one. But a file `.git` may name a directory that is
        // not mounted in this container.
        if files.is_empty() && !work_tree.join(".git").is_dir() {
            return Err(ErrorKind::Local.error("the file `.git` leads to no index").into());
        }

        Ok(files.into_iter().map(|file| file.path).collect())
    }

    /// The absolute paths of the files called `name` that a sparse checkout leaves out of
    /// `work_tree`.
    ///
    /// Fails if git cannot run, or cannot read the checkout's index.
    pub async fn left_out_files(
        &self,
        work_tree: &Path,
        name: &str,
    ) -> Result<Vec<PathBuf>, GitError> {
        let checkout = WorkTree::new(self.create_empty_workspace().await?, work_tree)?;
        let files = checkout.list_index(work_tree, &[name, &format!("*/{name}")]).await?;

        let skipped = files.into_iter().filter(|file| file.is_skipped);
        Ok(skipped.map(|file| work_tree.join(file.path)).collect())
    }
}

/// Converts `path` to a git pathspec. The prefix `./` keeps git from reading a leading colon as
/// pathspec magic.
fn pathspec(path: &Path) -> String {
    format!("./{}", to_slash_string(path))
}

/// Maps each ignored pathspec to the ignore file whose rule matches it. Each record of `output` has
/// four fields that end with NUL: that file, the line, the pattern and the pathspec
/// (git-check-ignore(1)).
fn parse_matches(output: &str) -> BTreeMap<String, PathBuf> {
    let fields: Vec<&str> = output.split('\0').collect();

    let mut sources = BTreeMap::new();
    for record in fields.chunks(4) {
        if let &[source, _, pattern, path] = record
            && !pattern.starts_with('!')
        {
            sources.insert(path.to_owned(), PathBuf::from(source));
        }
    }
    sources
}
