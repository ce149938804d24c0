//! Helpers for tests of git sources: mirrors, submodules, logins, and settings that run commands.

use std::fs;
use std::path::PathBuf;

use super::module_fixture::ModuleFixture;
use crate::support::repository::{Repository, git};
use crate::support::{Outcome, Reply};

/// The pointer that a repository stores in place of a git-lfs file.
pub(super) const LFS_POINTER: &str =
    "version https://git-lfs.github.com/spec/v1\noid sha256:1\nsize 8\n";

/// The file that a test's command creates to show that it ran.
pub(super) fn marker_file(fixture: &ModuleFixture) -> PathBuf {
    fixture.fixture.cx.path("ran")
}

pub(super) fn mirror(fixture: &ModuleFixture, arguments: &[&str]) -> Outcome {
    let base_arguments = ["mirror", "--root", "a", "--to", "mirror"];
    fixture.fixture.cx.run(base_arguments.iter().chain(arguments))
}

/// Adds an entry for a submodule to the index.
pub(super) fn add_submodule(repository: &Repository, path: &str, url: &str, commit: &str) {
    let names = format!("[submodule \"{path}\"]\n\tpath = {path}\n\turl = {url}\n");
    fs::write(repository.work.join(".gitmodules"), names).unwrap();

    let entry = format!("160000,{commit},{path}");
    let add = ["update-index", "--add", "--cacheinfo", &entry];
    git(&repository.work, &add);

    // Without the directory, the next commit would record the submodule as deleted.
    fs::create_dir_all(repository.work.join(path)).unwrap();
}

/// Makes the server require the password `hunter2`.
pub(super) fn require_password(fixture: &ModuleFixture) {
    fixture.server.intercept(|request| {
        // `ci:hunter2`
        let is_known = request.header("authorization") == Some("Basic Y2k6aHVudGVyMg==");
        let refusal = Reply::status(401).header("WWW-Authenticate", "Basic realm=\"x\"");
        (!is_known).then_some(refusal)
    });
}
