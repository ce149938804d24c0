//! Successful runs of `install` without addresses.

use insta::assert_snapshot;
use provender_test_support::fixtures::basic::{Fixture, lock_header, required_providers};
use provender_test_support::fixtures::names::{FOREIGN, HOST, LINUX};
use provender_test_support::registry::paths;
use provender_test_support::{Dialect, ProviderSpec, Signing, TestRegistry};

const PACKAGE: &str = ".terraform/providers/registry.example.test/acme/net";

#[test]
fn fresh_root_module_gets_packages_and_a_lock_file() {
    let fixture = Fixture::standard().locking_only_linux();
    fixture.root([("acme/net", "~> 1.0")]);

    let outcome = fixture.install([]);
    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 1 provider in [TIME]
    --- stderr
    + registry.example.test/acme/net 1.1.0
    ");

    assert_eq!(
        fixture.names(PACKAGE),
        [
            "1.1.0/linux_amd64/LICENSE.txt",
            "1.1.0/linux_amd64/PLATFORM",
            "1.1.0/linux_amd64/terraform-provider-net_v1.1.0_x5",
        ]
    );
    let expected = lock_header("terraform") + &fixture.lock_block("acme/net", "1.1.0", "~> 1.0");
    assert_eq!(fixture.lock_file(), Some(expected));
}

#[test]
fn second_run_keeps_everything_and_makes_no_request() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "~> 1.0")]);
    fixture.install([]).expect_code(0);
    let lock_file = fixture.lock_file();
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.install([]), @"
    code: 0
    --- stdout
    kept 1 provider in [TIME]
    --- stderr
    ");

    assert_eq!(fixture.registry.request_lines(), [""; 0]);
    assert_eq!(fixture.lock_file(), lock_file);
}

#[test]
fn damaged_installation_is_installed_again() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);

    let license = format!("{PACKAGE}/1.0.0/linux_amd64/LICENSE.txt");
    fixture.cx.write(&license, "All rights reserved.\n");

    assert_snapshot!(fixture.install([]), @"
    code: 0
    --- stdout
    installed 1 provider in [TIME]
    --- stderr
    + registry.example.test/acme/net 1.0.0
    ");
    assert_eq!(fixture.cx.read(&license), "Public domain.\n");
}

#[test]
fn locked_version_wins_over_newer_ones() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    fixture.root([("acme/net", ">= 1.0.0")]);
    let lock_file = fixture.lock_file();

    assert_snapshot!(fixture.install([]), @"
    code: 0
    --- stdout
    kept 1 provider in [TIME]
    --- stderr
    ");

    assert_eq!(fixture.lock_file(), lock_file);
    assert_eq!(fixture.registry.requests_for(&paths::versions("acme/net")).len(), 1);
}

#[test]
fn upgrade_takes_the_newest_that_the_constraints_allow() {
    let fixture = Fixture::standard().locking_only_linux();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    fixture.root([("acme/net", "~> 1.0")]);

    assert_snapshot!(fixture.install(["--upgrade"]), @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 1 provider in [TIME]
    --- stderr
    ~ registry.example.test/acme/net 1.0.0 -> 1.1.0
    ");

    let expected = lock_header("terraform") + &fixture.lock_block("acme/net", "1.1.0", "~> 1.0");
    assert_eq!(fixture.lock_file(), Some(expected));
}

#[test]
fn lock_file_with_comments_stays_where_only_constraints_change() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);

    let commented = format!("# Ours.\n{}", fixture.lock_file().unwrap());
    fixture.cx.write(".terraform.lock.hcl", &commented);
    fixture.root([("acme/net", "~> 1.0")]);

    fixture.install([]).expect_code(0);
    assert_eq!(fixture.lock_file(), Some(commented));
}

#[test]
fn packages_are_installed_into_tf_data_dir() {
    let mut fixture = Fixture::standard();
    fixture.cx.env("TF_DATA_DIR", "data");
    fixture.root([("acme/net", "1.0.0")]);

    fixture.install([]).expect_code(0);

    let executable = "1.0.0/linux_amd64/terraform-provider-net_v1.0.0_x5";
    let names = fixture.names("data/providers");
    assert!(names.contains(&format!("{HOST}/acme/net/{executable}")), "{names:?}");
    assert_eq!(fixture.names(".terraform"), [""; 0]);
    assert!(fixture.lock_file().is_some());
}

#[test]
fn chdir_names_the_root_module() {
    let fixture = Fixture::standard();
    let configuration = required_providers([("acme/net", "1.0.0")]);
    fixture.cx.write("infra/main.tf", configuration);

    fixture.install(["--chdir", "infra"]).expect_code(0);

    let names = fixture.names("");
    let inside = |name: &&String| name.starts_with("infra/");
    assert_eq!(names.iter().filter(inside).count(), names.len(), "{names:?}");
    assert!(names.contains(&"infra/.terraform.lock.hcl".to_owned()));
}

#[test]
fn platform_of_another_machine_is_installed_and_locked() {
    let net = ProviderSpec::new("acme/net").platforms([LINUX, FOREIGN]).version("1.0.0");
    let fixture = Fixture::with_providers([net]).locking_only_linux();
    fixture.root([("acme/net", "1.0.0")]);

    let outcome = fixture.run(["install", "--platform", FOREIGN]);
    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    wrote .terraform.lock.hcl
    installed 1 provider in [TIME]
    --- stderr
    + registry.example.test/acme/net 1.0.0 (aix_ppc64)
    ");
    let h1 = fixture.registry.h1("acme/net", "1.0.0", FOREIGN);
    assert!(fixture.lock_file().unwrap().contains(&h1));

    // The Linux package has no locked `h1:` hash, but its `zh:` hash came from the signed checksums.
    fixture.install([]).expect_code(0);
    let lock_file = fixture.lock_file().unwrap();
    assert!(lock_file.contains(&h1));
    assert!(lock_file.contains(&fixture.registry.h1("acme/net", "1.0.0", LINUX)));
}

#[test]
fn tofu_option_and_tofu_file_choose_the_header() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install(["--tool", "tofu"]).expect_code(0);
    assert!(fixture.lock_file().unwrap().starts_with(&lock_header("tofu")));

    let fixture = Fixture::standard();
    let configuration = required_providers([("acme/net", "1.0.0")]);
    fixture.cx.write("main.tofu", configuration);
    fixture.install([]).expect_code(0);
    assert!(fixture.lock_file().unwrap().starts_with(&lock_header("tofu")));
}

#[test]
fn lock_file_header_selects_the_tool() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.cx.write(".terraform.lock.hcl", lock_header("tofu"));

    fixture.install([]).expect_code(0);

    let lock_file = fixture.lock_file().unwrap();
    assert!(lock_file.starts_with(&lock_header("tofu")));
    assert!(lock_file.contains("acme/net"));
}

#[test]
fn tofu_locks_the_hashes_that_its_registry_reports() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let builder = TestRegistry::builder().dialect(Dialect::OpenTofu);
    let mut fixture = Fixture::from_builder(builder.provider(net));
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    let source =
        "terraform {\n  required_providers {\n    net = { source = \"acme/net\" }\n  }\n}\n";
    fixture.cx.write("main.tofu", source);

    fixture.install([]).expect_code(0);

    let lock_file = fixture.lock_file().unwrap();
    for platform in [LINUX, "darwin_arm64"] {
        for hash in [
            fixture.registry.h1("acme/net", "1.0.0", platform),
            fixture.registry.zh("acme/net", "1.0.0", platform),
        ] {
            assert!(lock_file.contains(&hash), "{hash} is not in\n{lock_file}");
        }
    }
}

#[test]
fn tofu_locks_all_platforms_of_a_provider_that_its_registry_has_without_signature() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let mut fixture = Fixture::with_providers([net.signing(Signing::NoKeys)]);
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    let source =
        "terraform {\n  required_providers {\n    net = { source = \"acme/net\" }\n  }\n}\n";
    fixture.cx.write("main.tofu", source);

    fixture.install([]).expect_code(0);

    let lock_file = fixture.lock_file().unwrap();
    for platform in [LINUX, "darwin_arm64"] {
        let zh = fixture.registry.zh("acme/net", "1.0.0", platform);
        assert!(lock_file.contains(&zh), "{zh} is not in\n{lock_file}");
    }
}
