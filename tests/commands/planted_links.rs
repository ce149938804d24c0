//! Links that strangers have put into a repository or a mirror lead nothing out of it.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use super::install_modules::{far, scene as scene_of_modules};
use super::scene::{HOST, Scene};
use crate::support::Outcome;

const REFUSED: &str = "it is a symbolic link, which could point elsewhere";

/// A directory of the user with a file in it, and a link to it at `path`.
fn plant(outside: PathBuf, link: &Path) -> PathBuf {
    fs::create_dir_all(outside.join("net")).unwrap();
    fs::write(outside.join("net/precious"), "mine").unwrap();
    fs::create_dir_all(link.parent().unwrap()).unwrap();
    symlink(&outside, link).unwrap();
    outside
}

fn refuses(outcome: &Outcome, outside: &Path, link: &str) {
    assert!(outcome.stderr.contains(REFUSED), "{link}: {outcome}");
    assert!(outcome.stderr.contains("remove the link"), "{link}: {outcome}");
    let names = |dir: &Path| fs::read_dir(dir).unwrap().count();
    assert_eq!((names(outside), names(&outside.join("net"))), (1, 1), "{link}");
    assert_eq!(fs::read(outside.join("net/precious")).unwrap(), b"mine");
}

#[test]
fn links_of_a_repository_lead_no_provider_out_of_it() {
    for link in [
        ".terraform".to_owned(),
        ".terraform/providers".to_owned(),
        format!(".terraform/providers/{HOST}"),
        format!(".terraform/providers/{HOST}/acme"),
    ] {
        let scene = Scene::usual();
        scene.root([("acme/net", "1.0.0")]);
        let outside = plant(scene.cx.path("outside"), &scene.cx.work().join(&link));
        let outcome = scene.install([]).expect_code(1);
        refuses(&outcome, &outside, &link);
        assert!(outcome.stderr.contains("`TF_PLUGIN_CACHE_DIR`"), "{outcome}");
    }
}

#[test]
fn links_of_a_repository_lead_no_module_out_of_it() {
    for link in [".terraform", ".terraform/modules"] {
        let scene = scene_of_modules();
        scene.cx.write("main.tf", far());
        let outside = plant(scene.cx.path("outside"), &scene.cx.work().join(link));
        refuses(&scene.install(["--modules-only"]).expect_code(1), &outside, link);
    }
}

#[test]
fn a_link_of_a_repository_is_no_package_cache() {
    let mut scene = Scene::usual();
    scene.root([("acme/net", "1.0.0")]);
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    let cache = scene.cx.work().join(".cache/provender");
    let outside = plant(scene.cx.path("outside"), &cache);
    let before = fs::read_dir(&outside).unwrap().count();
    scene.cx.env("PROVENDER_CACHE_DIR", &cache);
    scene.install([]).expect_code(0);
    assert_eq!(fs::read_dir(&outside).unwrap().count(), before);
}

#[test]
fn a_data_directory_that_the_user_names_may_be_a_link() {
    let mut scene = Scene::usual();
    scene.root([("acme/net", "1.0.0")]);
    let data = scene.cx.path("data");
    fs::create_dir(&data).unwrap();
    symlink(&data, scene.cx.work().join("linked")).unwrap();
    scene.cx.env("TF_DATA_DIR", "linked");
    scene.install([]).expect_code(0);
    assert!(data.join("providers").join(HOST).is_dir());
    // A pull request could bring a link of that name.
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    for spelling in ["linked", "./linked", "x/../linked", "../place/linked"] {
        scene.cx.env("TF_DATA_DIR", spelling);
        let outcome = scene.install([]).expect_code(1);
        assert!(outcome.stderr.contains("it is a symbolic link"), "{outcome}");
    }
}

#[test]
fn links_of_a_mirror_lead_nothing_out_of_it() {
    for link in [HOST.to_owned(), format!("{HOST}/acme"), format!("{HOST}/acme/net")] {
        let scene = Scene::usual();
        let outside = plant(scene.cx.path("outside"), &scene.cx.work().join("mirror").join(&link));
        let outcome = scene.mirror(["registry.example.test/acme/net"]);
        refuses(&outcome.expect_code(1), &outside, &link);
    }
}

#[test]
fn a_link_in_place_of_a_lock_file_is_not_followed() {
    let scene = Scene::usual();
    fs::create_dir(scene.cx.work().join("mirror")).unwrap();
    symlink(scene.cx.path("made"), scene.cx.work().join("mirror/.provender.lock")).unwrap();
    let outcome = scene.mirror(["registry.example.test/acme/net"]);
    outcome.expect_code(1);
    assert!(!scene.cx.path("made").exists());
}
