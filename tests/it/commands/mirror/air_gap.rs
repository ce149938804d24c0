//! `mirror receipt`, `export` and `import`, and `mirror copy`.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::TestBucket;
use provender_test_support::archive::archive_file;
use provender_test_support::exit_code;
use provender_test_support::fixtures::air_gap::{
    EXPORT_FILE, export_delta, fill_near_mirror, fill_with_modules, import_delta, indexed_versions,
    installed_vpc, mirror_files, mirror_root_to_near, mirrored_archive, transfer, try_export,
    with_near_mirror,
};
use provender_test_support::fixtures::basic::{
    Fixture, edit_json, net_with_versions, without_digests,
};
use provender_test_support::fixtures::buckets::MULTIPART_PAYLOAD;
use provender_test_support::fixtures::module_mirror::{
    commit_changes, locate, publish_module_files, registry_with_app_module,
};
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::module::call;
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::repository::git;

fn count_exported_packages(fixture: &Fixture) -> usize {
    let mut tar =
        tar::Archive::new(fs::File::open(fixture.cx.work_dir().join(EXPORT_FILE)).unwrap());
    let entries = tar.entries().unwrap().map(Result::unwrap);
    entries.filter(|entry| entry.path_bytes().starts_with(b"packages/")).count()
}

/// Moves the last request for every version of `acme/net` to the past.
fn expire_net_requests(fixture: &Fixture, mirror: &str) {
    let path = fixture.cx.work_dir().join(format!("{mirror}/catalogs/providers/{NET}.json"));
    edit_json(&path, |catalog| {
        for entry in catalog["entries"].as_array_mut().unwrap() {
            entry["requested"] = "2020-01-01".into();
        }
    });
}

#[test]
fn export_has_only_what_the_receipt_lacks() {
    let mut fixture = with_near_mirror();
    transfer(&fixture, "near", "far");
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));

    fixture.registry.publish(&net_with_versions(["1.0.0", "1.1.0", "1.2.0"]));
    fill_near_mirror(&fixture);
    fixture.registry.clear_requests();
    fixture.cx.env("PROVENDER_MIRROR", "far");
    assert_snapshot!(fixture.run(["mirror", "receipt", "receipt.json"]), @"
    code: 0
    --- stdout
    wrote receipt.json, which lists 2 packages
    --- stderr
    ");

    fixture.cx.env("PROVENDER_MIRROR", "near");
    let exported = fixture.run(["mirror", "export", EXPORT_FILE, "--since", "receipt.json"]);
    assert_snapshot!(without_digests(&exported), @"
    code: 0
    --- stdout
    sha256:[DIGEST]
    --- stderr
    wrote update.tar with 1 provider package (1.3 KiB)
    ");
    assert_eq!(count_exported_packages(&fixture), 1);

    fixture.cx.env("PROVENDER_MIRROR", "far");
    let import = ["--offline", "mirror", "import", EXPORT_FILE, "--digest", exported.stdout.trim()];
    assert_snapshot!(fixture.run(import), @"
    code: 0
    --- stdout
    mirrored 1 provider package (1.3 KiB)
    --- stderr
    + registry.example.test/acme/net 1.2.0
    ");
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    fixture.run(import).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", "far", "--require-signature"]).expect_code(0);
}

#[test]
fn export_without_changes_has_only_catalogs() {
    let fixture = with_near_mirror();
    transfer(&fixture, "near", "far");

    let exported = try_export(&fixture, "near", "far").expect_code(0);
    assert!(exported.stderr.contains("with no packages"), "{exported}");
    assert_eq!(count_exported_packages(&fixture), 0);

    import_delta(&fixture, exported.stdout.trim(), "far").expect_code(0);
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
}

#[test]
fn export_transfers_every_kind_of_module() {
    let fixture = registry_with_app_module();
    fill_with_modules(&fixture);
    transfer(&fixture, "near", "far");
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
    assert_eq!(installed_vpc(&fixture), "# one\n");

    export_delta(&fixture, "near", "far");
    assert_eq!(count_exported_packages(&fixture), 0);
}

#[test]
fn module_version_with_two_numbers_is_one_entry() {
    let fixture = registry_with_app_module();
    publish_module_files(
        &fixture,
        "acme/vpc/any",
        &["1.1"],
        &[archive_file("main.tf", "# short\n")],
    );
    locate(&fixture, "acme/vpc/any", "1.1.0", "../1.1/module.zip");
    fixture.cx.write("main.tf", call("vpc", &format!("{HOST}/acme/vpc/any")));

    mirror_root_to_near(&fixture);
    transfer(&fixture, "near", "far");
    mirror_root_to_near(&fixture);

    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
    assert_eq!(installed_vpc(&fixture), "# short\n");
}

#[test]
fn repository_grows_by_one_bundle_and_an_old_export_does_not_reset_it() {
    let fixture = registry_with_app_module();
    fill_with_modules(&fixture);
    let old_digest = export_delta(&fixture, "near", "far");
    let old = fs::read(fixture.cx.work_dir().join(EXPORT_FILE)).unwrap();
    import_delta(&fixture, &old_digest, "far").expect_code(0);

    let dir = fixture.cx.path("vpc");
    fs::write(dir.join("main.tf"), "# two\n").unwrap();
    commit_changes(&dir);
    git(&dir, &["tag", "v2"]);
    mirror_root_to_near(&fixture);
    transfer(&fixture, "near", "far");
    assert_eq!(count_exported_packages(&fixture), 1);
    assert_eq!(installed_vpc(&fixture), "# two\n");

    fixture.cx.write(EXPORT_FILE, old);
    import_delta(&fixture, &old_digest, "far").expect_code(0);
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
}

#[test]
fn large_package_is_transferred_between_all_backends() {
    let mut fixture =
        Fixture::with_providers([net_with_versions(["1.0.0"]).payload_size(MULTIPART_PAYLOAD)]);
    let bucket = TestBucket::start(&mut fixture.cx);
    let oci = TestOciRegistry::start(OciAuth::None);

    fill_near_mirror(&fixture);
    for pair in ["near", &bucket.url("m"), &oci.url("m"), "far"].windows(2) {
        transfer(&fixture, pair[0], pair[1]);

        export_delta(&fixture, pair[0], pair[1]);
        assert_eq!(count_exported_packages(&fixture), 0, "{pair:?}");
    }

    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
}

#[test]
fn export_whose_base_is_missing_names_its_receipt() {
    let fixture = Fixture::with_providers([net_with_versions(["1.0.0"])]);
    fill_near_mirror(&fixture);
    transfer(&fixture, "near", "far");
    fixture.run(["mirror", "--to", "near", "--platform", "darwin_arm64", NET]).expect_code(0);
    let digest = export_delta(&fixture, "near", "far");

    let outcome = import_delta(&fixture, &digest, "other").expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("because of the receipt of `"), "{outcome}");
    fixture.run(["mirror", "verify", "--mirror", "other"]).expect_code(0);

    import_delta(&fixture, &digest, "far").expect_code(0);
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
}

#[test]
fn next_export_replaces_missing_and_truncated_files() {
    let fixture = with_near_mirror();
    transfer(&fixture, "near", "far");
    let path = |name: &str| fixture.cx.work_dir().join(name);
    fixture.cx.write(&mirrored_archive("far", "1.0.0"), "cut");
    fs::remove_file(path(&mirrored_archive("far", "1.1.0"))).unwrap();

    transfer(&fixture, "near", "far");
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));

    fs::remove_file(path(&format!("far/{NET}/index.json"))).unwrap();
    transfer(&fixture, "near", "far");
    assert_eq!(count_exported_packages(&fixture), 0);
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
}

#[test]
fn next_export_replaces_what_verify_found_damaged() {
    let fixture = registry_with_app_module();
    fill_with_modules(&fixture);
    transfer(&fixture, "near", "far");

    let mut packages = fixture.names("far");
    packages.retain(|name| [".zip", ".bin", ".bundle"].iter().any(|suffix| name.ends_with(suffix)));
    for name in &packages {
        damage_file(&fixture, &format!("far/{name}"));
    }

    fixture.run(["--offline", "mirror", "verify", "--mirror", "far", "--fix"]);
    transfer(&fixture, "near", "far");

    assert_eq!(count_exported_packages(&fixture), packages.len());
    assert_eq!(fixture.names("far/catalogs/quarantine").len(), packages.len());
    fs::remove_dir_all(fixture.cx.work_dir().join("far/catalogs/quarantine")).unwrap();
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
}

fn damage_file(fixture: &Fixture, name: &str) {
    let mut bytes = fs::read(fixture.cx.work_dir().join(name)).unwrap();
    bytes[45] ^= 1;
    fixture.cx.write(name, bytes);
}

#[test]
fn damaged_package_is_not_exported() {
    let fixture = with_near_mirror();
    damage_file(&fixture, &mirrored_archive("near", "1.1.0"));
    assert_snapshot!(try_export(&fixture, "near", "far"), @"
    code: 10
    --- stdout
    --- stderr
    error: `near/registry.example.test/acme/net/terraform-provider-net_1.1.0_linux_amd64.zip` differs from its catalog

    hint: after finding the cause, run `provender mirror verify --mirror near --fix`
    ");
    assert!(fixture.names("").iter().all(|name| name.contains('/') || name == "receipt.json"));
}

#[test]
fn export_transfers_request_dates_for_prune() {
    let fixture = with_near_mirror();
    transfer(&fixture, "near", "far");
    expire_net_requests(&fixture, "far");
    transfer(&fixture, "near", "far");
    assert_eq!(count_exported_packages(&fixture), 0);

    fixture.run(["mirror", "prune", "--mirror", "far", "--unused-for=90d", "--yes"]).expect_code(0);
    assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0", "1.1.0"]);
}

#[test]
fn replaced_release_needs_replace() {
    let fixture = with_near_mirror();
    transfer(&fixture, "near", "far");
    let before = mirror_files(&fixture, "far");

    fixture.registry.publish(
        &net_with_versions(["1.0.0", "1.1.0"]).extra_file("NOTICE", b"new").version("1.2.0"),
    );
    fs::remove_dir_all(fixture.cx.work_dir().join("near")).unwrap();
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fill_near_mirror(&fixture);

    let digest = export_delta(&fixture, "near", "far");
    assert_snapshot!(without_digests(&import_delta(&fixture, &digest, "far")), @"
    code: 10
    --- stdout
    --- stderr
    error: registry.example.test/acme/net 1.1.0 differs from what the mirror has: the SHA-256 for linux_amd64 is [DIGEST], not [DIGEST]

    hint: after finding the cause, run this command again with `--replace`
    ");
    assert_eq!(mirror_files(&fixture, "far"), before);

    let replace =
        ["mirror", "import", EXPORT_FILE, "--digest", &digest, "--mirror", "far", "--replace"];
    fixture.run(replace).expect_code(0);
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
}

#[test]
fn other_file_is_not_a_receipt() {
    let fixture = with_near_mirror();
    fixture.cx.write("receipt.json", "{}");
    let export = ["mirror", "export", EXPORT_FILE, "--since", "receipt.json", "--mirror", "near"];
    assert_snapshot!(fixture.run(export), @"
    code: 1
    --- stdout
    --- stderr
    error: cannot use `receipt.json` as a receipt
      caused by: not valid JSON
      caused by: missing field `format` at line 1 column 2

    hint: write one on the other side with `provender mirror receipt FILE`
    ");
}

#[test]
fn copy_transfers_the_whole_mirror() {
    let fixture = registry_with_app_module();
    fill_with_modules(&fixture);

    let copy = ["--offline", "mirror", "copy", "--from", "near", "--to", "far"];
    fixture.cx.run(copy.iter().chain(&["--dry-run"])).expect_code(0);
    assert_eq!(mirror_files(&fixture, "far"), [""; 0]);

    fixture.run(copy).expect_code(0);
    assert_eq!(mirror_files(&fixture, "far"), mirror_files(&fixture, "near"));
}

#[test]
fn copy_can_be_limited_to_providers_and_platforms() {
    let fixture = registry_with_app_module();
    fill_with_modules(&fixture);
    fixture.run(["mirror", "--to", "near", "--platform", "darwin_arm64", NET]).expect_code(0);

    let copy = ["mirror", "copy", "--from", "near", "--to", "far", "--providers-only"];
    fixture.cx.run(copy.iter().chain(&["--platform", "darwin_arm64"])).expect_code(0);

    let mut packages = fixture.names("far");
    packages.retain(|name| [".zip", ".bin", ".bundle"].iter().any(|suffix| name.ends_with(suffix)));
    assert_eq!(
        packages,
        [format!("{HOST}/acme/net/terraform-provider-net_1.0.0_darwin_arm64.zip")]
    );
}

#[test]
fn copy_skips_a_damaged_package_and_takes_the_others() {
    let fixture = with_near_mirror();
    damage_file(&fixture, &mirrored_archive("near", "1.1.0"));
    let outcome = fixture
        .run(["mirror", "copy", "--from", "near", "--to", "far"])
        .expect_code(exit_code::VERIFICATION);
    assert!(outcome.stderr.contains("differs from its catalog"), "{outcome}");
    assert_eq!(indexed_versions(&fixture, "far"), ["1.0.0"]);
}
