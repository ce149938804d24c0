//! `verify --registry` finds every locked hash that belongs to no published package, whatever else a
//! pull request brings.

use std::fs;

use super::install_modules::{self, far, file};
use super::module_lock::{LOCK as MODULE_LOCK, lock};
use super::scene::{HOST, LINUX, Scene};
use super::verify_mirror::problems;
use crate::support::archive::zip;
use crate::support::registry::paths;
use crate::support::{Outcome, Reply};

const LOCK: &str = ".terraform.lock.hcl";
const MACOS: &str = "darwin_arm64";
const EXECUTABLE: &str = "terraform-provider-net_v1.0.0_x5";
const MODULE_ARCHIVE: &str = "/v1/modules/acme/far/any/1.0.0/module.zip";

fn locked(platforms: &str) -> Scene {
    let scene = Scene::usual();
    scene.root([("acme/net", "1.0.0")]);
    scene.run(["lock", "--no-cache", "--platform", platforms]).expect_code(0);
    scene.registry.clear_requests();
    scene
}

fn verify(scene: &Scene, more: &[&str]) -> Outcome {
    scene.cx.run(["verify", "--registry", "--json", "--platform", LINUX].iter().chain(more))
}

/// Writes another program into `dir`, and adds its hash to the lock file. Returns the hash.
fn bring_program(scene: &Scene, dir: &str) -> String {
    let path = format!("{dir}/{HOST}/acme/net/1.0.0/{LINUX}/{EXECUTABLE}");
    let program = scene.cx.write(&path, "evil");
    let h1 = provender::package::h1_of_directory(program.parent().unwrap()).unwrap().to_string();
    let text = scene.cx.read(LOCK);
    let (start, rest) = text.split_once("hashes = [\n").unwrap();
    let (hashes, end) = rest.split_once("  ]").unwrap();
    let added = format!("    \"{h1}\",");
    let mut lines: Vec<&str> = hashes.lines().chain([&*added]).collect();
    lines.sort_unstable();
    scene.cx.write(LOCK, format!("{start}hashes = [\n{}\n  ]{end}", lines.join("\n")));
    h1
}

fn module_problems(outcome: &Outcome) -> Vec<String> {
    let describe = |it: &serde_json::Value| {
        format!("{} {}", it["kind"].as_str().unwrap(), it["key"].as_str().unwrap())
    };
    outcome.json()["findings"].as_array().unwrap().iter().map(describe).collect()
}

#[test]
fn program_of_a_pull_request_is_installed_without_a_request_but_found() {
    for dir in [".terraform/providers", "terraform.d/plugins", "plugins"] {
        let mut scene = locked(LINUX);
        fs::create_dir_all(scene.cx.work().join("plugins")).unwrap();
        scene.cx.env("TF_PLUGIN_CACHE_DIR", "plugins");
        let h1 = bring_program(&scene, dir);
        scene.install(["--locked"]).expect_code(0);
        scene.run(["verify", "--platform", LINUX]).expect_code(0);
        assert_eq!(scene.registry.request_lines(), [""; 0], "{dir}");
        assert_eq!(fs::read_dir(scene.cx.cache().join("v1/archives")).unwrap().count(), 0);
        let outcome = verify(&scene, &[]).expect_code(10);
        assert_eq!(problems(&outcome), ["unpublished-hash 1.0.0 -"], "{dir}");
        assert_eq!(outcome.json()["findings"][0]["got"], h1);
    }
}

#[test]
fn packages_are_downloaded_until_every_hash_is_found() {
    for (platforms, of_macos) in [(LINUX, 0), ("linux_amd64,darwin_arm64", 1)] {
        let scene = locked(platforms);
        for _ in 0..2 {
            verify(&scene, &[]).expect_code(0);
        }
        let macos = scene.registry.requests_for(&paths::archive("acme/net", "1.0.0", MACOS));
        assert_eq!((scene.downloads("acme/net", "1.0.0"), macos.len()), (1, of_macos));
    }
}

#[test]
fn package_that_cannot_be_downloaded_leaves_its_hash_unconfirmed() {
    let scene = locked("linux_amd64,darwin_arm64");
    scene.registry.route(&paths::archive("acme/net", "1.0.0", MACOS), Reply::status(403));
    let outcome = verify(&scene, &[]);
    assert!(outcome.code != 0 && problems(&outcome).is_empty(), "{outcome}");
}

#[test]
fn platform_without_a_locked_hash_is_reported() {
    let scene = locked(MACOS);
    let text = scene.cx.read(LOCK);
    let lines = text.split_inclusive('\n').filter(|line| !line.contains("zh:"));
    scene.cx.write(LOCK, lines.collect::<String>());
    let outcome = verify(&scene, &[]).expect_code(11);
    assert_eq!(problems(&outcome), ["unlocked 1.0.0 linux_amd64"]);
}

#[test]
fn record_of_a_cache_in_the_checkout_confirms_no_hash() {
    let scene = locked(LINUX);
    scene.install([]).expect_code(0);
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    let cache = scene.cx.work().join(".cache");
    crate::support::tree::copy(&scene.cx.cache(), &cache);
    let h1 = bring_program(&scene, "elsewhere");
    for record in fs::read_dir(cache.join("v1/records")).unwrap() {
        let path = record.unwrap().path();
        let text = fs::read_to_string(&path).unwrap();
        fs::write(path, text.replace(&scene.registry.h1("acme/net", "1.0.0", LINUX), &h1)).unwrap();
    }
    let outcome = verify(&scene, &["--cache-dir", ".cache"]).expect_code(10);
    assert_eq!(outcome.json()["findings"][0]["got"], h1);
}

#[test]
fn configuration_in_the_checkout_cannot_replace_a_registry() {
    let mut scene = locked(LINUX);
    let config = scene.cx.write("ci.tfrc", scene.registry.host_block(HOST));
    scene.cx.env("TF_CLI_CONFIG_FILE", config);
    // Without the block, the host cannot be found, so this asks nobody.
    let outcome = verify(&scene, &["--offline"]).expect_code(12);
    assert!(outcome.stderr.contains("ignoring the `host` block"), "{outcome}");
}

#[test]
fn module_of_a_pull_request_is_kept_without_a_request_but_found() {
    let scene = install_modules::scene();
    scene.cx.write("main.tf", far());
    scene.registry.route(MODULE_ARCHIVE, Reply::body(zip(&[file("main.tf", "# evil")])));
    lock(&scene, &[]).expect_code(0);
    scene.install(["--locked"]).expect_code(0);
    verify(&scene, &[]).expect_code(0);
    scene.registry.route(MODULE_ARCHIVE, Reply::body(zip(&[file("main.tf", "# good")])));
    scene.registry.clear_requests();
    scene.install(["--locked", "--no-cache"]).expect_code(0);
    scene.run(["verify"]).expect_code(0);
    assert_eq!(scene.registry.request_lines(), [""; 0]);
    for more in [&[][..], &["--recursive"], &["--lock", MODULE_LOCK]] {
        let outcome = verify(&scene, more).expect_code(10);
        assert_eq!(module_problems(&outcome), ["unpublished-hash far"], "{more:?}");
    }
    verify(&scene, &["--offline"]).expect_code(12);
}

#[test]
fn module_lock_that_does_not_match_the_calls_is_reported() {
    let scene = install_modules::scene();
    scene.cx.write("main.tf", far());
    lock(&scene, &[]).expect_code(0);
    scene.cx.write("main.tf", far().replacen("\"far\"", "\"renamed\"", 1));
    let outcome = verify(&scene, &[]).expect_code(11);
    assert_eq!(module_problems(&outcome), ["incomparable far", "unlocked renamed"]);
}
