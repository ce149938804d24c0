//! Builds git repositories.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use super::context::write_with_parents;
use super::programs::git_command;
use crate::{Reply, Request};

const SETTINGS: [&str; 4] = [
    "user.name=t",
    "user.email=t@example.test",
    "protocol.file.allow=always",
    "maintenance.auto=false",
];

/// Runs git without the settings of this machine, and returns its trimmed standard output.
#[track_caller]
pub fn git(dir: &Path, arguments: &[&str]) -> String {
    git_with_input(dir, arguments, "")
}

/// Like [`git`], for a command that may fail, such as a merge. Returns whether it has succeeded.
pub fn try_git(dir: &Path, arguments: &[&str]) -> bool {
    run_with_input(isolated_git(dir).args(arguments), b"").status.success()
}

/// Like [`git`], with text on its standard input.
#[track_caller]
pub fn git_with_input(dir: &Path, arguments: &[&str], input: &str) -> String {
    let output = run_with_input(isolated_git(dir).args(arguments), input.as_bytes());
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// Responds to a request of git's smart HTTP protocol for a repository below `root`.
pub fn smart_http_reply(root: &Path, request: &Request) -> Reply {
    let mut git = isolated_git(root);
    git.args(["-c", "uploadpack.allowFilter=true", "http-backend"]);
    git.env("GIT_PROJECT_ROOT", root).env("GIT_HTTP_EXPORT_ALL", "1");
    git.env("REQUEST_METHOD", &request.method).env("PATH_INFO", request.path());
    git.env("QUERY_STRING", request.target.split_once('?').map_or("", |(_, query)| query));
    for (variable, header) in [
        ("CONTENT_TYPE", "content-type"),
        ("HTTP_CONTENT_ENCODING", "content-encoding"),
        ("GIT_PROTOCOL", "git-protocol"),
    ] {
        git.env(variable, request.header(header).unwrap_or_default());
    }

    let output = run_with_input(&mut git, &request.body).stdout;
    let end = output.windows(4).position(|part| part == b"\r\n\r\n").expect("there are headers");
    let headers = String::from_utf8_lossy(&output[..end]);
    match headers.lines().find_map(|line| line.strip_prefix("Content-Type: ")) {
        Some(content_type) => Reply::file(content_type, output[end + 4..].to_vec()),
        None => Reply::status(404),
    }
}

fn isolated_git(dir: &Path) -> Command {
    let mut git = git_command();
    git.env("GIT_CONFIG_NOSYSTEM", "1").env("GIT_CONFIG_GLOBAL", dir.join("no-settings"));
    git.env("GIT_TEST_FSYNC", "0").args(SETTINGS.iter().flat_map(|setting| ["-c", setting]));
    git.current_dir(dir);
    git
}

fn run_with_input(git: &mut Command, input: &[u8]) -> Output {
    git.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = git.spawn().expect("git is installed");

    // Git may exit without reading everything. Its exit code then tells what has happened.
    let _ = child.stdin.take().expect("it is piped").write_all(input);
    child.wait_with_output().expect("git has started")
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
        git(&self.work, &["push", "--quiet", "--force", "--tags", bare, "refs/heads/*"]);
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
