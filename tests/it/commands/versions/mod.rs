//! `versions`.

use insta::assert_snapshot;
use provender_test_support::ProviderSpec;
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::NET;
use provender_test_support::provider::FIXED_PLATFORMS;

#[test]
fn versions_are_a_table_with_the_newest_first() {
    let net = ProviderSpec::new("acme/net")
        .platforms(FIXED_PLATFORMS)
        .version("1.0.0")
        .version("2.0.0-rc1")
        .protocols(["5.0", "6.0"])
        .version("1.10.0")
        .platforms(["linux_amd64"]);
    let fixture = Fixture::with_providers([net]);

    assert_snapshot!(fixture.run(["versions", NET]), @"
    code: 0
    --- stdout
    version    protocols  platforms
    2.0.0-rc1  5.0, 6.0   darwin_arm64, linux_amd64
    1.10.0     5.0        linux_amd64
    1.0.0      5.0        darwin_arm64, linux_amd64
    --- stderr
    ");
}

#[test]
fn constraint_filters_the_versions() {
    assert_snapshot!(Fixture::with_fixed_platforms().run(["versions", "registry.example.test/acme/net@~>1.0"]), @"
    code: 0
    --- stdout
    version  protocols  platforms
    1.1.0    5.0        darwin_arm64, linux_amd64
    1.0.0    5.0        darwin_arm64, linux_amd64
    --- stderr
    ");
}

#[test]
fn constraint_that_nothing_meets_is_not_found() {
    assert_snapshot!(Fixture::standard().run(["versions", "registry.example.test/acme/net@>=3"]), @"
    code: 12
    --- stdout
    --- stderr
    error: no version of `registry.example.test/acme/net` matches `>= 3.0.0`

    hint: the newest version is 2.0.0; run `provender versions registry.example.test/acme/net` to list all versions
    ");
}

#[test]
fn invalid_versions_and_registry_warnings_are_shown() {
    let net = ProviderSpec::new("acme/net")
        .platforms(FIXED_PLATFORMS)
        .version("1.0.0")
        .listed_as("1.0")
        .only_listed("v2")
        .only_listed("nightly")
        .warning("This provider is no longer maintained.");

    assert_snapshot!(Fixture::with_providers([net]).run(["versions", NET]), @"
    code: 0
    --- stdout
    version  protocols  platforms
    1.0.0    5.0        darwin_arm64, linux_amd64
    --- stderr
    warning: the registry has a warning about `registry.example.test/acme/net`: This provider is no longer maintained.
    note: skipped versions of `registry.example.test/acme/net` that cannot be parsed: `v2`, `nightly`
    ");
}

#[test]
fn escapes_of_a_registry_do_not_reach_the_terminal() {
    let net = ProviderSpec::new("acme/net").version("1.0.0");
    let fixture = Fixture::with_providers([net.warning("look \u{1b}[2J here")]);
    let outcome = fixture.run(["versions", NET]).expect_code(0);
    assert!(!outcome.stderr.contains('\u{1b}'), "{outcome}");
    assert!(outcome.stderr.contains("look \\u{1b}[2J here"), "{outcome}");
}

#[test]
fn versions_as_json() {
    let fixture = Fixture::with_fixed_platforms();
    let document = fixture.run(["versions", "--json", NET]).expect_code(0).result();

    assert_eq!(document["kind"], "provider");
    assert_eq!(document["address"], NET);
    let row = serde_json::json!({
        "version": "2.0.0",
        "protocols": ["5.0"],
        "platforms": ["darwin_arm64", "linux_amd64"],
    });
    assert_eq!(document["versions"][0], row);
    assert_eq!(document["versions"].as_array().unwrap().len(), 3);
}

#[test]
fn default_host_follows_the_tool() {
    let net = ProviderSpec::new("hashicorp/net").version("1.0.0");
    let mut fixture = Fixture::with_providers([net]);
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    fixture.run(["versions", "--tool", "tofu", "net"]).expect_code(0);

    fixture.cx.config(&fixture.registry.host_block("registry.terraform.io"));
    fixture.run(["versions", "net"]).expect_code(0);

    fixture.cx.env("PROVENDER_TOOL", "tofu");
    fixture.cx.config(&fixture.registry.host_block("registry.opentofu.org"));
    fixture.run(["versions", "hashicorp/net"]).expect_code(0);
}
