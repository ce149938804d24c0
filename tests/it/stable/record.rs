//! Runs the commands that write the samples.

use std::fs;
use std::time::Duration;

use provender_test_support::archive::{ArchiveEntry, zip};
use provender_test_support::fixtures::names::TERRAFORM_HOST;
use provender_test_support::module::versioned_call;
use provender_test_support::module_origins::ModuleOrigins;
use provender_test_support::provider::FIXED_PLATFORMS;
use provender_test_support::{
    Dialect, ProviderSpec, Reply, TestContext, TestRegistry, exit_code, tree,
};
use serde_json::{Value, json};
use tempfile::TempDir;

const RELEASE_AGE: Duration = Duration::from_hours(1095 * 24);

const PROJECT_FILE: &str = r#"tool      = "terraform"
platforms = ["linux_amd64"]
mirror    = "mirror"
direct    = ["inner.example.test/**"]
recursive = true
exclude   = ["own"]
min_age   = "7d"
not_after = "2200-01-01"

provider "acme/net" {
  versions = ">= 1.0"
  latest   = 1
  per      = "major"
}
provider "example.test/*/*" { min_age = "0d" }
module "acme/app/any" { latest = "all" }

deny "acme/net@>= 1.1.0" { reason = "opens a port" }
allow "acme/net@2.0.0" { reason = "fixed" }
deprecate "acme/net@< 2.0.0" { reason = "use 2.x" }
"#;

const SETTINGS: &str = r#"terraform {
  backend "local" {}

  required_providers {
    net = { source = "acme/net", version = "~> 1.0" }
    dns = { source = "acme/dns" }
  }
}
"#;

pub(super) const LOCK_FILES: [&str; 2] = ["root/.provender.lock.hcl", "root/.terraform.lock.hcl"];

/// A directory with the samples that the program under test writes.
pub(super) fn samples() -> TempDir {
    let registry = start_registry();
    // Only this registry is asked for the release dates of modules.
    let origins = ModuleOrigins::publish(&registry, TERRAFORM_HOST);
    let mut cx = TestContext::new();
    origins.configure(&mut cx);
    cx.env("TF_TOKEN_tf_example_test", "sample-token");

    // The project file denies one of these, and does not need the other.
    let earlier = "mirror acme/net@1.1.0 acme/net@0.9.0 --platform linux_amd64 --to mirror";
    cx.run(earlier.split(' ')).expect_code(0);

    let nested = versioned_call("nested", "acme/nested/any", "~> 1.0");
    cx.write("provender.hcl", PROJECT_FILE);
    cx.write("root/main.tf", [SETTINGS, origins.calls(), &nested].concat());
    cx.write("own/main.tf", "# own\n");

    record_project(&cx);
    record_mirror(&cx);
    record_transfer(&cx);
    record_machine(&cx);
    collect(&cx)
}

fn start_registry() -> TestRegistry {
    let mut net = ProviderSpec::new("acme/net");
    for version in ["0.9.0", "1.0.0", "1.1.0", "2.0.0"] {
        net = net.version(version).platforms(FIXED_PLATFORMS).age(RELEASE_AGE);
    }
    // The mirror gets only one of the platforms, each of which has its own SHA256SUMS.
    let dns = ProviderSpec::new("acme/dns")
        .separate_sums()
        .version("1.0.0")
        .platforms(FIXED_PLATFORMS)
        .age(RELEASE_AGE);
    let dns = dns.version("1.1.0").platforms(FIXED_PLATFORMS).age(Duration::ZERO);

    let builder = TestRegistry::builder().dialect(Dialect::OpenTofu);
    let registry = builder.provider(net).provider(dns).start();
    publish_nested_module(&registry);
    registry
}

/// Publishes a module that has a release date, and is in a subdirectory of its package.
fn publish_nested_module(registry: &TestRegistry) {
    let versions = json!({ "modules": [{ "versions": [{ "version": "1.0.0" }] }] });
    let file = ArchiveEntry { name: "sub/main.tf".to_owned(), mode: 0o644, content: "#\n".into() };

    for (path, reply) in [
        ("versions", Reply::json(&versions)),
        ("1.0.0", Reply::json(&json!({ "published_at": "2024-01-01T00:00:00Z" }))),
        ("1.0.0/download", Reply::status(204).header("X-Terraform-Get", "./module.zip//sub")),
        ("1.0.0/module.zip", Reply::body(zip(&[file]))),
    ] {
        registry.route(&format!("/v1/modules/acme/nested/any/{path}"), reply);
    }
}

fn record_project(cx: &TestContext) {
    record(cx, "lock-check", "lock --check --no-mirror", exit_code::DIFFERENCE);
    record(cx, "lock", "lock --no-mirror", 0);
    record(cx, "install", "install --locked --platform linux_amd64 --no-mirror", 0);
    record(cx, "check", "check --no-mirror", 0);
    record(cx, "list", "list", 0);
    record(cx, "tree", "tree --no-mirror", 0);
    record(cx, "outdated", "outdated --all --no-mirror", 0);
    record(cx, "upgrade", "upgrade --major --dry-run --no-mirror", 0);
    record(cx, "versions", "versions acme/net --no-mirror", 0);
    record(cx, "explain", "explain acme/net --platform linux_amd64 --no-mirror", 0);

    cx.write("root/.terraform/modules/app/main.tf", "# edited\n");
    record(cx, "verify", "verify --platform linux_amd64", exit_code::VERIFICATION);
}

fn record_mirror(cx: &TestContext) {
    record(cx, "mirror", "mirror --recursive acme/dns --config provender.hcl", 0);
    record(cx, "mirror-prune", "mirror prune --unused-for 0d --yes", 0);

    let own = "tf.example.test/acme/own/any";
    let move_in = format!("publish {own} --from {TERRAFORM_HOST}/acme/app/any --mirror mirror");
    record(cx, "publish-from", &move_in, 0);
    record(cx, "publish", &format!("publish {own}@1.1.0 own --mirror mirror"), 0);
    record(cx, "mirror-delete", &format!("mirror delete {own}@1.1.0 --yes"), 0);

    record(cx, "mirror-list", "mirror list", 0);
    record(cx, "mirror-verify", "mirror verify", 0);
    record(cx, "mirror-settings", "mirror settings https://mirror.example.test", 0);
}

fn record_transfer(cx: &TestContext) {
    record(cx, "mirror-receipt", "mirror receipt receipt.json", 0);

    // The sample must not name a temporary directory.
    let mut receipt: Value = serde_json::from_str(&cx.read("receipt.json")).unwrap();
    *receipt.get_mut("mirror").unwrap() = json!("/srv/mirror");
    cx.write("receipt.json", format!("{receipt}\n"));

    record(cx, "mirror-copy", "mirror copy --from mirror --to copy", 0);

    let export = record(cx, "mirror-export", "mirror export export.tar", 0);
    let digest = export["digest"].as_str().unwrap();
    let import = format!("mirror import export.tar --digest {digest} --mirror inside");
    record(cx, "mirror-import", &import, 0);
}

fn record_machine(cx: &TestContext) {
    record(cx, "auth-status", "auth status", 0);
    record(cx, "logout", "logout tf.example.test", 0);
    record(cx, "cache-dir", "cache dir", 0);
    record(cx, "cache-info", "cache info", 0);
    record(cx, "cache-verify", "cache verify", 0);
    record(cx, "cache-clean", "cache clean", 0);
}

/// Saves the JSON document of a command, and returns its `result`.
#[track_caller]
fn record(cx: &TestContext, name: &str, line: &str, exit_code: i32) -> Value {
    let outcome = cx.run(line.split(' ').chain(["--json"])).expect_code(exit_code);
    cx.write(&format!("json/{name}.json"), &outcome.stdout);
    outcome.result()
}

/// Copies the samples out of the working directory.
fn collect(cx: &TestContext) -> TempDir {
    let prefixes =
        ["json/", "mirror/", "export.tar", "receipt.json", "provender.hcl", "root/main.tf"];

    let samples = TempDir::new().unwrap();
    for name in tree::names(&cx.work_dir()) {
        let is_sample = prefixes.iter().chain(&LOCK_FILES).any(|prefix| name.starts_with(prefix));
        let is_empty = name.ends_with('/') || name.contains("/.lock");
        if is_sample && !is_empty {
            let target = samples.path().join(&name);
            fs::create_dir_all(target.parent().unwrap()).unwrap();
            fs::copy(cx.work_dir().join(&name), target).unwrap();
        }
    }
    samples
}
