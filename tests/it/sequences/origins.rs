//! The published packages: two providers and a module on a registry, and a module in git.

use std::collections::BTreeMap;
use std::fs;

use provender_foundation::address::Platform;
use provender_test_support::archive::{ArchiveEntry, zip};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::repository::git;
use provender_test_support::terraform::RealTool;
use provender_test_support::{Dialect, ProviderSpec, Reply, TestRegistry};
use serde_json::json;
use tempfile::TempDir;

use super::configuration::providers_block;
use super::plugin::PluginServer;
use super::step::{Constraint, Package};

pub(super) const VPC_GIT_URL: &str = "https://git.example.test/vpc";
pub(super) const TAGS: [&str; 2] = ["v1.0.0", "v1.1.0"];

/// A platform that no test runs on.
pub(super) const FOREIGN_PLATFORM: &str = "solaris_amd64";

/// The releases of each package, in the order of publication.
const VERSIONS: [&str; 5] = ["1.0.0", "1.1.0", "2.0.0", "1.2.0", "2.1.0"];
const INITIAL_RELEASES: usize = 2;

/// Writes into `path.module` on every `apply`.
const REGISTRY_MODULE: &str = r#"
variable "file" {}
variable "line" {}

resource "terraform_data" "build" {
  triggers_replace = uuid()

  provisioner "local-exec" {
    command = "echo ${var.line} >>${path.module}/${var.file}"
  }
}
"#;

/// This platform and the foreign one.
pub(super) fn release_platforms() -> [String; 2] {
    [Platform::current().to_string(), FOREIGN_PLATFORM.to_owned()]
}

/// The files of a release of the registry module, by name.
pub(super) fn module_release_files(version: &str) -> BTreeMap<String, String> {
    // From 2.0.0 on, the module also constrains the version of a provider.
    let providers = if Constraint::FirstMajor.allows(version) {
        String::new()
    } else {
        providers_block(&[("net", Constraint::NotOldest)])
    };

    BTreeMap::from([
        ("main.tf".to_owned(), REGISTRY_MODULE.to_owned()),
        ("versions.tf".to_owned(), providers),
        // This file is left over if another release is restored over this one.
        (format!("release-{version}.tf"), String::new()),
        ("shipped.txt".to_owned(), format!("{version}\n")),
    ])
}

/// The git module, which requires the provider `dns`. It never changes, so sequences share it.
pub(super) struct GitRepository(TempDir);

impl GitRepository {
    pub(super) fn create() -> Self {
        let dir = TempDir::new().unwrap();
        let git = |arguments: &[&str]| git(dir.path(), arguments);

        git(&["init", "--quiet", "--initial-branch=main"]);
        for (tag, constraint) in TAGS.into_iter().zip([Constraint::FirstMajor, Constraint::Any]) {
            let main = providers_block(&[("dns", constraint)]);
            fs::write(dir.path().join("main.tf"), main).unwrap();
            git(&["add", "."]);
            git(&["commit", "--quiet", "-m", tag]);
            git(&["tag", tag]);
        }

        Self(dir)
    }

    /// Settings with which git finds the repository at [`VPC_GIT_URL`].
    pub(super) fn git_config(&self) -> String {
        format!("[url \"file://{}\"]\n\tinsteadOf = {VPC_GIT_URL}\n", self.0.path().display())
    }
}

/// The registry of one sequence.
pub(super) struct Registry {
    pub(super) server: TestRegistry,
    plugins: PluginServer,
    release_counts: BTreeMap<Package, usize>,
}

impl Registry {
    pub(super) fn start(tool: &RealTool) -> Self {
        let dialect = if tool.name == "tofu" { Dialect::OpenTofu } else { Dialect::Terraform };
        let builder = TestRegistry::builder().dialect(dialect);
        let mut registry = Self {
            server: builder.service("modules.v1", "/v1/modules/").start(),
            plugins: PluginServer::start(),
            release_counts: BTreeMap::new(),
        };

        for package in Package::ALL {
            registry.publish(package, INITIAL_RELEASES);
        }

        registry
    }

    /// Publishes the next `count` releases, as far as there are any.
    pub(super) fn publish(&mut self, package: Package, count: usize) {
        let total = self.release_counts.entry(package).or_default();
        *total = VERSIONS.len().min(*total + count);

        let versions = &VERSIONS[..*total];
        match package {
            Package::Provider(name) => self.publish_provider(name, versions),
            Package::Module => self.publish_module(versions),
        }
    }

    fn publish_provider(&self, name: &str, versions: &[&str]) {
        let mut provider = ProviderSpec::new(&format!("acme/{name}")).platforms([]);
        for version in versions {
            let file_name = format!("terraform-provider-{name}_v{version}");
            let script = self.plugins.script(name, version);

            provider = provider.version(version);
            for platform in release_platforms() {
                let executable = entry(&file_name, 0o755, &format!("{script}# {platform}\n"));
                provider = provider.archive(&platform, zip(&[executable]));
            }
        }

        self.server.publish(&provider);
    }

    fn publish_module(&self, versions: &[&str]) {
        let base = "/v1/modules/acme/app/any";
        for version in versions {
            let files = module_release_files(version);
            let files: Vec<_> = files.iter().map(|(name, text)| entry(name, 0o644, text)).collect();

            let location = Reply::status(204).header("X-Terraform-Get", "./module.zip");
            self.server.route(&format!("{base}/{version}/download"), location);
            self.server.route(&format!("{base}/{version}/module.zip"), Reply::body(zip(&files)));
        }

        let listed: Vec<_> = versions.iter().map(|version| json!({ "version": version })).collect();
        let list = json!({ "modules": [{ "versions": listed }] });
        self.server.route(&format!("{base}/versions"), Reply::json(&list));
    }

    /// A lock file with the hashes that `init` records on `platform`, for versions by provider name.
    pub(super) fn lock_file(&self, versions: &BTreeMap<String, String>, platform: &str) -> String {
        let mut blocks = Vec::new();
        for (name, version) in versions {
            let address = format!("acme/{name}");
            let mut hashes = vec![self.server.h1(&address, version, platform)];
            hashes.extend(
                release_platforms().map(|platform| self.server.zh(&address, version, &platform)),
            );
            hashes.sort();

            blocks.push(format!(
                "provider \"{HOST}/{address}\" {{\n  version = \"{version}\"\n  hashes = {}\n}}\n",
                json!(hashes)
            ));
        }

        blocks.concat()
    }
}

fn entry(name: &str, mode: u32, content: &str) -> ArchiveEntry {
    ArchiveEntry { name: name.to_owned(), mode, content: content.into() }
}
