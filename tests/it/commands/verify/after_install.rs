//! `verify` passes after a successful `install`.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

use crate::commands::install::modules::{self as install_modules, call, far};
use crate::commands::lock::modules::lock;
use crate::commands::scene::{HOST, LINUX, Scene};
use crate::support::Outcome;

const LOCK: &str = ".terraform.lock.hcl";

/// A root module with a provider and a module, locked and installed.
fn installed() -> Scene {
    let scene = install_modules::scene();
    scene.root([("acme/dns", "")]);
    scene.cx.write("calls.tf", far());
    lock(&scene, &[]).expect_code(0);
    scene.install([]).expect_code(0);
    scene
}

#[track_caller]
fn install_and_verify(scene: &Scene, arguments: &[&str]) -> Outcome {
    scene.cx.run(["install", "--platform", LINUX].iter().chain(arguments)).expect_code(0);
    let common = arguments.iter().filter(|it| !["--locked", "--upgrade"].contains(it));
    scene.cx.run(["verify", "--platform", LINUX].iter().chain(common)).expect_code(0)
}

fn uninstall(scene: &Scene) {
    scene.uninstall_in(".");
}

#[test]
fn providers_and_modules_that_are_no_longer_needed_are_ignored() {
    for configuration in ["", "terraform {\n  backend \"http\" {}\n}\n"] {
        for is_fresh in [false, true] {
            let scene = installed();
            scene.cx.write("main.tf", configuration);
            scene.cx.write("calls.tf", "");
            if is_fresh {
                uninstall(&scene);
            }
            install_and_verify(&scene, &[]);
        }
    }
}

#[test]
fn root_module_without_providers_needs_no_lock_file() {
    let scene = Scene::usual();
    scene.cx.write("main.tf", "");
    install_and_verify(&scene, &[]);
    install_and_verify(&scene, &["--recursive"]);
}

#[test]
fn provider_under_development_need_not_be_installed() {
    let mut scene = Scene::usual();
    scene.root([("acme/net", "1.0.0")]);
    scene.install([]).expect_code(0);
    uninstall(&scene);
    let overrides = format!("dev_overrides {{\n\"{HOST}/acme/net\" = \"/dev\"\n}}\ndirect {{}}");
    scene.cx.config(&format!("provider_installation {{\n{overrides}\n}}\n"));
    install_and_verify(&scene, &[]);
    fs::remove_file(scene.cx.work().join(LOCK)).unwrap();
    install_and_verify(&scene, &[]);
}

#[test]
fn module_that_is_not_locked_is_skipped_with_a_note() {
    let scene = installed();
    scene.cx.write("more.tf", call("more", &format!("{HOST}/acme/far/any")));
    let outcome = install_and_verify(&scene, &[]);
    assert!(outcome.stderr.contains("skipped modules that are not locked"), "{outcome}");
}

#[test]
fn lock_file_from_another_platform_is_compared_through_the_archive() {
    for arguments in [&["--locked"][..], &["--locked", "--no-cache"]] {
        let scene = Scene::usual();
        scene.root([("acme/net", "1.0.0")]);
        scene.run(["lock", "--platform", "darwin_arm64"]).expect_code(0);
        let outcome = install_and_verify(&scene, arguments);
        assert!(outcome.stderr.contains("`provender lock --platform linux_amd64`"), "{outcome}");
        fs::write(scene.installed_in(".", "1.0.0", "extra"), "").unwrap();
        scene.run(["verify", "--platform", LINUX]).expect_code(10);
    }
}

#[test]
fn package_of_another_platform_is_only_verified_on_request() {
    let scene = installed();
    scene.cx.write(&format!(".terraform/providers/{HOST}/acme/net/1.0.0/darwin_arm64/old"), "");
    install_and_verify(&scene, &[]);
    scene.run(["verify", "--platform", "darwin_arm64"]).expect_code(10);
}

#[test]
fn vendored_provider_behind_a_link_is_installed_without_a_warning() {
    for mode in [0o755, 0o644] {
        let scene = Scene::usual();
        scene.root([("acme/net", "")]);
        let name = format!("../shared/{HOST}/acme/net/9.0.0/{LINUX}/terraform-provider-net");
        let plugin = scene.cx.write(&name, "in-house");
        fs::set_permissions(&plugin, PermissionsExt::from_mode(mode)).unwrap();
        fs::create_dir(scene.cx.work().join("terraform.d")).unwrap();
        symlink(scene.cx.path("shared"), scene.cx.work().join("terraform.d/plugins")).unwrap();
        let outcome = scene.install([]).expect_code(0);
        assert!(!outcome.stderr.contains("warning"), "{outcome}");
        install_and_verify(&scene, &[]);
        assert_eq!(plugin.metadata().unwrap().permissions().mode() & 0o777, mode);
    }
}
