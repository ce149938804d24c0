//! Mirrors that somebody has changed on their way, with all documents beside the packages: `verify`, `mirror --check` and
//! `install` accept the publisher's bytes alone.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use provender::store::MirrorStore;
use serde_json::{Value, json};

use crate::commands::scene::{HOST, LINUX, Scene};
use crate::commands::verify::mirror::problems;
use crate::support::signing::Signer;
use crate::support::{Outcome, ProviderSpec, archive};

const NET: &str = "registry.example.test/acme/net";

const OLD: &str = "registry.example.test/acme/net@1.0.0";

/// A mirror of two versions, and `keys.txt` with its signer.
fn mirrored() -> Scene {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let scene = Scene::of([net, ProviderSpec::new("acme/dns").version("1.1.0")]);
    let dns = "registry.example.test/acme/dns";
    scene.mirror(["--all-versions", "--keys", "keys.txt", NET, dns]).expect_code(0);
    scene
}

/// From now on commands run on a machine that has never seen the mirror.
fn carry_away(scene: &mut Scene) {
    let data = scene.cx.path("data-of-another-machine");
    scene.cx.env("XDG_DATA_HOME", data);
}

fn verify(scene: &Scene, more: &[&str]) -> Outcome {
    let usual = ["verify", "--mirror", "mirror"];
    scene.cx.run(usual.iter().chain(more))
}

fn file(scene: &Scene, version: &str, kind: &str) -> PathBuf {
    let name = format!("terraform-provider-net_{version}_{kind}");
    scene.mirrored("net").join(name)
}

fn edit_json(path: &Path, change: impl FnOnce(&mut Value)) {
    let mut document = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    change(&mut document);
    fs::write(path, format!("{document:#}")).unwrap();
}

/// Puts a program in the place of the package of 1.1.0, and makes evidence and index agree; gives its digest.
fn replace_program(scene: &Scene) -> String {
    let evil = archive::zip(&archive::release("net", "1.1.0", "5", 7));
    let zh = archive::zh(&evil);
    let digest = zh.trim_start_matches("zh:").to_owned();
    fs::write(file(scene, "1.1.0", &format!("{LINUX}.zip")), &evil).unwrap();
    scene.edit_record("1.1.0", LINUX, |record| {
        record["sha256"] = digest.clone().into();
        record["size"] = evil.len().into();
        record["h1"] = archive::h1(&evil).into();
    });
    let record = scene.record("1.1.0", LINUX);
    fs::rename(&record, record.with_file_name(format!("1.1.0_{LINUX}_{digest}.json"))).unwrap();
    edit_json(&scene.mirrored("net").join("1.1.0.json"), |json| {
        json["archives"][LINUX]["hashes"] = json!([zh]);
    });
    digest
}

/// Signs 1.1.0 anew with another key, which the record names as trusted.
fn sign_anew(scene: &Scene) {
    let (digest, stranger) = (replace_program(scene), Signer::stranger());
    let sums = format!("{digest}  terraform-provider-net_1.1.0_{LINUX}.zip\n");
    let signature = stranger.sign(sums.as_bytes());
    scene.edit_record("1.1.0", LINUX, |record| {
        let release = &mut record["release"];
        release["shasums"] = STANDARD.encode(&sums).into();
        release["signature"] = STANDARD.encode(&signature).into();
        release["signing_keys"] = json!([{ "ascii_armor": stranger.armor() }]);
        release["trusted_keys"] = json!([stranger.fingerprint()]);
        record["verdict"]["key_id"] = stranger.key_id().into();
    });
    write_views(scene);
}

/// Writes what clients read as somebody would who believes the records.
fn write_views(scene: &Scene) {
    let store = MirrorStore::new(scene.cx.work().join("mirror"));
    store.write_views(&NET.parse().unwrap(), &BTreeSet::new()).unwrap();
}

fn is_genuine(scene: &Scene, version: &str) -> bool {
    let archive = fs::read(file(scene, version, &format!("{LINUX}.zip"))).unwrap();
    archive == scene.registry.archive_bytes("acme/net", version, LINUX)
}

#[test]
fn key_that_the_evidence_itself_names_is_not_trusted() {
    let mut scene = mirrored();
    sign_anew(&scene);
    let found = verify(&scene, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("changed-key 1.1.0 {LINUX}")]);
    carry_away(&mut scene);
    let found = verify(&scene, &["--json", "--keys", "keys.txt"]).expect_code(10);
    assert_eq!(problems(&found), [format!("changed-key 1.1.0 {LINUX}")]);
    // Somebody may once have answered in the registry's place.
    let remembered = scene.cx.path("data-of-another-machine/provender/signing-keys.txt");
    fs::create_dir_all(remembered.parent().unwrap()).unwrap();
    fs::write(&remembered, format!("{NET} {}\n", Signer::stranger().fingerprint())).unwrap();
    let found = verify(&scene, &["--json", "--keys", "keys.txt"]).expect_code(10);
    assert_eq!(problems(&found), [format!("changed-key 1.1.0 {LINUX}")]);
    fs::remove_file(remembered).unwrap();
    // Without a list from elsewhere, people have to compare.
    let outcome = verify(&scene, &[]).expect_code(0);
    assert!(outcome.stderr.contains("does not know the signing keys"), "{outcome}");
    for key in ["[KEY]", "[STRANGER]"] {
        assert!(outcome.stderr.contains(key), "{outcome}");
    }
    verify(&scene, &["--keys", "missing.txt"]).expect_code(1);
}

#[test]
fn key_that_only_a_mirror_names_is_never_learnt() {
    let mut scene = mirrored();
    carry_away(&mut scene);
    let usual = ["mirror", NET, "--all-versions", "--platform", LINUX];
    for more in [
        &["--to", "mirror"][..],
        &["--to", "mirror", "--check"],
        &["--to", "copy", "--from", "mirror"],
        &["--to", "copy", "--from", "mirror", "--check"],
    ] {
        sign_anew(&scene);
        scene.cx.write("learnt.txt", "");
        let keys = ["--keys", "learnt.txt"];
        let arguments = usual.iter().chain(&keys).chain(more);
        scene.cx.run(arguments).expect_code(0);
        assert_eq!(is_genuine(&scene, "1.1.0"), more[1] == "mirror", "{more:?}");
        for list in ["data-of-another-machine/provender/signing-keys.txt", "place/learnt.txt"] {
            let list = scene.cx.path(list);
            let learnt = fs::read_to_string(&list).unwrap_or_default();
            let is_learnt = learnt.contains(&Signer::stranger().fingerprint());
            assert!(!is_learnt, "{more:?} {learnt}");
            _ = fs::remove_file(list);
        }
    }
}

/// The keys that the machine after [`carry_away`] remembers.
fn remembered(scene: &Scene) -> String {
    let list = scene.cx.path("data-of-another-machine/provender/signing-keys.txt");
    fs::read_to_string(list).unwrap_or_default()
}

fn remember(scene: &Scene, keys: &[&str]) {
    let list = scene.cx.path("data-of-another-machine/provender/signing-keys.txt");
    fs::create_dir_all(list.parent().unwrap()).unwrap();
    fs::write(&list, format!("{NET} {}\n", keys.join(" "))).unwrap();
}

#[test]
fn machine_does_not_learn_from_the_list_of_the_user() {
    let mut scene = mirrored();
    carry_away(&mut scene);
    let (publisher, stranger) =
        (Signer::publisher().fingerprint(), Signer::stranger().fingerprint());
    remember(&scene, &[&publisher]);
    scene.cx.write("more.txt", format!("{NET} {publisher} {stranger}\n"));
    let keys = ["--keys", "more.txt"];
    scene.mirror([keys[0], keys[1], NET]).expect_code(0);
    fs::write(file(&scene, "1.0.0", &format!("{LINUX}.zip")), "damaged").unwrap();
    scene.mirror([keys[0], keys[1], "--check", OLD]).expect_code(0);
    fs::write(file(&scene, "1.1.0", &format!("{LINUX}.zip")), "damaged").unwrap();
    verify(&scene, &["--fix", keys[0], keys[1]]).expect_code(0);
    assert!(remembered(&scene).contains(&*publisher));
    assert!(!remembered(&scene).contains(&*stranger));
}

#[test]
fn list_of_the_user_does_not_learn_from_the_machine() {
    let mut scene = mirrored();
    sign_anew(&scene);
    carry_away(&mut scene);
    let (publisher, stranger) =
        (Signer::publisher().fingerprint(), Signer::stranger().fingerprint());
    let before = scene.cx.read("keys.txt");
    for keys in ["keys.txt", "new.txt"] {
        // Somebody has once answered in the registry's place.
        remember(&scene, &[&publisher, &stranger]);
        scene.mirror(["--all-versions", "--keys", keys, NET]).expect_code(0);
        assert!(is_genuine(&scene, "1.1.0"), "{keys}");
        assert!(scene.cx.read(keys).contains(&*publisher), "{keys}");
        assert!(!scene.cx.read(keys).contains(&*stranger), "{keys}");
    }
    assert_eq!(scene.cx.read("keys.txt"), before);
}

#[test]
fn new_machine_judges_a_mirror_by_the_key_that_the_registry_uses() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0").version("1.2.0");
    let mut scene = mirrored();
    sign_anew(&scene);
    scene.registry.publish(&net);
    carry_away(&mut scene);
    scene.mirror([NET]).expect_code(0);
    assert!(is_genuine(&scene, "1.1.0"));
    let versions = scene.mirror_json("index.json")["versions"].clone();
    assert_eq!(versions, json!({ "1.0.0": {}, "1.1.0": {}, "1.2.0": {} }));
    verify(&scene, &["--keys", "keys.txt"]).expect_code(0);
}

#[test]
fn new_machine_asks_who_signs_a_provider_that_it_only_keeps() {
    let mut scene = mirrored();
    sign_anew(&scene);
    carry_away(&mut scene);
    scene.mirror([NET]).expect_code(0);
    assert!(is_genuine(&scene, "1.1.0"));
}

#[test]
fn record_of_a_coming_version_does_not_keep_it_away_from_a_new_machine() {
    let mut scene = mirrored();
    let (stranger, digest) = (Signer::stranger(), "0".repeat(64));
    let sums = format!("{digest}  terraform-provider-net_1.2.0_{LINUX}.zip\n");
    let record = scene.record("1.1.0", LINUX);
    let planted = record.with_file_name(format!("1.2.0_{LINUX}_{digest}.json"));
    fs::copy(record, &planted).unwrap();
    edit_json(&planted, |record| {
        record["filename"] = format!("terraform-provider-net_1.2.0_{LINUX}.zip").into();
        record["sha256"] = digest.into();
        let release = &mut record["release"];
        release["shasums"] = STANDARD.encode(&sums).into();
        release["signature"] = STANDARD.encode(stranger.sign(sums.as_bytes())).into();
        release["signing_keys"] = json!([{ "ascii_armor": stranger.armor() }]);
        release["trusted_keys"] = json!([stranger.fingerprint()]);
        record["verdict"]["key_id"] = stranger.key_id().into();
    });
    scene.registry.publish(&ProviderSpec::new("acme/net").version("1.2.0"));
    carry_away(&mut scene);
    scene.mirror([NET]).expect_code(0);
    assert!(is_genuine(&scene, "1.2.0"));
}

#[test]
fn every_reader_of_records_uses_the_keys_that_this_machine_knows() {
    let scene = mirrored();
    sign_anew(&scene);
    let outcome = scene.run(["list", "--mirror", "mirror", "--json"]).expect_code(0);
    let listed: Value = serde_json::from_str(&outcome.stdout).unwrap();
    let is_complete = |version: &str| {
        let mut packages = listed["packages"].as_array().unwrap().iter();
        let is_wanted = |it: &&Value| it["address"] == NET && it["version"] == version;
        packages.find(is_wanted).unwrap()["size"].is_number()
    };
    assert!(is_complete("1.0.0") && !is_complete("1.1.0"), "{outcome}");
    // The stranger's document does not say what the publisher has published.
    let forged = fs::read(file(&scene, "1.1.0", &format!("{LINUX}.zip"))).unwrap();
    let (forged, genuine) = (archive::zh(&forged), scene.registry.zh("acme/net", "1.1.0", LINUX));
    let lock = format!(
        "provider \"{NET}\" {{\n  version = \"1.1.0\"\n  hashes = [\n    \"{forged}\",\n    \"{genuine}\",\n  ]\n}}\n"
    );
    scene.cx.write("lock.hcl", lock);
    let arguments =
        ["verify", "--mirror", "mirror", "--lock", "lock.hcl", "--platform", LINUX, "--json"];
    let found = problems(&scene.run(arguments).expect_code(10));
    assert!(!found.iter().any(|it| it.starts_with("unpublished-hash")), "{found:?}");
}

#[test]
fn what_was_signed_anew_is_fetched_again() {
    for more in [&[][..], &["--check"]] {
        let scene = mirrored();
        sign_anew(&scene);
        let usual = ["mirror", "--to", "mirror", "--platform", LINUX, "--all-versions", NET];
        scene.cx.run(usual.iter().chain(more)).expect_code(0);
        assert!(is_genuine(&scene, "1.1.0"));
        verify(&scene, &["--keys", "keys.txt"]).expect_code(0);
    }
}

#[test]
fn nothing_lists_what_this_machine_does_not_trust() {
    let net = ProviderSpec::new("acme/net").version("0.9.0").version("1.0.0").version("1.1.0");
    for (arguments, code) in [
        (&["mirror", "--to", "mirror", "--platform", LINUX, OLD][..], 0),
        (&["--offline", "verify", "--mirror", "mirror", "--fix"], 10),
        (&["prune", "--mirror", "mirror", "--apply"], 0),
    ] {
        let scene = Scene::of([net.clone()]);
        scene.mirror([&format!("{NET}@0.9.0")]).expect_code(0);
        // Only the others are needed from now on.
        fs::remove_dir_all(scene.cx.work().join("mirror/wanted")).unwrap();
        scene.mirror([OLD, &format!("{NET}@1.1.0")]).expect_code(0);
        sign_anew(&scene);
        fs::remove_file(scene.mirrored("net").join("1.0.0.json")).unwrap();
        scene.cx.run(arguments).expect_code(code);
        let versions = scene.mirror_json("index.json")["versions"].clone();
        assert!(versions.get("1.0.0").is_some(), "{arguments:?} {versions}");
        assert!(versions.get("1.1.0").is_none(), "{arguments:?} {versions}");
        assert!(!scene.mirrored("net").join("1.1.0.json").exists());
    }
}

/// Removes the document and the signature from a record.
fn strip(record: &mut Value) {
    record["verdict"] = json!({ "kind": "unauthenticated" });
    record.as_object_mut().unwrap().remove("release");
}

#[test]
fn packages_that_lost_their_signatures_are_not_listed_while_the_registry_is_away() {
    let scene = mirrored();
    replace_program(&scene);
    for version in ["1.0.0", "1.1.0"] {
        scene.edit_record(version, LINUX, strip);
    }
    let lock = format!("provider \"{NET}\" {{\n  version = \"1.1.0\"\n}}\n");
    scene.cx.write("lock.hcl", lock);
    scene.mirror(["--offline", "--no-cache", "--lock", "lock.hcl"]).expect_code(12);
    assert!(!scene.mirrored("net").join("index.json").exists());
    scene.mirror(["--all-versions", "--check", NET]).expect_code(0);
    assert!(is_genuine(&scene, "1.1.0"));
    verify(&scene, &[]).expect_code(0);
}

#[test]
fn other_file_that_the_publisher_signed_is_no_version() {
    let scene = mirrored();
    let nightly = archive::zip(&archive::release("net", "0.1.0", "5", 7));
    let digest = archive::zh(&nightly).trim_start_matches("zh:").to_owned();
    let sums = format!("{digest}  nightly.zip\n");
    fs::write(file(&scene, "9.9.9", &format!("{LINUX}.zip")), &nightly).unwrap();
    let record = scene.record("1.1.0", LINUX);
    let name = format!("records/9.9.9/9.9.9_{LINUX}_{digest}.json");
    let forged = scene.mirrored("net").join(name);
    fs::create_dir(forged.parent().unwrap()).unwrap();
    fs::copy(record, &forged).unwrap();
    edit_json(&forged, |record| {
        record["filename"] = "nightly.zip".into();
        record["sha256"] = digest.into();
        record["size"] = nightly.len().into();
        record["release"]["shasums"] = STANDARD.encode(&sums).into();
        let signature = Signer::publisher().sign(sums.as_bytes());
        record["release"]["signature"] = STANDARD.encode(signature).into();
    });
    let healthy = scene.mirror_json("index.json");
    let outcome = scene.mirror([OLD]).expect_code(0);
    assert!(outcome.stderr.contains("nothing proves 1 of them"), "{outcome}");
    assert_eq!(scene.mirror_json("index.json"), healthy);
}

#[test]
fn check_removes_from_the_index_what_it_cannot_fetch_again() {
    let scene = mirrored();
    sign_anew(&scene);
    let arguments = ["--check", "--offline", "--no-cache", "--lock", "lock.hcl"];
    let lock = format!("provider \"{NET}\" {{\n  version = \"1.1.0\"\n}}\n");
    scene.cx.write("lock.hcl", lock);
    let outcome = scene.mirror(arguments).expect_code(10);
    assert!(outcome.stderr.contains("could not be verified"), "{outcome}");
    let index = scene.mirror_json("index.json");
    assert_eq!(index, json!({ "versions": { "1.0.0": {} } }));
}

#[test]
fn version_without_any_document_needs_a_signature_like_the_others() {
    let scene = mirrored();
    replace_program(&scene);
    fs::remove_file(scene.record("1.1.0", LINUX)).unwrap();
    let found = verify(&scene, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("unsigned 1.1.0 {LINUX}")]);
    scene.mirror(["--all-versions", "--check", NET]).expect_code(0);
    assert!(is_genuine(&scene, "1.1.0"));
}

/// Deletes all that speaks for the provider but the index.
fn remove_proofs(scene: &Scene) {
    let dir = scene.mirrored("net");
    fs::remove_dir_all(dir.join("records")).unwrap();
    fs::remove_file(dir.join("versions")).unwrap();
    for version in ["1.0.0", "1.1.0"] {
        fs::remove_dir_all(dir.join(version)).unwrap();
        for kind in ["SHA256SUMS", "SHA256SUMS.sig"] {
            fs::remove_file(file(scene, version, kind)).unwrap();
        }
    }
}

#[test]
fn check_wants_signatures_where_the_signers_are_known_though_none_is_left() {
    let scene = mirrored();
    replace_program(&scene);
    remove_proofs(&scene);
    let unsigned = ["1.0.0", "1.1.0"].map(|it| format!("unsigned {it} {LINUX}"));
    let found = verify(&scene, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), unsigned);
    scene.mirror(["--all-versions", "--check", NET]).expect_code(0);
    assert!(is_genuine(&scene, "1.1.0"));
    verify(&scene, &[]).expect_code(0);
}

#[test]
fn package_that_this_machine_has_proved_needs_no_document() {
    let scene = mirrored();
    remove_proofs(&scene);
    scene.root_in("other", [("acme/net", "1.0.0")]);
    scene.install_in("other", []).expect_code(0);
    let found = verify(&scene, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("unsigned 1.1.0 {LINUX}")]);
}

#[test]
fn record_without_a_signature_does_not_bind_a_signed_release() {
    let scene = mirrored();
    replace_program(&scene);
    scene.edit_record("1.1.0", LINUX, strip);
    let found = verify(&scene, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("unsigned 1.1.0 {LINUX}")]);
    scene.mirror(["--all-versions", "--check", NET]).expect_code(0);
    assert!(is_genuine(&scene, "1.1.0"));
    verify(&scene, &[]).expect_code(0);
}

#[test]
fn check_reports_a_package_that_is_there_twice() {
    let scene = mirrored();
    let second = format!("mirror/{HOST}/acme/net/1.1/{LINUX}/terraform-provider-net");
    scene.cx.write(&second, "evil");
    let outcome = scene.mirror(["--check", NET]).expect_code(10);
    assert!(outcome.stderr.contains("also exists in"), "{outcome}");
    fs::remove_dir_all(scene.mirrored("net").join("1.1")).unwrap();
    scene.mirror(["--check", NET]).expect_code(0);
}

#[test]
fn signed_release_does_not_pass_as_a_newer_version() {
    let mut scene = mirrored();
    let archive = format!("{LINUX}.zip");
    fs::copy(file(&scene, "1.0.0", &archive), file(&scene, "1.2.0", &archive)).unwrap();
    let record = scene.record("1.0.0", LINUX);
    let name = record.file_name().unwrap().to_str().unwrap().replace("1.0.0", "1.2.0");
    let dir = scene.mirrored("net").join("records/1.2.0");
    fs::create_dir(&dir).unwrap();
    fs::copy(&record, dir.join(name)).unwrap();
    write_views(&scene);
    let found = verify(&scene, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("bad-signature 1.2.0 {LINUX}")]);
    install_from_mirror(&mut scene, "~> 1.0").expect_code(10);
}

#[test]
fn verdict_of_opentofu_s_registry_cannot_be_lowered() {
    let mut scene = Scene::of([ProviderSpec::new("acme/net").version("1.0.0")]);
    let host = "registry.opentofu.org";
    scene.cx.config(&scene.registry.host_block(host));
    let address = format!("{host}/acme/net");
    scene.mirror(["--tool", "tofu", address.as_str()]).expect_code(0);
    let dir = scene.cx.work().join(format!("mirror/{address}"));
    let path = dir.join(format!("terraform-provider-net_1.0.0_{LINUX}.zip"));
    let good = fs::read(&path).unwrap();
    let evil = archive::zip(&archive::release("net", "1.0.0", "5", 7));
    let digests = [&good[..], &evil].map(|it| archive::zh(it).trim_start_matches("zh:").to_owned());
    fs::write(&path, &evil).unwrap();
    let records = fs::read_dir(dir.join("records/1.0.0")).unwrap().map(|it| it.unwrap().path());
    let record = records.into_iter().find(|path| path.extension().is_some()).unwrap();
    let name = record.file_name().unwrap().to_str().unwrap().replace(&digests[0], &digests[1]);
    let forged = record.with_file_name(name);
    fs::rename(record, &forged).unwrap();
    edit_json(&forged, |record| {
        let sums = STANDARD.decode(record["release"]["shasums"].as_str().unwrap()).unwrap();
        let sums = String::from_utf8(sums).unwrap().replace(&digests[0], &digests[1]);
        record["release"]["shasums"] = STANDARD.encode(sums).into();
        record["sha256"] = digests[1].clone().into();
        record["size"] = evil.len().into();
        record["verdict"] = json!({ "kind": "checksum" });
    });
    verify(&scene, &[]).expect_code(10);
    scene.mirror(["--tool", "tofu", address.as_str()]).expect_code(0);
    assert_eq!(fs::read(&path).unwrap(), good);
}

#[test]
fn check_replaces_programs_unpacked_beside_an_archive() {
    let scene = mirrored();
    let name = format!("mirror/{HOST}/acme/net/1.1.0/{LINUX}/terraform-provider-net_v1.1.0");
    scene.cx.write(&name, "evil");
    scene.mirror(["--check", NET]).expect_code(0);
    assert!(!scene.cx.work().join(&name).exists());
    verify(&scene, &[]).expect_code(0);
}

fn install_from_mirror(scene: &mut Scene, version: &str) -> Outcome {
    let host = scene.registry.host_block(HOST);
    let mirror = scene.cx.work().join("mirror");
    scene.cx.config(&format!(
        "{host}\nprovider_installation {{\n  filesystem_mirror {{\n    path = \"{}\"\n  }}\n}}\n",
        mirror.display()
    ));
    _ = fs::remove_dir_all(scene.cx.work().join("root"));
    scene.root_in("root", [("acme/net", version)]);
    scene.install_in("root", ["--no-cache"])
}

#[cfg(unix)]
#[test]
fn check_replaces_links_to_programs_beside_an_archive() {
    use std::os::unix::fs::symlink;

    let scene = mirrored();
    let archive = file(&scene, "1.1.0", &format!("{LINUX}.zip"));
    let elsewhere = scene.cx.path("elsewhere");
    fs::create_dir_all(&elsewhere).unwrap();
    let mut packed = zip::ZipArchive::new(fs::File::open(archive).unwrap()).unwrap();
    packed.extract(&elsewhere).unwrap();
    let unpacked = scene.mirrored("net").join("1.1.0").join(LINUX);
    for is_whole in [true, false] {
        if is_whole {
            symlink(&elsewhere, &unpacked).unwrap();
        } else {
            fs::create_dir_all(&unpacked).unwrap();
            for entry in fs::read_dir(&elsewhere).unwrap().map(Result::unwrap) {
                symlink(entry.path(), unpacked.join(entry.file_name())).unwrap();
            }
        }
        scene.mirror(["--check", NET]).expect_code(0);
        let names = fs::read_dir(&unpacked).map(|it| it.map(|it| it.unwrap().path()).collect());
        let names: Vec<std::path::PathBuf> = names.unwrap_or_default();
        let is_link = |path: &std::path::PathBuf| path.is_symlink();
        assert!(!unpacked.is_symlink() && !names.iter().any(is_link), "{names:?}");
        let _ = fs::remove_dir_all(&unpacked);
    }
}

#[test]
fn archive_without_a_record_does_not_keep_a_forged_index_in_place() {
    let scene = mirrored();
    let (archive, dir) = (format!("{LINUX}.zip"), scene.mirrored("net"));
    fs::copy(file(&scene, "1.0.0", &archive), file(&scene, "0.0.1", &archive)).unwrap();
    fs::copy(dir.join("1.0.0.json"), dir.join("0.0.1.json")).unwrap();
    edit_json(&dir.join("1.1.0.json"), |it| it["archives"][LINUX]["url"] = "/evil.zip".into());
    scene.mirror([NET]).expect_code(10);
    scene.mirror(["--check", NET]).expect_code(0);
    assert!(!fs::read_to_string(dir.join("1.1.0.json")).unwrap().contains("evil"));
}

#[test]
fn new_machine_lists_nothing_if_mirror_and_registry_name_different_keys() {
    let mut scene = mirrored();
    sign_anew(&scene);
    let dir = scene.mirrored("net");
    fs::remove_dir_all(dir.join("records/1.0.0")).unwrap();
    fs::remove_file(file(&scene, "1.0.0", &format!("{LINUX}.zip"))).unwrap();
    fs::remove_file(dir.join("index.json")).unwrap();
    carry_away(&mut scene);
    scene.mirror([OLD]).expect_code(10);
    assert!(!dir.join("index.json").exists());
}

#[test]
fn new_machine_does_not_bring_back_what_a_stranger_has_signed() {
    let mut scene = mirrored();
    sign_anew(&scene);
    scene.cx.write("provender.hcl", format!("deny \"{NET}@1.1.0\" {{}}\n"));
    scene.mirror([OLD]).expect_code(0);
    carry_away(&mut scene);
    scene.cx.write("provender.hcl", format!("allow \"{NET}@1.1.0\" {{}}\n"));
    scene.mirror([OLD]).expect_code(0);
    assert!(!file(&scene, "1.1.0", &format!("{LINUX}.zip")).exists());
}

#[test]
fn record_with_a_flood_of_values_is_refused() {
    let scene = mirrored();
    scene.edit_record("1.1.0", LINUX, |record| record["protocols"] = vec!["5"; 2000].into());
    let outcome = verify(&scene, &[]);
    assert!(outcome.to_string().contains("too many values"), "{outcome}");
}

#[test]
fn fix_lists_only_what_the_key_of_the_registry_has_signed() {
    let mut scene = mirrored();
    sign_anew(&scene);
    fs::remove_file(file(&scene, "1.0.0", &format!("{LINUX}.zip"))).unwrap();
    let download = crate::support::registry::paths::download("acme/net", "1.1.0", LINUX);
    scene.registry.route(&download, crate::support::Reply::status(404));
    carry_away(&mut scene);
    verify(&scene, &["--fix"]).expect_code(10);
    assert!(
        !fs::read_to_string(scene.mirrored("net").join("index.json")).unwrap().contains("1.1.0")
    );
}
