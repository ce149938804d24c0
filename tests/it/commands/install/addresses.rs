//! `install` with addresses.

use insta::assert_snapshot;
use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::tree;

#[test]
fn packages_are_unpacked_into_the_directory() {
    let fixture = Fixture::standard();
    let outcome = fixture.install(["--dir", "plugins", "registry.example.test/acme/net@~>1.0"]);
    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    installed 1 provider package (1.3 KiB)
    --- stderr
    + registry.example.test/acme/net 1.1.0
    ");

    assert_eq!(
        fixture.names("plugins"),
        ["LICENSE.txt", "PLATFORM", "terraform-provider-net_v1.1.0_x5"]
            .map(|name| format!("{HOST}/acme/net/1.1.0/linux_amd64/{name}"))
    );
    assert_eq!(fixture.lock_file(), None);
}

#[test]
fn several_platforms_and_addresses_are_one_run() {
    let fixture = Fixture::standard();
    let outcome = fixture.install([
        "-j1",
        "--platform",
        "darwin_arm64",
        "--dir",
        "plugins",
        "registry.example.test/acme/net@1.0.0",
        "registry.example.test/acme/net@2.0.0",
    ]);
    assert_snapshot!(outcome, @"
    code: 0
    --- stdout
    installed 4 provider packages (5.5 KiB)
    --- stderr
    + registry.example.test/acme/net 1.0.0 (darwin_arm64, linux_amd64)
    + registry.example.test/acme/net 2.0.0 (darwin_arm64, linux_amd64)
    ");

    assert_eq!(fixture.names("plugins").len(), 12);
}

#[test]
fn installed_package_is_kept() {
    let fixture = Fixture::standard();
    let address = "registry.example.test/acme/net@1.0.0";
    fixture.install(["--dir", "plugins", address]).expect_code(0);
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.install(["--dir", "plugins", address]), @"
    code: 0
    --- stdout
    kept 1 provider package
    --- stderr
    ");

    let download = format!("/v1/providers/acme/net/1.0.0/download/{}", LINUX.replace('_', "/"));
    assert_eq!(fixture.registry.requests_for(&download).len(), 0);
}

#[test]
fn address_needs_a_target_directory() {
    let fixture = Fixture::standard();
    assert_snapshot!(fixture.install(["registry.example.test/acme/net@1.0.0"]), @"
    code: 2
    --- stdout
    --- stderr
    error: `install registry.example.test/acme/net@1.0.0` needs a target directory

    hint: add `--dir DIR`; without an address, `provender install` installs what the root module needs
    ");
    assert_eq!(tree::names(&fixture.cx.home()), [""; 0]);

    fixture.root_in("dev", []);
    assert_snapshot!(fixture.install(["dev"]), @"
    code: 2
    --- stdout
    --- stderr
    error: `dev` is a directory, not an address

    hint: use `--root dev` to work on the root modules there
    ");
}

#[test]
fn package_for_an_unpublished_platform_fails_and_the_rest_is_installed() {
    let fixture = Fixture::with_fixed_platforms();
    let address = "registry.example.test/acme/net@1.0.0";
    let outcome = fixture.install(["-j1", "--platform", "plan9_arm", "--dir", "plugins", address]);
    assert_snapshot!(outcome, @"
    code: 12
    --- stdout
    installed 1 provider package (1.3 KiB), 1 failure
    --- stderr
    + registry.example.test/acme/net 1.0.0
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `plan9_arm`
      caused by: `registry.example.test/acme/net` 1.0.0 is not published for `plan9_arm`

    hint: 1.0.0 is published for: darwin_arm64, linux_amd64
    ");

    assert_eq!(fixture.names("plugins").len(), 3);
}

#[test]
fn files_that_differ_from_the_package_are_replaced() {
    let fixture = Fixture::standard();
    let install = || fixture.install(["--dir", "plugins", "registry.example.test/acme/net@1.0.0"]);
    let dir = format!("plugins/{HOST}/acme/net/1.0.0/{LINUX}");
    let plugin = format!("{dir}/terraform-provider-net_v1.0.0_x5");

    // Another program created the directory, so it lacks the record that `install` writes.
    fixture.cx.write(&format!("{dir}/stray"), "stray");
    install().expect_code(0);
    assert_eq!(fixture.names("plugins").len(), 3);
    let good = std::fs::read(fixture.cx.work_dir().join(&plugin)).unwrap();

    fixture.cx.write(&plugin, "corrupted");
    let outcome = install().expect_code(0);
    assert!(outcome.stdout.starts_with("installed 1 provider package"), "{outcome}");
    assert_eq!(std::fs::read(fixture.cx.work_dir().join(&plugin)).unwrap(), good);
}

#[test]
fn root_module_options_conflict_with_addresses() {
    let fixture = Fixture::standard();
    let address = "registry.example.test/acme/net";
    fixture
        .install(["--upgrade", address, "--dir", "plugins"])
        .expect_failure(exit_code::USAGE, "cannot be used with '--dir");
    fixture
        .install(["--locked", address, "--dir", "plugins"])
        .expect_failure(exit_code::USAGE, "cannot be used with '--dir");
    fixture
        .install(["--dir", "plugins"])
        .expect_failure(exit_code::USAGE, "required arguments were not provided");

    fixture.root([("acme/net", "")]);
    assert_snapshot!(fixture.install(["--platform", "darwin_arm64"]), @"
    code: 2
    --- stdout
    --- stderr
    error: a root module can only be installed for one platform, got 2

    hint: to get packages for several platforms, use `provender mirror --root DIR --to DEST`; to lock their hashes, use `provender lock`
    ");
}
