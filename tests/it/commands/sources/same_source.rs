//! All commands for root modules take packages from the same source.

use std::fs;

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{LINUX, NET};
use provender_test_support::fixtures::provider_mirror::with_mirrored_versions;

/// A root module, and a mirror with 1.0.0 for Linux. The registry also has 1.1.0, and macOS.
fn fixture() -> Fixture {
    let fixture = with_mirrored_versions(&["1.0.0"]);
    fixture.root([("acme/net", "~> 1.0")]);
    fixture
}

#[test]
fn no_command_asks_a_registry_if_a_mirror_is_configured() {
    for setting in ["variable", "project file", "CLI configuration"] {
        let mut fixture = fixture();
        match setting {
            "variable" => fixture.cx.env("PROVENDER_MIRROR", "mirror"),
            "project file" => drop(fixture.cx.write("provender.hcl", "mirror = \"mirror\"\n")),
            _ => fixture.methods(&fixture.filesystem_mirror("")),
        }

        for command in [
            &["tree"][..],
            &["lock", "--platform", LINUX],
            &["lock", "--upgrade", "--platform", LINUX],
            &["outdated", "--check"],
            &["upgrade", "--platform", LINUX],
            &["versions", NET],
            &["verify", "--fix", "--platform", LINUX],
            &["install", "--locked", "--platform", LINUX],
        ] {
            let no_cache = (command[0] != "versions").then_some("--no-cache");
            fixture.cx.run(command.iter().chain(&no_cache)).expect_code(0);
            assert_eq!(fixture.registry.request_lines(), [""; 0], "{setting}: {command:?}");
        }

        fixture.run(["verify", "--registry", "--platform", LINUX]).expect_code(0);
        assert!(!fixture.registry.request_lines().is_empty(), "{setting}");

        fixture.mirror([NET]).expect_code(0);
        assert_eq!(fixture.downloads("acme/net", "2.0.0"), 1, "{setting}");
    }
}

#[test]
fn lock_says_how_to_get_what_a_filesystem_mirror_lacks() {
    let mut fixture = fixture();
    fixture.methods(&fixture.filesystem_mirror(""));

    let outcome = fixture.run(["lock", "--platform", LINUX]).expect_code(0);
    assert!(outcome.stderr.contains("list your team's `platforms`"), "{outcome}");
    assert!(!fixture.lock_file().unwrap().contains("zh:"));

    let outcome =
        fixture.run(["lock", "--platform", "darwin_arm64"]).expect_code(exit_code::NOT_FOUND);
    assert!(outcome.stderr.contains("pass `--no-mirror`"), "{outcome}");

    fixture.run(["lock", "--platform", "darwin_arm64", "--no-mirror"]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("zh:"));
    fixture.run(["lock", "--check", "--platform", LINUX]).expect_code(0);
}

#[test]
fn providers_lock_ignores_the_installation_methods() {
    let mut fixture = fixture();
    fixture.methods(&fixture.filesystem_mirror(""));

    fixture.run(["providers", "lock", "-platform=linux_amd64"]).expect_code(0);

    assert!(fixture.lock_file().unwrap().contains("\"1.1.0\""));
}

#[test]
fn no_mirror_variable_overrides_configured_mirrors() {
    let mut fixture = fixture();
    fixture.cx.write("provender.hcl", "mirror = \"mirror\"\n");
    fixture.cx.env("PROVENDER_MIRROR", "mirror");
    fixture.cx.env("PROVENDER_NO_MIRROR", "1");

    fixture.install([]).expect_code(0);
    assert!(fixture.lock_file().unwrap().contains("\"1.1.0\""));
}

#[test]
fn mirror_option_overrides_the_variable_and_may_be_named_registry() {
    let mut fixture = fixture();
    let dir = fixture.cx.work_dir();
    fs::rename(dir.join("mirror"), dir.join("registry")).unwrap();
    fixture.cx.env("PROVENDER_NO_MIRROR", "1");

    fixture.install(["--mirror", "registry"]).expect_code(0);

    assert!(fixture.lock_file().unwrap().contains("\"1.0.0\""));
}

#[test]
fn mirror_rejects_its_destination_as_the_source() {
    let outcome =
        fixture().mirror([NET, "--from", "mirror/../mirror"]).expect_code(exit_code::USAGE);

    assert!(outcome.stderr.contains("both the source and the destination"), "{outcome}");
}

#[test]
fn verify_needs_no_mirror_for_intact_packages() {
    let mut fixture = fixture();
    fixture.cx.env("PROVENDER_MIRROR", "mirror");
    fixture.install([]).expect_code(0);

    fs::remove_dir_all(fixture.cx.work_dir().join("mirror")).unwrap();

    fixture.run(["verify", "--platform", LINUX]).expect_code(0);
}

#[test]
fn lock_refuses_another_package_from_a_directory_in_the_checkout() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.run(["lock", "--platform", "darwin_arm64"]).expect_code(0);
    let locked = fixture.lock_file();

    let plugin = format!("terraform.d/plugins/{NET}/1.0.0/{LINUX}/terraform-provider-net");
    fixture.cx.write(&plugin, "another program");
    fixture
        .run(["lock", "--platform", LINUX])
        .expect_failure(exit_code::VERIFICATION, "not one of the archives in the lock file");
    assert_eq!(fixture.lock_file(), locked);

    fixture.run(["lock", "--platform", LINUX, "--no-mirror"]).expect_code(0);
}
