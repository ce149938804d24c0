//! A published module gets no twin, and an evicted or deleted one keeps its bytes.

use provender_test_support::archive::{archive_digest, archive_file};
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::forged::{
    CatalogName, Claim, Record, commit_id, contents, module_zip,
};
use provender_test_support::fixtures::module_mirror::{
    mirror_dir, publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::publish::VPC;
use serde_json::{Value, json};

use super::Destination;

const TAKEN_FOR: &str = "would be taken for the published";
const DIFFERS: &str = "differs from what the mirror has";

fn with_module(records: &[Record]) -> Destination {
    Destination::new(CatalogName::Module(VPC.to_owned()), records)
}

fn genuine() -> Record {
    Record::module("1.0.0", "genuine")
}

fn twin() -> Record {
    Record::module("1.0.0+x", "other")
}

/// Makes a module state `value` as the `commit` or the `archive` that it was packed from.
fn packed_from(module: Record, field: &str, value: &str) -> Record {
    module.edit(|release| release["package"][field] = json!(value))
}

fn published_versions(ours: &Destination) -> Vec<Value> {
    let catalog = ours.catalog();
    let entries = catalog["entries"].as_array().into_iter().flatten();
    let published = entries.filter(|entry| entry["origin"] == "published");
    published.map(|entry| contents(entry)["version"].clone()).collect()
}

#[test]
fn reservation_of_a_twin_does_not_admit_its_files() {
    let ours = with_module(&[genuine().claim(Claim::Published)]);
    let before = ours.packages();
    ours.copy(&[twin().claim(Claim::Pending)]).expect_code(0);

    ours.copy(&[twin()]).expect_failure(exit_code::VERIFICATION, TAKEN_FOR);

    assert_eq!(ours.packages(), before);
}

#[test]
fn transfer_publishes_no_version_beside_a_twin() {
    // The version is new to the mirror, or it is there and only becomes published.
    for stored in [&[twin()][..], &[genuine(), twin()]] {
        let ours = with_module(stored);

        ours.copy(&[genuine().claim(Claim::Published)])
            .expect_failure(exit_code::VERIFICATION, TAKEN_FOR);

        assert_eq!(published_versions(&ours), [""; 0]);
    }
}

#[test]
fn reservation_publishes_no_version_beside_a_twin() {
    let ours = with_module(&[twin()]);
    ours.copy(&[genuine().claim(Claim::Pending)]).expect_code(0);

    ours.copy(&[genuine()]).expect_failure(exit_code::VERIFICATION, TAKEN_FOR);

    assert_eq!(published_versions(&ours), [""; 0]);
}

#[test]
fn publish_refuses_a_version_with_a_twin_until_the_hint_is_followed() {
    let ours = with_module(&[]);
    ours.copy(&[twin()]).expect_code(0);
    let publish = format!("publish {VPC}@1.0.0 vpc --mirror ours");

    let refused = ours.run(&publish).expect_failure(exit_code::VERIFICATION, TAKEN_FOR);

    let denial = format!("deny \"{VPC}@1.0.0+x\" {{}}");
    let delete = format!("mirror delete {VPC}@1.0.0+x --config FILE --mirror MIRROR");
    assert!(refused.stderr.contains(&denial) && refused.stderr.contains(&delete), "{refused}");

    ours.cx.write("FILE", denial);
    ours.run(&(delete.replace("MIRROR", "ours") + " --yes")).expect_code(0);
    ours.run(&publish).expect_code(0);
    assert_eq!(published_versions(&ours), ["1.0.0"]);
    ours.run("mirror verify ours").expect_code(0);
}

#[test]
fn twins_that_are_only_mirrored_are_accepted() {
    let ours = with_module(&[]);

    ours.copy(&[genuine(), twin()]).expect_code(0);

    assert_eq!(ours.packages().len(), 2);
}

#[test]
fn stated_origin_does_not_replace_an_evicted_module() {
    let other_digest = archive_digest(&module_zip("other"));

    for (field, value) in [("archive", other_digest), ("commit", commit_id('a'))] {
        let ours = with_module(&[packed_from(genuine(), field, &value).claim(Claim::Evicted)]);

        ours.copy(&[packed_from(Record::module("1.0.0", "other"), field, &value)])
            .expect_failure(exit_code::VERIFICATION, DIFFERS);

        assert_eq!(ours.packages(), [], "{field}");
    }
}

#[test]
fn transfer_takes_a_commit_along_unless_the_module_is_stored() {
    let at_commit = |digit| packed_from(genuine(), "commit", &commit_id(digit));
    let evicted = at_commit('a').claim(Claim::Evicted);

    for (stored, expected) in [(vec![evicted.clone()], 'c'), (vec![evicted, at_commit('b')], 'b')] {
        let ours = with_module(&stored);

        ours.copy(&[at_commit('c')]).expect_code(0);

        let commit = &contents(&ours.catalog()["entries"][0])["package"]["commit"].clone();
        assert_eq!(*commit, commit_id(expected));
    }
}

/// A registry with a module, which `source` has, too. The mirror has evicted it. Its record has the
/// registry's archive, and the bytes that another version of this program has packed from that.
fn with_evicted_module() -> (Fixture, String) {
    let fixture = registry_with_app_module();
    let address = format!("{HOST}/acme/vpc/aws");
    publish_module_files(&fixture, "acme/vpc/aws", &["1.0.0"], &[archive_file("main.tf", "")]);
    run_line(&fixture, &format!("mirror {address}@1.0.0 --to source")).expect_code(0);

    let name = CatalogName::Module(address.clone());
    let current = name.read(&fixture.cx.work_dir().join("source"));
    let package = &contents(&current["entries"][0])["package"];
    let archive = package["archive"].as_str().or(package["sha256"].as_str()).unwrap();

    let earlier = packed_from(Record::module("1.0.0", "packed earlier"), "archive", archive);
    name.write(&mirror_dir(&fixture), &[earlier.claim(Claim::Evicted)]);
    (fixture, address)
}

#[test]
fn evicted_module_with_other_bytes_comes_neither_from_its_registry_nor_from_a_mirror() {
    let (fixture, address) = with_evicted_module();

    run_line(&fixture, "mirror copy --from source --to mirror")
        .expect_failure(exit_code::VERIFICATION, DIFFERS);

    let fill = format!("mirror {address}@1.0.0 --to mirror");
    run_line(&fixture, &fill).expect_failure(exit_code::VERIFICATION, DIFFERS);

    run_line(&fixture, &format!("{fill} --replace")).expect_code(0);
    run_line(&fixture, "mirror verify mirror").expect_code(0);
}

#[test]
fn denial_does_not_replace_the_digest_of_an_evicted_archive() {
    let url = "https://files.example.test/vpc.zip";
    let name = CatalogName::Archive(url.to_owned());
    let ours = Destination::new(name, &[Record::archive("genuine").claim(Claim::Evicted)]);
    ours.cx.write("allow.hcl", format!("allow \"{url}\" {{}}\n"));

    ours.copy(&[Record::archive("other").claim(Claim::Denied)]).expect_code(0);
    ours.run(&format!("mirror delete {url} --mirror ours --yes")).expect_code(0);

    ours.copy_with(&[Record::archive("other")], "--config allow.hcl")
        .expect_failure(exit_code::VERIFICATION, DIFFERS);
    ours.copy_with(&[Record::archive("genuine")], "--config allow.hcl").expect_code(0);
}
