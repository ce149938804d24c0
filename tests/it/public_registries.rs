//! The only tests that use the internet: `provender` beside each real tool, on its public registry.
//!
//! Run them with `cargo test --test it -- --ignored public_registries`.

use std::env;

use provender_test_support::fixtures::names::MODULE_LOCK;
use provender_test_support::tree::tree_with_digests;
use provender_test_support::{TestContext, programs};

/// A small provider and a small module that both registries have.
const CONFIGURATION: &str = r#"
terraform {
  required_providers {
    null = { source = "hashicorp/null", version = "3.2.4" }
  }
}

module "label" {
  source  = "cloudposse/label/null"
  version = "0.25.0"
}
"#;

/// The variables that a machine may need to reach the internet.
const NETWORK_VARIABLES: [&str; 7] = [
    "HTTPS_PROXY",
    "https_proxy",
    "NO_PROXY",
    "no_proxy",
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
    "GIT_SSL_CAINFO",
];

const PROVIDER_LOCK: &str = ".terraform.lock.hcl";

#[test]
#[ignore = "needs the internet"]
fn packages_are_installed_locked_mirrored_and_verified() {
    check_registry("terraform", "registry.terraform.io");
    check_registry("tofu", "registry.opentofu.org");
}

#[test]
#[ignore = "needs the internet"]
fn dry_run_lists_a_namespace_of_terraforms_registry() {
    check_listing("terraform");
}

#[test]
#[ignore = "needs the internet"]
fn dry_run_lists_a_namespace_of_opentofus_registry() {
    check_listing("tofu");
}

/// The listings are not part of the protocols, so a registry may change them without notice.
fn check_listing(tool: &str) {
    // The first namespace is small. The second takes several pages, of which little matches.
    let cases = [
        ("integrations/*", "integrations/github"),
        ("cloudposse/label/*", "cloudposse/label/null"),
    ];

    for (pattern, address) in cases {
        let context = new_checkout(tool);
        let dry_run = ["mirror", pattern, "--to=mirror", "--platform=linux_amd64", "--dry-run"];
        let plan = context.run(dry_run).expect_code(0).stdout;

        let is_planned = plan.lines().any(|row| row.starts_with("fetch") && row.contains(address));
        assert!(is_planned, "`{pattern}` does not select `{address}`:\n{plan}");
        assert!(!context.work_dir().join("mirror").exists());
    }
}

fn check_registry(tool: &str, host: &str) {
    let program = programs::find(tool).unwrap_or_else(|| panic!("`{tool}` is not on PATH"));
    let ours = new_checkout(tool);
    let theirs = new_checkout(tool);

    ours.run(["install"]).expect_code(0);
    theirs.run_program(&program, ["init"]).expect_code(0);
    assert_eq!(installed_files(&ours), installed_files(&theirs), "{host}");

    ours.run(["lock", "--platform", "linux_amd64,darwin_arm64"]).expect_code(0);
    let lock = ["providers", "lock", "-platform=linux_amd64", "-platform=darwin_arm64"];
    theirs.run_program(&program, lock).expect_code(0);
    assert_same_lock(tool, &ours.read(PROVIDER_LOCK), &theirs.read(PROVIDER_LOCK));
    assert!(ours.read(PROVIDER_LOCK).contains(host), "{host}");

    ours.run(["verify"]).expect_code(0);
    ours.run(["verify", "--registry"]).expect_code(0);

    let mirror = ours.path("mirror");
    let mirror = mirror.to_str().unwrap();
    ours.run(["mirror", "--to", mirror]).expect_code(0);
    ours.run(["mirror", "verify", mirror, "--require-signature"]).expect_code(0);

    // The mirror alone supplies the same files, and the tool accepts them.
    let offline = new_checkout(tool);
    for file in [PROVIDER_LOCK, MODULE_LOCK] {
        offline.write(file, ours.read(file));
    }
    offline.run(["install", "--locked", "--offline", "--mirror", mirror]).expect_code(0);
    assert_eq!(installed_files(&offline), installed_files(&theirs), "{host}");

    let init = ["init", "-get=false", "-lockfile=readonly", "-plugin-dir", mirror];
    offline.run_program(&program, init).expect_code(0);
}

/// OpenTofu's registry reports the `h1:` hashes of all platforms. We lock them all, which `tofu` does
/// only since 1.12.
fn assert_same_lock(tool: &str, ours: &str, theirs: &str) {
    let is_extra = |line: &str| tool == "tofu" && line.contains("\"h1:") && !theirs.contains(line);
    let ours: Vec<&str> = ours.lines().filter(|line| !is_extra(line)).collect();

    assert_eq!(ours, theirs.lines().collect::<Vec<_>>(), "{tool}");
}

/// The root module, with an empty home and cache, and the network settings of this machine.
fn new_checkout(tool: &str) -> TestContext {
    let mut context = TestContext::new();
    context.write("main.tf", CONFIGURATION);
    context.env("PROVENDER_TOOL", tool);
    context.env_remove("PROVENDER_RETRY_DELAY");

    for name in NETWORK_VARIABLES {
        match env::var_os(name) {
            Some(value) => context.env(name, value),
            None => context.env_remove(name),
        }
    }
    context
}

/// The files of both packages with their digests, without git's data and the file locks of `tofu`.
fn installed_files(context: &TestContext) -> [Vec<String>; 2] {
    [".terraform/providers", ".terraform/modules/label"].map(|dir| {
        let mut files = tree_with_digests(&context.work_dir().join(dir));
        files.retain(|line| !line.starts_with(".git/") && !line.contains(".lock "));

        assert!(!files.is_empty(), "nothing is installed in `{dir}`");
        files
    })
}
