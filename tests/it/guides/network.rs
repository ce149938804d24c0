//! The servers that the machines of one test share.

use std::env;
use std::path::Path;

use bytes::Bytes;
use parking_lot::Mutex;
use provender_foundation::address::Platform;
use provender_test_support::archive::{ArchiveEntry, zip};
use provender_test_support::fixtures::names::REAL_PROVIDERS;
use provender_test_support::server::Transport;
use provender_test_support::{ProviderSpec, Reply, TestRegistry, TestServer, listing};
use serde_json::json;

/// The only module, with the versions 6.0.1 and 6.1.0.
pub(super) const VPC_MODULE: &str = "acme/vpc/aws";

const REGISTRY_HOSTS: [&str; 3] =
    ["registry.terraform.io", "registry.opentofu.org", "tf.example.com"];

pub(super) struct Network {
    pub(super) registry: TestRegistry,
    /// An `http` backend with one state.
    pub(super) backend: TestServer,
    /// A proxy that refuses every request.
    pub(super) firewall: TestServer,
}

impl Network {
    pub(super) fn start() -> Self {
        let network = Self {
            registry: TestRegistry::builder().service("modules.v1", "/v1/modules/").start(),
            backend: start_backend(),
            firewall: TestServer::builder().transport(Transport::Plain).start(),
        };

        network.publish_provider("random", &["3.6.3"]);
        network.publish_provider("null", &["3.2.0", "3.3.0"]);
        publish_module(&network.registry, &["6.0.1", "6.1.0"]);
        listing::list(&network.registry, "providers", &["hashicorp/null", "hashicorp/random"]);
        listing::list(&network.registry, "modules", &[VPC_MODULE]);
        network
    }

    /// Publishes `hashicorp/random` 3.7.2 and 4.0.0.
    pub(super) fn publish_new_releases(&self) {
        self.publish_provider("random", &["3.6.3", "3.7.2", "4.0.0"]);
    }

    /// The CLI configuration that leads to the registry.
    pub(super) fn host_blocks(&self) -> String {
        REGISTRY_HOSTS.map(|host| self.registry.host_block(host)).concat()
    }

    /// How many packages the registry has served.
    pub(super) fn downloads(&self) -> usize {
        let is_archive = |path: &str| Path::new(path).extension().is_some_and(|end| end == "zip");
        self.registry.requests().iter().filter(|request| is_archive(request.path())).count()
    }

    pub(super) fn publish_provider(&self, ty: &str, versions: &[&str]) {
        let platform = Platform::current().to_string();

        let mut provider = ProviderSpec::new(&format!("hashicorp/{ty}"));
        for version in versions {
            provider = provider.version(version).archive(&platform, provider_archive(ty, version));
        }
        self.registry.publish(&provider);
    }
}

/// Serves [`VPC_MODULE`] below `/v1/modules/`.
pub(super) fn publish_module(registry: &TestServer, versions: &[&str]) {
    let base = format!("/v1/modules/{VPC_MODULE}");

    let listed: Vec<_> = versions.iter().map(|version| json!({"version": version})).collect();
    let document = json!({"modules": [{"versions": listed}]});
    registry.route(&format!("{base}/versions"), Reply::json(&document));

    for version in versions {
        let content = format!("output \"release\" {{ value = \"{version}\" }}\n").into_bytes();
        let archive = zip(&[ArchiveEntry { name: "main.tf".into(), mode: 0o644, content }]);
        let location = Reply::status(204).header("X-Terraform-Get", "./module.zip");
        registry.route(&format!("{base}/{version}/download"), location);
        registry.route(&format!("{base}/{version}/module.zip"), Reply::body(archive));
    }
}

/// A package with a script that starts the real provider. The tests install it hundreds of times,
/// so it has to be small.
fn provider_archive(ty: &str, version: &str) -> Bytes {
    let dir = env::var(REAL_PROVIDERS).unwrap_or_default();
    let platform = Platform::current();
    let program = format!("'{dir}'/registry.terraform.io/hashicorp/{ty}/*/{platform}/terraform-*");

    zip(&[ArchiveEntry {
        name: format!("terraform-provider-{ty}_v{version}"),
        mode: 0o755,
        content: format!("#!/bin/sh\nexec {program}\n").into_bytes(),
    }])
}

fn start_backend() -> TestServer {
    let server = TestServer::builder().transport(Transport::Plain).start();
    let state = Mutex::new(Bytes::new());

    server.route_fn("/state", move |request| {
        let mut state = state.lock();
        if request.method == "POST" {
            state.clone_from(&request.body);
        }
        Reply::body(state.clone())
    });
    server
}
