//! Promise 2: the program writes and deletes only in its target directories and caches. Links do not lead it out of them.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use insta::assert_snapshot;

use super::scene::served;
use crate::commands::install::modules::{MANIFEST, far, scene as scene_of_modules};
use crate::commands::install::provider_archives::{NET, member, refused_everywhere, serving};
use crate::commands::module_scene::call;
use crate::commands::scene::{HOST, Scene};
use crate::support::archive::{Member, release, zip};
use crate::support::{Outcome, tree};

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

#[test]
fn the_name_of_a_run_block_leads_nowhere() {
    let scene = scene_of_modules();
    let victim = scene.cx.write("../victim/precious", "");
    scene.cx.write("main.tf", "");
    let run = format!(
        "run \"/../../../../victim\" {{\n  module {{\n    source = \"{HOST}/acme/far/any\"\n  }}\n}}\n"
    );
    scene.cx.write("t.tftest.hcl", run);
    let outcome = scene.install(["--modules-only"]).expect_code(1);
    let expected = "t.tftest.hcl:2:3: `/../../../../victim` is not a valid name";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert!(victim.is_file());
}

#[test]
fn no_module_replaces_the_record_of_modules() {
    let scene = scene_of_modules();
    let inner = served(&scene, "/b.zip", "");
    let outer = served(&scene, "/a.zip", &call("json", &inner));
    scene.cx.write("main.tf", call("modules", &outer) + &far());
    let outcome = scene.install(["--modules-only"]).expect_code(1);
    let expected = "its directory would be `modules.json`, the name of the tools' module manifest";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert!(scene.cx.read(MANIFEST).contains("\"Key\":\"far\""));
}

#[test]
fn links_in_the_repository_are_not_followed_for_settings_that_name_them() {
    let mut scene = scene_of_modules();
    scene.cx.write(".git/HEAD", "");
    scene.root([("acme/net", "1.0.0")]);
    scene.cx.write("calls.tf", far());
    let secret = scene.cx.write("../victim/secret", "hunter2 = 1\n");
    let (victim, link) = (secret.parent().unwrap(), scene.cx.work().join("link"));
    symlink(victim, &link).unwrap();
    scene.cx.env("TF_PLUGIN_CACHE_DIR", &link);
    scene.cx.env("XDG_DATA_HOME", &link);
    scene.install([]).expect_code(0);
    assert_eq!(fs::read_dir(victim).unwrap().count(), 1);
    let outcome = scene.install(["--config", "link/secret"]).expect_code(2);
    assert!(!outcome.stderr.contains("hunter2"), "{outcome}");
}

/// An ordinary release with one more member.
fn with(member: Member) -> Vec<u8> {
    let mut members = release("net", "1.0.0", "5", 64);
    members.push(member);
    zip(&members).to_vec()
}

#[test]
fn entry_that_climbs_out() {
    let archive = with(member("../../escaped", 0o644, b"x"));
    assert_snapshot!(refused_everywhere(archive), @"
    code: 10
    --- stdout
    1 failure
    --- stderr
    failed `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the name of entry `../../escaped` leads out of its directory

    hint: do not use this package: it was published broken or damaged in storage; report it to its source
    ");
}

#[test]
fn entry_that_climbs_out_by_backslashes() {
    refused_everywhere(with(member("a\\..\\..\\escaped", 0o644, b"x")));
}

#[test]
fn symlink_in_an_archive_becomes_no_link() {
    let scene = serving(with(member("passwd", 0o120_777, b"/etc/passwd")));
    let outcome = scene.install(["--dir", "plugins", NET]);
    let linked = tree::tree(&scene.cx.work()).into_iter().find(|line| line.contains(" -> "));
    assert_eq!(linked, None, "{outcome}");
}
