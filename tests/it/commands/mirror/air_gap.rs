//! Two mirrors on both sides of an air gap: a receipt names what one side has, and a disk brings the rest.

use std::fs;
use std::path::PathBuf;

use serde_json::Value;

use super::modules as mirror_modules;
use crate::commands::fixture::{Fixture, LINUX};
use crate::commands::module_fixture::{call, file};
use crate::support::archive::{zh, zip};
use crate::support::{Outcome, ProviderSpec, Reply, tree};

const NET: &str = "registry.example.test/acme/net";

fn list(fixture: &Fixture, mirror: &str) -> String {
    let outcome = fixture.run(["list", "--mirror", mirror, "--json"]).expect_code(0);
    outcome.stdout
}

/// Writes what the far side lacks to an empty disk.
fn export(fixture: &Fixture) -> Outcome {
    fixture.cx.write("receipt.json", list(fixture, "far"));
    let _ = fs::remove_dir_all(fixture.cx.work_dir().join("disk"));
    fixture.run(["mirror", "--from", "near", "--to", "disk", "--except", "receipt.json"])
}

fn transfer(fixture: &Fixture) {
    fixture.run(["--offline", "mirror", "--from", "disk", "--to", "far"]).expect_code(0);
}

#[test]
fn disk_has_only_what_is_missing_on_the_air_gapped_side() {
    let net = |versions: &[&str]| {
        versions.iter().fold(ProviderSpec::new("acme/net"), |net, version| net.version(version))
    };
    let fixture = Fixture::with_providers([net(&["1.0.0", "1.1.0"])]);
    let near = |fixture: &Fixture| {
        let usual = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
        fixture.run(usual).expect_code(0);
    };
    near(&fixture);
    // The first disk brings everything.
    fixture.run(["mirror", "--from", "near", "--to", "disk"]).expect_code(0);
    transfer(&fixture);
    assert_eq!(list(&fixture, "near"), list(&fixture, "far"));
    fixture.registry.publish(&net(&["1.0.0", "1.1.0", "1.2.0"]));
    near(&fixture);
    export(&fixture).expect_code(0);
    let archives = |mirror: &str| {
        let mut names = tree::names(&fixture.cx.work_dir().join(mirror));
        names.retain(|name| name.contains(".zip"));
        names.len()
    };
    assert_eq!((archives("near"), archives("disk")), (3, 1));
    transfer(&fixture);
    assert_eq!(list(&fixture, "near"), list(&fixture, "far"));
    fixture.run(["verify", "--mirror", "far", "--require-signature"]).expect_code(0);
    // A lost disk is made again from the next receipt.
    assert!(export(&fixture).expect_code(0).stdout.contains("nothing"));
    transfer(&fixture);
}

#[test]
fn modules_and_repositories_are_transferred_too() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    fixture.cx.write("main.tf", format!("module \"vpc\" {{\n  source = \"{source}?ref=v1\"\n}}\n"));
    let near = |fixture: &Fixture| {
        let app = mirror_modules::app();
        let usual = ["mirror", "--to", "near", "--platform", LINUX, "--root", ".", "--", &app];
        fixture.run(usual).expect_code(0);
    };
    near(&fixture);
    fixture.run(["mirror", "--from", "near", "--to", "disk"]).expect_code(0);
    transfer(&fixture);
    assert_eq!(list(&fixture, "near"), list(&fixture, "far"));
    assert!(list(&fixture, "far").contains("git.example.test/vpc"));
    fixture.run(["verify", "--mirror", "far"]).expect_code(0);
    // A new commit under a new tag.
    let dir = fixture.cx.path("vpc");
    fs::write(dir.join("main.tf"), "locals {}\n").unwrap();
    mirror_modules::commit(&dir);
    mirror_modules::git(&dir, &["tag", "v2"]);
    fixture.cx.write("main.tf", format!("module \"vpc\" {{\n  source = \"{source}?ref=v2\"\n}}\n"));
    near(&fixture);
    export(&fixture).expect_code(0);
    transfer(&fixture);
    let refs =
        |mirror: &str| fixture.cx.read(&format!("{mirror}/git/git.example.test/vpc.git/info/refs"));
    assert_eq!(refs("near"), refs("far"));
    fixture.run(["verify", "--mirror", "far"]).expect_code(0);
}

#[test]
fn settings_of_clients_stay_complete_for_the_address_that_they_name() {
    let fixture = mirror_modules::scene();
    let served = ["--served-at", "https://m.example/"];
    let app = mirror_modules::app();
    fixture.run(["mirror", "--to", "far", "--platform", LINUX, served[0], served[1], &app]);
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    fixture.cx.write("main.tf", call("vpc", &source));
    fixture.run(["mirror", "--to", "disk", "--platform", LINUX, "--root", "."]).expect_code(0);
    let allowed = ["--allow-host", "git.example.test"];
    let transfer = [allowed[0], allowed[1], "--offline", "mirror", "--from", "disk", "--to", "far"];
    let outcome = fixture.run(transfer).expect_code(0);
    let note = "updated the settings in `client`, which point to `https://m.example/`";
    assert!(outcome.stderr.contains(note), "{outcome}");
    let settings = fixture.cx.read("far/client/gitconfig");
    assert!(settings.contains("https://m.example/git/git.example.test/vpc.git"), "{settings}");
    fixture.run(["verify", "--mirror", "far"]).expect_code(0);
    let outcome = fixture.run(transfer).expect_code(0);
    assert!(!outcome.stderr.contains("client"), "{outcome}");
}

#[test]
fn module_that_was_changed_on_the_disk_is_refused() {
    let fixture = mirror_modules::scene();
    let app = mirror_modules::app();
    fixture.run(["mirror", "--to", "disk", "--platform", LINUX, &app]).expect_code(0);
    let path = fixture.cx.work_dir().join(format!("disk/modules/{app}/1.0.0/module.zip"));
    let mut bytes = fs::read(&path).unwrap();
    bytes[40] ^= 1;
    fs::write(path, bytes).unwrap();
    let usual = ["--offline", "mirror", "--from", "disk", "--to", "far"];
    fixture.run(usual).expect_code(10);
    assert!(!fixture.cx.work_dir().join(format!("far/modules/{app}/versions")).exists());
}

#[test]
fn disk_does_not_change_what_the_air_gapped_side_knows() {
    let fixture = mirror_modules::scene();
    for name in ["good", "evil"] {
        let package = zip(&[file("main.tf", &format!("# {name}"))]);
        fixture.registry.route(&format!("/files/{name}.zip"), Reply::body(package));
        let url = fixture.registry.url(&format!("/files/{name}.zip"));
        fixture.cx.write(&format!("{name}/main.tf"), call(name, &url));
    }
    fixture.run(["mirror", "--to", "near", "--root", "good"]).expect_code(0);
    fixture.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    let evidence = |mirror: &str| {
        let archives = fixture.cx.work_dir().join(mirror).join("archives");
        let mut names = tree::names(&archives);
        names.retain(|name| name.ends_with(".evidence.json"));
        assert_eq!(names.len(), 1);
        archives.join(&names[0])
    };
    let known = fs::read(evidence("far")).unwrap();
    let archive = PathBuf::from(evidence("far").to_str().unwrap().replace(".evidence.json", ""));
    let change = |change: &dyn Fn(&mut Value)| {
        let _ = fs::remove_dir_all(fixture.cx.work_dir().join("disk"));
        fixture.run(["mirror", "--from", "near", "--to", "disk"]).expect_code(0);
        let mut forged = serde_json::from_slice(&fs::read(evidence("disk")).unwrap()).unwrap();
        change(&mut forged);
        fs::write(evidence("disk"), forged.to_string()).unwrap();
        fixture.run(["--offline", "mirror", "--from", "disk", "--to", "far"])
    };
    let evil = fixture.registry.url("/files/evil.zip");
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
    let fixture = mirror_modules::scene();
    let package = zip(&[file("main.tf", "")]);
    fixture.registry.route("/files/mod.zip", Reply::body(package));
    let url = fixture.registry.url("/files/mod.zip");
    fixture.cx.write("root/main.tf", call("m", &url));
    fixture.run(["mirror", "--to", "disk", "--root", "root"]).expect_code(0);
    let archives = fixture.cx.work_dir().join("disk/archives");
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
    fixture.run(["--offline", "mirror", "--from", "disk", "--to", "far"]).expect_code(10);
    let copied = tree::names(&fixture.cx.work_dir().join("far"));
    assert!(!copied.iter().any(|name| name.contains(".bin")), "{copied:?}");
}

#[test]
fn branches_of_a_mirrored_repository_only_move_forward() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    fixture.cx.write("main.tf", format!("module \"vpc\" {{\n  source = \"{source}\"\n}}\n"));
    let fill = |to: &str| {
        fixture.run(["mirror", "--to", to, "--root", ".", "--check"]).expect_code(0);
    };
    fill("old");
    let dir = fixture.cx.path("vpc");
    fs::write(dir.join("main.tf"), "locals {}\n").unwrap();
    mirror_modules::commit(&dir);
    fill("new");
    let import = |from: &str| fixture.run(["--offline", "mirror", "--from", from, "--to", "far"]);
    let refs =
        |mirror: &str| fixture.cx.read(&format!("{mirror}/git/git.example.test/vpc.git/info/refs"));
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
fn symlinks_of_an_exported_repository_are_not_followed() {
    let fixture = mirror_modules::scene();
    let source = mirror_modules::repository(&fixture, "vpc", &[("main.tf", "")]);
    fixture.cx.write("main.tf", format!("module \"vpc\" {{\n  source = \"{source}?ref=v1\"\n}}\n"));
    fixture.run(["mirror", "--to", "disk", "--root", "."]).expect_code(0);
    let packs = fixture.cx.work_dir().join("disk/git/git.example.test/vpc.git/objects/pack");
    let elsewhere = fixture.cx.path("elsewhere");
    fs::rename(&packs, &elsewhere).unwrap();
    fs::create_dir(&packs).unwrap();
    for name in tree::names(&elsewhere) {
        std::os::unix::fs::symlink(elsewhere.join(&name), packs.join(name)).unwrap();
    }
    let outcome = fixture.run(["--offline", "mirror", "--from", "disk", "--to", "far"]);
    assert_ne!(outcome.code, 0, "{outcome}");
    assert!(!fixture.cx.work_dir().join("far/git/git.example.test/vpc.git").exists());
}

#[test]
fn denied_module_is_not_copied() {
    let fixture = mirror_modules::scene();
    let app = mirror_modules::app();
    fixture.run(["mirror", "--to", "near", "--platform", LINUX, &app]).expect_code(0);
    fixture.cx.write("provender.hcl", format!("deny \"{app}@1.0.0\" {{}}\n"));
    let outcome = fixture.run(["mirror", "--from", "near", "--to", "far"]).expect_code(12);
    assert!(outcome.stderr.contains("is denied"), "{outcome}");
    assert!(!fixture.cx.work_dir().join(format!("far/modules/{app}/1.0.0/module.zip")).exists());
}

#[test]
fn receipt_names_only_what_is_complete() {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    let usual = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
    fixture.run(usual).expect_code(0);
    fixture.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    let name = |version| format!("far/{NET}/terraform-provider-net_{version}_{LINUX}.zip");
    fixture.cx.write(&name("1.0.0"), "cut");
    fs::remove_dir_all(fixture.cx.work_dir().join(format!("far/{NET}/records/1.1.0"))).unwrap();
    export(&fixture).expect_code(0);
    transfer(&fixture);
    assert_eq!(list(&fixture, "near"), list(&fixture, "far"));
}

/// Makes the lists of what runs wanted so old that they do not count.
fn expire_retention_lists(fixture: &Fixture, mirror: &str) {
    let wanted = fixture.cx.work_dir().join(mirror).join("wanted");
    for name in tree::names(&wanted) {
        crate::commands::fixture::change(&wanted.join(name), |it| {
            it["date"] = "2020-01-01T00:00:00Z".into();
        });
    }
}

#[test]
fn disk_does_not_bring_what_the_air_gapped_side_denies() {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    let near = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
    fixture.run(near).expect_code(0);
    fixture.run(["mirror", "--to", "far", "--platform", LINUX, &format!("{NET}@1.0.0")]);
    fixture.cx.write("far.hcl", format!("deny \"{NET}@1.1.0\" {{}}\n"));
    let transfer = ["--config", "far.hcl", "--offline", "mirror", "--from", "disk", "--to", "far"];
    export(&fixture).expect_code(0);
    fixture.run(transfer).expect_code(12);
    let outcome = export(&fixture).expect_code(0);
    assert!(outcome.stderr.contains("has denied or pruned: 1.1.0"), "{outcome}");
    assert!(!fixture.cx.work_dir().join("disk").join(NET).exists());
}

#[test]
fn disk_does_not_bring_modules_that_the_air_gapped_side_denies() {
    let fixture = mirror_modules::scene();
    let app = mirror_modules::app();
    let near = ["mirror", "--to", "near", "--no-dependencies", "--all-versions", &app];
    fixture.run(near).expect_code(0);
    fixture.cx.write("far.hcl", format!("deny \"{app}@1.0.0\" {{}}\n"));
    let transfer = ["--config", "far.hcl", "--offline", "mirror", "--from", "disk", "--to", "far"];
    fixture.run(["mirror", "--from", "near", "--to", "disk"]).expect_code(0);
    fixture.run(transfer).expect_code(12);
    export(&fixture).expect_code(0);
    assert!(!fixture.cx.work_dir().join("disk/modules").exists());
}

#[test]
fn pruned_version_is_restored_only_if_it_was_requested_since() {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    let near = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
    fixture.run(near).expect_code(0);
    fixture.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    expire_retention_lists(&fixture, "far");
    let older = format!("{NET}@1.0.0");
    fixture.run(["mirror", "--to", "far", "--platform", LINUX, &older]).expect_code(0);
    let listed = || fixture.cx.read(&format!("far/{NET}/index.json")).contains("1.1.0");
    for grace in ["14d", "0d"] {
        fixture.run(["prune", "--mirror", "far", "--apply", "--grace", grace]).expect_code(0);
        export(&fixture).expect_code(0);
        assert!(!fixture.cx.work_dir().join("disk").join(NET).exists(), "{grace}");
        assert!(!listed(), "{grace}");
    }
    expire_retention_lists(&fixture, "near");
    fixture.run(near).expect_code(0);
    export(&fixture).expect_code(0);
    transfer(&fixture);
    assert!(listed());
}

#[test]
fn disk_replaces_what_verify_found_damaged() {
    let fixture = mirror_modules::scene();
    let package = zip(&[file("main.tf", "")]);
    fixture.registry.route("/files/mod.zip", Reply::body(package));
    fixture.cx.write("root/main.tf", call("m", &fixture.registry.url("/files/mod.zip")));
    let app = mirror_modules::app();
    let usual = ["mirror", "--to", "near", "--platform", LINUX, "--root", "root", "--", &app, NET];
    fixture.run(usual).expect_code(0);
    fixture.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    let far = fixture.cx.work_dir().join("far");
    let is_package = |name: &&String| [".zip", ".bin"].iter().any(|it| name.ends_with(it));
    let packages = || tree::names(&far).iter().filter(is_package).cloned().collect::<Vec<_>>();
    let before = packages();
    assert!(before.len() > 3, "{before:?}");
    for name in &before {
        let mut bytes = fs::read(far.join(name)).unwrap();
        bytes[45] ^= 1;
        fs::write(far.join(name), bytes).unwrap();
    }
    fixture.run(["--offline", "verify", "--mirror", "far"]).expect_code(10);
    assert_eq!(packages(), before);
    let outcome = fixture.run(["--offline", "verify", "--mirror", "far", "--fix"]);
    assert_ne!(outcome.code, 0, "{outcome}");
    export(&fixture).expect_code(0);
    transfer(&fixture);
    fixture.run(["--offline", "verify", "--mirror", "far"]).expect_code(0);
    assert_eq!(packages(), before);
}

#[test]
fn denials_and_retention_lists_are_transferred() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let fixture = Fixture::with_providers([net.clone()]);
    let near = || {
        let usual = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
        fixture.run(usual);
    };
    near();
    fixture.run(["mirror", "--from", "near", "--to", "far"]).expect_code(0);
    fs::remove_dir_all(fixture.cx.work_dir().join("far/wanted")).unwrap();
    fixture.registry.publish(&net.version("1.2.0"));
    near();
    fixture.cx.write("provender.hcl", format!("deny \"{NET}@1.1.0\" {{ reason = \"evil\" }}\n"));
    near();
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();
    export(&fixture).expect_code(0);
    let usual = ["--offline", "mirror", "--from", "disk", "--to", "far"];
    let outcome = fixture.run(usual).expect_code(0);
    assert!(outcome.stderr.contains("1.1.0 is denied: evil"), "{outcome}");
    // The far side keeps 1.0.0, which no longer comes with a disk.
    fixture.run(["prune", "--mirror", "far", "--apply"]).expect_code(0);
    let index: Value =
        serde_json::from_str(&fixture.cx.read(&format!("far/{NET}/index.json"))).unwrap();
    assert_eq!(index["versions"], serde_json::json!({ "1.0.0": {}, "1.2.0": {} }));
}

#[test]
fn run_names_every_version_that_a_disk_denies() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    fixture.run(["mirror", "--to", "disk", "--platform", LINUX, NET]).expect_code(0);
    // Somebody denies versions that do not exist yet.
    let versions: Vec<String> = (1..=20).map(|minor| format!("1.{minor}.0")).collect();
    for version in &versions {
        let note = r#"{"format_version":"1.0","kind":"denied","reason":"evil"}"#;
        fixture.cx.write(&format!("disk/{NET}/withheld/{version}.json"), note);
    }
    let usual = ["--offline", "mirror", "--from", "disk", "--to", "far"];
    let outcome = fixture.run(usual).expect_code(0);
    let is_named = |version: &String| outcome.stderr.contains(&format!("{version}, "));
    assert_eq!(versions.iter().filter(|it| is_named(it)).count(), 19, "{outcome}");
    assert!(outcome.stderr.contains("1.1.0 are denied: evil"), "{outcome}");
}

#[test]
fn disk_leaves_nothing_that_cannot_be_read_again() {
    let fixture =
        Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0")]);
    let usual = ["mirror", "--to", "disk", "--all-versions", "--platform", LINUX, NET];
    fixture.run(usual).expect_code(0);
    for path in fixture.records("disk") {
        if path.file_name().unwrap().to_str().unwrap().starts_with("1.1.0") {
            let mut record: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
            // It can be read, but grows when it is written with line breaks.
            let keys = record["release"]["signing_keys"].as_array_mut().unwrap();
            keys.extend(vec![serde_json::json!({ "ascii_armor": "x" }); 250_000]);
            fs::write(path, record.to_string()).unwrap();
        }
    }
    let fill = || fixture.run(["--offline", "mirror", "--from", "disk", "--to", "far"]);
    let outcome = fill();
    assert!(outcome.code != 0 && outcome.stderr.contains("would be too large"), "{outcome}");
    fixture.run(["list", "--mirror", "far"]).expect_code(0);
    let index = fixture.cx.read(&format!("far/{NET}/index.json"));
    assert!(index.contains("1.0.0") && !index.contains("1.1.0"), "{index}");
    // A list of wishes grows when it is written again.
    let wishes: Vec<String> = (0..500_000).map(|minor| format!("1.{minor}.0")).collect();
    let list = serde_json::json!({
        "format_version": "1.0", "date": "2026-12-24T00:00:00Z", "providers": { NET: wishes },
    });
    fixture.cx.write(&format!("disk/wanted/{}.json", "0".repeat(64)), list.to_string());
    let outcome = fill().expect_code(1);
    assert!(outcome.stderr.contains("disk/wanted"), "{outcome}");
    fixture.run(["prune", "--mirror", "far"]).expect_code(0);
}

#[test]
fn receipt_must_be_a_list() {
    let fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    fixture.cx.write("receipt.json", "{}");
    let usual = ["mirror", "--from", "near", "--to", "disk", "--except"];
    let outcome = fixture.cx.run(usual.iter().chain(&["receipt.json"])).expect_code(1);
    assert!(outcome.stderr.contains("receipt.json"), "{outcome}");
    let outcome = fixture.cx.run(usual.iter().chain(&["none.json"])).expect_code(1);
    assert!(outcome.stderr.contains("`provender list --mirror DIR --json`"), "{outcome}");
}
