//! `mirror`: the ordinary run, the second run, `--check`, `--dry-run`.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::registry::paths;
use provender_test_support::{ProviderSpec, Signing, exit_code, symlink};

/// Whether there is nothing in the mirror but directories.
fn holds_no_files(fixture: &Fixture) -> bool {
    fixture.names("mirror").iter().all(|name| name.ends_with('/'))
}

#[test]
fn address_is_mirrored_with_its_catalog_and_index_files() {
    let fixture = Fixture::standard();
    assert_snapshot!(fixture.mirror([NET]), @"
    code: 0
    --- stdout
    mirrored 1 provider package (1.3 KiB)
    --- stderr
    + registry.example.test/acme/net 2.0.0
    ");

    assert_eq!(fixture.names("mirror/catalogs/providers"), [format!("{NET}.json")]);
    assert_eq!(
        fixture.names(&format!("mirror/{NET}")),
        [
            "2.0.0.json",
            "2.0.0/download/linux/amd64",
            "catalog.json",
            "index.json",
            "terraform-provider-net_2.0.0_SHA256SUMS",
            "terraform-provider-net_2.0.0_SHA256SUMS.sig",
            "terraform-provider-net_2.0.0_linux_amd64.zip",
            "versions",
        ]
    );

    let archive = fixture.mirrored("net").join("terraform-provider-net_2.0.0_linux_amd64.zip");
    let published = fixture.registry.archive_bytes("acme/net", "2.0.0", LINUX);
    assert!(fs::read(archive).unwrap() == published);
}

#[test]
fn second_run_fetches_nothing() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);
    let before = fixture.names("mirror");
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.mirror([NET]), @"
    code: 0
    --- stdout
    kept 1 provider package (1.3 KiB)
    --- stderr
    ");

    // Only the version list is requested, to find the newest version.
    assert_eq!(fixture.registry.request_lines(), ["GET /v1/providers/acme/net/versions"]);
    assert_eq!(fixture.names("mirror"), before);
}

#[test]
fn kept_packages_are_reported_with_verbose() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);
    let outcome = fixture.mirror(["-v", NET]).expect_code(0);
    assert!(outcome.stderr.contains("kept `registry.example.test/acme/net` 2.0.0"), "{outcome}");
}

#[test]
fn only_verify_repairs_a_damaged_archive_of_the_right_size() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);

    let archive = fixture.mirrored("net").join("terraform-provider-net_2.0.0_linux_amd64.zip");
    let good = fs::read(&archive).unwrap();
    let mut damaged = good.clone();
    damaged[100] ^= 1;
    fs::write(&archive, &damaged).unwrap();

    fixture.mirror([NET]).expect_code(0);
    assert!(fs::read(&archive).unwrap() == damaged, "the size alone does not tell");

    fixture.run(["mirror", "verify", "--mirror", "mirror", "--fix"]).expect_code(0);
    assert!(fs::read(&archive).unwrap() == good);
}

#[test]
fn link_in_place_of_an_archive_is_replaced() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);
    let archive = fixture.mirrored("net").join("terraform-provider-net_2.0.0_linux_amd64.zip");
    let elsewhere = fixture.cx.path("elsewhere.zip");
    fs::rename(&archive, &elsewhere).unwrap();
    symlink(&elsewhere, &archive).unwrap();

    fixture.mirror([NET]).expect_code(0);
    assert!(archive.symlink_metadata().unwrap().is_file());
}

#[test]
fn archive_of_another_size_is_fetched_again() {
    let fixture = Fixture::standard();
    fixture.mirror([NET]).expect_code(0);
    let archive = fixture.mirrored("net").join("terraform-provider-net_2.0.0_linux_amd64.zip");
    let good = fs::read(&archive).unwrap();
    fs::write(&archive, &good[..100]).unwrap();

    fixture.mirror([NET]).expect_code(0);
    assert!(fs::read(&archive).unwrap() == good);
}

#[test]
fn dry_run_reports_sizes_without_fetching_and_changes_nothing() {
    let fixture = Fixture::standard();
    fixture.mirror(["registry.example.test/acme/net@1.0.0"]).expect_code(0);
    let before = fixture.names("mirror");
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.mirror(["--dry-run", "--all-versions", NET]), @"
    code: 0
    --- stdout
    action  address                         version  platform     size
    keep    registry.example.test/acme/net  1.0.0    linux_amd64  1.3 KiB
    fetch   registry.example.test/acme/net  1.1.0    linux_amd64  1.3 KiB
    fetch   registry.example.test/acme/net  2.0.0    linux_amd64  1.3 KiB
    would fetch 2 provider packages (2.7 KiB), kept 1 provider package (1.3 KiB)
    --- stderr
    ");

    let archives =
        fixture.registry.request_lines().into_iter().filter(|line| line.contains(".zip"));
    let (heads, others): (Vec<_>, Vec<_>) = archives.partition(|line| line.starts_with("HEAD "));
    assert_eq!((heads.len(), others), (2, Vec::new()));
    assert_eq!(fixture.names("mirror"), before);
}

#[test]
fn dry_run_of_many_packages_requests_a_bounded_number_of_sizes() {
    let versions = (0..120).map(|number| format!("1.{number}.0"));
    let net = versions.fold(ProviderSpec::new("acme/net"), |net, version| net.version(&version));
    let fixture = Fixture::with_providers([net]);

    let outcome = fixture.mirror(["--dry-run", "--all-versions", NET]).expect_code(0);
    assert!(outcome.stdout.contains("would fetch 120 provider packages (about "), "{outcome}");
    let lines = fixture.registry.request_lines();
    assert_eq!(lines.iter().filter(|line| line.starts_with("HEAD ")).count(), 100);
}

#[test]
fn dry_run_creates_no_directory() {
    let fixture = Fixture::standard();
    fixture.mirror(["--dry-run", NET]).expect_code(0);
    assert!(!fixture.cx.work_dir().join("mirror").exists());
}

#[test]
fn packages_with_checksums_alone_are_mirrored_unless_a_signature_is_required() {
    // Only OpenTofu's own registry may list no keys.
    let net = ProviderSpec::new("acme/net").version("1.0.0").signing(Signing::NoKeys);
    let mut fixture = Fixture::with_providers([net]);
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    let address = "registry.opentofu.org/acme/net";

    let refused = fixture.mirror(["--tool", "tofu", "--require-signature", address]);
    assert_snapshot!(refused, @"
    code: 10
    --- stdout
    --- stderr
    error: cannot mirror `acme/net` 1.0.0 for `linux_amd64`
      caused by: the package is not signed, and `--require-signature` is set

    hint: leave out `--require-signature` if checksums are enough
    ");
    assert!(holds_no_files(&fixture));

    assert_snapshot!(fixture.mirror(["--tool", "tofu", address]), @"
    code: 0
    --- stdout
    mirrored 1 provider package (1.3 KiB)
    --- stderr
    + acme/net 1.0.0 (checksum only)
    ");

    // The package is refused even though the mirror already has it.
    fixture
        .mirror(["--tool", "tofu", "--require-signature", address])
        .expect_failure(exit_code::VERIFICATION, "`--require-signature` is set");
}

#[test]
fn provider_without_keys_is_refused_outside_the_opentofu_registry() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").signing(Signing::NoKeys);
    let fixture = Fixture::with_providers([net]);
    let outcome = fixture.mirror([NET]);
    assert!(holds_no_files(&fixture));
    assert_snapshot!(outcome, @"
    code: 10
    --- stdout
    --- stderr
    error: cannot mirror `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: the SHA256SUMS document of `registry.example.test/acme/net` 1.0.0 is not authentic
      caused by: the signature is by key `[KEY]`, and the registry lists no key for it

    hint: if the publisher has a new key, ask them to add it to the registry, then try again
    ");
}

#[test]
fn sums_and_signature_are_requested_once_a_version() {
    let fixture = Fixture::standard();
    let outcome = fixture.mirror(["--platform", "darwin_arm64", NET]);
    outcome.expect_code(0);
    for path in [paths::sums("acme/net", "2.0.0"), paths::signature("acme/net", "2.0.0")] {
        assert_eq!(fixture.registry.requests_for(&path).len(), 1, "{path}");
    }
}

#[test]
fn processes_that_fill_one_mirror_fetch_each_package_once() {
    let net = ProviderSpec::new("acme/net").payload_size(300_000);
    let fixture = Fixture::with_providers([
        net.version("1.0.0"),
        ProviderSpec::new("acme/dns").version("2.0.0"),
    ]);

    let addresses = ["acme/net", "acme/dns"].map(|address| format!("{HOST}/{address}"));
    let [net, dns] = addresses.each_ref().map(String::as_str);
    let running = [(); 20].map(|()| fixture.start_mirror([net, dns]));
    for process in running {
        process.wait().expect_code(0);
    }

    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
    assert_eq!(fixture.downloads("acme/dns", "2.0.0"), 1);
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn archive_left_by_a_killed_run_is_not_fetched_again() {
    let fixture = Fixture::standard();
    let address = format!("{HOST}/acme/net@1.0.0");
    fixture.mirror([&address]).expect_code(0);

    fs::remove_dir_all(fixture.cx.work_dir().join("mirror/catalogs")).unwrap();
    let provider = fixture.mirrored("net");
    for name in fs::read_dir(&provider).unwrap() {
        let path = name.unwrap().path();
        if path.is_dir() {
            fs::remove_dir_all(path).unwrap();
        } else if path.extension().is_none_or(|extension| extension != "zip") {
            fs::remove_file(path).unwrap();
        }
    }

    fixture.mirror([&address]).expect_code(0);
    assert_eq!(fixture.downloads("acme/net", "1.0.0"), 1);
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}

#[test]
fn large_package_is_mirrored_unchanged() {
    let net = ProviderSpec::new("acme/net").payload_size(13 << 20).version("1.0.0");
    let fixture = Fixture::with_providers([net]);

    fixture.mirror([NET]).expect_code(0);
    let archive = fixture.mirrored("net").join("terraform-provider-net_1.0.0_linux_amd64.zip");
    let published = fixture.registry.archive_bytes("acme/net", "1.0.0", LINUX);
    assert!(published.len() > 12 << 20 && fs::read(archive).unwrap() == published);
}

#[test]
fn all_packages_of_several_batches_are_listed() {
    let versions = (0..40).map(|number| format!("1.{number}.0"));
    let net = versions.fold(ProviderSpec::new("acme/net"), |net, version| net.version(&version));
    let fixture = Fixture::with_providers([net]);

    fixture.mirror(["--all-versions", NET]).expect_code(0);
    assert_eq!(fixture.mirror_json("index.json")["versions"].as_object().unwrap().len(), 40);
    fixture.run(["mirror", "verify", "--mirror", "mirror"]).expect_code(0);
}
