//! The origin of a module that outputs one mark from its configuration and one from a data file.

use std::fs;

use provender_test_support::archive::{ArchiveEntry, zip};
use provender_test_support::module::{call, versioned_call};
use provender_test_support::repository::{self, git};
use provender_test_support::{Reply, TestServer};
use serde_json::json;
use tempfile::TempDir;

use super::cell::{ReleaseChange, Source};

pub(super) const DATA_FILE: &str = "policy.txt";

const GIT_URL: &str = "https://git.example.test/catalog.git";
const REGISTRY_PATH: &str = "/v1/modules/acme/app/any";

/// The marks of one release.
#[derive(Clone, Copy, Debug)]
pub(super) struct Marks {
    pub(super) configuration: &'static str,
    pub(super) data: &'static str,
}

impl Marks {
    /// Both releases have files of the same size, so that a size reveals nothing.
    pub(super) const FIRST: Self = Self { configuration: "one", data: "one" };

    /// The package, which has the module at its top and again in `app`.
    fn files(self) -> Vec<ArchiveEntry> {
        let main = format!(
            "output \"marks\" {{\n  value = \"{} ${{file(\"${{path.module}}/{DATA_FILE}\")}} ${{abspath(path.module)}}\"\n}}\n",
            self.configuration
        );

        let mut files = Vec::new();
        for dir in ["", "app/"] {
            for (name, text) in [("main.tf", main.as_str()), (DATA_FILE, self.data)] {
                let name = format!("{dir}{name}");
                files.push(ArchiveEntry { name, mode: 0o644, content: text.into() });
            }
        }
        files
    }
}

/// A git repository, a registry or a web server, depending on the source.
pub(super) struct Upstream {
    source: Source,
    server: TestServer,
    repository: TempDir,
    /// The newest release is version `1.MINOR.0`.
    minor: u8,
    /// The marks of the newest release.
    pub(super) newest: Marks,
}

impl Upstream {
    /// An upstream with the first release.
    pub(super) fn new(source: Source) -> Self {
        let server = TestServer::empty();
        let services = json!({ "modules.v1": "/v1/modules/" });
        server.route("/.well-known/terraform.json", Reply::json(&services));

        let repository = TempDir::new().unwrap();
        let upstream = Self { source, server, repository, minor: 0, newest: Marks::FIRST };
        upstream.publish(&["1.0.0"]);
        upstream
    }

    /// Publishes the second release beside the first.
    pub(super) fn release(&mut self, change: ReleaseChange) {
        self.edit(change);
        self.publish(&["1.1.0"]);
    }

    /// Publishes the second release, and also puts it in the place of the first.
    pub(super) fn replace(&mut self, change: ReleaseChange) {
        self.edit(change);
        self.publish(&["1.0.0", "1.1.0"]);
    }

    fn edit(&mut self, change: ReleaseChange) {
        self.minor = 1;
        self.newest.data = "two";
        if change == ReleaseChange::Both {
            self.newest.configuration = "two";
        }
    }

    fn publish(&self, versions: &[&str]) {
        match self.source {
            Source::Tag | Source::Branch | Source::Commit => self.commit(versions),
            Source::Registry | Source::Archive => self.serve(versions),
        }
    }

    fn commit(&self, versions: &[&str]) {
        let dir = self.repository.path();
        if self.minor == 0 {
            git(dir, &["init", "--quiet", "--template=", "--initial-branch=main"]);
            fs::create_dir(dir.join("app")).unwrap();
        }

        for file in self.newest.files() {
            fs::write(dir.join(file.name), file.content).unwrap();
        }
        repository::commit_all(dir, "release");

        for version in versions {
            git(dir, &["tag", "--force", &format!("v{version}")]);
        }
    }

    fn serve(&self, versions: &[&str]) {
        let package = Reply::body(zip(&self.newest.files()));
        for version in versions {
            let path = format!("/{version}.zip");
            let location = Reply::status(204).header("X-Terraform-Get", &self.server.url(&path));
            self.server.route(&format!("{REGISTRY_PATH}/{version}/download"), location);
            self.server.route(&path, package.clone());
            self.server.route(&format!("/archive.zip?sha=v{version}"), package.clone());
        }

        let listed: Vec<_> =
            (0..=self.minor).map(|minor| json!({ "version": format!("1.{minor}.0") })).collect();
        let list = json!({ "modules": [{ "versions": listed }] });
        self.server.route(&format!("{REGISTRY_PATH}/versions"), Reply::json(&list));
    }

    /// The git configuration that leads to the repository.
    pub(super) fn git_config(&self) -> String {
        format!("[url \"file://{}\"]\n\tinsteadOf = {GIT_URL}\n", self.repository.path().display())
    }

    /// A `module` block that selects the newest release.
    pub(super) fn call(&self, name: &str, subdir: &str) -> String {
        if self.source == Source::Registry {
            versioned_call(name, &self.registry_address(subdir), "~> 1.0")
        } else {
            call(name, &self.url(subdir))
        }
    }

    /// The URL of the newest release. Only Terragrunt understands that of a registry.
    pub(super) fn url(&self, subdir: &str) -> String {
        let version = format!("1.{}.0", self.minor);
        let git_url = |reference: &str| format!("git::{GIT_URL}{subdir}?ref={reference}");

        match self.source {
            Source::Tag => git_url(&format!("v{version}")),
            Source::Branch => git_url("main"),
            Source::Commit => git_url(&git(self.repository.path(), &["rev-parse", "HEAD"])),
            Source::Registry => {
                format!("tfr://{}?version={version}", self.registry_address(subdir))
            }
            Source::Archive => self.server.url(&format!("/archive.zip{subdir}?sha=v{version}")),
        }
    }

    fn registry_address(&self, subdir: &str) -> String {
        format!("127.0.0.1:{}/acme/app/any{subdir}", self.server.port())
    }
}
