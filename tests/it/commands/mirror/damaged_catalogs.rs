//! One damaged catalog costs only its own package.

use provender_test_support::exit_code;
use provender_test_support::fixtures::air_gap::indexed_versions;
use provender_test_support::fixtures::basic::{Fixture, run_line};
use provender_test_support::fixtures::names::{DNS, LINUX, NET};
use provender_test_support::provider::ProviderSpec;
use provender_test_support::serve::MirrorServer;

const DAMAGED: &str = "dns.json` is damaged";

/// `mirror` has `acme/net` 1.0.0, and a damaged catalog for `acme/dns`. `intact` has both, and 1.1.0.
fn with_damaged_catalog() -> Fixture {
    let net = ProviderSpec::new("acme/net").version("1.0.0").version("1.1.0");
    let fixture = Fixture::with_providers([net, ProviderSpec::new("acme/dns").version("1.0.0")]);

    run_line(&fixture, &format!("mirror {NET}@1.0.0 {DNS} --platform {LINUX} --to mirror"))
        .expect_code(0);
    run_line(&fixture, "mirror copy --from mirror --to intact").expect_code(0);
    run_line(&fixture, &format!("mirror {NET}@1.1.0 --to intact")).expect_code(0);

    fixture.cx.write(&format!("mirror/catalogs/providers/{DNS}.json"), "{");
    fixture
}

#[test]
fn other_packages_are_added_and_denied() {
    let fixture = with_damaged_catalog();
    fixture.cx.write("net.hcl", format!("deny \"{NET}@1.0.0\" {{}}"));

    run_line(&fixture, &format!("mirror {NET}@1.1.0 --to mirror --config net.hcl")).expect_code(0);

    assert_eq!(indexed_versions(&fixture, "mirror"), ["1.1.0"]);
}

#[test]
fn denial_that_cannot_be_recorded_fails() {
    let fixture = with_damaged_catalog();
    fixture.cx.write("dns.hcl", format!("deny \"{DNS}@1.0.0\" {{}}"));

    run_line(&fixture, "mirror --to mirror --config dns.hcl")
        .expect_failure(exit_code::VERIFICATION, DAMAGED);
}

#[test]
fn commands_for_the_whole_mirror_fail_after_doing_the_rest() {
    let fixture = with_damaged_catalog();
    let failing =
        |line: &str| run_line(&fixture, line).expect_failure(exit_code::VERIFICATION, DAMAGED);

    assert!(failing("mirror list mirror").stdout.contains(NET));
    assert!(
        run_line(&fixture, "mirror receipt --mirror mirror").expect_code(0).stdout.contains(NET)
    );

    let digest = failing("mirror export out.tar --mirror mirror").stdout;
    run_line(
        &fixture,
        &format!("mirror import out.tar --digest {} --mirror inside", digest.trim()),
    )
    .expect_code(0);
    assert_eq!(indexed_versions(&fixture, "inside"), ["1.0.0"]);

    let digest = run_line(&fixture, "mirror export in.tar --mirror intact").stdout;
    failing(&format!("mirror import in.tar --digest {} --mirror mirror", digest.trim()));
    assert_eq!(indexed_versions(&fixture, "mirror"), ["1.0.0", "1.1.0"]);

    fixture.root([("acme/net", "1.1.0")]);
    failing("mirror prune mirror --root . --unused-for 0 --yes");
    assert_eq!(indexed_versions(&fixture, "mirror"), ["1.1.0"]);
}

#[test]
fn server_hands_out_its_settings_and_the_other_packages() {
    let fixture = with_damaged_catalog();
    let server = MirrorServer::start(&fixture.cx, "mirror");

    for path in ["settings/provender.tfrc", "settings/gitconfig", &format!("{NET}/index.json")] {
        assert_eq!(server.get(path).status(), 200, "{path}");
    }
    assert_eq!(server.get(&format!("{DNS}/index.json")).status(), 500);
}
