//! Versions that a mirror has but does not show: denied, held back and pruned ones.

use std::fs;

use serde_json::{Value, json};

use crate::commands::scene::{LINUX, Scene};
use crate::commands::verify::mirror::problems;
use crate::support::archive::{release, zh, zip};
use crate::support::{Outcome, ProviderSpec};

const NET: &str = "registry.example.test/acme/net";
const DNS: &str = "registry.example.test/acme/dns";
const DENY: &str =
    "deny \"registry.example.test/acme/net@1.1.0\" { reason = \"deletes buckets\" }\n";

fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0").version("1.2.0")
}

/// A mirror of three versions.
fn mirrored() -> Scene {
    let scene = Scene::of([net(), ProviderSpec::new("acme/dns").version("1.0.0")]);
    scene.mirror(["--all-versions", NET]).expect_code(0);
    scene
}

/// The versions that clients see, as a network mirror, a registry and a filesystem mirror.
fn seen(scene: &Scene) -> [Vec<String>; 3] {
    let of_registry: Value =
        serde_json::from_slice(&fs::read(scene.mirrored("net").join("versions")).unwrap()).unwrap();
    let offered = of_registry["versions"].as_array().unwrap().iter();
    let offered = offered.map(|it| it["version"].as_str().unwrap().to_owned()).collect();
    let index = scene.mirror_json("index.json");
    let listed = index["versions"].as_object().unwrap().keys().cloned().collect();
    let names = fs::read_dir(scene.mirrored("net")).unwrap();
    let names = names.map(|it| it.unwrap().file_name().into_string().unwrap());
    let end = format!("_{LINUX}.zip");
    let version = |name: String| {
        let rest = name.strip_prefix("terraform-provider-net_")?.strip_suffix(&end)?;
        Some(rest.to_owned())
    };
    let mut files: Vec<String> = names.filter_map(version).collect();
    files.sort();
    [offered, listed, files]
}

#[track_caller]
fn sees(scene: &Scene, versions: &[&str]) {
    assert_eq!(seen(scene), [versions; 3]);
}

fn warnings(scene: &Scene) -> Value {
    let list = fs::read(scene.mirrored("net").join("versions")).unwrap();
    let list: Value = serde_json::from_slice(&list).unwrap();
    list.get("warnings").cloned().unwrap_or_default()
}

fn verify(scene: &Scene) -> Outcome {
    scene.run(["verify", "--mirror", "mirror", "--json"])
}

#[test]
fn denied_version_disappears_for_everybody_until_it_is_allowed() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", DENY);
    // Whatever the run is about.
    scene.mirror([DNS]).expect_code(0);
    sees(&scene, &["1.0.0", "1.2.0"]);
    assert_eq!(warnings(&scene), json!(["1.1.0 is denied: deletes buckets"]));
    verify(&scene).expect_code(0);
    // A run without the file neither forgets that nor brings the version back.
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    let outcome = scene.mirror(["--all-versions", NET]).expect_code(12);
    assert!(outcome.stderr.contains("1.1.0 is denied: deletes buckets"), "{outcome}");
    sees(&scene, &["1.0.0", "1.2.0"]);
    scene.run(["verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    sees(&scene, &["1.0.0", "1.2.0"]);
    scene.cx.write("provender.hcl", format!("{DENY}allow \"{NET}@1.1.0\" {{}}\n"));
    scene.registry.clear_requests();
    scene.mirror([DNS]).expect_code(0);
    sees(&scene, &["1.0.0", "1.1.0", "1.2.0"]);
    assert!(!scene.registry.request_lines().iter().any(|line| line.contains(".zip")));
    assert_eq!(warnings(&scene), Value::Null);
    verify(&scene).expect_code(0);
}

#[test]
fn dry_run_names_what_would_disappear() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", DENY);
    let outcome = scene.mirror(["--dry-run", DNS]).expect_code(0);
    let expected = "without `--dry-run`, clients of the mirror";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert!(outcome.stderr.contains("1.1.0 is denied: deletes buckets"), "{outcome}");
    sees(&scene, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn denied_version_is_reported_once_with_all_that_need_it() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([DNS]).expect_code(0);
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    fs::create_dir(scene.cx.work().join(".git")).unwrap();
    for dir in ["envs/a", "envs/b"] {
        scene.root_in(dir, [("acme/net", "1.1.0")]);
        let lock = format!("provider \"{NET}\" {{\n  version = \"1.1.0\"\n}}\n");
        scene.cx.write(&format!("{dir}/.terraform.lock.hcl"), lock);
    }
    let arguments = ["--platform", "darwin_arm64", "--root", "envs/a", "envs/b"];
    for file in [DENY, ""] {
        scene.cx.write("provender.hcl", file);
        let outcome = scene.mirror(arguments).expect_code(12);
        assert_eq!(outcome.stderr.matches("is denied").count(), 1, "{outcome}");
        let names = "needed by `place/envs/a`, `place/envs/b`";
        assert!(outcome.stderr.contains(names), "{outcome}");
    }
}

#[test]
fn archive_of_a_denied_version_in_its_old_place_is_a_problem() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([NET]).expect_code(0);
    let name = format!("terraform-provider-net_1.1.0_{LINUX}.zip");
    let (usual, away) =
        (scene.mirrored("net").join(&name), scene.mirrored("net").join("withheld").join(&name));
    fs::copy(away, usual).unwrap();
    let outcome = verify(&scene).expect_code(10);
    assert_eq!(problems(&outcome), [format!("wrong-index 1.1.0 {LINUX}")]);
    scene.run(["verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    sees(&scene, &["1.0.0", "1.2.0"]);
}

#[test]
fn nothing_takes_a_denied_version_from_the_mirror_that_hides_it() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", DENY.replace("1.1.0", "1.2.0"));
    scene.mirror([NET]);
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    let name = format!("terraform-provider-net_1.2.0_{LINUX}.zip");
    let net = scene.mirrored("net");
    fs::copy(net.join("withheld").join(&name), net.join(&name)).unwrap();
    scene.root([("acme/net", ">= 1.0.0")]);
    scene.run(["lock", "--platform", LINUX, "--from", "mirror"]).expect_code(0);
    assert!(scene.lock_file().unwrap().contains("\"1.1.0\""));
    let mirror = |wish: &str| {
        let usual = ["--offline", "mirror", "--from", "mirror", "--to", "copy"];
        scene.cx.run(usual.into_iter().chain(["--platform", LINUX, wish]))
    };
    mirror(NET).expect_code(0);
    let copied = scene.names(&format!("copy/{NET}"));
    assert!(copied.contains(&name.replace("1.2.0", "1.1.0")) && !copied.contains(&name));
    mirror(&format!("{NET}@1.2.0")).expect_code(12);
    scene.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.2.0\"\n}}\n"));
    let outcome = mirror("--lock=lock.hcl");
    assert!(outcome.code != 0 && outcome.stderr.contains("denied: deletes buckets"), "{outcome}");
    let listed = scene.run(["list", "--mirror", "mirror", "--json"]).expect_code(0).json();
    let packages = listed["packages"].as_array().unwrap();
    assert!(!packages.iter().any(|it| it["version"] == "1.2.0"), "{listed}");
    // The whole mirror can be copied.
    scene.run(["--offline", "mirror", "--from", "mirror", "--to", "whole"]).expect_code(0);
}

#[test]
fn run_names_denied_versions_that_come_back() {
    let scene = mirrored();
    let name =
        scene.mirrored("net").join(format!("withheld/terraform-provider-net_1.1.0_{LINUX}.zip"));
    for (is_there, expected) in
        [(true, "can select these versions"), (false, "once they are mirrored")]
    {
        scene.cx.write("provender.hcl", DENY);
        scene.mirror([DNS]).expect_code(0);
        if !is_there {
            fs::write(&name, "evil").unwrap();
        }
        scene.cx.write("provender.hcl", "allow \"*/*/*\" {}\n");
        let outcome = scene.mirror([DNS]).expect_code(0);
        assert!(outcome.stderr.contains("1.1.0 was denied: deletes buckets"), "{outcome}");
        assert!(outcome.stderr.contains(expected), "{outcome}");
    }
    sees(&scene, &["1.0.0", "1.2.0"]);
}

#[test]
fn users_of_the_mirror_learn_what_is_held_back() {
    let day = std::time::Duration::from_secs(24 * 60 * 60);
    let net = |age| {
        let net = ProviderSpec::new("acme/net").version("1.0.0").age(day * 30);
        net.version("1.1.0").age(day * age)
    };
    let scene = Scene::of([net(1)]);
    scene.cx.write("provender.hcl", "min_age = \"7d\"\n");
    scene.mirror([NET]).expect_code(0);
    let held = warnings(&scene)[0].as_str().unwrap().to_owned();
    assert!(held.starts_with("1.1.0 is held back until 20"), "{held}");
    assert!(held.ends_with("UTC, because it is too new"), "{held}");
    scene.registry.publish(&net(8));
    scene.mirror([NET]).expect_code(0);
    assert_eq!(warnings(&scene), Value::Null);
    sees(&scene, &["1.0.0", "1.1.0"]);
}

#[test]
fn run_puts_right_what_an_interrupted_one_has_left() {
    let scene = mirrored();
    let net = scene.mirrored("net");
    let names = ["index.json", "1.1.0.json", &format!("terraform-provider-net_1.1.0_{LINUX}.zip")];
    let before = names.map(|name| fs::read(net.join(name)).unwrap());
    scene.cx.write("provender.hcl", DENY);
    let outcome = scene.mirror([DNS]).expect_code(0);
    assert!(outcome.stderr.contains("1.1.0 is denied: deletes buckets"), "{outcome}");
    // The note is there, but clients still see the version.
    for (name, bytes) in names.iter().zip(before) {
        fs::write(net.join(name), bytes).unwrap();
    }
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    scene.mirror([DNS]).expect_code(0);
    sees(&scene, &["1.0.0", "1.2.0"]);
    verify(&scene).expect_code(0);
}

#[test]
fn denied_version_is_remembered_before_it_is_mirrored() {
    let scene = Scene::of([net()]);
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    scene.mirror(["--all-versions", NET]).expect_code(12);
    sees(&scene, &["1.0.0", "1.2.0"]);
}

#[test]
fn denied_version_hides_under_no_other_name() {
    let scene = mirrored();
    let net = scene.mirrored("net");
    let name = |version| net.join(format!("terraform-provider-net_{version}_{LINUX}.zip"));
    fs::copy(name("1.1.0"), name("1.1")).unwrap();
    let unpacked = net.join("1.1.0").join(LINUX);
    fs::create_dir_all(&unpacked).unwrap();
    fs::write(unpacked.join("terraform-provider-net"), "").unwrap();
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([DNS]).expect_code(0);
    sees(&scene, &["1.0.0", "1.2.0"]);
    assert!(!unpacked.exists());
    verify(&scene).expect_code(0);
}

#[test]
fn tools_find_no_archive_of_a_denied_version() {
    let scene =
        Scene::of([net().version("1.3.0-beta1"), ProviderSpec::new("acme/dns").version("1.0.0")]);
    scene.mirror([NET, &format!("{NET}@1.1.0"), &format!("{NET}@1.3.0-beta1"), DNS]).expect_code(0);
    let net = scene.mirrored("net");
    let name = |version| format!("terraform-provider-net_{version}_{LINUX}.zip");
    // The tools lower-case all of these names, and ignore what follows the platform.
    for (from, to) in [
        ("1.1.0", format!("Terraform-Provider-NET_1.1.0_{LINUX}.ZIP")),
        ("1.1.0", format!("terraform-provider-net_1.1.0_{LINUX}_x.zip")),
        ("1.3.0-beta1", name("1.3.0-BETA1")),
    ] {
        fs::copy(net.join(name(from)), net.join(to)).unwrap();
    }
    let deny = format!("deny \"{NET}@1.1.0\" {{}}\ndeny \"{NET}@1.3.0-beta1\" {{}}\n");
    scene.cx.write("provender.hcl", deny);
    scene.mirror([DNS]).expect_code(0);
    let archives = scene.names(&format!("mirror/{NET}"));
    let archives = archives.iter().filter(|it| it.to_lowercase().ends_with(".zip"));
    let seen: Vec<&String> = archives.filter(|it| !it.contains('/')).collect();
    assert_eq!(seen, [&name("1.2.0")]);
}

#[test]
fn denied_version_leaves_the_index_of_another_program() {
    let scene = mirrored();
    let net = scene.mirrored("net");
    for name in scene.names(&format!("mirror/{NET}")) {
        let is_of_terraform = ["json", "zip"].iter().any(|it| name.ends_with(it));
        if !is_of_terraform || name.contains('/') {
            let _ = fs::remove_file(net.join(&name));
        }
    }
    fs::remove_dir_all(net.join("records")).unwrap();
    scene.cx.write("provender.hcl", DENY);
    // The run does not need the provider, so it does not ask its registry.
    scene.mirror(["--offline", DNS]);
    let index = scene.mirror_json("index.json");
    assert_eq!(index["versions"], json!({ "1.0.0": {}, "1.2.0": {} }));
}

#[test]
fn denied_version_disappears_although_another_archive_is_undecided() {
    let scene = mirrored();
    let (net, name) = (scene.mirrored("net"), format!("terraform-provider-net_0.9.0_{LINUX}.zip"));
    let package = zip(&release("net", "0.9.0", "5", 0));
    let entry = json!({ "url": name, "hashes": [zh(&package)] });
    fs::write(net.join(&name), package).unwrap();
    let document = json!({ "archives": { LINUX: entry } });
    fs::write(net.join("0.9.0.json"), document.to_string()).unwrap();
    scene.cx.write("provender.hcl", DENY);
    scene.run(["--offline", "mirror", "--to", "mirror", "--root", "."]);
    let [_, listed, files] = seen(&scene);
    assert!(!listed.contains(&"1.1.0".to_owned()) && !files.contains(&"1.1.0".to_owned()));
}

#[test]
fn mirror_is_not_emptied_by_a_project_file() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", "deny \"*/*/*\" {}\ndeny \"registry.example.test/*/*\" {}\n");
    scene.cx.write("main.tf", "terraform {}\n");
    let outcome = scene.mirror(["--root", "."]).expect_code(1);
    assert!(outcome.stderr.contains("correct the `deny` blocks"), "{outcome}");
    sees(&scene, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn only_version_of_a_mirror_is_denied_once_there_is_another() {
    let scene = Scene::of([net()]);
    scene.mirror([&format!("{NET}@1.1.0")]).expect_code(0);
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    sees(&scene, &["1.0.0"]);
}

#[test]
fn only_the_proved_archive_comes_back() {
    let scene = mirrored();
    forget_wishes(&scene);
    scene.mirror([&format!("{NET}@1.2.0")]).expect_code(0);
    prune(&scene, ["--apply"]).expect_code(0);
    let net = scene.mirrored("net");
    let name = format!("terraform-provider-net_1.1.0_{LINUX}.zip");
    let away = net.join("withheld").join(&name);
    let mut evil = fs::read(&away).unwrap();
    let good = evil.clone();
    evil[40] ^= 1;
    fs::write(&away, evil).unwrap();
    // A program beside a note whose time is over.
    let unpacked = net.join("withheld/1.2.0").join(LINUX);
    fs::create_dir_all(&unpacked).unwrap();
    fs::write(unpacked.join("terraform-provider-net"), "evil").unwrap();
    let over = r#"{"format_version":"1.0","kind":"held-back","until":"2020-01-01T00:00:00Z"}"#;
    fs::write(net.join("withheld/1.2.0.json"), over).unwrap();
    scene.mirror(["--all-versions", NET]).expect_code(0);
    assert_eq!(fs::read(net.join(name)).unwrap(), good);
    assert!(!net.join("1.2.0").join(LINUX).exists());
    sees(&scene, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn verify_looks_at_notes_and_lists() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([DNS]).expect_code(0);
    let outcome = scene.run(["verify", "--mirror", "mirror"]).expect_code(0);
    assert!(outcome.stderr.contains("1.1.0 is denied: deletes buckets"), "{outcome}");
    let (withheld, wanted) =
        (scene.mirrored("net").join("withheld"), scene.cx.work().join("mirror/wanted"));
    for dir in [withheld, wanted] {
        std::os::unix::fs::symlink("/", dir.join("all")).unwrap();
        fs::write(dir.join("index.html"), "<script>").unwrap();
    }
    let outcome = verify(&scene).expect_code(11);
    assert_eq!(problems(&outcome).len(), 4, "{outcome}");
}

pub(super) fn prune<const N: usize>(scene: &Scene, more: [&str; N]) -> Outcome {
    scene.cx.run(["prune", "--mirror", "mirror"].into_iter().chain(more))
}

/// Makes the lists of earlier runs so old that they no longer count.
pub(super) fn forget_wishes(scene: &Scene) {
    for entry in fs::read_dir(scene.cx.work().join("mirror/wanted")).unwrap() {
        let path = entry.unwrap().path();
        let mut list: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        list["date"] = json!("2020-01-01T00:00:00Z");
        fs::write(path, list.to_string()).unwrap();
    }
}

#[test]
fn prune_removes_what_nothing_has_needed_for_long() {
    let scene = mirrored();
    let outcome = prune(&scene, ["--apply"]).expect_code(0);
    assert!(outcome.stdout.contains("nothing"), "{outcome}");
    sees(&scene, &["1.0.0", "1.1.0", "1.2.0"]);
    forget_wishes(&scene);
    scene.mirror([&format!("{NET}@1.2.0")]).expect_code(0);
    scene.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n"));
    let outcome = prune(&scene, ["--lock", "lock.hcl"]).expect_code(0);
    assert!(outcome.stdout.contains("1.1.0") && !outcome.stdout.contains("1.0.0"), "{outcome}");
    assert!(outcome.stdout.contains("2020-01-01"), "{outcome}");
    sees(&scene, &["1.0.0", "1.1.0", "1.2.0"]);
    prune(&scene, ["--lock", "lock.hcl", "--apply"]).expect_code(0);
    sees(&scene, &["1.0.0", "1.2.0"]);
    assert_eq!(warnings(&scene), Value::Null);
    verify(&scene).expect_code(0);
    // Whoever needs it within two weeks gets it without a download.
    scene.registry.clear_requests();
    scene.mirror([&format!("{NET}@1.1.0")]).expect_code(0);
    assert!(!scene.registry.request_lines().iter().any(|line| line.contains(".zip")));
    sees(&scene, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn prune_keeps_what_a_root_module_gets_and_not_what_is_denied() {
    let scene = mirrored();
    forget_wishes(&scene);
    scene.root([("acme/net", "")]);
    scene.cx.write("provender.hcl", format!("deny \"{NET}@1.2.0\" {{\n  reason = \"bad\"\n}}\n"));
    prune(&scene, ["--apply"]).expect_code(0);
    sees(&scene, &["1.1.0"]);
}

#[test]
fn files_of_pruned_versions_are_deleted_after_the_grace_time() {
    let scene = mirrored();
    forget_wishes(&scene);
    scene.mirror([&format!("{NET}@1.2.0")]).expect_code(0);
    prune(&scene, ["--apply"]).expect_code(0);
    let withheld = || scene.names("mirror/registry.example.test/acme/net/withheld").len();
    assert_eq!(withheld(), 4);
    prune(&scene, ["--apply"]).expect_code(0);
    assert_eq!(withheld(), 4);
    prune(&scene, ["--apply", "--grace", "0d"]).expect_code(0);
    // The notes stay, for the next receipt.
    let left = scene.names("mirror/registry.example.test/acme/net/withheld");
    assert_eq!(left, ["1.0.0.json", "1.1.0.json"]);
    sees(&scene, &["1.2.0"]);
    verify(&scene).expect_code(0);
}

#[test]
fn mirror_is_only_emptied_on_request() {
    let scene = mirrored();
    forget_wishes(&scene);
    let outcome = prune(&scene, []).expect_code(0);
    assert!(outcome.stderr.contains("`--apply --all`"), "{outcome}");
    prune(&scene, ["--apply"]).expect_code(1);
    sees(&scene, &["1.0.0", "1.1.0", "1.2.0"]);
    prune(&scene, ["--apply", "--all"]).expect_code(0);
    assert!(!scene.mirrored("net").join("index.json").exists());
}

#[test]
fn only_what_clients_see_is_what_a_root_module_needs() {
    let scene = mirrored();
    scene.cx.write("provender.hcl", DENY.replace("1.1.0", "1.2.0"));
    scene.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    fs::remove_file(scene.cx.work().join("provender.hcl")).unwrap();
    forget_wishes(&scene);
    scene.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    scene.root_in("envs/a", [("acme/net", ">= 1.1.0")]);
    let (net, name) =
        (scene.mirrored("net"), |version| format!("terraform-provider-net_{version}_{LINUX}.zip"));
    // An empty file, and the archive of a denied version.
    fs::write(net.join(name("1.9.9")), "").unwrap();
    fs::copy(net.join("withheld").join(name("1.2.0")), net.join(name("1.2.0"))).unwrap();
    prune(&scene, ["--recursive", "--apply"]).expect_code(0);
    assert_eq!(scene.mirror_json("index.json")["versions"], json!({ "1.0.0": {}, "1.1.0": {} }));
}

#[test]
fn prune_finishes_what_another_has_only_noted() {
    let scene = mirrored();
    forget_wishes(&scene);
    scene.mirror(["--all-versions", &format!("{NET}@!= 1.1.0")]).expect_code(0);
    let noted = r#"{"format_version":"1.0","kind":"pruned","at":"2020-01-01T00:00:00Z"}"#;
    scene.cx.write(&format!("mirror/{NET}/withheld/1.1.0.json"), noted);
    prune(&scene, ["--apply"]).expect_code(0);
    sees(&scene, &["1.0.0", "1.2.0"]);
    verify(&scene).expect_code(0);
}

#[test]
fn lock_files_beside_root_modules_count() {
    let scene = mirrored();
    forget_wishes(&scene);
    scene.mirror([&format!("{NET}@1.2.0")]).expect_code(0);
    let call = "module \"m\" {\n  source  = \"acme/vpc/aws\"\n  version = \"1.0.0\"\n}\n";
    scene.cx.write("envs/a/main.tf", call);
    // The module is missing, so its requirements are unknown.
    let outcome = prune(&scene, ["--recursive", "--apply"]);
    assert_ne!(outcome.code, 0, "{outcome}");
    sees(&scene, &["1.0.0", "1.1.0", "1.2.0"]);
    let lock = format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n");
    scene.cx.write("envs/a/.terraform.lock.hcl", lock);
    prune(&scene, ["--recursive", "--apply"]).expect_code(0);
    sees(&scene, &["1.0.0", "1.2.0"]);
}

#[test]
fn signers_are_remembered_when_everything_was_pruned() {
    let scene = mirrored();
    forget_wishes(&scene);
    prune(&scene, ["--apply", "--all", "--grace", "0d"]).expect_code(0);
    let name = format!("disk/{NET}/terraform-provider-net_1.3.0_{LINUX}.zip");
    scene.cx.write(&name, zip(&release("net", "1.3.0", "5", 0)));
    scene.run(["--offline", "mirror", "--from", "disk", "--to", "mirror"]).expect_code(10);
    assert!(!scene.mirrored("net").join("index.json").exists());
}

#[test]
fn archive_in_the_place_of_a_hidden_one_is_not_listed_with_its_version() {
    let scene = mirrored();
    let archive = scene.mirrored("net").join(format!("terraform-provider-net_1.1.0_{LINUX}.zip"));
    let genuine = fs::read(&archive).unwrap();
    scene.cx.write("provender.hcl", DENY);
    scene.mirror([DNS]).expect_code(0);
    fs::write(&archive, vec![0; genuine.len()]).unwrap();
    scene.cx.write("provender.hcl", format!("allow \"{NET}@1.1.0\" {{}}\n"));
    scene.mirror([DNS]).expect_code(0);
    assert_eq!(fs::read(&archive).unwrap(), genuine);
}
