//! Versions that a mirror has but does not show: denied, held back and pruned ones.

use std::fs;

use serde_json::{Value, json};

use crate::commands::fixture::{Fixture, LINUX};
use crate::commands::verify::mirror::problems;
use crate::support::archive::{release_entries, zh, zip};
use crate::support::{Outcome, ProviderSpec};

const NET: &str = "registry.example.test/acme/net";
const DNS: &str = "registry.example.test/acme/dns";
const DENY: &str =
    "deny \"registry.example.test/acme/net@1.1.0\" { reason = \"deletes buckets\" }\n";

fn net() -> ProviderSpec {
    ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0").version("1.2.0")
}

/// A mirror of three versions.
fn mirrored() -> Fixture {
    let fixture = Fixture::with_providers([net(), ProviderSpec::new("acme/dns").version("1.0.0")]);
    fixture.mirror(["--all-versions", NET]).expect_code(0);
    fixture
}

/// The versions that clients see, as a network mirror, a registry and a filesystem mirror.
fn visible_versions(fixture: &Fixture) -> [Vec<String>; 3] {
    let of_registry: Value =
        serde_json::from_slice(&fs::read(fixture.mirrored("net").join("versions")).unwrap())
            .unwrap();
    let offered = of_registry["versions"].as_array().unwrap().iter();
    let offered = offered.map(|it| it["version"].as_str().unwrap().to_owned()).collect();
    let index = fixture.mirror_json("index.json");
    let listed = index["versions"].as_object().unwrap().keys().cloned().collect();
    let names = fs::read_dir(fixture.mirrored("net")).unwrap();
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
fn assert_visible(fixture: &Fixture, versions: &[&str]) {
    assert_eq!(visible_versions(fixture), [versions; 3]);
}

fn warnings(fixture: &Fixture) -> Value {
    let list = fs::read(fixture.mirrored("net").join("versions")).unwrap();
    let list: Value = serde_json::from_slice(&list).unwrap();
    list.get("warnings").cloned().unwrap_or_default()
}

fn verify(fixture: &Fixture) -> Outcome {
    fixture.run(["verify", "--mirror", "mirror", "--json"])
}

#[test]
fn denied_version_disappears_for_everybody_until_it_is_allowed() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY);
    // Whatever the run is about.
    fixture.mirror([DNS]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    assert_eq!(warnings(&fixture), json!(["1.1.0 is denied: deletes buckets"]));
    verify(&fixture).expect_code(0);
    // A run without the file neither forgets that nor brings the version back.
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    let outcome = fixture.mirror(["--all-versions", NET]).expect_code(12);
    assert!(outcome.stderr.contains("1.1.0 is denied: deletes buckets"), "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    fixture.run(["verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    fixture.cx.write("provender.hcl", format!("{DENY}allow \"{NET}@1.1.0\" {{}}\n"));
    fixture.registry.clear_requests();
    fixture.mirror([DNS]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
    assert!(!fixture.registry.request_lines().iter().any(|line| line.contains(".zip")));
    assert_eq!(warnings(&fixture), Value::Null);
    verify(&fixture).expect_code(0);
}

#[test]
fn dry_run_names_what_would_disappear() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY);
    let outcome = fixture.mirror(["--dry-run", DNS]).expect_code(0);
    let expected = "without `--dry-run`, clients of the mirror";
    assert!(outcome.stderr.contains(expected), "{outcome}");
    assert!(outcome.stderr.contains("1.1.0 is denied: deletes buckets"), "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn denied_version_is_reported_once_with_all_that_need_it() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([DNS]).expect_code(0);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();
    for dir in ["envs/a", "envs/b"] {
        fixture.root_in(dir, [("acme/net", "1.1.0")]);
        let lock = format!("provider \"{NET}\" {{\n  version = \"1.1.0\"\n}}\n");
        fixture.cx.write(&format!("{dir}/.terraform.lock.hcl"), lock);
    }
    let arguments = ["--platform", "darwin_arm64", "--root", "envs/a", "envs/b"];
    for file in [DENY, ""] {
        fixture.cx.write("provender.hcl", file);
        let outcome = fixture.mirror(arguments).expect_code(12);
        assert_eq!(outcome.stderr.matches("is denied").count(), 1, "{outcome}");
        let names = "needed by `place/envs/a`, `place/envs/b`";
        assert!(outcome.stderr.contains(names), "{outcome}");
    }
}

#[test]
fn archive_of_a_denied_version_at_its_old_path_is_a_problem() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([NET]).expect_code(0);
    let name = format!("terraform-provider-net_1.1.0_{LINUX}.zip");
    let (usual, away) =
        (fixture.mirrored("net").join(&name), fixture.mirrored("net").join("withheld").join(&name));
    fs::copy(away, usual).unwrap();
    let outcome = verify(&fixture).expect_code(10);
    assert_eq!(problems(&outcome), [format!("wrong-index 1.1.0 {LINUX}")]);
    fixture.run(["verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
}

#[test]
fn nothing_takes_a_denied_version_from_the_mirror_that_hides_it() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY.replace("1.1.0", "1.2.0"));
    fixture.mirror([NET]);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    let name = format!("terraform-provider-net_1.2.0_{LINUX}.zip");
    let net = fixture.mirrored("net");
    fs::copy(net.join("withheld").join(&name), net.join(&name)).unwrap();
    fixture.root([("acme/net", ">= 1.0.0")]);
    fixture.run(["lock", "--platform", LINUX, "--from", "mirror"]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("\"1.1.0\""));
    let mirror = |wish: &str| {
        let usual = ["--offline", "mirror", "--from", "mirror", "--to", "copy"];
        fixture.cx.run(usual.into_iter().chain(["--platform", LINUX, wish]))
    };
    mirror(NET).expect_code(0);
    let copied = fixture.names(&format!("copy/{NET}"));
    assert!(copied.contains(&name.replace("1.2.0", "1.1.0")) && !copied.contains(&name));
    mirror(&format!("{NET}@1.2.0")).expect_code(12);
    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.2.0\"\n}}\n"));
    let outcome = mirror("--lock=lock.hcl");
    assert!(outcome.code != 0 && outcome.stderr.contains("denied: deletes buckets"), "{outcome}");
    let listed = fixture.run(["list", "--mirror", "mirror", "--json"]).expect_code(0).json();
    let packages = listed["packages"].as_array().unwrap();
    assert!(!packages.iter().any(|it| it["version"] == "1.2.0"), "{listed}");
    // The whole mirror can be copied.
    fixture.run(["--offline", "mirror", "--from", "mirror", "--to", "whole"]).expect_code(0);
}

#[test]
fn run_names_denied_versions_that_come_back() {
    let fixture = mirrored();
    let name =
        fixture.mirrored("net").join(format!("withheld/terraform-provider-net_1.1.0_{LINUX}.zip"));
    for (is_there, expected) in
        [(true, "can select these versions"), (false, "once they are mirrored")]
    {
        fixture.cx.write("provender.hcl", DENY);
        fixture.mirror([DNS]).expect_code(0);
        if !is_there {
            fs::write(&name, "evil").unwrap();
        }
        fixture.cx.write("provender.hcl", "allow \"*/*/*\" {}\n");
        let outcome = fixture.mirror([DNS]).expect_code(0);
        assert!(outcome.stderr.contains("1.1.0 was denied: deletes buckets"), "{outcome}");
        assert!(outcome.stderr.contains(expected), "{outcome}");
    }
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
}

#[test]
fn users_of_the_mirror_learn_what_is_held_back() {
    let day = std::time::Duration::from_secs(24 * 60 * 60);
    let net = |age| {
        let net = ProviderSpec::new("acme/net").version("1.0.0").age(day * 30);
        net.version("1.1.0").age(day * age)
    };
    let fixture = Fixture::with_providers([net(1)]);
    fixture.cx.write("provender.hcl", "min_age = \"7d\"\n");
    fixture.mirror([NET]).expect_code(0);
    let held = warnings(&fixture)[0].as_str().unwrap().to_owned();
    assert!(held.starts_with("1.1.0 is held back until 20"), "{held}");
    assert!(held.ends_with("UTC, because it is too new"), "{held}");
    fixture.registry.publish(&net(8));
    fixture.mirror([NET]).expect_code(0);
    assert_eq!(warnings(&fixture), Value::Null);
    assert_visible(&fixture, &["1.0.0", "1.1.0"]);
}

#[test]
fn run_repairs_what_an_interrupted_one_has_left() {
    let fixture = mirrored();
    let net = fixture.mirrored("net");
    let names = ["index.json", "1.1.0.json", &format!("terraform-provider-net_1.1.0_{LINUX}.zip")];
    let before = names.map(|name| fs::read(net.join(name)).unwrap());
    fixture.cx.write("provender.hcl", DENY);
    let outcome = fixture.mirror([DNS]).expect_code(0);
    assert!(outcome.stderr.contains("1.1.0 is denied: deletes buckets"), "{outcome}");
    // The note is there, but clients still see the version.
    for (name, bytes) in names.iter().zip(before) {
        fs::write(net.join(name), bytes).unwrap();
    }
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    fixture.mirror([DNS]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    verify(&fixture).expect_code(0);
}

#[test]
fn denied_version_is_remembered_before_it_is_mirrored() {
    let fixture = Fixture::with_providers([net()]);
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    fixture.mirror(["--all-versions", NET]).expect_code(12);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
}

#[test]
fn denied_version_hides_under_no_other_name() {
    let fixture = mirrored();
    let net = fixture.mirrored("net");
    let name = |version| net.join(format!("terraform-provider-net_{version}_{LINUX}.zip"));
    fs::copy(name("1.1.0"), name("1.1")).unwrap();
    let unpacked = net.join("1.1.0").join(LINUX);
    fs::create_dir_all(&unpacked).unwrap();
    fs::write(unpacked.join("terraform-provider-net"), "").unwrap();
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([DNS]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    assert!(!unpacked.exists());
    verify(&fixture).expect_code(0);
}

#[test]
fn tools_find_no_archive_of_a_denied_version() {
    let fixture = Fixture::with_providers([
        net().version("1.3.0-beta1"),
        ProviderSpec::new("acme/dns").version("1.0.0"),
    ]);
    fixture
        .mirror([NET, &format!("{NET}@1.1.0"), &format!("{NET}@1.3.0-beta1"), DNS])
        .expect_code(0);
    let net = fixture.mirrored("net");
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
    fixture.cx.write("provender.hcl", deny);
    fixture.mirror([DNS]).expect_code(0);
    let archives = fixture.names(&format!("mirror/{NET}"));
    let archives = archives.iter().filter(|it| it.to_lowercase().ends_with(".zip"));
    let visible_versions: Vec<&String> = archives.filter(|it| !it.contains('/')).collect();
    assert_eq!(visible_versions, [&name("1.2.0")]);
}

#[test]
fn denied_version_leaves_the_index_of_another_program() {
    let fixture = mirrored();
    let net = fixture.mirrored("net");
    for name in fixture.names(&format!("mirror/{NET}")) {
        let is_of_terraform = ["json", "zip"].iter().any(|it| name.ends_with(it));
        if !is_of_terraform || name.contains('/') {
            let _ = fs::remove_file(net.join(&name));
        }
    }
    fs::remove_dir_all(net.join("records")).unwrap();
    fixture.cx.write("provender.hcl", DENY);
    // The run does not need the provider, so it does not ask its registry.
    fixture.mirror(["--offline", DNS]);
    let index = fixture.mirror_json("index.json");
    assert_eq!(index["versions"], json!({ "1.0.0": {}, "1.2.0": {} }));
}

#[test]
fn denied_version_disappears_although_another_archive_is_undecided() {
    let fixture = mirrored();
    let (net, name) =
        (fixture.mirrored("net"), format!("terraform-provider-net_0.9.0_{LINUX}.zip"));
    let package = zip(&release_entries("net", "0.9.0", "5", 0));
    let entry = json!({ "url": name, "hashes": [zh(&package)] });
    fs::write(net.join(&name), package).unwrap();
    let document = json!({ "archives": { LINUX: entry } });
    fs::write(net.join("0.9.0.json"), document.to_string()).unwrap();
    fixture.cx.write("provender.hcl", DENY);
    fixture.run(["--offline", "mirror", "--to", "mirror", "--root", "."]);
    let [_, listed, files] = visible_versions(&fixture);
    assert!(!listed.contains(&"1.1.0".to_owned()) && !files.contains(&"1.1.0".to_owned()));
}

#[test]
fn mirror_is_not_emptied_by_a_project_file() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", "deny \"*/*/*\" {}\ndeny \"registry.example.test/*/*\" {}\n");
    fixture.cx.write("main.tf", "terraform {}\n");
    let outcome = fixture.mirror(["--root", "."]).expect_code(1);
    assert!(outcome.stderr.contains("correct the `deny` blocks"), "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn only_version_of_a_mirror_is_denied_once_there_is_another() {
    let fixture = Fixture::with_providers([net()]);
    fixture.mirror([&format!("{NET}@1.1.0")]).expect_code(0);
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    assert_visible(&fixture, &["1.0.0"]);
}

#[test]
fn only_the_verified_archive_comes_back() {
    let fixture = mirrored();
    expire_retention_lists(&fixture);
    fixture.mirror([&format!("{NET}@1.2.0")]).expect_code(0);
    prune(&fixture, ["--apply"]).expect_code(0);
    let net = fixture.mirrored("net");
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
    fixture.mirror(["--all-versions", NET]).expect_code(0);
    assert_eq!(fs::read(net.join(name)).unwrap(), good);
    assert!(!net.join("1.2.0").join(LINUX).exists());
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn verify_checks_yank_markers_and_retention_lists() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([DNS]).expect_code(0);
    let outcome = fixture.run(["verify", "--mirror", "mirror"]).expect_code(0);
    assert!(outcome.stderr.contains("1.1.0 is denied: deletes buckets"), "{outcome}");
    let (withheld, wanted) =
        (fixture.mirrored("net").join("withheld"), fixture.cx.work_dir().join("mirror/wanted"));
    for dir in [withheld, wanted] {
        std::os::unix::fs::symlink("/", dir.join("all")).unwrap();
        fs::write(dir.join("index.html"), "<script>").unwrap();
    }
    let outcome = verify(&fixture).expect_code(11);
    assert_eq!(problems(&outcome).len(), 4, "{outcome}");
}

pub(super) fn prune<const N: usize>(fixture: &Fixture, more: [&str; N]) -> Outcome {
    fixture.cx.run(["prune", "--mirror", "mirror"].into_iter().chain(more))
}

/// Makes the lists of earlier runs so old that they no longer count.
pub(super) fn expire_retention_lists(fixture: &Fixture) {
    for entry in fs::read_dir(fixture.cx.work_dir().join("mirror/wanted")).unwrap() {
        let path = entry.unwrap().path();
        let mut list: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        list["date"] = json!("2020-01-01T00:00:00Z");
        fs::write(path, list.to_string()).unwrap();
    }
}

#[test]
fn prune_removes_what_nothing_has_needed_for_long() {
    let fixture = mirrored();
    let outcome = prune(&fixture, ["--apply"]).expect_code(0);
    assert!(outcome.stdout.contains("nothing"), "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
    expire_retention_lists(&fixture);
    fixture.mirror([&format!("{NET}@1.2.0")]).expect_code(0);
    fixture.cx.write("lock.hcl", format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n"));
    let outcome = prune(&fixture, ["--lock", "lock.hcl"]).expect_code(0);
    assert!(outcome.stdout.contains("1.1.0") && !outcome.stdout.contains("1.0.0"), "{outcome}");
    assert!(outcome.stdout.contains("2020-01-01"), "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
    prune(&fixture, ["--lock", "lock.hcl", "--apply"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    assert_eq!(warnings(&fixture), Value::Null);
    verify(&fixture).expect_code(0);
    // Whoever needs it within two weeks gets it without a download.
    fixture.registry.clear_requests();
    fixture.mirror([&format!("{NET}@1.1.0")]).expect_code(0);
    assert!(!fixture.registry.request_lines().iter().any(|line| line.contains(".zip")));
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
}

#[test]
fn prune_keeps_what_a_root_module_gets_and_not_what_is_denied() {
    let fixture = mirrored();
    expire_retention_lists(&fixture);
    fixture.root([("acme/net", "")]);
    fixture.cx.write("provender.hcl", format!("deny \"{NET}@1.2.0\" {{\n  reason = \"bad\"\n}}\n"));
    prune(&fixture, ["--apply"]).expect_code(0);
    assert_visible(&fixture, &["1.1.0"]);
}

#[test]
fn files_of_pruned_versions_are_deleted_after_the_grace_time() {
    let fixture = mirrored();
    expire_retention_lists(&fixture);
    fixture.mirror([&format!("{NET}@1.2.0")]).expect_code(0);
    prune(&fixture, ["--apply"]).expect_code(0);
    let withheld = || fixture.names("mirror/registry.example.test/acme/net/withheld").len();
    assert_eq!(withheld(), 4);
    prune(&fixture, ["--apply"]).expect_code(0);
    assert_eq!(withheld(), 4);
    prune(&fixture, ["--apply", "--grace", "0d"]).expect_code(0);
    // The notes stay, for the next receipt.
    let left = fixture.names("mirror/registry.example.test/acme/net/withheld");
    assert_eq!(left, ["1.0.0.json", "1.1.0.json"]);
    assert_visible(&fixture, &["1.2.0"]);
    verify(&fixture).expect_code(0);
}

#[test]
fn mirror_is_only_emptied_on_request() {
    let fixture = mirrored();
    expire_retention_lists(&fixture);
    let outcome = prune(&fixture, []).expect_code(0);
    assert!(outcome.stderr.contains("`--apply --all`"), "{outcome}");
    prune(&fixture, ["--apply"]).expect_code(1);
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
    prune(&fixture, ["--apply", "--all"]).expect_code(0);
    assert!(!fixture.mirrored("net").join("index.json").exists());
}

#[test]
fn only_what_clients_see_is_what_a_root_module_needs() {
    let fixture = mirrored();
    fixture.cx.write("provender.hcl", DENY.replace("1.1.0", "1.2.0"));
    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    expire_retention_lists(&fixture);
    fixture.mirror([&format!("{NET}@1.0.0")]).expect_code(0);
    fixture.root_in("envs/a", [("acme/net", ">= 1.1.0")]);
    let (net, name) = (fixture.mirrored("net"), |version| {
        format!("terraform-provider-net_{version}_{LINUX}.zip")
    });
    // An empty file, and the archive of a denied version.
    fs::write(net.join(name("1.9.9")), "").unwrap();
    fs::copy(net.join("withheld").join(name("1.2.0")), net.join(name("1.2.0"))).unwrap();
    prune(&fixture, ["--recursive", "--apply"]).expect_code(0);
    assert_eq!(fixture.mirror_json("index.json")["versions"], json!({ "1.0.0": {}, "1.1.0": {} }));
}

#[test]
fn prune_finishes_what_another_run_has_only_marked() {
    let fixture = mirrored();
    expire_retention_lists(&fixture);
    fixture.mirror(["--all-versions", &format!("{NET}@!= 1.1.0")]).expect_code(0);
    let noted = r#"{"format_version":"1.0","kind":"pruned","at":"2020-01-01T00:00:00Z"}"#;
    fixture.cx.write(&format!("mirror/{NET}/withheld/1.1.0.json"), noted);
    prune(&fixture, ["--apply"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
    verify(&fixture).expect_code(0);
}

#[test]
fn lock_files_beside_root_modules_count() {
    let fixture = mirrored();
    expire_retention_lists(&fixture);
    fixture.mirror([&format!("{NET}@1.2.0")]).expect_code(0);
    let call = "module \"m\" {\n  source  = \"acme/vpc/aws\"\n  version = \"1.0.0\"\n}\n";
    fixture.cx.write("envs/a/main.tf", call);
    // The module is missing, so its requirements are unknown.
    let outcome = prune(&fixture, ["--recursive", "--apply"]);
    assert_ne!(outcome.code, 0, "{outcome}");
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.2.0"]);
    let lock = format!("provider \"{NET}\" {{\n  version = \"1.0.0\"\n}}\n");
    fixture.cx.write("envs/a/.terraform.lock.hcl", lock);
    prune(&fixture, ["--recursive", "--apply"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.2.0"]);
}

#[test]
fn signers_are_remembered_when_everything_was_pruned() {
    let fixture = mirrored();
    expire_retention_lists(&fixture);
    prune(&fixture, ["--apply", "--all", "--grace", "0d"]).expect_code(0);
    let name = format!("disk/{NET}/terraform-provider-net_1.3.0_{LINUX}.zip");
    fixture.cx.write(&name, zip(&release_entries("net", "1.3.0", "5", 0)));
    fixture.run(["--offline", "mirror", "--from", "disk", "--to", "mirror"]).expect_code(10);
    assert!(!fixture.mirrored("net").join("index.json").exists());
}

#[test]
fn archive_in_the_place_of_a_hidden_one_is_not_listed_with_its_version() {
    let fixture = mirrored();
    let archive = fixture.mirrored("net").join(format!("terraform-provider-net_1.1.0_{LINUX}.zip"));
    let genuine = fs::read(&archive).unwrap();
    fixture.cx.write("provender.hcl", DENY);
    fixture.mirror([DNS]).expect_code(0);
    fs::write(&archive, vec![0; genuine.len()]).unwrap();
    fixture.cx.write("provender.hcl", format!("allow \"{NET}@1.1.0\" {{}}\n"));
    fixture.mirror([DNS]).expect_code(0);
    assert_eq!(fs::read(&archive).unwrap(), genuine);
}
