//! `--offline`: commands use what is on this machine, name what is missing, and make no request.

use insta::assert_snapshot;

use crate::commands::fixture::{Fixture, HOST};

#[test]
fn unlocked_provider_is_named() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    assert_snapshot!(fixture.install(["--offline"]), @"
    code: 12
    --- stdout
    1 failure
    --- stderr
    error: cannot find the versions of `registry.example.test/acme/net`
      caused by: it is not in the package cache, and `--offline` forbids downloading it

    hint: run the command once without `--offline`; locked packages in the cache then need no network
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn locked_package_that_is_not_cached_is_named_and_the_rest_installed() {
    let fixture = Fixture::with_providers([
        crate::support::ProviderSpec::new("acme/net").version("1.0.0"),
        crate::support::ProviderSpec::new("acme/dns").version("2.0.0"),
    ]);
    fixture.root_in("a", [("acme/dns", "2.0.0")]);
    fixture.install_in("a", []).expect_code(0);

    fixture.root([("acme/net", "1.0.0"), ("acme/dns", "2.0.0")]);
    fixture.install(["--no-cache"]).expect_code(0);
    fixture.uninstall_in(".");
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.install(["--offline", "-j", "1"]), @"
    code: 12
    --- stdout
    installed 1 provider in [TIME], 1 failure
    --- stderr
    + registry.example.test/acme/dns 2.0.0
    error: cannot install `registry.example.test/acme/net` 1.0.0 for `linux_amd64`
      caused by: it is not in the package cache, and `--offline` forbids downloading it

    hint: run the command once without `--offline`; locked packages in the cache then need no network
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn installed_and_mirrored_packages_are_kept() {
    let fixture = Fixture::standard();
    fixture.root([("acme/net", "1.0.0")]);
    fixture.install([]).expect_code(0);
    let lock = ["--lock", ".terraform.lock.hcl"];
    fixture.mirror(lock).expect_code(0);
    fixture.registry.clear_requests();

    assert_snapshot!(fixture.install(["--offline"]), @"
    code: 0
    --- stdout
    kept 1 provider in [TIME]
    --- stderr
    ");

    let [option, file] = lock;
    assert_snapshot!(fixture.mirror([option, file, "--offline"]), @"
    code: 0
    --- stdout
    kept 1 package (1.3 KiB)
    --- stderr
    ");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn other_commands_report_missing_packages() {
    let fixture = Fixture::standard();
    let address = format!("{HOST}/acme/net");
    fixture.run(["versions", &address, "--offline"]).expect_code(12);
    fixture.mirror([&address, "--offline"]).expect_code(12);

    let outcome = fixture.run(["--offline", "--json", "install", &address, "--dir", "d"]);
    let error = &outcome.expect_code(12).errors()[0];
    assert_eq!(error["kind"], "not_found");
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}
