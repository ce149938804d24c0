//! Builds git repositories.

use std::fs;
use std::path::{Path, PathBuf};

use super::context::write_with_parents;
use super::programs::git_command;

const SETTINGS: [&str; 4] = [
    "user.name=t",
    "user.email=t@example.test",
    "protocol.file.allow=always",
    "maintenance.auto=false",
];

/// Runs git without the settings of this machine, and returns its trimmed standard output.
#[track_caller]
pub fn git(dir: &Path, arguments: &[&str]) -> String {
    let mut git = git_command();
    git.env("GIT_CONFIG_NOSYSTEM", "1").env("GIT_CONFIG_GLOBAL", dir.join("no-settings"));
    git.env("GIT_TEST_FSYNC", "0").args(SETTINGS.iter().flat_map(|setting| ["-c", setting]));

    let output = git.args(arguments).current_dir(dir).output().expect("git is installed");
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// Makes `dir` a repository with the branch `main` and no commit.
pub fn git_init(dir: &Path) {
    fs::create_dir_all(dir).expect("the temporary directory can be filled");
    git(dir, &["init", "--quiet", "--initial-branch=main"]);
}

/// Commits everything in `dir`, even if nothing has changed.
pub fn commit_all(dir: &Path, message: &str) {
    git(dir, &["add", "."]);
    git(dir, &["commit", "--quiet", "--allow-empty", "-m", message]);
}

/// Makes `dir` a repository whose only commit has these files and the tag `v1`.
pub fn create_tagged(dir: &Path, files: &[(&str, &str)]) {
    git_init(dir);
    write_files(dir, files);
    commit_all(dir, "x");
    git(dir, &["tag", "v1"]);
}

/// A repository and its copy on the web server.
pub struct Repository {
    pub work: PathBuf,
    pub bare: PathBuf,
    /// The module source address of the repository, without a query.
    pub url: String,
}

impl Repository {
    /// Creates both with a branch `main` and no commit. `url` is the address of `bare`.
    pub fn create(work: PathBuf, bare: PathBuf, url: &str) -> Self {
        git_init(&work);
        git(&work, &["init", "--quiet", "--bare", "--initial-branch=main", path_text(&bare)]);
        Self { work, bare, url: format!("git::{url}") }
    }

    /// Commits the files, then tags and publishes the commit. Returns the commit id.
    pub fn commit<const N: usize>(&self, files: [(&str, &str); N], tag: &str) -> String {
        write_files(&self.work, &files);
        commit_all(&self.work, tag);
        git(&self.work, &["tag", "--force", tag]);
        self.publish();

        git(&self.work, &["rev-parse", "HEAD"])
    }

    /// Pushes to the web server's copy, and updates the index files of git's dumb HTTP protocol.
    pub fn publish(&self) {
        let bare = path_text(&self.bare);
        git(&self.work, &["push", "--quiet", "--force", "--all", bare]);
        git(&self.work, &["push", "--quiet", "--force", "--tags", bare]);
        git(&self.bare, &["update-server-info"]);
    }

    /// A source with a directory and a query.
    pub fn source(&self, dir_and_query: &str) -> String {
        format!("{}{dir_and_query}", self.url)
    }
}

fn write_files(dir: &Path, files: &[(&str, &str)]) {
    for (name, content) in files {
        write_with_parents(&dir.join(name), content.as_bytes());
    }
}

fn path_text(path: &Path) -> &str {
    path.to_str().expect("the temporary directory has a UTF-8 name")
}
