//! `mirror receipt`, `export` and `import`, and `mirror copy`.

use std::fs;

use insta::assert_snapshot;
use serde_json::Value;

use super::buckets::LARGE;
use super::modules::{app, commit, locate, publish, registry_with_modules, repository};
use crate::commands::fixture::{CONFIG, Fixture, HOST, LINUX, change, without_digests};
use crate::commands::module_fixture::file;
use crate::support::archive::zip;
use crate::support::module::call;
use crate::support::oci::{OciAuth, TestOciRegistry};
use crate::support::repository::git;
use crate::support::{Outcome, ProviderSpec, Reply, TestBucket, TestContext, tree};

pub(crate) const NET: &str = "registry.example.test/acme/net";
/// The file that [`export`] writes.
pub(crate) const UPDATE: &str = "update.tar";

/// Exports the contents of the mirror `from` that the mirror `to` lacks. Returns the digest.
pub(crate) fn export(fixture: &Fixture, from: &str, to: &str) -> String {
    try_export(fixture, from, to).expect_code(0).stdout.trim().to_owned()
}

fn try_export(fixture: &Fixture, from: &str, to: &str) -> Outcome {
    fixture.run(["mirror", "receipt", "receipt.json", "--mirror", to]).expect_code(0);
    fixture.run(["mirror", "export", UPDATE, "--since", "receipt.json", "--mirror", from])
}

/// Imports the last export.
pub(crate) fn import(fixture: &Fixture, digest: &str, to: &str) -> Outcome {
    fixture.run(["mirror", "import", UPDATE, "--digest", digest, "--mirror", to])
}

/// Exports and imports what is new. Both must succeed.
pub(crate) fn transfer(fixture: &Fixture, from: &str, to: &str) -> Outcome {
    let digest = export(fixture, from, to);
    import(fixture, &digest, to).expect_code(0)
}

/// Mirrors all versions into `near`, which records the rules of the project file if there is one.
pub(crate) fn fill(fixture: &Fixture) {
    let arguments = ["mirror", "--to", "near", "--all-versions", "--platform", LINUX, NET];
    let config = fixture.cx.work_dir().join("provender.hcl").exists().then_some(CONFIG);
    fixture.cx.run(arguments.into_iter().chain(config)).expect_code(0);
}

/// The files of a mirror with their digests.
pub(crate) fn files(fixture: &Fixture, mirror: &str) -> Vec<String> {
    let mut files = tree::tree_with_digests(&fixture.cx.work_dir().join(mirror));
    files.retain(|line| !line.starts_with("catalogs/.lock"));
    files
}

pub(super) fn net<const N: usize>(versions: [&str; N]) -> ProviderSpec {
    versions.into_iter().fold(ProviderSpec::new("acme/net"), ProviderSpec::version)
}

/// A fixture whose mirror `near` has 1.0.0 and 1.1.0.
pub(crate) fn filled() -> Fixture {
    let fixture = Fixture::with_providers([net(["1.0.0", "1.1.0"])]);
    fill(&fixture);
    fixture
}

pub(super) fn listed(fixture: &Fixture, mirror: &str) -> Vec<String> {
    let index = fixture.cx.read(&format!("{mirror}/{NET}/index.json"));
    let index: Value = serde_json::from_str(&index).unwrap();
    index["versions"].as_object().unwrap().keys().cloned().collect()
}

pub(super) fn archive(mirror: &str, version: &str) -> String {
    format!("{mirror}/{NET}/terraform-provider-net_{version}_{LINUX}.zip")
}

fn count_exported_packages(fixture: &Fixture) -> usize {
    let mut tar = tar::Archive::new(fs::File::open(fixture.cx.work_dir().join(UPDATE)).unwrap());
    let entries = tar.entries().unwrap().map(Result::unwrap);
    entries.filter(|entry| entry.path_bytes().starts_with(b"packages/")).count()
}

/// Moves the last request for every version of `acme/net` to the past.
fn expire_requests(fixture: &Fixture, mirror: &str) {
    let path = fixture.cx.work_dir().join(format!("{mirror}/catalogs/providers/{NET}.json"));
    change(&path, |catalog| {
        for entry in catalog["entries"].as_array_mut().unwrap() {
            entry["requested"] = "2020-01-01".into();
        }
    });
}

/// Adds modules of every kind to `near`, for the root module in the working directory.
pub(super) fn fill_with_modules(fixture: &Fixture) {
    fixture.registry.route("/files/a.zip", Reply::body(zip(&[file("main.tf", "# a\n")])));
    let calls = [
        call("app", &app()),
        call("vpc", &repository(fixture, "vpc", &[("main.tf", "# one\n")])),
        call("archive", &fixture.registry.url("/files/a.zip")),
    ];
    fixture.cx.write("main.tf", calls.concat());
    mirror_root(fixture);
}

pub(super) fn mirror_root(fixture: &Fixture) {
    let arguments = ["mirror", "--to", "near", "--platform", LINUX, "--root", "."];
    fixture.run(arguments).expect_code(0);
}

/// The `main.tf` of the repository `vpc`, as installed from `far` on a machine without origins.
pub(super) fn installed_vpc(fixture: &Fixture) -> String {
    let cx = TestContext::new(env!("CARGO_BIN_EXE_provender"));
    cx.write("main.tf", fixture.cx.read("main.tf"));

    let far = fixture.cx.work_dir().join("far");
    cx.run(["install", "--platform", LINUX, "--mirror", far.to_str().unwrap()]).expect_code(0);
    cx.read(".terraform/modules/vpc/main.tf")
}

#[test]
fn export_has_only_what_the_receipt_lacks() {
    let mut fixture = filled();
    transfer(&fixture, "near", "far");
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));

    fixture.registry.publish(&net(["1.0.0", "1.1.0", "1.2.0"]));
    fill(&fixture);
    fixture.registry.clear_requests();
    fixture.cx.env("PROVENDER_MIRROR", "far");
    assert_snapshot!(fixture.run(["mirror", "receipt", "receipt.json"]), @"
    code: 0
    --- stdout
    wrote receipt.json, which lists 2 packages
    --- stderr
    ");

    fixture.cx.env("PROVENDER_MIRROR", "near");
    let exported = fixture.run(["mirror", "export", UPDATE, "--since", "receipt.json"]);
    assert_snapshot!(without_digests(&exported), @"
    code: 0
    --- stdout
    sha256:[DIGEST]
    --- stderr
    wrote update.tar with 1 provider package (1.3 KiB)
    ");
    assert_eq!(count_exported_packages(&fixture), 1);

    fixture.cx.env("PROVENDER_MIRROR", "far");
    let import = ["--offline", "mirror", "import", UPDATE, "--digest", exported.stdout.trim()];
    assert_snapshot!(fixture.run(import), @"
    code: 0
    --- stdout
    mirrored 1 provider package (1.3 KiB)
    --- stderr
    + registry.example.test/acme/net 1.2.0
    ");
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
    assert_eq!(fixture.registry.request_lines(), [""; 0]);

    fixture.run(import).expect_code(0);
    fixture.run(["mirror", "verify", "--mirror", "far", "--require-signature"]).expect_code(0);
}

#[test]
fn export_without_changes_has_only_catalogs() {
    let fixture = filled();
    transfer(&fixture, "near", "far");

    let exported = try_export(&fixture, "near", "far").expect_code(0);
    assert!(exported.stderr.contains("with no packages"), "{exported}");
    assert_eq!(count_exported_packages(&fixture), 0);

    import(&fixture, exported.stdout.trim(), "far").expect_code(0);
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
}

#[test]
fn export_transfers_every_kind_of_module() {
    let fixture = registry_with_modules();
    fill_with_modules(&fixture);
    transfer(&fixture, "near", "far");
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
    assert_eq!(installed_vpc(&fixture), "# one\n");

    export(&fixture, "near", "far");
    assert_eq!(count_exported_packages(&fixture), 0);
}

#[test]
fn module_version_with_two_numbers_is_one_entry() {
    let fixture = registry_with_modules();
    publish(&fixture, "acme/vpc/any", &["1.1"], &[file("main.tf", "# short\n")]);
    locate(&fixture, "acme/vpc/any", "1.1.0", "../1.1/module.zip");
    fixture.cx.write("main.tf", call("vpc", &format!("{HOST}/acme/vpc/any")));

    mirror_root(&fixture);
    transfer(&fixture, "near", "far");
    mirror_root(&fixture);

    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
    assert_eq!(installed_vpc(&fixture), "# short\n");
}

#[test]
fn repository_grows_by_one_bundle_and_an_old_export_does_not_reset_it() {
    let fixture = registry_with_modules();
    fill_with_modules(&fixture);
    let old_digest = export(&fixture, "near", "far");
    let old = fs::read(fixture.cx.work_dir().join(UPDATE)).unwrap();
    import(&fixture, &old_digest, "far").expect_code(0);

    let dir = fixture.cx.path("vpc");
    fs::write(dir.join("main.tf"), "# two\n").unwrap();
    commit(&dir);
    git(&dir, &["tag", "v2"]);
    mirror_root(&fixture);
    transfer(&fixture, "near", "far");
    assert_eq!(count_exported_packages(&fixture), 1);
    assert_eq!(installed_vpc(&fixture), "# two\n");

    fixture.cx.write(UPDATE, old);
    import(&fixture, &old_digest, "far").expect_code(0);
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
}

#[test]
fn large_package_is_transferred_between_all_backends() {
    let mut fixture = Fixture::with_providers([net(["1.0.0"]).payload_size(LARGE)]);
    let bucket = TestBucket::start(&mut fixture.cx);
    let oci = TestOciRegistry::start(OciAuth::None);

    fill(&fixture);
    for pair in ["near", &bucket.url("m"), &oci.url("m"), "far"].windows(2) {
        transfer(&fixture, pair[0], pair[1]);

        export(&fixture, pair[0], pair[1]);
        assert_eq!(count_exported_packages(&fixture), 0, "{pair:?}");
    }

    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
}

#[test]
fn export_whose_base_is_missing_names_its_receipt() {
    let fixture = Fixture::with_providers([net(["1.0.0"])]);
    fill(&fixture);
    transfer(&fixture, "near", "far");
    fixture.run(["mirror", "--to", "near", "--platform", "darwin_arm64", NET]).expect_code(0);
    let digest = export(&fixture, "near", "far");

    let outcome = import(&fixture, &digest, "other").expect_code(0);
    assert!(outcome.stderr.contains("because of the receipt of `"), "{outcome}");
    fixture.run(["mirror", "verify", "--mirror", "other"]).expect_code(0);

    import(&fixture, &digest, "far").expect_code(0);
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
}

#[test]
fn next_export_replaces_missing_and_truncated_files() {
    let fixture = filled();
    transfer(&fixture, "near", "far");
    let path = |name: &str| fixture.cx.work_dir().join(name);
    fixture.cx.write(&archive("far", "1.0.0"), "cut");
    fs::remove_file(path(&archive("far", "1.1.0"))).unwrap();

    transfer(&fixture, "near", "far");
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));

    fs::remove_file(path(&format!("far/{NET}/index.json"))).unwrap();
    transfer(&fixture, "near", "far");
    assert_eq!(count_exported_packages(&fixture), 0);
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
}

#[test]
fn next_export_replaces_what_verify_found_damaged() {
    let fixture = registry_with_modules();
    fill_with_modules(&fixture);
    transfer(&fixture, "near", "far");

    let mut packages = fixture.names("far");
    packages.retain(|name| [".zip", ".bin", ".bundle"].iter().any(|suffix| name.ends_with(suffix)));
    for name in &packages {
        flip_bit(&fixture, &format!("far/{name}"));
    }

    fixture.run(["--offline", "mirror", "verify", "--mirror", "far", "--fix"]);
    transfer(&fixture, "near", "far");

    assert_eq!(count_exported_packages(&fixture), packages.len());
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
}

fn flip_bit(fixture: &Fixture, name: &str) {
    let mut bytes = fs::read(fixture.cx.work_dir().join(name)).unwrap();
    bytes[45] ^= 1;
    fixture.cx.write(name, bytes);
}

#[test]
fn damaged_package_is_not_exported() {
    let fixture = filled();
    flip_bit(&fixture, &archive("near", "1.1.0"));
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
fn version_that_the_air_gapped_side_denies_is_left_out() {
    let fixture = filled();
    let digest = export(&fixture, "near", "far");
    fixture.cx.write("provender.hcl", format!("deny \"{NET}@1.1.0\" {{}}\n"));

    import(&fixture, &digest, "far").expect_code(0);
    assert_eq!(listed(&fixture, "far"), ["1.0.0"]);
    assert!(!fixture.names("far").iter().any(|name| name.contains("net_1.1.0")));

    fixture.cx.write("provender.hcl", format!("allow \"{NET}@1.1.0\" {{}}\n"));
    import(&fixture, &digest, "far").expect_code(0);
    assert_eq!(listed(&fixture, "far"), ["1.0.0", "1.1.0"]);
    fixture.run(["mirror", "verify", "--mirror", "far"]).expect_code(0);
}

#[test]
fn export_transfers_request_dates_for_prune() {
    let fixture = filled();
    transfer(&fixture, "near", "far");
    expire_requests(&fixture, "far");
    transfer(&fixture, "near", "far");
    assert_eq!(count_exported_packages(&fixture), 0);

    fixture.run(["mirror", "prune", "--mirror", "far", "--unused-for=90d", "--yes"]).expect_code(0);
    assert_eq!(listed(&fixture, "far"), ["1.0.0", "1.1.0"]);
}

#[test]
fn replaced_release_needs_replace() {
    let fixture = filled();
    transfer(&fixture, "near", "far");
    let before = files(&fixture, "far");

    fixture
        .registry
        .publish(&net(["1.0.0", "1.1.0"]).extra_file("NOTICE", b"new").version("1.2.0"));
    fs::remove_dir_all(fixture.cx.work_dir().join("near")).unwrap();
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    fill(&fixture);

    let digest = export(&fixture, "near", "far");
    assert_snapshot!(without_digests(&import(&fixture, &digest, "far")), @"
    code: 10
    --- stdout
    1 failure
    --- stderr
    error: registry.example.test/acme/net 1.1.0 differs from what the mirror has: the SHA-256 for linux_amd64 is [DIGEST], not [DIGEST]

    hint: if its publisher has replaced it on purpose, run again with `--replace`
    ");
    assert_eq!(files(&fixture, "far"), before);

    let replace = ["mirror", "import", UPDATE, "--digest", &digest, "--mirror", "far", "--replace"];
    fixture.run(replace).expect_code(0);
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
}

#[test]
fn other_file_is_not_a_receipt() {
    let fixture = filled();
    fixture.cx.write("receipt.json", "{}");
    let export = ["mirror", "export", UPDATE, "--since", "receipt.json", "--mirror", "near"];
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
    let fixture = registry_with_modules();
    fill_with_modules(&fixture);

    let copy = ["--offline", "mirror", "copy", "--from", "near", "--to", "far"];
    fixture.cx.run(copy.iter().chain(&["--dry-run"])).expect_code(0);
    assert_eq!(files(&fixture, "far"), [""; 0]);

    fixture.run(copy).expect_code(0);
    assert_eq!(files(&fixture, "far"), files(&fixture, "near"));
}

#[test]
fn copy_can_be_limited_to_providers_and_platforms() {
    let fixture = registry_with_modules();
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
    let fixture = filled();
    flip_bit(&fixture, &archive("near", "1.1.0"));
    let outcome = fixture.run(["mirror", "copy", "--from", "near", "--to", "far"]).expect_code(10);
    assert!(outcome.stderr.contains("differs from its catalog"), "{outcome}");
    assert_eq!(listed(&fixture, "far"), ["1.0.0"]);
}
