//! Which files of a checkout git ignores, and which it tracks.
//!
//! The settings of the checkout's repository can be commands (promise 1). Git therefore works in an
//! empty private repository, and reads only the checkout's index and ignore rules.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use provender_foundation::fs;
use provender_foundation::fs::{DiskError, RootedPath, to_slash_string};

use crate::git::client::GitClient;
use crate::git::command::{CommandKind, GitInput};
use crate::git::error::GitError;
use crate::git::git_dir::is_file;
use crate::git::local_repository::{read_path_file, write_view_config};

const GITIGNORE: &str = ".gitignore";
const EXCLUDE_FILE: &str = "info/exclude";
const MAX_EXCLUDE_BYTES: u64 = 1 << 20;

/// A file that `git add` skips. Both paths are absolute.
#[derive(Debug)]
pub struct IgnoredFile {
    pub path: PathBuf,
    /// The `.gitignore` in which an exception takes effect. It may not exist yet.
    pub gitignore: PathBuf,
}

impl GitClient {
    /// Finds the `files` that are ignored and not tracked, unless their whole directory is ignored.
    /// `files` are relative to the absolute path `work_tree`, and need not exist.
    ///
    /// Like `git check-ignore`, fails if no rule matches any of them.
    pub async fn ignored_files(
        &self,
        work_tree: &Path,
        files: &[PathBuf],
    ) -> Result<Vec<IgnoredFile>, GitError> {
        let paths = files.iter().flat_map(|file| file.ancestors().take(2));
        let paths = paths.filter(|path| !path.as_os_str().is_empty());
        let input = GitInput::from_text(paths.map(|path| pathspec(path) + "\0").collect());

        let arguments = ["check-ignore", "--stdin", "-z", "--verbose"];
        let output = self.read_checkout(work_tree, work_tree, &arguments, input).await?;
        let sources = parse_matches(&String::from_utf8_lossy(&output));

        let mut ignored = Vec::new();
        for file in files {
            if let Some(source) = sources.get(&pathspec(file))
                && file.parent().is_none_or(|dir| !sources.contains_key(&pathspec(dir)))
            {
                // Any `.gitignore` takes precedence over the rules outside the work tree.
                let source =
                    if source.is_relative() { source.as_path() } else { Path::new(GITIGNORE) };
                let gitignore = work_tree.join(source);
                ignored.push(IgnoredFile { path: work_tree.join(file), gitignore });
            }
        }

        Ok(ignored)
    }

    /// The tracked files and submodules below `dir`, relative to it. Both arguments are absolute.
    pub async fn tracked_files(
        &self,
        work_tree: &Path,
        dir: &Path,
    ) -> Result<Vec<PathBuf>, GitError> {
        let output =
            self.read_checkout(work_tree, dir, &["ls-files", "-z"], GitInput::Nothing).await?;

        // Git lists `./` if `dir` itself is a submodule that is not checked out.
        let names = String::from_utf8_lossy(&output);
        Ok(names.split_terminator('\0').filter(|name| *name != "./").map(PathBuf::from).collect())
    }

    /// Runs git in `dir`, with the index of the checkout in `work_tree`.
    async fn read_checkout(
        &self,
        work_tree: &Path,
        dir: &Path,
        arguments: &[&str],
        input: GitInput,
    ) -> Result<Vec<u8>, GitError> {
        let git_dir = work_tree.join(".git");
        let git_dir = read_path_file(&git_dir, "gitdir: ").unwrap_or(git_dir);
        let workspace = self.create_empty_workspace().await?;
        create_empty_view(&git_dir, &workspace.git_dir())?;

        let mut command = workspace.command(arguments);
        command.current_dir(dir);
        command.env("GIT_WORK_TREE", work_tree).env("GIT_INDEX_FILE", git_dir.join("index"));
        workspace.capture_output(&mut command, CommandKind::Local, input).await
    }
}

/// Creates a repository without objects that has the ignore rules of `git_dir`.
fn create_empty_view(git_dir: &Path, view: &RootedPath) -> Result<(), DiskError> {
    for dir in ["objects", "refs", "info"] {
        fs::create_dir_all(&view.join(dir))?;
    }
    fs::write_atomically(&view.join("HEAD"), b"ref: refs/heads/main\n")?;

    let common_dir = read_path_file(&git_dir.join("commondir"), "");
    let common_dir = common_dir.as_deref().unwrap_or(git_dir);
    let exclude = common_dir.join(EXCLUDE_FILE);
    if is_file(&exclude) {
        let rules = fs::read_capped(&exclude, MAX_EXCLUDE_BYTES)?;
        fs::write_atomically(&view.join(EXCLUDE_FILE), &rules)?;
    }

    write_view_config(common_dir, view)
}

/// With `./`, a name that starts with a colon has no special meaning.
fn pathspec(path: &Path) -> String {
    format!("./{}", to_slash_string(path))
}

/// The file with the deciding rule, by ignored pathspec. Each record of `output` has four fields
/// that end with NUL: that file, the line, the pattern and the pathspec (git-check-ignore(1)).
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
