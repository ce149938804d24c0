//! A mirror keeps the rules that its operator has recorded, so they cover what arrives later.

use std::fs;

use provender_test_support::fixtures::air_gap::{
    export_delta, import_delta, indexed_versions, mirrored_archive, transfer,
};
use provender_test_support::fixtures::basic::{Fixture, net_with_versions};
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::provider_mirror::{assert_verifies, assert_visible};
use provender_test_support::fixtures::pull_through::serve_with_upstream;
use provender_test_support::{Outcome, ProviderSpec, exit_code};

const DENY_RANGE: &str = "deny \"NET@~> 1.1.0\" { reason = \"deletes buckets\" }";
const ALLOW_LIST: &str = "deny \"**\" {}\nallow \"NET\" {}";

/// The registry has `acme/net` up to 1.1.1 and `acme/dns`. `mirror` has `acme/net` up to 1.1.0.
fn fixture() -> Fixture {
    let dns = ProviderSpec::new("acme/dns").version("1.0.0");
    let fixture = Fixture::with_providers([net_with_versions(["1.0.0", "1.1.0", "1.1.1"]), dns]);
    fixture.mirror([&format!("{NET}@1.0.0"), &format!("{NET}@1.1.0")]).expect_code(0);
    fixture
}

/// Records `blocks`, in which `NET` stands for the provider.
fn record(fixture: &Fixture, mirror: &str, blocks: &str) -> Outcome {
    fixture.cx.write("rules.hcl", blocks.replace("NET", NET));
    fixture.run(["mirror", "--config=rules.hcl", "--to", mirror]).expect_code(0)
}

fn add(fixture: &Fixture, mirror: &str, address: &str) -> Outcome {
    fixture.run(["mirror", address, "--all-versions", "--platform", LINUX, "--to", mirror])
}

fn copy(fixture: &Fixture, from: &str, to: &str) -> Outcome {
    fixture.run(["mirror", "copy", "--from", from, "--to", to]).expect_code(0)
}

fn has_dns(fixture: &Fixture, mirror: &str) -> bool {
    fixture.cx.work_dir().join(format!("{mirror}/{HOST}/acme/dns/1.0.0.json")).exists()
}

#[test]
fn run_that_only_records_a_rule_says_so() {
    let fixture = fixture();

    for expected in ["recorded the rules", "nothing to do"] {
        let outcome = record(&fixture, "mirror", "deny \"NET@>= 2.0\" {}");
        assert!(outcome.to_string().contains(expected), "{outcome}");
    }
}

#[test]
fn range_covers_a_version_however_it_arrives() {
    let ways: [&dyn Fn(&Fixture) -> Outcome; 3] = [
        &|fixture| add(fixture, "mirror", NET).expect_code(0),
        &|fixture| copy(fixture, "outside", "mirror"),
        &|fixture| transfer(fixture, "outside", "mirror"),
    ];

    for arrive in ways {
        let fixture = fixture();
        add(&fixture, "outside", NET).expect_code(0);
        record(&fixture, "mirror", DENY_RANGE);

        arrive(&fixture);

        assert_visible(&fixture, &["1.0.0"]);
        assert_verifies(&fixture);
    }
}

#[test]
fn named_version_is_refused_until_it_is_allowed() {
    let fixture = fixture();
    record(&fixture, "mirror", DENY_RANGE);
    let later = format!("{NET}@1.1.1");

    let refused = fixture.mirror([&later]).expect_failure(exit_code::NOT_FOUND, "deletes buckets");
    assert!(!refused.stderr.contains("the project file"), "{refused}");
    assert_eq!(fixture.downloads("acme/net", "1.1.1"), 0);

    record(&fixture, "mirror", "allow \"NET@1.1.1\" {}");
    fixture.mirror([&later]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.1.1"]);
}

#[test]
fn repair_of_a_healthy_mirror_records_the_rules() {
    let fixture = fixture();
    fixture.cx.write("rules.hcl", DENY_RANGE.replace("NET", NET));

    fixture.run(["mirror", "verify", "mirror", "--config=rules.hcl"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.1.0"]);

    fixture.run(["mirror", "verify", "mirror", "--config=rules.hcl", "--fix"]).expect_code(0);
    assert_visible(&fixture, &["1.0.0"]);
}

#[test]
fn running_server_obeys_a_new_rule_for_upstream_versions() {
    let fixture = fixture();
    let server = serve_with_upstream(&fixture, &[]);
    let versions = || server.get(&format!("{NET}/index.json")).text();
    assert!(versions().contains("1.1.1"));

    record(&fixture, "mirror", "deny \"NET@> 1.1.0\" {}");

    assert!(versions().contains("1.1.0") && !versions().contains("1.1.1"));
    assert_ne!(server.get(&format!("{NET}/1.1.1.json")).status(), 200);
}

#[test]
fn file_that_nobody_has_named_records_nothing() {
    let fixture = fixture();
    fixture.cx.write("provender.hcl", format!("deny \"{NET}@> 1.1.0\" {{}}"));
    add(&fixture, "mirror", NET).expect_code(0);
    fs::remove_file(fixture.cx.work_dir().join("provender.hcl")).unwrap();

    add(&fixture, "mirror", NET).expect_code(0);
    assert_visible(&fixture, &["1.0.0", "1.1.0", "1.1.1"]);
}

#[test]
fn copy_follows_the_allow_list_of_its_source() {
    let dns = format!("{HOST}/acme/dns");

    for carry in [copy, transfer] {
        let fixture = fixture();
        record(&fixture, "mirror", ALLOW_LIST);
        carry(&fixture, "mirror", "far");
        assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0", "1.1.0"]);
        add(&fixture, "far", &format!("{dns}@1.0.0")).expect_code(exit_code::NOT_FOUND);

        record(&fixture, "mirror", &format!("allow \"{dns}\" {{}}"));
        add(&fixture, "mirror", &dns).expect_code(0);
        carry(&fixture, "mirror", "far");
        assert!(has_dns(&fixture, "far"));
    }
}

#[test]
fn transfer_lifts_no_rule_of_the_destination() {
    let fixture = fixture();
    copy(&fixture, "mirror", "far");
    record(&fixture, "far", DENY_RANGE);
    record(&fixture, "mirror", ALLOW_LIST);
    add(&fixture, "mirror", NET).expect_code(0);

    transfer(&fixture, "mirror", "far");

    assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0"]);
}

#[test]
fn only_its_own_rules_apply_to_the_releases_of_a_mirror() {
    let fixture = fixture();
    record(&fixture, "mirror", ALLOW_LIST);
    fixture.cx.write("own/main.tf", "");
    let publish = |mirror: &str, version: &str| {
        let release = format!("tf.example.test/acme/own/any@{version}");
        fixture.run(["publish", &release, "own", "--mirror", mirror])
    };

    publish("far", "1.0.0").expect_code(0);
    transfer(&fixture, "mirror", "far");
    publish("far", "1.1.0").expect_code(0);

    let versions = fixture.cx.read("far/modules/tf.example.test/acme/own/any/versions");
    assert!(versions.contains("1.0.0") && versions.contains("1.1.0"), "{versions}");

    let refused = publish("mirror", "1.0.0");
    assert!(refused.code != 0 && refused.stderr.contains("denied"), "{refused}");
}

#[test]
fn late_export_does_not_bring_back_an_earlier_rule() {
    let fixture = fixture();
    record(&fixture, "mirror", ALLOW_LIST);
    let digest = export_delta(&fixture, "mirror", "far");

    record(&fixture, "mirror", &format!("allow \"{HOST}/acme/dns\" {{}}"));
    add(&fixture, "mirror", &format!("{HOST}/acme/dns")).expect_code(0);
    copy(&fixture, "mirror", "far");
    import_delta(&fixture, &digest, "far").expect_code(0);

    assert!(has_dns(&fixture, "far"));
}

#[test]
fn denied_package_without_an_index_is_hidden() {
    let fixture = fixture();
    let archive = fixture.registry.archive_bytes("acme/net", "1.1.1", LINUX);
    let unpacked = format!("mirror/{NET}/1.1.2");
    fixture.cx.write(&mirrored_archive("mirror", "1.1.1"), archive);
    fixture.cx.write(&format!("{unpacked}/{LINUX}/terraform-provider-net"), "");

    record(&fixture, "mirror", DENY_RANGE);
    assert_visible(&fixture, &["1.0.0"]);
    assert!(!fixture.cx.work_dir().join(unpacked).exists());

    record(&fixture, "mirror", "allow \"NET@1.1.1\" {}");
    assert!(fixture.cx.work_dir().join(mirrored_archive("mirror", "1.1.1")).exists());
}

#[test]
fn damaged_rules_stop_every_writer() {
    let fixture = fixture();
    record(&fixture, "mirror", DENY_RANGE);
    fixture.cx.write(&format!("mirror/catalogs/archives/{}.json", "0".repeat(64)), "{");

    add(&fixture, "mirror", NET).expect_failure(exit_code::LOCAL, "cannot read the mirror's rules");
    fixture
        .run(["mirror", "verify", "mirror"])
        .expect_failure(exit_code::LOCAL, "cannot read the mirror's rules");
    assert_visible(&fixture, &["1.0.0"]);
}

/// Earlier builds have flagged each catalog, and moved the writers' lock into a directory.
#[test]
fn mirror_with_the_marks_of_an_earlier_build_can_be_changed() {
    let fixture = fixture();
    let catalog = format!("mirror/catalogs/providers/{NET}.json");
    fixture.cx.write(&catalog, fixture.cx.read(&catalog).replacen('{', "{\"has_rules\":true,", 1));
    fs::remove_file(fixture.cx.work_dir().join("mirror/catalogs/.lock-writers")).unwrap();
    fixture.cx.write("mirror/catalogs/.lock-writers/.lock-needs-newer-provender", "");
    assert_verifies(&fixture);

    record(&fixture, "mirror", DENY_RANGE);

    assert_visible(&fixture, &["1.0.0"]);
    assert_verifies(&fixture);
}

#[test]
fn teams_that_record_in_turn_change_no_file() {
    let fixture = fixture();
    let files = [DENY_RANGE, "deny \"NET@1.1.0\" { reason = \"slow\" }\nallow \"acme/dns\" {}"];
    let stored = || {
        let rules = format!("archives/{}", "0".repeat(64));
        [rules, format!("providers/{NET}")]
            .map(|name| fixture.cx.read(&format!("mirror/catalogs/{name}.json")))
    };

    for blocks in files {
        record(&fixture, "mirror", blocks);
    }
    let before = stored();

    for blocks in files {
        record(&fixture, "mirror", blocks);
        fixture.run(["mirror", "--config=rules.hcl", "--to=mirror", "--check"]).expect_code(0);
        assert_eq!(stored(), before);
    }
}
