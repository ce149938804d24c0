//! The fixture of module tests: git repositories and archives on a static web server.

use std::fs;
use std::path::{Path, PathBuf};

use super::fixture::Fixture;
use crate::support::archive::ArchiveEntry;
use crate::support::module::call;
use crate::support::repository::Repository;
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
        Self::with_fixture(fixture, transport)
    }

    /// Has several versions of `acme/net`.
    pub(super) fn standard() -> Self {
        Self::with_fixture(Fixture::standard(), Transport::Plain)
    }

    fn with_fixture(fixture: Fixture, transport: Transport) -> Self {
        let root = fixture.cx.path("web");
        fs::create_dir_all(&root).unwrap();

        let builder = TestServer::builder().transport(transport);
        let server = builder.directory(&root).start();
        Self { fixture, server, root }
    }

    /// A repository with a branch `main` and no commit.
    pub(super) fn repository(&self, name: &str) -> Repository {
        let work = self.fixture.cx.path(&format!("work-{name}"));
        let bare = self.root.join(format!("{name}.git"));
        Repository::create(work, bare, &format!("{}/{name}.git", self.server.base_url()))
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
