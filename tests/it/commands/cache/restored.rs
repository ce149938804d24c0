//! Containers and CI caches: other owners, other modes, and files that were copied back.

use std::fs;
use std::os::unix::fs::{PermissionsExt, lchown};
use std::path::Path;

use crate::commands::install::modules::{self as install_modules, far};
use crate::commands::lock::modules::lock;
use crate::commands::scene::{HOST, LINUX, Scene};

/// A root module with a module and a provider, locked and installed.
fn installed(plugin_cache: Option<&str>) -> Scene {
    let mut scene = install_modules::scene();
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    if let Some(dir) = plugin_cache {
        fs::create_dir(scene.cx.work().join(dir)).unwrap();
        scene.cx.env("TF_PLUGIN_CACHE_DIR", dir);
    }
    scene.cx.write("main.tf", far());
    lock(&scene, &[]).expect_code(0);
    scene.install([]).expect_code(0);
    scene.registry.clear_requests();
    scene
}

/// Gives everything in `path` to another user, if this one may, and sets the modes.
fn restore(path: &Path, of_files: u32, of_dirs: u32) {
    if path.is_symlink() {
        return;
    }
    for entry in fs::read_dir(path).into_iter().flatten() {
        restore(&entry.unwrap().path(), of_files, of_dirs);
    }
    _ = lchown(path, Some(4321), Some(4321));
    let mode = if path.is_dir() { of_dirs } else { of_files };
    fs::set_permissions(path, PermissionsExt::from_mode(mode)).unwrap();
}

#[track_caller]
fn works_offline(scene: &Scene) {
    let outcome = scene.install(["--locked", "--offline"]).expect_code(0);
    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    scene.run(["verify", "--platform", LINUX]).expect_code(0);
    assert_eq!(scene.registry.request_lines(), [""; 0]);
}

#[test]
fn installed_files_of_another_user_are_kept_and_get_their_executable_bit_back() {
    let scene = installed(None);
    fs::remove_dir_all(scene.cx.cache()).unwrap();
    restore(&scene.cx.work().join(".terraform"), 0o666, 0o777);
    works_offline(&scene);
}

#[test]
fn restored_plugin_cache_is_linked_wherever_it_is() {
    for dir in ["plugins", "../plugins"] {
        let scene = installed(Some(dir));
        fs::remove_dir_all(scene.cx.cache()).unwrap();
        fs::remove_dir_all(scene.cx.work().join(".terraform/providers")).unwrap();
        restore(&scene.cx.work().join(dir), 0o666, 0o777);
        works_offline(&scene);
        let package = format!(".terraform/providers/{HOST}/acme/net/1.0.0/{LINUX}");
        assert!(scene.cx.work().join(package).is_symlink(), "{dir}");
    }
}

#[test]
fn package_cache_on_a_volume_of_a_group_serves_providers_and_modules() {
    let scene = installed(None);
    scene.uninstall_in(".");
    restore(&scene.cx.cache(), 0o660, 0o2770);
    works_offline(&scene);
}

#[test]
fn files_from_the_cache_get_the_umask_of_this_run() {
    use std::os::unix::fs::PermissionsExt as _;

    let scene = crate::commands::install::modules::scene();
    let configuration = crate::commands::install::modules::far()
        + &crate::commands::scene::module([("acme/net", "")]);
    for (root, umask) in [("lax", "000"), ("strict", "022")] {
        scene.cx.write(&format!("{root}/main.tf"), &configuration);
        let install =
            scene.cx.command(["-C", root, "install", "--platform", crate::commands::scene::LINUX]);
        let mut shell = std::process::Command::new("/bin/sh");
        shell.args(["-c", &format!("umask {umask}; exec \"$@\""), "sh"]);
        shell.arg(install.get_program()).args(install.get_args()).current_dir(scene.cx.work());
        shell.env_clear().envs(install.get_envs().filter_map(|(name, value)| Some((name, value?))));
        assert!(shell.output().unwrap().status.success());
    }
    let installed = scene.cx.work().join("strict/.terraform");
    for name in crate::support::tree::names(&installed) {
        let mode = installed.join(&name).metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o022, 0, "{name}");
    }
}
