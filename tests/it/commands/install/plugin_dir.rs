//! `-plugin-dir` in the arguments that the environment adds to `init`.

use super::modules::file;
use crate::commands::scene::{HOST, LINUX, Scene};
use crate::support::archive::zip;

/// Puts `acme/net` in this version into the directory `dir`.
fn provide(scene: &Scene, dir: &str, version: &str) {
    let name = format!("{dir}/{HOST}/acme/net/terraform-provider-net_{version}_{LINUX}.zip");
    scene.cx.write(&name, zip(&[file("terraform-provider-net", version)]));
}

#[test]
fn providers_come_only_from_the_plugin_directories() {
    let mut scene = Scene::usual();
    scene.root([("acme/net", "")]);
    provide(&scene, "one", "0.8.0");
    provide(&scene, "t wo", "0.9.0");
    scene.cx.env("TF_CLI_ARGS", "--plugin-dir 't wo'");
    scene.cx.env("TF_CLI_ARGS_init", "-upgrade -plugin-dir=one");
    scene.install([]).expect_code(0);
    assert!(scene.lock_file().unwrap().contains("\"0.9.0\""));
    scene.run(["verify"]).expect_code(0);
    let outcome = scene.run(["explain", &format!("{HOST}/acme/net")]).expect_code(0);
    assert!(outcome.stdout.contains("2. `-plugin-dir=t wo` in `TF_CLI_ARGS`"), "{outcome}");
    assert_eq!(scene.registry.request_lines(), [""; 0]);
}

#[test]
fn relative_plugin_directory_starts_from_each_root_module() {
    let mut scene = Scene::usual();
    scene.cx.env("TF_CLI_ARGS_init", "-plugin-dir=plugins");
    let roots = [("a", "0.8.0"), ("b", "0.9.0")];
    for (root, version) in roots {
        scene.root_in(root, [("acme/net", "")]);
        provide(&scene, &format!("{root}/plugins"), version);
    }
    scene.install(["--recursive"]).expect_code(0);
    for (root, version) in roots {
        assert!(scene.cx.read(&format!("{root}/.terraform.lock.hcl")).contains(version));
    }
}

#[test]
fn installed_providers_can_be_the_plugin_directory() {
    let mut scene = Scene::usual();
    scene.root([("acme/net", "")]);
    scene.install([]).expect_code(0);
    std::fs::remove_file(scene.cx.work().join(".terraform.lock.hcl")).unwrap();
    scene.cx.env("TF_CLI_ARGS_init", "-plugin-dir=.terraform/providers");
    scene.install([]).expect_code(0);
    scene.run(["verify"]).expect_code(0);
    scene.root([("acme/dns", "")]);
    let outcome = scene.install([]).expect_code(12);
    assert!(outcome.stderr.contains("searched: `-plugin-dir=.terraform/providers`"), "{outcome}");
}
