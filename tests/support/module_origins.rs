//! One module of each kind that a mirror stores: a registry module, an archive and a git repository.

use std::fs;

use bytes::Bytes;
use serde_json::json;
use tempfile::TempDir;

use super::archive::{ArchiveEntry, zip};
use super::context::TestContext;
use super::module::call;
use super::registry::TestRegistry;
use super::reply::Reply;
use super::repository::create_tagged;

/// The path of the registry module's package on the registry.
pub const MODULE_PACKAGE: &str = "/v1/modules/acme/app/any/1.0.0/module.zip";

const ARCHIVE: &str = "/downloads/network.zip";

/// The modules. The repository is deleted on drop.
pub struct ModuleOrigins {
    repositories: TempDir,
    host_block: String,
    calls: String,
}

impl ModuleOrigins {
    /// Publishes the modules on `registry`, which stands for `host`.
    pub fn publish(registry: &TestRegistry, host: &str) -> Self {
        let versions = json!({ "modules": [{ "versions": [{ "version": "1.0.0" }] }] });
        let location = Reply::status(204).header("X-Terraform-Get", "./module.zip");
        registry.route("/v1/modules/acme/app/any/versions", Reply::json(&versions));
        registry.route("/v1/modules/acme/app/any/1.0.0/download", location);
        registry.route(MODULE_PACKAGE, Reply::body(module_package("# app\n")));
        registry.route(ARCHIVE, Reply::body(module_package("# network\n")));

        let host_block = format!(
            "host \"{host}\" {{\n  services = {{\n    \"modules.v1\" = \"{}\"\n    \"providers.v1\" = \"{}\"\n  }}\n}}\n",
            registry.url("/v1/modules/"),
            registry.url("/v1/providers/"),
        );

        let calls = [
            ("app", format!("{host}/acme/app/any")),
            ("network", registry.url(ARCHIVE)),
            ("vpc", "git::https://git.example.test/vpc?ref=v1".to_owned()),
        ]
        .map(|(name, source)| call(name, &source));

        Self { repositories: create_repository(), host_block, calls: calls.concat() }
    }

    /// Points the context to the registry and to the repository.
    pub fn configure(&self, cx: &mut TestContext) {
        cx.config(&self.host_block);

        let dir = self.repositories.path().display();
        let rule = format!("[url \"file://{dir}/\"]\n\tinsteadOf = https://git.example.test/\n");
        fs::write(cx.home().join(".gitconfig"), rule).expect("the home directory exists");
    }

    /// The text of a root module that calls all three modules.
    pub fn calls(&self) -> &str {
        &self.calls
    }
}

/// A module's archive with this `main.tf`.
pub fn module_package(main: &str) -> Bytes {
    zip(&[ArchiveEntry { name: "main.tf".to_owned(), mode: 0o644, content: main.into() }])
}

fn create_repository() -> TempDir {
    let repositories = TempDir::new().expect("a temporary directory can be made");
    create_tagged(&repositories.path().join("vpc"), &[("main.tf", "# vpc\n")]);
    repositories
}
