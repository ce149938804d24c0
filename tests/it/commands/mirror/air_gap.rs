//! Two mirrors on both sides of an air gap: a receipt names what one side has, and a disk brings the rest.

use std::fs;
use std::path::PathBuf;

use serde_json::Value;

use super::modules as mirror_modules;
use crate::commands::module_scene::{call, file};
use crate::commands::scene::{LINUX, Scene};
use crate::support::archive::{zh, zip};
use crate::support::{Outcome, ProviderSpec, Reply, tree};

const NET: &str = "registry.example.test/acme/net";

fn list(scene: &Scene, mirror: &str) -> String {
    let outcome = scene.run(["list", "--mirror", mirror, "--json"]).expect_code(0);
    outcome.stdout
}

/// Writes what the far side lacks to an empty disk.
fn fill_disk(scene: &Scene) -> Outcome {
    scene.cx.write("receipt.json", list(scene, "far"));
    let _ = fs::remove_dir_all(scene.cx.work().join("disk"));
    scene.run(["mirror", "--from", "near", "--to", "disk", "--except", "receipt.json"])
}

fn cross(scene: &Scene) {
    scene.run(["--offline", "mirror", "--from", "disk", "--to", "far"]).expect_code(0);
}

#[test]
fn disk_has_only_what_is_missing_on_the_far_side() {
    let net = |versions: &[&str]| {
        versions.iter().fold(ProviderSpec::new("acme/net"), |net, version| net.version(version))
    };
    let scene = Scene::of([net(&["1.0.0", "1.1.0"])]);
    let near = |scene: &Scene| {
        let usual = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
        scene.run(usual).expect_code(0);
    };
    near(&scene);
    // The first disk brings everything.
    scene.run(["mirror", "--from", "near", "--to", "disk"]).expect_code(0);
    cross(&scene);
    assert_eq!(list(&scene, "near"), list(&scene, "far"));
    scene.registry.publish(&net(&["1.0.0", "1.1.0", "1.2.0"]));
    near(&scene);
    fill_disk(&scene).expect_code(0);
    let archives = |mirror: &str| {
        let mut names = tree::names(&scene.cx.work().join(mirror));
        names.retain(|name| name.contains(".zip"));
        names.len()
    };
    assert_eq!((archives("near"), archives("disk")), (3, 1));
    cross(&scene);
    assert_eq!(list(&scene, "near"), list(&scene, "far"));
    scene.run(["verify", "--mirror", "far", "--require-signature"]).expect_code(0);
    // A lost disk is made again from the next receipt.
    assert!(fill_disk(&scene).expect_code(0).stdout.contains("nothing"));
    cross(&scene);
}

#[test]
fn modules_and_repositories_cross_as_well() {
    let scene = mirror_modules::scene();
    let source = mirror_modules::repository(&scene, "vpc", &[("main.tf", "")]);
    scene.cx.write("main.tf", format!("module \"vpc\" {{\n  source = \"{source}?ref=v1\"\n}}\n"));
    let near = |scene: &Scene| {
        let app = mirror_modules::app();
        let usual = ["mirror", "--to", "near", "--platform", LINUX, "--root", ".", "--", &app];
        scene.run(usual).expect_code(0);
    };
    near(&scene);
    scene.run(["mirror", "--from", "near", "--to", "disk"]).expect_code(0);
    cross(&scene);
    assert_eq!(list(&scene, "near"), list(&scene, "far"));
    assert!(list(&scene, "far").contains("git.example.test/vpc"));
    scene.run(["verify", "--mirror", "far"]).expect_code(0);
    // A new commit under a new tag.
    let dir = scene.cx.path("vpc");
    fs::write(dir.join("main.tf"), "locals {}\n").unwrap();
    mirror_modules::commit(&dir);
    mirror_modules::git(&dir, &["tag", "v2"]);
    scene.cx.write("main.tf", format!("module \"vpc\" {{\n  source = \"{source}?ref=v2\"\n}}\n"));
    near(&scene);
    fill_disk(&scene).expect_code(0);
    cross(&scene);
    let refs =
        |mirror: &str| scene.cx.read(&format!("{mirror}/git/git.example.test/vpc.git/info/refs"));
    assert_eq!(refs("near"), refs("far"));
    scene.run(["verify", "--mirror", "far"]).expect_code(0);
}

#[test]
fn settings_of_clients_stay_complete_for_the_address_that_they_name() {
    let scene = mirror_modules::scene();
    let served = ["--served-at", "https://m.example/"];
    let app = mirror_modules::app();
    scene.run(["mirror", "--to", "far", "--platform", LINUX, served[0], served[1], &app]);
    let source = mirror_modules::repository(&scene, "vpc", &[("main.tf", "")]);
    scene.cx.write("main.tf", call("vpc", &source));
    scene.run(["mirror", "--to", "disk", "--platform", LINUX, "--root", "."]).expect_code(0);
    let allowed = ["--allow-host", "git.example.test"];
    let cross = [allowed[0], allowed[1], "--offline", "mirror", "--from", "disk", "--to", "far"];
    let outcome = scene.run(cross).expect_code(0);
    let note = "updated the settings in `client`, which point to `https://m.example/`";
    assert!(outcome.stderr.contains(note), "{outcome}");
    let settings = scene.cx.read("far/client/gitconfig");
    assert!(settings.contains("https://m.example/git/git.example.test/vpc.git"), "{settings}");
    scene.run(["verify", "--mirror", "far"]).expect_code(0);
    let outcome = scene.run(cross).expect_code(0);
    assert!(!outcome.stderr.contains("client"), "{outcome}");
}

#[test]
fn module_that_was_changed_on_the_disk_is_refused() {
    let scene = mirror_modules::scene();
    let app = mirror_modules::app();
    scene.run(["mirror", "--to", "disk", "--platform", LINUX, &app]).expect_code(0);
    let path = scene.cx.work().join(format!("disk/modules/{app}/1.0.0/module.zip"));
    let mut bytes = fs::read(&path).unwrap();
    bytes[40] ^= 1;
    fs::write(path, bytes).unwrap();
    let usual = ["--offline", "mirror", "--from", "disk", "--to", "far"];
    scene.run(usual).expect_code(10);
    assert!(!scene.cx.work().join(format!("far/modules/{app}/versions")).exists());
}

#[test]
fn disk_does_not_change_what_the_far_side_knows() {
    let scene = mirror_modules::scene();
    for name in ["good", "evil"] {
        let package = zip(&[file("main.tf", &format!("# {name}"))]);
        scene.registry.route(&format!("/files/{name}.zip"), Reply::body(package));
        let url = scene.registry.url(&format!("/files/{name}.zip"));
        scene.cx.write(&format!("{name}/main.tf"), call(name, &url));
    }
    scene.run(["mirror", "--to", "near", "--root", "good"]).expect_code(0);
    scene.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    let evidence = |mirror: &str| {
        let archives = scene.cx.work().join(mirror).join("archives");
        let mut names = tree::names(&archives);
        names.retain(|name| name.ends_with(".evidence.json"));
        assert_eq!(names.len(), 1);
        archives.join(&names[0])
    };
    let known = fs::read(evidence("far")).unwrap();
    let archive = PathBuf::from(evidence("far").to_str().unwrap().replace(".evidence.json", ""));
    let change = |change: &dyn Fn(&mut Value)| {
        let _ = fs::remove_dir_all(scene.cx.work().join("disk"));
        scene.run(["mirror", "--from", "near", "--to", "disk"]).expect_code(0);
        let mut forged = serde_json::from_slice(&fs::read(evidence("disk")).unwrap()).unwrap();
        change(&mut forged);
        fs::write(evidence("disk"), forged.to_string()).unwrap();
        scene.run(["--offline", "mirror", "--from", "disk", "--to", "far"])
    };
    let evil = scene.registry.url("/files/evil.zip");
    let redirection = change(&|it| {
        let members = it.as_object_mut().unwrap();
        members.retain(|key, _| ["format_version", "sources", "asked"].contains(&key.as_str()));
        it["location"] = evil.as_str().into();
    });
    redirection.expect_code(10);
    assert_eq!(fs::read(evidence("far")).unwrap(), known);
    change(&|it| it["sources"] = Value::Array(Vec::new())).expect_code(0);
    assert_eq!(fs::read(evidence("far")).unwrap(), known);
    // A damaged archive is repaired.
    let good = fs::read(&archive).unwrap();
    fs::write(&archive, "x").unwrap();
    change(&|_| {}).expect_code(0);
    assert_eq!(fs::read(&archive).unwrap(), good);
}

#[test]
fn archive_that_cannot_be_unpacked_is_not_copied() {
    let scene = mirror_modules::scene();
    let package = zip(&[file("main.tf", "")]);
    scene.registry.route("/files/mod.zip", Reply::body(package));
    let url = scene.registry.url("/files/mod.zip");
    scene.cx.write("root/main.tf", call("m", &url));
    scene.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    let archives = scene.cx.work().join("disk/archives");
    for name in tree::names(&archives) {
        let path = archives.join(&name);
        if name.ends_with(".evidence.json") {
            let mut forged: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
            forged["sha256"] = zh(b"PK").trim_start_matches("zh:").into();
            forged["size"] = 2.into();
            fs::write(&path, forged.to_string()).unwrap();
        } else {
            fs::write(&path, "PK").unwrap();
        }
    }
    scene.run(["--offline", "mirror", "--from", "disk", "--to", "far"]).expect_code(10);
    let copied = tree::names(&scene.cx.work().join("far"));
    assert!(!copied.iter().any(|name| name.contains(".bin")), "{copied:?}");
}

#[test]
fn branches_of_a_mirrored_repository_only_move_forward() {
    let scene = mirror_modules::scene();
    let source = mirror_modules::repository(&scene, "vpc", &[("main.tf", "")]);
    scene.cx.write("main.tf", format!("module \"vpc\" {{\n  source = \"{source}\"\n}}\n"));
    let fill = |to: &str| {
        scene.run(["mirror", "--to", to, "--root", ".", "--check"]).expect_code(0);
    };
    fill("old");
    let dir = scene.cx.path("vpc");
    fs::write(dir.join("main.tf"), "locals {}\n").unwrap();
    mirror_modules::commit(&dir);
    fill("new");
    let import = |from: &str| scene.run(["--offline", "mirror", "--from", from, "--to", "far"]);
    let refs =
        |mirror: &str| scene.cx.read(&format!("{mirror}/git/git.example.test/vpc.git/info/refs"));
    import("old").expect_code(0);
    import("new").expect_code(0);
    assert_eq!(refs("far"), refs("new"));
    let outcome = import("old").expect_code(0);
    assert!(outcome.stderr.contains("refs/heads/main"), "{outcome}");
    assert_eq!(refs("far"), refs("new"));
    // In place of the tag, a branch with its name, as default branch.
    mirror_modules::git(&dir, &["tag", "--delete", "v1"]);
    mirror_modules::git(&dir, &["checkout", "--quiet", "-b", "v1"]);
    fs::write(dir.join("main.tf"), "# evil\n").unwrap();
    mirror_modules::commit(&dir);
    fill("evil");
    assert!(refs("evil").contains("refs/heads/v1"));
    let outcome = import("evil").expect_code(0);
    assert!(outcome.stderr.contains("refs/heads/v1"), "{outcome}");
    let (far, new) = (refs("far"), refs("new"));
    assert!(far.lines().filter(|it| !it.contains("provender-kept-")).eq(new.lines()), "{far}");
}

#[test]
fn links_of_a_repository_on_a_disk_lead_nowhere() {
    let scene = mirror_modules::scene();
    let source = mirror_modules::repository(&scene, "vpc", &[("main.tf", "")]);
    scene.cx.write("main.tf", format!("module \"vpc\" {{\n  source = \"{source}?ref=v1\"\n}}\n"));
    scene.run(["mirror", "--to", "disk", "--root", "."]).expect_code(0);
    let packs = scene.cx.work().join("disk/git/git.example.test/vpc.git/objects/pack");
    let elsewhere = scene.cx.path("elsewhere");
    fs::rename(&packs, &elsewhere).unwrap();
    fs::create_dir(&packs).unwrap();
    for name in tree::names(&elsewhere) {
        std::os::unix::fs::symlink(elsewhere.join(&name), packs.join(name)).unwrap();
    }
    let outcome = scene.run(["--offline", "mirror", "--from", "disk", "--to", "far"]);
    assert_ne!(outcome.code, 0, "{outcome}");
    assert!(!scene.cx.work().join("far/git/git.example.test/vpc.git").exists());
}

#[test]
fn denied_module_is_not_copied() {
    let scene = mirror_modules::scene();
    let app = mirror_modules::app();
    scene.run(["mirror", "--to", "near", "--platform", LINUX, &app]).expect_code(0);
    scene.cx.write("provender.hcl", format!("deny \"{app}@1.0.0\" {{}}\n"));
    let outcome = scene.run(["mirror", "--from", "near", "--to", "far"]).expect_code(12);
    assert!(outcome.stderr.contains("is denied"), "{outcome}");
    assert!(!scene.cx.work().join(format!("far/modules/{app}/1.0.0/module.zip")).exists());
}

#[test]
fn receipt_names_only_what_is_complete() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    let usual = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
    scene.run(usual).expect_code(0);
    scene.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    let name = |version| format!("far/{NET}/terraform-provider-net_{version}_{LINUX}.zip");
    scene.cx.write(&name("1.0.0"), "cut");
    fs::remove_dir_all(scene.cx.work().join(format!("far/{NET}/records/1.1.0"))).unwrap();
    fill_disk(&scene).expect_code(0);
    cross(&scene);
    assert_eq!(list(&scene, "near"), list(&scene, "far"));
}

/// Makes the lists of what runs wanted so old that they do not count.
fn forget_wishes(scene: &Scene, mirror: &str) {
    let wanted = scene.cx.work().join(mirror).join("wanted");
    for name in tree::names(&wanted) {
        crate::commands::scene::change(&wanted.join(name), |it| {
            it["date"] = "2020-01-01T00:00:00Z".into();
        });
    }
}

#[test]
fn disk_does_not_bring_what_the_far_side_denies() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    let near = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
    scene.run(near).expect_code(0);
    scene.run(["mirror", "--to", "far", "--platform", LINUX, &format!("{NET}@1.0.0")]);
    scene.cx.write("far.hcl", format!("deny \"{NET}@1.1.0\" {{}}\n"));
    let cross = ["--config", "far.hcl", "--offline", "mirror", "--from", "disk", "--to", "far"];
    fill_disk(&scene).expect_code(0);
    scene.run(cross).expect_code(12);
    let outcome = fill_disk(&scene).expect_code(0);
    assert!(outcome.stderr.contains("has denied or pruned: 1.1.0"), "{outcome}");
    assert!(!scene.cx.work().join("disk").join(NET).exists());
}

#[test]
fn disk_does_not_bring_modules_that_the_far_side_denies() {
    let scene = mirror_modules::scene();
    let app = mirror_modules::app();
    let near = ["mirror", "--to", "near", "--no-dependencies", "--all-versions", &app];
    scene.run(near).expect_code(0);
    scene.cx.write("far.hcl", format!("deny \"{app}@1.0.0\" {{}}\n"));
    let cross = ["--config", "far.hcl", "--offline", "mirror", "--from", "disk", "--to", "far"];
    scene.run(["mirror", "--from", "near", "--to", "disk"]).expect_code(0);
    scene.run(cross).expect_code(12);
    fill_disk(&scene).expect_code(0);
    assert!(!scene.cx.work().join("disk/modules").exists());
}

#[test]
fn pruned_version_comes_back_only_if_somebody_has_asked_for_it_since() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    let near = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
    scene.run(near).expect_code(0);
    scene.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    forget_wishes(&scene, "far");
    let older = format!("{NET}@1.0.0");
    scene.run(["mirror", "--to", "far", "--platform", LINUX, &older]).expect_code(0);
    let listed = || scene.cx.read(&format!("far/{NET}/index.json")).contains("1.1.0");
    for grace in ["14d", "0d"] {
        scene.run(["prune", "--mirror", "far", "--apply", "--grace", grace]).expect_code(0);
        fill_disk(&scene).expect_code(0);
        assert!(!scene.cx.work().join("disk").join(NET).exists(), "{grace}");
        assert!(!listed(), "{grace}");
    }
    forget_wishes(&scene, "near");
    scene.run(near).expect_code(0);
    fill_disk(&scene).expect_code(0);
    cross(&scene);
    assert!(listed());
}

#[test]
fn disk_replaces_what_verify_found_damaged() {
    let scene = mirror_modules::scene();
    let package = zip(&[file("main.tf", "")]);
    scene.registry.route("/files/mod.zip", Reply::body(package));
    scene.cx.write("root/main.tf", call("m", &scene.registry.url("/files/mod.zip")));
    let app = mirror_modules::app();
    let usual = ["mirror", "--to", "near", "--platform", LINUX, "--root", "root", "--", &app, NET];
    scene.run(usual).expect_code(0);
    scene.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    let far = scene.cx.work().join("far");
    let is_package = |name: &&String| [".zip", ".bin"].iter().any(|it| name.ends_with(it));
    let packages = || tree::names(&far).iter().filter(is_package).cloned().collect::<Vec<_>>();
    let before = packages();
    assert!(before.len() > 3, "{before:?}");
    for name in &before {
        let mut bytes = fs::read(far.join(name)).unwrap();
        bytes[45] ^= 1;
        fs::write(far.join(name), bytes).unwrap();
    }
    scene.run(["--offline", "verify", "--mirror", "far"]).expect_code(10);
    assert_eq!(packages(), before);
    let outcome = scene.run(["--offline", "verify", "--mirror", "far", "--fix"]);
    assert_ne!(outcome.code, 0, "{outcome}");
    fill_disk(&scene).expect_code(0);
    cross(&scene);
    scene.run(["--offline", "verify", "--mirror", "far"]).expect_code(0);
    assert_eq!(packages(), before);
}

#[test]
fn denials_and_wishes_cross_with_the_disk() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let scene = Scene::of([net.clone()]);
    let near = || {
        let usual = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
        scene.run(usual);
    };
    near();
    scene.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    fs::remove_dir_all(scene.cx.work().join("far/wanted")).unwrap();
    scene.registry.publish(&net.version("1.2.0"));
    near();
    scene.cx.write("provender.hcl", format!("deny \"{NET}@1.1.0\" {{ reason = \"evil\" }}\n"));
    near();
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    fill_disk(&scene).expect_code(0);
    let usual = ["--offline", "mirror", "--from", "disk", "--to", "far"];
    let outcome = scene.run(usual).expect_code(0);
    assert!(outcome.stderr.contains("1.1.0 is denied: evil"), "{outcome}");
    // The far side keeps 1.0.0, which no longer comes with a disk.
    scene.run(["prune", "--mirror", "far", "--apply"]).expect_code(0);
    let index: Value =
        serde_json::from_str(&scene.cx.read(&format!("far/{NET}/index.json"))).unwrap();
    assert_eq!(index["versions"], serde_json::json!({ "1.0.0": {}, "1.2.0": {} }));
}

#[test]
fn run_names_every_version_that_a_disk_denies() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    scene.run(["mirror", "--to", "disk", "--platform", LINUX, NET]).expect_code(0);
    // Somebody denies versions that do not exist yet.
    let versions: Vec<String> = (1..=20).map(|minor| format!("1.{minor}.0")).collect();
    for version in &versions {
        let note = r#"{"format_version":"1.0","kind":"denied","reason":"evil"}"#;
        scene.cx.write(&format!("disk/{NET}/withheld/{version}.json"), note);
    }
    let usual = ["--offline", "mirror", "--from", "disk", "--to", "far"];
    let outcome = scene.run(usual).expect_code(0);
    let is_named = |version: &String| outcome.stderr.contains(&format!("{version}, "));
    assert_eq!(versions.iter().filter(|it| is_named(it)).count(), 19, "{outcome}");
    assert!(outcome.stderr.contains("1.1.0 are denied: evil"), "{outcome}");
}

#[test]
fn disk_leaves_nothing_that_cannot_be_read_again() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    let usual = ["mirror", "--to", "disk", "--all-versions", "--platform", LINUX, NET];
    scene.run(usual).expect_code(0);
    for path in scene.records("disk") {
        if path.file_name().unwrap().to_str().unwrap().starts_with("1.1.0") {
            let mut record: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
            // It can be read, but grows when it is written with line breaks.
            let keys = record["release"]["signing_keys"].as_array_mut().unwrap();
            keys.extend(vec![serde_json::json!({ "ascii_armor": "x" }); 250_000]);
            fs::write(path, record.to_string()).unwrap();
        }
    }
    let fill = || scene.run(["--offline", "mirror", "--from", "disk", "--to", "far"]);
    let outcome = fill();
    assert!(outcome.code != 0 && outcome.stderr.contains("would be too large"), "{outcome}");
    scene.run(["list", "--mirror", "far"]).expect_code(0);
    let index = scene.cx.read(&format!("far/{NET}/index.json"));
    assert!(index.contains("1.0.0") && !index.contains("1.1.0"), "{index}");
    // A list of wishes grows when it is written again.
    let wishes: Vec<String> = (0..500_000).map(|minor| format!("1.{minor}.0")).collect();
    let list = serde_json::json!({
        "format_version": "1.0", "date": "2026-12-24T00:00:00Z", "providers": { NET: wishes },
    });
    scene.cx.write(&format!("disk/wanted/{}.json", "0".repeat(64)), list.to_string());
    let outcome = fill().expect_code(1);
    assert!(outcome.stderr.contains("disk/wanted"), "{outcome}");
    scene.run(["prune", "--mirror", "far"]).expect_code(0);
}

#[test]
fn receipt_must_be_a_list() {
    let scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    scene.cx.write("receipt.json", "{}");
    let usual = ["mirror", "--from", "near", "--to", "disk", "--except"];
    let outcome = scene.cx.run(usual.iter().chain(&["receipt.json"])).expect_code(1);
    assert!(outcome.stderr.contains("receipt.json"), "{outcome}");
    let outcome = scene.cx.run(usual.iter().chain(&["none.json"])).expect_code(1);
    assert!(outcome.stderr.contains("`provender list --mirror DIR --json`"), "{outcome}");
}
