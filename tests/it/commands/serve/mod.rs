//! `provender serve` and `provender mirror settings`.

mod access;
mod listing;
mod module_page;
pub(super) mod modules;
mod open_packages;
mod operation;
mod page;
mod policy;
mod providers;
mod release_dates;
mod routes;
mod settings;
mod sign_in;
mod size_limit;
mod stored;
mod upstream;

use super::fixture::{Fixture, HOST, LINUX};
use super::module_fixture::file;
use crate::support::archive::{ArchiveEntry, zip};
use crate::support::{ProviderSpec, Reply};

pub(super) const NET: &str = "registry.example.test/acme/net";

/// A package size that exceeds the buffers of a connection.
const LARGE: usize = 16 << 20;

pub(super) fn archive_path(version: &str) -> String {
    format!("{NET}/terraform-provider-net_{version}_{LINUX}.zip")
}

pub(super) fn mirror_to(fixture: &Fixture, location: &str, address: &str) {
    fixture.run(["mirror", address, "--to", location, "--platform", LINUX]).expect_code(0);
}

/// The token in the `credentials` block for `host`.
pub(super) fn stored_token<'s>(settings: &'s str, host: &str) -> &'s str {
    let start = format!("credentials \"{host}\" {{ token = \"");
    settings.lines().find_map(|line| line.strip_prefix(&start)?.strip_suffix("\" }")).unwrap()
}

/// A fixture whose registry has version 1.0.0 of a large provider.
pub(super) fn large_fixture() -> Fixture {
    Fixture::with_providers([ProviderSpec::new("acme/net").payload_size(LARGE).version("1.0.0")])
}

/// Publishes `acme/vpc/aws` in the subdirectory `sub` of its packages, and mirrors it.
fn mirror_module(fixture: &mut Fixture, versions: &[&str]) {
    let files = |version: &str| vec![file("sub/main.tf", &format!("# {version}"))];
    mirror_module_files(fixture, "mirror", versions, &files);
}

/// Like [`mirror_module`], to any mirror, and with the `files` of each version.
pub(super) fn mirror_module_files(
    fixture: &mut Fixture,
    mirror: &str,
    versions: &[&str],
    files: &dyn Fn(&str) -> Vec<ArchiveEntry>,
) {
    add_module_to_registry(fixture, versions, files);

    for version in versions {
        mirror_to(fixture, mirror, &format!("{HOST}/acme/vpc/aws@{version}"));
    }
}

fn add_module_to_registry(
    fixture: &mut Fixture,
    versions: &[&str],
    files: &dyn Fn(&str) -> Vec<ArchiveEntry>,
) {
    let registry = &fixture.registry;
    let base = "/v1/modules/acme/vpc/aws";
    let list: Vec<_> =
        versions.iter().map(|version| serde_json::json!({ "version": version })).collect();
    let list = serde_json::json!({ "modules": [{ "versions": list }] });
    registry.route(&format!("{base}/versions"), Reply::body(list.to_string()));

    let services = ["modules", "providers"].map(|service| {
        format!("\"{service}.v1\" = \"{}\"\n", registry.url(&format!("/v1/{service}/")))
    });
    fixture.cx.config(&format!("host \"{HOST}\" {{\nservices = {{\n{}}}\n}}\n", services.concat()));

    for version in versions {
        let location = Reply::status(204).header("X-Terraform-Get", "./m.zip//sub");
        registry.route(&format!("{base}/{version}/download"), location);
        let package = zip(&files(version));
        registry.route(&format!("{base}/{version}/m.zip"), Reply::body(package));
    }
}
