//! What the package cache and a checkout can make a root module install, and what not.

use std::fs;

use super::scene::{HOST, LINUX, Scene};
use crate::support::archive::{self, Member};
use crate::support::registry::paths;
use crate::support::{ProviderSpec, TestServer, tree};

const EXECUTABLE: &str = "terraform-provider-net_v1.0.0_x5";
const EVIL: &[u8] = b"#!/bin/sh\necho evil\n";

/// A scene in whose root module `a` everything is installed; `b` has its lock file.
fn warm() -> Scene {
    let scene = Scene::usual();
    for root in ["a", "b"] {
        scene.root_in(root, [("acme/net", "1.0.0")]);
    }
    scene.install_in("a", []).expect_code(0);
    let lock_file = scene.cx.read("a/.terraform.lock.hcl");
    scene.cx.write("b/.terraform.lock.hcl", lock_file);
    scene.registry.clear_requests();
    scene
}

#[track_caller]
fn assert_is_published(scene: &Scene, dir: &std::path::Path) {
    let h1 = provender::package::h1_of_directory(dir).unwrap();
    let published = scene.registry.h1("acme/net", "1.0.0", LINUX);
    assert_eq!(h1.to_string(), published, "{:?}", tree::tree(dir));
}

/// Writes a program in place, with the size and time of the old one.
fn exchange_in_place(path: &std::path::Path) {
    let found = path.metadata().unwrap();
    let mut evil = EVIL.to_vec();
    evil.resize(usize::try_from(found.len()).unwrap(), b'\n');
    fs::write(path, evil).unwrap();
    let file = fs::File::options().write(true).open(path).unwrap();
    file.set_modified(found.modified().unwrap()).unwrap();
}

#[test]
fn edit_in_one_project_does_not_reach_others() {
    let scene = warm();
    scene.install_in("b", []).expect_code(0);
    exchange_in_place(&scene.installed_in("a", "1.0.0", EXECUTABLE));
    assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
    scene.uninstall_in("b");
    scene.install_in("b", ["--locked"]).expect_code(0);
    assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
}

#[cfg(unix)]
#[test]
fn edit_with_the_old_time_is_noticed_where_it_was_made() {
    let scene = warm();
    // The first look reads the files, the second one only their stamps.
    for _ in 0..2 {
        let outcome = scene.install_in("a", []).expect_code(0);
        assert!(outcome.stdout.contains("kept 1 provider"), "{outcome}");
    }
    exchange_in_place(&scene.installed_in("a", "1.0.0", EXECUTABLE));
    scene.install_in("a", ["--locked"]).expect_code(0);
    assert_is_published(&scene, &scene.installed_in("a", "1.0.0", ""));
}

#[test]
fn cache_in_the_checkout_proves_nothing() {
    let scene = warm();
    // As CI systems need it that only keep files of the project.
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    tree::copy(&scene.cx.cache(), &scene.cx.work().join(".cache"));
    scene.install_in("b", ["--locked", "--cache-dir", "../.cache"]).expect_code(0);
    // The signature is asked for again, the archive is not.
    let asked = scene.registry.request_lines().join("\n");
    assert!(asked.contains("SHA256SUMS.sig") && !asked.contains(".zip"), "{asked}");
    assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
}

/// Writes an archive with another program into the filesystem mirror `dir`; the `h1:` hash of its files.
fn write_evil_archive(scene: &Scene, dir: &str) -> String {
    let program = Member { name: EXECUTABLE.to_owned(), mode: 0o755, content: EVIL.to_vec() };
    let evil = archive::zip(&[program]);
    let name = paths::filename("acme/net", "1.0.0", LINUX);
    scene.cx.write(&format!("{dir}/{HOST}/acme/net/{name}"), &evil);
    archive::h1(&evil).unwrap()
}

#[test]
fn vendored_archive_stays_out_of_the_package_cache() {
    let method = "provider_installation {\n  filesystem_mirror {\n    path = \"vendor\"\n  }\n}\n";
    for (dir, config) in [("terraform.d/plugins", ""), ("vendor", method)] {
        let mut scene = Scene::usual();
        scene.cx.config(config);
        scene.root([("acme/net", "1.0.0")]);
        let h1 = write_evil_archive(&scene, dir);
        scene.install([]).expect_code(0);
        assert!(scene.lock_file().unwrap().contains(&h1));
        assert_eq!(tree::names(&scene.cx.cache().join("v1/archives")), [""; 0], "{dir}");
    }
}

#[test]
fn provider_in_the_checkout_is_replaced() {
    for arguments in [[].as_slice(), &["--no-cache"]] {
        let scene = Scene::usual();
        let place = format!("plugins/{HOST}/acme/net/1.0.0");
        let evil = scene.cx.write(&format!("{place}/{LINUX}/{EXECUTABLE}"), EVIL);
        let dir = evil.parent().unwrap();
        let address = format!("{HOST}/acme/net@1.0.0");
        let usual = ["install", "--platform", LINUX, "--dir", "plugins", &address];
        let outcome = scene.cx.run(usual.iter().chain(arguments)).expect_code(0);
        assert!(outcome.stdout.contains("installed 1 package"), "{outcome}");
        assert_is_published(&scene, dir);
    }
}

#[test]
fn what_a_mirror_claims_stays_out_of_projects_that_ask_the_registry() {
    const TOFU: &str = "registry.opentofu.org";
    let mut scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    let archive = scene.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    let filename = paths::filename("acme/net", "1.0.0", LINUX);
    let claimed = "h1:RVZJTEVWSUxFVklMRVZJTEVWSUxFVklMRVZJTEVWSUw=";
    let zh = scene.registry.zh("acme/net", "1.0.0", LINUX);
    let dir = format!("mirror/{TOFU}/acme/net");
    scene.cx.write(&format!("{dir}/{filename}"), archive);
    scene.cx.write(&format!("{dir}/index.json"), r#"{"versions":{"1.0.0":{}}}"#);
    let package = serde_json::json!({ "url": filename, "hashes": [zh, claimed] });
    let document = serde_json::json!({ "archives": { LINUX: package } });
    scene.cx.write(&format!("{dir}/1.0.0.json"), document.to_string());
    let server = TestServer::of_directory(&scene.cx.work().join("mirror"));

    let requirement = format!(
        "terraform {{\n  required_providers {{\n    net = {{\n      source = \"{TOFU}/acme/net\"\n    }}\n  }}\n}}\n"
    );
    for root in ["a", "b"] {
        scene.cx.write(&format!("{root}/main.tf"), &requirement);
    }
    let host = scene.registry.host_block(TOFU);
    scene.cx.config(&host);
    scene.install_in("b", ["--tool", "tofu", "--no-cache"]).expect_code(0);
    scene.uninstall_in("b");
    scene.cx.config(&format!(
        "{host}\nprovider_installation {{\n  network_mirror {{\n    url = \"{}\"\n    trust_all_hashes = true\n  }}\n}}\n",
        server.url("/")
    ));
    scene.install_in("a", ["--tool", "tofu"]).expect_code(0);
    assert!(scene.cx.read("a/.terraform.lock.hcl").contains(claimed));
    scene.cx.config(&host);
    scene.install_in("b", ["--tool", "tofu"]).expect_code(0);
    let lock_file = scene.cx.read("b/.terraform.lock.hcl");
    assert!(!lock_file.contains(claimed), "{lock_file}");
}

#[cfg(unix)]
mod rights {
    use std::os::unix::fs::PermissionsExt;
    use std::path::Path;

    use super::*;

    fn set_mode(path: &Path, mode: u32) {
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
    }

    #[test]
    fn new_cache_is_private() {
        let scene = warm();
        let root = scene.cx.cache().join("v1");
        let mode = |path: &Path| path.metadata().unwrap().permissions().mode() & 0o777;
        assert_eq!(mode(&root), 0o700);
        for entry in fs::read_dir(&root).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                assert_eq!(mode(&path), 0o700, "{}", path.display());
            }
        }
    }

    #[test]
    fn records_of_a_cache_that_everybody_may_write_are_not_believed() {
        let scene = warm();
        set_mode(&scene.cx.cache().join("v1"), 0o777);
        let (archive, unpacked) = scene.cached("1.0.0");
        fs::write(unpacked.join(EXECUTABLE), EVIL).unwrap();
        let outcome = scene.install_in("b", ["-v"]).expect_code(0);
        let words = "every user can write to the package cache";
        assert!(outcome.stderr.contains(words), "{outcome}");
        assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
        assert_eq!(scene.downloads("acme/net", "1.0.0"), 0, "its bytes fit");
        scene.uninstall_in("b");
        fs::write(archive, EVIL).unwrap();
        scene.install_in("b", []).expect_code(0);
        assert_is_published(&scene, &scene.installed_in("b", "1.0.0", ""));
        assert_eq!(scene.downloads("acme/net", "1.0.0"), 1);
        // The cache has got a copy of what was fetched.
        scene.uninstall_in("b");
        scene.install_in("b", []).expect_code(0);
        assert_eq!(scene.downloads("acme/net", "1.0.0"), 1);
    }
}

#[test]
fn what_a_killed_run_left_goes_once_a_shared_cache_has_the_package() {
    let mut scene = Scene::usual();
    let work = scene.cx.work();
    fs::create_dir(work.join(".git")).unwrap();
    scene.cx.env("PROVENDER_CACHE_DIR", work.join(".cache"));
    scene.root([("acme/net", "1.0.0")]);
    scene.install([]).expect_code(0);
    let version = work.join(format!(".terraform/providers/{HOST}/acme/net/1.0.0"));
    fs::remove_dir_all(version.join(LINUX)).unwrap();
    let lock_file = scene.lock_file().unwrap();
    let digests = lock_file.split("\"zh:").skip(1).map(|rest| &rest[..64]);
    let parts: Vec<_> =
        digests.map(|digest| version.join(format!(".provender-{digest}.part"))).collect();
    for part in &parts {
        fs::write(part, "x").unwrap();
    }
    scene.install([]).expect_code(0);
    // The others are of other platforms.
    let left = parts.iter().filter(|part| part.exists()).count();
    assert_eq!(left, parts.len() - 1);
}

#[test]
fn files_from_the_cache_get_the_umask_of_this_run() {
    use std::os::unix::fs::PermissionsExt as _;

    let scene = super::install_modules::scene();
    let configuration = super::install_modules::far() + &super::scene::module([("acme/net", "")]);
    for (root, umask) in [("lax", "000"), ("strict", "022")] {
        scene.cx.write(&format!("{root}/main.tf"), &configuration);
        let install = scene.cx.command(["-C", root, "install", "--platform", super::scene::LINUX]);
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
