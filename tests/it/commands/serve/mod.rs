//! `provender serve` and `provender mirror settings`.

mod access;
mod modules;
mod operation;
mod page;
mod policy;
mod providers;
mod routes;
mod settings;
mod size_limit;
mod stored;
mod upstream;

use super::fixture::{Fixture, HOST, LINUX};
use super::module_fixture::file;
use crate::support::archive::zip;
use crate::support::{ProviderSpec, Reply};

pub(super) const NET: &str = "registry.example.test/acme/net";

/// More than the buffers of a connection hold.
const LARGE: usize = 16 << 20;

pub(super) fn archive_path(version: &str) -> String {
    format!("{NET}/terraform-provider-net_{version}_{LINUX}.zip")
}

pub(super) fn mirror_to(fixture: &Fixture, location: &str, address: &str) {
    fixture.run(["mirror", address, "--to", location, "--platform", LINUX]).expect_code(0);
}

/// Has version 1.0.0 of a large provider in its registry.
pub(super) fn large_fixture() -> Fixture {
    Fixture::with_providers([ProviderSpec::new("acme/net").payload_size(LARGE).version("1.0.0")])
}

/// Publishes `acme/vpc/aws` in the subdirectory `sub` of its packages, and mirrors it.
fn mirror_module(fixture: &mut Fixture, versions: &[&str]) {
    let (registry, base) = (&fixture.registry, "/v1/modules/acme/vpc/aws");
    let list: Vec<_> = versions.iter().map(|it| serde_json::json!({ "version": it })).collect();
    let list = serde_json::json!({ "modules": [{ "versions": list }] });
    registry.route(&format!("{base}/versions"), Reply::body(list.to_string()));
    let services = ["modules", "providers"]
        .map(|it| format!("\"{it}.v1\" = \"{}\"\n", registry.url(&format!("/v1/{it}/"))));
    fixture.cx.config(&format!("host \"{HOST}\" {{\nservices = {{\n{}}}\n}}\n", services.concat()));
    for version in versions {
        let location = Reply::status(204).header("X-Terraform-Get", "./m.zip//sub");
        registry.route(&format!("{base}/{version}/download"), location);
        let package = zip(&[file("sub/main.tf", &format!("# {version}"))]);
        registry.route(&format!("{base}/{version}/m.zip"), Reply::body(package));
        mirror_to(fixture, "mirror", &format!("{HOST}/acme/vpc/aws@{version}"));
    }
}
