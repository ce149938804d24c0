//! The fixture of module tests: git repositories and archives on a static web server.

use std::fs;
use std::path::{Path, PathBuf};

use super::fixture::Fixture;
use crate::support::archive::ArchiveEntry;
use crate::support::server::Transport;
use crate::support::{Outcome, ProviderSpec, TestServer};

/// A [`Fixture`], and a web server with repositories.
pub(super) struct ModuleFixture {
    pub(super) fixture: Fixture,
    pub(super) server: TestServer,
    /// The directory that the server serves.
    root: PathBuf,
}

impl ModuleFixture {
    pub(super) fn new() -> Self {
        Self::with_transport(Transport::Plain)
    }

    pub(super) fn with_transport(transport: Transport) -> Self {
        let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
        let root = fixture.cx.path("web");
        fs::create_dir_all(&root).unwrap();

        let builder = TestServer::builder().transport(transport);
        let server = builder.directory(&root).start();
        Self { fixture, server, root }
    }

    /// A repository with a branch `main` and no commit.
    pub(super) fn repository(&self, name: &str) -> Repository {
        let work = self.fixture.cx.path(&format!("work-{name}"));
        fs::create_dir_all(&work).unwrap();
        git(&work, &["init", "--quiet", "--initial-branch=main"]);

        let bare = self.root.join(format!("{name}.git"));
        let init = ["init", "--quiet", "--bare", "--initial-branch=main"];
        git(&work, &[&init[..], &[text(&bare)]].concat());

        let url = format!("git::{}/{name}.git", self.server.base_url());
        Repository { work, bare, url }
    }

    /// Installs the modules of the root module in `dir`, with further arguments.
    pub(super) fn install<const N: usize>(&self, dir: &str, arguments: [&str; N]) -> Outcome {
        let base_arguments = ["install", "--modules-only", "-C", dir];
        self.fixture.cx.run(base_arguments.into_iter().chain(arguments))
    }

    /// Writes a root module from pairs of call name and source.
    pub(super) fn root<const N: usize>(&self, dir: &str, calls: [(&str, &str); N]) {
        let calls = calls.map(|(name, source)| call(name, source));
        self.fixture.cx.write(&format!("{dir}/main.tf"), calls.concat());
    }

    /// A file of an installed module.
    pub(super) fn installed(&self, dir: &str, path: &str) -> PathBuf {
        let modules = self.fixture.cx.work_dir().join(dir).join(".terraform/modules");
        modules.join(path)
    }

    /// The content of a file of an installed module.
    pub(super) fn content(&self, dir: &str, path: &str) -> String {
        fs::read_to_string(self.installed(dir, path)).unwrap_or_else(|error| format!("{error}"))
    }

    /// Returns the web server's request log, and clears it.
    pub(super) fn requests(&self) -> Vec<String> {
        let lines = self.server.request_lines();
        self.server.clear_requests();
        lines
    }

    /// Whether any file of the package cache has this text.
    pub(super) fn cache_contains(&self, text: &str) -> bool {
        contains(&self.fixture.cx.cache(), text)
    }
}

/// A repository and its copy on the web server.
pub(super) struct Repository {
    pub(super) work: PathBuf,
    pub(super) bare: PathBuf,
    /// The module source address of the repository, without a query.
    pub(super) url: String,
}

impl Repository {
    /// Commits the files, then tags and publishes the commit. Returns the commit id.
    pub(super) fn commit<const N: usize>(&self, files: [(&str, &str); N], tag: &str) -> String {
        for (name, content) in files {
            let path = self.work.join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        }

        git(&self.work, &["add", "."]);
        git(&self.work, &["commit", "--quiet", "-m", tag]);
        git(&self.work, &["tag", "--force", tag]);
        self.publish();

        git(&self.work, &["rev-parse", "HEAD"])
    }

    /// Pushes to the web server's copy, and updates the index files of git's dumb HTTP protocol.
    pub(super) fn publish(&self) {
        let bare = text(&self.bare);
        git(&self.work, &["push", "--quiet", "--force", "--all", bare]);
        git(&self.work, &["push", "--quiet", "--force", "--tags", bare]);
        git(&self.bare, &["update-server-info"]);
    }

    /// A source with a directory and a query.
    pub(super) fn source(&self, dir_and_query: &str) -> String {
        format!("{}{dir_and_query}", self.url)
    }
}

/// Runs git, and returns its trimmed standard output.
#[track_caller]
pub(super) fn git(dir: &Path, arguments: &[&str]) -> String {
    let base_arguments = [
        "-c",
        "user.name=t",
        "-c",
        "user.email=t@example.test",
        "-c",
        "protocol.file.allow=always",
    ];
    let command = crate::support::programs::git()
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .args(base_arguments)
        .args(arguments)
        .current_dir(dir)
        .output();

    let output = command.unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{arguments:?}: {stderr}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

fn contains(dir: &Path, text: &str) -> bool {
    let Ok(entries) = fs::read_dir(dir) else {
        return false;
    };

    let mut entries = entries.map(|entry| entry.unwrap().path());
    entries.any(|path| {
        if path.is_dir() {
            return contains(&path, text);
        }
        let bytes = fs::read(&path).unwrap_or_default();
        bytes.windows(text.len()).any(|part| part == text.as_bytes())
    })
}

/// A file of an archive.
pub(super) fn file(name: &str, content: &str) -> ArchiveEntry {
    ArchiveEntry { name: name.to_owned(), mode: 0o644, content: content.as_bytes().to_vec() }
}

/// A module call.
pub(super) fn call(name: &str, source: &str) -> String {
    format!("module \"{name}\" {{\n  source = \"{source}\"\n}}\n")
}
