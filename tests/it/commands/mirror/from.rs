//! `mirror --from`: packages from another mirror instead of their registry.

use std::fs;

use crate::commands::scene::{HOST, LINUX, Scene};
use crate::support::{TestServer, tree};

/// A scene whose `mirror` holds `acme/net` 1.1.0 and a version with upper-case letters, and whose registry was not
/// asked yet.
pub(crate) fn mirrored() -> Scene {
    let net = crate::support::ProviderSpec::new("acme/net");
    let scene = Scene::of([net.version("1.1.0").version("1.2.0-Beta1")]);
    for version in ["1.1.0", "1.2.0-Beta1"] {
        scene.mirror([format!("{HOST}/acme/net@{version}").as_str()]).expect_code(0);
    }
    scene.registry.clear_requests();
    scene
}

pub(crate) fn copy(scene: &Scene, from: &str, more: &[&str]) -> crate::support::Outcome {
    let address = format!("{HOST}/acme/net");
    let mut arguments = vec!["mirror", address.as_str(), "--from", from, "--to", "copy"];
    arguments.extend(["--platform", LINUX, "--all-versions", "--include-prereleases"]);
    arguments.extend(more);
    scene.cx.run(arguments)
}

pub(crate) fn archives(scene: &Scene, dir: &str) -> Vec<String> {
    let dir = scene.cx.work().join(dir);
    if !dir.is_dir() {
        return Vec::new();
    }
    let mut archives = tree::tree_with_digests(&dir);
    archives.retain(|line| line.contains(".zip"));
    archives
}

#[test]
fn directory_and_network_mirror_give_the_same_archives() {
    let scene = mirrored();
    let server = TestServer::of_directory(&scene.cx.work().join("mirror"));
    assert!(
        copy(&scene, "mirror", &["--keys", "new.txt"]).expect_code(1).stderr.contains("new.txt")
    );
    scene.cx.write("new.txt", "");
    for from in [server.url("/"), server.url(""), "mirror".to_owned()] {
        copy(&scene, &from, &[]).expect_code(0);
        assert_eq!(archives(&scene, "copy"), archives(&scene, "mirror"));
        for name in ["index.json", "1.1.0.json", "1.2.0-Beta1.json"] {
            let path = |dir: &str| format!("{dir}/{HOST}/acme/net/{name}");
            assert_eq!(scene.cx.read(&path("copy")), scene.cx.read(&path("mirror")));
        }
        for more in [&["--check"][..], &["--keys", "new.txt"]] {
            let again = copy(&scene, &from, more).expect_code(0);
            assert!(again.stdout.contains("kept 2 packages"), "{again}");
        }
        fs::remove_dir_all(scene.cx.work().join("copy")).expect("it is there");
    }
    assert_eq!(scene.registry.request_lines(), [""; 0]);
}

#[test]
fn signatures_of_a_directory_are_passed_on() {
    let scene = mirrored();
    copy(&scene, "mirror", &["--require-signature"]).expect_code(0);
    let verify = ["verify", "--mirror", "copy", "--require-signature"];
    scene.run(verify).expect_code(0);
}

#[test]
fn registry_proves_again_what_came_from_a_mirror() {
    let scene = mirrored();
    let server = TestServer::of_directory(&scene.cx.work().join("mirror"));
    copy(&scene, &server.url("/"), &[]).expect_code(0);
    let address = format!("{HOST}/acme/net@1.1.0");
    let arguments =
        ["mirror", &address, "--to", "copy", "--platform", LINUX, "--require-signature"];
    let outcome = scene.run(arguments).expect_code(0);
    // The other version that came from there needs a signature now, too.
    assert!(outcome.stdout.contains("mirrored 2 packages"), "{outcome}");
    scene.run(arguments).expect_code(0);
    let records = scene.records("copy").into_iter().map(|path| fs::read_to_string(path).unwrap());
    assert!(records.into_iter().any(|it| it.contains("\"signed\"")));
}

#[test]
fn package_that_is_only_unpacked_cannot_be_mirrored() {
    let scene = mirrored();
    let plugin = format!("plugins/{HOST}/acme/net/1.0.0/{LINUX}/terraform-provider-net");
    scene.cx.write(&plugin, "x");
    let outcome = copy(&scene, "plugins", &[]).expect_code(12);
    assert!(outcome.stderr.contains("only unpacked"), "{outcome}");
}

#[test]
fn other_sources_than_directories_and_https_urls_are_refused() {
    let scene = mirrored();
    copy(&scene, "http://mirror.example/", &[]).expect_code(2);
    copy(&scene, "ftp://server/", &[]).expect_code(2);
    copy(&scene, "nowhere", &[]).expect_code(1);
    let outcome = copy(&scene, "https://mirror.example/", &["--offline"]).expect_code(12);
    assert!(outcome.stderr.contains("--offline"), "{outcome}");
}

#[test]
fn no_page_or_program_is_unpacked_in_a_mirror() {
    let net = crate::support::ProviderSpec::new("acme/net").version("1.0.0-RC.1");
    let net = net.extra_file("README.md", b"").version("1.0.0-A").extra_file("x.php.txt", b"");
    let scene = Scene::of([net.version("1.0.0").extra_file("index.html", b"")]);
    let mirror = |version: &str| scene.mirror([format!("{HOST}/acme/net@{version}").as_str()]);
    mirror("1.0.0-RC.1").expect_code(0);
    mirror("1.0.0").expect_code(0);
    let outcome = mirror("1.0.0-A").expect_code(10);
    assert!(outcome.stderr.contains("show or run its file `x.php.txt`"), "{outcome}");
    assert!(scene.names("mirror").iter().all(|name| !name.contains(".php")));

    scene.root([("acme/net", "1.0.0")]);
    scene.install([]).expect_code(0);
    let installed = scene.installed_in(".", "1.0.0", "index.html");
    let unpacked = scene.mirrored("net").join("1.0.0").join(LINUX);
    crate::commands::scene::copy(installed.parent().unwrap(), &unpacked);
    let outcome = scene.run(["verify", "--mirror", "mirror"]).expect_code(11);
    assert!(outcome.stdout.contains("a web server could show or run this file"), "{outcome}");
}
