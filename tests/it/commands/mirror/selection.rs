//! `mirror`: which providers, versions and platforms.

use std::fs;

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{FOREIGN, HOST, LINUX, NET};
use provender_test_support::{ProviderSpec, TestRegistry, exit_code};

/// The packages of `acme/net` in the mirror, as `VERSION_PLATFORM`.
fn mirrored_packages(fixture: &Fixture) -> Vec<String> {
    let names = fixture.names("mirror/registry.example.test/acme/net");
    let archives = names.iter().filter_map(|name| name.strip_suffix(".zip"));
    archives.map(|name| name.trim_start_matches("terraform-provider-net_").to_owned()).collect()
}

/// Versions with gaps: 1.1.0 lacks a platform, 2.0.0-rc1 is a prerelease.
fn with_missing_platforms() -> Fixture {
    let net = ProviderSpec::new("acme/net")
        .platforms([LINUX, FOREIGN])
        .version("1.0.0")
        .version("1.1.0")
        .platforms(["linux_amd64"])
        .version("2.0.0-rc1");
    Fixture::with_providers([net])
}

#[test]
fn latest_counts_the_newest_matching_versions() {
    let fixture = Fixture::standard();
    assert_snapshot!(fixture.mirror(["-j1", "--latest", "2", NET]), @"
    code: 0
    --- stdout
    mirrored 2 provider packages (2.7 KiB)
    --- stderr
    + registry.example.test/acme/net 1.1.0
    + registry.example.test/acme/net 2.0.0
    ");
    assert_eq!(mirrored_packages(&fixture), ["1.1.0_linux_amd64", "2.0.0_linux_amd64"]);

    let fixture = Fixture::standard();
    let constrained = format!("{NET}@<2.0.0");
    fixture.mirror(["--latest", "5", &constrained]).expect_code(0);
    assert_eq!(mirrored_packages(&fixture), ["1.0.0_linux_amd64", "1.1.0_linux_amd64"]);
}

#[test]
fn all_versions_excludes_prereleases() {
    let fixture = with_missing_platforms();
    fixture.mirror(["--all-versions", NET]).expect_code(0);
    assert_eq!(mirrored_packages(&fixture), ["1.0.0_linux_amd64", "1.1.0_linux_amd64"]);

    fixture.mirror(["--all-versions", "--include-prereleases", NET]).expect_code(0);
    assert_eq!(
        mirrored_packages(&fixture),
        ["1.0.0_linux_amd64", "1.1.0_linux_amd64", "2.0.0-rc1_linux_amd64"]
    );
}

#[test]
fn exact_constraint_selects_a_prerelease() {
    let fixture = with_missing_platforms();
    let exact = format!("{NET}@2.0.0-rc1");
    fixture.mirror([exact.as_str()]).expect_code(0);
    assert_eq!(mirrored_packages(&fixture), ["2.0.0-rc1_linux_amd64"]);
}

#[test]
fn latest_and_all_versions_exclude_each_other() {
    let fixture = Fixture::standard();
    fixture
        .mirror(["--latest", "2", "--all-versions", NET])
        .expect_failure(exit_code::USAGE, "cannot be used with");
    fixture.mirror(["--latest", "0", NET]).expect_failure(exit_code::USAGE, "at least 1");
}

#[test]
fn platform_all_selects_every_listed_platform() {
    let fixture = with_missing_platforms();
    let outcome =
        fixture.run(["mirror", "--to", "mirror", "-j1", "--platform", "all", "--latest", "2", NET]);
    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    mirrored 3 provider packages (4.1 KiB)
    --- stderr
    + registry.example.test/acme/net 1.0.0 (aix_ppc64, linux_amd64)
    + registry.example.test/acme/net 1.1.0
    ");
    assert_eq!(
        mirrored_packages(&fixture),
        ["1.0.0_aix_ppc64", "1.0.0_linux_amd64", "1.1.0_linux_amd64"]
    );
}

#[test]
fn unpublished_platform_is_skipped() {
    let fixture = with_missing_platforms();
    let skip = ["-j1", "--platform", FOREIGN, NET];
    assert_snapshot!(fixture.mirror(skip), @"
    code: 0
    --- stdout
    registry.example.test/acme/net 1.1.0 for aix_ppc64 is not published
    mirrored 1 provider package (1.3 KiB), skipped 1 provider package
    --- stderr
    + registry.example.test/acme/net 1.1.0
    skipped registry.example.test/acme/net 1.1.0 (aix_ppc64)
    ");

    let dry_run = ["mirror", "--to", "mirror", "--platform", LINUX, "--dry-run"];
    assert_snapshot!(fixture.cx.run(dry_run.into_iter().chain(skip)), @"
    code: 0
    --- stdout
    action  address                         version  platform     size
    skip    registry.example.test/acme/net  1.1.0    aix_ppc64    ?
    keep    registry.example.test/acme/net  1.1.0    linux_amd64  1.3 KiB
    registry.example.test/acme/net 1.1.0 for aix_ppc64 is not published
    kept 1 provider package (1.3 KiB), skipped 1 provider package
    --- stderr
    ");
}

#[test]
fn platform_that_is_listed_but_not_published_is_missing_too() {
    let net = ProviderSpec::new("acme/net")
        .platforms([LINUX, FOREIGN])
        .version("1.0.0")
        .unpublished(FOREIGN);
    let fixture = Fixture::with_providers([net]);

    let outcome = fixture.mirror(["--platform", FOREIGN, NET]).expect_code(0);
    assert!(outcome.stdout.contains("1.0.0 for aix_ppc64 is not published"), "{outcome}");
}

#[test]
fn root_module_is_mirrored_at_its_locked_versions() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    fixture.root([("acme/net", "~> 1.0")]);
    fixture.registry.clear_requests();

    fixture.mirror(["--root", "."]).expect_code(0);
    assert_eq!(mirrored_packages(&fixture), ["1.0.0_linux_amd64"]);
}

#[test]
fn latest_adds_to_the_locked_version_in_an_empty_mirror() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    fixture.root([("acme/net", "~> 1.0")]);

    fixture.mirror(["--root", ".", "--latest", "1"]).expect_code(0);
    assert_eq!(mirrored_packages(&fixture), ["1.0.0_linux_amd64", "1.1.0_linux_amd64"]);
}

#[test]
fn stale_lock_file_adds_to_the_new_selection() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    fixture.root([("acme/net", "~> 2.0")]);

    let outcome = fixture.mirror(["--root", "."]).expect_code(0);
    assert!(outcome.stderr.contains("is locked at 1.0.0, but `~> 2.0` is required"), "{outcome}");
    assert_eq!(mirrored_packages(&fixture), ["1.0.0_linux_amd64", "2.0.0_linux_amd64"]);
}

#[test]
fn lock_file_is_mirrored_exactly_and_a_second_run_makes_no_request() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);

    let lock = ["--lock", ".terraform.lock.hcl"];
    fixture.mirror(lock).expect_code(0);
    assert_eq!(mirrored_packages(&fixture), ["1.0.0_linux_amd64"]);

    fixture.registry.clear_requests();
    fixture.mirror(lock).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn missing_lock_file_is_an_error() {
    assert_snapshot!(Fixture::standard().mirror(["--lock", "infra"]), @"
    code: 1
    --- stdout
    --- stderr
    error: the lock file `infra` does not exist

    hint: pass the path of the file itself, e.g. `infra/.terraform.lock.hcl`
    ");
}

#[test]
fn requirements_for_one_provider_are_merged() {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let dns = ProviderSpec::new("acme/dns").version("0.1.0");
    let fixture = Fixture::from_builder(TestRegistry::builder().provider(net).provider(dns));
    let dns = "registry.example.test/acme/dns";

    let outcome = fixture.mirror(["-j1", "registry.example.test/acme/net@1.0.0", NET, NET, dns]);
    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    mirrored 3 provider packages (4.1 KiB)
    --- stderr
    + registry.example.test/acme/dns 0.1.0
    + registry.example.test/acme/net 1.0.0
    + registry.example.test/acme/net 1.1.0
    ");
    assert_eq!(mirrored_packages(&fixture), ["1.0.0_linux_amd64", "1.1.0_linux_amd64"]);
}

#[test]
fn lock_file_mismatch_is_reported_for_kept_and_fetched_packages() {
    let fixture = Fixture::standard();
    let lock = |hash: &str| {
        format!(
            "provider \"{HOST}/acme/net\" {{\n  version = \"1.0.0\"\n  hashes = [\n    \"{hash}\",\n  ]\n}}\n"
        )
    };

    fixture.cx.write("bad.hcl", lock("h1:other"));
    let own = fixture.registry.h1("acme/net", "1.0.0", LINUX);
    fixture.cx.write("good.hcl", lock(&own));
    let warns = |file: &str| {
        let outcome = fixture.mirror(["--lock", file]).expect_code(0);
        outcome.stderr.contains("none of the hashes in the lock file matches")
    };

    assert!(!warns("good.hcl"), "kept nothing");
    assert!(warns("bad.hcl"), "kept");
    assert!(!warns("good.hcl"), "kept");

    fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).unwrap();
    assert!(warns("bad.hcl"), "fetched");
}

#[test]
fn platforms_of_the_mirror_are_the_default() {
    let net = ProviderSpec::new("acme/net").platforms([LINUX, FOREIGN]).version("1.0.0");
    let dns = ProviderSpec::new("acme/dns").platforms([LINUX]).version("1.0.0");
    let odd = ProviderSpec::new("acme/odd").platforms(["plan9_386"]).version("1.0.0");
    let fixture = Fixture::with_providers([net, dns, odd]);
    let both = ["mirror", "--to", "mirror", "--platform", "linux_amd64,aix_ppc64", NET];
    fixture.run(both).expect_code(0);

    assert_snapshot!(fixture.run(["mirror", "--to", "mirror", "registry.example.test/acme/dns"]), @"
    code: 0
    --- stdout
    registry.example.test/acme/dns 1.0.0 for aix_ppc64 is not published
    mirrored 1 provider package (1.3 KiB), skipped 1 provider package
    --- stderr
    + registry.example.test/acme/dns 1.0.0
    skipped registry.example.test/acme/dns 1.0.0 (aix_ppc64)
    ");

    let outcome = fixture.run(["mirror", "--to", "mirror", "registry.example.test/acme/odd"]);
    let outcome = outcome.expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("is published for: plan9_386"), "{outcome}");
}

#[test]
fn several_root_modules_and_lock_files_follow_one_option() {
    let fixture = Fixture::standard();
    for (dir, version) in [("a", "1.0.0"), ("b", "1.1.0")] {
        fixture.root_in(dir, [("acme/net", version)]);
        fixture.install_in(dir, []).expect_code(0);
    }

    fixture.mirror(["--root", "a", "b"]).expect_code(0);
    assert_eq!(mirrored_packages(&fixture), ["1.0.0_linux_amd64", "1.1.0_linux_amd64"]);

    let files = ["a/.terraform.lock.hcl", "b/.terraform.lock.hcl"];
    let outcome = fixture.mirror(["--lock", files[0], files[1]]).expect_code(0);
    assert_eq!(outcome.stdout, "kept 2 provider packages (2.7 KiB)\n");

    fixture.mirror(["--lock", files[0], files[1], "--", NET]).expect_code(0);
    let outcome = fixture.mirror(["--root", "a", NET]).expect_code(exit_code::LOCAL);
    assert!(outcome.stderr.contains("write addresses before `--root`"), "{outcome}");
}

#[test]
fn lock_file_beside_modules_warns_that_no_modules_are_mirrored() {
    let fixture = Fixture::standard();
    fixture.root_in("a", [("acme/net", "1.0.0")]);
    fixture.install_in("a", []).expect_code(0);
    let note = "`--lock` mirrors no modules";
    let lock = ["--lock", "a/.terraform.lock.hcl"];

    assert!(!fixture.mirror(lock).stderr.contains(note));

    fixture.cx.write("a/.provender.lock.hcl", "");
    assert!(fixture.mirror(lock).stderr.contains(note));
    assert!(!fixture.mirror([lock[0], lock[1], "--root", "a"]).stderr.contains(note));
}
