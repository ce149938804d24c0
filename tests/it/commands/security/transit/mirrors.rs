//! Mirrors that somebody has changed on their way, with all documents beside the packages: `verify`, `mirror --check` and
//! `install` accept the publisher's bytes alone.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use provender::mirror::MirrorStore;
use serde_json::{Value, json};

use crate::commands::fixture::{Fixture, HOST, LINUX};
use crate::commands::verify::mirror::problems;
use crate::support::signing::Signer;
use crate::support::{Outcome, ProviderSpec, archive};

const NET: &str = "registry.example.test/acme/net";

const OLD: &str = "registry.example.test/acme/net@1.0.0";

/// A mirror of two versions, and `keys.txt` with its signer.
fn mirrored() -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let fixture = Fixture::with_providers([net, ProviderSpec::new("acme/dns").version("1.1.0")]);
    let dns = "registry.example.test/acme/dns";
    fixture.mirror(["--all-versions", "--keys", "keys.txt", NET, dns]).expect_code(0);
    fixture
}

/// From now on commands run on a machine that has never seen the mirror.
fn switch_to_new_machine(fixture: &mut Fixture) {
    let data = fixture.cx.path("data-of-another-machine");
    fixture.cx.env("XDG_DATA_HOME", data);
}

fn verify(fixture: &Fixture, more: &[&str]) -> Outcome {
    let usual = ["verify", "--mirror", "mirror"];
    fixture.cx.run(usual.iter().chain(more))
}

fn file(fixture: &Fixture, version: &str, kind: &str) -> PathBuf {
    let name = format!("terraform-provider-net_{version}_{kind}");
    fixture.mirrored("net").join(name)
}

fn edit_json(path: &Path, change: impl FnOnce(&mut Value)) {
    let mut document = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    change(&mut document);
    fs::write(path, format!("{document:#}")).unwrap();
}

/// Puts a program in the place of the package of 1.1.0, and makes evidence and index agree; gives its digest.
fn replace_program(fixture: &Fixture) -> String {
    let evil = archive::zip(&archive::release_entries("net", "1.1.0", "5", 7));
    let zh = archive::zh(&evil);
    let digest = zh.trim_start_matches("zh:").to_owned();
    fs::write(file(fixture, "1.1.0", &format!("{LINUX}.zip")), &evil).unwrap();
    fixture.edit_record("1.1.0", LINUX, |record| {
        record["sha256"] = digest.clone().into();
        record["size"] = evil.len().into();
        record["h1"] = archive::h1(&evil).into();
    });
    let record = fixture.record("1.1.0", LINUX);
    fs::rename(&record, record.with_file_name(format!("1.1.0_{LINUX}_{digest}.json"))).unwrap();
    edit_json(&fixture.mirrored("net").join("1.1.0.json"), |json| {
        json["archives"][LINUX]["hashes"] = json!([zh]);
    });
    digest
}

/// Signs 1.1.0 anew with another key, which the record names as trusted.
fn re_sign(fixture: &Fixture) {
    let (digest, stranger) = (replace_program(fixture), Signer::untrusted());
    let sums = format!("{digest}  terraform-provider-net_1.1.0_{LINUX}.zip\n");
    let signature = stranger.sign(sums.as_bytes());
    fixture.edit_record("1.1.0", LINUX, |record| {
        let release = &mut record["release"];
        release["shasums"] = STANDARD.encode(&sums).into();
        release["signature"] = STANDARD.encode(&signature).into();
        release["signing_keys"] = json!([{ "ascii_armor": stranger.armor() }]);
        release["trusted_keys"] = json!([stranger.fingerprint()]);
        record["verdict"]["key_id"] = stranger.key_id().into();
    });
    write_index_files(fixture);
}

/// Writes what clients read as somebody would who believes the records.
fn write_index_files(fixture: &Fixture) {
    let store = MirrorStore::new(fixture.cx.work_dir().join("mirror"));
    store.write_index_files(&NET.parse().unwrap(), &BTreeSet::new()).unwrap();
}

fn is_genuine(fixture: &Fixture, version: &str) -> bool {
    let archive = fs::read(file(fixture, version, &format!("{LINUX}.zip"))).unwrap();
    archive == fixture.registry.archive_bytes("acme/net", version, LINUX)
}

#[test]
fn key_that_the_catalog_entry_itself_names_is_not_trusted() {
    let mut fixture = mirrored();
    re_sign(&fixture);
    let found = verify(&fixture, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("changed-key 1.1.0 {LINUX}")]);
    switch_to_new_machine(&mut fixture);
    let found = verify(&fixture, &["--json", "--keys", "keys.txt"]).expect_code(10);
    assert_eq!(problems(&found), [format!("changed-key 1.1.0 {LINUX}")]);
    // Somebody may once have answered in the registry's place.
    let remembered = fixture.cx.path("data-of-another-machine/provender/signing-keys.txt");
    fs::create_dir_all(remembered.parent().unwrap()).unwrap();
    fs::write(&remembered, format!("{NET} {}\n", Signer::untrusted().fingerprint())).unwrap();
    let found = verify(&fixture, &["--json", "--keys", "keys.txt"]).expect_code(10);
    assert_eq!(problems(&found), [format!("changed-key 1.1.0 {LINUX}")]);
    fs::remove_file(remembered).unwrap();
    // Without a list from elsewhere, people have to compare.
    let outcome = verify(&fixture, &[]).expect_code(0);
    assert!(outcome.stderr.contains("does not know the signing keys"), "{outcome}");
    for key in ["[KEY]", "[STRANGER]"] {
        assert!(outcome.stderr.contains(key), "{outcome}");
    }
    verify(&fixture, &["--keys", "missing.txt"]).expect_code(1);
}

#[test]
fn key_that_only_a_mirror_names_is_never_learned() {
    let mut fixture = mirrored();
    switch_to_new_machine(&mut fixture);
    let usual = ["mirror", NET, "--all-versions", "--platform", LINUX];
    for more in [
        &["--to", "mirror"][..],
        &["--to", "mirror", "--check"],
        &["--to", "copy", "--from", "mirror"],
        &["--to", "copy", "--from", "mirror", "--check"],
    ] {
        re_sign(&fixture);
        fixture.cx.write("learnt.txt", "");
        let keys = ["--keys", "learnt.txt"];
        let arguments = usual.iter().chain(&keys).chain(more);
        fixture.cx.run(arguments).expect_code(0);
        assert_eq!(is_genuine(&fixture, "1.1.0"), more[1] == "mirror", "{more:?}");
        for list in ["data-of-another-machine/provender/signing-keys.txt", "place/learnt.txt"] {
            let list = fixture.cx.path(list);
            let learnt = fs::read_to_string(&list).unwrap_or_default();
            let is_learnt = learnt.contains(&Signer::untrusted().fingerprint());
            assert!(!is_learnt, "{more:?} {learnt}");
            _ = fs::remove_file(list);
        }
    }
}

/// The keys that the machine after [`switch_to_new_machine`] remembers.
fn remembered(fixture: &Fixture) -> String {
    let list = fixture.cx.path("data-of-another-machine/provender/signing-keys.txt");
    fs::read_to_string(list).unwrap_or_default()
}

fn remember(fixture: &Fixture, keys: &[&str]) {
    let list = fixture.cx.path("data-of-another-machine/provender/signing-keys.txt");
    fs::create_dir_all(list.parent().unwrap()).unwrap();
    fs::write(&list, format!("{NET} {}\n", keys.join(" "))).unwrap();
}

#[test]
fn machine_does_not_learn_from_the_list_of_the_user() {
    let mut fixture = mirrored();
    switch_to_new_machine(&mut fixture);
    let (publisher, stranger) =
        (Signer::publisher().fingerprint(), Signer::untrusted().fingerprint());
    remember(&fixture, &[&publisher]);
    fixture.cx.write("more.txt", format!("{NET} {publisher} {stranger}\n"));
    let keys = ["--keys", "more.txt"];
    fixture.mirror([keys[0], keys[1], NET]).expect_code(0);
    fs::write(file(&fixture, "1.0.0", &format!("{LINUX}.zip")), "damaged").unwrap();
    fixture.mirror([keys[0], keys[1], "--check", OLD]).expect_code(0);
    fs::write(file(&fixture, "1.1.0", &format!("{LINUX}.zip")), "damaged").unwrap();
    verify(&fixture, &["--fix", keys[0], keys[1]]).expect_code(0);
    assert!(remembered(&fixture).contains(&*publisher));
    assert!(!remembered(&fixture).contains(&*stranger));
}

#[test]
fn list_of_the_user_does_not_learn_from_the_machine() {
    let mut fixture = mirrored();
    re_sign(&fixture);
    switch_to_new_machine(&mut fixture);
    let (publisher, stranger) =
        (Signer::publisher().fingerprint(), Signer::untrusted().fingerprint());
    let before = fixture.cx.read("keys.txt");
    for keys in ["keys.txt", "new.txt"] {
        // Somebody has once answered in the registry's place.
        remember(&fixture, &[&publisher, &stranger]);
        fixture.mirror(["--all-versions", "--keys", keys, NET]).expect_code(0);
        assert!(is_genuine(&fixture, "1.1.0"), "{keys}");
        assert!(fixture.cx.read(keys).contains(&*publisher), "{keys}");
        assert!(!fixture.cx.read(keys).contains(&*stranger), "{keys}");
    }
    assert_eq!(fixture.cx.read("keys.txt"), before);
}

#[test]
fn new_machine_checks_a_mirror_by_the_key_that_the_registry_uses() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0").version("1.2.0");
    let mut fixture = mirrored();
    re_sign(&fixture);
    fixture.registry.publish(&net);
    switch_to_new_machine(&mut fixture);
    fixture.mirror([NET]).expect_code(0);
    assert!(is_genuine(&fixture, "1.1.0"));
    let versions = fixture.mirror_json("index.json")["versions"].clone();
    assert_eq!(versions, json!({ "1.0.0": {}, "1.1.0": {}, "1.2.0": {} }));
    verify(&fixture, &["--keys", "keys.txt"]).expect_code(0);
}

#[test]
fn new_machine_asks_who_signs_a_provider_that_it_only_keeps() {
    let mut fixture = mirrored();
    re_sign(&fixture);
    switch_to_new_machine(&mut fixture);
    fixture.mirror([NET]).expect_code(0);
    assert!(is_genuine(&fixture, "1.1.0"));
}

#[test]
fn entry_for_a_future_version_does_not_block_it_on_a_new_machine() {
    let mut fixture = mirrored();
    let (stranger, digest) = (Signer::untrusted(), "0".repeat(64));
    let sums = format!("{digest}  terraform-provider-net_1.2.0_{LINUX}.zip\n");
    let record = fixture.record("1.1.0", LINUX);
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
    fixture.registry.publish(&ProviderSpec::new("acme/net").version("1.2.0"));
    switch_to_new_machine(&mut fixture);
    fixture.mirror([NET]).expect_code(0);
    assert!(is_genuine(&fixture, "1.2.0"));
}

#[test]
fn every_reader_of_records_uses_the_keys_that_this_machine_knows() {
    let fixture = mirrored();
    re_sign(&fixture);
    let outcome = fixture.run(["list", "--mirror", "mirror", "--json"]).expect_code(0);
    let listed: Value = serde_json::from_str(&outcome.stdout).unwrap();
    let is_complete = |version: &str| {
        let mut packages = listed["packages"].as_array().unwrap().iter();
        let is_wanted = |it: &&Value| it["address"] == NET && it["version"] == version;
        packages.find(is_wanted).unwrap()["size"].is_number()
    };
    assert!(is_complete("1.0.0") && !is_complete("1.1.0"), "{outcome}");
    // The stranger's document does not say what the publisher has published.
    let forged = fs::read(file(&fixture, "1.1.0", &format!("{LINUX}.zip"))).unwrap();
    let (forged, genuine) = (archive::zh(&forged), fixture.registry.zh("acme/net", "1.1.0", LINUX));
    let lock = format!(
        "provider \"{NET}\" {{\n  version = \"1.1.0\"\n  hashes = [\n    \"{forged}\",\n    \"{genuine}\",\n  ]\n}}\n"
    );
    fixture.cx.write("lock.hcl", lock);
    let arguments =
        ["verify", "--mirror", "mirror", "--lock", "lock.hcl", "--platform", LINUX, "--json"];
    let found = problems(&fixture.run(arguments).expect_code(10));
    assert!(!found.iter().any(|it| it.starts_with("unpublished-hash")), "{found:?}");
}

#[test]
fn re_signed_package_is_fetched_again() {
    for more in [&[][..], &["--check"]] {
        let fixture = mirrored();
        re_sign(&fixture);
        let usual = ["mirror", "--to", "mirror", "--platform", LINUX, "--all-versions", NET];
        fixture.cx.run(usual.iter().chain(more)).expect_code(0);
        assert!(is_genuine(&fixture, "1.1.0"));
        verify(&fixture, &["--keys", "keys.txt"]).expect_code(0);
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
        let fixture = Fixture::with_providers([net.clone()]);
        fixture.mirror([&format!("{NET}@0.9.0")]).expect_code(0);
        // Only the others are needed from now on.
        fs::remove_dir_all(fixture.cx.work_dir().join("mirror/wanted")).unwrap();
        fixture.mirror([OLD, &format!("{NET}@1.1.0")]).expect_code(0);
        re_sign(&fixture);
        fs::remove_file(fixture.mirrored("net").join("1.0.0.json")).unwrap();
        fixture.cx.run(arguments).expect_code(code);
        let versions = fixture.mirror_json("index.json")["versions"].clone();
        assert!(versions.get("1.0.0").is_some(), "{arguments:?} {versions}");
        assert!(versions.get("1.1.0").is_none(), "{arguments:?} {versions}");
        assert!(!fixture.mirrored("net").join("1.1.0.json").exists());
    }
}

/// Removes the document and the signature from a record.
fn strip_signature(record: &mut Value) {
    record["verdict"] = json!({ "kind": "unauthenticated" });
    record.as_object_mut().unwrap().remove("release");
}

#[test]
fn packages_without_signatures_are_not_listed_while_the_registry_is_down() {
    let fixture = mirrored();
    replace_program(&fixture);
    for version in ["1.0.0", "1.1.0"] {
        fixture.edit_record(version, LINUX, strip_signature);
    }
    let lock = format!("provider \"{NET}\" {{\n  version = \"1.1.0\"\n}}\n");
    fixture.cx.write("lock.hcl", lock);
    fixture.mirror(["--offline", "--no-cache", "--lock", "lock.hcl"]).expect_code(12);
    assert!(!fixture.mirrored("net").join("index.json").exists());
    fixture.mirror(["--all-versions", "--check", NET]).expect_code(0);
    assert!(is_genuine(&fixture, "1.1.0"));
    verify(&fixture, &[]).expect_code(0);
}

#[test]
fn other_file_that_the_publisher_signed_is_no_version() {
    let fixture = mirrored();
    let nightly = archive::zip(&archive::release_entries("net", "0.1.0", "5", 7));
    let digest = archive::zh(&nightly).trim_start_matches("zh:").to_owned();
    let sums = format!("{digest}  nightly.zip\n");
    fs::write(file(&fixture, "9.9.9", &format!("{LINUX}.zip")), &nightly).unwrap();
    let record = fixture.record("1.1.0", LINUX);
    let name = format!("records/9.9.9/9.9.9_{LINUX}_{digest}.json");
    let forged = fixture.mirrored("net").join(name);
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
    let healthy = fixture.mirror_json("index.json");
    let outcome = fixture.mirror([OLD]).expect_code(0);
    assert!(outcome.stderr.contains("nothing proves 1 of them"), "{outcome}");
    assert_eq!(fixture.mirror_json("index.json"), healthy);
}

#[test]
fn check_removes_from_the_index_what_it_cannot_fetch_again() {
    let fixture = mirrored();
    re_sign(&fixture);
    let arguments = ["--check", "--offline", "--no-cache", "--lock", "lock.hcl"];
    let lock = format!("provider \"{NET}\" {{\n  version = \"1.1.0\"\n}}\n");
    fixture.cx.write("lock.hcl", lock);
    let outcome = fixture.mirror(arguments).expect_code(10);
    assert!(outcome.stderr.contains("could not be verified"), "{outcome}");
    let index = fixture.mirror_json("index.json");
    assert_eq!(index, json!({ "versions": { "1.0.0": {} } }));
}

#[test]
fn version_without_any_document_needs_a_signature_like_the_others() {
    let fixture = mirrored();
    replace_program(&fixture);
    fs::remove_file(fixture.record("1.1.0", LINUX)).unwrap();
    let found = verify(&fixture, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("unsigned 1.1.0 {LINUX}")]);
    fixture.mirror(["--all-versions", "--check", NET]).expect_code(0);
    assert!(is_genuine(&fixture, "1.1.0"));
}

/// Deletes all that speaks for the provider but the index.
fn remove_proofs(fixture: &Fixture) {
    let dir = fixture.mirrored("net");
    fs::remove_dir_all(dir.join("records")).unwrap();
    fs::remove_file(dir.join("versions")).unwrap();
    for version in ["1.0.0", "1.1.0"] {
        fs::remove_dir_all(dir.join(version)).unwrap();
        for kind in ["SHA256SUMS", "SHA256SUMS.sig"] {
            fs::remove_file(file(fixture, version, kind)).unwrap();
        }
    }
}

#[test]
fn check_requires_signatures_if_signers_are_known_and_none_is_left() {
    let fixture = mirrored();
    replace_program(&fixture);
    remove_proofs(&fixture);
    let unsigned = ["1.0.0", "1.1.0"].map(|it| format!("unsigned {it} {LINUX}"));
    let found = verify(&fixture, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), unsigned);
    fixture.mirror(["--all-versions", "--check", NET]).expect_code(0);
    assert!(is_genuine(&fixture, "1.1.0"));
    verify(&fixture, &[]).expect_code(0);
}

#[test]
fn package_that_this_machine_has_verified_needs_no_document() {
    let fixture = mirrored();
    remove_proofs(&fixture);
    fixture.root_in("other", [("acme/net", "1.0.0")]);
    fixture.install_in("other", []).expect_code(0);
    let found = verify(&fixture, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("unsigned 1.1.0 {LINUX}")]);
}

#[test]
fn unsigned_entry_does_not_pin_a_signed_release() {
    let fixture = mirrored();
    replace_program(&fixture);
    fixture.edit_record("1.1.0", LINUX, strip_signature);
    let found = verify(&fixture, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("unsigned 1.1.0 {LINUX}")]);
    fixture.mirror(["--all-versions", "--check", NET]).expect_code(0);
    assert!(is_genuine(&fixture, "1.1.0"));
    verify(&fixture, &[]).expect_code(0);
}

#[test]
fn check_reports_a_package_that_is_there_twice() {
    let fixture = mirrored();
    let second = format!("mirror/{HOST}/acme/net/1.1/{LINUX}/terraform-provider-net");
    fixture.cx.write(&second, "evil");
    let outcome = fixture.mirror(["--check", NET]).expect_code(10);
    assert!(outcome.stderr.contains("also exists in"), "{outcome}");
    fs::remove_dir_all(fixture.mirrored("net").join("1.1")).unwrap();
    fixture.mirror(["--check", NET]).expect_code(0);
}

#[test]
fn signed_release_does_not_pass_as_a_newer_version() {
    let mut fixture = mirrored();
    let archive = format!("{LINUX}.zip");
    fs::copy(file(&fixture, "1.0.0", &archive), file(&fixture, "1.2.0", &archive)).unwrap();
    let record = fixture.record("1.0.0", LINUX);
    let name = record.file_name().unwrap().to_str().unwrap().replace("1.0.0", "1.2.0");
    let dir = fixture.mirrored("net").join("records/1.2.0");
    fs::create_dir(&dir).unwrap();
    fs::copy(&record, dir.join(name)).unwrap();
    write_index_files(&fixture);
    let found = verify(&fixture, &["--json"]).expect_code(10);
    assert_eq!(problems(&found), [format!("bad-signature 1.2.0 {LINUX}")]);
    install_from_mirror(&mut fixture, "~> 1.0").expect_code(10);
}

#[test]
fn verdict_of_opentofu_s_registry_cannot_be_lowered() {
    let mut fixture = Fixture::with_providers([ProviderSpec::new("acme/net").version("1.0.0")]);
    let host = "registry.opentofu.org";
    fixture.cx.config(&fixture.registry.host_block(host));
    let address = format!("{host}/acme/net");
    fixture.mirror(["--tool", "tofu", address.as_str()]).expect_code(0);
    let dir = fixture.cx.work_dir().join(format!("mirror/{address}"));
    let path = dir.join(format!("terraform-provider-net_1.0.0_{LINUX}.zip"));
    let good = fs::read(&path).unwrap();
    let evil = archive::zip(&archive::release_entries("net", "1.0.0", "5", 7));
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
    verify(&fixture, &[]).expect_code(10);
    fixture.mirror(["--tool", "tofu", address.as_str()]).expect_code(0);
    assert_eq!(fs::read(&path).unwrap(), good);
}

#[test]
fn check_replaces_programs_unpacked_beside_an_archive() {
    let fixture = mirrored();
    let name = format!("mirror/{HOST}/acme/net/1.1.0/{LINUX}/terraform-provider-net_v1.1.0");
    fixture.cx.write(&name, "evil");
    fixture.mirror(["--check", NET]).expect_code(0);
    assert!(!fixture.cx.work_dir().join(&name).exists());
    verify(&fixture, &[]).expect_code(0);
}

fn install_from_mirror(fixture: &mut Fixture, version: &str) -> Outcome {
    let host = fixture.registry.host_block(HOST);
    let mirror = fixture.cx.work_dir().join("mirror");
    fixture.cx.config(&format!(
        "{host}\nprovider_installation {{\n  filesystem_mirror {{\n    path = \"{}\"\n  }}\n}}\n",
        mirror.display()
    ));
    _ = fs::remove_dir_all(fixture.cx.work_dir().join("root"));
    fixture.root_in("root", [("acme/net", version)]);
    fixture.install_in("root", ["--no-cache"])
}

#[cfg(unix)]
#[test]
fn check_replaces_links_to_programs_beside_an_archive() {
    use std::os::unix::fs::symlink;

    let fixture = mirrored();
    let archive = file(&fixture, "1.1.0", &format!("{LINUX}.zip"));
    let elsewhere = fixture.cx.path("elsewhere");
    fs::create_dir_all(&elsewhere).unwrap();
    let mut packed = zip::ZipArchive::new(fs::File::open(archive).unwrap()).unwrap();
    packed.extract(&elsewhere).unwrap();
    let unpacked = fixture.mirrored("net").join("1.1.0").join(LINUX);
    for is_whole in [true, false] {
        if is_whole {
            symlink(&elsewhere, &unpacked).unwrap();
        } else {
            fs::create_dir_all(&unpacked).unwrap();
            for entry in fs::read_dir(&elsewhere).unwrap().map(Result::unwrap) {
                symlink(entry.path(), unpacked.join(entry.file_name())).unwrap();
            }
        }
        fixture.mirror(["--check", NET]).expect_code(0);
        let names = fs::read_dir(&unpacked).map(|it| it.map(|it| it.unwrap().path()).collect());
        let names: Vec<std::path::PathBuf> = names.unwrap_or_default();
        let is_link = |path: &std::path::PathBuf| path.is_symlink();
        assert!(!unpacked.is_symlink() && !names.iter().any(is_link), "{names:?}");
        let _ = fs::remove_dir_all(&unpacked);
    }
}

#[test]
fn archive_without_a_record_does_not_keep_a_forged_index_in_place() {
    let fixture = mirrored();
    let (archive, dir) = (format!("{LINUX}.zip"), fixture.mirrored("net"));
    fs::copy(file(&fixture, "1.0.0", &archive), file(&fixture, "0.0.1", &archive)).unwrap();
    fs::copy(dir.join("1.0.0.json"), dir.join("0.0.1.json")).unwrap();
    edit_json(&dir.join("1.1.0.json"), |it| it["archives"][LINUX]["url"] = "/evil.zip".into());
    fixture.mirror([NET]).expect_code(10);
    fixture.mirror(["--check", NET]).expect_code(0);
    assert!(!fs::read_to_string(dir.join("1.1.0.json")).unwrap().contains("evil"));
}

#[test]
fn new_machine_lists_nothing_if_mirror_and_registry_name_different_keys() {
    let mut fixture = mirrored();
    re_sign(&fixture);
    let dir = fixture.mirrored("net");
    fs::remove_dir_all(dir.join("records/1.0.0")).unwrap();
    fs::remove_file(file(&fixture, "1.0.0", &format!("{LINUX}.zip"))).unwrap();
    fs::remove_file(dir.join("index.json")).unwrap();
    switch_to_new_machine(&mut fixture);
    fixture.mirror([OLD]).expect_code(10);
    assert!(!dir.join("index.json").exists());
}

#[test]
fn new_machine_does_not_restore_packages_signed_by_an_untrusted_key() {
    let mut fixture = mirrored();
    re_sign(&fixture);
    fixture.cx.write("provender.hcl", format!("deny \"{NET}@1.1.0\" {{}}\n"));
    fixture.mirror([OLD]).expect_code(0);
    switch_to_new_machine(&mut fixture);
    fixture.cx.write("provender.hcl", format!("allow \"{NET}@1.1.0\" {{}}\n"));
    fixture.mirror([OLD]).expect_code(0);
    assert!(!file(&fixture, "1.1.0", &format!("{LINUX}.zip")).exists());
}

#[test]
fn entry_with_too_many_values_is_refused() {
    let fixture = mirrored();
    fixture.edit_record("1.1.0", LINUX, |record| record["protocols"] = vec!["5"; 2000].into());
    let outcome = verify(&fixture, &[]);
    assert!(outcome.to_string().contains("too many values"), "{outcome}");
}

#[test]
fn fix_lists_only_what_the_key_of_the_registry_has_signed() {
    let mut fixture = mirrored();
    re_sign(&fixture);
    fs::remove_file(file(&fixture, "1.0.0", &format!("{LINUX}.zip"))).unwrap();
    let download = crate::support::registry::paths::download("acme/net", "1.1.0", LINUX);
    fixture.registry.route(&download, crate::support::Reply::status(404));
    switch_to_new_machine(&mut fixture);
    verify(&fixture, &["--fix"]).expect_code(10);
    assert!(
        !fs::read_to_string(fixture.mirrored("net").join("index.json")).unwrap().contains("1.1.0")
    );
}
